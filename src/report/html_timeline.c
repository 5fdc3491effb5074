/* SPDX-License-Identifier: MIT */
/* Writes the tables behind the timeline of the HTML report: states, resources, traffic, output, link changes,
 * and what clients saw, from outages to anomalies. Long tables are thinned as gossipnet-view(7) specifies. */
#include "report/html_timeline.h"

#include "metrics/derive.h"
#include "store/reader.h"

#define STRING(x) #x
#define NUMBER(x) STRING(x)

#define ROWS	       40000 /* per table */
#define ROWS_MAX       NUMBER(ROWS)
#define LISTED_MAX     "5000"	 /* outages, lost writes, and periods without a single leader */
#define LANES_MAX      "5"	 /* a client that runs in more nodes has one lane for all of them */
#define LAST_LINES     "20"	 /* per program; always included */
#define CHARACTERS_MAX "3000000" /* of output; a line counts 40 more, for its other columns */
#define SECOND	       "1000000000"
#define WITNESSES_MAX  "200"
#define OPERATIONS_MAX "16" /* per witness */
#define IN_RANGE       "rowid > ?1 AND rowid <= ?2"

enum { PAIRWISE_HOSTS_MAX = 32 };

/* ---- temporary tables ---- */

static const char make_clients[] =
	"DROP TABLE IF EXISTS temp.page_client;"
	"CREATE TEMP TABLE page_client(id INTEGER PRIMARY KEY, lane INTEGER);"
	"INSERT INTO temp.page_client SELECT id, iif(count(*) OVER same > " LANES_MAX
	", min(id) OVER same, id)"
	" FROM client WINDOW same AS (PARTITION BY name);";

/*
 * If the output is too long, each node keeps the first lines of each second, so that a talkative node or
 * period does not displace the others. Seconds around faults and outages keep 20 times as many.
 */
static const char make_output[] =
	"DROP TABLE IF EXISTS temp.page_output;"
	"CREATE TEMP TABLE page_output(id INTEGER PRIMARY KEY);"
	"INSERT INTO temp.page_output"
	" WITH change(t) AS (SELECT t_ns FROM fault UNION SELECT until_ns FROM fault"
	"   UNION SELECT t_ns FROM outage UNION SELECT until_ns FROM outage),"
	"  near(second) AS (SELECT t / " SECOND " + column1 FROM change, (VALUES (-1), (0), (1), (2))"
	"   WHERE t IS NOT NULL),"
	"  ranked AS (SELECT rowid AS id, length(line) + 40 AS size,"
	"   row_number() OVER (PARTITION BY node, t_ns / " SECOND " ORDER BY rowid)"
	"    * iif(t_ns / " SECOND " IN near, 1, 20) AS rank FROM output ORDER BY rank, id LIMIT " ROWS_MAX
	")"
	" SELECT id FROM (SELECT id, sum(size) OVER (ORDER BY rank, id) AS total FROM ranked)"
	" WHERE total <= " CHARACTERS_MAX ";"
	"INSERT OR IGNORE INTO temp.page_output SELECT id FROM (SELECT rowid AS id,"
	" row_number() OVER (PARTITION BY node ORDER BY rowid DESC) AS i FROM output) WHERE i <= " LAST_LINES;

int gn_html_timeline_prepare(sqlite3 *db, bool live, struct gn_err *err)
{
	const int r = gn_db_script(db, make_clients, err);

	return r || live ? r : gn_db_script(db, make_output, err);
}

/* ---- tables that grow during a run ---- */

struct sampled {
	const char *name;
	const char *all;     /* selects the rows unchanged */
	const char *buckets; /* selects the number of time buckets that fit, and the last time */
	const char *reduced; /* selects the rows for ?3 buckets with a width of ?4 */
};

static int write_sampled(const struct sampled *s, const struct gn_html_rows *rows, struct gn_json *j,
			 struct gn_err *err)
{
	const struct gn_value after = gn_integer(rows->after), until = gn_integer(rows->until);
	int r = 0;

	if (rows->until - rows->after <= ROWS)
		return gn_json_select(j, s->name, rows->db, s->all, GN_ROW(after, until), err);
	GN_EACH_ROW (scale, rows->db, s->buckets, GN_ROW(after, until), r, err) {
		const int64_t buckets = GN_MAX(sqlite3_column_int64(scale, 0), 1);
		const int64_t width = GN_MAX(sqlite3_column_int64(scale, 1), 0) / buckets + 1;

		r = gn_json_select(j, s->name, rows->db, s->reduced,
				   GN_ROW(after, until, gn_integer(buckets), gn_integer(width)), err);
	}
	return r;
}

