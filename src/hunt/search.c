/* SPDX-License-Identifier: MIT */
/* The main loop of the search for failures: executes the agenda's runs and passes each failure to finding.c.
 * A live search adapts its runs to the pace that the probe measures, and changes to real disks if the model
 * leaves a gap. Runs execute in parallel but are examined in the order of their numbers, so the result
 * depends on neither the number of cores nor the size of a batch. */
#include <string.h>

#include "hunt/hunter.h"
#include "hunt/kinds.h"
#include "store/tree.h"
#include "topo/disk.h"
#include "util/log.h"
#include "util/printable.h"

/* A batch grows until it takes this long. Each remote batch must first wait for a scheduler. */
#define LOCAL_BATCH_TIME  GN_SEC
#define REMOTE_BATCH_TIME (120 * GN_SEC)
enum { LOCAL_BATCH_MAX = 512, REMOTE_BATCH_MAX = 8192, FIRST_REMOTE_BATCH = 64, FIRST_REMOTE_LIVE_BATCH = 4 };
/* Local live runs execute at most this far ahead of the run that is examined next. */
enum { LOOK_AHEAD = 2 * GN_HUNT_PARALLEL_MAX };

/* Adapt @f to real disks, which have no triggers on calls and no read errors. Return: false if @f needs the
 * model, or would lose data in a hunt that does not allow that. */
static bool fit_real_disks(const struct gn_space *space, struct gn_faults *f)
{
	const uint32_t kinds = gn_faults_kinds(f);

	if (kinds & 1u << GN_DRAWN_SLOW_READS ||
	    (kinds & 1u << GN_DRAWN_POWER_OFF && !(space->kinds & 1u << GN_DRAWN_LOSE_DATA)))
		return false;
	for (struct gn_drawn_fault *a = f->all; a < f->all + f->n; a++) {
		if (gn_trigger_holds_call(a->when.kind))
			a->when.count = 0;
		a->severity -= !strcmp(gn_kind_rows[a->kind].amounts[a->severity], "read-errors");
	}
	return true;
}

void gn_hunter_draw_run(struct gn_hunter *h, uint32_t ahead, struct gn_candidate *ret)
{
	const struct gn_space *space = h->o->space;
	const struct gn_planned_run run = gn_agenda_peek(h, ahead);
	struct gn_kept_run drawn;

	gn_agenda_draw(space, &run, &drawn);
	ret->faults = drawn.faults;
	ret->seed = drawn.seed;
	ret->is_steered = run.is_steered;
	ret->number = run.number;
	ret->attempt = run.attempt;
	ret->duration = space->duration;
	ret->cut = GN_MIN(gn_space_spare_time(space, &ret->faults), space->hold ? INT64_MAX : 0);
	ret->extension = h->live ? space->patient_duration - space->duration : 0;
	ret->decisive = ret->probe = 0;
	if (h->live && gn_any_real_disk(space->topology))
		fit_real_disks(space, &ret->faults);
	ret->has_real_disks = h->uses_real_disks && fit_real_disks(space, &ret->faults);
}

/* ---- real disks ---- */

static uint64_t bit_of(uint32_t property)
{
	return property == GN_NONE ? 0 : UINT64_C(1) << property;
}

/* Without root, real disks need the slow guest kernel, which is worthwhile only if the model has left
 * something unjudged. A finding on the model stands, unless it is a crash, which the lack of io_uring can
 * cause. */
static bool wants_real_disks(const struct gn_hunter *h, const struct gn_trial_outcome *o)
{
	const struct gn_subject *s = h->o->subject;

	return h->pool && s->real_head && !h->has_tried_real_disks && o->notes.has_disk_gap &&
	       !(o->broken & ~bit_of(s->crash)) &&
	       (!geteuid() ||
		(uint32_t)__builtin_popcountll(o->held | bit_of(s->assertion)) < s->n_properties);
}

/* Repeat the run @c on real disks, and use those from now on if that works. */
static int try_real_disks(struct gn_hunter *h, struct gn_candidate c, struct gn_err *err)
{
	struct gn_trial_outcome o = { 0 };
	struct gn_hunter_runs run = { .candidates = &c, .outcomes = &o, .n = 1, .keeps = true };

	c.has_real_disks = fit_real_disks(h->o->space, &c.faults);
	if (!c.has_real_disks)
		return 0;
	h->uses_real_disks = true; /* for the runs that the pool starts meanwhile */
	gn_live_pool_clear(h->pool);
	const int r = gn_hunter_execute(h, &run, err);

	h->has_tried_real_disks = true;
	h->uses_real_disks = !r && o.status != GN_TRIAL_REFUSED;
	if (r)
		return r;
	gn_make_printable(o.reasons);
	if (h->uses_real_disks)
		gn_log(GN_LOG_INFO,
		       "the model of a disk left a gap in run %u, so the programs now have \"disk: ext4\"",
		       h->result->coverage.runs + 1);
	else
		gn_log(GN_LOG_WARNING,
		       "the model of a disk leaves a gap, but real disks are not possible: %s", o.reasons);
	return 0;
}

