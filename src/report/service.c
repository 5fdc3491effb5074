/* SPDX-License-Identifier: MIT */
#include "report/service.h"

#include <inttypes.h>

#include "metrics/derive.h"
#include "metrics/metrics.h"
#include "report/format.h"

enum { FAULT_ROWS = 40, LIST_ROWS = 5, TITLE_COLUMNS = 48, NAME_COLUMNS = 32, TEXT_COLUMNS = 160 };

/* The clients with their labels. A client that runs in a few nodes is listed for each of them; with more
 * nodes, they share one label, and the tables show the worst. */
#define LABELED                                                                                       \
	"WITH labeled(id, label) AS (SELECT c.id, c.name || CASE WHEN count(*) OVER same = 1 THEN ''" \
	" WHEN count(*) OVER same <= 5 THEN ' in ' || n.name"                                         \
	" ELSE ' (worst of ' || count(*) OVER same || ')' END"                                        \
	" FROM client AS c LEFT JOIN node AS n ON n.id = c.node WINDOW same AS (PARTITION BY c.name)) "

static double seconds(sqlite3_stmt *q, int column)
{
	return sqlite3_column_double(q, column) / GN_SEC;
}

static const char *duration(char out[GN_NUMBER_MAX], sqlite3_stmt *q, int column)
{
	const int64_t ns = gn_db_time(q, column);

	return ns ? gn_duration(out, ns) : "0";
}

/* Format a column for display, in a buffer that lasts until the end of the enclosing block. */
#define DURATION_AT(q, column) duration((char[GN_NUMBER_MAX]){ 0 }, q, column)
#define NAME_AT(q, column)     GN_PRINTABLE(gn_db_string(q, column), NAME_COLUMNS)
#define TEXT_AT(q, column)     GN_PRINTABLE(gn_db_string(q, column), TEXT_COLUMNS)

/* Call @print for the first @limit rows of a query, and count the others. The query may use @limit as ?1. */
static int print_rows(sqlite3 *db, FILE *f, const char *sql, size_t limit, const char *table,
		      void (*print)(FILE *f, sqlite3_stmt *q), struct gn_err *err)
{
	size_t n = 0;
	int r = 0;

	GN_EACH_ROW (q, db, sql, GN_ROW(gn_integer((int64_t)limit)), r, err)
		if (n++ < limit)
			print(f, q);
	if (n > limit)
		fprintf(f, "  and %zu more; see the table %s\n", n - limit, table);
	return r;
}

/* ---- faults ---- */

/* The columns of the query `faults`. */
enum {
	AT,
	TITLE,
	CLIENT,
	OUTAGE,
	ONGOING,
	ERRORS,
	BEFORE,
	AFTER,
	LONGEST,
	COUNT,
	OPEN,
	AMBIGUOUS,
	AGREED,
	NEVER,
	READS,
	STALE,
	STALENESS,
	ROW,
	TITLES,
	CLIENTS,
	SEVERAL,
	STATES,
	MODELS,
	ROWS,
	TIMES
};

/* If there are more rows than the limit ?1, the table has the worst ones. */
static const char faults[] = LABELED
	", titled AS (SELECT id, t_ns, title || CASE WHEN until_ns > t_ns"
	"   THEN printf(iif(until_ns - t_ns < 1e11, ', %.3g s', ', %.0f s'), (until_ns - t_ns) / 1e9) ELSE '' END AS title FROM fault),"
	" caused AS (" GN_CAUSED_SQL "),"
	" seen AS (SELECT fault, label, min(id) AS first, max(ifnull(all_ns, outage_ns)) AS outage,"
	"   max(outage_ns IS NULL AND requests > 0) AS ongoing, sum(max(errors, ifnull(all_errors, 0))) AS errors,"
	"   max(p99_before_ns) AS before, max(p99_after_ns) AS after, max(longest_ns) AS longest,"
	"   max(outages) AS outages, max(open) AS open, max(ambiguous) AS ambiguous,"
	"   sum(reads) AS reads, sum(stale_reads) AS stale, max(staleness_ns) AS staleness"
	"   FROM impact JOIN labeled ON id = client LEFT JOIN caused USING (fault, client)"
	"   LEFT JOIN read_impact USING (fault, client) GROUP BY 1, 2),"
	" agreed AS (SELECT fault, max(after_ns) FILTER (WHERE outcome = 'agreed') AS after_ns,"
	"   min(outcome) FILTER (WHERE outcome IN ('never', 'unknown')) AS never"
	"   FROM agreement GROUP BY fault),"
	" joined AS (SELECT * FROM titled LEFT JOIN seen AS s ON s.fault = id LEFT JOIN agreed AS a ON a.fault = id),"
	" worst AS (SELECT * FROM joined ORDER BY ifnull(open, 0) + (never NOT NULL) DESC,"
	"   ifnull(staleness, 0) DESC, outage DESC, errors DESC, after_ns DESC, t_ns, id, first LIMIT ?1)"
	" SELECT t_ns, title, label, outage, ongoing, errors, before, after, longest, outages, open, ambiguous,"
	"  after_ns, never, reads, stale, staleness,"
	"  row_number() OVER (ORDER BY t_ns, id, first) AS row, max(length(title)) OVER (),"
	"  max(length(label)) OVER (), max(outages + ongoing > 1) OVER (), EXISTS (SELECT 1 FROM state)"
	"   AND EXISTS (SELECT 1 FROM state_source WHERE kind IS NOT 'healthcheck'),"
	"  count(reads) OVER () > 0, (SELECT count(*) FROM joined),"
	"  max(5, length(printf('%.1f', max(t_ns) OVER () / 1e9))) FROM worst ORDER BY row";

