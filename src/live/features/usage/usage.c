/* SPDX-License-Identifier: MIT */
/*
 * Records the resources and the traffic of the nodes in the tables `resource`, `traffic` and `connection`. A
 * separate process (sampler.h) does the measuring, so that it cannot delay a fault. If it cannot measure
 * something, the result says so and the run continues.
 */
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>

#include "live/features/usage/sampler.h"
#include "live/phases/emulation.h"
#include "live/process/pool.h"
#include "store/gaps.h"
#include "topo/usage.h"
#include "util/spawn.h"

#define STORE_BUDGET  GN_MSEC
#define STAGE_TIMEOUT (20 * GN_SEC)
#define LAST_PACKETS  (60 * GN_MSEC) /* for the kernel to hand over the last block of a packet ring */

struct gn_usage {
	const struct gn_topology *t;
	const struct gn_nodes *nodes;
	const struct gn_cancel_check *cancel;
	bool computes_instantly; /* the kernel's CPU times then say nothing about the programs */
	struct gn_sampler_memory *memory;
	struct gn_node_pids *pids; /* follows @memory in the same mapping */
	size_t size;
	pid_t pid;
	int socket; /* -1 once the sampler has been given up */
	enum gn_sampler_stage stage;
	struct gn_err warning; /* the final "resource_warning" */
};

static void call_sampler(const struct gn_usage *u)
{
	send(u->socket, "", 1, MSG_NOSIGNAL | MSG_DONTWAIT);
}

/* Block for @step between the checks for cancellation. Return: false if the sampler has died or hangs, or if
 * the wait was canceled. */
static bool await_stage(struct gn_usage *u, enum gn_sampler_stage stage, gn_dur step)
{
	const gn_time deadline = gn_now() + STAGE_TIMEOUT;
	char byte;

	while (u->socket >= 0 && u->stage < stage) {
		const bool has_answered = gn_wait_for(u->socket, POLLIN, gn_now() + step);

		if (has_answered && read(u->socket, &byte, 1) == 1)
			u->stage++;
		else if (has_answered || gn_now() > deadline)
			close(gn_steal_fd(&u->socket));
		else if (!gn_keep_waiting(u->cancel))
			break;
	}
	return u->stage >= stage;
}

static int map_memory(struct gn_usage *u, struct gn_err *err)
{
	const size_t rows = sizeof(*u->memory) + gn_sampler_capacity(u->t) * sizeof(struct gn_usage_row);

	u->size = rows + u->t->n_nodes * sizeof(*u->pids);
	char *memory = mmap(NULL, u->size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	if (memory == MAP_FAILED)
		return gn_fail(err, -errno, "cannot map memory for the samples of resources: %m");
	u->memory = (void *)memory;
	u->pids = (void *)(memory + rows);
	return 0;
}

static int spawn_sampler(struct gn_usage *u, const struct gn_far_ends *ends,
			 const struct gn_environment *environment, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) int *keep = gn_alloc(ends->n_netns + 2, sizeof(*keep));
	const pid_t parent = getpid();
	int pair[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair))
		return gn_fail(err, -errno, "cannot create a socket for the sampler of resources: %m");
	for (uint32_t i = 0; i < ends->n_netns; i++)
		keep[i] = ends->netns[i];
	keep[ends->n_netns] = pair[1];
	keep[ends->n_netns + 1] = STDERR_FILENO;
	u->socket = pair[0];
	u->pid = gn_spawn(&(struct gn_spawn_options){ .name = "the sampler of resources",
						      .death_signal = SIGKILL,
						      .new_group = true,
						      .keep = { keep, ends->n_netns + 2 } },
			  err);
	if (u->pid == 0)
		gn_sampler_run(&(struct gn_sampler_options){
			u->t, ends, u->memory, u->pids, &u->nodes->shared, pair[1], parent,
			environment->is_guest, environment->skips_idle_time });
	close(pair[1]);
	return GN_MIN(u->pid, 0);
}

static bool is_used(const struct gn_topology *t)
{
	return t->usage && t->usage->interval && !gn_is_coordinator(t);
}

