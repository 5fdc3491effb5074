/* SPDX-License-Identifier: MIT */
#include "remote/batch/site.h"

#include <fnmatch.h>
#include <inttypes.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>

#include "remote/batch/spool.h"
#include "remote/batch/upload.h"
#include "remote/job/dispatch.h"
#include "remote/queue/messages.h"
#include "util/log.h"
#include "util/save.h"
#include "util/version.h"

/* ---- remote commands, with retries while the cluster is unreachable ---- */

#define GRACE_PERIOD (120 * GN_SEC)
#define HANG_TIMEOUT (1500 * GN_MSEC) /* short enough for Ctrl-C to take effect within 3 s */

const char *gn_site_enter(const struct gn_site *s, struct gn_script *script)
{
	const char *installed = s->cluster->installed;

	gn_script_add(script, "cd %s || exit\n", gn_script_word(script, s->directory));
	return gn_script_path(script, installed ? installed : GN_BATCH_PROGRAM);
}

int gn_site_backoff(const struct gn_site *s, gn_time since)
{
	const gn_dur pause = GN_MAX((gn_now() - since) / 4, GN_SEC);

	for (const gn_time until = gn_now() + GN_MIN(pause, s->cluster->poll); gn_now() < until;) {
		if (!gn_keep_waiting(s->machine.cancel))
			return -ECANCELED;
		poll(NULL, 0, 50);
	}
	return 0;
}

/* The study has blocked SIGINT and SIGTERM, and has stopped reading them after the first interrupt. */
static bool is_signal_pending(void)
{
	sigset_t pending;

	sigpending(&pending);
	return sigismember(&pending, SIGINT) || sigismember(&pending, SIGTERM);
}

/* Check whether the user has interrupted the study. Without a cancel callback, a pending SIGINT or SIGTERM
 * counts as an interrupt. */
static bool is_interrupted(struct gn_site *s)
{
	if (!s->interrupted && (s->cancel ? !gn_keep_waiting(s->cancel) : is_signal_pending()))
		s->interrupted = gn_now();
	return s->interrupted;
}

/*
 * Decide whether to retry an operation on the HPC cluster that returned *@r. If the connection failed
 * although the cluster was reachable earlier, sleep with backoff and return true. If the user cancels the
 * sleep, set *@r to -ECANCELED and return false.
 *
 * -EPROTO also counts as an outage: logins may be disabled during maintenance. */
static bool should_retry(struct gn_site *s, int *r, const struct gn_err *err)
{
	if (*r == 0 && s->down_since)
		gn_log(GN_LOG_INFO, "%s is reachable again", s->machine.name);
	if (*r == 0) {
		s->reached = true;
		s->down_since = 0;
	}
	if (!s->reached || (*r != -ENOTCONN && *r != -EPROTO))
		return false;
	if (is_interrupted(s)) {
		*r = -ECANCELED;
		return false;
	}
	if (!s->down_since) {
		gn_log(GN_LOG_WARNING, "%s; trying again", err->text);
		s->down_since = gn_now();
	}
	*r = gn_site_backoff(s, s->down_since);
	return *r == 0;
}

int gn_site_call(struct gn_site *s, struct gn_shell_call *c, const char *failure, struct gn_err *err)
{
	int r;

	do
		r = gn_shell_run_checked(&s->machine, c, failure, err);
	while (should_retry(s, &r, err));
	return r;
}

/* A machine whose logins are slow gets more time, or an interrupt could never cancel its job. */
static bool command_hangs(const struct gn_site *s, gn_time now)
{
	const struct gn_machine *m = &s->machine;

	return m->busy_since &&
	       now - GN_MAX(m->busy_since, s->interrupted) > GN_MAX(HANG_TIMEOUT, 3 * m->login_time);
}

