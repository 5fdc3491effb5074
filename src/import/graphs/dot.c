/* SPDX-License-Identifier: MIT */
/* Reads Graphviz DOT files. Statements declare nodes, connect them with -- or ->, and set attributes in
 * brackets. An edge endpoint can be a subgraph in braces, which connects every node of the subgraph. */
#include <string.h>

#include "import/graphs/graphs.h"

/* WORK_MAX bounds the expansion of a small file, in which edges between subgraphs and default attributes
 * multiply. */
enum { DEPTH_MAX = 64, TEXT_MAX = 4096, WORK_MAX = 20000000 };

enum token_type { TOKEN_END, TOKEN_TEXT, TOKEN_EDGE, TOKEN_SIGN }; /* a sign is one of {}[]=;,:> */

struct attribute {
	const char *key, *value;
	struct gn_location at;
};

struct attributes {
	struct attribute *list;
	size_t n, cap;
};

struct dot {
	struct gn_map *m;
	struct gn_scanner in;
	uint32_t work;
	bool stop, directed;

	enum token_type type;
	char sign;
	bool quoted;
	const char *text;
	struct gn_location at;

	struct gn_names names; /* .first is the site index */
	uint32_t *mentioned;   /* site indexes, in order of mention */
	size_t n_mentioned, cap_mentioned;
	struct attributes node_defaults, edge_defaults; /* default attributes for later nodes and edges */
};

static void stop(struct dot *d, struct gn_location at, const char *why)
{
	if (!d->stop)
		gn_diag_error(d->m->diag, at, "invalid DOT: %s", why);
	d->stop = true;
	d->type = TOKEN_END;
}

/* Charge one unit to the work budget. Return: false if parsing must stop. */
static bool charge_work(struct dot *d)
{
	if (d->work++ >= WORK_MAX)
		stop(d, d->at, "the graph expands to more than 20000000 links and attributes");
	if (d->m->diag->no_memory)
		stop(d, d->at, "out of memory");
	return !d->stop;
}

/* Charge for applying the attribute @a, which takes time and memory in proportion to its length. */
static bool charge_attribute(struct dot *d, const struct attribute *a)
{
	d->work += (uint32_t)(strnlen(a->key, TEXT_MAX) + strnlen(a->value, TEXT_MAX)) / 16;
	return charge_work(d);
}

static bool starts_with(const struct dot *d, const char *text)
{
	size_t n = strlen(text);

	return (size_t)(d->in.end - d->in.s) >= n && !memcmp(d->in.s, text, n);
}

/* Skip whitespace, comments and C preprocessor lines. */
static void skip_blanks(struct dot *d)
{
	while (d->in.s < d->in.end) {
		const char *until = starts_with(d, "//") || (*d->in.s == '#' && d->in.at.col == 1) ? "\n"
				    : starts_with(d, "/*")					   ? "*/"
												   : NULL;

		if (!until && !strchr(" \t\n", *d->in.s))
			return;
		do
			gn_scanner_step(&d->in);
		while (until && d->in.s < d->in.end && !starts_with(d, until));
		for (size_t i = 0; until && i < strlen(until) && d->in.s < d->in.end; i++)
			gn_scanner_step(&d->in);
	}
}

/* Read a quoted string or, if @open is '<', an HTML string without its tags. */
static const char *read_string(struct dot *d, char open)
{
	char text[TEXT_MAX];
	size_t n = 0, depth = 1;

	for (gn_scanner_step(&d->in); d->in.s < d->in.end; gn_scanner_step(&d->in)) {
		char c = *d->in.s;

		depth += open == '<' && c == '<';
		depth -= c == (open == '<' ? '>' : '"');
		if (!depth)
			break;
		if (open == '"' && c == '\\' && d->in.s + 1 < d->in.end) {
			gn_scanner_step(&d->in);
			/* \n, \l and \r are line breaks in a label; other escaped characters are kept. */
			c = strchr("nlr\n", *d->in.s) ? ' ' : *d->in.s;
		}
		if (n < sizeof(text) && depth == 1 && (open == '"' || c != '>'))
			text[n++] = c;
	}
	if (d->in.s >= d->in.end) {
		stop(d, d->at, "unterminated string");
		return NULL;
	}
	gn_scanner_step(&d->in);
	return gn_map_strndup(d->m, text, n);
}

static const char *word(struct dot *d)
{
	const char *from = d->in.s;

	while (d->in.s < d->in.end && !strchr(" \t\n{}[]=;,:\"<>", *d->in.s) && !starts_with(d, "--") &&
	       !starts_with(d, "->"))
		gn_scanner_step(&d->in);
	return gn_map_strndup(d->m, from, (size_t)(d->in.s - from));
}

