/* SPDX-License-Identifier: MIT */
/* Finds the end of a reply in the Redis serialization protocol, versions 2 and 3. */
#pragma once

#include <stddef.h>
#include <stdint.h>

/* Zero this before the first call for a reply. */
struct gn_resp_scan {
	size_t at;		  /* offset of the next element */
	uint64_t read, announced; /* elements so far, and those that the aggregates among them contain */
};

enum gn_resp_state { GN_RESP_INCOMPLETE, GN_RESP_COMPLETE, GN_RESP_ERROR };

/* Continue to scan a reply that has grown to the @n bytes at @text. GN_RESP_ERROR stands for an error reply
 * as well as for bytes that are not RESP. */
enum gn_resp_state gn_resp_scan(struct gn_resp_scan *s, const char *text, size_t n);