/*
 * The cancel callback for commands on the HPC cluster; @site is a struct gn_site. It returns false once the
 * user has interrupted the study, except in a grace period, which protects operations that should not stop
 * halfway, such as a submission or the cleanup. A grace period lasts two minutes. After an interrupt, it
 * ends as soon as one command hangs or the user interrupts again.
 */
static bool keep_waiting(void *site)
{
	struct gn_site *s = site;
	const bool interrupted = is_interrupted(s);

	if (!s->grace_since)
		return !interrupted;
	const gn_time now = gn_now();

	if (interrupted)
		s->gave_up |=
			command_hangs(s, now) || (now - s->interrupted > HANG_TIMEOUT && is_signal_pending());
	return !s->gave_up && now - s->grace_since < GRACE_PERIOD;
}

/* ---- array jobs; only one is active at a time, unless the reply to a submission was lost ---- */

enum { FAILED_SUBMISSIONS_MAX = 3 };

/* A new job counts as queued until the scheduler reports otherwise. */
static void add_id(struct gn_site *s, const char *id)
{
	for (size_t i = 0; i < GN_SITE_ARRAYS; i++) {
		if (!strcmp(s->ids[i], id))
			return;
	}
	memmove(s->ids + 1, s->ids, sizeof(s->ids) - sizeof(s->ids[0]));
	snprintf(s->ids[0], sizeof(s->ids[0]), "%s", id);
	s->state = GN_SCHEDULED_QUEUED;
}

static int query_states(struct gn_site *s, struct gn_scheduler_job ret[GN_SITE_ARRAYS], struct gn_err *err)
{
	int r;

	for (size_t i = 0; i < GN_SITE_ARRAYS; i++)
		ret[i] = (struct gn_scheduler_job){ .id = s->ids[i] };
	if (!*s->ids[0])
		return 0;
	do {
		r = gn_scheduler_status(&s->machine, ret, GN_SITE_ARRAYS, err);
		/* treat as an outage: a restarted scheduler keeps its jobs */
		r = r == -EREMOTEIO ? -ENOTCONN : r;
	} while (should_retry(s, &r, err));
	if (r < 0)
		return r;
	s->state = ret[0].state;
	for (size_t i = GN_SITE_ARRAYS; i--;) {
		if (gn_scheduler_is_active(ret[i].state))
			s->state = ret[i].state;
	}
	return 0;
}

int gn_site_poll(struct gn_site *s, struct gn_err *err)
{
	const enum gn_scheduler_state before = s->state;
	struct gn_scheduler_job arrays[GN_SITE_ARRAYS];
	const int r = query_states(s, arrays, err);

	if (r == 0 && s->state != before)
		gn_log(s->state == GN_SCHEDULED_HELD ? GN_LOG_WARNING : GN_LOG_DEBUG, "%s: job %s is %s",
		       s->machine.name, s->ids[0], gn_scheduler_state_name(s->state));
	if (r == 0 && *arrays->reason && strcmp(arrays->reason, "None") &&
	    strcmp(arrays->reason, s->logged.reason)) {
		gn_log(GN_LOG_INFO, "%s: job %s is pending; the scheduler's reason: %s", s->machine.name,
		       s->ids[0], arrays->reason);
		s->logged = *arrays;
	}
	return r;
}

static int read_ids(struct gn_site *s, struct gn_err *err)
{
	GN_CLEANUP(gn_shell_call_done) struct gn_shell_call c = { 0 };

	gn_script_add(&c.script, "ids=%s/ids; [ ! -e \"$ids\" ] || tail -n %d \"$ids\"",
		      gn_script_word(&c.script, s->directory), GN_SITE_ARRAYS);
	const int r = gn_site_call(s, &c, "cannot read the IDs of the study's jobs", err);

	for (char *rest = c.output.text; r == 0 && rest && *rest;)
		add_id(s, gn_shell_one_line(strsep(&rest, "\n")));
	return r;
}

/* Find the array jobs that an earlier gossipnet invocation submitted to the HPC cluster: read their IDs
 * from the remote working directory, and query the scheduler for their state. */
