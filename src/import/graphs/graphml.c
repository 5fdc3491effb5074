/* SPDX-License-Identifier: MIT */
/*
 * Reads GraphML (U. Brandes et al., 2002). A <key> element declares the name and default of the <data
 * key="..."> values in <node> and <edge> elements. yEd stores its labels as <y:NodeLabel> and
 * <y:EdgeLabel> inside a value whose key has no name, and its groups as nodes with a nested graph.
 */
#include <string.h>

#include "import/graphs/xml.h"

enum { KEYS_MAX = 1000, DEPTH_MAX = 16 };

enum within { WITHIN_FILE, WITHIN_GRAPH, WITHIN_NODE, WITHIN_EDGE };

struct graphml {
	/* The stack of open graph, node and edge elements. */
	struct open {
		enum within within;
		size_t site; /* site index, for a node */
	} open[DEPTH_MAX];
	unsigned depth;
	struct key {
		const char *id, *name;
		const char *domain;	   /* "node", "edge", "graph" or "all" */
		const char *default_value; /* the <default> value, or NULL */
		struct gn_location default_at;
	} keys[KEYS_MAX];
	size_t n_keys;
	struct key *key; /* the key being declared, or NULL */
	bool in_default;
	bool in_label;	  /* within a label of yEd */
	const char *data; /* name of the <data> value being read, or NULL */
};

static struct open *innermost(struct graphml *g)
{
	return &g->open[g->depth];
}

static void set_value(struct gn_xml *x, const char *name, const char *value)
{
	struct gn_map *m = x->m;
	const struct open *o = innermost(x->state);

	if (o->within == WITHIN_GRAPH || o->within == WITHIN_FILE)
		gn_xml_set_value(x, NULL, NULL, name, value);
	else if (o->within == WITHIN_NODE && o->site < m->n_sites)
		gn_xml_set_value(x, &m->sites[o->site], NULL, name, value);
	else if (o->within == WITHIN_EDGE && m->n_links)
		gn_xml_set_value(x, NULL, &m->links[m->n_links - 1], name, value);
}

static void read_key(struct gn_xml *x, const char **attributes)
{
	struct graphml *g = x->state;
	const char *id = gn_xml_copy(x, attributes, "id"), *name = gn_xml_copy(x, attributes, "attr.name"),
		   *domain = gn_xml_copy(x, attributes, "for");

	if (g->n_keys == KEYS_MAX) {
		gn_xml_stop(x, "the file declares more than 1000 GraphML keys");
		return;
	}
	if (!id)
		return;
	g->key = &g->keys[g->n_keys++];
	/* A key without a name belongs to a tool's extension. Those of yEd describe the drawing. */
	if (!name && !gn_xml_get(attributes, "yfiles.type"))
		gn_map_ignore(x->m, GN_IGNORED_OF_FILE, id);
	*g->key = (struct key){ .id = id, .name = name ? name : "", .domain = domain ? domain : "all" };
}

/* Apply the default values to a new node, edge or graph. An invalid default is reported only once. */
static void apply_defaults(struct gn_xml *x, const char *element)
{
	struct graphml *g = x->state;
	const struct gn_location at = x->at;

	for (size_t i = 0; i < g->n_keys; i++) {
		struct key *k = &g->keys[i];
		const size_t errors = gn_diag_count(x->m->diag);

		if (!k->default_value || (strcmp(k->domain, "all") != 0 && strcmp(k->domain, element) != 0))
			continue;
		x->at = k->default_at;
		set_value(x, k->name, k->default_value);
		if (gn_diag_count(x->m->diag) != errors)
			k->default_value = NULL;
	}
	x->at = at;
}

static void read_data(struct gn_xml *x, const char **attributes)
{
	struct graphml *g = x->state;
	const char *key = gn_xml_get(attributes, "key");

	for (size_t i = 0; key && i < g->n_keys && !g->data; i++) {
		if (!strcmp(g->keys[i].id, key))
			g->data = g->keys[i].name;
	}
	if (!key)
		gn_diag_error(x->m->diag, x->at, "the <data> element has no key attribute");
	else if (!g->data)
		gn_diag_error(x->m->diag, x->at, "no <key> element has the id \"%.100s\"", key);
}

/* Return: false if the nesting is too deep. */
static bool enter(struct gn_xml *x, enum within within)
{
	struct graphml *g = x->state;

	if (g->depth + 1 == DEPTH_MAX) {
		gn_xml_stop(x, "graphs are nested more than 7 levels deep");
		return false;
	}
	g->open[++g->depth] = (struct open){ .within = within, .site = SIZE_MAX };
	return true;
}

