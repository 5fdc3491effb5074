/* SPDX-License-Identifier: MIT */
/* Examines whether a run could have lost a write at all. If it could not, finding no loss proves nothing. */
#include "judge/observation.h"

/* The clients whose writes the check covers. */
#define WRITERS \
	"(id IN (SELECT client FROM durability) OR model = 'set') AND (name = ifnull(?1, name) OR history IN (SELECT history FROM client WHERE name = ?1))"

static bool has_acknowledged(sqlite3 *db, const struct gn_check *c, int64_t from, int64_t until)
{
	static const char sql[] =
		"SELECT 1 FROM request JOIN client ON id = client WHERE " WRITERS
		" AND outcome = 'ok' AND operation IS NOT 'read' AND t_ns > ? AND t_ns + latency_ns < ?";

	return gn_db_number(
		db, sql,
		GN_ROW(gn_text(c->subject), gn_integer(from + GN_RECORDING_DELAY), gn_integer(until)));
}

/* Return whether the program of @node lost its memory after @t. */
static bool was_stopped(sqlite3 *db, const struct gn_recorded_faults *f, int64_t node, int64_t t)
{
	for (const struct gn_recorded_fault *x = f->all; x < f->all + f->n; x++)
		if (gn_verbs[x->what].kind == GN_FAULT_STOPPED && x->begin >= t && gn_fault_sides(f, x, node))
			return true;
	return gn_db_number(db, "SELECT 1 FROM crash WHERE node = ? AND t_ns >= ?",
			    GN_ROW(gn_integer(node), gn_integer(t)));
}

/* Find the nodes on which the fault @x has left a row of the table disk_damage with one of the @kinds. */
#define DAMAGED(kinds)                                                                  \
	"SELECT id, name FROM disk_damage JOIN node ON id = node WHERE what IN (" kinds \
	") AND t_ns BETWEEN ? AND ?"
#define DURING(x) GN_ROW(gn_integer((x)->begin - GN_FAULT_SLACK), gn_integer((x)->end))

/* A service that went on writing without the node has been tested by the failover. */
static void doubt_kept_data(const struct gn_observation *o, const struct gn_recorded_fault *x)
{
	const bool has_returned = x->end != INT64_MAX, had_real_loss = o->faults.last_loss != INT64_MIN;

	if (!has_returned || had_real_loss)
		return;
	GN_EACH_OPTIONAL_ROW (q, o->db, DAMAGED("'all kept'"), DURING(x))
		if (gn_fault_sides(&o->faults, x, sqlite3_column_int64(q, 0)) &&
		    !has_acknowledged(o->db, o->check, x->begin, x->end))
			gn_note(&o->evidence->doubt,
				"%s kept its unsynced data through the power loss at %.2f s; add \"lose: writes\" to that entry",
				gn_db_string(q, 1), gn_in_seconds(x->begin));
}

static void doubt_memory(const struct gn_observation *o, const struct gn_recorded_fault *x)
{
	GN_EACH_OPTIONAL_ROW (q, o->db, DAMAGED("'writes failed', 'syncs failed', 'filled'"), DURING(x)) {
		const int64_t node = sqlite3_column_int64(q, 0);

		if (gn_fault_sides(&o->faults, x, node) && !was_stopped(o->db, &o->faults, node, x->begin))
			gn_note(&o->evidence->doubt,
				"the disk of %s failed at %.2f s, so the values may exist only in its memory; schedule \"restart: %s\" after that fault",
				gn_db_string(q, 1), gn_in_seconds(x->begin), gn_db_string(q, 1));
	}
}

int gn_examine_exposure(const struct gn_topology *t, const struct gn_check *c, sqlite3 *db,
			struct gn_evidence *e, struct gn_err *err)
{
	GN_CLEANUP(gn_observation_done) struct gn_observation o = { .db = db, .check = c, .evidence = e };
	const bool may_have_own_faults =
		t->n_commands || t->until_command || gn_db_number(db, "SELECT 1 FROM crash", GN_NO_ARGS);
	int r = gn_faults_select(db, &o.faults, GN_OF_CLIENTS(WRITERS), gn_text(c->subject), err);

	/* A run without any fault does not pretend to test more than that the service stores its writes. */
	if (o.faults.n_every && !o.faults.n && !may_have_own_faults)
		gn_note(&e->doubt,
			"no fault could have lost a write; schedule a kill, a power loss or a partition of a server");
	for (size_t i = 0; !r && i < o.faults.n; i++) {
		if (o.faults.all[i].what == GN_ACTION_POWER_OFF)
			doubt_kept_data(&o, &o.faults.all[i]);
		if (o.faults.all[i].what == GN_ACTION_DISK)
			doubt_memory(&o, &o.faults.all[i]);
	}
	return r;
}