static int reattach(struct gn_site *s, struct gn_err *err)
{
	const int r = read_ids(s, err);

	return r < 0 ? r : gn_site_poll(s, err);
}

static int write_logs(const void *buffer, FILE *f, struct gn_err *err GN_UNUSED)
{
	const struct gn_buffer *logs = buffer;

	fwrite(logs->text, 1, logs->n, f);
	return 0;
}

/* Copy the ends of the newest task logs into the study directory, because the remote directory is about to
 * be removed. A failure only causes a warning, so that it does not hide why the study stops. */
static void fetch_task_logs(struct gn_site *s)
{
	GN_CLEANUP(gn_shell_call_done) struct gn_shell_call c = { 0 };
	char path[PATH_MAX];
	struct gn_err why;

	snprintf(path, sizeof(path), "%s/tasks-%s.log", s->study_directory, s->machine.name);
	gn_site_enter(s, &c.script);
	gn_script_add(
		&c.script,
		"ls -t logs | head -n 20 | while read -r log; do\n"
		"	[ ! -s \"logs/$log\" ] || { echo \"==> $log <==\"; tail -c 65536 \"logs/$log\"; }\n"
		"done");
	int r = gn_site_call(s, &c, "cannot read the logs of the tasks", &why);

	if (r == 0 && !c.output.n)
		return;
	r = r < 0 ? r : gn_save(path, write_logs, &c.output, &why);
	if (r < 0)
		gn_log(GN_LOG_WARNING, "%s", why.text);
	else
		gn_log(GN_LOG_INFO, "%s: the logs of the tasks are in %s", s->machine.name, path);
}

/* Test first that the directory is writable, because tasks cannot log an error on a full disk. */
static int fail_no_progress(struct gn_site *s, struct gn_err *err)
{
	GN_CLEANUP(gn_shell_call_done) struct gn_shell_call c = { 0 };

	gn_site_enter(s, &c.script);
	gn_script_add(&c.script,
		      "head -c 100000 /dev/urandom >probe || exit\n"
		      "ls -t logs | while read -r log; do tail -n 1 \"logs/$log\"; done | head -n 1");
	const int r = gn_site_call(s, &c, "cannot write to the remote directory", err);

	if (r < 0)
		return r;
	fetch_task_logs(s);
	const char *log_line = gn_shell_one_line(c.output.text);

	return gn_fail(err, -EIO, "%s: %d consecutive array jobs made no progress; the last one is %s: %s",
		       s->machine.name, FAILED_SUBMISSIONS_MAX, gn_scheduler_state_name(s->state),
		       *log_line ? log_line
				 : "the job wrote no log; check that the compute nodes "
				   "can access the remote directory");
}

/* Reduce *@tasks to the size that the scheduler allows for an array job, which is 0 if it allows none. */
static int limit_tasks(struct gn_site *s, uint32_t *tasks, struct gn_err *err)
{
	uint32_t limit;
	int r;

	do
		r = gn_scheduler_array_limit(&s->machine, &limit, err);
	while (should_retry(s, &r, err));
	if (r < 0)
		return r;
	if (*tasks > GN_MAX(limit, 1u) && !s->tasks_reduced) {
		gn_log(GN_LOG_WARNING,
		       "%s: the scheduler limits the size of array jobs, so the number of tasks is %u instead of %u",
		       s->machine.name, GN_MAX(limit, 1u), *tasks);
		s->tasks_reduced = true;
	}
	*tasks = GN_MIN(*tasks, limit);
	return 0;
}

