/* SPDX-License-Identifier: MIT */
/*
 * Reads Kollaps experiments (P. Gouveia et al., EuroSys 2020). A <service> is a container and a <bridge>
 * is a switch. A <link> has the attributes latency and jitter (in ms), drop (a fraction), upload and
 * download.
 */
#include <string.h>

#include "import/graphs/xml.h"

struct kollaps {
	bool schedule; /* the warning about <dynamic> has been given */
};

static void read_node(struct gn_xml *x, const char **attributes, bool bridge)
{
	const char *supervisor = gn_xml_get(attributes, "supervisor");

	if (supervisor && !strcmp(supervisor, "true")) { /* an internal Kollaps service, which has no links */
		gn_map_ignore(x->m, GN_IGNORED_OF_FILE, "supervisor services");
		return;
	}
	gn_xml_ignore_rest(x, attributes, GN_IGNORED_OF_NODE, " name supervisor ");
	struct gn_map_site *site = gn_map_add_site(x->m, x->at);

	if (!site)
		return;
	site->id = gn_xml_copy(x, attributes, "name");
	site->transit = bridge;
}

/* A link without a download attribute is unidirectional. */
static void read_link(struct gn_xml *x, const char **attributes)
{
	static const char *const values[] = { "latency", "jitter", "drop" };
	static const char *const rates[] = { "upload", "download" };
	struct gn_map_link *link = gn_map_add_link(x->m, x->at);
	double bps;

	if (!link)
		return;
	link->ends[0] = gn_xml_copy(x, attributes, "origin");
	link->ends[1] = gn_xml_copy(x, attributes, "dest");
	for (size_t i = 0; i < GN_ARRAY_LEN(values); i++) {
		const char *value = gn_xml_copy(x, attributes, values[i]);

		if (value)
			gn_map_set_link_attr(x->m, link, values[i], value, x->at);
	}
	gn_xml_ignore_rest(x, attributes, GN_IGNORED_OF_LINK,
			   " origin dest latency jitter drop upload download ");
	link->directed = true;
	link->dir[1] = link->dir[0];
	for (int d = 0; d < 2; d++) {
		const char *rate = gn_xml_get(attributes, rates[d]);

		link->dir[d].given = rate || !d;
		if (rate && gn_rate_read(rate, &bps))
			link->dir[d].rate_bps = gn_round_rate(bps);
		if (rate && !link->dir[d].rate_bps)
			gn_map_ignore(x->m, GN_IGNORED_OF_LINK, rates[d]);
	}
}

static void on_start(struct gn_xml *x, const char *name, const char **attributes)
{
	struct kollaps *k = x->state;

	if (!strcmp(name, "service") || !strcmp(name, "bridge")) {
		read_node(x, attributes, *name == 'b');
	} else if (!strcmp(name, "link")) {
		read_link(x, attributes);
	} else if (!strcmp(name, "schedule")) {
		if (!k->schedule)
			gn_map_warn(x->m, "ignored the dynamic events of the Kollaps experiment; "
					  "add them to the topology under the key \"schedule\"");
		k->schedule = true;
	} else if (gn_is_one_of(name, " experiment services bridges links dynamic ")) {
		gn_xml_ignore_rest(x, attributes, GN_IGNORED_OF_FILE, "");
	} else {
		gn_map_ignore(x->m, GN_IGNORED_OF_FILE, name);
	}
}

const struct gn_xml_reader gn_kollaps_reader = { .roots = "experiment",
						 .state = sizeof(struct kollaps),
						 .begin = on_start };
