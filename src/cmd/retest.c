/* SPDX-License-Identifier: MIT */
/* `gossipnet retest`: execute a finding or a failed result as a regression test. */
#include "hunt/retest.h"

#include <fnmatch.h>
#include <libgen.h>
#include <string.h>

#include "cmd/executor.h"
#include "hunt/output.h"
#include "hunt/variation.h"
#include "live/node/container/container.h"
#include "live/uml/virtual_kernel.h"
#include "metrics/derive.h"
#include "replay/archive.h"
#include "replay/failure.h"
#include "report/explain.h"
#include "util/log.h"
#include "util/save.h"

struct finding {
	struct gn_original original; /* of a file, only the topology */
	struct gn_retest_plan plan;
	char *file, *property;
	struct gn_moved_project project;
	bool is_packed; /* the images and bind mounts come from an archive */
};

static void finding_done(struct finding *f)
{
	gn_original_done(&f->original);
	free(f->file);
	free(f->property);
}

/* Open a result as an original if it can be replayed, because its project may have moved. */
static int open_database(const char *name, struct gn_original *ret, struct gn_err *err)
{
	if (!gn_is_archive(name)) {
		const int r =
			gn_result_dir_find(name, &ret->dir, err) ?: gn_result_open(ret->dir, &ret->db, err);

		if (r || !gn_run_meta_is(ret->db, "system_calls_digest", NULL))
			return r;
		gn_original_done(ret);
		*ret = (struct gn_original){ 0 };
	}
	return gn_check_virtual_time_user(err) ?: gn_original_open(name, ret, err);
}

static bool sets_images(const struct gn_options *o)
{
	for (size_t i = 0; i < o->n_sets; i++)
		if (!fnmatch("nodes.*([!=]).@(image|build|volumes)[.=]*", o->sets[i], FNM_EXTMATCH))
			return true;
	return false;
}

/* Unlike a replay, a retest needs the present images and bind mounts, which have the correction. */
static int load_result(const struct gn_options *o, struct finding *f, struct gn_err *err)
{
	struct gn_original *from = &f->original;

	f->file = gn_format("%s/topology.yaml", from->dir);
	f->is_packed = from->view.now.n && *from->view.archive && !sets_images(o);
	const int r = gn_options_load(o, f->file, f->is_packed ? GN_LOAD_TO_REPLAY : GN_LOAD_TO_HUNT,
				      &from->topology, err);

	if (r || !from->view.now.n)
		return r;
	from->run.inputs = &from->view.now;
	f->project = (struct gn_moved_project){ from->view.project, o->save ? gn_view_own_project(&from->view)
									    : from->view.present };
	return gn_first_container(from->topology) && !f->is_packed
		       ? 0
		       : gn_original_prepare(from, "", o->trust, err);
}

