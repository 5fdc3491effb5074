/* SPDX-License-Identifier: MIT */
#include "store/fault_log.h"

#include <string.h>

#include "topo/schedule/selectors.h"

enum {
	WATCH_LISTS = 4096,
	TITLE_NAMES = 4,	   /* a title counts the nodes instead of naming more than these */
	TITLE_BYTES = 200,	   /* longer lists of names are cut */
	NETWORK_NODES_MAX = 10000, /* in a larger topology, network faults have no rows in `fault_node` */
};

/* A row of the table `fault`. */
struct row {
	const struct gn_action *action;
	uint32_t id;
	int64_t t;
	char *title;
	struct row *next;
	uint32_t watched; /* index of a place at which the fault was in effect when it was last checked */
	uint32_t n_places;
	uint32_t places[];
};

struct known_fault {
	const struct gn_action *action; /* the action that started the fault, or NULL */
	bool open;			/* the fault has a row without an end */
};

struct gn_fault_log {
	const struct gn_topology *t;
	const struct gn_active_faults *active;
	struct gn_store *store;
	uint32_t n_rows;
	struct known_fault *known; /* by gn_action.fault */
	size_t n_known, cap_known;
	/* The open rows. A fault on nodes is listed under the node that it watches, so that an action checks
	 * only the few rows that it can end, however many nodes are down. */
	struct row *on_nodes[WATCH_LISTS], *on_network;
};

static bool is_on_nodes(const struct gn_action *a)
{
	return a->what >= GN_ACTION_KILL;
}

/* ---- titles ---- */

/* Write a YAML list without its brackets: "[[a, b], [c]]" becomes "a, b | c". */
static void put_list(FILE *f, const char *text)
{
	int depth = 0, n = 0;

	for (const char *c = text; *c; c++) {
		depth += (*c == '[') - (*c == ']');
		if (*c == ',' && n > TITLE_BYTES) {
			fputs(", ...", f);
			return;
		}
		if (*c == ',' && depth == 1 && (c[-1] == ']' || !strncmp(c, ", [", 3)))
			fputs(" |", f);
		else if (*c != '[' && *c != ']')
			n += fputc(*c, f) != EOF;
	}
}

static void put_nodes(const struct gn_fault_log *log, const struct row *row, FILE *f)
{
	char name[GN_NODE_NAME_MAX + 1];

	if (row->n_places == row->action->n_targets && !row->action->choice)
		put_list(f, row->action->target);
	else if (row->n_places > TITLE_NAMES)
		fprintf(f, "%u nodes", row->n_places);
	else
		for (uint32_t i = 0; i < row->n_places; i++)
			fprintf(f, "%s%s", i ? ", " : "", gn_node_name(log->t, row->places[i], name));
}

/* Format a title such as "kill etcd3 (leader)" or "set n1 - lan: loss 5%". Return NULL if out of memory. */
static char *title_of(const struct gn_fault_log *log, const struct row *row)
{
	const struct gn_action *a = row->action;
	char *text = NULL;
	size_t size;
	FILE *f = open_memstream(&text, &size);

	if (!f)
		return NULL;
	fprintf(f, "%s ", gn_action_name(a->what));
	if (is_on_nodes(a))
		put_nodes(log, row, f);
	else
		put_list(f, *a->target ? a->target : a->detail);
	if (a->choice)
		fprintf(f, " (%s)", a->choice->label);
	if (*a->target && *a->detail)
		fprintf(f, ": %s", a->detail);
	if (fclose(f))
		free(gn_steal_ptr(&text));
	return text;
}

/* ---- the table fault_node ---- */

static int write_node(struct gn_fault_log *log, const struct row *row, uint32_t node, struct gn_value side,
		      struct gn_err *err)
{
	return gn_store_row(
		log->store, GN_TABLE_FAULT_NODE,
		GN_ROW(gn_id(row->id), gn_id(node), side, gn_text(gn_chosen_as(row->action->choice, node))),
		err);
}

static int write_sides(struct gn_fault_log *log, const struct row *row, struct gn_err *err)
{
	const struct gn_sides *sides = row->action->sides;
	int r = 0;

	for (uint32_t v = 0; r == 0 && v < log->t->n_nodes; v++) {
		bool is_rest = row->action->what == GN_ACTION_PARTITION;

		if (gn_bridges(gn_group_of(log->t, v)->kind))
			continue;
		for (uint32_t k = 0; r == 0 && k < sides->n; k++) {
			if (!gn_side_lists(sides, k, v))
				continue;
			is_rest = false;
			r = write_node(log, row, v, gn_integer(k + 1), err);
		}
		if (is_rest)
			r = write_node(log, row, v, gn_integer(0), err);
	}
	return r;
}

