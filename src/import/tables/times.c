/* SPDX-License-Identifier: MIT */
/* Reads the times of a latency table, which is a matrix or a list of pairs, and turns them into links. */
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "import/tables/table.h"
#include "util/transliterate.h"
#include "util/utf8.h"

/* The latencies that an imported table gives between pairs of sites (such as cities). Each pair has a sum
 * and a count, so that repeated measurements can be averaged. */
struct times {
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
enum { SITES_MAX = 1000 };

static const double longest_ns = 3600e9;

/* Return true if @name labels a summary row or column of a spreadsheet, such as "total" or "average". */
static bool is_summary(const char *name)
{
	return !strchr(name, ' ') && gn_is_one_of(name, " total sum average avg mean median min max count ");
}

/* Return @name in lowercase, transliterated to ASCII where possible. */
static const char *fold(struct gn_map *m, const char *name)
{
	char *out = gn_arena_alloc(&m->arena, 4 * strlen(name) + 1), *end = out, buf[6];
	size_t n;

	for (; *name; name += n ? n : 1) {
		uint32_t c = 0;

		n = gn_utf8_read((const unsigned char *)name, strlen(name), &c);
		const char *letters = c < 0x80 ? NULL : gn_transliterate(c, buf);

		if (letters)
			end = stpcpy(end, letters);
		else
			end += gn_utf8_write(c, end);
	}
	for (char *c = out; c < end; c++)
		*c = (char)(*c >= 'A' && *c <= 'Z' ? *c | 0x20 : *c);
	return out;
}

/* Add a site with a new name. */
static uint32_t add_site(struct times *t, const char *name, const char *folded, struct gn_location at)
{
	struct gn_map *m = t->table->m;

	if (t->n == SITES_MAX) {
		gn_diag_error(m->diag, at, "the table has more than %d sites", SITES_MAX);
		return UINT32_MAX;
	}
	struct gn_map_site *site = gn_map_add_site(m, at);

	if (!site)
		return UINT32_MAX;
	gn_map_add_name(&t->sites, name, t->n);
	gn_map_add_name(&t->folded, folded, t->n);
	site->id = site->label = name;
	return t->n++;
}

/*
 * Look up the site (such as a city) called @name in a latency table, adding it if it is new. If @alike is
 * true, ignore case and accents. @at is the name's position in the file. Return: the site's index, or
 * UINT32_MAX after reporting an error or running out of memory.
 */
static uint32_t find_site(struct times *t, const char *name, bool alike, struct gn_location at)
{
	struct gn_map *m = t->table->m;
	const struct gn_name *found = gn_names_find(&t->sites, name);
	const char *folded = found ? "" : fold(m, name);

	if (found)
		return found->first;
	found = alike ? gn_names_find(&t->folded, folded) : NULL;
	if (!found)
		return add_site(t, name, folded, at);
	gn_word_list_add(&t->alike, name);
	gn_map_add_name(&t->sites, name, found->first);
	return found->first;
}

/* Call this after all sites have been added. */
static void allocate_times(struct times *t)
{
	t->sum = gn_alloc((size_t)t->n * t->n, sizeof(*t->sum));
	t->count = gn_alloc((size_t)t->n * t->n, sizeof(*t->count));
}

/* Record the latency in the table cell at @row and @col as one measurement from the site (such as a city)
 * with the index @from to the site @to. Report an error if the cell is neither empty nor a valid latency. */
static void add_time(struct times *t, uint32_t from, uint32_t to, size_t row, uint32_t col)
{
	const struct gn_cell *cell = gn_cell_at(t->table, row, col);
	struct gn_diagnostics *diag = t->table->m->diag;
	const size_t at = (size_t)from * t->n + to;
	double ns = 0;

	if (from == to) {
		t->within_site |= gn_cell_read(t->table, cell, &ns) == GN_CELL_TIME && ns > 0;
		return;
	}
	switch (gn_cell_read(t->table, cell, &ns)) {
	case GN_CELL_EMPTY:
		return;
	case GN_CELL_TEXT:
		gn_diag_error(diag, gn_cell_location(t->table, row, col),
			      "expected a time, found \"%s\"; leave the cell empty if the time is unknown",
			      cell->text);
		return;
	case GN_CELL_TIME:
		break;
	}
	if (ns < 0 || ns > longest_ns) {
		gn_diag_error(diag, gn_cell_location(t->table, row, col),
			      "a time must be from 0 to one hour, not %s; %s", cell->text,
			      ns < 0 ? "leave the cell empty if the time is unknown"
				     : "use --unit if the table has a different unit");
		return;
	}
	t->sum[at] += ns;
	t->count[at]++;
}

/*
 * Reads a latency matrix, in which each cell is the time from the row's site to the column's site. Site
 * names may be in the header row, the first or last column, both or neither. Rows and columns may list
 * different sites, in any order.
 */

struct matrix {
	struct times *times;
	const struct gn_table *t;
	bool header_names, row_names; /* there are names in the header row, in the first column */
	bool no_corner;		      /* the header has no cell above the column of names */
	bool nameless;		      /* the column for names has a title but is empty */
	size_t first_row;	      /* first row of times */
	uint32_t first_col, n_cols;
	uint32_t *sites;	     /* site index of each column of times */
	bool seen[SITES_MAX];	     /* for each site, whether its row has been read */
	struct gn_word_list ignored; /* names of the rows and columns that are not sites */
};

static bool is_text(const struct gn_table *t, size_t row, uint32_t col)
{
	return gn_cell_kind_at(t, row, col) == GN_CELL_TEXT;
}

/* With an empty corner cell, matching integers in the first row and column are names, not times. */
static bool has_numbers_for_names(const struct gn_table *t)
{
	if (*gn_cell_at(t, t->header, 0)->text || t->n_rows - t->header != t->rows[t->header].n)
		return false;
	for (uint32_t i = 1; i < t->rows[t->header].n; i++) {
		const char *name = gn_cell_at(t, t->header, i)->text;

		if (strspn(name, "0123456789") != strlen(name) ||
		    strcmp(name, gn_cell_at(t, t->header + i, 0)->text) != 0)
			return false;
	}
	return true;
}

/* Detect a header such as from,paris,rome above rows that start with an empty cell. The diagonal (zero or
 * empty) is then shifted one column to the right. */
static bool has_empty_names(const struct gn_table *t)
{
	for (size_t r = t->header + 1; r < t->n_rows; r++) {
		double ns = 0;
		const enum gn_cell_kind kind =
			gn_cell_read(t, gn_cell_at(t, r, (uint32_t)(r - t->header)), &ns);

		if (*gn_cell_at(t, r, 0)->text || kind == GN_CELL_TEXT || ns > 0)
			return false;
	}
	return t->n_rows - t->header == t->rows[t->header].n;
}

/* Return true if the site names are in the last column: every row ends with a text and starts with none,
 * and a header, if there is one, contains one of these texts. */
static bool has_names_last(const struct gn_table *t, bool header)
{
	const uint32_t last = t->width - 1;
	bool in_header = !header;

	for (size_t r = t->header + header; r < t->n_rows; r++) {
		if (t->rows[r].n != t->width || !is_text(t, r, last) ||
		    (is_text(t, r, 0) && r != t->header + header))
			return false;
	}
	for (size_t r = t->header + 1; r < t->n_rows && !in_header; r++) {
		for (uint32_t c = 0; c < last; c++)
			in_header |=
				!strcasecmp(gn_cell_at(t, t->header, c)->text, gn_cell_at(t, r, last)->text);
	}
	return in_header && last > 1 && t->rows[t->header].n <= t->width &&
	       t->n_rows - t->header - header > 1;
}

/* Make the last column the first. The rows are copied, because the header may lack its last cell. */
static void move_names_first(struct gn_table *t)
{
	for (size_t r = t->header; r < t->n_rows; r++) {
		struct gn_table_row moved = { .first = t->n_cells, .line = t->rows[r].line };

		for (uint32_t c = 0; c < t->width; c++) {
			const struct gn_cell cell = *gn_cell_at(t, r, c ? c - 1 : t->width - 1);

			if (!gn_table_add_cell(t, cell))
				return;
			moved.n = *cell.text ? c + 1 : moved.n;
		}
		t->rows[r] = moved;
	}
}

/* Text in the first row or column is a name. If only the corner cell has text, the numbers there are
 * names. */
static void find_names(struct matrix *x)
{
	const struct gn_table *t = x->t;
	const char *corner = gn_cell_at(t, t->header, 0)->text;
	/* A matrix without names can have the same text along its whole diagonal. */
	const bool titled =
		is_text(t, t->header, 0) && strcmp(corner, gn_cell_at(t, t->header + 1, 1)->text) != 0;

	for (uint32_t c = 1; c < t->rows[t->header].n; c++)
		x->header_names |= is_text(t, t->header, c);
	for (size_t r = t->header + 1; r < t->n_rows; r++)
		x->row_names |= is_text(t, r, 0);
	if (!x->header_names && !x->row_names)
		x->header_names = x->row_names = titled || has_numbers_for_names(t);
	x->nameless = x->header_names && !x->row_names && has_empty_names(t);
	if (x->header_names && (x->row_names || x->nameless) && titled)
		gn_table_scan_hints(x->times->table, corner);
	x->no_corner = x->header_names && x->row_names && t->header + 1 < t->n_rows &&
		       t->rows[t->header].n + 1 == t->rows[t->header + 1].n &&
		       !strcmp(corner, gn_cell_at(t, t->header + 1, 0)->text);
	x->first_row = t->header + x->header_names;
	x->first_col = x->row_names || x->nameless;
}

static uint32_t count_columns(const struct matrix *x)
{
	const struct gn_table *t = x->t;
	uint32_t widest = 0;

	if (x->header_names)
		return t->rows[t->header].n - (x->first_col && !x->no_corner);
	if (x->row_names)
		return (uint32_t)(t->n_rows - x->first_row);
	for (size_t r = t->header; r < t->n_rows; r++)
		widest = GN_MAX(widest, t->rows[r].n);
	return GN_MAX(widest, (uint32_t)(t->n_rows - t->header));
}

/* Without names on both sides, only its shape shows that a table is a matrix: it is square or triangular,
 * and most times on its diagonal are small. */
static bool has_matrix_shape(const struct matrix *x)
{
	const size_t rows = x->t->n_rows - x->first_row;
	size_t widest = 0, large = 0;

	for (size_t i = 0; i < rows; i++) {
		const uint32_t n = x->t->rows[x->first_row + i].n;
		double own = 0, longest = 0, ns;

		for (uint32_t c = x->first_col; c < n; c++) {
			if (gn_cell_read(x->t, gn_cell_at(x->t, x->first_row + i, c), &ns) != GN_CELL_TIME)
				continue;
			if (c - x->first_col == i)
				own = ns;
			else if (ns > longest)
				longest = ns;
		}
		widest = GN_MAX(widest, (size_t)(n - GN_MIN(n, x->first_col)));
		large += longest > 0 && own > longest / 2;
	}
	return 2 * large < rows && (x->header_names || (widest + 1 >= rows && widest <= rows + 1));
}

/* Rows and columns without a common name are sources and destinations only if the table says so. */
static bool is_about_sites(const struct matrix *x, uint32_t in_header)
{
	const char *corner = gn_cell_at(x->t, x->t->header, 0)->text;

	return !*corner || x->times->n - in_header < x->t->n_rows - x->first_row ||
	       gn_contains_any(corner, "from|source|src|origin|site|region|city|latenc|delay|\\|/") ||
	       gn_table_states_times(x->t);
}

/* Return the index of the site that a cell names. */
static uint32_t named_at(struct matrix *x, size_t row, uint32_t col)
{
	const char *name = gn_cell_at(x->t, row, col)->text;

	if (*name) /* names in the header must match exactly */
		return find_site(x->times, name, row >= x->first_row, gn_cell_location(x->t, row, col));
	gn_diag_error(x->t->m->diag, gn_cell_location(x->t, row, col),
		      "this cell of the latency table must contain a site name");
	return UINT32_MAX;
}

/* Return true for a column of remarks or totals that has no matching row. */
static bool is_extra_column(const struct matrix *x, uint32_t col, const char *name)
{
	const struct gn_table *t = x->t;
	size_t texts = 0, named = 0;

	for (size_t r = x->first_row; r < t->n_rows; r++) {
		const enum gn_cell_kind kind = gn_cell_kind_at(t, r, col);

		if (kind == GN_CELL_TIME && !is_summary(name))
			return false;
		texts += kind == GN_CELL_TEXT;
		named += !strcmp(gn_cell_at(t, r, 0)->text, name);
	}
	return !named && (texts || is_summary(name));
}

static void name_columns(struct matrix *x)
{
	for (uint32_t c = 0; c < x->n_cols; c++) {
		const uint32_t before = x->times->n, col = c + (x->first_col && !x->no_corner);
		const char *name = gn_cell_at(x->t, x->t->header, col)->text;

		if (x->header_names && x->row_names && *name && is_extra_column(x, c + x->first_col, name)) {
			gn_word_list_add(&x->ignored, name);
			x->sites[c] = UINT32_MAX;
			continue;
		}

		x->sites[c] = x->header_names ? named_at(x, x->t->header, col)
			      : x->row_names  ? named_at(x, x->first_row + c, 0)
					      : find_site(x->times,
							  gn_arena_format(&x->t->m->arena, "place-%u", c + 1),
							  false, gn_cell_location(x->t, x->t->header, 0));
		if (x->sites[c] == UINT32_MAX && x->times->n == before && before >= SITES_MAX)
			return; /* the site limit has already been reported */
		if (x->sites[c] != UINT32_MAX && x->times->n == before)
			gn_diag_error(x->t->m->diag,
				      gn_cell_location(x->t, x->t->header, x->header_names ? col : 0),
				      "the site name \"%s\" appears twice; rename one of the sites",
				      x->t->m->sites[x->sites[c]].label);
	}
}

/* Return the site of a row, adding it if it has no column. Return UINT32_MAX after an error. */
static uint32_t site_of_row(struct matrix *x, size_t row)
{
	const size_t i = row - x->first_row;

	if (x->row_names && x->header_names)
		return named_at(x, row, 0);
	if (i < x->n_cols)
		return x->sites[i];
	gn_diag_error(x->t->m->diag, gn_cell_location(x->t, row, 0),
		      "the table has more rows than the %u names in its header; "
		      "start each row with its site name",
		      x->n_cols);
	return UINT32_MAX;
}

static void read_row(struct matrix *x, size_t row, uint32_t from)
{
	const uint32_t n = x->t->rows[row].n - GN_MIN(x->t->rows[row].n, x->first_col);

	if (x->seen[from])
		gn_diag_error(x->t->m->diag, gn_cell_location(x->t, row, 0),
			      "site \"%s\" has a second row; remove or rename one of the rows",
			      x->t->m->sites[from].label);
	if (n > x->n_cols)
		gn_diag_error(x->t->m->diag, gn_cell_location(x->t, row, 0),
			      "this row has %u latency values, but the header "
			      "has %u sites; is a name missing from the header?",
			      n, x->n_cols);
	x->seen[from] = true;
	for (uint32_t c = 0; c < GN_MIN(n, x->n_cols); c++) {
		if (x->sites[c] != UINT32_MAX)
			add_time(x->times, from, x->sites[c], row, c + x->first_col);
	}
}

/* Return true for a row of totals that has no matching column. */
static bool is_summary_row(struct matrix *x, size_t row)
{
	const char *name = gn_cell_at(x->t, row, 0)->text;

	return x->header_names && x->row_names && is_summary(name) && !gn_names_find(&x->times->sites, name);
}

static void drop_summaries(struct matrix *x)
{
	struct gn_table *t = x->times->table;

	for (; t->n_rows > x->first_row && is_summary_row(x, t->n_rows - 1); t->n_rows--)
		gn_word_list_add(&x->ignored, gn_cell_at(t, t->n_rows - 1, 0)->text);
	if (x->ignored.n)
		gn_map_warn(t->m, "ignored rows and columns that are not sites: %s", x->ignored.text);
}

static void read_rows(struct matrix *x)
{
	const uint32_t in_header = x->times->n;
	struct gn_word_list no_row = { .n = 0 }, no_column = { .n = 0 };
	struct gn_map *m = x->t->m;

	drop_summaries(x);
	for (size_t r = x->first_row; r < x->t->n_rows; r++)
		site_of_row(x, r);
	if (!gn_diag_has_errors(m->diag) && x->header_names && x->row_names && !is_about_sites(x, in_header))
		gn_table_reject(
			x->t,
			"no row has the name of a column; if the rows are sources and the columns destinations, write \"from\" in the top-left cell");
	if (gn_diag_has_errors(m->diag))
		return;
	allocate_times(x->times);
	for (size_t r = x->first_row; r < x->t->n_rows; r++)
		read_row(x, r, site_of_row(x, r));
	for (uint32_t i = 0; i < x->times->n; i++) {
		if (!x->seen[i] || i >= in_header)
			gn_word_list_add(x->seen[i] ? &no_column : &no_row, m->sites[i].label);
	}
	if (no_row.n)
		gn_map_warn(m, "sites without a row in the table: %s", no_row.text);
	if (no_column.n)
		gn_map_warn(m, "sites without a column in the table: %s", no_column.text);
}

/* Read the latencies from a table that is laid out as a matrix of sources and destinations into @t. */
static void read_matrix(struct times *t)
{
	struct matrix x = { .times = t, .t = t->table };
	struct gn_map *m = t->table->m;

	if (t->table->n_rows < 2) {
		gn_diag_error(m->diag, GN_FILE_START,
			      "expected a latency table for at least two sites, with a header "
			      "such as from,paris,rome and one row per site");
		return;
	}
	if (has_names_last(x.t, is_text(x.t, x.t->header, 1)))
		move_names_first(t->table);
	find_names(&x);
	if (!(x.header_names && x.row_names) && !has_matrix_shape(&x)) {
		gn_table_reject(
			x.t,
			"it is not a square or triangular matrix with a diagonal near zero; write the site names in the first row and the first column");
		return;
	}
	x.n_cols = count_columns(&x);
	GN_CLEANUP(gn_free_p) uint32_t *sites = x.sites = gn_alloc(x.n_cols, sizeof(*sites));

	name_columns(&x);
	if (!gn_diag_has_errors(m->diag))
		read_rows(&x);
	if (!x.header_names && !x.row_names)
		gn_map_warn(m, "the table has no site names; its sites are called place-1 to place-%u", t->n);
}

/* Reads a latency table in list form, in which each row has two sites and a time measured between them. */

struct columns {
	uint32_t from, to, time;
	bool named; /* the table has a header row */
};

/* Return true if the first word of a column header, as in "source city", is one of @words. */
static bool header_matches(const char *header, const char *words)
{
	char word[24];
	size_t n = strcspn(header, " _-(["), length = 0;

	if (n && n < 20)
		length = (size_t)snprintf(word, sizeof(word), " %.*s ", (int)n, header);
	return length && strcasestr(words, word);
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

static bool find_name_columns(const struct gn_table *t, struct columns *c)
{
	return t->n_rows > t->header && (find_ends(t, c) || has_two_names(t, c) || has_two_numbers(t, c));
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
static uint32_t site_at(struct times *t, size_t row, uint32_t col)
{
	const char *name = gn_cell_at(t->table, row, col)->text;

	if (*name)
		return find_site(t, name, true, gn_cell_location(t->table, row, col));
	gn_diag_error(t->table->m->diag, gn_cell_location(t->table, row, 0),
		      "this row must name two sites, as in paris,rome,22");
	return UINT32_MAX;
}

/* Read the latencies from a table that has one row per source and destination pair into @t. */
static void read_pairs(struct times *t, struct columns c)
{
	struct gn_table *table = t->table;
	struct gn_diagnostics *diag = table->m->diag;
	struct gn_word_list summaries = { .n = 0 };
	size_t rows = table->n_rows;

	if (!find_time(table, &c))
		return;
	while (rows && is_summary(gn_cell_at(table, rows - 1, c.from)->text))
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
	allocate_times(t);
	for (size_t r = table->header + c.named; r < table->n_rows; r++)
		add_time(t, site_at(t, r, c.from), site_at(t, r, c.to), r, c.time);
}

/* Return the mean time from one site to another, or -1 if there is no measurement. */
static double mean(const struct times *t, uint32_t from, uint32_t to)
{
	const size_t at = (size_t)from * t->n + to;

	return t->count[at] ? t->sum[at] / t->count[at] : -1;
}

static void link_pair(struct times *t, uint32_t a, uint32_t b)
{
	struct gn_map *m = t->table->m;
	double there = mean(t, a, b), back = mean(t, b, a);
	struct gn_map_link *link = gn_map_add_link(m, m->sites[a].at);

	/* A zero in only one direction stands for an empty cell, because no real path has zero delay. */
	there = there < 0 || (there == 0 && back > 0) ? back : there;
	back = back < 0 || (back == 0 && there > 0) ? there : back;
	if (!link)
		return;
	if (!t->table->one_way) /* half the mean of the two round-trip times */
		there = back = (there + back) / 4;
	link->ends[0] = m->sites[a].id;
	link->ends[1] = m->sites[b].id;
	link->site[0] = a;
	link->site[1] = b;
	link->directed = true;
	link->dir[0] = (struct gn_map_direction){ .given = true,
						  .has_delay = true,
						  .delay = (gn_dur)llround(there) };
	link->dir[1] =
		(struct gn_map_direction){ .given = true, .has_delay = true, .delay = (gn_dur)llround(back) };
}

/* Warn about the assumptions made for the table, and name the options that override them. */
static void warn_assumptions(const struct gn_table *t)
{
	const char *unit = t->unit == 1e9 ? "s" : t->unit == 1e6 ? "ms" : t->unit == 1e3 ? "us" : "ns";
	const bool unusual = t->unit_known && !t->m->options->unit && t->unit != 1e6;

	const bool unusual_direction = t->one_way && !t->m->options->one_way;
	const char *other = !t->one_way_known && !t->unit_known ? "; use --one-way or --unit to override"
			    : !t->one_way_known			? "; use --one-way to override"
			    : !t->unit_known || unusual		? "; use --unit to override"
								: "";

	if (*other && t->m->options->for_matrix)
		other = "; state the meaning in a first line such as \"RTT in ms\" or \"one-way delay in us\"";
	if (*other || unusual_direction)
		gn_map_warn(t->m, "the table's values are read as %s in %s%s",
			    t->one_way ? "one-way delays" : "round-trip times", unit, other);
}

/* Exclude the sites that have no measurement. */
static void exclude_unlinked(struct times *t, const bool *linked)
{
	struct gn_map *m = t->table->m;
	struct gn_word_list names = { .n = 0 };

	for (uint32_t i = 0; i < t->n; i++) {
		if (linked[i])
			continue;
		m->sites[i].external = true;
		gn_word_list_add(&names, m->sites[i].label);
	}
	if (names.n)
		gn_map_warn(m, "ignored sites that have no measured time: %s", names.text);
}

static void link_sites(struct times *t)
{
	struct gn_map *m = t->table->m;
	bool linked[SITES_MAX] = { false };
	uint32_t pairs = 0, sites = 0;

	for (uint32_t a = 0; a < t->n; a++) {
		for (uint32_t b = a + 1; b < t->n; b++) {
			if (mean(t, a, b) < 0 && mean(t, b, a) < 0)
				continue;
			link_pair(t, a, b);
			linked[a] = linked[b] = true;
			pairs++;
		}
	}
	for (uint32_t i = 0; i < t->n; i++)
		sites += linked[i];
	if (!pairs) {
		gn_diag_error(m->diag, GN_FILE_START,
			      "the table contains no time between two sites; "
			      "expected a row such as paris,rome,22");
		return;
	}
	m->one_way = t->table->one_way;
	if (t->alike.n)
		gn_map_warn(m,
			    "merged site names that differ from another name "
			    "only in accents or case: %s",
			    t->alike.text);
	if (t->within_site)
		gn_map_warn(m, "ignored the times from a site to itself");
	exclude_unlinked(t, linked);
	const uint32_t missing = sites * (sites - 1) / 2 - pairs;

	if (missing && !m->options->for_matrix)
		gn_map_warn(m,
			    "%u %s no measured time and no direct link; that "
			    "traffic is routed through other sites",
			    missing, missing == 1 ? "pair of sites has" : "pairs of sites have");
	warn_assumptions(t->table);
}

/* Set the unit from --unit, or to the default of ms. */
static bool choose_unit(struct gn_table *t)
{
	const char *unit = t->m->options->unit;

	t->unit = unit ? gn_time_unit(unit, strlen(unit)) : 1e6;
	t->unit_known = unit;
	t->one_way = t->one_way_known = t->m->options->one_way;
	if (t->unit > 0)
		return true;
	gn_diag_error(t->m->diag, (struct gn_location){ .line = 0 }, "--unit %s: expected s, ms, us or ns",
		      unit);
	return false;
}

void gn_table_read(struct gn_map *m, const char *text, size_t n)
{
	struct gn_table table = { .m = m };
	struct times times = { .table = &table };
	struct columns columns = { 0 };
	const char *name = strrchr(m->file, '/') ? strrchr(m->file, '/') + 1 : m->file;

	m->measured = true;
	if (!choose_unit(&table))
		return;
	table.one_way_known |= strcasestr(name, "rtt") != NULL;
	if (gn_table_split(&table, text, n)) {
		if (find_name_columns(&table, &columns))
			read_pairs(&times, columns);
		else
			read_matrix(&times);
		if (!gn_diag_has_errors(m->diag))
			link_sites(&times);
	}
	gn_names_done(&times.sites);
	gn_names_done(&times.folded);
	free(times.sum);
	free(times.count);
	free(table.cells);
	free(table.rows);
}
