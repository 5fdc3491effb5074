/* SPDX-License-Identifier: MIT */
/* Checks that the kernel has the features that a topology needs, by trying each one in a child process with
 * its own network namespace. */
#include "live/net/kernel_features.h"

#include <fcntl.h>
#include <linux/netlink.h>
#include <sched.h>
#include <string.h>
#include <sys/utsname.h>

#include "live/net/firewall.h"
#include "live/net/nat.h"
#include "live/net/network.h"
#include "live/net/rstp.h"
#include "live/netlink/namespace.h"
#include "live/netlink/nft.h"
#include "live/netlink/request.h"
#include "live/netlink/tcp_sockets.h"
#include "live/shaper/cut.h"
#include "live/shaper/qdisc.h"
#include "topo/check.h"
#include "topo/ethernet.h"
#include "util/log.h"
#include "util/spawn.h"

#define PROBE_INDEX  100 /* index of the interface that a probe creates */
#define PROBE_BRIDGE 200

static void queue_veth(struct gn_nl_batch *b)
{
	const struct gn_veth_end end[2] = {
		{ .name = "p0", .index = PROBE_INDEX, .mac = { 2, 1 }, .netns = -1 },
		{ .name = "p1", .index = PROBE_INDEX + 1, .mac = { 2, 2 }, .netns = -1 },
	};
	gn_msg_veth(gn_nl_request(b, "cannot create a veth pair"), end, 0);
}

static int probe_veth(struct gn_nl_batch *b, struct gn_err *err)
{
	queue_veth(b);
	return gn_nl_flush(b, err);
}

static int probe_bridge(struct gn_nl_batch *b, struct gn_err *err)
{
	const uint8_t mac[6] = { 2, 3 };
	gn_msg_bridge(gn_nl_request(b, "cannot create a bridge"), "br", PROBE_BRIDGE, mac, "probe");
	return gn_nl_flush(b, err);
}

static int probe_netem(struct gn_nl_batch *b, struct gn_err *err)
{
	const struct gn_netem netem = { .latency = 1000000, .limit = 1000 };

	queue_veth(b);
	const int r = gn_netem_queue(b, PROBE_INDEX, &netem, GN_NETEM_NEW, "cannot add a netem qdisc", err);

	return r ? r : gn_nl_flush(b, err);
}

/* Redirect the ingress of an interface through an ifb device. */
static int probe_shared(struct gn_nl_batch *b, struct gn_err *err)
{
	queue_veth(b);
	gn_msg_ifb(gn_nl_request(b, "cannot create an ifb device"), "p2", PROBE_INDEX + 2, "probe");
	gn_msg_clsact(gn_nl_request(b, "cannot add a clsact qdisc"), PROBE_INDEX);
	gn_msg_redirect(gn_nl_request(b, "cannot add a mirred redirect"), PROBE_INDEX, true, PROBE_INDEX + 2);
	return gn_nl_flush(b, err);
}

/* Attach the eBPF programs in the same way as the network builder. */
static int probe_cut(struct gn_nl_batch *b, struct gn_err *err)
{
	const struct gn_node node = { .kind = GN_HOST };
	const struct gn_link link = { .node = { 0, 0 } };
	const struct gn_topology t = { .nodes = &node, .n_nodes = 1, .links = &link, .n_links = 1 };
	struct gn_cut *cut = NULL;
	int r = gn_cut_new(&t, false, &cut, err);

	if (r)
		return r;
	queue_veth(b);
	gn_msg_clsact(gn_nl_request(b, "cannot add a clsact qdisc"), PROBE_INDEX);
	gn_cut_queue(b, cut, PROBE_INDEX, false, "cannot attach an eBPF program to an interface");
	r = gn_nl_flush(b, err);
	gn_cut_free(cut);
	return r;
}

static int probe_device(struct gn_nl_batch *b, enum gn_interface_type type, struct gn_err *err)
{
	const struct gn_ip remote = gn_ip_from_u32(GN_ADDRESS_POOL + 1, 32);
	const struct gn_interface parent = { .index = PROBE_INDEX };
	const struct gn_interface i = {
		.name = "p2", .type = type, .mac = { 2, 3 }, .parent = &parent, .remotes = &remote
	};

	queue_veth(b);
	gn_msg_device(gn_nl_request(b, "cannot create an interface of this type"), &i);
	return gn_nl_flush(b, err);
}

static int probe_vlans(struct gn_nl_batch *b, struct gn_err *err)
{
	int r = probe_device(b, GN_INTERFACE_VLAN, err);

	if (!r)
		r = probe_bridge(b, err);
	if (r)
		return r;
	gn_msg_switch(gn_nl_request(b, "cannot enable VLAN filtering on a bridge"), PROBE_BRIDGE,
		      &(struct gn_setup){ .vlans = true });
	return gn_nl_flush(b, err);
}

