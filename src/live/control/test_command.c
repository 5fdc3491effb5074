/* SPDX-License-Identifier: MIT */
#include "live/control/test_command.h"

#include <ctype.h>
#include <limits.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "util/compat.h"
#include "util/fd_passing.h"
#include "util/log.h"
#include "util/privileges.h"
#include "util/proc.h"
#include "util/reaper.h"
#include "util/spawn.h"
#include "util/user_namespace.h"

#define STOP_TIMEOUT (10 * GN_SEC) /* as for `docker stop` */

/* A message to the guard. Its only reply is the command's status. */
struct order {
	enum { EXPORT, NETNS, HOSTS, START, STOP } what;
	int signal; /* for STOP; 0 if the command has already received one */
	char name[128], value[PATH_MAX];
};

/* ---- the guard ---- */

struct guard {
	char *const *words;
	struct gn_enter node;
	sigset_t mask; /* with which gossipnet was started */
	pid_t command;
	int status;
	gn_time ends_at;
};

static _Noreturn void execute(const struct guard *g, pid_t parent)
{
	struct gn_err err;

	if ((g->node.node &&
	     (gn_user_namespace_join_owner(g->node.netns, &err) || gn_enter(&g->node, &err))) ||
	    gn_switch_to_sudo_user(&err) || gn_die_with_parent(parent, &err)) {
		gn_log(GN_LOG_ERROR, "cannot start %s: %s", *g->words, err.text);
		_exit(126);
	}
	signal(SIGPIPE, SIG_DFL);
	signal(SIGXFSZ, SIG_DFL);
	sigprocmask(SIG_SETMASK, &g->mask, NULL);
	execvp(*g->words, g->words);
	const int code = errno;

	gn_log(GN_LOG_ERROR, "%s: %s", *g->words, code == ENOENT ? "command not found" : strerror(code));
	_exit(code == ENOENT ? 127 : 126);
}

/* The command stays in the process group that has the terminal. The guard leaves it, so that it survives a
 * SIGKILL for the whole group. */
static void start_command(struct guard *g)
{
	const pid_t self = getpid();
	struct gn_err err;

	g->command = gn_spawn(&(struct gn_spawn_options){ .name = *g->words }, &err);
	if (g->command == 0)
		execute(g, self);
	if (g->command < 0) {
		gn_log(GN_LOG_ERROR, "%s", err.text);
		g->status = W_EXITCODE(126, 0);
		g->ends_at = 0;
	}
	setpgid(0, 0);
}

static void on_order(struct gn_descriptor *d)
{
	struct guard *g = d->context;
	struct order o = { 0 };
	int fd = -1;

	if (!gn_receive_with_fd(d->fd, &o, sizeof(o), &fd)) {
		g->ends_at = 0;
	} else if (o.what == EXPORT) {
		setenv(o.name, o.value, 1);
	} else if (o.what == NETNS) {
		g->node.netns = fd;
	} else if (o.what == HOSTS) {
		g->node.hosts = fd;
	} else if (o.what == START) {
		start_command(g);
	} else if (g->command > 0) {
		kill(g->command, o.signal);
		g->ends_at = GN_MIN(g->ends_at, gn_now() + STOP_TIMEOUT);
	}
}

static void on_child_exit(void *context, pid_t pid, int status)
{
	struct guard *g = context;

	if (pid != g->command)
		return;
	g->status = status;
	g->command = 0;
	g->ends_at = 0;
}

/* Each round makes the next generation children of the guard. A process of another user is left alone. */
static void kill_descendants(struct gn_reaper *reaper)
{
	for (bool any = true; any && gn_reaper_reap(reaper); poll(NULL, 0, 1)) {
		any = false;
		GN_EACH_PID (it, "/proc") {
			struct gn_proc_stat s;

			if (gn_proc_stat(it.pid, &s) && s.parent == getpid())
				any |= kill(it.pid, SIGKILL) == 0;
		}
	}
}

