/* SPDX-License-Identifier: MIT */
#include "live/distributed/remote_shaper.h"

#include <string.h>

#include "live/distributed/taps.h"

/* An answer is a series of these entries, in as many messages as it takes. */
struct counters_entry {
	enum { QUEUE, PATH, RULE, CUTS /* the last entry */ } kind;
	uint32_t index;
	union {
		struct gn_qdisc_counters queue;
		struct {
			uint64_t passed, lost;
		} path;
		uint64_t met; /* a rule */
		struct {
			uint64_t partition, down;
		} drops;
	};
};

/* ---- the agent ---- */

static void add_entry(struct gn_dispatcher *coordinator, struct gn_pack *p, struct counters_entry entry)
{
	gn_pack_bytes(p, &entry, sizeof(entry));
	if (entry.kind != CUTS && p->len + sizeof(entry) <= GN_MESSAGE_MAX)
		return;
	gn_dispatcher_send_pack(coordinator, 0, GN_MESSAGE_LINK_COUNTERS, p);
	gn_pack_init(p);
}

int gn_remote_shaper_answer(struct gn_shaper *s, struct gn_dispatcher *coordinator, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p)
	struct gn_qdisc_counters *queues = gn_alloc(gn_shapes_queues(s->t), sizeof(*queues));
	struct gn_fault_hits hits = { 0 };
	struct gn_pack p;
	int r = s->ops->counters(s, queues, err);

	if (r == 0)
		r = s->ops->fault_hits(s, &hits, err);
	gn_pack_init(&p);
	for (uint32_t i = 0; r == 0 && i < gn_shapes_queues(s->t); i++)
		if (queues[i].present)
			add_entry(coordinator, &p, (struct counters_entry){ QUEUE, i, .queue = queues[i] });
	for (uint32_t i = 0; r == 0 && s->paths && i < gn_pair_count(s->t); i++)
		if (s->paths[i].passed || s->paths[i].lost)
			add_entry(coordinator, &p,
				  (struct counters_entry){
					  PATH, i, .path = { s->paths[i].passed, s->paths[i].lost } });
	for (uint32_t i = 0; i < GN_RULE_COUNTERS; i++)
		if (hits.met[i])
			add_entry(coordinator, &p, (struct counters_entry){ RULE, i, .met = hits.met[i] });
	add_entry(coordinator, &p, (struct counters_entry){ CUTS, .drops = { hits.partition, hits.down } });
	return r;
}

/* ---- the coordinator ---- */

struct remote_shaper {
	struct gn_shaper base;
	struct gn_dispatcher *agents;
	struct gn_qdisc_counters *queues; /* the sums of the last answers, like base.paths and the drops */
	struct gn_fault_hits hits;
	struct gn_merged_taps taps;
	bool has_begun;
	bool awaited[]; /* by machine */
};

static int on_answer(void *context, uint32_t from, const struct gn_channel_message *m,
		     struct gn_err *err GN_UNUSED)
{
	struct remote_shaper *s = context;
	struct gn_unpack u = gn_message_payload(m);
	struct counters_entry e;

	while (u.left) {
		gn_unpack_bytes(&u, &e, sizeof(e));
		if (!u.bad && e.kind == QUEUE && e.index < gn_shapes_queues(s->base.t)) {
			gn_qdisc_counters_add(&s->queues[e.index], &e.queue);
		} else if (!u.bad && e.kind == PATH && s->base.paths && e.index < gn_pair_count(s->base.t)) {
			s->base.paths[e.index].passed += e.path.passed;
			s->base.paths[e.index].lost += e.path.lost;
		} else if (!u.bad && e.kind == RULE && e.index < GN_RULE_COUNTERS) {
			s->hits.met[e.index] += e.met;
		} else if (!u.bad && e.kind == CUTS) {
			s->hits.partition += e.drops.partition;
			s->hits.down += e.drops.down;
			s->awaited[from] = false;
		} else {
			return -EBADMSG;
		}
	}
	return 0;
}

static bool is_awaited(void *context, uint32_t machine)
{
	const struct remote_shaper *s = context;

	return s->awaited[machine];
}

/* Once an agent has ended, the last complete sums remain. */
static int refresh(struct remote_shaper *s, struct gn_err *err)
{
	const uint32_t n = gn_dispatcher_count(s->agents);

	for (uint32_t i = 0; i < n; i++)
		if (!gn_dispatcher_is_open(s->agents, i))
			return 0;
	memset(s->awaited, true, n);
	memset(s->queues, 0, gn_shapes_queues(s->base.t) * sizeof(*s->queues));
	for (uint32_t i = 0; s->base.paths && i < gn_pair_count(s->base.t); i++)
		s->base.paths[i].passed = s->base.paths[i].lost = 0;
	s->hits = (struct gn_fault_hits){ 0 };
	gn_dispatcher_send(s->agents, GN_DISPATCH_ALL, GN_MESSAGE_LINK_COUNTERS, NULL, 0);
	return gn_dispatcher_wait(s->agents, is_awaited, s, err);
}

static int counters(struct gn_shaper *base, struct gn_qdisc_counters *queues, struct gn_err *err)
{
	struct remote_shaper *s = (struct remote_shaper *)base;
	const int r = refresh(s, err);

	memcpy(queues, s->queues, gn_shapes_queues(base->t) * sizeof(*queues));
	return r;
}

static int fault_hits(struct gn_shaper *base, struct gn_fault_hits *ret, struct gn_err *err)
{
	struct remote_shaper *s = (struct remote_shaper *)base;
	const int r = refresh(s, err);

	*ret = s->hits;
	return r;
}

static int begin(struct gn_shaper *base, gn_time start GN_UNUSED, struct gn_err *err GN_UNUSED)
{
	((struct remote_shaper *)base)->has_begun = true;
	return 0;
}

static int capture(struct gn_shaper *base, const struct gn_tap_options *o, struct gn_tap **ret,
		   struct gn_err *err)
{
	struct remote_shaper *s = (struct remote_shaper *)base;

	return gn_merged_taps_open(&s->taps, o, s->has_begun, ret, err);
}

static void free_shaper(struct gn_shaper *base)
{
	struct remote_shaper *s = (struct remote_shaper *)base;

	gn_dispatcher_on(s->agents, GN_MESSAGE_LINK_COUNTERS, NULL, NULL);
	gn_dispatcher_on(s->agents, GN_MESSAGE_TAP_RECORDS, NULL, NULL);
	gn_shapes_done(&base->shapes);
	free(base->paths);
	free(s->queues);
	free(s);
}

struct gn_shaper *gn_remote_shaper_new(const struct gn_topology *t, struct gn_dispatcher *agents)
{
	static const struct gn_shaper_ops ops = { .begin = begin,
						  .capture = capture,
						  .counters = counters,
						  .fault_hits = fault_hits,
						  .free = free_shaper };
	struct remote_shaper *s = gn_alloc(1, sizeof(*s) + gn_dispatcher_count(agents));

	s->base = (struct gn_shaper){ .ops = &ops, .t = t };
	s->agents = agents;
	s->taps = (struct gn_merged_taps){ .t = t, .agents = agents };
	s->queues = gn_alloc(gn_shapes_queues(t), sizeof(*s->queues));
	if (t->hidden_switch)
		s->base.paths = gn_alloc(gn_pair_count(t), sizeof(*s->base.paths));
	gn_shapes_init(&s->base.shapes, t);
	gn_dispatcher_on(agents, GN_MESSAGE_LINK_COUNTERS, on_answer, s);
	return &s->base;
}
