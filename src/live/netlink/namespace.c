/* SPDX-License-Identifier: MIT */
#include "live/netlink/namespace.h"

#include <fcntl.h>
#include <linux/netlink.h>
#include <sched.h>
#include <string.h>

#include "live/netlink/netlink.h"
#include "util/compat.h"

/*
 * The sysctls of a whole namespace; gn_msg_settings() sets those of an interface. The kernel uses the
 * larger of "all" and the interface's value. A missing sysctl belongs to a missing kernel feature and is
 * skipped.
 */
static const struct setting {
	const char *path;
	const char *value[GN_NETNS_USES]; /* by enum gn_netns_use; NULL: leave unchanged */
	const char *fallback;		  /* for a kernel that does not permit the value */
} settings[] = {
#define ROW(name, ...)                                            \
	{                                                         \
		.path = "sys/net/" name, .value = { __VA_ARGS__ } \
	}
#define NODES(name, all) ROW(name, all, all, NULL, all, all)
#define CONF(name, all)	 NODES("ipv4/conf/all/" name, all), NODES("ipv4/conf/default/" name, all)
	ROW("ipv4/ip_forward", NULL, "1", "0", "0", "1"),
	NODES("ipv4/conf/all/rp_filter", "0"),
	/* With `lan: direct` no node sends redirects, so accept_redirects does not matter. */
	ROW("ipv4/conf/all/send_redirects", NULL, "0", NULL, NULL, "1"),
	ROW("ipv4/conf/all/accept_redirects", NULL, NULL, NULL, "1", "0"),
	ROW("ipv4/conf/default/accept_redirects", NULL, NULL, NULL, "1", "1"),
	ROW("ipv4/icmp_ratelimit", NULL, "0", NULL, "0", "0"),
	ROW("ipv4/icmp_echo_ignore_broadcasts", NULL, NULL, NULL, "0", "0"),
	ROW("ipv6/conf/all/forwarding", NULL, NULL, NULL, "0", "0"),
	/* Make IPv6 addresses usable at once, and finish their announcements before the run. */
	ROW("ipv6/conf/default/accept_dad", NULL, NULL, NULL, "0", "0"),
	ROW("ipv6/conf/default/router_solicitations", NULL, NULL, NULL, "0", "0"),
	ROW("ipv6/conf/default/mldv2_unsolicited_report_interval", NULL, NULL, NULL, "1", "1"),
	ROW("ipv6/conf/all/disable_ipv6", NULL, NULL, "1"), /* sets "default" as well */
	/* With br_netfilter loaded, bridged packets would otherwise pass through the firewall. */
	ROW("bridge/bridge-nf-call-iptables", NULL, NULL, "0", "0", "0"),
	ROW("bridge/bridge-nf-call-ip6tables", NULL, NULL, "0", "0", "0"),
	ROW("bridge/bridge-nf-call-arptables", NULL, NULL, "0"),
	/* A new namespace inherits these from the machine. */
	CONF("arp_accept", "0"),
	CONF("arp_announce", "0"),
	CONF("arp_filter", "0"),
	CONF("arp_ignore", "0"),
	CONF("arp_notify", "0"),
	CONF("proxy_arp", "0"),
	CONF("accept_local", "0"),
	CONF("route_localnet", "0"),
	CONF("ignore_routes_with_linkdown", "0"),
	NODES("ipv4/tcp_rmem", GN_TCP_RMEM),
	NODES("ipv4/tcp_wmem", GN_TCP_WMEM),
	{ "sys/net/ipv4/tcp_congestion_control",
	  { GN_CONGESTION_CONTROL, GN_CONGESTION_CONTROL, NULL, GN_CONGESTION_CONTROL,
	    GN_CONGESTION_CONTROL },
	  GN_CONGESTION_CONTROL_FALLBACK },
	/* These follow from the size of the memory. */
	NODES("ipv4/tcp_max_syn_backlog", "2048"),
	NODES("ipv4/tcp_max_tw_buckets", "131072"),
	/* These depend on the version of the kernel. */
	NODES("ipv4/tcp_limit_output_bytes", "4194304"),
	NODES("ipv4/tcp_syn_linear_timeouts", "0"),
	NODES("core/optmem_max", GN_OPTMEM_MAX),
};
_Static_assert(GN_ARRAY_LEN(settings) <= GN_NETNS_SETTINGS_MAX, "to_write is too small");

/* Return: 1 if the sysctl has @value or does not exist; 0 if it has another value; or -Exxx. */
static int has_value(int proc, const char *path, const char *value, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int fd = openat(proc, path, O_RDONLY | O_CLOEXEC);
	char text[64];
	ssize_t len;

	if (fd < 0 && errno == ENOENT)
		return 1;
	len = fd < 0 ? -1 : read(fd, text, sizeof(text));
	if (len < 0)
		return gn_fail(err, -errno, "cannot read /proc/%s: %m", path);
	return (size_t)len == strlen(value) + 1 && !memcmp(text, value, strlen(value));
}

