/* SPDX-License-Identifier: MIT */
#include "hunt/shrink.h"

#include "hunt/kinds.h"

enum { SIMULATED_ROUNDS = 3, SIMULATED_RETRIES = 12 };

/* Apply the variant @k of a change to the fault @i of @c. Return: false if there is no such variant. */
typedef bool change(const struct gn_shrinker *s, struct gn_candidate *c, uint32_t i, uint32_t k);

struct pass {
	change *apply;
	uint32_t variants;
	bool is_removal;
};

/* ---- removing faults ---- */

/* Remove all faults, the second half or the first half. */
static bool remove_many(const struct gn_shrinker *s GN_UNUSED, struct gn_candidate *c, uint32_t i, uint32_t k)
{
	const uint32_t n = c->faults.n, half = n / 2;

	if (i || (k && n < 4))
		return false;
	gn_faults_remove(&c->faults, k == 1 ? half : 0, k == 0 ? n : k == 1 ? n - half : half);
	return true;
}

static bool remove_one(const struct gn_shrinker *s GN_UNUSED, struct gn_candidate *c, uint32_t i,
		       uint32_t k GN_UNUSED)
{
	gn_faults_remove(&c->faults, i, 1);
	return true;
}

/* Even an irrelevant fault shifts the random choices of a run, so its removal can hide a failure that depends
 * on them. Retry the removal with other seeds. */
static bool remove_and_retry(const struct gn_shrinker *s, struct gn_candidate *c, uint32_t i, uint32_t k)
{
	if (s->space->fixed_seed)
		return false;
	c->seed += k + 1;
	return remove_one(s, c, i, k);
}

static void add_all(struct gn_targets *to, const struct gn_targets *from)
{
	for (uint32_t i = 0; i < from->n; i++)
		gn_targets_add(to, from->all[i]);
}

/* Let the fault @i take over the period of the fault @k, and its targets if both have the same kind. */
static bool absorb(const struct gn_shrinker *s, struct gn_candidate *c, uint32_t i, uint32_t k)
{
	if (k == i || k >= c->faults.n)
		return false;
	struct gn_drawn_fault *f = &c->faults.all[i];
	const struct gn_drawn_fault *other = &c->faults.all[k];
	const gn_time end = GN_MAX(f->at + f->duration, other->at + other->duration);

	if (f->kind == other->kind ? k < i : s->live)
		return false;
	if (f->duration) {
		f->at = GN_MIN(f->at, other->at);
		f->duration = end - f->at;
	}
	if (f->kind == other->kind) {
		add_all(&f->targets, &other->targets);
		add_all(&f->peers, &other->peers);
		f->severity = GN_MAX(f->severity, other->severity);
	}
	gn_faults_remove(&c->faults, k, 1);
	return true;
}

/* ---- changing a fault ---- */

static bool simplify(const struct gn_shrinker *s GN_UNUSED, struct gn_candidate *c, uint32_t i, uint32_t k)
{
	for (uint32_t step = 0; step <= k; step++)
		if (!gn_fault_simplify(&c->faults.all[i]))
			return false;
	return true;
}

/* Replace a trigger with the time at which its wait begins, or with a later one. */
static bool drop_trigger(const struct gn_shrinker *s, struct gn_candidate *c, uint32_t i, uint32_t k)
{
	struct gn_drawn_fault *f = &c->faults.all[i];
	const bool had_trigger = f->when.count;

	f->at += k * gn_fault_wait(s->space, f) / 2 / GN_MSEC * GN_MSEC;
	f->when = (struct gn_drawn_trigger){ .count = 0 };
	return had_trigger;
}

/* Let a trigger fire at its first event, or after half as many. */
static bool fire_sooner(const struct gn_shrinker *s GN_UNUSED, struct gn_candidate *c, uint32_t i, uint32_t k)
{
	uint32_t *count = &c->faults.all[i].when.count;

	if (*count < (k ? 4 : 2))
		return false;
	*count = k ? *count / 2 : 1;
	return true;
}

