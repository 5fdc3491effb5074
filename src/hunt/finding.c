/* SPDX-License-Identifier: MIT */
/* Turns a run that broke a property into a finding: rules out known causes and slow recoveries, shrinks the
 * schedule, repeats it, and saves it with a report. */
#include "hunt/hunter.h"
#include "hunt/output.h"
#include "hunt/shrink.h"
#include "util/log.h"

/* A live schedule counts as reliable if it fails in all of its first RECURRENCES repeats, and a shrunk one if
 * it fails in RELIABLE of its LIVE_REPEATS. */
enum { RECURRENCES = 4, LIVE_REPEATS = 10, RELIABLE = 7, LONE_REPEATS = 3 };
/* The most seeds to try without the faults that had no effect, and the most variations of a finding. */
enum { OTHER_SEEDS = 32, VARIATIONS = 30 };
/* Values of gn_candidate.attempt for the repetitions of a run. The search uses lower values. */
enum { TEST_ATTEMPT = 1 << 16, REPEAT_ATTEMPT = 2 << 16, LONE_ATTEMPT = 3 << 16 };

/* Polishing ends once the steps of a live shrinker add up to this time or to this many runs. Planned
 * durations count instead of the clock, so that a resumed hunt takes the same steps. */
#define POLISH_TIME (80 * GN_SEC)
enum { POLISH_RUNS = 50, VIRTUAL_SPEED = 10 };

struct investigation {
	struct gn_hunter *h;
	struct gn_finding *f;
	double threshold;
	struct gn_shrinker shrinker;
	enum gn_shrink_stage stage;
	struct gn_candidate before[GN_SHRINK_STAGES]; /* the schedule at the start of each stage */
	gn_dur planned;				      /* see POLISH_TIME */
	struct gn_finding shown; /* the best schedule of which a failing run has left its result */
	bool is_overload;	 /* the hunt's other runs have caused the failure */
	uint32_t futile;	 /* mask of the faults that had no effect in any failing final repeat */
	gn_time next_save;
	bool is_announced;
};

static bool reproduces(const struct investigation *v, const struct gn_candidate *c,
		       const struct gn_trial_outcome *o)
{
	if (v->f->property != GN_NONE)
		return gn_outcome_breaks(o, v->f->property) &&
		       gn_hunter_has_waited(v->h, c, o, v->f->property);
	return o->status == GN_TRIAL_COMPLETE && o->value >= v->threshold;
}

/* ---- testing candidates ---- */

/* A test only asks whether the finding's property breaks. The search and the final repeats run to their end,
 * so that one failure hides no other, and the report is complete. */
static uint64_t decisive_in_tests(const struct investigation *v)
{
	const uint32_t p = v->f->property;

	return v->h->pool && !v->h->is_exact && p != GN_NONE && v->h->o->subject->properties[p].is_about_reads
		       ? UINT64_C(1) << p
		       : 0;
}

/* A candidate is accepted if it fails in @failures of its @runs. */
struct quorum {
	uint32_t failures, runs;
};

/* The search for the first accepted candidate. Candidate i has the runs from @first[i] to @first[i + 1]. */
struct test {
	const struct investigation *v;
	const struct quorum *quorums;
	uint32_t first[GN_SHRINK_WIDTH_MAX + 1];
	struct gn_hunter_runs runs;
};

struct tally {
	uint32_t failures, misses, valid;
	uint32_t calm_failures;			/* in runs without a sign of load */
	uint32_t futile;			/* mask of the faults without an effect in all failures */
	const struct gn_trial_outcome *failure; /* the first, or NULL */
};

