/* SPDX-License-Identifier: MIT */
#include "hunt/retest.h"

#include <string.h>

#include "hunt/batch.h"
#include "hunt/output.h"
#include "hunt/variation.h"
#include "report/format.h"
#include "store/tree.h"
#include "util/log.h"

#define SIGNIFICANCE 0.01
enum {
	PASSES_MIN = 10,
	UNMEASURED_RUNS = 20, /* if no number of runs could give a pass */
	MEASURING_RUNS = 200,
	DEFAULT_RUNS_MAX = 1000,
	UNJUDGED_PER_PASS = 4,
};

/* Run 0 is the finding itself. It was selected for failing, so it is not part of any rate. Runs are counted
 * in their order, so that the result does not depend on the cores. */
struct tally {
	struct gn_retest *t;
	const struct gn_trial *trials;
	struct gn_trial_outcome *outcomes;
	bool *is_done;
	uint64_t own;		 /* mask of the finding's property */
	uint32_t n, counted;	 /* runs */
	uint32_t needed;	 /* passes */
	uint32_t passed, failed; /* variations */
	uint32_t first_unjudged;
	bool is_interrupted;
};

/* Return the probability that all failures fall into the broken program's runs and none into @passed others,
 * if both programs are equally broken (Fisher's exact test, one-sided). */
static double p_value(const struct gn_retest_plan *broken, uint32_t passed)
{
	double p = 1;

	for (uint32_t i = 0; i < broken->failed; i++)
		p *= (double)(broken->of - i) / (broken->of + passed - i);
	return p;
}

static uint32_t passes_needed(const struct gn_retest_plan *broken)
{
	uint32_t n = broken->failed ? GN_MAX(broken->of, (uint32_t)PASSES_MIN) : UNMEASURED_RUNS;

	while (broken->failed && p_value(broken, n) > SIGNIFICANCE)
		n++;
	return n;
}

static bool is_measuring(const struct tally *y)
{
	const struct gn_retest_plan *p = &y->t->plan;

	return p->failed < GN_RATE_FAILURES &&
	       (y->outcomes->broken & y->own || (p->time == GN_RETEST_REAL && y->t->recurred));
}

static bool is_decided(const struct tally *y)
{
	if (!y->counted || y->counted == y->n || y->t->runs)
		return y->counted == y->n;
	const uint32_t variations = y->counted - 1;

	if (is_measuring(y))
		return y->t->recurred >= GN_RATE_FAILURES || variations >= MEASURING_RUNS;
	if (y->t->first_failed != GN_NONE)
		return y->failed >= GN_RATE_FAILURES || variations >= y->needed;
	return y->passed >= y->needed || variations - y->passed >= PASSES_MIN + UNJUDGED_PER_PASS * y->passed;
}

static void count_run(struct tally *y, uint32_t i)
{
	const struct gn_trial_outcome *o = &y->outcomes[i];

	if (o->broken) {
		y->t->first_failed = GN_MIN(y->t->first_failed, i);
		y->failed += i > 0;
		y->t->recurred += i && o->broken & y->own;
	} else if ((o->held & y->own) == y->own) {
		y->passed += i > 0;
	} else {
		y->first_unjudged = GN_MIN(y->first_unjudged, i);
	}
	if (i != y->t->first_failed && i != y->first_unjudged)
		gn_tree_remove(y->trials[i].keep);
}

static int on_outcome(void *tally, uint32_t i, const struct gn_trial_outcome *o, struct gn_err *err GN_UNUSED)
{
	struct tally *y = tally;

	y->outcomes[i] = *o;
	y->is_done[i] = true;
	while (!is_decided(y) && y->is_done[y->counted])
		count_run(y, y->counted++);
	return 0;
}

static bool should_continue(void *tally)
{
	struct tally *y = tally;
	const struct gn_status s = { "retesting", y->counted, .left_seconds = -1 };

	y->is_interrupted |= y->t->on_progress(y->t->context, &s) != 0;
	return !y->is_interrupted && !is_decided(y);
}

/* Say why run @i failed or is unjudged. */
static void print_run(const struct tally *y, uint32_t i, FILE *out)
{
	const struct gn_trial_outcome *o = &y->outcomes[i];
	const struct gn_finding f = { (uint32_t)__builtin_ctzll((o->broken & y->own) ?: o->broken ?: y->own & ~o->held),
				      .outcome = *o };

	fprintf(out, i ? "variation %u " : "the finding itself ", i);
	if (o->broken)
		gn_finding_print_claim(y->t->subject, &f, out);
	fputs(o->broken ? "\n" : "is not judged\n", out);
	if (o->status == GN_TRIAL_COMPLETE)
		gn_finding_print_reason(y->t->subject, &f, "  found", out);
	else
		fprintf(out, "  found: %s\n", GN_PRINTABLE(o->reasons, 500));
	if (!access(y->trials[i].keep, F_OK))
		fprintf(out, "  result: %s\n", y->trials[i].keep);
}

