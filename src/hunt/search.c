/* SPDX-License-Identifier: MIT */
/* The random search. Runs execute in parallel batches but are examined one by one in the order of their
 * numbers, so the result depends on neither the number of cores nor the size of a batch. */
#include "hunt/hunter.h"
#include "util/log.h"
#include "util/printable.h"

/* A batch grows until it takes this long. Each remote batch must first wait for a scheduler. */
#define LOCAL_BATCH_TIME  GN_SEC
#define REMOTE_BATCH_TIME (120 * GN_SEC)
enum { LOCAL_BATCH_MAX = 512, REMOTE_BATCH_MAX = 8192, FIRST_REMOTE_BATCH = 64, FIRST_REMOTE_LIVE_BATCH = 4 };

void gn_hunter_draw(const struct gn_hunter *h, uint32_t run, struct gn_candidate *ret)
{
	const struct gn_space *space = h->o->space;
	const uint64_t seed = space->topology->seed;
	struct gn_rand random;

	ret->seed = space->fixed_seed ? seed : seed + run;
	ret->duration = space->duration;
	ret->attempt = ret->faults.n = 0;
	gn_rand_init(&random, seed, GN_RAND_HUNT, run);
	if (run)
		gn_space_draw(space, &random, &ret->faults);
}

/* ---- coverage ---- */

static void count_faults(struct gn_hunt_coverage *c, const struct gn_faults *f)
{
	for (const struct gn_drawn_fault *a = f->all; a < f->all + f->n; a++) {
		c->faults[a->kind]++;
		for (const struct gn_drawn_fault *b = a + 1; b < f->all + f->n && b->at < a->at + a->duration;
		     b++) {
			c->overlapped[a->kind] |= 1u << b->kind;
			c->overlapped[b->kind] |= 1u << a->kind;
		}
	}
}

/* Some faults turn out to be impossible only in a run, such as a clock fault in a statically linked program.
 * Of the kinds in the refused run @c, test separately each one that no run has injected yet. */
static int exclude_refused_kinds(struct gn_hunter *h, const struct gn_candidate *c, struct gn_err *err)
{
	uint32_t *enabled = &h->o->space->kinds;

	for (uint32_t kind = 0; kind < GN_DRAWN_KINDS; kind++) {
		struct gn_candidate alone = *c;
		struct gn_trial_outcome o;

		if (!((gn_faults_kinds(&c->faults) & *enabled & ~h->injected_kinds) >> kind & 1))
			continue;
		for (uint32_t i = alone.faults.n; i--;)
			if (alone.faults.all[i].kind != kind)
				gn_faults_remove(&alone.faults, i, 1);
		alone.attempt = 1;
		const int r = gn_hunter_execute_one(h, &alone, &o, err);

		if (r)
			return r;
		h->injected_kinds |= (uint32_t)(o.status == GN_TRIAL_COMPLETE) << kind;
		if (o.status != GN_TRIAL_REFUSED)
			continue;
		gn_make_printable(o.reasons);
		if (!(*enabled &= ~(1u << kind)))
			return gn_fail(err, -EIO, "no fault can be injected: %s", o.reasons);
		gn_log(GN_LOG_WARNING, "drawing no more faults of the kind %s: %s", gn_drawn_kind_names[kind],
		       o.reasons);
	}
	return 0;
}

int gn_hunter_count(struct gn_hunter *h, const struct gn_candidate *c, const struct gn_trial_outcome *o,
		    struct gn_err *err)
{
	struct gn_hunt_coverage *coverage = &h->result->coverage;

	coverage->runs++;
	if (o->status == GN_TRIAL_COMPLETE) {
		h->injected_kinds |= gn_faults_kinds(&c->faults);
		count_faults(coverage, &c->faults);
		for (uint32_t i = 0; i < h->o->subject->n_properties; i++) {
			coverage->held[i] += o->held >> i & 1;
			coverage->broken[i] += o->broken >> i & 1;
			if (!((o->held | o->broken) >> i & 1))
				coverage->last_unjudged[i] = *o;
		}
		coverage->held_with_faults |= c->faults.n ? o->held : 0;
		return 0;
	}
	coverage->last_unusable = *o;
	gn_make_printable(coverage->last_unusable.reasons);
	if (o->status == GN_TRIAL_INVALID) {
		coverage->invalid++;
		return 0;
	}
	coverage->refused++;
	if (coverage->runs > 1)
		return exclude_refused_kinds(h, c, err);
	gn_journal_clear(h->journal, NULL); /* the user may correct the cause without changing the file */
	return gn_fail(err, -EIO, "the topology does not run even without faults: %s",
		       coverage->last_unusable.reasons);
}

/* ---- the search ---- */

static bool has_enough_findings(const struct gn_hunter *h)
{
	return h->result->n_findings >= GN_MIN(h->o->limits[GN_HUNT_FINDINGS], GN_FINDINGS_MAX);
}

