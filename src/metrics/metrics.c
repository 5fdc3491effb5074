/* SPDX-License-Identifier: MIT */
#include "metrics/metrics.h"

#include <string.h>

#include "config/isolation.h"
#include "metrics/elections.h"
#include "store/actions.h"
#include "store/service/requests.h"
#include "util/printable.h"

#define OF_CLIENT   " JOIN client AS c ON c.id = client WHERE ?1 IS NULL OR c.name = ?1"
#define UNRECOVERED "'an outage had not ended when its client stopped'"
#define IDLE	    "CASE WHEN requests = 0 THEN 'a client finished no request' END"
/* The requests that a program has not reported may all have failed. */
#define SILENT                                                                               \
	"CASE WHEN client IN (SELECT client FROM outage WHERE NOT recovered AND errors = 0)" \
	" THEN 'a client was still waiting for a reply at the end' END"
#define UNANSWERED                                                              \
	"CASE WHEN requests = errors THEN 'a client had no successful request'" \
	" WHEN client IN (SELECT client FROM outage WHERE NOT recovered) THEN " UNRECOVERED " END"

static const char outage[] =
	"SELECT until_ns - t_ns, CASE WHEN NOT recovered THEN " UNRECOVERED " END"
	" FROM outage" OF_CLIENT " UNION ALL SELECT 0, " IDLE " FROM client_total" OF_CLIENT;

static const char downtime[] =
	"SELECT total(until_ns - t_ns), CASE WHEN NOT min(recovered) THEN " UNRECOVERED " END"
	" FROM outage" OF_CLIENT " GROUP BY client UNION ALL SELECT 0, " IDLE " FROM client_total" OF_CLIENT;

static const char error_rate[] =
	"SELECT 1.0 * errors / requests, ifnull(" IDLE ", " SILENT ") FROM client_total" OF_CLIENT;

static const char p50[] = "SELECT p50_ns, " UNANSWERED " FROM client_total" OF_CLIENT;

static const char p99[] = "SELECT p99_ns, " UNANSWERED " FROM client_total" OF_CLIENT;

static const char agreement[] =
	"SELECT after_ns, CASE outcome WHEN 'never' THEN 'the nodes never agreed after ' || moment || title"
	" WHEN 'unknown' THEN 'a node did not show the state ' || name || ' after ' || moment || title END"
	" FROM (SELECT fault, name, outcome, after_ns, iif(moment = 'end', 'the end of ', '') AS moment"
	"  FROM convergence UNION ALL SELECT fault, name, outcome, after_ns, '' FROM agreement"
	"  WHERE NOT EXISTS (SELECT 1 FROM convergence))" /* older results lack that table */
	" JOIN fault AS f ON f.id = fault WHERE ?1 IS NULL OR name = ?1 ORDER BY after_ns";

/* clang-format off */
/* The inner query also compiles for an old table `client` without the column `history`. */
#define IN_HISTORY(table) \
	" FROM " table " AS k WHERE EXISTS (SELECT 1 FROM client WHERE history = k.history AND (?1 IS NULL OR name = ?1))"
#define WITNESS "iif(outcome = 'violated', text, NULL)"
#define OF_PROPERTY(property) IN_HISTORY("consistency") " AND property = '" property "'"
#define LISTED(x, id, name, ...) ", '" name "'"
#define NO_LEVEL " AND property NOT IN (''" GN_LEVELS(LISTED, ) ")"

static const char lost_writes[] =
	"SELECT total(lost), max(doubt), NULL, max(witness) FROM (SELECT lost, CASE WHEN acknowledged = 0"
	" THEN 'no write was acknowledged' WHEN lost IS NULL OR unverified > 0"
	" THEN coalesce(reason, 'some writes were not read back') END AS doubt, NULL AS witness FROM durability" OF_CLIENT
	" UNION ALL SELECT count, doubt, " WITNESS OF_PROPERTY("no_lost_writes") ") GROUP BY NULL";

