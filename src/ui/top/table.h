/* SPDX-License-Identifier: MIT */
/* Sorting, filtering and formatting of the node table of `gossipnet top`. */
#ifndef GN_UI_TOP_TABLE_H
#define GN_UI_TOP_TABLE_H

#include "ui/top/data.h"

/* The sort order and the filter of the node table. */
struct gn_top_order {
	int by; /* enum gn_top_value, or GN_TOP_VALUES to sort by name */
	bool reverse;
	const char *filter; /* substring of the node name; "" matches all nodes */
};

/* Store in @ret the nodes that `gossipnet top` displays, filtered and sorted as @o specifies. @ret needs
 * room for @d->n_nodes entries. Return: the number of nodes stored. */
size_t gn_top_select_nodes(const struct gn_top_data *d, const struct gn_top_order *o,
			   const struct gn_top_node **ret);

/* Print the summary line of `gossipnet top`, without a newline. */
void gn_top_summary(FILE *f, const struct gn_top_data *d);

/* Print the line of `gossipnet top` for one gossip event, without a newline and at most @width columns
 * wide. */
void gn_top_event(FILE *f, const struct gn_top_data *d, size_t event, int width);

/* Print the column headings of the node table, without a newline and at most @width columns wide. */
void gn_top_header(FILE *f, const struct gn_top_data *d, const struct gn_top_order *o, int width);

/* Print the table row of the node @n, without a newline and at most @width columns wide. */
void gn_top_line(FILE *f, const struct gn_top_node *n, int width);

#endif
