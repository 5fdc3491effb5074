/* SPDX-License-Identifier: MIT */
#include "live/process/pool.h"

#include <fcntl.h>
#include <sched.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>

#include "live/node/gossip/socket_server.h"
#include "proto/membership/transport.h"
#include "util/fd_passing.h"
#include "util/spawn.h"

struct process {
	struct gn_shared_process job;
	pid_t pid;	  /* 0 if it is not running */
	uint32_t n_ended; /* the table's count at the last gn_gossip_pool_has_news() */
};

struct gn_gossip_pool {
	struct gn_gossip_common *common;
	const struct gn_topology *topology;
	uint32_t *members; /* those that share a process, ascending */
	uint32_t n_members;
	struct place {
		struct process *process; /* NULL if the member has a process of its own */
		uint32_t slot;
	} * places; /* by member */
	struct process *processes;
	uint32_t n_processes;
	pid_t server;
	int server_socket;
};

/* ---- choosing the processes ---- */

static void choose_members(struct gn_gossip_pool *pool)
{
	const struct gn_topology *t = pool->topology;
	GN_CLEANUP(gn_free_p) bool *is_limited = gn_alloc(t->n_nodes, sizeof(*is_limited));

	for (const struct gn_action *a = t->actions; a < t->actions + t->n_actions; a++)
		for (uint32_t i = 0;
		     (a->what == GN_ACTION_CPU || a->what == GN_ACTION_MEMORY) && i < a->n_targets; i++)
			is_limited[a->targets[i]] = true;
	pool->members = gn_alloc(t->gossip.n_members, sizeof(*pool->members));
	for (uint32_t m = 0; m < t->gossip.n_members; m++) {
		const uint32_t node = t->gossip.members[m];

		if (gn_is_local(t, node) && !t->nodes[node].program && !is_limited[node])
			pool->members[pool->n_members++] = m;
	}
}

/* Return the number of descriptors that each member usually needs. The caller frees the array. */
static uint32_t *count_descriptors(const struct gn_topology *t)
{
	enum { UDP = 2, LISTENER = 2, CONNECTIONS = 4 };
	const struct gn_cluster c = gn_live_cluster_of(t);
	const bool has_tcp = gn_uses_tcp(t->gossip.protocol);
	uint32_t *counts = gn_alloc(c.members, sizeof(*counts));

	for (uint32_t m = 0; m < c.members; m++) {
		counts[m] += UDP + (has_tcp || c.streams ? LISTENER + CONNECTIONS : 0);
		if (c.streams && !c.first_peer)
			counts[m] += gn_streams_descriptors(t);
		for (uint32_t i = 0; c.streams && c.first_peer && i < c.first_peer[m + 1] - c.first_peer[m];
		     i++) {
			counts[m] += 2;
			counts[c.peers[c.first_peer[m] + i]] += 2;
		}
	}
	return counts;
}

/* The interval stays well below the lateness that makes a run suspect. Virtual time would gain little. */
static gn_dur batch_interval(const struct gn_topology *t, const struct gn_environment *environment)
{
	return environment->computes_instantly ? 0 : GN_MIN(500 * GN_USEC, t->gossip.period / 100);
}

/* Divide the members among one process per CPU, or more if their descriptors would exceed three quarters of a
 * process's limit. The rest is for bursts of connections. */
static void divide_members(struct gn_gossip_pool *pool, const struct gn_environment *environment)
{
	GN_CLEANUP(gn_free_p) uint32_t *descriptors = count_descriptors(pool->topology);
	struct rlimit files = { 0 };
	cpu_set_t allowed;

	getrlimit(RLIMIT_NOFILE, &files);
	const unsigned limit = (unsigned)GN_MIN(files.rlim_max, (rlim_t)INT32_MAX);
	const uint32_t cpus =
		sched_getaffinity(0, sizeof(allowed), &allowed) ? 1 : (uint32_t)CPU_COUNT(&allowed);
	const uint32_t size = (pool->n_members + cpus - 1) / cpus;
	struct process *p = NULL;
	uint64_t used = 0;

	pool->processes = gn_alloc(pool->n_members, sizeof(*pool->processes));
	pool->places = gn_alloc(pool->topology->gossip.n_members, sizeof(*pool->places));
	for (const uint32_t *m = pool->members; m < pool->members + pool->n_members; m++) {
		used += descriptors[*m];
		if (!p || p->job.n == size || used > limit / 4 * 3) {
			p = &pool->processes[pool->n_processes++];
			p->job = (struct gn_shared_process){ .members = m,
							     .descriptors = limit,
							     .batch_interval = batch_interval(pool->topology,
											      environment) };
			used = descriptors[*m];
		}
		pool->places[*m] = (struct place){ p, p->job.n++ };
	}
}

