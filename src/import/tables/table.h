/* SPDX-License-Identifier: MIT */
/* Reads latency tables (CSV, TSV, Markdown and similar text) that give the round-trip or one-way times
 * between sites, such as cities or data centers, as a matrix or as a list of pairs. */
#pragma once

#include "import/map/map.h"

gn_import_reader gn_table_read;

struct gn_cell {
	const char *text; /* trimmed of spaces; "" for an empty cell */
	uint32_t col;	  /* character column in the file */
};

struct gn_table_row {
	size_t first; /* index of the row's first cell */
	uint32_t n;   /* number of cells up to the last non-empty one */
	uint32_t line;
};

enum gn_cell_kind { GN_CELL_EMPTY, GN_CELL_TIME, GN_CELL_TEXT };

/* A text table split into cells, without its empty rows and columns. */
struct gn_table {
	struct gn_map *m;
	struct gn_cell *cells;
	size_t n_cells, cap_cells;
	struct gn_table_row *rows;
	size_t n_rows, cap_rows;
	uint32_t width; /* the most common number of cells per row */
	size_t header;	/* index of the first row after the titles */
	char decimal;	/* the decimal separator */
	double unit;	/* unit of the times that have no unit, in ns */
	bool one_way;
	bool unit_known,
		one_way_known; /* the file or an option specified the unit, or one-way versus round-trip */
};

/* Return true if an option, a title, a header or the unit in a cell says that the numbers in @t are times. */
bool gn_table_states_times(const struct gn_table *t);
/* Report that the file is not a latency table, because of @why. */
void gn_table_reject(const struct gn_table *t, const char *why);

/* Split @text into the cells of @t. Return: false after reporting an error, also if @t is a Mahimahi
 * trace or has too few numbers for a table. */
bool gn_table_split(struct gn_table *t, const char *text, size_t n);

/* Return the cell at @row and @col, or an empty cell if the position is outside the table. */
const struct gn_cell *gn_cell_at(const struct gn_table *t, size_t row, uint32_t col);
struct gn_location gn_cell_location(const struct gn_table *t, size_t row, uint32_t col);

/* Classify the cell @c. For GN_CELL_TIME, store the value in *@ret_ns. */
enum gn_cell_kind gn_cell_read(const struct gn_table *t, const struct gn_cell *c, double *ret_ns);

static inline enum gn_cell_kind gn_cell_kind_at(const struct gn_table *t, size_t row, uint32_t col)
{
	double ns;

	return gn_cell_read(t, gn_cell_at(t, row, col), &ns);
}

/* Append @cell to t->cells. Return: false if out of memory, which is also recorded in the diagnostics. */
bool gn_table_add_cell(struct gn_table *t, struct gn_cell cell);

/* Search @words, a title, comment or column header of a latency table, for the time unit and for a
 * statement that the latencies are one-way or round-trip. Record the findings in @t. */
void gn_table_scan_hints(struct gn_table *t, const char *words);

/* Return false after reporting an error if the cells of @t do not look like latencies. */
bool gn_table_check_contents(const struct gn_table *t);

/* ---- markdown.c ---- */

/* A range of whole lines of a file. */
struct gn_line_range {
	const char *from, *end;
	uint32_t line; /* number of the first line */
};

const char *gn_end_of_line(const char *s, const char *end);
/* Return true if the @n bytes of @text contain a Markdown table with a delimiter row, such as |---|---|. */
bool gn_has_markdown_table(const char *text, size_t n);
/* If @page contains Markdown tables, narrow it to the one with the most numbers, scan that table's heading
 * and caption for hints, and warn about the rest. Return: false if there is no table. */
bool gn_select_markdown_table(struct gn_table *t, struct gn_line_range *page);
/* Remove emphasis, code marks, link targets, footnote marks and HTML tags from a Markdown cell, in place. */
void gn_strip_markdown(char *text);
