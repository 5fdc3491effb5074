/* SPDX-License-Identifier: MIT */
/* Reads a Shadow configuration. Its network is a GML graph, and each host names its node in that graph. */
#include <string.h>

#include "import/graphs/yaml_network.h"

/* Shadow's built-in graph 1_gbit_switch. */
static const char one_switch[] =
	"graph [ node [ id 0 label \"switch\" host_bandwidth_up \"1 Gbit\" "
	"host_bandwidth_down \"1 Gbit\" ] edge [ source 0 target 0 latency \"1 ms\" ] ]";

static void read_graph(struct gn_doc *d, const yaml_node_t *graph)
{
	const yaml_node_t *text = gn_doc_get(d, graph, "inline"), *file = gn_doc_get(d, graph, "file");
	const char *path = gn_doc_copy(d, gn_doc_text(file) ? file : gn_doc_get(d, file, "path"));
	const char *type = gn_doc_text(gn_doc_get(d, graph, "type"));

	if (gn_doc_text(text)) {
		const bool block = text->data.scalar.style == YAML_LITERAL_SCALAR_STYLE ||
				   text->data.scalar.style == YAML_FOLDED_SCALAR_STYLE;

		gn_gml_read_at(d->m, gn_doc_text(text), text->data.scalar.length,
			       (uint32_t)text->start_mark.line + block);
	} else if (path) {
		gn_diag_error(
			d->m->diag, gn_doc_location(file),
			"the Shadow network graph is in a separate file; paste it under \"inline\" to keep the hosts, or run: gossipnet import %s",
			path);
	} else if (type && !strcmp(type, "1_gbit_switch")) {
		gn_gml_read_at(d->m, one_switch, sizeof(one_switch) - 1, 0);
	} else {
		gn_diag_error(d->m->diag, gn_doc_location(graph),
			      "the Shadow network graph requires the key \"inline\" or \"file\"");
	}
	gn_doc_ignore_rest(d, graph, GN_IGNORED_OF_FILE, "network.graph.", " type inline ");
}

static bool is_null(const char *text)
{
	return text && (gn_is_missing_value(text) || !strcmp(text, "~"));
}

/* Return the rate that @host has under @key, or else @of_site. */
static uint64_t read_rate(struct gn_doc *d, const yaml_node_t *host, const char *key, uint64_t of_site)
{
	const yaml_node_t *y = gn_doc_get(d, host, key);
	const char *text = gn_doc_copy(d, y);
	double bps;

	if (!y || is_null(text))
		return of_site;
	if (text && gn_rate_read(text, &bps) && gn_round_rate(bps))
		return gn_round_rate(bps);
	gn_diag_error(d->m->diag, gn_doc_location(y), "%s must be a rate with a unit, such as \"10 Mbit\"",
		      key);
	return 0;
}

struct placement {
	struct gn_names nodes; /* the graph's nodes by id */
	uint32_t n_nodes;
	uint32_t next;	      /* the node for the next host that names none */
	uint32_t n_unplaced;  /* number of such hosts */
	const char *unplaced; /* the name of the first */
};

/* Return the next node in turn that can have hosts, or UINT32_MAX. */
static uint32_t choose_node(const struct gn_map *m, struct placement *p)
{
	for (uint32_t tries = 0; tries < p->n_nodes; tries++) {
		const uint32_t i = p->next++ % p->n_nodes;

		if (m->sites[i].id && !m->sites[i].external)
			return i;
	}
	return UINT32_MAX;
}

/* Return the node of the host @name, whose network_node_id is @place, or UINT32_MAX. */
static uint32_t place_host(struct gn_doc *d, struct placement *p, const char *name, const yaml_node_t *place)
{
	const char *id = gn_doc_copy(d, place);
	const struct gn_name *node = id ? gn_names_find(&p->nodes, id) : NULL;

	if (node)
		return node->first;
	if (place && !is_null(id))
		return UINT32_MAX;
	if (!p->n_unplaced++)
		p->unplaced = name;
	return choose_node(d->m, p);
}

/* @context is the struct placement. */
static bool read_host(struct gn_doc *d, const yaml_node_t *key, const yaml_node_t *value, void *context)
{
	struct gn_map *m = d->m;
	const yaml_node_t *place = gn_doc_get(d, value, "network_node_id");
	const char *name = gn_doc_copy(d, key);

	const uint32_t node = place_host(d, context, name, place);

	if (node == UINT32_MAX) {
		gn_diag_error(m->diag, gn_doc_location(place ? place : key),
			      "the host \"%s\" needs a network_node_id that is the id of a node in the graph",
			      name);
		return place != NULL;
	}
	const char *id = gn_arena_format(&m->arena, "host %s", name);
	struct gn_map_site *host = gn_map_add_site(m, gn_doc_location(key));
	struct gn_map_link *link = host ? gn_map_add_link(m, host->at) : NULL;

	if (!link)
		return false;
	const struct gn_map_site *site = &m->sites[node];

	*host = (struct gn_map_site){ .id = id,
				      .label = name,
				      .at = host->at,
				      .role = GN_MAP_HOST,
				      .transit = true,
				      .external = site->external,
				      .has_latitude = site->has_latitude,
				      .has_longitude = site->has_longitude,
				      .latitude = site->latitude,
				      .longitude = site->longitude };
	link->ends[0] = id;
	link->ends[1] = site->id;
	link->directed = true;
	link->dir[0] = link->dir[1] = (struct gn_map_direction){ .given = true, .has_delay = true };
	link->dir[0].rate_bps = read_rate(d, value, "bandwidth_up", site->up_bps);
	link->dir[1].rate_bps = read_rate(d, value, "bandwidth_down", site->down_bps);
	gn_doc_ignore_rest(d, value, GN_IGNORED_OF_FILE, "hosts.*.",
			   " network_node_id bandwidth_up bandwidth_down ");
	return true;
}

static void read_hosts(struct gn_doc *d, const yaml_node_t *hosts)
{
	struct placement p = { .n_nodes = (uint32_t)d->m->n_sites };

	for (uint32_t i = 0; i < d->m->n_sites; i++)
		if (d->m->sites[i].id)
			gn_map_add_name(&p.nodes, d->m->sites[i].id, i);
	if (hosts && hosts->type == YAML_SEQUENCE_NODE)
		gn_map_warn(d->m, "ignored \"hosts\", which must be a map from host names to their settings");
	if (!gn_diag_has_errors(d->m->diag))
		gn_doc_each(d, hosts, read_host, &p, 0);
	if (p.n_unplaced)
		gn_map_warn(d->m,
			    "placed the hosts without a network_node_id (%u, starting with \"%s\") at the "
			    "nodes of the graph in turn; add that key to choose their nodes",
			    p.n_unplaced, p.unplaced);
	gn_names_done(&p.nodes);
}

void gn_shadow_read(struct gn_doc *d, const yaml_node_t *root)
{
	const yaml_node_t *network = gn_doc_get(d, root, "network");

	gn_doc_ignore_rest(d, gn_doc_get(d, root, "general"), GN_IGNORED_OF_FILE, "general.", "");
	gn_doc_ignore_rest(d, root, GN_IGNORED_OF_FILE, "", " general network hosts ");
	gn_doc_ignore_rest(d, network, GN_IGNORED_OF_FILE, "network.", " graph ");
	read_graph(d, gn_doc_get(d, network, "graph"));
	read_hosts(d, gn_doc_get(d, root, "hosts"));
}
