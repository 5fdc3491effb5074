/* SPDX-License-Identifier: MIT */
#include "live/node/command/runner.h"

#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>

#include "config/units.h"
#include "live/node/sandbox/sandbox.h"
#include "util/fd_passing.h"
#include "util/printable.h"
#include "util/proc.h"
#include "util/reaper.h"
#include "util/spawn.h"
#include "util/util.h"

enum { HALF = GN_OUTPUT_KEPT / 2, QUARTER = GN_OUTPUT_KEPT / 4 };

/* Read a command's output from @fd into the buffer @o, with one read() call. Return: the result of read(). */
static ssize_t command_output_read(struct gn_command_output *o, int fd)
{
	if (o->n == GN_OUTPUT_KEPT) {
		memcpy(o->bytes + HALF, o->bytes + HALF + QUARTER, QUARTER);
		o->n -= QUARTER;
		o->left_out += QUARTER;
	}
	const ssize_t got = read(fd, o->bytes + o->n, GN_OUTPUT_KEPT - o->n);

	o->fresh = got > 0 ? (size_t)got : 0;
	for (size_t i = 0; i < o->fresh; i++, o->n++)
		if (!o->bytes[o->n])
			o->bytes[o->n] = '\x7f'; /* NUL would terminate the string */
	return got;
}

/* Return whether @text occurs in the command's output and ends within the bytes that the last
 * command_output_read() added. @text may be NULL, and must not be longer than GN_OUTPUT_KEPT / 4. */
static bool command_output_matched(const struct gn_command_output *o, const char *text)
{
	if (!text)
		return false;
	const size_t length = strlen(text), n = GN_MIN(o->n, o->fresh + length);

	return memmem(o->bytes + o->n - n, n, text, length);
}

/* Copy a command's stored output to @ret as UTF-8 text. Control characters other than tab and newline
 * become "?". */
static void command_output_text(const struct gn_command_output *o, char ret[GN_OUTPUT_TEXT])
{
	char *to = ret;

	if (o->left_out)
		snprintf(ret, GN_OUTPUT_TEXT, "%.*s\n[%" PRIu64 " bytes left out]\n%.*s", HALF, o->bytes,
			 o->left_out, (int)(o->n - HALF), o->bytes + HALF);
	else
		snprintf(ret, GN_OUTPUT_TEXT, "%.*s", (int)o->n, o->bytes);
	for (const char *from = ret; *from;) {
		from += from[0] == '\r' && from[1] == '\n';
		const size_t n = *from == '\n' || *from == '\t' ? 1 : gn_printable_length(from);

		memmove(to, n ? from : "?", n ? n : 1);
		to += n ? n : 1;
		from += n ? n : 1;
	}
	*to = '\0';
}

/*
 * Execution of one shell command from the topology's schedule in one node: retries, detecting when a
 * background command is ready, and comparing the outcome with the expected one. This code runs in the
 * runner process that starts the node's commands.
 */

/*
 * Why an attempt to run a command was killed: it exceeded the time limit in the command's `timeout` or
 * `within` key, it did not become ready in time, the node lost power, or the run ended. GN_KILL_NONE means
 * that it was not killed.
 */
enum gn_job_kill_reason {
	GN_KILL_NONE,
	GN_KILL_TIMEOUT,
	GN_KILL_WITHIN,
	GN_KILL_NOT_READY,
	GN_KILL_POWER_OFF,
	GN_KILL_RUN_ENDED
};

struct gn_command_job {
	const struct gn_command_runner_options *o;
	struct gn_event_loop *loop;
	struct gn_command_job *next; /* next in the runner's list */
	const struct gn_command_plan *plan;
	struct gn_timer retry, deadline, probe;
	struct gn_command_report report;
	/* State of the current attempt. */
	pid_t pid;		   /* 0 after the process has exited, and for a hosted command */
	struct gn_descriptor host; /* the connection to the program's supervisor, or -1 */
	bool is_hosted;		   /* that supervisor has started the command */
	enum gn_job_kill_reason killed;
	bool found, printed_ready, was_idle;
	struct gn_descriptor pipe; /* output pipe, which descendants may keep open; -1 after EOF */
	struct gn_command_output output;
};

/* Return whether a command's job can be freed: its final report has been sent to the main process, and its
 * output pipe is closed. */
static inline bool gn_command_job_is_finished(const struct gn_command_job *j)
{
	return j->report.ended && j->pipe.fd < 0;
}

#define RETRY_DELAY    (50 * GN_MSEC)
#define PROBE_INTERVAL (10 * GN_MSEC)
#define IDLE_TIMEOUT   (2 * GN_SEC) /* stop waiting for a busy command to become idle */

enum { NOT_EXECUTABLE = 126, NOT_FOUND = 127 }; /* POSIX, Shell Command Language, 2.8.2 */

