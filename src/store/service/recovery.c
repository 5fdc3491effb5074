/* SPDX-License-Identifier: MIT */
#include "store/service/recovery.h"

#include "store/service/state_history.h"

/* An open outage that began in the final stretch counts only if it has lasted this long. */
#define LASTING_OUTAGE ((int64_t)GN_SEC)

struct final_times {
	int64_t last_fault, stretch;
};

static int read_times(sqlite3 *db, struct final_times *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int64_t end;
	int r = gn_run_observed(db, &end, err);

	if (!r)
		r = gn_db_select_one(db,
				     "SELECT max(CASE WHEN until_ns <= ?1 THEN until_ns ELSE t_ns END)"
				     " FROM fault WHERE t_ns BETWEEN 0 AND ?1",
				     GN_ROW(gn_integer(end)), &q, err);
	if (r)
		return r;
	ret->last_fault = sqlite3_column_int64(q, 0);
	ret->stretch = gn_final_stretch(ret->last_fault, end);
	return 0;
}

static void judge_client(sqlite3_stmt *q, const struct final_times *times, struct gn_judgment *j)
{
	const char *name = (const char *)sqlite3_column_text(q, 0);
	const int64_t begin = sqlite3_column_int64(q, 2), end = sqlite3_column_int64(q, 3);

	if (!sqlite3_column_int64(q, 1))
		gn_judge(j, GN_CHECK_UNJUDGED, "the client %s finished no request", name);
	else if (sqlite3_column_type(q, 2) == SQLITE_NULL)
		return;
	else if (times->last_fault && end < times->stretch)
		gn_judge(j, GN_CHECK_UNJUDGED, "the client %s stopped before the service had time to recover",
			 name);
	else if (begin > times->stretch && end - begin < LASTING_OUTAGE)
		return;
	else if (sqlite3_column_int64(q, 4) > 1)
		gn_judge(j, GN_CHECK_FAILED, "no request of the client %s succeeded after %.3f s", name,
			 (double)begin / GN_SEC);
	else if (begin <= times->stretch)
		gn_judge(j, GN_CHECK_UNJUDGED,
			 "the client %s has had no reply since %.3f s, but at most one request failed", name,
			 (double)begin / GN_SEC);
}

int gn_judge_clients(sqlite3 *db, const char *name, struct gn_judgment *j, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	struct final_times times;
	bool any = false;
	int step, r = read_times(db, &times, err);

	if (!r)
		r = gn_db_select(
			db,
			"SELECT ifnull(name, ''), requests, t_ns, until_ns, o.errors FROM client AS c"
			" LEFT JOIN client_total AS t ON t.client = c.id"
			" LEFT JOIN outage AS o ON o.client = c.id AND NOT recovered"
			" WHERE ?1 IS NULL OR name = ?1 ORDER BY c.id",
			GN_ROW(gn_text(name)), &q, err);
	if (r)
		return r;
	for (; (step = sqlite3_step(q)) == SQLITE_ROW; any = true)
		judge_client(q, &times, j);
	if (!any)
		gn_judge(j, GN_CHECK_UNJUDGED, "the client recorded nothing");
	return gn_run_end(db, step, err);
}

struct state_search {
	struct final_times times;
	struct gn_judgment *judgment;
	bool any;
};

static int judge_state(sqlite3 *db, const struct gn_state_history *h, void *context, struct gn_err *err)
{
	struct state_search *s = context;

	s->any = true;
	return gn_judge_agreement(db, h, s->times.stretch, s->judgment, err);
}

int gn_judge_states(sqlite3 *db, const char *name, struct gn_judgment *j, struct gn_err *err)
{
	struct state_search s = { .judgment = j };
	int r = read_times(db, &s.times, err);

	if (!r)
		r = gn_states_visit(db, name, judge_state, &s, err);
	if (!s.any)
		gn_judge(j, GN_CHECK_UNJUDGED, "the run recorded no state");
	return r;
}
