/* SPDX-License-Identifier: MIT */
#include "live/node/command/supervisor.h"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>

#include "live/node/command/job.h"
#include "live/node/sandbox.h"
#include "util/spawn.h"

#define STOP_TIMEOUT GN_SEC /* time between SIGTERM and SIGKILL */

struct supervisor {
	const struct gn_command_supervisor_options *o;
	struct gn_event_loop loop;
	struct gn_descriptor requests, signals;
	struct gn_timer kill_timer;
	struct gn_command_job *jobs;
	bool stopping, powered_off;
};

/* Reap all exited children. Return: whether any children remain. */
static bool reap(struct supervisor *sup)
{
	int status;
	pid_t pid;

	while ((pid = waitpid(-1, &status, WNOHANG)) > 0)
		for (struct gn_command_job *j = sup->jobs; j; j = j->next)
			if (j->pid == pid)
				gn_command_job_reaped(j, status);
	return pid == 0;
}

/* Kill all other processes in this PID namespace. */
static void on_stop_timeout(struct gn_timer *timer GN_UNUSED)
{
	kill(-1, SIGKILL);
}

static void stop(struct supervisor *sup)
{
	sup->stopping = true;
	gn_descriptor_watch(&sup->loop, &sup->requests, 0);
	reap(sup);
	for (struct gn_command_job *j = sup->jobs; j; j = j->next)
		gn_command_job_stop(j, GN_KILL_RUN_ENDED);
	kill(-1, SIGTERM);
	gn_timer_set(&sup->loop, &sup->kill_timer, gn_now() + STOP_TIMEOUT);
}

static void on_signal(struct gn_descriptor *d)
{
	struct supervisor *sup = d->context;
	struct signalfd_siginfo s;

	if (read(d->fd, &s, sizeof(s)) <= 0)
		return;
	reap(sup);
	if (s.ssi_signo != SIGUSR1 || s.ssi_pid) /* a sender outside the PID namespace has no PID */
		return;
	if (!sup->stopping)
		stop(sup);
	on_stop_timeout(&sup->kill_timer);
}

static void free_finished_jobs(struct supervisor *sup)
{
	for (struct gn_command_job **at = &sup->jobs, *j; (j = *at);) {
		if (gn_command_job_is_finished(j)) {
			*at = j->next;
			free(j);
		} else {
			at = &j->next;
		}
	}
}

static void start_job(struct supervisor *sup, uint32_t command)
{
	struct gn_command_job *j = calloc(1, sizeof(*j));

	if (!j) {
		stop(sup);
		return;
	}
	free_finished_jobs(sup);
	j->o = sup->o;
	j->loop = &sup->loop;
	j->next = sup->jobs;
	sup->jobs = j;
	j->killed = sup->powered_off ? GN_KILL_POWER_OFF : GN_KILL_NONE;
	gn_command_job_start(j, command);
}

static void power_off(struct supervisor *sup)
{
	sup->powered_off = true;
	kill(-1, SIGKILL);
	for (struct gn_command_job *j = sup->jobs; j; j = j->next)
		gn_command_job_stop(j, GN_KILL_POWER_OFF);
}

static void on_request(struct gn_descriptor *d)
{
	struct supervisor *sup = d->context;
	uint32_t request;

	if (read(d->fd, &request, sizeof(request)) <= 0)
		stop(sup);
	else if (request == GN_REQUEST_POWER_OFF)
		power_off(sup);
	else if (request == GN_REQUEST_POWER_ON)
		sup->powered_off = false;
	else
		start_job(sup, request);
}

/* Do the setup that needs privileges, then drop them. */
static int enter(const struct gn_command_supervisor_options *o, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int dir = -1;
	struct gn_program_user user = { 0 };

	int r = gn_sandbox_enter(o->topology, o->node, &o->enter, o->result_dir, &user, &dir, err);

	if (r == 0)
		r = gn_program_switch_user(&user, err);
	return r < 0 ? r : gn_die_with_parent_fd(o->parent, err);
}

static int open_loop(struct supervisor *sup, struct gn_err *err)
{
	const int r = gn_event_loop_open(&sup->loop, err);

	if (r < 0)
		return r;
	sup->signals = (struct gn_descriptor){ .fd = signalfd(-1, GN_SIGSET(SIGCHLD, SIGUSR1),
							      SFD_CLOEXEC | SFD_NONBLOCK),
					       .on_ready = on_signal,
					       .context = sup };
	sup->requests =
		(struct gn_descriptor){ .fd = sup->o->socket, .on_ready = on_request, .context = sup };
	if (gn_descriptor_watch(&sup->loop, &sup->signals, EPOLLIN) < 0 ||
	    gn_descriptor_watch(&sup->loop, &sup->requests, EPOLLIN) < 0)
		return gn_fail(err, -ENOMEM,
			       "cannot add the command supervisor's file descriptors to its event loop");
	return 0;
}

int gn_command_supervisor_main(const struct gn_command_supervisor_options *o)
{
	struct supervisor sup = { .o = o, .kill_timer.on_expire = on_stop_timeout };
	struct gn_command_report entered = { .type = GN_REPORT_ENTERED };

	prctl(PR_SET_NAME, o->enter.node, 0, 0, 0);
	if (enter(o, &entered.reason) < 0 || open_loop(&sup, &entered.reason) < 0)
		entered.outcome = GN_COMMAND_ERROR;
	gn_command_report_send(o->socket, &entered);
	if (entered.outcome == GN_COMMAND_ERROR)
		return EXIT_FAILURE;
	while (!sup.stopping || reap(&sup))
		gn_event_loop_run_once(&sup.loop, GN_NEVER);
	return EXIT_SUCCESS;
}
