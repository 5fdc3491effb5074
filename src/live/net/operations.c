/* SPDX-License-Identifier: MIT */
/* The handle of a network, struct gn_network: its lifetime, access to its namespaces, and the operations
 * on its links, which it passes on to its shaper. */
#include "live/net/state.h"

#include <string.h>

#include "live/net/daemons/ovs.h"
#include "live/net/nat.h"
#include "store/gaps.h"

struct gn_network *gn_network_new(const struct gn_topology *t)
{
	struct gn_network *net = gn_alloc(1, sizeof(*net));

	*net = (struct gn_network){ .topology = t, .netns.switches = -1 };
	net->netns.nodes = gn_alloc(t->n_nodes, sizeof(*net->netns.nodes));
	for (uint32_t i = 0; i < t->n_nodes; i++)
		net->netns.nodes[i] = -1;
	return net;
}

struct gn_network *gn_network_of_coordinator(const struct gn_topology *t, struct gn_shaper *shaper)
{
	struct gn_network *net = gn_network_new(t);

	shaper->netns = &net->netns;
	net->shaper = shaper;
	return net;
}

struct gn_network *gn_network_free(struct gn_network *net)
{
	if (!net)
		return NULL;
	gn_daemons_done(&net->daemons);
	/* These namespaces go first, or the kernel searches them once for each other namespace. */
	if (net->shaper)
		net->shaper->ops->free(net->shaper);
	gn_close_p(&net->netns.switches);
	for (uint32_t i = 0; i < net->topology->n_nodes; i++)
		gn_close_p(&net->netns.nodes[i]);
	gn_ovs_free(net->ovs);
	for (uint32_t i = 0; net->cables && i < net->topology->n_links; i++)
		gn_buffer_done(&net->cables[i].lost);
	free(net->cables);
	free(net->netns.nodes);
	free(net);
	return NULL;
}

int gn_network_link_netns(const struct gn_network *net, uint32_t node)
{
	if (!gn_is_local(net->topology, node))
		return -1;
	return gn_bridges(net->topology->nodes[node].kind) ? net->netns.switches : net->netns.nodes[node];
}

int gn_network_netns(const struct gn_network *net, uint32_t node)
{
	return gn_network_link_netns(net, gn_network_owner(net->topology, node));
}

struct gn_daemons *gn_network_daemons(struct gn_network *net)
{
	return &net->daemons;
}

gn_dur gn_network_phase_time(const struct gn_network *net, enum gn_build_phase phase)
{
	return net->phase_time[phase];
}

static void record_nat_gap(const struct gn_network *net, const struct gn_interface *i, struct gn_store *store)
{
	struct gn_err why;
	uint64_t dropped = 0;
	const int r = gn_nat_count_dropped(i, net->netns.nodes[i->node], &dropped, &why);
	GN_CLEANUP(gn_free_p)
	char *subject = gn_format("the NAT of %s on %s", net->topology->nodes[i->node].name, i->name);

	if (r < 0)
		gn_wrap(&why, r, "may have dropped packets");
	if (r < 0 || dropped)
		gn_store_gap(store, (struct gn_gap){ GN_GAP_FULL_NAT, GN_GAP_UNTIMED, i->node, subject,
						     .problem = r < 0 ? why.text : NULL });
}

void gn_network_record_gaps(const struct gn_network *net, struct gn_store *store)
{
	const struct gn_topology *t = net->topology;

	for (const struct gn_interface *i = NULL; t->ethernet && (i = gn_next_interface(t, i));)
		if (i->nat && net->netns.nodes[i->node] >= 0)
			record_nat_gap(net, i, store);
	if (net->lacks_multicast)
		gn_store_untimed_gap(store, GN_GAP_MISSING_MULTICAST, GN_NONE, "multicast");
	if (net->lacks_routes)
		gn_store_untimed_gap(store, GN_GAP_UNRESTORED_ROUTES, GN_NONE, "a node");
}

/* ---- operations of the shaper; that of a coordinator has no links, and lacks those that change them ---- */

static int check_queues(const struct gn_shapes *s, const uint32_t *directions, uint32_t n, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) uint32_t *queues = gn_shapes_queues_of(s->t, directions, n, &n);
	struct gn_shape shape;
	int r = 0;

	for (uint32_t i = 0; !r && i < n; i++)
		r = gn_shapes_of_queue(s, queues[i], &shape, err);
	return r;
}

int gn_network_shape(struct gn_network *net, const uint32_t *directions, uint32_t n,
		     const struct gn_shape *shapes, struct gn_err *err)
{
	struct gn_shaper *s = net->shaper;
	GN_CLEANUP(gn_shapes_done) struct gn_shapes next = gn_shapes_copy(&s->shapes);

	for (uint32_t i = 0; i < n; i++)
		gn_shapes_set(&next, directions[i], &shapes[i]);
	const int r = check_queues(&next, directions, n, err);

	if (r)
		return r;
	const struct gn_shapes before = s->shapes;

	s->shapes = next;
	next = before;
	return s->ops->change ? s->ops->change(s, directions, n, err) : 0;
}

int gn_network_shape_paths(struct gn_network *net, const uint32_t *pairs, uint32_t n,
			   const struct gn_shape *shapes, struct gn_err *err)
{
	struct gn_shaper *s = net->shaper;

	return s->ops->change_paths ? s->ops->change_paths(s, pairs, n, shapes, err) : 0;
}

