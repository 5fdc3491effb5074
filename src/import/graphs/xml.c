/* SPDX-License-Identifier: MIT */
/*
 * The importers of the XML graph formats GEXF, XGMML, GraphML, Kollaps and SNDlib, and their shared parser.
 */
#include <expat.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "import/graphs/graphs.h"

enum { VALUE_MAX = 4096 };

struct xml {
	struct gn_map *m;
	void *state;	       /* the reader's private state, initially zeroed */
	struct gn_location at; /* location of the current tag, or of the tag before the current text */
	char element[64];      /* name of the last tag if that is a start tag, or "" */
	XML_Parser parser;
	const struct xml_reader *reader;
	bool stop;
	size_t skipping; /* number of open elements from the one that is being skipped */
	char value[VALUE_MAX];
	size_t n;
	bool truncated; /* text other than whitespace did not fit into @value */
};

/* The callbacks for one XML format. Element names are passed without their namespace prefix. @text and
 * @end may be NULL. */
struct xml_reader {
	const char *root; /* name of the root element that identifies the format */
	size_t state;	  /* size of the private state in bytes */
	void (*begin)(struct xml *x, const char *name, const char **attributes);
	/* Called with the text between two tags, trimmed of whitespace and never empty. Returns false
	 * if the text should be reported as ignored. */
	bool (*text)(struct xml *x, const char *text);
	void (*end)(struct xml *x, const char *name);
};

/* New versions of expat deprecate these two functions, and old versions lack their replacements. */
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
static struct gn_location current_location(const struct xml *x)
{
	return (struct gn_location){ .line = (uint32_t)XML_GetCurrentLineNumber(x->parser),
				     .col = (uint32_t)XML_GetCurrentColumnNumber(x->parser) + 1 };
}
#pragma GCC diagnostic pop

/* Report the fatal error @why at the current location and stop the XML parser. */
static void stop_parsing(struct xml *x, const char *why)
{

	if (!x->stop)
		gn_diag_error(x->m->diag, current_location(x), "%s", why);
	x->stop = true;
	XML_StopParser(x->parser, XML_FALSE);
}

/* Look up @name in expat's NULL-terminated array of attribute names and values. Return: the value, or
 * NULL. */
static const char *attribute(const char **attributes, const char *name)
{
	for (; *attributes; attributes += 2) {
		if (!strcmp(attributes[0], name))
			return attributes[1];
	}
	return NULL;
}

/* Return a copy of the value of the XML attribute @name, with control on_characters replaced by spaces, or
 * NULL if @attributes has no such attribute. The copy lives as long as the imported graph. */
static const char *copy_attribute(struct xml *x, const char **attributes, const char *name)
{
	const char *text = attribute(attributes, name);

	return text ? gn_map_strndup(x->m, text, strlen(text)) : NULL;
}

/* Record the XML @attributes that are not among the @used ones as ignored; see gn_is_one_of(). Attributes
 * with a namespace prefix are a tool's internal data and are left out, as is xmlns. */
static void ignore_rest(struct xml *x, const char **attributes, enum gn_ignored kind, const char *used)
{
	for (; *attributes; attributes += 2) {
		if (!strchr(*attributes, ':') && strcmp(*attributes, "xmlns") != 0 &&
		    !gn_is_one_of(*attributes, used))
			gn_map_ignore(x->m, kind, *attributes);
	}
}

/* Apply a value that is nested in a node or edge to @site or @link, or to the graph if both are NULL. IDs
 * and endpoints come only from the element's own XML attributes. */
static void set_value(struct xml *x, struct gn_map_site *site, struct gn_map_link *link, const char *key,
		      const char *value)
{
	if (site && !strcasecmp(key, "id")) {
		if (!site->id || strcmp(site->id, value) != 0)
			gn_map_ignore(x->m, GN_IGNORED_OF_NODE, key);
	} else if (site) {
		gn_map_set_site_attr(x->m, site, key, value, x->at);
	} else if (link && gn_is_one_of(key, " source target ")) {
		gn_map_ignore(x->m, GN_IGNORED_OF_LINK, key);
	} else if (link) {
		gn_map_set_link_attr(x->m, link, key, value, x->at);
	} else {
		gn_map_set_attr(x->m, key, value);
	}
}

