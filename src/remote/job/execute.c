/* SPDX-License-Identifier: MIT */
#include "remote/job/execute.h"

#include <fcntl.h>
#include <glob.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/utsname.h>
#include <sys/wait.h>

#include "live/node/container/container.h"
#include "live/roles/start.h"
#include "plugin/plugin.h"
#include "remote/job/envelope.h"
#include "remote/job/job.h"
#include "remote/job/machine_lock.h"
#include "remote/job/outcome_json.h"
#include "report/grades.h"
#include "sim/simulated_run.h"
#include "store/tree.h"
#include "topo/load/load.h"
#include "util/printable.h"
#include "util/privileges.h"
#include "util/spawn.h"
#include "util/version.h"

/* ---- the job's process ---- */

enum { JOB_UID_OFFSET = 0x0f000000, MIN_FREE_SPACE = 1 << 20 /* bytes */ };

struct runs {
	const struct gn_job_options *o;
	const json_t *head;
	const char *root, *result; /* directories of the input files and of the result */
	const char *file;	   /* name of the topology; containers may write to its directory */
	int parent;		   /* socket for gn_job_receive_images() */
	bool live;
	const char *shaper;
	struct gn_subject *subject; /* of the trials, if the job belongs to a hunt */
	bool machine_unsuitable;    /* the failure is due to this machine, not to the job */
};

/* Each job runs under its own user ID, which owns only the result directory. */
static int drop_privileges(struct runs *j, struct gn_err *err)
{
	const uint32_t number = JOB_UID_OFFSET + (uint32_t)getpid();
	const struct gn_confinement c = { .user = GN_NODE_USER(number), .parent = getppid() };
	int r = 0;

	if (chown(j->result, GN_NODE_UID + number, GN_NODE_UID + number) && errno != EINVAL)
		r = gn_fail(err, -errno,
			    "cannot change the owner of the job's result directory: %m; "
			    "start the worker as an ordinary user");
	r = r ? r : gn_confine_process(&c, err);
	if (!r && access(j->result, W_OK))
		r = gn_fail(err, -errno,
			    "only root can access the worker's TMPDIR; set TMPDIR to another directory");
	j->machine_unsuitable = r;
	return r;
}

/* A job that declares no plugin has skipped the architecture and trust checks, so it must not load one. */
static int find_built_in(const char *name, const struct gn_protocol **ret, struct gn_err *err)
{
	return strchr(name, '/') ? gn_fail(err, -EINVAL,
					   "the job uses a protocol plugin that its header does "
					   "not declare, so the worker refuses to load the plugin")
				 : gn_plugin_find(name, ret, err);
}

/* The submitter could load the plugin, so this machine lacks a library or has mounted the directory
 * noexec. */
static bool plugin_is_unloadable;

static int find_plugin(const char *name, const struct gn_protocol **ret, struct gn_err *err)
{
	const int r = gn_plugin_find(name, ret, err);

	plugin_is_unloadable = r && !access(name, F_OK);
	return r;
}

static struct gn_load_options load_options(const struct runs *j, const uint64_t *seed)
{
	return (struct gn_load_options){ .file = j->file,
					 .root = j->root,
					 .seed = seed,
					 .live = j->live,
					 .find_protocol = *gn_json_get_str(j->head, "plugin")
								  ? find_plugin
								  : find_built_in };
}

static int load(struct runs *j, const uint64_t *seed, struct gn_topology **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_diag_lines_done) struct gn_diag_lines errors = { 0 };
	const struct gn_load_options o = load_options(j, seed);
	const char *text = gn_json_get_str(j->head, "topology");
	const int r = gn_topology_load_text(&o, text, strlen(text), gn_limits_default(), ret, &errors);

	j->machine_unsuitable = plugin_is_unloadable;
	return r ? gn_fail(err, r, "%s", errors.n ? errors.lines[0] : strerror(-r)) : 0;
}

static int check_trust(struct runs *j, const struct gn_topology *t, struct gn_err *err)
{
	j->machine_unsuitable = !j->o->trust && gn_live_check_trust(t, NULL);
	if (j->machine_unsuitable)
		return gn_fail(
			err, -EPERM,
			"the job's topology sets the user of a program or gives a container access to the machine; "
			"start the worker with --trust to allow this");
	return 0;
}

static bool has_images(const json_t *head)
{
	return gn_json_get_bool(head, "live") && json_object_get(head, "images");
}

