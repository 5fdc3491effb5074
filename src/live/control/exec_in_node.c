/* SPDX-License-Identifier: MIT */
/* The client of `gossipnet exec`: asks a running network for a command in one node, and then runs it
 * (exec_local.c) or relays it (exec_relay.c). */
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/ioctl.h>

#include "live/control/client.h"
#include "live/control/exec_local.h"
#include "util/compat.h"
#include "util/log.h"
#include "util/loop.h"
#include "util/spawn.h"

enum { ENVIRONMENT_MAX = 8 };

/* ---- the request ---- */

static bool shares_pids;

void gn_exec_share_pids(bool shares)
{
	shares_pids = shares;
}

/* Select the variables that affect a command's output. The rest of root's environment must not reach other
 * users. */
static void choose_environment(char *ret[ENVIRONMENT_MAX])
{
	static const char *const names[] = {
		"PATH=", "TERM=", "COLORTERM=", "LANG=", "LC_ALL=", "LC_CTYPE="
	};
	size_t n = 0;

	for (char **e = environ; *e; e++)
		for (size_t i = 0; i < GN_ARRAY_LEN(names) && n < ENVIRONMENT_MAX - 1; i++)
			if (strncmp(*e, names[i], strlen(names[i])) == 0)
				ret[n++] = *e;
	ret[n] = NULL;
}

static int send_start(struct gn_channel *c, const char *node, char *const *command, bool terminal,
		      bool untrusted, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *cwd = realpath(".", NULL);
	char *chosen[ENVIRONMENT_MAX];
	struct winsize size = { 0 };
	struct gn_pack p;

	choose_environment(chosen);
	if (terminal)
		ioctl(STDIN_FILENO, TIOCGWINSZ, &size);
	gn_pack_init(&p);
	gn_pack_u32(&p, GN_CLIENT_SESSION);
	gn_pack_string(&p, node);
	gn_pack_u32(&p, terminal);
	gn_pack_u32(&p, size.ws_row);
	gn_pack_u32(&p, size.ws_col);
	gn_pack_string(&p, cwd ? cwd : "/");
	gn_pack_strings(&p, command);
	gn_pack_strings(&p, untrusted ? chosen : environ);
	gn_pack_u32(&p, shares_pids);
	if (p.overflow)
		return gn_fail(err, -E2BIG, "the command and its environment exceed the limit of %d bytes",
			       GN_MESSAGE_MAX);
	return gn_channel_send_pack(c, GN_MESSAGE_EXEC_START, &p, err);
}

/* ---- on the host kernel ---- */

/* Return a file descriptor that becomes readable when the run ends. Prefer a pidfd to the connection,
 * because the server has few client slots. */
static int watch_run(const struct gn_channel *c, pid_t pid)
{
	GN_CLEANUP(gn_close_p) int process = pid > 0 ? pidfd_open(pid, 0) : -1;

	/* If the connection is still open, the PID has not been reused. */
	if (process >= 0 && !gn_wait_for(gn_channel_fd(c), POLLIN, 0))
		return gn_steal_fd(&process);
	return fcntl(gn_channel_fd(c), F_DUPFD_CLOEXEC, 3);
}

/* Set the group variables at the end of the server's @reply. The caller's own variables
 * take precedence. */
static void set_group_variables(struct gn_unpack *reply)
{
	while (reply->left && !reply->bad) {
		GN_CLEANUP(gn_free_p) char *name = gn_unpack_string(reply);
		GN_CLEANUP(gn_free_p) char *value = gn_unpack_u32(reply) ? gn_unpack_string(reply) : NULL;

		if (value)
			setenv(name, value, 0);
		else if (!reply->bad && !getenv(name))
			gn_log(GN_LOG_WARNING,
			       "the variable %s is too long for gossipnet exec, so it is not set", name);
	}
}

