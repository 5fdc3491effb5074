/* SPDX-License-Identifier: MIT */
/* Tells a latency table from other text that can be split into cells. */
#include <string.h>

#include "import/tables/table.h"

void gn_table_reject(const struct gn_table *t, const char *why)
{
	gn_diag_error(t->m->diag, gn_cell_location(t, t->header, 0),
		      "the file is not a table of latencies between sites: %s", why);
}

bool gn_table_states_times(const struct gn_table *t)
{
	bool stated = t->unit_known || t->one_way_known;
	double ns;

	for (size_t i = 0; i < t->n_cells && !stated; i++)
		stated = gn_time_read(t->cells[i].text, t->decimal, 0, &ns);
	return stated;
}

/* Each line of a Mahimahi trace is a time in ms at which one packet of 1500 bytes can be delivered
 * (R. Netravali et al., USENIX ATC 2015). Return: the mean rate in bit/s, or 0 if @t is no such trace. */
static double mahimahi_rate(const struct gn_table *t)
{
	double last = 0;

	for (size_t r = 0; r < t->n_rows; r++) {
		const char *text = gn_cell_at(t, r, 0)->text;
		const size_t digits = strspn(text, "0123456789");

		if (t->rows[r].n != 1 || text[digits] || digits > 15 || strtod(text, NULL) < last)
			return 0;
		last = strtod(text, NULL);
	}
	return last > 0 ? (double)t->n_rows * 1500 * 8 / (last / 1e3) : 0;
}

/* Return true if about half of the rows have a time. */
static bool contains_times(const struct gn_table *t)
{
	size_t matches = 0;

	for (size_t r = 0; r < t->n_rows; r++) {
		bool time = false;

		for (uint32_t c = 0; c < t->rows[r].n && !time; c++)
			time = gn_cell_kind_at(t, r, c) == GN_CELL_TIME;
		matches += time;
	}
	return 2 * matches + 1 >= t->n_rows;
}

bool gn_table_check_contents(const struct gn_table *t)
{
	const double bps = mahimahi_rate(t);

	if (bps > 0)
		gn_diag_error(
			t->m->diag, GN_FILE_START,
			"the file is a Mahimahi trace of one link, not a network, and cannot be imported; "
			"replay it with the link key \"trace\", or for its mean rate, give a link \"rate: %.0fkbit\"",
			GN_MAX(bps / 1e3, 1.0));
	else if (!contains_times(t))
		gn_diag_error(t->m->diag, GN_FILE_START,
			      "unrecognized file format: expected a latency table or a supported "
			      "network format; see IMPORTING NETWORKS in gossipnet-import(7)");
	return !gn_diag_has_errors(t->m->diag);
}
