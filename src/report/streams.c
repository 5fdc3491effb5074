/* SPDX-License-Identifier: MIT */
#include "report/streams.h"

#include <inttypes.h>

#include "report/format.h"
#include "store/latency.h"
#include "store/messages.h"

enum { HOPS_SHOWN = 12, HOP_PARTS = 3, NAME_COLUMNS = 24 };

/* ---- the path to the last node ---- */

/* The hops of the latest first arrival of the run, from the origin on. The limit ends a cycle. */
static const char hops[] =
	"WITH RECURSIVE path(event, node, t_ns, via, sent_ns, place) AS ("
	"  SELECT * FROM (SELECT a.event, a.node, a.t_ns, a.via, a.sent_ns, 1 FROM arrival AS a"
	"   JOIN event AS e ON e.id = a.event WHERE a.first = 1"
	"   AND a.node NOT IN (SELECT id FROM node WHERE counted = 0)"
	"   ORDER BY a.t_ns - e.t_ns DESC, a.event, a.node DESC LIMIT 1)"
	"  UNION ALL SELECT a.event, a.node, a.t_ns, a.via, a.sent_ns, place + 1 FROM path AS p"
	"  JOIN arrival AS a ON a.event = p.event AND a.first = 1 AND a.node = p.via LIMIT 10000),"
	" hop AS (SELECT *, lag(t_ns) OVER (ORDER BY place DESC) AS learned, coalesce((SELECT wait_ns"
	"  FROM transfer AS x WHERE x.event = p.event AND x.node = p.node AND x.first = 1), 0) AS queued"
	"  FROM path AS p)"
	" SELECT sent_ns - learned, queued, t_ns - sent_ns - queued, place, event,"
	"  (SELECT name FROM node WHERE id = via) || ' -> ' || (SELECT name FROM node WHERE id = node)"
	" FROM hop WHERE learned IS NOT NULL ORDER BY place DESC";

static void print_hop(FILE *f, const char *name, const int64_t parts[HOP_PARTS])
{
	for (int i = 0; i < HOP_PARTS; i++)
		fprintf(f, "  %12s", GN_DURATION(parts[i]));
	fprintf(f, "  %s\n", GN_PRINTABLE(name ? name : "?", 2 * NAME_COLUMNS));
}

static int print_path(sqlite3 *db, FILE *f, struct gn_err *err)
{
	int64_t total[HOP_PARTS] = { 0 }, n = 0;
	char name[96];
	int r = 0;

	GN_EACH_ROW (q, db, hops, GN_NO_ARGS, r, err) {
		const int64_t left = sqlite3_column_int64(q, 3);
		int64_t parts[HOP_PARTS];

		if (!n)
			fprintf(f, "path of event %lld to the last node:\n  %12s  %12s  %12s  hop\n",
				sqlite3_column_int64(q, 4), "before queue", "in queue", "in transfer");
		if (!n++ && left > HOPS_SHOWN)
			fprintf(f, "%44s(%" PRId64 " more)\n", "", left - HOPS_SHOWN);
		for (int i = 0; i < HOP_PARTS; i++)
			total[i] += parts[i] = sqlite3_column_int64(q, i);
		if (left <= HOPS_SHOWN)
			print_hop(f, gn_db_text(q, 5), parts);
	}
	snprintf(name, sizeof(name), "total: %s in %" PRId64 " hops",
		 GN_DURATION(total[0] + total[1] + total[2]), n);
	if (n > 1)
		print_hop(f, name, total);
	return r;
}

/* ---- messages and bytes ---- */

static void print_kind(FILE *f, const char *name, const struct gn_message_counts *c, double members)
{
	fprintf(f, "%-14s  %13" PRIu64 "  %9.1f  %9s  %9s\n", GN_PRINTABLE(name, NAME_COLUMNS), c->sent,
		(double)c->sent / members, GN_BYTES((double)c->sent_bytes),
		GN_BYTES((double)c->sent_bytes / members));
}

static void print_received(FILE *f, const struct gn_message_totals *t)
{
	const struct gn_message_counts all = gn_messages_sum(t, 0), control = gn_messages_sum(t, 1);
	const double duplicate = (double)t->kinds[0].duplicate_bytes, members = (double)t->members;

	if (all.received_bytes)
		fprintf(f,
			"received per node: %s useful, %s in duplicates (%.0f %%), %s in control messages\n",
			GN_BYTES(((double)t->kinds[0].received_bytes - duplicate) / members),
			GN_BYTES(duplicate / members), 100 * duplicate / (double)all.received_bytes,
			GN_BYTES((double)control.received_bytes / members));
	if (t->events)
		fprintf(f, "per node and event: %.2f duplicates received, %.2f queued copies canceled\n",
			gn_messages_per_delivery(t, all.duplicates),
			gn_messages_per_delivery(t, all.canceled));
	if (gn_messages_unreceived(t))
		fprintf(f,
			"not counted as received: %" PRIu64
			" copies that were lost or still in transfer at the end\n",
			gn_messages_unreceived(t));
}

int gn_streams_print(sqlite3 *db, FILE *f, struct gn_err *err)
{
	struct gn_message_totals t = { 0 };
	int r = print_path(db, f, err);

	if (!r)
		r = gn_run_messages(db, &t, err);
	if (r || !t.n_kinds || !t.members)
		return r;
	const struct gn_message_counts all = gn_messages_sum(&t, 0);

	fprintf(f, "%-14s  %13s  %9s  %9s  %9s\n", "sent", "messages", "per node", "bytes", "per node");
	for (uint32_t i = 0; i < t.n_kinds; i++)
		if (t.kinds[i].sent && t.kinds[i].sent < all.sent)
			print_kind(f, t.names[i], &t.kinds[i], (double)t.members);
	print_kind(f, "total", &all, (double)t.members);
	print_received(f, &t);
	return 0;
}

/* ---- the HTML report ---- */

static void write_curve(struct gn_json *j, const struct gn_latency_curve *c)
{
	static const char *const keys[GN_SPREAD_TIMES] = { "t50_ns", "t90_ns", "t99_ns", "t100_ns" };

	gn_json_open(j, NULL, '{');
	gn_json_text(j, "class", c->name);
	gn_json_integer(j, "nodes", c->nodes);
	gn_json_integer(j, "expected", c->expected);
	for (int i = 0; i < GN_SPREAD_TIMES; i++)
		gn_json_value(j, keys[i], c->t[i] == INT64_MAX ? GN_NULL : gn_integer(c->t[i]));
	gn_json_open(j, "points", '[');
	for (size_t i = 0; i < c->n; i++)
		gn_json_row(j, GN_ROW(gn_integer(c->points[i].t), gn_integer(c->points[i].informed)));
	gn_json_close(j, ']');
	gn_json_close(j, '}');
}

int gn_streams_write(sqlite3 *db, struct gn_json *j, struct gn_err *err)
{
	GN_CLEANUP(gn_latency_done) struct gn_latency latency = { 0 };
	int r = gn_latency_load(db, &latency, err);

	gn_json_open(j, "cdf", '[');
	for (size_t i = 0; !r && i < latency.n; i++)
		write_curve(j, &latency.curves[i]);
	gn_json_close(j, ']');
	if (!r)
		r = gn_json_query(j, "message_kind", db, GN_MESSAGES_BY_KIND, err);
	return r ? r
		 : gn_json_query(j, "message_node", db,
				 "SELECT node, sum(duplicates) AS duplicates FROM message_stat"
				 " WHERE node IN temp.page_node GROUP BY node",
				 err);
}