/* ---- the search ---- */

static bool is_full(const struct gn_hunt_result *r)
{
	return GN_MAX(r->n_findings, r->n_unconfirmed) == GN_FINDINGS_MAX;
}

static bool has_enough_findings(const struct gn_hunter *h)
{
	return h->result->n_findings >= h->o->limits[GN_HUNT_FINDINGS] || is_full(h->result);
}

/* Investigations are sequential. Execute their first runs in parallel beforehand, starting at run @first. */
static int prefetch_follow_ups(struct gn_hunter *h, const struct gn_hunter_runs *batch, uint32_t first,
			       struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) struct gn_candidate *candidates = gn_alloc(batch->n, sizeof(*candidates));
	GN_CLEANUP(gn_free_p) struct gn_trial_outcome *outcomes = gn_alloc(batch->n, sizeof(*outcomes));
	struct gn_hunter_runs runs = {
		.candidates = candidates, .outcomes = outcomes, .is_search = h->pool, .keeps = h->pool
	};

	for (uint32_t i = first; i < batch->n_done; i++)
		for (uint32_t p = 0; p < h->o->subject->n_properties && runs.n < batch->n; p++)
			if (gn_outcome_breaks(&batch->outcomes[i], p))
				runs.n += gn_hunter_follow_up(h, &batch->candidates[i], &batch->outcomes[i],
							      p, &candidates[runs.n]);
	const int r = h->pool ? gn_hunter_prefetch(h, &runs, err) : gn_hunter_execute(h, &runs, err);

	return r == -ECANCELED ? 0 : r;
}

uint32_t gn_hunter_runs_left(const struct gn_hunter *h)
{
	return (uint32_t)GN_MIN(h->o->limits[GN_HUNT_RUNS], UINT32_MAX) - h->result->coverage.runs;
}

/* No run with the file's times starts after the probe has ended. A resumed hunt thus finds the same of these
 * runs in its journal, and adopts the pace at the same point. */
static bool may_start(void *hunter, const bool *is_done GN_UNUSED, uint32_t run GN_UNUSED)
{
	return !gn_hunter_has_new_pace(hunter, &(struct gn_trial_outcome){ 0 });
}

/* Draw @n runs, of which the search will count the first after @ahead others. */
static struct gn_hunter_runs draw_batch(struct gn_hunter *h, uint32_t ahead, uint32_t n)
{
	struct gn_candidate *candidates = gn_alloc(n, sizeof(*candidates));

	for (uint32_t i = 0; i < n; i++)
		gn_hunter_draw_run(h, ahead + i, &candidates[i]);
	return (struct gn_hunter_runs){ .candidates = candidates,
					.outcomes = gn_alloc(n, sizeof(struct gn_trial_outcome)),
					.n = n,
					.is_search = true,
					.keeps = h->pool,
					.is_needed = h->result->probe.is_pending ? may_start : NULL,
					.context = h };
}

static void batch_done(struct gn_hunter_runs *batch)
{
	free((void *)batch->candidates);
	free(batch->outcomes);
}

static int look_ahead(struct gn_hunter *h, struct gn_err *err)
{
	const uint32_t n = gn_hunter_spent(h) < h->o->limits[GN_HUNT_TIME]
				   ? GN_MIN(gn_hunter_runs_left(h), LOOK_AHEAD)
				   : 0;
	int r = n && h->result->probe.is_pending ? gn_hunter_run_probe(h, gn_hunter_prefetch, err) : 0;

	for (uint32_t i = 0; !r && i < n && gn_live_pool_has_room(h->pool); i++) {
		if (gn_agenda_peek(h, i).awaits_feedback)
			continue;
		GN_CLEANUP(batch_done)
		struct gn_hunter_runs run = draw_batch(h, i, 1);

		r = gn_hunter_prefetch(h, &run, err);
		if (!r && run.outcomes->broken && !h->result->probe.is_pending)
			r = prefetch_follow_ups(h, &run, 0, err);
	}
	return r;
}

