/* SPDX-License-Identifier: MIT */
#include "store/schema.h"

#include <assert.h>
#include <string.h>

#include "config/keys.h"

#define STRING(x)  #x
#define NUMBER(x)  STRING(x)
#define SCHEMA	   NUMBER(GN_SCHEMA_VERSION)
#define SQLITE_MIN 3030000 /* window functions: 3.25; FILTER on plain aggregates: 3.30 */

#define DESCRIPTION(constant, name, on_conflict, definition) { name, on_conflict, definition },
static const struct {
	const char *name, *on_conflict, *definition;
} tables[GN_N_TABLES] = { GN_TABLES(DESCRIPTION) };

/*
 * ceil(q * n) is computed in integers as (n * percent + 99) / 100. With the index, the views read first
 * arrivals in order instead of sorting them, except for the coverage of events that nodes forgot. At equal
 * times, forgetting comes before learning, so that `informed` ascends.
 */
static const char views[] =
	"CREATE VIEW learned(event, learned, t_ns) AS"
	"  SELECT a.event, row_number() OVER (PARTITION BY a.event ORDER BY a.t_ns, a.node), a.t_ns - e.t_ns"
	"  FROM arrival AS a JOIN event AS e ON e.id = a.event"
	"  WHERE a.first = 1 AND a.node NOT IN (SELECT id FROM node WHERE counted = 0)"
	"  UNION ALL SELECT event, informed, t_ns FROM coverage_point;"
	"CREATE VIEW coverage(event, informed, t_ns) AS"
	"  SELECT event, learned, t_ns FROM learned WHERE event NOT IN (SELECT event FROM forgotten)"
	"  UNION ALL SELECT event, sum(step) OVER so_far + max(level) OVER so_far, t_ns FROM"
	"    (SELECT a.event, a.t_ns - e.t_ns AS t_ns, 1 AS step, 0 AS level, 1 AS place"
	"     FROM (SELECT DISTINCT event FROM forgotten) AS f CROSS JOIN arrival AS a ON a.event = f.event"
	"     JOIN event AS e ON e.id = a.event"
	"     WHERE a.first = 1 AND a.node NOT IN (SELECT id FROM node WHERE counted = 0)"
	"     UNION ALL SELECT event, t_ns, 0, informed, informed FROM coverage_point"
	"     WHERE event IN (SELECT event FROM forgotten)"
	"     UNION ALL SELECT f.event, f.t_ns - e.t_ns, -sum(f.nodes), 0, 0"
	"     FROM forgotten AS f JOIN event AS e ON e.id = f.event GROUP BY f.event, f.t_ns)"
	"  WINDOW so_far AS (PARTITION BY event ORDER BY t_ns, place ROWS UNBOUNDED PRECEDING);"
	"CREATE VIEW spread(event, nodes, informed, t50_ns, t90_ns, t99_ns, t100_ns) AS"
	"  WITH member(n) AS (SELECT value FROM meta WHERE key = 'counted')"
	"  SELECT e.id, member.n, coalesce(l.learned, 0) - coalesce(f.nodes, 0), l.t50, l.t90, l.t99, l.t100"
	"  FROM member CROSS JOIN event AS e LEFT JOIN"
	"    (SELECT event, max(learned) AS learned,"
	"       min(t_ns) FILTER (WHERE learned >= (n * 50 + 99) / 100) AS t50,"
	"       min(t_ns) FILTER (WHERE learned >= (n * 90 + 99) / 100) AS t90,"
	"       min(t_ns) FILTER (WHERE learned >= (n * 99 + 99) / 100) AS t99,"
	"       min(t_ns) FILTER (WHERE learned >= n) AS t100"
	"     FROM learned, member GROUP BY event) AS l ON l.event = e.id LEFT JOIN"
	"    (SELECT event, sum(nodes) AS nodes FROM forgotten GROUP BY event) AS f ON f.event = e.id;"
	"PRAGMA user_version = " SCHEMA ";"
	"INSERT INTO meta VALUES('schema', " SCHEMA ");";

