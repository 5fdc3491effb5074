/* SPDX-License-Identifier: MIT */
/*
 * A deposal is justified if faults disturbed the leader or its majority just before it, and needless if they
 * have spared both since the cluster was last healthy. Between the two, the record proves nothing: a node
 * that raised its term while the majority was disturbed deposes the leader whenever it returns, even in Raft
 * with pre-vote.
 */
#include "metrics/elections.h"

#include <string.h>

#include "store/service/derive.h"
#include "store/service/largest_part.h"
#include "util/printable.h"

/* A shorter term of office can be the tail of a contested election. */
#define MIN_TENURE ((int64_t)GN_SEC)
/* A fault is recorded after it has taken effect, so its first symptom can be older. */
#define RECORDING_DELAY ((int64_t)(100 * GN_MSEC))
/* A fault is felt for this long after its end, plus its own duration, because TCP backs off exponentially. */
#define AFTERMATH ((int64_t)(2 * GN_SEC))

/*
 * Lists the faults that can disturb the leader ?2 of the state ?1, another node of that state, or the path
 * between the two. The columns are that node, the period in which the fault is felt, and an enum certainty.
 *
 * The record has the ends of the changed links, but no routes. A link between two switches or routers may
 * therefore be part of any path. Any host without a state or a client may be one that the cluster needs.
 */
static const char disturbances_sql[] =
	"WITH holder(id) AS (SELECT node FROM state_source WHERE name = ?1),"
	" hit AS (SELECT fault, node, side, kind != 'host' AS forwards, kind = 'host' AND node NOT IN holder"
	"   AND node NOT IN (SELECT node FROM client) AS other FROM fault_node JOIN node ON id = node),"
	" f AS (SELECT id, t_ns, 2 * ifnull(until_ns, ?3) - t_ns + ?4 AS felt, what, count(node) AS nodes,"
	"   total(forwards) AS forwarders, total(other) AS others, max(node = ?2) AS on_leader"
	"   FROM fault LEFT JOIN hit ON fault = id GROUP BY id),"
	" pair AS (SELECT fault, b.node, max(a.side = b.side) AS together, max(a.side != b.side) AS apart"
	"   FROM hit AS a JOIN hit AS b USING (fault) WHERE a.node = ?2 AND (b.other OR b.node IN holder)"
	"   GROUP BY fault, b.node),"
	" parted AS (SELECT fault, node FROM pair JOIN f ON id = fault"
	"   WHERE CASE what WHEN 'partition' THEN NOT together WHEN 'cut' THEN apart END)"
	" SELECT h.id, t_ns, felt, CASE WHEN nodes = 0 THEN 1 WHEN what IN ('partition', 'cut') THEN"
	"   iif((f.id, h.id) IN parted, 2, f.id IN (SELECT fault FROM parted WHERE node NOT IN holder))"
	"  WHEN on_leader + ((f.id, h.id) IN (SELECT fault, node FROM hit))"
	"   > (what IN ('set', 'down') AND forwarders = 0) THEN 2"
	"  ELSE others > 0 OR forwarders > (what IN ('set', 'down')) END AS certainty"
	" FROM f, holder AS h WHERE h.id != ?2 AND certainty ORDER BY felt DESC, f.id";

enum certainty { UNDISTURBED, POSSIBLY, CERTAINLY };

struct disturbance {
	size_t node; /* position in the history */
	int64_t t, felt;
	enum certainty certainty;
};

/* One node's terms of office. */
struct office {
	const struct gn_state_history *h;
	struct gn_largest_part *part;
	const struct gn_state_holder *leader;
	struct disturbance *faults; /* by descending @felt; read at the first deposal */
	size_t n, cap;
	bool has_faults;
	bool *disturbed; /* work space, by node */
};

static int read_faults(sqlite3 *db, struct office *o, struct gn_err *err)
{
	int r = 0;

	o->has_faults = true;
	GN_EACH_ROW (q, db, disturbances_sql,
		     GN_ROW(gn_text(o->h->name), gn_integer(o->leader->id), gn_integer(o->h->end),
			    gn_integer(AFTERMATH)),
		     r, err) {
		struct disturbance d = { 0, GN_MIN(sqlite3_column_int64(q, 1), INT64_MAX - 1),
					 sqlite3_column_int64(q, 2), sqlite3_column_int(q, 3) };

		while (d.node < o->h->n && o->h->nodes[d.node].id != sqlite3_column_int64(q, 0))
			d.node++;
		if (d.node == o->h->n)
			continue;
		if (d.certainty == POSSIBLY) {
			const bool *part = gn_largest_part_before(o->part, d.t + 1);

			if (!part[d.node] || !part[o->leader - o->h->nodes])
				d.certainty = CERTAINLY;
		}
		*GN_APPEND(o->faults, o->n, o->cap) = d;
	}
	return r;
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

static void add(struct gn_measurement *v, const struct office *o, const struct gn_state_change *change)
{
	const size_t used = strlen(v->detail);
	const double at = (double)change->t / GN_SEC;

	v->at_most++;
	if (!is_needless(o, change)) {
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

static int count_deposals(sqlite3 *db, struct office *o, struct gn_measurement *result, struct gn_err *err)
{
	const struct gn_state_change *left =
		NULL; /* the change after the role, if only failed polls followed */
	int r = 0;

	for (size_t i = 1; !r && i < o->leader->n; i++) {
		const struct gn_state_change *to = &o->leader->changes[i];

		left = to->is_leader || !to->is_running || to->is_starting ? NULL
		       : to[-1].is_leader				   ? to
									   : left;
		if (!left || !to->value)
			continue;
		r = o->has_faults ? 0 : read_faults(db, o, err);
		if (!r && to->t >= 0 && to->t < o->h->end && !is_justified(o, left->earliest, to->t))
			add(result, o, to);
		left = NULL;
	}
	return r;
}

/* Say in @result if elections can have escaped the record. */
static void find_gaps(const struct office *o, struct gn_measurement *result)
{
	const struct gn_state_history *h = o->h;
	const bool *part = gn_largest_part_before(o->part, h->end + 1);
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

static int count_in(sqlite3 *db, const struct gn_state_history *h, void *context, struct gn_err *err)
{
	struct gn_measurement *result = context;
	struct office o = { .h = h };

	if (h->leaders > 1)
		return 0;
	GN_CLEANUP(gn_free_p) bool *disturbed = gn_alloc(h->n, sizeof(*disturbed));
	int r = gn_largest_part_new(db, h, &o.part, err);

	if (h->leaders)
		result->value = fmax(result->value, 0);
	for (size_t i = 0; !r && i < h->n; i++) {
		o = (struct office){ .h = h, .part = o.part, .leader = &h->nodes[i], .disturbed = disturbed };
		r = count_deposals(db, &o, result, err);
		free(o.faults);
	}
	if (!r)
		find_gaps(&o, result);
	gn_largest_part_free(o.part);
	return r;
}

int gn_needless_elections(sqlite3 *db, const char *name, struct gn_measurement *ret, struct gn_err *err)
{
	const int r = gn_run_has_service(db) ? gn_states_visit(db, name, count_in, ret, err) : 0;

	gn_make_printable(ret->detail);
	gn_make_printable(ret->unknown);
	return r;
}
