/* SPDX-License-Identifier: MIT */
#include "report/headline_service.h"

#include "report/numbers.h"
#include "store/reader.h"
#include "store/service/derive.h"
#include "util/printable.h"

/*
 * Each query selects one sentence, or no row if it has nothing to say. ?1 is " so far" during the run, and
 * empty afterwards. The worst facts come first. SQLite takes the bare columns from the row with the maximum.
 */
static const char *const alarms[] = {
	"SELECT printf('%,d of %,d acknowledged writes were lost', sum(lost), sum(acknowledged))"
	" || iif(sum(unverified) > 0, printf('; %,d could not be read back.', sum(unverified)), '.')"
	" FROM durability WHERE lost IS NOT NULL HAVING sum(lost) > 0",

	"SELECT iif(key = 'failure_reason', 'The run failed: ', 'A program crashed: ') || value || '.' FROM meta"
	" WHERE key IN ('failure_reason', 'restarted_crash') ORDER BY key LIMIT 1",

	"SELECT printf('The program of %s crashed at %s%s.', target, duration(min(t_ns)),"
	" iif(count(*) > 1, ', the first of ' || count(*) || ' crashes', '')) FROM action"
	" WHERE what = 'crash' AND detail LIKE '%tolerated' HAVING count(*) > 0",

	"SELECT 'Too many nodes claimed to be a leader for ' || duration(sum(until_ns - t_ns))"
	" || iif(count(*) > 1, ' in total.', '.') FROM leadership WHERE leaders > expected AND certain"
	" HAVING count(*) > 0",

	"SELECT 'The service had not recovered by the end of the run for ' || count(DISTINCT client)"
	" || iif(count(DISTINCT client) = 1, ' client', ' clients') || ', after an outage of at least '"
	" || duration(max(until_ns - t_ns)) || '.' FROM outage WHERE NOT recovered AND ?1 = ''"
	" AND NOT EXISTS (SELECT 1 FROM meta WHERE key = 'ended_by' AND value IN ('killed', 'interrupt'))"
	" HAVING count(*) > 0",

	"SELECT 'After \"' || title || '\", the nodes did not agree before '"
	" || iif(?1 = '', 'the end of the run.', 'now.') FROM agreement"
	" JOIN fault ON id = fault WHERE outcome = 'never' ORDER BY t_ns LIMIT 1",

	"SELECT 'The check \"' || title || '\" ' || iif(reason LIKE 'cannot be judged%', '', 'failed: ') || reason"
	" || '.' FROM grade WHERE reason NOT NULL ORDER BY reason LIKE 'cannot be judged%', id LIMIT 1",

	"SELECT 'The command \"' || text || '\" did not pass.' FROM command WHERE outcome <> 'passed'"
	" AND EXISTS (SELECT 1 FROM client UNION ALL SELECT 1 FROM state) ORDER BY id LIMIT 1",

	"SELECT 'Whether client ' || name || ' lost writes is unknown: ' || coalesce(reason, 'no reason given')"
	" || '.' FROM durability JOIN client ON id = client WHERE lost IS NULL LIMIT 1",

	"SELECT printf('%,d of %,d acknowledged writes could not be read back; none of the others was lost.',"
	" sum(unverified), sum(acknowledged)) FROM durability WHERE lost IS NOT NULL"
	" HAVING sum(lost) = 0 AND sum(unverified) > 0",
};

/* An outage is what a fault is expected to cause, so it is not an alarm. */
static const char *const outages[] = {
	"SELECT 'Client \"' || c.name || '\" saw an outage of ' || iif(recovered, '', 'at least ')"
	" || duration(max(o.until_ns - o.t_ns)) || coalesce(' after \"' || f.title || '\"', ' without a fault')"
	" || iif((o.client, o.t_ns) IN (SELECT client, t_ns FROM candidate), ' or another fault', '')"
	" || iif(count(*) = 1, '', ', the longest of ' || count(*) || ?1) || '.'"
	" FROM outage AS o JOIN client AS c ON c.id = o.client LEFT JOIN fault AS f ON f.id = o.fault"
	" HAVING count(*) > 0",
};

