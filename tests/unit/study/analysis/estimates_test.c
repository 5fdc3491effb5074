/* SPDX-License-Identifier: MIT */
/* Tests of estimates and pairwise differences in studies whose points differ in settings other than N. */
#include "made_up.h"

/* Add a point in a new series, with 10 runs whose T50 is around @t50 rounds of 200 ms. */
static void add_setting(int id, const char *label, double t50)
{
	add_series(id, label);
	add_point(id, id, 100);
	for (int i = 0; i < 10; i++)
		add_run(10 * id + i, id, t50 + 0.1 * (i - 4.5));
}

static void set(int point, int axis, const char *value)
{
	insert("INSERT INTO setting VALUES(%d, %d, '%s')", point, axis, value);
}

/* With fanouts 1, 2 and 3, T50 falls from 8 to 5 and then stays there. */
static void add_fan_outs(void)
{
	execute("INSERT INTO axis VALUES(1, 'gossip.fanout')");
	add_setting(1, "fanout 1", 8);
	add_setting(2, "fanout 2", 5);
	add_setting(3, "fanout 3", 5.05);
	set(1, 1, "1");
	set(2, 1, "2");
	set(3, 1, "3");
}

static void points_have_estimates(void **state)
{
	(void)state;
	add_fan_outs();
	analyze();
	/* A deviation of 0.30277 rounds; Student's t is 2.2622. */
	gives("SELECT point, runs, censored, round(mean / 2e8, 6), round((high - low) / 4e8, 4) FROM estimate"
	      " WHERE quantity = 'T50'",
	      "1|10|0|8.0|0.2166\n2|10|0|5.0|0.2166\n3|10|0|5.05|0.2166\n");
	gives("SELECT point, other, round(difference / 2e8, 6), round((high - low) / 4e8, 4), verdict FROM difference"
	      " WHERE quantity = 'T50'",
	      "1|2|-3.0|0.2845|differ\n1|3|-2.95|0.2845|differ\n2|3|0.05|0.2845|no difference shown\n");
	GN_CLEANUP(gn_free_p) char *report = file("report.md");

	has(report, "| fanout 1 | 10 | 1.600 (1.557 to 1.643) | ");
	has(report, "| fanout 2 instead of fanout 1 | **0.600 less** (0.543 to 0.657) | ");
	has(report, "| fanout 3 instead of fanout 2 | no difference shown (-0.047 to 0.067) | ");
	has(report, "![gossip.fanout](figures/estimates-1.svg)");
	assert_null(strstr(report, "log N"));
}

/* Censored runs have no mean, but rank after all others. */
static void censored_runs_are_named(void **state)
{
	(void)state;
	add_fan_outs();
	execute("UPDATE result SET t_ns = NULL, rounds = NULL WHERE quantile = 100 AND (run / 10 = 2 OR run > 36)");
	analyze();
	gives("SELECT point, runs, censored, mean IS NULL, low IS NULL FROM estimate WHERE quantity = 'T100'",
	      "1|10|0|0|0\n2|10|10|1|1\n3|10|3|0|1\n");
	gives("SELECT point, other, difference IS NULL, verdict FROM difference WHERE quantity = 'T100'",
	      "1|2|1|differ\n1|3|1|may differ\n2|3|1|differ\n");
	GN_CLEANUP(gn_free_p) char *report = file("report.md");

	has(report, " | never in 10 |\n");
	has(report, " without 3 |\n");
}

/* With two keys, only points that differ in one key are compared. */
static void one_thing_at_a_time(void **state)
{
	static const char *const loss[] = { "0%", "10%", "20%" };
	char label[64];

	(void)state;
	execute("INSERT INTO axis VALUES(1, 'gossip.fanout'), (2, 'network.loss')");
	for (int i = 0; i < 6; i++) {
		snprintf(label, sizeof(label), "fanout %d, loss %s", 1 + i / 3, loss[i % 3]);
		add_setting(1 + i, label, 5 + i);
		set(1 + i, 1, i / 3 ? "2" : "1");
		set(1 + i, 2, loss[i % 3]);
	}
	analyze();
	gives("SELECT group_concat(point || other, ' ') FROM difference WHERE quantity = 'T50'",
	      "12 13 14 23 25 36 45 46 56\n");
	GN_CLEANUP(gn_free_p) char *figure = file("figures/estimates-2.svg");

	has(figure, "network.loss (%)");
	has(figure, ">fanout 2<");
}

