/* SPDX-License-Identifier: MIT */
/* Parses the untrusted lines that the Antithesis SDKs write; gossipnet-behavior(7) has their format. */
#pragma once

#include "util/util.h"

/* The texts are printable, and may be truncated or empty. */
struct gn_assertion {
	const char *kind;
	bool hit, condition, is_violated;
	char message[201], location[201], details[1001];
};

/* Return: 1 for an assertion, 0 for another event of an SDK, or -EINVAL. */
int gn_assertion_parse(const char *line, size_t n, struct gn_assertion *ret);
