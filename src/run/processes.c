/* SPDX-License-Identifier: MIT */
/* All processes together: their start, their deaths, their end. */
#include "run/processes.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>

#include "node/enter.h"
#include "util/printable.h"
#include "util/priority.h"

#define END_PATIENCE GN_SEC /* when none has ended for so long, the rest will not */

#define RING_MEMORY	 (UINT64_C(256) << 20) /* bytes for all rings together */
#define RING_MAX_RECORDS 65536
#define RING_MIN_RECORDS 512

/* ---- the start ---- */

/* Who keeps members changes its mind about all of them at once when it joins, or when a partition ends. */
static uint64_t ring_capacity(const struct gn_topology *t)
{
	const struct gn_cluster c = gn_live_cluster_of(t);
	const uint64_t least =
		gn_keeps_members(t->gossip.protocol, &c) ? 2 * (uint64_t)c.members : RING_MIN_RECORDS;
	const uint64_t size = t->gossip.n_runners * sizeof(struct gn_record);
	uint64_t capacity = RING_MAX_RECORDS;

	while (capacity / 2 >= GN_MAX(least, (uint64_t)RING_MIN_RECORDS) && capacity * size > RING_MEMORY)
		capacity /= 2;
	return capacity;
}

/* The schedule starts it. */
static bool starts_later(const struct gn_nodes *n, uint32_t node)
{
	const struct gn_program *program = n->topology->nodes[node].program;

	return program && program->starts_later;
}

/* A process of this type is to run in @node, beside another one if there is one. */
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
	n->first_lives += !p->absent;
	n->absent += p->absent;
}

/* What runs where? */
static int assign(struct gn_nodes *n, const char *folder, bool guest, struct gn_err *err)
{
	const struct gn_process_setting setting = { n->topology, &n->shared, folder, guest };
	int r = 0;

	for (size_t i = 0; r == 0 && gn_process_types[i]; i++) {
		const struct gn_process_type *type = gn_process_types[i];

		r = type->open(&setting, &n->common[i], err);
		for (uint32_t node = 0; r == 0 && node < n->topology->n_nodes; node++)
			if (type->runs_in(n->topology, node))
				add_process(n, node, type, n->common[i]);
	}
	return r;
}

int gn_nodes_init(struct gn_nodes *n, const struct gn_topology *t, const struct gn_cgroups *cgroups,
		  const char *folder, bool guest, struct gn_err *err)
{
	const uint32_t runners = t->gossip.n_runners;

	*n = (struct gn_nodes){ .topology = t, .cgroups = cgroups, .shared.fd = -1, .ready_fd = -1 };
	n->processes = calloc(t->n_nodes + runners, sizeof(*n->processes));
	if (!n->processes)
		return gn_fail(err, -ENOMEM, "out of memory");
	int r = gn_shared_init(&n->shared, runners, ring_capacity(t), err);

	if (r == 0 && t->gossip.spare_events)
		r = gn_board_new(t, &n->shared.board, err);
	if (r == 0)
		r = assign(n, folder, guest, err);
	return r < 0 ? r : gn_starters_open(n, err);
}

void gn_nodes_count_ready(struct gn_nodes *n)
{
	char bytes[1024];
	ssize_t got;

	while ((got = read(n->ready_fd, bytes, sizeof(bytes))) > 0)
		n->ready += (uint32_t)got;
}

void gn_nodes_wake(struct gn_nodes *n, const struct gn_patience *patience)
{
	for (size_t i = 0; gn_process_types[i]; i++)
		gn_process_types[i]->wake(n->common[i], patience);
}

void gn_nodes_go(struct gn_nodes *n, gn_time start)
{
	for (size_t i = 0; gn_process_types[i]; i++)
		gn_process_types[i]->go(n->common[i], start);
}

int gn_nodes_program_files(const struct gn_nodes *n, const char *name)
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

/* ---- deaths ---- */

