/* SPDX-License-Identifier: MIT */
/* Tests how the reply to a read becomes values, no value, an error or a doubt. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "live/features/clients/process/values.h"
#include "util/json_span.h"
#include "util/printable.h"
#include "util/rand.h"

#define A	 "gn0001x000000001"
#define B	 "gn0001x000000002"
#define C	 "gn0001x000000003"
#define D	 "gn0002x000000000"
#define A_BASE64 "Z24wMDAxeDAwMDAwMDAwMQ=="
#define Q(text)	 "\"" text "\""
#define EXPECTS	 .exchange.expect = "."
#define RESP	 .exchange.resp = true

enum { IS_SET = 1, IS_PROVEN = 2 };

static const struct gn_named_text variables[] = { { "KEY", "k" }, { NULL, NULL } };

/* clang-format off */
static const struct {
	const char *why;
	struct gn_operation_plan read;
	int flags;
	const char *reply, *want; /* the text, or "?" and a part of the doubt, or "!" for a malformed reply */
} cases[] = {
	{ "a pointer", { .pointer = "/kvs/1/a~1b~0" }, 0, "{\"kvs\": [1, {\"a/b~\": \"" A "\"}]}", A },
	{ "base64", { .pointer = "/0", .base64 = true }, 0, "[\"" A_BASE64 "\"]", A },
	{ "null is no value", { .pointer = "/v" }, 0, "{\"v\": null}", "" },
	{ "so is an empty array on the way", { .pointer = "/v/0" }, 0, "{\"v\": [ ]}", "" },
	{ "and a blank reply", { .pointer = "/v" }, 0, "\r\n", "" },
	{ "expect vouches for a reply", { .pointer = "/v", EXPECTS }, 0, "{\"header\": 1}", "" },
	{ "an error in JSON", { .pointer = "/v" }, IS_PROVEN, "{\"error\": 1}", "?may be an error" },
	{ "an error in words", { .pattern = "gn\\w+" }, IS_PROVEN, "no leader", "?may be an error" },
	{ "JSON that is cut short", { .pointer = "/v", EXPECTS }, 0, "{\"v\": \"" A "\"", "!" },
	{ "a typo in the pointer", { .pointer = "/w", EXPECTS }, 0, "{\"v\": \"" A "\"}", "?does not extract" },
	{ "a forgotten decode", { .pointer = "/0" }, 0, "[\"" A_BASE64 "\"]", "?does not extract" },
	{ "a needless decode", { .pointer = "/0", .base64 = true }, 0, "[\"" A "\"]", "?does not extract" },
	{ "invalid base64", { .pointer = "/0", .base64 = true }, IS_PROVEN, "[\"?\"]", "?not base64" },
	{ "a corrupted value", { .pointer = "/0" }, IS_PROVEN, "[\"" A "0\"]", A "0" },
	{ "another key's value", { .pointer = "/$KEY", EXPECTS }, 0, "{\"j\": \"" A "\"}", "" },
	{ "the first match", { .pattern = "=(\\w+)" }, 0, "a=" B " b=" A, B },
	{ "a match without the group", { .pattern = "^none|=(\\w+)" }, 0, "none", "" },
	{ "a line", { EXPECTS }, 0, A " \r\n", A },
	{ "two lines", { EXPECTS }, 0, A "\n" B "\n", "?several values" },
	{ "Redis", { RESP }, 0, "$16\r\n" A "\r\n", A },
	{ "nil within an array", { RESP }, 0, "*1\r\n$-1\r\n", "" },
	{ "hostile bytes", { RESP }, 0, "$7\r\n\"\\%\r\n\033\377\r\n", "%22%5C%25%0D%0A%1B%FF" },
	{ "an empty set", { .pointer = "/v/*" }, IS_SET, "{\"v\": []}", "[]" },
	{ "ranges keep duplicates", { EXPECTS }, IS_SET, D "\n" C "\nx\n" A "\n" B "\n" B,
	  "[" Q("x") ",[" Q(A) "," Q(B) "],[" Q(B) "," Q(C) "]," Q(D) "]" },
	{ "a range stays in its instance", { EXPECTS }, IS_SET, "gn0001x999999999\n" D, "[" Q("gn0001x999999999") "," Q(D) "]" },
	{ "every element", { .pointer = "/*/v" }, IS_SET, "[{\"v\": \"" C "\"}, {\"v\": \"" A "\"}]", "[" Q(A) "," Q(C) "]" },
	{ "every line", { .pattern = "(?m)^(\\w+)\\n" }, IS_SET, A "\n" B "\n" C "\n", "[[" Q(A) "," Q(C) "]]" },
	{ "a pattern that finds too few", { .pattern = "^\\w+" }, IS_SET | IS_PROVEN, A " " B, "?does not extract" },
	{ "a set in Redis", { RESP }, IS_SET, "*2\r\n$16\r\n" B "\r\n+" A "\r\n", "[[" Q(A) "," Q(B) "]]" },
};
/* clang-format on */

