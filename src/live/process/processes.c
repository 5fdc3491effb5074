/* SPDX-License-Identifier: MIT */
/* Operations on all node processes together: startup, reaping and shutdown. */
#include "live/process/processes.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>

#include "live/node/enter.h"
#include "util/printable.h"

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

/* Return whether the schedule starts the node's program later. */
static bool starts_later(const struct gn_nodes *n, uint32_t node)
{
	const struct gn_program *program = n->topology->nodes[node].program;

	return program && program->delayed_start;
}

/* Add a process of this type to @node, as its second process if it already has one. */
static void add_process(struct gn_nodes *n, uint32_t node, const struct gn_process_type *type, void *common)
{
	struct gn_node_process *first = &n->processes[node], *p = first;
	const struct gn_gossip *g = &n->topology->gossip;

	if (first->type)
		p = first->beside = &n->processes[n->topology->n_nodes + n->pairs++];
	*p = (struct gn_node_process){
		.type = type,
		.common = common,
		.member = type->own_pids == g->by_programs ? n->topology->nodes[node].member : GN_NONE,
		.absent = starts_later(n, node),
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

	for (size_t i = 0; r == 0 && gn_process_types[i]; i++) {
		const struct gn_process_type *type = gn_process_types[i];

		r = type->open(&setting, &n->common[i], err);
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

	*n = (struct gn_nodes){ .topology = t,
				.cgroups = cgroups,
				.lowers_priority = environment->lowers_nodes,
				.shared.fd = -1,
				.ready_fd = -1 };
	n->processes = calloc(t->n_nodes + runners, sizeof(*n->processes));
	if (!n->processes)
		return gn_fail(err, -ENOMEM, "out of memory");
	int r = gn_shared_init(&n->shared, runners, ring_capacity(t), err);

	if (r == 0 && t->gossip.spare_events)
		r = gn_event_table_new(t, &n->shared.event_table, err);
	if (r == 0)
		r = assign(n, dir, environment, err);
	return r < 0 || gn_is_coordinator(t) ? r : gn_fork_servers_open(n, err);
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
	for (size_t i = 0; gn_process_types[i]; i++)
		gn_process_types[i]->wake(n->common[i], cancel);
}

void gn_nodes_go(struct gn_nodes *n, gn_time start)
{
	for (size_t i = 0; gn_process_types[i]; i++)
		gn_process_types[i]->go(n->common[i], start);
}

int gn_nodes_program_mntns(const struct gn_nodes *n, const char *name)
{
	struct gn_err err;
	uint32_t node;

	if (gn_node_find(n->topology, name, &node, &err) < 0 || !n->topology->nodes[node].program ||
	    !gn_nodes_program(n, node)->pid)
		return -1;
	GN_CLEANUP(gn_free_p)
	char *path = gn_format("/proc/%d/ns/mnt", (int)gn_nodes_program(n, node)->pid);

	return path ? open(path, O_RDONLY | O_CLOEXEC) : -1;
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
	if (p->type->own_pids && *why) {
		gn_fail(err, -ECHILD, "node %s: %s", name, why);
		return;
	}
	gn_fail(err, -ECHILD, "node %s: its process exited unexpectedly%s%s", name, *why ? ": " : "", why);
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
	return gn_nodes_record_exit(n, p);
}

int gn_nodes_reap(struct gn_nodes *n, uint32_t *ret_member, struct gn_err *err)
{
	int status;
	pid_t pid;

	if (!n->group)
		return -1;
	while ((pid = waitpid(-n->group, &status, WNOHANG)) > 0) {
		uint32_t node;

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
	return -1;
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

	for (size_t i = 0; gn_process_types[i]; i++)
		received += gn_process_types[i]->quiet(n->common[i]);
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
	for (uint32_t node = 0; node < n->topology->n_nodes; node++) {
		for (const struct gn_node_process *p = &n->processes[node]; p; p = p->beside) {
			if (p->pid) {
				p->type->signal(p->common, node, p->pid, signal);
				gn_nodes_hasten_exit(p);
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
				return node;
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
	gn_fork_servers_close(n);
	signal_all(n, SIGTERM);
	resume_all(n); /* a stopped process would not handle SIGTERM */
	for (gn_time last_end = gn_now();;) {
		if (reap_all(n))
			last_end = gn_now();
		if (!n->alive && !n->standbys)
			break;
		poll(NULL, 0, 2); /* batch the exits, because each waitpid() scans all children */
		if (!gn_keep_waiting(cancel)) {
			signal_all(n, SIGKILL);
			break;
		}
		if (killed == GN_NONE && gn_now() >= last_end + stop_deadline(n)) {
			killed = first_alive(n);
			signal_all(n, SIGKILL);
		}
	}
	n->group = 0;
	return killed;
}

void gn_nodes_done(struct gn_nodes *n)
{
	gn_nodes_stop(n, NULL);
	for (size_t i = 0; gn_process_types[i]; i++)
		gn_process_types[i]->close(n->common[i]);
	gn_shared_done(&n->shared);
	gn_close_p(&n->ready_fd);
	free(n->processes);
	*n = (struct gn_nodes){ .shared.fd = -1, .ready_fd = -1 };
}
