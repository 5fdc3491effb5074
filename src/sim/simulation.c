/* SPDX-License-Identifier: MIT */
/* The life cycle of a simulation, common to all engines: its memory and CPUs, the choice of the engine,
 * progress reports, and the result. */
#include "sim/simulation.h"

#include <sched.h>
#include <sys/mman.h>

#include "sim/beliefs.h"
#include "sim/streams.h"

#define TICK_EVERY (200 * GN_MSEC)
/* Minimum array size for which huge pages are requested. */
#define LARGE (UINT64_C(4) << 20)

/* ---- memory ---- */

static size_t round_up(size_t size, size_t to)
{
	return (size + to - 1) / to * to;
}

/* Reserve @n elements of @size bytes at the end of a memory layout and advance *@end. Return: their
 * offset. *@overflow is set on overflow. */
static size_t reserve(size_t *end, size_t n, size_t size, bool *overflow)
{
	size_t at = round_up(*end, GN_CACHE_LINE), bytes;

	*overflow |= __builtin_mul_overflow(n, size, &bytes) || __builtin_add_overflow(at, bytes, end);
	return at;
}

void *gn_sim_allocate(size_t size, bool sparse)
{
	uint8_t *p = calloc(1, size);

	if (p && size >= LARGE) {
		uint8_t *page = (uint8_t *)round_up((uintptr_t)p, 4096);

		/* Only a hint: a failure costs speed or memory. */
		madvise(page, size - 4096, sparse ? MADV_NOHUGEPAGE : MADV_HUGEPAGE);
	}
	return p;
}

/* Allocate the memory of all members as one zeroed block. Untouched pages cost nothing. */
static int allocate(struct gn_simulation *s, const struct gn_sizes *sizes)
{
	const size_t members = s->cluster.members, events = s->cluster.max_events;
	size_t end = GN_CACHE_LINE, tail = s->engine->tail;
	const bool with_random = s->engine->in_any_order;
	bool overflow = false;

	s->tail_at = round_up(sizes->head, 8);
	const size_t random_at = round_up(s->tail_at + tail, 8);

	s->slot_size = random_at + (with_random ? sizeof(*s->randoms) : 0);
	s->body_size = round_up(sizes->body, 8);
	const bool together = s->slot_size + s->body_size <= GN_CACHE_LINE;
	const size_t body_at = s->slot_size;

	s->body_step = s->body_size;
	if (together)
		s->slot_size = s->body_step = s->slot_size + s->body_size;
	size_t slots = reserve(&end, members, s->slot_size, &overflow);
	size_t bodies = together ? slots + body_at : reserve(&end, members, s->body_size, &overflow);
	size_t randoms =
		with_random ? slots + random_at : reserve(&end, members, sizeof(*s->randoms), &overflow);
	size_t known = reserve(&end, members * events / 64 + 1, sizeof(*s->known), &overflow);
	size_t counters = reserve(&end, s->logs_arrivals ? members : 0, sizeof(*s->counters), &overflow);
	size_t shared = reserve(&end, 1, sizes->shared, &overflow);

	s->memory = overflow ? NULL : gn_sim_allocate(end, s->body_size >= GN_SIM_SPARSE);
	if (!s->memory)
		return gn_fail(s->err, -ENOMEM, "out of memory for %zu members of protocol %s", members,
			       s->protocol->name);
	uint8_t *at = (uint8_t *)round_up((uintptr_t)s->memory, GN_CACHE_LINE) - GN_CACHE_LINE;

	s->slots = at + slots;
	s->bodies = at + bodies;
	s->randoms = (void *)(at + randoms);
	s->random_step = with_random ? s->slot_size / sizeof(*s->randoms) : 1;
	s->known = (void *)(at + known);
	s->counters = s->logs_arrivals ? (void *)(at + counters) : NULL;
	s->cluster.shared = sizes->shared ? at + shared : NULL;
	return 0;
}

