/* SPDX-License-Identifier: MIT */
#include "node/command_job.h"

#include <fcntl.h>
#include <glob.h>
#include <signal.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "config/units.h"
#include "node/program_keeper.h"
#include "node/surroundings.h"

#define AGAIN_AFTER (50 * GN_MSEC)
#define PROBE_EVERY (10 * GN_MSEC)
#define IDLE_BY	    (2 * GN_SEC) /* one that computes for so long is not about to listen */

enum { NOT_EXECUTABLE = 126, NOT_FOUND = 127, SIGNALLED = 128 }; /* POSIX, Shell Command Language, 2.8.2 */

void gn_command_report_send(int socket, const struct gn_command_report *r)
{
	send(socket, r, offsetof(struct gn_command_report, output) + strlen(r->output) + 1, MSG_NOSIGNAL);
}

/* ---- what it writes ---- */

static void close_pipe(struct gn_command_job *j)
{
	gn_descriptor_watch(j->loop, &j->pipe, 0);
	gn_close_p(&j->pipe.fd);
	j->pipe.fd = -1;
}

static void on_output(struct gn_descriptor *d)
{
	struct gn_command_job *j = d->context;

	if (gn_command_output_read(&j->output, d->fd) == 0)
		close_pipe(j);
	j->found |= gn_command_output_brought(&j->output, j->plan->output);
	j->said_ready |= gn_command_output_brought(&j->output, j->plan->ready.output);
}

/* What is there now, and no more: its children may write for ever. */
static void drain(struct gn_command_job *j)
{
	int left = 0;

	if (j->pipe.fd >= 0)
		ioctl(j->pipe.fd, FIONREAD, &left);
	while (left > 0) {
		on_output(&j->pipe);
		left = j->output.fresh ? left - (int)j->output.fresh : 0;
	}
}

/* ---- ready ---- */

static bool is_busy(const char *stat, pid_t session)
{
	FILE *f = fopen(stat, "re");
	char line[256], state;
	const char *rest = f && fgets(line, sizeof(line), f) ? strrchr(line, ')') : NULL;
	int its;

	if (f)
		fclose(f);
	return rest && sscanf(rest, ") %c %*d %*d %d", &state, &its) == 2 && its == session &&
	       (state == 'R' || state == 'D');
}

/* Do all of its threads wait, as those of a server that has its sockets? */
static bool is_idle(pid_t session)
{
	glob_t all;
	bool idle = true;

	if (getsid(session) != session || glob("/proc/[0-9]*/task/*/stat", GLOB_NOSORT, NULL, &all))
		return false;
	for (size_t i = 0; idle && i < all.gl_pathc; i++)
		idle = !is_busy(all.gl_pathv[i], session);
	globfree(&all);
	return idle;
}

static bool shows_ready(const struct gn_command_job *j)
{
	return j->said_ready || (j->plan->ready.port && gn_program_port_is_open(j->plan->ready.port));
}

static bool is_ready(struct gn_command_job *j)
{
	const bool was_idle = j->was_idle; /* one look may miss a thread that wakes another */

	if (j->plan->ready.timeout)
		return shows_ready(j);
	j->was_idle = is_idle(j->pid);
	return (was_idle && j->was_idle) || gn_now() > j->report.began + IDLE_BY;
}

static void cut(struct gn_command_job *j, enum gn_job_cut why)
{
	if (!j->cut)
		j->cut = why;
	kill(j->pid, SIGKILL); /* it may not have its group yet */
	kill(-j->pid, SIGKILL);
}

static void on_probe(struct gn_timer *timer)
{
	struct gn_command_job *j = timer->context;

	if (is_ready(j)) {
		j->report.what = GN_REPORT_READY;
		j->report.ready = gn_now();
		gn_command_report_send(j->o->socket, &j->report);
	} else if (j->plan->ready.timeout && gn_now() > j->report.began + j->plan->ready.timeout) {
		cut(j, GN_CUT_UNREADY);
	} else {
		gn_timer_set(j->loop, timer, gn_now() + PROBE_EVERY);
	}
}

/* ---- is it as expected? ---- */

/* Return: "" if it is. */
static struct gn_err disappointment(const struct gn_command_job *j)
{
	const struct gn_command_plan *c = j->plan;
	const bool succeeded = j->cut ? c->background : !j->report.status;
	struct gn_err why = { "" };
	char text[GN_UNIT_TEXT];

	if (c->ready.timeout && !j->report.ready && !shows_ready(j))
		gn_fail(&why, 0, j->cut ? "it was not ready in time" : "it ended before it was ready");
	else if (c->wanted == GN_WANTED_OUTPUT && !j->found)
		gn_fail(&why, 0, "its output does not have \"%s\"", c->output);
	else if (c->wanted == GN_WANTED_FAIL && (succeeded || j->cut == GN_CUT_WITHIN))
		gn_fail(&why, 0, "it %s, and was expected to fail", j->cut ? "still ran" : "succeeded");
	else if (c->wanted != GN_WANTED_OK || succeeded)
		return why;
	else if (j->cut)
		gn_fail(&why, 0, "it had not succeeded after %s",
			gn_unit_format(GN_QUANTITY_DURATION, j->cut == GN_CUT_WITHIN ? c->within : c->timeout,
				       text));
	else
		gn_fail(&why, 0, "it ended with status %d", j->report.status);
	return why;
}

