/* SPDX-License-Identifier: MIT */
#include "live/process/dependencies.h"

#include <signal.h>
#include <string.h>

#include "live/node/program/health.h"
#include "live/node/program/process.h"
#include "util/printable.h"

#define CANNOT_START "node %s cannot start, because its dependency failed"

/* A node with a program. */
struct member {
	enum { RELEASED, WAITING, ABANDONED } phase;
	uint32_t *met;	   /* by dependency: how many of its nodes have met the condition, in order */
	uint32_t lost;	   /* 1 + the generation of the supervisor that died, or 0 */
	unsigned progress; /* GN_REACHED() and GN_MISSED() bits, as of the last update */
	bool reported;	   /* a message has named its setback */
};

struct gn_dependencies {
	struct gn_dependencies_options o;
	const struct gn_topology *t;
	struct gn_descriptor woken;
	bool decides; /* programs may wait, and this process releases them */
	gn_time last_release;
	struct member of[]; /* by node */
};

static struct gn_slice *slice_of(const struct gn_dependencies *d, uint32_t node)
{
	return gn_shared_slice(&d->o.nodes->shared, gn_runner_of(d->t, node));
}

static bool is_stopped(const struct gn_dependencies *d, uint32_t node)
{
	const struct gn_node_process *p = gn_nodes_program(d->o.nodes, node);

	return p->absent || p->ending || d->of[node].lost == p->generation + 1;
}

static bool is_suspended(const struct gn_dependencies *d, uint32_t node)
{
	return is_stopped(d, node) || gn_nodes_program(d->o.nodes, node)->paused;
}

static bool is_waiting(const struct gn_dependencies *d, uint32_t node)
{
	return d->of[node].phase == WAITING && !is_stopped(d, node);
}

/* A program that a fault has stopped or paused meets no condition, but may do so later. */
static unsigned read_progress(const struct gn_dependencies *d, uint32_t node)
{
	const struct gn_node_process *p = gn_nodes_program(d->o.nodes, node);
	const uint64_t word = atomic_load(&slice_of(d, node)->counters.progress);
	const unsigned bits = word >> 32 == p->generation ? (uint32_t)word : 0;

	if (d->of[node].phase == ABANDONED || d->of[node].lost == p->generation + 1)
		return (bits & (GN_REACHED(GN_STARTED) | GN_REACHED(GN_COMPLETED))) | GN_MISSED_ALL;
	return bits & GN_PROGRAM_ENDED || !is_suspended(d, node) ? bits : 0;
}

/* Describe in @ret why @node has missed a condition. */
static void explain(struct gn_dependencies *d, uint32_t node, struct gn_err *ret)
{
	const struct gn_counters *c = &slice_of(d, node)->counters;
	const char *why = d->of[node].phase == ABANDONED ? "its program could not start"
			  : d->of[node].lost == gn_nodes_program(d->o.nodes, node)->generation + 1
				  ? "its program has failed"
				  : c->setback;

	gn_fail(ret, 0, "node %s: %.*s", d->t->nodes[node].name, (int)sizeof(c->setback), why);
	gn_make_printable(ret->text);
	d->of[node].reported = true;
}

/* Report that the node @cause has missed the condition that the program in @node waits for. */
static void report(struct gn_dependencies *d, uint32_t node, uint32_t cause, bool required)
{
	struct gn_err why;

	explain(d, cause, &why);
	if (required) {
		d->of[node].phase = ABANDONED;
		gn_wrap(&why, 0, CANNOT_START, d->t->nodes[node].name);
		d->o.on_failure(d->o.context, cause, why.text);
	} else {
		gn_wrap(&why, 0, "node %s does not wait for an optional dependency", d->t->nodes[node].name);
		d->o.on_warning(d->o.context, why.text);
	}
}

/* Advance the dependency @i of @node. @any_missed: some node has missed a condition. Return: whether the
 * dependency is met. */
static bool advance(struct gn_dependencies *d, uint32_t node, uint32_t i, bool any_missed)
{
	const struct gn_dependency *on = &d->t->nodes[node].program->dependencies[i];
	uint32_t *met = &d->of[node].met[i];

	for (uint32_t k = *met; k < on->count && (k == *met || (any_missed && on->required)); k++) {
		const unsigned progress = d->of[on->first + k].progress;
		const bool reached = progress & GN_REACHED(on->condition);
		const bool missed = !reached && progress & GN_MISSED(on->condition);

		if (missed)
			report(d, node, on->first + k, on->required);
		if (missed && on->required)
			return false;
		*met += k == *met && (reached || missed);
	}
	return *met == on->count;
}

static void release(struct gn_dependencies *d, uint32_t node)
{
	const struct gn_node_process *p = gn_nodes_program(d->o.nodes, node);

	d->of[node].phase = RELEASED;
	d->last_release = gn_now();
	if (!gn_is_local(d->t, node))
		return;
	atomic_store(&slice_of(d, node)->orders.released, 1);
	if (!p->pid) /* a supervisor that has not been requested by then will find the order */
		gn_fork_servers_sync(d->o.nodes);
	if (p->pid)
		kill(p->pid, GN_SIGNAL_RELEASE);
}

