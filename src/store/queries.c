/* SPDX-License-Identifier: MIT */
/* Reads the basic facts of a run from run.db: meta values, end time, counters and the spread of events. */
#include <math.h>

#include "store/reader.h"

bool gn_run_meta(sqlite3 *db, const char *key, char *out, size_t size)
{
	GN_EACH_OPTIONAL_ROW (q, db, "SELECT value FROM meta WHERE key = ?", GN_ROW(gn_text(key))) {
		snprintf(out, size, "%s", gn_db_string(q, 0));
		return true;
	}
	out[0] = '\0';
	return false;
}

bool gn_run_meta_is(sqlite3 *db, const char *key, const char *value)
{
	return gn_db_number(db, "SELECT ?2 IS NULL OR value = ?2 FROM meta WHERE key = ?1",
			    GN_ROW(gn_text(key), gn_text(value)));
}

int64_t gn_run_meta_int(sqlite3 *db, const char *key, int64_t otherwise)
{
	char text[32];

	return gn_run_meta(db, key, text, sizeof(text)) ? strtoll(text, NULL, 10) : otherwise;
}

int gn_run_observed(sqlite3 *db, int64_t *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int r = gn_db_select_one(
		db,
		"SELECT coalesce((SELECT value FROM meta WHERE key = 'ended_ns'),"
		" (SELECT max(t_ns) FROM (SELECT t_ns FROM event UNION ALL SELECT t_ns FROM arrival"
		" UNION ALL SELECT t_ns + coalesce(latency_ns, 0) FROM request UNION ALL SELECT t_ns FROM state"
		" UNION ALL SELECT t_ns FROM fault UNION ALL SELECT t_ns FROM resource"
		" UNION ALL SELECT value FROM meta WHERE key = 'inspected_ns'"
		" UNION ALL SELECT e.t_ns + p.t_ns FROM coverage_point AS p JOIN event AS e"
		" ON e.id = p.event)))",
		GN_NO_ARGS, &q, err);

	if (!r)
		*ret = sqlite3_column_int64(q, 0);
	return r;
}

int gn_run_counter(sqlite3 *db, const char *key, struct gn_run_counter *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int r = gn_db_select_one(
		db,
		"SELECT count(*), total(value > 0), total(value), max(value) FROM node_stat WHERE key = ?",
		GN_ROW(gn_text(key)), &q, err);

	if (r)
		return r;
	*ret = (struct gn_run_counter){ .nodes = sqlite3_column_int64(q, 0),
					.above = sqlite3_column_int64(q, 1),
					.sum = sqlite3_column_double(q, 2),
					.max = sqlite3_column_double(q, 3) };
	return 0;
}

int gn_run_per_member(sqlite3 *db, const char *key, const char *total, double *ret, struct gn_err *err)
{
	const int64_t members = gn_run_meta_int(db, "members", 0), all = gn_run_meta_int(db, total, -1);
	struct gn_run_counter counter;
	int r = gn_run_counter(db, key, &counter, err);

	if (r)
		return r;
	*ret = counter.nodes		 ? counter.sum / (double)counter.nodes
	       : all >= 0 && members > 0 ? (double)all / (double)members
					 : NAN;
	return 0;
}

void gn_run_spreads_done(struct gn_spreads *s)
{
	for (size_t i = 0; i < s->n; i++)
		free(s->events[i].label);
	free(s->events);
}

int gn_run_spreads(sqlite3 *db, struct gn_spreads *ret, struct gn_err *err)
{
	static const char sql[] = "SELECT e.id, nullif(e.label, ''), e.t_ns, s.nodes, s.informed, f.nodes,"
				  " s.t50_ns, s.t90_ns, s.t99_ns, s.t100_ns"
				  " FROM spread AS s JOIN event AS e ON e.id = s.event LEFT JOIN"
				  " (SELECT event, sum(nodes) AS nodes FROM forgotten GROUP BY event) AS f"
				  " ON f.event = e.id ORDER BY s.event";
	int r = 0;

	GN_EACH_ROW (q, db, sql, GN_NO_ARGS, r, err)
		*GN_APPEND(ret->events, ret->n, ret->cap) = (struct gn_spread){
			.event = sqlite3_column_int64(q, 0),
			.label = gn_strdup(gn_db_text(q, 1)),
			.published = sqlite3_column_int64(q, 2),
			.nodes = sqlite3_column_int64(q, 3),
			.informed = sqlite3_column_int64(q, 4),
			.forgotten = sqlite3_column_int64(q, 5),
			.t = { gn_db_time(q, 6), gn_db_time(q, 7), gn_db_time(q, 8), gn_db_time(q, 9) },
		};
	return r;
}