static void mark_class(const struct gn_matrix *m, uint32_t class, bool *hit)
{
	memset(hit + m->first[class], true, m->first[class + 1] - m->first[class]);
}

/* Write the nodes at the ends of the links or paths that an action changes. */
static int write_ends(struct gn_fault_log *log, const struct row *row, struct gn_err *err)
{
	const struct gn_topology *t = log->t;
	const struct gn_action *a = row->action;
	GN_CLEANUP(gn_free_p) bool *hit = calloc(t->n_nodes, sizeof(*hit));
	int r = 0;

	if (!hit)
		return gn_fail(err, -ENOMEM, "out of memory");
	for (uint32_t i = 0; i < a->n_targets; i++) {
		const struct gn_link *l = &t->links[a->targets[i] / (a->what == GN_ACTION_SET ? 2 : 1)];

		hit[l->node[0]] = hit[l->node[1]] = true;
	}
	for (uint32_t i = 0; i < a->n_pairs; i++) {
		mark_class(t->matrix, a->pairs[i] / t->matrix->n_classes, hit);
		mark_class(t->matrix, a->pairs[i] % t->matrix->n_classes, hit);
	}
	for (uint32_t v = 0; a->rule && v < t->n_nodes; v++)
		hit[v] = gn_pair_rule_includes(a->rule, 0, v) || gn_pair_rule_includes(a->rule, 1, v);
	for (uint32_t v = 0; r == 0 && v < t->n_nodes; v++)
		if (hit[v] || (!a->n_targets && !a->n_pairs && !a->rule))
			r = write_node(log, row, v, GN_NULL, err);
	return r;
}

static int write_nodes(struct gn_fault_log *log, const struct row *row, struct gn_err *err)
{
	int r = 0;

	if (!is_on_nodes(row->action) && log->t->n_nodes > NETWORK_NODES_MAX)
		return 0;
	if (!is_on_nodes(row->action))
		return row->action->sides ? write_sides(log, row, err) : write_ends(log, row, err);
	for (uint32_t i = 0; r == 0 && i < row->n_places; i++)
		r = write_node(log, row, row->places[i], GN_NULL, err);
	return r;
}

/* ---- the table fault_delay ---- */

/* Return the delay that the topology gives to the @i-th place of the action @a, which sets links or paths. */
static gn_dur planned_delay(const struct gn_topology *t, const struct gn_action *a, uint32_t i)
{
	if (a->n_targets)
		return t->links[a->targets[i] / 2].shape[a->targets[i] % 2].delay;
	return a->n_pairs ? t->matrix->pairs[a->pairs[i]].delay : t->network.delay;
}

static int write_delay(struct gn_fault_log *log, const struct row *row, struct gn_err *err)
{
	const struct gn_action *a = row->action;
	gn_dur delay = 0, jitter = 0;

	for (uint32_t i = 0; a->what == GN_ACTION_SET && i < gn_action_places(a); i++) {
		const struct gn_shape *set = &a->values[a->n_targets ? i : 0];

		if (a->fields & GN_SHAPE_DELAY)
			delay = GN_MAX(delay, GN_MAX(set->delay, planned_delay(log->t, a, i)));
		if (a->fields & GN_SHAPE_JITTER)
			jitter = GN_MAX(jitter, set->jitter);
	}
	if (!delay && !jitter)
		return 0;
	return gn_store_row(log->store, GN_TABLE_FAULT_DELAY,
			    GN_ROW(gn_id(row->id), gn_integer((int64_t)delay), gn_integer((int64_t)jitter)),
			    err);
}

/* ---- the table fault ---- */

static int write_row(struct gn_fault_log *log, const struct row *row, struct gn_value until,
		     struct gn_err *err)
{
	return gn_store_row(log->store, GN_TABLE_FAULT,
			    GN_ROW(gn_id(row->id), gn_integer(row->t), until,
				   gn_text(gn_action_name(row->action->what)), gn_text(row->title)),
			    err);
}

static void free_row(struct row *row)
{
	free(row->title);
	free(row);
}

static struct row **list_of(struct gn_fault_log *log, const struct gn_action *a, uint32_t place)
{
	return is_on_nodes(a) ? &log->on_nodes[place % WATCH_LISTS] : &log->on_network;
}

