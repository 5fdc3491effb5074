/* SPDX-License-Identifier: MIT */
#include "live/node/gossip/shared_process.h"

#include <poll.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>

#include "live/node/gossip/socket_server.h"
#include "util/privileges.h"
#include "util/spawn.h"

/* The running nodes get their turns at least this often while thousands of others restart. */
#define ORDER_BUDGET GN_MSEC

enum phase { CLOSED, OPEN, BOUND, BEGUN };

struct process {
	struct gn_gossip_common *common;
	const struct gn_shared_process *job;
	struct gn_loop *loop;
	struct gn_loop_member *members;
	uint8_t *phases; /* enum phase, by slot */
	struct gn_node_mapping memory;
	int signals;
	uint32_t n_orders;   /* the table's count at the beginning of the last scan */
	uint32_t next, left; /* the next slot of that scan, and the number that remain */
};

/* ---- orders ---- */

/* Close the node in @slot, and report that its generations below @ended are over. */
static void close_node(struct process *p, uint32_t slot, uint32_t ended, bool is_killed)
{
	struct gn_order_table *table = p->job->table;
	struct gn_loop_member *m = &p->members[slot];
	struct gn_err err;

	if (p->phases[slot] == BEGUN && gn_loop_end(p->loop, m, is_killed, &err) < 0)
		gn_gossip_store_failure(m->slice, &err);
	gn_member_close(m);
	p->phases[slot] = CLOSED;
	table->slots[slot].ended = ended;
	table->n_ended++;
}

/* The other nodes continue, as they would in processes of their own. */
static void fail_node(struct process *p, uint32_t slot, const struct gn_err *err)
{
	gn_gossip_store_failure(p->members[slot].slice, err);
	close_node(p, slot, p->members[slot].generation + 1, true);
}

/* Bring the node in @slot to at least @phase. Return: 0 or -Exxx. */
static int advance(struct process *p, uint32_t slot, enum phase phase, struct gn_err *err)
{
	struct gn_loop_member *m = &p->members[slot];
	int r = 0;

	while (!r && p->phases[slot] < phase) {
		const enum phase next = ++p->phases[slot];

		r = next == OPEN    ? gn_member_open(p->common, m, err)
		    : next == BOUND ? gn_member_bind(p->common->topology, m, err)
				    : gn_loop_begin(p->loop, m, err);
	}
	return r;
}

static void obey(struct process *p, uint32_t slot, uint32_t order)
{
	const uint32_t generation = order / GN_ORDER_STATES, state = order % GN_ORDER_STATES;
	struct gn_loop_member *m = &p->members[slot];
	struct gn_err err;
	int r = 0;

	m->obeyed = order;
	gn_loop_suspend(p->loop, m);
	if (generation != m->generation && p->phases[slot] != CLOSED)
		close_node(p, slot, generation, true);
	m->generation = generation;
	if (p->job->table->slots[slot].ended > generation) /* the node has failed */
		return;
	if (state == GN_ORDER_KILLED || state == GN_ORDER_LEFT)
		close_node(p, slot, generation + 1, state == GN_ORDER_KILLED);
	else if (state == GN_ORDER_RUNNING)
		r = advance(p, slot, BEGUN, &err) ?: gn_loop_resume(p->loop, m, &err);
	else if (state == GN_ORDER_PAUSED)
		r = advance(p, slot, BOUND, &err);
	else if (advance(p, slot, OPEN, &err) < 0) /* the restart tries again, and reports a failure */
		close_node(p, slot, generation, true);
	if (r)
		fail_node(p, slot, &err);
}

/* Obey the orders that have changed, until @deadline. Return: whether all have been obeyed. */
static bool obey_orders(struct process *p, gn_time deadline)
{
	const uint32_t n_orders = p->job->table->n_orders;

	if (n_orders != p->n_orders)
		p->left = p->job->n;
	p->n_orders = n_orders;
	while (p->left) {
		const uint32_t slot = p->next, order = p->job->table->slots[slot].order;

		p->next = slot + 1 < p->job->n ? slot + 1 : 0;
		p->left--;
		if (order == p->members[slot].obeyed)
			continue;
		obey(p, slot, order);
		if (gn_now() > deadline)
			break;
	}
	return !p->left;
}

/* Read one pending signal. Return: whether it is SIGTERM. */
static bool read_signal(const struct process *p)
{
	struct signalfd_siginfo info;

	return read(p->signals, &info, sizeof(info)) == sizeof(info) && info.ssi_signo == SIGTERM;
}

