/* SPDX-License-Identifier: MIT */
/* Operations on the processes of one node: fork, kill, pause, resume and restart. */
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>

#include "live/process/processes.h"
#include "util/priority.h"
#include "util/spawn.h"

/* The first process leads the group. If all members have exited, a new group is created. */
void gn_nodes_join_group(struct gn_nodes *n, pid_t pid)
{
	if (!n->group || setpgid(pid, n->group) < 0)
		setpgid(pid, pid);
	n->group = getpgid(pid);
}

/* The init process of a PID namespace receives only signals that it handles or blocks, so block them from
 * the start. */
pid_t gn_nodes_clone(const struct gn_nodes *n, const struct gn_process_type *type, unsigned long flags)
{
	const struct gn_spawn_options o = { .name = "a node process",
					    .clone_flags = flags | (type->own_pids ? CLONE_NEWPID : 0),
					    .block_signals = type->own_pids };
	const pid_t pid = gn_spawn(&o, NULL);

	if (pid == 0 && n->lowers_priority)
		gn_priority_set_idle();
	return pid;
}

int gn_nodes_cannot_fork(const struct gn_nodes *n, uint32_t node, int code, struct gn_err *err)
{
	return gn_fail(err, code, "node %s: cannot fork its process: %s%s", n->topology->nodes[node].name,
		       strerror(-code),
		       code == -EAGAIN ? "; raise the process limit (ulimit -u, kernel.pid_max)" : "");
}

/* Fork a process for a restart. Return: its PID, or a negative errno. */
static pid_t fork_process(struct gn_nodes *n, uint32_t node, const struct gn_node_process *p, bool standby,
			  const struct gn_network *net, struct gn_err *err)
{
	const struct gn_node_job job = {
		.topology = n->topology,
		.node = node,
		.netns = gn_network_netns(net, node),
		.ready_fd = -1,
		.parent_pid = getpid(),
		.generation = p->generation + standby,
		.standby = standby,
		.restarted_at = p->restarted,
	};
	const pid_t pid = gn_nodes_clone(n, p->type, 0);

	if (pid < 0)
		return gn_nodes_cannot_fork(n, node, pid, err);
	if (pid == 0) {
		gn_cgroups_join_early(n->cgroups, n->topology->nodes[node].name);
		_exit(p->type->run(p->common, &job));
	}
	gn_nodes_join_group(n, pid);
	return pid;
}

bool gn_nodes_record_exit(struct gn_nodes *n, struct gn_node_process *p)
{
	p->absent = p->ending;
	p->pid = 0;
	p->ending = p->paused = false;
	n->alive--;
	n->absent += p->absent;
	return p->absent;
}

/* A supervisor must not become a real-time process. While it reaps a program, the kernel spins until the
 * program's exiting threads have released their entries in /proc, and those threads would get no CPU time. */
void gn_nodes_hasten_exit(const struct gn_node_process *p)
{
	gn_priority_set(p->pid, p->type->own_pids ? GN_PRIORITY_HIGH : GN_PRIORITY_REALTIME);
}

/* ---- fault injection ---- */

static bool runs(const struct gn_node_process *p)
{
	return p->pid && !p->ending;
}

static void send_signal(const struct gn_node_process *p, uint32_t node, int signal)
{
	p->type->signal(p->common, node, p->pid, signal);
	if (signal == SIGKILL)
		gn_nodes_hasten_exit(p);
}

/* Send a terminating signal to a node's processes. Return: whether any was running. */
static bool end(struct gn_nodes *n, uint32_t node, int signal)
{
	bool any = false;

	for (struct gn_node_process *p = &n->processes[node]; p; p = p->beside) {
		if (!runs(p))
			continue;
		send_signal(p, node, signal);
		any = p->ending = true;
		p->paused &= signal != SIGKILL; /* SIGKILL also ends a pause */
	}
	return any;
}

bool gn_nodes_kill(struct gn_nodes *n, uint32_t node)
{
	return end(n, node, SIGKILL);
}

void gn_nodes_kill_leaving(struct gn_nodes *n, uint32_t node)
{
	for (struct gn_node_process *p = &n->processes[node]; p; p = p->beside) {
		if (!p->pid || !p->ending)
			continue;
		send_signal(p, node, SIGKILL);
		p->paused = false;
	}
}