/* Count the @runs from @from to @to. @is_done marks those with outcomes, or is NULL for all. */
static struct tally count(const struct investigation *v, const struct gn_hunter_runs *runs, uint32_t from,
			  uint32_t to, const bool *is_done)
{
	struct tally t = { 0 };

	for (uint32_t i = from; i < to; i++) {
		t.valid += runs->outcomes[i].status == GN_TRIAL_COMPLETE;
		if (!reproduces(v, &runs->candidates[i], &runs->outcomes[i])) {
			t.misses += !is_done || is_done[i];
			continue;
		}
		t.calm_failures += !runs->outcomes[i].notes.is_strained;
		t.futile = (t.failures ? t.futile : UINT32_MAX) & runs->outcomes[i].notes.futile;
		if (!t.failures++)
			t.failure = &runs->outcomes[i];
	}
	return t;
}

/* Most candidates are rejected, so each begins with the runs that a rejection takes, unless the machine has
 * room for all in real time. Once a candidate has failed, the later ones wait. */
static bool is_needed(void *test, const bool *is_done, uint32_t run)
{
	const struct test *t = test;
	const struct gn_live_pool *pool = t->v->h->is_exact ? NULL : t->v->h->pool;

	for (uint32_t i = 0;; i++) {
		const struct quorum *q = &t->quorums[i];
		const struct tally so_far = count(t->v, &t->runs, t->first[i], t->first[i + 1], is_done);
		const bool is_rejected = so_far.misses > q->runs - q->failures;

		if (run < t->first[i + 1])
			return !is_rejected && so_far.failures < q->failures &&
			       (so_far.failures || run - t->first[i] <= q->runs - q->failures ||
				(pool && run < gn_live_pool_capacity(pool)));
		if (so_far.failures && !is_rejected)
			return false;
	}
}

/* Return the index of the first of the @n candidates that reaches its quorum, @n if none does, or -Exxx. */
static int first_accepted(struct investigation *v, const struct gn_candidate *c, const struct quorum *quorums,
			  uint32_t n, struct gn_err *err)
{
	struct test t = { v, quorums, .runs = { .is_needed = is_needed, .context = &t } };

	for (uint32_t i = 0; i < n; i++)
		t.runs.n = t.first[i + 1] = t.first[i] + quorums[i].runs;
	GN_CLEANUP(gn_free_p) struct gn_candidate *all = gn_alloc(t.runs.n, sizeof(*all));
	GN_CLEANUP(gn_free_p) struct gn_trial_outcome *outcomes = gn_alloc(t.runs.n, sizeof(*outcomes));

	for (uint32_t run = 0, i = 0; run < t.runs.n; run++) {
		i += run == t.first[i + 1];
		all[run] = c[i];
		all[run].decisive = decisive_in_tests(v);
		all[run].attempt = v->h->is_exact ? 0 : TEST_ATTEMPT + run - t.first[i];
		all[run].variation = v->h->is_exact ? run - t.first[i] : 0;
	}
	t.runs.candidates = all;
	t.runs.outcomes = outcomes;
	const int r = gn_hunter_execute(v->h, &t.runs, err);

	for (uint32_t i = 0; !r && i < n; i++) {
		const struct tally result = count(v, &t.runs, t.first[i], t.first[i + 1], NULL);

		/* The count of an exact hunt must not depend on which variation has ended first. */
		v->f->shrink_runs +=
			v->h->is_exact && result.failures ? quorums[i].runs : GN_MAX(result.valid, 1u);
		if (result.failure && result.failures >= quorums[i].failures) {
			v->f->outcome = *result.failure;
			return (int)i;
		}
	}
	return r ? r : (int)n;
}

/* Return: 1 if @c fails in one of @n runs, 0 if it does not, or -Exxx. */
static int recurs(struct investigation *v, const struct gn_candidate *c, uint32_t n, struct gn_err *err)
{
	const int first = first_accepted(v, c, &(struct quorum){ 1, n }, 1, err);

	return first < 0 ? first : !first;
}