/* Format the length of an outage, with the marks for a lower bound and for an ambiguous cause. */
static const char *outage_text(char out[GN_NUMBER_MAX + 2], sqlite3_stmt *q, int column)
{
	snprintf(out, GN_NUMBER_MAX + 2, "%s%s%s", sqlite3_column_int(q, OPEN) ? ">" : "",
		 DURATION_AT(q, column), sqlite3_column_int(q, AMBIGUOUS) ? "?" : "");
	return out;
}

static void print_impact(FILE *f, sqlite3_stmt *q, int width)
{
	const char *client = NAME_AT(q, CLIENT);
	char outage[GN_NUMBER_MAX + 2];

	fprintf(f, "  %s%*s  %9s", client, width - gn_text_columns(client), "",
		sqlite3_column_int(q, ONGOING) ? "ongoing" : outage_text(outage, q, OUTAGE));
	if (sqlite3_column_int(q, SEVERAL))
		fprintf(f, "  %9s  %5d", outage_text(outage, q, LONGEST), sqlite3_column_int(q, COUNT));
	fprintf(f, "  %6lld  %10s  %9s", sqlite3_column_int64(q, ERRORS), DURATION_AT(q, BEFORE),
		DURATION_AT(q, AFTER));
}

static void print_reads(FILE *f, sqlite3_stmt *q)
{
	char stale[48] = "-";

	if (sqlite3_column_int64(q, READS))
		snprintf(stale, sizeof(stale), "%.0f of %.0f", sqlite3_column_double(q, STALE),
			 sqlite3_column_double(q, READS));
	fprintf(f, "  %12s  %9s", stale, sqlite3_column_int64(q, READS) ? DURATION_AT(q, STALENESS) : "-");
}

static void print_fault(FILE *f, sqlite3_stmt *q)
{
	const int titles = GN_MIN(sqlite3_column_int(q, TITLES), TITLE_COLUMNS);
	const int clients = GN_MIN(GN_MAX(sqlite3_column_int(q, CLIENTS), 6), NAME_COLUMNS);
	const bool has_clients = !gn_db_is_null(q, CLIENTS), has_states = sqlite3_column_int(q, STATES);
	const int row = sqlite3_column_int(q, ROW), omitted = sqlite3_column_int(q, ROWS) - FAULT_ROWS;
	const char *title = GN_PRINTABLE(gn_db_string(q, TITLE), TITLE_COLUMNS);

	if (row == 1) {
		fprintf(f, "%-*s", sqlite3_column_int(q, TIMES) + 4 + titles, "fault");
		if (has_clients)
			fprintf(f, "  %-*s     outage%s  errors  p99 before  p99 after", clients, "client",
				sqlite3_column_int(q, SEVERAL) ? "    longest  count" : "");
		if (sqlite3_column_int(q, MODELS))
			fputs("   stale reads  staleness", f);
		fputs(has_states ? "  all agree after\n" : "\n", f);
	}
	fprintf(f, "%*.1f s  ", sqlite3_column_int(q, TIMES), seconds(q, AT));
	fprintf(f, "%s%*s", title, titles - gn_text_columns(title), "");
	if (has_clients)
		print_impact(f, q, clients);
	if (sqlite3_column_int(q, MODELS))
		print_reads(f, q);
	if (has_states)
		fprintf(f, "  %15s", gn_db_is_null(q, NEVER) ? DURATION_AT(q, AGREED) : gn_db_text(q, NEVER));
	fputc('\n', f);
	if (row == FAULT_ROWS && omitted > 0)
		fprintf(f, "  and %d more that are no worse; see the table impact\n", omitted);
}

