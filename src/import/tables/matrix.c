/* SPDX-License-Identifier: MIT */
/*
 * Reads a latency matrix, in which each cell is the time from the row's site to the column's site. Site
 * names may be in the header row, the first or last column, both or neither. Rows and columns may list
 * different sites, in any order.
 */
#include <string.h>

#include "import/tables/times.h"

struct matrix {
	struct gn_site_times *times;
	const struct gn_table *t;
	bool header_names, row_names; /* there are names in the header row, in the first column */
	bool no_corner;		      /* the header has no cell above the column of names */
	bool nameless;		      /* the column for names has a title but is empty */
	size_t first_row;	      /* first row of times */
	uint32_t first_col, n_cols;
	uint32_t *sites;	       /* site index of each column of times */
	bool seen[GN_TABLE_SITES_MAX]; /* for each site, whether its row has been read */
	struct gn_word_list ignored;   /* names of the rows and columns that are not sites */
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
		return gn_times_find_site(x->times, name, row >= x->first_row,
					  gn_cell_location(x->t, row, col));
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

		if (kind == GN_CELL_TIME && !gn_is_summary_label(name))
			return false;
		texts += kind == GN_CELL_TEXT;
		named += !strcmp(gn_cell_at(t, r, 0)->text, name);
	}
	return !named && (texts || gn_is_summary_label(name));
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
			      : x->row_names
				      ? named_at(x, x->first_row + c, 0)
				      : gn_times_find_site(
						x->times, gn_arena_format(&x->t->m->arena, "place-%u", c + 1),
						false, gn_cell_location(x->t, x->t->header, 0));
		if (x->sites[c] == UINT32_MAX && x->times->n == before && before >= GN_TABLE_SITES_MAX)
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
			gn_times_add(x->times, from, x->sites[c], row, c + x->first_col);
	}
}

/* Return true for a row of totals that has no matching column. */
static bool is_summary_row(struct matrix *x, size_t row)
{
	const char *name = gn_cell_at(x->t, row, 0)->text;

	return x->header_names && x->row_names && gn_is_summary_label(name) &&
	       !gn_names_find(&x->times->sites, name);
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
	gn_times_allocate(x->times);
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

void gn_times_read_matrix(struct gn_site_times *t)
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