/* Execute @runs as repeats of @c, from the attempt @attempt on. */
static int repeat(struct investigation *v, const struct gn_candidate *c, uint32_t attempt,
		  struct gn_hunter_runs runs, struct tally *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) struct gn_candidate *repeats = gn_alloc(runs.n, sizeof(*repeats));

	for (uint32_t i = 0; i < runs.n; i++) {
		repeats[i] = *c;
		repeats[i].decisive = runs.keeps ? 0 : decisive_in_tests(v);
		repeats[i].attempt = attempt + i;
	}
	runs.candidates = repeats;
	runs.captures = runs.keeps;
	const int r = gn_hunter_execute(v->h, &runs, err);

	*ret = count(v, &runs, 0, runs.n, NULL);
	return r;
}

/* @runs are repeats of @c from the attempt @first on. The finding shows the one with the outcome @chosen from
 * now on, unless that is NULL. The results of the others are removed. */
static void choose_result(struct investigation *v, struct gn_candidate c, uint32_t first,
			  const struct gn_hunter_runs *runs, const struct gn_trial_outcome *chosen)
{
	for (uint32_t i = 0; i < runs->n; i++) {
		c.attempt = first + i;
		if (chosen == &runs->outcomes[i]) {
			v->shown.shrunk = c;
			v->shown.outcome = *chosen;
		} else if (c.attempt != v->shown.shrunk.attempt) {
			gn_hunter_remove_result(v->h, &c);
		}
	}
}

/* ---- shrinking ---- */

/* Save @c as the best schedule so far. A simulation improves too quickly to save each step. */
static int save_progress(struct investigation *v, const struct gn_candidate *c, struct gn_err *err)
{
	struct gn_finding f = *v->f;

	if (!v->h->live && gn_now() < v->next_save)
		return 0;
	v->next_save = gn_now() + GN_SEC;
	f.shrunk = *c;
	snprintf(f.name, sizeof(f.name), GN_UNFINISHED_NAME);
	int r = gn_journal_commit(v->h->journal, gn_hunter_spent(v->h), err);

	r = r ? r : gn_finding_save(v->h->o, &f, err);
	if (!r && !v->is_announced) {
		f.is_unfinished = true;
		gn_hunter_keep_result(v->h, &f);
		gn_finding_announce(v->h->o, &f);
	}
	v->is_announced = true;
	return r;
}

/* One live failure may be chance. A removal is worth a slightly lower rate of failure, but no other change
 * is. In virtual time, variations keep a fault from being shortened until it fails only with one seed. */
static struct quorum quorum_for(const struct investigation *v, bool is_removal)
{
	if (v->h->is_exact && (is_removal || !v->h->live || v->f->property == GN_NONE))
		return (struct quorum){ 1, 1 };
	return !is_removal ? (struct quorum){ 3, 3 } : (struct quorum){ v->shrinker.is_flaky ? 2 : 3, 4 };
}

static int first_failing(void *context, const struct gn_candidate *c, uint32_t n, const bool *is_removal,
			 struct gn_err *err)
{
	struct investigation *v = context;
	struct quorum quorums[GN_SHRINK_WIDTH_MAX] = { { 0 } };

	if (v->h->live && v->stage == GN_SHRINK_POLISH &&
	    (v->shrinker.is_flaky || v->planned >= POLISH_TIME || v->f->shrink_runs >= POLISH_RUNS))
		return (int)n;
	for (uint32_t i = 0; i < n; i++)
		quorums[i] = quorum_for(v, is_removal[i]);
	const int first = first_accepted(v, c, quorums, n, err);
	const gn_dur step = gn_candidate_length(c) + v->f->outcome.extended;

	v->planned += v->h->is_exact ? step / VIRTUAL_SPEED : (uint32_t)first < n ? 2 * step : step;
	if ((uint32_t)first >= n)
		return first;
	v->shrinker.is_flaky &= is_removal[first];
	const int r = save_progress(v, &c[first], err);

	return r ? r : first;
}

/* A failure to recover needs very long simulations. Save time by shrinking with shorter ones, and fall back
 * to long ones only if the result turns out to be a slow recovery. */