/* Many that end together come in the order of their nodes. Return: NULL: it is not ours. */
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
	p->type->last_words(p->common, node, why, sizeof(why));
	gn_make_printable(why);
	if (p->type->own_pids && *why) {
		gn_fail(err, -ECHILD, "node %s: %s", name, why);
		return;
	}
	gn_fail(err, -ECHILD, "node %s: its process ended by itself%s%s", name, *why ? ": " : "", why);
}

/* A standby that ends was told to, or is missed when its time comes. */
static bool is_standby(struct gn_nodes *n, struct gn_node_process *p, pid_t pid)
{
	if (p->standby != pid)
		return false;
	p->standby = 0;
	n->standbys--;
	return true;
}

int gn_nodes_reap(struct gn_nodes *n, uint32_t *ret_member, struct gn_err *err)
{
	int status;
	pid_t pid;

	if (!n->group)
		return -1;
	while ((pid = waitpid(-n->group, &status, WNOHANG)) > 0) {
		uint32_t node;

		gn_starters_catch_up(n);
		struct gn_node_process *p = process_of(n, pid, &node);

		if (!p || is_standby(n, p, pid) || gn_nodes_note_end(n, p))
			continue;
		if (err)
			describe_death(n, node, p, status, err);
		*ret_member = p->member;
		return (int)node;
	}
	if (pid < 0 && errno == ECHILD)
		n->alive = n->standbys = 0; /* nobody is left to wait for */
	return -1;
}

/* ---- the end ---- */

/* Those that the schedule has paused: somebody else's SIGSTOP is a fault. */
static void resume_all(struct gn_nodes *n)
{
	for (uint32_t node = 0; node < n->topology->n_nodes; node++)
		gn_nodes_resume(n, node);
}

uint64_t gn_nodes_hush(const struct gn_nodes *n)
{
	uint64_t received = 0;

	for (size_t i = 0; gn_process_types[i]; i++)
		received += gn_process_types[i]->quiet(n->common[i]);
	return received;
}

bool gn_nodes_quiet(struct gn_nodes *n, gn_dur pause, const struct gn_patience *patience)
{
	gn_time now = gn_now(), last_change = now;
	const gn_time end = now + 2 * GN_SEC;
	uint64_t received = gn_nodes_hush(n);

	resume_all(n);
	while (now - last_change < pause) {
		if (now > end || !gn_go_on_waiting(patience))
			return false;
		uint64_t more = gn_nodes_hush(n);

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
				gn_priority_set(p->pid, GN_PRIORITY_SOON);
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

/* Return: whether some have ended since the last time. */
static bool reap_all(struct gn_nodes *n)
{
	const uint32_t before = n->alive + n->standbys;
	uint32_t member;

	while (gn_nodes_reap(n, &member, NULL) >= 0)
		;
	return n->alive + n->standbys != before;
}

/* Programs may take their time, as the file says, and thousands need some to be heard. */
static gn_dur end_patience(const struct gn_nodes *n)
{
	const struct gn_topology *t = n->topology;
	gn_dur longest = 0;

	for (uint32_t node = 0; node < t->n_nodes; node++)
		if (t->nodes[node].program)
			longest = GN_MAX(longest, t->nodes[node].program->stop_patience);
	return longest + END_PATIENCE + n->total * GN_MSEC;
}

uint32_t gn_nodes_stop(struct gn_nodes *n, const struct gn_patience *patience)
{
	uint32_t killed = GN_NONE;

	if (!n->group)
		return GN_NONE;
	gn_starters_close(n);
	signal_all(n, SIGTERM);
	resume_all(n); /* one that sleeps would not see it */
	for (gn_time last_end = gn_now();;) {
		if (reap_all(n))
			last_end = gn_now();
		if (!n->alive && !n->standbys)
			break;
		poll(NULL, 0, 2); /* each look goes through all that still live: not after each one's end */
		if (!gn_go_on_waiting(patience)) {
			signal_all(n, SIGKILL);
			break;
		}
		if (killed == GN_NONE && gn_now() >= last_end + end_patience(n)) {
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