static void watch(struct gn_fault_log *log, struct row *row)
{
	struct row **list = list_of(log, row->action, row->places[row->watched]);

	row->next = *list;
	*list = row;
}

/* Write the row of a fault that starts. @lasts is false for an instantaneous fault. */
static int begin_row(struct gn_fault_log *log, const struct gn_executed_action *e, bool lasts,
		     struct gn_err *err)
{
	const struct gn_action *a = e->action;
	const uint32_t n = is_on_nodes(a) ? e->n_nodes : gn_action_places(a);
	struct row *row = malloc(sizeof(*row) + n * sizeof(*row->places));

	if (!row)
		return gn_fail(err, -ENOMEM, "out of memory");
	*row = (struct row){ .action = a, .id = log->n_rows++, .t = e->t, .n_places = n };
	for (uint32_t i = 0; i < n; i++)
		row->places[i] = is_on_nodes(a) ? e->nodes[i] : gn_action_place(a, i);
	row->title = title_of(log, row);
	int r = row->title ? write_row(log, row, lasts ? GN_NULL : gn_integer(e->t), err)
			   : gn_fail(err, -ENOMEM, "out of memory");

	if (r == 0)
		r = write_nodes(log, row, err);
	if (r == 0)
		r = write_delay(log, row, err);
	if (lasts) {
		log->known[a->fault].open = true;
		watch(log, row);
	} else {
		free_row(row);
	}
	return r;
}

/* ---- following the active faults ---- */

/* Return whether the fault that @a started is in effect at @place. A later fault replaces a setting, but a
 * node or link that is down stays down, and clock and disk faults add up. */
static bool is_in_effect(const struct gn_fault_log *log, const struct gn_action *a, uint32_t place)
{
	const enum gn_fault_kind kind = gn_fault_kind_of(a);
	const struct gn_fault *f;

	if (kind == GN_FAULT_CUT || kind == GN_FAULT_PAIR)
		return gn_active_faults_has_additive(log->active, a->fault);
	for (uint32_t i = 0; (f = gn_active_fault_nth(log->active, kind, place, i)); i++)
		if (f->number == a->fault)
			return true;
	return (kind == GN_FAULT_STOPPED || kind == GN_FAULT_PAUSE || kind == GN_FAULT_DOWN ||
		kind == GN_FAULT_CLOCK || kind == GN_FAULT_DISK) &&
	       gn_active_fault_is_overridden(log->active, kind, place, a->fault);
}

/* Move the watch of @row to a place at which its fault is in effect. Return false if there is none. */
static bool still_lasts(const struct gn_fault_log *log, struct row *row)
{
	for (uint32_t i = 0; i < row->n_places; i++) {
		if (is_in_effect(log, row->action, row->places[row->watched]))
			return true;
		row->watched = (row->watched + 1) % row->n_places;
	}
	return false;
}

static int end_rows(struct gn_fault_log *log, struct row **list, int64_t t, struct gn_err *err)
{
	int r = 0;

	for (struct row *row = gn_steal_ptr(list), *next; row; row = next) {
		next = row->next;
		if (still_lasts(log, row)) {
			watch(log, row);
			continue;
		}
		if (r == 0)
			r = write_row(log, row, gn_integer(GN_MAX(t, row->t)), err);
		log->known[row->action->fault].open = false;
		free_row(row);
	}
	return r;
}

/* Write a row for a fault that takes effect at @t because the fault that preceded or replaced it ended. */
static int begin_uncovered(struct gn_fault_log *log, const struct gn_action *a, int64_t t, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) uint32_t *nodes = malloc((a->n_targets + 1u) * sizeof(*nodes));
	struct gn_executed_action e = { .action = a, .t = t, .nodes = nodes };

	if (!nodes)
		return gn_fail(err, -ENOMEM, "out of memory");
	for (uint32_t i = 0; is_on_nodes(a) && i < a->n_targets; i++)
		if (is_in_effect(log, a, a->targets[i]))
			nodes[e.n_nodes++] = a->targets[i];
	return begin_row(log, &e, true, err);
}

static int find_uncovered(struct gn_fault_log *log, const struct gn_executed_action *e, uint32_t place,
			  struct gn_err *err)
{
	const enum gn_fault_kind kind = gn_fault_kind_of(e->action);
	const struct gn_fault *f;
	int r = 0;

