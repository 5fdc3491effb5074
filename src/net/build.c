/* SPDX-License-Identifier: MIT */
/*
 * Building a network. The order keeps it fast and the first datagram alive:
 *
 *  1. the switches, in one namespace, while a thread begins with those of hosts and routers;
 *  2. one host or router after the other, wholly: its links, each pair in its place at once; their ends at
 *     switches; its own ends, address, neighbours and routes. So it takes one socket at a time, and its
 *     process can start while the next ones are wired;
 *  3. the filters. The first at a hook waits until RCU has passed once since the hook was made: by now that
 *     is one wait instead of one for each;
 *  4. the links are waited for, and the shaping is read back;
 *  5. on an ethernet, nodes get their addresses only now.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "net/bpf.h"
#include "net/builder.h"
#include "net/firewall.h"

#define PROGRESS_EVERY (20 * GN_MSEC)

int gn_build_report(struct builder *b, struct gn_err *err)
{
	const gn_time now = gn_now();

	if (!b->progress || now < b->reported + PROGRESS_EVERY)
		return 0;
	b->reported = now;
	return b->progress(b->context, b->net, b->t->ethernet ? 0 : b->wired, err);
}

static const char *name_at(const struct builder *b, uint32_t link, int end)
{
	return b->t->nodes[b->t->links[link].node[end]].name;
}

bool gn_build_is_switch(const struct builder *b, uint32_t link, int end)
{
	return gn_bridges(b->t->nodes[b->t->links[link].node[end]].kind);
}

void gn_build_link_name(const struct builder *b, uint32_t link, char name[GN_LINK_NAME_MAX])
{
	snprintf(name, GN_LINK_NAME_MAX, "link %s - %s", name_at(b, link, 0), name_at(b, link, 1));
}

static void builder_done(struct builder *b)
{
	gn_supply_free(b->supply);
	gn_close_p(&b->switches);
	gn_network_free(b->net);
	gn_plan_done(&b->plan);
	free(b->batch);
}

static int new_network(const struct gn_topology *t, struct gn_network **ret, struct gn_err *err)
{
	struct gn_network *net = calloc(1, sizeof(*net));
	int *nodes = malloc((t->n_nodes + 1) * sizeof(*nodes));

	if (!net || !nodes) {
		free(net);
		free(nodes);
		return gn_fail(err, -ENOMEM, "no memory for %" PRIu32 " nodes", t->n_nodes);
	}
	for (uint32_t i = 0; i < t->n_nodes; i++)
		nodes[i] = -1;
	*net = (struct gn_network){ .topology = t, .nodes = nodes, .switches = -1, .numbers = -1 };
	*ret = net;
	return gn_shapes_init(&net->shapes, t, err);
}

/* The time since the last call went into @phase. */
static void count(struct builder *b, enum gn_build_phase phase)
{
	const gn_time now = gn_now();

	b->net->took[phase] += now - b->counted;
	b->counted = now;
}

static int begin_namespaces(struct builder *b, struct gn_err *err)
{
	return gn_supply_new(b->t, b->net->nodes, &b->supply, err);
}

/* The node's own, and those that its links lead to. */
static int await_namespaces(struct builder *b, uint32_t node, struct gn_err *err)
{
	const struct gn_node *n = &b->t->nodes[node];
	uint32_t last = node;
	int r = gn_step(b->steps, err);

	for (uint32_t k = 0; k < n->n_ports; k++) {
		const struct gn_port *port = &b->t->ports[n->first_port + k];

		if (!gn_build_is_switch(b, port->link, !port->end))
			last = GN_MAX(last, b->t->links[port->link].node[!port->end]);
	}
	while (!r && (r = gn_supply_wait(b->supply, last, PROGRESS_EVERY, err)) > 0)
		r = gn_build_report(b, err);
	return r;
}