/* Investigations are sequential. Execute their first runs in parallel beforehand, starting at run @first. */
static int prefetch_follow_ups(struct gn_hunter *h, const struct gn_hunter_runs *batch, uint32_t first,
			       struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) struct gn_candidate *candidates = calloc(batch->n, sizeof(*candidates));
	GN_CLEANUP(gn_free_p) struct gn_trial_outcome *outcomes = calloc(batch->n, sizeof(*outcomes));
	struct gn_hunter_runs runs = { .candidates = candidates, .outcomes = outcomes };

	if (!candidates || !outcomes)
		return gn_fail(err, -ENOMEM, "out of memory");
	for (uint32_t i = first; i < batch->n_done; i++)
		for (uint32_t p = 0; p < h->o->subject->n_properties && runs.n < batch->n; p++)
			if (gn_outcome_breaks(&batch->outcomes[i], p))
				runs.n +=
					gn_hunter_follow_up(h, &batch->candidates[i], p, &candidates[runs.n]);
	const int r = gn_hunter_execute(h, &runs, err);

	return r == -ECANCELED ? 0 : r;
}

/* Stop early if the kinds of fault change, because the remaining runs must then be drawn again. */
static int examine(struct gn_hunter *h, const struct gn_hunter_runs *batch, struct gn_err *err)
{
	const uint32_t kinds = h->o->space->kinds;
	size_t prefetched_for = SIZE_MAX; /* the number of shapes that were known at the last prefetch */
	int r = 0;

	for (uint32_t i = 0;
	     !r && i < batch->n_done && kinds == h->o->space->kinds && !has_enough_findings(h); i++) {
		const struct gn_trial_outcome *o = &batch->outcomes[i];

		r = gn_hunter_count(h, &batch->candidates[i], o, err);
		if (!r && o->broken && !h->live && prefetched_for != h->n_shapes) {
			prefetched_for = h->n_shapes;
			r = prefetch_follow_ups(h, batch, i, err);
		}
		for (uint32_t p = 0; !r && p < h->o->subject->n_properties && !has_enough_findings(h); p++)
			if (gn_outcome_breaks(o, p))
				r = gn_hunter_investigate(h, &batch->candidates[i], p, err);
	}
	return r;
}

/* The time limit can leave gaps in a batch. Move the failures after a gap forward, so that none is lost. */
static void close_gaps(struct gn_candidate *candidates, struct gn_hunter_runs *batch)
{
	for (uint32_t i = batch->n_done; i < batch->n; i++) {
		if (!batch->outcomes[i].broken)
			continue;
		candidates[batch->n_done] = candidates[i];
		batch->outcomes[batch->n_done++] = batch->outcomes[i];
	}
}

/* *@ret_took receives the time that the runs took, without their examination. */
static int search_batch(struct gn_hunter *h, uint32_t n, gn_dur *ret_took, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) struct gn_candidate *candidates = calloc(n, sizeof(*candidates));
	GN_CLEANUP(gn_free_p) struct gn_trial_outcome *outcomes = calloc(n, sizeof(*outcomes));
	struct gn_hunter_runs batch = {
		.candidates = candidates, .outcomes = outcomes, .n = n, .is_search = true
	};
	const gn_dur limit = h->o->limits[GN_HUNT_TIME];
	const gn_time start = gn_now();

	if (!candidates || !outcomes)
		return gn_fail(err, -ENOMEM, "out of memory");
	for (uint32_t i = 0; i < n; i++)
		gn_hunter_draw(h, h->result->coverage.runs + i, &candidates[i]);
	h->phase = "hunting";
	h->deadline = limit;
	const int r = gn_hunter_execute(h, &batch, err);

	*ret_took = gn_now() - start;
	if (r && r != -ECANCELED)
		return r;
	if (!h->result->interrupted)
		close_gaps(candidates, &batch);
	h->deadline = gn_hunter_overtime(limit);
	const int examined = examine(h, &batch, err);

	return examined ? examined : h->result->coverage.unconfirmed ? -ECANCELED : r;
}

int gn_hunter_search(struct gn_hunter *h, struct gn_err *err)
{
	const bool remote = h->o->executor;
	const uint64_t runs = GN_MIN(h->o->limits[GN_HUNT_RUNS], UINT32_MAX);
	uint32_t size = !remote ? h->o->cores : h->live ? FIRST_REMOTE_LIVE_BATCH : FIRST_REMOTE_BATCH;
	int r = 0;

	while (!r && h->result->coverage.runs < runs && !has_enough_findings(h)) {
		gn_dur took = 0;

		if (h->live && !remote)
			size = h->parallel;
		r = search_batch(h, (uint32_t)GN_MIN(size, runs - h->result->coverage.runs), &took, err);
		if (took < (remote ? REMOTE_BATCH_TIME : LOCAL_BATCH_TIME) &&
		    size < (remote ? REMOTE_BATCH_MAX : GN_MAX(LOCAL_BATCH_MAX, 64 * h->o->cores)))
			size *= 2;
		else if (took > 4 * LOCAL_BATCH_TIME && !remote && size >= 8 * h->o->cores)
			size /= 2;
	}
	return r;
}