static const char staleness[] =
	"SELECT max(staleness_ns), NULL, NULL, text" IN_HISTORY("anomaly") " AND kind = 'stale_read' GROUP BY NULL"
	" UNION ALL SELECT 0, doubt, NULL, NULL" OF_PROPERTY("no_stale_reads");

/* Many workloads cannot show these four properties, for example with one replica or with clients that only read.
 * A lost value also makes reads stale, so a stale read is the witness only if there is no other. */
static const char anomalies[] =
	"SELECT sum(count), max(doubt) FILTER (WHERE property NOT IN"
	"  ('read_your_writes', 'monotonic_reads', 'no_flicker', 'converged')), NULL,"
	" (SELECT text" IN_HISTORY("consistency") NO_LEVEL " AND count > 0 ORDER BY property = 'no_stale_reads', rowid)"
	IN_HISTORY("consistency") NO_LEVEL " GROUP BY NULL";
/* clang-format on */

/* Consecutive rows of `leadership` with too many leaders are one split brain. */
static const char split_brain[] =
	"WITH shown AS (SELECT node, name, value = leader AS leads, reason, t_ns, lag(value = leader) OVER own AS led,"
	"  lead(t_ns) OVER own AS next_ns, value FROM state_source LEFT JOIN state USING (node, name)"
	"  WHERE (?1 IS NULL OR name = ?1) AND kind IS NOT 'healthcheck'"
	"  WINDOW own AS (PARTITION BY node, name ORDER BY t_ns, state.rowid)),"
	" role AS (SELECT name, max(leads) AS had_leader FROM shown GROUP BY name HAVING had_leader"
	"  OR max(lower(value) IN ('follower', 'candidate')) OR name IN (SELECT name FROM state_source WHERE leaders)),"
	" surplus AS (SELECT *, t_ns IS NOT lag(until_ns) OVER (PARTITION BY name ORDER BY t_ns) AS begins"
	"  FROM leadership JOIN role USING (name) WHERE leaders > expected),"
	" period AS (SELECT name, min(t_ns) AS t_ns, max(until_ns) AS until_ns, max(certain) AS certain FROM"
	"  (SELECT *, sum(begins) OVER (PARTITION BY name ORDER BY t_ns) AS number FROM surplus) GROUP BY name, number)"
	" SELECT iif(certain, until_ns - t_ns, 0), CASE WHEN open THEN name || ' had too many leaders at the end'"
	"  WHEN NOT certain THEN printf('%s may have had too many leaders at %.2f s', name, t_ns / 1e9) END,"
	"  iif(open, NULL, until_ns - t_ns)"
	"  FROM (SELECT *, until_ns >= (SELECT value + 0 FROM meta WHERE key = 'ended_ns') AS open FROM period)"
	" UNION ALL SELECT 0, n.name || ' stopped replying while it was a leader', next_ns - t_ns"
	"  FROM shown JOIN node AS n ON id = node WHERE led AND reason = 'no reply'"
	" UNION ALL SELECT 0, iif(had_leader, NULL, 'the state ' || name || ' never showed a leader'), NULL FROM role"
	" UNION ALL SELECT 0, n.name || ' never showed its ' || role.name, NULL FROM shown JOIN role USING (name)"
	"  JOIN node AS n ON id = node GROUP BY node, role.name HAVING count(value) = 0";

static const char crashes[] =
	"SELECT count(*) + (SELECT count(*) FROM action WHERE " GN_ACTION_OUTCOME_SQL " = 'tolerated')"
	" FROM meta WHERE key = 'restarted_crash' OR (key = 'failure' AND value = 'crash')";

static const char failed_checks[] =
	"SELECT count(DISTINCT id) + (SELECT count(*) FROM grade WHERE passed IS NOT 1)"
	" FROM command WHERE outcome IS NOT 'passed'";

enum { STUDY = GN_FOR_STUDY, COMPARE = GN_FOR_COMPARE, GATE = GN_FOR_GATE, HUNT = GN_FOR_HUNT };
enum { ALL = STUDY | COMPARE | GATE | HUNT };

