/* SPDX-License-Identifier: MIT */
/* Tests of the analysis tables, report and plots, using a study.db with synthetic runs. */
#include "made_up.h"

#include "util/rand.h"

static struct gn_rand noise;

static int start(void **state)
{
	gn_rand_init(&noise, 1, GN_RAND_SCHEDULE, 0);
	return set_up(state);
}

/* Series of 13 sizes, 100 .. 10^5, with @runs each. */
static void add_growth(int series, int runs, double (*law)(double l), double deviation)
{
	execute("BEGIN");
	for (int i = 0; i < 13; i++) {
		int point = series * 100 + i;
		double n = floor(100 * pow(10, i / 4.0) + 0.5);

		add_point(point, series, (int)n);
		for (int k = 0; k < runs; k++) {
			double uniform = (double)gn_rand_below(&noise, 1 << 20) / (1 << 20) - 0.5;

			add_run(point * 100 + k, point, law(log(n)) + deviation * sqrt(12) * uniform);
		}
	}
	execute("COMMIT");
}

static double one(double l)
{
	return l;
}

static double log_log(double l)
{
	return 3 * log(l);
}

/* Add four sizes without runs, so that the report has a section on growth. */
static void add_sizes(int series)
{
	for (int i = 0; i < 4; i++)
		add_point(9000 + i, series, 10 + i);
}

/* ---- tests ---- */

static void laws_are_found(void **state)
{
	(void)state;
	add_series(1, "straight");
	add_series(2, "bent");
	add_growth(1, 30, one, 0.1);
	add_growth(2, 30, log_log, 0.1);
	analyze();
	gives("SELECT series, quantile, verdict FROM verdict",
	      "1|50|log N\n1|90|log N\n1|99|log N\n1|100|log N\n"
	      "2|50|log log N\n2|90|log log N\n2|99|log log N\n2|100|log log N\n");
	gives("SELECT sum(abs(lambda - 2 + series) < 0.2), sum(low < lambda), sum(lambda < high), count(*) FROM boxcox",
	      "8|8|8|8\n");
	gives("SELECT a BETWEEN -0.3 AND 0.3, b BETWEEN 0.95 AND 1.05, dof, delta_aic, round(aic - chi2, 6) FROM fit"
	      " WHERE series = 1 AND quantile = 50 AND law = 'log N'",
	      "1|1|11|0.0|4.0\n");
	gives("SELECT law FROM fit WHERE series = 2 AND quantile = 100 AND delta_aic = 0", "log log N\n");
	gives("SELECT count(*), min(n_low), max(n_high) FROM window WHERE series = 1 AND quantile = 90",
	      "7|100|100000\n");
	gives("SELECT n FROM growth WHERE series = 1 AND quantile = 99 AND NOT fitted",
	      "100\n178\n316\n562\n");
	gives("SELECT sum(per_decade BETWEEN 2.1 AND 2.5) FROM window WHERE series = 1 AND quantile = 90",
	      "7\n");
	gives("SELECT count(*), sum(fitted), sum(runs), sum(abs(t_ns / rounds - 2e8) < 1) FROM growth",
	      "104|96|3120|104\n");
}

static void means_are_over_runs(void **state)
{
	(void)state;
	add_series(1, "a");
	add_point(1, 1, 10);
	add_run(1, 1, 4);
	add_run(2, 1, 7);
	add_run(3, 1, 7);
	/* The first run gets a second event; their mean, 5, is one value. */
	execute("INSERT INTO result VALUES(1, 1, 50, 1.2e9, 6)");
	analyze();
	gives("SELECT n, runs, censored, round(rounds, 6), round(rounds_se, 6), fitted FROM growth WHERE quantile = 50",
	      "10|3|0|6.333333|0.666667|0\n");
	gives("SELECT verdict, sentence FROM verdict WHERE quantile = 50",
	      "undecided|too few usable cluster sizes\n");
	gives("SELECT count(*) FROM fit", "0\n");
}