/* Select the number of buckets and the last time for a table with one series per value of @key. */
#define BUCKETS(table, key)                                                                                 \
	"SELECT " ROWS_MAX " / count(*), max(t) FROM (SELECT max(t_ns) AS t FROM " table " WHERE " IN_RANGE \
	" GROUP BY " key ")"

int gn_html_write_states(const struct gn_html_rows *rows, struct gn_json *j, struct gn_err *err)
{
	/* Only the states that change too often are reduced, to their last value in each bucket. SQLite takes
	 * the bare columns from the row with the maximum. */
	static const struct sampled states = {
		"state",
		"SELECT node, t_ns, name, value, earliest_ns, reason FROM state WHERE " IN_RANGE,
		BUCKETS("state", "node, name"),
		"SELECT node, max(t_ns) AS t_ns, name, value, earliest_ns, reason FROM (SELECT rowid AS id, *,"
		"  count(*) OVER (PARTITION BY node, name) AS n FROM state WHERE " IN_RANGE ")"
		" GROUP BY node, name, iif(n > ?3, t_ns / ?4, id)",
	};

	return write_sampled(&states, rows, j, err);
}

int gn_html_write_resources(const struct gn_html_rows *rows, struct gn_json *j, struct gn_err *err)
{
	/* The counters never decrease, so their maximum is their value at the end of the bucket. */
	static const struct sampled resources = {
		"resource",
		"SELECT node, t_ns, cpu_ns, memory_bytes, sent_bytes, received_bytes FROM resource WHERE " IN_RANGE,
		BUCKETS("resource", "node"),
		"SELECT node, max(t_ns) AS t_ns, max(cpu_ns) AS cpu_ns, max(memory_bytes) AS memory_bytes,"
		" max(sent_bytes) AS sent_bytes, max(received_bytes) AS received_bytes FROM resource"
		" WHERE " IN_RANGE " GROUP BY node, iif(t_ns > 0, t_ns / ?4, -1)",
	};

	return write_sampled(&resources, rows, j, err);
}

int gn_html_write_traffic(const struct gn_html_rows *rows, struct gn_json *j, struct gn_err *err)
{
	/* If even one bucket has too many flows, the smallest are added up for each pair of groups. */
	static const struct sampled traffic = {
		"traffic",
		"SELECT t_ns, src, dst, protocol, port, service, packets, bytes, 0 AS of_groups FROM traffic"
		" WHERE " IN_RANGE,
		BUCKETS("traffic", "src, dst, protocol, port"),
		"WITH flow AS (SELECT max(max(t_ns)) OVER (PARTITION BY max(t_ns, 0) / ?4) AS t, src, dst,"
		"  protocol, port, service, sum(packets) AS packets, sum(bytes) AS bytes,"
		"  row_number() OVER (ORDER BY sum(bytes) DESC) AS place FROM traffic WHERE " IN_RANGE
		"  GROUP BY max(t_ns, 0) / ?4, src, dst, protocol, port)"
		" SELECT t AS t_ns, src, dst, protocol, port, service, packets, bytes, 0 AS of_groups FROM flow"
		"  WHERE place <= " ROWS_MAX
		" UNION ALL SELECT t, min(src), min(dst), protocol, iif(min(port) = max(port), port, NULL),"
		"  service, sum(packets), sum(bytes), 1 FROM flow LEFT JOIN node AS a ON a.id = src"
		"  LEFT JOIN node AS b ON b.id = dst WHERE place > " ROWS_MAX
		"  GROUP BY t, a.grp, b.grp, protocol, service",
	};

	return write_sampled(&traffic, rows, j, err);
}

/* ---- results ---- */

/* The anomalies with a witness. Those that the table consistency quotes take precedence, then the stalest. */
#define WITNESSED                                                                                        \
	"WITH shown AS (SELECT *, row_number() OVER (ORDER BY text NOT IN (SELECT text FROM consistency" \
	"  WHERE text NOT NULL), staleness_ns DESC, id) AS place FROM anomaly WHERE text NOT NULL"       \
	"  ORDER BY place LIMIT " WITNESSES_MAX ") "

/* A long witness keeps the operation that shows the anomaly, and the latest others. Of a read of a set, only
 * the number of copies of the anomaly's value matters. */
