/* SPDX-License-Identifier: MIT */
#include "metrics/evidence.h"

#include "store/service/outages.h"
#include "store/service/state_history.h"

/* A percentile or a rate of fewer requests says nothing about a service. */
#define FEW_REQUESTS "10"

/*
 * For the clients that are called ?1: the period in which each sent requests, its last success, and the pairs
 * of clients that observe for each other because they have a target in common.
 */
#define OBSERVERS                                                                                           \
	"WITH used AS (SELECT client, target, min(t_ns) AS first, max(t_ns) AS last,"                       \
	"  max(t_ns) FILTER (WHERE outcome = 'ok') AS served FROM request WHERE outcome != 'unfinished'"    \
	"  AND client IN (SELECT id FROM client WHERE ?1 IS NULL OR name = ?1) GROUP BY client, target),"   \
	" span AS (SELECT client, name, interval_ns, ifnull(interval_ns, 0) AS step, min(first) AS first,"  \
	"  max(last) AS last, max(served) AS served FROM used JOIN client ON id = client GROUP BY client)," \
	" peer AS (SELECT a.client AS own, span.* FROM used AS a JOIN used AS b ON a.target IS b.target"    \
	"  JOIN span ON span.client = b.client)"

struct final_times {
	int64_t last_fault, stretch;
	int64_t brief_from; /* only a later disturbance can be too brief to matter */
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
	ret->brief_from = ret->stretch = gn_final_stretch(ret->last_fault, end);
	/* Ending a run takes a moment, in which a disturbance must not outgrow the limit. */
	if (gn_run_meta_int(db, "end_is_proposed", 0))
		ret->brief_from = GN_MAX(ret->stretch, end - GN_BRIEF / 2);
	return 0;
}

/* Call gn_judge_doubt() with these parameters: the check's subject, the time of the last fault, the start of
 * the final stretch, the check's bound, and its percentile as a fraction. */
static int doubt(sqlite3 *db, const char *sql, const struct gn_check *c, struct gn_judgment *j,
		 struct gn_err *err)
{
	struct final_times times;
	const int r = read_times(db, &times, err);

	return r ? r
		 : gn_judge_doubt(db, sql,
				  GN_ROW(gn_text(c->subject), gn_integer(times.last_fault),
					 gn_integer(times.stretch), gn_real(c->bound),
					 gn_real(c->percentile / 1e6)),
				  j, err);
}

/* ---- the evidence for a bound ---- */

/* A fault at time zero only sets the scene for a client that starts later. The end of a fault may coincide
 * with that of the run. */
static const char absent[] = OBSERVERS
	", moment AS (SELECT max(t_ns, 0) AS t, 0 AS slack, '' AS which, title FROM fault WHERE t_ns > 5e7"
	"  OR until_ns = t_ns UNION ALL SELECT until_ns, 5e7, 'the end of ', title FROM fault WHERE until_ns > t_ns)"
	" SELECT printf('the client %s had %s at %s%s', name, iif(t < first, 'not started', 'stopped'), which, title)"
	" FROM span AS s, moment WHERE t NOT BETWEEN first - step - 5e7 AND last + iif(slack, step + slack, 0)"
	" AND NOT EXISTS (SELECT 1 FROM peer AS p WHERE own = s.client"
	"  AND t BETWEEN p.first - p.step - 5e7 AND p.last + iif(slack, p.step + slack, 0))";

/* Without a rate, silence may be an outage. */
static const char silent[] =
	"SELECT printf('the client %s has no rate, and reported nothing after %.3f s', name, last / 1e9)"
	" FROM (SELECT name, max(t_ns + latency_ns) AS last FROM client JOIN request ON client = id"
	"  WHERE interval_ns IS NULL AND (?1 IS NULL OR name = ?1) GROUP BY id) WHERE last < ?3";

static const char sparse[] =
	"SELECT printf('the client %s sent too few requests during %s', name, title) FROM client AS c, fault AS f"
	" WHERE (?1 IS NULL OR name = ?1) AND until_ns - f.t_ns > ?4 AND iif(interval_ns IS NULL,"
	"  NOT EXISTS (SELECT 1 FROM request AS r"
	"   WHERE client = c.id AND r.t_ns <= until_ns AND r.t_ns + latency_ns >= f.t_ns),"
	"  until_ns - f.t_ns < interval_ns + ?4 AND interval_ns > ?4)";

static const char few[] = "SELECT printf('the client %s finished only %d of the " FEW_REQUESTS
			  " requests that are needed', name, sum(requests))"
			  " FROM client_total JOIN client ON id = client WHERE ?1 IS NULL OR name = ?1"
			  " GROUP BY name HAVING sum(requests) < " FEW_REQUESTS;

static const char mostly_failed[] =
	"SELECT printf('most requests of the client %s failed, and have no latency', name)"
	" FROM client_total JOIN client ON id = client WHERE (?1 IS NULL OR name = ?1) AND 2 * errors > requests";

/* A request that timed out without a fault was slow, although it has no latency. */
static const char timed_out[] =
	"SELECT printf('%d requests of the client %s timed out without a fault, and have no latency', count(*), name)"
	" FROM request AS r JOIN client AS c ON c.id = r.client JOIN client_total USING (client)"
	" WHERE (?1 IS NULL OR name = ?1) AND outcome = 'timeout' AND latency_ns > ?4"
	" AND NOT EXISTS (SELECT 1 FROM fault AS f WHERE f.t_ns <= r.t_ns + latency_ns"
	"  AND ifnull(until_ns + 1e10, r.t_ns) >= r.t_ns) GROUP BY c.id HAVING count(*) > (1 - ?5) * requests";