static int probe_vxlan(struct gn_nl_batch *b, struct gn_err *err)
{
	return probe_device(b, GN_INTERFACE_VXLAN, err);
}

static int probe_ipip(struct gn_nl_batch *b, struct gn_err *err)
{
	return probe_device(b, GN_INTERFACE_IPIP, err);
}

static int probe_gre(struct gn_nl_batch *b, struct gn_err *err)
{
	return probe_device(b, GN_INTERFACE_GRE, err);
}

static int probe_rstp(struct gn_nl_batch *b, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int tun = open("/dev/net/tun", O_RDWR | O_CLOEXEC);

	if (tun < 0 && errno == EACCES)
		return gn_fail(err, -EACCES,
			       "`stp: rstp` needs access to /dev/net/tun; run as root, or grant it");
	if (tun < 0)
		return gn_fail(err, -ENOENT, "cannot open /dev/net/tun: %m");
	queue_veth(b);
	gn_msg_passthru(gn_nl_request(b, "cannot create a macvlan"), "p2", PROBE_INDEX + 2, PROBE_INDEX);
	return gn_nl_flush(b, err);
}

static int probe_firewall(struct gn_nl_batch *b GN_UNUSED, struct gn_err *err)
{
	return gn_firewall_probe(false, err);
}

static int probe_firewall6(struct gn_nl_batch *b GN_UNUSED, struct gn_err *err)
{
	return gn_firewall_probe(true, err);
}

static int probe_nat(struct gn_nl_batch *b GN_UNUSED, struct gn_err *err)
{
	const struct gn_nat nat = { .timeout = GN_SEC, .hairpin = true };
	GN_NETNS_GUARD here = { .fd = -1 };

	return gn_netns_guard_open(&here, err)
		       ?: gn_nat_install(&(struct gn_interface){ .name = "p0", .nat = &nat }, here.fd, err);
}

static int probe_ipv6(struct gn_nl_batch *b GN_UNUSED, struct gn_err *err)
{
	return access("/proc/sys/net/ipv6", F_OK)
		       ? gn_fail(err, -errno, "cannot access /proc/sys/net/ipv6: %m")
		       : 0;
}

static int probe_socket_diag(struct gn_nl_batch *b GN_UNUSED, struct gn_err *err)
{
	GN_CLEANUP(gn_tcp_sockets_done) struct gn_tcp_sockets sockets = GN_TCP_SOCKETS_NONE;

	return gn_tcp_sockets_read(&sockets, GN_TCP_CONNECTED, err);
}

static int probe_packet(struct gn_nl_batch *b GN_UNUSED, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int fd = socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC, 0);

	return fd < 0 ? gn_fail(err, -errno, "cannot create a packet socket: %m") : 0;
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
	FIREWALL6,
	NAT,
	RSTP,
	SOCKET_DIAG,
	PACKET
};

static const struct gn_kernel_feature features[] = {
	[NAMESPACES] = { "network namespaces", "every live run (one per node)", "CONFIG_NET_NS",
			 .probe = NULL },
	[VETH] = { "veth", "links", "CONFIG_VETH", .probe = probe_veth },
	[BRIDGE] = { "bridge", "switches", "CONFIG_BRIDGE", .probe = probe_bridge },
	[NF_TABLES] = { "nf_tables for bridges", "switches", "CONFIG_NF_TABLES, CONFIG_NF_TABLES_BRIDGE",
			.probe = gn_nft_install },
	[NETEM] = { "netem", "shaped links (delay, jitter, loss, rate)", "CONFIG_NET_SCH_NETEM",
		    .probe = probe_netem },
	[CUT] = { "eBPF at interfaces", "link failures, partitions and packet capture",
		  "CONFIG_BPF_SYSCALL, CONFIG_NET_CLS_BPF, CONFIG_NET_SCH_INGRESS", .probe = probe_cut },
	[SHARED] = { "ifb", "switches whose members share one rate",
		     "CONFIG_IFB, CONFIG_NET_SCH_INGRESS, CONFIG_NET_CLS_U32, CONFIG_NET_ACT_MIRRED",
		     .probe = probe_shared, "ifb" },
	[VLANS] = { "802.1Q", "VLANs", "CONFIG_VLAN_8021Q, CONFIG_BRIDGE_VLAN_FILTERING",
		    .probe = probe_vlans },
	[VXLAN] = { "VXLAN", "tunnel: vxlan", "CONFIG_VXLAN", .probe = probe_vxlan },
	[IPIP] = { "IPIP", "tunnel: ipip", "CONFIG_NET_IPIP", .probe = probe_ipip, "ipip", "tunl0" },
	[GRE] = { "GRE", "tunnel: gre", "CONFIG_NET_IPGRE", .probe = probe_gre, "ip_gre",
		  "gre0, gretap0 and erspan0" },
	[IPV6] = { "IPv6", "IPv6 addresses", "CONFIG_IPV6", .probe = probe_ipv6 },
	[FIREWALL] = { "iptables", "masquerade, forward and drop",
		       "CONFIG_NFT_COMPAT and CONFIG_NFT_NAT, or CONFIG_IP_NF_NAT and CONFIG_IP_NF_RAW",
		       .probe = probe_firewall },
	[FIREWALL6] = { "ip6tables", "drop with IPv6", "CONFIG_NFT_COMPAT or CONFIG_IP6_NF_RAW",
			.probe = probe_firewall6 },
	[NAT] = { "nf_tables for NAT", "masquerade with options",
		  "CONFIG_NFT_CT, CONFIG_NFT_NAT, CONFIG_NFT_MASQ, CONFIG_NF_CONNTRACK_ZONES, CONFIG_NF_CONNTRACK_TIMEOUT",
		  .probe = probe_nat },
	[RSTP] = { "macvlan and tun", "stp: rstp", "CONFIG_MACVLAN, CONFIG_TUN", .probe = probe_rstp },
	[SOCKET_DIAG] = { "TCP socket monitoring", "power-off and reset-connections", "CONFIG_INET_DIAG",
			  .probe = probe_socket_diag },
	[PACKET] = { "packet sockets", "the userspace shaper", "CONFIG_PACKET", .probe = probe_packet },
};

