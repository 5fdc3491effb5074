/* SPDX-License-Identifier: MIT */
/*
 * Building an emulated network. This order keeps the build fast and ensures that the first datagram is not
 * lost:
 *
 *	1. Create the switches in one namespace, while a thread creates those of the hosts and routers.
 *	2. Build each host or router completely: its veth pairs, created directly in their namespaces;
 *	   their ends at switches; its own ends, address, neighbors and routes. This needs one socket
 *	   at a time, and the node's process can start while the next nodes are built.
 *	3. Attach the tc filters. The first filter at a hook waits for an RCU grace period since the
 *	   creation of the hook; this late, one wait serves all hooks.
 *	4. Wait until the links are up, and read the shaping back.
 *	5. With `lan: ethernet`, assign the addresses of the nodes.
 *	6. Apply the sysctls of individual nodes.
 *
 * An agent of a distributed run skips the nodes of other machines, and their ends of the links.
 *
 * Each new node would make the kernel walk all bridge ports, namespace IDs, filter blocks and sysctl tables.
 * bridges.h, build_links.c, live/shaper/hooks.h and live/netlink/namespace.c avoid those searches.
 */
#include "live/net/builder.h"
#include "live/net/firewall.h"
#include "live/net/kernel_features.h"
#include "live/net/rstp.h"

static void builder_done(struct builder *b)
{
	gn_netns_pool_free(b->pool);
	gn_close_p(&b->switches);
	gn_network_free(b->net);
	gn_bridge_plan_done(&b->plan);
	free(b->batch);
}

/* Add the time since the previous call to @phase. */
static void account_time(struct builder *b, enum gn_build_phase phase)
{
	const gn_time now = gn_now();

	b->net->phase_time[phase] += now - b->counted;
	b->counted = now;
}

static int begin_namespaces(struct builder *b, struct gn_err *err)
{
	return gn_netns_pool_new(b->t, b->o.given, b->net->netns.nodes, &b->pool, err);
}

static int await_namespace(struct builder *b, uint32_t node, struct gn_err *err)
{
	int r = 0;

	while (!r && (r = gn_netns_pool_wait(b->pool, node, GN_PROGRESS_INTERVAL, err)) > 0)
		r = gn_build_report(b, err);
	return r;
}

/* Wait for the namespaces of @node and of its direct peers. */
static int await_namespaces(struct builder *b, uint32_t node, struct gn_err *err)
{
	const struct gn_node *n = &b->t->nodes[node];
	int r = gn_step(b->o.steps, err);

	for (uint32_t k = 0; !r && k < n->n_ports; k++) {
		const struct gn_port *port = &b->t->ports[n->first_port + k];

		if (!gn_build_is_switch(b, port->link, !port->end) &&
		    gn_end_is_local(b->t, 2 * port->link + !port->end))
			r = await_namespace(b, b->t->links[port->link].node[!port->end], err);
	}
	return r ? r : await_namespace(b, node, err);
}

static int wire_node(struct builder *b, uint32_t node, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int socket = -1;
	int r = await_namespaces(b, node, err);

	if (r)
		return r;
	r = gn_netns_open(b->net->netns.nodes[node], &socket, err);
	if (r)
		return gn_wrap(err, r, "node %s", b->t->nodes[node].name);
	account_time(b, GN_BUILD_NAMESPACES);
	r = gn_build_links(b, node, socket, err);
	account_time(b, GN_BUILD_LINKS);
	if (!r)
		r = gn_build_ports(b, node, err);
	if (!r)
		r = (b->t->ethernet ? gn_build_ethernet_ports : gn_build_direct_node)(b, node, socket, err);
	account_time(b, GN_BUILD_SETTINGS);
	return r ? r : gn_build_report(b, err);
}

static int wire_remote_node(struct builder *b, uint32_t node, struct gn_err *err)
{
	int r = gn_build_links_to_switches(b, node, err);

	account_time(b, GN_BUILD_LINKS);
	if (!r)
		r = gn_build_ports(b, node, err);
	account_time(b, GN_BUILD_SETTINGS);
	return r ? r : gn_build_report(b, err);
}

static int wire_nodes(struct builder *b, struct gn_err *err)
{
	int r = 0;

	for (; !r && b->wired < b->t->n_nodes; b->wired++)
		if (!gn_bridges(b->t->nodes[b->wired].kind))
			r = (gn_is_local(b->t, b->wired) ? wire_node : wire_remote_node)(b, b->wired, err);
	return r;
}

