/* SPDX-License-Identifier: MIT */
/* What this kernel offers, found out by trying, in a child process with a namespace of its own. */
#include <fcntl.h>
#include <linux/netlink.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>

#include "net/firewall.h"
#include "net/internal.h"
#include "net/request_ethernet.h"
#include "net/netlink.h"
#include "net/nft.h"
#include "net/qdisc.h"
#include "net/rstp.h"
#include "util/apart.h"

#define PROBE_INDEX  100 /* of the interface that a probe makes */
#define PROBE_BRIDGE 200

struct probe {
	int socket;
	struct gn_nl_batch *batch;
};

static void probe_done(struct probe *p)
{
	gn_close_p(&p->socket);
	free(p->batch);
}

static int probe_init(struct probe *p, int protocol, struct gn_err *err)
{
	*p = (struct probe){ .socket = -1, .batch = calloc(1, sizeof(*p->batch)) };
	if (!p->batch)
		return gn_fail(err, -ENOMEM, "no memory");
	int r = gn_nl_open(protocol, &p->socket, err);

	gn_nl_use(p->batch, p->socket);
	return r;
}

/* The child that calls the probes has made the namespace already. */
static int probe_namespace(struct gn_err *err)
{
	(void)err;
	return 0;
}

static void queue_veth(struct probe *p)
{
	const struct gn_veth_end end[2] = {
		{ .name = "p0", .index = PROBE_INDEX, .mac = { 2, 1 }, .netns = -1 },
		{ .name = "p1", .index = PROBE_INDEX + 1, .mac = { 2, 2 }, .netns = -1 },
	};
	struct nlmsghdr *m = gn_nl_request(p->batch, "making a veth pair");

	gn_msg_veth(m, end, 0);
	gn_nl_end(p->batch, m);
}

static int probe_veth(struct gn_err *err)
{
	GN_CLEANUP(probe_done) struct probe p;
	int r = probe_init(&p, NETLINK_ROUTE, err);

	if (r)
		return r;
	queue_veth(&p);
	return gn_nl_flush(p.batch, err);
}

static int probe_bridge(struct gn_err *err)
{
	const uint8_t mac[6] = { 2, 3 };
	GN_CLEANUP(probe_done) struct probe p;
	int r = probe_init(&p, NETLINK_ROUTE, err);

	if (r)
		return r;
	struct nlmsghdr *m = gn_nl_request(p.batch, "making a bridge");

	gn_msg_bridge(m, "br", PROBE_BRIDGE, mac, "probe");
	gn_nl_end(p.batch, m);
	return gn_nl_flush(p.batch, err);
}

static int probe_nf_tables(struct gn_err *err)
{
	GN_CLEANUP(probe_done) struct probe p;
	int r = probe_init(&p, NETLINK_NETFILTER, err);

	if (r)
		return r;
	gn_nft_queue(p.batch);
	return gn_nl_flush(p.batch, err);
}

static int probe_netem(struct gn_err *err)
{
	const struct gn_netem netem = { .latency = 1000000, .limit = 1000 };
	GN_CLEANUP(probe_done) struct probe p;
	int r = probe_init(&p, NETLINK_ROUTE, err);

	if (r)
		return r;
	queue_veth(&p);
	r = gn_netem_queue(p.batch, PROBE_INDEX, &netem, GN_NETEM_NEW, "putting netem on an interface", err);
	return r ? r : gn_nl_flush(p.batch, err);
}

/* Send what one interface gets through a queue device. */
static int probe_shared(struct gn_err *err)
{
	GN_CLEANUP(probe_done) struct probe p;
	int r = probe_init(&p, NETLINK_ROUTE, err);

	if (r)
		return r;
	queue_veth(&p);
	struct nlmsghdr *m = gn_nl_request(p.batch, "making an ifb");

	gn_msg_queue_device(m, "p2", PROBE_INDEX + 2, "probe");
	gn_nl_end(p.batch, m);
	m = gn_nl_request(p.batch, "putting clsact on an interface");
	gn_msg_hooks(m, PROBE_INDEX);
	gn_nl_end(p.batch, m);
	m = gn_nl_request(p.batch, "leading what an interface gets to another");
	gn_msg_redirect(m, PROBE_INDEX, true, PROBE_INDEX + 2);
	gn_nl_end(p.batch, m);
	return gn_nl_flush(p.batch, err);
}

