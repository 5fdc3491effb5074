/* SPDX-License-Identifier: MIT */
/* Operations on a running emulated network, which its shaper carries out. The shaper of a coordinator has no
 * links to change, and lacks those operations. */
#include <string.h>

#include <stdatomic.h>

#include "live/net/state.h"

/* Check the settings of the queues that the link directions use. */
static int check_queues(const struct gn_shapes *s, const uint32_t *directions, uint32_t n, struct gn_err *err)
{
	uint32_t checked = GN_NONE; /* the latest shared queue */
	struct gn_shape shape;
	int r = 0;

	for (uint32_t i = 0; !r && i < n; i++) {
		const uint32_t shared = gn_shapes_shared_queue_at(s->t, directions[i]);

		r = gn_shapes_of_queue(s, directions[i], &shape, err);
		if (!r && shared != GN_NONE && shared != checked)
			r = gn_shapes_of_queue(s, checked = shared, &shape, err);
	}
	return r;
}

int gn_network_shape(struct gn_network *net, const uint32_t *directions, uint32_t n,
		     const struct gn_shape *shapes, struct gn_err *err)
{
	struct gn_shaper *s = net->shaper;
	GN_CLEANUP(gn_shapes_done) struct gn_shapes next = { 0 };
	int r = gn_shapes_copy(&next, &s->shapes, err);

	for (uint32_t i = 0; !r && i < n; i++)
		gn_shapes_set(&next, directions[i], &shapes[i]);
	if (!r)
		r = check_queues(&next, directions, n, err);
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

int gn_network_cut_drops(const struct gn_network *net, uint64_t *ret_partition, uint64_t *ret_down,
			 struct gn_err *err)
{
	return net->shaper->ops->cut_drops(net->shaper, ret_partition, ret_down, err);
}

struct gn_shaper *gn_network_shaper(const struct gn_network *net)
{
	return net->shaper;
}

int gn_network_verify(const struct gn_network *net, struct gn_err *err)
{
	return net->shaper->ops->verify ? net->shaper->ops->verify(net->shaper, err) : 0;
}

static void add(struct gn_qdisc_counters *sum, const struct gn_qdisc_counters *c)
{
	sum->present |= c->present;
	sum->sent += c->sent;
	sum->dropped += c->dropped;
	sum->pair_dropped += c->pair_dropped;
	sum->queued += c->queued;
	sum->overlimits += c->overlimits;
	sum->requeues += c->requeues;
}

int gn_network_counters(const struct gn_network *net, struct gn_qdisc_counters *directions,
			struct gn_qdisc_counters *ret_all, struct gn_err *err)
{
	const struct gn_topology *t = net->topology;
	GN_CLEANUP(gn_free_p) struct gn_qdisc_counters *queues = calloc(gn_shapes_queues(t), sizeof(*queues));
	const int r = queues ? net->shaper->ops->counters(net->shaper, queues, err)
			     : gn_fail(err, -ENOMEM, "out of memory");

	if (r)
		return gn_wrap(err, r, "cannot read the link counters");
	*ret_all = (struct gn_qdisc_counters){ 0 };
	for (uint32_t i = 0; i < gn_shapes_queues(t); i++)
		add(ret_all, &queues[i]);
	memcpy(directions, queues, 2 * (size_t)t->n_links * sizeof(*queues));
	return 0;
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