bool gn_nodes_leave(struct gn_nodes *n, uint32_t node)
{
	return end(n, node, SIGTERM);
}

bool gn_nodes_pause(struct gn_nodes *n, uint32_t node)
{
	bool any = false;

	for (struct gn_node_process *p = &n->processes[node]; p; p = p->beside) {
		if (!runs(p) || p->paused)
			continue;
		send_signal(p, node, SIGSTOP);
		any = p->paused = true;
	}
	return any;
}

bool gn_nodes_resume(struct gn_nodes *n, uint32_t node)
{
	bool any = false;

	for (struct gn_node_process *p = &n->processes[node]; p; p = p->beside) {
		if (!p->pid || !p->paused)
			continue;
		send_signal(p, node, SIGCONT);
		p->paused = false;
		any = true;
	}
	return any;
}

bool gn_nodes_drop_next(struct gn_nodes *n, uint32_t node, uint32_t datagrams)
{
	const struct gn_node_process *p = &n->processes[node];

	if (!runs(p) || !p->type->drop_next)
		return false;
	p->type->drop_next(p->common, node, datagrams);
	return true;
}

bool gn_nodes_lacks_process(const struct gn_nodes *n, uint32_t node)
{
	for (const struct gn_node_process *p = &n->processes[node]; p; p = p->beside)
		if (!p->pid || (runs(p) && p->type->is_done && p->type->is_done(p->common, node)))
			return true;
	return false;
}

/* Processes are reaped only once per tick. In a coordinator, they are no children and waitid() fails. */
bool gn_nodes_has_supervisor(const struct gn_nodes *n, uint32_t node)
{
	const pid_t pid = n->topology->nodes[node].program ? gn_nodes_program(n, node)->pid : 0;
	siginfo_t exited = { .si_pid = 0 };

	return pid && (waitid(P_PID, (id_t)pid, &exited, WEXITED | WNOHANG | WNOWAIT) || !exited.si_pid);
}

static void finish(struct gn_nodes *n, uint32_t node, struct gn_node_process *p)
{
	const gn_time deadline = gn_now() + 20 * GN_MSEC;
	bool killed = false;

	while (p->pid && waitpid(p->pid, NULL, WNOHANG) != p->pid) {
		if (!killed && (p->paused || gn_now() > deadline)) {
			send_signal(p, node, SIGKILL);
			killed = true;
		}
		poll(NULL, 0, 1);
	}
	if (p->pid)
		gn_nodes_record_exit(n, p);
}

void gn_nodes_finish(struct gn_nodes *n, uint32_t node)
{
	for (struct gn_node_process *p = &n->processes[node]; p; p = p->beside)
		finish(n, node, p);
}

int gn_nodes_prepare(struct gn_nodes *n, uint32_t node, const struct gn_network *net, struct gn_err *err)
{
	struct gn_node_process *p = &n->processes[node]; /* programs have no standby process */

	if (!p->type || p->pid || p->standby || !p->type->begin)
		return 0;
	pid_t pid = fork_process(n, node, p, true, net, err);

	if (pid < 0)
		return pid;
	p->standby = pid;
	n->standbys++;
	return 1;
}

static int restart(struct gn_nodes *n, uint32_t node, struct gn_node_process *p, gn_time born,
		   const struct gn_network *net, struct gn_err *err)
{
	p->generation++;
	p->restarted = born;
	if (p->type->begin)
		p->type->begin(p->common, node, p->generation, born);
	const pid_t pid = p->standby ? p->standby : fork_process(n, node, p, false, net, err);

	if (pid < 0)
		return pid;
	n->alive++;
	n->standbys -= p->standby != 0;
	n->absent -= p->absent;
	p->pid = pid;
	p->standby = 0;
	p->absent = false;
	return 0;
}

int gn_nodes_restart(struct gn_nodes *n, uint32_t node, gn_time born, const struct gn_network *net,
		     struct gn_err *err)
{
	int r = 0;

	for (struct gn_node_process *p = &n->processes[node]; r == 0 && p; p = p->beside)
		r = restart(n, node, p, born, net, err);
	return r;
}
