/* SPDX-License-Identifier: MIT */
#include "job/runs.h"

#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "job/job.h"
#include "job/outcome_json.h"
#include "plugin/plugin.h"
#include "run/start.h"
#include "sim/simulated_run.h"
#include "topo/load.h"
#include "topo/load_text.h"
#include "util/privileges.h"
#include "util/version.h"

enum { BEYOND_MEMBERS = 0x0f000000, NEXT_TO_NOTHING = 1 << 20 /* bytes */ };

struct runs {
	const struct gn_job_options *o;
	const json_t *head;
	const char *root, *result; /* folders */
	bool live;
	bool unfit; /* it is this machine's fault */
};

/* Each job is a user of its own, who owns nothing but the result. */
static int leave_root(struct runs *j, struct gn_err *err)
{
	const uint32_t number = BEYOND_MEMBERS + (uint32_t)getpid();
	const pid_t parent = getppid();
	int r = 0;

	if (chown(j->result, GN_NODE_UID + number, GN_NODE_UID + number) && errno != EINVAL)
		r = gn_fail(err, -errno, "it cannot give a folder away: %m; start it as an ordinary user");
	r = r ? r : gn_become_nobody(number, err);
	r = r ? r : gn_die_with_parent(parent, err);
	prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
	if (!r && access(j->result, W_OK))
		r = gn_fail(err, -errno, "only root can reach its TMPDIR; name another place there");
	j->unfit = r;
	return r;
}

/* A job that has not announced a plugin was let in without a look at that. */
static int find_built_in(const char *name, const struct gn_protocol **ret, struct gn_err *err)
{
	return strchr(name, '/') ? gn_fail(err, -EINVAL, "the job does not say that it has a plugin")
				 : gn_plugin_find(name, ret, err);
}

/* It was loaded at home: this machine lacks a library, or forbids programs in the folder. */
static bool plugin_is_unloadable;

static int find_plugin(const char *name, const struct gn_protocol **ret, struct gn_err *err)
{
	const int r = gn_plugin_find(name, ret, err);

	plugin_is_unloadable = r && !access(name, F_OK);
	return r;
}

static int load(struct runs *j, const uint64_t *seed, struct gn_topology **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_mistakes_done) struct gn_mistakes mistakes = { 0 };
	const struct gn_load_options o = { .file = "topology.yaml",
					   .root = j->root,
					   .seed = seed,
					   .find_protocol = *gn_text_at(j->head, "plugin") ? find_plugin
											   : find_built_in };
	const char *text = gn_text_at(j->head, "topology");
	const int r = gn_topology_load_text(&o, text, strlen(text), gn_limits_default(), ret, &mistakes);

	j->unfit = plugin_is_unloadable;
	return r ? gn_fail(err, r, "%s", mistakes.n ? mistakes.lines[0] : strerror(-r)) : 0;
}

static int prepare(struct runs *j, const uint64_t *seed, struct gn_topology **ret, struct gn_err *err)
{
	int r = load(j, seed, ret, err);
	bool guest;

	if (r || !j->live)
		return r;
	r = gn_live_prepare(*ret, NULL, &guest, err);
	j->unfit = r;
	return r;
}

static int make_study_run(struct runs *j, const json_t *asked, json_t *answers, struct gn_err *err)
{
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = NULL;
	const uint64_t seed = (uint64_t)gn_integer_at(asked, "seed");
	const gn_time start = gn_now();
	struct gn_study_outcome outcome = { 0 };
	int r = prepare(j, &seed, &t, err);

	if (!r)
		r = j->live ? gn_study_emulate(t, j->result, &outcome, err)
			    : gn_study_simulate(t, &outcome, err);
	if (!r && json_array_append_new(
			  answers, json_pack("{sI sI sI so}", "run", gn_integer_at(asked, "run"), "seed",
					     (json_int_t)t->seed, "took_ns", (json_int_t)(gn_now() - start),
					     "outcome", gn_outcome_to_json(&outcome))))
		r = gn_fail(err, -ENOMEM, "out of memory");
	free(outcome.times);
	return r;
}

