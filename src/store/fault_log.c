/* SPDX-License-Identifier: MIT */
#include "store/fault_log.h"

#include <string.h>
#include <sys/queue.h>

#include "store/separation.h"
#include "topo/schedule/components.h"
#include "topo/schedule/selectors.h"

enum {
	WATCH_LISTS = 4096,
	TITLE_NAMES = 4,	   /* a title counts the nodes instead of naming more than these */
	TITLE_BYTES = 200,	   /* longer lists of names are cut */
	NETWORK_NODES_MAX = 10000, /* in a larger topology, network faults have no rows in `fault_node` */
};

/* The rows that the same actions can end form a family. Each kind of fault is one, and so are these. */
enum { POWER_LOSSES = GN_FAULT_KINDS, PORT_FAULTS, FAMILIES };

/* A row of the table `fault`. */
struct row {
	const struct gn_action *action;
	uint32_t id;
	int64_t t;
	char *title;
	LIST_ENTRY(row) link;
	uint32_t watched; /* index of a place at which the fault was in effect when it was last checked */
	uint32_t n_places;
	uint32_t places[];
};

LIST_HEAD(rows, row);

struct known_fault {
	const struct gn_action *action; /* the action that started the fault, or NULL */
	struct row *open;		/* its row without an end, or NULL */
	uint32_t row;			/* the ID of its last row, or GN_NONE */
};

struct gn_fault_log {
	const struct gn_topology *t;
	const struct gn_active_faults *active;
	struct gn_store *store;
	uint32_t n_rows;
	struct known_fault *known; /* by gn_action.fault */
	size_t n_known, cap_known;
	/* The open rows by family, each in WATCH_LISTS lists or NULL. A row is listed under the place that it
	 * watches, so that an action checks only the rows that it can end, however many faults overlap. */
	struct rows *watching[FAMILIES];
	uint32_t *changed; /* see gn_fault_log_changed() */
	size_t n_changed, cap_changed;
	struct gn_separation_log *separation; /* NULL if the run does not fill that table */
	int64_t separated;		      /* the time of the last action that could change the reach */
	uint32_t separating; /* the row that the current action has begun for such a fault, or GN_NONE */
};

static bool is_on_port(const struct gn_action *a)
{
	return a && a->rule && a->rule->port;
}

static unsigned family_of(const struct gn_action *a)
{
	return is_on_port(a) ? PORT_FAULTS : gn_switches_power(a) ? POWER_LOSSES : gn_fault_kind_of(a);
}

/* Return whether a fault of this family can take the place of an earlier one. A later fault replaces a
 * setting, but a node or link that is down stays down, and cuts, clock faults and disk faults add up. */
