/* SPDX-License-Identifier: MIT */
/* Exchanges through a command. The reply is its standard output; its standard error explains a failure. */
#include <fcntl.h>
#include <string.h>
#include <sys/ioctl.h>

#include "live/node/exchange/transport.h"
#include "live/node/sandbox/sandbox.h"

struct command_exchange {
	struct gn_transfer e;
	pid_t pid;
	struct gn_descriptor pipes[2]; /* standard output and error */
	char errors[GN_DETAIL_TEXT];   /* the beginning of the standard error */
};

static void close_pipe(struct command_exchange *c, struct gn_descriptor *d)
{
	gn_descriptor_watch(c->e.x->o.loop, d, 0);
	gn_close_p(&d->fd);
	d->fd = -1;
}

static ssize_t read_pipe(struct command_exchange *c, struct gn_descriptor *d)
{
	char bytes[65536];
	const ssize_t n = read(d->fd, bytes, sizeof(bytes));

	if (n == 0)
		close_pipe(c, d);
	else if (n > 0 && d == c->pipes)
		gn_exchange_receive(&c->e, bytes, (size_t)n);
	else if (n > 0)
		strncat(c->errors, bytes, GN_MIN((size_t)n, sizeof(c->errors) - 1 - strlen(c->errors)));
	return n;
}

static void on_output(struct gn_descriptor *d)
{
	read_pipe(d->context, d);
}

/* Read only the output that is pending now, because the command's children may never stop writing. */
static void drain(struct command_exchange *c, struct gn_descriptor *d)
{
	int left = 0;

	if (d->fd >= 0)
		ioctl(d->fd, FIONREAD, &left);
	for (ssize_t n; left > 0 && (n = read_pipe(c, d)) > 0;)
		left -= (int)n;
}

/* Return: the end of the new pipe that the command writes to, or -errno. */
static int open_pipe(struct command_exchange *c, struct gn_descriptor *d)
{
	int ends[2];

	*d = (struct gn_descriptor){ .fd = -1, .on_ready = on_output, .context = c };
	if (pipe2(ends, O_CLOEXEC) < 0)
		return -errno;
	GN_CLEANUP(gn_close_p) int write_end = ends[1];

	d->fd = ends[0];
	fcntl(d->fd, F_SETFL, O_NONBLOCK);
	const int r = gn_descriptor_watch(c->e.x->o.loop, d, EPOLLIN);

	return r < 0 ? r : gn_steal_fd(&write_end);
}

static pid_t spawn(const struct gn_exchanger_options *o, const struct gn_named_text *variables,
		   const int stdio[3])
{
	size_t n = 0;

	while (o->plan->command[n])
		n++;
	GN_CLEANUP(gn_free_p) char **words = gn_alloc(n + 1, sizeof(*words));

	for (size_t i = 0; i < n; i++)
		words[i] = gn_template_expand(o->plan->command[i], variables);
	const pid_t pid = gn_sandbox_spawn(o->topology, o->node, (gn_strv)words, stdio, NULL);

	while (n)
		free(words[--n]);
	return pid;
}

static void start(struct gn_transfer *e, const struct gn_named_text *variables)
{
	struct command_exchange *c = (struct command_exchange *)e;
	GN_CLEANUP(gn_close_p) int output = open_pipe(c, &c->pipes[0]);
	GN_CLEANUP(gn_close_p) int errors = open_pipe(c, &c->pipes[1]);

	c->pid = GN_MIN(output, errors);
	if (c->pid >= 0)
		c->pid = spawn(&e->x->o, variables, (int[]){ GN_STDIO_NULL, output, errors });
	e->sent = c->pid >= 0;
	if (c->pid < 0)
		gn_exchange_fail_errno(e, -c->pid);
}

static void stop(struct gn_transfer *e)
{
	struct command_exchange *c = (struct command_exchange *)e;

	if (c->pid > 0) {
		kill(c->pid, SIGKILL); /* the process group may not exist yet */
		kill(-c->pid, SIGKILL);
	}
	close_pipe(c, &c->pipes[0]);
	close_pipe(c, &c->pipes[1]);
}

static bool reaped(struct gn_transfer *e, pid_t pid, int status)
{
	struct command_exchange *c = (struct command_exchange *)e;

	if (c->pid != pid)
		return false;
	c->pid = 0;
	kill(-pid, SIGKILL); /* children that it left behind would accumulate with each request */
	drain(c, &c->pipes[0]);
	drain(c, &c->pipes[1]);
	const char *cause = *c->errors ? c->errors : gn_exchange_subject(e).text;

	if (status)
		gn_exchange_fail(e, GN_REPLY_ERROR, "exit status %d%s%.*s", gn_exit_status(status),
				 *cause ? ": " : "", GN_DETAIL_TEXT, cause);
	gn_exchange_finish(e);
	return true;
}

const struct gn_transport gn_command_transport = {
	.size = sizeof(struct command_exchange),
	.limits = { .requests = 256, .reads = 8, .files = 2 },
	.has_environment = true,
	.reaped = reaped,
	.start = start,
	.stop = stop,
};