static int prepare_protocol(struct gn_simulation *s)
{
	struct gn_sizes sizes = { 0 };

	if (s->engine != &gn_sim_bits)
		s->protocol->sizes(&s->cluster, &sizes);
	int r = allocate(s, &sizes);

	if (r)
		return r;
	const char *error =
		s->protocol->prepare ? s->protocol->prepare(&s->cluster, (void *)s->cluster.shared) : NULL;

	if (error)
		return gn_fail(s->err, -EINVAL, "protocol %s: %s", s->protocol->name, error);
	for (uint32_t m = 0; m < s->cluster.members; m++)
		gn_sim_random(s, m)->state = gn_rand_seed(s->t->seed, GN_RAND_PROTOCOL, m);
	return 0;
}

/* Synchronous rounds on a network without delay need no event queue, unless there are faults, streams or a
 * membership protocol. */
static const struct gn_sim_engine *choose_engine(const struct gn_simulation *s)
{
	const struct gn_topology *t = s->t;
	bool instant = t->ideal && !t->network.delay && !t->network.jitter;

	if (!instant || t->gossip.clock != GN_CLOCK_ROUNDS || t->n_actions || s->cluster.streams ||
	    gn_tracks_membership(s->protocol, &s->cluster))
		return &gn_sim_events;
	return gn_sim_bits_suffice(s) ? &gn_sim_bits : &gn_sim_rounds;
}

static int copy_pairs(struct gn_simulation *s)
{
	const struct gn_topology *t = s->t;

	s->pairs = malloc(gn_pair_count(t) * sizeof(*s->pairs));
	s->chance = t->call_loss_ppm || t->n_actions;
	for (uint32_t i = 0; s->pairs && i < gn_pair_count(t); i++) {
		s->pairs[i] = t->matrix ? t->matrix->pairs[i] : gn_pair_shape_of(&t->network);
		s->chance |= s->pairs[i].loss_ppm || s->pairs[i].duplicate_ppm;
	}
	return s->pairs ? 0 : -ENOMEM;
}

static int init(struct gn_simulation *s)
{
	const struct gn_topology *t = s->t;

	s->cluster = gn_cluster_of(t);
	s->protocol = t->gossip.protocol;
	s->logs_coverage = s->o->store && t->log == GN_RECORDS_COVERAGE;
	s->logs_arrivals = s->o->store && t->log != GN_RECORDS_COVERAGE;
	if (t->ideal && copy_pairs(s))
		return gn_fail(s->err, -ENOMEM, "out of memory for the matrix of the network");
	s->engine = choose_engine(s);
	s->result->counted = t->gossip.n_counted;
	gn_sim_curves_init(s);
	int r = prepare_protocol(s);

	if (!r)
		r = gn_sim_beliefs_init(s);
	if (r)
		return r;
	gn_rand_init(&s->rand, t->seed, GN_RAND_NETEM, 0);
	s->call_seed = gn_rand_seed(t->seed, GN_RAND_NETEM, 1);
	s->output = (struct gn_output){
		.host = s,
		.send = s->chance || s->counters ? s->engine->send_slowly : s->engine->send,
		.deliver = gn_sim_deliver,
		.call = s->counters ? gn_sim_log_call : gn_sim_count_call,
		.believe = gn_sim_believe,
	};
	gn_sim_forbid_streams(s);
	return 0;
}

/* ---- progress and result ---- */

/* Return how many members know the event. @ret_members receives the number of members that could know it. */
static uint32_t informed(const struct gn_simulation *s, uint32_t event, uint32_t *ret_members)
{
	*ret_members = s->result->counted;
	return s->faults ? gn_sim_faults_informed(s, event, ret_members) : s->result->curves[event].informed;
}

/* Return the 1-based number of the newest published event that has not reached all members, or 0. */
static uint32_t open_event(const struct gn_simulation *s)
{
	uint32_t members;

	for (uint32_t e = s->published; e-- > 0;) {
		if (informed(s, e, &members) < members)
			return e + 1;
	}
	return 0;
}

/* Estimate the remaining simulated time for the progress display: until the duration ends, or until all
 * members are informed at the growth rate so far. Negative: unknown. */