static int shrink_stage(struct investigation *v, struct gn_err *err)
{
	const struct gn_shrinker *s = &v->shrinker;
	struct gn_candidate *best = &v->f->shrunk, quick = *best;

	quick.duration = s->space->patient_duration;
	if (quick.duration >= best->duration)
		return gn_shrink(s, v->stage, best, err);
	int r = gn_shrink(s, v->stage, &quick, err);

	if (r || gn_faults_equal(&quick.faults, &best->faults))
		return r;
	quick.duration = best->duration;
	r = recurs(v, &quick, 1, err);
	if (r == 1)
		*best = quick;
	return r ? GN_MIN(r, 0) : gn_shrink(s, v->stage, best, err);
}

/* Remove the faults in @mask from @c. A failed operation that the shrinker has left has had an effect, such
 * as a change of membership that timed out, so it stays. */
static struct gn_candidate without_futile(struct gn_candidate c, uint32_t mask)
{
	for (uint32_t i = c.faults.n; i--;) {
		struct gn_drawn_fault *f = &c.faults.all[i];

		if (!(mask >> i & 1))
			continue;
		if (f->kind == GN_DRAWN_OPERATION && !f->may_fail)
			f->may_fail = true;
		else
			gn_faults_remove(&c.faults, i, 1);
	}
	return c;
}

/* A fault without an effect would keep a corrected program from being judged. In virtual time it can survive
 * the shrinker, because even the wait for a trigger shifts the run. Another seed then makes up for that. */
static int drop_futile_faults(struct investigation *v, struct gn_err *err)
{
	struct gn_finding *f = v->f;
	int r = 0;

	for (uint32_t i = 0;
	     r >= 0 && f->outcome.notes.futile && i < (v->h->o->space->fixed_seed ? 1 : OTHER_SEEDS); i++) {
		struct gn_candidate c = without_futile(f->shrunk, f->outcome.notes.futile);

		c.seed += i;
		r = recurs(v, &c, 1, err);
		if (r == 1)
			f->shrunk = c;
	}
	return GN_MIN(r, 0);
}

/* The final duration has confirmed the failure. Save a shorter run, whose report is easier to read. */
static int shorten_run(struct investigation *v, struct gn_err *err)
{
	struct gn_candidate shorter = v->f->shrunk;

	shorter.duration = v->h->o->space->patient_duration;
	const int r = recurs(v, &shorter, 1, err);

	if (r == 1)
		v->f->shrunk = shorter;
	return GN_MIN(r, 0);
}

static bool is_wrong_data(const struct gn_hunter *h, uint32_t property)
{
	const struct gn_subject *s = h->o->subject;

	return property != GN_NONE &&
	       (property == s->assertion || gn_property_is_about_data(&s->properties[property]));
}

/* Only runs under load have failed, @loaded among them. Repeat the schedule while no other run is in
 * progress. A crash or hang that was rare even under load may be a race, and so is left unconfirmed instead
 * of dismissed. */
static int rule_out_load(struct investigation *v, struct tally loaded, struct gn_err *err)
{
	const struct gn_subject *s = v->h->o->subject;
	const bool is_rare = !loaded.failures || 2 * loaded.failures < loaded.valid;
	const bool may_be_race =
		is_rare && (v->f->property == s->crash || s->properties[v->f->property].is_eventual);
	const uint32_t tries = !loaded.failures ? 0 : v->shrinker.is_flaky ? 2 * LONE_REPEATS : LONE_REPEATS;
	struct gn_trial_outcome o;
	struct tally t = { 0 };
	uint32_t valid = 0;
	int r = 0;

	for (uint32_t i = 0; !r && !t.failures && i < tries; i++, valid += t.valid)
		r = repeat(v, &v->f->shrunk, LONE_ATTEMPT + i,
			   (struct gn_hunter_runs){ .outcomes = &o, .n = 1, .is_alone = true }, &t, err);
	if (t.failures || (r && !valid))
		return r;
	v->f->is_unconfirmed = true;
	v->f->failures = 0;
	v->f->repeats = tries ? valid : loaded.valid;
	v->is_overload = !r && !may_be_race && v->f->repeats >= LONE_REPEATS;
	return r;
}

