/* SPDX-License-Identifier: MIT */
#include "job/execute.h"

#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <sys/wait.h>

#include "job/place.h"
#include "job/runs.h"
#include "job/turn.h"
#include "util/apart.h"
#include "util/printable.h"
#include "util/privileges.h"
#include "util/save.h"
#include "util/version.h"

#define ASK_EVERY (200 * GN_MSEC)

/* The job's process writes its answer or a sentence, and ends with this plus its enum gn_job_ending. */
enum { FIRST_STATUS = 90 };

static int check_fit(const struct gn_job_options *o, const json_t *head, struct gn_err *err)
{
	const char *version = gn_text_at(head, "version"), *plugin = gn_text_at(head, "plugin");
	struct utsname machine;

	uname(&machine);
	if (strcmp(version, gn_exact_version))
		return gn_fail(
			err, -ENOTSUP,
			"it is gossipnet %s, and the job is of %.40s; install the same version on both machines",
			gn_exact_version, version);
	if (*plugin && strcmp(plugin, machine.machine))
		return gn_fail(
			err, -ENOTSUP,
			"its processor is %s, and the job's protocol is compiled for %.40s; start a worker on such a machine",
			machine.machine, plugin);
	if (*plugin && gn_true_at(head, "live") && geteuid() == 0 && !o->trust)
		return gn_fail(
			err, -EPERM,
			"it would load the job's protocol as root; start it with --trust, or as an ordinary user");
	return 0;
}

static _Noreturn void carry_out(const struct gn_job_options *o, const struct gn_parcel *job,
				const char *folder, int out)
{
	const int nothing = open("/dev/null", O_RDWR);
	struct gn_buffer answer = { 0 };
	struct gn_err why = { "it was interrupted" };
	sigset_t none;

	setsid(); /* Ctrl-C is the parent's matter */
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
		dup2(nothing, fd);
	gn_close_all_but((int[]){ STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO, out }, 4, NULL);
	umask(022);
	const enum gn_job_ending ending = gn_job_make_runs(o, job, folder, &answer, &why);
	const int r = ending == GN_JOB_DONE ? gn_write_all(out, answer.text, answer.n)
					    : gn_write_all(out, why.text, strlen(why.text));

	_exit(r ? 1 : FIRST_STATUS + (int)ending);
}

/* Until the end of @fd. Return: false if patience ran out before. */
static bool read_answer(int fd, const struct gn_patience *patience, struct gn_buffer *ret)
{
	char block[65536];

	while (!patience || gn_go_on_waiting(patience)) {
		if (!gn_wait_for(fd, POLLIN, gn_now() + ASK_EVERY))
			continue;
		const ssize_t n = TEMP_FAILURE_RETRY(read(fd, block, sizeof(block)));

		if (n <= 0 || !gn_buffer_add(ret, block, (size_t)n, GN_ANSWER_MAX))
			return true;
	}
	return false;
}

static enum gn_job_ending ending_of(int status, const struct gn_buffer *said, struct gn_err *err)
{
	const int ending = WIFEXITED(status) ? WEXITSTATUS(status) - FIRST_STATUS : -1;

	if (ending < GN_JOB_DONE || ending > GN_JOB_REFUSED || !said->n) {
		gn_fail_ended(status, err);
		return GN_JOB_FAILED;
	}
	if (ending != GN_JOB_DONE)
		gn_fail(err, -EIO, "%.*s", (int)said->n, said->text);
	return (enum gn_job_ending)ending;
}

static enum gn_job_ending run_apart(const struct gn_job_options *o, const struct gn_parcel *job,
				    const char *folder, struct gn_buffer *ret, struct gn_err *err)
{
	const pid_t parent = getpid();
	int ends[2] = { -1, -1 }, status = 0;
	const pid_t child = pipe2(ends, O_CLOEXEC) ? -1 : fork();

	if (child == 0 && gn_die_with_parent(parent, NULL))
		_exit(1);
	if (child == 0)
		carry_out(o, job, folder, ends[1]);
	gn_close_p(&ends[1]);
	const bool ended = child > 0 && read_answer(ends[0], o->patience, ret);

	gn_close_p(&ends[0]);
	if (child < 0) {
		gn_fail(err, -errno, "it cannot start a process: %m");
		return GN_JOB_REFUSED;
	}
	/* One that is ending keeps its status. */
	kill(child, SIGKILL);
	kill(-child, SIGKILL);
	TEMP_FAILURE_RETRY(waitpid(child, &status, 0));
	return ended ? ending_of(status, ret, err) : GN_JOB_STOPPED;
}

static enum gn_job_ending run(const struct gn_job_options *o, const char *bytes, size_t n,
			      struct gn_buffer *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_parcel_done) struct gn_parcel job = { 0 };
	GN_CLEANUP(gn_close_p) int turn = -1;
	GN_CLEANUP(gn_job_place_leave) struct gn_job_place place = { .lock = -1 };
	int r = n > GN_JOB_MAX ? gn_fail(err, -EFBIG, "the job has %zu MiB, and the limit is %d MiB", n >> 20,
					 GN_JOB_MAX >> 20)
			       : gn_parcel_open(bytes, n, &job, err);

	if (r)
		return GN_JOB_FAILED;
	r = check_fit(o, job.head, err);
	if (!r && !o->at_once)
		r = turn = gn_job_turn(gn_true_at(job.head, "live"), o->patience, err);
	if (r >= 0)
		r = gn_job_place_make(&place, err);
	if (r)
		return r == -ECANCELED ? GN_JOB_STOPPED : GN_JOB_REFUSED;
	return run_apart(o, &job, place.folder, ret, err);
}

enum gn_job_ending gn_job_run(const struct gn_job_options *o, const char *job, size_t n,
			      struct gn_buffer *ret, struct gn_err *err)
{
	struct gn_buffer answer = { 0 };
	struct gn_err why = { "" };
	const enum gn_job_ending ending = run(o, job, n, &answer, &why);

	if (ending == GN_JOB_DONE) {
		*ret = answer;
		return ending;
	}
	gn_buffer_done(&answer);
	gn_make_printable(why.text);
	gn_fail(err, -EIO, "%s", why.text);
	return ending;
}