static int run(struct process *p, struct gn_err *err)
{
	struct gn_loop_member *failed;

	gn_loop_set_start(p->loop, gn_gossip_await_go(p->memory.control, p->members, p->job->n));
	for (gn_time deadline = GN_NEVER;; deadline = gn_now() + ORDER_BUDGET) {
		const int r = gn_loop_iterate(p->loop, obey_orders(p, deadline), &failed, err);

		if (failed)
			fail_node(p, (uint32_t)(failed - p->members), err);
		else if (r < 0)
			return r;
		else if (r && read_signal(p))
			break;
	}
	for (uint32_t slot = 0; slot < p->job->n; slot++)
		if (p->phases[slot] == BEGUN)
			gn_loop_end(p->loop, &p->members[slot], false, NULL);
	return 0;
}

/* ---- the start ---- */

/* Keep only the slices of this process's members writable. */
static int restrict_memory(struct process *p, struct gn_err *err)
{
	struct gn_shared *s = &p->common->shared;

	for (uint32_t slot = 0, from = 0; slot <= p->job->n; slot++) {
		const uint32_t until = slot < p->job->n ? p->job->members[slot] : s->n;

		if (until > from && munmap(gn_shared_slice(s, from), (until - from) * s->slice_size) < 0)
			return gn_fail(err, -errno, "cannot unmap the memory of other nodes: %m");
		from = until + 1;
	}
	gn_event_table_free(gn_steal_ptr(&s->event_table));
	p->memory = (struct gn_node_mapping){ .control = gn_shared_control(s),
					      .capacity = s->capacity,
					      .page_size = s->page_size };
	if (mprotect(s->base, s->page_size, PROT_READ) < 0)
		return gn_fail(err, -errno, "cannot protect the control page of the shared memory: %m");
	return 0;
}

static int set_up(struct process *p, struct gn_err *err)
{
	const struct gn_shared_process *job = p->job;
	struct gn_gossip_common *c = p->common;
	struct gn_loop_config config = { .memory = &p->memory,
					 .current = &job->table->current,
					 .batch_interval = job->batch_interval };
	int r = gn_gossip_set_up(c, job->n, err) ?: restrict_memory(p, err);

	if (r)
		return r;
	prctl(PR_SET_NAME, "gossip", 0, 0, 0);
	gn_close_all_but(GN_FDS(0, 1, 2, job->server, job->ready_fd));
	gn_socket_server_use(job->server);
	if (unshare(CLONE_NEWNET) < 0)
		return gn_fail(err, -errno, "cannot create a network namespace for a gossip process: %m");
	r = gn_gossip_open_loop(c, &config, err);
	p->signals = config.signals;
	p->loop = c->loop;
	p->members = gn_loop_members(c->loop);
	p->phases = gn_alloc(job->n, sizeof(*p->phases));
	return r ? r : gn_privileges_drop(job->members[0], job->descriptors, job->parent, err);
}

/* Open each node as soon as it has its links, which its first order announces. Return: 0; 1 after SIGTERM; or
 * -Exxx. */
static int open_nodes(struct process *p, struct gn_err *err)
{
	const struct gn_shared_process *job = p->job;
	GN_CLEANUP(gn_close_p) int ready = job->ready_fd;
	int r = 0;

	for (uint32_t slot = 0; !r && slot < job->n; slot++) {
		struct gn_loop_member *m = &p->members[slot];

		m->index = job->members[slot];
		m->slice = gn_shared_slice(&p->common->shared, m->index);
		m->order = &job->table->slots[slot].order;
		m->obeyed = GN_NONE;
		while (!*m->order) {
			if (gn_wait_for(p->signals, POLLIN, GN_NEVER) && read_signal(p))
				return 1;
		}
		job->table->current = m->index;
		r = advance(p, slot, BOUND, err);
		if (!r)
			gn_loop_warm_up(p->loop, m);
		r = r ?: gn_gossip_notify_ready(ready, err);
	}
	return r;
}

int gn_shared_process_main(struct gn_gossip_common *c, const struct gn_shared_process *job)
{
	static struct process p;
	struct gn_err err;

	p = (struct process){ .common = c, .job = job, .left = job->n };
	if ((set_up(&p, &err) ?: open_nodes(&p, &err) ?: run(&p, &err)) >= 0)
		return EXIT_SUCCESS;
	const uint32_t current = job->table->current;

	gn_gossip_store_failure(gn_shared_slice(&c->shared, current == GN_NONE ? job->members[0] : current),
				&err);
	return EXIT_FAILURE;
}