/* Find out whether a live failure recurs always, sometimes or not at all. Long runs may leave no time for the
 * final repeats, so these already have a capture. */
static int measure_recurrence(struct investigation *v, struct gn_err *err)
{
	const struct gn_hunter *h = v->h;
	struct gn_trial_outcome outcomes[LIVE_REPEATS];
	struct gn_hunter_runs runs = { .outcomes = outcomes, .n = RECURRENCES, .keeps = h->o->space->hold };
	struct tally t;
	int r = repeat(v, &v->f->shrunk, TEST_ATTEMPT, runs, &t, err);

	runs.n = LIVE_REPEATS;
	if (!r && !t.failures)
		r = repeat(v, &v->f->shrunk, TEST_ATTEMPT, runs, &t, err);
	if (runs.keeps)
		choose_result(v, v->f->shrunk, TEST_ATTEMPT, &runs, t.failure);
	v->shrinker.is_flaky = t.failures < t.valid;
	v->f->is_unconfirmed = !t.failures;
	v->f->repeats = t.valid;
	v->f->failures = t.failures;
	const bool may_be_load = h->pool && v->f->property != GN_NONE && !is_wrong_data(h, v->f->property) &&
				 v->f->outcome.notes.is_strained && !t.calm_failures;

	return r || !may_be_load ? r : rule_out_load(v, t, err);
}

/* *@ret_same receives an earlier finding with the same shape, or NULL. */
static int shrink(struct investigation *v, struct gn_finding **ret_same, struct gn_err *err)
{
	const struct gn_known_shape *known = NULL;
	int r = 0;

	for (v->stage = 0; !r && !known && v->stage < GN_SHRINK_STAGES; v->stage++) {
		r = shrink_stage(v, err);
		if (!r && v->h->is_exact)
			r = drop_futile_faults(v, err);
		for (int later = (int)v->stage + 1; later < GN_SHRINK_STAGES; later++)
			v->before[later] = v->f->shrunk;
		known = gn_hunter_known_shape_in(v->h, v->f->property, &v->f->shrunk.faults);
	}
	*ret_same = known ? known->finding : NULL;
	return r || known || v->f->shrunk.duration <= v->h->o->space->patient_duration ? r
										       : shorten_run(v, err);
}

/* ---- repeating and saving ---- */

/* Repeat @c, and make it the finding's schedule if it fails at least @least times. */
static int adopt(struct investigation *v, struct gn_candidate c, uint32_t least, struct gn_err *err)
{
	struct gn_finding *f = v->f;
	struct gn_trial_outcome outcomes[LIVE_REPEATS] = { 0 };
	const struct gn_hunter_runs runs = { .outcomes = outcomes,
					     .n = !v->h->is_exact ? LIVE_REPEATS
						  : v->h->live	  ? 2
								  : 1,
					     .keeps = true };
	/* Two findings can have the same schedule, and each needs a result of its own. */
	const uint32_t first = REPEAT_ATTEMPT + v->h->result->n_findings * LIVE_REPEATS;
	struct tally t;
	const int r = repeat(v, &c, first, runs, &t, err);

	if (!r && t.failures >= least) {
		f->shrunk = c;
		f->repeats = t.valid;
		f->failures = t.failures;
		v->futile = t.futile;
		f->is_exact = runs.n == 2 && t.failures == 2 &&
			      outcomes[0].notes.digest == outcomes[1].notes.digest;
	}
	const struct gn_trial_outcome *chosen = t.failures >= least ? t.failure : NULL;

	if (chosen)
		f->outcome = *chosen;
	choose_result(v, c, first, &runs, chosen);
	return r;
}

