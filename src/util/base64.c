/* SPDX-License-Identifier: MIT */
#include "util/base64.h"

#include <stdint.h>
#include <string.h>

const char gn_base64_digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

ssize_t gn_bytes_from_base64(const char *text, char *to)
{
	size_t n = 0, n_bits = 0, padding = 0;
	uint32_t bits = 0;

	for (; *text; text++) {
		const char *digit = strchr(gn_base64_digits, *text);

		padding += *text == '=';
		if (*text == '=' || *text == '\r' || *text == '\n')
			continue;
		if (!digit || padding)
			return -1;
		bits = bits << 6 | (uint32_t)(digit - gn_base64_digits);
		n_bits += 6;
		if (n_bits < 8)
			continue;
		n_bits -= 8;
		if (to)
			to[n] = (char)(bits >> n_bits);
		n++;
	}
	return n_bits < 6 && padding == n_bits / 2 ? (ssize_t)n : -1;
}
