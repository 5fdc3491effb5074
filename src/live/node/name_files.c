/* SPDX-License-Identifier: MIT */
#include "live/node/name_files.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <mntent.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include "live/net/services/nameserver.h"
#include "topo/hosts.h"
#include "topo/new_addresses.h"
#include "util/mount.h"
#include "util/sha256.h"

/*
 * The memfd holds NUL-terminated strings. The first is the hosts file that lists all nodes. A record with the
 * following fields follows for each node that may need other files.
 */
enum { NODE, HOST_NAME, DOMAIN_NAME, OWN_HOSTS, EXTRA_HOSTS, RESOLV_CONF, FIELDS };

static void write_records(const struct gn_topology *t, FILE *f)
{
	for (uint32_t node = 0; node < t->n_nodes; node++) {
		const uint32_t v = gn_network_owner(t, node);

		if (gn_bridges(t->nodes[v].kind) || (!t->ethernet && !gn_group_of(t, v)->naming && v == node))
			continue;
		fprintf(f, "%s%c%s%c%s%c", t->nodes[node].name, '\0', gn_host_name(t, v), '\0',
			gn_domain_name(t, v), '\0');
		if (t->nets || !gn_new_addresses_of(t)) /* otherwise the nodes keep the common file */
			gn_hosts_write_own(t, v, f);
		fputc('\0', f);
		gn_hosts_write_extra(t, v, f);
		fprintf(f, "%c%s%c", '\0', gn_resolv_conf_lines(t, v), '\0');
	}
}

int gn_hosts_open(const struct gn_topology *t, int *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *all = gn_hosts_text(t, false);
	GN_CLEANUP(gn_close_p) int fd = memfd_create("gossipnet-hosts", MFD_CLOEXEC);
	GN_CLEANUP(gn_fclose_p) FILE *f = fd < 0 ? NULL : fdopen(fcntl(fd, F_DUPFD_CLOEXEC, 0), "w");

	if (f) {
		fprintf(f, "%s%c", all, '\0');
		write_records(t, f);
	}
	if (!f || fflush(f) || ferror(f))
		return gn_fail(err, -errno, "cannot create the hosts file for the nodes: %m");
	*ret = gn_steal_fd(&fd);
	return 0;
}

/* Use pread(), because other processes share the descriptor's file offset. */
static char *read_hosts(int hosts, size_t *ret_size)
{
	struct stat st;
	GN_CLEANUP(gn_free_p) char *text = fstat(hosts, &st) < 0 ? NULL : calloc(1, (size_t)st.st_size + 1);

	if (!text || pread(hosts, text, (size_t)st.st_size, 0) != st.st_size)
		return NULL;
	*ret_size = (size_t)st.st_size;
	return gn_steal_ptr(&text);
}

/* Replace @record by the one in the @size bytes of @all that is for the same node, if there is one. */
static void find_record(const char *all, size_t size, const char *record[FIELDS])
{
	const char *fields[FIELDS];
	int n = 0;

	for (size_t at = strlen(all) + 1; at < size; at += strlen(all + at) + 1) {
		fields[n] = all + at;
		n = (n + 1) % FIELDS;
		if (!n && !strcmp(fields[NODE], record[NODE]))
			memcpy(record, fields, sizeof(fields));
	}
}

/* The @extra lines take precedence over all lines of @hosts but the first, which is for localhost. */
static char *insert_extra(const char *hosts, const char *extra)
{
	const char *rest = strchr(hosts, '\n') ? strchr(hosts, '\n') + 1 : hosts;

	return gn_format("%.*s%s%s", (int)(rest - hosts), hosts, extra, rest);
}

/* A node with a name server lists only itself and localhost, and resolves all other names through DNS. A node
 * without one queries 127.0.0.1, which fails at once unless the node runs a server. */
