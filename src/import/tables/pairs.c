/* SPDX-License-Identifier: MIT */
/* Reads a latency table in list form, in which each row has two sites and a time measured between them. */
#include <string.h>

#include "import/tables/times.h"

struct columns {
	uint32_t from, to, time;
	bool named; /* the table has a header row */
};

/* Return true if the first word of a column header, as in "source city", is one of @words. */
static bool header_matches(const char *header, const char *words)
{
	GN_CLEANUP(gn_free_p) char *word = gn_strndup(header, strcspn(header, " _-(["));

	return gn_is_one_of(word, words);
}

static bool find_ends(const struct gn_table *t, struct columns *c)
{
	c->from = c->to = UINT32_MAX;
	for (uint32_t i = 0; i < t->rows[t->header].n; i++) {
		const char *header = gn_cell_at(t, t->header, i)->text;

		if (c->from == UINT32_MAX && header_matches(header, " from source src origin "))
			c->from = i;
		else if (c->to == UINT32_MAX && header_matches(header, " to destination dest dst target "))
			c->to = i;
	}
	c->named = c->from != UINT32_MAX && c->to != UINT32_MAX;
	return c->named;
}

/* Return true if most rows have two names followed by a time, and fill in @c. */
static bool has_two_names(const struct gn_table *t, struct columns *c)
{
	size_t matches = 0;

	for (size_t r = t->header; r < t->n_rows; r++) {
		bool time = false;

		for (uint32_t i = 2; i < t->rows[r].n && !time; i++)
			time = gn_cell_kind_at(t, r, i) == GN_CELL_TIME;
		matches += time && gn_cell_kind_at(t, r, 0) == GN_CELL_TEXT &&
			   gn_cell_kind_at(t, r, 1) == GN_CELL_TEXT;
	}
	c->from = 0;
	c->to = 1;
	c->named = gn_cell_kind_at(t, t->header, 2) == GN_CELL_TEXT;
	return 2 * matches > t->n_rows - t->header;
}

/* Detect rows such as "1 2 28.5", with integers as names. A 3x3 table is read as a matrix instead. */
static bool has_two_numbers(const struct gn_table *t, struct columns *c)
{
	if (t->width != 3 || t->n_rows - t->header == 3)
		return false;
	for (size_t r = t->header; r < t->n_rows; r++) {
		for (uint32_t i = 0; i < 2; i++) {
			const char *text = gn_cell_at(t, r, i)->text;

			if (!*text || strspn(text, "0123456789") != strlen(text))
				return false;
		}
	}
	*c = (struct columns){ .to = 1 };
	return true;
}

/* Rank a column header as a candidate for the time column: a mean is best, then a median, then any other
 * time. Return: 0 for an unknown header, -1 for a different metric. */
static int rank_of(const char *header)
{
	static const struct {
		const char *parts;
		int rank;
	} ranks[] = {
		{ "loss|jitter|dev|var|count|sent|recv|date|stamp|size|hops|dist|bytes|km", -1 },
		{ "mean|avg|average", 5 },
		{ "median|p50", 4 },
		{ "min|max|p9|best|worst", 1 }, /* "min_rtt" ranks as a minimum, not as an RTT */
		{ "rtt|round", 3 },
		{ "time|ms|latency|delay|ping|value", 2 },
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(ranks); i++)
		if (gn_contains_any(header, ranks[i].parts))
			return ranks[i].rank;
	return 0;
}

/* Return true if most rows have a time in column @col. */
static bool has_times(const struct gn_table *t, const struct columns *c, uint32_t col)
{
	size_t n = 0;

	for (size_t r = t->header + c->named; r < t->n_rows; r++)
		n += gn_cell_kind_at(t, r, col) == GN_CELL_TIME;
	return 2 * n > t->n_rows - t->header - c->named;
}

static bool find_time(struct gn_table *t, struct columns *c)
{
	struct gn_word_list others = { .n = 0 };
	int best = -1;

	for (uint32_t i = 0; i < t->width; i++) {
		const char *header = c->named ? gn_cell_at(t, t->header, i)->text : "";

		if (i == c->from || i == c->to || !has_times(t, c, i) || rank_of(header) <= best)
			continue;
		best = rank_of(header);
		c->time = i;
	}
	if (best < 0) {
		gn_diag_error(t->m->diag, gn_cell_location(t, t->header, 0),
			      "no column of the table contains latencies; name the "
			      "latency column \"rtt\", as in the header \"from,to,rtt\"");
		return false;
	}
	if (!c->named && t->width > 3)
		gn_map_warn(t->m, "reading times from column %u; ignored the other columns after the names",
			    c->time + 1);
	if (!c->named)
		return true;
	gn_table_scan_hints(t, gn_cell_at(t, t->header, c->time)->text);
	if (!best && !find_ends(t, &(struct columns){ 0 }) && !gn_table_states_times(t)) {
		gn_table_reject(
			t,
			"its header names neither a source and a destination nor a time; use a header such as from,to,rtt");
		return false;
	}
	for (uint32_t i = 0; i < t->rows[t->header].n; i++) {
		if (i != c->from && i != c->to && i != c->time && *gn_cell_at(t, t->header, i)->text)
			gn_word_list_add(&others, gn_cell_at(t, t->header, i)->text);
	}
	if (others.n)
		gn_map_warn(t->m, "reading times from the column \"%s\"; ignored columns: %s",
			    gn_cell_at(t, t->header, c->time)->text, others.text);
	return true;
}

/* Return the site that a cell names, or UINT32_MAX after an error. */
static uint32_t site_at(struct gn_site_times *t, size_t row, uint32_t col)
{
	const char *name = gn_cell_at(t->table, row, col)->text;

	if (*name)
		return gn_times_find_site(t, name, true, gn_cell_location(t->table, row, col));
	gn_diag_error(t->table->m->diag, gn_cell_location(t->table, row, 0),
		      "this row must name two sites, as in paris,rome,22");
	return UINT32_MAX;
}

static void read_pairs(struct gn_site_times *t, struct columns c)
{
	struct gn_table *table = t->table;
	struct gn_diagnostics *diag = table->m->diag;
	struct gn_word_list summaries = { .n = 0 };
	size_t rows = table->n_rows;

	if (!find_time(table, &c))
		return;
	while (rows && gn_is_summary_label(gn_cell_at(table, rows - 1, c.from)->text))
		gn_word_list_add(&summaries, gn_cell_at(table, --rows, c.from)->text);
	table->n_rows = rows;
	if (summaries.n)
		gn_map_warn(table->m, "ignored rows that are not sites: %s", summaries.text);
	for (size_t r = table->header + c.named; r < table->n_rows && !gn_diag_has_errors(diag); r++) {
		if (site_at(t, r, c.from) != UINT32_MAX)
			site_at(t, r, c.to);
	}
	if (gn_diag_has_errors(diag))
		return;
	gn_times_allocate(t);
	for (size_t r = table->header + c.named; r < table->n_rows; r++)
		gn_times_add(t, site_at(t, r, c.from), site_at(t, r, c.to), r, c.time);
}

bool gn_times_read_pairs(struct gn_site_times *times)
{
	const struct gn_table *t = times->table;
	struct columns c = { 0 };
	const bool is_list =
		t->n_rows > t->header && (find_ends(t, &c) || has_two_names(t, &c) || has_two_numbers(t, &c));

	if (is_list)
		read_pairs(times, c);
	return is_list;
}
