/* SPDX-License-Identifier: MIT */
/*
 * Reads GEXF (written by Gephi) and XGMML (written by Cytoscape). Values are XML attributes of a node or
 * edge, or of a child element such as <attvalue for="0" value="5"/> or <att name="delay" value="5"/>. GEXF
 * declares its attribute ids in advance: <attributes class="edge"><attribute id="0" title="delay"/>.
 */
#include <string.h>

#include "import/graphs/xml.h"

enum { TITLES_MAX = 1000 };

struct gexf {
	enum { OF_GRAPH, OF_NODE, OF_EDGE } of; /* the element being read */
	bool edges_declared;
	struct title {
		const char *id, *title, *default_value; /* the <default> value, or NULL */
		bool of_edge;
	} titles[TITLES_MAX];
	size_t n_titles;
	struct title *title; /* the attribute being declared, or NULL */
};

static void set_value(struct gn_xml *x, const char *key, const char *value)
{
	const struct gexf *g = x->state;
	struct gn_map *m = x->m;

	if (key && value)
		gn_xml_set_value(x, g->of == OF_NODE ? &m->sites[m->n_sites - 1] : NULL,
				 g->of == OF_EDGE ? &m->links[m->n_links - 1] : NULL, key, value);
}

static void declare(struct gn_xml *x, const char **attributes)
{
	struct gexf *g = x->state;
	const char *id = gn_xml_copy(x, attributes, "id"), *title = gn_xml_copy(x, attributes, "title");

	if (g->n_titles == TITLES_MAX) {
		gn_xml_stop(x, "the file declares more than 1000 attributes");
		return;
	}
	if (!id || !title)
		return;
	g->title = &g->titles[g->n_titles++];
	*g->title = (struct title){ .id = id, .title = title, .of_edge = g->edges_declared };
}

/* Set the declared attribute @id to @value or, if @id is NULL, set all declared attributes to their
 * defaults. */
static void set_declared(struct gn_xml *x, const char *id, const char *value)
{
	const struct gexf *g = x->state;
	bool declared = false;

	for (size_t i = 0; i < g->n_titles; i++) {
		const struct title *t = &g->titles[i];

		if (t->of_edge != (g->of == OF_EDGE) || (id && strcmp(t->id, id) != 0))
			continue;
		set_value(x, t->title, id ? value : t->default_value);
		declared = true;
	}
	if (id && !declared)
		gn_map_ignore(x->m, g->of == OF_EDGE ? GN_IGNORED_OF_LINK : GN_IGNORED_OF_NODE, id);
}

static void read_node(struct gn_xml *x, const char **attributes)
{
	struct gexf *g = x->state;
	struct gn_map_site *site = gn_map_add_site(x->m, x->at);

	if (!site)
		return;
	if (g->of == OF_NODE)
		gn_map_ignore(x->m, GN_IGNORED_OF_FILE, "the nesting of nodes");
	g->of = OF_NODE;
	gn_xml_ignore_rest(x, attributes, GN_IGNORED_OF_NODE, " id label ");
	site->id = gn_xml_copy(x, attributes, "id");
	set_declared(x, NULL, NULL);
	set_value(x, "label", gn_xml_get(attributes, "label"));
}

static void read_edge(struct gn_xml *x, const char **attributes)
{
	struct gexf *g = x->state;
	struct gn_map_link *link = gn_map_add_link(x->m, x->at);
	const char *type = gn_xml_get(attributes, "type");

	if (!link)
		return;
	g->of = OF_EDGE;
	gn_xml_ignore_rest(x, attributes, GN_IGNORED_OF_LINK, " id label source target type ");
	link->ends[0] = gn_xml_copy(x, attributes, "source");
	link->ends[1] = gn_xml_copy(x, attributes, "target");
	link->directed = type ? !strcmp(type, "directed") : x->m->directed;
	set_declared(x, NULL, NULL);
	set_value(x, "label", gn_xml_get(attributes, "label"));
}

static void read_graph(struct gn_xml *x, const char **attributes)
{
	const char *type = gn_xml_get(attributes, "defaultedgetype"),
		   *directed = gn_xml_get(attributes, "directed");

	x->m->directed = (type && !strcmp(type, "directed")) || (directed && !strcmp(directed, "1"));
	gn_xml_ignore_rest(x, attributes, GN_IGNORED_OF_FILE, " id idtype mode defaultedgetype directed ");
}

static void on_start(struct gn_xml *x, const char *name, const char **attributes)
{
	struct gexf *g = x->state;
	const char *value = gn_xml_get(attributes, "value");

	if (!strcmp(name, "graph")) {
		read_graph(x, attributes);
	} else if (!strcmp(name, "attributes")) {
		const char *of = gn_xml_get(attributes, "class");

		g->edges_declared = of && !strcmp(of, "edge");
	} else if (!strcmp(name, "attribute")) {
		declare(x, attributes);
	} else if (!strcmp(name, "node")) {
		read_node(x, attributes);
	} else if (!strcmp(name, "edge")) {
		read_edge(x, attributes);
	} else if (!strcmp(name, "attvalue")) {
		const char *of = gn_xml_get(attributes, "for");

		set_declared(x, of ? of : "", value);
		gn_xml_ignore_rest(x, attributes, GN_IGNORED_OF_FILE, " for value ");
	} else if (!strcmp(name, "att")) {
		set_value(x, gn_xml_get(attributes, "name"), value);
	} else if (gn_is_one_of(name, " graphics meta RDF spells parents ")) {
		gn_xml_skip(x, GN_IGNORED_OF_FILE);
	} else if (gn_is_one_of(name, " gexf nodes edges attvalues default ")) {
		gn_xml_ignore_rest(x, attributes, GN_IGNORED_OF_FILE, " version count ");
	} else {
		gn_map_ignore(x->m, GN_IGNORED_OF_FILE, name);
	}
}

static bool on_text(struct gn_xml *x, const char *text)
{
	struct gexf *g = x->state;
	const bool is_default = g->title && !strcmp(x->element, "default");

	if (is_default)
		g->title->default_value = text;
	return is_default;
}

static void on_end(struct gn_xml *x, const char *name)
{
	struct gexf *g = x->state;

	if (!strcmp(name, "attribute"))
		g->title = NULL;
	else if (!strcmp(name, "node") || !strcmp(name, "edge"))
		g->of = OF_GRAPH;
}

const struct gn_xml_reader gn_gexf_reader = {
	.roots = "gexf graph", .state = sizeof(struct gexf), .begin = on_start, .text = on_text, .end = on_end
};