const struct gn_kernel_feature *gn_network_feature(size_t i)
{
	return i < GN_ARRAY_LEN(features) ? &features[i] : NULL;
}

/* Return: 1 if the kernel's index of modules lists @module, 0 if not, or -1 if there is no index. */
static int is_indexed(const char *module)
{
	struct utsname u;

	uname(&u);
	GN_CLEANUP(gn_free_p) char *path = gn_format("/lib/modules/%s/modules.dep", u.release);
	GN_CLEANUP(gn_free_p) char *file = gn_format("/%s.ko", module), *line = NULL;
	GN_CLEANUP(gn_fclose_p) FILE *index = fopen(path, "re");

	for (size_t size = 0; index && getline(&line, &size, index) > 0;)
		if (strstr(line, file))
			return 1;
	return index ? 0 : -1;
}

/* A container has no index, but the machine's kernel still loads modules for it. */
enum gn_module_state gn_network_module_state(const struct gn_kernel_feature *f)
{
	GN_CLEANUP(gn_free_p) char *loaded = f->module ? gn_format("/sys/module/%s", f->module) : NULL;

	if (!loaded || !access(loaded, F_OK) || access("/proc/modules", F_OK))
		return GN_MODULE_SETTLED;
	const int indexed = is_indexed(f->module);

	return indexed > 0 ? GN_MODULE_LOADABLE : indexed ? GN_MODULE_UNKNOWN : GN_MODULE_SETTLED;
}

static int try_feature(const void *feature, struct gn_err *err)
{
	const struct gn_kernel_feature *f = feature;

	if (unshare(CLONE_NEWNET))
		return gn_wrap(err, gn_nl_fail(err, -errno, NULL), "cannot create a network namespace");
	if (!f->probe)
		return 0;
	GN_CLEANUP(gn_free_p) struct gn_nl_batch *b = gn_alloc(1, sizeof(*b));
	const int r = gn_nl_open(NETLINK_ROUTE, &b->fd, err);

	return r ? r : f->probe(b, err); /* the child's exit closes the socket */
}

/* The error with which a kernel reports a missing feature depends on the kind of feature. */
static bool means_missing(int code)
{
	return code == -EOPNOTSUPP || code == -ENOENT || code == -EINVAL || code == -ENOSYS ||
	       code == -EAFNOSUPPORT || code == -EPROTONOSUPPORT;
}

int gn_network_probe(const struct gn_kernel_feature *f, struct gn_err *err)
{
	struct gn_err why;
	const int r = gn_run_in_child(try_feature, f, &why);

	if (!r)
		return 0;
	if (r == -EPERM || r == -EACCES)
		return gn_fail(err, -EPERM, "%s", why.text);
	if (means_missing(r))
		return gn_fail(err, -EOPNOTSUPP, "this kernel has no %s (%s); %s", f->name, f->config,
			       why.text);
	return gn_fail(err, r, "%s: %s", f->name, why.text);
}

static bool has_action(const struct gn_topology *t, enum gn_action_what what)
{
	for (uint32_t i = 0; i < t->n_actions; i++)
		if (t->actions[i].what == what)
			return true;
	return false;
}

