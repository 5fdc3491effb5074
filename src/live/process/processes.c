/* SPDX-License-Identifier: MIT */
#include "live/process/processes.h"

#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "live/node/enter.h"
#include "live/node/program/process.h"
#include "live/process/pool.h"
#include "util/fd_passing.h"
#include "util/printable.h"
#include "util/priority.h"
#include "util/proc.h"
#include "util/spawn.h"

/* The kinds of process that can run in a node, followed by NULL. */
static const struct gn_process_type *const process_types[GN_PROCESS_TYPES_MAX] = { &gn_gossip_process,
										   &gn_program_process };

/* The first process leads the group. If all members have exited, a new group is created. */
static void join_group(void *nodes, pid_t pid)
{
	struct gn_nodes *n = nodes;

	if (!n->group || setpgid(pid, n->group) < 0)
		setpgid(pid, pid);
	n->group = getpgid(pid);
}

/* Fork the process @p, which runs @job. The init process of a PID namespace receives only signals that it
 * handles or blocks, so block them from the start. Return: the PID, or a negative errno. */
static pid_t clone_process(const struct gn_nodes *n, const struct gn_node_process *p,
			   const struct gn_node_job *job, unsigned long flags)
{
	const struct gn_spawn_options o = { .name = "a node process",
					    .clone_flags = flags | (p->type->own_pids ? CLONE_NEWPID : 0),
					    .block_signals = p->type->own_pids };
	const pid_t pid = gn_spawn(&o, NULL);

	if (pid)
		return pid;
	gn_cgroups_join_early(n->cgroups, &n->topology->nodes[job->node]);
	_exit(p->type->run(p->common, job));
}

static int cannot_fork(const struct gn_nodes *n, uint32_t node, int code, struct gn_err *err)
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
	const pid_t pid = clone_process(n, p, &job, 0);

	if (pid < 0)
		return cannot_fork(n, node, pid, err);
	join_group(n, pid);
	return pid;
}

static bool count_exit(struct gn_nodes *n, struct gn_node_process *p)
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
static void hasten_exit(const struct gn_node_process *p)
{
	gn_priority_set(p->pid, p->type->own_pids ? GN_PRIORITY_HIGH : GN_PRIORITY_REALTIME);
}

/* ---- fault injection ---- */

#define ORDER_TIMEOUT (500 * GN_MSEC)

static bool runs(const struct gn_node_process *p)
{
	return p->pid && !p->ending;
}

/* Return the state into which @signal would put a process of the node's own. A stopped process handles
 * SIGTERM only when it continues. */
static enum gn_ordered_state state_after(const struct gn_node_process *p, int signal)
{
	if (signal == SIGKILL)
		return GN_ORDER_KILLED;
	if (signal == SIGSTOP || (signal == SIGTERM && p->paused))
		return GN_ORDER_PAUSED;
	return signal == SIGTERM || p->ending ? GN_ORDER_LEFT : GN_ORDER_RUNNING;
}

static void send_signal(const struct gn_nodes *n, struct gn_node_process *p, uint32_t node, int signal)
{
	if (p->is_shared) {
		p->type->signal(p->common, node, 0, signal);
		p->signaled = gn_now();
		gn_gossip_pool_order(n->pool, node, p->generation, state_after(p, signal));
		return;
	}
	if (n->before_signal && p->type->own_pids)
		n->before_signal(n->context, node, signal);
	p->type->signal(p->common, node, p->pid, signal);
	if (signal == SIGKILL)
		hasten_exit(p);
}

/* Open the mount namespace of the supervisor @pid if that is complete, or return -1. */
static int open_mounts(pid_t pid)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("/proc/%d/ns/mnt", (int)pid);

	return gn_has_own_proc(pid) ? open(path, O_RDONLY | O_CLOEXEC) : -1;
}

