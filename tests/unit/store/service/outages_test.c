/* SPDX-License-Identifier: MIT */
/* The outages of a client of a modeled server, whose true outages are known, and their attribution. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "judge/judge.h"
#include "judge/steps.h"
#include "metrics/derive.h"
#include "store/schema.h"
#include "store/service/outages.h"
#include "util/rand.h"

#define MS ((int64_t)GN_MSEC)

enum { REQUESTS = 40000 };
enum behavior { REFUSES, DROPS, STALLS };

struct model {
	int64_t interval, latency, timeout, from, until;
	enum behavior behavior;
};

static struct gn_past_request request_at(const struct model *m, int64_t sent)
{
	const int64_t arrived = sent + m->latency / 2, released = m->until + m->latency / 2;

	if (arrived < m->from || arrived >= m->until)
		return (struct gn_past_request){ .sent = sent, sent + m->latency, GN_PAST_OK, 0, 0 };
	if (m->behavior == REFUSES)
		return (struct gn_past_request){ .sent = sent, sent + m->latency, GN_PAST_FAILED, 0, 0 };
	if (m->behavior == STALLS && released - sent < m->timeout)
		return (struct gn_past_request){ .sent = sent, released, GN_PAST_OK, 0, 0 };
	return (struct gn_past_request){ .sent = sent, sent + m->timeout, GN_PAST_FAILED, 0, 0 };
}

static int64_t between(struct gn_rand *r, int64_t low, int64_t high)
{
	return low + (int64_t)gn_rand_below(r, (uint64_t)(high - low));
}

static void length_is_right_within_one_interval(void **state GN_UNUSED)
{
	static struct gn_past_request requests[REQUESTS];
	struct gn_rand r;

	gn_rand_init(&r, 1, GN_RAND_SCHEDULE, 0);
	for (int i = 0; i < 900; i++) {
		struct model m = { .interval = between(&r, MS, 100 * MS), .behavior = i % 3 };
		struct gn_past_client c = { .interval = m.interval, .requests = requests };
		struct gn_pauses found = { 0 };

		m.latency = between(&r, MS / 10, 200 * MS);
		m.timeout = between(&r, 300 * MS, 3000 * MS);
		m.from = i % 10 ? between(&r, 1000 * MS, 2000 * MS) : m.latency / 2;
		/* Errors reveal any outage that a request meets; a stall must exceed the default threshold.
		 */
		const int64_t shortest = m.interval + (m.behavior == STALLS ? m.interval + 25 * MS : 0);

		m.until = m.from + shortest + (i % 10 ? 0 : 4 * m.latency) +
			  between(&r, 0, i % 2 ? 100 * MS : 10000 * MS);
		for (; (int64_t)c.n * m.interval < m.until + 15000 * MS; c.n++)
			requests[c.n] = request_at(&m, (int64_t)c.n * m.interval);
		assert_int_equal(
			gn_pauses_find(&c, &(struct gn_recorded_faults){ 0 }, INT64_MAX, &found, NULL), 0);
		assert_int_equal(found.n, 1);
		assert_true(found.all[0].recovered);
		assert_in_range(llabs(found.all[0].end - found.all[0].begin - (m.until - m.from)), 0,
				m.interval);
		assert_in_range(found.all[0].begin - m.latency / 2 - m.from + 1, 0, m.interval + 2);
		free(found.all);
	}
}

/* ---- from rows to rows ---- */

/* The client sends from node 1 to node 2, through the routers 5 and 6. Node 2 talks to node 3, and node 4 to
 * nobody. Times are in ms, and the expressions depend on the time t of a request. */
struct run {
	const char *failing; /* default: no request fails */
	const char *latency; /* default: 1 ms, plus 1 ms for every 10 s */
	const char *target;  /* default: 2 */
	const char *faults;  /* rows of the beginning, the end and the type */
	const char *places;  /* rows of the table fault_node, without the last column */
	const char *more;    /* further statements */
};

static const char *or_else(const char *text, const char *otherwise)
{
	return text ? text : otherwise;
}

