/* SPDX-License-Identifier: MIT */
#include "live/process/command_runners.h"

#include <sched.h>
#include <sys/socket.h>

#include "live/node/shm.h"
#include "live/process/command_proxy.h"
#include "util/compat.h"
#include "util/spawn.h"

#define POWER_TIMEOUT GN_SEC /* limit for a runner to make room in its socket */

enum { STARTING_MAX = 16 }; /* runners that start concurrently; signals are handled between batches */

struct runner {
	pid_t pid; /* 0 if the node has no runner */
	int socket;
};

struct gn_command_runners {
	const struct gn_topology *t;
	struct gn_command_proxy *proxy;	  /* in the coordinator, which has no runner of its own */
	struct gn_command_server *server; /* in an agent */
	int epoll;
	uint32_t left, starting;
	bool stopping;
	struct runner of[]; /* indexed by node */
};

int gn_command_runners_fd(const struct gn_command_runners *runners)
{
	return runners->proxy ? gn_command_proxy_fd(runners->proxy) : runners->epoll;
}

uint32_t gn_command_runners_left(const struct gn_command_runners *runners)
{
	return runners->proxy ? gn_command_proxy_left(runners->proxy) : runners->left;
}

bool gn_command_runners_run(struct gn_command_runners *runners, uint32_t node, uint32_t command)
{
	if (runners->proxy) {
		gn_command_proxy_run(runners->proxy, node, command);
		return true;
	}
	return send(runners->of[node].socket, &command, sizeof(command), MSG_DONTWAIT | MSG_NOSIGNAL) > 0;
}

int gn_command_runners_switch_power(struct gn_command_runners *runners, uint32_t node, bool on,
				    struct gn_err *err)
{
	const int socket = runners->of[node].socket;

	if (!runners->of[node].pid)
		return 0;
	gn_wait_for(socket, POLLOUT, gn_now() + POWER_TIMEOUT);
	return gn_command_runners_run(runners, node, on ? GN_REQUEST_POWER_ON : GN_REQUEST_POWER_OFF)
		       ? 0
		       : gn_fail(err, -ETIMEDOUT, "its command supervisor process does not respond");
}

/* Receive and validate a report. A runner has the privileges of its commands, and is equally
 * untrusted. */
static bool receive(const struct gn_command_runners *runners, int socket, struct gn_command_report *ret)
{
	const ssize_t n = recv(socket, ret, sizeof(*ret), MSG_DONTWAIT);

	if (n <= (ssize_t)offsetof(struct gn_command_report, output))
		return false;
	((char *)ret)[n - 1] = ret->reason.text[sizeof(ret->reason.text) - 1] = '\0';
	return ret->command < gn_all_commands(runners->t) && ret->outcome <= GN_COMMAND_ERROR;
}

int gn_command_runners_read(struct gn_command_runners *runners, uint32_t *ret_node,
			    struct gn_command_report *ret, struct gn_err *err)
{
	struct epoll_event e;

	if (runners->proxy)
		return gn_command_proxy_read(runners->proxy, ret_node, ret);
	while (epoll_wait(runners->epoll, &e, 1, 0) > 0) {
		const int socket = runners->of[e.data.u32].socket;

		*ret_node = e.data.u32;
		if (receive(runners, socket, ret))
			return 1;
		epoll_ctl(runners->epoll, EPOLL_CTL_DEL, socket, NULL);
		runners->left--;
		if (!runners->stopping)
			return gn_fail(err, -ECHILD, "node %s: its command supervisor process died",
				       runners->t->nodes[*ret_node].name);
	}
	return 0;
}

int gn_command_runners_forward(struct gn_command_runners *runners, struct gn_err *err)
{
	return runners && runners->server ? gn_command_server_forward(runners->server, err) : 0;
}

/* Start the command runner of @o->node as the init process of a new PID namespace. */
static int start_one(struct gn_command_runners *runners, const struct gn_network *net,
		     struct gn_command_runner_options *o, struct gn_err *err)
{
	struct epoll_event e = { .events = EPOLLIN, .data.u32 = o->node };

	o->enter.node = runners->t->nodes[o->node].name;
	o->enter.netns = gn_network_netns(net, o->node);
	const struct gn_spawn_options options = { .name = "its command supervisor",
						  .clone_flags = CLONE_NEWPID,
						  .block_signals = true,
						  .stdio = GN_STDIO_ALL_NULL,
						  .keep = GN_FDS(0, 1, 2, o->parent, o->enter.netns,
								 o->enter.hosts, GN_SHM_FDS),
						  .ret_socket = &o->socket };
	const pid_t pid = gn_spawn(&options, err);