static bool replaces(unsigned family)
{
	return family == GN_FAULT_SET || family == GN_FAULT_PARTITION || family == GN_FAULT_CPU ||
	       family == GN_FAULT_MEMORY || family == GN_FAULT_PREEMPT || family == PORT_FAULTS;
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

/* Format a title such as "kill etcd3 (leader)" or "set n1 - lan: loss 5%".  */
static char *title_of(const struct gn_fault_log *log, const struct row *row)
{
	const struct gn_action *a = row->action;
	struct gn_string text;
	FILE *f = gn_string_begin(&text);

	fprintf(f, "%s ", gn_action_name(a->what));
	if (gn_verb_is_on_nodes(a->what))
		put_nodes(log, row, f);
	else
		put_list(f, *a->target ? a->target : a->detail);
	if (a->choice && a->choice->n)
		fprintf(f, " (%s)", a->choice->label);
	if (*a->target && *a->detail)
		fprintf(f, ": %s", a->detail);
	return gn_string_finish(&text);
}

/* ---- the table fault_node ---- */

static void write_node(struct gn_fault_log *log, const struct row *row, uint32_t node, struct gn_value side,
		       unsigned ends)
{
	gn_store_row(log->store, GN_TABLE_FAULT_NODE,
		     GN_ROW(gn_id(row->id), gn_id(node), side,
			    gn_text(gn_chosen_as(log->t, row->action->choice, node)),
			    ends ? gn_integer(ends) : GN_NULL));
}

static void write_sides(struct gn_fault_log *log, const struct row *row)
{
	const struct gn_sides *sides = row->action->sides;

	for (uint32_t v = 0; v < log->t->n_nodes; v++) {
		bool is_rest = row->action->what == GN_ACTION_PARTITION;

		if (gn_bridges(gn_group_of(log->t, v)->kind))
			continue;
		for (uint32_t k = 0; k < sides->n; k++) {
			if (!gn_side_lists(sides, k, v))
				continue;
			is_rest = false;
			write_node(log, row, v, gn_integer(k + 1), 0);
		}
		if (is_rest)
			write_node(log, row, v, gn_integer(0), 0);
	}
}

/* Set @ret to the two nodes of the @i-th link that @a changes, or to the two classes of its @i-th path. */
static void find_ends(const struct gn_topology *t, const struct gn_action *a, uint32_t i, uint32_t ret[2])
{
	for (int end = 0; end < 2; end++)
		ret[end] = a->n_targets
				   ? t->links[a->targets[i] / (a->what == GN_ACTION_SET ? 2 : 1)].node[end]
			   : end ? a->pairs[i] % t->matrix->n_classes
				 : a->pairs[i] / t->matrix->n_classes;
}

/* Write the nodes at the ends of the links or paths that an action changes. The first end of each is the one
 * that has more of them, so that the links of one node all lead from its end to the other. */
static void write_ends(struct gn_fault_log *log, const struct row *row)
{
	const struct gn_topology *t = log->t;
	const struct gn_action *a = row->action;
	const uint32_t n = a->n_targets + a->n_pairs;
	GN_CLEANUP(gn_free_p) uint32_t *degree = gn_alloc(t->n_nodes, sizeof(*degree));
	GN_CLEANUP(gn_free_p) uint8_t *ends = gn_alloc(t->n_nodes, sizeof(*ends));
	uint32_t at[2];

	for (uint32_t i = 0; i < n; i++) {
		find_ends(t, a, i, at);
		degree[at[0]]++;
		degree[at[1]]++;
	}
	for (uint32_t i = 0; i < n; i++) {
		find_ends(t, a, i, at);
		const bool swaps =
			degree[at[0]] != degree[at[1]] ? degree[at[0]] < degree[at[1]] : at[0] > at[1];

		ends[at[swaps]] |= 1;
		ends[at[!swaps]] |= 2;
	}
	for (uint32_t v = 0, class = 0; v < t->n_nodes; v++) {
		while (a->n_pairs && class < t->matrix->n_classes && v >= t->matrix->first[class + 1])
			class ++;
		const unsigned own = a->rule ? gn_pair_rule_includes(a->rule, 0, v) |
						       gn_pair_rule_includes(a->rule, 1, v) << 1
				     : n ? ends[a->n_pairs ? class : v]
					 : 3;

		if (own)
			write_node(log, row, v, GN_NULL, own);
	}
}

static void write_nodes(struct gn_fault_log *log, const struct row *row)
{
	if (gn_verb_is_on_nodes(row->action->what))
		for (uint32_t i = 0; i < row->n_places; i++)
			write_node(log, row, row->places[i], GN_NULL, 0);
	else if (log->t->n_nodes <= NETWORK_NODES_MAX)
		(row->action->sides ? write_sides : write_ends)(log, row);
}

/* ---- the table fault_delay ---- */

/* Return the delay that the topology gives to the @i-th place of the action @a, which sets links or paths. */
static gn_dur planned_delay(const struct gn_topology *t, const struct gn_action *a, uint32_t i)
{
	if (a->n_targets)
		return t->links[a->targets[i] / 2].shape[a->targets[i] % 2].delay;
	return a->n_pairs ? t->matrix->pairs[a->pairs[i]].delay : t->network.delay;
}

static void write_delay(struct gn_fault_log *log, const struct row *row)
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
		return;
	gn_store_row(log->store, GN_TABLE_FAULT_DELAY,
		     GN_ROW(gn_id(row->id), gn_integer((int64_t)delay), gn_integer((int64_t)jitter)));
}

/* ---- the table fault ---- */

static void write_row(struct gn_fault_log *log, const struct row *row, struct gn_value until)
{
	gn_store_row(log->store, GN_TABLE_FAULT,
		     GN_ROW(gn_id(row->id), gn_integer(row->t), until,
			    gn_text(gn_action_name(row->action->what)), gn_text(row->title)));
}

static void free_row(struct row *row)
{
	if (row)
		free(row->title);
	free(row);
}

static struct rows *list_of(struct gn_fault_log *log, unsigned family, uint32_t place)
{
	if (!log->watching[family])
		log->watching[family] = gn_alloc(WATCH_LISTS, sizeof(struct rows));
	return &log->watching[family][family == PORT_FAULTS ? 0 : place % WATCH_LISTS];
}

static void watch(struct gn_fault_log *log, struct row *row)
{
	struct rows *list = list_of(log, family_of(row->action), row->places[row->watched]);

	LIST_INSERT_HEAD(list, row, link);
}

