/* SPDX-License-Identifier: MIT */
/* Parses the text of a latency table into cells with a known time unit. The field and decimal separators are
 * those that best fit the whole text. Lines that start with # are comments, and the empty rows and columns
 * that spreadsheets export are dropped. */
#include "import/tables/table.h"

#include <string.h>

enum { CELLS_MAX = 10000000, SAMPLE_LINES = 200, QUOTED_MAX = 4096 };

struct split {
	struct gn_table *t;
	const char *s, *end;
	uint32_t line;
	const char *line_start;
	char separator; /* ' ' means any run of whitespace */
};

static bool is_letter(char c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c & 0x80;
}

/* Find a time unit in brackets, after "in", or at the end of @words, as in "RTT [s]", "times in us" or
 * "rtt_ms". Return: the unit in ns, or 0. */
static double unit_in(const char *words)
{
	const char *before = "";
	size_t n_before = 0;

	for (const char *s = words; *s;) {
		const char *from = s;

		while (is_letter(*s))
			s++;
		const size_t n = (size_t)(s - from);
		const bool bracketed = from > words && strchr("[(", from[-1]) && *s && strchr("])", *s);
		const bool after_in = n_before == 2 && !strncasecmp(before, "in", 2);
		const bool last = !*s && (from == words || !strchr("'0123456789", from[-1]));
		const double ns = bracketed || after_in || last ? gn_time_unit(from, n) : 0;

		if (ns > 0)
			return ns;
		if (n) {
			before = from;
			n_before = n;
		}
		s += !n;
	}
	return 0;
}

void gn_table_scan_hints(struct gn_table *t, const char *words)
{
	const double unit = unit_in(words);

	if (unit > 0 && !t->m->options->unit) {
		t->unit = unit;
		t->unit_known = true;
	}
	t->one_way |= gn_contains_any(words, "one-way|one way|oneway|owd");
	t->one_way_known |= t->one_way || gn_contains_any(words, "rtt|round trip|round-trip|round_trip|ping");
}

/* Return the position after the closing quote of the string at @s, or NULL if the quote is not closed and
 * so is an ordinary character. */
static const char *skip_quoted(const char *s, const char *end)
{
	end = GN_MIN(end, s + QUOTED_MAX);
	for (s++; s < end; s++) {
		if (*s == '"' && (s + 1 == end || s[1] != '"'))
			return s + 1;
		s += *s == '"';
	}
	return NULL;
}

static uint32_t count_in_line(const char *s, const char *end, char separator)
{
	uint32_t n = 0;

	for (; s < end; s++) {
		const char *after = *s == '"' ? skip_quoted(s, end) : NULL;

		if (after)
			s = after - 1;
		else
			n += *s == separator;
	}
	return n;
}

/* Score @separator by the number of lines that contain it and the number of lines that agree on its count. */
static uint32_t separator_score(const char *text, const char *end, char separator)
{
	uint32_t counts[SAMPLE_LINES], n = 0, any = 0, best = 0;

	for (const char *s = text; s < end && n < SAMPLE_LINES;) {
		const char *stop = gn_end_of_line(s, end);

		if (s < stop && *s != '#')
			counts[n++] = count_in_line(s, stop, separator);
		s = stop + 1;
	}
	for (uint32_t i = 0; i < n; i++) {
		uint32_t same = 0;

		for (uint32_t k = 0; k < n && counts[i]; k++)
			same += counts[k] == counts[i];
		best = GN_MAX(best, same);
		any += counts[i] > 0;
	}
	return 2 * any >= n ? 2 * any + best : 0;
}

/* Detect text such as "0 12,5 88", in which commas are decimal separators and spaces separate the cells. */
static bool has_blanks_between_numbers(const char *text, const char *end)
{
	bool between = false;

	for (const char *s = text + 1; s + 1 < end; s++) {
		const bool numbers = gn_is_digit(s[-1]) && gn_is_digit(s[1]);

		if (*s == ',' && !numbers)
			return false;
		between |= (*s == ' ' || *s == '\t') && numbers;
	}
	return between;
}

