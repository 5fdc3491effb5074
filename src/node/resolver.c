/* SPDX-License-Identifier: MIT */
/* How names are resolved in a node: its hosts, resolv.conf and nsswitch.conf. */
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/stat.h>

#include "net/nameserver.h"
#include "node/enter.h"
#include "node/program_places.h"
#include "topo/services.h"
#include "util/save.h"
#include "util/text.h"

int gn_hosts_open(const struct gn_topology *t, int *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *text = gn_hosts_text(t, false);
	GN_CLEANUP(gn_close_p) int fd = text ? memfd_create("gossipnet-hosts", MFD_CLOEXEC) : -1;
	const int r = fd < 0 ? -errno : gn_write_all(fd, text, strlen(text));

	if (r < 0)
		return gn_fail(err, r, "hosts file: %m");
	*ret = gn_steal_fd(&fd);
	return 0;
}

/* Others read it as well, so by position. */
static char *read_hosts(int hosts)
{
	struct stat st;
	GN_CLEANUP(gn_free_p) char *text = fstat(hosts, &st) < 0 ? NULL : calloc(1, (size_t)st.st_size + 1);

	return text && pread(hosts, text, (size_t)st.st_size, 0) == st.st_size ? gn_steal_ptr(&text) : NULL;
}

/* A node with a name server knows only itself, and asks for all others. */
static void write_own_hosts(const void *all, FILE *f)
{
	char own[GN_NODE_NAME_MAX + 1] = "";

	gethostname(own, sizeof(own) - 1);
	for (const char *line = all, *end; (end = strchr(line, '\n')); line = end + 1) {
		char entry[GN_HOSTS_LINE];

		snprintf(entry, sizeof(entry), "%.*s", (int)strcspn(line, " \n"), line);
		const char *tab = strchr(entry, '\t');

		if (tab && (!strcmp(tab + 1, own) || !strcmp(tab + 1, "localhost")))
			fprintf(f, "%s\n", entry);
	}
}

/* The machine may ask a resolver of its own, such as systemd's, which is outside of the network. */
static void write_nsswitch(const void *path, FILE *f)
{
	GN_CLEANUP(gn_fclose_p) FILE *machine = fopen(path, "re");
	GN_CLEANUP(gn_free_p) char *line = NULL;
	size_t size = 0;

	fputs("hosts: files dns\n", f);
	while (machine && getline(&line, &size, machine) > 0)
		if (strncmp(line, "hosts:", strlen("hosts:")))
			fputs(line, f);
}

/* A link is covered itself: where it leads, /run mostly, may be another place in the node. */
static bool can_cover(const char *path)
{
	struct stat st;

	return lstat(path, &st) == 0;
}

/* A file in memory cannot be mounted by itself, so it is made in a tmpfs that stands on /sys for a moment. */
static int cover(const char *path, const char *text, struct gn_err *err)
{
	if (!text)
		return gn_fail(err, -ENOMEM, "%s: %m", path);
	if (!can_cover(path))
		return 0;
	if (mount("tmpfs", "/sys", "tmpfs", MS_NOSUID | MS_NODEV | MS_NOEXEC, "mode=755") < 0)
		return gn_fail(err, -errno, "a tmpfs for %s: %m", path);
	GN_CLEANUP(gn_close_p) int fd = open("/sys/file", O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
	int r = fd < 0 || fchmod(fd, 0644) < 0 ? -errno : gn_write_all(fd, text, strlen(text));
	GN_CLEANUP(gn_close_p) int taken = r < 0 ? r : gn_mount_take("/sys/file");

	r = taken < 0 ? taken : gn_mount_put(taken, path);
	umount2("/sys", MNT_DETACH);
	return r < 0 ? gn_fail(err, r, "%s: %m", path) : 0;
}

/* Without a server the node asks itself, and is refused at once unless it is one. */
static int use_server(const struct gn_ip *server, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *nsswitch = gn_text_written(write_nsswitch, "/etc/nsswitch.conf");
	char line[GN_IP_TEXT + 16];

	snprintf(line, sizeof(line), "nameserver %s\n", server->family ? GN_IP(server) : "127.0.0.1");
	mount("tmpfs", "/run/nscd", "tmpfs", MS_RDONLY, NULL); /* the machine's cache, if it has one */
	const int r = cover("/etc/resolv.conf", line, err);

	return r < 0 ? r : cover("/etc/nsswitch.conf", nsswitch, err);
}

int gn_hosts_mount(int hosts, struct gn_err *err)
{
	struct gn_ip server;

	if (hosts < 0)
		return 0;
	GN_CLEANUP(gn_free_p) char *all = read_hosts(hosts);

	if (!all || !gn_nameserver_read(&server) || !can_cover("/etc/resolv.conf"))
		return cover("/etc/hosts", all, err);
	GN_CLEANUP(gn_free_p) char *own = server.family ? gn_text_written(write_own_hosts, all) : NULL;
	const int r = cover("/etc/hosts", server.family ? own : all, err);

	return r < 0 ? r : use_server(&server, err);
}