static double time_left(const struct gn_simulation *s, uint32_t event)
{
	if (!s->t->until_informed)
		return (double)(s->t->duration - s->in.now);
	if (!event || s->published < s->t->n_events)
		return -1;
	const struct gn_sim_curve *c = &s->result->curves[event - 1];
	double left = c->informed > 1 ? log(s->result->counted) / log(c->informed) - 1 : -1;

	return left * (double)(s->in.now - c->published);
}

static void report(struct gn_simulation *s, gn_time now)
{
	double elapsed = (double)(now - s->began) / GN_SEC;
	uint32_t event = open_event(s);
	double left = s->in.now ? time_left(s, event) / (double)s->in.now : -1;
	uint32_t members, knowing = informed(s, event ? event - 1 : 0, &members);
	const struct gn_sim_progress p = {
		.now = s->in.now,
		.event = event,
		.n_events = s->t->n_events,
		.published = s->published,
		.complete = s->complete,
		.informed = event ? knowing : 0,
		.members = members,
		.steps_per_second = (double)(s->steps - s->shown_steps) * GN_SEC / (double)(now - s->shown),
		.left_seconds = left * elapsed,
	};

	if (s->o->on_progress && s->o->on_progress(s->o->context, &p))
		s->stopped = true;
}

int gn_sim_tick(struct gn_simulation *s)
{
	if (s->failed || s->violation || s->stopped)
		return 1;
	gn_time now = gn_now();

	if (now - s->shown < TICK_EVERY)
		return 0;
	report(s, now);
	s->shown = now;
	s->shown_steps = s->steps;
	if (s->o->store)
		s->failed = gn_store_commit(s->o->store, s->err);
	return s->stopped || s->failed;
}

static int report_violation(const struct gn_simulation *s)
{
	char name[GN_NODE_NAME_MAX + 1];

	return gn_fail(s->err, -EPROTO,
		       "protocol %s violated the plugin interface at node %s, "
		       "simulated time %llu.%09llu s: it %s",
		       s->protocol->name, gn_node_name(s->t, gn_node_of(s->t, s->violation_member), name),
		       (unsigned long long)(s->violation_time / GN_SEC),
		       (unsigned long long)(s->violation_time % GN_SEC), s->violation);
}

static int finish(struct gn_simulation *s)
{
	struct gn_sim_result *r = s->result;

	gn_sim_curves_flush(s);
	r->ended = s->in.now;
	r->steps = s->steps;
	r->calls = s->calls;
	r->datagrams = s->sent;
	r->bytes = s->bytes;
	if (s->stopped)
		r->ending = GN_SIM_STOPPED;
	else if (s->t->until_informed && gn_sim_is_informed(s))
		r->ending = GN_SIM_INFORMED;
	else
		r->ending = GN_SIM_DURATION;
	r->wall_ns = gn_now() - s->began;
	if (s->violation)
		return report_violation(s);
	if (s->failed)
		return s->failed;
	gn_sim_write_totals(s);
	gn_sim_beliefs_end(s);
	return 0;
}

unsigned gn_sim_cpu_count(void)
{
	cpu_set_t cores;

	return sched_getaffinity(0, sizeof(cores), &cores) ? 1 : (unsigned)CPU_COUNT(&cores);
}

int gn_sim_run(const struct gn_sim_options *o, struct gn_sim_result *ret, struct gn_err *err)
{
	struct gn_simulation s = { .o = o, .t = o->topology, .result = ret, .err = err };

	s.began = s.shown = gn_now();
	int r = init(&s);

	if (!r)
		r = s.engine->run(&s);
	if (!r)
		r = finish(&s);
	if (!r && s.t->n_checks && !s.stopped)
		r = gn_sim_evaluate_checks(&s);
	gn_sim_faults_done(&s);
	gn_sim_beliefs_done(&s);
	gn_sim_streams_done(&s);
	free(s.pairs);
	free(s.curves);
	free(s.memory);
	return r;
}

void gn_sim_result_done(struct gn_sim_result *r)
{
	for (uint32_t e = 0; e < r->n_curves; e++)
		free(r->curves[e].points);
	free(r->curves);
	gn_beliefs_free(r->beliefs);
	*r = (struct gn_sim_result){ 0 };
}