static char find_separator(const char *text, const char *end)
{
	static const char candidates[] = "\t;|,";
	uint32_t best = 0;
	char found = ' ';

	for (const char *c = candidates; *c; c++) {
		const uint32_t fits = separator_score(text, end, *c);

		if (fits <= best || (*c == ',' && has_blanks_between_numbers(text, end)))
			continue;
		best = fits;
		found = *c;
	}
	return found;
}

static bool is_separator(const struct split *x, char c)
{
	return x->separator == ' ' ? c == ' ' || c == '\t' : c == x->separator;
}

static bool is_blank(const struct split *x, char c)
{
	return (c == ' ' || c == '\t') && c != x->separator;
}

/* A quote inside a quoted field is doubled (RFC 4180, section 2.7). */
static void unescape_quotes(char *text)
{
	char *to = text;

	for (; *text; text++) {
		*to++ = *text;
		text += *text == '"' && text[1] == '"';
	}
	*to = '\0';
}

bool gn_table_add_cell(struct gn_table *t, struct gn_cell cell)
{
	if (gn_diag_oom(t->m->diag, !gn_grow(&t->cells, t->n_cells, &t->cap_cells, sizeof(cell))))
		return false;
	t->cells[t->n_cells++] = cell;
	return true;
}

static void add_cell(struct split *x, const char *from, const char *stop)
{
	struct gn_table *t = x->t;
	struct gn_table_row *row = &t->rows[t->n_rows - 1];
	const bool quoted = stop - from >= 2 && *from == '"' && stop[-1] == '"';
	char *text = gn_map_strndup(t->m, from + quoted, (size_t)(stop - from) - 2 * quoted);

	if (quoted)
		unescape_quotes(text);
	if (x->separator == '|')
		gn_strip_markdown(text);
	text += strspn(text, " ");
	if (gn_table_add_cell(t, (struct gn_cell){ text, (uint32_t)(from - x->line_start) + 1 }) && *text)
		row->n = (uint32_t)(t->n_cells - row->first);
}

/* Read cells up to the end of the line. A quoted cell may span several lines. */
static void read_row(struct split *x)
{
	bool last = false;

	while (!last) {
		while (x->s < x->end && is_blank(x, *x->s))
			x->s++;
		const char *from = x->s;
		const char *quoted = x->s < x->end && *x->s == '"' ? skip_quoted(x->s, x->end) : NULL;

		for (const char *c = from; quoted && c < quoted; c++)
			x->line += *c == '\n';
		x->s = quoted ? quoted : x->s;
		while (x->s < x->end && *x->s != '\n' && !is_separator(x, *x->s))
			x->s += 1 +
				(x->separator == '|' && *x->s == '\\' && x->s + 1 < x->end && x->s[1] == '|');
		const char *stop = x->s;

		while (stop > from && is_blank(x, stop[-1]))
			stop--;
		add_cell(x, from, stop);
		while (x->separator == ' ' && x->s < x->end && is_separator(x, *x->s))
			x->s++;
		last = x->s >= x->end || *x->s == '\n';
		x->s += x->separator != ' ' && !last;
	}
}

static void read_line(struct split *x)
{
	struct gn_table *t = x->t;
	const char *stop = gn_end_of_line(x->s, x->end), *first = x->s;

	x->line_start = x->s;
	while (first < stop && (*first == ' ' || *first == '\t'))
		first++;
	if (first == stop || *first == '#' || (stop - first >= 3 && !memcmp(first, "```", 3))) {
		if (first < stop && !t->n_rows)
			gn_table_scan_hints(t, gn_map_strndup(t->m, first, (size_t)(stop - first)));
		x->s = stop;
		return;
	}
	if (x->separator == ' ')
		x->s = first;
	if (gn_diag_oom(t->m->diag, !gn_grow(&t->rows, t->n_rows, &t->cap_rows, sizeof(*t->rows))))
		return;
	t->rows[t->n_rows++] = (struct gn_table_row){ .first = t->n_cells, .line = x->line };
	read_row(x);
	/* Drop the row if it is empty or is a Markdown header rule such as |---|:--:|. */
	struct gn_table_row *row = &t->rows[t->n_rows - 1];
	bool is_rule = x->separator == '|';

	for (uint32_t i = 0; i < row->n && is_rule; i++) {
		const char *text = t->cells[row->first + i].text;

		is_rule = strspn(text, ":-") == strlen(text);
	}
	if (!row->n || is_rule) {
		t->n_cells = row->first;
		t->n_rows--;
	}
}

