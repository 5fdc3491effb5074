/* SPDX-License-Identifier: MIT */
#include "hunt/shrink.h"

#include "hunt/kinds.h"

enum { SIMULATED_ROUNDS = 3, SIMULATED_RETRIES = 12, LIVE_RETRIES = 1 };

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
 * on them. Retry the removal with other seeds, or repeat the live run. */
static bool remove_and_retry(const struct gn_shrinker *s, struct gn_candidate *c, uint32_t i, uint32_t k)
{
	if (s->live ? k >= LIVE_RETRIES : s->space->fixed_seed)
		return false;
	if (s->live)
		c->attempt += k + 1;
	else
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

static bool simplify(const struct gn_shrinker *s, struct gn_candidate *c, uint32_t i, uint32_t k)
{
	for (uint32_t step = 0; step <= k; step++)
		if (!gn_space_simplify(s->space, &c->faults.all[i]))
			return false;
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

/* End the fault earlier, begin it later, or do both. Live runs are too expensive for the third variant. */
static bool shorten(const struct gn_shrinker *s, struct gn_candidate *c, uint32_t i, uint32_t k)
{
	struct gn_drawn_fault *f = &c->faults.all[i];
	const gn_dur shorter = round_below(f->duration);

	if (k)
		f->at += (f->duration - shorter) / GN_MSEC / k * GN_MSEC;
	f->duration = shorter;
	return shorter && (k < 2 || !s->live);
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

/* ---- the passes ---- */

static const struct pass removals[] = {
	{ remove_many, 3, true },
	{ remove_one, 1, true },
	{ remove_and_retry, SIMULATED_RETRIES, true },
	{ absorb, GN_FAULTS_MAX, true },
};
static const struct pass simplifications[] = { { simplify, 3, false } };
static const struct pass polishes[] = {
	{ shorten, 3, false },
	{ single_out, GN_TARGETS_MAX, false },
	{ narrow_targets, GN_TARGETS_MAX + 2, false },
	{ narrow_peers, GN_TARGETS_MAX + 2, false },
	{ soften, 1, false },
	{ round_start, 6, false },
	{ round_duration, 4, false },
};

struct shrinking {
	const struct gn_shrinker *s;
	struct gn_candidate *best;
	struct gn_candidate *batch; /* room for s->width candidates */
	uint32_t improvements;
};

/* Try the variants of each fault in order. After a success, that fault's variants begin again. */
static int run_pass(struct shrinking *k, const struct pass *p, struct gn_err *err)
{
	uint32_t fault_of[GN_SHRINK_WIDTH_MAX];

	for (uint32_t next = 0; next < k->best->faults.n * p->variants;) {
		uint32_t n = 0;

		for (; n < k->s->width && next < k->best->faults.n * p->variants; next++) {
			struct gn_candidate *c = &k->batch[n];

			*c = *k->best;
			fault_of[n] = next / p->variants;
			if (!p->apply(k->s, c, fault_of[n], next % p->variants))
				continue;
			gn_faults_sort(&c->faults);
			n += gn_space_contains(k->s->space, &c->faults);
		}
		const int first = n ? k->s->test(k->s->context, k->batch, n, p->is_removal, err) : 0;

		if (first < 0)
			return first;
		if ((uint32_t)first == n)
			continue;
		*k->best = k->batch[first];
		k->improvements++;
		next = fault_of[first] * p->variants;
	}
	return 0;
}

/* Repeat the passes until none succeeds, but at most @rounds times. */
static int run_passes(struct shrinking *k, const struct pass *passes, size_t n, uint32_t rounds,
		      struct gn_err *err)
{
	int r = 0;

	for (uint32_t before = UINT32_MAX; !r && rounds && before != k->improvements; rounds--) {
		before = k->improvements;
		for (size_t i = 0; !r && i < n; i++)
			r = run_pass(k, &passes[i], err);
	}
	return r;
}

/* A fault that has been shortened or narrowed can make another one unnecessary. */
static int polish(struct shrinking *k, struct gn_err *err)
{
	const bool live = k->s->live;
	int r = 0;

	for (uint32_t n = UINT32_MAX; !r && k->best->faults.n < n;) {
		n = k->best->faults.n;
		r = run_passes(k, polishes, GN_ARRAY_LEN(polishes), live ? 1 : SIMULATED_ROUNDS, err);
		if (!r && n > 1)
			r = live ? run_pass(k, &removals[1], err)
				 : run_passes(k, removals, GN_ARRAY_LEN(removals), GN_FAULTS_MAX, err);
	}
	return r;
}

int gn_shrink(const struct gn_shrinker *s, enum gn_shrink_stage stage, struct gn_candidate *c,
	      struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) struct gn_candidate *batch = calloc(s->width, sizeof(*batch));
	struct shrinking k = { .s = s, .best = c, .batch = batch };

	if (!batch)
		return gn_fail(err, -ENOMEM, "out of memory");
	if (stage == GN_SHRINK_REMOVE)
		return run_passes(&k, removals, GN_ARRAY_LEN(removals), GN_FAULTS_MAX, err);
	if (stage == GN_SHRINK_SIMPLIFY)
		return run_passes(&k, simplifications, GN_ARRAY_LEN(simplifications), 1, err);
	return polish(&k, err);
}
