/* SPDX-License-Identifier: MIT */
#include "live/process/command_supervisors.h"

#include <sched.h>
#include <sys/socket.h>

#include "live/process/command_proxy.h"
#include "util/compat.h"
#include "util/priority.h"
#include "util/spawn.h"

#define POWER_TIMEOUT GN_SEC /* limit for a supervisor to make room in its socket */

enum { STARTING_MAX = 16 }; /* supervisors that start concurrently; signals are handled between batches */

struct supervisor {
	pid_t pid; /* 0 if the node has no supervisor */
	int socket;
};

struct gn_supervisors {
	const struct gn_topology *t;
	struct gn_command_proxy *proxy;	  /* in the coordinator, which has no supervisor of its own */
	struct gn_command_server *server; /* in an agent */
	int epoll;
	uint32_t left, starting;
	bool stopping, idle_priority;
	struct supervisor of[]; /* indexed by node */
};

int gn_supervisors_fd(const struct gn_supervisors *k)
{
	return k->proxy ? gn_command_proxy_fd(k->proxy) : k->epoll;
}

uint32_t gn_supervisors_left(const struct gn_supervisors *k)
{
	return k->proxy ? gn_command_proxy_left(k->proxy) : k->left;
}

bool gn_supervisors_run(struct gn_supervisors *k, uint32_t node, uint32_t command)
{
	if (k->proxy) {
		gn_command_proxy_run(k->proxy, node, command);
		return true;
	}
	return send(k->of[node].socket, &command, sizeof(command), MSG_DONTWAIT | MSG_NOSIGNAL) > 0;
}

int gn_supervisors_switch_power(struct gn_supervisors *k, uint32_t node, bool on, struct gn_err *err)
{
	const int socket = k->of[node].socket;

	if (!k->of[node].pid)
		return 0;
	gn_wait_for(socket, POLLOUT, gn_now() + POWER_TIMEOUT);
	return gn_supervisors_run(k, node, on ? GN_REQUEST_POWER_ON : GN_REQUEST_POWER_OFF)
		       ? 0
		       : gn_fail(err, -ETIMEDOUT, "its command supervisor process does not respond");
}

/* Receive and validate a report. A supervisor has the privileges of its commands, and is equally
 * untrusted. */
static bool receive(const struct gn_supervisors *k, int socket, struct gn_command_report *ret)
{
	const ssize_t n = recv(socket, ret, sizeof(*ret), MSG_DONTWAIT);

	if (n <= (ssize_t)offsetof(struct gn_command_report, output))
		return false;
	((char *)ret)[n - 1] = ret->reason.text[sizeof(ret->reason.text) - 1] = '\0';
	return ret->command < k->t->n_commands && ret->outcome <= GN_COMMAND_ERROR;
}

int gn_supervisors_read(struct gn_supervisors *k, uint32_t *ret_node, struct gn_command_report *ret,
			struct gn_err *err)
{
	struct epoll_event e;

	if (k->proxy)
		return gn_command_proxy_read(k->proxy, ret_node, ret);
	while (epoll_wait(k->epoll, &e, 1, 0) > 0) {
		const int socket = k->of[e.data.u32].socket;

		*ret_node = e.data.u32;
		if (receive(k, socket, ret))
			return 1;
		epoll_ctl(k->epoll, EPOLL_CTL_DEL, socket, NULL);
		k->left--;
		if (!k->stopping)
			return gn_fail(err, -ECHILD, "node %s: its command supervisor process died",
				       k->t->nodes[*ret_node].name);
	}
	return 0;
}

int gn_supervisors_forward(struct gn_supervisors *k, struct gn_err *err)
{
	return k && k->server ? gn_command_server_forward(k->server, err) : 0;
}

/* Start the command supervisor of @o->node as the init process of a new PID namespace. */
static int start_one(struct gn_supervisors *k, const struct gn_network *net,
		     struct gn_command_supervisor_options *o, struct gn_err *err)
{
	struct epoll_event e = { .events = EPOLLIN, .data.u32 = o->node };
	int ends[2];

	o->enter.node = k->t->nodes[o->node].name;
	o->enter.netns = gn_network_netns(net, o->node);
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0)
		return gn_fail(err, -errno, "node %s: cannot create a socket for its commands: %m",
			       o->enter.node);
	GN_CLEANUP(gn_close_p) int ours = ends[0];
	const struct gn_spawn_options options = { .name = "its command supervisor",
						  .clone_flags = CLONE_NEWPID,
						  .block_signals = true,
						  .stdio = GN_STDIO_ALL_NULL,
						  .keep = GN_FDS(0, 1, 2, ends[1], o->parent, o->enter.netns,
								 o->enter.hosts) };
	const pid_t pid = gn_spawn(&options, err);

	o->socket = ends[1];
	if (pid == 0 && k->idle_priority)
		gn_priority_set_idle();
	if (pid == 0)
		_exit(gn_command_supervisor_main(o));
	close(ends[1]);
	if (pid < 0)
		return gn_wrap(err, pid, "node %s", o->enter.node);
	k->of[o->node] = (struct supervisor){ pid, gn_steal_fd(&ours) };
	k->left++;
	k->starting++;
	return epoll_ctl(k->epoll, EPOLL_CTL_ADD, ends[0], &e) < 0
		       ? gn_fail(err, -errno, "cannot monitor the node's command supervisor: epoll_ctl: %m")
		       : 0;
}

