/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>

#include "batch/batch.h"
#include "cmd/cmd.h"
#include "queue/queued_study.h"
#include "store/folder.h"
#include "util/signals.h"
#include "topo/examples.h"
#include "topo/load.h"
#include "study/study_plan.h"
#include "study/runner.h"
#include "util/log.h"
#include "view/view.h"

struct study {
	struct gn_signals signals;
	struct gn_progress progress;
	bool quiet;
};

static int on_progress(void *context, const struct gn_study_progress *p)
{
	struct study *s = context;
	const struct gn_status analysing = { .phase = "analysing" };
	const struct gn_status studying = {
		.phase = "studying",
		.done = p->done,
		.total = p->runs,
		.left_seconds = p->left_seconds,
	};

	if (!s->quiet)
		gn_progress_show(&s->progress, p->analysing ? &analysing : &studying, gn_now());
	return gn_signals_read(&s->signals) != GN_SIGNALS_NOTHING;
}

static int load_plan(const char *file, struct gn_study_plan **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = NULL;
	GN_CLEANUP(gn_mistakes_done) struct gn_mistakes mistakes = { 0 };
	int r = gn_example_find(file, GN_STUDIES, &path, err);

	if (r < 0)
		return r;
	r = gn_study_plan_load(&(struct gn_load_options){ .file = path }, ret, &mistakes);
	if (r == -EINVAL && gn_fail_other_file(path, "a study", err))
		return r;
	for (size_t i = 0; i < mistakes.n; i++)
		fprintf(stderr, "%s\n", mistakes.lines[i]);
	if (r == -EINVAL && err)
		err->text[0] = '\0';
	return r < 0 && r != -EINVAL ? gn_fail(err, r, "%s: %s", file, strerror(-r)) : r;
}

static int load_computer(const struct gn_options *o, const char *study, struct gn_computer *c,
			 struct gn_err *err)
{
	GN_CLEANUP(gn_mistakes_done) struct gn_mistakes mistakes = { 0 };

	if (!o->machine)
		return o->machines
			       ? gn_fail(err, -EINVAL, "--machines: choose one of them with --machine NAME")
			       : 0;
	const int r = gn_computer_load(c, o->machine, o->machines, study, &mistakes, err);

	for (size_t i = 0; i < mistakes.n; i++)
		fprintf(stderr, "%s\n", mistakes.lines[i]);
	return r;
}

/* Say how it ended. Return: the exit status. */
static int say_end(const struct study *s, const struct gn_study_plan *plan, const char *folder, int ending,
		   uint32_t done)
{
	if (ending == GN_STUDY_STOPPED && done == plan->n_runs)
		gn_log(GN_LOG_WARNING,
		       "interrupted: all %u runs are done and kept; the same command analyses them", done);
	else if (ending == GN_STUDY_STOPPED)
		gn_log(GN_LOG_WARNING,
		       "interrupted: %u of %u runs are done and kept; the same command goes on from there",
		       done, plan->n_runs);
	else if (!s->quiet)
		printf("report: %s/report.html\nresult: %s/report.md\n", folder, folder);
	return ending == GN_STUDY_STOPPED;
}

int cmd_study(const struct gn_options *o, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_study_plan_free_p) struct gn_study_plan *plan = NULL;
	struct study s = { .signals = GN_SIGNALS_NONE, .quiet = o->verbosity < 0 };
	uint32_t done = 0;
	GN_CLEANUP(gn_broker_free_p) struct gn_broker *broker = NULL;
	GN_CLEANUP(gn_computer_done) struct gn_computer computer = { 0 };
	int r = o->broker.addresses ? gn_broker_new(&o->broker, &broker, err) : 0;

	if (r == 0)
		r = load_computer(o, argv[1], &computer, err);
	if (r == 0)
		r = load_plan(argv[1], &plan, err);
	if (r < 0)
		return r;
	GN_CLEANUP(gn_free_p) char *folder = NULL;

	r = gn_study_folder(plan, o->output, &folder, err);
	if (r == 0)
		r = gn_signals_open(&s.signals, err);
	if (r < 0)
		return r;
	const struct gn_queue_study_options queue = { .broker = broker, .with = o->with };
	const struct gn_batch batch = { .computer = &computer, .with = o->with, .broker = broker };
	struct gn_study_options so = { .plan = plan,
				       .folder = folder,
				       .maker = broker ? gn_queue_study : NULL,
				       .maker_context = &queue,
				       .context = &s,
				       .on_progress = on_progress };

	if (o->machine) {
		so.maker = broker ? gn_batch_workers : gn_batch_study;
		so.maker_context = &batch;
	}
	gn_progress_init(&s.progress, stderr);
	r = gn_study_run(&so, &done, err);
	gn_progress_end(&s.progress);
	gn_signals_close(&s.signals);
	if (o->machine && r == GN_STUDY_COMPLETE)
		gn_batch_tidy(&computer, folder);
	gn_folder_give_all(folder);
	return r < 0 ? r : say_end(&s, plan, folder, r, done);
}
