/* SPDX-License-Identifier: MIT */
/* Encodes arbitrary bytes as the JSON strings of RPC messages: exactly, as base64, or readably, as text in
 * which invalid UTF-8 is replaced. */
#include "remote/proxy/methods.h"
#include "util/base64.h"
#include "util/utf8.h"

json_t *gn_bytes_as_base64(const char *bytes, size_t n)
{
	GN_CLEANUP(gn_free_p) char *text = malloc(n / 3 * 4 + 4);
	size_t length = 0;

	if (!text)
		return NULL;
	for (size_t i = 0; i < n; i += 3) {
		uint32_t group = 0;

		for (size_t k = 0; k < 3; k++)
			group = group << 8 | (i + k < n ? (unsigned char)bytes[i + k] : 0);
		for (size_t k = 0; k < 4; k++)
			text[length++] = i + k <= n ? gn_base64_digits[group >> (18 - 6 * k) & 63] : '=';
	}
	return json_stringn_nocheck(length ? text : "", length);
}

json_t *gn_bytes_as_text(const char *bytes, size_t n)
{
	GN_CLEANUP(gn_free_p) char *text = malloc(3 * n + 1);
	size_t length = 0;

	if (!text)
		return NULL;
	for (size_t i = 0; i < n;) {
		uint32_t c = 0xfffd;
		const size_t taken = gn_utf8_read((const unsigned char *)bytes + i, n - i, &c);

		length += gn_utf8_write(c, text + length);
		i += taken ? taken : 1;
	}
	return json_stringn(length ? text : "", length);
}