static const char *const others[] = {
	"SELECT iif(EXISTS (SELECT 1 FROM client_total WHERE requests > 0), 'No client saw an outage',"
	" 'No request completed') || ?1 || '.'"
	" WHERE EXISTS (SELECT 1 FROM client) AND NOT EXISTS (SELECT 1 FROM outage)",

	"SELECT printf('%,d of %,d requests failed%s.', sum(errors), sum(requests), ?1) FROM client_total"
	" HAVING sum(requests) > 0",

	"SELECT printf('0 of %,d acknowledged writes were lost.', sum(acknowledged)) FROM durability"
	" WHERE lost IS NOT NULL HAVING sum(lost) = 0 AND total(unverified) = 0",

	"SELECT 'The nodes agreed again at most ' || duration(max(after_ns)) || ' after a fault.'"
	" FROM (SELECT outcome, after_ns FROM agreement UNION ALL SELECT outcome, after_ns FROM convergence)"
	" WHERE outcome = 'agreed' AND NOT EXISTS (SELECT 1 FROM agreement WHERE outcome IN ('never', 'unknown'))"
	" HAVING count(*) > 0",

	"SELECT printf('%,d changes of state were recorded in %,d nodes%s.', count(*), count(DISTINCT node), ?1)"
	" FROM state WHERE NOT EXISTS (SELECT 1 FROM client) HAVING count(*) > 0",
};

static void sql_duration(sqlite3_context *context, int n GN_UNUSED, sqlite3_value **args)
{
	char text[GN_NUMBER_MAX];

	sqlite3_result_text(context, gn_duration(text, sqlite3_value_int64(args[0])), -1, SQLITE_TRANSIENT);
}

int gn_facts_visit(sqlite3 *db, enum gn_facts which, bool live,
		   void (*visit)(void *context, const char *text), void *context, struct gn_err *err)
{
	static const struct {
		const char *const *sql;
		size_t n;
	} lists[] = { [GN_FACTS_ALARMS] = { alarms, GN_ARRAY_LEN(alarms) },
		      [GN_FACTS_OUTAGE] = { outages, GN_ARRAY_LEN(outages) },
		      [GN_FACTS_OTHERS] = { others, GN_ARRAY_LEN(others) } };
	int n = 0;

	if (sqlite3_create_function(db, "duration", 1, SQLITE_UTF8, NULL, sql_duration, NULL, NULL))
		return gn_run_end(db, SQLITE_ERROR, err);
	for (size_t i = 0; i < lists[which].n; i++) {
		GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
		int r = gn_db_select(db, lists[which].sql[i], GN_ROW(gn_text(live ? " so far" : "")), &q,
				     err);
		const int step = r ? SQLITE_DONE : sqlite3_step(q);

		if (step == SQLITE_ROW && sqlite3_column_text(q, 0)) {
			visit(context, (const char *)sqlite3_column_text(q, 0));
			n++;
		} else if (!r && step != SQLITE_ROW) {
			r = gn_run_end(db, step, err);
		}
		if (r)
			return r;
	}
	return n;
}

static void keep_first(void *context, const char *text)
{
	char **first = context;

	if (!*first)
		*first = gn_strdup(text);
}

int gn_worst_fact_print(sqlite3 *db, FILE *f, struct gn_err *err)
{
	enum { COLUMNS = 240 };
	GN_CLEANUP(gn_free_p) char *worst = NULL;
	int r = gn_run_derive_missing(db, err);

	if (!r)
		r = gn_facts_visit(db, GN_FACTS_ALARMS, false, keep_first, &worst, err);
	if (!r)
		r = gn_facts_visit(db, GN_FACTS_OUTAGE, false, keep_first, &worst, err);
	GN_CLEANUP(gn_free_p) char *shown = worst ? gn_printable(worst, COLUMNS) : NULL;

	if (shown)
		fprintf(f, "%s\n", shown);
	return GN_MIN(r, 0);
}