static int make_study_runs(struct runs *j, const json_t *asked, struct gn_buffer *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_packing_done)
	struct gn_packing answer = {
		.head = json_pack("{ss ss ss s[]}", "version", gn_exact_version, "worker", j->o->worker,
				  "study", gn_text_at(j->head, "study"), "runs"),
		.max = GN_JOB_MAX,
	};
	int r = 0;

	for (size_t i = 0; !r && i < json_array_size(asked); i++)
		r = make_study_run(j, json_array_get(asked, i), json_object_get(answer.head, "runs"), err);
	return r ? r : gn_packing_close(&answer, ret, err);
}

static bool is_full(const char *folder)
{
	struct statvfs fs;

	return !statvfs(folder, &fs) && fs.f_blocks && fs.f_bavail * fs.f_frsize < NEXT_TO_NOTHING;
}

static int run_live(struct runs *j, struct gn_live_options o, struct gn_err *err)
{
	struct gn_err last_line = { "" };

	j->unfit = !o.trust && gn_live_check_users(o.topology, NULL);
	if (j->unfit)
		return gn_fail(err, -EPERM,
			       "the job names the user of a program; start the worker with --trust");
	o.last_line = &last_line;
	const int r = gn_live_run(&o, err);
	const struct gn_err why = *err;

	return *last_line.text ? gn_fail(err, -EIO, "%s; it wrote: %s", why.text, last_line.text) : r;
}

/* A live run whose commands fail, or that is not to be trusted, has a result all the same. */
static int make_single_run(struct runs *j, struct gn_buffer *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = NULL;
	GN_CLEANUP(gn_free_p) char *database = gn_format("%s/run.db", j->result);
	const struct gn_ending_wanted wanted = { .quiet = true, .no_report = true };
	int r = database ? prepare(j, NULL, &t, err) : gn_fail(err, -ENOMEM, "out of memory");

	if (r)
		return r;
	if (j->live)
		r = run_live(
			j,
			(struct gn_live_options){
				.topology = t, .output = j->result, .wanted = wanted, .trust = j->o->trust },
			err);
	else
		r = gn_simulated_run(
			&(struct gn_simulated_options){
				.topology = t, .output = j->result, .wanted = wanted, .is_apart = true },
			err);
	if (r < 0 || (r > 0 && (!j->live || access(database, F_OK) || is_full(j->result))))
		return r;
	return gn_job_pack_result(j->result, r, r ? err->text : "", ret, err);
}

/* A sentence names files as they are called at home. */
static void leave_out(const char *root, char *text)
{
	while (root && (text = strstr(text, root)))
		memmove(text, text + strlen(root), strlen(text) - strlen(root) + 1);
}

enum gn_job_ending gn_job_make_runs(const struct gn_job_options *o, const struct gn_parcel *job,
				    const char *folder, struct gn_buffer *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *root = gn_format("%s/files", folder);
	GN_CLEANUP(gn_free_p) char *result = gn_format("%s/result", folder);
	struct runs j = { .o = o,
			  .head = job->head,
			  .root = root,
			  .result = result,
			  .live = gn_true_at(job->head, "live") };
	const json_t *asked = json_object_get(job->head, "runs");
	int r = root && result ? gn_folder_make(result, err) : gn_fail(err, -ENOMEM, "out of memory");

	if (!r)
		r = gn_parcel_unpack(job, root, err);
	if (!r && !j.live && geteuid() == 0)
		r = leave_root(&j, err);
	if (!r)
		r = asked ? make_study_runs(&j, asked, ret, err) : make_single_run(&j, ret, err);
	if (!r)
		return GN_JOB_DONE;
	leave_out(root, err->text);
	if (r != -ENOSPC && r != -EDQUOT && !is_full(folder))
		return j.unfit ? GN_JOB_REFUSED : GN_JOB_FAILED;
	gn_fail(err, r, "its disk is full; make room in %.*s, or name another place in TMPDIR",
		(int)(strrchr(folder, '/') - folder), folder);
	return GN_JOB_REFUSED;
}
