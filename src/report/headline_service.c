/* SPDX-License-Identifier: MIT */
#include "report/headline_service.h"

#include "report/numbers.h"
#include "store/reader.h"

/*
 * Each query selects one sentence, or no row if it has nothing to say. ?1 is " so far" during the run, and
 * empty afterwards. SQLite takes the bare columns from the row with the maximum.
 */
static const char *const sentences[] = {
	"SELECT 'Client \"' || c.name || '\" saw an outage of ' || iif(recovered, '', 'at least ')"
	" || duration(max(o.until_ns - o.t_ns)) || coalesce(' after \"' || f.title || '\"', ' without a fault')"
	" || iif(count(*) = 1, '', ', the longest of ' || count(*) || ?1) || '.'"
	" FROM outage AS o JOIN client AS c ON c.id = o.client LEFT JOIN fault AS f ON f.id = o.fault"
	" HAVING count(*) > 0",

	"SELECT iif(EXISTS (SELECT 1 FROM client_total WHERE requests > 0), 'No client saw an outage',"
	" 'No request completed') || ?1 || '.'"
	" WHERE EXISTS (SELECT 1 FROM client) AND NOT EXISTS (SELECT 1 FROM outage)",

	"SELECT 'The service had not recovered by the end of the run for ' || count(DISTINCT client)"
	" || iif(count(DISTINCT client) = 1, ' client.', ' clients.') FROM outage"
	" WHERE NOT recovered AND ?1 = '' HAVING count(*) > 0",

	"SELECT printf('%,d of %,d requests failed%s.', sum(errors), sum(requests), ?1) FROM client_total"
	" HAVING sum(requests) > 0",

	"SELECT printf('%,d of %,d acknowledged writes were lost', sum(lost), sum(acknowledged))"
	" || iif(sum(unverified) > 0, printf('; %,d could not be read back.', sum(unverified)), '.')"
	" FROM durability WHERE lost IS NOT NULL HAVING count(*) > 0",

	"SELECT 'Whether client ' || name || ' lost writes is unknown: ' || coalesce(reason, 'no reason given')"
	" || '.' FROM durability JOIN client ON id = client WHERE lost IS NULL LIMIT 1",

	"SELECT 'After \"' || title || '\", the nodes did not agree before the next fault or '"
	" || iif(?1 = '', 'the end of the run.', 'now.') FROM agreement"
	" JOIN fault ON id = fault WHERE outcome = 'never' ORDER BY t_ns LIMIT 1",

	"SELECT 'The nodes agreed again at most ' || duration(max(after_ns)) || ' after a fault.' FROM agreement"
	" WHERE outcome = 'agreed' AND NOT EXISTS (SELECT 1 FROM agreement WHERE outcome = 'never')"
	" HAVING count(*) > 0",

	"SELECT 'Too many nodes claimed to be a leader for ' || duration(sum(until_ns - t_ns))"
	" || iif(count(*) > 1, ' in total.', '.') FROM leadership WHERE leaders > expected AND certain"
	" HAVING count(*) > 0",

	"SELECT printf('%,d changes of state were recorded in %,d nodes%s.', count(*), count(DISTINCT node), ?1)"
	" FROM state WHERE NOT EXISTS (SELECT 1 FROM client) HAVING count(*) > 0",
};

static void sql_duration(sqlite3_context *context, int n GN_UNUSED, sqlite3_value **args)
{
	char text[GN_NUMBER_MAX];

	sqlite3_result_text(context, gn_duration(text, sqlite3_value_int64(args[0])), -1, SQLITE_TRANSIENT);
}

int gn_headline_of_service(sqlite3 *db, bool live, struct gn_json *j, struct gn_err *err)
{
	int r = 0;

	if (sqlite3_create_function(db, "duration", 1, SQLITE_UTF8, NULL, sql_duration, NULL, NULL))
		return gn_run_end(db, SQLITE_ERROR, err);
	for (size_t i = 0; !r && i < GN_ARRAY_LEN(sentences); i++) {
		GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;

		r = gn_db_select(db, sentences[i], GN_ROW(gn_text(live ? " so far" : "")), &q, err);
		const int step = r ? SQLITE_DONE : sqlite3_step(q);

		if (step == SQLITE_ROW && sqlite3_column_text(q, 0))
			gn_json_text(j, NULL, (const char *)sqlite3_column_text(q, 0));
		else if (!r && step != SQLITE_ROW)
			r = gn_run_end(db, step, err);
	}
	return r;
}