int gn_network_pair_rules(struct gn_network *net, const struct gn_pair_rules *rules, struct gn_err *err)
{
	return net->shaper->ops->pair_rules ? net->shaper->ops->pair_rules(net->shaper, rules, err) : 0;
}

int gn_network_down(struct gn_network *net, const uint32_t *links, uint32_t n, bool down, struct gn_err *err)
{
	return net->shaper->ops->down ? net->shaper->ops->down(net->shaper, links, n, down, err) : 0;
}

int gn_network_partition(struct gn_network *net, const struct gn_reachability *reach, struct gn_err *err)
{
	return net->shaper->ops->partition ? net->shaper->ops->partition(net->shaper, reach, err) : 0;
}

int gn_network_fault_hits(const struct gn_network *net, struct gn_fault_hits *ret, struct gn_err *err)
{
	*ret = (struct gn_fault_hits){ 0 };
	return net->shaper->ops->fault_hits(net->shaper, ret, err);
}

struct gn_shaper *gn_network_shaper(const struct gn_network *net)
{
	return net->shaper;
}

int gn_network_verify(const struct gn_network *net, struct gn_err *err)
{
	return net->shaper->ops->verify ? net->shaper->ops->verify(net->shaper, err) : 0;
}

int gn_network_counters(const struct gn_network *net, struct gn_qdisc_counters *directions,
			struct gn_qdisc_counters *ret_all, struct gn_err *err)
{
	const struct gn_topology *t = net->topology;
	GN_CLEANUP(gn_free_p)
	struct gn_qdisc_counters *queues = gn_alloc(gn_shapes_queues(t), sizeof(*queues));
	const int r = net->shaper->ops->counters(net->shaper, queues, err);

	if (r)
		return gn_wrap(err, r, "cannot read the link counters");
	*ret_all = (struct gn_qdisc_counters){ 0 };
	for (uint32_t i = 0; i < gn_shapes_queues(t); i++)
		gn_qdisc_counters_add(ret_all, &queues[i]);
	memcpy(directions, queues, 2 * (size_t)t->n_links * sizeof(*queues));
	return 0;
}

int gn_network_traffic(const struct gn_network *net, const struct gn_action *set, struct gn_traffic *ret,
		       struct gn_err *err)
{
	struct gn_shaper *s = net->shaper;

	*ret = (struct gn_traffic){ 0 };
	for (uint32_t i = 0; i < set->n_pairs; i++) {
		ret->dropped += s->paths[set->pairs[i]].lost;
		ret->met += s->paths[set->pairs[i]].lost + s->paths[set->pairs[i]].passed;
	}
	if (!set->n_targets)
		return 0;
	GN_CLEANUP(gn_free_p)
	struct gn_qdisc_counters *queues = gn_alloc(gn_shapes_queues(s->t), sizeof(*queues));
	const int r = s->ops->some_counters
			      ? s->ops->some_counters(s, set->targets, set->n_targets, queues, err)
			      : s->ops->counters(s, queues, err);

	for (uint32_t i = 0; i < set->n_targets; i++) {
		const struct gn_qdisc_counters *q = &queues[set->targets[i]];

		ret->dropped += q->dropped;
		ret->met += q->sent + q->queued + q->dropped;
	}
	return r;
}

void gn_network_path_counters(const struct gn_network *net, struct gn_path_counters *ret)
{
	for (uint32_t i = 0; i < gn_pair_count(net->topology); i++) {
		atomic_init(&ret[i].passed, net->shaper->paths[i].passed);
		atomic_init(&ret[i].lost, net->shaper->paths[i].lost);
	}
}

int gn_network_capture(struct gn_network *net, const bool *links, uint32_t bytes, gn_time start,
		       struct gn_tap **ret, struct gn_err *err)
{
	if (!net->shaper->ops->capture)
		return gn_fail(err, -EOPNOTSUPP, "this process has no links to capture");
	return net->shaper->ops->capture(net->shaper, &(struct gn_tap_options){ links, bytes, start }, ret,
					 err);
}

int gn_network_watch(struct gn_network *net, struct gn_event_loop *loop, struct gn_err *err)
{
	return net->shaper->ops->watch ? net->shaper->ops->watch(net->shaper, loop, err) : 0;
}

int gn_network_begin(struct gn_network *net, gn_time start, struct gn_err *err)
{
	return net->shaper->ops->begin ? net->shaper->ops->begin(net->shaper, start, err) : 0;
}

int gn_network_check(const struct gn_network *net, struct gn_err *err)
{
	return net->shaper->ops->check ? net->shaper->ops->check(net->shaper, err) : 0;
}

bool gn_network_shaper_load(const struct gn_network *net, struct gn_shaper_load *ret)
{
	return net->shaper->ops->load && !net->shaper->ops->load(net->shaper, ret, NULL);
}

int gn_network_tunnel_counters(const struct gn_network *net, struct gn_tunnel_counters *ret,
			       struct gn_err *err)
{
	struct gn_shaper *s = net->shaper;

	return s->ops->tunnel_counters ? s->ops->tunnel_counters(s, ret, err) : 0;
}

void gn_network_expose_switches(const struct gn_network *net)
{
	if (net->shaper->ops->expose_switches)
		net->shaper->ops->expose_switches(net->shaper);
}