static void command_report_send(int socket, const struct gn_command_report *r)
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

	if (command_output_read(&j->output, d->fd) == 0)
		close_pipe(j);
	j->found |= command_output_matched(&j->output, j->plan->output);
	j->printed_ready |= command_output_matched(&j->output, j->plan->ready.output);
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

static void signal_hosted(const struct gn_command_job *j, uint32_t signal)
{
	if (j->host.fd >= 0)
		gn_send_with_fd(j->host.fd, &signal, sizeof(signal), -1);
}

static void cut(struct gn_command_job *j, enum gn_job_kill_reason why)
{
	if (!j->killed)
		j->killed = why;
	signal_hosted(j, SIGKILL);
	if (!j->pid)
		return;
	kill(j->pid, SIGKILL); /* the process group may not exist yet */
	kill(-j->pid, SIGKILL);
}

static void on_probe(struct gn_timer *timer)
{
	struct gn_command_job *j = timer->context;

	if (is_ready(j)) {
		j->report.type = GN_REPORT_READY;
		j->report.ready = gn_now();
		command_report_send(j->o->socket, &j->report);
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
	command_output_text(&j->output, j->report.output);
	command_report_send(j->o->socket, &j->report);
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

/* The address is abstract, and so belongs to the node's network namespace. */
int gn_hosting_socket(uint32_t node, bool listens)
{
	GN_CLEANUP(gn_close_p) int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	struct sockaddr_un a = { .sun_family = AF_UNIX };
	const socklen_t n =
		sizeof(a.sun_family) + 1 + (socklen_t)sprintf(a.sun_path + 1, "commands-of-node-%u", node);

	if (listens ? bind(fd, (struct sockaddr *)&a, n) || listen(fd, SOMAXCONN)
		    : connect(fd, (struct sockaddr *)&a, n))
		return -1;
	return gn_steal_fd(&fd);
}

bool gn_hosting_is_trusted(int fd)
{
	struct ucred peer;

	return !getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){ sizeof(peer) }) && !peer.pid &&
	       peer.uid == geteuid();
}

static void close_host(struct gn_command_job *j)
{
	gn_descriptor_watch(j->loop, &j->host, 0);
	gn_close_p(&j->host.fd);
	j->host.fd = -1;
}

static bool ask_host(struct gn_command_job *j, int output)
{
	j->host.fd = gn_hosting_socket(j->o->node, false);
	if (j->host.fd < 0 || !gn_hosting_is_trusted(j->host.fd) ||
	    gn_descriptor_watch(j->loop, &j->host, EPOLLIN) < 0 ||
	    !gn_send_with_fd(j->host.fd, &j->report.command, sizeof(j->report.command), output))
		close_host(j);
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

	close_pipe(j);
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

static void command_job_reaped(struct gn_command_job *j, int status);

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
	close_host(j);
	gn_timer_set(j->loop, &j->deadline, GN_NEVER);
	gn_timer_set(j->loop, &j->probe, GN_NEVER);
	if (j->is_hosted || j->killed)
		command_job_reaped(j, status);
	else
		attempt(j, true);
}

/* Start the job @j, which runs the shell command with index @command in the topology. The caller sets the
 * fields of @j up to .next and zeroes the rest; if it sets .killed to GN_KILL_POWER_OFF, the job fails. */
static void command_job_start(struct gn_command_job *j, uint32_t command)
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

/* Handle the exit of the job's process. @status is the wait() status. */
static void command_job_reaped(struct gn_command_job *j, int status)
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

/* Record that the command of job @j is being stopped because of a power loss or the end of the run. This
 * function signals only a hosted command; the caller signals all other processes. */
static void command_job_stop(struct gn_command_job *j, enum gn_job_kill_reason why)
{
	j->killed = why;
	gn_timer_set(j->loop, &j->retry, GN_NEVER);
	signal_hosted(j, why == GN_KILL_RUN_ENDED ? SIGTERM : SIGKILL);
	if (!j->pid && j->host.fd < 0 && !j->report.ended) /* between two attempts */
		evaluate(j);
}

#define STOP_TIMEOUT GN_SEC /* time between SIGTERM and SIGKILL */

struct runner {
	const struct gn_command_runner_options *o;
	struct gn_event_loop loop;
	struct gn_descriptor requests;
	struct gn_reaper reaper;
	struct gn_timer kill_timer;
	struct gn_command_job *jobs;
	bool stopping, powered_off;
};

static void on_child_exit(void *context, pid_t pid, int status)
{
	const struct runner *runner = context;

	for (struct gn_command_job *j = runner->jobs; j; j = j->next)
		if (j->pid == pid)
			command_job_reaped(j, status);
}

