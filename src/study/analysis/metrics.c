/* SPDX-License-Identifier: MIT */
#include "study/analysis/metrics.h"

#include <stdio.h>
#include <string.h>

#include "store/reader.h"
#include "util/util.h"

/* The known metrics in display order, with their groups. Unknown metrics come last. */
static const struct known {
	const char *key, *title;
	unsigned group;
	int quantile;
	const char *expected_if;
} known[] = {
	{ "T50", "T50", 0, 50, NULL },
	{ "T90", "T90", 0, 90, NULL },
	{ "T99", "T99", 0, 99, NULL },
	{ "T100", "T100", 0, 100, NULL },
	{ "duplicates", "duplicates", 1, 0, NULL },
	{ "unreceived", "unreceived copies", 1, 0, NULL },
	{ "canceled", "canceled copies", 1, 0, NULL },
	{ "queue_wait_ns", "queue wait", 1, 0, NULL },
	{ "control_per_node", "control messages", 1, 0, NULL },
	{ "control_bytes_per_node", "control bytes", 1, 0, NULL },
	{ "suspected_ns", "suspected", 2, 0, "departures" },
	{ "detected_ns", "detected", 2, 0, "departures" },
	{ "all_detected_ns", "detected by all", 2, 0, "departures" },
	{ "back_ns", "back", 2, 0, "returns" },
	{ "gone_across", "believed gone", 3, 0, NULL },
	{ "healed_ns", "healed", 3, 0, "partitions" },
	{ "false_alarms", "false alarms", 4, 0, NULL },
	{ "false_deaths", "false deaths", 4, 0, NULL },
	{ "false_deaths_healthy", "false deaths of healthy ones", 4, 0, NULL },
	{ "outage_ns", "longest outage", 5, 0, "has_clients" },
	{ "downtime_ns", "downtime", 5, 0, "has_clients" },
	{ "agreement_ns", "all agree after", 5, 0, "has_agreement" },
	{ "lost_writes", "lost writes", 5, 0, "has_verify" },
	{ "needless_elections", "needless elections", 5, 0, "has_leader" },
	{ "error_rate", "error rate", 6, 0, "has_clients" },
	{ "latency_p50_ns", "latency p50", 6, 0, "has_clients" },
	{ "latency_p99_ns", "latency p99", 6, 0, "has_clients" },
	{ "datagrams_per_node", "datagrams per node", 7, 0, NULL },
	{ "bytes_per_node", "bytes per node", 7, 0, NULL },
	{ "largest_fan_out", "fan-out", 7, 0, NULL },
	{ "largest_in_degree", "in-degree", 7, 0, NULL },
	{ "ended_ns", "end of the run", 7, 0, NULL },
	{ "suspect", "suspect runs", 7, 0, NULL },
};

const char *const gn_metric_groups[GN_METRIC_GROUPS] = {
	"Time until 50, 90, 99 and 100 % of the nodes are informed of an event:",
	"Duplicates received, copies that were lost or still in transfer at the end, and queued copies canceled, "
	"per node and event; mean time that a first copy waited in its sender's queue; and the control traffic "
	"that a node sends during the run:",
	"Time from the death or departure of a member until one other member suspects it, until one "
	"declares it dead, and until all do; and time from its return until all members consider it alive:",
	"Fraction of the members on the other side of a partition that a member considered dead when the "
	"partition ended; and time from then until all members considered each other alive:",
	"How often a running member was suspected, and how often one member declared a running "
	"member dead; a healthy member is one that had no outage during the run:",
	"The longest outage and the sum of the outages of the worst client; the longest time until the states "
	"of the nodes agreed after a fault; and the number of acknowledged writes that were lost:",
	"Fraction of the requests that failed, and latency of the others, for the worst client:",
	"Traffic that a node sends during the run; the most datagrams that one node sends unprompted "
	"in a round (fan-out), and the most that one node receives (in-degree):",
	"Messages of each kind that were sent, per node and event:",
	"Other metrics:",
};

static void describe(const struct known *k, struct gn_metric *ret)
{
	*ret = (struct gn_metric){ .group = k->group,
				   .quantile = k->quantile,
				   .expected_if = k->expected_if };
	snprintf(ret->key, sizeof(ret->key), "%s", k->key);
	snprintf(ret->title, sizeof(ret->title), "%s", k->title);
	ret->of_service = k->expected_if && !strncmp(k->expected_if, "has_", 4);
	ret->is_time = k->quantile || gn_ends_with(k->key, "_ns");
}

/* Describe an unknown metric; the key "some_time_ns" gets the title "some time". */
static void describe_other(const char *key, struct gn_metric *ret)
{
	describe(&(struct known){ .key = key, .title = key, .group = GN_METRIC_GROUPS - 1 }, ret);
	if (!strncmp(key, GN_METRIC_OF_KIND, strlen(GN_METRIC_OF_KIND))) {
		ret->group = GN_METRIC_GROUPS - 2;
		ret->is_time = false;
	}
	if (ret->is_time && strlen(key) < sizeof(ret->title))
		ret->title[strlen(ret->title) - 3] = '\0';
	for (char *c = ret->title; *c; c++)
		*c = *c == '_' ? ' ' : *c;
}

static size_t display_rank(const char *key)
{
	size_t i = 0;

	while (i < GN_ARRAY_LEN(known) && strcmp(known[i].key, key) != 0)
		i++;
	return i;
}

static int compare_display_rank(const void *a, const void *b)
{
	const struct gn_metric *x = a, *y = b;
	const size_t p = display_rank(x->key), q = display_rank(y->key);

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

struct list {
	struct gn_metric *items;
	size_t n, cap;
};

static int add_keys(sqlite3 *db, const struct known *expected, struct list *l, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int step, r = gn_run_query(db, keys, &q, err);

	if (r)
		return r;
	if (expected)
		gn_db_bind(q, GN_ROW(gn_text(expected->key), gn_text(expected->expected_if)));
	while ((step = sqlite3_step(q)) == SQLITE_ROW) {
		const char *key = (const char *)sqlite3_column_text(q, 0);
		const size_t place = display_rank(key);

		if (gn_grow(&l->items, l->n, &l->cap, sizeof(*l->items)))
			return gn_fail(err, -ENOMEM, "out of memory");
		struct gn_metric *m = &l->items[l->n++];

		if (place < GN_ARRAY_LEN(known))
			describe(&known[place], m);
		else
			describe_other(key, m);
		m->constant = sqlite3_column_int(q, 1) && !m->expected_if;
		m->value = sqlite3_column_double(q, 2);
	}
	return gn_run_end(db, step, err);
}

int gn_metrics_load(sqlite3 *db, struct gn_metric **ret, size_t *ret_n, struct gn_err *err)
{
	struct list l = { .n = 0 };
	int r = add_keys(db, NULL, &l, err);

	for (size_t i = 0; i < GN_ARRAY_LEN(known) && !r; i++)
		if (known[i].expected_if)
			r = add_keys(db, &known[i], &l, err);
	if (r) {
		free(l.items);
		return r;
	}
	if (l.n)
		qsort(l.items, l.n, sizeof(*l.items), compare_display_rank);
	*ret = l.items;
	*ret_n = l.n;
	return 0;
}