/* A live failure may never recur, so all those of the last run are saved, even beyond the limit of findings.
 */
static int investigate(struct gn_hunter *h, const struct gn_candidate *c, struct gn_trial_outcome o,
		       struct gn_err *err)
{
	const uint32_t overloads = h->result->coverage.overloads;
	int r = 0;

	h->has_shrunk = false;
	h->explained = 0;
	for (uint32_t p = 0; !r && p < h->o->subject->n_properties &&
			     !(h->live ? is_full(h->result) : has_enough_findings(h));
	     p++)
		if (gn_outcome_breaks(&o, p) && !(h->explained >> p & 1))
			r = gn_hunter_investigate(h, c, &o, p, err);
	if (!r && o.broken && h->live && !h->result->is_cut_short)
		gn_hunter_remove_result(h, c);
	if (overloads != h->result->coverage.overloads)
		o = (struct gn_trial_outcome){ .status = GN_TRIAL_INVALID };
	gn_agenda_record(h, c, &o);
	return r;
}

/* Keep the passing run @c without faults, with which the findings are compared. */
static void keep_baseline(struct gn_hunter *h, const struct gn_candidate *c)
{
	GN_CLEANUP(gn_free_p) char *dir = gn_hunter_result_dir(h, c);

	h->baseline = gn_format("%s/baseline", h->o->dir);
	if (rename(dir, h->baseline)) /* a resumed hunt has done so before */
		gn_tree_remove(dir);
}

/* The other runs may have kept the first one, @c, from starting in time. */
static int retry_alone(struct gn_hunter *h, struct gn_candidate *c, struct gn_trial_outcome *o,
		       struct gn_err *err)
{
	c->attempt++;
	gn_live_pool_clear(h->pool);
	gn_live_pool_back_off(h->pool);
	return gn_hunter_execute(h, &(struct gn_hunter_runs){ c, o, 1, .keeps = true, .is_alone = true },
				 err);
}

/* Stop early if the kinds of fault or the disks change, because the remaining runs must then be drawn again.
 * The time limit can leave gaps in a batch. The failures after a gap are examined too, so that none is lost.
 */
static int examine(struct gn_hunter *h, const struct gn_hunter_runs *batch, struct gn_err *err)
{
	const uint32_t kinds = h->o->space->kinds;
	size_t prefetched_for = SIZE_MAX; /* the number of shapes that were known at the last prefetch */
	int r = 0;

	for (uint32_t i = 0; !r && i < (h->result->interrupted ? batch->n_done : batch->n) &&
			     kinds == h->o->space->kinds && !has_enough_findings(h);
	     i++) {
		struct gn_candidate *c = (struct gn_candidate *)&batch->candidates[i];
		struct gn_trial_outcome *o = &batch->outcomes[i];
		const uint64_t premature = gn_hunter_premature_failures(h, o);

		if (i >= batch->n_done && !o->broken && !(h->live && o->held))
			continue;
		if (premature && h->awaits_pace)
			return -EAGAIN;
		o->broken &= ~premature;
		o->notes.is_invalid |= premature != 0;
		h->result->coverage.premature += premature != 0;
		if (h->pool && !h->is_exact && !c->number && o->status == GN_TRIAL_REFUSED &&
		    (r = retry_alone(h, c, o, err)))
			break;
		if (wants_real_disks(h, o) && ((r = try_real_disks(h, *c, err)) || h->uses_real_disks))
			break;
		if (h->pool && !h->baseline && !c->number && o->held && !o->broken && !premature)
			keep_baseline(h, c);
		r = gn_hunter_count_run(h, c, o, err);
		if (!r && o->broken && !h->live && prefetched_for != h->n_shapes) {
			prefetched_for = h->n_shapes;
			r = prefetch_follow_ups(h, batch, i, err);
		}
		r = r ? r : investigate(h, c, *o, err);
	}
	return r;
}

/* A batch on other machines cannot be stopped run by run. It gets the time that a run needs to show a hang.
 */
static gn_dur batch_deadline(const struct gn_hunter *h)
{
	const gn_dur limit = h->o->limits[GN_HUNT_TIME];

	return h->live && h->o->executor && limit <= UINT64_MAX / 2 && gn_hunter_spent(h) < limit
		       ? gn_hunter_overtime(limit) + h->o->space->patient_duration
		       : limit;
}

/* *@ret_took receives the time that the runs took, without their examination. Return: also -EAGAIN if the
 * search has to adopt the pace first. */