/* clang-format off */
#define METRIC(id, key, title, unit, source, uses, option, table, ...) \
	[GN_METRIC_##id] = { key, title, GN_IN_##unit, GN_FROM_##source, uses, option, .group = GN_GROUP_##table, __VA_ARGS__ }
#define QUANTILE(q, uses) \
	METRIC(T##q, "T" #q, "T" #q, NS, EVENTS, uses, "t" #q, SPREAD, .stage = GN_T##q, .needs = GN_WITH_EVENTS, \
	       .worst = "t" #q " of the slowest event")
#define ANOMALY(id, property, anomaly, metric_id, prerequisite, phrase, check, metric, ...) \
	[GN_METRIC_##metric_id] = { GN_UNPACK(metric), .title = phrase, .unit = GN_IN_COUNT, .source = GN_FROM_SERVICE, \
		.uses = ALL, .of_history = true, .needs = GN_WITH_##prerequisite, \
		.sql = "SELECT sum(count), max(doubt), NULL, max(" WITNESS ")" OF_PROPERTY(property) " GROUP BY NULL" },

const struct gn_metric gn_metrics[GN_METRICS] = {
	QUANTILE(50, ALL),
	QUANTILE(90, ALL & ~GATE),
	QUANTILE(99, ALL & ~COMPARE),
	QUANTILE(100, ALL),

	METRIC(SUSPECTED, "suspected_ns", "suspected", NS, DEPARTURES, STUDY | COMPARE, NULL, DETECTION,
	       .expected_if = "departures"),
	METRIC(DETECTED, "detected_ns", "detected", NS, DEPARTURES, ALL, "detected", DETECTION,
	       .expected_if = "departures", .needs = GN_WITH_MEMBERSHIP, .worst = "mean time to detect a failure"),
	METRIC(ALL_DETECTED, "all_detected_ns", "detected by all", NS, DEPARTURES, ALL & ~HUNT, "detected", DETECTION,
	       .expected_if = "departures"),
	METRIC(BACK, "back_ns", "back", NS, TOTALS, STUDY, NULL, DETECTION, .expected_if = "returns"),
	METRIC(GONE_ACROSS, "gone_across", "believed gone", FRACTION, TOTALS, STUDY | COMPARE, NULL, PARTITION),
	METRIC(HEALED, "healed_ns", "healed", NS, TOTALS, STUDY | COMPARE, NULL, PARTITION, .expected_if = "partitions"),
	METRIC(FALSE_ALARMS, "false_alarms", "false alarms", COUNT, TOTALS, ALL & ~GATE, "false-alarms", ALARMS,
	       .needs = GN_WITH_MEMBERSHIP),
	METRIC(FALSE_DEATHS, "false_deaths", "false deaths", COUNT, TOTALS, STUDY, NULL, ALARMS),
	METRIC(FALSE_DEATHS_HEALTHY, "false_deaths_healthy", "false deaths of healthy ones", COUNT, TOTALS, STUDY, NULL, ALARMS),
	METRIC(DEPARTURES, "departures", "departures", COUNT, TOTALS, STUDY, NULL, OTHER),
	METRIC(PARTITIONS, "partitions", "partitions", COUNT, TOTALS, STUDY, NULL, OTHER),
	METRIC(RETURNS, "returns", "returns", COUNT, TOTALS, STUDY, NULL, OTHER),

	METRIC(DATAGRAMS, "datagrams_per_node", "datagrams per node", COUNT, TOTALS, ALL & ~HUNT, "datagrams", TRAFFIC),
	METRIC(BYTES, "bytes_per_node", "bytes per node", COUNT, TOTALS, STUDY | GATE, "bytes", TRAFFIC),
	METRIC(STREAM_BYTES, "stream_bytes_per_node", "bytes per node", COUNT, TOTALS, COMPARE, NULL, TRAFFIC),
	METRIC(FAN_OUT, "largest_fan_out", "fan-out", COUNT, TOTALS, STUDY, NULL, TRAFFIC),
	METRIC(IN_DEGREE, "largest_in_degree", "in-degree", COUNT, TOTALS, STUDY, NULL, TRAFFIC),
	METRIC(ENDED, "ended_ns", "end of the run", NS, TOTALS, STUDY, NULL, TRAFFIC),
	METRIC(SUSPECT, "suspect", "suspect runs", COUNT, TOTALS, STUDY, NULL, TRAFFIC),

	METRIC(DUPLICATES, "duplicates", "duplicates", COUNT, TOTALS, ALL & ~HUNT, "duplicates", STREAMS),
	METRIC(UNRECEIVED, "unreceived", "unreceived copies", COUNT, TOTALS, STUDY | COMPARE, NULL, STREAMS),
	METRIC(CANCELED, "canceled", "canceled copies", COUNT, TOTALS, STUDY | COMPARE, NULL, STREAMS),
	METRIC(QUEUE_WAIT, "queue_wait_ns", "queue wait", NS, TOTALS, STUDY | COMPARE, NULL, STREAMS),
	METRIC(CONTROL, "control_per_node", "control messages", COUNT, TOTALS, STUDY | COMPARE, NULL, STREAMS),
	METRIC(CONTROL_BYTES, "control_bytes_per_node", "control bytes", COUNT, TOTALS, STUDY | COMPARE, NULL, STREAMS),

	/* Means over the events of a run reveal a minority of slow events. */
	METRIC(MEAN_T50, "mean_t50_ns", "mean T50", NS, HORIZON, GATE, "t50", SPREAD),
	METRIC(MEAN_T99, "mean_t99_ns", "mean T99", NS, HORIZON, GATE, "t99", SPREAD),
	METRIC(MEAN_T100, "mean_t100_ns", "mean T100", NS, HORIZON, GATE, "t100", SPREAD),

	METRIC(OUTAGE, "outage_ns", "longest outage", NS, SERVICE, ALL, "outage", AVAILABILITY, .sql = outage,
	       .expected_if = "has_clients", .needs = GN_WITH_CLIENT),
	METRIC(DOWNTIME, "downtime_ns", "downtime", NS, SERVICE, ALL, "downtime", AVAILABILITY, .sql = downtime,
	       .expected_if = "has_clients", .needs = GN_WITH_CLIENT),
	METRIC(ERROR_RATE, "error_rate", "error rate", FRACTION, SERVICE, ALL, "errors", REQUESTS, .sql = error_rate,
	       .expected_if = "has_clients", .needs = GN_WITH_CLIENT),
	METRIC(P50, "latency_p50_ns", "latency p50", NS, SERVICE, ALL, "p50", REQUESTS, .sql = p50,
	       .expected_if = "has_clients", .needs = GN_WITH_CLIENT),
	METRIC(P99, "latency_p99_ns", "latency p99", NS, SERVICE, ALL, "p99", REQUESTS, .sql = p99,
	       .expected_if = "has_clients", .needs = GN_WITH_CLIENT),
	METRIC(AGREEMENT, "agreement_ns", "all agree after", NS, SERVICE, ALL, "agreement", AVAILABILITY, .sql = agreement,
	       .expected_if = "has_agreement", .needs = GN_WITH_STATE,
	       .absent = "no fault happened to nodes that had a state"),
	METRIC(LOST_WRITES, "lost_writes", "lost writes", COUNT, SERVICE, ALL, "lost", AVAILABILITY, .sql = lost_writes,
	       .expected_if = "has_verify", .needs = GN_WITH_VERIFY, .intolerable = true,
	       .grave = true),
	METRIC(NEEDLESS_ELECTIONS, "needless_elections", "needless elections", COUNT, SERVICE, ALL & ~HUNT, "elections",
	       AVAILABILITY, .measure = gn_needless_elections, .expected_if = "has_leader",
	       .absent = "no state was a role with a single leader"),
	METRIC(SPLIT_BRAIN, "split_brain_ns", "longest split brain", NS, SERVICE, HUNT, "split-brain", AVAILABILITY,
	       .sql = split_brain, .needs = GN_WITH_STATE, .absent = "no state was a role"),

	GN_ANOMALIES(ANOMALY, GN_NO_ROW)
	METRIC(STALENESS, "staleness_ns", "staleness", NS, SERVICE, ALL, "staleness", READS, .sql = staleness,
	       .expected_if = "has_history", .needs = GN_WITH_MODEL, .of_history = true),
	METRIC(ANOMALIES, "anomalies", "anomalies", COUNT, SERVICE, HUNT, "anomalies", VALUES, .sql = anomalies,
	       .needs = GN_WITH_MODEL, .of_history = true),

	METRIC(CRASHES, "crashes", "crashes", COUNT, MISHAPS, GATE, "crashes", OTHER, .sql = crashes, .intolerable = true,
	       .grave = true),
	METRIC(FAILED_CHECKS, "failed_checks", "failed checks", COUNT, MISHAPS, GATE, "checks", OTHER, .sql = failed_checks,
	       .intolerable = true),
	METRIC(COVERAGE, "coverage", "coverage", FRACTION, HORIZON, GATE, "coverage", SPREAD, .less_is_worse = true),
	METRIC(PUBLISHED, "published", "events published", COUNT, HORIZON, GATE, "coverage", SPREAD, .less_is_worse = true),
};
/* clang-format on */

enum gn_metric_id gn_metric_find(const char *key)
{
	enum gn_metric_id id = 0;

	while (id < GN_METRICS && strcmp(gn_metrics[id].key, key))
		id++;
	return id;
}

int gn_metric_measure(sqlite3 *db, enum gn_metric_id id, const char *name, struct gn_measurement *ret,
		      struct gn_err *err)
{
	int r = 0;

	*ret = (struct gn_measurement){ .value = NAN };
	if (gn_metrics[id].measure)
		return gn_metrics[id].measure(db, name, ret, err);
	GN_EACH_ROW (q, db, gn_metrics[id].sql, GN_ROW(gn_text(name)), r, err) {
		ret->value = fmax(ret->value, sqlite3_column_double(q, 0));
		if (sqlite3_column_count(q) > 3 && !gn_db_is_null(q, 3))
			snprintf(ret->detail, sizeof(ret->detail), "%s", gn_db_text(q, 3));
		if (sqlite3_column_count(q) < 2 || !sqlite3_column_text(q, 1))
			continue;
		const bool is_bounded =
			sqlite3_column_count(q) > 2 && sqlite3_column_type(q, 2) != SQLITE_NULL;
		const double at_most = is_bounded ? sqlite3_column_double(q, 2) : INFINITY;

		if (at_most < ret->at_most)
			continue;
		ret->at_most = at_most;
		snprintf(ret->unknown, sizeof(ret->unknown), "%s", sqlite3_column_text(q, 1));
	}
	gn_make_printable(ret->unknown);
	gn_make_printable(ret->detail);
	if (gn_metrics[id].of_history && *ret->unknown && ret->value == 0)
		ret->value = NAN;
	return r;
}

int gn_metric_measure_latency(sqlite3 *db, const char *name, uint64_t ppm, struct gn_measurement *ret,
			      struct gn_err *err)
{
	GN_CLEANUP(gn_past_clients_done) struct gn_past_clients clients = { 0 };
	int r = gn_metric_measure(db, GN_METRIC_P99, name, ret, err);

	if (r || ppm == GN_P99 || isnan(ret->value))
		return r;
	ret->value = 0;
	r = gn_past_clients_read(db, name, &clients, err);
	for (const struct gn_past_client *c = clients.all; !r && c < clients.all + clients.n; c++) {
		GN_CLEANUP(gn_free_p) int64_t *latencies = malloc((c->n + 1) * sizeof(*latencies));

		if (!latencies)
			return gn_fail(err, -ENOMEM, "out of memory");
		const size_t n = gn_sorted_latencies(c->requests, c->n, latencies);

		ret->value = fmax(ret->value, n ? (double)gn_percentile(latencies, n, ppm) : 0);
	}
	return r;
}