/* Lucky runs can mislead the shrinker. If its result fails too rarely, fall back to the schedule of an
 * earlier stage that fails clearly more often. */
static int adopt_most_reliable(struct investigation *v, struct gn_err *err)
{
	const struct gn_finding *f = v->f;
	const uint32_t expected = v->shrinker.is_flaky ? RELIABLE / 2 : RELIABLE;
	int r = adopt(v, f->shrunk, 0, err);

	for (int stage = GN_SHRINK_STAGES - 1;
	     !r && !v->h->is_exact && stage >= 0 && f->failures * LIVE_REPEATS < expected * f->repeats;
	     stage--)
		r = adopt(v, v->before[stage], f->failures ? f->failures + 3 : 1, err);
	if (!r && !v->h->is_exact && v->futile)
		r = adopt(v, without_futile(f->shrunk, v->futile), 1, err);
	if (r || !f->shrunk.faults.n || f->property == GN_NONE || v->h->is_exact || f->failures >= RELIABLE)
		return r;
	/* A rare failure may have nothing to do with the faults. */
	struct gn_candidate faultless = f->shrunk;

	faultless.faults.n = 0;
	return adopt(v, faultless, GN_MAX(f->failures / 2, 2u), err);
}

/* A variation is needed unless those before it have enough failures, or still may. */
static bool is_variation_needed(void *test, const bool *is_done, uint32_t run)
{
	const struct test *t = test;

	return run - count(t->v, &t->runs, 0, run, is_done).misses < GN_RATE_FAILURES;
}

/* Measure the rate of failure for `gossipnet retest`, while the broken program still exists. If the time is
 * up, the variations so far count. */
static int measure_variations(struct investigation *v, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) struct gn_candidate *all = gn_alloc(VARIATIONS, sizeof(*all));
	struct gn_trial_outcome outcomes[VARIATIONS];
	struct test t = { v, .runs = { all, outcomes, VARIATIONS, .is_needed = is_variation_needed,
				       .context = &t } };

	for (uint32_t i = 0; i < VARIATIONS; i++) {
		all[i] = v->f->shrunk;
		all[i].variation = i + 1;
	}
	const int r = gn_hunter_execute(v->h, &t.runs, err);

	v->f->variations = t.runs.n_done;
	v->f->failed_variations = count(v, &t.runs, 0, t.runs.n_done, NULL).failures;
	return r == -ECANCELED && !v->h->result->interrupted ? 0 : r;
}

/* Let @f explain the other properties that its schedule breaks, so that they need no shrinking. */
static void add_other_properties(const struct gn_hunter *h, struct gn_finding *f)
{
	for (uint32_t p = 0; h->live && f->property != GN_NONE && p < h->o->subject->n_properties; p++)
		if (p != f->property && gn_outcome_breaks(&f->outcome, p) &&
		    gn_hunter_has_waited(h, &f->shrunk, &f->outcome, p))
			f->also |= UINT64_C(1) << p;
}

/* @ended is the result of the work on the finding. */
static int add_finding(struct investigation *v, int ended, struct gn_err *err)
{
	struct gn_finding *f = v->f;

	f->is_unconfirmed = false;
	f->is_unfinished = ended;
	add_other_properties(v->h, f);
	v->h->explained |= f->also;
	if (f->is_unfinished)
		snprintf(f->name, sizeof(f->name), GN_UNFINISHED_NAME);
	else if (v->futile)
		gn_log(GN_LOG_WARNING,
		       "drawn fault %d of %s has no effect, but no run failed without it; remove it before a retest",
		       __builtin_ffs((int)v->futile), f->name);
	struct gn_finding shown = *f;

	shown.shrunk = v->shown.shrunk;
	shown.outcome = v->shown.outcome;
	gn_hunter_keep_result(v->h, &shown);
	f->has_report = shown.has_report;
	gn_hunter_add_shape(v->h, &f->shrunk.faults, f);
	gn_hunter_add_shape(v->h, &v->before[GN_SHRINK_SIMPLIFY].faults, f);
	v->h->result->n_findings++;
	return gn_finding_save(v->h->o, f, err);
}

