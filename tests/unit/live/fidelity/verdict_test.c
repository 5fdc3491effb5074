/* SPDX-License-Identifier: MIT */
/* Tests of the fidelity verdict and its reasons. */
#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

/* The command layer is not linked, because it contains main(). */
#include "live/fidelity/verdict.c"

/* Return the measures of an idle machine. */
static struct gn_measures idle(void)
{
	struct gn_measures f;

	gn_measures_init(&f, 200 * GN_MSEC);
	f.of[GN_MEASURE_CPU_SATURATED].value = 0;
	f.of[GN_MEASURE_CPU_WAIT].value = 0.02;
	f.of[GN_MEASURE_CPU_STEAL].value = 0.001;
	f.of[GN_MEASURE_SOFTNET_DROPS].value = 0;
	f.of[GN_MEASURE_RECORDS_LOST].value = 0;
	f.of[GN_MEASURE_SOCKET_DROPS].value = 0;
	f.of[GN_MEASURE_SEND_ERRORS].value = 0;
	f.of[GN_MEASURE_TIMER_LATENESS_P99].value = 0.6 * GN_MSEC;
	f.of[GN_MEASURE_TIMER_LATENESS_NODE].value = 0.3 * GN_MSEC;
	f.of[GN_MEASURE_TIMER_LATENESS_MAX].value = 4.0 * GN_MSEC;
	return f;
}

static void good_measures_are_valid(void **state GN_UNUSED)
{
	const struct gn_measures f = idle();
	struct gn_fidelity_verdict j;

	gn_fidelity_judge(&f, &j);
	assert_int_equal(j.grade, GN_VALID);
	assert_string_equal(j.reason, "");
	for (int i = 0; i < GN_N_MEASURES; i++) {
		assert_non_null(j.of[i].what);
		assert_int_equal(j.of[i].grade, GN_VALID);
	}
}

static void unknown_measures_are_valid(void **state GN_UNUSED)
{
	struct gn_measures f;
	struct gn_fidelity_verdict j;

	gn_measures_init(&f, 200 * GN_MSEC);
	gn_fidelity_judge(&f, &j);
	assert_int_equal(j.grade, GN_VALID);
	for (int i = 0; i < GN_N_MEASURES; i++)
		assert_true(isnan(j.of[i].value));
}

static void each_measure_has_its_verdict(void **state GN_UNUSED)
{
	static const struct {
		enum gn_measure_id measure;
		double value;
		enum gn_grade grade;
		const char *reason;
	} cases[] = {
		{ GN_MEASURE_CPU_SATURATED, 0.1, GN_VALID, "" },
		{ GN_MEASURE_CPU_SATURATED, 0.97, GN_SUSPECT,
		  "the machine had no idle CPU for 97 % of the run, above the limit of 10 %" },
		{ GN_MEASURE_CPU_WAIT, 0.423, GN_SUSPECT,
		  "the run's processes waited for a CPU for 42.3 % of the time, above the limit of 10 %" },
		{ GN_MEASURE_SOFTNET_DROPS, 2, GN_SUSPECT,
		  "2 packets were dropped because a CPU's input queue was full" },
		{ GN_MEASURE_RECORDS_LOST, 3, GN_INVALID, "3 log records of the nodes were lost or invalid" },
		{ GN_MEASURE_TIMER_LATENESS_P99, 10.0 * GN_MSEC, GN_VALID, "" },
		{ GN_MEASURE_TIMER_LATENESS_P99, 11.0 * GN_MSEC, GN_SUSPECT,
		  "the machine was too slow: timers were late by 11.0 ms (99th "
		  "percentile), above the limit of 10.0 ms" },
		{ GN_MEASURE_TIMER_LATENESS_P99, 101.0 * GN_MSEC, GN_INVALID,
		  "the machine was too slow: timers were late by 101.0 ms (99th "
		  "percentile), above the limit of 100.0 ms" },
		{ GN_MEASURE_TIMER_LATENESS_MAX, 5.0 * GN_SEC, GN_VALID, "" },
		{ GN_MEASURE_STALLED, 90.0 * GN_MSEC, GN_VALID, "" },
		{ GN_MEASURE_STALLED, 5.0 * GN_SEC, GN_INVALID,
		  "a node stalled for 5.000 s without a scheduled pause, above the limit of 400.0 ms" },
		{ GN_MEASURE_NODES_LOST, 1, GN_INVALID, "node processes that died or stopped responding: 1" },
		{ GN_MEASURE_CPU_LIMIT, 0.9, GN_VALID, "" },
		{ GN_MEASURE_DELAY_ERROR_MEDIAN, 5.0 * GN_MSEC, GN_SUSPECT,
		  "the median datagram delay differed from the configured "
		  "delay by 5.0 ms, above the limit of 1.0 ms" },
		{ GN_MEASURE_DELAY_ERROR_MEDIAN, 619.0 * GN_MSEC, GN_INVALID,
		  "the median datagram delay differed from the configured delay "
		  "by 619.0 ms, above the limit of 10.0 ms" },
		{ GN_MEASURE_DELAY_EARLY, 0.5, GN_INVALID,
		  "50 % of the datagrams arrived before the minimum delay of "
		  "their links, above the limit of 10 %" },
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++) {
		struct gn_measures f = idle();
		struct gn_fidelity_verdict j;

		f.of[cases[i].measure].value = cases[i].value;
		gn_fidelity_judge(&f, &j);
		assert_int_equal(j.grade, cases[i].grade);
		assert_int_equal(j.of[cases[i].measure].grade, cases[i].grade);
		assert_string_equal(j.reason, cases[i].reason);
	}
}

