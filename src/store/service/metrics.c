/* SPDX-License-Identifier: MIT */
#include "store/service/metrics.h"

#include "store/service/derive.h"
#include "store/service/elections.h"
#include "store/service/requests.h"
#include "util/printable.h"

const struct gn_service_metric_kind gn_service_metric_kinds[GN_SERVICE_METRICS] = {
	[GN_SERVICE_OUTAGE] = { "longest outage", "outage_ns", "has_clients", true },
	[GN_SERVICE_DOWNTIME] = { "downtime", "downtime_ns", "has_clients", true },
	[GN_SERVICE_ERROR_RATE] = { "error rate", "error_rate", "has_clients", false },
	[GN_SERVICE_P50] = { "latency p50", "latency_p50_ns", "has_clients", true },
	[GN_SERVICE_P99] = { "latency p99", "latency_p99_ns", "has_clients", true },
	[GN_SERVICE_AGREEMENT] = { "all agree after", "agreement_ns", "has_agreement", true },
	[GN_SERVICE_LOST_WRITES] = { "lost writes", "lost_writes", "has_verify", false },
	[GN_SERVICE_NEEDLESS_ELECTIONS] = { "needless elections", "needless_elections", "has_leader", false },
};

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

/* Each query takes a name. It returns rows of a value and, if that value is a lower bound, the reason. */
static const char *const queries[GN_SERVICE_METRICS] = {
	[GN_SERVICE_OUTAGE] =
		"SELECT until_ns - t_ns, CASE WHEN NOT recovered THEN " UNRECOVERED " END"
		" FROM outage" OF_CLIENT " UNION ALL SELECT 0, " IDLE " FROM client_total" OF_CLIENT,
	[GN_SERVICE_DOWNTIME] =
		"SELECT total(until_ns - t_ns), CASE WHEN NOT min(recovered) THEN " UNRECOVERED " END"
		" FROM outage" OF_CLIENT " GROUP BY client UNION ALL SELECT 0, " IDLE
		" FROM client_total" OF_CLIENT,
	[GN_SERVICE_ERROR_RATE] =
		"SELECT 1.0 * errors / requests, ifnull(" IDLE ", " SILENT ") FROM client_total" OF_CLIENT,
	[GN_SERVICE_P50] = "SELECT p50_ns, " UNANSWERED " FROM client_total" OF_CLIENT,
	[GN_SERVICE_P99] = "SELECT p99_ns, " UNANSWERED " FROM client_total" OF_CLIENT,
	[GN_SERVICE_AGREEMENT] =
		"SELECT after_ns, CASE outcome WHEN 'never' THEN 'the nodes never agreed after ' || moment || title"
		" WHEN 'unknown' THEN 'a node did not show the state ' || name || ' after ' || moment || title END"
		" FROM (SELECT fault, name, outcome, after_ns, iif(moment = 'end', 'the end of ', '') AS moment"
		"  FROM convergence UNION ALL SELECT fault, name, outcome, after_ns, '' FROM agreement"
		"  WHERE NOT EXISTS (SELECT 1 FROM convergence))" /* older results lack that table */
		" JOIN fault AS f ON f.id = fault WHERE ?1 IS NULL OR name = ?1 ORDER BY after_ns",
	[GN_SERVICE_LOST_WRITES] =
		"SELECT total(lost), max(CASE WHEN acknowledged = 0 THEN 'no write was acknowledged'"
		" WHEN lost IS NULL OR unverified > 0 THEN coalesce(reason, 'some writes were not read back') END)"
		" FROM durability" OF_CLIENT " GROUP BY NULL",
};

int gn_service_measure(sqlite3 *db, enum gn_service_metric metric, const char *name,
		       struct gn_service_value *ret, struct gn_err *err)
{
	*ret = (struct gn_service_value){ .value = NAN };
	if (metric == GN_SERVICE_NEEDLESS_ELECTIONS)
		return gn_run_has_service(db) ? gn_needless_elections(db, name, ret, err) : 0;
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int step, r = gn_db_select(db, queries[metric], GN_ROW(gn_text(name)), &q, err);

	if (r)
		return r;
	while ((step = sqlite3_step(q)) == SQLITE_ROW) {
		ret->value = fmax(ret->value, sqlite3_column_double(q, 0));
		if (sqlite3_column_text(q, 1))
			snprintf(ret->unknown, sizeof(ret->unknown), "%s", sqlite3_column_text(q, 1));
	}
	gn_make_printable(ret->unknown);
	return gn_run_end(db, step, err);
}

int gn_service_latency(sqlite3 *db, const char *name, uint64_t ppm, struct gn_service_value *ret,
		       struct gn_err *err)
{
	GN_CLEANUP(gn_past_clients_done) struct gn_past_clients clients = { 0 };
	int r = gn_service_measure(db, GN_SERVICE_P99, name, ret, err);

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