static struct investigation begin(struct gn_hunter *h, double threshold)
{
	struct investigation v = { h, &h->result->findings[h->result->n_findings], threshold,
				   .next_save = gn_now() + GN_SEC };

	v.shrinker = (struct gn_shrinker){ .space = h->o->space,
					   .live = h->live,
					   .width = h->pool   ? GN_SHRINK_WIDTH_MAX
						    : h->live ? 4
							      : GN_MIN(h->o->cores, GN_SHRINK_WIDTH_MAX),
					   .test = first_failing };
	v.shown = *v.f;
	v.shrinker.keeps_duration =
		v.f->property == GN_NONE || h->o->subject->properties[v.f->property].is_relative;
	for (int stage = 0; stage < GN_SHRINK_STAGES; stage++)
		v.before[stage] = v.f->shrunk;
	return v;
}

static void dismiss_overload(struct gn_hunter *h, const struct gn_finding *f)
{
	gn_log(GN_LOG_WARNING,
	       "the failure of run %u needs the load of other runs, so fewer now execute at a time", f->run);
	gn_live_pool_back_off(h->pool);
	h->result->coverage.broken[f->property]--;
	h->result->coverage.overloads++;
}

int gn_hunter_complete_finding(struct gn_hunter *h, double threshold, struct gn_err *err)
{
	struct investigation v = begin(h, threshold);
	struct gn_finding *f = v.f, seen = *f, *same = NULL;
	const bool may_be_chance = h->live && f->property != GN_NONE;

	v.shrinker.context = &v;
	h->look_ahead = NULL;
	h->phase = "shrinking";
	int r = save_progress(&v, &f->shrunk, err), saved = 0;

	if (!r && !h->is_exact && (f->shrunk.faults.n || f->outcome.notes.is_strained))
		r = measure_recurrence(&v, err);
	if (!r && !f->is_unconfirmed && !h->has_shrunk) {
		r = shrink(&v, &same, err);
		h->has_shrunk = h->live && !same;
		h->explained |= same ? same->also : 0;
	} else if (!r && h->is_exact) {
		r = drop_futile_faults(&v, err);
	}
	h->phase = "repeating";
	gn_hunter_choose_name(h, f->property, 0, f);
	if (!r && !same && !(may_be_chance && f->is_unconfirmed))
		r = adopt_most_reliable(&v, err);
	if (!r && !same && h->is_exact && f->failures && f->property != GN_NONE)
		r = measure_variations(&v, err);
	const bool failed = r && r != -ECANCELED;

	h->result->is_cut_short |= r == -ECANCELED;
	seen.repeats = f->repeats;
	seen.is_unfinished = r;
	if (same)
		gn_hunter_add_shape(h, &v.before[GN_SHRINK_SIMPLIFY].faults, same);
	else if (v.is_overload)
		dismiss_overload(h, f);
	else if (may_be_chance && !f->failures && !(r && (h->is_exact || is_wrong_data(h, f->property))))
		saved = gn_hunter_add_unconfirmed(h, &seen, failed ? NULL : err);
	else
		saved = add_finding(&v, r, failed ? NULL : err);
	if (!saved && !f->is_unfinished)
		gn_hunter_remove_finding(h, GN_UNFINISHED_NAME);
	return failed || !saved ? r : saved;
}

/* ---- the first look at a failure ---- */

