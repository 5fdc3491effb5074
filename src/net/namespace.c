/* SPDX-License-Identifier: MIT */
#include "net/namespace.h"

#include <fcntl.h>
#include <linux/netlink.h>
#include <sched.h>
#include <string.h>
#include <sys/mount.h>

#include "net/netlink.h"

/*
 * Settings of a whole namespace; interfaces get their own by gn_msg_settings(). Of "all" and an interface's
 * own, the kernel takes the larger. One that is not there belongs to a part of the kernel that is not
 * there: nothing to switch off.
 */
static const struct setting {
	const char *path;
	char value[GN_NETNS_USES]; /* by enum gn_netns_use; 0: as it is */
} settings[] = {
	{ "sys/net/ipv4/ip_forward", { 0, '1', '0', '0', '1' } },
	{ "sys/net/ipv4/conf/all/rp_filter", { '0', '0', 0, '0', '0' } },
	/* On direct LANs nobody sends redirects, so it does not matter who accepts them. */
	{ "sys/net/ipv4/conf/all/send_redirects", { 0, '0', 0, 0, '1' } },
	{ "sys/net/ipv4/icmp_ratelimit", { 0, '0', 0, '0', '0' } },
	{ "sys/net/ipv4/icmp_echo_ignore_broadcasts", { 0, 0, 0, '0', '0' } },
	{ "sys/net/ipv6/conf/all/forwarding", { 0, 0, 0, '0', '0' } },
	/* Addresses work at once, and all is said about them before the run. */
	{ "sys/net/ipv6/conf/default/accept_dad", { 0, 0, 0, '0', '0' } },
	{ "sys/net/ipv6/conf/default/router_solicitations", { 0, 0, 0, '0', '0' } },
	{ "sys/net/ipv6/conf/default/mldv2_unsolicited_report_interval", { 0, 0, 0, '1', '1' } },
	{ "sys/net/ipv6/conf/all/disable_ipv6", { 0, 0, '1' } }, /* sets "default" as well */
	/* Where br_netfilter is loaded, bridged packets would visit the firewall. */
	{ "sys/net/bridge/bridge-nf-call-iptables", { 0, 0, '0', '0', '0' } },
	{ "sys/net/bridge/bridge-nf-call-ip6tables", { 0, 0, '0', '0', '0' } },
	{ "sys/net/bridge/bridge-nf-call-arptables", { 0, 0, '0' } },
};

/* Return: 1 if the setting has that value, or is not there; 0 if it has another; or -Exxx. */
static int has_value(int proc, const char *path, char value, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int fd = openat(proc, path, O_RDONLY | O_CLOEXEC);
	char text[32];
	ssize_t len;

	if (fd < 0 && errno == ENOENT)
		return 1;
	len = fd < 0 ? -1 : read(fd, text, sizeof(text));
	if (len < 0)
		return gn_fail(err, -errno, "/proc/%s: %m", path);
	return len == 2 && text[0] == value;
}

static int write_value(int proc, const char *path, char value, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int fd = openat(proc, path, O_WRONLY | O_CLOEXEC);

	if (fd < 0 || write(fd, &value, 1) < 0)
		return gn_fail(err, -errno, "/proc/%s: %m", path);
	return 0;
}

static int find_wrong(enum gn_netns_use use, struct gn_netns_settings *s, struct gn_err *err)
{
	for (size_t i = 0; i < GN_ARRAY_LEN(settings); i++) {
		const char value =
			s->untuned && strstr(settings[i].path, "/icmp_") ? 0 : settings[i].value[use];
		int r = value ? has_value(s->proc, settings[i].path, value, err) : 1;

		if (r < 0)
			return r;
		if (r == 0)
			s->wrong[use] |= 1U << i;
	}
	s->known[use] = true;
	return 0;
}

/* A mount of /proc keeps the names below sys/net of every namespace that has used it, all in the same chains
 * of its hash table. So after some we take a new one, which is mounted nowhere, if we may. */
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
	enum { USES_OF_PROC = 128 };

	if (s->proc < 0)
		s->proc = open("/proc", O_PATH | O_CLOEXEC);
	if (s->proc < 0)
		return gn_wrap(err, gn_nl_fail(err, -errno, NULL), "/proc");
	if (s->wrong[use] && ++s->changed % USES_OF_PROC == 0)
		renew_proc(s);
	int r = s->known[use] ? 0 : find_wrong(use, s, err);

	for (size_t i = 0; !r && i < GN_ARRAY_LEN(settings); i++)
		if (s->wrong[use] & 1U << i)
			r = write_value(s->proc, settings[i].path, settings[i].value[use], err);
	return r;
}

static int open_self(int *ret, struct gn_err *err)
{
	int fd = open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC);

	if (fd < 0) {
		int r = gn_nl_fail(err, -errno, NULL);

		return gn_wrap(err, r, "/proc/thread-self/ns/net");
	}
	*ret = fd;
	return 0;
}

int gn_netns_new(enum gn_netns_use use, struct gn_netns_settings *needed, int *ret, struct gn_err *err)
{
	int r;

	if (unshare(CLONE_NEWNET)) {
		r = -errno;
		if (r == -ENOSPC)
			return gn_fail(err, r,
				       "no more network namespaces are allowed: raise the sysctl "
				       "user.max_net_namespaces");
		gn_nl_fail(err, r, NULL);
		return gn_wrap(err, r, "cannot make a network namespace");
	}
	r = apply_settings(use, needed, err);
	return r ? r : open_self(ret, err);
}

int gn_netns_home_open(struct gn_netns_home *ret, struct gn_err *err)
{
	return open_self(&ret->fd, err);
}

void gn_netns_home_p(struct gn_netns_home *home)
{
	if (home->fd < 0)
		return;
	if (setns(home->fd, CLONE_NEWNET))
		abort();
	gn_close_p(&home->fd);
}

static int enter(int fd, struct gn_err *err)
{
	if (!setns(fd, CLONE_NEWNET))
		return 0;
	int r = gn_nl_fail(err, -errno, NULL);

	return gn_wrap(err, r, "cannot enter a network namespace");
}

int gn_netns_open(int netns, int *ret, struct gn_err *err)
{
	int r = enter(netns, err);

	return r ? r : gn_nl_open(NETLINK_ROUTE, ret, err);
}
