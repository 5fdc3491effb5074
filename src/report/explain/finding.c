/* SPDX-License-Identifier: MIT */
/* Chooses the failure with which the explanation of a run leads, and finds the records that are its witness.
 */
#include "report/explain/steps.h"
#include "store/actions.h"
#include "store/tables.h"

/* clang-format off */
#define META(key) "(SELECT value FROM meta WHERE key = '" key "')"

/* The failure that a hunt has named comes first, and then an assertion, wrong data, a crash, other checks
 * and a command. */
static const char finding[] =
	"DROP TABLE IF EXISTS temp.finding; CREATE TEMP TABLE finding AS WITH failure AS ("
	" SELECT title AS name, 'The check \"' || title || '\" failed' AS property, reason, metric, subject,"
	"  wrong_data AS proof, iif(wrong_data, 0, 2) AS place, id FROM " GN_GRADES_SQL " LEFT JOIN claim ON grade = id"
	"  WHERE outcome = 'failed'"
	" UNION ALL SELECT 'assertion', 'An assertion failed', value, 'assertion', NULL, 1, -1, key FROM meta"
	"  WHERE key = 'violated_assertion'"
	" UNION ALL SELECT 'crash', 'A program failed', value, 'crash', NULL, 1, 1, key FROM meta"
	"  WHERE key = 'restarted_crash' OR (key = 'failure_reason' AND " META("failure") " = 'crash')"
	" UNION ALL SELECT 'command', printf('The command \"%!.100s\" did not pass', replace(text, char(10), ' ')),"
	"  reason, 'command', rowid, 0, 3, id FROM command"
	"  WHERE outcome = 'failed' OR (outcome = 'error' AND " META("ended_by") " <> 'interrupt'))"
	" SELECT *, iif(name = " META("finding") ", " META("finding_repeats") ", NULL) AS repeats, CASE"
	"  WHEN " META("backend") " = 'sim' THEN 'The timing of the machine does not matter, because the run is simulated.'"
	"  WHEN " META("time") " = 'virtual' THEN 'The timing of the machine does not matter, because the run is in virtual time.'"
	"  WHEN proof THEN printf('Timing does not matter for this finding: %s is a failure however accurately the"
	" network was emulated.', iif(metric = 'crash', 'a crash',"
	"   iif(metric = 'assertion', 'a violated assertion', 'wrong data')))"
	"  ELSE printf('Timing %s for this finding, and the fidelity of the run is %s%s.',"
	"   iif(metric GLOB '*_ns', 'matters', 'may matter'), ifnull(" META("verdict") ", 'unknown'),"
	"   iif(" META("verdict") " = 'valid', '', '; confirm the finding in a valid run')) END AS timing"
	" FROM failure ORDER BY name IS NOT " META("finding") ", place, id LIMIT 1;"

	/* The reason of a check quotes the witness, except for the lost writes of a read-back. */
	"DROP TABLE IF EXISTS temp.example; CREATE TEMP TABLE example AS SELECT a.* FROM finding, anomaly AS a"
	" JOIN client AS c ON c.id = client WHERE instr(reason, substr(text, 1, 150))"
	" OR (metric = 'lost_writes' AND a.kind = 'lost' AND c.name = ifnull(subject, c.name))"
	" ORDER BY instr(reason, text) > 0 DESC, instr(reason, substr(text, 1, 150)) > 0 DESC, t_ns LIMIT 1;"
	"UPDATE finding SET reason = reason || ifnull((SELECT printf('; the first is the write of %s, which was"
	" acknowledged at %.2f s', value, t_ns / 1e9) FROM example WHERE history IS NULL), '');"
	"DROP TABLE IF EXISTS temp.focus; CREATE TEMP TABLE focus(t_ns, until_ns, node, text)";

#define OF_SUBJECT " JOIN client AS c ON c.id = client, finding WHERE c.name = ifnull(subject, c.name)"

