/* SPDX-License-Identifier: MIT */
/* Completes a result with what follows from its records: the derived tables, after the withdrawal of any
 * final reads that prove nothing. An unfinished result gets temporary tables. */
#include "metrics/derive.h"

#include "store/consistency/histories.h"
#include "store/schema.h"
#include "store/service/outages.h"
#include "store/service/state_history.h"

static const char *const tables[] = { "client_total", "outage",	     "candidate",   "impact",
				      "agreement",    "convergence", "leadership",  "consistency",
				      "anomaly",      "witness",     "read_impact", "witness_transaction" };

bool gn_run_has_service(sqlite3 *db)
{
	return gn_db_number(db, "SELECT 1 FROM client UNION ALL SELECT 1 FROM state", GN_NO_ARGS);
}

/* Store in @ret why the client cannot trust what it read after the run, as a string to free(); or leave it
 * NULL. A workload reads every replica, and so may read two leaders. */
static int doubt_reads(sqlite3 *db, const struct gn_recorded_faults *f, bool is_workload, char **ret,
		       struct gn_err *err)
{
	static const char surplus[] =
		"SELECT node, printf('%s were all leaders at the end; let the run last until one steps down', nodes)"
		" FROM leadership JOIN state_source USING (name) WHERE leadership.leaders > expected"
		" AND until_ns >= (SELECT value + 0 FROM meta WHERE key = 'ended_ns')";
	const char *division = gn_lasting_division(f);
	int r = 0;

	if (division)
		*ret = gn_format(
			"the fault \"%.200s\" still divided the network at the end; end it earlier with \"for\"",
			division);
	GN_EACH_ROW (q, db, surplus, GN_NO_ARGS, r, err)
		if (!*ret && !is_workload && gn_is_related(f, sqlite3_column_int64(q, 0)))
			*ret = gn_strdup(gn_db_text(q, 1));
	return r;
}

/* A replica that is cut off, or one of two leaders, says nothing about the values that the cluster will keep.
 */
static int withdraw_reads(sqlite3 *db, struct gn_err *err)
{
	static const char readers[] =
		"SELECT id, model NOT NULL FROM client WHERE id IN (SELECT client FROM durability WHERE acknowledged"
		" UNION SELECT client FROM workload WHERE replicas)"
		" AND NOT EXISTS (SELECT 1 FROM meta WHERE key = 'ended_by' AND value = 'interrupt')";
	static const char of_history[] =
		GN_OF_CLIENTS("id = ?1 OR history = (SELECT history FROM client WHERE id = ?1)");
	static const char *const updates[] = {
		"UPDATE durability SET lost = NULL, unverified = acknowledged, reason = ?2 WHERE client = ?1",
		"UPDATE workload SET unread = ?2 WHERE client = ?1",
		"DELETE FROM lost_write WHERE client = ?1",
	};
	GN_CLEANUP(gn_recorded_faults_done) struct gn_recorded_faults f = { 0 };
	int r = 0;

	GN_EACH_ROW (q, db, readers, GN_NO_ARGS, r, err) {
		const struct gn_value id = gn_integer(sqlite3_column_int64(q, 0));
		GN_CLEANUP(gn_free_p) char *doubt = NULL;

		r = gn_faults_select(db, &f, of_history, id, err);
		if (!r)
			r = doubt_reads(db, &f, sqlite3_column_int(q, 1), &doubt, err);
		for (size_t i = 0; !r && doubt && i < GN_ARRAY_LEN(updates); i++)
			r = gn_db_execute(db, updates[i], GN_ROW(id, gn_text(doubt)), err);
	}
	return r;
}

/* Only a run that @is_finished has read its values back. */
static int derive(sqlite3 *db, bool is_finished, struct gn_err *err)
{
	int r = gn_derive_outages(db, err);

	if (!r)
		r = gn_derive_states(db, err);
	if (!r && is_finished)
		r = withdraw_reads(db, err);
	return r ? r : gn_derive_consistency(db, err);
}

int gn_run_derive(sqlite3 *db, struct gn_err *err)
{
	const int r = derive(db, true, err);

	return r ? r : gn_db_execute(db, "INSERT OR REPLACE INTO meta VALUES('derived', 1)", GN_NO_ARGS, err);
}

/* Hide the stored @table behind an empty temporary table, or reveal it again. */
static int shadow(sqlite3 *db, const char *table, bool hide, struct gn_err *err)
{
	static const char create[] =
		"CREATE TEMP TABLE IF NOT EXISTS %s AS SELECT * FROM %s LIMIT 0; DELETE FROM temp.%s";
	GN_CLEANUP(gn_free_p)
	char *sql = hide ? gn_format(create, table, table, table)
			 : gn_format("DROP TABLE IF EXISTS temp.%s", table);

	return gn_db_script(db, sql, err);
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
		r = derive(db, false, err);
	sqlite3_exec(db, "RELEASE derive", NULL, NULL, NULL);
	return r;
}