struct gn_gossip_pool *gn_gossip_pool_new(struct gn_gossip_common *common,
					  const struct gn_environment *environment)
{
	const struct gn_topology *t = common->topology;

	if (!t->gossip.shares_processes)
		return NULL;
	struct gn_gossip_pool *pool = gn_alloc(1, sizeof(*pool));

	*pool = (struct gn_gossip_pool){ .common = common, .topology = t, .server_socket = -1 };
	choose_members(pool);
	if (!pool->n_members) {
		gn_gossip_pool_free(pool);
		return NULL;
	}
	divide_members(pool, environment);
	return pool;
}

static size_t table_size(const struct process *p)
{
	return sizeof(*p->job.table) + p->job.n * sizeof(*p->job.table->slots);
}

void gn_gossip_pool_free(struct gn_gossip_pool *pool)
{
	if (!pool)
		return;
	for (struct process *p = pool->processes; p < pool->processes + pool->n_processes; p++) {
		gn_kill_and_reap(p->pid);
		if (p->job.table)
			munmap(p->job.table, table_size(p));
	}
	gn_kill_and_reap(pool->server);
	gn_close_p(&pool->server_socket);
	free(pool->members);
	free(pool->places);
	free(pool->processes);
	free(pool);
}

static const struct place *place_of(const struct gn_gossip_pool *pool, uint32_t node)
{
	return &pool->places[pool->topology->nodes[node].member];
}

uint32_t gn_gossip_pool_size_of(const struct gn_gossip_pool *pool, uint32_t node)
{
	const struct process *p =
		pool && gn_gossips(pool->topology, node) ? place_of(pool, node)->process : NULL;

	return p ? p->job.n : 0;
}

pid_t gn_gossip_pool_pid_of(const struct gn_gossip_pool *pool, uint32_t node)
{
	return place_of(pool, node)->process->pid;
}

/* ---- starting ---- */

/* Only this process inherits its table. @ret_client: the socket server's end of their connection. */
static int spawn_process(struct gn_gossip_pool *pool, struct process *p, struct gn_socket_client *ret_client,
			 struct gn_err *err)
{
	struct gn_shared_process *job = &p->job;
	void *table = mmap(NULL, table_size(p), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	if (table == MAP_FAILED)
		return gn_fail(err, -errno, "cannot map the orders of a shared gossip process: %m");
	job->table = table;
	job->table->current = GN_NONE;
	const pid_t pid = gn_spawn(&(struct gn_spawn_options){ .name = "a shared gossip process",
							       .death_signal = SIGKILL,
							       .block_signals = true,
							       .ret_socket = &job->server },
				   err);

	if (pid == 0)
		_exit(gn_shared_process_main(pool->common, job));
	if (pid < 0)
		return pid;
	p->pid = pid;
	*ret_client = (struct gn_socket_client){ job->server, job->members[0], job->members[job->n - 1] };
	const int r = gn_hide_from_children(table, table_size(p));

	return r ? gn_fail(err, r, "cannot hide the orders of a gossip process: %s", strerror(-r)) : 0;
}

static int spawn_server(struct gn_gossip_pool *pool, const struct gn_socket_client *clients,
			struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) int *keep = gn_alloc(pool->n_processes + 3, sizeof(*keep));

	for (uint32_t i = 0; i < pool->n_processes + 3; i++)
		keep[i] = i < 3 ? (int)i : clients[i - 3].socket;
	const pid_t pid = gn_spawn(&(struct gn_spawn_options){ .name = "the socket server",
							       .death_signal = SIGKILL,
							       .block_signals = true,
							       .keep = { keep, pool->n_processes + 3 },
							       .ret_socket = &pool->server_socket },
				   err);