static const char ambiguous_outages[] = LABELED
	"SELECT label, o.t_ns, o.until_ns - o.t_ns, group_concat(printf('\"%s\"', title), ' or ')"
	" FROM candidate AS c JOIN outage AS o USING (client, t_ns) JOIN labeled AS l ON l.id = client"
	" JOIN fault AS f ON f.id = c.fault GROUP BY client, o.t_ns ORDER BY 3 DESC, 2";

static void print_ambiguous(FILE *f, sqlite3_stmt *q)
{
	fprintf(f, "? the outage of %s at %.2f s for %s may be due to %s\n", NAME_AT(q, 0), seconds(q, 1),
		DURATION_AT(q, 2), TEXT_AT(q, 3));
}

/* ---- other outages, lost writes and leaders ---- */

static const char other_outages[] = LABELED
	"SELECT label, t_ns, until_ns - t_ns, recovered, errors FROM outage JOIN labeled ON id = client"
	" WHERE fault IS NULL ORDER BY until_ns - t_ns DESC, t_ns";

static void print_outage(FILE *f, sqlite3_stmt *q)
{
	const int64_t errors = sqlite3_column_int64(q, 4);

	fprintf(f, "outage without a fault: %s at %.2f s for %s%s, %" PRId64 " error%s\n", NAME_AT(q, 0),
		seconds(q, 1), sqlite3_column_int(q, 3) ? "" : "more than ", DURATION_AT(q, 2), errors,
		gn_plural(errors));
}

static const char durability[] =
	"SELECT CASE WHEN count(*) OVER () > 1 THEN name END, sum(lost), sum(acknowledged), sum(unverified),"
	" max(reason) FROM durability JOIN client ON id = client GROUP BY name"
	" ORDER BY total(lost) DESC, count(lost) = count(*), min(id)";

static void print_durability(FILE *f, sqlite3_stmt *q)
{
	const int64_t unverified = sqlite3_column_int64(q, 3);

	fprintf(f, "acknowledged writes%s%s lost: %s of %lld", gn_db_is_null(q, 0) ? "" : " of ",
		NAME_AT(q, 0), gn_db_is_null(q, 1) ? "unknown" : gn_db_text(q, 1),
		sqlite3_column_int64(q, 2));
	if (unverified && !gn_db_is_null(q, 1))
		fprintf(f, "; %" PRId64 " could not be read back", unverified);
	fprintf(f, "%s%s\n", gn_db_is_null(q, 4) ? "" : ": ", TEXT_AT(q, 4));
}

static const char incomplete[] =
	"SELECT n.name, missing, c.name FROM read_back JOIN durability USING (client) JOIN client AS c ON c.id = client"
	" JOIN node AS n ON n.id = target WHERE missing > lost ORDER BY missing DESC";

static void print_incomplete(FILE *f, sqlite3_stmt *q)
{
	fprintf(f, "  but %s lacks %d of the values of %s\n", NAME_AT(q, 0), sqlite3_column_int(q, 1),
		NAME_AT(q, 2));
}

/* A pass says nothing about a store that syncs a write within that time of its acknowledgment. */
static const char youngest_write[] =
	"WITH write AS (SELECT client, t_ns + latency_ns AS t FROM request WHERE outcome = 'ok' AND operation IS NOT 'read'"
	"  UNION ALL SELECT client, t_ns + latency_ns FROM extra_write WHERE outcome = 'ok'),"
	" event AS (SELECT t, NULL AS title FROM write JOIN client ON id = client"
	"  WHERE id IN (SELECT client FROM durability) OR model = 'set'"
	"  UNION ALL SELECT t_ns, title FROM fault WHERE what IN ('kill', 'power-off', 'restart'))"
	" SELECT min(t - written), title FROM"
	"  (SELECT *, max(iif(title IS NULL, t, NULL)) OVER (ORDER BY t) AS written FROM event)"
	" WHERE title NOT NULL AND written NOT NULL GROUP BY NULL";

static void print_youngest_write(sqlite3 *db, FILE *f)
{
	static const char has_passed[] =
		"SELECT 1 FROM claim JOIN grade ON id = grade WHERE passed AND metric = 'lost_writes'";

	if (!gn_db_number(db, has_passed, GN_NO_ARGS))
		return;
	GN_EACH_OPTIONAL_ROW (q, db, youngest_write, GN_NO_ARGS)
		fprintf(f, "the youngest write was acknowledged %s before \"%s\"\n",
			GN_DURATION(sqlite3_column_int64(q, 0)), TEXT_AT(q, 1));
}

