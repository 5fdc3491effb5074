/* SPDX-License-Identifier: MIT */
#include "unit/store/sample.h"

#include "report/report.h"

/* Return the summary of the test database, which the caller frees. */
static char *summary(const struct place *p)
{
	char *text = NULL;
	size_t size;
	FILE *f = open_memstream(&text, &size);
	struct gn_err err = { "" };

	assert_non_null(f);
	if (gn_summary_print(p->db, f, &err))
		fail_msg("%s", err.text);
	fclose(f);
	return text;
}

static void expect(const struct place *p, const char *want)
{
	char *got = summary(p);

	assert_string_equal(got, want);
	free(got);
}

static void stat_of(struct gn_store *s, uint32_t node, const char *key, int64_t value)
{
	gn_store_node_stat(s, node, key, value);
}

static void one_event(void **state)
{
	const struct place *p = *state;
	struct gn_store *s = create(p, 4, false);

	publish(s, 0, 1000, "", 4, 612300000);
	for (uint32_t i = 0; i < 4; i++) {
		stat_of(s, i, "datagrams_sent", 10 + i);
		stat_of(s, i, "bytes_sent", 1000 * (i + 1));
		stat_of(s, i, "timer_lateness_p99_ns", 100000 * (i + 1));
		stat_of(s, i, "log_dropped", 0);
		stat_of(s, i, "malformed", 0);
	}
	gn_store_meta_int(s, "timer_lateness_p99_ns", 250000);
	finish(s);
	expect(p, "event       informed        t50        t90        t99       t100\n"
		  "1                4/4   612.3 ms    1.837 s    1.837 s    1.837 s\n"
		  "sent per node: 11.5 datagrams (at most 13), 2.5 kB (at most 4 kB)\n"
		  "timers late by, p99: 250.0 us (worst node 400.0 us)\n");
}

/* The t100 values of the three events are 30 ms, 10 ms and never, so their median is 30 ms. */
static void several_events(void **state)
{
	const struct place *p = *state;
	struct gn_store *s = create(p, 4, false);

	publish(s, 0, 1000, "", 4, 10000000);
	publish(s, 1, 2000, "alert\n\x1b[2J\xc3\xa9", 4, 3333333);
	publish(s, 2, 3000, "", 3, 20000000);
	finish(s);
	expect(p, "event                informed        t50        t90        t99       t100\n"
		  "1                         4/4    10.0 ms    30.0 ms    30.0 ms    30.0 ms\n"
		  "alert??[2J\xc3\xa9               4/4     3.3 ms    10.0 ms    10.0 ms    10.0 ms\n"
		  "3                         3/4    20.0 ms          -          -          -\n"
		  "median of 3               4/4    10.0 ms    30.0 ms    30.0 ms    30.0 ms\n");
}

/* The median of two events is the mean of their values. */
static void the_median_of_two_is_their_mean(void **state)
{
	const struct place *p = *state;
	struct gn_store *s = create(p, 4, false);

	publish(s, 0, 1000, "", 4, 10000000);
	publish(s, 1, 2000, "", 3, 20000000);
	gn_store_row(s, GN_TABLE_FORGOTTEN, GN_ROW(gn_id(0), gn_integer(GN_SEC), gn_integer(2)));
	finish(s);
	char *text = summary(p);

	assert_non_null(strstr(text, "\n1                         2/4    10.0 ms"));
	assert_non_null(strstr(text, "\nmedian of 2             2.5/4    15.0 ms          -          -"));
	assert_non_null(strstr(
		text, "\ninformed nodes that died later: 2 (counted in t50 to t100, but not in informed)\n"));
	free(text);
}

static void many_events_are_cut(void **state)
{
	const struct place *p = *state;
	struct gn_store *s = create(p, 2, false);

	for (uint32_t e = 0; e < 26; e++)
		publish(s, e, e, "", 2, (int64_t)(e + 1) * 1000000);
	finish(s);
	char *text = summary(p);

	/* The 20 slowest events remain, in that order. */
	assert_true(strstr(text, "\n26  ") && strstr(strstr(text, "\n26  "), "\n7  "));
	assert_null(strstr(text, "\n6  "));
	assert_non_null(strstr(
		text,
		"\nand 6 more\nmedian of 26              2/2     0.0 us    13.5 ms    13.5 ms    13.5 ms\n"));
	free(text);
}

static void losses_are_warnings(void **state)
{
	const struct place *p = *state;
	struct gn_store *s = create(p, 3, false);

	publish(s, 0, 1000, "", 3, 1000);
	stat_of(s, 0, "log_dropped", 5);
	stat_of(s, 1, "log_dropped", 7);
	stat_of(s, 2, "log_dropped", 0);
	stat_of(s, 0, "socket_drops", 1);
	stat_of(s, 0, "send_errors", 2);
	stat_of(s, 0, "malformed", 3);
	gn_store_meta_int(s, "records_refused", 4);
	finish(s);
	char *text = summary(p);

	assert_non_null(strstr(
		text,
		"\nwarning: 12 log records were lost because ring buffers were full; arrivals are missing from "
		"these results (2 of 3 nodes)\n"));
	assert_non_null(strstr(text, "\nwarning: 1 datagrams were dropped at full receive buffers"));
	assert_non_null(strstr(text, "\nwarning: 2 datagrams were refused by the kernel"));
	assert_non_null(strstr(text, "\nwarning: 3 datagrams were malformed"));
	assert_non_null(strstr(text, "\nwarning: 4 log records were invalid"));
	free(text);
}

/* Links that corrupt packets cause socket drops. If the fidelity check expects the drops, there is no
 * warning. */