/* Remove empty columns. */
static void drop_columns(struct gn_table *t, uint32_t widest)
{
	GN_CLEANUP(gn_free_p) uint32_t *to = gn_alloc(widest, sizeof(*to));
	uint32_t kept = 0;

	for (size_t r = 0; r < t->n_rows; r++) {
		for (uint32_t c = 0; c < t->rows[r].n; c++)
			to[c] |= *t->cells[t->rows[r].first + c].text != '\0';
	}
	for (uint32_t c = 0; c < widest; c++)
		to[c] = to[c] ? kept++ : UINT32_MAX;
	for (size_t r = 0; r < t->n_rows && kept < widest; r++) {
		struct gn_table_row *row = &t->rows[r];
		uint32_t n = 0;

		for (uint32_t c = 0; c < row->n; c++) {
			if (to[c] == UINT32_MAX)
				continue;
			t->cells[row->first + to[c]] = t->cells[row->first + c];
			n = to[c] + 1;
		}
		row->n = n;
	}
}

/* Find the most common row width; the largest width wins a tie. */
static void find_width(struct gn_table *t, uint32_t widest)
{
	GN_CLEANUP(gn_free_p) uint32_t *rows = gn_alloc(widest + 1u, sizeof(*rows));
	uint32_t most = 0;

	for (size_t r = 0; r < t->n_rows; r++)
		rows[t->rows[r].n]++;
	for (uint32_t w = 1; w <= widest; w++) {
		if (!rows[w] || rows[w] < most)
			continue;
		most = rows[w];
		t->width = w;
	}
}

/* Detect the decimal separator: 14,2 and 0,123 indicate a comma, whereas 1,234 is ambiguous. */
static void find_decimal(struct gn_table *t)
{
	size_t commas = 0, points = 0, either = 0;
	const char *unclear = NULL;

	for (size_t i = 0; i < t->n_cells; i++) {
		const char *text = t->cells[i].text, *mark = strpbrk(text, ",.");

		if (!mark || *text < '0' || *text > '9' ||
		    strspn(text, "0123456789") != (size_t)(mark - text))
			continue;
		const char *last = strrchr(mark, *mark == ',' ? '.' : ',');
		const char decides = last ? *last : *mark;
		const size_t digits = strspn((last ? last : mark) + 1, "0123456789");
		const char after = (last ? last : mark)[1 + digits];
		const bool clear = last || digits != 3 || *text == '0' || mark - text > 3;

		if (after == ',' || after == '.')
			continue; /* an IP address or a date */
		commas += decides == ',' && clear;
		points += decides == '.' && clear;
		either += decides == ',' && !clear;
		unclear = decides == ',' && !clear && !unclear ? text : unclear;
	}
	t->decimal = commas > points || (either && !commas && !points) ? ',' : '.';
	if (unclear && !commas && !points)
		gn_map_warn(t->m,
			    "the comma in \"%.40s\" is read as a decimal separator; "
			    "if it separates thousands, remove it",
			    unclear);
}

/* R omits the corner cell, so the header starts with the name of the first row. */
static bool lacks_corner(const struct gn_table *t, size_t row)
{
	return row + 1 < t->n_rows && t->rows[row].n + 1 == t->rows[row + 1].n &&
	       !strcmp(gn_cell_at(t, row, 0)->text, gn_cell_at(t, row + 1, 0)->text);
}