enum { SQL_MAX = 2048 };

static int create_table(sqlite3 *db, const char *create, enum gn_db_table table)
{
	char sql[SQL_MAX];

	snprintf(sql, sizeof(sql), "%s %s%s", create, tables[table].name, tables[table].definition);
	return sqlite3_exec(db, sql, NULL, NULL, NULL);
}

/* Return the link key that is stored in @column of the table `link`, searching nested maps too. */
static const struct gn_key *key_of_column(const struct gn_schema *keys, uint16_t column)
{
	const struct gn_key *found = NULL;

	for (size_t i = 0; i < keys->n && !found; i++) {
		const struct gn_key *k = &keys->keys[i];

		if (k->column == column)
			found = k;
		else if (k->inner)
			found = key_of_column(k->inner, column);
	}
	return found;
}

static int add_columns_of_keys(sqlite3 *db)
{
	const struct gn_key *k;
	int code = SQLITE_OK;
	char sql[SQL_MAX];

	for (uint16_t i = GN_LINK_COLUMNS + 1; (k = key_of_column(gn_schema_shape(), i)) && !code; i++) {
		snprintf(sql, sizeof(sql), "ALTER TABLE link ADD COLUMN %s %s", k->new_column,
			 k->type == GN_TYPE_PERCENT		  ? "REAL"
			 : k->choices || k->type == GN_TYPE_TRACE ? "TEXT"
								  : "INTEGER");
		code = sqlite3_exec(db, sql, NULL, NULL, NULL);
	}
	return code;
}

int gn_schema_create(sqlite3 *db)
{
	int code = SQLITE_OK;

	for (int i = 0; i < GN_N_TABLES && code == SQLITE_OK; i++)
		code = create_table(db, "CREATE TABLE", i);
	if (code == SQLITE_OK)
		code = add_columns_of_keys(db);
	return code == SQLITE_OK ? sqlite3_exec(db, views, NULL, NULL, NULL) : code;
}

int gn_schema_insert(sqlite3 *db, enum gn_db_table table, size_t columns, size_t rows, sqlite3_stmt **ret)
{
	char sql[SQL_MAX];
	char *at = sql + sprintf(sql, "INSERT OR %s INTO %s VALUES(?", tables[table].on_conflict,
				 tables[table].name);

	assert(at + 2 * (columns + 1) * rows < sql + sizeof(sql));
	for (size_t i = 1; i < columns * rows; i++)
		at = stpcpy(at, i % columns ? ",?" : "),(?");
	strcpy(at, ")");
	return sqlite3_prepare_v3(db, sql, -1, SQLITE_PREPARE_PERSISTENT, ret, NULL);
}

int gn_schema_index(sqlite3 *db)
{
	return sqlite3_exec(
		db,
		"CREATE INDEX IF NOT EXISTS arrival_first ON arrival(event, t_ns, node) WHERE first = 1;"
		"CREATE INDEX IF NOT EXISTS transfer_first ON transfer(event, node, wait_ns) WHERE first = 1",
		NULL, NULL, NULL);
}

int gn_schema_add_missing(sqlite3 *db)
{
	int code = SQLITE_OK;

	for (int i = 0; i < GN_N_TABLES && code == SQLITE_OK; i++)
		if (sqlite3_table_column_metadata(db, "main", tables[i].name, NULL, NULL, NULL, NULL, NULL,
						  NULL))
			code = create_table(db, "CREATE TEMP TABLE IF NOT EXISTS", i);
	return code;
}

int gn_schema_check_sqlite(int number, struct gn_err *err)
{
	if (number >= SQLITE_MIN)
		return 0;
	return gn_fail(err, -ENOTSUP,
		       "SQLite %d.%d.%d is too old: gossipnet needs version %d.%d "
		       "or later (Debian package libsqlite3-0)",
		       number / 1000000, number / 1000 % 1000, number % 1000, SQLITE_MIN / 1000000,
		       SQLITE_MIN / 1000 % 1000);
}