/* Settings that change together count as one factor. */
static void series_are_compared(void **state)
{
	(void)state;
	execute("INSERT INTO axis VALUES(1, 'gossip.protocol'), (2, 'gossip.lifeguard'), (3, 'gossip.membership')");
	add_setting(1, "SWIM", 5);
	add_setting(2, "Lifeguard", 6);
	add_setting(3, "memberlist", 7);
	set(1, 1, "swim");
	set(2, 1, "swim");
	set(2, 2, "true");
	set(3, 1, "memberlist");
	set(3, 3, "true");
	analyze();
	gives("SELECT group_concat(point || other, ' ') FROM difference WHERE quantity = 'T50'",
	      "12 13 23\n");
	GN_CLEANUP(gn_free_p) char *figure = file("figures/estimates.svg");

	has(figure, "memberlist");
}

/* 1, 2 and 4 slow members of 8 are one factor, although two keys express it. A line is named after what
 * its points have in common. */
static void keys_that_go_together_are_one_axis(void **state)
{
	static const char *const names[] = { "SWIM", "Lifeguard" };
	char text[32];

	(void)state;
	execute("INSERT INTO axis VALUES(1, 'nodes.slow.count'), (2, 'nodes.n.count'), (3, 'gossip.lifeguard')");
	for (int i = 0; i < 6; i++) {
		snprintf(text, sizeof(text), "%s, %d slow", names[i / 3], 1 << i % 3);
		add_setting(1 + i, text, 5 + i);
		snprintf(text, sizeof(text), "%d", 1 << i % 3);
		set(1 + i, 1, text);
		snprintf(text, sizeof(text), "%d", 8 - (1 << i % 3));
		set(1 + i, 2, text);
		if (i > 2)
			set(1 + i, 3, "true");
	}
	analyze();
	gives("SELECT group_concat(point || other, ' ') FROM difference WHERE quantity = 'T50'",
	      "12 13 14 23 25 36 45 46 56\n");
	GN_CLEANUP(gn_free_p) char *figure = file("figures/estimates-1.svg");

	has(figure, "nodes.slow.count");
	has(figure, ">SWIM<");
	has(figure, ">Lifeguard<");
	GN_CLEANUP(gn_free_p) char *report = file("report.md");

	assert_null(strstr(report, "estimates-2.svg"));
}

/* With enough sizes for a growth law, sizes are not compared with each other, and other settings are
 * compared at each N. */
static void sizes_have_laws(void **state)
{
	(void)state;
	for (int series = 1; series <= 2; series++) {
		add_series(series, series == 1 ? "push" : "pull");
		for (int i = 0; i < 5; i++) {
			add_point(10 * series + i, series, 100 << i);
			for (int k = 0; k < 3; k++)
				add_run(100 * series + 10 * i + k, 10 * series + i, 5 + i + 0.1 * k);
		}
	}
	analyze();
	gives("SELECT group_concat(point || '-' || other, ' ') FROM difference WHERE quantity = 'T50'",
	      "10-20 11-21 12-22 13-23 14-24\n");
	GN_CLEANUP(gn_free_p) char *report = file("report.md");

	has(report, "## Verdicts\n");
	has(report, "| pull instead of push (N = 100) | ");
}