/* Only a fault after a write can lose it. */
static const char unwritten[] =
	"SELECT printf('no write was acknowledged before the last fault') FROM (SELECT min(t_ns) AS first FROM request"
	"  WHERE outcome = 'ok' AND client IN (SELECT id FROM client JOIN durability ON client = id"
	"   WHERE ?1 IS NULL OR name = ?1)) WHERE first > (SELECT max(ifnull(until_ns, 1e18)) FROM fault)";

int gn_judge_evidence(sqlite3 *db, enum gn_metric_id metric, const struct gn_check *c, struct gn_judgment *j,
		      struct gn_err *err)
{
	static const struct {
		unsigned bit;
		const char *sql;
	} doubts[] = {
		{ GN_DOUBT_ABSENT, absent },	     { GN_DOUBT_UNSEEN, silent },
		{ GN_DOUBT_UNSEEN, sparse },	     { GN_DOUBT_FEW, few },
		{ GN_DOUBT_UNTIMED, mostly_failed }, { GN_DOUBT_UNTIMED, timed_out },
		{ GN_DOUBT_UNWRITTEN, unwritten },
	};
	int64_t pause = 0;
	int r = 0;

	for (size_t i = 0; !r && i < GN_ARRAY_LEN(doubts); i++)
		if (gn_metrics[metric].doubts & doubts[i].bit)
			r = doubt(db, doubts[i].sql, c, j, err);
	if (!r && gn_metrics[metric].doubts & GN_DOUBT_UNSEEN)
		r = gn_longest_tolerated_pause(db, c->subject, &pause, err);
	if (pause > c->bound)
		gn_judge(j, GN_CHECK_UNJUDGED,
			 "a pause of %.0f ms exceeds the limit, but is within the client's jitter or its key"
			 " \"stall\"; raise the limit, or set a lower \"stall\"",
			 (double)pause / GN_MSEC);
	return r;
}

/* ---- the end of the run ---- */

/* The last column says whether the open outage has left at least two requests unanswered. */
static const char open_outages[] =
	"SELECT ifnull(name, ''), requests, t_ns, until_ns,"
	" o.errors > 1 OR (kind = 'api' AND until_ns - t_ns >= 2 * interval_ns) FROM client AS c"
	" LEFT JOIN client_total AS t ON t.client = c.id LEFT JOIN outage AS o ON o.client = c.id AND NOT recovered"
	" WHERE ?1 IS NULL OR name = ?1 ORDER BY c.id";

static const char unserved[] = OBSERVERS
	" SELECT printf('the client %s had no successful request after the last fault', name) FROM span AS s"
	" WHERE ifnull(served, -1) < ?2 AND NOT EXISTS (SELECT 1 FROM peer AS p WHERE own = s.client AND p.served >= ?2)";

/* A service that answers only now and then has short outages, but has not recovered. */
static const char flapping[] =
	"SELECT printf('the client %s had %d outages after %.3f s, for most of the time', name, count(*), ?3 / 1e9)"
	" FROM outage JOIN client ON id = client WHERE (?1 IS NULL OR name = ?1) AND until_ns > ?3 GROUP BY id"
	" HAVING count(*) > 2 AND 2 * total(until_ns - max(t_ns, ?3)) > ?3 - ?2";

static void judge_client(sqlite3_stmt *q, const struct final_times *times, struct gn_judgment *j)
{
	const char *name = (const char *)sqlite3_column_text(q, 0);
	const int64_t begin = sqlite3_column_int64(q, 2), end = sqlite3_column_int64(q, 3);
	const bool is_open = sqlite3_column_type(q, 2) != SQLITE_NULL;

	if (!is_open && !sqlite3_column_int64(q, 1))
		gn_judge(j, GN_CHECK_UNJUDGED, "the client %s finished no request", name);
	else if (!is_open || gn_is_brief(begin, end, times->brief_from))
		return;
	else if (times->last_fault && end < times->stretch)
		gn_judge(j, GN_CHECK_UNJUDGED, "the client %s stopped before the service had time to recover",
			 name);
	else if (sqlite3_column_int(q, 4))
		gn_judge(j, GN_CHECK_FAILED, "no request of the client %s succeeded after %.3f s", name,
			 (double)begin / GN_SEC);
	else
		gn_judge(j, GN_CHECK_UNJUDGED,
			 "the client %s has had no reply since %.3f s, but at most one request failed", name,
			 (double)begin / GN_SEC);
}

int gn_judge_clients(sqlite3 *db, const char *name, struct gn_judgment *j, struct gn_err *err)
{
	const struct gn_check check = { .subject = name };
	struct gn_judgment flaps = { 0 };
	struct final_times times;
	bool any = false;
	int r = read_times(db, &times, err);

	GN_EACH_ROW (q, db, open_outages, GN_ROW(gn_text(name)), r, err) {
		judge_client(q, &times, j);
		any = true;
	}
	if (!any)
		gn_judge(j, GN_CHECK_UNJUDGED, "the client recorded nothing");
	if (!r)
		r = doubt(db, flapping, &check, &flaps, err);
	if (flaps.outcome)
		gn_judge(j, GN_CHECK_FAILED, "%s", gn_judgment_cause(flaps.why));
	if (!r)
		r = doubt(db, unserved, &check, j, err);
	return r ? r : doubt(db, silent, &check, j, err);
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
	return gn_judge_agreement(db, h, s->times.brief_from, s->judgment, err);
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
