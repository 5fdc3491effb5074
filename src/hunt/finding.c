/* SPDX-License-Identifier: MIT */
/* Turns a run that broke a property into a finding: rules out known causes and slow recoveries, shrinks the
 * schedule, repeats it, and saves it with a report. */
#include <string.h>

#include "hunt/hunter.h"
#include "hunt/output.h"
#include "hunt/shrink.h"
#include "report/html_template.h"
#include "store/tree.h"
#include "util/log.h"

enum { LIVE_REPEATS = 10, LIVE_REPRODUCTIONS = 3 };
/* Values of gn_candidate.attempt for the repetitions of a run. The shrinker uses lower values. */
enum { REPRODUCTION_ATTEMPT = 1 << 16, CONFIRMATION_ATTEMPT = 2 << 16, REPEAT_ATTEMPT = 3 << 16 };

struct investigation {
	struct gn_hunter *h;
	struct gn_finding *f;
	double threshold;
};

static bool reproduces(const struct investigation *v, const struct gn_trial_outcome *o)
{
	if (v->f->property != GN_NONE)
		return gn_outcome_breaks(o, v->f->property);
	return o->status == GN_TRIAL_COMPLETE && o->value >= v->threshold;
}

/* ---- shapes ---- */

static struct gn_fault_counts shape_of(const struct gn_faults *f)
{
	struct gn_fault_counts counts = { { 0 } };

	for (uint32_t i = 0; i < f->n; i++)
		counts.of[f->all[i].kind]++;
	return counts;
}

/* Return the first known shape of @property that the faults @f contain, or NULL. */
static const struct gn_known_shape *known_shape_in(const struct gn_hunter *h, uint32_t property,
						   const struct gn_faults *f)
{
	const struct gn_fault_counts counts = shape_of(f);

	for (size_t i = 0; i < h->n_shapes; i++) {
		bool is_contained = h->shapes[i].finding->property == property;

		for (int kind = 0; is_contained && kind < GN_DRAWN_KINDS; kind++)
			is_contained = h->shapes[i].counts.of[kind] <= counts.of[kind];
		if (is_contained)
			return &h->shapes[i];
	}
	return NULL;
}

static int add_shape(struct gn_hunter *h, struct gn_fault_counts counts, struct gn_finding *f,
		     struct gn_err *err)
{
	uint32_t n = 0, kinds = 0;

	if (gn_grow(&h->shapes, h->n_shapes, &h->cap_shapes, sizeof(*h->shapes)))
		return gn_fail(err, -ENOMEM, "out of memory");
	h->shapes[h->n_shapes++] = (struct gn_known_shape){ counts, f };
	for (int kind = 0; kind < GN_DRAWN_KINDS; kind++) {
		n += counts.of[kind];
		kinds |= (uint32_t)(counts.of[kind] > 0) << kind;
	}
	if (n == f->shrunk.faults.n) /* a larger shape may contain faults that play no part */
		f->other_kinds |= kinds & ~gn_faults_kinds(&f->shrunk.faults);
	return 0;
}

/* Use @choice to pick a kind in @shape, and remove that kind from @f. Return: false if @shape is empty. */
static bool remove_kind_of(struct gn_faults *f, const struct gn_fault_counts *shape, uint64_t choice)
{
	enum gn_drawn_kind kinds[GN_DRAWN_KINDS] = { 0 };
	uint32_t n = 0;

	for (int kind = 0; kind < GN_DRAWN_KINDS; kind++)
		if (shape->of[kind])
			kinds[n++] = kind;
	for (uint32_t i = f->n; n && i--;)
		if (f->all[i].kind == kinds[choice % n])
			gn_faults_remove(f, i, 1);
	return n;
}

/* Shrinking every failure would cost dozens of runs each. A failure is new only if it persists without the
 * faults that form a known shape, and one run decides that. */
bool gn_hunter_follow_up(const struct gn_hunter *h, const struct gn_candidate *c, uint32_t property,
			 struct gn_candidate *ret)
{
	const struct gn_known_shape *known;