/* Return whether a program has been abandoned, which its own dependents must learn. */
static bool update_once(struct gn_dependencies *d)
{
	bool any_missed = false, any_abandoned = false;

	for (uint32_t v = 0; v < d->t->n_nodes; v++) {
		if (d->t->nodes[v].program && d->t->nodes[v].program->is_awaited)
			d->of[v].progress = read_progress(d, v);
		any_missed |= !!(d->of[v].progress & GN_MISSED_ALL);
	}
	for (uint32_t v = 0; v < d->t->n_nodes; v++) {
		bool all_met = true;

		if (!is_waiting(d, v))
			continue;
		for (uint32_t i = 0; d->of[v].phase == WAITING && i < d->t->nodes[v].program->n_dependencies;
		     i++)
			all_met &= advance(d, v, i, any_missed);
		/* All agents are told, because their startup time limits count from the last release. */
		if (all_met && d->o.dispatcher)
			gn_dispatcher_send(d->o.dispatcher, GN_DISPATCH_ALL, GN_MESSAGE_RELEASE, &v,
					   sizeof(v));
		if (all_met)
			release(d, v);
		any_abandoned |= d->of[v].phase == ABANDONED;
	}
	return any_abandoned;
}

void gn_dependencies_update(struct gn_dependencies *d)
{
	while (d && d->decides && update_once(d))
		;
}

static void on_woken(struct gn_descriptor *woken)
{
	struct gn_dependencies *d = woken->context;
	char bytes[4096];

	if (read(woken->fd, bytes, sizeof(bytes)) <= 0)
		return;
	d->o.on_progress(d->o.context);
	gn_dependencies_update(d);
}

/* The payload of GN_MESSAGE_RELEASE is the node. */
static int on_release(void *context, uint32_t from GN_UNUSED, const struct gn_channel_message *m,
		      struct gn_err *err GN_UNUSED)
{
	struct gn_dependencies *d = context;
	uint32_t node = GN_NONE;

	if (m->len == sizeof(node))
		memcpy(&node, m->data, sizeof(node));
	if (node >= d->t->n_nodes || !d->t->nodes[node].program)
		return -EBADMSG;
	release(d, node);
	return 0;
}

void gn_dependencies_lose(struct gn_dependencies *d, uint32_t node, struct gn_err *why)
{
	if (!d || !d->t->nodes[node].program || gn_nodes_program(d->o.nodes, node)->pid)
		return;
	d->of[node].lost = gn_nodes_program(d->o.nodes, node)->generation + 1;
	const unsigned progress = read_progress(d, node);

	for (uint32_t v = 0; v < d->t->n_nodes; v++) {
		const struct gn_program *program = d->t->nodes[v].program;

		for (uint32_t i = 0; is_waiting(d, v) && i < program->n_dependencies; i++) {
			const struct gn_dependency *on = &program->dependencies[i];

			if (!on->required || node < on->first + d->of[v].met[i] ||
			    node >= on->first + on->count || progress & GN_REACHED(on->condition))
				continue;
			d->of[v].phase = ABANDONED;
			gn_wrap(why, 0, CANNOT_START, d->t->nodes[v].name);
			return;
		}
	}
}

gn_time gn_dependencies_last_release(const struct gn_dependencies *d)
{
	return d ? d->last_release : 0;
}

void gn_dependencies_begin(struct gn_dependencies *d)
{
	struct gn_err why;

	for (uint32_t v = 0; d && v < d->t->n_nodes; v++) {
		const unsigned progress = d->t->nodes[v].program ? read_progress(d, v) : 0;

		if (!(progress & GN_MISSED_ALL) || progress & GN_REACHED(GN_COMPLETED) || d->of[v].reported)
			continue;
		explain(d, v, &why);
		gn_wrap(&why, 0, "the run begins although a program is not ready");
		d->o.on_warning(d->o.context, why.text);
	}
}

/* Return the next node for which the dependency @i of @node waits, or GN_NONE. */
static uint32_t awaited_by(const struct gn_dependencies *d, uint32_t node, uint32_t i)
{
	const struct gn_dependency *on = &d->t->nodes[node].program->dependencies[i];

	return d->of[node].met[i] < on->count ? on->first + d->of[node].met[i] : GN_NONE;
}

bool gn_dependencies_are_pending(const struct gn_dependencies *d)
{
	for (uint32_t v = 0; d && v < d->t->n_nodes; v++) {
		const struct gn_program *program = d->t->nodes[v].program;

		if (!program || !program->n_dependencies || is_suspended(d, v))
			continue;
		if (d->of[v].phase == RELEASED && !read_progress(d, v))
			return true;
		for (uint32_t i = 0; d->of[v].phase == WAITING && i < program->n_dependencies; i++) {
			const uint32_t other = awaited_by(d, v, i);

			if (other != GN_NONE && d->of[other].phase != WAITING &&
			    (!is_suspended(d, other) || read_progress(d, other)))
				return true;
		}
	}
	return false;
}