/* Create a run of 60 s in which the client sends every 100 ms. */
static sqlite3 *derive(struct run r)
{
	sqlite3 *db;
	GN_CLEANUP(gn_free_p)
	char *sql = gn_format(
		"INSERT INTO client(id, name, node, interval_ns) VALUES(1, 'c', 1, 1e8);"
		"INSERT INTO meta VALUES('ended_ns', 60000000000);"
		"INSERT INTO node(kind) VALUES('host'), ('host'), ('host'), ('host'), ('router'), ('router'), ('router');"
		"INSERT INTO traffic(src, dst, protocol) VALUES(1, 2, 'tcp'), (3, 2, 'udp'), (4, NULL, 'arp');"
		"WITH RECURSIVE times(t) AS (VALUES(0) UNION ALL SELECT t + 100 FROM times WHERE t < 59900)"
		" INSERT INTO request(client, t_ns, latency_ns, target, outcome) SELECT 1, t * 1e6, (%s) * 1e6, %s,"
		" CASE WHEN %s THEN 'refused' ELSE 'ok' END FROM times ORDER BY t %% 7;"
		"INSERT INTO fault(t_ns, until_ns, what) SELECT column1 * 1e6, column2 * 1e6, column3"
		" FROM (VALUES %s) WHERE column1 IS NOT NULL;"
		"INSERT INTO fault_node(fault, node, side) VALUES %s; %s",
		or_else(r.latency, "1 + t / 10000"), or_else(r.target, "2"), or_else(r.failing, "0"),
		or_else(r.faults, "(NULL, 0, 0)"), or_else(r.places, "(0, 0, 0)"), or_else(r.more, ""));

	assert_int_equal(sqlite3_open(":memory:", &db), 0);
	assert_int_equal(gn_schema_create(db), 0);
	assert_int_equal(sqlite3_exec(db, sql, NULL, NULL, NULL), 0);
	assert_int_equal(gn_run_derive_missing(db, NULL), 0);
	return db;
}

static sqlite3 *make_run(const char *failing, const char *faults)
{
	return derive((struct run){ .failing = failing, .faults = faults });
}

static void assert_rows(sqlite3 *db, const char *columns, const char *table, const char *wanted)
{
	GN_CLEANUP(gn_free_p)
	char *sql = gn_format("SELECT ifnull(group_concat(printf(%s), '; '), '') FROM %s", columns, table);
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;

	assert_int_equal(gn_db_select_one(db, sql, GN_NO_ARGS, &q, NULL), 0);
	assert_string_equal((const char *)sqlite3_column_text(q, 0), wanted);
}

#define OUTAGE "'%d-%d r%d e%d f%s', t_ns / 1e6, until_ns / 1e6, recovered, errors, fault"
#define IMPACT "'%s e%d %d>%d', outage_ns / 1000000, errors, p99_before_ns / 1e6, p99_after_ns / 1e6"

static void outages_belong_to_the_latest_change(void **state GN_UNUSED)
{
	/* At the start; after fault 1 begins; after it ends; in fault 2; 11 s after that; until the end. */
	sqlite3 *db = make_run(
		"t < 300 OR t BETWEEN 10100 AND 11000 OR t = 21000 OR t = 31000 OR t = 46000 OR t >= 59000",
		"(10000, 20000, ''), (30000, 35000, '')");

	assert_rows(db, OUTAGE, "outage",
		    "1-301 r1 e3 f; 10102-11102 r1 e10 f1; 21003-21103 r1 e1 f1; 31004-31104 r1 e1 f2; "
		    "46005-46105 r1 e1 f; 59006-60006 r0 e10 f");
	assert_rows(db, IMPACT, "impact", "1100 e11 1>3; 100 e1 3>6");
	assert_rows(db, "'%d %d', requests, errors", "client_total", "600 26");
	sqlite3_close(db);
}

static void a_fault_during_an_outage_has_no_known_outage(void **state GN_UNUSED)
{
	sqlite3 *db = make_run("t BETWEEN 10000 AND 14900",
			       "(9990, NULL, ''), (12000, 13000, ''), (40000, 40000, '')");

	assert_rows(db, IMPACT, "impact", "5001 e50 1>0;  e0 0>4; 0 e0 4>6");
	sqlite3_close(db);
}