/* Send a terminating signal to a node's processes. Return: whether any was running. */
static bool end(struct gn_nodes *n, uint32_t node, int signal)
{
	bool any = false;

	for (struct gn_node_process *p = &n->processes[node]; p; p = p->beside) {
		if (!runs(p))
			continue;
		const bool has_files = p->type->own_pids && !n->topology->nodes[node].program->container;
		const int mounts = has_files ? open_mounts(p->pid) : -1;

		send_signal(n, p, node, signal);
		if (mounts >= 0) {
			gn_close_p(&p->mounts);
			p->mounts = mounts;
		}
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
		send_signal(n, p, node, SIGKILL);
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
		send_signal(n, p, node, SIGSTOP);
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
		send_signal(n, p, node, SIGCONT);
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

/* A shared process that hangs cannot end a node. It obeys a later order correctly nevertheless. */
static bool has_finished(const struct gn_nodes *n, uint32_t node, const struct gn_node_process *p)
{
	if (!p->is_shared)
		return waitpid(p->pid, NULL, WNOHANG) == p->pid;
	return gn_gossip_pool_has_ended(n->pool, node, p->generation) ||
	       (!p->paused && gn_now() > p->signaled + ORDER_TIMEOUT);
}

static void finish(struct gn_nodes *n, uint32_t node, struct gn_node_process *p)
{
	const gn_time deadline = gn_now() + 20 * GN_MSEC;
	bool killed = false;

	while (p->pid && !has_finished(n, node, p)) {
		if (!killed && (p->paused || gn_now() > deadline)) {
			send_signal(n, p, node, SIGKILL);
			p->paused = false;
			killed = true;
		}
		poll(NULL, 0, 1);
	}
	if (p->pid)
		count_exit(n, p);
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
	if (p->is_shared) {
		gn_gossip_pool_order(n->pool, node, p->generation + 1, GN_ORDER_STANDBY);
		return 0;
	}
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
	p->is_shared = p->is_shared && gn_gossip_pool_pid_of(n->pool, node);
	const pid_t pid = p->is_shared ? gn_gossip_pool_pid_of(n->pool, node)
				       : p->standby ?: fork_process(n, node, p, false, net, err);

	if (pid < 0)
		return pid;
	if (p->is_shared)
		gn_gossip_pool_order(n->pool, node, p->generation, GN_ORDER_RUNNING);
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

/* ---- fork servers ---- */

enum { PENDING_MAX = 128 }; /* this many requests or replies fit into the socket buffer */

/* The reply to a fork request. A request consists of a node ID and the node's network namespace. */
struct reply {
	uint32_t node;
	pid_t pid; /* or -errno */
};

/* Return the process of this type that a fork server starts in @node, or NULL. */
static struct gn_node_process *process_in(const struct gn_nodes *n, uint32_t node, size_t type)
{
	struct gn_node_process *p = &n->processes[node];

	while (p && p->type != process_types[type])
		p = p->beside;
	return p && !p->absent && !p->is_shared ? p : NULL;
}

/* ---- in the fork server ---- */

static pid_t start(const struct gn_nodes *n, size_t type, struct gn_node_job job)
{
	const struct gn_node_process *p = process_in(n, job.node, type);

	if (p->beside) /* the node's program waits for the gossip process and reports readiness for both */
		job.ready_fd = -1;
	return job.netns < 0 ? -EMFILE : clone_process(n, p, &job, CLONE_PARENT);
}

static _Noreturn void serve(const struct gn_nodes *n, size_t type, int socket, struct gn_node_job job)
{
	prctl(PR_SET_NAME, "starter", 0, 0, 0);
	gn_priority_set(0, GN_PRIORITY_HIGH);
	if (process_types[type]->prepare)
		process_types[type]->prepare(n->common[type]);
	while (gn_receive_with_fd(socket, &job.node, sizeof(job.node), &job.netns)) {
		const struct reply a = { job.node, start(n, type, job) };

		gn_close_p(&job.netns);
		if (gn_send_with_fd(socket, &a, sizeof(a), -1))
			continue;
		if (a.pid > 0) /* the main process will never learn this PID */
			kill(a.pid, SIGKILL);
		break;
	}
	_exit(0);
}

/* ---- in the main process ---- */

static void find_next(struct gn_nodes *n, size_t type, uint32_t from)
{
	while (from < n->topology->n_nodes && !process_in(n, from, type))
		from++;
	n->fork_servers[type].next = from;
}

static int open_server(struct gn_nodes *n, size_t type, int ready, struct gn_err *err)
{
	const struct gn_node_job job = { .topology = n->topology, .ready_fd = ready, .parent_pid = getpid() };
	struct gn_fork_server *s = &n->fork_servers[type];
	const struct gn_spawn_options o = { .name = "the fork server",
					    .death_signal = SIGKILL,
					    .ret_socket = &s->socket };
	const pid_t pid = gn_spawn(&o, err);

	if (pid == 0)
		serve(n, type, s->socket, job);
	if (pid < 0)
		return pid;
	join_group(n, pid); /* the processes that it forks inherit the group */
	s->pid = pid;
	return 0;
}

int gn_fork_servers_open(struct gn_nodes *n, struct gn_err *err)
{
	int ready[2], r = 0;

	if (pipe2(ready, O_CLOEXEC | O_NONBLOCK) < 0)
		return gn_fail(err, -errno, "cannot create a pipe: %m");
	n->ready_fd = ready[0];
	if (n->pool)
		r = gn_gossip_pool_spawn(n->pool, ready[1], join_group, n, err);
	for (size_t type = 0; r == 0 && process_types[type]; type++) {
		find_next(n, type, 0);
		if (n->fork_servers[type].next < n->topology->n_nodes)
			r = open_server(n, type, ready[1], err);
	}
	close(ready[1]);
	return r;
}

/* Read the replies, and keep the first error. @flags: for recv(); 0 waits for all replies. */
static void read_replies(struct gn_nodes *n, size_t type, int flags)
{
	struct gn_fork_server *s = &n->fork_servers[type];
	struct reply a;

	for (; s->pending; s->pending--) {
		const ssize_t got = TEMP_FAILURE_RETRY(recv(s->socket, &a, sizeof(a), flags));

		if (got < 0 && errno == EAGAIN)
			return;
		if (got == sizeof(a) && a.pid > 0) {
			process_in(n, a.node, type)->pid = a.pid;
			n->alive++;
		} else if (!s->failure) {
			s->failure =
				got == sizeof(a)
					? cannot_fork(n, a.node, a.pid, &s->why)
					: gn_fail(&s->why, -ECHILD,
						  "the fork server, which starts the node processes, died");
		}
	}
}

static int request_forks(struct gn_nodes *n, size_t type, const struct gn_network *net, uint32_t end,
			 struct gn_err *err)
{
	struct gn_fork_server *s = &n->fork_servers[type];

	read_replies(n, type, MSG_DONTWAIT);
	if (s->failure)
		return gn_fail(err, s->failure, "%s", s->why.text);
	for (; s->next < end && s->pending < PENDING_MAX; s->pending++) {
		if (!gn_send_with_fd(s->socket, &s->next, sizeof(s->next), gn_network_netns(net, s->next)))
			return gn_fail(err, -errno,
				       "cannot send a request to the fork server, which "
				       "starts the node processes: %m");
		find_next(n, type, s->next + 1);
	}
	return 0;
}

static void fork_servers_close(struct gn_nodes *n)
{
	for (size_t type = 0; process_types[type]; type++) {
		struct gn_fork_server *s = &n->fork_servers[type];

		if (!s->pid)
			continue;
		shutdown(s->socket, SHUT_RDWR);
		read_replies(n, type, 0);
		close(s->socket);
		if (!waitpid(s->pid, NULL, WNOHANG)) {
			kill(s->pid, SIGCONT); /* it may have been stopped from outside */
			gn_reap(s->pid);
		}
		s->pid = 0;
	}
}

static int cannot_add(const struct gn_nodes *n, uint32_t node, int code, struct gn_err *err)
{
	const struct gn_node_process *p = &n->processes[node];
	char why[512];

	p->type->get_error(p->common, gn_gossip_pool_culprit(n->pool, node), why, sizeof(why));
	gn_make_printable(why);
	return gn_fail(err, code, "node %s: its shared gossip process cannot start it: %s",
		       n->topology->nodes[node].name, *why ? why : strerror(-code));
}

static int add_to_pool(struct gn_nodes *n, const struct gn_network *net, uint32_t end, struct gn_err *err)
{
	for (; n->pool && n->next_shared < end; n->next_shared++) {
		const uint32_t node = n->next_shared;

		if (!n->processes[node].is_shared)
			continue;
		const pid_t pid = gn_gossip_pool_pid_of(n->pool, node);
		const int r = pid ? gn_gossip_pool_add(n->pool, node, gn_network_netns(net, node)) : -ECHILD;

		if (r == -EAGAIN)
			break;
		if (r < 0)
			return cannot_add(n, node, r, err);
		n->processes[node].pid = pid;
		n->alive++;
	}
	return 0;
}

int gn_nodes_start(struct gn_nodes *n, const struct gn_network *net, uint32_t wired, struct gn_err *err)
{
	const uint32_t end = GN_MIN(wired, n->topology->n_nodes);
	int r = add_to_pool(n, net, end, err);

	for (size_t type = 0; r == 0 && process_types[type]; type++)
		if (wired == GN_NONE || process_types[type]->waits_for_go)
			r = request_forks(n, type, net, end, err);
	gn_nodes_count_ready(n); /* the pipe must not fill up */
	if (n->alive == n->n_initial)
		fork_servers_close(n);
	return r;
}

void gn_fork_servers_sync(struct gn_nodes *n)
{
	for (size_t type = 0; process_types[type]; type++)
		read_replies(n, type, 0);
}

#define STOP_TIMEOUT GN_SEC /* kill the remaining processes if none exits for this long */

#define RING_MEMORY	 (UINT64_C(256) << 20) /* bytes for all rings together */
#define RING_MAX_RECORDS 65536
#define RING_MIN_RECORDS 512

/* ---- startup ---- */

/* A membership protocol logs a belief about every member at once when it joins or when a partition heals. */
static uint64_t ring_capacity(const struct gn_topology *t)
{
	const struct gn_cluster c = gn_live_cluster_of(t);
	const uint64_t least =
		gn_tracks_membership(t->gossip.protocol, &c) ? 2 * (uint64_t)c.members : RING_MIN_RECORDS;
	const uint64_t size = t->gossip.n_runners * sizeof(struct gn_record);
	uint64_t capacity = RING_MAX_RECORDS;

	while (capacity / 2 >= GN_MAX(least, (uint64_t)RING_MIN_RECORDS) && capacity * size > RING_MEMORY)
		capacity /= 2;
	return capacity;
}

/* Add a process of this type to @node, as its second process if it already has one. */
static void add_process(struct gn_nodes *n, uint32_t node, const struct gn_process_type *type, void *common)
{
	struct gn_node_process *first = &n->processes[node], *p = first;
	const struct gn_node *planned = &n->topology->nodes[node];

	if (first->type)
		p = first->beside = &n->processes[n->topology->n_nodes + n->pairs++];
	*p = (struct gn_node_process){
		.type = type,
		.common = common,
		.member = type->own_pids == n->topology->gossip.by_programs ? planned->member : GN_NONE,
		.absent = planned->program && planned->program->delayed_start,
		.is_shared = gn_gossip_pool_size_of(n->pool, node),
		.mounts = -1,
	};
	n->total += !p->absent && p == first;
	n->n_initial += !p->absent;
	n->absent += p->absent;
}

/* Determine which process types run in which nodes. */
static int assign(struct gn_nodes *n, const char *dir, const struct gn_environment *environment,
		  struct gn_err *err)
{
	const struct gn_process_setting setting = { n->topology, &n->shared, dir, *environment };
	int r = 0;

	for (size_t i = 0; r == 0 && process_types[i]; i++) {
		const struct gn_process_type *type = process_types[i];

		r = type->open(&setting, &n->common[i], err);
		if (r == 0 && type == &gn_gossip_process)
			n->pool = gn_gossip_pool_new(n->common[i], environment);
		for (uint32_t node = 0; r == 0 && node < n->topology->n_nodes; node++)
			if (type->runs_in(n->topology, node) &&
			    (gn_is_local(n->topology, node) || gn_is_coordinator(n->topology)))
				add_process(n, node, type, n->common[i]);
	}
	return r;
}

int gn_nodes_init(struct gn_nodes *n, const struct gn_topology *t, const struct gn_cgroups *cgroups,
		  const char *dir, const struct gn_environment *environment, struct gn_err *err)
{
	const uint32_t runners = t->gossip.n_runners;

	*n = (struct gn_nodes){ .topology = t, .cgroups = cgroups, .shared.fd = -1, .ready_fd = -1 };
	gn_priority_share_session(environment->shares_session);
	n->processes = gn_alloc(t->n_nodes + runners, sizeof(*n->processes));
	int r = gn_shared_init(&n->shared, runners, ring_capacity(t), err);

	if (r == 0 && t->gossip.spare_events)
		r = gn_event_table_new(t, &n->shared.event_table, err);
	return r < 0 ? r : assign(n, dir, environment, err);
}

void gn_nodes_count_ready(struct gn_nodes *n)
{
	char bytes[1024];
	ssize_t got;

	while ((got = read(n->ready_fd, bytes, sizeof(bytes))) > 0)
		n->ready += (uint32_t)got;
}

void gn_nodes_wake(struct gn_nodes *n, const struct gn_cancel_check *cancel)
{
	for (size_t i = 0; process_types[i]; i++)
		if (process_types[i]->wake)
			process_types[i]->wake(n->common[i], cancel);
}

void gn_nodes_go(struct gn_nodes *n, gn_time start)
{
	for (size_t i = 0; process_types[i]; i++)
		process_types[i]->go(n->common[i], start);
}

int gn_nodes_program_mntns(const struct gn_nodes *n, const char *name)
{
	uint32_t node;

	if (gn_node_find(n->topology, name, &node, NULL) < 0 || !n->topology->nodes[node].program)
		return -1;
	const struct gn_node_process *p = gn_nodes_program(n, node);
	const int current = open_mounts(p->pid);

	return current >= 0 ? current : fcntl(p->mounts, F_DUPFD_CLOEXEC, 0);
}

/* ---- reaping ---- */

/* Find a process by PID, or return NULL. The search continues from the last match, because processes that
 * exit together are reaped in node order. */
static struct gn_node_process *process_of(struct gn_nodes *n, pid_t pid, uint32_t *ret_node)
{
	for (uint32_t i = 0; i < n->topology->n_nodes; i++) {
		*ret_node = n->last_found;
		for (struct gn_node_process *p = &n->processes[*ret_node]; p; p = p->beside)
			if (p->pid == pid || p->standby == pid)
				return p;
		n->last_found = (n->last_found + 1) % n->topology->n_nodes;
	}
	return NULL;
}

static void describe_death(const struct gn_nodes *n, uint32_t node, const struct gn_node_process *p,
			   int status, struct gn_err *err)
{
	const char *name = n->topology->nodes[node].name;
	char why[512];

	if (WIFSIGNALED(status)) {
		gn_fail(err, -ECHILD, "node %s: its process was killed by signal %d (%s)", name,
			WTERMSIG(status), strsignal(WTERMSIG(status)));
		return;
	}
	p->type->get_error(p->common, node, why, sizeof(why));
	gn_make_printable(why);
	if (p->type->own_pids && *why)
		gn_fail(err, -ECHILD, "node %s: %s", name, why);
	else
		gn_fail(err, -ECHILD, "node %s: its process exited unexpectedly%s%s", name, *why ? ": " : "",
			why);
}

/* Forget @pid if it is a standby process. Its exit is no error: it was stopped, or the restart forks
 * another one. */
static bool is_standby(struct gn_nodes *n, struct gn_node_process *p, pid_t pid)
{
	if (p->standby != pid)
		return false;
	p->standby = 0;
	n->standbys--;
	return true;
}

/* Return: whether the exit is no error, because a fault caused it or the topology accepts it. */
static bool record_exit(struct gn_nodes *n, uint32_t node, struct gn_node_process *p, int status)
{
	if (!p->ending && p->type->accepts_exit)
		p->ending = p->type->accepts_exit(p->common, node, status);
	return count_exit(n, p);
}

static void describe_shared_death(struct gn_nodes *n, uint32_t node, struct gn_err *err)
{
	const struct gn_node_process *p = &n->processes[node];
	const uint32_t others = gn_gossip_pool_size_of(n->pool, node) - 1;
	struct gn_err why;

	if (gn_gossip_pool_pid_of(n->pool, node)) { /* only this node has failed */
		describe_death(n, node, p, 0, err);
	} else if (n->search.status < 0) {
		*err->text = '\0';
	} else {
		describe_death(n, node, p, n->search.status, &why);
		gn_fail(err, -ECHILD, others ? "%s; that process also served %u other node%s" : "%s",
			why.text, others, others == 1 ? "" : "s");
		n->search.status = -1;
	}
}

/* Continue the search for nodes of the pool that have ended. Return: as gn_nodes_reap(). */
static int reap_shared(struct gn_nodes *n, uint32_t *ret_member, struct gn_err *err)
{
	if (n->pool && gn_gossip_pool_has_news(n->pool))
		n->search.left = n->topology->n_nodes;
	while (n->search.left) {
		const uint32_t node = n->search.next;
		struct gn_node_process *p = &n->processes[node];

		n->search.next = (node + 1) % n->topology->n_nodes;
		n->search.left--;
		if (!p->is_shared || !p->pid || !gn_gossip_pool_has_ended(n->pool, node, p->generation))
			continue;
		/* A node can end its whole process even in the last step before it leaves. */
		const bool is_culprit = n->search.status >= 0 && !gn_gossip_pool_pid_of(n->pool, node);

		p->ending &= !is_culprit;
		if (count_exit(n, p))
			continue;
		if (err)
			describe_shared_death(n, node, err);
		*ret_member = p->member;
		return (int)node;
	}
	return -1;
}

/* Return whether @pid was a shared process. The search then begins with the node that is to blame. */
static bool is_shared_process(struct gn_nodes *n, pid_t pid, int status)
{
	const uint32_t node = n->pool ? gn_gossip_pool_record_exit(n->pool, pid) : GN_NONE;

	if (node != GN_NONE)
		n->search = (typeof(n->search)){ gn_gossip_pool_culprit(n->pool, node), n->topology->n_nodes,
						 status };
	return node != GN_NONE;
}

int gn_nodes_reap(struct gn_nodes *n, uint32_t *ret_member, struct gn_err *err)
{
	int status, shared;
	pid_t pid = 0;

	if (!n->group)
		return -1;
	while ((shared = reap_shared(n, ret_member, err)) < 0 &&
	       (pid = waitpid(-n->group, &status, WNOHANG)) > 0) {
		uint32_t node;

		if (is_shared_process(n, pid, status))
			continue;
		gn_fork_servers_sync(n);
		struct gn_node_process *p = process_of(n, pid, &node);

		if (!p || is_standby(n, p, pid) || record_exit(n, node, p, status))
			continue;
		if (err)
			describe_death(n, node, p, status, err);
		*ret_member = p->member;
		return (int)node;
	}
	if (pid < 0 && errno == ECHILD)
		n->alive = n->standbys = 0; /* no children remain */
	return shared;
}

/* ---- shutdown ---- */

/* Resume the nodes that the schedule paused. A SIGSTOP from outside is an error and is not undone. */
static void resume_all(struct gn_nodes *n)
{
	for (uint32_t node = 0; node < n->topology->n_nodes; node++)
		gn_nodes_resume(n, node);
}

uint64_t gn_nodes_stop_sending(const struct gn_nodes *n)
{
	uint64_t received = 0;

	for (size_t i = 0; process_types[i]; i++)
		received += process_types[i]->quiet(n->common[i]);
	return received;
}

bool gn_nodes_wait_idle(struct gn_nodes *n, gn_dur pause, const struct gn_cancel_check *cancel)
{
	gn_time now = gn_now(), last_change = now;
	const gn_time end = now + 2 * GN_SEC;
	uint64_t received = gn_nodes_stop_sending(n);

	resume_all(n);
	while (now - last_change < pause) {
		if (now > end || !gn_keep_waiting(cancel))
			return false;
		uint64_t more = gn_nodes_stop_sending(n);

		now = gn_now();
		if (more != received)
			last_change = now;
		received = more;
	}
	return true;
}

static void signal_all(const struct gn_nodes *n, int signal)
{
	if (n->pool)
		gn_gossip_pool_signal(n->pool, signal);
	for (uint32_t node = 0; node < n->topology->n_nodes; node++) {
		for (const struct gn_node_process *p = &n->processes[node]; p; p = p->beside) {
			if (p->pid && !p->is_shared) {
				p->type->signal(p->common, node, p->pid, signal);
				hasten_exit(p);
			}
			if (p->standby)
				kill(p->standby, signal);
		}
	}
}

static uint32_t first_alive(const struct gn_nodes *n)
{
	for (uint32_t node = 0; node < n->topology->n_nodes; node++)
		for (const struct gn_node_process *p = &n->processes[node]; p; p = p->beside)
			if (p->pid)
				return p->is_shared ? gn_gossip_pool_culprit(n->pool, node) : node;
	return GN_NONE;
}

/* Return: whether any process has exited since the last call. */
static bool reap_all(struct gn_nodes *n)
{
	const uint32_t before = n->alive + n->standbys;
	uint32_t member;

	while (gn_nodes_reap(n, &member, NULL) >= 0)
		;
	return n->alive + n->standbys != before;
}

/* Allow for the longest stop timeout of any program, plus time to signal thousands of processes. */
static gn_dur stop_deadline(const struct gn_nodes *n)
{
	const struct gn_topology *t = n->topology;
	gn_dur longest = 0;

	for (uint32_t node = 0; node < t->n_nodes; node++)
		if (t->nodes[node].program)
			longest = GN_MAX(longest, t->nodes[node].program->stop_timeout);
	return longest + STOP_TIMEOUT + n->total * GN_MSEC;
}

uint32_t gn_nodes_stop(struct gn_nodes *n, const struct gn_cancel_check *cancel)
{
	uint32_t killed = GN_NONE;

	if (!n->group)
		return GN_NONE;
	fork_servers_close(n);
	signal_all(n, SIGTERM);
	resume_all(n); /* a stopped process would not handle SIGTERM */
	for (gn_time last_end = gn_now();;) {
		if (reap_all(n))
			last_end = gn_now();
		if (!n->alive && !n->standbys)
			break;
		if (killed == GN_NONE && gn_now() >= last_end + stop_deadline(n)) {
			killed = first_alive(n);
			signal_all(n, SIGKILL);
		}
		poll(NULL, 0, 2); /* batch the exits, because each waitpid() scans all children */
		if (!gn_keep_waiting(cancel)) {
			signal_all(n, SIGKILL);
			break;
		}
	}
	n->group = 0;
	return killed;
}

void gn_nodes_done(struct gn_nodes *n)
{
	gn_nodes_stop(n, NULL);
	gn_gossip_pool_free(n->pool);
	for (size_t i = 0; process_types[i]; i++)
		process_types[i]->close(n->common[i]);
	for (uint32_t i = 0; n->processes && i < n->topology->n_nodes + n->pairs; i++)
		if (n->processes[i].type)
			gn_close_p(&n->processes[i].mounts);
	gn_shared_done(&n->shared);
	gn_close_p(&n->ready_fd);
	free(n->processes);
	*n = (struct gn_nodes){ .shared.fd = -1, .ready_fd = -1 };
}