	if (pid == 0) {
		prctl(PR_SET_NAME, "socket-server", 0, 0, 0);
		gn_socket_server_run(pool->topology, pool->server_socket, clients, pool->n_processes);
	}
	if (pid < 0)
		return pid;
	pool->server = pid;
	fcntl(pool->server_socket, F_SETFL, O_NONBLOCK);
	return 0;
}

int gn_gossip_pool_spawn(struct gn_gossip_pool *pool, int ready_fd,
			 void (*on_spawn)(void *context, pid_t pid), void *context, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p)
	struct gn_socket_client *clients = gn_alloc(pool->n_processes, sizeof(*clients));
	int r = 0;

	for (uint32_t i = 0; !r && i < pool->n_processes; i++) {
		struct process *p = &pool->processes[i];

		p->job.ready_fd = ready_fd;
		p->job.parent = getpid();
		r = spawn_process(pool, p, &clients[i], err);
		if (p->pid)
			on_spawn(context, p->pid);
	}
	r = r ?: spawn_server(pool, clients, err);
	if (!r)
		on_spawn(context, pool->server);
	for (uint32_t i = 0; i < pool->n_processes && pool->processes[i].pid; i++)
		close(clients[i].socket);
	return r;
}

int gn_gossip_pool_add(struct gn_gossip_pool *pool, uint32_t node, int netns)
{
	const uint32_t member = pool->topology->nodes[node].member;

	if (!gn_send_with_fd(pool->server_socket, &member, sizeof(member), netns))
		return -errno;
	gn_gossip_pool_order(pool, node, 0, GN_ORDER_RUNNING);
	if (member == pool->members[pool->n_members - 1])
		close(gn_steal_fd(&pool->server_socket));
	return 0;
}

/* ---- orders and exits ---- */

void gn_gossip_pool_order(struct gn_gossip_pool *pool, uint32_t node, uint32_t generation,
			  enum gn_ordered_state state)
{
	const struct place *at = place_of(pool, node);
	struct gn_order_table *table = at->process->job.table;
	const uint32_t order = GN_ORDER(generation, state);

	if (atomic_exchange(&table->slots[at->slot].order, order) == order)
		return;
	table->n_orders++;
	if (at->process->pid)
		kill(at->process->pid, GN_SIGNAL_ORDERS);
}

bool gn_gossip_pool_has_ended(const struct gn_gossip_pool *pool, uint32_t node, uint32_t generation)
{
	const struct place *at = place_of(pool, node);

	return !at->process->pid || at->process->job.table->slots[at->slot].ended > generation;
}

bool gn_gossip_pool_has_news(struct gn_gossip_pool *pool)
{
	bool has_news = false;

	for (struct process *p = pool->processes; p < pool->processes + pool->n_processes && p->job.table;
	     p++) {
		const uint32_t n_ended = p->job.table->n_ended;

		has_news |= n_ended != p->n_ended;
		p->n_ended = n_ended;
	}
	return has_news;
}

uint32_t gn_gossip_pool_culprit(const struct gn_gossip_pool *pool, uint32_t node)
{
	const struct gn_gossip *g = &pool->topology->gossip;
	const struct process *p = place_of(pool, node)->process;
	const uint32_t current = p->job.table->current;

	return g->members[current < g->n_members && pool->places[current].process == p ? current
										       : p->job.members[0]];
}

uint32_t gn_gossip_pool_record_exit(struct gn_gossip_pool *pool, pid_t pid)
{
	if (pid == pool->server)
		pool->server = 0;
	for (struct process *p = pool->processes; p < pool->processes + pool->n_processes; p++) {
		if (p->pid == pid) {
			p->pid = 0;
			return pool->topology->gossip.members[p->job.members[0]];
		}
	}
	return GN_NONE;
}

void gn_gossip_pool_signal(const struct gn_gossip_pool *pool, int signal)
{
	for (uint32_t i = 0; i < pool->n_processes; i++)
		if (pool->processes[i].pid)
			kill(pool->processes[i].pid, signal);
}
