/* SPDX-License-Identifier: MIT */
#include "live/net/sysctls.h"

#include <fcntl.h>
#include <sched.h>
#include <string.h>

#include "live/net/builder.h"
#include "topo/client.h"
#include "util/proc.h"
#include "util/sysctl.h"
#include "util/user_namespace.h"

#define ALLOWED "net.ipv4.tcp_allowed_congestion_control"

/* Return whether the file @path, a list of words, contains @word. */
static bool lists(const char *path, const char *word)
{
	GN_CLEANUP(gn_fclose_p) FILE *f = fopen(path, "re");
	char listed[64];

	while (f && fscanf(f, "%63s", listed) == 1)
		if (!strcmp(listed, word))
			return true;
	return false;
}

/* Return: 0 or -errno. The kernel ignores surplus numbers, and reports them only by a short write. */
static int write_whole(const struct gn_sysctl *s)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("/proc/sys/%s", s->path);
	GN_CLEANUP(gn_close_p) int fd = open(path, O_WRONLY | O_CLOEXEC);
	const ssize_t n = fd < 0 ? -1 : write(fd, s->value, strlen(s->value));

	if (fd >= 0 && n < 0 && errno == ENOENT) /* the value is the name of something unknown */
		return -EINVAL;
	return n < 0 ? -errno : (size_t)n < strlen(s->value) ? -EINVAL : 0;
}

static int apply(const struct gn_sysctl *s, struct gn_err *err)
{
	/* Check first, because the write would load a kernel module even if it then fails. */
	if (!strcmp(s->path, GN_SYSCTL_CONGESTION_CONTROL) &&
	    !lists("/proc/sys/net/ipv4/tcp_allowed_congestion_control", s->value))
		return gn_fail(err, -EPERM,
			       "the kernel does not offer the congestion control \"%s\" to nodes; check the "
			       "name, add it to the machine's sysctl " ALLOWED ", or use --kernel uml",
			       s->value);
	const int r = write_whole(s);

	if (r == -ENOENT || r == -ENOTDIR || r == -EISDIR)
		return gn_fail(err, r,
			       "the sysctl %s is unknown to this kernel or not namespaced; `sysctl -a` in a "
			       "node lists the names",
			       s->name);
	if (r == -EROFS)
		return gn_fail(err, r,
			       "cannot set the sysctl %s, because /proc/sys is read-only; use --kernel uml",
			       s->name);
	if (r == -EACCES)
		return gn_fail(err, r, "the sysctl %s is read-only in a node; remove it", s->name);
	return r ? gn_fail(err, r, "the kernel refuses the value \"%s\" for the sysctl %s (%s); correct it",
			   s->value, s->name, strerror(-r))
		 : 0;
}

int gn_sysctls_apply(const struct gn_node *n, bool ipc, struct gn_err *err)
{
	int r = 0;

	for (const struct gn_sysctl *s = n->sysctls; !r && s && s->name; s++)
		if (s->is_ipc == ipc)
			r = apply(s, err);
	return r;
}

static bool has_ipc_sysctls(const struct gn_node *n)
{
	for (const struct gn_sysctl *s = n->sysctls; s && s->name; s++)
		if (s->is_ipc)
			return true;
	return false;
}

/* The kernel lets only user 0 of the owning user namespace write the sysctls of an IPC namespace. */
int gn_sysctls_new_ipc_namespace(const struct gn_node *n, struct gn_err *err)
{
	int r = geteuid() && has_ipc_sysctls(n) ? gn_user_namespace_rename(0, 0, err) : 0;

	if (r == 0 && unshare(CLONE_NEWIPC) < 0)
		r = gn_fail(err, -errno, "cannot create an IPC namespace for the node: %m");
	return r ? r : gn_sysctls_apply(n, true, err);
}

/* Some systems forbid these settings, and most programs work without them. */
void gn_sysctls_allow_unprivileged(const struct gn_node *n)
{
	struct gn_sysctl ping = { .path = "net/ipv4/ping_group_range", .value = "0 2147483647" };
	const struct gn_sysctl ports = { .path = "net/ipv4/ip_unprivileged_port_start", .value = "0" };
	char own_group[24];

	/* Both ends of the range must be mapped in the user namespace. */
	if (!gn_sysctl_value(n->sysctls, ping.path) && write_whole(&ping) == -EINVAL) {
		snprintf(own_group, sizeof(own_group), "%u %u", getegid(), getegid());
		ping.value = own_group;
		write_whole(&ping);
	}
	if (!gn_sysctl_value(n->sysctls, ports.path))
		write_whole(&ports);
}

/* Return, by node, whether it is local and has a program, a command, a client or sysctls. The caller frees
 * the array. */