/* Censored runs are counted, and their size is fitted only for the quantiles that all runs reached. */
static void censored_runs_are_not_dropped(void **state)
{
	(void)state;
	add_series(1, "straight");
	add_growth(1, 30, one, 0.2);
	execute("UPDATE result SET t_ns = NULL, rounds = NULL WHERE run = 11205 AND quantile >= 99");
	/* A run is censored if one of its two events is. */
	execute("INSERT INTO result VALUES(11105, 1, 100, NULL, NULL)");
	analyze();
	gives("SELECT n, quantile, runs, censored FROM growth WHERE why = 'censored' ORDER BY n, quantile",
	      "56234|100|30|1\n100000|99|30|1\n100000|100|30|1\n");
	gives("SELECT quantile, dof FROM fit WHERE law = 'log N'", "50|11\n90|11\n99|6\n100|9\n");
	gives("SELECT count(*) FROM growth WHERE n = 100000 AND rounds IS NULL", "0\n");
	execute("UPDATE result SET t_ns = NULL, rounds = NULL WHERE run / 100 = 112 AND quantile >= 99");
	analyze();
	gives("SELECT runs, censored, rounds IS NULL FROM growth WHERE n = 100000 AND quantile = 99",
	      "30|30|1\n");
	GN_CLEANUP(gn_free_p) char *report = file("report.md");

	has(report, "T99: 30 censored, T100: 30 censored |\n");
}

/* A size needs 30 runs. With fewer than five such sizes, all sizes are fitted but there is no verdict. */
static void few_runs_give_no_verdict(void **state)
{
	(void)state;
	add_series(1, "some");
	add_series(2, "few");
	add_growth(1, 30, one, 0.2);
	add_growth(2, 10, one, 0.2);
	execute("DELETE FROM result WHERE run IN (11200, 11201)");
	analyze();
	gives("SELECT n, why FROM growth WHERE series = 1 AND quantile = 50 AND NOT fitted",
	      "100000|few runs\n");
	gives("SELECT verdict FROM verdict WHERE series = 1 AND quantile = 50", "log N\n");
	gives("SELECT sum(fitted) FROM growth WHERE series = 2 AND quantile = 50", "13\n");
	gives("SELECT verdict, sentence FROM verdict WHERE series = 2 AND quantile = 50",
	      "undecided|too few runs of each size\n");
	gives("SELECT count(*) FROM fit WHERE series = 2 AND quantile = 50", "4\n");
}

static char *all_tables(void)
{
	return rows(
		"SELECT * FROM (SELECT 1, series, quantile, n, rounds, rounds_se, '' FROM growth UNION ALL"
		" SELECT 2, series, quantile, law, a, b, chi2 FROM fit UNION ALL"
		" SELECT 3, series, quantile, lambda, low, high, scatter FROM boxcox UNION ALL"
		" SELECT 4, series, quantile, n_low, lambda, low, high FROM window UNION ALL"
		" SELECT 5, series, quantile, verdict, sentence, '', '' FROM verdict) ORDER BY 1, 2, 3, 4");
}

static void the_same_runs_give_the_same(void **state)
{
	static const char *const names[] = { "report.md", "figures/growth.svg", "figures/series-1.svg" };
	char *before[GN_ARRAY_LEN(names)];

	(void)state;
	add_series(1, "straight");
	add_growth(1, 30, one, 0.5);
	analyze();
	GN_CLEANUP(gn_free_p) char *tables = all_tables();

	for (size_t i = 0; i < GN_ARRAY_LEN(names); i++)
		before[i] = file(names[i]);
	analyze();
	GN_CLEANUP(gn_free_p) char *again = all_tables();

	assert_string_equal(tables, again);
	for (size_t i = 0; i < GN_ARRAY_LEN(names); i++) {
		GN_CLEANUP(gn_free_p) char *after = file(names[i]);

		assert_string_equal(before[i], after);
		free(before[i]);
	}
}

static void the_report_has_all_sections(void **state)
{
	(void)state;
	add_series(1, "straight");
	add_growth(1, 30, one, 0.2);
	analyze();
	GN_CLEANUP(gn_free_p) char *report = file("report.md");
	GN_CLEANUP(gn_free_p) char *figure = file("figures/series-1.svg");

	has(report, "# made up\n");
	assert_null(strstr(report, "Live and simulated"));
	has(report, "390 runs of 13 points; a round is 200 ms.");
	has(report, "| straight | log N (0.");
	has(report, "  - T100: log N fits, sqrt(log N) and log log N do not; a tenfold N adds 2.");
	has(report, "| straight | 100000 | 10.5 | - | - | 6 | 11.");
	has(report, "![times, coverage and lambda](figures/series-1.svg)");
	has(report, "\n| 100 to 3162 | ");
	has(figure, "N, on a scale of log log N");
	has(figure, "informed nodes (%)");
}