int gn_site_submit(struct gn_site *s, uint32_t jobs, bool live, struct gn_err *err)
{
	char logs[PATH_MAX + 8], id[GN_SCHEDULER_ID];
	struct gn_scheduler_request q = {
		.directory = logs,
		.executable = "../task",
		.id_file = "../ids",
		.name = "gossipnet",
		.tasks = GN_MIN(s->tasks, jobs),
		.exclusive = live,
	};
	int r = s->failed_submissions == FAILED_SUBMISSIONS_MAX ? fail_no_progress(s, err)
								: limit_tasks(s, &q.tasks, err);

	if (r < 0)
		return r;
	snprintf(logs, sizeof(logs), "%s/logs", s->directory);
	s->grace_since = s->submitted = gn_now();
	r = gn_scheduler_submit(&s->machine, &q, id, err);
	s->grace_since = 0;
	if (r == -EREMOTEIO && *s->ids[0] &&
	    gn_scheduler_status(&s->machine, &(struct gn_scheduler_job){ .id = s->ids[0] }, 1, NULL))
		r = -ENOTCONN; /* not a rejection: the scheduler is not responding at all */
	if (should_retry(s, &r, err) || r == -ECANCELED)
		return s->interrupted ? -ECANCELED : reattach(s, err);
	if (r < 0)
		return r;
	gn_log(GN_LOG_INFO, "%s: submitted job %s with %u task%s", s->machine.name, id, GN_MAX(q.tasks, 1u),
	       q.tasks <= 1 ? "" : "s");
	add_id(s, id);
	s->state = GN_SCHEDULED_QUEUED; /* a scheduler that has lost its state reuses IDs */
	s->failed_submissions++;
	return 0;
}

void gn_site_cancel_newest(struct gn_site *s)
{
	if (gn_scheduler_is_active(s->state) && s->state != GN_SCHEDULED_ENDING &&
	    gn_scheduler_cancel(&s->machine, s->ids[0], NULL) == 0)
		s->state = GN_SCHEDULED_ENDING;
}

/* Cancel all array jobs of the study and wait until they have ended.
 *
 * Canceling a job that has just ended fails, so only the job's state decides when to stop. */
static int cancel_arrays(struct gn_site *s, struct gn_err *err)
{
	const gn_time since = gn_now();
	struct gn_scheduler_job arrays[GN_SITE_ARRAYS];
	int r = read_ids(s, err);

	if (r == 0 && is_interrupted(s)) /* the query may hang */
		gn_site_cancel_newest(s);
	while (r == 0 && (r = query_states(s, arrays, err)) == 0 && gn_scheduler_is_active(s->state)) {
		for (size_t i = 0; i < GN_SITE_ARRAYS; i++) {
			if (gn_scheduler_is_active(arrays[i].state) && arrays[i].state != GN_SCHEDULED_ENDING)
				gn_scheduler_cancel(&s->machine, arrays[i].id, NULL);
		}
		r = gn_site_backoff(s, since);
	}
	return r;
}

/* ---- the study's working directory ---- */

enum { SCHEDULED_TASKS = 16 };

/* The lines that probe_machine() reads from the machine. */
enum { HAS_DIRECTORY, ARCHITECTURE, CPUS, PARENT, FACTS };

/* Validate the state file strictly: the directory that it names will later be removed recursively. */
void gn_site_init(struct gn_site *s, const struct gn_hpc_cluster *c, const char *study_directory,
		  const struct gn_cancel_check *cancel)
{
	*s = (struct gn_site){ .cluster = c,
			       .machine = c->machine,
			       .cancel = cancel,
			       .keep_waiting = { keep_waiting, s },
			       .study_directory = study_directory,
			       .submitted = gn_now() };
	s->machine.cancel = &s->keep_waiting;
	s->machine.directory = s->directory;
	snprintf(s->state_file, sizeof(s->state_file), "%s/machine-%s", study_directory, c->machine.name);
	FILE *f = fopen(s->state_file, "re");
	unsigned scheduler;
	uint64_t local_inode;
	struct stat st;

	s->local_inode = stat(study_directory, &st) ? 0 : st.st_ino;
	if (!f ||
	    fscanf(f, "%" SCNx64 " %" SCNu64 " %u %4095[^\n]", &s->study_hash, &local_inode, &scheduler,
		   s->directory) != 4 ||
	    local_inode != s->local_inode || scheduler > GN_SCHEDULER_PBS || *s->directory != '/' ||
	    fnmatch("gossipnet-*.????????????????", basename(s->directory), 0))
		*s->directory = '\0';
	else
		s->machine.scheduler = (enum gn_scheduler_kind)scheduler;
	gn_fclose_p(&f);
}