static const char witnesses[] = WITNESSED
	", ranked AS (SELECT a.id AS anomaly, a.value AS concerned, a.key IS NULL AND function = 'read' AS of_set,"
	"  o.*, o.client = a.client AND a.t_ns IN (o.t_ns, o.until_ns) AS shows, number, dependency,"
	"  t.text AS precedes FROM shown AS a JOIN witness AS w ON w.anomaly = a.id"
	"  CROSS JOIN operation AS o ON o.rowid = w.operation LEFT JOIN witness_transaction AS t USING (anomaly, operation))"
	" SELECT anomaly, client, t_ns, until_ns, target, function, iif(of_set, NULL, value) AS value, expected,"
	"  outcome, final, shows, total, number, dependency, precedes,"
	"  iif(of_set AND json_valid(value), (SELECT count(*) FROM json_each(r.value)"
	"   AS e WHERE iif(e.type = 'array', concerned BETWEEN json_extract(e.value, '$[0]')"
	"   AND json_extract(e.value, '$[1]'), concerned = e.value)), NULL) AS copies"
	" FROM (SELECT *, count(*) OVER (PARTITION BY anomaly) AS total,"
	"  row_number() OVER (PARTITION BY anomaly ORDER BY shows DESC, t_ns DESC) AS i FROM ranked) AS r"
	" WHERE i <= " OPERATIONS_MAX " ORDER BY anomaly, t_ns";

/* The stalest read of each server and history in each bucket of time. The buckets divide the time from the
 * first to the last stale read of that server. SQLite takes t_ns from the row with the maximum. */
static const char staleness[] =
	"WITH series AS (SELECT history, target, min(t_ns) AS first,"
	"  (max(t_ns) - min(t_ns)) / max(" LISTED_MAX " / count(*) OVER (), 1) + 1 AS width"
	"  FROM anomaly WHERE kind = 'stale_read' GROUP BY 1, 2)"
	" SELECT a.history, a.target, t_ns, max(staleness_ns) AS staleness_ns, count(*) AS reads FROM anomaly AS a"
	" JOIN series AS s ON s.history = a.history AND s.target IS a.target WHERE kind = 'stale_read'"
	" GROUP BY 1, 2, (t_ns - first) / width";

int gn_html_write_service(sqlite3 *db, bool live, struct gn_json *j, struct gn_err *err)
{
	static const char *const tables[][2] = {
		{ "outage",
		  "SELECT * FROM (SELECT * FROM outage ORDER BY until_ns - t_ns DESC LIMIT " LISTED_MAX
		  ") ORDER BY t_ns" },
		{ "impact",
		  "SELECT fault, lane AS client, iif(max(outage_ns IS NULL AND requests > 0), NULL,"
		  " max(ifnull(all_ns, outage_ns)))"
		  " AS outage_ns, sum(requests) AS requests, sum(max(errors, ifnull(all_errors, 0))) AS errors,"
		  " max(p99_before_ns) AS p99_before_ns, max(p99_after_ns) AS p99_after_ns,"
		  " max(longest_ns) AS longest_ns, max(outages) AS outages, max(open) AS open,"
		  " max(ambiguous) AS ambiguous, sum(reads) AS reads, sum(stale_reads) AS stale_reads,"
		  " max(staleness_ns) AS staleness_ns FROM impact JOIN temp.page_client ON id = client"
		  " LEFT JOIN read_impact USING (fault, client)"
		  " LEFT JOIN (" GN_CAUSED_SQL ") USING (fault, client) GROUP BY 1, 2" },
		{ "candidate", "SELECT c.* FROM candidate AS c JOIN outage USING (client, t_ns)"
			       " ORDER BY until_ns - t_ns DESC, client, t_ns, c.fault LIMIT " LISTED_MAX },
		{ "agreement", "SELECT * FROM agreement" },
		{ "leadership", "SELECT * FROM (SELECT * FROM leadership ORDER BY leaders > expected DESC,"
				" until_ns - t_ns DESC LIMIT " LISTED_MAX ") ORDER BY t_ns" },
		{ "durability", "SELECT * FROM durability" },
		{ "lost_write", "SELECT client, t_ns, acknowledged_ns, target, value FROM"
				" (SELECT *, row_number() OVER (ORDER BY t_ns) AS number,"
				" count(*) OVER () AS total FROM lost_write)"
				" WHERE (number - 1) % ((total - 1) / " LISTED_MAX
				" + 1) = 0 OR number = total ORDER BY number" },
		{ "consistency", "SELECT * FROM consistency" },
		{ "anomaly", WITNESSED "SELECT * FROM shown ORDER BY history, kind, id" },
		{ "witness", witnesses },
		{ "staleness", staleness },
	};
	int r = 0;

	for (size_t i = 0; !r && i < GN_ARRAY_LEN(tables); i++)
		r = gn_json_query(j, tables[i][0], db, tables[i][1], err);
	if (r || live)
		return r;
	return gn_json_query(j, "output_total", db,
			     "SELECT max(t_ns, 0) / " SECOND " * " SECOND
			     " AS t_ns, count(*) AS lines FROM output"
			     " GROUP BY 1 HAVING sum(rowid NOT IN temp.page_output)",
			     err);
}