/* Skip title rows, which have one or two filled cells and are narrower than the table. */
static void skip_titles(struct gn_table *t)
{
	for (; t->header + 1 < t->n_rows; t->header++) {
		const struct gn_table_row *row = &t->rows[t->header];
		uint32_t filled = 0, texts = 0;

		for (uint32_t c = 0; c < row->n; c++) {
			enum gn_cell_kind kind = gn_cell_kind_at(t, t->header, c);

			filled += kind != GN_CELL_EMPTY;
			texts += kind == GN_CELL_TEXT;
		}
		if (!texts || filled > 2 || row->n >= t->width || lacks_corner(t, t->header))
			return;
		for (uint32_t c = 0; c < row->n; c++)
			gn_table_scan_hints(t, t->cells[row->first + c].text);
	}
}

/* Consume a row below the header that contains only units or dashes. */
static void read_unit_row(struct gn_table *t)
{
	const size_t at = t->header + 1;
	const char *unit = "";

	if (at >= t->n_rows || *gn_cell_at(t, at, 0)->text ||
	    gn_cell_kind_at(t, t->header, 1) != GN_CELL_TEXT)
		return;
	for (uint32_t c = 1; c < t->rows[at].n; c++) {
		const char *text = gn_cell_at(t, at, c)->text;
		const size_t from = strspn(text, "[("), n = strcspn(text + from, "])");
		const bool is_unit = gn_time_unit(text + from, n) > 0;

		if (!is_unit && !gn_is_missing_value(text))
			return;
		unit = is_unit ? text : unit;
	}
	gn_table_scan_hints(t, unit);
	memmove(&t->rows[at], &t->rows[at + 1], (t->n_rows - at - 1) * sizeof(*t->rows));
	t->n_rows--;
}

const struct gn_cell *gn_cell_at(const struct gn_table *t, size_t row, uint32_t col)
{
	static const struct gn_cell none = { .text = "" };

	return row < t->n_rows && col < t->rows[row].n ? &t->cells[t->rows[row].first + col] : &none;
}

struct gn_location gn_cell_location(const struct gn_table *t, size_t row, uint32_t col)
{
	const struct gn_table_row *r = &t->rows[row];

	return (struct gn_location){ .line = r->line, .col = col < r->n ? t->cells[r->first + col].col : 1 };
}

enum gn_cell_kind gn_cell_read(const struct gn_table *t, const struct gn_cell *c, double *ret_ns)
{
	/* ping prints "<1ms" for a time below its resolution. */
	const char *text = c->text + (*c->text == '<');

	if (gn_is_missing_value(c->text))
		return GN_CELL_EMPTY;
	return gn_time_read(text, t->decimal, t->unit, ret_ns) ? GN_CELL_TIME : GN_CELL_TEXT;
}

bool gn_table_split(struct gn_table *t, const char *text, size_t n)
{
	struct split x = { .t = t, .s = text, .end = text + n, .line = 1 };
	struct gn_line_range page = { text, x.end, 1 };
	const char *first = gn_end_of_line(text, x.end);
	uint32_t widest = 0;

	if (gn_select_markdown_table(t, &page)) {
		x = (struct split){
			.t = t, .s = page.from, .end = page.end, .line = page.line, .separator = '|'
		};
	} else if (first - text >= 5 && !memcmp(text, "sep=", 4)) { /* Excel's separator declaration */
		x.separator = text[4];
		x.s = first;
	} else {
		x.separator = find_separator(text, x.end);
	}
	while (x.s < x.end && !t->m->diag->no_memory && t->n_cells < CELLS_MAX) {
		if (*x.s == '\n') {
			x.s++;
			x.line++;
		} else {
			read_line(&x);
		}
	}
	if (t->n_cells >= CELLS_MAX)
		gn_diag_error(t->m->diag, (struct gn_location){ .line = x.line, .col = 1 },
			      "the table has more than %d cells", CELLS_MAX);
	if (gn_diag_has_errors(t->m->diag))
		return false;
	for (size_t r = 0; r < t->n_rows; r++)
		widest = GN_MAX(widest, t->rows[r].n);
	drop_columns(t, widest);
	find_width(t, widest);
	find_decimal(t);
	skip_titles(t);
	read_unit_row(t);
	return gn_table_check_contents(t);
}