static int start_sampler(struct gn_feature *f, struct gn_err *err)
{
	const struct gn_environment *environment = &f->e->o->environment;
	GN_CLEANUP(gn_far_ends_done) struct gn_far_ends ends = { 0 };
	struct gn_usage *u = f->state = gn_alloc(1, sizeof(*u));

	gn_far_ends_init(&ends, f->e->net, environment->shaper);
	*u = (struct gn_usage){ .t = f->t,
				.nodes = &f->e->nodes,
				.cancel = &f->e->cancel,
				.computes_instantly = environment->computes_instantly,
				.socket = -1 };
	int r = map_memory(u, err);

	if (r == 0)
		r = spawn_sampler(u, &ends, environment, err);
	if (r < 0)
		return r;
	r = gn_hide_from_children(u->memory, u->size);
	if (r < 0)
		return gn_fail(err, r, "cannot hide the samples of resources from the nodes: %s",
			       strerror(-r));
	await_stage(u, GN_SAMPLER_READY, 0);
	return 0;
}

static void detach(struct gn_feature *f)
{
	struct gn_usage *u = f->state;

	if (!u)
		return;
	gn_kill_and_reap(u->pid);
	gn_close_p(&u->socket);
	if (u->memory)
		munmap(u->memory, u->size);
	free(u);
}

static void publish_pids(struct gn_usage *u)
{
	for (uint32_t node = 0; node < u->t->n_nodes; node++)
		for (const struct gn_node_process *p = &u->nodes->processes[node];
		     p && p->type && !p->is_shared; p = p->beside)
			atomic_store_explicit(p->type->own_pids ? &u->pids[node].supervisor
								: &u->pids[node].gossip,
					      p->pid, memory_order_relaxed);
}

static void set_start(struct gn_feature *f)
{
	struct gn_usage *u = f->state;

	/* A node keeps its part of a shared process while it is down. */
	for (uint32_t node = 0; node < u->t->n_nodes; node++) {
		u->pids[node].sharers = gn_gossip_pool_size_of(u->nodes->pool, node);
		u->pids[node].shared = u->pids[node].sharers ? u->nodes->processes[node].pid : 0;
	}
	publish_pids(u);
	u->memory->start = f->e->start;
	call_sampler(u);
}

static void store_row(const struct gn_usage *u, const struct gn_usage_row *row, struct gn_store *store)
{
	const struct gn_flow *f = &row->flow;
	char protocol[8];

	if (!row->interval)
		gn_store_row(store, GN_TABLE_RESOURCE,
			     GN_ROW(gn_id(row->resource.node), gn_integer((int64_t)row->t),
				    gn_if_known(row->resource.has_process,
						u->computes_instantly ? 0 : row->resource.cpu),
				    gn_if_known(row->resource.has_process, row->resource.memory),
				    gn_if_known(row->resource.has_bytes, row->resource.sent),
				    gn_if_known(row->resource.has_bytes, row->resource.received)));
	else
		gn_store_row(store, GN_TABLE_TRAFFIC,
			     GN_ROW(gn_integer((int64_t)row->t), gn_id(f->src), gn_id(f->dst),
				    gn_text(gn_flow_protocol_name(f->protocol, protocol)),
				    gn_if_known(f->port, f->port),
				    gn_text(f->port ? gn_port_service(u->t, f->protocol, f->port) : NULL),
				    gn_integer((int64_t)f->packets), gn_integer((int64_t)f->bytes),
				    gn_integer((int64_t)row->interval)));
}

static bool must_pause(gn_time until, struct gn_store *store)
{
	return until != GN_NEVER && (gn_now() >= until || gn_store_has_backlog(store));
}

/* With @until set to GN_NEVER, store all queued rows. */
static void store_rows(struct gn_usage *u, gn_time until, struct gn_store *store)
{
	const uint32_t capacity = gn_sampler_capacity(u->t);
	const uint64_t head = u->memory->head;
	uint64_t tail = u->memory->tail;

	for (; tail != head && head - tail <= capacity; tail++) {
		if (tail % 16 == 0 && must_pause(until, store))
			break;
		store_row(u, &u->memory->rows[tail % capacity], store);
	}
	u->memory->tail = tail;
	for (uint32_t i = 0;
	     i < GN_CONNECTION_ROWS && u->memory->connections_taken < u->memory->connections_queued; i++) {
		const struct gn_connection_row c =
			u->memory->connections[u->memory->connections_taken % GN_CONNECTION_ROWS];

		if (must_pause(until, store))
			break;
		gn_store_row(store, GN_TABLE_CONNECTION,
			     GN_ROW(gn_ns(c.t), gn_id(c.src), gn_id(c.dst), gn_integer(c.port),
				    gn_text(gn_tcp_event_names[c.event % GN_TCP_EVENTS])));
		u->memory->connections_taken++;
	}
}

