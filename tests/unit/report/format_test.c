/* SPDX-License-Identifier: MIT */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

#include "util/util.h"
#include "report/format.h"

static void durations(GN_UNUSED void **state)
{
	static const struct {
		int64_t ns;
		const char *full, *brief;
	} cases[] = {
		{ 0, "0.0 us", "0 us" },
		{ 85300, "85.3 us", "85.3 us" },
		{ 612345678, "612.3 ms", "612.3 ms" },
		{ 10000000, "10.0 ms", "10 ms" },
		{ 1234000000, "1.234 s", "1.234 s" },
		{ 12345678901, "12.35 s", "12.35 s" },
		{ 123456789012, "123.5 s", "123.5 s" },
	};
	char text[GN_NUMBER_MAX];

	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++) {
		assert_string_equal(gn_duration(text, cases[i].ns), cases[i].full);
		assert_string_equal(gn_duration_short(text, cases[i].ns), cases[i].brief);
	}
	assert_string_equal(gn_duration(text, INT64_MAX), "-");
}

static void exact_numbers(GN_UNUSED void **state)
{
	static const struct {
		double value;
		const char *text;
	} cases[] = {
		{ 0.1, "0.1" },
		{ 5, "5.0" },
		{ -0.0, "-0.0" },
		{ 1e22, "1e+22" },
		{ -1.0 / 3, "-0.3333333333333333" },
		{ 0.1 + 0.2, "0.30000000000000004" },
		{ 1.7976931348623157e308, "1.7976931348623157e+308" },
		{ 4.9406564584124654e-324, "4.94065645841247e-324" },
	};
	char text[GN_NUMBER_MAX];

	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++)
		assert_string_equal(gn_format_exact(text, cases[i].value), cases[i].text);
}

static void amounts(GN_UNUSED void **state)
{
	char text[GN_NUMBER_MAX];

	assert_string_equal(gn_bytes(text, 0), "0 B");
	assert_string_equal(gn_bytes(text, 999), "999 B");
	assert_string_equal(gn_bytes(text, 12345), "12.3 kB");
	assert_string_equal(gn_bytes(text, 4.56e6), "4.56 MB");
	assert_string_equal(gn_bytes(text, 1e18), "1 EB");
	assert_string_equal(gn_bit_rate(text, 1.5e6), "1.5 Mbit/s");
}

static void untrusted_text_is_sanitized(GN_UNUSED void **state)
{
	static const struct {
		const char *why, *text;
		size_t columns;
		const char *want;
	} cases[] = {
		{ "plain", "it's \\ \"x\"_^{}", 40, "it's \\ \"x\"_^{}" },
		{ "controls", "a\nb\tc\x1b[2Jd\x7f", 40, "a?b?c?[2Jd?" },
		{ "UTF-8 stays", "\xc3\xa9t\xc3\xa9 \xf0\x9f\x99\x82", 40,
		  "\xc3\xa9t\xc3\xa9 \xf0\x9f\x99\x82" },
		{ "a C1 control",
		  "a\xc2\x9b"
		  "b",
		  40, "a??b" },
		{ "broken",
		  "a\xff"
		  "b\xc3",
		  40, "a?b?" },
		{ "overlong slash", "\xc0\xaf", 40, "??" },
		{ "overlong in three bytes", "\xe0\x80\xaf", 40, "???" },
		{ "a surrogate", "\xed\xa0\x80", 40, "???" },
		{ "fits exactly", "12345", 5, "12345" },
		{ "too long", "123456", 5, "1234\xe2\x80\xa6" },
		{ "characters, not bytes, are counted", "\xc3\xa9\xc3\xa9\xc3\xa9\xc3\xa9", 3,
		  "\xc3\xa9\xc3\xa9\xe2\x80\xa6" },
		{ "empty", "", 5, "" },
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++) {
		char *got = gn_printable(cases[i].text, cases[i].columns);

		print_message("# %s\n", cases[i].why);
		assert_non_null(got);
		assert_string_equal(got, cases[i].want);
		free(got);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(durations),
		cmocka_unit_test(exact_numbers),
		cmocka_unit_test(amounts),
		cmocka_unit_test(untrusted_text_is_sanitized),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