/* Only a long run tells a failure from a slow recovery, so it may exceed the deadline of a live hunt. */
static int run_follow_up(struct gn_hunter *h, struct gn_finding *f, bool is_unexplained, struct gn_err *err)
{
	const gn_dur deadline = h->deadline;

	if (!h->is_exact && is_unexplained && deadline != UINT64_MAX)
		h->deadline += f->shrunk.duration;
	int r = gn_hunter_execute(h, &(struct gn_hunter_runs){ &f->shrunk, &f->outcome, 1, .keeps = h->live },
				  err);

	h->deadline = deadline;
	if (r || h->live || !h->o->subject->properties[f->property].is_eventual ||
	    !gn_outcome_breaks(&f->outcome, f->property))
		return r;
	f->shrunk.duration = h->o->space->final_duration;
	return gn_hunter_execute_one(h, &f->shrunk, &f->outcome, err);
}

/* The failure @seen has disappeared in a longer run. That may be chance in a live run, unless the short run
 * fails again. Return: 1 if the cluster is merely slow, 0 if that is unknown, or -Exxx. */
static int is_slow(struct gn_hunter *h, struct gn_finding *seen, struct gn_err *err)
{
	struct gn_finding f = *seen;

	if (h->is_exact)
		return 1;
	f.shrunk.extension = 0;
	const int r = recurs(&(struct investigation){ .h = h, .f = &f }, &f.shrunk, RECURRENCES, err);

	seen->repeats = 1 + f.shrink_runs;
	return r;
}

static void count_late_recovery(struct gn_hunt_coverage *c, const struct gn_finding *f)
{
	c->broken[f->property]--;
	c->held[f->property]++;
	c->held_with_faults |= (uint64_t)(f->n_drawn > 0) << f->property;
	c->recovers_late |= UINT64_C(1) << f->property;
	c->recovered_late++;
}

/* Record a failure that a limit of the hunt leaves uninvestigated. */
static int give_up(struct gn_hunter *h, struct gn_finding *seen, bool is_unexplained, struct gn_err *err)
{
	struct gn_hunt_coverage *c = &h->result->coverage;

	h->result->is_cut_short |= h->result->n_findings < h->o->limits[GN_HUNT_FINDINGS];
	seen->is_unfinished = true;
	if (h->live && is_unexplained)
		return gn_hunter_add_unconfirmed(h, seen, err);
	/* Where slow recoveries are known to occur, this is probably another one. */
	c->broken[seen->property] -= is_unexplained && (c->recovers_late >> seen->property & 1);
	c->uninvestigated++;
	return 0;
}

int gn_hunter_investigate(struct gn_hunter *h, const struct gn_candidate *c, const struct gn_trial_outcome *o,
			  uint32_t property, struct gn_err *err)
{
	struct gn_hunt_result *result = h->result;
	struct gn_finding seen = { property, .shrunk = *c, .run = result->coverage.runs,
				   .n_drawn = c->faults.n, .outcome = *o };
	struct gn_finding *f = &result->findings[result->n_findings];

	*f = seen;
	if (!gn_hunter_follow_up(h, c, o, property, &f->shrunk))
		return 0;
	const bool is_unexplained = f->shrunk.faults.n == c->faults.n;
	const bool is_over = result->n_findings >= h->o->limits[GN_HUNT_FINDINGS] ||
			     (result->n_findings && f[-1].is_unfinished);
	int r = is_over ? -ECANCELED : run_follow_up(h, f, is_unexplained, err);

	if (!r && gn_outcome_breaks(&f->outcome, property)) {
		r = gn_hunter_complete_finding(h, 0, err);
		return r == -ECANCELED && !result->interrupted ? 0 : r;
	}
	if (!r && is_unexplained && (f->outcome.held >> property & 1))
		r = is_slow(h, &seen, err);
	if (r == 1)
		count_late_recovery(&result->coverage, &seen);
	if (r == -ECANCELED)
		return give_up(h, &seen, is_unexplained, err);
	return r || !is_unexplained || !h->live ? GN_MIN(r, 0) : gn_hunter_add_unconfirmed(h, &seen, err);
}
