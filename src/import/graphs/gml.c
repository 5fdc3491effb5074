/* SPDX-License-Identifier: MIT */
/* Reads GML, a list of keys whose values are numbers, quoted strings or lists in brackets. Only the node
 * and edge lists inside the graph list are used; lists nested deeper are skipped. */
#include <string.h>

#include "import/graphs/graphs.h"
#include "util/utf8.h"

enum { DEPTH_MAX = 64 };

enum token_type { TOKEN_END, TOKEN_WORD, TOKEN_TEXT, TOKEN_OPEN, TOKEN_CLOSE };

struct gml {
	struct gn_map *m;
	struct gn_scanner in;
	bool stop; /* a fatal error has occurred */

	enum token_type type;
	const char *text; /* text of the current token */
	struct gn_location at;
};

static void skip_blanks(struct gml *g)
{
	while (g->in.s < g->in.end) {
		const bool comment = *g->in.s == '#';

		if (!comment && !strchr(" \t\r\n", *g->in.s))
			return;
		do
			gn_scanner_step(&g->in);
		while (comment && g->in.s < g->in.end && *g->in.s != '\n');
	}
}

static void stop(struct gml *g, struct gn_location at, const char *why)
{
	if (!g->stop)
		gn_diag_error(g->m->diag, at, "invalid GML: %s", why);
	g->stop = true;
	g->type = TOKEN_END;
}

/* Decode the character entity (&...;) at @s into UTF-8. Return: its length in the input, or 0 if there is
 * none. */
static size_t entity(const char *s, const char *end, char ret[5])
{
	static const char *const names[][2] = {
		{ "&amp;", "&" }, { "&quot;", "\"" }, { "&lt;", "<" }, { "&gt;", ">" }, { "&apos;", "'" },
	};
	const size_t left = (size_t)(end - s);
	char number[12], *rest;

	for (size_t k = 0; k < GN_ARRAY_LEN(names); k++) {
		size_t n = strlen(names[k][0]);

		if (left < n || memcmp(s, names[k][0], n))
			continue;
		snprintf(ret, 5, "%s", names[k][1]);
		return n;
	}
	if (left < 4 || s[1] != '#')
		return 0;
	const bool hexadecimal = s[2] == 'x' || s[2] == 'X';
	const size_t from = hexadecimal ? 3 : 2;

	snprintf(number, sizeof(number), "%.*s", (int)GN_MIN(left - from, sizeof(number) - 1), s + from);
	const unsigned long c = strtoul(number, &rest, hexadecimal ? 16 : 10);

	if (rest == number || *rest != ';' || c < 0x20 || c > 0x10ffff)
		return 0;
	ret[gn_utf8_write((uint32_t)c, ret)] = '\0';
	return from + (size_t)(rest - number) + 1;
}

/* Return the text from @from to g->in.s with its character entities decoded. */
static const char *decode(struct gml *g, const char *from)
{
	char *out = gn_arena_alloc(&g->m->arena, (size_t)(g->in.s - from)), one[5];
	size_t n = 0;

	while (from < g->in.s) {
		size_t taken = *from == '&' ? entity(from, g->in.s, one) : 0;

		if (!taken) {
			out[n++] = *from++;
			continue;
		}
		for (const char *c = one; *c; c++)
			out[n++] = *c; /* always shorter than the entity */
		from += taken;
	}
	return gn_map_strndup(g->m, out, n);
}

static void next_text(struct gml *g)
{
	const char *from = g->in.s + 1;

	do
		gn_scanner_step(&g->in);
	while (g->in.s < g->in.end && *g->in.s != '"');
	if (g->in.s >= g->in.end) {
		stop(g, g->at, "unterminated string");
		return;
	}
	g->text = decode(g, from);
	g->type = TOKEN_TEXT;
	gn_scanner_step(&g->in);
}

static void next_token(struct gml *g)
{
	skip_blanks(g);
	g->at = g->in.at;
	g->type = TOKEN_END;
	if (g->in.s >= g->in.end || g->stop)
		return;
	if (*g->in.s == '"') {
		next_text(g);
		return;
	}
	if (*g->in.s == '[' || *g->in.s == ']') {
		g->type = *g->in.s == '[' ? TOKEN_OPEN : TOKEN_CLOSE;
		gn_scanner_step(&g->in);
		return;
	}
	const char *from = g->in.s;

	while (g->in.s < g->in.end && !strchr(" \t\r\n[]\"#", *g->in.s))
		gn_scanner_step(&g->in);
	g->text = gn_map_strndup(g->m, from, (size_t)(g->in.s - from));
	g->type = TOKEN_WORD;
}

