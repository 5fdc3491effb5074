/* SPDX-License-Identifier: MIT */
/* Building the hosts and routers of a topology with `lan: ethernet`: their ports, virtual devices,
 * addresses and routing, and permanent neighbor entries if the kernel's table is too small. */
#include <linux/rtnetlink.h>
#include <string.h>

#include "live/net/builder.h"
#include "live/net/routes.h"
#include "util/log.h"
#include "util/sysctl.h"

/* Begin a request whose error message is "node N: cannot @action INTERFACE". */
static struct nlmsghdr *request(struct builder *b, const struct gn_interface *i, const char *action)
{
	return gn_nl_request(b->batch, "node %s: cannot %s %s", b->t->nodes[i->node].name, action, i->name);
}

static void queue_up(struct builder *b, const struct gn_interface *i)
{
	const bool has_ipv6 = b->ipv6 && (!i->mtu || i->mtu >= GN_IPV6_MTU_MIN);
	const bool link_local =
		i->on_network ? gn_interface_ip(i, AF_INET6) != NULL : gn_ipv6_enabled(b->t->ethernet);
	gn_msg_settings(request(b, i, "configure"), i->index, b->t->ethernet->setups[i->node].forwards,
			has_ipv6 && !link_local);
	if (i->proxy_arp)
		gn_msg_proxy_arp(request(b, i, "enable proxy ARP on"), i->index);
	gn_msg_up(request(b, i, "bring up"), i->index);
}

int gn_build_ethernet_ports(struct builder *b, uint32_t node, int socket, struct gn_err *err)
{
	const struct gn_node *n = &b->t->nodes[node];

	gn_nl_use(b->batch, socket);
	for (uint32_t k = 0; k < n->n_ports; k++) {
		const struct gn_port *port = &b->t->ports[n->first_port + k];
		const int r = gn_build_queue_end(b, port->link, port->end, err);

		if (r)
			return r;
		queue_up(b, gn_interface_at(b->t, port->link, port->end));
	}
	gn_msg_up(gn_nl_request(b->batch, "node %s: cannot bring up lo", n->name), GN_LOOPBACK);
	return gn_nl_flush(b->batch, err);
}

/* Connect the new device @i to its remote endpoints or ports, and bring it up. */
static void queue_connections(struct builder *b, const struct gn_interface *i)
{
	for (uint32_t k = 0; i->type == GN_INTERFACE_VXLAN && k < i->n_remotes; k++)
		gn_msg_vxlan_remote(request(b, i, "add a remote endpoint to"), i->index, &i->remotes[k]);
	for (const struct gn_interface *port = b->t->ethernet->setups[i->node].interfaces; port < i; port++) {
		if (port->bridge != i || (b->lacks_vxlan && port->type == GN_INTERFACE_VXLAN))
			continue;
		gn_msg_enslave(request(b, port, "attach to its bridge the interface"), port->index, i->index);
	}
	queue_up(b, i);
}

/* Unicast on a network needs only that its ports accept frames for the @bridge, and that some device has the
 * gateway's addresses. */
static void queue_bridge_substitute(struct builder *b, const struct gn_interface *bridge)
{
	struct gn_veth_end end[2] = {
		{ .index = bridge->index, .netns = -1 },
		{ .name = "unused%d", .index = INT32_MAX - bridge->index, .mac = { 2, 2 }, .netns = -1 },
	};
	const struct gn_interface *ports = b->t->ethernet->setups[bridge->node].interfaces;

	memcpy(end[0].name, bridge->name, sizeof(bridge->name));
	memcpy(end[0].mac, bridge->mac, sizeof(bridge->mac));
	gn_msg_veth(request(b, bridge, "create"), end, 0);
	for (const struct gn_interface *i = ports; i < ports + b->t->nodes[bridge->node].n_ports; i++) {
		if (i->bridge != bridge)
			continue;
		struct nlmsghdr *m = request(b, i, "set the MAC address of");
		gn_msg_up(m, i->index);
		mnl_attr_put(m, IFLA_ADDRESS, sizeof(bridge->mac), bridge->mac);
	}
	queue_up(b, bridge);
}

