/* SPDX-License-Identifier: MIT */
#include "live/node/command/job.h"

#include <fcntl.h>
#include <glob.h>
#include <signal.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "config/units.h"
#include "live/node/program/supervisor.h"
#include "live/node/sandbox.h"

#define RETRY_DELAY    (50 * GN_MSEC)
#define PROBE_INTERVAL (10 * GN_MSEC)
#define IDLE_TIMEOUT   (2 * GN_SEC) /* stop waiting for a busy command to become idle */

enum { NOT_EXECUTABLE = 126, NOT_FOUND = 127 }; /* POSIX, Shell Command Language, 2.8.2 */

void gn_command_report_send(int socket, const struct gn_command_report *r)
{
	send(socket, r, offsetof(struct gn_command_report, output) + strlen(r->output) + 1, MSG_NOSIGNAL);
}

/* ---- output ---- */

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
	j->found |= gn_command_output_matched(&j->output, j->plan->output);
	j->printed_ready |= gn_command_output_matched(&j->output, j->plan->ready.output);
}

/* Read only the output that is pending now, because the command's children may never stop writing. */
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

/* ---- readiness ---- */

/* A command leads a process group and, unless it has the lowest priority, a session. */
static bool is_busy(const char *stat, pid_t leader)
{
	FILE *f = fopen(stat, "re");
	char line[256], state;
	const char *rest = f && fgets(line, sizeof(line), f) ? strrchr(line, ')') : NULL;
	int group, session;

	gn_fclose_p(&f);
	return rest && sscanf(rest, ") %c %*d %d %d", &state, &group, &session) == 3 &&
	       (group == leader || session == leader) && (state == 'R' || state == 'D');
}

/* Check whether all threads of a command are sleeping, like those of a server that waits on its sockets. */
static bool is_idle(pid_t leader)
{
	glob_t all;
	bool idle = true;

	if (getpgid(leader) != leader || glob("/proc/[0-9]*/task/*/stat", GLOB_NOSORT, NULL, &all))
		return false;
	for (size_t i = 0; idle && i < all.gl_pathc; i++)
		idle = !is_busy(all.gl_pathv[i], leader);
	globfree(&all);
	return idle;
}

static bool shows_ready(const struct gn_command_job *j)
{
	return j->printed_ready || (j->plan->ready.port && gn_program_port_is_open(j->plan->ready.port));
}

static bool is_ready(struct gn_command_job *j)
{
	const bool was_idle = j->was_idle; /* one poll may miss a thread that wakes another */

	if (j->plan->ready.timeout)
		return shows_ready(j);
	j->was_idle = is_idle(j->pid);
	return (was_idle && j->was_idle) || gn_now() > j->report.began + IDLE_TIMEOUT;
}

static void cut(struct gn_command_job *j, enum gn_job_kill_reason why)
{
	if (!j->killed)
		j->killed = why;
	kill(j->pid, SIGKILL); /* the process group may not exist yet */
	kill(-j->pid, SIGKILL);
}

static void on_probe(struct gn_timer *timer)
{
	struct gn_command_job *j = timer->context;

	if (is_ready(j)) {
		j->report.type = GN_REPORT_READY;
		j->report.ready = gn_now();
		gn_command_report_send(j->o->socket, &j->report);
	} else if (j->plan->ready.timeout && gn_now() > j->report.began + j->plan->ready.timeout) {
		cut(j, GN_KILL_NOT_READY);
	} else {
		gn_timer_set(j->loop, timer, gn_now() + PROBE_INTERVAL);
	}
}

/* ---- outcome ---- */

/* Describe how the attempt differs from the expected result. Return: an empty message if it does not. */
static struct gn_err describe_mismatch(const struct gn_command_job *j)
{
	const struct gn_command_plan *c = j->plan;
	const bool succeeded = j->killed ? c->background : !j->report.status;
	struct gn_err why = { "" };
	char text[GN_UNIT_TEXT];
	const bool is_unready = c->ready.timeout && !j->report.ready && !shows_ready(j);
	const char *how = j->killed ? "did not become ready in time" : "exited before it became ready";

	if (is_unready && c->ready.port)
		gn_fail(&why, 0, "the command %s: nothing listens on port %u", how, c->ready.port);
	else if (is_unready)
		gn_fail(&why, 0, "the command %s: its output does not contain \"%s\"", how, c->ready.output);
	else if (c->expected == GN_EXPECTED_OUTPUT && !j->found)
		gn_fail(&why, 0, "the command's output does not contain \"%s\"", c->output);
	else if (c->expected == GN_EXPECTED_FAIL && (succeeded || j->killed == GN_KILL_WITHIN))
		gn_fail(&why, 0, "the command %s, but was expected to fail",
			j->killed ? "was still running" : "succeeded");
	else if (c->expected != GN_EXPECTED_OK || succeeded)
		return why;
	else if (j->killed)
		gn_fail(&why, 0, "the command had not succeeded after %s",
			gn_unit_format(GN_QUANTITY_DURATION,
				       j->killed == GN_KILL_WITHIN ? c->within : c->timeout, text));
	else
		gn_fail(&why, 0, "the command exited with status %d", j->report.status);
	return why;
}