static void next(struct dot *d)
{
	skip_blanks(d);
	d->at = d->in.at;
	d->type = TOKEN_END;
	d->sign = '\0';
	if (d->in.s >= d->in.end || d->stop)
		return;
	if (starts_with(d, "--") || starts_with(d, "->")) {
		d->type = TOKEN_EDGE;
		gn_scanner_step(&d->in);
		gn_scanner_step(&d->in);
		return;
	}
	if (strchr("{}[]=;,:>", *d->in.s)) {
		d->type = TOKEN_SIGN;
		d->sign = *d->in.s;
		gn_scanner_step(&d->in);
		return;
	}
	d->quoted = *d->in.s == '"' || *d->in.s == '<';
	d->text = d->quoted ? read_string(d, *d->in.s) : word(d);
	d->type = d->text ? TOKEN_TEXT : TOKEN_END;
}

static bool is_word(const struct dot *d, const char *text)
{
	return d->type == TOKEN_TEXT && !d->quoted && !strcasecmp(d->text, text);
}

static void add_attribute(struct dot *d, struct attributes *a, const char *key, struct gn_location at)
{
	if (gn_grow(&a->list, a->n, &a->cap, sizeof(*a->list)))
		d->m->diag->no_memory = true;
	else if (charge_work(d))
		a->list[a->n++] = (struct attribute){ key, d->text, at };
}

/* Read any number of [key=value, ...] lists, and the token after them. */
static void read_attributes(struct dot *d, struct attributes *a)
{
	while (d->sign == '[') {
		for (next(d); d->type == TOKEN_TEXT;) {
			const char *key = d->text;

			next(d);
			if (d->sign != '=') { /* a key without a value means "true" */
				gn_map_ignore(d->m, GN_IGNORED_OF_FILE, key);
				continue;
			}
			next(d);
			if (d->type != TOKEN_TEXT)
				break;
			add_attribute(d, a, key, d->at);
			next(d);
			if (d->sign == ',' || d->sign == ';')
				next(d);
		}
		if (d->sign != ']') {
			stop(d, d->at, "expected an attribute list of the form [key=value, key=value]");
			return;
		}
		next(d);
	}
}

static void set_node_attributes(struct dot *d, uint32_t site, const struct attributes *a)
{
	for (size_t i = 0; i < a->n && charge_attribute(d, &a->list[i]); i++) {
		const struct attribute *one = &a->list[i];

		if (strcasecmp(one->key, "id"))
			gn_map_set_site_attr(d->m, &d->m->sites[site], one->key, one->value, one->at);
	}
}

static void set_edge_attributes(struct dot *d, size_t first, const struct attributes *a)
{
	for (size_t c = first; c < d->m->n_links; c++) {
		for (size_t i = 0; i < a->n && charge_attribute(d, &a->list[i]); i++) {
			const struct attribute *one = &a->list[i];

			if (strcasecmp(one->key, "source") && strcasecmp(one->key, "target"))
				gn_map_set_link_attr(d->m, &d->m->links[c], one->key, one->value, one->at);
		}
	}
}

static void mention(struct dot *d)
{
	const struct gn_name *found = gn_names_find(&d->names, d->text);
	const uint32_t site = found ? found->first : (uint32_t)d->m->n_sites;

	if (!found) {
		struct gn_map_site *s = gn_map_add_site(d->m, d->at);

		if (!s)
			return;
		s->id = d->text;
		gn_map_add_name(&d->names, s->id, site);
		set_node_attributes(d, site, &d->node_defaults);
	}
	if (gn_grow(&d->mentioned, d->n_mentioned, &d->cap_mentioned, sizeof(*d->mentioned)))
		d->m->diag->no_memory = true;
	else
		d->mentioned[d->n_mentioned++] = site;
}

/* The range of d->mentioned that forms one endpoint of an edge. */
struct ends {
	size_t first, limit;
};

static void connect_ends(struct dot *d, struct ends a, struct ends b)
{
	for (size_t i = a.first; i < a.limit; i++) {
		for (size_t k = b.first; k < b.limit && charge_work(d); k++) {
			struct gn_map_link *link = gn_map_add_link(d->m, d->m->sites[d->mentioned[i]].at);

			if (!link)
				return;
			link->ends[0] = d->m->sites[d->mentioned[i]].id;
			link->ends[1] = d->m->sites[d->mentioned[k]].id;
			link->directed = d->directed;
		}
	}
}

/* Connect each of the @n endpoints to the next. The links are counted first, because two subgraphs in a
 * small file can stand for more links than fit into memory. */
static void connect_chain(struct dot *d, const struct ends *ends, size_t n, struct gn_location at)
{
	uint64_t links = 0;

	for (size_t i = 1; i < n; i++)
		links += (uint64_t)(ends[i - 1].limit - ends[i - 1].first) * (ends[i].limit - ends[i].first);
	if (!d->stop && !gn_map_links_fit(d->m, links, at)) {
		d->stop = true;
		d->type = TOKEN_END;
	}
	for (size_t i = 1; i < n && !d->stop; i++)
		connect_ends(d, ends[i - 1], ends[i]);
}