static bool *customized_nodes(const struct gn_topology *t)
{
	bool *customized = gn_alloc(t->n_nodes, sizeof(*customized));

	for (uint32_t v = 0; v < t->n_nodes; v++)
		customized[v] = t->nodes[v].program || t->nodes[v].sysctls;
	for (uint32_t c = 0; c < gn_all_commands(t); c++)
		for (uint32_t i = 0; i < t->commands[c].n_nodes; i++)
			customized[t->commands[c].nodes[i]] = true;
	for (uint32_t c = 0; c < t->n_clients; c++)
		for (uint32_t i = 0; i < t->clients[c].n_nodes; i++)
			customized[t->clients[c].nodes[i]] = true;
	for (uint32_t v = 0; v < t->n_nodes; v++)
		customized[v] &= gn_is_local(t, v);
	return customized;
}

int gn_build_sysctls(struct builder *b, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) bool *customized = customized_nodes(b->t);
	int r = 0;

	for (uint32_t v = 0; !r && v < b->t->n_nodes; v++) {
		const struct gn_node *n = &b->t->nodes[v];

		if (!customized[v] || gn_bridges(n->kind)) /* switches and hubs share one namespace */
			continue;
		if (setns(gn_network_netns(b->net, v), CLONE_NEWNET))
			return gn_fail(err, -errno, "node %s: cannot enter its namespace: %m", n->name);
		/* A host's interfaces do not forward, but the machine's 1 would hide the topology's 1. */
		if (!b->t->ethernet && !n->sidecar_of && !gn_forwards(n->kind))
			gn_sysctl_write("/proc/sys/net/ipv4/ip_forward", "0");
		r = gn_sysctls_apply(n, false, err);
		r = r ? gn_wrap(err, r, "node %s", n->name) : gn_build_report(b, err);
	}
	return r;
}

/* Return a counter of the caller's network namespace. Each line of names is followed by one of values. */
static uint64_t netstat(const char *counter)
{
	GN_CLEANUP(gn_fclose_p) FILE *f = fopen("/proc/thread-self/net/netstat", "re");
	char names[8192], values[8192];

	while (f && fgets(names, sizeof(names), f) && fgets(values, sizeof(values), f))
		for (char *name = names, *value = values; name && value; strsep(&value, " "))
			if (!strcmp(strsep(&name, " \n"), counter))
				return strtoull(value, NULL, 10);
	return 0;
}

/* The algorithms differ only for a sender that fills its congestion window. Such a sender either loses a
 * packet among others, or sends much. Single requests and their timeouts behave the same with all of them. */
static bool may_have_filled_window(void)
{
	enum { BULK_SEGMENTS = 200, BULK_SEGMENT_BYTES = 700 };
	const uint64_t segments = netstat("TCPOrigDataSent");
	char text[8192];
	const char *ipv6 = strstr(gn_proc_read(text, sizeof(text), AT_FDCWD, "/proc/thread-self/net/snmp6"),
				  "Ip6OutOctets");
	const uint64_t bytes =
		netstat("OutOctets") + (ipv6 ? strtoull(ipv6 + strlen("Ip6OutOctets"), NULL, 10) : 0);

	return netstat("TCPFastRetrans") ||
	       (segments >= BULK_SEGMENTS && bytes / segments >= BULK_SEGMENT_BYTES);
}

static bool has_containers(const struct gn_topology *t)
{
	for (uint32_t v = 0; v < t->n_nodes; v++)
		if (t->nodes[v].program && t->nodes[v].program->container)
			return true;
	return false;
}

bool gn_sysctls_tcp_differed(const struct gn_network *net, struct gn_err *ret_warning)
{
	const struct gn_topology *t = net->topology;
	GN_CLEANUP(gn_free_p) bool *customized = customized_nodes(t);
	GN_NETNS_GUARD home = { .fd = -1 };

	if (gn_netns_guard_open(&home, NULL))
		return false;
	for (uint32_t v = 0; v < t->n_nodes; v++) {
		if (!customized[v] || gn_sysctl_value(t->nodes[v].sysctls, GN_SYSCTL_CONGESTION_CONTROL) ||
		    setns(net->netns.nodes[v], CLONE_NEWNET))
			continue;
		if (lists("/proc/sys/net/ipv4/tcp_allowed_congestion_control", GN_CONGESTION_CONTROL))
			return false;
		if (!may_have_filled_window())
			continue;
		gn_fail(ret_warning, 0,
			"TCP in the nodes used the congestion control " GN_CONGESTION_CONTROL_FALLBACK
			", because this machine does not allow " GN_CONGESTION_CONTROL
			"; add it to the sysctl " ALLOWED "%s",
			has_containers(t) || t->placement ? "" : ", or use --kernel uml");
		return true;
	}
	return false;
}