static void read_graph(struct gn_xml *x, const char **attributes)
{
	const struct open *o = innermost(x->state);
	const char *edges = gn_xml_get(attributes, "edgedefault");

	if (o->within == WITHIN_NODE && o->site < x->m->n_sites)
		x->m->sites[o->site].container = true;
	x->m->directed = edges && !strcmp(edges, "directed");
	gn_xml_ignore_rest(x, attributes, GN_IGNORED_OF_FILE, " id edgedefault ");
	if (enter(x, WITHIN_GRAPH))
		apply_defaults(x, "graph");
}

static void read_node(struct gn_xml *x, const char **attributes)
{
	const size_t i = x->m->n_sites;
	const char *id = gn_xml_copy(x, attributes, "id");

	if (!enter(x, WITHIN_NODE) || !gn_map_add_site(x->m, x->at))
		return;
	innermost(x->state)->site = i;
	apply_defaults(x, "node");
	gn_xml_ignore_rest(x, attributes, GN_IGNORED_OF_NODE, " id yfiles.foldertype ");
	x->m->sites[i].id = id;
}

static void read_edge(struct gn_xml *x, const char **attributes)
{
	const char *directed = gn_xml_get(attributes, "directed");
	struct gn_map_link *link = enter(x, WITHIN_EDGE) ? gn_map_add_link(x->m, x->at) : NULL;

	if (!link)
		return;
	apply_defaults(x, "edge");
	gn_xml_ignore_rest(x, attributes, GN_IGNORED_OF_LINK, " id source target directed ");
	link->ends[0] = gn_xml_copy(x, attributes, "source");
	link->ends[1] = gn_xml_copy(x, attributes, "target");
	link->directed = directed ? !strcmp(directed, "true") : x->m->directed;
}

/* Return true within a value or default whose key has no name. */
static bool in_extension(const struct graphml *g)
{
	return (g->data && !*g->data) || (g->in_default && g->key && !*g->key->name);
}

static void on_start(struct gn_xml *x, const char *name, const char **attributes)
{
	struct graphml *g = x->state;
	const enum within within = innermost(g)->within;

	if (!strcmp(name, "key")) {
		read_key(x, attributes);
	} else if (!strcmp(name, "default")) {
		g->in_default = g->key;
	} else if (!strcmp(name, "data")) {
		read_data(x, attributes);
	} else if (g->data && !*g->data && (!strcmp(name, "NodeLabel") || !strcmp(name, "EdgeLabel"))) {
		g->in_label = true;
	} else if (!strcmp(name, "hyperedge")) {
		gn_xml_stop(x, "hyperedges are not supported, because a link has exactly two endpoints");
	} else if (!strcmp(name, "graph")) {
		if (within == WITHIN_FILE || within == WITHIN_NODE)
			read_graph(x, attributes);
		else
			gn_xml_stop(x, "a <graph> element must be at the top level or inside a <node>");
	} else if (!strcmp(name, "node") || !strcmp(name, "edge")) {
		if (within != WITHIN_GRAPH)
			gn_xml_stop(x, "<node> and <edge> elements must be direct children of a <graph>");
		else if (*name == 'n')
			read_node(x, attributes);
		else
			read_edge(x, attributes);
	} else if (!in_extension(g) && strcmp(name, "graphml") != 0) {
		gn_map_ignore(x->m, GN_IGNORED_OF_FILE, name);
	}
}

static bool on_text(struct gn_xml *x, const char *text)
{
	struct graphml *g = x->state;

	if (g->in_default && g->key) {
		g->key->default_value = text;
		g->key->default_at = x->at;
	} else if (g->in_label) {
		set_value(x, "label", text);
	} else if (g->data && *g->data) {
		set_value(x, g->data, text);
	}
	return g->in_default || g->data;
}

static void on_end(struct gn_xml *x, const char *name)
{
	struct graphml *g = x->state;

	if (!strcmp(name, "data"))
		g->data = NULL;
	else if (!strcmp(name, "NodeLabel") || !strcmp(name, "EdgeLabel"))
		g->in_label = false;
	else if (!strcmp(name, "default"))
		g->in_default = false;
	else if (!strcmp(name, "key"))
		g->key = NULL;
	else if (g->depth && (!strcmp(name, "node") || !strcmp(name, "edge") || !strcmp(name, "graph")))
		g->depth--;
}

const struct gn_xml_reader gn_graphml_reader = {
	.roots = "graphml", .state = sizeof(struct graphml), .begin = on_start, .text = on_text, .end = on_end
};
