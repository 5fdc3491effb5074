/* SPDX-License-Identifier: MIT */
/* `gossipnet retest`: execute a finding or a failed result as a regression test. */
#include "hunt/retest.h"

#include <string.h>

#include "cmd/executor.h"
#include "hunt/output.h"
#include "hunt/variation.h"
#include "live/uml/virtual_kernel.h"
#include "metrics/derive.h"
#include "replay/original.h"
#include "report/explain.h"
#include "util/log.h"

struct finding {
	struct gn_original original; /* of a file, only the topology */
	struct gn_retest_plan plan;
	char *file, *property;
};

static void finding_done(struct finding *f)
{
	gn_original_done(&f->original);
	free(f->file);
	free(f->property);
}

/* A result knows its failure and its kind of time, even if no hunt has made it. */
static int open_result(const struct gn_options *o, const char *name, struct finding *f, struct gn_err *err)
{
	struct gn_original *from = &f->original;
	int r = gn_result_dir_find(name, &from->dir, err) ?: gn_result_open(from->dir, &from->db, err);

	r = r ?: gn_run_derive_missing(from->db, err) ?: gn_explain_choose_finding(from->db, err);
	if (r)
		return r;
	GN_EACH_OPTIONAL_ROW (
		q, from->db,
		"SELECT name FROM finding UNION ALL SELECT value FROM meta WHERE key = 'finding' LIMIT 1",
		GN_NO_ARGS)
		f->property = gn_strdup(gn_db_string(q, 0));
	if (!f->property)
		return gn_fail(
			err, -EINVAL,
			"%s records no failed check, crash or failed command; name a result that has failed",
			name);
	f->file = gn_format("%s/topology.yaml", from->dir);
	r = gn_options_load(o, f->file, GN_LOAD_TO_HUNT, &from->topology, err);
	if (r)
		return r;
	f->plan = from->topology->hunt->retest;
	f->plan.property = f->property;
	f->plan.time = gn_run_meta_is(from->db, "time", "virtual")  ? GN_RETEST_VIRTUAL
		       : gn_run_meta_is(from->db, "backend", "sim") ? GN_RETEST_SIMULATED
								    : GN_RETEST_REAL;
	return 0;
}

static int open_file(const struct gn_options *o, const char *name, struct finding *f, struct gn_err *err)
{
	const int r = gn_options_load(o, name, GN_LOAD_TO_HUNT, &f->original.topology, err);

	if (r)
		return r;
	f->file = gn_strdup(name);
	f->plan = f->original.topology->hunt->retest;
	return f->plan.property
		       ? 0
		       : gn_fail(err, -EINVAL,
				 "%s lacks the key retest.property of a finding; name the directory of a failed result instead",
				 name);
}

/* The default directory is unique, because a CI job may test several findings of one topology at once. */
static int make_directory(const struct gn_options *o, const struct gn_topology *t, char **ret,
			  struct gn_err *err)
{
	*ret = o->output ? gn_strdup(o->output) : gn_format("results/%s/retest-XXXXXX", t->name);
	const int r = o->output ? gn_mkdir_output(*ret, &(bool){ false }, err)
				: gn_mkdir_above(*ret, &(unsigned){ 0 }, err);

	if (!r && !o->output && (!mkdtemp(*ret) || chmod(*ret, 0755)))
		return gn_fail(err, -errno, "cannot create %s: %m; choose another directory with -o", *ret);
	return r;
}

/* With --set, the program may be another one than that of the result. */
static void keep_measurement(const struct gn_options *o, const struct finding *f,
			     const struct gn_retest_plan *plan)
{
	const char *dir = f->original.dir;
	struct gn_err why = { "a retest changes only a result, and only without --set" };

	if (dir && !o->n_sets && !gn_retest_plan_store(plan, dir, &why) &&
	    !gn_bug_report_save(dir, "retest .", plan, &why))
		gn_log(GN_LOG_INFO, "stored this rate of failure in %s, as that of the broken program", dir);
	else
		gn_log(GN_LOG_WARNING, "this rate of failure is not stored: %s; keep it with --save FILE",
		       why.text);
}

static bool sets_key(const struct gn_options *o, const char *key)
{
	for (size_t i = 0; i < o->n_sets; i++)
		if (gn_override_has_key(o->sets[i], key))
			return true;
	return false;
}

static int retest(const struct gn_options *o, const struct finding *f, struct gn_retest *t,
		  struct gn_err *err)
{
	struct gn_hunt_display d = { .signals = GN_SIGNALS_NONE, .quiet = o->verbosity < 0 };
	GN_CLEANUP(gn_free_p) char *dir = NULL;
	struct gn_string summary;
	int r = make_directory(o, t->subject->topology, &dir, err) ?: gn_signals_open(&d.signals, err);

	if (r)
		return r;
	t->duration = t->subject->topology->duration;
	if (f->original.db && !sets_key(o, "duration"))
		t->duration =
			(gn_dur)gn_run_meta_int(f->original.db, "finding_duration_ns", (int64_t)t->duration);
	t->dir = dir;
	t->context = &d;
	gn_progress_init(&d.progress, stderr);
	r = gn_retest_run(t, gn_string_begin(&summary), err);
	gn_progress_end(&d.progress);
	gn_signals_close(&d.signals);
	if (rmdir(dir))
		gn_result_dir_chown_tree(dir);
	GN_CLEANUP(gn_free_p) char *text = gn_string_finish(&summary);

	fputs(d.quiet && !r ? "" : text, stdout);
	fflush(stdout);
	if (t->has_measured)
		keep_measurement(o, f, &t->plan);
	return r;
}

int cmd_retest(const struct gn_options *o, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	GN_CLEANUP(finding_done) struct finding f = { 0 };
	uint64_t runs = 0, cores = GN_MIN(gn_sim_cpu_count(), GN_HUNT_PARALLEL_MAX);
	const bool is_file = gn_ends_with(argv[1], ".yaml") || gn_ends_with(argv[1], ".yml");
	int r = gn_option_count("runs", o->runs, 1, GN_RETEST_RUNS_MAX, &runs, err)
			?: gn_option_count("cores", o->cores, 1, GN_HUNT_PARALLEL_MAX, &cores, err)
			?: (is_file ? open_file : open_result)(o, argv[1], &f, err);
	const bool is_virtual = f.plan.time == GN_RETEST_VIRTUAL;
	const struct gn_subject_options so = { .live = f.plan.time != GN_RETEST_SIMULATED,
					       .kernel = is_virtual ? GN_VIRTUAL_KERNEL : NULL,
					       .shaper = o->shaper,
					       .trust = o->trust,
					       .retest = &f.plan,
					       .load.file = f.file };
	struct gn_subject *subject = NULL;

	if (!r && is_virtual)
		r = gn_check_virtual_time_user(err);
	r = r ?: gn_subject_new(f.original.topology, &so, &subject, err);
	struct gn_retest t = { subject, .runs = (uint32_t)runs, .cores = (uint32_t)cores,
			       .on_progress = gn_hunt_show_progress };

	r = r ?: retest(o, &f, &t, err);
	gn_subject_free(subject);
	return r;
}