/* Record the element that has just begun as ignored, and call no callback for its contents or its end. */
static void skip_element(struct xml *x, enum gn_ignored kind)
{
	gn_map_ignore(x->m, kind, x->element);
	x->skipping = 1;
}

/*
 * Reads GEXF (written by Gephi) and XGMML (written by Cytoscape). Values are XML attributes of a node or
 * edge, or of a child element such as <attvalue for="0" value="5"/> or <att name="delay" value="5"/>. GEXF
 * declares its attribute ids in advance: <attributes class="edge"><attribute id="0" title="delay"/>.
 */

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

static void set_gexf_value(struct xml *x, const char *key, const char *value)
{
	const struct gexf *g = x->state;
	struct gn_map *m = x->m;

	if (key && value)
		set_value(x, g->of == OF_NODE ? &m->sites[m->n_sites - 1] : NULL,
			  g->of == OF_EDGE ? &m->links[m->n_links - 1] : NULL, key, value);
}

static void declare(struct xml *x, const char **attributes)
{
	struct gexf *g = x->state;
	const char *id = copy_attribute(x, attributes, "id"), *title = copy_attribute(x, attributes, "title");

	if (g->n_titles == TITLES_MAX) {
		stop_parsing(x, "the file declares more than 1000 attributes");
		return;
	}
	if (!id || !title)
		return;
	g->title = &g->titles[g->n_titles++];
	*g->title = (struct title){ .id = id, .title = title, .of_edge = g->edges_declared };
}

/* Set the declared attribute @id to @value or, if @id is NULL, set all declared attributes to their
 * defaults. */
static void set_declared(struct xml *x, const char *id, const char *value)
{
	const struct gexf *g = x->state;
	bool declared = false;

	for (size_t i = 0; i < g->n_titles; i++) {
		const struct title *t = &g->titles[i];

		if (t->of_edge != (g->of == OF_EDGE) || (id && strcmp(t->id, id) != 0))
			continue;
		set_gexf_value(x, t->title, id ? value : t->default_value);
		declared = true;
	}
	if (id && !declared)
		gn_map_ignore(x->m, g->of == OF_EDGE ? GN_IGNORED_OF_LINK : GN_IGNORED_OF_NODE, id);
}

static void read_gexf_node(struct xml *x, const char **attributes)
{
	struct gexf *g = x->state;
	struct gn_map_site *site = gn_map_add_site(x->m, x->at);

	if (!site)
		return;
	if (g->of == OF_NODE)
		gn_map_ignore(x->m, GN_IGNORED_OF_FILE, "the nesting of nodes");
	g->of = OF_NODE;
	ignore_rest(x, attributes, GN_IGNORED_OF_NODE, " id label ");
	site->id = copy_attribute(x, attributes, "id");
	set_declared(x, NULL, NULL);
	set_gexf_value(x, "label", attribute(attributes, "label"));
}

static void read_gexf_edge(struct xml *x, const char **attributes)
{
	static const char *const ends[] = { "source", "target" };
	struct gexf *g = x->state;
	struct gn_map_link *link = gn_map_add_link(x->m, x->at);
	const char *type = attribute(attributes, "type");

	if (!link)
		return;
	g->of = OF_EDGE;
	ignore_rest(x, attributes, GN_IGNORED_OF_LINK, " id label source target type ");
	for (int i = 0; i < 2; i++)
		link->ends[i] = copy_attribute(x, attributes, ends[i]);
	link->directed = type ? !strcmp(type, "directed") : x->m->directed;
	set_declared(x, NULL, NULL);
	set_gexf_value(x, "label", attribute(attributes, "label"));
}

static void read_gexf_graph(struct xml *x, const char **attributes)
{
	const char *type = attribute(attributes, "defaultedgetype"),
		   *directed = attribute(attributes, "directed");

	x->m->directed = (type && !strcmp(type, "directed")) || (directed && !strcmp(directed, "1"));
	ignore_rest(x, attributes, GN_IGNORED_OF_FILE, " id idtype mode defaultedgetype directed ");
}

