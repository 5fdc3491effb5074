/* SPDX-License-Identifier: MIT */
/*
 * The first processes of nodes are forked by a starter, one for each type, as children of the run's process.
 * That has a descriptor for each node, which every child of its own would have to copy and close. A starter
 * has none of them, does once what all of its type need done, and works while the network is wired.
 */
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "run/processes.h"
#include "util/pass.h"
#include "util/priority.h"
#include "util/privileges.h"

enum { ASKED_MAX = 128 }; /* so many requests, or answers, have room in a socket */

/* To a request, which is a node with its namespace. */
struct answer {
	uint32_t node;
	pid_t pid; /* or -errno */
};

/* Return: NULL: none of this type runs there from the start. */
static struct gn_node_process *process_in(const struct gn_nodes *n, uint32_t node, size_t type)
{
	struct gn_node_process *p = &n->processes[node];

	while (p && p->type != gn_process_types[type])
		p = p->beside;
	return p && !p->absent ? p : NULL;
}

/* ---- the starter ---- */

static pid_t start(const struct gn_nodes *n, size_t type, struct gn_node_job job)
{
	const struct gn_node_process *p = process_in(n, job.node, type);

	if (p->beside) /* a program waits until it can gossip, and speaks for both */
		job.ready_fd = -1;
	const pid_t pid = job.netns < 0 ? -EMFILE : gn_nodes_clone(p->type, CLONE_PARENT);

	if (pid == 0)
		_exit(p->type->live(p->common, &job));
	return pid;
}

static _Noreturn void serve(const struct gn_nodes *n, size_t type, int socket, struct gn_node_job job)
{
	if (gn_die_with_parent(job.parent_pid, NULL))
		_exit(1);
	prctl(PR_SET_NAME, "starter", 0, 0, 0);
	gn_priority_set(0, GN_PRIORITY_HIGH);
	if (gn_process_types[type]->prepare)
		gn_process_types[type]->prepare(n->common[type]);
	while (gn_pass_receive(socket, &job.node, sizeof(job.node), &job.netns)) {
		const struct answer a = { job.node, start(n, type, job) };

		gn_close_p(&job.netns);
		if (gn_pass_send(socket, &a, sizeof(a), -1))
			continue;
		if (a.pid > 0) /* nobody will know of it */
			kill(a.pid, SIGKILL);
		break;
	}
	_exit(0);
}

/* ---- the run's process ---- */

static void find_next(struct gn_nodes *n, size_t type, uint32_t from)
{
	while (from < n->topology->n_nodes && !process_in(n, from, type))
		from++;
	n->starters[type].next = from;
}

static int open_starter(struct gn_nodes *n, size_t type, int ready, struct gn_err *err)
{
	const struct gn_node_job job = { .topology = n->topology, .ready_fd = ready, .parent_pid = getpid() };
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0)
		return gn_fail(err, -errno, "socketpair: %m");
	GN_CLEANUP(gn_close_p) int ours = ends[0];
	const pid_t pid = fork();

	if (pid == 0)
		serve(n, type, ends[1], job);
	gn_close_p(&ends[1]);
	if (pid < 0)
		return gn_fail(err, -errno, "cannot fork the process that starts the nodes: %m");
	gn_nodes_join_group(n, pid); /* and with it all that it starts */
	n->starters[type].pid = pid;
	n->starters[type].socket = gn_steal_fd(&ours);
	return 0;
}

int gn_starters_open(struct gn_nodes *n, struct gn_err *err)
{
	int ready[2], r = 0;

	if (pipe2(ready, O_CLOEXEC | O_NONBLOCK) < 0)
		return gn_fail(err, -errno, "cannot make a pipe: %m");
	n->ready_fd = ready[0];
	for (size_t type = 0; r == 0 && gn_process_types[type]; type++) {
		find_next(n, type, 0);
		if (n->starters[type].next < n->topology->n_nodes)
			r = open_starter(n, type, ready[1], err);
	}
	close(ready[1]);
	return r;
}

/* @flags: 0 waits for all. The first failure is kept. */
static void take_answers(struct gn_nodes *n, size_t type, int flags)
{
	struct gn_starter *s = &n->starters[type];
	struct answer a;

	for (; s->asked; s->asked--) {
		const ssize_t got = TEMP_FAILURE_RETRY(recv(s->socket, &a, sizeof(a), flags));

		if (got < 0 && errno == EAGAIN)
			return;
		if (got == sizeof(a) && a.pid > 0) {
			process_in(n, a.node, type)->pid = a.pid;
			n->alive++;
		} else if (!s->failure) {
			s->failure = got == sizeof(a) ? gn_nodes_cannot_fork(n, a.node, a.pid, &s->why)
						      : gn_fail(&s->why, -ECHILD,
								"the process that starts the nodes has died");
		}
	}
}

static int ask(struct gn_nodes *n, size_t type, const struct gn_network *net, uint32_t end,
	       struct gn_err *err)
{
	struct gn_starter *s = &n->starters[type];

	take_answers(n, type, MSG_DONTWAIT);
	if (s->failure)
		return gn_fail(err, s->failure, "%s", s->why.text);
	for (; s->next < end && s->asked < ASKED_MAX; s->asked++) {
		if (!gn_pass_send(s->socket, &s->next, sizeof(s->next), gn_network_netns(net, s->next)))
			return gn_fail(err, -errno, "the process that starts the nodes does not listen: %m");
		find_next(n, type, s->next + 1);
	}
	return 0;
}

int gn_nodes_start(struct gn_nodes *n, const struct gn_network *net, uint32_t wired, struct gn_err *err)
{
	const uint32_t end = GN_MIN(wired, n->topology->n_nodes);
	int r = 0;

	for (size_t type = 0; r == 0 && gn_process_types[type]; type++)
		if (wired == GN_NONE || gn_process_types[type]->waits_for_go)
			r = ask(n, type, net, end, err);
	gn_nodes_count_ready(n); /* the pipe must not fill up */
	if (n->alive == n->first_lives)
		gn_starters_close(n);
	return r;
}

void gn_starters_catch_up(struct gn_nodes *n)
{
	for (size_t type = 0; gn_process_types[type]; type++)
		take_answers(n, type, 0);
}

void gn_starters_close(struct gn_nodes *n)
{
	for (size_t type = 0; gn_process_types[type]; type++) {
		struct gn_starter *s = &n->starters[type];

		if (!s->pid)
			continue;
		shutdown(s->socket, SHUT_RDWR);
		take_answers(n, type, 0);
		close(s->socket);
		if (!waitpid(s->pid, NULL, WNOHANG)) {
			kill(s->pid, SIGCONT); /* somebody may have stopped it */
			waitpid(s->pid, NULL, 0);
		}
		s->pid = 0;
	}
}
