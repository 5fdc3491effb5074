/* SPDX-License-Identifier: MIT */
#include "history/files/edn.h"

#include <ctype.h>
#include <string.h>

enum { DEPTH_MAX = 64, VALUES_MAX = 10000000 };

static bool is_one_of(int c, const char *bytes)
{
	return c > 0 && strchr(bytes, c);
}

int gn_edn_peek(struct gn_edn_parser *p)
{
	for (bool in_comment = false; p->at < p->end; p->at++) {
		in_comment = *p->at == ';' || (in_comment && *p->at != '\n');
		if (!in_comment && *p->at != ' ' && !is_one_of(*p->at, ",\n\t"))
			return (unsigned char)*p->at;
		p->line += *p->at == '\n';
	}
	return EOF;
}

static void skip_word(struct gn_edn_parser *p)
{
	while (p->at < p->end && (unsigned char)*p->at > ' ' && !strchr(",;\"()[]{}", *p->at))
		p->at++;
}

static int parse_string(struct gn_edn_parser *p, struct gn_edn *v, struct gn_err *err)
{
	uint32_t lines = 0;

	for (v->text = ++p->at; p->at < p->end && *p->at != '"'; p->at++) {
		lines += *p->at == '\n';
		if (*p->at == '\\' && p->at + 1 < p->end) {
			v->kind = GN_EDN_ESCAPED;
			p->at++;
		}
	}
	if (p->at == p->end)
		return gn_fail(err, -EINVAL, "a string is not closed; the file may have been cut off");
	v->n = (uint32_t)(p->at++ - v->text);
	p->line += lines;
	return 0;
}

static void parse_word(struct gn_edn_parser *p, struct gn_edn *v)
{
	const bool is_keyword = *p->at == ':';

	v->text = p->at + is_keyword;
	p->at += *p->at == '\\' && p->at + 1 < p->end ? 2 : 1; /* a character, such as \[ */
	skip_word(p);
	v->n = (uint32_t)(p->at - v->text);
	if (!is_keyword && (gn_edn_is(v, "nil") || gn_edn_is(v, "null")))
		v->kind = GN_EDN_NIL;
}

/* JSON has a colon between a name and its value. In EDN, a colon that follows white space begins a keyword.
 */
static void skip_colon(struct gn_edn_parser *p)
{
	const char *quote = p->at;

	if (gn_edn_peek(p) == ':' &&
	    (p->at == quote || (p->at + 1 < p->end && is_one_of(p->at[1], " \t\n\"[{"))))
		p->at++;
}

static int parse_value(struct gn_edn_parser *p, unsigned depth, struct gn_err *err);

/* Parse the members of the last value, from its opening bracket on. */
static int parse_members(struct gn_edn_parser *p, unsigned depth, struct gn_err *err)
{
	const size_t own = p->n_values - 1;
	const char open = *p->at++, close = open == '(' ? ')' : open == '[' ? ']' : '}';
	const bool is_map = p->values[own].kind == GN_EDN_MAP;
	const uint32_t line = p->line;
	uint32_t n = 0;

	for (int c; (c = gn_edn_peek(p)) != close;) {
		const size_t before = p->n_values;

		if (c == EOF) {
			p->line = line;
			return gn_fail(err, -EINVAL, "\"%c\" is not closed; the file may have been cut off",
				       open);
		}
		const int r = parse_value(p, depth + 1, err);

		if (r)
			return r;
		n += p->n_values > before;
		if (is_map && n % 2 && c == '"')
			skip_colon(p);
	}
	p->at++;
	p->values[own].n = n;
	p->values[own].size = (uint32_t)(p->n_values - own);
	return is_map && n % 2 ? gn_fail(err, -EINVAL, "a name in a map has no value") : 0;
}

/* A value that "#_" discards adds nothing to p->values, and neither does the metadata after "^". */
static int parse_value(struct gn_edn_parser *p, unsigned depth, struct gn_err *err)
{
	const int c = gn_edn_peek(p), second = p->end - p->at > 1 ? p->at[1] : EOF;
	const size_t before = p->n_values;

	if (depth > DEPTH_MAX)
		return gn_fail(err, -EINVAL, "values are nested more than %d deep", DEPTH_MAX);
	if (c == EOF || is_one_of(c, ")]}"))
		return gn_fail(err, -EINVAL, "expected a value; check the brackets");
	if (c < ' ')
		return gn_fail(err, -EINVAL, "this is not text; use history.edn, not a binary file");
	if (c == '^' || (c == '#' && second == '_')) {
		p->at += c == '^' ? 1 : 2;
		const int r = parse_value(p, depth + 1, err);

		p->n_values = before;
		return r;
	}
	if (c == '#' && !is_one_of(second, "{#'")) { /* a tag, such as #jepsen.history.Op */
		skip_word(p);
		return parse_value(p, depth + 1, err);
	}
	if (p->n_values == VALUES_MAX)
		return gn_fail(err, -EINVAL, "an entry has more than %d values, which is the limit",
			       VALUES_MAX);
	struct gn_edn *v = GN_APPEND(p->values, p->n_values, p->values_cap);

	*v = (struct gn_edn){ .text = "", .size = 1, .kind = GN_EDN_SCALAR, .is_quoted = c == '"' };
	if (c == '"')
		return parse_string(p, v, err);
	if (!is_one_of(c, "([{") && (c != '#' || second != '{')) {
		parse_word(p, v);
		return 0;
	}
	v->kind = c == '#' ? GN_EDN_SET : c == '{' ? GN_EDN_MAP : GN_EDN_LIST;
	p->at += c == '#';
	return parse_members(p, depth, err);
}

int gn_edn_parse(struct gn_edn_parser *p, struct gn_err *err)
{
	return parse_value(p, 0, err);
}

bool gn_edn_is(const struct gn_edn *v, const char *word)
{
	return v && v->kind == GN_EDN_SCALAR && v->n == strlen(word) && !memcmp(v->text, word, v->n);
}

int64_t gn_edn_natural(const struct gn_edn *v)
{
	if (!v || v->kind != GN_EDN_SCALAR || !v->n || v->n > 19)
		return -1;
	uint64_t number = 0;

	for (uint32_t i = 0; i < v->n; i++) {
		if (!isdigit((unsigned char)v->text[i]))
			return -1;
		number = 10 * number + (uint64_t)(v->text[i] - '0');
	}
	return number >> 61 ? -1 : (int64_t)number;
}