/* Receive the node's namespaces from the server, and run the command as a child process. This frees @c. */
static int run_locally(struct gn_channel *c, pid_t server, const char *node, char *const *command,
		       struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int netns = -1;
	GN_CLEANUP(gn_close_p) int hosts = -1;
	GN_CLEANUP(gn_close_p) int run = -1;
	int fds[GN_CHANNEL_FDS] = { -1, -1 };
	struct gn_unpack reply;
	bool is_container = false;
	int r = gn_control_wait_reply(c, GN_MESSAGE_EXEC_ENTER, &reply, err);

	if (r == 0) {
		free(gn_unpack_string(&reply)); /* the node's name */
		is_container = gn_unpack_u32(&reply);
		if (!is_container) /* a container has its own environment */
			set_group_variables(&reply);
		run = watch_run(c, server);
		if (run < 0)
			r = gn_fail(err, -errno, "cannot monitor the running network: %m");
		gn_channel_take_fds(c, fds);
	}
	gn_channel_free(c); /* release the server's client slot */
	netns = fds[0];
	hosts = fds[1];
	if (r == 0 && (netns < 0 || hosts < 0))
		r = gn_fail(err, -EBADMSG, "the running network did not send the namespaces of the node");
	const struct gn_exec_local here = {
		.node = { .netns = netns, .node = node, .hosts = hosts, .shares_pids = shares_pids },
		.is_container = is_container,
		.command = command,
		.run = run
	};

	return r < 0 ? r : gn_exec_local(&here, err);
}

/* ---- on either kernel ---- */

static int run_in(const struct gn_running_found *run, const char *node, char *const *command,
		  struct gn_err *err)
{
	struct gn_running_server server;
	struct gn_channel *c;
	int r = gn_running_connect(run->socket, &c, &server, err);

	if (r < 0)
		return r;
	const bool is_relayed = run->guest || run->distributed || server.is_under_sudo;
	const bool terminal = is_relayed && isatty(STDIN_FILENO) && isatty(STDOUT_FILENO);

	/* An untrusted server could pass any namespace, and any content for /etc/hosts. */
	if (server.untrusted && !is_relayed)
		r = gn_fail(err, -EPERM,
			    "refusing to enter a namespace of another user's network; run this "
			    "command as that user, or start the run with --kernel uml");
	if (r == 0)
		r = send_start(c, node, command, terminal, server.untrusted, err);
	if (r == 0 && !is_relayed)
		return run_locally(c, server.pid, node, command, err);
	if (r == 0)
		r = gn_exec_relay(c, terminal, err);
	gn_channel_free(c);
	return r;
}

int gn_exec(const char *run, const char *node, char *const *command, struct gn_err *err)
{
	struct gn_running_found found;
	int r = gn_running_find(run, &found, err);

	if (r < 0)
		return r;
	r = run_in(&found, node, command, err);
	while (*command && !strstr(*command, "netem"))
		command++;
	if (r > 0 && *command && !found.guest && !found.distributed)
		gn_log(GN_LOG_WARNING, "if node %s lacks netem, start the run with --kernel uml", node);
	/* Callers treat -EINVAL as a usage error, which the server's -EINVAL is not. */
	return r == -EINVAL ? -EIO : r;
}

pid_t gn_exec_spawn(const char *run, const char *node, char *const *command, int input, int ret_pipes[3],
		    struct gn_err *err)
{
	const struct gn_spawn_options o = { .name = "a process for the command",
					    .death_signal = SIGKILL,
					    .stdio = (const int[]){ input, GN_STDIO_PIPE, GN_STDIO_PIPE },
					    .keep = GN_FDS(0, 1, 2),
					    .ret_pipes = ret_pipes };
	const pid_t pid = gn_spawn(&o, err);
	struct gn_err why = { "" };

	if (pid)
		return pid;
	signal(SIGINT, SIG_DFL);
	signal(SIGQUIT, SIG_DFL);
	const int status = gn_exec(run, node, command, &why);

	if (status < 0 && *why.text)
		gn_log(GN_LOG_ERROR, "%s", why.text);
	_exit(status < 0 ? 1 : status);
}