/* Return the largest of 1, 2, 5, 10, 20, 50... ms that is less than @d, or 0. */
static gn_dur round_below(gn_dur d)
{
	static const unsigned digits[] = { 1, 2, 5 };
	gn_dur below = 0;

	for (gn_dur unit = GN_MSEC; unit < d; unit *= 10)
		for (size_t i = 0; i < GN_ARRAY_LEN(digits) && digits[i] * unit < d; i++)
			below = digits[i] * unit;
	return below;
}

/* End the fault earlier, begin it later, or do both. */
static bool shorten(const struct gn_shrinker *s GN_UNUSED, struct gn_candidate *c, uint32_t i, uint32_t k)
{
	struct gn_drawn_fault *f = &c->faults.all[i];
	const gn_dur shorter = round_below(f->duration);

	if (k)
		f->at += (f->duration - shorter) / GN_MSEC / k * GN_MSEC;
	f->duration = shorter;
	return shorter;
}

/* Remove the second half, the first half or a single target of @t, but leave at least one. */
static bool narrow(struct gn_targets *t, uint32_t k)
{
	const uint32_t half = t->n / 2;

	if (k < 2 ? t->n < 4 : t->n < 2 || k - 2 >= t->n)
		return false;
	if (k < 2)
		gn_targets_remove(t, k ? 0 : half, k ? half : t->n - half);
	else
		gn_targets_remove(t, k - 2, 1);
	return true;
}

/* Keep only the target @k. A fault on links has a whole group or one node, so narrow() cannot reduce it. */
static bool single_out(const struct gn_shrinker *s GN_UNUSED, struct gn_candidate *c, uint32_t i, uint32_t k)
{
	struct gn_drawn_fault *f = &c->faults.all[i];

	if (gn_kind_rows[f->kind].scope != GN_ON_LINK || f->targets.n < 3 || k >= f->targets.n)
		return false;
	f->targets.all[0] = f->targets.all[k];
	f->targets.n = 1;
	return true;
}

static bool narrow_targets(const struct gn_shrinker *s GN_UNUSED, struct gn_candidate *c, uint32_t i,
			   uint32_t k)
{
	return narrow(&c->faults.all[i].targets, k);
}

static bool narrow_peers(const struct gn_shrinker *s GN_UNUSED, struct gn_candidate *c, uint32_t i,
			 uint32_t k)
{
	return narrow(&c->faults.all[i].peers, k);
}

static bool soften(const struct gn_shrinker *s GN_UNUSED, struct gn_candidate *c, uint32_t i,
		   uint32_t k GN_UNUSED)
{
	return c->faults.all[i].severity--;
}

/* Round *@t down to a multiple of @unit, or up if @up. Return: whether it has changed. */
static bool round_to(gn_time *t, gn_dur unit, bool up)
{
	const gn_dur rest = *t % unit;

	*t += (up ? unit : 0) - rest;
	return rest;
}

/* Round the start to a multiple of 1 s, 100 ms or 10 ms. */
static bool round_start(const struct gn_shrinker *s GN_UNUSED, struct gn_candidate *c, uint32_t i, uint32_t k)
{
	static const gn_dur units[] = { GN_SEC, 100 * GN_MSEC, 10 * GN_MSEC };

	return round_to(&c->faults.all[i].at, units[k / 2], k % 2);
}

/* Round the duration to one or two significant digits. */
static bool round_duration(const struct gn_shrinker *s GN_UNUSED, struct gn_candidate *c, uint32_t i,
			   uint32_t k)
{
	gn_dur *d = &c->faults.all[i].duration, unit = GN_MSEC;

	while (unit * (k / 2 ? 100 : 10) <= *d)
		unit *= 10;
	return round_to(d, unit, k % 2);
}

/* ---- larger steps for live runs, in which each step takes seconds ---- */

/* Halving a longer schedule takes fewer runs. */
enum { KEEP_ONE_MAX = 5 };

static bool keep_one(const struct gn_shrinker *s GN_UNUSED, struct gn_candidate *c, uint32_t i,
		     uint32_t k GN_UNUSED)
{
	if (c->faults.n < 3 || c->faults.n > KEEP_ONE_MAX)
		return false;
	c->faults.all[0] = c->faults.all[i];
	c->faults.n = 1;
	return true;
}