static void on_gexf_start(struct xml *x, const char *name, const char **attributes)
{
	struct gexf *g = x->state;
	const char *value = attribute(attributes, "value");

	if (!strcmp(name, "graph")) {
		read_gexf_graph(x, attributes);
	} else if (!strcmp(name, "attributes")) {
		const char *of = attribute(attributes, "class");

		g->edges_declared = of && !strcmp(of, "edge");
	} else if (!strcmp(name, "attribute")) {
		declare(x, attributes);
	} else if (!strcmp(name, "node")) {
		read_gexf_node(x, attributes);
	} else if (!strcmp(name, "edge")) {
		read_gexf_edge(x, attributes);
	} else if (!strcmp(name, "attvalue")) {
		const char *of = attribute(attributes, "for");

		set_declared(x, of ? of : "", value);
		ignore_rest(x, attributes, GN_IGNORED_OF_FILE, " for value ");
	} else if (!strcmp(name, "att")) {
		set_gexf_value(x, attribute(attributes, "name"), value);
	} else if (gn_is_one_of(name, " graphics meta RDF spells parents ")) {
		skip_element(x, GN_IGNORED_OF_FILE);
	} else if (gn_is_one_of(name, " gexf nodes edges attvalues default ")) {
		ignore_rest(x, attributes, GN_IGNORED_OF_FILE, " version count ");
	} else {
		gn_map_ignore(x->m, GN_IGNORED_OF_FILE, name);
	}
}

static bool on_gexf_text(struct xml *x, const char *text)
{
	struct gexf *g = x->state;
	const bool is_default = g->title && !strcmp(x->element, "default");

	if (is_default)
		g->title->default_value = text;
	return is_default;
}

static void on_gexf_end(struct xml *x, const char *name)
{
	struct gexf *g = x->state;

	if (!strcmp(name, "attribute"))
		g->title = NULL;
	else if (!strcmp(name, "node") || !strcmp(name, "edge"))
		g->of = OF_GRAPH;
}

static const struct xml_reader gexf_reader = { .root = "gexf",
					       .state = sizeof(struct gexf),
					       .begin = on_gexf_start,
					       .text = on_gexf_text,
					       .end = on_gexf_end };

static const struct xml_reader xgmml_reader = { .root = "graph",
						.state = sizeof(struct gexf),
						.begin = on_gexf_start,
						.text = on_gexf_text,
						.end = on_gexf_end };

/*
 * Reads GraphML (U. Brandes et al., 2002). A <key> element declares the name and default of the <data
 * key="..."> values in <node> and <edge> elements. yEd stores its labels as <y:NodeLabel> and
 * <y:EdgeLabel> inside a value whose key has no name, and its groups as nodes with a nested graph.
 */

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

static void set_graphml_value(struct xml *x, const char *name, const char *value)
{
	struct gn_map *m = x->m;
	const struct open *o = innermost(x->state);

	if (o->within == WITHIN_GRAPH || o->within == WITHIN_FILE)
		set_value(x, NULL, NULL, name, value);
	else if (o->within == WITHIN_NODE && o->site < m->n_sites)
		set_value(x, &m->sites[o->site], NULL, name, value);
	else if (o->within == WITHIN_EDGE && m->n_links)
		set_value(x, NULL, &m->links[m->n_links - 1], name, value);
}

static void read_graphml_key(struct xml *x, const char **attributes)
{
	struct graphml *g = x->state;
	const char *id = copy_attribute(x, attributes, "id"),
		   *name = copy_attribute(x, attributes, "attr.name"),
		   *domain = copy_attribute(x, attributes, "for");

	if (g->n_keys == KEYS_MAX) {
		stop_parsing(x, "the file declares more than 1000 GraphML keys");
		return;
	}
	if (!id)
		return;
	g->key = &g->keys[g->n_keys++];
	/* A key without a name belongs to a tool's extension. Those of yEd describe the drawing. */
	if (!name && !attribute(attributes, "yfiles.type"))
		gn_map_ignore(x->m, GN_IGNORED_OF_FILE, id);
	*g->key = (struct key){ .id = id, .name = name ? name : "", .domain = domain ? domain : "all" };
}