/* The first of these queries that has any rows gives the witness. */
static const char *const witnesses[] = {
	"SELECT t_ns, t_ns, node, printf('violates \"%s\"%s', message, ' with ' || details)"
	" FROM assertion, finding WHERE metric = 'assertion' AND " GN_VIOLATED_SQL
	" ORDER BY assertion.rowid LIMIT 1",

	"SELECT o.t_ns, until_ns, o.target, printf('T%d from %s: %s after %.1f ms%s', number, " GN_NAME_SQL("c.node") ","
	" outcome, (until_ns - o.t_ns) / 1e6, '; ' || rtrim(w.text, '.')) FROM example AS e"
	" JOIN witness_transaction AS w ON anomaly = e.id JOIN operation AS o ON o.rowid = operation"
	" JOIN client AS c ON c.id = o.client",

	"SELECT o.t_ns, until_ns, o.target, printf('%s%s%s from %s: %s after %.1f ms', iif(final, 'final ', ''), function,"
	" iif(function = 'read' AND o.value LIKE '[%', ' of the set', ' of ' || ifnull(o.value, 'no value')),"
	" " GN_NAME_SQL("c.node") ", outcome, (until_ns - o.t_ns) / 1e6) FROM example AS e JOIN witness ON anomaly = e.id"
	" JOIN operation AS o ON o.rowid = operation JOIN client AS c ON c.id = o.client",

	"SELECT t_ns, t_ns, target, 'acknowledged the write of ' || value || ', which the read-back did not find'"
	" FROM example WHERE kind = 'lost'",

	"SELECT t_ns, t_ns, node, 'the program terminated ' || status FROM crash, finding"
	" WHERE metric = 'crash' AND kind IN ('unexpected', 'stopping') ORDER BY kind = 'stopping', t_ns LIMIT 1",

	"SELECT t_ns, ifnull(ended_ns, t_ns), node, 'the command starts' || ifnull('; its output ends with: '"
	" || nullif(trim(replace(substr(output, -100), char(10), ' ')), ''), '') FROM command, finding"
	" WHERE metric = 'command' AND command.rowid = subject AND t_ns NOT NULL",

	"SELECT t_ns, until_ns, node, printf('an outage of client %s begins, and %s at %.3f s', c.name,"
	" iif(recovered, 'ends', 'still lasts'), until_ns / 1e9) FROM outage" OF_SUBJECT
	" AND (metric IN ('outage_ns', 'downtime_ns', 'error_rate') OR (metric = 'served' AND NOT recovered))"
	" ORDER BY t_ns - until_ns LIMIT 1",

	"SELECT t_ns, t_ns + latency_ns, target, printf('a request of client %s: %s after %.1f ms', c.name, outcome,"
	" latency_ns / 1e6) FROM request" OF_SUBJECT " AND outcome <> 'unfinished'"
	" AND metric = iif(outcome = 'ok', 'latency_p99_ns', 'error_rate') ORDER BY latency_ns DESC LIMIT 1",

	"SELECT t_ns, until_ns, NULL, 'the split brain begins' FROM leadership AS l, finding"
	" WHERE metric = 'split_brain_ns' AND leaders > expected AND l.name = ifnull(subject, l.name)"
	" ORDER BY NOT certain, t_ns - until_ns LIMIT 1",

	"SELECT began, began + after_ns, NULL, printf('the nodes do not agree on %s before %.3f s', c.name,"
	" (began + after_ns) / 1e9) FROM (SELECT *, iif(moment = 'end', until_ns, t_ns) AS began FROM convergence"
	" JOIN fault ON id = fault) AS c, finding WHERE metric = 'agreement_ns' AND after_ns"
	" AND c.name = ifnull(subject, c.name) ORDER BY after_ns DESC LIMIT 1",

	"SELECT max(t_ns), " META("ended_ns") " + 0, node,"
	" printf('%s is %s from now on', s.name, ifnull(value, 'unknown'))"
	" FROM state AS s, finding WHERE metric = 'agreed' AND s.name = ifnull(subject, s.name) AND t_ns > 0"
	" AND t_ns < " META("ended_ns") " + 0 GROUP BY node, s.name ORDER BY 1 DESC LIMIT 12",
};
/* clang-format on */

int gn_explain_choose_finding(sqlite3 *db, struct gn_err *err)
{
	int r = gn_db_script(db, finding, err);

	for (size_t i = 0; !r && i < GN_ARRAY_LEN(witnesses); i++) {
		GN_CLEANUP(gn_free_p) char *sql = gn_format("INSERT INTO focus %s", witnesses[i]);

		if (gn_db_number(db, "SELECT NOT EXISTS (SELECT 1 FROM focus) FROM finding", GN_NO_ARGS))
			r = gn_db_script(db, sql, err);
	}
	return r;
}