static int search_batch(struct gn_hunter *h, uint32_t n, gn_dur *ret_took, struct gn_err *err)
{
	const gn_dur limit = h->o->limits[GN_HUNT_TIME];
	const gn_time start = gn_now();
	GN_CLEANUP(batch_done)
	struct gn_hunter_runs batch = draw_batch(h, 0, GN_MIN(n, gn_hunter_runs_left(h)));

	h->phase = "hunting";
	h->look_ahead = look_ahead;
	h->deadline = batch_deadline(h);
	const int r = gn_hunter_execute(h, &batch, err);

	*ret_took = gn_now() - start;
	if (r && r != -ECANCELED)
		return r;
	if (!r && !batch.n_done && h->awaits_pace)
		return -EAGAIN;
	h->deadline = gn_hunter_overtime(limit);
	const int examined = examine(h, &batch, err);

	return examined ? examined : h->result->is_cut_short ? -ECANCELED : r;
}

/* If the probe has ended, fit the times to its outcome. The runs with the old times that have ended out of
 * order are examined first, so that no failure is lost. */
static int adopt_pace(struct gn_hunter *h, struct gn_err *err)
{
	struct gn_trial_outcome o;
	gn_dur took;
	int r = 0;

	if (!gn_hunter_has_new_pace(h, &o))
		return 0;
	if (h->pool && !gn_space_fits(h->o->space, &o.notes.pace)) {
		gn_live_pool_clear(h->pool);
		r = search_batch(h, LOOK_AHEAD, &took, err);
	}
	gn_hunter_apply_pace(h, &o);
	return r;
}

/* A probe can take minutes, so the pool meanwhile searches with the file's times, which suit most clusters.
 * That would waste a small budget of runs, and make a hunt in virtual time depend on the probe's speed. Other
 * machines execute one batch at a time, so their probe gets only half of the time. */
static int measure(struct gn_hunter *h, struct gn_err *err)
{
	const bool searches = h->pool && !h->is_exact && gn_hunter_runs_left(h) > 2 * LOOK_AHEAD;
	gn_dur took;

	gn_agenda_reset(h);
	if (gn_hunter_runs_left(h) == 1)
		return 0; /* that run has no faults */
	gn_hunter_plan_probe(h);
	int r = searches ? gn_hunter_run_probe(h, gn_hunter_prefetch, err) : 0;

	h->awaits_pace = true;
	while (!r && searches && gn_hunter_runs_left(h) > 2 * LOOK_AHEAD && !has_enough_findings(h))
		r = search_batch(h, 1, &took, err);
	h->awaits_pace = false;
	if ((r && r != -EAGAIN) || has_enough_findings(h))
		return r;
	h->phase = "measuring";
	h->deadline = h->o->limits[GN_HUNT_TIME] / (h->pool ? 1 : 2);
	r = gn_hunter_run_probe(h, gn_hunter_execute, err);
	if (r == -ECANCELED && !h->pool && !h->result->interrupted)
		return 0;
	return r ? r : adopt_pace(h, err);
}

int gn_hunter_search_with_pool(struct gn_hunter *h, struct gn_err *err)
{
	int r = measure(h, err);
	gn_dur took;

	while (!r && gn_hunter_runs_left(h) && !has_enough_findings(h))
		r = search_batch(h, 1, &took, err);
	if (r != -ECANCELED || h->result->interrupted)
		return r;
	/* Examine the runs that have ended out of order. A duration in virtual time makes no run overdue. */
	r = h->is_exact ? 0 : gn_hunter_await_overdue(h, err);
	return r ?: adopt_pace(h, err) ?: search_batch(h, LOOK_AHEAD, &took, err);
}

int gn_hunter_search_in_batches(struct gn_hunter *h, struct gn_err *err)
{
	const bool remote = h->o->executor;
	uint32_t size = !remote ? h->o->cores : h->live ? FIRST_REMOTE_LIVE_BATCH : FIRST_REMOTE_BATCH;
	int r = h->live ? measure(h, err) : 0;

	while (!r && gn_hunter_runs_left(h) && !has_enough_findings(h)) {
		gn_dur took = 0;

		r = search_batch(h, size, &took, err);
		if (took < (remote ? REMOTE_BATCH_TIME : LOCAL_BATCH_TIME) &&
		    size < (remote ? REMOTE_BATCH_MAX : GN_MAX(LOCAL_BATCH_MAX, 64 * h->o->cores)))
			size *= 2;
		else if (took > 4 * LOCAL_BATCH_TIME && !remote && size >= 8 * h->o->cores)
			size /= 2;
	}
	return r;
}