	*ret = *c;
	if (h->o->subject->properties[property].is_eventual)
		ret->duration = h->o->space->patient_duration;
	while ((known = known_shape_in(h, property, &ret->faults)))
		if (!remove_kind_of(&ret->faults, &known->counts,
				    c->faults.n ? c->faults.all[0].at / GN_MSEC : 0) ||
		    !ret->faults.n)
			return false;
	return true;
}

/* ---- shrinking ---- */

/* A shorter or narrower fault may break the property only now and then, so a live run must confirm it. */
static int confirm(struct investigation *v, const struct gn_candidate *c, struct gn_err *err)
{
	struct gn_candidate again = *c;
	struct gn_trial_outcome o;

	again.attempt = CONFIRMATION_ATTEMPT;
	const int r = gn_hunter_execute_one(v->h, &again, &o, err);

	v->f->shrink_runs += !r;
	return r ? r : reproduces(v, &o);
}

static int first_failing(void *context, const struct gn_candidate *c, uint32_t n, bool is_removal,
			 struct gn_err *err)
{
	struct investigation *v = context;
	struct gn_trial_outcome outcomes[GN_SHRINK_WIDTH_MAX];
	struct gn_hunter_runs runs = { .candidates = c, .outcomes = outcomes, .n = n };
	int r = gn_hunter_execute(v->h, &runs, err);

	for (uint32_t i = 0; !r && i < n; i++) {
		v->f->shrink_runs++;
		if (!reproduces(v, &outcomes[i]))
			continue;
		r = v->h->live && !is_removal ? confirm(v, &c[i], err) : 1;
		if (r == 1) {
			v->f->outcome = outcomes[i];
			return (int)i;
		}
	}
	return r ? r : (int)n;
}

/* Return: 1 if @c fails in one of a few attempts, 0 if it does not, or -Exxx. */
static int recurs(struct investigation *v, struct gn_candidate c, struct gn_err *err)
{
	for (uint32_t i = 0; i < (v->h->live ? LIVE_REPRODUCTIONS : 1); i++) {
		c.attempt = REPRODUCTION_ATTEMPT + i;
		const int first = first_failing(v, &c, 1, true, err);

		if (first <= 0)
			return first ? first : 1;
	}
	return 0;
}

/* A failure to recover needs long runs. Save time by shrinking with shorter ones, and fall back to long ones
 * only if the result turns out to be a slow recovery. */
static int shrink_stage(struct investigation *v, const struct gn_shrinker *s, enum gn_shrink_stage stage,
			struct gn_err *err)
{
	struct gn_candidate *best = &v->f->shrunk, quick = *best;

	quick.duration = s->live ? s->space->duration : s->space->patient_duration;
	if (quick.duration >= best->duration)
		return gn_shrink(s, stage, best, err);
	int r = gn_shrink(s, stage, &quick, err);

	if (r || gn_faults_equal(&quick.faults, &best->faults))
		return r;
	quick.duration = best->duration;
	r = recurs(v, quick, err);
	if (r == 1)
		*best = quick;
	return r ? GN_MIN(r, 0) : gn_shrink(s, stage, best, err);
}

/* The final duration has confirmed the failure. Save a shorter run, whose report is easier to read. */
static int shorten_run(struct investigation *v, struct gn_err *err)
{
	struct gn_candidate shorter = v->f->shrunk;

	shorter.duration = v->h->o->space->patient_duration;
	const int first = first_failing(v, &shorter, 1, true, err);

	if (!first)
		v->f->shrunk = shorter;
	return GN_MIN(first, 0);
}

