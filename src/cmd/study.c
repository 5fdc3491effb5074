/* SPDX-License-Identifier: MIT */
/* `gossipnet study`: run a parameter study locally, through a job queue or on an HPC cluster. */
#include <string.h>

#include "cmd/executor.h"
#include "report/report.h"
#include "store/directory.h"
#include "study/analysis/analysis.h"
#include "study/execution/runner.h"
#include "study/plan.h"
#include "topo/load/examples.h"
#include "util/log.h"
#include "util/signals.h"

static int on_progress(void *display, const struct gn_study_progress *p)
{
	const struct gn_status analysing = { .phase = "analyzing" };
	const struct gn_status studying = {
		.phase = "studying",
		.done = p->done,
		.total = p->runs,
		.left_seconds = p->left_seconds,
	};

	return gn_display_progress(display, p->analyzing ? &analysing : &studying);
}

static int load_plan(const char *file, struct gn_study_plan **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = NULL;
	GN_CLEANUP(gn_diag_lines_done) struct gn_diag_lines errors = { 0 };
	int r = gn_example_find(file, GN_STUDIES, &path, err);

	if (r < 0)
		return r;
	r = gn_study_plan_load(&(struct gn_load_options){ .file = path }, ret, &errors);
	if (r == -EINVAL && gn_fail_other_file(path, GN_FILE_STUDY, err))
		return r;
	gn_print_errors(&errors);
	if (r == -EINVAL && err)
		err->text[0] = '\0';
	return r < 0 && r != -EINVAL ? gn_fail(err, r, "%s: %s", file, strerror(-r)) : r;
}

/* Apply the option --runs, whose value is @text or NULL. */
static int extend_plan(struct gn_study_plan *plan, const char *text, struct gn_err *err)
{
	uint64_t runs = plan->n_runs;
	const int r = gn_option_count("runs", text, 1, GN_STUDY_RUNS_MAX, &runs, err);

	return r ? r : gn_study_plan_extend(plan, runs, err);
}

static bool has_live_runs(const struct gn_study_plan *plan)
{
	for (uint32_t i = 0; i < plan->n_series; i++)
		if (plan->series[i].live)
			return true;
	return false;
}

/* Print the outcome of the study. Return: the exit status. */
static int print_outcome(const struct gn_display *s, const struct gn_study_plan *plan, const char *dir,
			 int outcome, uint32_t done)
{
	if (outcome == GN_STUDY_STOPPED && done == plan->n_runs)
		gn_log(GN_LOG_WARNING,
		       "interrupted: all %u runs are done and saved; repeat the command to analyze them",
		       done);
	else if (outcome == GN_STUDY_STOPPED)
		gn_log(GN_LOG_WARNING,
		       "interrupted: %u of %u runs are done and saved; repeat "
		       "the command to resume the study",
		       done, plan->n_runs);
	else if (!s->quiet)
		printf("report: %s/report.html\nresult: %s/report.md\n", dir, dir);
	return outcome == GN_STUDY_STOPPED;
}

int cmd_study(const struct gn_options *o, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_study_plan_free_p) struct gn_study_plan *plan = NULL;
	struct gn_display s = { .signals = GN_SIGNALS_NONE, .quiet = o->verbosity < 0 };
	uint32_t done = 0;
	GN_CLEANUP(gn_executor_choice_done) struct gn_executor_choice choice = { 0 };
	int r = gn_executor_choose(o, argv[1], &s.signals, &choice, err);

	if (r == 0)
		r = load_plan(argv[1], &plan, err);
	if (r == 0)
		r = extend_plan(plan, o->runs, err);
	if (r < 0)
		return r;
	GN_CLEANUP(gn_free_p) char *dir = NULL;

	plan->shaper = o->shaper;
	plan->kernel = o->kernel;
	if ((o->shaper || o->virtual_time) && !has_live_runs(plan))
		return gn_fail(err, -EINVAL, "--%s applies only to live runs, and %s has none",
			       o->shaper ? "shaper" : "virtual-time", argv[1]);
	r = gn_study_directory(plan, o->output, &dir, err);
	if (r == 0)
		r = gn_signals_open(&s.signals, err);
	if (r < 0)
		return r;
	const struct gn_study_options so = { .plan = plan,
					     .dir = dir,
					     .executor = choice.executor,
					     .executor_context = choice.context,
					     .context = &s,
					     .on_progress = on_progress };

	GN_CLEANUP(gn_cleaner_dismiss) struct gn_cleaner guard GN_UNUSED = gn_result_dir_guard(dir, false);

	gn_progress_init(&s.progress, stderr);
	r = gn_study_run(&so, &done, err);
	gn_progress_end(&s.progress);
	gn_signals_close(&s.signals);
	if (r == GN_STUDY_COMPLETE)
		gn_executor_finish(&choice, dir);
	/* Scripts read the paths from standard output, which therefore has nothing else. */
	if (r == GN_STUDY_COMPLETE && !s.quiet) {
		const int e = gn_study_print_conclusions(dir, stderr, err);

		r = e ? e : r;
	}
	gn_result_dir_chown_tree(dir);
	return r < 0 ? r : print_outcome(&s, plan, dir, r, done);
}
