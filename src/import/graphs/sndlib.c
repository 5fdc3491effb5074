/* SPDX-License-Identifier: MIT */
/*
 * Reads the XML format of SNDlib (S. Orlowski et al., 2007). A node has <x> and <y>, which are its
 * longitude and latitude if the coordinates are geographical. A link has <source>, <target> and an
 * installed capacity.
 */
#include <string.h>

#include "import/graphs/xml.h"

struct sndlib {
	bool geographical, in_node, in_link, installed, megabits;
};

static void on_start(struct gn_xml *x, const char *name, const char **attributes)
{
	struct sndlib *s = x->state;
	const char *type = gn_xml_get(attributes, "coordinatesType");
	const char *id = gn_xml_copy(x, attributes, "id");
	const enum gn_ignored kind = s->in_node || !strcmp(name, "node")   ? GN_IGNORED_OF_NODE
				     : s->in_link || !strcmp(name, "link") ? GN_IGNORED_OF_LINK
									   : GN_IGNORED_OF_FILE;

	gn_xml_ignore_rest(x, attributes, kind, " id version coordinatesType ");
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
		gn_xml_skip(x, kind);
	} else if (!gn_is_one_of(name, " network meta unit networkStructure coordinates x y links source "
				       "target capacity ")) {
		gn_map_ignore(x->m, kind, name);
	}
}

static void set_value(struct gn_xml *x, struct gn_map_link *link, const char *text)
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

static bool on_text(struct gn_xml *x, const char *text)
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
		set_value(x, &m->links[m->n_links - 1], text);
	else
		return false;
	return true;
}

static void on_end(struct gn_xml *x, const char *name)
{
	struct sndlib *s = x->state;

	if (!strcmp(name, "node"))
		s->in_node = false;
	else if (!strcmp(name, "link"))
		s->in_link = false;
	else if (!strcmp(name, "preInstalledModule"))
		s->installed = false;
}

const struct gn_xml_reader gn_sndlib_reader = {
	.roots = "network", .state = sizeof(struct sndlib), .begin = on_start, .text = on_text, .end = on_end
};
