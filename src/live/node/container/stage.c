/* SPDX-License-Identifier: MIT */
/* The basic operations on the stage of a container (stage.h): entering and locking it, reading and writing
 * its files, and replacing its mounts. */
#include "live/node/container/stage.h"

#include <linux/nsfs.h>
#include <sched.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

#include "util/log.h"
#include "util/privileges.h"

enum { LIST_MAX = 64 << 20 }; /* bytes */

void gn_stage_warn(struct gn_stage *s, enum gn_container_warning kind, const char *text)
{
	if (!(s->warned & kind))
		gn_log(GN_LOG_WARNING, "node %s: %s", s->t->nodes[s->node].name, text);
	s->warned |= kind;
}

int gn_stage_join_owner(int fd, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int owner = ioctl(fd, NS_GET_USERNS);

	return owner < 0 || setns(owner, CLONE_NEWUSER) < 0
		       ? gn_fail(err, -errno, "cannot enter the user namespace of the containers: %m")
		       : 0;
}

int gn_stage_become_root(struct gn_err *err)
{
	return gn_switch_user(&(struct gn_user){ .is_required = true }, err);
}

int gn_stage_lock(int operation)
{
	GN_CLEANUP(gn_close_p) int fd = open("/", O_RDONLY | O_CLOEXEC);

	return fd < 0 || TEMP_FAILURE_RETRY(flock(fd, operation)) < 0 ? -errno : gn_steal_fd(&fd);
}

int gn_stage_reenter(struct gn_stage *s, int fd, struct gn_err *err)
{
	const int r = gn_stage_join_owner(fd, err) ?: gn_stage_become_root(err);

	if (r == 0 && (setns(fd, CLONE_NEWNS) < 0 || gn_stage_lock(LOCK_EX) < 0))
		return gn_fail(err, -errno, "cannot enter the container: %m");
	umask(0);
	s->warned = ~0u; /* the log belongs to the main process */
	return r;
}

/* With O_TRUNC, a command could find /etc/hosts empty during a restart, or after an interrupted one. */
int gn_stage_write(const char *path, const void *bytes, size_t n, mode_t mode)
{
	GN_CLEANUP(gn_close_p) int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, mode);
	const int r = fd < 0 ? -errno : gn_write_all(fd, bytes, n);

	return r == 0 && ftruncate(fd, (off_t)n) < 0 ? -errno : r;
}

char **gn_stage_read_list(const char *path)
{
	GN_CLEANUP(gn_fclose_p) FILE *f = fopen(path, "re");
	GN_CLEANUP(gn_free_p) char *text = NULL;
	size_t size, n = 0;

	if (!f || gn_slurp(f, LIST_MAX, &text, &size) < 0)
		return NULL;
	for (size_t i = 0; i < size; i++)
		n += !text[i];
	char **list = gn_alloc(1, (n + 2) * sizeof(*list) + size + 1);
	char *strings = memcpy(list + n + 2, text, size);

	for (size_t i = 0, at = 0; at < size; at += strlen(strings + at) + 1)
		list[i++] = strings + at;
	return list;
}

int gn_stage_write_names(const struct gn_name_files *f, struct gn_err *err)
{
	const struct gn_named_text files[] = { { "/etc/hosts", f->hosts },
					       { "/etc/hostname", f->hostname },
					       { "/etc/resolv.conf", f->resolv_conf },
					       { "/etc/host.conf", f->host_conf } };

	for (size_t i = 0; i < GN_ARRAY_LEN(files); i++) {
		const int r = gn_stage_write(files[i].name, files[i].text, strlen(files[i].text), 0644);

		if (r < 0)
			return gn_fail(err, r, "cannot write the container's %s: %s", files[i].name,
				       strerror(-r));
	}
	return 0;
}

void gn_stage_clear_spare(const char *link, char ret[GN_STAGE_PATH_MAX])
{
	const ssize_t n = readlink(link, ret, GN_STAGE_PATH_MAX);
	const int spare = n > 0 && ret[n - 1] == '0';

	snprintf(ret, GN_STAGE_PATH_MAX, "%s.%d", link, spare);
	while (umount2(ret, MNT_DETACH) == 0) /* a link in the image can lead a mount to the root */
		;
}

int gn_stage_switch(const char *link, const char *spare)
{
	char previous[GN_STAGE_PATH_MAX];

	unlink("/link");
	if (symlink(basename(spare), "/link") < 0 || rename("/link", link) < 0)
		return -errno;
	gn_stage_clear_spare(link, previous);
	return 0;
}

int gn_stage_keep_namespace(const char *file, const char *name)
{
	char from[48], link[16], to[GN_STAGE_PATH_MAX];

	snprintf(from, sizeof(from), "/proc/self/ns/%s", file);
	snprintf(link, sizeof(link), "/ns/%s", name);
	gn_stage_clear_spare(link, to);
	mknod(to, S_IFREG | 0444, 0);
	return mount(from, to, NULL, MS_BIND, NULL) < 0 ? -errno : gn_stage_switch(link, to);
}

int gn_pivot_root(void)
{
	if (syscall(SYS_pivot_root, ".", ".") == 0)
		return umount2(".", MNT_DETACH) < 0 || chdir("/") < 0 ? -errno : 0;
	if (errno != EPERM)
		return -errno;
	/* Docker's default seccomp profile lacks pivot_root(), and a Swarm task has no other profile. Cover
	 * the previous root as switch_root(8) does. Unlike after a plain chroot(), ".." cannot lead back to
	 * it. */
	if (mount(".", "/", NULL, MS_MOVE, NULL) < 0 && errno != ELOOP) /* ELOOP: it is covered already */
		return -errno;
	return chroot(".") < 0 || chdir("/") < 0 ? -errno : 0;
}