/* A missing value that was expected counts as censored. */
static void expected_metrics_are_censored(void **state)
{
	(void)state;
	add_fan_outs();
	execute("INSERT INTO metric SELECT id, 'departures', point > 1 FROM run;"
		"INSERT INTO metric SELECT id, 'detected_ns', 2e9 + id FROM run WHERE point = 2 AND id > 20;"
		"INSERT INTO metric SELECT id, 'some_other_thing', 5 FROM run");
	analyze();
	gives("SELECT quantity, point, runs, censored FROM estimate WHERE quantity LIKE '%detected%'"
	      " ORDER BY quantity, point",
	      "all_detected_ns|2|10|10\nall_detected_ns|3|10|10\ndetected_ns|2|10|1\ndetected_ns|3|10|10\n");
	GN_CLEANUP(gn_free_p) char *report = file("report.md");

	has(report, "some other thing 5");
	has(report, " | detected (s) | detected by all (s) |");
}

/* An outage that did not end is the worst result, and must not read as the best. */
static void a_service_has_lower_bounds(void **state)
{
	(void)state;
	add_fan_outs();
	execute("INSERT INTO metric SELECT id, key, 1 FROM run, (SELECT 'has_clients' AS key UNION SELECT 'has_verify');"
		"INSERT INTO metric SELECT id, iif(id < 25, '', 'at_least_') || 'outage_ns', iif(id < 25, 1e9, 3e9) FROM run;"
		"INSERT INTO metric SELECT id, iif(id < 28, '', 'at_least_') || 'lost_writes', 0 FROM run");
	analyze();
	gives("SELECT point, censored, mean / 1e9, at_least / 1e9 FROM estimate WHERE quantity = 'outage_ns'",
	      "1|0|1.0|(null)\n2|5|1.0|2.0\n3|10|(null)|3.0\n");
	gives("SELECT quantity, verdict FROM difference WHERE point = 1 AND other = 3"
	      " AND quantity IN ('outage_ns', 'lost_writes') ORDER BY 1",
	      "lost_writes|too few to tell\noutage_ns|differ\n");
	GN_CLEANUP(gn_free_p) char *report = file("report.md");

	has(report, "| fanout 2 | 10 | at least 2 | unknown | unknown in 2, otherwise 0 |");
	has(report, "| fanout 3 | 10 | at least 3 | unknown | unknown |");
	assert_null(strstr(report, "never"));
	assert_null(strstr(report, "at least outage"));
}

static void files_are_for_other_programs(void **state)
{
	(void)state;
	add_fan_outs();
	execute("UPDATE series SET label = 'a \"b\", c' WHERE id = 1; UPDATE result SET t_ns = NULL WHERE run = 10");
	analyze();
	GN_CLEANUP(gn_free_p) char *estimates = file("estimates.csv");
	GN_CLEANUP(gn_free_p) char *differences = file("differences.csv");

	has(estimates, "series,n,gossip.fanout,quantity,unit,runs,censored,zeros,mean,low,high,at_least\n"
		       "\"a \"\"b\"\", c\",100,1,T50,s,10,1,0,1.61,,,\nfanout 2,100,2,T50,s,10,0,0,1,0.95");
	has(differences, "fanout 2,100,fanout 3,100,T50,s,0.01,-0.046");
	has(differences, ",no difference shown\n");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(points_have_estimates, set_up, tear_down),
		cmocka_unit_test_setup_teardown(censored_runs_are_named, set_up, tear_down),
		cmocka_unit_test_setup_teardown(one_thing_at_a_time, set_up, tear_down),
		cmocka_unit_test_setup_teardown(series_are_compared, set_up, tear_down),
		cmocka_unit_test_setup_teardown(keys_that_go_together_are_one_axis, set_up, tear_down),
		cmocka_unit_test_setup_teardown(sizes_have_laws, set_up, tear_down),
		cmocka_unit_test_setup_teardown(expected_metrics_are_censored, set_up, tear_down),
		cmocka_unit_test_setup_teardown(a_service_has_lower_bounds, set_up, tear_down),
		cmocka_unit_test_setup_teardown(files_are_for_other_programs, set_up, tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