static int write_state_file(const void *site, FILE *f, struct gn_err *err GN_UNUSED)
{
	const struct gn_site *s = site;

	fprintf(f, "%016" PRIx64 " %" PRIu64 " %u %s\n", s->study_hash, s->local_inode, s->machine.scheduler,
		s->directory);
	return 0;
}

/* The strings in @ret point into the output of @c. */
static int probe_machine(struct gn_site *s, struct gn_shell_call *c, char *ret[FACTS], struct gn_err *err)
{
	const char *given = s->cluster->machine.directory,
		   *parent = gn_script_path(&c->script, given ? given : "~");

	gn_script_add(
		&c->script,
		"echo \"$(ls -d %s 2>/dev/null)\"; uname -m; OMP_NUM_THREADS= nproc 2>/dev/null || echo 1\n"
		"cd; mkdir -p %s && cd %s && pwd",
		gn_script_word(&c->script, s->directory), parent, parent);
	const int r = gn_site_call(s, c, "cannot create the remote directory", err);
	char *rest = c->output.text;

	if (r < 0)
		return r;
	for (int i = 0; i < FACTS; i++)
		ret[i] = strsep(&rest, "\n");
	if (!rest || *rest || *ret[PARENT] != '/' || strlen(ret[PARENT]) > PATH_MAX / 2)
		return gn_fail(err, -EINVAL,
			       "%s: the path of the remote directory is too long or contains a newline",
			       s->machine.name);
	return 0;
}

/* On NFS, files that a task had open linger for a moment, so the removal is retried. */
static int clean_up(struct gn_site *s, struct gn_err *err)
{
	GN_CLEANUP(gn_shell_call_done) struct gn_shell_call c = { 0 };
	const char *directory = gn_script_word(&c.script, s->directory);
	int r = cancel_arrays(s, err);

	if (r < 0 || s->keep)
		return r;
	gn_script_add(&c.script, "rm -rf %s 2>/dev/null || { sleep 3; rm -rf %s; }", directory, directory);
	r = gn_site_call(s, &c, "cannot remove the remote directory", err);
	if (r < 0)
		return r;
	unlink(s->state_file);
	*s->directory = '\0';
	memset(s->ids, 0, sizeof(s->ids));
	return 0;
}

static int start_fresh(struct gn_site *s, const char *parent, const char *study, struct gn_err *err)
{
	const int r = *s->directory ? clean_up(s, err) : 0;

	if (r < 0)
		return r;
	snprintf(s->directory, sizeof(s->directory), "%s/gossipnet-%s.%s", parent, study,
		 gn_random_id().text);
	return gn_save(s->state_file, write_state_file, s, err);
}

static int resume(struct gn_site *s, struct gn_err *err)
{
	const int r = reattach(s, err);

	if (r == 0 && *s->ids[0])
		gn_log(GN_LOG_INFO, "%s: reattached to job %s", s->machine.name, s->ids[0]);
	return r;
}

/* The files in the spool directory are named after the numbers of runs, which every batch uses anew. */
static int empty_spool(struct gn_site *s, struct gn_err *err)
{
	GN_CLEANUP(gn_shell_call_done) struct gn_shell_call c = { 0 };
	const int r = cancel_arrays(s, err);

	memset(s->ids, 0, sizeof(s->ids));
	gn_site_enter(s, &c.script);
	gn_script_add(&c.script, "rm -rf ids " GN_SPOOL_DIRECTORIES " && mkdir -m 700 " GN_SPOOL_DIRECTORIES);
	return r < 0 ? r : gn_site_call(s, &c, "cannot empty the remote directory", err);
}