/* The cost table covers only the largest size: mean traffic, maximum traffic per round, times of the
 * uncensored runs, and the number of censored runs. */
static void the_cost_is_of_the_largest_size(void **state)
{
	static const int fan_out[] = { 2, 9, 4 };

	(void)state;
	add_series(1, "dear");
	add_sizes(1);
	for (int size = 0; size < 2; size++) {
		add_point(1 + size, 1, 100 << size);
		for (int k = 0; k < 3; k++) {
			const int run = 10 * size + k;

			add_run(run, 1 + size, size && k == 2 ? -7 : 4 + k);
			insert("INSERT INTO metric VALUES(%d, 'bytes_per_node', %d), (%d, 'largest_fan_out', %d)",
			       run, 300 + 30 * k, run, fan_out[k] + 50 * !size);
		}
	}
	analyze();
	GN_CLEANUP(gn_free_p) char *report = file("report.md");

	has(report, "| dear | 200 | 10.3 | 330.0 | 9 | 6 | 5.33 | 7.33 | 7.50 | 1.5 | 1 |\n");
}

/* With 10 members, live runs equal the simulated ones except that one is censored; with 20, they are a
 * round slower. All live runs last twice as long and send twice as much. */
static void live_is_held_against_simulated(void **state)
{
	(void)state;
	execute("INSERT INTO series VALUES(1, 'sim', 'a'), (2, 'live', 'a'), (3, 'live', 'alone')");
	for (int series = 1; series <= 2; series++)
		for (int size = 0; size < 2; size++) {
			const int point = 2 * series + size;

			add_point(point, series, 10 << size);
			for (int k = 0; k < 30; k++) {
				const double t50 = 4 + 0.01 * k + (series == 2 && size);

				add_run(100 * point + k, point,
					series == 2 && point == 4 && k == 29 ? -t50 : t50);
				insert("INSERT INTO metric VALUES(%d, 'ended_ns', %d * 1e9)", 100 * point + k,
				       2 * series);
			}
		}
	add_point(9, 3, 10);
	add_run(900, 9, 4);
	execute("UPDATE metric SET value = 2 * value WHERE key = 'datagrams_per_node' AND run >= 400");
	analyze();
	gives("SELECT live, simulated, n, quantity, runs_live, runs_simulated, round(mean_live, 3), round(mean_simulated, 3),"
	      " round(d, 3), p > 0.9, verdict FROM agreement",
	      "2|1|10|T100|30|30|(null)|7.145|0.033|1|agree\n"
	      "2|1|10|T50|30|30|4.145|4.145|0.0|1|agree\n"
	      "2|1|10|T90|30|30|5.145|5.145|0.0|1|agree\n"
	      "2|1|10|T99|30|30|6.145|6.145|0.0|1|agree\n"
	      "2|1|10|datagrams|30|30|1.05|1.05|0.0|1|agree\n"
	      "2|1|20|T100|30|30|8.145|7.145|1.0|0|differ\n"
	      "2|1|20|T50|30|30|5.145|4.145|1.0|0|differ\n"
	      "2|1|20|T90|30|30|6.145|5.145|1.0|0|differ\n"
	      "2|1|20|T99|30|30|7.145|6.145|1.0|0|differ\n"
	      "2|1|20|datagrams|30|30|1.05|1.05|0.0|1|agree\n");
	GN_CLEANUP(gn_free_p) char *report = file("report.md");

	has(report, "## Live and simulated\n");
	has(report,
	    "| a | 10 | 30 | 30 | 4.14 / 4.14 (p 1) | 5.14 / 5.14 (p 1) | 6.14 / 6.14 (p 1) | - / 7.14 (p 1) | 1.05 / "
	    "1.05 (p 1) |\n");
	has(report, "| a | 20 | 30 | 30 | **5.14 / 4.14 (p 1.7e-17)** | ");
	has(report, "Of 10 comparisons 6 show no difference, 4 differ, and 0 have too few runs to tell.\n");
}