	for (uint32_t i = 0; r == 0 && (f = gn_active_fault_nth(log->active, kind, place, i)); i++)
		if (f->number < log->n_known && log->known[f->number].action && !log->known[f->number].open)
			r = begin_uncovered(log, log->known[f->number].action, e->t, err);
	return r;
}

static int remember(struct gn_fault_log *log, const struct gn_action *a, struct gn_err *err)
{
	while (log->n_known <= a->fault) {
		if (gn_grow(&log->known, log->n_known, &log->cap_known, sizeof(*log->known)))
			return gn_fail(err, -ENOMEM, "out of memory");
		log->known[log->n_known++] = (struct known_fault){ .action = NULL };
	}
	log->known[a->fault].action = a;
	return 0;
}

int gn_fault_log_add(struct gn_fault_log *log, const struct gn_executed_action *e, struct gn_err *err)
{
	const struct gn_action *a = e->action;
	const bool starts = !a->ends && a->entry; /* the limits under `nodes:` are not faults */
	const bool lasts = starts && is_in_effect(log, a, gn_action_place(a, 0));
	const bool instant = starts && (e->disrupts || gn_fault_kind_of(a) == GN_FAULT_KINDS);
	const bool uncovers = a->ends || a->what == GN_ACTION_POWER_ON; /* a kill outlasts a power loss */
	int r = lasts ? remember(log, a, err) : 0;

	for (uint32_t i = 0; r == 0 && i < (is_on_nodes(a) ? GN_MIN(a->n_targets, (uint32_t)WATCH_LISTS) : 1);
	     i++)
		r = end_rows(log, list_of(log, a, a->n_targets > WATCH_LISTS ? i : gn_action_place(a, i)),
			     e->t, err);
	for (uint32_t i = 0; r == 0 && uncovers && i < gn_action_places(a); i++)
		r = find_uncovered(log, e, gn_action_place(a, i), err);
	if (r == 0 && (lasts || instant) && (e->n_nodes || !is_on_nodes(a)))
		r = begin_row(log, e, lasts, err);
	return r;
}

static bool divides_network(const struct gn_fault_log *log, const struct row *row)
{
	const enum gn_action_what what = row->action->what;

	for (uint32_t i = 0; what == GN_ACTION_POWER_OFF && i < row->n_places; i++)
		if (gn_forwards(gn_group_of(log->t, row->places[i])->kind) &&
		    is_in_effect(log, row->action, row->places[i]))
			return true;
	return what == GN_ACTION_PARTITION || what == GN_ACTION_CUT || what == GN_ACTION_DOWN;
}

static const char *find_dividing(const struct gn_fault_log *log, const struct row *row)
{
	while (row && !divides_network(log, row))
		row = row->next;
	return row ? row->title : NULL;
}

const char *gn_fault_log_dividing(const struct gn_fault_log *log)
{
	const char *title = find_dividing(log, log->on_network);

	for (size_t i = 0; !title && i < WATCH_LISTS; i++)
		title = find_dividing(log, log->on_nodes[i]);
	return title;
}

/* ---- the table choice ---- */

int gn_store_choice(struct gn_store *store, int64_t t, const struct gn_selection *s, const char *manual,
		    const struct gn_choice *choice, const char *failure, struct gn_err *err)
{
	return gn_store_row(store, GN_TABLE_CHOICE,
			    GN_ROW(gn_integer(t), manual ? GN_NULL : gn_integer(s->entry),
				   gn_text(manual ? manual : s->text), gn_text(choice ? choice->names : NULL),
				   gn_text(failure)),
			    err);
}

/* ---- creation and destruction ---- */

int gn_fault_log_new(const struct gn_topology *t, const struct gn_active_faults *active,
		     struct gn_store *store, struct gn_fault_log **ret)
{
	struct gn_fault_log *log = calloc(1, sizeof(*log));

	if (!log)
		return -ENOMEM;
	log->t = t;
	log->active = active;
	log->store = store;
	*ret = log;
	return 0;
}

static void free_list(struct row *row)
{
	for (struct row *next; row; row = next) {
		next = row->next;
		free_row(row);
	}
}

struct gn_fault_log *gn_fault_log_free(struct gn_fault_log *log)
{
	if (!log)
		return NULL;
	for (size_t i = 0; i < WATCH_LISTS; i++)
		free_list(log->on_nodes[i]);
	free_list(log->on_network);
	free(log->known);
	free(log);
	return NULL;
}