/* A fault may matter only if its node happens to have a role. Aim it at the leader or at a follower. */
static bool use_role(const struct gn_shrinker *s, struct gn_candidate *c, uint32_t i, uint32_t k)
{
	struct gn_drawn_fault *f = &c->faults.all[i];

	if (!s->is_flaky || !f->targets.n || gn_has_role(&f->targets))
		return false;
	while (gn_kind_rows[f->kind].scope == GN_ON_LINK && gn_fault_simplify(f))
		; /* the ends of a link cannot be roles */
	for (uint32_t t = f->targets.n; t--;)
		if (!(s->space->traits[f->targets.all[t]] & GN_TRAIT_BYSTANDER))
			gn_targets_remove(&f->targets, t, 1);
	gn_targets_add(&f->targets, k ? GN_TARGET_FOLLOWER : GN_TARGET_LEADER);
	f->peers = (struct gn_targets){ f->peers.n == 1, { k ? GN_TARGET_LEADER : GN_TARGET_FOLLOWER } };
	f->when = (struct gn_drawn_trigger){ .count = 0 };
	/* The wait for the role needs time. Begin earlier if possible, and otherwise end earlier. */
	f->at -= GN_MIN(GN_MAX(gn_fault_end(s->space, f), s->space->until) - s->space->until,
			f->at - s->space->from);
	f->duration = GN_MIN(f->duration, gn_fault_room(s->space, f));
	return true;
}

static bool keep_one_on_leader(const struct gn_shrinker *s, struct gn_candidate *c, uint32_t i, uint32_t k)
{
	return keep_one(s, c, i, k) && use_role(s, c, 0, 0);
}

/* Let the quiet period follow the last fault. Return: whether the run has become shorter. */
static bool cut_run(const struct gn_shrinker *s, struct gn_candidate *c)
{
	const int64_t before = c->cut;

	if (!s->keeps_duration)
		c->cut = gn_space_spare_time(s->space, &c->faults);
	return c->cut > before;
}

/* Shorten the run, either by moving all faults toward its start or without that. */
static bool end_sooner(const struct gn_shrinker *s, struct gn_candidate *c, uint32_t i, uint32_t k)
{
	const gn_time first = c->faults.all[0].at;
	const gn_dur shift = k ? 0 : first - GN_MIN(first, s->space->steady + GN_SEC);

	for (uint32_t n = 0; n < c->faults.n; n++)
		c->faults.all[n].at -= shift;
	return !i && cut_run(s, c);
}

/* Shorten a fault to a round duration of at most 1/18, 1/6 or 1/2 of its length, and the run with it. */
static bool shorten_much(const struct gn_shrinker *s, struct gn_candidate *c, uint32_t i, uint32_t k)
{
	static const unsigned divisors[] = { 18, 6, 2 };
	struct gn_drawn_fault *f = &c->faults.all[i];

	f->duration = round_below(f->duration / divisors[k] + 1);
	cut_run(s, c);
	return f->duration;
}

/* ---- the passes; each list ends with an empty one ---- */

#define PASSES(...) ((const struct pass[]){ __VA_ARGS__, { NULL, 0, false } })

/* clang-format off */
static const struct pass *const simulated_passes[GN_SHRINK_STAGES] = {
	[GN_SHRINK_REMOVE] = PASSES({ remove_many, 3, true }, { remove_one, 1, true },
				    { remove_and_retry, SIMULATED_RETRIES, true }, { absorb, GN_FAULTS_MAX, true }),
	[GN_SHRINK_SIMPLIFY] = PASSES({ simplify, 3, false }),
	[GN_SHRINK_POLISH] = PASSES({ shorten, 3, false }, { single_out, GN_TARGETS_MAX, false },
				    { narrow_targets, GN_TARGETS_MAX + 2, false },
				    { narrow_peers, GN_TARGETS_MAX + 2, false }, { soften, 1, false },
				    { round_start, 6, false }, { round_duration, 4, false }),
};
static const struct pass *const live_passes[GN_SHRINK_STAGES] = {
	[GN_SHRINK_REMOVE] = PASSES({ keep_one_on_leader, 1, false }, { keep_one, 1, true }, { remove_many, 3, true },
				    { remove_one, 1, true }, { use_role, GN_ROLES, false },
				    { absorb, GN_FAULTS_MAX, true }),
	[GN_SHRINK_SIMPLIFY] = PASSES({ drop_trigger, 2, false }, { simplify, 3, false }),
	[GN_SHRINK_POLISH] = PASSES({ end_sooner, 2, false }, { single_out, GN_TARGETS_MAX, false },
				    { narrow_targets, GN_TARGETS_MAX + 2, false },
				    { narrow_peers, GN_TARGETS_MAX + 2, false }, { shorten_much, 3, false },
				    { soften, 1, false }, { fire_sooner, 2, false }),
};
/* clang-format on */