/* Detection times are compared too. In two simulated runs, not all members detect the death. */
static void live_detections_are_held_against_simulated(void **state)
{
	(void)state;
	execute("INSERT INTO series VALUES(1, 'sim', 'a'), (2, 'live', 'a')");
	for (int run = 0; run < 40; run++) {
		if (run % 20 == 0)
			add_point(1 + run / 20, 1 + run / 20, 10);
		add_run(run, 1 + run / 20, 4);
	}
	execute("INSERT INTO metric SELECT id, 'departures', 1 FROM run;"
		"INSERT INTO metric SELECT id, 'detected_ns', 2e9 + id FROM run;"
		"INSERT INTO metric SELECT id, 'all_detected_ns', 3e9 FROM run WHERE id > 1");
	analyze();
	gives("SELECT quantity, runs_live, runs_simulated, round(mean_live, 3), round(mean_simulated, 3), verdict"
	      " FROM agreement WHERE quantity LIKE 'detected%'",
	      "detected|20|20|10.0|10.0|differ\ndetected by all|20|20|15.0|(null)|agree\n");
	GN_CLEANUP(gn_free_p) char *report = file("report.md");

	has(report, "| T100 | detected | detected by all |\n");
	has(report, " | **10.00 / 10.00 (p 1.5e-11)** | 15.00 / - (p ");
}

/* Runs with streams have duplicates and bytes instead of datagrams. Only the second size has streams. */
static void live_streams_are_held_against_simulated(void **state)
{
	(void)state;
	execute("INSERT INTO series VALUES(1, 'sim', 'a'), (2, 'live', 'a')");
	for (int point = 0; point < 4; point++) {
		add_point(point, 1 + point % 2, 10 + point / 2);
		add_run(point, point, 4);
	}
	execute("DELETE FROM metric; INSERT INTO metric SELECT id, 'bytes_per_node', 100 * id FROM run;"
		"INSERT INTO metric SELECT id, 'control_per_node', 0 FROM run WHERE id > 1;"
		"INSERT INTO metric SELECT id, 'duplicates', id FROM run WHERE id > 1");
	analyze();
	GN_CLEANUP(gn_free_p) char *report = file("report.md");

	has(report,
	    "| T100 | duplicates | bytes |\n|---|--:|--:|--:|--:|--:|--:|--:|--:|--:|\n| a | 10 | 1 | 1 |");
	has(report, " (p 1) | - / - | - / - |\n| a | 11 | 1 | 1 |");
	has(report, " | 3.00 / 2.00 (p 1) | 300.00 / 200.00 (p 1) |\n\n");
}

/* Two series may have the same label, and two points of a series the same number of members. */
static void series_and_points_may_look_alike(void **state)
{
	(void)state;
	execute("INSERT INTO series VALUES(1, 'sim', 'a'), (2, 'sim', 'a'), (3, 'live', 'a'), (4, 'live', 'a')");
	for (int point = 1; point <= 8; point++) {
		add_point(point, (point + 1) / 2, 30);
		for (int k = 0; k < 2; k++)
			add_run(10 * point + k, point, 1 + k + point % 4);
	}
	analyze();
	gives("SELECT live, simulated, n, runs_live, runs_simulated, round(d, 6), verdict FROM agreement WHERE quantity = 'T50'",
	      "3|1|30|4|4|0.0|too few to tell\n4|2|30|4|4|0.0|too few to tell\n");
}

/* gnuplot receives the mean of the runs' curves, interpolated linearly. */
static void coverage_is_the_mean_over_runs(void **state)
{
	GN_CLEANUP(gn_free_p) char *path = gn_strdup(getenv("PATH"));
	GN_CLEANUP(gn_free_p) char *wrapped = gn_format("%s/bin:%s", test_dir.path, path);
	GN_CLEANUP(gn_free_p) char *wrapper = gn_format("#!/bin/sh\ncat >> %s/script\n", test_dir.path);
	GN_CLEANUP(gn_free_p) char *bin = gn_format("mkdir %s/bin", test_dir.path);
	GN_CLEANUP(gn_free_p) char *executable = gn_format("chmod +x %s/bin/gnuplot", test_dir.path);

	(void)state;
	add_series(1, "a");
	add_sizes(1);
	add_point(1, 1, 100);
	add_run(1, 1, 4);
	add_run(2, 1, 4);
	/* One run has 1, 40, 100 nodes in rounds 0, 1, 2; the other has 1, 61, 80 in rounds 0, 4, 5 and
	 * then ends. */
	execute("DELETE FROM curve; INSERT INTO curve VALUES(1, 0, 1, 0), (1, 0, 40, 200000000), (1, 0, 100, 400000000),"
		" (2, 0, 1, 0), (2, 0, 61, 800000000), (2, 0, 80, 1000000000)");
	assert_int_equal(system(bin), 0);
	dir_write(&test_dir, "bin/gnuplot", wrapper);
	assert_int_equal(system(executable), 0);
	setenv("PATH", wrapped, 1);
	analyze();
	setenv("PATH", path, 1);
	GN_CLEANUP(gn_free_p) char *script = file("script");

	has(script, "$coverage1 << end_of_data\n0 1 2\n");
	has(script, "\n0.5 14.5 2\n");	/* 20.5 and 8.5 */
	has(script, "\n1 28 2\n");	/* 40 and 16 */
	has(script, "\n4 80.5 2\n");	/* 100 and 61 */
	has(script, "\n4.5 85.25 2\n"); /* and 70.5 */
	has(script, "\n5 90 2\n\nNaN");
}