/* Continue without a tunnel or bridge of `networks:`, which only broadcast and multicast need. */
static void do_without(struct builder *b, const struct gn_interface *i)
{
	const bool bridge = i->type == GN_INTERFACE_BRIDGE;
	bool *lacks = bridge ? &b->lacks_bridge : &b->lacks_vxlan;

	if (!*lacks)
		gn_log(GN_LOG_WARNING,
		       "broadcast and multicast do not reach other %s, because this kernel has no %s; "
		       "if your programs need them, run `modprobe %s`",
		       bridge ? "nodes" : "regions", bridge ? "bridges" : "VXLAN",
		       gn_interface_type_name(i->type));
	*lacks = b->net->lacks_multicast = true;
	if (bridge)
		queue_bridge_substitute(b, i);
}

static int create_device(struct builder *b, const struct gn_interface *i, struct gn_err *err)
{
	int r = gn_nl_flush(b->batch, err);

	if (r)
		return r;
	gn_msg_device(request(b, i, "create"), i);
	r = gn_nl_flush(b->batch, err);
	if (r == -EOPNOTSUPP && i->on_network) {
		do_without(b, i);
		return 0;
	}
	if (!r)
		queue_connections(b, i);
	return r;
}

static int read_table_limit(const struct nlmsghdr *m, void *limit)
{
	const struct nlattr *a;

	mnl_attr_for_each(a, m, sizeof(struct ndtmsg)) if (mnl_attr_get_type(a) == NDTA_THRESH3) *
		(uint64_t *)limit = mnl_attr_get_u32(a);
	return MNL_CB_OK;
}

/* Return gc_thresh3, or UINT64_MAX if it is unknown. Only the initial network namespace has the sysctl. */
static uint64_t neighbor_limit(uint8_t family)
{
	GN_CLEANUP(gn_close_p) int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
	const struct {
		struct nlmsghdr header;
		struct ndtmsg table;
	} dump = { .header = { .nlmsg_len = sizeof(dump),
			       .nlmsg_type = RTM_GETNEIGHTBL,
			       .nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP },
		   .table = { .ndtm_family = family } };
	uint32_t reply[2048];
	uint64_t limit = UINT64_MAX;
	const ssize_t n =
		fd < 0 || send(fd, &dump, sizeof(dump), 0) < 0 ? -1 : recv(fd, reply, sizeof(reply), 0);

	if (n > 0) /* the first message describes the table */
		mnl_cb_run(reply, (size_t)n, 0, 0, read_table_limit, &limit);
	return limit;
}

bool gn_build_needs_permanent_neighbors(const struct gn_topology *t)
{
	const struct gn_ethernet *e = t->ethernet;

	for (int v6 = 0; e && v6 < (e->ipv6 ? 2 : 1); v6++) {
		if (e->neighbors <= neighbor_limit(v6 ? AF_INET6 : AF_INET))
			continue;
		gn_log(GN_LOG_WARNING,
		       "the kernel's neighbor table is too small, so hosts get permanent entries and do not "
		       "resolve static addresses; to avoid that, run `sysctl net.ipv%d.neigh.default.gc_thresh3=%" PRIu64
		       "`%s",
		       v6 ? 6 : 4, 2 * e->neighbors, t->placement ? "" : " or use --kernel uml");
		return true;
	}
	return false;
}

/* Add an entry for each static address in the subnets of @i. Permanent entries do not count toward the limit.
 */
static void queue_permanent_neighbors(struct builder *b, const struct gn_interface *i)
{
	const struct gn_ethernet *e = b->t->ethernet;

	for (const struct gn_interface *o = e->interfaces; o < e->interfaces + e->n_interfaces; o++) {
		if (o->segment != i->segment || o->node == i->node || !gn_carries_frames(o))
			continue;
		for (uint32_t k = 0; k < o->n_ips; k++) {
			struct gn_neighbor n = { .ip = o->ips[k], .interface = i };

			if (!gn_interface_ip_near(i, &n.ip))
				continue;

			memcpy(n.mac, o->mac, sizeof(n.mac));
			gn_msg_ip_neighbor(request(b, i, "add a neighbor entry to"), &n);
		}
	}
}