static _Noreturn void run_guard(struct guard *g, int socket, int run)
{
	struct gn_reaper reaper = { .on_exit = on_child_exit, .context = g };
	struct gn_descriptor orders = { .fd = socket, .on_ready = on_order, .context = g },
			     exited = { .fd = run };
	struct gn_event_loop loop;

	prctl(PR_SET_NAME, "test-guard", 0, 0, 0);
	if (prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) || gn_event_loop_open(&loop, NULL) ||
	    gn_reaper_open(&reaper, &loop, NULL, NULL) || gn_descriptor_watch(&loop, &orders, EPOLLIN) ||
	    gn_descriptor_watch(&loop, &exited, EPOLLIN))
		_exit(EXIT_FAILURE);
	while (!exited.ready && gn_now() < g->ends_at)
		gn_event_loop_run_once(&loop, g->ends_at);
	kill_descendants(&reaper);
	send(socket, &g->status, sizeof(g->status), MSG_NOSIGNAL);
	_exit(EXIT_SUCCESS);
}

/* ---- the run's process ---- */

int gn_test_command_open(struct gn_test_command *c, struct gn_err *err)
{
	const struct gn_spawn_options o = { .name = "the guard of the test command",
					    .block_signals = true,
					    .ret_socket = &c->socket };
	struct guard g = { .words = c->words,
			   .node = { .netns = -1, .node = c->node, .hosts = -1 },
			   .status = SIGKILL,
			   .ends_at = GN_NEVER };
	GN_CLEANUP(gn_close_p) int self = pidfd_open(getpid(), 0);
	GN_CLEANUP(gn_free_p) char *program = realpath("/proc/self/exe", NULL);

	sigprocmask(SIG_SETMASK, NULL, &g.mask);
	c->guard = self < 0 ? gn_fail(err, -errno, "cannot start %s: %m", o.name) : gn_spawn(&o, err);
	if (c->guard == 0)
		run_guard(&g, c->socket, self);
	if (c->guard < 0)
		return c->guard;
	gn_test_command_export(c, "GOSSIPNET", program ? program : "gossipnet");
	return 0;
}

void gn_test_command_close(struct gn_test_command *c)
{
	shutdown(c->socket, SHUT_RDWR); /* other children have copies of the socket */
	close(c->socket);
	gn_reap(c->guard);
}

/* If the guard has died, gn_test_command_wait() finds that out. */
static void send_order(const struct gn_test_command *c, const struct order *o, int fd)
{
	gn_send_with_fd(c->socket, o, sizeof(*o), fd);
}

char gn_variable_char(char c)
{
	return isalnum((unsigned char)c) ? (char)toupper(c) : '_';
}

void gn_test_command_export(const struct gn_test_command *c, const char *name, const char *value)
{
	struct order o = { .what = EXPORT };

	snprintf(o.name, sizeof(o.name), "%s", name);
	for (char *at = o.name; *at; at++)
		*at = gn_variable_char(*at);
	snprintf(o.value, sizeof(o.value), "%s", value);
	send_order(c, &o, -1);
}

void gn_test_command_set_node(const struct gn_test_command *c, int netns, int hosts)
{
	send_order(c, &(struct order){ .what = NETNS }, netns);
	send_order(c, &(struct order){ .what = HOSTS }, hosts);
}

void gn_test_command_start(struct gn_test_command *c)
{
	c->phase = GN_TEST_RUNNING;
	send_order(c, &(struct order){ .what = START }, -1);
}

bool gn_test_command_wait(struct gn_test_command *c, gn_time until)
{
	if (c->phase == GN_TEST_RUNNING && gn_wait_for(c->socket, POLLIN, until)) {
		c->phase = GN_TEST_ENDED;
		if (recv(c->socket, &c->status, sizeof(c->status), 0) != sizeof(c->status))
			c->status = SIGKILL; /* the command has died with its guard */
	}
	return c->phase == GN_TEST_ENDED;
}

bool gn_test_command_interrupt(struct gn_test_command *c, const struct gn_signals *s,
			       enum gn_signals_request request)
{
	if (!c || c->phase != GN_TEST_RUNNING || request == GN_SIGNALS_NO_REQUEST)
		return false;
	if (request == GN_SIGNALS_FORCE)
		send_order(c, &(struct order){ .what = STOP, .signal = SIGKILL }, -1);
	else if (!c->is_interrupted)
		send_order(c, &(struct order){ .what = STOP, .signal = s->is_from_terminal ? 0 : s->number },
			   -1);
	c->is_interrupted = true;
	return !c->is_cut_short;
}

void gn_test_command_stop(struct gn_test_command *c)
{
	if (c->phase != GN_TEST_RUNNING || c->is_cut_short || gn_test_command_wait(c, 0))
		return;
	c->is_cut_short = true;
	send_order(c, &(struct order){ .what = STOP, .signal = SIGTERM }, -1);
}
