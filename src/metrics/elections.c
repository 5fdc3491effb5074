/* SPDX-License-Identifier: MIT */
/*
 * Counts the needless elections. A deposal is justified if faults disturbed the leader or its majority just
 * before it, and needless if they have spared both since the cluster was last healthy. Between the two, the
 * record proves nothing: a node that raised its term while the majority was disturbed deposes the leader
 * whenever it returns, even in Raft with pre-vote.
 */
#include "metrics/elections.h"

#include <string.h>

#include "metrics/derive.h"
#include "store/service/largest_part.h"
#include "util/printable.h"

/* A shorter term of office can be the tail of a contested election. */
#define MIN_TENURE ((int64_t)GN_SEC)
/* A fault is recorded after it has taken effect, so its first symptom can be older. */
#define RECORDING_DELAY ((int64_t)(100 * GN_MSEC))
/* A fault is felt for this long after its end, plus its own duration, because TCP backs off exponentially. */
#define AFTERMATH ((int64_t)(2 * GN_SEC))

enum certainty { UNDISTURBED, POSSIBLY, CERTAINLY };

struct disturbance {
	size_t node; /* position in the history */
	int64_t t, felt;
	enum certainty certainty;
};

/* One node's terms of office. */
struct office {
	sqlite3 *db;
	const struct gn_state_history *h;
	struct gn_largest_part *part;
	const struct gn_state_holder *leader;
	struct disturbance *faults; /* by descending @felt; listed at the first deposal */
	size_t n, cap;
	bool has_faults;
	bool *disturbed; /* work space, by node */
};

/* The sides of a fault on which there are switches or routers, and hosts that the cluster may need. */
struct third_parties {
	int64_t forwarders, hosts;
	size_t n;
	bool is_separating; /* the records say whom the fault separated */
};

static struct third_parties third_parties_of(const struct gn_state_history *h,
					     const struct gn_recorded_fault *x)
{
	const struct gn_recorded_faults *f = h->faults;
	struct third_parties t = { .is_separating =
					   x->what == GN_ACTION_PARTITION || x->what == GN_ACTION_CUT };
	size_t n;
	const struct gn_fault_place *p = gn_fault_places(f, x, &n);

	t.is_separating |= gn_fault_is_separating(f, x);
	for (size_t i = 0; i < n; i++) {
		const bool is_needed =
			!p[i].has_client && !gn_is_holder(h, p[i].node) && gn_is_related(f, p[i].node);

		if (p[i].forwards ? !t.is_separating : is_needed) {
			*(p[i].forwards ? &t.forwarders : &t.hosts) |= p[i].sides;
			t.n++;
		}
	}
	return n ? t : (struct third_parties){ .hosts = -1, .n = 2 };
}

/* Return whether the fault @x disturbs the leader, the node @node or the path between the two. The record has
 * no routes, so a link between two switches or routers may be part of any path. */
static enum certainty certainty_of(const struct office *o, const struct gn_recorded_fault *x,
				   const struct third_parties *t, int64_t node)
{
	const struct gn_recorded_faults *f = o->h->faults;
	const int64_t leader = gn_fault_sides(f, x, o->leader->id), own = gn_fault_sides(f, x, node);

	if (gn_fault_separates(f, x, o->leader->id, node))
		return CERTAINLY;
	if (gn_verb_is_on_nodes(x->what))
		return leader || own ? CERTAINLY : t->n ? POSSIBLY : UNDISTURBED;
	if (gn_fault_is_between(x, leader, own) || gn_fault_is_between(x, leader | own, t->forwarders))
		return CERTAINLY;
	if (x->what == GN_ACTION_PARTITION)
		return t->hosts & ~leader ? POSSIBLY : UNDISTURBED;
	return t->hosts || (t->n > 1 && gn_fault_is_between(x, t->forwarders, t->forwarders)) ? POSSIBLY
											      : UNDISTURBED;
}

static int compare_felt(const void *pa, const void *pb)
{
	const struct disturbance *a = pa, *b = pb;

	return (a->felt < b->felt) - (a->felt > b->felt);
}

