/* SPDX-License-Identifier: MIT */
/* The options of an import, which supply or override information in the input file. */
#pragma once

#include <stdbool.h>

struct gn_import_options {
	const char *encoding; /* an iconv encoding name; NULL: detect the encoding */
	/* unit of plain numbers in a table: s, ms, us or ns; NULL: from the file, or ms */
	const char *unit;
	/* such as "5ms", for links with no delay or coordinates; NULL: reject such links */
	const char *delay;
	bool one_way;	 /* the times in a table are one-way delays, not round-trip times */
	bool for_matrix; /* a topology names the table, so the user has no command-line options */
};