static int poll_sampler(struct gn_feature *f, gn_time next_fault, struct gn_err *err GN_UNUSED)
{
	struct gn_usage *u = f->state;

	publish_pids(u);
	if (atomic_exchange(&u->memory->next_fault, next_fault) != next_fault)
		call_sampler(u);
	store_rows(u, GN_MIN(gn_now() + STORE_BUDGET, next_fault), f->e->store);
	return 0;
}

static void request_last_sample(struct gn_feature *f, bool has_failed GN_UNUSED)
{
	struct gn_usage *u = f->state;

	publish_pids(u);
	u->memory->end = f->e->ended;
	call_sampler(u);
}

/* After an interrupt, any time spent blocking here would be taken from the nodes' time to exit. */
static void await_last_sample(struct gn_feature *f)
{
	if (f->e->ended)
		await_stage(f->state, GN_SAMPLER_SAMPLED, 0);
}

/* The sampler may have written any bytes, and may still be writing. */
static struct gn_err copy_warning(const struct gn_err *shared)
{
	struct gn_err copy = *shared;

	copy.text[sizeof(copy.text) - 1] = '\0';
	return copy;
}

static void store_warning(struct gn_store *store, const char *key, struct gn_err warning)
{
	if (*warning.text)
		gn_store_meta(store, key, warning.text);
}

/* Wait for the sampler's last row, and set u->warning. A sampler that could not start has said why. */
static void await_last_row(struct gn_usage *u)
{
	const bool has_finished = await_stage(u, GN_SAMPLER_FINISHED, LAST_PACKETS);

	u->warning = copy_warning(&u->memory->resource_warning);
	if (!has_finished && (u->stage >= GN_SAMPLER_READY || !*u->warning.text))
		gn_fail(&u->warning, 0,
			"resources and traffic are incomplete, because the process that samples them %s",
			u->socket < 0 ? "died or did not respond" : "was interrupted");
}

static int write_rows(struct gn_feature *f, struct gn_err *err GN_UNUSED)
{
	struct gn_usage *u = f->state;
	struct gn_store *store = f->e->store;
	struct gn_sampler_memory *m = u->memory;

	store_rows(u, GN_NEVER, store);
	await_last_row(u);
	const struct {
		const char *key;
		uint64_t value;
	} rows[] = {
		{ "resource_interval_ns", u->t->usage->interval },
		{ "resource_interval_max_ns", GN_MAX(m->longest_interval, u->t->usage->interval) },
		{ "traffic_missed_packets", m->missed },
		{ "traffic_estimated_packets", m->estimated },
		{ "traffic_merged_packets", m->merged },
		{ "connections_left_out", m->connections_left_out },
	};

	store_rows(u, GN_NEVER, store);
	for (size_t i = 0; i < GN_ARRAY_LEN(rows); i++)
		gn_store_meta_int(store, rows[i].key, (int64_t)rows[i].value);
	store_warning(store, "resource_warning", u->warning);
	store_warning(store, "traffic_warning", copy_warning(&m->traffic_warning));
	if (u->t->n_checks && (m->missed || *u->warning.text || *m->traffic_warning.text))
		gn_store_untimed_gap(store, GN_GAP_UNRECORDED_TRAFFIC, GN_NONE, "the record of the traffic");
	if (u->socket < 0 && *u->warning.text)
		gn_emulation_warn(f->e, u->warning.text);
	return 0;
}

const struct gn_feature_type gn_feature_usage = {
	.is_used = is_used,
	.on_wired = start_sampler,
	.set_start = set_start,
	.poll = poll_sampler,
	.end = request_last_sample,
	.stop = await_last_sample,
	.write = write_rows,
	.detach = detach,
};