static void list_disturbances(struct office *o)
{
	const struct gn_state_history *h = o->h;
	const size_t leader = (size_t)(o->leader - h->nodes);

	o->has_faults = true;
	for (const struct gn_recorded_fault *x = h->faults->all; x < h->faults->all + h->faults->n; x++) {
		const struct third_parties t = third_parties_of(h, x);
		const int64_t felt = 2 * GN_MIN(x->end, GN_MIN(h->end, INT64_MAX / 4)) - x->begin + AFTERMATH;
		const bool *part = gn_largest_part_before(o->part, x->begin + 1);

		for (size_t i = 0; i < h->n; i++) {
			const enum certainty certainty =
				i == leader ? UNDISTURBED : certainty_of(o, x, &t, h->nodes[i].id);

			if (certainty)
				*GN_APPEND(o->faults, o->n, o->cap) = (struct disturbance){
					i, x->begin, felt, part[i] && part[leader] ? certainty : CERTAINLY
				};
		}
	}
	if (o->n)
		qsort(o->faults, o->n, sizeof(*o->faults), compare_felt);
}

/* Return whether @node was running from @from to @until and, if @shown is set, always had a value. */
static bool was_up(const struct gn_state_holder *node, int64_t from, int64_t until, bool shown)
{
	for (const struct gn_state_change *c = gn_state_before(node, until + 1);;
	     c = gn_state_before(node, c->t)) {
		if (shown ? !c->value : !c->is_running)
			return false;
		if (c->t < from)
			return true;
	}
}

/* Return whether the leader and the nodes that are not in o->disturbed and stayed up are a majority. */
static bool has_majority(const struct office *o, int64_t from, int64_t until, bool shown)
{
	size_t spared = 0;

	for (size_t i = 0; i < o->h->n; i++)
		spared += &o->h->nodes[i] == o->leader ||
			  (!o->disturbed[i] && was_up(&o->h->nodes[i], from, until, shown));
	return 2 * spared > o->h->n;
}

/* The leader lost its role between @earliest and @t. */
static bool is_justified(const struct office *o, int64_t earliest, int64_t t)
{
	memset(o->disturbed, 0, o->h->n * sizeof(*o->disturbed));
	for (size_t i = 0; i < o->n && o->faults[i].felt >= earliest - MIN_TENURE; i++)
		if (o->faults[i].t <= t + RECORDING_DELAY && o->faults[i].certainty == CERTAINLY)
			o->disturbed[o->faults[i].node] = true;
	return !has_majority(o, earliest - MIN_TENURE, t, false);
}

/* Follow the chain of overlapping faults back to a calm time. A node that is still down deposes nobody, so
 * its faults are no part of the chain. */
static bool is_needless(const struct office *o, const struct gn_state_change *change)
{
	int64_t calm = change->earliest - MIN_TENURE;
	const char *shared = NULL;

	memset(o->disturbed, 0, o->h->n * sizeof(*o->disturbed));
	for (size_t i = 0; i < o->n && o->faults[i].felt >= calm; i++) {
		const struct disturbance *d = &o->faults[i];

		if (d->t > change->t + RECORDING_DELAY)
			continue;
		o->disturbed[d->node] = true;
		if (gn_state_before(&o->h->nodes[d->node], change->t)->is_running)
			calm = GN_MIN(calm, GN_MAX(d->t, RECORDING_DELAY) - RECORDING_DELAY);
	}
	for (const struct gn_state_holder *node = o->h->nodes; node < o->h->nodes + o->h->n; node++) {
		const struct gn_state_change *then = gn_state_before(node, calm);

		if (node == o->leader || !gn_state_before(node, change->t)->is_running)
			continue;
		if (!then->value || then->is_leader || (shared && strcmp(shared, then->value)))
			return false;
		shared = then->value;
	}
	return shared && change[-1].is_leader && gn_state_before(o->leader, calm) == change - 1 &&
	       has_majority(o, calm, change->t, true);
}

/* Return whether a command of the schedule may have asked for the handover. A server in the background is
 * over as a command once it is ready. */
