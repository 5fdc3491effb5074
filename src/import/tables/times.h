/* SPDX-License-Identifier: MIT */
/* Turns a latency table into sites and links, by collecting the times that its matrix or list gives for each
 * pair of sites. */
#pragma once

#include "import/tables/table.h"

/* Each pair has a sum and a count, so that repeated measurements can be averaged. */
struct gn_site_times {
	struct gn_table *table;
	struct gn_names sites;	   /* site names; .first is the site index */
	struct gn_names folded;	   /* site names in lowercase and without accents */
	struct gn_word_list alike; /* names that matched a site only when case and accents were ignored */
	double *sum;		   /* n x n matrix of summed times, ns */
	uint32_t *count;
	bool within_site; /* the table has a time from a site to itself */
	uint32_t n;
};

/* The sites form a full mesh, so the number of links is quadratic. */
enum { GN_TABLE_SITES_MAX = 1000 };

/* Return true if @name labels a summary row or column of a spreadsheet, such as "total" or "average". */
bool gn_is_summary_label(const char *name);
/* Return the index of the site @name, found at @at, which is added if it is new; or UINT32_MAX after
 * reporting an error. If @alike is true, ignore case and accents. */
uint32_t gn_times_find_site(struct gn_site_times *t, const char *name, bool alike, struct gn_location at);
/* Call this after all sites have been added. */
void gn_times_allocate(struct gn_site_times *t);
/* Record the latency in the table cell at @row and @col as one measurement from the site (such as a city)
 * with the index @from to the site @to. Report an error if the cell is neither empty nor a valid latency. */
void gn_times_add(struct gn_site_times *t, uint32_t from, uint32_t to, size_t row, uint32_t col);

/* Fill @times from the table, in one of its two layouts. Return: false if it is not a list of pairs. */
bool gn_times_read_pairs(struct gn_site_times *times);
void gn_times_read_matrix(struct gn_site_times *times);