/* Attach the programs as the network does. */
static int probe_cut(struct gn_err *err)
{
	const struct gn_node node = { .kind = GN_HOST };
	const struct gn_topology t = { .nodes = &node, .n_nodes = 1, .n_links = 1 };
	struct gn_cut *cut = NULL;
	GN_CLEANUP(probe_done) struct probe p;
	int r = probe_init(&p, NETLINK_ROUTE, err);

	if (!r)
		r = gn_cut_new(&t, &cut, err);
	if (r)
		return r;
	queue_veth(&p);
	struct nlmsghdr *m = gn_nl_request(p.batch, "putting clsact on an interface");

	gn_msg_hooks(m, PROBE_INDEX);
	gn_nl_end(p.batch, m);
	gn_cut_queue(p.batch, cut, PROBE_INDEX, false, "attaching an eBPF program to an interface");
	r = gn_nl_flush(p.batch, err);
	gn_cut_free(cut);
	return r;
}

static int probe_device(enum gn_interface_type type, struct gn_err *err)
{
	const struct gn_ip remote = gn_ip_of(GN_ADDRESS_POOL + 1, 32);
	const struct gn_interface parent = { .index = PROBE_INDEX };
	const struct gn_interface i = {
		.name = "p2", .type = type, .mac = { 2, 3 }, .parent = &parent, .remotes = &remote
	};
	GN_CLEANUP(probe_done) struct probe p;
	int r = probe_init(&p, NETLINK_ROUTE, err);

	if (r)
		return r;
	queue_veth(&p);
	struct nlmsghdr *m = gn_nl_request(p.batch, "making such an interface");

	gn_msg_device(m, &i);
	gn_nl_end(p.batch, m);
	return gn_nl_flush(p.batch, err);
}

static int probe_vlans(struct gn_err *err)
{
	GN_CLEANUP(probe_done) struct probe p;
	int r = probe_init(&p, NETLINK_ROUTE, err);

	if (!r)
		r = probe_device(GN_INTERFACE_VLAN, err);
	if (!r)
		r = probe_bridge(err);
	if (r)
		return r;
	struct nlmsghdr *m = gn_nl_request(p.batch, "letting a bridge keep VLANs apart");

	gn_msg_switch(m, PROBE_BRIDGE, &(struct gn_setup){ .vlans = true });
	gn_nl_end(p.batch, m);
	return gn_nl_flush(p.batch, err);
}

static int probe_vxlan(struct gn_err *err)
{
	return probe_device(GN_INTERFACE_VXLAN, err);
}

static int probe_ipip(struct gn_err *err)
{
	return probe_device(GN_INTERFACE_IPIP, err);
}

static int probe_gre(struct gn_err *err)
{
	return probe_device(GN_INTERFACE_GRE, err);
}

static int probe_rstp(struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int tun = open("/dev/net/tun", O_RDWR | O_CLOEXEC);

	if (tun < 0)
		return gn_fail(err, -ENOENT, "/dev/net/tun: %m");
	GN_CLEANUP(probe_done) struct probe p;
	int r = probe_init(&p, NETLINK_ROUTE, err);

	if (r)
		return r;
	queue_veth(&p);
	struct nlmsghdr *m = gn_nl_request(p.batch, "making a macvlan");

	gn_msg_passthru(m, "p2", PROBE_INDEX + 2, PROBE_INDEX);
	gn_nl_end(p.batch, m);
	return gn_nl_flush(p.batch, err);
}

static int probe_ipv6(struct gn_err *err)
{
	return access("/proc/sys/net/ipv6", F_OK) ? gn_fail(err, -errno, "/proc/sys/net/ipv6: %m") : 0;
}

enum {
	NAMESPACES,
	VETH,
	BRIDGE,
	NF_TABLES,
	NETEM,
	CUT,
	SHARED,
	VLANS,
	VXLAN,
	IPIP,
	GRE,
	IPV6,
	FIREWALL,
	RSTP
};

static const struct gn_feature features[] = {
	[NAMESPACES] = { "network namespaces", "anything: each node lives in one", "CONFIG_NET_NS",
			 probe_namespace },
	[VETH] = { "veth", "links", "CONFIG_VETH", probe_veth },
	[BRIDGE] = { "bridge", "switches", "CONFIG_BRIDGE", probe_bridge },
	[NF_TABLES] = { "nf_tables for bridges", "switches", "CONFIG_NF_TABLES, CONFIG_NF_TABLES_BRIDGE",
			probe_nf_tables },
	[NETEM] = { "netem", "shaped links (delay, jitter, loss, rate)", "CONFIG_NET_SCH_NETEM",
		    probe_netem },
	[CUT] = { "eBPF at interfaces", "links that go down, partitions, and captures of packets",
		  "CONFIG_BPF_SYSCALL, CONFIG_NET_CLS_BPF, CONFIG_NET_SCH_INGRESS", probe_cut },
	[SHARED] = { "ifb", "switches whose members share one rate",
		     "CONFIG_IFB, CONFIG_NET_SCH_INGRESS, CONFIG_NET_CLS_MATCHALL, CONFIG_NET_ACT_MIRRED",
		     probe_shared },
	[VLANS] = { "802.1Q", "VLANs", "CONFIG_VLAN_8021Q, CONFIG_BRIDGE_VLAN_FILTERING", probe_vlans },
	[VXLAN] = { "VXLAN", "tunnel: vxlan", "CONFIG_VXLAN", probe_vxlan },
	[IPIP] = { "IPIP", "tunnel: ipip", "CONFIG_NET_IPIP", probe_ipip },
	[GRE] = { "GRE", "tunnel: gre", "CONFIG_NET_IPGRE", probe_gre },
	[IPV6] = { "IPv6", "such addresses", "CONFIG_IPV6", probe_ipv6 },
	[FIREWALL] = { "legacy iptables", "masquerade, forward and drop",
		       "CONFIG_IP_NF_NAT, CONFIG_IP_NF_RAW, CONFIG_IP6_NF_RAW", gn_firewall_probe },
	[RSTP] = { "macvlan and tun", "stp: rstp", "CONFIG_MACVLAN, CONFIG_TUN", probe_rstp },
};

