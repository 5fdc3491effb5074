/* SPDX-License-Identifier: MIT */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "remote/proxy/methods.h"
#include "util/base64.h"
#include "util/util.h"

/* Test vectors from RFC 4648, section 10. */
static void base64_matches_rfc_4648(void **state GN_UNUSED)
{
	static const char *const wanted[] = {
		"", "Zg==", "Zm8=", "Zm9v", "Zm9vYg==", "Zm9vYmE=", "Zm9vYmFy"
	};

	for (size_t n = 0; n < GN_ARRAY_LEN(wanted); n++) {
		json_auto_t *text = gn_bytes_as_base64("foobar", n);
		char back[8];

		assert_string_equal(json_string_value(text), wanted[n]);
		assert_int_equal(gn_bytes_from_base64(wanted[n], back), n);
		assert_memory_equal(back, "foobar", n);
	}
	assert_int_equal(gn_bytes_from_base64("Zm9v\r\nYg==\n", NULL), 4);
}

/* Try every string of up to nine base64 digits, padding characters and invalid bytes. */
static void invalid_base64_is_rejected(void **state GN_UNUSED)
{
	for (unsigned number = 0; number < 1 << 18; number++) {
		char text[10] = "", bytes[10];

		for (int i = 0; i < 9; i++)
			text[i] = "/=\xff"[number >> 2 * i & 3];
		const size_t n = strlen(text), digits = strspn(text, "/");
		const bool good = n % 4 == 0 && n - digits <= 2 && strspn(text + digits, "=") == n - digits;

		assert_int_equal(gn_bytes_from_base64(text, bytes), good ? (ssize_t)digits * 6 / 8 : -1);
	}
}

static void any_bytes_become_text(void **state GN_UNUSED)
{
	static const char bytes[] = "\u00e4\0\xff\xed\xa0\x80x\xc3",
			  wanted[] = "\u00e4\0\ufffd\ufffd\ufffd\ufffdx\ufffd";
	json_auto_t *text = gn_bytes_as_text(bytes, sizeof(bytes) - 1);

	assert_int_equal(json_string_length(text), sizeof(wanted) - 1);
	assert_memory_equal(json_string_value(text), wanted, sizeof(wanted));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(base64_matches_rfc_4648),
		cmocka_unit_test(invalid_base64_is_rejected),
		cmocka_unit_test(any_bytes_become_text),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