void gn_dependencies_end(struct gn_dependencies *d, bool is_complete)
{
	static const char *const goals[GN_CONDITIONS] = { "start", "become healthy", "complete" };
	struct gn_err why;

	if (!d)
		return;
	d->decides = false;
	gn_descriptor_watch(d->o.loop, &d->woken, 0);
	if (d->o.dispatcher)
		gn_dispatcher_on(d->o.dispatcher, GN_MESSAGE_RELEASE, NULL, NULL);
	for (uint32_t v = 0; is_complete && v < d->t->n_nodes; v++) {
		const struct gn_program *program = d->t->nodes[v].program;

		for (uint32_t i = 0; is_waiting(d, v) && i < program->n_dependencies; i++) {
			const uint32_t other = awaited_by(d, v, i);

			if (other == GN_NONE)
				continue;
			d->of[v].phase = ABANDONED;
			gn_fail(&why, 0,
				"node %s never started: the run ended while it waited for node %s to %s",
				d->t->nodes[v].name, d->t->nodes[other].name,
				goals[program->dependencies[i].condition]);
			d->o.on_failure(d->o.context, other, why.text);
		}
	}
}

void gn_dependencies_write(const struct gn_dependencies *d, struct gn_store *store, gn_time start)
{
	for (uint32_t v = 0; d && v < d->t->n_nodes; v++) {
		const struct gn_counters *c = d->t->nodes[v].program ? &slice_of(d, v)->counters : NULL;

		if (c && c->started_at)
			gn_store_node_stat(store, v, "started_ns", (int64_t)(c->started_at - start));
		if (c && c->ready_at)
			gn_store_node_stat(store, v, "ready_ns", (int64_t)(c->ready_at - start));
	}
}

/* ---- creation and destruction ---- */

/* Planning does not look at images, so it cannot know which of them have a health check. */
static int check_images(const struct gn_dependencies *d, const struct gn_group *g, struct gn_err *err)
{
	const struct gn_program *program = d->t->nodes[g->first].program;
	const struct gn_healthcheck *h = program->healthcheck;
	struct gn_err why;

	if (h && (h->interval || h->timeout || h->retries || h->start_period || h->start_interval) &&
	    !gn_healthcheck_of(program).command) {
		gn_fail(&why, 0,
			"\"healthcheck\" of %s has no effect, because neither it nor the image has a command",
			g->name);
		d->o.on_warning(d->o.context, why.text);
	}
	for (uint32_t i = 0; i < program->n_dependencies; i++) {
		const struct gn_dependency *on = &program->dependencies[i];
		const struct gn_program *other = d->t->nodes[on->first].program;

		if (on->condition == GN_HEALTHY && !gn_healthcheck_of(other).command &&
		    !gn_program_has_ready_condition(other))
			return gn_fail(err, -EINVAL, GN_NO_HEALTH_FORMAT, g->name, on->name);
	}
	return 0;
}

static int add_group(struct gn_dependencies *d, const struct gn_group *g, struct gn_err *err)
{
	const uint32_t n = d->t->nodes[g->first].program->n_dependencies;

	d->decides |= n > 0;
	for (uint32_t v = g->first; n && v < g->first + g->count; v++)
		d->of[v] = (struct member){ .phase = WAITING, .met = gn_alloc(n, sizeof(uint32_t)) };
	return check_images(d, g, err);
}

static int watch_progress(struct gn_dependencies *d, struct gn_err *err)
{
	for (uint32_t v = 0; v < d->t->n_nodes; v++) {
		if (!d->t->nodes[v].program || !gn_is_local(d->t, v))
			continue;
		const struct gn_program_common *common = gn_nodes_program(d->o.nodes, v)->common;

		d->woken.fd = common->progress[0];
		return gn_descriptor_watch(d->o.loop, &d->woken, EPOLLIN) < 0
			       ? gn_fail(err, -ENOMEM,
					 "cannot add the programs' progress pipe to the event loop")
			       : 0;
	}
	return 0;
}

struct gn_dependencies *gn_dependencies_new(const struct gn_dependencies_options *o)
{
	struct gn_dependencies *d = gn_alloc(1, sizeof(*d) + o->nodes->topology->n_nodes * sizeof(*d->of));

	d->o = *o;
	d->t = o->nodes->topology;
	d->woken = (struct gn_descriptor){ .fd = -1, .on_ready = on_woken, .context = d };
	return d;
}

int gn_dependencies_decide(struct gn_dependencies *d, struct gn_err *err)
{
	int r = 0;

	for (const struct gn_group *g = d->t->groups; r == 0 && g < d->t->groups + d->t->n_groups; g++)
		if (g->count && d->t->nodes[g->first].program)
			r = add_group(d, g, err);
	return r < 0 || !d->decides ? r : watch_progress(d, err);
}

int gn_dependencies_obey(struct gn_dependencies *d, struct gn_err *err)
{
	gn_dispatcher_on(d->o.dispatcher, GN_MESSAGE_RELEASE, on_release, d);
	return watch_progress(d, err);
}

void gn_dependencies_free(struct gn_dependencies *d)
{
	gn_dependencies_end(d, false);
	for (uint32_t v = 0; d && v < d->t->n_nodes; v++)
		free(d->of[v].met);
	free(d);
}