static int write_value(int proc, const char *path, const char *value, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int fd = openat(proc, path, O_WRONLY | O_CLOEXEC);

	if (fd < 0 || write(fd, value, strlen(value)) < 0)
		return gn_fail(err, -errno, "cannot write /proc/%s: %m", path);
	return 0;
}

/* Set up the first namespace of a kind, and remember the writes that it needed. */
static int find_changes(enum gn_netns_use use, struct gn_netns_settings *s, struct gn_err *err)
{
	for (size_t i = 0; i < GN_ARRAY_LEN(settings); i++) {
		const struct setting *row = &settings[i];
		const char *value = s->untuned && strstr(row->path, "/icmp_") ? NULL : row->value[use];
		int r = value ? has_value(s->proc, row->path, value, err) : 1;

		if (r > 0)
			continue;
		if (r == 0)
			r = write_value(s->proc, row->path, value, err);
		if (r < 0 && row->fallback) {
			value = row->fallback;
			r = write_value(s->proc, row->path, value, err);
		}
		if (r < 0)
			return r;
		s->to_write[use][i] = value;
	}
	s->known[use] = true;
	return 0;
}

/* A mount of /proc caches the dentries below sys/net of every namespace that has used it, all in the same
 * hash chains. So switch to a fresh detached mount from time to time, if permitted. */
static void renew_proc(struct gn_netns_settings *s)
{
	GN_CLEANUP(gn_close_p) int fs = fsopen("proc", FSOPEN_CLOEXEC);
	const int proc = fs < 0 || fsconfig(fs, FSCONFIG_CMD_CREATE, NULL, NULL, 0)
				 ? -1
				 : fsmount(fs, FSMOUNT_CLOEXEC, 0);

	if (proc < 0)
		return;
	close(s->proc);
	s->proc = proc;
}

void gn_netns_settings_done(struct gn_netns_settings *s)
{
	gn_close_p(&s->proc);
}

static int apply_settings(enum gn_netns_use use, struct gn_netns_settings *s, struct gn_err *err)
{
	enum { NAMESPACES_PER_PROC_MOUNT = 128 };

	if (s->proc < 0)
		s->proc = open("/proc", O_PATH | O_CLOEXEC);
	if (s->proc < 0)
		return gn_wrap(err, gn_nl_fail(err, -errno, NULL), "/proc");
	/* The first namespace gets a new mount too, because a container's /proc/sys is read-only. */
	if (s->changed++ % NAMESPACES_PER_PROC_MOUNT == 0)
		renew_proc(s);
	if (!s->known[use])
		return find_changes(use, s, err);
	int r = 0;

	for (size_t i = 0; !r && i < GN_ARRAY_LEN(settings); i++)
		if (s->to_write[use][i])
			r = write_value(s->proc, settings[i].path, s->to_write[use][i], err);
	return r;
}

static int open_self(int *ret, struct gn_err *err)
{
	*ret = open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC);
	return *ret < 0 ? gn_wrap(err, gn_nl_fail(err, -errno, NULL), "/proc/thread-self/ns/net") : 0;
}

int gn_netns_new(enum gn_netns_use use, struct gn_netns_settings *needed, int *ret, struct gn_err *err)
{
	int r = unshare(CLONE_NEWNET) ? -errno : 0;

	if (r == -ENOSPC)
		return gn_fail(err, r,
			       "no more network namespaces are allowed: raise the sysctl "
			       "user.max_net_namespaces");
	if (r)
		return gn_wrap(err, gn_nl_fail(err, r, NULL), "cannot make a network namespace");
	r = apply_settings(use, needed, err);
	return r ? r : open_self(ret, err);
}

int gn_netns_adopt(int netns, enum gn_netns_use use, struct gn_netns_settings *needed, int *ret,
		   struct gn_err *err)
{
	if (setns(netns, CLONE_NEWNET))
		return gn_wrap(err, gn_nl_fail(err, -errno, NULL), "cannot enter a network namespace");
	const int r = apply_settings(use, needed, err);

	return r ? r : open_self(ret, err);
}

int gn_netns_guard_open(struct gn_netns_guard *ret, struct gn_err *err)
{
	return open_self(&ret->fd, err);
}

void gn_netns_guard_p(struct gn_netns_guard *home)
{
	if (home->fd < 0)
		return;
	if (setns(home->fd, CLONE_NEWNET))
		abort();
	gn_close_p(&home->fd);
}

int gn_netns_open(int netns, int *ret, struct gn_err *err)
{
	if (setns(netns, CLONE_NEWNET))
		return gn_wrap(err, gn_nl_fail(err, -errno, NULL), "cannot enter a network namespace");
	return gn_nl_open(NETLINK_ROUTE, ret, err);
}

int gn_netns_socket(int netns, int *ret, struct gn_err *err)
{
	GN_NETNS_GUARD home = { .fd = -1 };
	const int r = gn_netns_guard_open(&home, err);

	return r ? r : gn_netns_open(netns, ret, err);
}