static void print_counts(const struct tally *y, FILE *out)
{
	const struct gn_retest_plan *p = &y->t->plan;
	const uint32_t n = y->counted - 1;

	if (y->t->first_failed != GN_NONE)
		print_run(y, y->t->first_failed, out);
	if (y->first_unjudged != GN_NONE)
		print_run(y, y->first_unjudged, out);
	fprintf(out, "this program failed in %u of %u %s", y->failed, n, gn_retest_runs_name(p));
	if (y->failed > y->t->recurred)
		fprintf(out, ", in %u of them only with another property", y->failed - y->t->recurred);
	if (n > y->passed + y->failed)
		fprintf(out, "; %u could not be judged", n - y->passed - y->failed);
	fputc('\n', out);
	if (p->of)
		fprintf(out, "the broken program failed in %u of %u\n", p->failed, p->of);
}

static enum gn_retest_result conclude(const struct tally *y, FILE *out)
{
	const double p = p_value(&y->t->plan, y->passed);

	if (y->t->first_failed != GN_NONE) {
		fputs("retest: FAILED\n", out);
		return GN_RETEST_FAILED;
	}
	if (y->passed >= y->needed && p <= SIGNIFICANCE) {
		fprintf(out, "retest: passed; the probability of such a difference by chance is %.2g %%\n",
			100 * p);
		return GN_RETEST_PASSED;
	}
	fputs("retest: inconclusive; ", out);
	if (y->t->plan.failed)
		fprintf(out, "a pass needs %u judged runs, not %u; %s\n", y->needed, y->passed,
			y->counted == y->n ? "allow more with --runs" : "remove the cause above");
	else
		fputs("the broken program is not known to fail in these runs; retest it first, to measure that\n",
		      out);
	return GN_RETEST_INCONCLUSIVE;
}

static int execute(struct tally *y, FILE *out, struct gn_err *err)
{
	struct gn_retest *t = y->t;
	const struct gn_trial_batch batch = { t->subject,
					      y->trials,
					      y->n,
					      t->dir,
					      t->cores,
					      .context = y,
					      .on_outcome = on_outcome,
					      .should_continue = should_continue };
	const int r = gn_trial_batch_run(&batch, err);

	for (uint32_t i = y->counted; i < y->n; i++)
		gn_trial_remove_files(y->trials[i].keep);
	if (r < 0 || !is_decided(y))
		return r < 0 ? r : gn_fail(err, -EINTR, "the retest was interrupted");
	print_counts(y, out);
	const enum gn_retest_result result = conclude(y, out);

	t->measured = is_measuring(y) && y->counted - 1 > t->plan.of ? y->counted - 1 : 0;
	return (int)result;
}

/* A rate that was measured with another schedule says nothing about this one. */
static struct gn_retest_plan checked_plan(const struct gn_subject *s, const struct gn_trial *finding)
{
	GN_CLEANUP(gn_free_p) char *text = gn_trial_text(s, finding);
	struct gn_retest_plan p = s->retest;

	p.digest = gn_variation_digest(&p, text);
	if (p.of && p.digest != s->retest.digest) {
		gn_log(GN_LOG_WARNING,
		       "the schedule, the duration, the checks or the key \"retest\" have changed since "
		       "the broken program was measured, so that measurement does not count");
		p.failed = p.of = 0;
	}
	return p;
}

int gn_retest_run(struct gn_retest *t, FILE *out, struct gn_err *err)
{
	const struct gn_subject *s = t->subject;
	const uint32_t n = 1 + (t->runs ?: DEFAULT_RUNS_MAX);
	GN_CLEANUP(gn_arena_done) struct gn_arena arena = { 0 };
	GN_CLEANUP(gn_free_p) struct gn_trial *trials = gn_alloc(n, sizeof(*trials));
	GN_CLEANUP(gn_free_p) struct gn_trial_outcome *outcomes = gn_alloc(n, sizeof(*outcomes));
	GN_CLEANUP(gn_free_p) bool *is_done = gn_alloc(n, sizeof(*is_done));
	struct tally y = { t, trials, outcomes, is_done, .n = n, .first_unjudged = GN_NONE };
	uint64_t eventual = 0;

	for (uint32_t p = 0; p < s->n_properties; p++) {
		y.own |= (uint64_t)!strcmp(gn_property_label(s, p), s->retest.property) << p;
		eventual |= (uint64_t)(s->properties[p].is_eventual && p != s->command) << p;
	}
	if (!y.own)
		return gn_fail(
			err, -EINVAL,
			"%s has no property \"%s\"; set retest.property to the title of a check, crash, command, undo or assertion",
			s->topology->name, GN_PRINTABLE(s->retest.property, 200));
	for (uint32_t i = 0; i < n; i++)
		trials[i] = (struct gn_trial){ s->topology->seed,
					       t->duration,
					       "",
					       gn_arena_format(&arena, "%s/%u", t->dir, i),
					       .variation = s->retest.time == GN_RETEST_REAL ? 0 : i,
					       .may_be_slow = eventual & ~y.own };
	t->first_failed = GN_NONE;
	t->plan = checked_plan(s, trials);
	y.needed = passes_needed(&t->plan);
	return execute(&y, out, err);
}