static int print_histories(sqlite3 *db, FILE *f, struct gn_err *err)
{
	print_youngest_write(db, f);
	return gn_consistency_print(db, f, err);
}

/* A series of lost writes ends after a second without one. */
static const char lost_series[] = LABELED
	", marked AS (SELECT *, acknowledged_ns - lag(acknowledged_ns) OVER own > 1e9 AS gap FROM lost_write"
	"   WINDOW own AS (PARTITION BY client, target ORDER BY acknowledged_ns)),"
	" numbered AS (SELECT *, total(gap) OVER (PARTITION BY client, target ORDER BY acknowledged_ns)"
	"   AS series FROM marked)"
	" SELECT label, count(*), min(acknowledged_ns), max(acknowledged_ns), n.name FROM numbered"
	" JOIN labeled AS l ON l.id = client LEFT JOIN node AS n ON n.id = target"
	" GROUP BY client, target, series ORDER BY 2 DESC, 3";

static void print_lost_series(FILE *f, sqlite3_stmt *q)
{
	const int64_t n = sqlite3_column_int64(q, 1);

	fprintf(f, "  %" PRId64 " of %s, acknowledged%s%s", n, NAME_AT(q, 0),
		gn_db_is_null(q, 4) ? "" : " by ", NAME_AT(q, 4));
	if (n == 1)
		fprintf(f, " at %.2f s\n", seconds(q, 2));
	else
		fprintf(f, " from %.2f s to %.2f s\n", seconds(q, 2), seconds(q, 3));
}

static const char lost_by_fault[] =
	"SELECT count(*), title, f.t_ns FROM anomaly LEFT JOIN fault AS f ON f.id = fault WHERE kind = 'lost' AND history IS NULL"
	" AND EXISTS (SELECT 1 FROM anomaly WHERE history IS NULL AND fault NOT NULL) GROUP BY fault ORDER BY 1 DESC, 3";

static void print_lost_by_fault(FILE *f, sqlite3_stmt *q)
{
	fprintf(f, "  %.0f due to ", sqlite3_column_double(q, 0));
	if (gn_db_is_null(q, 1))
		fputs("no known fault\n", f);
	else
		fprintf(f, "%s at %.2f s\n", TEXT_AT(q, 1), seconds(q, 2));
}

static const char late_agreement[] =
	"SELECT title, max(after_ns) AS after FROM convergence JOIN fault ON id = fault"
	" WHERE moment = 'end' AND outcome = 'agreed' GROUP BY id ORDER BY after DESC";

static void print_late_agreement(FILE *f, sqlite3_stmt *q)
{
	fprintf(f, "all agree %s after the end of %s\n", DURATION_AT(q, 1), TEXT_AT(q, 0));
}

static const char leadership[] =
	"SELECT t_ns, until_ns - t_ns, leaders, nodes, certain, expected FROM leadership"
	" ORDER BY leaders < expected, NOT certain, until_ns - t_ns DESC, t_ns";

static void print_leaders(FILE *f, sqlite3_stmt *q)
{
	const int64_t leaders = sqlite3_column_int64(q, 2);

	if (leaders)
		fprintf(f, "%" PRId64 " leader%s instead of %d at %.2f s for %s: %s", leaders,
			gn_plural(leaders), sqlite3_column_int(q, 5), seconds(q, 0), DURATION_AT(q, 1),
			TEXT_AT(q, 3));
	else
		fprintf(f, "no leader at %.2f s for %s", seconds(q, 0), DURATION_AT(q, 1));
	fputs(sqlite3_column_int(q, 4) ? "\n" : " (within the polling resolution)\n", f);
}

static int print_elections(sqlite3 *db, FILE *f, struct gn_err *err)
{
	struct gn_measurement v;
	const int r = gn_metric_measure(db, GN_METRIC_NEEDLESS_ELECTIONS, NULL, &v, err);

	if (!r && v.value > 0)
		fprintf(f, "%s: %.0f; %s\n", gn_metrics[GN_METRIC_NEEDLESS_ELECTIONS].title, v.value,
			v.detail);
	return r;
}

/* ---- clients ---- */