static void an_ambiguous_outage_counts_once(void **state GN_UNUSED)
{
	sqlite3 *db = make_run("t BETWEEN 10000 AND 11900", "(9990, 12000, ''), (9991, 10100, '')");

	assert_rows(db, IMPACT, "impact", "2001 e20 1>6; 0 e0 1>6");
	sqlite3_close(db);
}

static void a_new_fault_wins_over_one_that_ends(void **state GN_UNUSED)
{
	sqlite3 *db = make_run("t = 20100", "(10000, 20001, ''), (20000, NULL, '')");

	assert_rows(db, "'%d', fault", "outage", "2");
	sqlite3_close(db);
}

static void the_oldest_of_simultaneous_replies_ends_an_outage(void **state GN_UNUSED)
{
	sqlite3 *db = derive((struct run){ .failing = "t = 5200",
					   .latency = "iif(t BETWEEN 5000 AND 5400, 5401 - t, 1)" });

	assert_rows(db, OUTAGE, "outage", "5001-5401 r1 e0 f");
	sqlite3_close(db);
}

static void ongoing_survives_a_later_outage(void **state GN_UNUSED)
{
	sqlite3 *db =
		make_run("t BETWEEN 10000 AND 14900 OR t = 17000", "(9990, 11000, ''), (12000, 15000, '')");

	assert_rows(db, "'%d f%d', (until_ns - t_ns) / 1e6, fault", "outage", "5001 f1; 100 f2");
	assert_rows(db, "'%s', outage_ns / 1000000", "impact", "5001; ");
	sqlite3_close(db);
}

/* Compare the outages, each as its length and its causes with the likeliest first. */
static void assert_outages(const char *wanted, struct run r)
{
	sqlite3 *db = derive(r);

	assert_rows(db,
		    "'%d%s f%s%s', (until_ns - t_ns) / 1e6, iif(recovered, '', '+'), fault, (SELECT ' or '"
		    " || group_concat(fault) FROM candidate WHERE t_ns = o.t_ns AND fault != o.fault)",
		    "outage AS o", wanted);
	sqlite3_close(db);
}

#define DOWN		.failing = "t BETWEEN 5000 AND 5900"
#define TWO(one, other) .faults = "(4950, 6000, '" one "'), (4980, 6000, '" other "')"
#define SEPARATES(src, dst)                                                                             \
	.more = "INSERT INTO meta VALUES('separation', 1); INSERT INTO separation VALUES(4980e6, " #src \
		", " #dst ", " #dst ", 1, 2)"

