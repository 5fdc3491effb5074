/* SPDX-License-Identifier: MIT */
/* The part of the program supervisor that starts scheduled commands among the program's processes; see
 * command/hosting.h. */
#include <sys/socket.h>

#include "live/node/command/hosting.h"
#include "live/node/program/supervisor.h"
#include "live/node/sandbox/sandbox.h"
#include "util/fd_passing.h"
#include "util/proc.h"

struct gn_hosted_command {
	struct gn_hosted_command *next;
	struct gn_supervisor *supervisor;
	struct gn_descriptor runner;
	pid_t pid; /* 0 until the request has arrived */
};

static void dismiss(struct gn_hosted_command *c)
{
	struct gn_hosted_command **at = &c->supervisor->commands;

	while (*at != c)
		at = &(*at)->next;
	*at = c->next;
	gn_descriptor_watch(&c->supervisor->loop, &c->runner, 0);
	close(c->runner.fd);
	free(c);
}

static void send_signal(const struct gn_hosted_command *c, int signal)
{
	if (c->pid > 0 && kill(-c->pid, signal) < 0) /* the process group may not exist yet */
		kill(c->pid, signal);
}

/* The confirmation comes first, because the runner must never repeat a command that may have run. */
static bool start(struct gn_hosted_command *c, uint32_t command, int output)
{
	const struct gn_supervisor *s = c->supervisor;

	if (command >= gn_all_commands(s->t) || !s->t->commands[command].argv || output < 0 || s->stopping ||
	    s->over || (s->program->container && !s->pid))
		return false;
	gn_send_with_fd(c->runner.fd, &(int){ GN_HOSTED_STARTED }, sizeof(int), -1);
	c->pid = gn_sandbox_spawn(s->t, s->job->node, s->t->commands[command].argv,
				  (int[]){ GN_STDIO_NULL, output, output }, NULL);
	if (c->pid < 0)
		gn_send_with_fd(c->runner.fd, &(int){ GN_HOSTED_REFUSED }, sizeof(int), -1);
	return c->pid > 0;
}

static void on_request(struct gn_descriptor *d)
{
	struct gn_hosted_command *c = d->context;
	GN_CLEANUP(gn_close_p) int output = -1;
	uint32_t request;
	const bool is_open = gn_receive_with_fd(d->fd, &request, sizeof(request), &output);

	send_signal(c, is_open ? (int)request : SIGKILL);
	if (!is_open || (!c->pid && !start(c, request, output)))
		dismiss(c);
}

static void on_connection(struct gn_descriptor *d)
{
	struct gn_supervisor *s = d->context;
	GN_CLEANUP(gn_close_p) int fd = accept4(d->fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);

	if (fd < 0 || !gn_hosting_is_trusted(fd))
		return;
	struct gn_hosted_command *c = gn_alloc(1, sizeof(*c));

	*c = (struct gn_hosted_command){
		.next = s->commands,
		.supervisor = s,
		.runner = { .fd = gn_steal_fd(&fd), .on_ready = on_request, .context = c }
	};
	s->commands = c;
	if (gn_descriptor_watch(&s->loop, &c->runner, EPOLLIN) < 0)
		dismiss(c);
}

int gn_hosted_commands_open(struct gn_supervisor *s, struct gn_err *err)
{
	if (!gn_all_commands(s->t))
		return 0;
	const int fd = gn_hosting_socket(s->job->node, true);

	return fd < 0 || gn_supervisor_watch(s, &s->command_listener, fd, on_connection) < 0
		       ? gn_fail(err, -errno, "cannot open the socket for scheduled commands: %m")
		       : 0;
}

bool gn_hosted_commands_reaped(struct gn_supervisor *s, pid_t pid, int status)
{
	struct gn_hosted_command *c = s->commands;

	while (c && c->pid != pid)
		c = c->next;
	if (!c)
		return false;
	gn_send_with_fd(c->runner.fd, &status, sizeof(status), -1);
	dismiss(c);
	return true;
}

void gn_hosted_commands_resume(const struct gn_supervisor *s)
{
	for (const struct gn_hosted_command *c = s->commands; c; c = c->next)
		send_signal(c, SIGCONT);
}

static bool belongs_to_command(const struct gn_supervisor *s, pid_t pid)
{
	const struct gn_hosted_command *c = s->commands;

	while (c && c->pid != pid && c->pid != getpgid(pid) && c->pid != getsid(pid))
		c = c->next;
	return c;
}

void gn_hosted_commands_finish(struct gn_supervisor *s)
{
	GN_EACH_PID (it, "/proc") /* the rest of the program must not serve clients meanwhile */
		if (it.pid > 1 && !belongs_to_command(s, it.pid))
			kill(it.pid, SIGKILL);
	while (s->commands && !s->pid && !s->stopping)
		gn_event_loop_run_once(&s->loop, GN_NEVER);
}
