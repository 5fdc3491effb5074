/* SPDX-License-Identifier: MIT */
/* Reads the histories that Jepsen and other tools record; see gossipnet-history(5). */
#pragma once

#include "history/history.h"
#include "util/err.h"

#define GN_HISTORY_FILE_MAX ((size_t)1 << 30)

/* All registers of a file are one history, and so are its transactions. Each set is a history of its own. */
struct gn_history_file {
	struct gn_file_history {
		struct gn_history h;
		char *set; /* the key of the set, or NULL */
	} * histories;
	size_t n, cap;
	const char *doubt; /* NULL, or why the file has a second reading; see order.h */
	bool has_numbers;  /* its values are cut to their gn_decimal_length() */
};

/*
 * Read the @n bytes at @text, at most GN_HISTORY_FILE_MAX, in the first or the @second reading. The caller
 * releases @ret with gn_history_file_done(), even after a failure.
 * Return: 0 or -Exxx, with a message that begins with the number of a line and a colon.
 */
int gn_history_file_read(const char *text, size_t n, bool second, struct gn_history_file *ret,
			 struct gn_err *err);
void gn_history_file_done(struct gn_history_file *f);

/* Return the length of a decimal such as 1.0 or 1.50 without its needless end, or @n for another text. */
size_t gn_decimal_length(const char *text, size_t n);
