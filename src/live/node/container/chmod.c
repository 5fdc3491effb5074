/* SPDX-License-Identifier: MIT */
/*
 * Changes of modes with a set-user-ID or set-group-ID bit, in a container that can reach files of the
 * machine. An executable with such a bit would give its owner's identity to the other users of the machine,
 * but entry scripts rely on the success of the call. So the container's helper changes the mode, and omits
 * the bits where they are dangerous. It works on a descriptor, so the caller cannot swap the file meanwhile.
 */
#include <linux/capability.h>
#include <linux/openat2.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/uio.h>

#include "live/node/container/launch.h"

#define OWN_FDS "/proc/self/fd/" /* the C library uses this path to implement AT_SYMLINK_NOFOLLOW */

/* The arguments of fchmodat2(), which can express all the other calls. */
struct request {
	int dir, flags;
	mode_t mode;
	char path[PATH_MAX];
};

static int read_request(const struct seccomp_notif *n, struct request *q)
{
	const bool is_at = n->data.nr == SYS_fchmodat || n->data.nr == GN_CALL_FCHMODAT2;
	const __u64 *args = n->data.args + is_at;
	int end = 0;

	*q = (struct request){ .dir = is_at || n->data.nr == SYS_fchmod ? (int)n->data.args[0] : AT_FDCWD,
			       .flags = n->data.nr == GN_CALL_FCHMODAT2 ? (int)args[2] : 0,
			       .mode = args[1] & ALLPERMS };
	if (n->data.nr != SYS_fchmod &&
	    process_vm_readv((pid_t)n->pid, &(struct iovec){ q->path, PATH_MAX - 1 }, 1,
			     &(struct iovec){ (void *)(uintptr_t)args[0], PATH_MAX - 1 }, 1, 0) < 0)
		return -errno;
	if (sscanf(q->path, OWN_FDS "%9d%n", &(int){ 0 }, &end) == 1 && !q->path[end]) {
		q->dir = atoi(q->path + strlen(OWN_FDS));
		*q->path = '\0';
		return 0;
	}
	return *q->path || n->data.nr == SYS_fchmod || q->flags & AT_EMPTY_PATH ? 0 : -ENOENT;
}

/* Open the file of @q with O_PATH, in the root of the process whose directory in /proc is @process. */
static int open_file(int process, const struct request *q)
{
	const struct open_how how = { .flags = O_PATH | ((q->flags & AT_SYMLINK_NOFOLLOW) ? O_NOFOLLOW : 0),
				      .resolve = RESOLVE_NO_MAGICLINKS };
	char name[24] = "cwd";

	if (q->dir != AT_FDCWD && *q->path != '/')
		snprintf(name, sizeof(name), "fd/%d", q->dir);
	GN_CLEANUP(gn_close_p) int root = openat(process, "root", O_PATH);
	GN_CLEANUP(gn_close_p) int dir = openat(process, name, O_PATH);

	if (dir < 0 || fchdir(root) < 0 || chroot(".") < 0)
		return -EBADF;
	const long fd = *q->path ? syscall(SYS_openat2, dir, q->path, &how, sizeof(how)) : gn_steal_fd(&dir);

	return fd < 0 ? -errno : (int)fd;
}

static void read_credentials(int process, uid_t *ret_uid, unsigned long long *ret_capabilities)
{
	GN_CLEANUP(gn_fclose_p) FILE *f = fdopen(openat(process, "status", O_RDONLY), "r");
	char line[256];

	while (f && fgets(line, sizeof(line), f))
		if (sscanf(line, "Uid: %*u %*u %*u %u", ret_uid) != 1 &&
		    sscanf(line, "CapEff: %llx", ret_capabilities) == 1)
			return;
}

uint64_t gn_mount_id(int dir, const char *path)
{
	struct statx st;

	return statx(dir, path, AT_EMPTY_PATH, STATX_MNT_ID, &st) == 0 ? st.stx_mnt_id : 0;
}

int gn_chmod_emulate(const struct seccomp_notif *n, int proc, uint64_t root_mount)
{
	unsigned long long capabilities = 0;
	uid_t uid = (uid_t)-1;
	struct request q;
	struct stat st;
	char name[24];

	snprintf(name, sizeof(name), "%u", n->pid);
	GN_CLEANUP(gn_close_p) int process = openat(proc, name, O_PATH);
	const int r = read_request(n, &q);
	GN_CLEANUP(gn_close_p) int file = r < 0 ? r : open_file(process, &q);

	if (file < 0)
		return file;
	read_credentials(process, &uid, &capabilities);
	if (fstat(file, &st) < 0 || (st.st_uid != uid && !(capabilities >> CAP_FOWNER & 1)))
		return -EPERM;
	const bool is_in_root = root_mount && gn_mount_id(file, "") == root_mount;

	if (!S_ISDIR(st.st_mode) && !(is_in_root && capabilities >> CAP_FSETID & 1))
		q.mode &= ~(mode_t)(S_ISUID | S_ISGID);
	snprintf(name, sizeof(name), "self/fd/%d", file);
	return S_ISLNK(st.st_mode) ? -EOPNOTSUPP : fchmodat(proc, name, q.mode, 0) < 0 ? -errno : 0;
}