/* *@ret_same receives an earlier finding with the same shape, or NULL. */
static int shrink(struct investigation *v, struct gn_finding **ret_same, struct gn_err *err)
{
	struct gn_hunter *h = v->h;
	const struct gn_shrinker s = { .space = h->o->space,
				       .live = h->live,
				       .width = h->live && h->o->executor
							? 4
							: GN_MIN(h->o->cores, GN_SHRINK_WIDTH_MAX),
				       .context = v,
				       .test = first_failing };
	struct gn_faults *faults = &v->f->shrunk.faults;
	struct gn_fault_counts unsimplified = shape_of(faults);
	const struct gn_known_shape *known = NULL;
	/* A live failure is shrunk only if it recurs. A failure to recover has already recurred in a long
	 * run. */
	const bool is_reliable = !h->live || !faults->n || v->f->shrunk.duration != s.space->duration;
	const int recurred = is_reliable ? 1 : recurs(v, v->f->shrunk, err);
	int r = GN_MIN(recurred, 0);

	v->f->is_rare = !recurred;
	for (int stage = 0; recurred == 1 && !r && !known && stage < GN_SHRINK_STAGES; stage++) {
		r = shrink_stage(v, &s, stage, err);
		if (stage == GN_SHRINK_REMOVE)
			unsimplified = shape_of(faults);
		known = known_shape_in(h, v->f->property, faults);
	}
	if (!r && !known && !h->live && v->f->shrunk.duration > s.space->patient_duration)
		r = shorten_run(v, err);
	*ret_same = known ? known->finding : NULL;
	if (!r && !known)
		r = add_shape(h, shape_of(faults), v->f, err);
	return r ? r : add_shape(h, unsimplified, *ret_same ? *ret_same : v->f, err);
}

/* ---- repeating and saving ---- */

/* Give @ret the next unused name for a finding of @property, after skipping @skipped such names. */
static void choose_name(const struct gn_hunter *h, uint32_t property, uint32_t skipped,
			struct gn_finding *ret)
{
	const struct gn_subject *s = h->o->subject;
	const struct gn_hunt_result *r = h->result;
	const char *name = property == GN_NONE ? NULL : s->properties[property].name;
	uint32_t number = 1 + skipped;

	for (const struct gn_finding *f = r->findings; name && f < r->findings + r->n_findings; f++)
		number += !f->is_unfinished && !strcmp(s->properties[f->property].name, name);
	if (!name)
		snprintf(ret->name, sizeof(ret->name), "worst-%s", s->options.metric);
	else
		snprintf(ret->name, sizeof(ret->name), number > 1 ? "%s-%u" : "%s", name, number);
}

/* Return whether the finding existed. */
static bool remove_next_finding(const struct gn_hunter *h, uint32_t property, uint32_t skipped)
{
	struct gn_finding f;

	choose_name(h, property, skipped, &f);
	GN_CLEANUP(gn_free_p) char *dir = gn_format("%s/%s", h->o->dir, f.name);
	GN_CLEANUP(gn_free_p) char *file = gn_format("%s/%s.yaml", h->o->dir, f.name);

	if (!dir || !file || unlink(file))
		return false;
	gn_tree_remove(dir);
	return true;
}

void gn_hunter_remove_stale_findings(const struct gn_hunter *h)
{
	const struct gn_subject *s = h->o->subject;

	if (s->options.metric && (!h->result->n_findings || h->result->findings[0].is_unfinished))
		remove_next_finding(h, GN_NONE, 0);
	for (uint32_t p = 0; !s->options.metric && p < s->n_properties; p++)
		for (uint32_t skipped = 0; remove_next_finding(h, p, skipped);)
			skipped++;
}

/* Rename the result of the repeat @chosen, which may be GN_NONE, to @path, and remove the other results. A
 * resumed hunt may have done all of this already. */
static void keep_result(const char *path, uint32_t chosen, uint32_t n, struct gn_finding *f)
{
	GN_CLEANUP(gn_free_p) char *report = gn_format("%s/report.html", path);
	struct gn_err why;

	if (chosen == GN_NONE)
		gn_tree_remove(path);
	for (uint32_t i = 0; i < n; i++) {
		GN_CLEANUP(gn_free_p) char *repeat = gn_format("%s.%u", path, i);

		if (!repeat || access(repeat, F_OK))
			continue;
		gn_tree_remove(i == chosen ? path : repeat);
		if (i == chosen && rename(repeat, path))
			gn_log(GN_LOG_WARNING, "cannot rename %s: %m", repeat);
	}
	if (report && access(report, F_OK) && !access(path, F_OK) && gn_html_report_save(path, report, &why))
		gn_log(GN_LOG_WARNING, "cannot write the report of %s: %s", f->name, why.text);
	f->has_report = report && !access(report, F_OK);
}

