/* SPDX-License-Identifier: MIT */
#include "store/schema.h"

#include "config/keys.h"

#define STRING(x)  #x
#define NUMBER(x)  STRING(x)
#define SCHEMA	   NUMBER(GN_SCHEMA_VERSION)
#define SQLITE_MIN 3034000 /* the version of RHEL 9, which tests/interop/old-sqlite.sh tests */

/* clang-format off */
#define ANY(name)	   { #name, GN_COLUMN_ANY, "" }
#define INTEGER(name, ...) { #name, GN_COLUMN_INTEGER, #__VA_ARGS__ }
#define REAL(name)	   { #name, GN_COLUMN_REAL, "" }
#define TEXT(name, ...)	   { #name, GN_COLUMN_TEXT, #__VA_ARGS__ }
#define TIME(name)	   { #name, GN_COLUMN_TIME, "" }
#define DURATION(name)	   { #name, GN_COLUMN_DURATION, "" }
/* clang-format on */

#define DESCRIPTION(constant, name, on_conflict, key, ...)                    \
	{ name, #on_conflict, key, (const struct gn_column[]){ __VA_ARGS__ }, \
	  GN_ARRAY_LEN(((const struct gn_column[]){ __VA_ARGS__ })) },
static const struct {
	const char *name, *on_conflict, *key;
	const struct gn_column *columns;
	size_t n;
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

struct gn_column gn_schema_column(enum gn_db_table table, size_t index)
{
	if (index < tables[table].n)
		return tables[table].columns[index];
	const struct gn_key *k =
		table == GN_TABLE_LINK ? key_of_column(&gn_shape_schema, (uint16_t)(index + 1)) : NULL;

	if (!k)
		return (struct gn_column){ .name = NULL };
	return (struct gn_column){ k->new_column,
				   k->type == GN_TYPE_PERCENT		    ? GN_COLUMN_REAL
				   : k->choices || k->type == GN_TYPE_TRACE ? GN_COLUMN_TEXT
				   : gn_ends_with(k->new_column, "_ns")	    ? GN_COLUMN_DURATION
									    : GN_COLUMN_INTEGER,
				   "" };
}

size_t gn_schema_width(enum gn_db_table table)
{
	size_t n = tables[table].n;

	while (gn_schema_column(table, n).name)
		n++;
	return n;
}

static int create_table(sqlite3 *db, const char *create, enum gn_db_table table)
{
	static const char *const types[] = {
		[GN_COLUMN_ANY] = "",	       [GN_COLUMN_INTEGER] = " INTEGER",
		[GN_COLUMN_REAL] = " REAL",    [GN_COLUMN_TEXT] = " TEXT",
		[GN_COLUMN_TIME] = " INTEGER", [GN_COLUMN_DURATION] = " INTEGER"
	};
	struct gn_string text;
	struct gn_column c;

	fprintf(gn_string_begin(&text), "%s %s(", create, tables[table].name);
	for (size_t i = 0; (c = gn_schema_column(table, i)).name; i++)
		fprintf(text.f, "%s%s%s%s%s", i ? ", " : "", c.name, types[c.kind], *c.constraint ? " " : "",
			c.constraint);
	if (tables[table].key)
		fprintf(text.f, ", PRIMARY KEY (%s)) WITHOUT ROWID", tables[table].key);
	else
		fputc(')', text.f);
	GN_CLEANUP(gn_free_p) char *sql = gn_string_finish(&text);

	return sqlite3_exec(db, sql, NULL, NULL, NULL);
}

int gn_schema_create(sqlite3 *db)
{
	int code = SQLITE_OK;

	for (int i = 0; i < GN_N_TABLES && code == SQLITE_OK; i++)
		code = create_table(db, "CREATE TABLE", i);
	return code == SQLITE_OK ? sqlite3_exec(db, views, NULL, NULL, NULL) : code;
}

int gn_schema_insert(sqlite3 *db, enum gn_db_table table, size_t rows, sqlite3_stmt **ret)
{
	const size_t columns = gn_schema_width(table);
	struct gn_string text;

	fprintf(gn_string_begin(&text), "INSERT OR %s INTO %s VALUES(?", tables[table].on_conflict,
		tables[table].name);
	for (size_t i = 1; i < columns * rows; i++)
		fputs(i % columns ? ",?" : "),(?", text.f);
	fputc(')', text.f);
	GN_CLEANUP(gn_free_p) char *sql = gn_string_finish(&text);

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

/* A result from before the table `gap` keeps its warnings. Its checks were judged when it was written. */
static const char old_gaps[] =
	"INSERT INTO temp.gap(t_ns, entry, subject, problem, hides)"
	" SELECT t_ns, entry, rtrim(iif(instr(target, what || ': '), target, what || ' ' || target)),"
	"  'had no effect: ' || reason, iif(missed AND entry, 'all', NULL) FROM no_effect"
	" UNION ALL SELECT t_ns, NULL, path || ' in ' || name, 'was not rolled back: ' || what, 'all'"
	"  FROM disk_damage JOIN node ON id = node WHERE what IN ('mapped', 'not expendable', 'unreachable')";

int gn_schema_add_missing(sqlite3 *db)
{
	const bool lacks_gaps =
		sqlite3_table_column_metadata(db, NULL, "gap", NULL, NULL, NULL, NULL, NULL, NULL);
	int code = SQLITE_OK;

	for (int i = 0; i < GN_N_TABLES && code == SQLITE_OK; i++)
		if (sqlite3_table_column_metadata(db, "main", tables[i].name, NULL, NULL, NULL, NULL, NULL,
						  NULL))
			code = create_table(db, "CREATE TEMP TABLE IF NOT EXISTS", i);
	return code == SQLITE_OK && lacks_gaps ? sqlite3_exec(db, old_gaps, NULL, NULL, NULL) : code;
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