/* Apply the default values to a new node, edge or graph. An invalid default is reported only once. */
static void apply_defaults(struct xml *x, const char *element)
{
	struct graphml *g = x->state;
	const struct gn_location at = x->at;

	for (size_t i = 0; i < g->n_keys; i++) {
		struct key *k = &g->keys[i];
		const size_t errors = gn_diag_count(x->m->diag);

		if (!k->default_value || (strcmp(k->domain, "all") != 0 && strcmp(k->domain, element) != 0))
			continue;
		x->at = k->default_at;
		set_graphml_value(x, k->name, k->default_value);
		if (gn_diag_count(x->m->diag) != errors)
			k->default_value = NULL;
	}
	x->at = at;
}

static void read_graphml_data(struct xml *x, const char **attributes)
{
	struct graphml *g = x->state;
	const char *key = attribute(attributes, "key");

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
static bool enter(struct xml *x, enum within within)
{
	struct graphml *g = x->state;

	if (g->depth + 1 == DEPTH_MAX) {
		stop_parsing(x, "graphs are nested more than 7 levels deep");
		return false;
	}
	g->open[++g->depth] = (struct open){ .within = within, .site = SIZE_MAX };
	return true;
}

static void read_graphml_graph(struct xml *x, const char **attributes)
{
	const struct open *o = innermost(x->state);
	const char *edges = attribute(attributes, "edgedefault");

	if (o->within == WITHIN_NODE && o->site < x->m->n_sites)
		x->m->sites[o->site].container = true;
	x->m->directed = edges && !strcmp(edges, "directed");
	ignore_rest(x, attributes, GN_IGNORED_OF_FILE, " id edgedefault ");
	if (enter(x, WITHIN_GRAPH))
		apply_defaults(x, "graph");
}

static void read_graphml_node(struct xml *x, const char **attributes)
{
	const size_t i = x->m->n_sites;
	const char *id = copy_attribute(x, attributes, "id");

	if (!enter(x, WITHIN_NODE) || !gn_map_add_site(x->m, x->at))
		return;
	innermost(x->state)->site = i;
	apply_defaults(x, "node");
	ignore_rest(x, attributes, GN_IGNORED_OF_NODE, " id yfiles.foldertype ");
	x->m->sites[i].id = id;
}

static void read_graphml_edge(struct xml *x, const char **attributes)
{
	static const char *const ends[] = { "source", "target" };
	const char *directed = attribute(attributes, "directed");
	struct gn_map_link *link = enter(x, WITHIN_EDGE) ? gn_map_add_link(x->m, x->at) : NULL;

	if (!link)
		return;
	apply_defaults(x, "edge");
	ignore_rest(x, attributes, GN_IGNORED_OF_LINK, " id source target directed ");
	for (int i = 0; i < 2; i++)
		link->ends[i] = copy_attribute(x, attributes, ends[i]);
	link->directed = directed ? !strcmp(directed, "true") : x->m->directed;
}

/* Return true within a value or default whose key has no name. */
static bool in_extension(const struct graphml *g)
{
	return (g->data && !*g->data) || (g->in_default && g->key && !*g->key->name);
}

static void on_graphml_start(struct xml *x, const char *name, const char **attributes)
{
	struct graphml *g = x->state;
	const enum within within = innermost(g)->within;

	if (!strcmp(name, "key")) {
		read_graphml_key(x, attributes);
	} else if (!strcmp(name, "default")) {
		g->in_default = g->key;
	} else if (!strcmp(name, "data")) {
		read_graphml_data(x, attributes);
	} else if (g->data && !*g->data && (!strcmp(name, "NodeLabel") || !strcmp(name, "EdgeLabel"))) {
		g->in_label = true;
	} else if (!strcmp(name, "hyperedge")) {
		stop_parsing(x, "hyperedges are not supported, because a link has exactly two endpoints");
	} else if (!strcmp(name, "graph")) {
		if (within == WITHIN_FILE || within == WITHIN_NODE)
			read_graphml_graph(x, attributes);
		else
			stop_parsing(x, "a <graph> element must be at the top level or inside a <node>");
	} else if (!strcmp(name, "node") || !strcmp(name, "edge")) {
		if (within != WITHIN_GRAPH)
			stop_parsing(x, "<node> and <edge> elements must be direct children of a <graph>");
		else if (*name == 'n')
			read_graphml_node(x, attributes);
		else
			read_graphml_edge(x, attributes);
	} else if (!in_extension(g) && strcmp(name, "graphml") != 0) {
		gn_map_ignore(x->m, GN_IGNORED_OF_FILE, name);
	}
}

static bool on_graphml_text(struct xml *x, const char *text)
{
	struct graphml *g = x->state;

	if (g->in_default && g->key) {
		g->key->default_value = text;
		g->key->default_at = x->at;
	} else if (g->in_label) {
		set_graphml_value(x, "label", text);
	} else if (g->data && *g->data) {
		set_graphml_value(x, g->data, text);
	}
	return g->in_default || g->data;
}

static void on_graphml_end(struct xml *x, const char *name)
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

static const struct xml_reader graphml_reader = { .root = "graphml",
						  .state = sizeof(struct graphml),
						  .begin = on_graphml_start,
						  .text = on_graphml_text,
						  .end = on_graphml_end };

/*
 * Reads Kollaps experiments (P. Gouveia et al., EuroSys 2020). A <service> is a container and a <bridge>
 * is a switch. A <link> has the attributes latency and jitter (in ms), drop (a fraction), upload and
 * download.
 */

struct kollaps {
	bool schedule; /* the warning about <dynamic> has been given */
};

static void read_kollaps_node(struct xml *x, const char **attributes, bool bridge)
{
	const char *supervisor = attribute(attributes, "supervisor");

	if (supervisor && !strcmp(supervisor, "true")) { /* an internal Kollaps service, which has no links */
		gn_map_ignore(x->m, GN_IGNORED_OF_FILE, "supervisor services");
		return;
	}
	ignore_rest(x, attributes, GN_IGNORED_OF_NODE, " name supervisor ");
	struct gn_map_site *site = gn_map_add_site(x->m, x->at);

	if (!site)
		return;
	site->id = copy_attribute(x, attributes, "name");
	site->transit = bridge;
}

/* A link without a download attribute is unidirectional. */
static void read_kollaps_link(struct xml *x, const char **attributes)
{
	static const char *const values[] = { "latency", "jitter", "drop" };
	static const char *const rates[] = { "upload", "download" };
	struct gn_map_link *link = gn_map_add_link(x->m, x->at);
	double bps;

	if (!link)
		return;
	link->ends[0] = copy_attribute(x, attributes, "origin");
	link->ends[1] = copy_attribute(x, attributes, "dest");
	for (size_t i = 0; i < GN_ARRAY_LEN(values); i++) {
		const char *value = copy_attribute(x, attributes, values[i]);

		if (value)
			gn_map_set_link_attr(x->m, link, values[i], value, x->at);
	}
	ignore_rest(x, attributes, GN_IGNORED_OF_LINK, " origin dest latency jitter drop upload download ");
	link->directed = true;
	link->dir[1] = link->dir[0];
	for (int d = 0; d < 2; d++) {
		const char *rate = attribute(attributes, rates[d]);

		link->dir[d].given = rate || !d;
		if (rate && gn_rate_read(rate, &bps))
			link->dir[d].rate_bps = gn_round_rate(bps);
		if (rate && !link->dir[d].rate_bps)
			gn_map_ignore(x->m, GN_IGNORED_OF_LINK, rates[d]);
	}
}

static void on_kollaps_start(struct xml *x, const char *name, const char **attributes)
{
	struct kollaps *k = x->state;

	if (!strcmp(name, "service") || !strcmp(name, "bridge")) {
		read_kollaps_node(x, attributes, *name == 'b');
	} else if (!strcmp(name, "link")) {
		read_kollaps_link(x, attributes);
	} else if (!strcmp(name, "schedule")) {
		if (!k->schedule)
			gn_map_warn(x->m, "ignored the dynamic events of the Kollaps experiment; "
					  "add them to the topology under the key \"schedule\"");
		k->schedule = true;
	} else if (gn_is_one_of(name, " experiment services bridges links dynamic ")) {
		ignore_rest(x, attributes, GN_IGNORED_OF_FILE, "");
	} else {
		gn_map_ignore(x->m, GN_IGNORED_OF_FILE, name);
	}
}

static const struct xml_reader kollaps_reader = { .root = "experiment",
						  .state = sizeof(struct kollaps),
						  .begin = on_kollaps_start };

/*
 * Reads the XML format of SNDlib (S. Orlowski et al., 2007). A node has <x> and <y>, which are its
 * longitude and latitude if the coordinates are geographical. A link has <source>, <target> and an
 * installed capacity.
 */

struct sndlib {
	bool geographical, in_node, in_link, installed, megabits;
};

static void on_sndlib_start(struct xml *x, const char *name, const char **attributes)
{
	struct sndlib *s = x->state;
	const char *type = attribute(attributes, "coordinatesType");
	const char *id = copy_attribute(x, attributes, "id");
	const enum gn_ignored kind = s->in_node || !strcmp(name, "node")   ? GN_IGNORED_OF_NODE
				     : s->in_link || !strcmp(name, "link") ? GN_IGNORED_OF_LINK
									   : GN_IGNORED_OF_FILE;

	ignore_rest(x, attributes, kind, " id version coordinatesType ");
	if (!strcmp(name, "nodes")) {
		s->geographical = type && !strcmp(type, "geographical");
	} else if (!strcmp(name, "node")) {
		struct gn_map_site *site = gn_map_add_site(x->m, x->at);

		s->in_node = site;
		if (site)
			site->id = id;
	} else if (!strcmp(name, "link")) {
		s->in_link = gn_map_add_link(x->m, x->at);
	} else if (!strcmp(name, "preInstalledModule")) {
		s->installed = true;
	} else if (gn_is_one_of(name, " demands admissiblePaths additionalModules ")) {
		skip_element(x, kind);
	} else if (!gn_is_one_of(name, " network meta unit networkStructure coordinates x y links source "
				       "target capacity ")) {
		gn_map_ignore(x->m, kind, name);
	}
}

static void set_sndlib_value(struct xml *x, struct gn_map_link *link, const char *text)
{
	const struct sndlib *s = x->state;
	char rate[80];

	if (!strcmp(x->element, "source") || !strcmp(x->element, "target")) {
		gn_map_set_link_attr(x->m, link, x->element, text, x->at);
	} else if (!strcmp(x->element, "capacity") && s->installed && s->megabits) {
		snprintf(rate, sizeof(rate), "%.60s Mbit", text);
		gn_map_set_link_attr(x->m, link, "capacity", rate, x->at);
	} else {
		gn_map_ignore(x->m, GN_IGNORED_OF_LINK, x->element);
	}
}

static bool on_sndlib_text(struct xml *x, const char *text)
{
	struct sndlib *s = x->state;
	struct gn_map *m = x->m;

	if (!strcmp(x->element, "unit"))
		s->megabits = !strcasecmp(text, "MBITPERSEC");
	else if (s->in_node && s->geographical && (!strcmp(x->element, "x") || !strcmp(x->element, "y")))
		gn_map_set_site_attr(m, &m->sites[m->n_sites - 1],
				     *x->element == 'x' ? "longitude" : "latitude", text, x->at);
	else if (s->in_node)
		gn_map_ignore(m, GN_IGNORED_OF_NODE, x->element);
	else if (s->in_link)
		set_sndlib_value(x, &m->links[m->n_links - 1], text);
	else
		return false;
	return true;
}

static void on_sndlib_end(struct xml *x, const char *name)
{
	struct sndlib *s = x->state;

	if (!strcmp(name, "node"))
		s->in_node = false;
	else if (!strcmp(name, "link"))
		s->in_link = false;
	else if (!strcmp(name, "preInstalledModule"))
		s->installed = false;
}

static const struct xml_reader sndlib_reader = { .root = "network",
						 .state = sizeof(struct sndlib),
						 .begin = on_sndlib_start,
						 .text = on_sndlib_text,
						 .end = on_sndlib_end };

/* The expat wrapper shared by the importers of XML graph formats. It selects a reader by the root element
 * and passes tags and text to the reader's callbacks. */

static const struct xml_reader *const readers[] = { &graphml_reader, &gexf_reader, &xgmml_reader,
						    &kollaps_reader, &sndlib_reader };

/* Strip the namespace prefix. */
static const char *local_name(const char *name)
{
	const char *colon = strrchr(name, ':');

	return colon ? colon + 1 : name;
}

/* Pass the text collected since the last tag to the reader. */
static void flush_text(struct xml *x)
{
	size_t from = 0;

	if (x->truncated)
		gn_map_warn(x->m, "line %u: only the first %d bytes of the text are read", x->at.line,
			    VALUE_MAX);
	x->truncated = false;
	while (from < x->n && strchr(" \t\r\n", x->value[from]))
		from++;
	while (x->n > from && strchr(" \t\r\n", x->value[x->n - 1]))
		x->n--;
	const char *text = x->n > from ? gn_map_strndup(x->m, x->value + from, x->n - from) : NULL;

	x->n = 0;
	if (text && x->reader && !(x->reader->text && x->reader->text(x, text)))
		gn_map_ignore(x->m, GN_IGNORED_OF_FILE, *x->element ? x->element : "text");
}

/* The root element identifies the format. */
static void choose_reader(struct xml *x, const char *root)
{
	for (size_t i = 0; i < GN_ARRAY_LEN(readers) && !x->reader; i++) {
		if (!strcmp(root, readers[i]->root))
			x->reader = readers[i];
	}
	if (!x->reader) {
		stop_parsing(x, "unsupported XML format; expected the root element graphml (GraphML), "
				"gexf (GEXF), graph (XGMML), experiment (Kollaps) or network (SNDlib)");
		return;
	}
	x->state = gn_alloc(1, x->reader->state);
}

static void XMLCALL on_start_tag(void *user, const char *name, const char **attributes)
{
	struct xml *x = user;

	if (x->stop)
		return;
	if (x->skipping) {
		x->skipping++;
		return;
	}
	flush_text(x);
	x->at = current_location(x);
	snprintf(x->element, sizeof(x->element), "%s", local_name(name));
	if (!x->reader)
		choose_reader(x, local_name(name));
	if (x->state)
		x->reader->begin(x, local_name(name), attributes);
	if (x->m->diag->no_memory)
		stop_parsing(x, "out of memory");
}

static void XMLCALL on_end_tag(void *user, const char *name)
{
	struct xml *x = user;

	if (x->stop)
		return;
	flush_text(x);
	x->at = current_location(x);
	x->element[0] = '\0';
	if (x->skipping)
		x->skipping--;
	else if (x->reader->end)
		x->reader->end(x, local_name(name));
	if (x->m->diag->no_memory)
		stop_parsing(x, "out of memory");
}

/* Truncate text that is longer than any useful value. */
static void XMLCALL on_characters(void *user, const char *text, int n)
{
	struct xml *x = user;
	size_t taken = x->skipping ? 0 : GN_MIN((size_t)n, sizeof(x->value) - x->n);

	memcpy(x->value + x->n, text, taken);
	x->n += taken;
	for (size_t i = taken; !x->skipping && i < (size_t)n; i++)
		x->truncated |= !strchr(" \t\r\n", text[i]);
}

/* Custom entities can expand without bound, and no network file needs them. */
static void XMLCALL entity(void *user, const char *name GN_UNUSED, int is_parameter GN_UNUSED,
			   const char *value GN_UNUSED, int n GN_UNUSED, const char *base GN_UNUSED,
			   const char *system GN_UNUSED, const char *public GN_UNUSED,
			   const char *notation GN_UNUSED)
{
	stop_parsing(user, "XML entity declarations are not supported");
}

void gn_xml_read(struct gn_map *m, const char *text, size_t n)
{
	GN_CLEANUP(gn_free_p) struct xml *x = gn_alloc(1, sizeof(*x));
	/* The text is already UTF-8, whatever its XML declaration says. */
	XML_Parser parser = XML_ParserCreate("UTF-8");

	if (!parser || n > INT_MAX) {
		m->diag->no_memory = true;
		XML_ParserFree(parser);
		return;
	}
	x->m = m;
	x->parser = parser;
	XML_SetUserData(parser, x);
	XML_SetElementHandler(parser, on_start_tag, on_end_tag);
	XML_SetCharacterDataHandler(parser, on_characters);
	XML_SetEntityDeclHandler(parser, entity);
	if (XML_Parse(parser, text, (int)n, XML_TRUE) == XML_STATUS_ERROR && !x->stop)
		gn_diag_error(m->diag, current_location(x), "invalid XML: %s",
			      XML_ErrorString(XML_GetErrorCode(parser)));
	else if (!x->stop && !m->n_sites)
		gn_diag_error(m->diag, GN_FILE_START, "the XML file contains no graph with nodes");
	XML_ParserFree(parser);
	free(x->state);
}