/* Kill all other processes in this PID namespace, and the hosted commands. */
static void on_stop_timeout(struct gn_timer *timer)
{
	const struct runner *runner = timer->context;

	kill(-1, SIGKILL);
	for (const struct gn_command_job *j = runner->jobs; j; j = j->next)
		signal_hosted(j, SIGKILL);
}

static bool awaits_host(const struct runner *runner)
{
	const struct gn_command_job *j = runner->jobs;

	while (j && j->host.fd < 0)
		j = j->next;
	return j;
}

static void stop(struct runner *runner)
{
	runner->stopping = true;
	gn_descriptor_watch(&runner->loop, &runner->requests, 0);
	gn_reaper_reap(&runner->reaper);
	for (struct gn_command_job *j = runner->jobs; j; j = j->next)
		command_job_stop(j, GN_KILL_RUN_ENDED);
	kill(-1, SIGTERM);
	gn_timer_set(&runner->loop, &runner->kill_timer, gn_now() + STOP_TIMEOUT);
}

static void on_abort(void *context, const struct signalfd_siginfo *s)
{
	struct runner *runner = context;

	if (s->ssi_pid) /* a sender outside the PID namespace has no PID */
		return;
	if (!runner->stopping)
		stop(runner);
	on_stop_timeout(&runner->kill_timer);
}

static void free_finished_jobs(struct runner *runner)
{
	for (struct gn_command_job **at = &runner->jobs, *j; (j = *at);) {
		if (gn_command_job_is_finished(j)) {
			*at = j->next;
			free(j);
		} else {
			at = &j->next;
		}
	}
}

static void start_job(struct runner *runner, uint32_t command)
{
	struct gn_command_job *j = gn_alloc(1, sizeof(*j));

	free_finished_jobs(runner);
	j->o = runner->o;
	j->loop = &runner->loop;
	j->next = runner->jobs;
	runner->jobs = j;
	j->killed = runner->powered_off ? GN_KILL_POWER_OFF : GN_KILL_NONE;
	command_job_start(j, command);
}

static void power_off(struct runner *runner)
{
	runner->powered_off = true;
	kill(-1, SIGKILL);
	for (struct gn_command_job *j = runner->jobs; j; j = j->next)
		command_job_stop(j, GN_KILL_POWER_OFF);
}

static void on_request(struct gn_descriptor *d)
{
	struct runner *runner = d->context;
	uint32_t request;

	if (read(d->fd, &request, sizeof(request)) <= 0)
		stop(runner);
	else if (request == GN_REQUEST_POWER_OFF)
		power_off(runner);
	else if (request == GN_REQUEST_POWER_ON)
		runner->powered_off = false;
	else
		start_job(runner, request);
}

/* Do the setup that needs privileges, then drop them. */
static int enter(const struct gn_command_runner_options *o, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int dir = -1;
	struct gn_program_user user = { 0 };

	int r = gn_sandbox_enter(o->topology, o->node, &o->enter, o->result_dir, &user, &dir, err);

	if (r == 0)
		r = gn_program_switch_user(&user, err);
	return r < 0 ? r : gn_die_with_parent_fd(o->parent, err);
}

static int open_loop(struct runner *runner, struct gn_err *err)
{
	const int r = gn_event_loop_open(&runner->loop, err);

	if (r < 0)
		return r;
	runner->reaper =
		(struct gn_reaper){ .on_exit = on_child_exit, .on_signal = on_abort, .context = runner };
	runner->requests =
		(struct gn_descriptor){ .fd = runner->o->socket, .on_ready = on_request, .context = runner };
	if (gn_descriptor_watch(&runner->loop, &runner->requests, EPOLLIN) < 0)
		return gn_fail(err, -ENOMEM,
			       "cannot add the command supervisor's file descriptors to its event loop");
	return gn_reaper_open(&runner->reaper, &runner->loop, GN_SIGSET(SIGUSR1), err);
}

int gn_command_runner_main(const struct gn_command_runner_options *o)
{
	struct runner runner = { .o = o, .kill_timer = { .on_expire = on_stop_timeout, .context = &runner } };
	struct gn_command_report entered = { .type = GN_REPORT_ENTERED };

	prctl(PR_SET_NAME, o->enter.node, 0, 0, 0);
	if (enter(o, &entered.reason) < 0 || open_loop(&runner, &entered.reason) < 0)
		entered.outcome = GN_COMMAND_ERROR;
	command_report_send(o->socket, &entered);
	if (entered.outcome == GN_COMMAND_ERROR)
		return EXIT_FAILURE;
	while (!runner.stopping || gn_reaper_reap(&runner.reaper) || awaits_host(&runner))
		gn_event_loop_run_once(&runner.loop, GN_NEVER);
	return EXIT_SUCCESS;
}
