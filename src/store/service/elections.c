/* SPDX-License-Identifier: MIT */
/*
 * An election is needless if the cluster was healthy at some time, and the faults since then have spared the
 * leader and a majority. A calm majority in the last seconds is not enough: a node that raised its term
 * while the majority was disturbed deposes the leader whenever it returns, even in Raft with pre-vote.
 */
#include "store/service/elections.h"

#include <string.h>

#include "store/service/state_history.h"
#include "util/printable.h"

/* A shorter term of office can be the tail of a contested election. */
#define MIN_TENURE ((int64_t)GN_SEC)
/* A fault is recorded after it has taken effect, so its first symptom can be older. */
#define RECORDING_DELAY ((int64_t)(100 * GN_MSEC))
/* A fault is felt for this long after its end, plus its own duration, because TCP backs off exponentially. */
#define AFTERMATH ((int64_t)(2 * GN_SEC))

/*
 * Lists the faults up to the time ?3 that can disturb the leader ?2 of the state ?1, another node of that
 * state, or the path between the two. The columns are that node and the period in which the fault is felt.
 *
 * The record has the ends of the changed links, but no routes. A link between two switches or routers
 * therefore counts as part of every path. Any host without a state or a client may be one that the cluster
 * needs.
 */
static const char disturbances_sql[] =
	"WITH holder(id) AS (SELECT node FROM state_source WHERE name = ?1),"
	" hit AS (SELECT fault, node, side, kind != 'host' AS forwards, kind = 'host' AND node NOT IN holder"
	"   AND node NOT IN (SELECT node FROM client) AS other FROM fault_node JOIN node ON id = node),"
	" f AS (SELECT id, t_ns, 2 * ifnull(until_ns, ?3) - t_ns + ?4 AS felt, what, count(node) AS nodes,"
	"   total(forwards) AS forwarders, total(other) AS others, max(node = ?2) AS on_leader"
	"   FROM fault LEFT JOIN hit ON fault = id WHERE t_ns <= ?3 GROUP BY id),"
	" pair AS (SELECT fault, b.node, max(a.side = b.side) AS together, max(a.side != b.side) AS apart"
	"   FROM hit AS a JOIN hit AS b USING (fault) WHERE a.node = ?2 AND (b.other OR b.node IN holder)"
	"   GROUP BY fault, b.node),"
	" parted AS (SELECT fault, node FROM pair JOIN f ON id = fault"
	"   WHERE CASE what WHEN 'partition' THEN NOT together WHEN 'cut' THEN apart END)"
	" SELECT h.id, t_ns, felt FROM f, holder AS h WHERE h.id != ?2 AND CASE WHEN nodes = 0 THEN 1"
	"  WHEN what IN ('partition', 'cut') THEN (f.id, h.id) IN parted"
	"   OR f.id IN (SELECT fault FROM parted WHERE node NOT IN holder)"
	"  WHEN others > 0 OR forwarders > (what IN ('set', 'down')) THEN 1"
	"  ELSE on_leader + ((f.id, h.id) IN (SELECT fault, node FROM hit))"
	"   > (what IN ('set', 'down') AND forwarders = 0) END"
	" ORDER BY felt DESC";

/* The end of one leader's term of office. */
struct deposal {
	const struct gn_state_history *h;
	const struct gn_state_holder *leader;
	const struct gn_state_change *change; /* of the leader, to another value */
	int64_t calm;			      /* the last time before the change at which no fault was felt */
	bool *disturbed;		      /* by node, since @calm */
};

/* Follow the chain of overlapping faults back in time, and set @d->calm and @d->disturbed. */
static int trace_faults(sqlite3 *db, struct deposal *d, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int step, r = gn_db_select(db, disturbances_sql,
				   GN_ROW(gn_text(d->h->name), gn_integer(d->leader->id),
					  gn_integer(d->change->t + RECORDING_DELAY), gn_integer(AFTERMATH)),
				   &q, err);

	if (r)
		return r;
	d->calm = d->change->earliest - MIN_TENURE;
	memset(d->disturbed, 0, d->h->n * sizeof(*d->disturbed));
	while ((step = sqlite3_step(q)) == SQLITE_ROW) {
		if (sqlite3_column_int64(q, 2) < d->calm)
			return 0;
		d->calm = GN_MIN(d->calm, sqlite3_column_int64(q, 1));
		for (size_t i = 0; i < d->h->n; i++)
			d->disturbed[i] |= d->h->nodes[i].id == sqlite3_column_int64(q, 0);
	}
	return gn_run_end(db, step, err);
}

/* A program can also stop without a fault, when it crashes. */
static bool kept_running(const struct gn_state_holder *node, int64_t from, int64_t until)
{
	for (size_t i = 0; i < node->n && node->changes[i].t <= until; i++)
		if (node->changes[i].t >= from && !node->changes[i].value)
			return false;
	return true;
}

static bool is_needless(const struct deposal *d)
{
	const char *shared = NULL;
	size_t spared = 1;

	if (gn_state_before(d->leader, d->calm) != d->change - 1)
		return false;
	for (size_t i = 0; i < d->h->n; i++) {
		const struct gn_state_holder *node = &d->h->nodes[i];
		const struct gn_state_change *then = gn_state_before(node, d->calm);

		if (node == d->leader)
			continue;
		if (!then->value || then->is_leader || (shared && strcmp(shared, then->value)))
			return false;
		shared = then->value;
		spared += !d->disturbed[i] && kept_running(node, d->calm, d->change->t);
	}
	return shared && 2 * spared > d->h->n;
}

static void add(struct gn_service_value *v, const struct deposal *d)
{
	const size_t used = strlen(v->detail);
	const double at = (double)d->change->t / GN_SEC;

	if (++v->value <= 2)
		snprintf(v->detail + used, sizeof(v->detail) - used, "%s%s was deposed at %.2f s",
			 used ? ", " : "", d->leader->name, at);
	else if (v->value == 3)
		snprintf(v->detail + used, sizeof(v->detail) - used, ", ...");
	gn_make_printable(v->detail);
}

static int count_in(sqlite3 *db, const struct gn_state_history *h, void *context, struct gn_err *err)
{
	struct gn_service_value *result = context;

	if (h->leaders != 1)
		return 0;
	GN_CLEANUP(gn_free_p) bool *disturbed = calloc(h->n, sizeof(*disturbed));
	int r = disturbed ? 0 : gn_fail(err, -ENOMEM, "out of memory");

	result->value = fmax(result->value, 0);
	for (const struct gn_state_holder *node = h->nodes; node < h->nodes + h->n; node++) {
		for (size_t i = 1; !r && i < node->n; i++) {
			const struct gn_state_change *to = &node->changes[i];
			struct deposal d = { .h = h, .leader = node, .change = to, .disturbed = disturbed };

			if (!to[-1].is_leader || to->is_leader || !to->value || to->t < 0 || to->t >= h->end)
				continue;
			r = trace_faults(db, &d, err);
			if (!r && is_needless(&d))
				add(result, &d);
		}
	}
	return r;
}

int gn_needless_elections(sqlite3 *db, const char *name, struct gn_service_value *ret, struct gn_err *err)
{
	return gn_states_visit(db, name, count_in, ret, err);
}