static void the_fault_that_blocks_the_requests_is_the_cause(void **state GN_UNUSED)
{
	static const struct {
		const char *wanted;
		struct run run;
	} cases[] = {
		{ "1000 f1", { DOWN, TWO("kill", "pause"), .places = "(1, 2, NULL), (2, 3, NULL)" } },
		{ "1000 f2", { DOWN, TWO("kill", "pause"), .places = "(1, 3, NULL), (2, 2, NULL)" } },
		{ "1000 f1 or 2", { DOWN, TWO("leave", "restart"), .places = "(1, 2, NULL), (2, 2, NULL)" } },
		{ "1000 f1", { DOWN, TWO("kill", "cpu"), .places = "(1, 2, NULL), (2, 2, NULL)" } },
		/* Faults on the processes of its node spare a client, unless it is the node's program. */
		{ "1000 f2", { DOWN, TWO("kill", "kill"), .places = "(1, 1, NULL), (2, 2, NULL)" } },
		{ "1000 f2",
		  { DOWN, TWO("kill", "kill"), .places = "(1, 3, NULL), (2, 1, NULL)", .latency = "1",
		    .more = "UPDATE client SET kind = 'api'" } },
		{ "1000 f2",
		  { DOWN, TWO("down", "down"),
		    .places = "(1, 5, NULL), (1, 7, NULL), (2, 5, NULL), (2, 6, NULL)", SEPARATES(1, 2) } },
		{ "1000 f2",
		  { DOWN, TWO("down", "set"),
		    .places = "(1, 2, NULL), (1, 3, NULL), (2, 2, NULL), (2, 6, NULL)", SEPARATES(2, 1) } },
		{ "1000 f1 or 2",
		  { DOWN, TWO("down", "down"),
		    .places = "(1, 5, NULL), (1, 7, NULL), (2, 5, NULL), (2, 6, NULL)", SEPARATES(1, 3) } },
		{ "1000 f2",
		  { DOWN, TWO("power-off", "power-off"), .places = "(1, 7, NULL), (2, 6, NULL)",
		    SEPARATES(1, 2) } },
		/* An older result has no table `separation`. */
		{ "1000 f2",
		  { DOWN, TWO("partition", "partition"),
		    .places = "(1, 1, 0), (1, 2, 0), (1, 3, 1), (2, 1, 0), (2, 2, 1)" } },
		{ "1000 f2",
		  { DOWN, TWO("cut", "cut"),
		    .places = "(1, 1, 1), (1, 2, 1), (1, 3, 2), (2, 1, 2), (2, 2, 1)" } },
		/* The client fails over to node 3, so neither kill explains all failures. */
		{ "1000 f2 or 1",
		  { DOWN, TWO("kill", "kill"), .target = "2 + (t > 5000)",
		    .places = "(1, 7, NULL), (2, 2, NULL)" } },
		/* The pause is over, although the backlog from before it is not. */
		{ "1999 f1; 1000 f3",
		  { .failing = "t BETWEEN 5000 AND 5900",
		    .latency = "iif(t < 3000, 1, 2000)",
		    .faults = "(2950, 4950, 'pause'), (5100, 5200, 'pause'), (6950, 7900, 'kill')",
		    .places = "(1, 2, NULL), (2, 2, NULL), (3, 2, NULL)" } },
		/* The first failed request was in flight when the fault began. */
		{ "1000 f1",
		  { DOWN, .latency = "iif(t = 5000, 80, 1)", .faults = "(5070, 6000, 'kill')",
		    .places = "(1, 2, NULL)" } },
		{ "1000 f", { DOWN, .faults = "(5070, 6000, 'kill')", .places = "(1, 2, NULL)" } },
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++)
		assert_outages(cases[i].wanted, cases[i].run);
}

static void other_faults_are_candidates_unless_uninvolved(void **state GN_UNUSED)
{
	static const struct {
		const char *wanted;
		struct run run;
	} cases[] = {
		{ "1000 f1", { DOWN, TWO("kill", "pause"), .places = "(1, 3, NULL), (2, 4, NULL)" } },
		{ "1000 f1 or 2",
		  { DOWN, TWO("kill", "pause"), .places = "(1, 3, NULL), (2, 4, NULL)",
		    .more = "INSERT INTO meta VALUES('traffic_warning', '')" } },
		{ "1000 f1 or 2",
		  { DOWN, TWO("kill", "pause"), .places = "(1, 3, NULL), (2, 4, NULL)",
		    .more = "INSERT INTO traffic(src, protocol) VALUES(4, 'udp'), (3, 'udp')" } },
		{ "1000 f",
		  { DOWN, TWO("partition", "cut"),
		    .places = "(1, 1, 0), (1, 2, 0), (1, 4, 1), (2, 2, 1), (2, 4, 2)" } },
		{ "1000 f1 or 2",
		  { DOWN, TWO("partition", "cut"),
		    .places = "(1, 1, 0), (1, 2, 0), (1, 3, 1), (2, 2, 1), (2, 3, 2)" } },
		{ "1000 f2",
		  { DOWN, TWO("down", "set"),
		    .places = "(1, 4, NULL), (1, 6, NULL), (2, 3, NULL), (2, 6, NULL)" } },
		/* An older fault that is still in effect remains a candidate, unless a new one is the proven
		   cause. */
		{ "1000 f2 or 1",
		  { DOWN, .faults = "(1000, NULL, 'cpu'), (4950, 6000, 'kill')",
		    .places = "(1, 2, NULL), (2, 3, NULL)" } },
		{ "1000 f2",
		  { DOWN, .faults = "(1000, NULL, 'cpu'), (4950, 6000, 'kill')",
		    .places = "(1, 2, NULL), (2, 2, NULL)" } },
		{ "1000 f2",
		  { DOWN, .faults = "(1000, 4000, 'kill'), (4950, 6000, 'kill')",
		    .places = "(1, 2, NULL), (2, 3, NULL)" } },
		{ "1000 f1",
		  { DOWN, .faults = "(1000, 4000, 'kill'), (2000, 3000, 'kill'), (4500, NULL, 'kill')",
		    .places = "(1, 3, NULL), (2, 3, NULL), (3, 4, NULL)" } },
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++)
		assert_outages(cases[i].wanted, cases[i].run);
}