static int wire_node(struct builder *b, uint32_t node, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int socket = -1;
	int r = await_namespaces(b, node, err);

	if (r)
		return r;
	r = gn_netns_open(b->net->nodes[node], &socket, err);
	if (r)
		return gn_wrap(err, r, "node %s", b->t->nodes[node].name);
	count(b, GN_BUILD_NAMESPACES);
	r = gn_build_links(b, node, socket, err);
	count(b, GN_BUILD_LINKS);
	if (!r)
		r = gn_build_ports(b, node, err);
	if (!r)
		r = (b->t->ethernet ? gn_build_ethernet_ports : gn_build_node)(b, node, socket, err);
	count(b, GN_BUILD_SETTINGS);
	return r ? r : gn_build_report(b, err);
}

static int wire_nodes(struct builder *b, struct gn_err *err)
{
	int r = 0;

	for (; !r && b->wired < b->t->n_nodes; b->wired++)
		if (!gn_bridges(b->t->nodes[b->wired].kind))
			r = wire_node(b, b->wired, err);
	return r;
}

/* Where the kernel can, any link can be cut later, by hand too: to attach the programs to an interface that
 * is up would cost what is in its queue. */
static int load_cut(struct builder *b, struct gn_err *err)
{
	const bool needed = gn_network_is_cut(b->t);
	int r = gn_step(b->steps, err);

	if (r || !b->t->n_links)
		return r;
	r = gn_network_probe_cut(err);
	if (r)
		return needed ? r : 0;
	r = gn_cut_new(b->t, &b->net->cut, err);
	return r ? r : gn_bpf_array(sizeof(uint64_t), &b->net->numbers, err);
}

static int load_firewalls(struct builder *b, struct gn_err *err)
{
	int r = 0;

	for (uint32_t node = 0; !r && b->t->ethernet && node < b->t->n_nodes; node++) {
		r = gn_firewall_load(b->t, node, b->net->nodes[node], err);
		if (!r)
			r = gn_build_report(b, err);
	}
	return r;
}

/* What is left to see to once everything is configured. */
static int check(struct builder *b, struct gn_err *err)
{
	int r = gn_step(b->steps, err);

	if (!r)
		r = gn_build_wait_up(b, err);
	if (!r)
		r = gn_step(b->steps, err);
	if (!r)
		r = gn_network_verify(b->net, err);
	return r;
}

static int build(struct builder *b, struct gn_err *err)
{
	static const struct {
		int (*take)(struct builder *, struct gn_err *);
		enum gn_build_phase phase;
	} stages[] = {
		{ load_cut, GN_BUILD_FILTERS }, /* it forks: before there is a second thread */
		{ begin_namespaces, GN_BUILD_NAMESPACES },
		{ gn_build_switches, GN_BUILD_LINKS },
		{ wire_nodes, GN_BUILD_SETTINGS },
		{ gn_build_entries, GN_BUILD_SETTINGS },
		{ gn_build_filters, GN_BUILD_FILTERS },
		{ gn_build_rstp, GN_BUILD_SETTINGS },
		{ load_firewalls, GN_BUILD_FILTERS },
		{ check, GN_BUILD_SETTINGS },
		{ gn_build_ethernet_nodes, GN_BUILD_SETTINGS },
	};
	int r = gn_plan_init(&b->plan, b->t, err);

	if (!r)
		r = new_network(b->t, &b->net, err);
	for (size_t i = 0; !r && i < GN_ARRAY_LEN(stages); i++) {
		r = stages[i].take(b, err);
		count(b, stages[i].phase);
	}
	return r;
}

int gn_network_build_steps(const struct gn_topology *t, gn_network_progress *progress, void *context,
			   struct gn_steps *steps, struct gn_network **ret, struct gn_err *err)
{
	GN_NETNS_HOME home = { .fd = -1 };
	GN_CLEANUP(builder_done)
	struct builder b = {
		.t = t, .steps = steps, .switches = -1, .progress = progress, .context = context
	};
	int r = gn_netns_home_open(&home, err);

	if (r)
		return r;
	b.batch = calloc(1, sizeof(*b.batch));
	if (!b.batch)
		return gn_fail(err, -ENOMEM, "no memory to build a network");
	b.batch->steps = steps;
	b.ipv6 = access("/proc/sys/net/ipv6", F_OK) == 0;
	b.counted = gn_now();
	r = build(&b, err);
	if (r)
		return r;
	*ret = gn_steal_ptr(&b.net);
	return 0;
}