/* Wait until at most @most supervisors are still starting. */
static int await(struct gn_supervisors *k, uint32_t most, const struct gn_cancel_check *cancel,
		 struct gn_err *err)
{
	struct gn_command_report report;
	uint32_t node;

	while (k->starting > most) {
		const int r = gn_supervisors_read(k, &node, &report, err);

		if (r < 0)
			return r;
		if (r && report.outcome == GN_COMMAND_ERROR)
			return gn_fail(err, -ECHILD, "cannot run commands in node %s: %s",
				       k->t->nodes[node].name, report.reason.text);
		if (!r && !gn_keep_waiting(cancel))
			return gn_fail(err, -EINTR, "interrupted during startup; no result was written");
		k->starting -= (uint32_t)r;
	}
	return 0;
}

static int start_all(struct gn_supervisors *k, const struct gn_network *net, const char *dir,
		     const struct gn_cancel_check *cancel, struct gn_err *err)
{
	const struct gn_topology *t = k->t;
	GN_CLEANUP(gn_close_p) int hosts = -1;
	GN_CLEANUP(gn_close_p) int self = pidfd_open(getpid(), 0);
	int r = self < 0 ? gn_fail(err, -errno, "cannot open a process file descriptor: pidfd_open: %m")
			 : gn_hosts_open(t, &hosts, err);
	struct gn_command_supervisor_options o = {
		.topology = t, .enter.hosts = hosts, .result_dir = dir, .parent = self
	};

	for (const struct gn_command_plan *c = t->commands; c < t->commands + t->n_commands; c++) {
		for (uint32_t i = 0; r == 0 && i < c->n_nodes; i++) {
			o.node = c->nodes[i];
			r = k->of[o.node].pid || !gn_is_local(t, o.node) ? 0 : start_one(k, net, &o, err);
			if (r == 0)
				r = await(k, STARTING_MAX, cancel, err);
		}
	}
	return r < 0 ? r : await(k, 0, cancel, err);
}

int gn_supervisors_new(const struct gn_topology *t, const struct gn_network *net, const char *dir,
		       struct gn_dispatcher *dispatcher, bool idle_priority,
		       const struct gn_cancel_check *cancel, struct gn_supervisors **ret, struct gn_err *err)
{
	struct gn_supervisors *k = calloc(1, sizeof(*k) + t->n_nodes * sizeof(*k->of));

	if (!k)
		return gn_fail(err, -ENOMEM, "out of memory");
	k->t = t;
	k->idle_priority = idle_priority;
	k->epoll = epoll_create1(EPOLL_CLOEXEC);
	int r = k->epoll < 0 ? gn_fail(err, -errno, "cannot wait for the commands that run in the nodes: %m")
			     : 0;

	if (r == 0 && t->n_commands && !gn_is_coordinator(t))
		r = start_all(k, net, dir, cancel, err);
	if (r == 0 && t->n_commands && dispatcher)
		r = gn_is_coordinator(t) ? gn_command_proxy_new(t, dispatcher, &k->proxy, err)
					 : gn_command_server_new(t, dispatcher, k, &k->server, err);
	if (r < 0)
		gn_supervisors_free(k);
	else
		*ret = k;
	return r;
}

void gn_supervisors_stop(struct gn_supervisors *k)
{
	k->stopping = true;
	if (k->proxy)
		gn_command_proxy_stop(k->proxy, false);
	for (uint32_t v = 0; v < k->t->n_nodes; v++)
		if (k->of[v].pid)
			shutdown(k->of[v].socket, SHUT_WR);
}

void gn_supervisors_abort(struct gn_supervisors *k)
{
	if (k->proxy)
		gn_command_proxy_stop(k->proxy, true);
	for (uint32_t v = 0; v < k->t->n_nodes; v++)
		if (k->of[v].pid)
			kill(k->of[v].pid, SIGUSR1);
}

struct gn_supervisors *gn_supervisors_free(struct gn_supervisors *k)
{
	if (!k)
		return NULL;
	for (uint32_t v = 0; v < k->t->n_nodes; v++)
		if (k->of[v].pid)
			kill(k->of[v].pid, SIGKILL);
	for (uint32_t v = 0; v < k->t->n_nodes; v++) {
		if (!k->of[v].pid)
			continue;
		gn_reap(k->of[v].pid);
		close(k->of[v].socket);
	}
	gn_command_proxy_free(k->proxy);
	gn_command_server_free(k->server);
	gn_close_p(&k->epoll);
	free(k);
	return NULL;
}