static int repeat(struct investigation *v, struct gn_err *err)
{
	struct gn_finding *f = v->f;
	const uint32_t n = v->h->live ? LIVE_REPEATS : 1;
	GN_CLEANUP(gn_free_p) struct gn_candidate *repeats = calloc(n, sizeof(*repeats));
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/%s", v->h->o->dir, f->name);
	struct gn_trial_outcome outcomes[LIVE_REPEATS];
	struct gn_hunter_runs runs = { .candidates = repeats, .outcomes = outcomes, .n = n, .keep = path };
	uint32_t chosen = GN_NONE;

	if (!repeats || !path)
		return gn_fail(err, -ENOMEM, "out of memory");
	for (uint32_t i = 0; i < n; i++) {
		repeats[i] = f->shrunk;
		/* Two findings can have the same schedule, and each needs a result of its own. */
		repeats[i].attempt = REPEAT_ATTEMPT + v->h->result->n_findings * LIVE_REPEATS + i;
	}
	const int r = gn_hunter_execute(v->h, &runs, err);

	for (uint32_t i = 0; i < runs.n_done; i++) {
		f->repeats += outcomes[i].status == GN_TRIAL_COMPLETE;
		if (reproduces(v, &outcomes[i]) && !f->failures++)
			f->outcome = outcomes[chosen = i];
	}
	if (!r)
		keep_result(path, chosen, n, f);
	return r;
}

int gn_hunter_complete_finding(struct gn_hunter *h, double threshold, struct gn_err *err)
{
	struct gn_finding *f = &h->result->findings[h->result->n_findings], *same = NULL;
	struct investigation v = { .h = h, .f = f, .threshold = threshold };

	h->phase = "shrinking";
	int r = shrink(&v, &same, err);

	if (same)
		return r;
	h->phase = "repeating";
	choose_name(h, f->property, 0, f);
	r = r ? r : repeat(&v, err);
	f->is_unfinished = r;
	if (f->is_unfinished)
		snprintf(f->name, sizeof(f->name), GN_UNFINISHED_NAME);
	h->result->n_findings++;
	const bool failed = r && r != -ECANCELED;
	const int saved = gn_finding_save(h->o, f, failed ? NULL : err);

	return failed || !saved ? r : saved;
}

/* Only a long run tells a failure from a slow recovery, so it may exceed the deadline of a live hunt. */
static int run_follow_up(struct gn_hunter *h, struct gn_finding *f, bool is_unexplained, struct gn_err *err)
{
	const gn_dur deadline = h->deadline;

	if (h->live && is_unexplained && deadline != UINT64_MAX)
		h->deadline += f->shrunk.duration;
	int r = gn_hunter_execute_one(h, &f->shrunk, &f->outcome, err);

	h->deadline = deadline;
	if (r || !h->o->subject->properties[f->property].is_eventual ||
	    !gn_outcome_breaks(&f->outcome, f->property))
		return r;
	f->shrunk.duration = h->o->space->final_duration;
	return gn_hunter_execute_one(h, &f->shrunk, &f->outcome, err);
}

int gn_hunter_investigate(struct gn_hunter *h, const struct gn_candidate *c, uint32_t property,
			  struct gn_err *err)
{
	struct gn_hunt_coverage *coverage = &h->result->coverage;
	struct gn_finding *f = &h->result->findings[h->result->n_findings];

	*f = (struct gn_finding){ .property = property, .run = coverage->runs, .n_drawn = c->faults.n };
	if (!gn_hunter_follow_up(h, c, property, &f->shrunk))
		return 0;
	const bool is_unexplained = f->shrunk.faults.n == c->faults.n;
	const int r = run_follow_up(h, f, is_unexplained, err);

	if (r == -ECANCELED) {
		/* Where slow recoveries are known to occur, this is probably another one. */
		coverage->broken[property] -= is_unexplained && (coverage->recovers_late >> property & 1);
		coverage->unconfirmed++;
		return 0;
	}
	if (r)
		return r;
	if (is_unexplained && (f->outcome.held >> property & 1)) {
		coverage->broken[property]--;
		coverage->held[property]++;
		coverage->held_with_faults |= (uint64_t)(c->faults.n > 0) << property;
		coverage->recovers_late |= UINT64_C(1) << property;
		coverage->recovered_late++;
	}
	return gn_outcome_breaks(&f->outcome, property) ? gn_hunter_complete_finding(h, 0, err) : 0;
}
