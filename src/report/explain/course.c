/* SPDX-License-Identifier: MIT */
/*
 * Puts the records around a witness into one order of time. The starts and ends of faults divide the period
 * into phases, and similar records of one phase merge into one entry. Each source then shows a limited number
 * of entries: those with the highest score, and among equals those nearest to the witness or to a fault.
 */
#include "report/explain/steps.h"

/* clang-format off */
static const char tables[] =
	"DROP TABLE IF EXISTS temp.period; CREATE TEMP TABLE period(first_ns, last_ns, has_baseline);"
	"DROP TABLE IF EXISTS temp.course; CREATE TEMP TABLE course(t_ns, source, node, mark, text, repeats, weight);"
	"DROP TABLE IF EXISTS temp.phase; CREATE TEMP TABLE phase(t INTEGER PRIMARY KEY);"
	"INSERT INTO phase SELECT t_ns FROM fault UNION SELECT until_ns FROM fault WHERE until_ns NOT NULL;"
	"DROP TABLE IF EXISTS temp.term; CREATE TEMP TABLE term(t INTEGER PRIMARY KEY);"
	"INSERT INTO term SELECT DISTINCT t_ns FROM state JOIN state_source USING (node, name) WHERE value = leader;"
	"DROP TABLE IF EXISTS temp.anchor; CREATE TEMP TABLE anchor(t INTEGER PRIMARY KEY);"
	"INSERT INTO anchor SELECT t FROM phase UNION SELECT t_ns FROM state UNION SELECT t_ns FROM focus"
	" UNION SELECT until_ns FROM focus WHERE until_ns NOT NULL";

/* The period reaches back to the faults in effect at the start of the witness, and to the last one before. A
 * read-back has no recorded time, so the period of its lost write is open. ?3 selects the whole run. */
static const char period[] =
	"WITH span AS (SELECT min(t_ns) AS a, max(until_ns) AS b FROM focus WHERE NOT ?3)"
	" INSERT INTO period SELECT coalesce(?1, max(0, min(a, ifnull((SELECT max(t_ns) FROM fault WHERE t_ns <= a), a),"
	"  ifnull((SELECT min(t_ns) FROM fault WHERE ifnull(until_ns, a) >= a), a)) - 1e9), iif(?3, -9e18, 0)),"
	" coalesce(?2, iif(EXISTS (SELECT 1 FROM example WHERE history IS NULL), NULL, b + 5e8), 9e18), ?4 FROM span";

#define IN_PERIOD " t_ns BETWEEN (SELECT first_ns FROM period) AND (SELECT last_ns FROM period)"
#define WATCHED	  "(SELECT node FROM node_stat WHERE key = 'syncs_left_out')"
/* The row of a fault has a slightly later time than the damage that the fault does. */
#define DAMAGED_AT "ifnull((SELECT min(t) FROM phase WHERE t BETWEEN t_ns AND t_ns + 1e6), t_ns)"
/* What programs do when they are stopped at the end of the run is rarely a cause. */
#define IS_LATE	  "ifnull(t_ns > (SELECT max(value + 0, ifnull((SELECT max(until_ns) FROM focus), 0)) FROM meta" \
		  " WHERE key = 'ended_ns'), 0)"
#define MISSES_TRAFFIC "EXISTS (SELECT 1 FROM meta WHERE key IN ('traffic_warning', 'resource_warning')" \
		  " OR (key = 'traffic_missed_packets' AND value))"
#define REPLACING "[\"restor\", \"resync\", \"truncat\", \"discard\", \"flushing\", \"rewind\", \"roll%back\"]"

/* Each query selects the time, node, text, kind, score and mark of its records. Records are similar if they
 * have the same kind. An entry with a negative score is not shown by default. */