static void read_statements(struct dot *d, unsigned depth);

/* Read an edge endpoint (a node with an optional port, or a subgraph) and the token after it. */
static struct ends read_end(struct dot *d, unsigned depth)
{
	struct ends e = { .first = d->n_mentioned };

	if (is_word(d, "subgraph")) {
		next(d);
		if (d->type == TOKEN_TEXT)
			next(d);
		if (d->sign != '{')
			stop(d, d->at, "expected { after subgraph");
	}
	if (d->sign == '{') {
		const size_t nodes = d->node_defaults.n, edges = d->edge_defaults.n;

		if (depth == DEPTH_MAX)
			stop(d, d->at, "braces are nested more than 64 levels deep");
		next(d);
		read_statements(d, depth + 1);
		d->node_defaults.n = nodes;
		d->edge_defaults.n = edges;
		next(d);
	} else if (d->type == TOKEN_TEXT) {
		mention(d);
		for (next(d); d->sign == ':'; next(d)) {
			gn_map_ignore(d->m, GN_IGNORED_OF_LINK, "port");
			next(d);
		}
	} else {
		stop(d, d->at, "expected a node");
	}
	e.limit = d->n_mentioned;
	return e;
}

/* Read a statement such as a, a -- b -- c or {a b} -- c, with its attributes. The links are created after
 * all endpoints have been read, so that the attributes do not apply to the links inside a subgraph. */
static void read_chain(struct dot *d, unsigned depth)
{
	const size_t site = d->n_mentioned;
	const struct gn_location at = d->at;
	struct attributes own = { 0 };
	struct ends *ends = NULL;
	size_t n = 0, cap = 0;

	do {
		if (n)
			next(d);
		const struct ends end = read_end(d, depth);

		if (gn_grow(&ends, n, &cap, sizeof(*ends)))
			d->m->diag->no_memory = true;
		else
			ends[n++] = end;
	} while (d->type == TOKEN_EDGE && charge_work(d));
	read_attributes(d, &own);
	const size_t first = d->m->n_links;

	connect_chain(d, ends, n, at);
	set_edge_attributes(d, first, &d->edge_defaults);
	set_edge_attributes(d, first, &own);
	if (n == 1 && site < d->n_mentioned)
		set_node_attributes(d, d->mentioned[site], &own);
	free(ends);
	free(own.list);
}

static void read_statement(struct dot *d, unsigned depth)
{
	struct attributes graph_attributes = { 0 }, *defaults = is_word(d, "node")    ? &d->node_defaults
								: is_word(d, "edge")  ? &d->edge_defaults
								: is_word(d, "graph") ? &graph_attributes
										      : NULL;

	if (defaults) {
		next(d);
		read_attributes(d, defaults);
		for (size_t i = 0; i < graph_attributes.n; i++)
			gn_map_ignore(d->m, GN_IGNORED_OF_FILE, graph_attributes.list[i].key);
		free(graph_attributes.list);
		return;
	}
	skip_blanks(d);
	if (d->type != TOKEN_TEXT || !starts_with(d, "=")) {
		read_chain(d, depth);
		return;
	}
	gn_map_ignore(d->m, GN_IGNORED_OF_FILE, d->text);
	for (int i = 0; i < 3; i++) /* skip a graph attribute: key = value */
		next(d);
}

/* Read statements up to the closing brace. */
static void read_statements(struct dot *d, unsigned depth)
{
	while (!d->stop && d->sign != '}') {
		if (d->type == TOKEN_END)
			stop(d, d->at, "missing closing brace");
		else if (d->sign == ';' || d->sign == ',')
			next(d);
		else
			read_statement(d, depth);
	}
}

void gn_dot_read(struct gn_map *m, const char *text, size_t n)
{
	struct dot d = { .m = m, .in = { text, text + n, GN_FILE_START } };

	next(&d);
	if (is_word(&d, "strict"))
		next(&d);
	d.directed = is_word(&d, "digraph");
	if (!d.directed && !is_word(&d, "graph"))
		stop(&d, d.at, "the file must start with graph { or digraph {");
	next(&d);
	if (d.type == TOKEN_TEXT)
		next(&d);
	if (d.sign != '{')
		stop(&d, d.at, "expected { after the graph name");
	next(&d);
	read_statements(&d, 0);
	skip_blanks(&d);
	if (!d.stop && d.in.s < d.in.end)
		gn_map_warn(m, "ignored the text after the first graph, from line %u on", d.in.at.line);
	if (!d.stop && !m->n_sites)
		gn_diag_error(m->diag, GN_FILE_START,
			      "the DOT graph has no nodes; expected, for example, graph { a -- b }");
	free(d.mentioned);
	free(d.node_defaults.list);
	free(d.edge_defaults.list);
	gn_names_done(&d.names);
}
