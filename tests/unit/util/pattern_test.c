/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "util/pattern.h"

/* @event: the decimal digits of all reported events, concatenated. */
static void assert_finds(const char *pattern, const char *line, bool found, uint32_t event)
{
	struct gn_pattern *p;
	struct gn_err err;
	const struct gn_pattern_subject s = { .text = line, .n = strlen(line) };
	uint32_t got = 0;

	assert_int_equal(gn_pattern_new(pattern, &p, &err), 0);
	assert_int_equal(gn_pattern_find(p, &s), found);
	for (struct gn_event_name name = { 0 }; gn_event_name_next(gn_pattern_name_prefix(p), &s, &name);)
		if (gn_pattern_reports(p, &s, &name))
			got = 10 * got + name.number;
	assert_int_equal(got, event);
	gn_pattern_free(p);
}

static void an_event_is_known_by_its_name(void **unused)
{
	(void)unused;
	assert_finds("got $EVENT$", "node got event-12", true, 12);
	assert_finds("got $EVENT$", "node got event-12 again", false, 0);
	assert_finds("got $EVENT", "node got event-1234 again", true, 1234);
	assert_finds("^$EVENT: (yes|no)", "event-7: no", true, 7);
	assert_finds("$EVENT .*$EVENT", "event-3 and event-4", true, 34);
	assert_finds("got $EVENT", "got event-1, sent event-2, got event-3", true, 13);
	assert_finds("^got .*$EVENT", "got event-1 event-2", true, 12);
	assert_finds("^got( $EVENT)+$", "got event-1 event-2 event-3", true, 123);
	assert_finds("(*UTF)(?xi) $EVENT # comment", "Event-5", true, 5);
	assert_finds("$EVENT.", "event-12", false, 0);
	assert_finds("^got $EVENT$", "50%\rgot event-2\r", true, 2);
	assert_finds("^got $EVENT\\r$", "got event-2\r", true, 2);
	assert_finds("^ready$", "ready\r", true, 0);
	assert_finds("got $EVENT", "got event-x", false, 0);
	assert_finds("ready|done", "all done", true, 0);
	assert_finds("caf.", "\xff caf\xe9", true, 0);
}

static void an_event_is_known_by_its_number(void **unused)
{
	struct gn_pattern *p;
	struct gn_err err;

	(void)unused;
	assert_finds("id=$NUMBER", "12:30 node7 id=45 size=6", true, 45);
	assert_finds("^$NUMBER$", "7", true, 7);
	assert_finds("got( $NUMBER)+", "1 got 2 3", true, 23);
	assert_finds("1$NUMBER", "12", false, 0);
	assert_finds("$NUMBER", "0 and 99999999999991", false, 0);
	assert_finds("got $NUMBER", "got event-1", false, 0);
	assert_int_equal(gn_pattern_new("$EVENT $NUMBER", &p, &err), -EINVAL);
}

static void syntax_errors_are_reported(void **unused)
{
	struct gn_pattern *p;
	struct gn_err err;

	(void)unused;
	assert_int_equal(gn_pattern_new("got (", &p, &err), -EINVAL);
	assert_string_equal(err.text, "missing closing parenthesis");
}

/* Without a match limit, this line would cause catastrophic backtracking. */
static void a_hostile_line_does_not_match(void **unused)
{
	(void)unused;
	assert_finds("^(a+)+$", "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaab", false, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_event_is_known_by_its_name),
		cmocka_unit_test(an_event_is_known_by_its_number),
		cmocka_unit_test(syntax_errors_are_reported),
		cmocka_unit_test(a_hostile_line_does_not_match),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
