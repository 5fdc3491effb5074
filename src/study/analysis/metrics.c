/* SPDX-License-Identifier: MIT */
#include "study/analysis/metrics.h"

#include <string.h>

#include "store/reader.h"

const char *const gn_metric_groups[GN_METRIC_GROUPS] = {
	[GN_GROUP_SPREAD] = "Time until 50, 90, 99 and 100 % of the nodes are informed of an event:",
	[GN_GROUP_STREAMS] =
		"Duplicates received, copies that were lost or still in transfer at the end, and queued copies canceled, "
		"per node and event; mean time that a first copy waited in its sender's queue; and the control traffic "
		"that a node sends during the run:",
	[GN_GROUP_DETECTION] =
		"Time from the death or departure of a member until one other member suspects it, until one "
		"declares it dead, and until all do; and time from its return until all members consider it alive:",
	[GN_GROUP_PARTITION] =
		"Fraction of the members on the other side of a partition that a member considered dead when the "
		"partition ended; and time from then until all members considered each other alive:",
	[GN_GROUP_ALARMS] =
		"How often a running member was suspected, and how often one member declared a running "
		"member dead; a healthy member is one that had no outage during the run:",
	[GN_GROUP_AVAILABILITY] =
		"The longest outage and the sum of the outages of the worst client; the longest time until the states "
		"of the nodes agreed after a fault; and the number of acknowledged writes that were lost:",
	[GN_GROUP_REQUESTS] =
		"Fraction of the requests that failed, and latency of the others, for the worst client:",
	[GN_GROUP_READS] =
		"Reads that returned an outdated result, and the longest time for which one had been out of date; registers "
		"that were not linearizable; and reads that broke the guarantees of a session:",
	[GN_GROUP_VALUES] = "Keys on which the replicas differed at the end, and values that were wrong:",
	[GN_GROUP_ISOLATION] = "Anomalies of transactions, by the isolation level that they rule out:",
	[GN_GROUP_TRAFFIC] =
		"Traffic that a node sends during the run; the most datagrams that one node sends unprompted "
		"in a round (fan-out), and the most that one node receives (in-degree):",
	[GN_GROUP_KINDS] = "Messages of each kind that were sent, per node and event:",
	[GN_GROUP_OTHER] = "Other metrics:",
};

/* A key that the registry lacks, such as "some_time_ns", gets the title "some time". */
static struct gn_study_metric describe(const char *key)
{
	const enum gn_metric_id id = gn_metric_find(key);
	const bool of_kind = !strncmp(key, GN_METRIC_OF_KIND, strlen(GN_METRIC_OF_KIND));
	const struct gn_metric other = { key, key,
					 !of_kind && gn_ends_with(key, "_ns") ? GN_IN_NS : GN_IN_COUNT,
					 GN_FROM_TOTALS, .group = of_kind ? GN_GROUP_KINDS : GN_GROUP_OTHER };
	const struct gn_metric *from = id < GN_METRICS ? &gn_metrics[id] : &other;
	struct gn_study_metric m = { .group = from->group,
				     .is_time = from->unit == GN_IN_NS,
				     .quantile = from->source == GN_FROM_EVENTS
							 ? gn_study_quantiles[from->stage]
							 : 0,
				     .of_service = from->source == GN_FROM_SERVICE,
				     .expected_if = from->expected_if };

	snprintf(m.key, sizeof(m.key), "%s", key);
	snprintf(m.title, sizeof(m.title), "%s", from->title);
	if (from == &other && m.is_time && strlen(key) < sizeof(m.title))
		m.title[strlen(key) - 3] = '\0';
	for (char *c = m.title; *c; c++)
		*c = *c == '_' ? ' ' : *c;
	return m;
}

static int compare_display_rank(const void *a, const void *b)
{
	const struct gn_study_metric *x = a, *y = b;
	const size_t p = gn_metric_find(x->key), q = gn_metric_find(y->key);

	if (x->group != y->group)
		return x->group < y->group ? -1 : 1;
	return p == q ? strcmp(x->key, y->key) : (p > q) - (p < q);
}

/* With ?1 NULL, select every key that has values, whether it is constant, and its minimum. Otherwise
 * select ?1 if no run has it although the metric ?2 is positive, which means that all runs are censored. */
static const char keys[] =
	"SELECT 'T' || quantile, 0, 0 FROM (SELECT DISTINCT quantile FROM result) WHERE ?1 IS NULL"
	" UNION ALL SELECT key, min(value) = max(value), min(value) FROM metric WHERE ?1 IS NULL"
	" AND key NOT GLOB 'has_*' AND key NOT GLOB '" GN_METRIC_AT_LEAST "*' GROUP BY key"
	" UNION ALL SELECT ?1, 0, 0 WHERE EXISTS (SELECT 1 FROM metric WHERE key = ?2 AND value > 0)"
	" AND NOT EXISTS (SELECT 1 FROM metric WHERE key = ?1)";

int gn_metrics_load(sqlite3 *db, struct gn_study_metric **ret, size_t *ret_n, struct gn_err *err)
{
	size_t cap = 0;
	int r = 0;

	for (int id = -1; id < GN_METRICS; id++) {
		const char *key = id < 0 ? NULL : gn_metrics[id].key,
			   *expected_if = key ? gn_metrics[id].expected_if : NULL;

		if (key && !expected_if)
			continue;
		GN_EACH_ROW (q, db, keys, GN_ROW(gn_text(key), gn_text(expected_if)), r, err) {
			struct gn_study_metric *m = GN_APPEND(*ret, *ret_n, cap);

			*m = describe(gn_db_text(q, 0));
			m->constant = sqlite3_column_int(q, 1) && !m->expected_if;
			m->value = sqlite3_column_double(q, 2);
		}
	}
	if (*ret_n)
		qsort(*ret, *ret_n, sizeof(**ret), compare_display_rank);
	return r;
}