int gn_name_files_read(int hosts, const char *node, struct gn_name_files *ret, struct gn_err *err)
{
	const struct gn_ip embedded = gn_ip_from_u32(GN_EMBEDDED_DNS, 32);
	size_t size = 0;
	GN_CLEANUP(gn_free_p) char *all = hosts < 0 ? gn_strdup("") : read_hosts(hosts, &size);
	const char *record[FIELDS] = { node, node, "", all, "", "" };
	struct gn_ip server = { .family = 0 };

	gn_nameserver_read(&server);
	*ret = (struct gn_name_files){ .has_server = server.family != 0 };
	if (!all)
		return gn_fail(err, -errno, "cannot read the names of the nodes: %m");
	find_record(all, size, record);
	snprintf(ret->host_name, sizeof(ret->host_name), "%s", record[HOST_NAME]);
	snprintf(ret->domain_name, sizeof(ret->domain_name), "%s", record[DOMAIN_NAME]);
	ret->hostname = gn_format("%s\n", ret->host_name);
	ret->hosts = insert_extra(server.family && *record[OWN_HOSTS] ? record[OWN_HOSTS] : all,
				  record[EXTRA_HOSTS]);
	ret->resolv_conf =
		gn_format("nameserver %s\n%s%s", server.family ? GN_IP(&server) : "127.0.0.1",
			  gn_ip_compare(&server, &embedded) ? "" : "options ndots:0\n", record[RESOLV_CONF]);
	/* Without this setting, glibc returns only the first member of a group. */
	ret->host_conf = gn_strdup("multi on\n");
	return 0;
}

int gn_name_files_set_host(const struct gn_name_files *f)
{
	if (*f->domain_name && setdomainname(f->domain_name, strlen(f->domain_name)) < 0)
		return -errno;
	return sethostname(f->host_name, strlen(f->host_name)) < 0 ? -errno : 0;
}

void gn_name_files_done(struct gn_name_files *f)
{
	free(gn_steal_ptr(&f->hostname));
	free(gn_steal_ptr(&f->hosts));
	free(gn_steal_ptr(&f->resolv_conf));
	free(gn_steal_ptr(&f->host_conf));
}

/* Force "files dns": the host may use a resolver such as systemd's, which is outside the emulated network. */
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

/* ---- /etc ---- */

const char *const gn_name_file_paths[] = {
	"/etc/hostname",      "/etc/machine-id", "/etc/hosts", "/etc/resolv.conf",
	"/etc/nsswitch.conf", "/etc/host.conf",	 NULL
};

static bool is_etc_covered; /* in the mount namespace of this process */