static const struct source {
	const char *name;
	int shown;
	const char *sql;
} sources[] = {
	{ "fault", 16,
	  "SELECT t_ns, NULL, text, id || text, 1e18 - ifnull((SELECT min(abs(w.t_ns - f.t_ns)) FROM focus AS w), 0), ''"
	  " FROM (SELECT id, t_ns, title AS text FROM fault UNION ALL SELECT id, until_ns, 'end of ' || title"
	  "  || iif(what IN ('kill', 'power-off', 'leave'), ' (restart)', '') FROM fault WHERE until_ns > t_ns) AS f" },
	{ "witness", 12, "SELECT t_ns, node, text, rowid, 0, '>' FROM focus" },
	{ "program", 6,
	  "SELECT t_ns, node, line, node || line, -" IS_LATE ", '' FROM output WHERE stream = 'gossipnet'"
	  " UNION ALL SELECT t_ns, node, 'crashes ' || status || ifnull('; last output: ' || output, ''), node || status, 1,"
	  " '' FROM crash WHERE kind IN ('unexpected', 'stopping')" },
	{ "command", 3,
	  "SELECT ifnull(ended_ns, t_ns), node, outcome || ': ' || replace(text, char(10), ' '), id || outcome,"
	  " outcome <> 'passed', '' FROM command" },
	{ "state", 12,
	  "SELECT t_ns, node, name || ' becomes ' || ifnull(value, 'unknown (' || reason || ')'), state.rowid,"
	  "  (value IS leader OR lag(value) OVER (PARTITION BY node, name ORDER BY t_ns) IS leader) - 2 * " IS_LATE ", ''"
	  "  FROM state LEFT JOIN state_source USING (node, name)"
	  " UNION ALL SELECT first_ns, node, name || ' is ' || value, name || value, 1, '' FROM (SELECT *, max(t_ns)"
	  "  FROM state, period WHERE t_ns < first_ns GROUP BY node, name) WHERE value NOT NULL"
	  " UNION ALL SELECT t_ns, NULL, printf('%s %s leaders at the same time, until %.3f s', nodes,"
	  "  iif(certain, 'are', 'may be'), until_ns / 1e9), name || t_ns, 2, '' FROM leadership WHERE leaders > expected"
	  " UNION ALL SELECT t_ns, observer, 'considers ' || " GN_NAME_SQL("subject") " || ' ' || state,"
	  "  subject || state, 0, '' FROM belief" },
	/* A request appears at its end. A new leader begins new entries, which shows whether the old one went on
	 * answering. */
	{ "request", 10,
	  "SELECT t_ns, target, printf('%s %s from %s%s', iif(outcome = 'ok', 'answers', 'fails'), name,"
	  "  " GN_NAME_SQL("node") ", ': ' || nullif(outcome, 'ok') || ifnull(' (' || detail || ')', '')),"
	  " printf('%d %d %s %d', client, target, outcome, (SELECT max(t) FROM term WHERE t <= t_ns)),"
	  " (outcome <> 'ok' OR (target IN (SELECT node FROM focus)) IS TRUE) + (client IN (SELECT client FROM example)), ''"
	  " FROM (SELECT t_ns + latency_ns AS t_ns, client, target, outcome, detail FROM request)"
	  " JOIN client ON id = client WHERE outcome <> 'unfinished'" },
	{ "anomaly", 4,
	  "SELECT t_ns, target, iif(kind = 'lost', 'acknowledges a write that is later lost', replace(kind, '_', ' ')),"
	  " printf('%d %s', target, kind), -(kind <> (SELECT kind FROM example)), '' FROM anomaly" },
	/* While a node has no power, the flushes of its real disk come from gossipnet's own remount. */
	{ "sync", 6,
	  "SELECT t_ns, node, iif(failed, 'fails to sync', 'syncs') || ifnull(' ' || path, ' (no file named)'),"
	  " printf('%d %d %s', node, failed, path),"
	  " 2 * failed + (node IN (SELECT node FROM focus UNION SELECT node FROM fault_node)), '' FROM sync AS s"
	  " WHERE path NOT NULL OR NOT EXISTS (SELECT 1 FROM fault JOIN fault_node ON fault = id WHERE node = s.node"
	  "  AND what = 'power-off' AND s.t_ns BETWEEN t_ns AND ifnull(until_ns, s.t_ns))" },
	{ "disk", 6,
	  "SELECT " DAMAGED_AT ", node,"
	  " CASE WHEN acknowledged BETWEEN ifnull(synced, 0) AND t_ns THEN printf('no sync between the"
	  " acknowledgment at %.3f s and this power loss', acknowledged / 1e9) WHEN synced IS NULL THEN 'no sync since"
	  " time zero' ELSE printf('the last sync before this power loss began at %.3f s', synced / 1e9) END, node, 2, ''"
	  " FROM (SELECT t_ns, node, (SELECT t_ns FROM example WHERE kind = 'lost') AS acknowledged, (SELECT max(s.t_ns)"
	  "   FROM sync AS s WHERE s.node = d.node AND s.t_ns <= d.t_ns AND NOT failed) AS synced FROM disk_damage AS d"
	  "  JOIN node_stat USING (node) WHERE what LIKE '% lost' AND key = 'syncs_left_out' AND value = 0 GROUP BY 1, 2)"
	  " UNION ALL SELECT " DAMAGED_AT ", node, replace(what, 'nothing lost', 'no change to a file was undone')"
	  "  || ifnull(': ' || path, '') || iif(what LIKE '% lost' AND amount,"
	  "  ' (' || amount || ' bytes)', ''), what || ifnull(path, ''), amount > 0, '' FROM disk_damage" },
	{ "tcp", 6,
	  "SELECT t_ns, src, printf(CASE event WHEN 'stuck' THEN 'is stuck with unacknowledged data for %s'"
	  "  WHEN 'resumed' THEN 'sends new data to %s again' WHEN 'unanswered' THEN 'repeats its handshake with %s'"
	  "  WHEN 'full' THEN 'has no room for more data from %s' ELSE event || ' a connection with %s' END,"
	  "  " GN_NAME_SQL("dst") ") || ', port ' || port, printf('%d %d %s', dst, port, event),"
	  " (event IN ('stuck', 'full')) + (event NOT IN ('accepted', 'closed')) - 3 * " IS_LATE
	  " - (src NOT IN (SELECT node FROM output) OR dst NOT IN (SELECT node FROM output)), '' FROM connection" },
	/* A cluster that does not recover has often stopped trying. A silence is known only from complete counts. */
	{ "traffic", 6,
	  "SELECT max(t_ns), src, printf('sends nothing to %s for the remaining %.0f s of the run', " GN_NAME_SQL("dst") ","
	  " (value - max(t_ns)) / 1e9), printf('%d %d', dst, max(t_ns)), -(SELECT proof FROM finding), '' FROM traffic, meta"
	  " WHERE key = 'ended_ns' AND dst NOT NULL AND protocol IN ('tcp', 'udp') AND NOT " MISSES_TRAFFIC
	  " AND src NOT IN (SELECT src FROM traffic WHERE dst IS NULL AND port IS NULL AND protocol IN ('tcp', 'udp', 'other'))"
	  " GROUP BY src, dst HAVING max(t_ns) > min(t_ns) AND value - max(t_ns) >= 3e9" },
	/* A line counts more if the baseline lacks it, if it is new since the first fault, if it reports trouble,
	 * and if a node of the witness wrote it. Wrong data often comes from replacing data, so a line about that
	 * counts most. A line in JSON is shown with its message first. */
	{ "output", 20,
	  "SELECT t_ns, node, replace(ifnull(iif(NOT ?3 AND json_valid(line), json_extract(line, '$.msg') || ' '"
	  "  || ifnull(nullif(json_remove(line, '$.msg', '$.ts', '$.time', '$.level', '$.caller', '$.logger'), '{}'), ''),"
	  "  NULL), line), char(9), ' '), kind, 1e6 * (is_new OR replaces) + 3 * replaces - 2e6 * " IS_LATE
	  " + 2 * (kind NOT IN (SELECT kind FROM output JOIN line_kind ON id = output.rowid"
	  "  WHERE t_ns < (SELECT ifnull(min(t), 0) FROM phase)))"
	  " + (line LIKE '%error%' OR line LIKE '%failed%' OR line LIKE '%fatal%' OR line LIKE '%panic%')"
	  " + ((node IN (SELECT node FROM focus)) IS TRUE), iif(is_new, '+', '')"
	  " FROM (SELECT *, has_baseline AND kind NOT IN usual_kind AS is_new, EXISTS (SELECT 1 FROM example,"
	  "  json_each('" REPLACING "') AS word WHERE line LIKE '%' || word.value || '%') AS replaces FROM output"
	  "  JOIN line_kind ON id = output.rowid, period WHERE stream <> 'gossipnet' AND (?3 OR trim(line) <> ''))" },
};

