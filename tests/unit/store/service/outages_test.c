/* SPDX-License-Identifier: MIT */
/* The outages of a client of a modeled server, whose true outages are known, and their attribution. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "store/schema.h"
#include "store/service/derive.h"
#include "store/service/metrics.h"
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
		return (struct gn_past_request){ sent, sent + m->latency, GN_PAST_OK };
	if (m->behavior == REFUSES)
		return (struct gn_past_request){ sent, sent + m->latency, GN_PAST_FAILED };
	if (m->behavior == STALLS && released - sent < m->timeout)
		return (struct gn_past_request){ sent, released, GN_PAST_OK };
	return (struct gn_past_request){ sent, sent + m->timeout, GN_PAST_FAILED };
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
		struct gn_client_outages found = { 0 };

		m.latency = between(&r, MS / 10, 200 * MS);
		m.timeout = between(&r, 300 * MS, 3000 * MS);
		m.from = i % 10 ? between(&r, 1000 * MS, 2000 * MS) : m.latency / 2;
		/* Errors reveal any outage that a request meets; a stall must exceed the default threshold.
		 */
		const int64_t shortest =
			m.interval + (m.behavior == STALLS ? GN_MAX(m.interval, m.latency) + 25 * MS : 0);

		m.until = m.from + shortest + (i % 10 ? 0 : 4 * m.latency) +
			  between(&r, 0, i % 2 ? 100 * MS : 10000 * MS);
		for (; (int64_t)c.n * m.interval < m.until + 15000 * MS; c.n++)
			requests[c.n] = request_at(&m, (int64_t)c.n * m.interval);
		assert_int_equal(gn_client_outages_find(&c, &found), 0);
		assert_int_equal(found.n, 1);
		assert_true(found.all[0].recovered);
		assert_in_range(llabs(found.all[0].end - found.all[0].begin - (m.until - m.from)), 0,
				m.interval);
		assert_in_range(found.all[0].begin - m.latency / 2 - m.from + 1, 0, m.interval + 2);
		free(found.all);
	}
}

/* Count the outages of a client whose latency rises from 40 to 240 ms at 1 s and falls again at @until. */
static size_t outages_of_rise(int64_t until, bool stalls)
{
	struct gn_past_request requests[100];
	const struct gn_past_client c = { .interval = 50 * MS,
					  .requests = requests,
					  .n = GN_ARRAY_LEN(requests) };
	struct gn_client_outages found = { 0 };

	for (size_t i = 0; i < c.n; i++) {
		const int64_t sent = (int64_t)i * c.interval;
		const int64_t extra = stalls ? 200 * MS - sent % (200 * MS) : 200 * MS;

		requests[i] = (struct gn_past_request){
			sent, sent + 40 * MS + (sent >= 1000 * MS && sent < until ? extra : 0), GN_PAST_OK
		};
	}
	assert_int_equal(gn_client_outages_find(&c, &found), 0);
	free(found.all);
	return found.n;
}

static void a_lasting_rise_of_the_latency_is_no_outage(void **state GN_UNUSED)
{
	assert_int_equal(outages_of_rise(3000 * MS, false), 0);
	assert_int_equal(outages_of_rise(1200 * MS, true), 1);
	assert_int_equal(outages_of_rise(3000 * MS, true), 10); /* one stall after another */
}

/* ---- from rows to rows ---- */

/* Create a run of 60 s in which a client sends every 100 ms, with a latency of 1 ms plus 1 ms for every 10 s.
 * @failing is a condition on the time in ms, and @faults has the rows of the table `fault` in ms. */
static sqlite3 *make_run(const char *failing, const char *faults)
{
	sqlite3 *db;
	GN_CLEANUP(gn_free_p)
	char *sql = gn_format(
		"INSERT INTO client(id, name, interval_ns) VALUES(1, 'c', 1e8);"
		"WITH RECURSIVE times(t) AS (VALUES(0) UNION ALL SELECT t + 100 FROM times WHERE t < 59900)"
		" INSERT INTO request(client, t_ns, latency_ns, outcome) SELECT 1, t * 1e6, (1 + t / 10000) * 1e6,"
		" CASE WHEN %s THEN 'refused' ELSE 'ok' END FROM times ORDER BY t %% 7;"
		"INSERT INTO fault(t_ns, until_ns) SELECT column1 * 1e6, column2 * 1e6 FROM (VALUES %s)",
		failing, faults);

	assert_int_equal(sqlite3_open(":memory:", &db), 0);
	assert_int_equal(gn_schema_create(db), 0);
	assert_int_equal(sqlite3_exec(db, sql, NULL, NULL, NULL), 0);
	assert_int_equal(gn_run_derive_missing(db, NULL), 0);
	return db;
}