static void finish(struct gn_command_job *j, enum gn_command_outcome outcome, const char *reason)
{
	j->report.type = GN_REPORT_ENDED;
	j->report.ended = gn_now();
	j->report.outcome = outcome;
	gn_fail(&j->report.reason, 0, "%s", reason);
	gn_command_output_text(&j->output, j->report.output);
	gn_command_report_send(j->o->socket, &j->report);
}

static void evaluate(struct gn_command_job *j)
{
	const struct gn_err why = describe_mismatch(j);

	if (j->report.status == NOT_FOUND)
		finish(j, GN_COMMAND_ERROR, "the command was not found");
	else if (j->report.status == NOT_EXECUTABLE)
		finish(j, GN_COMMAND_ERROR, "the command could not be started");
	else if (j->killed == GN_KILL_RUN_ENDED && !j->plan->background)
		finish(j, GN_COMMAND_ERROR, GN_COMMAND_UNFINISHED);
	else if (j->killed == GN_KILL_POWER_OFF && !j->plan->background)
		finish(j, GN_COMMAND_ERROR, "the node lost power before the command finished");
	else if (*why.text && gn_now() + 2 * RETRY_DELAY < j->report.began + j->plan->within)
		gn_timer_set(j->loop, &j->retry, gn_now() + RETRY_DELAY);
	else
		finish(j, *why.text ? GN_COMMAND_FAILED : GN_COMMAND_PASSED, why.text);
}

/* ---- attempts ---- */

static gn_time retry_deadline(const struct gn_command_job *j)
{
	return j->plan->within ? j->report.began + j->plan->within : GN_NEVER;
}

static void on_deadline(struct gn_timer *timer)
{
	struct gn_command_job *j = timer->context;

	cut(j, gn_now() >= retry_deadline(j) ? GN_KILL_WITHIN : GN_KILL_TIMEOUT);
}

/* Start one attempt. Return: its PID, or -errno. */
static pid_t spawn(struct gn_command_job *j)
{
	int ends[2];

	if (pipe2(ends, O_CLOEXEC) < 0)
		return -errno;
	GN_CLEANUP(gn_close_p) int write_end = ends[1];

	j->pipe.fd = ends[0];
	fcntl(j->pipe.fd, F_SETFL, O_NONBLOCK);
	const int r = gn_descriptor_watch(j->loop, &j->pipe, EPOLLIN);

	return r < 0 ? r
		     : gn_sandbox_spawn(j->o->topology, j->o->node, j->plan->argv,
					(int[]){ GN_STDIO_NULL, write_end, write_end }, NULL);
}

static void on_retry(struct gn_timer *timer)
{
	struct gn_command_job *j = timer->context;
	struct gn_err why;

	close_pipe(j);
	j->output.n = j->output.left_out = 0;
	j->killed = GN_KILL_NONE;
	j->report.status = -1;
	j->report.tries++;
	const pid_t pid = spawn(j);

	if (pid < 0) {
		gn_fail(&why, pid, "the command could not be started: %s", strerror(-pid));
		finish(j, GN_COMMAND_ERROR, why.text);
		return;
	}
	const gn_time timeout = j->plan->timeout ? gn_now() + j->plan->timeout : GN_NEVER;

	j->pid = pid;
	gn_timer_set(j->loop, &j->deadline, GN_MIN(timeout, retry_deadline(j)));
	if (j->plan->background)
		gn_timer_set(j->loop, &j->probe, gn_now() + PROBE_INTERVAL);
}

void gn_command_job_start(struct gn_command_job *j, uint32_t command)
{
	j->plan = &j->o->topology->commands[command];
	j->retry = (struct gn_timer){ .on_expire = on_retry, .context = j };
	j->deadline = (struct gn_timer){ .on_expire = on_deadline, .context = j };
	j->probe = (struct gn_timer){ .on_expire = on_probe, .context = j };
	j->pipe = (struct gn_descriptor){ .fd = -1, .on_ready = on_output, .context = j };
	j->report.command = command;
	j->report.began = gn_now();
	j->report.status = -1;
	if (j->killed)
		finish(j, GN_COMMAND_ERROR,
		       "the command could not be started, because the node has no power");
	else
		on_retry(&j->retry);
}

void gn_command_job_reaped(struct gn_command_job *j, int status)
{
	j->pid = 0;
	gn_timer_set(j->loop, &j->deadline, GN_NEVER);
	gn_timer_set(j->loop, &j->probe, GN_NEVER);
	drain(j);
	if (WIFEXITED(status) && j->killed != GN_KILL_RUN_ENDED &&
	    j->killed != GN_KILL_POWER_OFF) /* exited before SIGKILL arrived */
		j->killed = GN_KILL_NONE;
	if (!j->killed)
		j->report.status = gn_exit_status(status);
	evaluate(j);
}

void gn_command_job_stop(struct gn_command_job *j, enum gn_job_kill_reason why)
{
	j->killed = why;
	gn_timer_set(j->loop, &j->retry, GN_NEVER);
	if (!j->pid && !j->report.ended) /* between two attempts */
		evaluate(j);
}