/* User-supplied names are shown literally and are not interpreted by Markdown, gnuplot or a shell. */
static void names_are_text(void **state)
{
	(void)state;
	add_series(1, "a|b `touch owned` <b>''; system \"x\" *");
	add_growth(1, 2, one, 0.2);
	analyze();
	GN_CLEANUP(gn_free_p) char *report = file("report.md");
	GN_CLEANUP(gn_free_p) char *figure = file("figures/growth.svg");

	has(report, "\n| a\\|b \\`touch owned\\` \\<b\\>'; system \"x\" \\* | ");
	has(figure, "a|b `touch owned` &lt;b>'; system");
}

/* A study that cannot be fitted or plotted is not an error. */
static void odd_studies_are_reported(void **state)
{
	(void)state;
	analyze(); /* no series at all */
	add_series(1, "never");
	add_series(2, "alone");
	add_series(3, "flat");
	add_series(4, "no runs");
	for (int i = 0; i < 6; i++) {
		add_point(10 + i, 1, 10 << i);
		add_run(10 + i, 10 + i, -3);
		add_point(30 + i, 3, 100 << i);
		for (int k = 0; k < 30; k++)
			add_run(1000 + 100 * i + k, 30 + i, 5);
	}
	execute("UPDATE result SET t_ns = NULL, rounds = NULL WHERE run < 20");
	add_point(20, 2, 1);
	add_run(20, 20, 0.001);
	add_run(21, 20, 0.001);
	add_point(40, 4, 50);
	analyze();
	gives("SELECT series, verdict, sentence FROM verdict WHERE quantile = 50",
	      "1|undecided|too few usable cluster sizes\n2|undecided|too few usable cluster sizes\n"
	      "3|undecided|the time does not grow significantly with N; a tenfold N adds 0.00 rounds among the "
	      "smallest sizes, 0.00 among the largest\n");
	gives("SELECT round(rounds_se, 6) FROM growth WHERE series = 3 AND quantile = 50 AND n = 100",
	      "0.033333\n");
}

static void a_missing_directory_is_reported(void **state)
{
	struct gn_err err = { "" };

	(void)state;
	add_series(1, "straight");
	assert_int_equal(gn_study_analyze(db, "/nowhere", &err), -ENOENT);
	has(err.text, "cannot write /nowhere/report.md: No such file or directory");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(laws_are_found, start, tear_down),
		cmocka_unit_test_setup_teardown(means_are_over_runs, start, tear_down),
		cmocka_unit_test_setup_teardown(censored_runs_are_not_dropped, start, tear_down),
		cmocka_unit_test_setup_teardown(few_runs_give_no_verdict, start, tear_down),
		cmocka_unit_test_setup_teardown(the_same_runs_give_the_same, start, tear_down),
		cmocka_unit_test_setup_teardown(the_report_has_all_sections, start, tear_down),
		cmocka_unit_test_setup_teardown(the_cost_is_of_the_largest_size, start, tear_down),
		cmocka_unit_test_setup_teardown(live_is_held_against_simulated, start, tear_down),
		cmocka_unit_test_setup_teardown(live_detections_are_held_against_simulated, start, tear_down),
		cmocka_unit_test_setup_teardown(live_streams_are_held_against_simulated, start, tear_down),
		cmocka_unit_test_setup_teardown(series_and_points_may_look_alike, start, tear_down),
		cmocka_unit_test_setup_teardown(coverage_is_the_mean_over_runs, start, tear_down),
		cmocka_unit_test_setup_teardown(names_are_text, start, tear_down),
		cmocka_unit_test_setup_teardown(odd_studies_are_reported, start, tear_down),
		cmocka_unit_test_setup_teardown(a_missing_directory_is_reported, start, tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