const struct gn_feature *gn_network_feature(size_t i)
{
	return i < GN_ARRAY_LEN(features) ? &features[i] : NULL;
}

static int try_feature(const void *feature, struct gn_err *err)
{
	const struct gn_feature *f = feature;

	if (unshare(CLONE_NEWNET))
		return gn_wrap(err, gn_nl_fail(err, -errno, NULL), "making a network namespace");
	return f->probe(err);
}

/* What a kernel without the feature answers, depending on the kind of feature. */
static bool means_missing(int code)
{
	switch (code) {
	case -EOPNOTSUPP:
	case -ENOENT:
	case -EINVAL:
	case -ENOSYS:
	case -EAFNOSUPPORT:
	case -EPROTONOSUPPORT:
		return true;
	default:
		return false;
	}
}

int gn_network_probe(const struct gn_feature *f, struct gn_err *err)
{
	struct gn_err why;
	const int r = gn_call_apart(try_feature, f, &why);

	if (!r)
		return 0;
	if (r == -EPERM || r == -EACCES)
		return gn_fail(err, -EPERM, "%s", why.text);
	if (means_missing(r))
		return gn_fail(err, -EOPNOTSUPP, "this kernel has no %s (%s); %s", f->name, f->config,
			       why.text);
	return gn_fail(err, r, "%s: %s", f->name, why.text);
}

static bool has_bridge_with_vlans(const struct gn_topology *t)
{
	for (uint32_t v = 0; t->ethernet && v < t->n_nodes; v++)
		if (t->ethernet->setups[v].vlans && !gn_rstp_serves(t, v))
			return true;
	return false;
}

int gn_network_missing(const struct gn_topology *t, struct gn_err *err)
{
	const bool needed[GN_ARRAY_LEN(features)] = {
		[NAMESPACES] = true,
		[VETH] = t->n_links > 0,
		[BRIDGE] = gn_network_has_switch(t),
		[NF_TABLES] = gn_network_has_switch(t) && !t->ethernet,
		[NETEM] = gn_network_is_shaped(t),
		[CUT] = gn_network_is_cut(t),
		[SHARED] = gn_network_is_shared(t),
		[VLANS] = has_bridge_with_vlans(t) || gn_ethernet_has(t, GN_INTERFACE_VLAN),
		[VXLAN] = gn_ethernet_has(t, GN_INTERFACE_VXLAN),
		[IPIP] = gn_ethernet_has(t, GN_INTERFACE_IPIP),
		[GRE] = gn_ethernet_has(t, GN_INTERFACE_GRE),
		[IPV6] = t->ethernet && t->ethernet->ipv6,
		[FIREWALL] = gn_firewall_has_nat(t) || gn_firewall_has_drops(t),
		[RSTP] = gn_rstp_serves_any(t),
	};
	struct gn_err missing = { "" };

	for (size_t i = 0; i < GN_ARRAY_LEN(features); i++) {
		const size_t used = strlen(missing.text);
		const struct gn_feature *f = &features[i];
		struct gn_err one;
		int r = needed[i] ? gn_network_probe(f, &one) : 0;

		if (r == -EOPNOTSUPP)
			snprintf(missing.text + used, sizeof(missing.text) - used, "%s%s (%s), needed for %s",
				 used ? "; no " : "this kernel has no ", f->name, f->config, f->use);
		else if (r)
			return gn_fail(err, r, "%s", one.text);
	}
	return missing.text[0] ? gn_fail(err, -EOPNOTSUPP, "%s", missing.text) : 0;
}

int gn_network_probe_cut(struct gn_err *err)
{
	return gn_network_probe(&features[CUT], err);
}
