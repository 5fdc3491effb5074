/* SPDX-License-Identifier: MIT */
/* Reads `overlay: file`: two node names per line, as graph libraries and spreadsheets export them. */
#include <string.h>

#include "topo/gossip/gossip.h"

struct pairs_reader {
	struct gn_planning *p;
	struct gn_edges *edges;
	struct gn_location at; /* position of the current line */
};

/* Return the member named @name, or GN_NONE after reporting an error. */
static uint32_t find_member(struct pairs_reader *r, const char *name, uint32_t col)
{
	const struct gn_yaml written = { .text = name, .loc = { r->at.source, r->at.line, col } };
	const struct gn_field field = { .at = &written, .text = name };
	struct gn_name found;

	if (!gn_planning_resolve(r->p, &field, &found))
		return GN_NONE;
	if (found.group) {
		gn_diag_error(r->p->diag, written.loc,
			      "%s is a group, but an overlay edge connects two single nodes", name);
		return GN_NONE;
	}
	uint32_t member = gn_member_of(&r->p->t, found.first);

	if (member == GN_NONE)
		gn_diag_error(r->p->diag, written.loc, "%s does not gossip, so it cannot be in the overlay",
			      name);
	return member;
}

/* Split a line into words in place. Store the first @max words in @word, and return the total number. */
static uint32_t split(char *line, char **word, uint32_t max)
{
	static const char blanks[] = " \t\r\n,;\"";
	uint32_t n = 0;

	line[strcspn(line, "#")] = '\0';
	for (char *rest = line; *(rest += strspn(rest, blanks)); n++) {
		char *end = rest + strcspn(rest, blanks);

		if (n < max)
			word[n] = rest;
		rest = *end ? end + 1 : end;
		*end = '\0';
	}
	return n;
}

/* Return whether a line before the first edge is a column header. */
static bool is_header(const struct pairs_reader *r, char *const word[2])
{
	static const char *const heads[][2] = { { "source", "target" }, { "from", "to" } };
	bool head = false;

	for (size_t i = 0; i < GN_ARRAY_LEN(heads); i++)
		head |= !strcasecmp(word[0], heads[i][0]) && !strcasecmp(word[1], heads[i][1]);
	return head && !r->edges->n && !gn_names_find(&r->p->names, word[0]);
}

/* Parse one line. Return 0 (even after reporting an error), -ENOMEM or -E2BIG. */
static int read_line(struct pairs_reader *r, char *line, size_t length)
{
	char *word[3];

	if (strlen(line) != length) {
		gn_diag_error(r->p->diag, r->at, "the overlay file contains a NUL byte; expected text");
		return 0;
	}
	uint32_t n = split(line, word, 3);

	if (!n)
		return 0;
	if (n == 3 && !strcmp(word[2], "{}")) /* networkx writes {} for an edge without attributes */
		n = 2;
	if (n != 2) {
		gn_diag_error(r->p->diag, r->at, "expected two node names per line, found %u%s", n,
			      n > 2 ? "; remove all other columns and lines" : "");
		return 0;
	}
	if (is_header(r, word))
		return 0;
	uint32_t a = find_member(r, word[0], (uint32_t)(word[0] - line) + 1);
	uint32_t b = find_member(r, word[1], (uint32_t)(word[1] - line) + 1);

	if (a == GN_NONE || b == GN_NONE)
		return 0;
	if (a == b) {
		gn_diag_error(r->p->diag, r->at, "%s cannot be its own peer", word[0]);
		return 0;
	}
	return gn_edges_add(r->edges, a, b);
}

static int read_lines(struct pairs_reader *r, FILE *f)
{
	GN_CLEANUP(gn_free_p) char *line = NULL;
	size_t cap = 0;
	ssize_t n;
	int result = 0;

	while (!result && (n = getline(&line, &cap, f)) >= 0) {
		r->at.line++;
		result = read_line(r, line, (size_t)n);
	}
	if (!result && ferror(f))
		gn_diag_error(r->p->diag, r->at, "cannot read the overlay file: %s", strerror(errno));
	return result;
}

/* Order edges by their endpoints. Among equal edges, those written with the lower endpoint first come
 * first. */
static int compare_pairs(const void *pa, const void *pb)
{
	const struct gn_edge *a = pa, *b = pb;
	const uint32_t lower[] = { GN_MIN(a->a, a->b), GN_MIN(b->a, b->b) };
	const uint32_t upper[] = { GN_MAX(a->a, a->b), GN_MAX(b->a, b->b) };

	if (lower[0] != lower[1])
		return lower[0] < lower[1] ? -1 : 1;
	if (upper[0] != upper[1])
		return upper[0] < upper[1] ? -1 : 1;
	return (a->a > a->b) - (b->a > b->b);
}

/* Merge "a b" with "b a", because many files list each edge in both directions. An edge repeated in the
 * same direction stays repeated, and is chosen proportionally more often. */
static void merge_reverse_edges(struct gn_edges *g)
{
	size_t n = 0;

	qsort(g->e, g->n, sizeof(*g->e), compare_pairs);
	for (size_t i = 0, from_lower, all; i < g->n; i += all) {
		const struct gn_edge pair = g->e[i];

		for (from_lower = all = 0; i + all < g->n; all++) {
			const struct gn_edge *e = &g->e[i + all];

			if (GN_MIN(e->a, e->b) != GN_MIN(pair.a, pair.b) ||
			    GN_MAX(e->a, e->b) != GN_MAX(pair.a, pair.b))
				break;
			from_lower += e->a < e->b;
		}
		for (size_t times = GN_MAX(from_lower, all - from_lower); times; times--)
			g->e[n++] = pair;
	}
	g->n = n;
}

int gn_overlay_read_pairs(struct gn_planning *p, const struct gn_field *file, struct gn_edges *ret)
{
	const char *path = gn_yaml_path(p->reader, file->at);
	GN_CLEANUP(gn_free_p) char *text = NULL;
	GN_CLEANUP(gn_fclose_p) FILE *f = NULL;

	if (p->limits->include)
		f = gn_yaml_open_named(p->reader, file->at, path, p->limits->file_bytes, &text);
	else
		gn_key_error(p, file->at,
			     "reading an overlay file is not allowed here because file access is disabled");
	if (!f)
		return 0;
	struct pairs_reader r = { .p = p,
				  .edges = ret,
				  .at = { .source = gn_diag_add_source(p->diag, path), .col = 1 } };
	int result = read_lines(&r, f);

	if (ret->n)
		merge_reverse_edges(ret);
	else if (!result && !gn_diag_has_errors(p->diag))
		gn_value_error(p, file->at, "the overlay file \"%s\" has no edges", path);
	return result;
}