/* Create the node's version of @path in the tmpfs on /sys, because a memfd cannot be mounted. */
static int write_own(const char *path, const char *text, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *own = gn_format("/sys/%s", basename(path));
	GN_CLEANUP(gn_close_p) int fd = open(own, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
	const int r = fd < 0 || fchmod(fd, 0644) < 0 ? -errno : gn_write_all(fd, text, strlen(text));

	return r < 0 ? gn_fail(err, r, "cannot create the node's %s: %s", path, strerror(-r)) : 0;
}

/* Return the path of the node's version of @path, or NULL if it has none. The caller frees it. */
static char *find_own(const char *path)
{
	GN_CLEANUP(gn_free_p) char *own = gn_format("/sys%s", path + strlen("/etc"));

	return access(own, F_OK) ? NULL : gn_steal_ptr(&own);
}

/* An overlay would hide the mounts below /etc, and a replaced file on a remote file system would be stale. */
static bool overlay_etc(long type)
{
	enum { FUSE_MAGIC = 0x65735546 }; /* the headers of Linux 5.12 lack it */
	FILE *mounts = setmntent("/proc/self/mounts", "re");
	bool fits = mounts && type != FUSE_MAGIC && type != NFS_SUPER_MAGIC && type != V9FS_MAGIC;

	for (const struct mntent *m; fits && (m = getmntent(mounts));) {
		GN_CLEANUP(gn_free_p) char *own = NULL;

		fits = !gn_is_below(m->mnt_dir, "/etc") || (own = find_own(m->mnt_dir));
	}
	if (mounts)
		endmntent(mounts);
	return fits && mount("overlay", "/etc", "overlay", MS_RDONLY | MS_NODEV, "lowerdir=/sys:/etc") == 0;
}

int gn_mount_over_file(int tree, const char *path)
{
	GN_CLEANUP(gn_free_p) char *dir = is_etc_covered ? gn_real_parent(path) : NULL;
	const bool is_exposed = dir && gn_is_below(dir, "/etc") &&
				gn_mount_id(AT_FDCWD, dir) != gn_mount_id(AT_FDCWD, "/etc");
	const int r = tree < 0 ? tree : is_exposed ? gn_mount_mirror(dir) : 0;

	/* On top of a mirror's bind mount, the mount point would still be the machine's file. */
	umount2(path, MNT_DETACH | UMOUNT_NOFOLLOW);
	return r ?: gn_mount_attach(tree, path);
}

/* Put the files of /sys into /etc. A mount covers a symbolic link itself, whose target may be missing. */
static int install_own(enum gn_etc_cover cover, bool needs_mount_points, struct gn_err *err)
{
	struct statfs fs = { 0 };

	if (statfs("/etc", &fs) == 0 && fs.f_type == GN_HOSTFS_MAGIC) /* the guest does not notice a rename */
		cover = GN_ETC_UNCOVERED;
	is_etc_covered = cover != GN_ETC_UNCOVERED || needs_mount_points;
	if (cover == GN_ETC_OVERLAY && overlay_etc((long)fs.f_type))
		return 0;
	int r = is_etc_covered ? gn_mount_mirror("/etc") : 0;

	for (gn_strv path = gn_name_file_paths; r == 0 && *path; path++) {
		GN_CLEANUP(gn_free_p) char *own = find_own(*path);
		GN_CLEANUP(gn_close_p) int tree = own ? gn_mount_clone(own) : -1;

		if (own && is_etc_covered)
			mknod(*path, S_IFREG | 0644, 0);
		r = own ? gn_mount_over_file(tree, *path) : 0;
	}
	/* A new file would be lost without notice. */
	if (r == 0 && cover == GN_ETC_MIRROR &&
	    mount(NULL, "/etc", NULL, MS_REMOUNT | MS_BIND | MS_RDONLY | MS_NODEV, NULL) < 0)
		r = -errno;
	return r < 0 ? gn_fail(err, r, "cannot mount the node's files in /etc: %s", strerror(-r)) : 0;
}

int gn_hosts_mount(int hosts, const char *node, enum gn_etc_cover cover, struct gn_err *err)
{
	GN_CLEANUP(gn_name_files_done) struct gn_name_files f;
	GN_CLEANUP(gn_free_p) char *machine_id = gn_format("%.32s\n", gn_sha256_of(node, strlen(node)).text);
	GN_CLEANUP(gn_free_p) char *nsswitch = gn_write_to_string(write_nsswitch, "/etc/nsswitch.conf");
	int r = gn_name_files_read(hosts, node, &f, err);
	/* In the order of gn_name_file_paths. Without resolv.conf, a resolver queries 127.0.0.1. */
	const struct {
		const char *text;
		bool is_required; /* even if the machine lacks the file */
	} files[] = { { f.hostname, false },	       { machine_id, false }, { f.hosts, true },
		      { f.resolv_conf, f.has_server }, { nsswitch, false },   { f.host_conf, false } };
	bool needs_mount_points = false;

	if (r < 0)
		return r;
	if (gn_name_files_set_host(&f) < 0)
		return gn_fail(err, -errno, "cannot set the host name to %s: %m", f.host_name);
	if (mount("tmpfs", "/sys", "tmpfs", MS_NOSUID | MS_NODEV | MS_NOEXEC, "mode=755") < 0)
		return gn_fail(err, -errno, "cannot mount a tmpfs for the node's files in /etc: %m");
	if (hosts >= 0) /* hide the machine's name service cache, if any */
		mount("tmpfs", "/run/nscd", "tmpfs", MS_RDONLY, NULL);
	for (size_t i = 0; r == 0 && i < (hosts < 0 ? 2 : GN_ARRAY_LEN(files)); i++) {
		const bool exists = lstat(gn_name_file_paths[i], &(struct stat){ 0 }) == 0;

		needs_mount_points |= !exists && files[i].is_required;
		if (exists || files[i].is_required)
			r = write_own(gn_name_file_paths[i], files[i].text, err);
	}
	r = r ?: install_own(cover, needs_mount_points, err);
	umount2("/sys", MNT_DETACH);
	return r;
}