#define RECORDS "WITH record(t_ns, node, text, kind, score, mark) AS (%s) INSERT INTO course %s"

static const char unmerged[] =
	"SELECT t_ns, ?1, " GN_NAME_SQL("node") ", mark, text, NULL, 0 FROM record WHERE ?3 AND" IN_PERIOD;

/* The records of different nodes merge only if they begin in the same half second, which is their wave. */
#define IN_WAVES \
	"SELECT *, CAST((min(t_ns) OVER (PARTITION BY kind, phase, node) - min(t_ns) OVER (PARTITION BY kind, phase))" \
	" / 5e8 AS INTEGER) AS wave FROM (SELECT *, row_number() OVER (ORDER BY t_ns) AS number," \
	" (SELECT max(t) FROM phase WHERE t <= t_ns) AS phase FROM record WHERE NOT ?3 AND" IN_PERIOD ")"

/* SQLite takes the bare columns from the row with the minimum, which is the earliest record. An entry's
 * place among those of its node in the same half second lowers its score, so that no burst hides the rest. */
static const char merged[] =
	"SELECT first, ?1, " GN_NAME_SQL("node") ", mark, text, nullif(rtrim("
	"  iif(n > max(n_nodes, 1), printf('%,d times until %.3f s, ', n, last / 1e9), '') || CASE"
	"  WHEN n_nodes > 4 THEN 'in ' || n_nodes || ' nodes' WHEN n_nodes > 1 THEN 'also in ' || (SELECT group_concat("
	GN_NAME_SQL("value") ", ', ') FROM json_each(nodes) WHERE value <> node) ELSE '' END, ', '), ''),"
	" (score < 0 OR (place > 6 AND mark = ''))"
	"  + 1.0 * row_number() OVER (ORDER BY score < 0, place / 2.0 - score, distance, number) / ?2"
	" FROM (SELECT *, iif(node IS NULL, 1, row_number() OVER (PARTITION BY node, first / 500000000"
	"  ORDER BY score DESC, distance, number)) AS place"
	" FROM (SELECT node, text, ifnull(score, 0) AS score, mark, t_ns AS first, min(number) AS number, count(*) AS n,"
	"   last, min(ifnull(t_ns - (SELECT max(t) FROM anchor WHERE t <= t_ns), 9e18),"
	"    ifnull((SELECT min(t) FROM anchor WHERE t >= t_ns) - t_ns, 9e18)) AS distance,"
	"   count(DISTINCT node) AS n_nodes, json_group_array(DISTINCT node) AS nodes"
	"  FROM (SELECT *, max(t_ns) OVER (PARTITION BY kind, phase, wave) AS last FROM (" IN_WAVES "))"
	"  GROUP BY kind, phase, wave)) ORDER BY number";