const char gn_html_timeline_omissions[] =
	"SELECT printf('%,d of %,d', count(*), (SELECT count(*) FROM output)) || ' lines of output are "
	"omitted. Lines around faults and outages take precedence, and the last " LAST_LINES
	" lines of each program are included.' FROM output"
	" WHERE rowid NOT IN temp.page_output GROUP BY NULL"
	" UNION ALL SELECT 'States that change very often are shown at a lower resolution.'"
	" WHERE (SELECT count(*) FROM state) > " ROWS_MAX
	" UNION ALL SELECT 'Resources are shown at a lower resolution than they were sampled.'"
	" WHERE (SELECT count(*) FROM resource) > " ROWS_MAX " UNION ALL SELECT 'Only the " LISTED_MAX
	" longest of ' || count(*) || ' outages are "
	"shown.' FROM outage GROUP BY NULL HAVING count(*) > " LISTED_MAX
	" UNION ALL SELECT 'Only " LISTED_MAX " of ' || count(*) || ' periods with too few or too many "
	"leaders are shown.' FROM leadership GROUP BY NULL HAVING count(*) > " LISTED_MAX
	" UNION ALL SELECT 'Only an even sample of the ' || count(*) || ' lost writes is "
	"shown.' FROM lost_write GROUP BY NULL HAVING count(*) > " LISTED_MAX
	" UNION ALL SELECT 'Only " WITNESSES_MAX
	" of ' || count(text) || ' witnesses are shown.' FROM anomaly"
	" GROUP BY NULL HAVING count(text) > " WITNESSES_MAX;

/* ---- links over time ---- */

/* Write a row with two node IDs and two times or durations; GN_NEVER becomes null. */
static void write_pair(struct gn_json *j, uint32_t src, uint32_t dst, gn_time a, gn_time b)
{
	gn_json_row(j, GN_ROW(gn_id(src), gn_id(dst), gn_ns(a), gn_ns(b)));
}

/* In a network without links, write the delay from @src to @dst at the start and after each change. */
static void write_path_delays(struct gn_past *h, uint32_t src, uint32_t dst, struct gn_json *j)
{
	const uint32_t pair = gn_pair_index(h->topology, src, dst);

	write_pair(j, src, dst, 0, gn_pair_shape_at(h->topology, pair).delay);
	for (size_t i = 0; i < h->n_changes; i++)
		if (h->changes[i].direction == pair)
			write_pair(j, src, dst, h->changes[i].at, h->changes[i].delay);
}

static void write_delays(struct gn_past *h, struct gn_json *j)
{
	const struct gn_topology *t = h->topology;
	const uint32_t hosts = t->n_nodes - t->hidden_switch;

	if (gn_is_pairwise(t)) {
		for (uint32_t i = 0; hosts <= PAIRWISE_HOSTS_MAX && i < hosts * hosts; i++)
			if (i / hosts != i % hosts)
				write_path_delays(h, i / hosts, i % hosts, j);
		return;
	}
	for (size_t i = 0; i < h->n_changes; i++) {
		const uint32_t d = h->changes[i].direction;

		if (d / 2 < t->n_links)
			write_pair(j, t->links[d / 2].node[d % 2], t->links[d / 2].node[!(d % 2)],
				   h->changes[i].at, h->changes[i].delay);
	}
}

void gn_html_write_link_history(struct gn_past *h, struct gn_json *j)
{
	gn_json_open_table(j, "delay", "src dst t_ns delay_ns");
	if (h->topology)
		write_delays(h, j);
	gn_json_close_table(j);
	gn_json_open_table(j, "link_down", "src dst t_ns until_ns");
	for (size_t i = 0; h->topology && i < h->n_faults; i++) {
		const struct gn_past_fault *f = &h->faults[i];

		if (f->kind == GN_FAULT_DOWN)
			write_pair(j, h->topology->links[f->target].node[0],
				   h->topology->links[f->target].node[1], f->begin, f->end);
	}
	gn_json_close_table(j);
}