#define FROZEN(from, until, otherwise) \
	"iif(t BETWEEN " #from " AND " #until ", " #until " + 1 - t, " otherwise ")"
#define RISE "iif(t < 5000, 1, 401)"
#define SET(delay, jitter)                \
	.faults = "(4990, 30000, 'set')", \
	.more = "INSERT INTO fault_delay VALUES(1, " #delay "e6, " #jitter "e6)"
#define HANDSHAKES(length) "iif(t BETWEEN 5000 AND 5200, 100 + " #length ", 100)"
#define CONNECTS	   "UPDATE request SET connect_ns = latency_ns - 1e8"
#define BATCHES		   "300 - t % 300"

static void only_records_excuse_a_pause(void **state GN_UNUSED)
{
	static const struct {
		const char *wanted;
		struct run run;
	} cases[] = {
		{ "400 f", { .latency = RISE } },
		{ "", { .latency = RISE, SET(200, 0) } },
		{ "400 f1", { .latency = RISE, SET(20, 0) } },
		/* The new connections of the first requests take another round trip. */
		{ "", { .latency = "iif(t BETWEEN 5100 AND 5300, 801, " RISE ")", SET(200, 0) } },
		/* The delay is not on the path, or the freeze comes long after it. */
		{ "400 f1", { .latency = FROZEN(5000, 5400, "1"), SET(200, 0) } },
		{ "400 f1", { .latency = "iif(t BETWEEN 9000 AND 9400, 9801 - t, " RISE ")", SET(200, 0) } },
		{ "", { .latency = "iif(t BETWEEN 5000 AND 29000, " BATCHES ", 1)", SET(50, 50) } },
		/* A request that was due just before the delay rose waits for it too. */
		{ "",
		  { .latency = RISE,
		    .faults = "(5050, 30000, 'set')",
		    .more = "INSERT INTO fault_delay VALUES(1, 2e8, 0)" } },
		{ "",
		  { .latency = "iif(t < 5000, " BATCHES ", 700 - t % 300)",
		    .faults = "(5250, 30000, 'set')",
		    .more = "INSERT INTO fault_delay VALUES(1, 2e8, 0)" } },
		/* The transition lasts for the stall, the usual latency and four round trips. */
		{ "", { .latency = "iif(t BETWEEN 6700 AND 7100, 7501 - t, " RISE ")", SET(200, 0) } },
		{ "400 f1", { .latency = "iif(t BETWEEN 6800 AND 7200, 7601 - t, " RISE ")", SET(200, 0) } },
		/* The end of a fault restores a longer delay. */
		{ "", { .latency = "iif(t BETWEEN 5000 AND 29900, 1, 401)", SET(200, 0) } },
		/* A pause of the target is never excused. */
		{ "400 f2",
		  { .latency = RISE,
		    .faults = "(4990, NULL, 'set'), (4995, 5200, 'pause')",
		    .places = "(2, 2, NULL)",
		    .more = "INSERT INTO fault_delay VALUES(1, 2e8, 0)" } },
		/* A delay elsewhere excuses nothing. */
		{ "400 f", { .latency = RISE, SET(200, 0), .places = "(1, 4, NULL), (1, 6, NULL)" } },
		/* The client's handshakes are latency, unless they take much longer than its requests. */
		{ "", { .latency = HANDSHAKES(200), .more = CONNECTS } },
		{ "200 f", { .latency = HANDSHAKES(200) } },
		{ "800 f", { .latency = "iif(t BETWEEN 5000 AND 5900, 6100 - t, 100)", .more = CONNECTS } },
		/* A pause of the target counts even if it meets only one request. */
		{ "80 f1",
		  { .latency = FROZEN(5000, 5080, "1"),
		    .faults = "(4990, 5080, 'pause')",
		    .places = "(1, 2, NULL)" } },
		{ "", { .latency = FROZEN(5000, 5080, "1") } },
		/* One slow request is latency, and so are the usual batches. */
		{ "", { .latency = "iif(t = 5000, 900, 1 + t % 3)" } },
		{ "", { .latency = BATCHES } },
		{ "900 f", { .latency = FROZEN(6000, 6999, BATCHES) } },
		{ "", { .latency = FROZEN(5000, 5400, "1"), .more = "UPDATE client SET stall_ns = 5e8" } },
		{ "30 f",
		  { .latency = FROZEN(5000, 5030, "1"), .more = "UPDATE client SET stall_ns = 2e7" } },
		/* A loaded server never catches up after a freeze. */
		{ "300 f1",
		  { .latency = "iif(t < 5000, 1, 301)",
		    .faults = "(4990, 5300, 'pause')",
		    .places = "(1, 3, NULL)" } },
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++)
		assert_outages(cases[i].wanted, cases[i].run);
}

