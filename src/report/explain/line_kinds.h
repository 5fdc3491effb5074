/* SPDX-License-Identifier: MIT */
/* The words that determine the kind of a line of output: all but numbers, times, IDs, addresses and names of
 * nodes. */
#pragma once

#include "store/reader.h"

struct gn_name_hashes {
	uint64_t *hashes; /* sorted; the owner frees them */
	size_t n, cap;
};

struct gn_name_hashes gn_name_hashes_read(sqlite3 *run);

/* Return the first such word of @line, or NULL. *@ret_length receives its length. */
const char *gn_constant_word(const struct gn_name_hashes *names, const char *line, size_t *ret_length);

bool gn_is_number_or_id(const char *word, size_t length);