static int unpark(struct gn_site *s, bool has_broker, struct gn_err *err)
{
	const int r = has_broker ? reattach(s, err) : empty_spool(s, err);

	return r < 0 ? r : gn_save(s->state_file, write_state_file, s, err);
}

int gn_site_open(struct gn_site *s, const struct gn_batch *b, const struct gn_study_work *w,
		 const struct gn_broker_login *login, struct gn_err *err)
{
	GN_CLEANUP(gn_shell_call_done) struct gn_shell_call c = { 0 };
	const uint64_t study_hash = gn_hash_bytes(gn_dispatch_study_hash(w->plan, login != NULL),
						  gn_exact_version, strlen(gn_exact_version));
	GN_CLEANUP(gn_free_p) char *parked = gn_steal_ptr(b->parked);
	char *facts[FACTS];
	int r = 0;

	if (s->machine.scheduler != s->cluster->machine.scheduler)
		r = gn_fail(err, -EINVAL,
			    "%s: this study still has a job that was submitted with \"scheduler: "
			    "%s\"; restore that setting, or cancel the job and remove %s",
			    s->machine.name, gn_scheduler_names[s->machine.scheduler], s->state_file);
	r = r < 0 ? r : probe_machine(s, &c, facts, err);
	if (r < 0) {
		*s->directory = '\0'; /* leave the remote directory and its job untouched */
		return r;
	}
	const bool found = *facts[HAS_DIRECTORY] && s->study_hash == study_hash;
	const uint32_t cpus = (uint32_t)strtoul(facts[CPUS], NULL, 10);

	s->tasks = s->cluster->tasks;
	if (!s->tasks)
		s->tasks = s->machine.scheduler == GN_SCHEDULER_NONE ? GN_MAX(cpus, 1) : SCHEDULED_TASKS;
	s->study_hash = study_hash;
	s->keep = found && !login;
	if (parked && *facts[HAS_DIRECTORY])
		return unpark(s, login, err);
	r = found ? resume(s, err) : start_fresh(s, facts[PARENT], w->plan->name, err);
	if (r < 0)
		return r;
	return gn_site_install(s, gn_shell_one_line(facts[ARCHITECTURE]), w->order.n_simulated < w->order.n,
			       login, err);
}

/* Cancel the study's array jobs on the HPC cluster and remove its working directory there, in a grace
 * period; see keep_waiting(). Anything that cannot be cleaned up is logged. */
static void close_site(struct gn_site *s)
{
	struct gn_err why;

	s->grace_since = gn_now();
	if (*s->directory && (s->gave_up || clean_up(s, &why) < 0))
		gn_log(GN_LOG_WARNING,
		       "%s: %scannot clean up %s, and its job may still be running; "
		       "run the same command again to reattach",
		       s->machine.name, s->gave_up ? "stopped waiting for the machine; " : "", s->directory);
	else if (*s->directory)
		gn_log(GN_LOG_INFO,
		       "%s: kept the remote directory %s; run the same command again to fetch its results",
		       s->machine.name, s->directory);
	s->grace_since = 0;
}

/* The hash is cleared, so that even an identical batch of a later invocation does not read the old answers.
 */
void gn_site_leave(struct gn_site *s, const struct gn_batch *b, const struct gn_study_work *w)
{
	if (w->batch && w->done == w->plan->n_runs && *s->directory && !s->gave_up) {
		s->study_hash = 0;
		if (!gn_save(s->state_file, write_state_file, s, NULL))
			*b->parked = gn_strdup(w->dir);
	}
	if (!*b->parked)
		close_site(s);
}

void gn_batch_clean_up(const struct gn_hpc_cluster *c, const char *study_directory)
{
	struct gn_site s;

	gn_site_init(&s, c, study_directory, NULL);
	close_site(&s);
}