static int create_shaper(struct builder *b, struct gn_err *err)
{
	if (b->o.shaper != GN_SHAPER_USER) {
		b->netem = gn_netem_shaper_new(b->t, &b->net->netns);
		b->net->shaper = &b->netem->base;
		return 0;
	}
	b->shaper_addresses_frames = gn_network_needs_shaper_for_switches(b->t);
	const int r = gn_user_shaper_new(b->t, &b->net->netns, b->shaper_addresses_frames,
					 b->o.has_exact_timers, b->o.tunnels, &b->user, err);

	b->net->shaper = &b->user->base;
	return r;
}

/* Load the fault injection programs whenever the kernel supports them, so that any link can be cut later,
 * also manually. Attaching them to an interface that is already up would drop its queued packets. */
static int load_cut(struct builder *b, struct gn_err *err)
{
	const bool needed = gn_network_needs_ebpf(b->t);
	int r = gn_step(b->o.steps, err);

	if (r || !b->netem || !b->t->n_links)
		return r;
	r = gn_network_probe_ebpf(err);
	if (r)
		return needed ? r : 0;
	return gn_netem_shaper_load_ebpf(b->netem, gn_rstp_any_uses_ovs(b->t), err);
}

static int load_firewalls(struct builder *b, struct gn_err *err)
{
	int r = 0;

	for (uint32_t node = 0; !r && b->t->ethernet && node < b->t->n_nodes; node++) {
		if (gn_is_local(b->t, node))
			r = gn_firewall_load(b->t, node, b->net->netns.nodes[node], err);
		if (!r)
			r = gn_build_report(b, err);
	}
	return r;
}

static int check(struct builder *b, struct gn_err *err)
{
	int r = gn_step(b->o.steps, err);

	if (!r)
		r = gn_build_wait_up(b, err);
	if (!r)
		r = gn_step(b->o.steps, err);
	if (!r)
		r = gn_network_verify(b->net, err);
	return r;
}

static int build(struct builder *b, struct gn_err *err)
{
	static const struct {
		int (*run)(struct builder *, struct gn_err *);
		enum gn_build_phase phase;
	} stages[] = {
		/* The first two stages fork, so they must precede the second thread. */
		{ create_shaper, GN_BUILD_FILTERS },
		{ load_cut, GN_BUILD_FILTERS },
		{ begin_namespaces, GN_BUILD_NAMESPACES },
		{ gn_build_switches, GN_BUILD_LINKS },
		{ wire_nodes, GN_BUILD_SETTINGS },
		{ gn_build_entries, GN_BUILD_SETTINGS },
		{ gn_build_filters, GN_BUILD_FILTERS },
		{ gn_build_rstp, GN_BUILD_SETTINGS },
		{ load_firewalls, GN_BUILD_FILTERS },
		{ check, GN_BUILD_SETTINGS },
		{ gn_build_ethernet_nodes, GN_BUILD_SETTINGS },
		{ gn_build_sysctls, GN_BUILD_SETTINGS },
	};
	int r = gn_bridge_plan_init(&b->plan, b->t, err);

	b->net = gn_network_new(b->t);
	b->net->barrier = b->o.barrier;
	for (size_t i = 0; !r && i < GN_ARRAY_LEN(stages); i++) {
		r = stages[i].run(b, err);
		account_time(b, stages[i].phase);
	}
	return r;
}

int gn_network_build(const struct gn_topology *t, const struct gn_build_options *o, struct gn_network **ret,
		     struct gn_err *err)
{
	GN_NETNS_GUARD home = { .fd = -1 };
	GN_CLEANUP(builder_done)
	struct builder b = {
		.t = t, .o = *o, .switches = -1, .pins_neighbors = gn_build_needs_permanent_neighbors(t)
	};
	int r = gn_netns_guard_open(&home, err);

	if (r)
		return r;
	b.batch = gn_alloc(1, sizeof(*b.batch));
	b.batch->steps = o->steps;
	b.ipv6 = access("/proc/sys/net/ipv6", F_OK) == 0;
	b.counted = gn_now();
	r = build(&b, err);
	if (r)
		return r;
	*ret = gn_steal_ptr(&b.net);
	return 0;
}
