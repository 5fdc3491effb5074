/* SPDX-License-Identifier: MIT */
#include "live/node/command/runner.h"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>

#include "live/node/command/job.h"
#include "live/node/sandbox/sandbox.h"
#include "util/reaper.h"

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
			gn_command_job_reaped(j, status);
}

/* Kill all other processes in this PID namespace, and the hosted commands. */
static void on_stop_timeout(struct gn_timer *timer)
{
	const struct runner *runner = timer->context;

	kill(-1, SIGKILL);
	for (const struct gn_command_job *j = runner->jobs; j; j = j->next)
		gn_command_job_signal_hosted(j, SIGKILL);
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
		gn_command_job_stop(j, GN_KILL_RUN_ENDED);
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
		if (j->report.ended && j->pipe.fd < 0) {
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
	gn_command_job_start(j, command);
}

static void power_off(struct runner *runner)
{
	runner->powered_off = true;
	kill(-1, SIGKILL);
	for (struct gn_command_job *j = runner->jobs; j; j = j->next)
		gn_command_job_stop(j, GN_KILL_POWER_OFF);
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
	gn_command_report_send(o->socket, &entered);
	if (entered.outcome == GN_COMMAND_ERROR)
		return EXIT_FAILURE;
	while (!runner.stopping || gn_reaper_reap(&runner.reaper) || awaits_host(&runner))
		gn_event_loop_run_once(&runner.loop, GN_NEVER);
	return EXIT_SUCCESS;
}