#define NODES	"iif(count(*) > 4, count(*) || ' nodes', group_concat(" GN_NAME_SQL("node") ", ', '))"
#define IS_LIVE "(SELECT value <> 'sim' FROM meta WHERE key = 'backend')"

static const char notes[] =
	"DROP TABLE IF EXISTS temp.course_note; CREATE TEMP TABLE course_note AS"
	" SELECT 'A simulation records no output, syncs or connections; use gossipnet run.' AS text WHERE NOT " IS_LIVE
	" UNION ALL SELECT 'No single record is known to be the witness, so the period is not narrowed to one.'"
	"  FROM finding WHERE NOT EXISTS (SELECT 1 FROM focus)"
	" UNION ALL SELECT 'No output is marked as new; name a passing run with gossipnet explain --baseline.'"
	"  FROM period WHERE NOT has_baseline AND EXISTS (SELECT 1 FROM output)"
	" UNION ALL SELECT printf('%,d lines of %s were not recorded with a time; see nodes/NAME/output, or log less.',"
	"  sum(value), " NODES ") FROM node_stat WHERE key = 'lines_left_out' AND value GROUP BY NULL"
	" UNION ALL SELECT printf('Syncs were not recorded%s; run again with the node key \"faults: [power]\".',"
	"  iif(EXISTS " WATCHED ", ' in ' || names, '')) FROM (SELECT count(*) AS unwatched, " NODES " AS names"
	"  FROM (SELECT node FROM output UNION SELECT node FROM resource WHERE cpu_ns NOT NULL EXCEPT SELECT * FROM " WATCHED "))"
	"  WHERE " IS_LIVE " AND (unwatched OR NOT EXISTS " WATCHED ")"
	" UNION ALL SELECT printf('%,d syncs of %s came too fast to be recorded; lower the load.', sum(value), " NODES ")"
	"  FROM node_stat WHERE key = 'syncs_left_out' AND value GROUP BY NULL"
	" UNION ALL SELECT 'Connections were not recorded; run again with a resource_interval above 0s.'"
	"  WHERE " IS_LIVE " AND 'connections_left_out' NOT IN (SELECT key FROM meta)"
	" UNION ALL SELECT 'Some events of connections may be missing; the key capture records the packets.'"
	"  WHERE " MISSES_TRAFFIC " OR EXISTS (SELECT 1 FROM meta WHERE key = 'connections_left_out' AND value)"
	" UNION ALL SELECT 'Packets that netem drops are not seen, which can hide stuck connections; use --shaper user.'"
	"  FROM meta WHERE key = 'shaper' AND value = 'netem'";
/* clang-format on */

int gn_explain_derive_course(sqlite3 *db, const struct gn_explain_options *o, bool has_baseline,
			     struct gn_err *err)
{
	const struct gn_value all = gn_integer(o->all);
	const bool is_chosen = o->all || o->from.type != GN_VALUE_NULL || o->until.type != GN_VALUE_NULL;
	int r = gn_db_script(db, tables, err);

	if (!r)
		r = gn_db_execute(db, period,
				  GN_ROW(o->from, o->until, gn_integer(is_chosen), gn_integer(has_baseline)),
				  err);
	for (const struct source *s = sources; !r && s < sources + GN_ARRAY_LEN(sources); s++) {
		GN_CLEANUP(gn_free_p) char *sql = gn_format(RECORDS, s->sql, o->all ? unmerged : merged);

		r = gn_db_execute(db, sql, GN_ROW(gn_text(s->name), gn_integer(s->shown), all), err);
	}
	return r ?: gn_db_script(db, notes, err);
}