static void finish(struct gn_command_job *j, enum gn_command_outcome outcome, const char *reason)
{
	j->report.what = GN_REPORT_ENDED;
	j->report.ended = gn_now();
	j->report.outcome = outcome;
	gn_fail(&j->report.reason, 0, "%s", reason);
	gn_command_output_text(&j->output, j->report.output);
	gn_command_report_send(j->o->socket, &j->report);
}

static void judge(struct gn_command_job *j)
{
	const struct gn_err why = disappointment(j);

	if (j->report.status == NOT_FOUND)
		finish(j, GN_COMMAND_ERROR, "it was not found");
	else if (j->report.status == NOT_EXECUTABLE)
		finish(j, GN_COMMAND_ERROR, "it could not be started");
	else if (j->cut == GN_CUT_RUN && !j->plan->background)
		finish(j, GN_COMMAND_ERROR, GN_COMMAND_UNFINISHED);
	else if (*why.text && gn_now() + 2 * AGAIN_AFTER < j->report.began + j->plan->within)
		gn_timer_set(j->loop, &j->again, gn_now() + AGAIN_AFTER);
	else
		finish(j, *why.text ? GN_COMMAND_FAILED : GN_COMMAND_PASSED, why.text);
}

/* ---- tries ---- */

static gn_time end_of_tries(const struct gn_command_job *j)
{
	return j->plan->within ? j->report.began + j->plan->within : GN_NEVER;
}

static void on_deadline(struct gn_timer *timer)
{
	struct gn_command_job *j = timer->context;

	cut(j, gn_now() >= end_of_tries(j) ? GN_CUT_WITHIN : GN_CUT_TIMEOUT);
}

/* Return: its process, or -errno. */
static pid_t spawn(struct gn_command_job *j)
{
	int ends[2];

	if (pipe2(ends, O_CLOEXEC) < 0)
		return -errno;
	GN_CLEANUP(gn_close_p) int its = ends[1];

	j->pipe.fd = ends[0];
	fcntl(j->pipe.fd, F_SETFL, O_NONBLOCK);
	const int r = gn_descriptor_watch(j->loop, &j->pipe, EPOLLIN);

	if (r < 0)
		return r;
	const pid_t pid = fork();

	if (pid == 0)
		gn_surroundings_exec(j->o->topology, j->o->node, j->plan->words, (int[]){ -1, its, its },
				     NULL);
	return pid < 0 ? -errno : pid;
}

static void on_again(struct gn_timer *timer)
{
	struct gn_command_job *j = timer->context;
	struct gn_err why;

	close_pipe(j);
	j->output.n = j->output.left_out = 0;
	j->cut = GN_CUT_NOT;
	j->report.status = -1;
	j->report.tries++;
	const pid_t pid = spawn(j);

	if (pid < 0) {
		gn_fail(&why, pid, "it could not be started: %s", strerror(-pid));
		finish(j, GN_COMMAND_ERROR, why.text);
		return;
	}
	const gn_time timeout = j->plan->timeout ? gn_now() + j->plan->timeout : GN_NEVER;

	j->pid = pid;
	gn_timer_set(j->loop, &j->deadline, GN_MIN(timeout, end_of_tries(j)));
	if (j->plan->background)
		gn_timer_set(j->loop, &j->probe, gn_now() + PROBE_EVERY);
}

void gn_command_job_start(struct gn_command_job *j, uint32_t command)
{
	j->plan = &j->o->topology->commands[command];
	j->again = (struct gn_timer){ .on_time = on_again, .context = j };
	j->deadline = (struct gn_timer){ .on_time = on_deadline, .context = j };
	j->probe = (struct gn_timer){ .on_time = on_probe, .context = j };
	j->pipe = (struct gn_descriptor){ .fd = -1, .on_ready = on_output, .context = j };
	j->report.command = command;
	j->report.began = gn_now();
	on_again(&j->again);
}

void gn_command_job_reaped(struct gn_command_job *j, int status)
{
	j->pid = 0;
	gn_timer_set(j->loop, &j->deadline, GN_NEVER);
	gn_timer_set(j->loop, &j->probe, GN_NEVER);
	drain(j);
	if (WIFEXITED(status) && j->cut != GN_CUT_RUN) /* before SIGKILL came */
		j->cut = GN_CUT_NOT;
	if (!j->cut)
		j->report.status = WIFEXITED(status) ? WEXITSTATUS(status) : SIGNALLED + WTERMSIG(status);
	judge(j);
}

void gn_command_job_stop(struct gn_command_job *j)
{
	j->cut = GN_CUT_RUN;
	gn_timer_set(j->loop, &j->again, GN_NEVER);
	if (!j->pid && !j->report.ended) /* between two tries */
		judge(j);
}