static bool follows_command(const struct office *o, const struct gn_state_change *change)
{
	return gn_db_number(
		o->db,
		"SELECT 1 FROM command WHERE t_ns <= ?1 AND ifnull(ready_ns, ended_ns) >= ?2 UNION ALL"
		" SELECT 1 FROM fault WHERE what = 'operation' AND t_ns <= ?1 AND ifnull(until_ns, ?2) >= ?2",
		GN_ROW(gn_integer(change->t), gn_integer(change->earliest - MIN_TENURE)));
}

static void add(struct gn_measurement *v, const struct office *o, const struct gn_state_change *change)
{
	const size_t used = strlen(v->detail);
	const double at = (double)change->t / GN_SEC;

	v->at_most++;
	if (!is_needless(o, change) || follows_command(o, change)) {
		if (!*v->unknown)
			snprintf(v->unknown, sizeof(v->unknown),
				 "%s was deposed at %.2f s, perhaps without need", o->leader->name, at);
	} else if (++v->value <= 2) {
		snprintf(v->detail + used, sizeof(v->detail) - used, "%s%s was deposed at %.2f s",
			 used ? ", " : "", o->leader->name, at);
	} else if (v->value == 3) {
		snprintf(v->detail + used, sizeof(v->detail) - used, ", ...");
	}
}

static void count_deposals(struct office *o, struct gn_measurement *result)
{
	const struct gn_state_change *left =
		NULL; /* the change after the role, if only failed polls followed */

	for (size_t i = 1; i < o->leader->n; i++) {
		const struct gn_state_change *to = &o->leader->changes[i];

		left = to->is_leader || !to->is_running || to->is_starting ? NULL
		       : to[-1].is_leader				   ? to
									   : left;
		if (!left || !to->value)
			continue;
		if (!o->has_faults)
			list_disturbances(o);
		if (to->t >= 0 && to->t < o->h->end && !is_justified(o, left->earliest, to->t))
			add(result, o, to);
		left = NULL;
	}
}

/* Say in @result if elections can have escaped the record. @part is the largest part at the end. */
static void find_gaps(const struct gn_state_history *h, const bool *part, struct gn_measurement *result)
{
	const char *silent = NULL;
	bool had_leader = false;
	size_t leaders = 0;

	for (size_t i = 0; i < h->n; i++) {
		silent = silent || h->nodes[i].had_value ? silent : h->nodes[i].name;
		leaders += part[i] && gn_state_before(&h->nodes[i], h->end + 1)->is_leader;
		for (size_t k = 0; k < h->nodes[i].n; k++)
			had_leader |= h->nodes[i].changes[k].is_leader;
	}
	if (silent)
		snprintf(result->unknown, sizeof(result->unknown), "%s never showed its %s", silent, h->name);
	else if (h->leaders && !had_leader)
		snprintf(result->unknown, sizeof(result->unknown), "the state %s never showed a leader",
			 h->name);
	else if (leaders > 1)
		snprintf(result->unknown, sizeof(result->unknown), "%s: there are %zu leaders at the end",
			 h->name, leaders);
	else
		return;
	result->at_most = INFINITY;
}

static int count_in(sqlite3 *db, const struct gn_state_history *h, void *context,
		    struct gn_err *err GN_UNUSED)
{
	struct gn_measurement *result = context;

	if (h->leaders > 1)
		return 0;
	GN_CLEANUP(gn_free_p) bool *disturbed = gn_alloc(h->n, sizeof(*disturbed));
	struct gn_largest_part *part = gn_largest_part_new(h);

	if (h->leaders)
		result->value = fmax(result->value, 0);
	for (size_t i = 0; i < h->n; i++) {
		struct office o = { db, h, part, .leader = &h->nodes[i], .disturbed = disturbed };

		count_deposals(&o, result);
		free(o.faults);
	}
	find_gaps(h, gn_largest_part_before(part, h->end + 1), result);
	gn_largest_part_free(part);
	return 0;
}

int gn_needless_elections(sqlite3 *db, const char *name, struct gn_measurement *ret, struct gn_err *err)
{
	const int r = gn_run_has_service(db) ? gn_states_visit(db, name, count_in, ret, err) : 0;

	gn_make_printable(ret->detail);
	gn_make_printable(ret->unknown);
	return r;
}
