/* SPDX-License-Identifier: MIT */
#include "live/node/command/job.h"

#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include "config/units.h"
#include "live/node/command/hosting.h"
#include "live/node/sandbox/sandbox.h"
#include "util/fd_passing.h"
#include "util/proc.h"

#define RETRY_DELAY    (50 * GN_MSEC)
#define PROBE_INTERVAL (10 * GN_MSEC)
#define IDLE_TIMEOUT   (2 * GN_SEC) /* stop waiting for a busy command to become idle */

void gn_command_report_send(int socket, const struct gn_command_report *r)
{
	send(socket, r, offsetof(struct gn_command_report, output) + strlen(r->output) + 1, MSG_NOSIGNAL);
}

/* ---- output ---- */

static void close_descriptor(struct gn_command_job *j, struct gn_descriptor *d)
{
	gn_descriptor_watch(j->loop, d, 0);
	gn_close_p(&d->fd);
	d->fd = -1;
}

static void on_output(struct gn_descriptor *d)
{
	struct gn_command_job *j = d->context;

	if (gn_command_output_read(&j->output, d->fd) == 0)
		close_descriptor(j, &j->pipe);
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

/* Check whether all threads of a command are sleeping, like those of a server that waits on its sockets. A
 * command leads a process group and, unless the nodes share one, a session. */
static bool is_idle(pid_t leader)
{
	struct gn_proc_stat st;

	if (!leader || getpgid(leader) != leader)
		return false;
	GN_EACH_PID (process, "/proc")
		GN_EACH_PID (thread, "/proc/%d/task", (int)process.pid)
			if (gn_proc_stat(thread.pid, &st) && (st.group == leader || st.session == leader) &&
			    (st.state == 'R' || st.state == 'D'))
				return false;
	return true;
}

static bool shows_ready(const struct gn_command_job *j)
{
	return j->printed_ready || (j->plan->ready.port && gn_port_is_open(j->plan->ready.port));
}

static bool is_ready(struct gn_command_job *j)
{
	const bool was_idle = j->was_idle; /* one poll may miss a thread that wakes another */

	if (j->plan->ready.timeout)
		return shows_ready(j);
	j->was_idle = is_idle(j->pid);
	return (was_idle && j->was_idle) || gn_now() > j->report.began + IDLE_TIMEOUT;
}

void gn_command_job_signal_hosted(const struct gn_command_job *j, uint32_t signal)
{
	if (j->host.fd >= 0)
		gn_send_with_fd(j->host.fd, &signal, sizeof(signal), -1);
}

static void kill_attempt(struct gn_command_job *j, enum gn_job_kill_reason why)
{
	if (!j->killed)
		j->killed = why;
	gn_command_job_signal_hosted(j, SIGKILL);
	if (!j->pid)
		return;
	kill(j->pid, SIGKILL); /* the process group may not exist yet */
	kill(-j->pid, SIGKILL);
}

static void on_probe(struct gn_timer *timer)
{
	struct gn_command_job *j = timer->context;
	const gn_time deadline = j->report.began + j->plan->ready.timeout;

	if (is_ready(j)) {
		j->report.type = GN_REPORT_READY;
		j->report.ready = gn_now();
		gn_command_report_send(j->o->socket, &j->report);
	} else if (!j->plan->ready.timeout) {
		gn_timer_set(j->loop, timer, gn_now() + PROBE_INTERVAL);
	} else if (gn_now() < deadline) {
		gn_timer_poll_until(j->loop, timer, PROBE_INTERVAL, GN_ACTIVITY_CALLS | GN_ACTIVITY_RECORDS,
				    deadline);
	} else {
		kill_attempt(j, GN_KILL_NOT_READY);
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
	const char *how = j->killed == GN_KILL_RUN_ENDED ? "was not ready when the run ended"
			  : j->killed			 ? "did not become ready in time"
							 : "exited before it became ready";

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
	else if (j->is_hosted && (j->report.status == 128 + SIGKILL || j->report.status == 128 + SIGTERM))
		gn_fail(&why, 0,
			"the command exited with status %d; if it must outlive the node's program, add \"isolated: true\"",
			j->report.status);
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

/* The attempts become frequent again before the deadline, so that a late success still counts. */
static gn_dur retry_delay(const struct gn_command_job *j)
{
	const gn_dur waited = gn_now() - j->report.began;

	return GN_MIN(gn_activity_backoff(RETRY_DELAY, waited), (j->plan->within - waited) / 2);
}

static void evaluate(struct gn_command_job *j)
{
	const struct gn_err why = describe_mismatch(j);

	if (j->report.status == GN_STATUS_NOT_FOUND)
		finish(j, GN_COMMAND_ERROR, "the command was not found");
	else if (j->report.status == GN_STATUS_NOT_EXECUTABLE)
		finish(j, GN_COMMAND_ERROR, "the command could not be started");
	else if (j->killed == GN_KILL_RUN_ENDED && !j->plan->background)
		finish(j, GN_COMMAND_ERROR, GN_COMMAND_UNFINISHED);
	else if (j->killed == GN_KILL_POWER_OFF && !j->plan->background)
		finish(j, GN_COMMAND_ERROR, "the node lost power before the command finished");
	else if (*why.text && gn_now() + 2 * RETRY_DELAY < j->report.began + j->plan->within)
		gn_timer_set(j->loop, &j->retry, gn_now() + retry_delay(j));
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

	kill_attempt(j, gn_now() >= retry_deadline(j) ? GN_KILL_WITHIN : GN_KILL_TIMEOUT);
}

static bool ask_host(struct gn_command_job *j, int output)
{
	j->host.fd = gn_hosting_socket(j->o->node, false);
	if (j->host.fd < 0 || !gn_hosting_is_trusted(j->host.fd) ||
	    gn_descriptor_watch(j->loop, &j->host, EPOLLIN) < 0 ||
	    !gn_send_with_fd(j->host.fd, &j->report.command, sizeof(j->report.command), output))
		close_descriptor(j, &j->host);
	return j->host.fd >= 0;
}

/* Start one attempt. Return: its PID, 0 if the program's supervisor has been asked to start it, or -errno. */
static pid_t spawn(struct gn_command_job *j, bool is_isolated)
{
	int ends[2];

	if (pipe2(ends, O_CLOEXEC) < 0)
		return -errno;
	GN_CLEANUP(gn_close_p) int write_end = ends[1];

	j->pipe.fd = ends[0];
	fcntl(j->pipe.fd, F_SETFL, O_NONBLOCK);
	const int r = gn_descriptor_watch(j->loop, &j->pipe, EPOLLIN);

	if (r < 0 || (!is_isolated && ask_host(j, write_end)))
		return r;
	return gn_sandbox_spawn(j->o->topology, j->o->node, j->plan->argv,
				(int[]){ GN_STDIO_NULL, write_end, write_end }, NULL);
}

static void attempt(struct gn_command_job *j, bool is_isolated)
{
	struct gn_err why;

	close_descriptor(j, &j->pipe);
	j->output.n = j->output.left_out = 0;
	j->killed = GN_KILL_NONE;
	j->report.status = -1;
	j->is_hosted = false;
	const pid_t pid = spawn(j, is_isolated);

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

static void on_retry(struct gn_timer *timer)
{
	struct gn_command_job *j = timer->context;

	j->report.tries++;
	attempt(j, j->plan->is_isolated || !j->o->topology->nodes[j->o->node].program);
}

static void on_host(struct gn_descriptor *d)
{
	struct gn_command_job *j = d->context;
	int status = SIGKILL; /* the command has died with the supervisor, unless that sends a status */

	while (read(d->fd, &status, sizeof(status)) < 0 &&
	       errno == ECONNRESET) /* replies follow this error */
		;
	if (status < 0) {
		j->is_hosted = status == GN_HOSTED_STARTED;
		return;
	}
	close_descriptor(j, &j->host);
	gn_timer_set(j->loop, &j->deadline, GN_NEVER);
	gn_timer_set(j->loop, &j->probe, GN_NEVER);
	if (j->is_hosted || j->killed)
		gn_command_job_reaped(j, status);
	else
		attempt(j, true);
}

void gn_command_job_start(struct gn_command_job *j, uint32_t command)
{
	j->plan = &j->o->topology->commands[command];
	j->retry = (struct gn_timer){ .on_expire = on_retry, .context = j };
	j->deadline = (struct gn_timer){ .on_expire = on_deadline, .context = j };
	j->probe = (struct gn_timer){ .on_expire = on_probe, .context = j };
	j->pipe = (struct gn_descriptor){ .fd = -1, .on_ready = on_output, .context = j };
	j->host = (struct gn_descriptor){ .fd = -1, .on_ready = on_host, .context = j };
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
	gn_command_job_signal_hosted(j, why == GN_KILL_RUN_ENDED ? SIGTERM : SIGKILL);
	if (!j->pid && j->host.fd < 0 && !j->report.ended) /* between two attempts */
		evaluate(j);
}
