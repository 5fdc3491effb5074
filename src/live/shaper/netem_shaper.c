/* SPDX-License-Identifier: MIT */
#include "live/shaper/netem_shaper.h"

#include "live/shaper/bpf.h"
#include "live/shaper/tap_programs.h"

/* Return the host or router in whose namespace @queue is, or GN_NONE for the namespace of the switches. */
static uint32_t owner_of(const struct gn_topology *t, uint32_t queue)
{
	const uint32_t node = queue < 2 * t->n_links ? t->links[queue / 2].node[queue % 2] : GN_NONE;

	return node == GN_NONE || gn_bridges(t->nodes[node].kind) ? GN_NONE : node;
}

static int netns_of(const struct gn_shaper *s, uint32_t queue)
{
	const uint32_t node = owner_of(s->t, queue);

	return node == GN_NONE ? s->netns->switches : s->netns->nodes[node];
}

/* The switches come first, because GN_NONE + 1 is 0. */
static int compare_owners(const void *pa, const void *pb, void *topology)
{
	const uint32_t a = *(const uint32_t *)pa, b = *(const uint32_t *)pb;
	const uint32_t x = owner_of(topology, a) + 1, y = owner_of(topology, b) + 1;

	return gn_compare_ids(&x, &y) ?: gn_compare_ids(&a, &b);
}

/* Apply the queues from *@next on that are in one namespace, and advance *@next beyond them. */
static int change_namespace(const struct gn_shaper *s, struct gn_nl_batch *b, const uint32_t **next,
			    const uint32_t *end, struct gn_err *err)
{
	const uint32_t node = owner_of(s->t, **next);
	GN_CLEANUP(gn_close_p) int socket = -1;
	int r = gn_netns_open(netns_of(s, **next), &socket, err);

	if (r)
		return node == GN_NONE ? gn_wrap(err, r, "switches")
				       : gn_wrap(err, r, "node %s", s->t->nodes[node].name);
	gn_nl_use(b, socket);
	for (; !r && *next < end && owner_of(s->t, **next) == node; ++*next)
		r = gn_shapes_queue(&s->shapes, b, **next, true, err);
	return r ? r : gn_nl_flush(b, err);
}

static int change(struct gn_shaper *s, const uint32_t *directions, uint32_t n, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) uint32_t *queues = gn_shapes_queues_of(s->t, directions, n, &n);
	GN_CLEANUP(gn_free_p) struct gn_nl_batch *batch = gn_alloc(1, sizeof(*batch));
	GN_CLEANUP(gn_readback_done) struct gn_readback readback;
	GN_NETNS_GUARD home = { .fd = -1 };
	int r = gn_netns_guard_open(&home, err);

	gn_readback_init(&readback, &s->shapes);
	qsort_r(queues, n, sizeof(*queues), compare_owners, (void *)s->t);
	for (const uint32_t *next = queues; !r && next < queues + n;)
		r = change_namespace(s, batch, &next, queues + n, err);
	/* Read back only after all changes, so that the changes happen close together in time. */
	for (uint32_t i = 0; !r && i < n; i++) {
		if (!i || netns_of(s, queues[i]) != netns_of(s, queues[i - 1]))
			r = gn_readback_read(&readback, netns_of(s, queues[i]), err);
		if (!r)
			r = gn_readback_check(&readback, queues[i], err);
	}
	return r;
}

static struct gn_netem_shaper *netem_shaper(struct gn_shaper *base)
{
	return (struct gn_netem_shaper *)base;
}

static int cannot_cut(struct gn_err *err)
{
	return gn_fail(err, -EOPNOTSUPP,
		       "this kernel cannot take links down or partition the network; start the run with "
		       "--shaper user");
}

static int take_down(struct gn_shaper *s, const uint32_t *links, uint32_t n, bool down, struct gn_err *err)
{
	struct gn_cut *cut = netem_shaper(s)->cut;

	return cut ? gn_cut_links(cut, links, n, down, err) : cannot_cut(err);
}

static int partition(struct gn_shaper *s, const struct gn_reachability *reach, struct gn_err *err)
{
	struct gn_cut *cut = netem_shaper(s)->cut;

	return cut ? gn_cut_partition(cut, reach, err) : cannot_cut(err);
}

static int read_fault_hits(struct gn_shaper *s, struct gn_fault_hits *ret, struct gn_err *err)
{
	const struct gn_cut *cut = netem_shaper(s)->cut;

	return cut ? gn_cut_drops(cut, &ret->partition, &ret->down, err) : cannot_cut(err);
}

static int verify(struct gn_shaper *s, struct gn_err *err)
{
	return gn_readback_verify(&s->shapes, s->netns, err);
}

static int read_counters(struct gn_shaper *s, struct gn_qdisc_counters *queues, struct gn_err *err)
{
	return gn_counters_read(&s->shapes, s->netns, queues, err);
}

static int read_some_counters(struct gn_shaper *s, const uint32_t *directions, uint32_t n,
			      struct gn_qdisc_counters *queues, struct gn_err *err)
{
	GN_NETNS_GUARD home = { .fd = -1 };
	int r = gn_netns_guard_open(&home, err);

	/* One dump has all the qdiscs of a namespace. */
	for (uint32_t i = 0; !r && i < n; i++)
		if (!queues[directions[i]].present && gn_shapes_has_queue(&s->shapes, directions[i]))
			r = gn_counters_read_in(s->t, netns_of(s, directions[i]), queues, err);
	return r;
}

static int capture(struct gn_shaper *base, const struct gn_tap_options *o, struct gn_tap **ret,
		   struct gn_err *err)
{
	struct gn_netem_shaper *s = netem_shaper(base);
	const struct gn_tap_attachment at = { base->t, base->netns, s->packet_counter, ++s->taps };

	if (!s->cut && base->t->n_links)
		return gn_fail(err, -EOPNOTSUPP,
			       "this kernel cannot capture packets; start the run with --shaper user");
	return gn_tap_attach(&at, o, ret, err);
}

static void destroy(struct gn_shaper *base)
{
	struct gn_netem_shaper *s = netem_shaper(base);

	gn_cut_free(s->cut);
	gn_close_p(&s->packet_counter);
	gn_shapes_done(&base->shapes);
	free(s);
}

static const struct gn_shaper_ops operations = {
	.change = change,
	.down = take_down,
	.partition = partition,
	.capture = capture,
	.verify = verify,
	.counters = read_counters,
	.some_counters = read_some_counters,
	.fault_hits = read_fault_hits,
	.free = destroy,
};

struct gn_netem_shaper *gn_netem_shaper_new(const struct gn_topology *t, const struct gn_namespaces *netns)
{
	struct gn_netem_shaper *s = gn_alloc(1, sizeof(*s));

	*s = (struct gn_netem_shaper){ .base = { .ops = &operations, .t = t, .netns = netns },
				       .packet_counter = -1 };
	gn_shapes_init(&s->base.shapes, t);
	return s;
}

int gn_netem_shaper_load_ebpf(struct gn_netem_shaper *s, bool relays, struct gn_err *err)
{
	const int r = gn_cut_new(s->base.t, relays, &s->cut, err);

	return r ? r : gn_bpf_array(sizeof(uint64_t), &s->packet_counter, err);
}
