/* SPDX-License-Identifier: MIT */
#include "live/features/behavior/behavior.h"

#include "util/proc.h"

#define SAMPLE_INTERVAL GN_SEC

/* Rows wait for the next tick, because programs start before run.db exists, and because the store runs the
 * event loop while it waits. For the tables `gap` and `meta`, the values are the parts of a sentence. */
struct gn_pending_row {
	enum gn_db_table table;
	uint32_t node;
	gn_time t;
	size_t n;
	struct gn_value values[8];
};

void gn_behavior_add(struct gn_behavior *b, enum gn_db_table table, uint32_t node, struct gn_row rest)
{
	struct gn_pending_row *row = GN_APPEND(b->rows, b->n_rows, b->rows_cap);

	*row = (struct gn_pending_row){ table, node, gn_now(), 2, { gn_id(node) } };
	for (const struct gn_value *v = rest.values; v < rest.values + rest.n; v++)
		row->values[row->n++] = v->type == GN_VALUE_TEXT ? gn_text(gn_strdup(v->text)) : *v;
	gn_activity_note();
}

void gn_behavior_miss(struct gn_behavior *b, enum gn_gap_kind kind, uint32_t node, const char *problem)
{
	const char **known = b->nodes[node].problems;

	for (size_t i = 0; i < GN_ARRAY_LEN(b->nodes->problems) && known[i] != problem; i++) {
		if (known[i])
			continue;
		known[i] = problem;
		gn_behavior_add(b, GN_TABLE_GAP, node, GN_ROW(gn_integer(kind), gn_text(problem)));
		return;
	}
}

/* If the run has not begun, a violation is only printed. */
static void store_row(struct emulation *e, struct gn_pending_row *row)
{
	const int64_t t = e->start ? (int64_t)(row->t - e->start) : 0;
	GN_CLEANUP(gn_free_p) char *node = gn_format("node %s", e->t->nodes[row->node].name);
	struct gn_value *v = row->values;
	struct gn_err why;

	v[1] = gn_integer(t);
	if (row->table == GN_TABLE_META) {
		gn_fail(&why, 0, "%s violated the assertion \"%s\" at %.3f s%s%s", node, v[2].text,
			(double)t / GN_SEC, *v[3].text ? " in " : "", v[3].text);
		gn_emulation_fail(e, GN_FAILURE_ASSERTION, why.text);
		if (e->store)
			gn_store_meta(e->store, "violated_assertion", why.text);
	} else if (e->store && row->table == GN_TABLE_GAP) {
		gn_store_gap(e->store,
			     (struct gn_gap){ v[2].integer, t, row->node, node, .problem = v[3].text });
	} else if (e->store) {
		gn_store_row(e->store, row->table, (struct gn_row){ v, row->n });
	}
}

static void store_rows(struct gn_behavior *b)
{
	for (size_t i = 0; i < b->n_rows; i++) {
		struct gn_pending_row row = b->rows[i];

		store_row(b->e, &row);
		while (row.n--)
			if (row.values[row.n].type == GN_VALUE_TEXT)
				free((char *)row.values[row.n].text);
	}
	b->n_rows = 0;
}

/* The timer runs only while some process has counters. Otherwise, the ticks of the run look for one. */
static void sample(struct gn_timer *timer)
{
	struct gn_behavior *b = timer->context;

	b->sampled = gn_now();
	for (uint32_t v = 0; b->e->t->observes && v < b->e->t->n_nodes; v++)
		if (gn_coverage_sample(b, v))
			gn_timer_poll(&b->e->loop, timer, SAMPLE_INTERVAL, GN_ACTIVITY_CALLS);
}

static int freeze(void *context, pid_t pid)
{
	kill(pid, SIGSTOP);
	gn_proc_visit_children(pid, freeze, context);
	return 0;
}

/* A program outlives its killed supervisor for a moment, in which its output and its intercepted calls fail.
 * It must not get to report that as a violation. */
static void before_signal(void *context, uint32_t node, int signal)
{
	struct gn_behavior *b = context;
	const struct gn_topology *t = b->e->t;

	if (signal == SIGKILL &&
	    (t->observes || t->nodes[node].prepared || b->nodes[node].n_files || b->nodes[node].assertions))
		gn_proc_visit_children(gn_nodes_program(&b->e->nodes, node)->pid, freeze, NULL);
	if (t->observes && (signal == SIGKILL || signal == SIGTERM))
		gn_coverage_sample(b, node);
}

static int create(struct gn_feature *f, struct gn_err *err)
{
	struct gn_behavior *b = f->state = gn_alloc(1, sizeof(*b));

	b->e = f->e;
	b->nodes = gn_alloc(f->t->n_nodes, sizeof(*b->nodes));
	b->sampler = (struct gn_timer){ .on_expire = sample, .context = b };
	return gn_inboxes_create(b, err);
}

static void begin(struct gn_feature *f)
{
	f->e->nodes.before_signal = f->state ? before_signal : NULL;
	f->e->nodes.context = f->state;
}

static int tick(struct gn_feature *f, gn_time next_fault GN_UNUSED, struct gn_err *err GN_UNUSED)
{
	struct gn_behavior *b = f->state;

	if (!b->sampler.serial && (!b->sampled || gn_now() >= b->sampled + SAMPLE_INTERVAL))
		sample(&b->sampler);
	store_rows(b);
	return 0;
}

static void stop(struct gn_feature *f)
{
	if (f->state && f->e->ended)
		sample(&((struct gn_behavior *)f->state)->sampler);
}

static void save(struct gn_feature *f)
{
	struct gn_behavior *b = f->state;

	if (!b)
		return;
	gn_timer_set(&f->e->loop, &b->sampler, GN_NEVER);
	gn_descriptor_watch(&f->e->loop, &b->inotify, 0);
	gn_inboxes_read(b, true);
	store_rows(b);
	for (uint32_t v = 0; f->e->store && v < f->t->n_nodes; v++)
		if (b->nodes[v].left_out)
			gn_store_node_stat(f->e->store, v, "behavior_left_out", b->nodes[v].left_out);
}

static void destroy(struct gn_feature *f)
{
	GN_CLEANUP(gn_free_p) struct gn_behavior *b = f->state;

	if (!b)
		return;
	for (struct gn_observed_node *n = b->nodes; n < b->nodes + f->t->n_nodes; n++) {
		for (size_t i = 0; i < n->n_reached; i++) {
			free(n->reached[i].executable);
			free(n->reached[i].counters);
		}
		free(n->reached);
		free(n->assertions);
		free(n->violations);
		free(n->operations);
	}
	gn_close_p(&b->inotify.fd);
	free(b->nodes);
	free(b->watched);
	free(b->rows);
	free(b->executables);
}

const struct gn_feature_type gn_feature_behavior = {
	.is_used = gn_has_programs,
	.create = create,
	.begin = begin,
	.poll = tick,
	.stop = stop,
	.save = save,
	.destroy = destroy,
};
