/* SPDX-License-Identifier: MIT */
/* Fuzz the search for the end of a Redis reply: the result must not depend on how TCP divides the bytes, and
 * a truncated reply must never count as complete. */
#include <stdlib.h>
#include <string.h>

#include "live/node/exchange/resp.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Scan a copy of exactly @n bytes, so that the sanitizer detects a read beyond them. */
static enum gn_resp_state scan(struct gn_resp_scan *s, const uint8_t *data, size_t n)
{
	char *text = malloc(n ? n : 1);

	if (!text)
		abort();
	const enum gn_resp_state state = gn_resp_scan(s, memcpy(text, data, n), n);

	free(text);
	if (s->at > n)
		abort();
	return state;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct gn_resp_scan whole = { 0 }, pieces = { 0 };
	const enum gn_resp_state wanted = scan(&whole, data, size);
	enum gn_resp_state state = GN_RESP_INCOMPLETE;
	size_t n = 0;

	while (state == GN_RESP_INCOMPLETE && n < size)
		state = scan(&pieces, data, ++n);
	if (state != wanted || pieces.at != whole.at || (state == GN_RESP_COMPLETE && whole.at != n))
		abort();
	return 0;
}