/* Write the row of a fault that starts. @lasts is false for an instantaneous fault. */
static void begin_row(struct gn_fault_log *log, const struct gn_executed_action *e, bool lasts)
{
	const struct gn_action *a = e->action;
	const uint32_t n = gn_verb_is_on_nodes(a->what) ? e->n_nodes : gn_action_places(a);
	struct row *row = gn_alloc(1, sizeof(*row) + n * sizeof(*row->places));

	*row = (struct row){ .action = a, .id = log->n_rows++, .t = e->t, .n_places = n };
	for (uint32_t i = 0; i < n; i++)
		row->places[i] = gn_verb_is_on_nodes(a->what) ? e->nodes[i] : gn_action_place(a, i);
	row->title = title_of(log, row);
	write_row(log, row, lasts ? GN_NULL : gn_integer(e->t));
	write_nodes(log, row);
	write_delay(log, row);
	if (log->separating == GN_NONE && gn_may_change_reach(log->t, a))
		log->separating = row->id;
	if (lasts) {
		log->known[a->fault].open = row;
		log->known[a->fault].row = row->id;
		watch(log, row);
	} else {
		free_row(row);
	}
}

/* ---- following the active faults ---- */

/* Return whether the fault that @a started is in effect at @place. */
static bool is_in_effect(const struct gn_fault_log *log, const struct gn_action *a, uint32_t place)
{
	const enum gn_fault_kind kind = gn_fault_kind_of(a);
	const struct gn_fault *f;

	if (is_on_port(a))
		return gn_active_faults_impairs_port(log->active, a->fault);
	if (kind == GN_FAULT_CUT || kind == GN_FAULT_PAIR)
		return gn_active_faults_has_additive(log->active, a->fault);
	for (uint32_t i = 0; (f = gn_active_fault_nth(log->active, kind, place, i)); i++)
		if (f->number == a->fault)
			return true;
	return !replaces(kind) && gn_active_fault_is_overridden(log->active, kind, place, a->fault);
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

/* End @row at @t, unless its fault is still in effect somewhere. */
static void check_row(struct gn_fault_log *log, struct row *row, int64_t t)
{
	LIST_REMOVE(row, link);
	if (still_lasts(log, row)) {
		watch(log, row);
		return;
	}
	write_row(log, row, gn_integer(GN_MAX(t, row->t)));
	*GN_APPEND(log->changed, log->n_changed, log->cap_changed) = row->id;
	log->known[row->action->fault].open = NULL;
	free_row(row);
}

/* Check the rows of @family that watch a place of the action. */
static void check_family(struct gn_fault_log *log, unsigned family, const struct gn_executed_action *e)
{
	const uint32_t n = family == PORT_FAULTS ? 1 : gn_action_places(e->action);

	for (uint32_t i = 0; i < GN_MIN(n, (uint32_t)WATCH_LISTS); i++) {
		struct rows *list = list_of(log, family, n > WATCH_LISTS ? i : gn_action_place(e->action, i));

		for (struct row *row = LIST_FIRST(list), *next; row; row = next) {
			next = LIST_NEXT(row, link);
			check_row(log, row, e->t);
		}
	}
}

/* End the rows of the faults that the action has ended, replaced or cleared. @lasts: it has started one. */
static void end_rows(struct gn_fault_log *log, const struct gn_executed_action *e, bool lasts)
{
	const struct gn_action *a = e->action;

	if (a->ends && a->fault < log->n_known && log->known[a->fault].open)
		check_row(log, log->known[a->fault].open, e->t);
	if (!a->ends && (!lasts || replaces(family_of(a))))
		check_family(log, family_of(a), e);
	if (!a->ends && a->what == GN_ACTION_HEAL)
		check_family(log, GN_FAULT_CUT, e);
}

/* Write a row for a fault that takes effect at @t because the fault that preceded or replaced it ended. */
static void begin_uncovered(struct gn_fault_log *log, const struct gn_action *a, int64_t t)
{
	GN_CLEANUP(gn_free_p) uint32_t *nodes = gn_alloc(a->n_targets, sizeof(*nodes));
	struct gn_executed_action e = { .action = a, .t = t, .nodes = nodes };

	for (uint32_t i = 0; gn_verb_is_on_nodes(a->what) && i < a->n_targets; i++)
		if (is_in_effect(log, a, a->targets[i]))
			nodes[e.n_nodes++] = a->targets[i];
	*GN_APPEND(log->changed, log->n_changed, log->cap_changed) = log->known[a->fault].row;
	begin_row(log, &e, true);
	check_row(log, log->known[a->fault].open, t); /* its first place may still be covered */
}

static void find_uncovered(struct gn_fault_log *log, const struct gn_executed_action *e, uint32_t place)
{
	const enum gn_fault_kind kind = gn_fault_kind_of(e->action);
	const struct gn_fault *f;

	for (uint32_t i = 0; (f = gn_active_fault_nth(log->active, kind, place, i)); i++)
		if (f->number < log->n_known && log->known[f->number].action && !log->known[f->number].open)
			begin_uncovered(log, log->known[f->number].action, e->t);
	for (size_t i = 0; is_on_port(e->action) && i < log->n_known; i++) {
		const struct known_fault *k = &log->known[i];

		if (is_on_port(k->action) && !k->open && is_in_effect(log, k->action, place))
			begin_uncovered(log, k->action, e->t);
	}
}

static void remember(struct gn_fault_log *log, const struct gn_action *a)
{
	while (log->n_known <= a->fault)
		*GN_APPEND(log->known, log->n_known, log->cap_known) = (struct known_fault){ .row = GN_NONE };
	log->known[a->fault].action = a;
}

static void update_rows(struct gn_fault_log *log, const struct gn_executed_action *e)
{
	const struct gn_action *a = e->action;
	const bool starts = !a->ends && a->entry; /* the limits under `nodes:` are not faults */
	const bool lasts = starts && (a->operation || is_in_effect(log, a, gn_action_place(a, 0)));
	const bool instant = starts && (e->disrupts || gn_fault_kind_of(a) == GN_FAULT_NONE);
	const bool uncovers = a->ends || a->what == GN_ACTION_POWER_ON; /* a kill outlasts a power loss */

	if (lasts)
		remember(log, a);
	end_rows(log, e, lasts);
	for (uint32_t i = 0; uncovers && i < gn_action_places(a); i++)
		find_uncovered(log, e, gn_action_place(a, i));
	if ((lasts || instant) && (e->n_nodes || !gn_verb_is_on_nodes(a->what)))
		begin_row(log, e, lasts);
}

/* Machines may report two actions out of order, but the changes of a pair must be in the order of time. */
void gn_fault_log_add(struct gn_fault_log *log, const struct gn_executed_action *e)
{
	const bool separates = log->separation && gn_may_change_reach(log->t, e->action);
	struct gn_executed_action ordered = *e;

	if (separates)
		ordered.t = log->separated = GN_MAX(log->separated, e->t);
	log->separating = GN_NONE;
	log->n_changed = 0;
	update_rows(log, &ordered);
	if (separates)
		gn_separation_log_update(log->separation, log->active, ordered.t, log->separating);
}

uint32_t gn_fault_log_row(const struct gn_fault_log *log, const struct gn_action *a)
{
	const struct known_fault *k = a->fault < log->n_known ? &log->known[a->fault] : NULL;

	return k && k->action == a && k->open ? k->row : GN_NONE;
}

const uint32_t *gn_fault_log_changed(const struct gn_fault_log *log, size_t *ret_n)
{
	*ret_n = log->n_changed;
	return log->changed;
}

void gn_fault_log_end(const struct gn_fault_log *log)
{
	for (size_t i = 0; i < log->n_known; i++) {
		GN_CLEANUP(gn_free_p) char *key = gn_format("unfinished_fault_%u", log->known[i].row + 1);

		if (log->known[i].open && log->known[i].action->is_temporary)
			gn_store_meta_int(log->store, key, 1);
	}
}

/* ---- the table choice ---- */

void gn_store_choice(struct gn_store *store, int64_t t, const struct gn_selection *s, const char *manual,
		     const struct gn_choice *choice, const char *failure)
{
	gn_store_row(store, GN_TABLE_CHOICE,
		     GN_ROW(gn_integer(t), manual ? GN_NULL : gn_integer(s->entry),
			    gn_text(manual ? manual : s->text), gn_text(choice ? choice->names : NULL),
			    gn_text(failure)));
}

/* ---- creation and destruction ---- */

struct gn_fault_log *gn_fault_log_new(const struct gn_topology *t, const struct gn_active_faults *active,
				      struct gn_store *store)
{
	struct gn_fault_log *log = gn_alloc(1, sizeof(*log));

	log->t = t;
	log->active = active;
	log->store = store;
	log->separated = INT64_MIN;
	if (gn_records_separation(t) && !gn_is_agent(t))
		log->separation = gn_separation_log_new(t, store);
	return log;
}

struct gn_fault_log *gn_fault_log_free(struct gn_fault_log *log)
{
	if (!log)
		return NULL;
	for (size_t i = 0; i < log->n_known; i++)
		free_row(log->known[i].open);
	for (size_t i = 0; i < FAMILIES; i++)
		free(log->watching[i]);
	free(log->changed);
	gn_separation_log_free(log->separation);
	free(log->known);
	free(log);
	return NULL;
}