static void queue_addressing(struct builder *b, const struct gn_interface *i)
{
	const struct gn_setup *s = &b->t->ethernet->setups[i->node];

	for (uint32_t k = 0; k < i->n_ips; k++)
		gn_msg_ip_address(request(b, i, "add an address to"), i->index, &i->ips[k]);
	if (b->pins_neighbors && i->n_ips && !i->on_network && gn_carries_frames(i))
		queue_permanent_neighbors(b, i);
	for (uint32_t k = 0; k < s->n_neighbors; k++) {
		if (s->neighbors[k].interface != i)
			continue;
		gn_msg_ip_neighbor(request(b, i, "add a neighbor entry to"), &s->neighbors[k]);
	}
}

/* Return whether two interfaces of a node can receive the same ARP request. */
static bool shares_a_segment(const struct gn_setup *s)
{
	for (const struct gn_interface *i = s->interfaces; i < s->interfaces + s->n_interfaces; i++)
		for (const struct gn_interface *other = s->interfaces; !i->bridge && other < i; other++)
			if (!other->bridge && other->segment == i->segment)
				return true;
	return false;
}

/* Set the sysctls that the routing of the node @s needs in the current namespace. */
static int enable_routing(const struct gn_ethernet *e, const struct gn_setup *s, struct gn_err *err)
{
	const struct {
		const char *path;
		bool needed;
	} sysctls[] = {
		/* An IPv6 router announces itself on all of its links, so only where IPv6 is in use. */
		{ "/proc/sys/net/ipv6/conf/all/forwarding", s->forwards && e->ipv6 },
		{ "/proc/sys/net/ipv4/conf/all/ignore_routes_with_linkdown", s->fails_over },
		{ "/proc/sys/net/ipv6/conf/all/ignore_routes_with_linkdown", s->fails_over && e->ipv6 },
		{ "/proc/sys/net/ipv6/conf/all/keep_addr_on_down", s->fails_over && e->ipv6 },
		/* Otherwise every interface answers ARP for every address. */
		{ "/proc/sys/net/ipv4/conf/all/arp_filter", s->n_sources && shares_a_segment(s) },
	};

	for (size_t k = 0; k < GN_ARRAY_LEN(sysctls); k++) {
		const int r = sysctls[k].needed ? gn_sysctl_write(sysctls[k].path, "1") : 0;

		if (r)
			return gn_fail(err, r, "cannot enable %s: %s", sysctls[k].path, strerror(-r));
	}
	return 0;
}

static int set_up(struct builder *b, uint32_t node, struct gn_err *err)
{
	const struct gn_setup *s = &b->t->ethernet->setups[node];
	GN_CLEANUP(gn_close_p) int socket = -1;
	int r = gn_netns_open(b->net->netns.nodes[node], &socket, err);

	if (!r)
		r = enable_routing(b->t->ethernet, s, err);
	if (r)
		return gn_wrap(err, r, "node %s", b->t->nodes[node].name);
	gn_nl_use(b->batch, socket);
	for (uint32_t k = b->t->nodes[node].n_ports; k < s->n_interfaces; k++)
		if ((r = create_device(b, &s->interfaces[k], err)))
			return r;
	for (uint32_t k = 0; k < s->n_interfaces; k++)
		queue_addressing(b, &s->interfaces[k]);
	gn_routes_queue(b->batch, b->t, node);
	r = gn_nl_flush(b->batch, err);
	return r ? r : gn_build_report(b, err);
}

int gn_build_ethernet_nodes(struct builder *b, struct gn_err *err)
{
	int r = 0;

	for (uint32_t v = 0; !r && b->t->ethernet && v < b->t->n_nodes; v++)
		if (!gn_bridges(b->t->nodes[v].kind) && gn_is_local(b->t, v))
			r = set_up(b, v, err);
	return r;
}
