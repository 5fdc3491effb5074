/* SPDX-License-Identifier: MIT */
#include "store/service/state_history.h"

#include <string.h>

#include "util/arena.h"

/* Nodes need not agree on their health, and it has no leaders. */
#define IS_COMPARED "kind IS NOT 'healthcheck'"
#define NONVOTERS   " learner observer observing nonvoter non-voter "

const struct gn_state_change *gn_state_before(const struct gn_state_holder *node, int64_t t)
{
	static const struct gn_state_change none = { .earliest = INT64_MIN, .t = INT64_MIN };
	const size_t n = GN_BISECT(i, 0, node->n, node->changes[i].t < t);

	return n ? &node->changes[n - 1] : &none;
}

char *gn_state_leaders(const struct gn_state_history *h, const bool *among, int64_t t)
{
	const char *separator = "";
	struct gn_string text;
	FILE *f = gn_string_begin(&text);

	for (size_t i = 0; i < h->n; i++) {
		if ((among && !among[i]) || !gn_state_before(&h->nodes[i], t)->is_leader)
			continue;
		fprintf(f, "%s%s", separator, h->nodes[i].name);
		separator = ", ";
	}
	return gn_string_finish(&text);
}

/* ---- reading ---- */

/* Copy the text of a column, which may be NULL. */
static const char *copy_column(struct gn_arena *arena, sqlite3_stmt *q, int column)
{
	const char *text = gn_db_text(q, column);

	return text ? gn_arena_copy(arena, text, strlen(text)) : NULL;
}

static int read_nodes(sqlite3 *db, struct gn_arena *arena, struct gn_state_history *h, struct gn_err *err)
{
	int r = 0;

	GN_EACH_ROW (q, db,
		     "SELECT id, ifnull(name, ''), ip FROM node"
		     " WHERE id IN (SELECT node FROM state_source WHERE name = ? AND " IS_COMPARED
		     ") ORDER BY id",
		     GN_ROW(gn_text(h->name)), r, err)
		*GN_APPEND(h->nodes, h->n, h->cap) =
			(struct gn_state_holder){ .id = sqlite3_column_int64(q, 0),
						  .name = copy_column(arena, q, 1),
						  .ip = copy_column(arena, q, 2) };
	return r;
}

/* A program that has printed no role yet is not a leader, but one that has not been polled yet may be.
 * Column 8 says that the state is a role, so that followers without any leader do not agree. */
static const char changes_sql[] =
	"SELECT node, min(ifnull(earliest_ns, t_ns), t_ns), t_ns, value,"
	" ifnull(reason, '') NOT IN ('stopped', 'paused'), value = leader,"
	" reason = 'no reply' OR (reason = 'starting' AND kind != 'output'), reason = 'starting',"
	" lower(value) IN (lower(leader), 'follower', 'candidate'),"
	" value = (SELECT meta.value FROM meta WHERE key = 'otherwise_' || name)"
	" FROM state JOIN state_source USING (node, name) WHERE name = ? ORDER BY node, t_ns, state.rowid";

static int read_changes(sqlite3 *db, struct gn_arena *arena, struct gn_state_history *h, struct gn_err *err)
{
	int r = 0;
	size_t i = 0;

	GN_EACH_ROW (q, db, changes_sql, GN_ROW(gn_text(h->name)), r, err) {
		struct gn_state_change c = { .earliest = sqlite3_column_int64(q, 1),
					     .t = sqlite3_column_int64(q, 2),
					     .is_running = sqlite3_column_int(q, 4),
					     .is_leader = sqlite3_column_int(q, 5),
					     .is_starting = sqlite3_column_int(q, 7),
					     .is_fallback = sqlite3_column_int(q, 9) };

		while (i < h->n && h->nodes[i].id < sqlite3_column_int64(q, 0))
			i++;
		if (i == h->n || h->nodes[i].id != sqlite3_column_int64(q, 0))
			continue;
		struct gn_state_holder *node = &h->nodes[i];

		c.may_be_leader = c.is_leader || sqlite3_column_int(q, 6);
		c.value = copy_column(arena, q, 3);
		node->was_voter |= c.is_leader || gn_is_one_of(c.value ?: "", " follower following ");
		c.has_own_role = !node->was_voter && gn_is_one_of(c.value ?: "", NONVOTERS);
		c.has_own_role |= gn_is_one_of(c.value ?: "", " sync_standby quorum_standby "); /* Patroni */
		node->had_match |= c.value && !c.is_fallback;
		*GN_APPEND(node->changes, node->n, node->cap) = c;
		node->had_value |= c.value != NULL;
		if (sqlite3_column_int(q, 8) && !h->leaders)
			h->leaders = 1;
	}
	return r;
}

static int analyze(sqlite3 *db, struct gn_state_history *h, gn_state_visitor *visit, void *context,
		   struct gn_err *err)
{
	struct gn_arena arena = { 0 };
	int r = read_nodes(db, &arena, h, err);

	if (!r)
		r = read_changes(db, &arena, h, err);
	if (!r && h->n)
		r = visit(db, h, context, err);
	for (size_t i = 0; i < h->n; i++)
		free(h->nodes[i].changes);
	free(h->nodes);
	gn_arena_done(&arena);
	return r;
}

int gn_states_visit(sqlite3 *db, const char *name, gn_state_visitor *visit, void *context, struct gn_err *err)
{
	static const char sql[] = "SELECT name, max(leaders) FROM state_source WHERE ?1 IS NULL OR name = ?1"
				  " GROUP BY name ORDER BY min(rowid)";
	GN_CLEANUP(gn_recorded_faults_done) struct gn_recorded_faults faults = { 0 };
	int64_t end;
	int r = gn_run_observed(db, &end, err);

	GN_EACH_ROW (q, db, sql, GN_ROW(gn_text(name)), r, err) {
		struct gn_state_history h = { .name = gn_db_text(q, 0),
					      .leaders = sqlite3_column_int64(q, 1),
					      .end = end,
					      .faults = &faults };

		r = gn_faults_select(db, &faults, GN_OF_STATES, gn_text(h.name), err);
		if (!r)
			r = analyze(db, &h, visit, context, err);
	}
	return r;
}

static int derive(sqlite3 *db, const struct gn_state_history *h, void *context GN_UNUSED, struct gn_err *err)
{
	const int r = gn_derive_agreement(db, h, err);

	return r || !h->leaders ? r : gn_derive_leadership(db, h, err);
}

int gn_derive_states(sqlite3 *db, struct gn_err *err)
{
	return gn_states_visit(db, NULL, derive, NULL, err);
}