/* A second run would load the job's files after a container could replace them with symbolic links. */
static int receive_images(struct runs *j, const struct gn_topology *t, struct gn_err *err)
{
	if (json_array_size(json_object_get(j->head, "runs")) != 1)
		return gn_fail(err, -EBADMSG, "a job with containers must have exactly one run");
	int r = check_trust(j, t, err);

	r = r ? r : gn_job_receive_images(t, j->head, j->parent, err);
	shutdown(j->parent, SHUT_RDWR);
	j->machine_unsuitable = r && r != -EBADMSG;
	return r;
}

static int prepare(struct runs *j, const uint64_t *seed, struct gn_topology **ret, struct gn_err *err)
{
	int r = load(j, seed, ret, err);
	struct gn_environment environment;

	if (r || !j->live)
		return r;
	r = gn_live_prepare(*ret, j->o->kernel, j->shaper, &environment, err);
	j->machine_unsuitable = r;
	return r || !has_images(j->head) ? r : receive_images(j, *ret, err);
}

static bool is_full(const char *directory)
{
	struct statvfs fs;

	return !statvfs(directory, &fs) && fs.f_blocks && fs.f_bavail * fs.f_frsize < MIN_FREE_SPACE;
}

/* Append the @outcome of @request to @answer, which takes ownership of it. The run began at @start. */
static int add_outcome(struct gn_envelope_writer *answer, const json_t *request, uint64_t seed, gn_time start,
		       json_t *outcome, struct gn_err *err)
{
	json_t *item =
		json_pack("{sI sI sI so}", "run", gn_json_get_int(request, "run"), "seed", (json_int_t)seed,
			  "took_ns", (json_int_t)(gn_now() - start), "outcome", outcome);

	return json_array_append_new(json_object_get(answer->head, "runs"), item)
		       ? gn_fail(err, -ENOMEM, "out of memory")
		       : 0;
}

static int prepare_subject(struct runs *j, struct gn_topology **ret, struct gn_err *err)
{
	const struct gn_subject_options o = { .live = j->live,
					      .metric = json_string_value(json_object_get(
						      json_object_get(j->head, "hunt"), "metric")),
					      .kernel = j->o->kernel,
					      .shaper = j->shaper,
					      .trust = j->o->trust,
					      .load = load_options(j, NULL) };
	int r = prepare(j, NULL, ret, err);

	if (!r && j->live)
		r = check_trust(j, *ret, err);
	return r ? r : gn_subject_new(*ret, &o, &j->subject, err);
}

/* The files of containers are not sent back, because a message cannot hold their owners and whiteouts. */
static void remove_container_files(const struct runs *j, const char *result)
{
	GN_CLEANUP(gn_free_p) char *pattern = gn_format("%s/nodes/*/container", result);
	glob_t found;

	if (!has_images(j->head) || glob(pattern, GLOB_NOSORT, NULL, &found))
		return;
	for (size_t i = 0; i < found.gl_pathc; i++)
		gn_tree_remove(found.gl_pathv[i]);
	globfree(&found);
}

static int make_trial(struct runs *j, json_t *request, struct gn_envelope_writer *answer, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *scratch = gn_format("%s/live", j->result);
	GN_CLEANUP(gn_free_p) char *kept = gn_format("%s/kept", j->result);
	const gn_time start = gn_now();
	struct gn_trial_outcome outcome = { 0 };
	struct gn_trial trial;

	if (!gn_trial_from_json(request, kept, &trial))
		return gn_fail(err, -EBADMSG, "the job contains a malformed run");
	int r = gn_trial_run(j->subject, &trial, scratch, &outcome, err);

	if (!r && outcome.status == GN_TRIAL_REFUSED && is_full(j->result))
		r = -ENOSPC;
	if (!r && trial.keep && outcome.status != GN_TRIAL_REFUSED) {
		answer->max = GN_ANSWER_MAX;
		remove_container_files(j, kept);
		r = gn_job_add_result(answer, kept, err);
	}
	gn_job_strip_root(j->root, outcome.reasons);
	return r ? r
		 : add_outcome(answer, request, trial.seed, start, gn_trial_outcome_to_json(&outcome), err);
}

static int make_study_run(struct runs *j, const json_t *request, struct gn_envelope_writer *answer,
			  struct gn_err *err)
{
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = NULL;
	const uint64_t seed = (uint64_t)gn_json_get_int(request, "seed");
	const gn_time start = gn_now();
	GN_CLEANUP(gn_free_p) char *files = gn_format("%s/live", j->result);
	struct gn_study_outcome outcome = { 0 };
	int r = prepare(j, &seed, &t, err);

