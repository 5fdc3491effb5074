/* SPDX-License-Identifier: MIT */
#include "run/command_keepers.h"

#include <signal.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "run/processes.h"

enum { STARTING_MAX = 16 }; /* at a time: the user is heard in between */

struct keeper {
	pid_t pid; /* 0: the node has none */
	int socket;
};

struct gn_command_keepers {
	const struct gn_topology *t;
	int epoll;
	uint32_t left, starting;
	bool stopping;
	struct keeper of[]; /* by node */
};

int gn_command_keepers_fd(const struct gn_command_keepers *k)
{
	return k->epoll;
}

uint32_t gn_command_keepers_left(const struct gn_command_keepers *k)
{
	return k->left;
}

bool gn_command_keepers_order(struct gn_command_keepers *k, uint32_t node, uint32_t command)
{
	return send(k->of[node].socket, &command, sizeof(command), MSG_DONTWAIT | MSG_NOSIGNAL) > 0;
}

/* A keeper has the rights of its commands, and is trusted no more than they are. */
static bool receive(const struct gn_command_keepers *k, int socket, struct gn_command_report *ret)
{
	const ssize_t n = recv(socket, ret, sizeof(*ret), MSG_DONTWAIT);

	if (n <= (ssize_t)offsetof(struct gn_command_report, output))
		return false;
	((char *)ret)[n - 1] = ret->reason.text[sizeof(ret->reason.text) - 1] = '\0';
	return ret->command < k->t->n_commands && ret->outcome <= GN_COMMAND_ERROR;
}

int gn_command_keepers_read(struct gn_command_keepers *k, uint32_t *ret_node, struct gn_command_report *ret,
			    struct gn_err *err)
{
	struct epoll_event e;

	while (epoll_wait(k->epoll, &e, 1, 0) > 0) {
		const int socket = k->of[e.data.u32].socket;

		*ret_node = e.data.u32;
		if (receive(k, socket, ret))
			return 1;
		epoll_ctl(k->epoll, EPOLL_CTL_DEL, socket, NULL);
		k->left--;
		if (!k->stopping)
			return gn_fail(err, -ECHILD, "node %s: the process that runs its commands has died",
				       k->t->nodes[*ret_node].name);
	}
	return 0;
}

/* Return: 0 or -errno. */
static int fork_keeper(struct gn_command_keepers *k, struct gn_command_keeper_options *o)
{
	static const struct gn_process_type type = { .own_pids = true };
	struct epoll_event e = { .events = EPOLLIN, .data.u32 = o->node };
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0)
		return -errno;
	GN_CLEANUP(gn_close_p) int ours = ends[0];
	const pid_t pid = gn_nodes_clone(&type, 0);

	o->socket = ends[1];
	if (pid == 0)
		_exit(gn_command_keeper_live(o));
	close(ends[1]);
	if (pid < 0)
		return pid;
	k->of[o->node] = (struct keeper){ pid, gn_steal_fd(&ours) };
	k->left++;
	k->starting++;
	return epoll_ctl(k->epoll, EPOLL_CTL_ADD, ends[0], &e) < 0 ? -errno : 0;
}

/* Until no more than @most are on their way into their nodes. */
static int await(struct gn_command_keepers *k, uint32_t most, const struct gn_patience *patience,
		 struct gn_err *err)
{
	struct gn_command_report report;
	uint32_t node;

	while (k->starting > most) {
		const int r = gn_command_keepers_read(k, &node, &report, err);

		if (r < 0)
			return r;
		if (r && report.outcome == GN_COMMAND_ERROR)
			return gn_fail(err, -ECHILD, "commands in %s: %s", k->t->nodes[node].name,
				       report.reason.text);
		if (!r && !gn_go_on_waiting(patience))
			return gn_fail(err, -EINTR, "interrupted while starting; nothing is left");
		k->starting -= (uint32_t)r;
	}
	return 0;
}

static int start_one(struct gn_command_keepers *k, const struct gn_network *net,
		     struct gn_command_keeper_options *o, struct gn_err *err)
{
	o->enter.node = k->t->nodes[o->node].name;
	o->enter.netns = gn_network_netns(net, o->node);
	const int r = k->of[o->node].pid ? 0 : fork_keeper(k, o);

	return r < 0 ? gn_fail(err, r, "a process for the commands in %s: %s", o->enter.node, strerror(-r))
		     : 0;
}

static int start_all(struct gn_command_keepers *k, const struct gn_network *net, const char *folder,
		     const struct gn_patience *patience, struct gn_err *err)
{
	const struct gn_topology *t = k->t;
	GN_CLEANUP(gn_close_p) int hosts = -1;
	GN_CLEANUP(gn_close_p) int self = pidfd_open(getpid(), 0);
	int r = self < 0 ? gn_fail(err, -errno, "pidfd_open: %m") : gn_hosts_open(t, &hosts, err);
	struct gn_command_keeper_options o = {
		.topology = t, .enter.hosts = hosts, .folder = folder, .parent = self
	};

	for (const struct gn_command_plan *c = t->commands; c < t->commands + t->n_commands; c++) {
		for (uint32_t i = 0; r == 0 && i < c->n_nodes; i++) {
			o.node = c->nodes[i];
			r = start_one(k, net, &o, err);
			if (r == 0)
				r = await(k, STARTING_MAX, patience, err);
		}
	}
	return r < 0 ? r : await(k, 0, patience, err);
}

int gn_command_keepers_new(const struct gn_topology *t, const struct gn_network *net, const char *folder,
			   const struct gn_patience *patience, struct gn_command_keepers **ret,
			   struct gn_err *err)
{
	struct gn_command_keepers *k = calloc(1, sizeof(*k) + t->n_nodes * sizeof(*k->of));

	if (!k)
		return gn_fail(err, -ENOMEM, "out of memory");
	k->t = t;
	k->epoll = epoll_create1(EPOLL_CLOEXEC);
	int r = k->epoll < 0 ? gn_fail(err, -errno, "cannot wait for commands: %m") : 0;

	if (r == 0 && t->n_commands)
		r = start_all(k, net, folder, patience, err);
	if (r < 0)
		gn_command_keepers_free(k);
	else
		*ret = k;
	return r;
}

void gn_command_keepers_stop(struct gn_command_keepers *k)
{
	k->stopping = true;
	for (uint32_t v = 0; v < k->t->n_nodes; v++)
		if (k->of[v].pid)
			shutdown(k->of[v].socket, SHUT_WR);
}

struct gn_command_keepers *gn_command_keepers_free(struct gn_command_keepers *k)
{
	if (!k)
		return NULL;
	for (uint32_t v = 0; v < k->t->n_nodes; v++)
		if (k->of[v].pid)
			kill(k->of[v].pid, SIGKILL);
	for (uint32_t v = 0; v < k->t->n_nodes; v++) {
		if (!k->of[v].pid)
			continue;
		waitpid(k->of[v].pid, NULL, 0);
		close(k->of[v].socket);
	}
	gn_close_p(&k->epoll);
	free(k);
	return NULL;
}