/* Return the outcome of a check with a limit in ms. */
static enum gn_check_outcome outcome_of(enum gn_metric_id metric, double limit, struct run r)
{
	sqlite3 *db = derive(r);
	const struct gn_check_kind kind = { GN_CLAIM_BOUND, .metric = metric, .phrase = "" };
	const struct gn_check c = { &kind, .bound = limit * MS };
	struct gn_judgment j;

	assert_int_equal(gn_judge_check(&(struct gn_topology){ 0 }, &c, db, GN_AS_EXECUTED, &j, NULL), 0);
	sqlite3_close(db);
	return j.outcome;
}

/* The check passes with the limit @worst, fails below @best, and is unjudged between the two. */
static void assert_bounds(enum gn_metric_id metric, double best, double worst, struct run r)
{
	assert_int_equal(outcome_of(metric, worst + 0.01, r), GN_CHECK_PASSED);
	assert_int_equal(outcome_of(metric, worst - 0.01, r), GN_CHECK_UNJUDGED);
	assert_int_equal(outcome_of(metric, best + 0.01, r), GN_CHECK_UNJUDGED);
	if (best)
		assert_int_equal(outcome_of(metric, best - 0.01, r), GN_CHECK_FAILED);
}

static void no_tolerance_lowers_the_worst_outage(void **state GN_UNUSED)
{
	const struct run stall = { .latency = FROZEN(5000, 5400, "1"),
				   .faults = "(4990, 5400, 'pause')",
				   .places = "(1, 2, NULL)",
				   .more = "UPDATE client SET stall_ns = 5e8" };
	sqlite3 *db = derive((struct run){ .latency = "1000 - t % 1000" });

	assert_rows(db, "'%d', n", "(SELECT count(*) AS n FROM outage)", "59");
	sqlite3_close(db);
	assert_bounds(GN_METRIC_OUTAGE, 0, 101, (struct run){ .latency = "1" });
	assert_bounds(GN_METRIC_OUTAGE, 900, 1101, (struct run){ DOWN, .latency = "1" });
	assert_bounds(GN_METRIC_OUTAGE, 400, 501, (struct run){ .latency = FROZEN(5000, 5400, "1") });
	assert_bounds(GN_METRIC_OUTAGE, 0, 400, (struct run){ .latency = BATCHES });
	assert_bounds(GN_METRIC_OUTAGE, 0, 501, (struct run){ .latency = RISE, SET(200, 0) });
	assert_outages("", stall);
	assert_bounds(GN_METRIC_OUTAGE, 0, 501, stall);
}

