/* SPDX-License-Identifier: MIT */
#include "report/format.h"

#include <string.h>

#include "store/reader.h"
#include "util/printable.h"

static const char *scaled(char out[GN_NUMBER_MAX], double value, const char *unit)
{
	static const char prefixes[] = "kMGTPE";
	size_t i = 0;

	if (value < 1000) {
		snprintf(out, GN_NUMBER_MAX, "%.4g %s", value, unit);
		return out;
	}
	for (value /= 1000; value >= 1000 && i < sizeof(prefixes) - 2; i++)
		value /= 1000;
	snprintf(out, GN_NUMBER_MAX, "%.3g %c%s", value, prefixes[i], unit);
	return out;
}

const char *gn_bytes(char out[GN_NUMBER_MAX], double bytes)
{
	return scaled(out, bytes, "B");
}

const char *gn_bit_rate(char out[GN_NUMBER_MAX], double bps)
{
	return scaled(out, bps, "bit/s");
}

const char *gn_percent_at(char out[GN_NUMBER_MAX], sqlite3_stmt *q, int column)
{
	snprintf(out, GN_NUMBER_MAX, "%.1f %%", 100 * sqlite3_column_double(q, column));
	return gn_db_is_null(q, column) ? "-" : out;
}

const char *gn_format_exact(char out[GN_NUMBER_MAX], double value)
{
	int digits = 15;

	do
		snprintf(out, GN_NUMBER_MAX, "%.*g", digits, value);
	while (digits++ < 17 && strtod(out, NULL) != value);
	if (!out[strspn(out, "-0123456789")])
		strcat(out, ".0");
	return out;
}

static const char ellipsis[] = "\xe2\x80\xa6";

char *gn_printable_in(char *out, const char *text, size_t columns)
{
	const char *p = text;
	char *end = out, *last = out;

	for (size_t used = 0; *p; used++) {
		const size_t n = gn_printable_length(p);

		if (used == columns) {
			end = last;
			end += sprintf(end, "%s", ellipsis);
			break;
		}
		last = end;
		if (n)
			memcpy(end, p, n);
		else
			*end = '?';
		end += n ? n : 1;
		p += n ? n : 1;
	}
	*end = '\0';
	return out;
}

char *gn_printable(const char *text, size_t columns)
{
	return gn_printable_in(gn_alloc(strlen(text) + sizeof(ellipsis), 1), text, columns);
}

int gn_text_columns(const char *text)
{
	int n = 0;

	for (; *text; text++)
		n += (*text & 0xc0) != 0x80;
	return n;
}

/* Return the last space of @line that leaves at most @room characters before it, or else the first one after
 * them; or NULL if the line needs no break or has no space. */
static const char *find_break(const char *line, int room)
{
	const char *space = NULL;

	for (const char *c = line; *c; c++) {
		space = *c == ' ' && c > line && c[-1] != ' ' ? c : space;
		room -= (*c & 0xc0) != 0x80;
		if (room < 0 && space)
			return space;
	}
	return NULL;
}

static void print_wrapped_line(const char *line, int columns, FILE *f)
{
	int indent = 2, column = 0;

	for (const char *c = line; *c && column < columns / 3; c++) {
		column += (*c & 0xc0) != 0x80;
		indent = c > line && *c == ' ' && c[-1] == ' ' ? column : indent;
	}
	for (const char *space = find_break(line, columns); space;
	     space = find_break(line, columns - indent)) {
		fprintf(f, "%.*s\n%*s", (int)(space - line), line, indent, "");
		line = space + strspn(space, " ");
	}
	fprintf(f, "%s\n", line);
}

void gn_print_wrapped(const char *text, int columns, FILE *f)
{
	for (size_t n; *text; text += n + (text[n] != '\0')) {
		GN_CLEANUP(gn_free_p) char *line = gn_strndup(text, n = strcspn(text, "\n"));

		print_wrapped_line(line, columns, f);
	}
}