static void assert_rows(sqlite3 *db, const char *columns, const char *table, const char *wanted)
{
	GN_CLEANUP(gn_free_p)
	char *sql = gn_format("SELECT group_concat(printf(%s), '; ') FROM %s", columns, table);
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
		"(10000, 20000), (30000, 35000)");

	assert_rows(db, OUTAGE, "outage",
		    "1-301 r1 e3 f; 10102-11102 r1 e10 f1; 21003-21103 r1 e1 f1; 31004-31104 r1 e1 f2; "
		    "46005-46105 r1 e1 f; 59006-60006 r0 e10 f");
	assert_rows(db, IMPACT, "impact", "1100 e11 1>3; 100 e1 3>6");
	assert_rows(db, "'%d %d', requests, errors", "client_total", "600 26");
	sqlite3_close(db);
}

static void a_fault_during_an_outage_has_no_known_outage(void **state GN_UNUSED)
{
	sqlite3 *db = make_run("t BETWEEN 10000 AND 14900", "(9990, NULL), (12000, 13000), (40000, 40000)");

	assert_rows(db, IMPACT, "impact", "5001 e50 1>0;  e0 0>4; 0 e0 4>6");
	sqlite3_close(db);
}

static void simultaneous_faults_share_their_effect(void **state GN_UNUSED)
{
	sqlite3 *db = make_run("t BETWEEN 10000 AND 11900", "(9990, 12000), (9991, 10100)");

	assert_rows(db, IMPACT, "impact", "2001 e20 1>6; 2001 e20 1>6");
	sqlite3_close(db);
}

static void a_new_fault_wins_over_one_that_ends(void **state GN_UNUSED)
{
	sqlite3 *db = make_run("t = 20100", "(10000, 20001), (20000, NULL)");

	assert_rows(db, "'%d', fault", "outage", "2");
	sqlite3_close(db);
}

static void metrics_say_when_they_are_lower_bounds(void **state GN_UNUSED)
{
	sqlite3 *db = make_run("t BETWEEN 1000 AND 2900 OR t >= 59500", "(900, NULL)");
	struct gn_service_value v;

	assert_int_equal(gn_service_measure(db, GN_SERVICE_OUTAGE, NULL, &v, NULL), 0);
	assert_true(v.value == 2000 * MS && *v.unknown);
	assert_int_equal(gn_service_measure(db, GN_SERVICE_DOWNTIME, "c", &v, NULL), 0);
	assert_true(v.value == 2500 * MS && *v.unknown);
	assert_int_equal(gn_service_measure(db, GN_SERVICE_ERROR_RATE, NULL, &v, NULL), 0);
	assert_true(v.value == 25.0 / 600 && !*v.unknown);
	assert_int_equal(gn_service_latency(db, NULL, 250000, &v, NULL), 0);
	assert_true(v.value == 2 * MS && *v.unknown);
	assert_int_equal(gn_service_measure(db, GN_SERVICE_P99, "other", &v, NULL), 0);
	assert_true(isnan(v.value));
	assert_int_equal(gn_service_measure(db, GN_SERVICE_LOST_WRITES, NULL, &v, NULL), 0);
	assert_true(isnan(v.value));
	sqlite3_close(db);

	db = make_run("1", "(900, NULL)");
	assert_rows(db, OUTAGE, "outage", "0-60000 r0 e600 f");
	assert_int_equal(gn_service_latency(db, NULL, GN_P50, &v, NULL), 0);
	assert_true(*v.unknown);
	sqlite3_close(db);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(length_is_right_within_one_interval),
		cmocka_unit_test(a_lasting_rise_of_the_latency_is_no_outage),
		cmocka_unit_test(outages_belong_to_the_latest_change),
		cmocka_unit_test(a_fault_during_an_outage_has_no_known_outage),
		cmocka_unit_test(simultaneous_faults_share_their_effect),
		cmocka_unit_test(a_new_fault_wins_over_one_that_ends),
		cmocka_unit_test(metrics_say_when_they_are_lower_bounds),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