static const char clients[] =
	LABELED "SELECT label, sum(requests), sum(errors), max(p50_ns), max(p99_ns) FROM client_total"
		" JOIN labeled ON id = client GROUP BY label"
		" ORDER BY sum(errors) DESC, iif(count(*) OVER () > 40, max(p99_ns), 0) DESC, min(id)";

static void print_client(FILE *f, sqlite3_stmt *q)
{
	fprintf(f, "client %s: %.0f requests, %.0f failed", NAME_AT(q, 0), sqlite3_column_double(q, 1),
		sqlite3_column_double(q, 2));
	if (!gn_db_is_null(q, 3))
		fprintf(f, "; latency p50 %s, p99 %s", DURATION_AT(q, 3), DURATION_AT(q, 4));
	fputc('\n', f);
}

/* Failovers can move the load to one server, which changes what the run has tested. */
static const char targets[] =
	"SELECT name, group_concat(printf('%s (%.0f %%)', server, percent), ', ') FROM (SELECT c.name, n.name AS server,"
	"  100.0 * sum(sent) / sum(sum(sent)) OVER (PARTITION BY c.name) AS percent"
	"  FROM (SELECT client, target, count(*) AS sent FROM request GROUP BY 1, 2) JOIN client AS c ON c.id = client"
	"  JOIN node AS n ON n.id = target GROUP BY c.name, target ORDER BY 1, 3 DESC, target) GROUP BY name";

static void print_targets(FILE *f, sqlite3_stmt *q)
{
	fprintf(f, "the requests of %s went to %s\n", NAME_AT(q, 0), TEXT_AT(q, 1));
}

/* A target that has never served may be a standby, or broken from the start. */
static const char unserved[] =
	"SELECT c.name, n.name, detail, max(t_ns) FROM audit JOIN client AS c ON c.id = client"
	" JOIN node AS n ON n.id = target GROUP BY client, target HAVING NOT total(outcome = 'ok')";

static void print_unserved(FILE *f, sqlite3_stmt *q)
{
	fprintf(f, "the audit of %s never succeeded at %s: %s\n", NAME_AT(q, 0), NAME_AT(q, 1),
		TEXT_AT(q, 2));
}

/* A client that mostly fails is probably misconfigured, so its most frequent error is shown. */
static const char failing[] =
	"SELECT name, outcome, detail, max(n) FROM (SELECT name, outcome, detail, count(*) AS n"
	"  FROM request JOIN client ON id = client WHERE outcome NOT IN ('ok', 'unfinished')"
	"  AND id IN (SELECT client FROM client_total WHERE 2 * errors > requests) GROUP BY name, outcome, detail)"
	" GROUP BY name ORDER BY 4 DESC, name";

static void print_failing(FILE *f, sqlite3_stmt *q)
{
	fprintf(f, "most requests of %s failed: %s%s%s\n", NAME_AT(q, 0), NAME_AT(q, 1),
		gn_db_is_null(q, 2) ? "" : ": ", TEXT_AT(q, 2));
}

int gn_service_print(sqlite3 *db, FILE *f, struct gn_err *err)
{
	static const struct {
		const char *sql, *table;
		size_t limit;
		void (*print)(FILE *f, sqlite3_stmt *q);
	} parts[] = {
		{ faults, "impact", FAULT_ROWS, print_fault },
		{ ambiguous_outages, "candidate", LIST_ROWS, print_ambiguous },
		{ other_outages, "outage", LIST_ROWS, print_outage },
		{ durability, "durability", FAULT_ROWS, print_durability },
		{ incomplete, "read_back", LIST_ROWS, print_incomplete },
		{ lost_series, "lost_write", LIST_ROWS, print_lost_series },
		{ lost_by_fault, "anomaly", LIST_ROWS, print_lost_by_fault },
		{ .sql = NULL }, /* the histories */
		{ late_agreement, "convergence", LIST_ROWS, print_late_agreement },
		{ leadership, "leadership", LIST_ROWS, print_leaders },
		{ clients, "client_total", FAULT_ROWS, print_client },
		{ targets, "request", LIST_ROWS, print_targets },
		{ unserved, "audit", LIST_ROWS, print_unserved },
		{ failing, "request", LIST_ROWS, print_failing },
	};

	if (!gn_run_has_service(db))
		return 0;
	int r = gn_run_derive_missing(db, err);

	for (size_t i = 0; !r && i < GN_ARRAY_LEN(parts); i++)
		r = parts[i].sql ? print_rows(db, f, parts[i].sql, parts[i].limit, parts[i].table,
					      parts[i].print, err)
				 : print_histories(db, f, err);
	return r ? r : print_elections(db, f, err);
}