static bool is_shaped(const struct gn_topology *t)
{
	for (uint32_t i = 0; i < t->n_links; i++)
		if (gn_shape_is_set(&t->links[i].shape[0]) || gn_shape_is_set(&t->links[i].shape[1]))
			return true;
	return has_action(t, GN_ACTION_SET);
}

static bool has_switch(const struct gn_topology *t)
{
	for (uint32_t i = 0; i < t->n_nodes; i++)
		if (gn_bridges(t->nodes[i].kind))
			return true;
	return false;
}

static bool is_shared(const struct gn_topology *t)
{
	for (uint32_t i = 0; i < t->n_nodes; i++)
		if (t->nodes[i].shared)
			return true;
	return false;
}

bool gn_network_needs_ebpf(const struct gn_topology *t)
{
	for (uint32_t i = 0; i < t->n_actions; i++)
		if (t->actions[i].what == GN_ACTION_DOWN || t->actions[i].sides ||
		    t->actions[i].what == GN_ACTION_POWER_OFF)
			return true;
	return t->capture || gn_any_check_pings(t);
}

static bool has_bridge_with_vlans(const struct gn_topology *t)
{
	for (uint32_t v = 0; t->ethernet && v < t->n_nodes; v++)
		if (t->ethernet->setups[v].vlans && gn_is_local(t, v) && !gn_rstp_uses_ovs(t, v))
			return true;
	return false;
}

/* `networks:` can do without its tunnels and bridges; see build_ethernet_node.c. */
static bool has_vxlan_tunnel(const struct gn_topology *t)
{
	const struct gn_ethernet *e = t->ethernet;

	for (uint32_t i = 0; e && i < e->n_interfaces; i++)
		if (e->interfaces[i].type == GN_INTERFACE_VXLAN && !e->interfaces[i].on_network)
			return true;
	return false;
}

int gn_network_check_kernel(const struct gn_topology *t, enum gn_shaper_kind shaper, struct gn_err *err)
{
	const bool in_kernel = shaper == GN_SHAPER_NETEM;
	const bool needed[GN_ARRAY_LEN(features)] = {
		[NAMESPACES] = true,
		[VETH] = t->n_links > 0,
		[BRIDGE] = has_switch(t),
		[NF_TABLES] = in_kernel && has_switch(t) && !t->ethernet,
		[NETEM] = in_kernel && is_shaped(t),
		[CUT] = in_kernel && gn_network_needs_ebpf(t),
		[SHARED] = in_kernel && is_shared(t),
		[VLANS] = has_bridge_with_vlans(t) || gn_ethernet_has(t, GN_INTERFACE_VLAN),
		[VXLAN] = has_vxlan_tunnel(t),
		[IPIP] = gn_ethernet_has(t, GN_INTERFACE_IPIP),
		[GRE] = gn_ethernet_has(t, GN_INTERFACE_GRE),
		[IPV6] = t->ethernet && t->ethernet->ipv6,
		[FIREWALL] = gn_has_nat(t) || gn_firewall_has_drops(t),
		[FIREWALL6] = gn_firewall_has_ipv6(t),
		[NAT] = gn_first_nat_with_options(t) != NULL,
		[RSTP] = gn_rstp_any_uses_ovs(t),
		[SOCKET_DIAG] =
			has_action(t, GN_ACTION_POWER_OFF) || has_action(t, GN_ACTION_RESET_CONNECTIONS),
		[PACKET] = !in_kernel,
	};
	struct gn_err missing = { "" };

	for (size_t i = 0; i < GN_ARRAY_LEN(features); i++) {
		const size_t used = strlen(missing.text);
		const struct gn_kernel_feature *f = &features[i];
		struct gn_err one;
		const bool adds_devices =
			needed[i] && f->devices && gn_network_module_state(f) != GN_MODULE_SETTLED;
		int r = needed[i] ? gn_network_probe(f, &one) : 0;

		if (r == 0 && adds_devices)
			gn_log(GN_LOG_INFO,
			       "the kernel has loaded the module %s, which adds %s to the machine's interfaces until `sudo modprobe -r %s`",
			       f->module, f->devices, f->module);
		if (r == -EOPNOTSUPP)
			snprintf(missing.text + used, sizeof(missing.text) - used, "%s%s (%s), needed for %s",
				 used ? "; no " : "this kernel has no ", f->name, f->config, f->use);
		else if (r)
			return gn_fail(err, r, "%s", one.text);
	}
	return missing.text[0] ? gn_fail(err, -EOPNOTSUPP, "%s", missing.text) : 0;
}

int gn_network_probe_ebpf(struct gn_err *err)
{
	return gn_network_probe(&features[CUT], err);
}

bool gn_network_needs_shaper_for_switches(const struct gn_topology *t)
{
	return has_switch(t) && !t->ethernet && gn_network_probe(&features[NF_TABLES], NULL);
}