struct shrinking {
	const struct gn_shrinker *s;
	struct gn_candidate *best;
	struct gn_candidate *batch; /* room for s->width candidates */
};

struct position {
	const struct pass *pass;
	uint32_t next; /* the number of the fault times the variants of the pass, plus the variant */
};

/* Advance @p to the next change that gives a candidate in the space. Return: false if there is none. */
static bool find_candidate(const struct shrinking *k, struct position *p, struct gn_candidate *ret)
{
	for (; p->pass->apply; p->pass++, p->next = 0) {
		for (; p->next < k->best->faults.n * p->pass->variants; p->next++) {
			*ret = *k->best;
			if (!p->pass->apply(k->s, ret, p->next / p->pass->variants,
					    p->next % p->pass->variants))
				continue;
			gn_faults_sort(&ret->faults);
			if (k->s->space->hold || ret->cut < 0)
				cut_run(k->s, ret);
			if (gn_space_admits(k->s->space, &ret->faults) &&
			    gn_space_spare_time(k->s->space, &ret->faults) >= GN_MIN(ret->cut, 0))
				return true;
		}
	}
	return false;
}

/* Try the passes, their faults and their variants in order. After a success, that fault's variants begin
 * again. Return: the number of successes, or -Exxx. */
static int run_round(struct shrinking *k, const struct pass *passes, struct gn_err *err)
{
	struct position p = { passes, 0 }, positions[GN_SHRINK_WIDTH_MAX];
	bool is_removal[GN_SHRINK_WIDTH_MAX];

	for (int successes = 0;;) {
		uint32_t n = 0;

		for (; n < k->s->width && find_candidate(k, &p, &k->batch[n]); n++, p.next++) {
			positions[n] = (struct position){ p.pass, p.next - p.next % p.pass->variants };
			is_removal[n] = p.pass->is_removal;
		}
		if (!n)
			return successes;
		const int first = k->s->test(k->s->context, k->batch, n, is_removal, err);

		if (first < 0)
			return first;
		if ((uint32_t)first == n)
			continue;
		*k->best = k->batch[first];
		p = positions[first];
		successes++;
	}
}

/* Repeat the passes of @stage until none succeeds, but at most @rounds times. */
static int run_passes(struct shrinking *k, enum gn_shrink_stage stage, uint32_t rounds, struct gn_err *err)
{
	int r = 1;

	while (r > 0 && rounds--)
		r = run_round(k, (k->s->live ? live_passes : simulated_passes)[stage], err);
	return GN_MIN(r, 0);
}

/* A fault that has been shortened or narrowed can make another one unnecessary. */
static int polish(struct shrinking *k, struct gn_err *err)
{
	int r = 0;

	for (uint32_t n = UINT32_MAX; !r && k->best->faults.n < n;) {
		n = k->best->faults.n;
		r = run_passes(k, GN_SHRINK_POLISH, SIMULATED_ROUNDS, err);
		if (!r && n > 1)
			r = run_passes(k, GN_SHRINK_REMOVE, GN_FAULTS_MAX, err);
	}
	return r;
}

int gn_shrink(const struct gn_shrinker *s, enum gn_shrink_stage stage, struct gn_candidate *c,
	      struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) struct gn_candidate *batch = gn_alloc(s->width, sizeof(*batch));
	struct shrinking k = { .s = s, .best = c, .batch = batch };

	if (stage == GN_SHRINK_POLISH && !s->live)
		return polish(&k, err);
	return run_passes(&k, stage, stage == GN_SHRINK_REMOVE ? GN_FAULTS_MAX : 1, err);
}
