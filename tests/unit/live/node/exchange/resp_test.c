/* SPDX-License-Identifier: MIT */
/* Tests that a Redis reply is complete exactly at its last byte, however it arrives. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "live/node/exchange/resp.h"
#include "util/rand.h"
#include "util/util.h"

/* Strings contain the bytes that would mislead a scanner that looks for lines. */
static void write_value(FILE *f, struct gn_rand *r, int depth)
{
	static const char *const simple[] = { "+OK", ":-12", "$-1", "*-1", "_", "#t", ",1.5" };
	const uint64_t kind = gn_rand_below(r, depth ? 4 : 2);
	const unsigned n = (unsigned)gn_rand_below(r, 12);

	if (kind == 0)
		fprintf(f, "%s\r\n", simple[n % GN_ARRAY_LEN(simple)]);
	else
		fprintf(f, "%c%u\r\n", "?$*%"[kind], n);
	for (unsigned i = 0; kind == 1 && i < n; i++)
		fputc("\r\n-*$1\0a"[gn_rand_below(r, 8)], f);
	if (kind == 1)
		fputs("\r\n", f);
	for (unsigned i = 0; kind > 1 && i < n * (kind - 1); i++)
		write_value(f, r, depth - 1);
}

static void random_replies_end_at_their_last_byte(void **state GN_UNUSED)
{
	for (uint64_t seed = 0; seed < 2000; seed++) {
		GN_CLEANUP(gn_free_p) char *text = NULL;
		struct gn_resp_scan scan = { 0 };
		struct gn_rand r;
		size_t n;
		FILE *f = open_memstream(&text, &n);

		gn_rand_init(&r, seed, GN_RAND_TOPOLOGY, 0);
		write_value(f, &r, 2);
		fclose(f);
		for (size_t have = 0; have < n; have += 1 + gn_rand_below(&r, 9))
			assert_int_equal(gn_resp_scan(&scan, text, have), GN_RESP_INCOMPLETE);
		assert_int_equal(gn_resp_scan(&scan, text, n - 1), GN_RESP_INCOMPLETE);
		assert_int_equal(gn_resp_scan(&scan, text, n), GN_RESP_COMPLETE);
	}
}

static void errors_and_other_protocols_fail(void **state GN_UNUSED)
{
	static const char *const replies[] = { "-MOVED 1 10.0.0.1:6379\r\n",
					       "*2\r\n:1\r\n-ERR\r\n",
					       "HTTP/1.1 400\r\n",
					       "$x\r\n",
					       "*\r\n",
					       "$99999999999999999999\r\n",
					       "\n" };

	for (size_t i = 0; i < GN_ARRAY_LEN(replies); i++)
		assert_int_equal(gn_resp_scan(&(struct gn_resp_scan){ 0 }, replies[i], strlen(replies[i])),
				 GN_RESP_ERROR);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(random_replies_end_at_their_last_byte),
		cmocka_unit_test(errors_and_other_protocols_fail),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