	if (!r)
		r = j->live ? gn_study_emulate(t, j->o->kernel, j->shaper, files, &outcome, err)
			    : gn_study_simulate(t, &outcome, err);
	if (!r)
		r = add_outcome(answer, request, t->seed, start, gn_outcome_to_json(&outcome), err);
	free(outcome.times);
	return r;
}

static int make_study_runs(struct runs *j, const json_t *request, struct gn_buffer *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_envelope_writer_done)
	struct gn_envelope_writer answer = {
		.head = json_pack("{ss ss ss s[]}", "version", gn_exact_version, "worker", j->o->worker,
				  "study", gn_json_get_str(j->head, "study"), "runs"),
		.max = GN_JOB_MAX,
	};
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = NULL;
	int r = json_object_get(j->head, "hunt") ? prepare_subject(j, &t, err) : 0;

	for (size_t i = 0; !r && i < json_array_size(request); i++)
		r = j->subject ? make_trial(j, json_array_get(request, i), &answer, err)
			       : make_study_run(j, json_array_get(request, i), &answer, err);
	if (j->subject)
		j->subject = gn_subject_free(j->subject);
	return r ? r : gn_envelope_finish(&answer, ret, err);
}

static int run_live(struct runs *j, struct gn_live_options o, struct gn_err *err)
{
	struct gn_err last_line = { "" };

	if (check_trust(j, o.topology, err))
		return -EPERM;
	o.last_line = &last_line;
	const int r = gn_live_run(&o, err);
	const struct gn_err why = *err;

	return *last_line.text ? gn_fail(err, -EIO, "%s; last output: %s", why.text, last_line.text) : r;
}

/* An interrupted simulation evaluates no checks. */
static bool has_grades(const char *directory)
{
	GN_CLEANUP(gn_grades_done) struct gn_grades g = { 0 };

	return !gn_grades_read_directory(directory, &g, NULL) && g.n;
}

/* A run still has a result if one of its checks or commands fails, or if its fidelity verdict is invalid. */
static int make_single_run(struct runs *j, struct gn_buffer *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = NULL;
	GN_CLEANUP(gn_free_p) char *database = gn_format("%s/run.db", j->result);
	const struct gn_result_options wanted = { .quiet = true, .no_report = true };
	int r = prepare(j, NULL, &t, err);

	if (r)
		return r;
	if (j->live)
		r = run_live(j,
			     (struct gn_live_options){ .topology = t,
						       .output = j->result,
						       .kernel = j->o->kernel,
						       .shaper = j->shaper,
						       .wanted = wanted,
						       .trust = j->o->trust },
			     err);
	else
		r = gn_simulated_run(
			&(struct gn_simulated_options){
				.topology = t, .output = j->result, .wanted = wanted, .is_isolated = true },
			err);
	if (r < 0 ||
	    (r > 0 && ((j->live ? access(database, F_OK) : !has_grades(j->result)) || is_full(j->result))))
		return r;
	return gn_job_pack_result(j->result, r, r ? err->text : "", ret, err);
}

/* A study puts its live runs into a subdirectory. */
static void pack_logs(const struct runs *j, bool of_study, struct gn_buffer *ret)
{
	GN_CLEANUP(gn_free_p) char *directory = gn_format("%s%s", j->result, of_study ? "/live" : "");

	remove_container_files(j, directory);
	gn_job_pack_logs(directory, ret);
}

/* The submitter's choice takes precedence over the worker's. */
static const char *shaper_of(const struct gn_job_options *o, const json_t *head)
{
	const char *requested = gn_json_get_str(head, "shaper");

	return *requested && strcmp(requested, "auto") ? requested : o->shaper;
}

/*
 * Unpack the files of @job, received from another machine, into the empty @directory and execute the job's
 * runs. Root privileges are dropped first if the runs are simulations. @ret receives the serialized
 * results to send back, or the logs of a live run that failed.
 */
