/* SPDX-License-Identifier: MIT */
#include "store/service/derive.h"

#include "store/schema.h"

static const char *const tables[] = { "client_total", "outage",	     "candidate",  "impact",
				      "agreement",    "convergence", "leadership", "consistency",
				      "anomaly",      "witness",     "read_impact" };

bool gn_run_has_service(sqlite3 *db)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;

	return !gn_db_select_one(db, "SELECT 1 FROM client UNION ALL SELECT 1 FROM state", GN_NO_ARGS, &q,
				 NULL);
}

static int derive(sqlite3 *db, struct gn_err *err)
{
	int r = gn_derive_outages(db, err);

	if (!r)
		r = gn_derive_consistency(db, err);
	return r ? r : gn_derive_states(db, err);
}

int gn_run_derive(sqlite3 *db, struct gn_err *err)
{
	const int r = derive(db, err);

	return r ? r : gn_db_execute(db, "INSERT OR REPLACE INTO meta VALUES('derived', 1)", GN_NO_ARGS, err);
}

/* Hide the stored @table behind an empty temporary table, or reveal it again. */
static int shadow(sqlite3 *db, const char *table, bool hide, struct gn_err *err)
{
	char sql[256];

	if (hide)
		snprintf(
			sql, sizeof(sql),
			"CREATE TEMP TABLE IF NOT EXISTS %s AS SELECT * FROM %s LIMIT 0; DELETE FROM temp.%s",
			table, table, table);
	else
		snprintf(sql, sizeof(sql), "DROP TABLE IF EXISTS temp.%s", table);
	return sqlite3_exec(db, sql, NULL, NULL, NULL) ? gn_db_error(db, err) : 0;
}

int gn_run_derive_missing(sqlite3 *db, struct gn_err *err)
{
	const bool missing = !gn_run_meta_int(db, "derived", 0);
	int r = 0;

	if (!gn_run_has_service(db))
		return 0;
	for (size_t i = 0; !r && i < GN_ARRAY_LEN(tables); i++)
		r = shadow(db, tables[i], missing, err);
	/* A table that an older file lacks was a temporary one too. */
	if (!r && !missing && gn_schema_add_missing(db))
		r = gn_db_error(db, err);
	if (r || !missing)
		return r;
	/* Otherwise each row would be a transaction. */
	r = gn_db_execute(db, "SAVEPOINT derive", GN_NO_ARGS, err);
	if (!r)
		r = derive(db, err);
	sqlite3_exec(db, "RELEASE derive", NULL, NULL, NULL);
	return r;
}