/* Accept more characters in keys than the GML specification does, as other parsers do. */
static bool is_key(const char *text)
{
	static const char characters[] = "0123456789-."
					 "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_";

	return *text && !strchr("0123456789-.", *text) && strspn(text, characters) == strlen(text);
}

/* The role of a list, which depends on its key and its parent list. */
enum list { LIST_FILE, LIST_GRAPH, LIST_NODE, LIST_EDGE, LIST_OTHER };

static enum list list_role(const char *key, enum list within)
{
	if (within == LIST_FILE && !strcasecmp(key, "graph"))
		return LIST_GRAPH;
	if (within == LIST_GRAPH && !strcasecmp(key, "node"))
		return LIST_NODE;
	if (within == LIST_GRAPH && !strcasecmp(key, "edge"))
		return LIST_EDGE;
	return LIST_OTHER;
}

static void set_attribute(struct gml *g, enum list list, const char *key)
{
	struct gn_map *m = g->m;

	switch (list) {
	case LIST_GRAPH:
		if (!strcasecmp(key, "directed"))
			m->directed = !strcmp(g->text, "1");
		gn_map_set_attr(m, key, g->text);
		return;
	case LIST_NODE:
		gn_map_set_site_attr(m, &m->sites[m->n_sites - 1], key, g->text, g->at);
		return;
	case LIST_EDGE:
		gn_map_set_link_attr(m, &m->links[m->n_links - 1], key, g->text, g->at);
		return;
	case LIST_FILE:
		gn_map_ignore(m, GN_IGNORED_OF_FILE, key);
		return;
	case LIST_OTHER:
		return;
	}
}

static void read_list(struct gml *g, enum list list, struct gn_location from, unsigned depth);

static void read_value(struct gml *g, enum list list, const char *key, struct gn_location at, unsigned depth)
{
	next_token(g);
	if (g->stop)
		return;
	if (g->type == TOKEN_END || g->type == TOKEN_CLOSE) {
		stop(g, at, "the key has no value");
		return;
	}
	if (g->type != TOKEN_OPEN) {
		set_attribute(g, list, key);
		return;
	}
	enum list inner = list_role(key, list);

	if (inner == LIST_OTHER && list != LIST_OTHER)
		gn_map_ignore(g->m,
			      list == LIST_NODE	  ? GN_IGNORED_OF_NODE
			      : list == LIST_EDGE ? GN_IGNORED_OF_LINK
						  : GN_IGNORED_OF_FILE,
			      key);
	if (depth >= DEPTH_MAX)
		stop(g, g->at, "lists are nested more than 64 levels deep");
	else if ((inner == LIST_NODE && !gn_map_add_site(g->m, at)) ||
		 (inner == LIST_EDGE && !gn_map_add_link(g->m, at)))
		g->stop = true; /* the cause is already in the diagnostics */
	else
		read_list(g, inner, g->at, depth + 1);
}

/* Read keys and values up to the end of the list. @from is the location of its opening bracket. */
static void read_list(struct gml *g, enum list list, struct gn_location from, unsigned depth)
{
	const enum token_type last = list == LIST_FILE ? TOKEN_END : TOKEN_CLOSE;

	for (next_token(g); !g->stop && g->type != last; next_token(g)) {
		if (g->type == TOKEN_END)
			stop(g, from, "missing ] for the list that starts here");
		else if (g->type == TOKEN_CLOSE)
			stop(g, g->at, "unmatched ]");
		else if (g->type != TOKEN_WORD || !is_key(g->text))
			stop(g, g->at, "expected a key");
		else
			read_value(g, list, g->text, g->at, depth);
	}
}

void gn_gml_read_at(struct gn_map *m, const char *text, size_t n, uint32_t line)
{
	struct gml g = { .m = m, .in = { text, text + n, { .line = line + 1, .col = 1 } } };

	read_list(&g, LIST_FILE, g.at, 0);
	if (!g.stop && !m->n_sites)
		gn_diag_error(m->diag, (struct gn_location){ .line = line + 1, .col = 1 },
			      "the file contains no GML graph with nodes; "
			      "expected graph [ node [ id 1 ] ... ]");
	for (size_t i = 0; i < m->n_links; i++)
		m->links[i].directed = m->directed; /* the key may come after the edges */
}

void gn_gml_read(struct gn_map *m, const char *text, size_t n)
{
	gn_gml_read_at(m, text, n, 0);
}