static void the_worst_downtime_includes_what_faults_may_have_caused(void **state GN_UNUSED)
{
	struct run r = { .latency = "1",
			 .faults = "(1010, 1090, 'pause'), (2010, 2090, 'pause'), (3010, 3010, 'restart')",
			 .places = "(1, 3, NULL), (2, 3, NULL), (3, 3, NULL)" };

	assert_bounds(GN_METRIC_DOWNTIME, 0, 3 * 101, r);
	/* A harmless fault that lasts does not hide the brief ones. */
	assert_bounds(
		GN_METRIC_DOWNTIME, 0, 3 * 101,
		(struct run){ .latency = "1",
			      .faults = "(1010, 9000, 'set'), (2010, 2090, 'down'), (3010, 3090, 'down')" });
	r.places = "(1, 4, NULL), (2, 4, NULL), (3, 4, NULL)";
	assert_bounds(GN_METRIC_DOWNTIME, 0, 101, r);
	r.failing = "t BETWEEN 5000 AND 5900 OR t BETWEEN 8000 AND 8400";
	assert_bounds(GN_METRIC_DOWNTIME, 900 + 400, 1101 + 601, r);
	/* Frequent freezes are no jitter, unless they hold up at most two requests or the key `stall` says
	 * so. */
	r = (struct run){ .latency = "400 - t % 400" };
	assert_outages("", r);
	assert_bounds(GN_METRIC_DOWNTIME, 0, 149 * 300, r);
	r.more = "UPDATE client SET stall_ns = 4e8";
	assert_bounds(GN_METRIC_DOWNTIME, 0, 500, r);
	assert_bounds(GN_METRIC_DOWNTIME, 0, 5 * 300, (struct run){ .latency = BATCHES });
}

static void repeated_freezes_are_no_jitter(void **state GN_UNUSED)
{
	sqlite3 *db = derive((struct run){
		.latency = "iif(t % 500 BETWEEN 100 AND 300, 401 - t % 500, 1)",
		.more = "INSERT INTO fault(t_ns, until_ns, what) SELECT t_ns + 99e6, t_ns + 4e8, 'pause' FROM request WHERE t_ns % 5e8 = 0" });

	assert_rows(db, "'%d %d', n, ms",
		    "(SELECT count(*) AS n, total(outage_ns) / 1e6 AS ms FROM impact WHERE outage_ns)",
		    "120 36000");
	sqlite3_close(db);
}

static void timeouts_leave_the_latency_open(void **state GN_UNUSED)
{
	struct run r = { .failing = "t BETWEEN 20000 AND 20600",
			 .latency = "iif(t BETWEEN 20000 AND 20600, 1000, 1)",
			 .faults = "(19990, 20700, 'pause')" };

	assert_int_equal(outcome_of(GN_METRIC_P99, 500, r), GN_CHECK_UNJUDGED);
	assert_int_equal(outcome_of(GN_METRIC_P99, 1500, r), GN_CHECK_PASSED);
	r.more = "UPDATE request SET outcome = 'timeout' WHERE outcome != 'ok'";
	assert_int_equal(outcome_of(GN_METRIC_P99, 1500, r), GN_CHECK_UNJUDGED);
	r.failing = "t BETWEEN 20000 AND 20500";
	assert_int_equal(outcome_of(GN_METRIC_P99, 1500, r), GN_CHECK_PASSED);
}

static void steady_errors_are_not_charged_to_a_fault(void **state GN_UNUSED)
{
	struct run r = { .faults = "(20000, 30000, 'cpu')", .places = "(1, 2, NULL)" };
	static const char *const cases[][2] = {
		{ "t % 300 = 100", "0" },
		{ "t % 300 = 100 OR t BETWEEN 21100 AND 23100", "22" },
		{ "t % 300 = 100 OR t BETWEEN 20100 AND 29700 AND t % 300 = 200", "65" },
		{ "t % 300 = 100 AND t > 20000", "67" },
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++) {
		r.failing = cases[i][0];
		sqlite3 *db = derive(r);

		assert_rows(db, "'%d', errors", "impact", cases[i][1]);
		sqlite3_close(db);
	}
}

static void a_service_that_answers_now_and_then_has_not_recovered(void **state GN_UNUSED)
{
	for (int rare = 0; rare < 2; rare++) {
		sqlite3 *db = make_run(rare ? "t > 20000 AND t % 800 = 0" : "t > 20000 AND t % 800 != 0",
				       "(10000, 20000, 'kill')");
		struct gn_evidence e = { 0 };

		assert_int_equal(gn_examine_clients(db, &(struct gn_check){ 0 }, &e, NULL), 0);
		assert_int_equal(gn_decide(&e).outcome, rare ? GN_CHECK_UNJUDGED : GN_CHECK_FAILED);
		sqlite3_close(db);
	}
}

