/* SPDX-License-Identifier: MIT */
/* Extracts a latency table from a Markdown page: its lines, the hints in its caption, and the plain text of
 * its cells (GitHub Flavored Markdown, sections 4.10 and 6). */
#include <ctype.h>
#include <string.h>

#include "import/tables/table.h"

/* The longest link target or HTML tag that is recognized. */
enum { MARKUP_MAX = 512 };

const char *gn_end_of_line(const char *s, const char *end)
{
	const char *stop = memchr(s, '\n', (size_t)(end - s));

	return stop ? stop : end;
}

static struct gn_line_range take_line(struct gn_line_range *rest)
{
	const struct gn_line_range line = { rest->from, gn_end_of_line(rest->from, rest->end), rest->line++ };

	rest->from = line.end + (line.end < rest->end);
	return line;
}

static bool contains(struct gn_line_range text, char c)
{
	return memchr(text.from, c, (size_t)(text.end - text.from));
}

static bool consists_of(struct gn_line_range text, const char *characters)
{
	while (text.from < text.end && strchr(characters, *text.from))
		text.from++;
	return text.from == text.end;
}

/* Find the next run of lines that contain a bar and include a delimiter row, and advance @rest past it. */
static bool next_table(struct gn_line_range *rest, struct gn_line_range *ret)
{
	struct gn_line_range run = { 0 };
	bool delimited = false;

	while (rest->from < rest->end) {
		const struct gn_line_range line = take_line(rest);

		if (contains(line, '|')) {
			run = run.from ? run : line;
			run.end = line.end;
			delimited |= contains(line, '-') && consists_of(line, "|:- \t");
		} else if (delimited) {
			break;
		} else {
			run.from = NULL;
		}
	}
	*ret = run;
	return delimited;
}

bool gn_has_markdown_table(const char *text, size_t n)
{
	struct gn_line_range page = { text, text + n, 1 }, table;

	return next_table(&page, &table);
}

/* Count the cells that start with a digit. */
static size_t count_numbers(struct gn_line_range table)
{
	bool at_start = false;
	size_t n = 0;

	for (const char *s = table.from; s < table.end; s++) {
		n += at_start && gn_is_digit(*s);
		at_start = *s == '|' || (at_start && strchr(" \t*_`<", *s));
	}
	return n;
}

/* Scan the last heading and the last line of @before, the text above the table. Other prose is too likely to
 * mention a unit by chance. */
static void scan_caption(struct gn_table *t, struct gn_line_range before)
{
	struct gn_line_range hints[2] = { 0 };

	while (before.from < before.end) {
		const struct gn_line_range line = take_line(&before);

		if (contains(line, '|'))
			hints[0].from = hints[1].from = NULL; /* they belong to another table */
		else if (!consists_of(line, " \t`"))
			hints[*line.from != '#'] = line;
		if (*line.from == '#')
			hints[1].from = NULL;
	}
	for (int i = 0; i < 2; i++)
		if (hints[i].from)
			gn_table_scan_hints(t, gn_map_strndup(t->m, hints[i].from,
							      (size_t)(hints[i].end - hints[i].from)));
}

bool gn_select_markdown_table(struct gn_table *t, struct gn_line_range *page)
{
	struct gn_line_range rest = *page, table, best = { 0 };
	size_t tables = 0, most = 0;

	for (; next_table(&rest, &table); tables++) {
		const size_t numbers = count_numbers(table);

		if (!tables || numbers > most) {
			best = table;
			most = numbers;
		}
	}
	if (!tables)
		return false;
	const struct gn_line_range before = { page->from, best.from, 1 }, after = { best.end, page->end, 1 };

	scan_caption(t, before);
	if (tables > 1)
		gn_map_warn(
			t->m,
			"reading the table on line %u, which has the most numbers; ignored the rest of the page, with %zu other %s",
			best.line, tables - 1, tables == 2 ? "table" : "tables");
	else if (!consists_of(before, " \t\n") || !consists_of(after, " \t\n"))
		gn_map_warn(t->m, "reading the table on line %u; ignored the rest of the page", best.line);
	*page = best;
	return true;
}

/* Return the length of the text from @s up to and including @close, or 0 if @close does not follow soon. */
static size_t length_through(const char *s, char close)
{
	const char *end = memchr(s, close, strnlen(s, MARKUP_MAX));

	return end ? (size_t)(end - s) + 1 : 0;
}

static bool is_word_character(char c)
{
	return isalnum((unsigned char)c) || c & 0x80;
}

/* Return the length of the markup at @s, or 0 if there is none. @previous is the last character kept. */
static size_t markup_length(const char *s, char previous)
{
	const size_t bracket = *s == '[' ? length_through(s, ']') : 0;

	if (*s == '*' || *s == '`')
		return 1;
	if (*s == '_') /* an underscore within a word is not emphasis */
		return !is_word_character(previous) || !is_word_character(s[1]);
	if (bracket)
		return s[1] == '^' ? bracket : s[bracket] == '(';
	if (*s == ']' && s[1] == '(')
		return length_through(s, ')');
	return *s == '<' && (s[1] == '/' || isalpha((unsigned char)s[1])) ? length_through(s, '>') : 0;
}

void gn_strip_markdown(char *text)
{
	char *to = text;

	for (const char *s = text; *s;) {
		const size_t n = markup_length(s, to > text ? to[-1] : ' ');

		if ((n && !strncasecmp(s, "<br", 3)) || !strncmp(s, "&nbsp;", 6)) {
			s += n ? n : 6;
			*to++ = ' ';
		} else if (n) {
			s += n;
		} else {
			s += *s == '\\' && ispunct((unsigned char)s[1]);
			*to++ = *s++;
		}
	}
	while (to > text && to[-1] == ' ')
		to--;
	*to = '\0';
}