static void expected_drops_cause_no_warning(void **state)
{
	const struct gn_store_fidelity asked_for = { .what = "socket_drops", .unit = "", .verdict = "valid" };
	const struct place *p = *state;
	struct gn_store *s = create(p, 3, false);

	stat_of(s, 0, "socket_drops", 1);
	gn_store_fidelity(s, &asked_for);
	finish(s);
	expect(p, "no event was published\n");
}

static void verdict_has_its_reason(void **state)
{
	static const struct {
		const char *verdict, *expected;
	} cases[] = {
		{ "valid", "no event was published\n" },
		{ "suspect", "verdict: suspect: 2 datagrams were refused\nno event was published\n" },
		{ "invalid", "verdict: invalid: 2 datagrams were refused\nno event was published\n" },
	};
	const struct place *p = *state;

	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++) {
		struct gn_store *s = create(p, 3, false);

		gn_store_meta(s, "verdict", cases[i].verdict);
		if (i)
			gn_store_meta(s, "verdict_reason", "2 datagrams were refused");
		finish(s);
		expect(p, cases[i].expected);
		unlink(p->db);
	}
}

static void killed_run_has_a_warning(void **state)
{
	const struct place *p = *state;
	struct gn_store *s = create(p, 3, false);

	publish(s, 0, 1000, "", 2, 1000000);
	gn_store_meta(s, "ended_by", "killed");
	assert_int_equal(gn_store_commit(s, NULL), 0);
	expect(p, "event       informed        t50        t90        t99       t100\n"
		  "1                2/3     1.0 ms          -          -          -\n"
		  "warning: the run was killed or is still running; these results are partial\n");
	assert_int_equal(gn_store_close(s, NULL), 0);
}

static void no_events(void **state)
{
	const struct place *p = *state;

	finish(create(p, 3, false));
	expect(p, "no event was published\n");
}

static void change(const struct place *p, const char *sql)
{
	sqlite3 *db;

	assert_int_equal(sqlite3_open(p->db, &db), SQLITE_OK);
	assert_int_equal(sqlite3_exec(db, sql, NULL, NULL, NULL), SQLITE_OK);
	sqlite3_close(db);
}

static void machines_and_tunnels(void **state)
{
	const struct place *p = *state;

	finish(create(p, 3, false));
	change(p, "UPDATE node SET machine = 1 + (id = 3);"
		  "INSERT INTO machine(id, name) VALUES (1, 'm1'), (2, char(27, 233));"
		  "INSERT INTO machine_stat VALUES (1, 'cpu_own', 0.25), (1, 'cpu_others', 0.01),"
		  " (1, 'clock_error', 2e6), (1, 'datagrams_forged', 3), (2, 'datagrams_forged', 4),"
		  " (1, 'datagrams_replayed', 0), (2, 'datagrams_truncated', 1);"
		  "INSERT INTO clock(machine, error_ns) VALUES (2, 1e6), (2, 3e6);"
		  "INSERT INTO tunnel(src, dst, frames, lost, late, lateness_max_ns)"
		  " VALUES (1, 2, 100, 1, 2, 5e6), (2, 1, 50, 0, 1, 1e6)");
	expect(p, "no event was published\n"
		  "machine                  nodes  CPU: run  CPU: others  clock error\n"
		  "m1                           2    25.0 %        1.0 %       2.0 ms\n"
		  "?\xc3\xa9                           1         -            -       3.0 ms\n"
		  "tunnels: 150 frames, 1 lost, 3 late (by at most 5.0 ms); "
		  "rejected datagrams: 7 forged, 1 truncated\n");
}

/* m50 was lost, m60 has the worst clock, and the load grows with the ID. */
static void only_the_worst_machines_are_shown(void **state)
{
	const struct place *p = *state;

	finish(create(p, 3, false));
	change(p, "WITH n(i) AS (SELECT 1 UNION SELECT i + 1 FROM n WHERE i < 100)"
		  " INSERT INTO machine(id, name) SELECT i, 'm' || i FROM n;"
		  "INSERT INTO machine_stat SELECT id, column1, column2 * id FROM machine, (VALUES"
		  " ('cpu_own', 0.005), ('cpu_others', 0), ('cpu_saturated', 0)) WHERE id <> 50;"
		  "INSERT INTO machine_stat SELECT id, 'clock_error', iif(id = 60, 9e6, 1e6) FROM machine;"
		  "INSERT INTO tunnel(src, dst) VALUES (1, 2)");
	GN_CLEANUP(gn_free_p) char *got = summary(p);
	const char *const parts[] = { "\nm50 ", "\nm60 ", "\nm100 ", "92 more", "the frames are unknown" };

	for (size_t i = 0; i < GN_ARRAY_LEN(parts); i++)
		if (!strstr(got, parts[i]))
			fail_msg("no \"%s\" in:\n%s", parts[i], got);
}

static void no_file(void **state)
{
	const struct place *p = *state;
	struct gn_err err = { "" };

	assert_int_equal(gn_summary_print(p->db, stdout, &err), -ENOENT);
	assert_non_null(strstr(err.text, p->db));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(one_event),
		TEST(several_events),
		TEST(the_median_of_two_is_their_mean),
		TEST(many_events_are_cut),
		TEST(losses_are_warnings),
		TEST(expected_drops_cause_no_warning),
		TEST(verdict_has_its_reason),
		TEST(killed_run_has_a_warning),
		TEST(no_events),
		TEST(machines_and_tunnels),
		TEST(only_the_worst_machines_are_shown),
		TEST(no_file),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