	if (pid == 0)
		_exit(gn_command_runner_main(o));
	if (pid < 0)
		return gn_wrap(err, pid, "node %s", o->enter.node);
	runners->of[o->node] = (struct runner){ pid, o->socket };
	runners->left++;
	runners->starting++;
	return epoll_ctl(runners->epoll, EPOLL_CTL_ADD, o->socket, &e) < 0
		       ? gn_fail(err, -errno, "cannot monitor the node's command supervisor: epoll_ctl: %m")
		       : 0;
}

/* Wait until at most @most runners are still starting. */
static int await(struct gn_command_runners *runners, uint32_t most, const struct gn_cancel_check *cancel,
		 struct gn_err *err)
{
	struct gn_command_report report;
	uint32_t node;

	while (runners->starting > most) {
		const int r = gn_command_runners_read(runners, &node, &report, err);

		if (r < 0)
			return r;
		if (r && report.outcome == GN_COMMAND_ERROR)
			return gn_fail(err, -ECHILD, "cannot run commands in node %s: %s",
				       runners->t->nodes[node].name, report.reason.text);
		if (!r && !gn_keep_waiting(cancel))
			return gn_fail(err, -EINTR, "interrupted during startup; no result was written");
		runners->starting -= (uint32_t)r;
	}
	return 0;
}

static int start_all(struct gn_command_runners *runners, const struct gn_network *net, const char *dir,
		     const struct gn_cancel_check *cancel, struct gn_err *err)
{
	const struct gn_topology *t = runners->t;
	GN_CLEANUP(gn_close_p) int hosts = -1;
	GN_CLEANUP(gn_close_p) int self = pidfd_open(getpid(), 0);
	int r = self < 0 ? gn_fail(err, -errno, "cannot open a process file descriptor: pidfd_open: %m")
			 : gn_hosts_open(t, &hosts, err);
	struct gn_command_runner_options o = {
		.topology = t, .enter.hosts = hosts, .result_dir = dir, .parent = self
	};

	for (const struct gn_command_plan *c = t->commands; c < t->commands + gn_all_commands(t); c++) {
		for (uint32_t i = 0; r == 0 && i < c->n_nodes; i++) {
			o.node = c->nodes[i];
			r = runners->of[o.node].pid || !gn_is_local(t, o.node)
				    ? 0
				    : start_one(runners, net, &o, err);
			if (r == 0)
				r = await(runners, STARTING_MAX, cancel, err);
		}
	}
	return r < 0 ? r : await(runners, 0, cancel, err);
}

int gn_command_runners_new(const struct gn_topology *t, const struct gn_network *net, const char *dir,
			   struct gn_dispatcher *dispatcher, const struct gn_cancel_check *cancel,
			   struct gn_command_runners **ret, struct gn_err *err)
{
	struct gn_command_runners *runners =
		gn_alloc(1, sizeof(*runners) + t->n_nodes * sizeof(*runners->of));

	runners->t = t;
	runners->epoll = epoll_create1(EPOLL_CLOEXEC);
	int r = runners->epoll < 0
			? gn_fail(err, -errno, "cannot wait for the commands that run in the nodes: %m")
			: 0;

	if (r == 0 && gn_all_commands(t))
		r = start_all(runners, net, dir, cancel, err);
	if (r == 0 && gn_all_commands(t) && dispatcher)
		runners->server = gn_command_server_new(t, dispatcher, runners);
	if (r < 0)
		gn_command_runners_free(runners);
	else
		*ret = runners;
	return r;
}

int gn_command_runners_use_agents(struct gn_command_runners *runners, struct gn_dispatcher *agents,
				  struct gn_err *err)
{
	return gn_all_commands(runners->t) ? gn_command_proxy_new(runners->t, agents, &runners->proxy, err)
					   : 0;
}

void gn_command_runners_stop(struct gn_command_runners *runners)
{
	runners->stopping = true;
	if (runners->proxy)
		gn_command_proxy_stop(runners->proxy, false);
	for (uint32_t v = 0; v < runners->t->n_nodes; v++)
		if (runners->of[v].pid)
			shutdown(runners->of[v].socket, SHUT_WR);
}

void gn_command_runners_abort(struct gn_command_runners *runners)
{
	if (runners->proxy)
		gn_command_proxy_stop(runners->proxy, true);
	for (uint32_t v = 0; v < runners->t->n_nodes; v++)
		if (runners->of[v].pid)
			kill(runners->of[v].pid, SIGUSR1);
}

void gn_command_runners_free(struct gn_command_runners *runners)
{
	if (!runners)
		return;
	for (uint32_t v = 0; v < runners->t->n_nodes; v++)
		if (runners->of[v].pid)
			kill(runners->of[v].pid, SIGKILL);
	for (uint32_t v = 0; v < runners->t->n_nodes; v++) {
		if (!runners->of[v].pid)
			continue;
		gn_reap(runners->of[v].pid);
		close(runners->of[v].socket);
	}
	gn_command_proxy_free(runners->proxy);
	gn_command_server_free(runners->server);
	gn_close_p(&runners->epoll);
	free(runners);
}