#define PROGRAM(silent) \
	.latency = "1", .more = "UPDATE client SET kind = 'api'; DELETE FROM request WHERE " silent

static void a_silent_program_is_in_an_outage(void **state GN_UNUSED)
{
	assert_outages("", (struct run){ PROGRAM("0") });
	assert_outages("3998+ f", (struct run){ PROGRAM("t_ns >= 56e9") });
	assert_outages("1999 f", (struct run){ PROGRAM("t_ns BETWEEN 5e9 AND 6.9e9") });
	assert_outages("", (struct run){ PROGRAM(
				   "t_ns BETWEEN 5e9 AND 6.9e9; UPDATE client SET interval_ns = NULL") });
	/* The backlog of a server that died does not extend its outage beyond the run. */
	assert_outages("4901+ f", (struct run){ .failing = "t >= 54000",
						.latency = "iif(t < 55000, min(1100, 55000 - t), 1)" });
	/* The requests in flight at an interrupt are no outage. */
	assert_outages(
		"", (struct run){ .latency = "min(400, 60000 - t)",
				  .more = "UPDATE request SET outcome = 'unfinished' WHERE t_ns > 59.6e9" });
}

static void metrics_say_when_they_are_lower_bounds(void **state GN_UNUSED)
{
	sqlite3 *db = make_run("t BETWEEN 1000 AND 2900 OR t >= 59500", "(900, NULL, '')");
	struct gn_measurement v;

	assert_int_equal(gn_metric_measure(db, GN_METRIC_OUTAGE, NULL, &v, NULL), 0);
	assert_true(v.value == 2000 * MS && *v.unknown);
	assert_int_equal(gn_metric_measure(db, GN_METRIC_DOWNTIME, "c", &v, NULL), 0);
	assert_true(v.value == 2500 * MS && *v.unknown);
	assert_int_equal(gn_metric_measure(db, GN_METRIC_ERROR_RATE, NULL, &v, NULL), 0);
	assert_true(v.value == 25.0 / 600 && !*v.unknown);
	assert_int_equal(gn_metric_measure_latency(db, NULL, 250000, &v, NULL), 0);
	assert_true(v.value == 2 * MS && *v.unknown);
	assert_int_equal(gn_metric_measure(db, GN_METRIC_P99, "other", &v, NULL), 0);
	assert_true(isnan(v.value));
	assert_int_equal(gn_metric_measure(db, GN_METRIC_LOST_WRITES, NULL, &v, NULL), 0);
	assert_true(isnan(v.value));
	sqlite3_close(db);

	db = make_run("1", "(900, NULL, '')");
	assert_rows(db, OUTAGE, "outage", "0-60000 r0 e600 f");
	assert_int_equal(gn_metric_measure_latency(db, NULL, GN_P50, &v, NULL), 0);
	assert_true(*v.unknown);
	sqlite3_close(db);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(length_is_right_within_one_interval),
		cmocka_unit_test(outages_belong_to_the_latest_change),
		cmocka_unit_test(a_fault_during_an_outage_has_no_known_outage),
		cmocka_unit_test(an_ambiguous_outage_counts_once),
		cmocka_unit_test(a_new_fault_wins_over_one_that_ends),
		cmocka_unit_test(the_oldest_of_simultaneous_replies_ends_an_outage),
		cmocka_unit_test(ongoing_survives_a_later_outage),
		cmocka_unit_test(the_fault_that_blocks_the_requests_is_the_cause),
		cmocka_unit_test(other_faults_are_candidates_unless_uninvolved),
		cmocka_unit_test(only_records_excuse_a_pause),
		cmocka_unit_test(no_tolerance_lowers_the_worst_outage),
		cmocka_unit_test(the_worst_downtime_includes_what_faults_may_have_caused),
		cmocka_unit_test(repeated_freezes_are_no_jitter),
		cmocka_unit_test(timeouts_leave_the_latency_open),
		cmocka_unit_test(steady_errors_are_not_charged_to_a_fault),
		cmocka_unit_test(a_service_that_answers_now_and_then_has_not_recovered),
		cmocka_unit_test(a_silent_program_is_in_an_outage),
		cmocka_unit_test(metrics_say_when_they_are_lower_bounds),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