/* A result knows its failure and its kind of time, even if no hunt has made it. */
static int open_result(const struct gn_options *o, const char *name, struct finding *f, struct gn_err *err)
{
	struct gn_original *from = &f->original;
	int r = open_database(name, from, err);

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
	r = load_result(o, f, err);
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

/* A program that a first attempt at a correction has broken would overstate the rate. */
static bool has_same_failure(const char *original, const struct gn_retest *t)
{
	GN_CLEANUP(gn_free_p) char *dir = gn_format("%s/%u", t->dir, t->first_failed);
	struct gn_run_failure failure;
	const int r =
		gn_run_failure_read(original, &failure, NULL) ?: gn_run_failure_recurs(&failure, dir, NULL);

	return r == GN_FAILURE_RECURS || r == GN_FAILURE_SIMILAR;
}

/* With --set, the program may be another one than that of the result. */
static void keep_measurement(const struct gn_options *o, const char *result, struct gn_retest *t)
{
	struct gn_err why = { "a retest changes only a result, and only without --set" };

	if (result && !has_same_failure(result, t)) {
		gn_log(GN_LOG_WARNING,
		       "this rate of failure is not stored: the original failed in another way");
		return;
	}
	t->plan.failed = t->recurred;
	t->plan.of = t->measured;
	if (result && !o->n_sets && !gn_retest_plan_store(&t->plan, result, &why) &&
	    !gn_bug_report_save(result, "retest .", &t->plan, &why))
		gn_log(GN_LOG_INFO, "stored this rate of failure in %s, as that of the broken program",
		       result);
	else if (!o->save)
		gn_log(GN_LOG_WARNING, "this rate of failure is not stored: %s; keep it with --save FILE",
		       why.text);
}

/* Return the test as the text of the file @path, whose directory exists. The caller frees it. */
static char *portable_text(const struct finding *f, const struct gn_retest *t, const char *path)
{
	GN_CLEANUP(gn_free_p) char *copy = gn_strdup(path), *dir = realpath(dirname(copy), NULL);
	GN_CLEANUP(gn_free_p) char *key = gn_retest_plan_text(&t->plan);
	GN_CLEANUP(gn_free_p)
	char *rest = gn_trial_text(t->subject,
				   &(struct gn_trial){ t->subject->topology->seed, .duration = t->duration });
	GN_CLEANUP(gn_free_p) char *portable = gn_portable_text(rest, f->project, dir ?: "/");

	return gn_format("# A regression test for gossipnet retest; see gossipnet-hunt(7).\n%s%s", key,
			 portable);
}

/* Without --save, this only warns of paths that lead to another project. */
static int save_test(const struct gn_options *o, const struct finding *f, const struct gn_retest *t,
		     struct gn_err *err)
{
	int r = o->save ? gn_mkdir_above(o->save, &(unsigned){ 0 }, err) : 0;
	GN_CLEANUP(gn_free_p) char *text = portable_text(f, t, o->save ?: ".");

	if (!r && o->save && (r = gn_save_bytes(o->save, text, strlen(text))))
		gn_fail(err, r, "cannot write %s: %s; choose another file with --save", o->save,
			strerror(-r));
	if (!r && o->save && f->is_packed && strstr(text, ".unpacked/"))
		gn_log(GN_LOG_WARNING,
		       "%s needs the unpacked archive; save the test in your own copy of the project, or name your files with --set",
		       o->save);
	return r;
}

static bool is_yaml(const char *name)
{
	return gn_ends_with(name, ".yaml") || gn_ends_with(name, ".yml");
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
	struct gn_display d = { .signals = GN_SIGNALS_NONE, .quiet = o->verbosity < 0 };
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
	t->context = NULL;
	gn_progress_end(&d.progress);
	gn_signals_close(&d.signals);
	if (rmdir(dir))
		gn_result_dir_chown_tree(dir);
	GN_CLEANUP(gn_free_p) char *text = gn_string_finish(&summary);

	fputs(d.quiet && !r ? "" : text, stdout);
	fflush(stdout);
	if (t->measured)
		keep_measurement(o, f->original.dir, t);
	return r < 0 ? r : save_test(o, f, t, err) ?: r;
}

int cmd_retest(const struct gn_options *o, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	GN_CLEANUP(finding_done) struct finding f = { .project = { "", "" } };
	uint64_t runs = 0, cores = GN_MIN(gn_sim_cpu_count(), GN_HUNT_PARALLEL_MAX);

	if (o->save && !is_yaml(o->save))
		return gn_fail(err, -EINVAL, "--save %s: expected a file whose name ends in .yaml", o->save);
	int r = gn_option_count("runs", o->runs, 1, GN_RETEST_RUNS_MAX, &runs, err)
			?: gn_option_count("cores", o->cores, 1, GN_HUNT_PARALLEL_MAX, &cores, err)
			?: (is_yaml(argv[1]) ? open_file : open_result)(o, argv[1], &f, err);
	const bool is_virtual = f.plan.time == GN_RETEST_VIRTUAL;
	const struct gn_subject_options so = { .live = f.plan.time != GN_RETEST_SIMULATED,
					       .kernel = is_virtual ? GN_VIRTUAL_KERNEL : NULL,
					       .shaper = o->shaper,
					       .trust = o->trust,
					       .retest = &f.plan,
					       .original = &f.original.run,
					       .load = { .file = f.file, .is_replay = f.is_packed } };
	struct gn_subject *subject = NULL;

	if (!r && is_virtual && !f.original.view.archive) /* an original has been checked */
		r = gn_check_virtual_time_user(err);
	r = r ?: gn_subject_new(f.original.topology, &so, &subject, err);
	struct gn_retest t = { subject, .runs = (uint32_t)runs, .cores = (uint32_t)cores,
			       .on_progress = gn_display_progress };

	r = r ?: retest(o, &f, &t, err);
	gn_subject_free(subject);
	return r;
}
