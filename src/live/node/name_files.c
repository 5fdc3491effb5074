/* SPDX-License-Identifier: MIT */
#include "live/node/name_files.h"

#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "live/net/services/nameserver.h"
#include "topo/hosts.h"
#include "util/mount.h"
#include "util/save.h"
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
	ret->hosts = insert_extra(server.family ? record[OWN_HOSTS] : all, record[EXTRA_HOSTS]);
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

/* Mount a file with the contents @text over @path, if that exists. The mount covers a symbolic link itself,
 * whose target may be missing or hidden. A memfd cannot be mounted, so the file is in the tmpfs on /sys. */
static int mount_over(const char *path, const char *text, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *own = gn_format("/sys/%s", basename(path));

	if (lstat(path, &(struct stat){ 0 }) < 0)
		return 0;
	GN_CLEANUP(gn_close_p) int fd = open(own, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
	int r = fd < 0 || fchmod(fd, 0644) < 0 ? -errno : gn_write_all(fd, text, strlen(text));
	GN_CLEANUP(gn_close_p) int tree = r < 0 ? r : gn_mount_clone(own);

	r = tree < 0 ? tree : gn_mount_attach(tree, path);
	return r < 0 ? gn_fail(err, r, "cannot mount the node's %s: %s", path, strerror(-r)) : 0;
}

/* Create the mount point @path in /etc if the machine lacks that file, without changing the machine. */
static int add_mount_point(const char *path, struct gn_err *err)
{
	if (lstat(path, &(struct stat){ 0 }) == 0)
		return 0;
	const int r = gn_mount_mirror("/etc") ?: mknod(path, S_IFREG | 0644, 0) < 0 ? -errno : 0;

	return r < 0 ? gn_fail(err, r, "cannot create the node's %s, which this machine lacks: %s", path,
			       strerror(-r))
		     : 0;
}

/* Most machines have the setting already, and then the node saves a mount. */
static bool machine_has_multi(void)
{
	GN_CLEANUP(gn_fclose_p) FILE *f = fopen("/etc/host.conf", "re");
	char line[256];

	while (f && fgets(line, sizeof(line), f))
		if (!strcmp(line, "multi on\n"))
			return true;
	return false;
}

/* The machine's name servers and resolver daemons are outside the emulated network. */
static int mount_resolver_files(const struct gn_name_files *f, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *nsswitch = gn_write_to_string(write_nsswitch, "/etc/nsswitch.conf");
	int r = add_mount_point("/etc/hosts", err);

	mount("tmpfs", "/run/nscd", "tmpfs", MS_RDONLY, NULL); /* hide the name service cache, if any */
	if (r == 0 && f->has_server) /* without the file, a resolver queries 127.0.0.1 */
		r = add_mount_point("/etc/resolv.conf", err);
	if (r == 0)
		r = mount_over("/etc/hosts", f->hosts, err);
	if (r == 0)
		r = mount_over("/etc/resolv.conf", f->resolv_conf, err);
	if (r == 0)
		r = mount_over("/etc/nsswitch.conf", nsswitch, err);
	return r < 0 || machine_has_multi() ? r : mount_over("/etc/host.conf", f->host_conf, err);
}

int gn_hosts_mount(int hosts, const char *node, struct gn_err *err)
{
	GN_CLEANUP(gn_name_files_done) struct gn_name_files f;
	GN_CLEANUP(gn_free_p) char *machine_id = gn_format("%.32s\n", gn_sha256_of(node, strlen(node)).text);
	int r = gn_name_files_read(hosts, node, &f, err);

	if (r < 0)
		return r;
	if (gn_name_files_set_host(&f) < 0)
		return gn_fail(err, -errno, "cannot set the host name to %s: %m", f.host_name);
	if (mount("tmpfs", "/sys", "tmpfs", MS_NOSUID | MS_NODEV | MS_NOEXEC, "mode=755") < 0)
		return gn_fail(err, -errno, "cannot mount a tmpfs for the node's files in /etc: %m");
	r = mount_over("/etc/hostname", f.hostname, err);
	if (r == 0)
		r = mount_over("/etc/machine-id", machine_id, err);
	if (r == 0 && hosts >= 0)
		r = mount_resolver_files(&f, err);
	umount2("/sys", MNT_DETACH);
	return r;
}