/* The worst grade wins. Causes are listed before effects, with the name of the node. */
static void all_reasons_are_given(void **state GN_UNUSED)
{
	struct gn_measures f = idle();
	struct gn_fidelity_verdict j;

	f.of[GN_MEASURE_SOCKET_DROPS].value = 7;
	f.of[GN_MEASURE_TIMER_LATENESS_NODE] = (struct gn_measure){ .value = 20.0 * GN_MSEC, .detail = "n3" };
	f.of[GN_MEASURE_CPU_SATURATED] = (struct gn_measure){ .value = 1, .detail = "others had them" };
	gn_fidelity_judge(&f, &j);
	assert_int_equal(j.grade, GN_INVALID);
	assert_string_equal(
		j.reason,
		"the machine had no idle CPU for 100 % of the run (others had them), above the limit of "
		"10 %; 7 datagrams were dropped by a node's socket rather than by the network; one "
		"node's timers were late by 20.0 ms (median) (n3), above the limit of 10.0 ms");
}

static void chance_is_allowed_for(void **state GN_UNUSED)
{
	struct gn_measures f = idle();
	struct gn_fidelity_verdict j;

	f.of[GN_MEASURE_CPU_STEAL] = (struct gn_measure){ .value = 0.07, .allowance = 0.03 };
	gn_fidelity_judge(&f, &j);
	assert_int_equal(j.grade, GN_VALID);
	f.of[GN_MEASURE_CPU_STEAL].value = 0.09;
	gn_fidelity_judge(&f, &j);
	assert_int_equal(j.grade, GN_SUSPECT);
}

static void longest_reason_fits(void **state GN_UNUSED)
{
	struct gn_measures f;
	struct gn_fidelity_verdict j;
	char name[64];

	memset(name, 'n', sizeof(name) - 1);
	name[sizeof(name) - 1] = '\0';
	gn_measures_init(&f, 1);
	for (int i = 0; i < GN_N_MEASURES; i++)
		f.of[i] = (struct gn_measure){ .value = 1e18, .detail = name };
	gn_fidelity_judge(&f, &j);
	assert_int_equal(j.grade, GN_INVALID);
	assert_in_range(strlen(j.reason), 500, sizeof(j.reason) - 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(good_measures_are_valid),	cmocka_unit_test(unknown_measures_are_valid),
		cmocka_unit_test(each_measure_has_its_verdict), cmocka_unit_test(all_reasons_are_given),
		cmocka_unit_test(chance_is_allowed_for),	cmocka_unit_test(longest_reason_fits),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