static enum gn_job_result execute_runs(const struct gn_job_options *o, const struct gn_envelope *job,
				       const char *directory, int parent, struct gn_buffer *ret,
				       struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *root = gn_format("%s/files", directory);
	GN_CLEANUP(gn_free_p) char *file = gn_format("%s/topology.yaml", root);
	GN_CLEANUP(gn_free_p) char *result = gn_format("%s/result", directory);
	struct runs j = { .o = o,
			  .head = job->head,
			  .root = root,
			  .result = result,
			  .file = has_images(job->head) ? file : "topology.yaml",
			  .parent = parent,
			  .shaper = shaper_of(o, job->head),
			  .live = gn_json_get_bool(job->head, "live") };
	const json_t *request = json_object_get(job->head, "runs");
	int r = gn_mkdir_parents(result, err);

	gn_containers_set_use(GN_IMAGES_RECEIVED);
	if (!r)
		r = gn_mkdir_parents(root, err);
	if (!r)
		r = gn_envelope_unpack(job, root, err);
	if (!r && !j.live && geteuid() == 0)
		r = drop_privileges(&j, err);
	if (!r)
		r = request ? make_study_runs(&j, request, ret, err) : make_single_run(&j, ret, err);
	if (!r)
		return GN_JOB_DONE;
	gn_job_strip_root(root, err->text);
	if (j.live)
		pack_logs(&j, request, ret);
	if (r != -ENOSPC && r != -EDQUOT && !is_full(directory))
		return j.machine_unsuitable ? GN_JOB_REFUSED : GN_JOB_FAILED;
	gn_fail(err, r, "the worker's disk is full; free space in %.*s, or set TMPDIR to another directory",
		(int)(strrchr(directory, '/') - directory), directory);
	return GN_JOB_REFUSED;
}

#define CANCEL_POLL_INTERVAL (200 * GN_MSEC)

/* The job's process writes to a pipe either its answer, or a NUL-terminated error message and its logs. Its
 * exit status is this base value plus its enum gn_job_result. */
enum { EXIT_STATUS_BASE = 90 };

static int check_compatible(const struct gn_job_options *o, const json_t *head, struct gn_err *err)
{
	const char *version = gn_json_get_str(head, "version"), *plugin = gn_json_get_str(head, "plugin");
	struct utsname machine;

	uname(&machine);
	if (strcmp(version, gn_exact_version))
		return gn_fail(err, -ENOTSUP,
			       "the worker runs gossipnet %s, but the job needs %.40s; "
			       "install the same version on both machines",
			       gn_exact_version, version);
	if (*plugin && strcmp(plugin, machine.machine))
		return gn_fail(err, -ENOTSUP,
			       "the worker's architecture is %s, but the job's protocol plugin is "
			       "compiled for %.40s; start a worker on that architecture",
			       machine.machine, plugin);
	if (has_images(head) && strcmp(gn_json_get_str(head, "architecture"), machine.machine))
		return gn_fail(err, -ENOTSUP,
			       "the worker's architecture is %s, but the job's images were chosen on %.40s; "
			       "start a worker on that architecture",
			       machine.machine, gn_json_get_str(head, "architecture"));
	if (*plugin && gn_json_get_bool(head, "live") && geteuid() == 0 && !o->trust)
		return gn_fail(err, -EPERM,
			       "the job's protocol plugin would be loaded as root; start the "
			       "worker with --trust or as an ordinary user");
	return 0;
}

static _Noreturn void job_process_main(const struct gn_job_options *o, const struct gn_envelope *job,
				       const char *directory, int parent, int out)
{
	struct gn_buffer answer = { 0 };
	struct gn_err why = { "the job was interrupted" };

	sigprocmask(SIG_SETMASK, GN_SIGSET(0), NULL);
	umask(022);
	const enum gn_job_result ending = execute_runs(o, job, directory, parent, &answer, &why);

	shutdown(parent, SHUT_RDWR);
	const bool lost = (ending != GN_JOB_DONE && gn_write_all(out, why.text, strlen(why.text) + 1)) ||
			  gn_write_all(out, answer.text, answer.n);

	_exit(lost ? 1 : EXIT_STATUS_BASE + (int)ending);
}

/* ---- its parent ---- */

/* Read @fd until end of file. Return: false if the wait was canceled. */
static bool read_answer(int fd, const struct gn_cancel_check *cancel, struct gn_buffer *ret)
{
	char block[65536];

	while (!cancel || gn_keep_waiting(cancel)) {
		if (!gn_wait_for(fd, POLLIN, gn_now() + CANCEL_POLL_INTERVAL))
			continue;
		const ssize_t n = TEMP_FAILURE_RETRY(read(fd, block, sizeof(block)));

		if (n <= 0 || !gn_buffer_add(ret, block, (size_t)n, GN_ANSWER_MAX))
			return true;
	}
	return false;
}

