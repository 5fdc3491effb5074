/* SPDX-License-Identifier: MIT */
#include "live/shaper/netem_shaper.h"

#include "live/shaper/bpf.h"
#include "live/shaper/readback.h"
#include "live/shaper/tap_programs.h"

/* A link direction whose shaping changes. */
struct target {
	uint32_t sender; /* a host or router; GN_NONE for a switch */
	uint32_t direction;
};

/* The state of one change of the shaping. */
struct change {
	const struct gn_shaper *shaper;
	struct target *targets; /* sorted by sender, so that each namespace is entered once */
	uint32_t n;
	bool *shared; /* by 2 * node + way: whether that shared rate changes too */
	int *visited; /* namespaces, borrowed */
	uint32_t n_visited;
	int socket; /* in the namespace visited last */
	struct gn_nl_batch *batch;
	struct gn_readback readback;
};

static void change_done(struct change *c)
{
	gn_close_p(&c->socket);
	free(c->visited);
	free(c->targets);
	free(c->shared);
	free(c->batch);
	gn_readback_done(&c->readback);
}

static struct target target_of(const struct gn_topology *t, uint32_t direction)
{
	const uint32_t node = t->links[direction / 2].node[direction % 2];

	return (struct target){ gn_bridges(t->nodes[node].kind) ? GN_NONE : node, direction };
}

static int compare_senders(const void *a, const void *b)
{
	const uint32_t x = ((const struct target *)a)->sender, y = ((const struct target *)b)->sender;

	return (x > y) - (x < y);
}

static int change_init(struct change *c, const uint32_t *directions, struct gn_err *err)
{
	const struct gn_topology *t = c->shaper->t;

	c->targets = malloc((c->n + 1) * sizeof(*c->targets));
	c->visited = malloc((t->n_nodes + 1) * sizeof(*c->visited));
	c->shared = calloc(2 * (size_t)t->n_nodes, sizeof(*c->shared));
	c->batch = calloc(1, sizeof(*c->batch));
	if (!c->targets || !c->visited || !c->shared || !c->batch)
		return gn_fail(err, -ENOMEM, "out of memory");
	for (uint32_t i = 0; i < c->n; i++) {
		enum gn_shared_dir way;
		const uint32_t node = gn_shapes_shared_at(t, directions[i], &way);

		c->targets[i] = target_of(t, directions[i]);
		if (node != GN_NONE)
			c->shared[2 * node + (uint32_t)way] = true;
	}
	qsort(c->targets, c->n, sizeof(*c->targets), compare_senders);
	return gn_readback_init(&c->readback, &c->shaper->shapes, err);
}

static int enter(struct change *c, int netns, struct gn_err *err)
{
	gn_close_p(&c->socket);
	c->socket = -1;
	const int r = gn_netns_open(netns, &c->socket, err);

	c->visited[c->n_visited++] = netns;
	gn_nl_use(c->batch, c->socket);
	return r;
}

static bool affects_switches(const struct change *c)
{
	bool affected = c->n && c->targets[c->n - 1].sender == GN_NONE;

	for (uint32_t i = 0; i < 2 * c->shaper->t->n_nodes; i++)
		affected |= c->shared[i];
	return affected;
}

static int change_switches(struct change *c, struct gn_err *err)
{
	const struct gn_shapes *s = &c->shaper->shapes;
	int r;

	if (!affects_switches(c))
		return 0;
	r = enter(c, c->shaper->netns->switches, err);
	if (r)
		return gn_wrap(err, r, "switches");
	for (uint32_t i = 0; !r && i < c->n; i++)
		if (c->targets[i].sender == GN_NONE)
			r = gn_shapes_queue(s, c->batch, c->targets[i].direction, true, err);
	for (uint32_t i = 0; !r && i < 2 * s->t->n_nodes; i++)
		if (c->shared[i])
			r = gn_shapes_queue_shared(s, c->batch, i / 2, i % 2, true, err);
	return r ? r : gn_nl_flush(c->batch, err);
}

/* Apply the targets from @first on that have the same sender. */
static int change_node(struct change *c, uint32_t first, uint32_t *ret_next, struct gn_err *err)
{
	const uint32_t node = c->targets[first].sender;
	int r = enter(c, c->shaper->netns->nodes[node], err);
	uint32_t i = first;

	if (r)
		return gn_wrap(err, r, "node %s", c->shaper->t->nodes[node].name);
	for (; !r && i < c->n && c->targets[i].sender == node; i++)
		r = gn_shapes_queue(&c->shaper->shapes, c->batch, c->targets[i].direction, true, err);
	*ret_next = i;
	return r ? r : gn_nl_flush(c->batch, err);
}

static int check(const struct change *c, struct gn_err *err)
{
	int r = 0;

	for (uint32_t i = 0; !r && i < c->n; i++)
		r = gn_readback_check(&c->readback, c->targets[i].direction, err);
	for (uint32_t i = 0; !r && i < 2 * c->shaper->t->n_nodes; i++)
		if (c->shared[i])
			r = gn_readback_check_shared(&c->readback, i / 2, i % 2, err);
	return r;
}

static int change(struct gn_shaper *s, const uint32_t *directions, uint32_t n, struct gn_err *err)
{
	GN_NETNS_GUARD home = { .fd = -1 };
	GN_CLEANUP(change_done) struct change c = { .shaper = s, .n = n, .socket = -1 };
	int r = gn_netns_guard_open(&home, err);

	if (!r)
		r = change_init(&c, directions, err);
	if (!r)
		r = change_switches(&c, err);
	for (uint32_t i = 0; !r && i < n && c.targets[i].sender != GN_NONE;)
		r = change_node(&c, i, &i, err);
	/* Read back only after all changes, so that the changes happen close together in time. */
	for (uint32_t i = 0; !r && i < c.n_visited; i++)
		r = gn_readback_read(&c.readback, c.visited[i], err);
	return r ? r : check(&c, err);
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

static int read_cut_drops(struct gn_shaper *s, uint64_t *ret_partition, uint64_t *ret_down,
			  struct gn_err *err)
{
	const struct gn_cut *cut = netem_shaper(s)->cut;

	return cut ? gn_cut_drops(cut, ret_partition, ret_down, err) : cannot_cut(err);
}

static int verify(struct gn_shaper *s, struct gn_err *err)
{
	return gn_readback_verify(&s->shapes, s->netns, err);
}

static int read_counters(struct gn_shaper *s, struct gn_qdisc_counters *queues, struct gn_err *err)
{
	return gn_counters_read(&s->shapes, s->netns, queues, err);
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
	.cut_drops = read_cut_drops,
	.free = destroy,
};

int gn_netem_shaper_new(const struct gn_topology *t, const struct gn_namespaces *netns,
			struct gn_netem_shaper **ret, struct gn_err *err)
{
	struct gn_netem_shaper *s = *ret = malloc(sizeof(*s));

	if (!s)
		return gn_fail(err, -ENOMEM, "out of memory");
	*s = (struct gn_netem_shaper){ .base = { .ops = &operations, .t = t, .netns = netns },
				       .packet_counter = -1 };
	return gn_shapes_init(&s->base.shapes, t, err);
}

int gn_netem_shaper_load_ebpf(struct gn_netem_shaper *s, bool relays, struct gn_err *err)
{
	const int r = gn_cut_new(s->base.t, relays, &s->cut, err);

	return r ? r : gn_bpf_array(sizeof(uint64_t), &s->packet_counter, err);
}