static enum gn_reading_result parse(size_t i, const char *reply, size_t n, struct gn_reading *ret,
				    const char **why)
{
	const struct gn_reading_options o = { &cases[i].read, variables, cases[i].flags & IS_SET,
					      cases[i].flags & IS_PROVEN };
	const enum gn_reading_result result = gn_reading_parse(&o, reply, n, ret, why);

	assert_true(gn_buffer_add(&ret->text, "", 1, SIZE_MAX));
	return result;
}

static void replies_are_interpreted(void **state GN_UNUSED)
{
	for (size_t i = 0; i < GN_ARRAY_LEN(cases); i++) {
		GN_CLEANUP(gn_reading_done) struct gn_reading r = { 0 };
		const char *want = cases[i].want, *why;
		const enum gn_reading_result result =
			parse(i, cases[i].reply, strlen(cases[i].reply), &r, &why);

		if (*want == '!'   ? result != GN_READING_MALFORMED
		    : *want == '?' ? result != GN_READING_DOUBTFUL || !strstr(why, want + 1)
				   : result != GN_READING_VALID || strcmp(r.text.text, want))
			fail_msg("%s: got %s", cases[i].why, result ? why : r.text.text);
	}
}

static void damaged_replies_give_safe_text(void **state GN_UNUSED)
{
	struct gn_rand rand;

	gn_rand_init(&rand, 1, GN_RAND_WORKLOAD, 0);
	for (size_t round = 0; round < 20000; round++) {
		const size_t i = round % GN_ARRAY_LEN(cases), n = strlen(cases[i].reply) - round / 7 % 2;
		GN_CLEANUP(gn_free_p) char *reply = gn_strndup(cases[i].reply, n);
		GN_CLEANUP(gn_reading_done) struct gn_reading r = { 0 };
		const char *why;

		for (int k = 0; k < 2; k++)
			reply[gn_rand_below(&rand, n)] = "\0\n\"\\$*-9[\377"[gn_rand_below(&rand, 10)];
		if (parse(i, reply, n, &r, &why) != GN_READING_VALID)
			continue;
		assert_int_equal(strlen(r.text.text), r.text.n - 1);
		assert_false(gn_has_control(r.text.text));
		if (cases[i].flags & IS_SET)
			assert_non_null(gn_json_span_of(r.text.text, r.text.n - 1).text);
	}
}

static void long_values_stay_distinct(void **state GN_UNUSED)
{
	struct gn_reading r[2] = { 0 };
	char reply[5000] = "[\"";
	const char *why;

	for (size_t i = 0; i < 2; i++) {
		memset(reply + 2, 'x', 4000);
		strcpy(reply + 4000, i ? "a\"]" : "b\"]");
		assert_int_equal(gn_reading_parse(&(struct gn_reading_options){ &(struct gn_operation_plan){
											.pointer = "/0" },
										variables, false, false },
						  reply, strlen(reply), &r[i], &why),
				 GN_READING_VALID);
		assert_in_range(r[i].text.n, 40, 60);
	}
	assert_memory_not_equal(r[0].text.text, r[1].text.text, r[0].text.n);
	gn_reading_done(&r[0]);
	gn_reading_done(&r[1]);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(replies_are_interpreted),
		cmocka_unit_test(damaged_replies_give_safe_text),
		cmocka_unit_test(long_values_stay_distinct),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