/* Leave only the answer or the logs in @output. */
static enum gn_job_result decode_status(int status, struct gn_buffer *output, struct gn_err *err)
{
	const int ending = WIFEXITED(status) ? WEXITSTATUS(status) - EXIT_STATUS_BASE : -1;

	if (ending < GN_JOB_DONE || ending > GN_JOB_REFUSED || !output->n) {
		gn_fail_wait_status(status, err);
		output->n = 0;
		return GN_JOB_FAILED;
	}
	if (ending != GN_JOB_DONE) {
		const size_t n = GN_MIN(strnlen(output->text, output->n) + 1, output->n);

		gn_fail(err, -EIO, "%.*s", (int)n, output->text);
		output->n -= n;
		memmove(output->text, output->text + n, output->n);
	}
	return (enum gn_job_result)ending;
}

static enum gn_job_result run_in_child(const struct gn_job_options *o, const struct gn_envelope *job,
				       const char *directory, struct gn_buffer *ret, struct gn_err *err)
{
	int ends[2], layers = -1;

	if (pipe2(ends, O_CLOEXEC)) {
		gn_fail(err, -errno, "cannot create a pipe: %m");
		return GN_JOB_REFUSED;
	}
	const struct gn_spawn_options options = { .name = "the job's process",
						  .death_signal = SIGKILL,
						  .new_session = true,
						  .stdio = GN_STDIO_ALL_NULL,
						  .keep = GN_FDS(0, 1, 2, ends[1]),
						  .ret_socket = &layers };
	const pid_t child = gn_spawn(&options, err);

	if (child == 0)
		job_process_main(o, job, directory, layers, ends[1]);
	close(ends[1]);
	const int r = child > 0 && has_images(job->head) && o->layers.read
			      ? gn_job_serve_layers(&o->layers, layers, o->cancel, err)
			      : 0;

	gn_close_p(&layers);
	const bool ended = child > 0 && !r && read_answer(ends[0], o->cancel, ret);

	close(ends[0]);
	if (child < 0)
		return GN_JOB_REFUSED;
	/* A child that is already exiting keeps its exit status despite SIGKILL. */
	kill(child, SIGKILL);
	kill(-child, SIGKILL);
	const int status = gn_reap(child);

	if (r && r != -ECANCELED)
		return GN_JOB_REFUSED;
	return ended ? decode_status(GN_MAX(status, 0), ret, err) : GN_JOB_STOPPED;
}

static enum gn_job_result run(const struct gn_job_options *o, const char *bytes, size_t n,
			      struct gn_buffer *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_envelope_done) struct gn_envelope job = { 0 };
	GN_CLEANUP(gn_close_p) int lock_fd = -1;
	GN_CLEANUP(gn_job_workdir_remove) struct gn_job_workdir workdir = { .lock = -1 };
	int r = n > GN_JOB_MAX ? gn_fail(err, -EFBIG, "the job's size is %zu MiB, above the limit of %d MiB",
					 n >> 20, GN_JOB_MAX >> 20)
			       : gn_envelope_open(bytes, n, &job, err);

	if (r)
		return GN_JOB_FAILED;
	r = check_compatible(o, job.head, err);
	if (!r && !o->skip_lock)
		r = lock_fd = gn_machine_lock(gn_json_get_bool(job.head, "live"), o->cancel, err);
	if (r >= 0)
		r = gn_job_workdir_create(&workdir, err);
	if (r)
		return r == -ECANCELED ? GN_JOB_STOPPED : GN_JOB_REFUSED;
	return run_in_child(o, &job, workdir.directory, ret, err);
}

enum gn_job_result gn_job_run(const struct gn_job_options *o, const char *job, size_t n,
			      struct gn_buffer *ret, struct gn_err *err)
{
	struct gn_buffer answer = { 0 };
	struct gn_err why = { "" };
	const enum gn_job_result ending = run(o, job, n, &answer, &why);

	if (ending == GN_JOB_DONE || ending == GN_JOB_FAILED)
		*ret = answer;
	else
		gn_buffer_done(&answer);
	if (ending == GN_JOB_DONE)
		return ending;
	gn_make_printable(why.text);
	gn_fail(err, -EIO, "%s", why.text);
	return ending;
}
