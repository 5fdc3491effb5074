/* SPDX-License-Identifier: MIT */
/* The importers of the YAML formats of containerlab and Shadow. */
#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include <yaml.h>

#include "import/graphs/graphs.h"

struct document {
	struct gn_map *m;
	yaml_document_t yaml;
	size_t work_left; /* aliases let a small file stand for a huge one */
};

/* All functions accept NULL for @y, and treat a node of the wrong type like NULL. */

/* Call @visit for each entry of the map @y, and then for those that it merges, until @visit returns false.
 * @key is a scalar. */
typedef bool visitor(struct document *d, const yaml_node_t *key, const yaml_node_t *value, void *context);

/* The work budget is WORK_BASE plus WORK_PER_BYTE for each byte of the file. */
enum { WORK_BASE = 1000000, WORK_PER_BYTE = 8, MERGE_DEPTH_MAX = 16, TEXT_MAX = 255 };
enum { NESTING_MAX = 64, ANCHOR_SEARCHES_MAX = 200000000 };

static struct gn_location location_of(yaml_mark_t mark)
{
	return (struct gn_location){ .line = (uint32_t)mark.line + 1, .col = (uint32_t)mark.column + 1 };
}

static struct gn_location doc_location(const yaml_node_t *y)
{
	return y ? location_of(y->start_mark) : GN_FILE_START;
}

static void give_up(struct document *d, const yaml_node_t *y)
{
	if (d->work_left)
		gn_diag_error(
			d->m->diag, doc_location(y),
			"the YAML aliases are recursive or expand to too much data; write the values out");
	d->work_left = 0;
}

/* Return the node with index @number, or NULL once the work budget is spent. An alias has the index of its
 * target. */
static const yaml_node_t *node_at(struct document *d, int number)
{
	const yaml_node_t *y = yaml_document_get_node(&d->yaml, number);

	if (d->work_left > 1) {
		d->work_left--;
		return y;
	}
	give_up(d, y);
	return NULL;
}

/* Return the value of the scalar @y, or NULL. */
static const char *doc_text(const yaml_node_t *y)
{
	return y && y->type == YAML_SCALAR_NODE ? (const char *)y->data.scalar.value : NULL;
}

/* Return a sanitized copy of at most 255 bytes of the scalar @y, or NULL. */
static const char *doc_copy(struct document *d, const yaml_node_t *y)
{
	const char *text = doc_text(y);

	return text ? gn_map_strndup(d->m, text, strnlen(text, TEXT_MAX)) : NULL;
}

/* Return item @i of the list @y, or NULL past its end. */
static const yaml_node_t *doc_item(struct document *d, const yaml_node_t *y, size_t i)
{
	if (!y || y->type != YAML_SEQUENCE_NODE ||
	    i >= (size_t)(y->data.sequence.items.top - y->data.sequence.items.start))
		return NULL;
	return node_at(d, y->data.sequence.items.start[i]);
}

/* Return: false if @visit has ended the walk. */
static bool each_entry(struct document *d, const yaml_node_t *y, visitor *visit, void *context,
		       unsigned depth)
{
	const yaml_node_t *merged = NULL, *item;

	if (!y || y->type != YAML_MAPPING_NODE)
		return true;
	if (depth == MERGE_DEPTH_MAX)
		give_up(d, y);
	for (const yaml_node_pair_t *p = y->data.mapping.pairs.start;
	     p < y->data.mapping.pairs.top && d->work_left; p++) {
		const yaml_node_t *key = node_at(d, p->key), *value = node_at(d, p->value);
		const char *text = doc_text(key);

		if (!text)
			gn_map_ignore(d->m, GN_IGNORED_OF_FILE, "keys that are not strings");
		else if (!strcmp(text, "<<"))
			merged = value;
		else if (!visit(d, key, value, context))
			return false;
	}
	for (size_t i = 0; (item = doc_item(d, merged, i)); i++) {
		if (!each_entry(d, item, visit, context, depth + 1))
			return false;
	}
	return each_entry(d, merged, visit, context, depth + 1);
}

struct search {
	const char *key;
	const yaml_node_t *value;
};

static bool match_key(struct document *d GN_UNUSED, const yaml_node_t *key, const yaml_node_t *value,
		      void *context)
{
	struct search *s = context;

	if (!strncmp(doc_text(key), s->key, TEXT_MAX))
		s->value = value;
	return !s->value;
}

/* Return the value of @key in the map @y, or NULL. */
static const yaml_node_t *doc_get(struct document *d, const yaml_node_t *y, const char *key)
{
	struct search s = { .key = key };

	if (key)
		each_entry(d, y, match_key, &s, 0);
	return s.value;
}

struct unused {
	enum gn_ignored kind;
	const char *prefix, *used;
};

static bool ignore_key(struct document *d, const yaml_node_t *key, const yaml_node_t *value GN_UNUSED,
		       void *context)
{
	const struct unused *u = context;
	char name[TEXT_MAX];

	if (gn_is_one_of(doc_text(key), u->used))
		return true;
	snprintf(name, sizeof(name), "%.150s%.100s", u->prefix, doc_text(key));
	gn_map_ignore(d->m, u->kind, name);
	return true;
}

/* Record the keys of the map @y that are not among the @used ones as ignored, each after @prefix; see
 * gn_is_one_of(). */
static void doc_ignore_rest(struct document *d, const yaml_node_t *y, enum gn_ignored kind,
			    const char *prefix, const char *used)
{
	each_entry(d, y, ignore_key, &(struct unused){ kind, prefix, used }, 0);
}

/*
 * Reads a containerlab topology. topology.nodes is a map, and each entry of topology.links has two
 * endpoints, written as "node:interface" or as a map. Addresses come from the keys ipv4 and ipv6 of a link
 * or endpoint, and from the "ip address add" commands in a node's exec list.
 */

enum { MTU_MIN = 576, MTU_MAX = 65535, INTERFACE_MAX = 15, ADDRESSES_BYTES_MAX = 1000, COMMAND_MAX = 200 };

struct lab {
	struct document *d;
	const yaml_node_t *topology;
	struct gn_names ports; /* by "node:interface"; .first is twice the link's index plus the end */
	uint32_t default_mtus; /* number of links without an MTU */
};

static const char *const families[] = { "ipv4", "ipv6" };

static bool is_prefix(const char *text)
{
	char address[INET6_ADDRSTRLEN], bits[4];
	struct in6_addr parsed;
	int end = 0;

	if (strnlen(text, 64) == 64 || sscanf(text, "%45[0-9a-fA-F.:]/%3[0-9]%n", address, bits, &end) != 2 ||
	    text[end])
		return false;
	return inet_pton(strchr(address, ':') ? AF_INET6 : AF_INET, address, &parsed) == 1;
}

/* Return: false if the address was not added. */
static bool add_address(struct gn_map *m, struct gn_map_port *port, const char *text)
{
	const char *before = port->addresses ? port->addresses : "";

	if (!text || !is_prefix(text) || strlen(before) > ADDRESSES_BYTES_MAX)
		return false;
	port->addresses = gn_arena_format(&m->arena, "%s%s\"%s\"", before, *before ? ", " : "", text);
	m->has_addresses = true;
	return true;
}

/* Apply "ip [-4|-6] address add PREFIX dev INTERFACE". Return: false for any other command. */
static bool apply_command(struct lab *lab, const char *node, const char *command)
{
	char line[COMMAND_MAX], port[512], *words[8], *rest = NULL;
	size_t n = 0;

	if (strnlen(command, sizeof(line)) == sizeof(line))
		return false;
	snprintf(line, sizeof(line), "%s", command);
	for (char *w = strtok_r(line, " \t\n", &rest); w && n < GN_ARRAY_LEN(words);
	     w = strtok_r(NULL, " \t\n", &rest)) {
		if (n != 1 || !gn_is_one_of(w, " -4 -6 "))
			words[n++] = w;
	}
	if (n != 6 || strcmp(words[0], "ip") != 0 || strncmp(words[1], "address", strlen(words[1])) != 0 ||
	    !gn_is_one_of(words[2], " a add replace "))
		return false;
	const bool device_first = !strcmp(words[3], "dev");

	if (!device_first && strcmp(words[4], "dev") != 0)
		return false;
	snprintf(port, sizeof(port), "%.255s:%.200s", node, words[device_first ? 4 : 5]);
	const struct gn_name *found = gn_names_find(&lab->ports, port);

	return found && add_address(lab->d->m, &lab->d->m->links[found->first / 2].ports[found->first % 2],
				    words[device_first ? 5 : 3]);
}

static void read_commands(struct lab *lab, const char *node, const yaml_node_t *exec)
{
	const yaml_node_t *item;
	char quoted[100];

	if (exec && exec->type != YAML_SEQUENCE_NODE)
		gn_map_ignore(lab->d->m, GN_IGNORED_OF_NODE, "exec");
	for (size_t i = 0; (item = doc_item(lab->d, exec, i)); i++) {
		const char *command = doc_text(item) ? doc_text(item) : "...";

		if (apply_command(lab, node, command))
			continue;
		snprintf(quoted, sizeof(quoted), "\"%.70s\" in %.20s", command, node);
		gn_map_ignore(lab->d->m, GN_IGNORED_COMMAND, quoted);
	}
}

/* A node inherits its kind from its group, or else from the defaults. */
static enum gn_map_role role_of(struct lab *lab, const yaml_node_t *node)
{
	struct document *d = lab->d;
	const char *group = doc_text(doc_get(d, node, "group"));
	const yaml_node_t *const sources[] = { node, doc_get(d, doc_get(d, lab->topology, "groups"), group),
					       doc_get(d, lab->topology, "defaults") };
	const char *kind = NULL;

	for (size_t i = 0; i < GN_ARRAY_LEN(sources) && !kind; i++)
		kind = doc_text(doc_get(d, sources[i], "kind"));
	if (kind && gn_is_one_of(kind, " bridge ovs-bridge "))
		return GN_MAP_SWITCH;
	return kind && gn_is_one_of(kind, " linux ") ? GN_MAP_HOST : GN_MAP_ROUTER;
}

static bool read_node(struct document *d, const yaml_node_t *key, const yaml_node_t *value, void *context)
{
	const char *name = doc_copy(d, key);
	struct gn_map_site *site = gn_map_add_site(d->m, doc_location(key));

	if (!site)
		return false;
	site->id = name;
	site->role = role_of(context, value);
	site->transit = site->role != GN_MAP_ROUTER;
	read_commands(context, name, doc_get(d, value, "exec"));
	doc_ignore_rest(d, value, GN_IGNORED_OF_NODE, "", " kind exec ");
	return true;
}

/* Return the node of an endpoint, or NULL for a special endpoint such as the host. */
static const char *node_of(struct document *d, const yaml_node_t *end, const char **ret_interface)
{
	const yaml_node_t *named = doc_get(d, end, "node");
	const char *name = doc_copy(d, named ? named : end);
	const char *colon = name && !named ? strchr(name, ':') : NULL;

	*ret_interface = colon ? colon + 1 : doc_copy(d, doc_get(d, end, "interface"));
	if (colon)
		name = gn_map_strndup(d->m, name, (size_t)(colon - name));
	return name && !gn_is_one_of(name, " host mgmt-net macvlan dummy vxlan vxlan-stitch ") ? name : NULL;
}

static void name_port(struct lab *lab, struct gn_map_link *link, uint32_t end, const char *interface)
{
	static const char characters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
	struct gn_map *m = lab->d->m;
	const char *port = gn_arena_format(&m->arena, "%s:%s", link->ends[end], interface);

	if (gn_map_add_name(&lab->ports, port, 2 * (uint32_t)(link - m->links) + end) &&
	    strspn(interface, characters) == strlen(interface) && strlen(interface) <= INTERFACE_MAX)
		link->ports[end].name = interface;
	else
		gn_map_ignore(m, GN_IGNORED_OF_LINK, "interface names");
}

/* Read the addresses of one end of the link @y. */
static void read_addresses(struct document *d, const yaml_node_t *y, size_t end, struct gn_map_port *port)
{
	const yaml_node_t *endpoint = doc_item(d, doc_get(d, y, "endpoints"), end);

	for (size_t i = 0; i < GN_ARRAY_LEN(families); i++) {
		const yaml_node_t *pair = doc_get(d, y, families[i]);
		const yaml_node_t *const given[] = { doc_get(d, endpoint, families[i]),
						     doc_item(d, pair, end) };

		for (size_t k = 0; k < GN_ARRAY_LEN(given); k++) {
			const char *text = doc_text(given[k]);

			if (given[k] && (!text || *text) && !add_address(d->m, port, text))
				gn_map_ignore(d->m, GN_IGNORED_OF_LINK, families[i]);
		}
		if (pair && pair->type != YAML_SEQUENCE_NODE)
			gn_map_ignore(d->m, GN_IGNORED_OF_LINK, families[i]);
	}
	doc_ignore_rest(d, endpoint, GN_IGNORED_OF_LINK, "", " node interface ipv4 ipv6 ");
}

static uint32_t read_mtu(struct lab *lab, const yaml_node_t *y)
{
	const char *text = doc_copy(lab->d, y);
	char *rest = NULL;
	const unsigned long mtu = text ? strtoul(text, &rest, 10) : 0;

	lab->default_mtus += !y;
	if (!y || (text && !*rest && mtu >= MTU_MIN && mtu <= MTU_MAX))
		return (uint32_t)mtu;
	gn_map_ignore(lab->d->m, GN_IGNORED_OF_LINK, "mtu");
	return 0;
}

/* Return: true if the link connects two nodes. */
static bool read_link(struct lab *lab, const yaml_node_t *y)
{
	struct document *d = lab->d;
	const yaml_node_t *ends = doc_get(d, y, "endpoints");
	const char *names[2], *interfaces[2];

	for (size_t i = 0; i < 2; i++)
		names[i] = node_of(d, doc_item(d, ends, i), &interfaces[i]);
	struct gn_map_link *link =
		names[0] && names[1] && !doc_item(d, ends, 2) ? gn_map_add_link(d->m, doc_location(y)) : NULL;

	if (!link)
		return false;
	for (uint32_t i = 0; i < 2; i++) {
		link->ends[i] = names[i];
		if (interfaces[i] && *interfaces[i])
			name_port(lab, link, i, interfaces[i]);
		read_addresses(d, y, i, &link->ports[i]);
	}
	link->mtu = read_mtu(lab, doc_get(d, y, "mtu"));
	doc_ignore_rest(d, y, GN_IGNORED_OF_LINK, "", " endpoints type mtu ipv4 ipv6 ");
	return true;
}

static void read_links(struct lab *lab)
{
	const yaml_node_t *links = doc_get(lab->d, lab->topology, "links"), *link;
	struct gn_map *m = lab->d->m;
	uint32_t others = 0;

	if (links && links->type == YAML_MAPPING_NODE)
		gn_diag_error(m->diag, doc_location(links),
			      "\"links\" must be a list; start each link with a dash");
	for (size_t i = 0; !m->full && (link = doc_item(lab->d, links, i)); i++)
		others += !read_link(lab, link);
	if (others)
		gn_map_warn(m,
			    "%u %s ignored for not connecting two nodes (endpoints such as host or mgmt-net)",
			    others, others == 1 ? "link was" : "links were");
	if (lab->default_mtus)
		gn_map_warn(
			m,
			"links without \"mtu\" have an MTU of 1500, whereas containerlab's default is 9500");
}

/* Record the settings of one kind or group as ignored. @context is the prefix of their names. */
static bool ignore_settings(struct document *d, const yaml_node_t *key GN_UNUSED, const yaml_node_t *value,
			    void *context)
{
	doc_ignore_rest(d, value, GN_IGNORED_OF_FILE, context, " kind ");
	return true;
}

static void read_containerlab(struct document *d, const yaml_node_t *root)
{
	struct lab lab = { .d = d, .topology = doc_get(d, root, "topology") };
	char kinds[] = "topology.kinds.*.", groups[] = "topology.groups.*.";

	d->m->lab = true;
	d->m->network = doc_copy(d, doc_get(d, root, "name"));
	read_links(&lab); /* first, because the commands of the nodes refer to the ports */
	each_entry(d, doc_get(d, lab.topology, "nodes"), read_node, &lab, 0);
	if (!d->m->n_sites)
		gn_diag_error(d->m->diag, doc_location(lab.topology),
			      "the containerlab topology has no nodes");
	if (lab.ports.n && !d->m->has_addresses)
		gn_map_ignore(d->m, GN_IGNORED_OF_LINK, "interface names");
	doc_ignore_rest(d, root, GN_IGNORED_OF_FILE, "", " name topology ");
	doc_ignore_rest(d, lab.topology, GN_IGNORED_OF_FILE, "topology.",
			" nodes links defaults kinds groups ");
	doc_ignore_rest(d, doc_get(d, lab.topology, "defaults"), GN_IGNORED_OF_FILE, "topology.defaults.",
			" kind ");
	each_entry(d, doc_get(d, lab.topology, "kinds"), ignore_settings, kinds, 0);
	each_entry(d, doc_get(d, lab.topology, "groups"), ignore_settings, groups, 0);
	gn_names_done(&lab.ports);
}

/* Reads a Shadow configuration. Its network is a GML graph, and each host names its node in that graph. */

/* Shadow's built-in graph 1_gbit_switch. */
static const char one_switch[] =
	"graph [ node [ id 0 label \"switch\" host_bandwidth_up \"1 Gbit\" "
	"host_bandwidth_down \"1 Gbit\" ] edge [ source 0 target 0 latency \"1 ms\" ] ]";

static void read_graph(struct document *d, const yaml_node_t *graph)
{
	const yaml_node_t *text = doc_get(d, graph, "inline"), *file = doc_get(d, graph, "file");
	const char *path = doc_copy(d, doc_text(file) ? file : doc_get(d, file, "path"));
	const char *type = doc_text(doc_get(d, graph, "type"));

	if (doc_text(text)) {
		const bool block = text->data.scalar.style == YAML_LITERAL_SCALAR_STYLE ||
				   text->data.scalar.style == YAML_FOLDED_SCALAR_STYLE;

		gn_gml_read_at(d->m, doc_text(text), text->data.scalar.length,
			       (uint32_t)text->start_mark.line + block);
	} else if (path) {
		gn_diag_error(
			d->m->diag, doc_location(file),
			"the Shadow network graph is in a separate file; paste it under \"inline\" to keep the hosts, or run: gossipnet import %s",
			path);
	} else if (type && !strcmp(type, "1_gbit_switch")) {
		gn_gml_read_at(d->m, one_switch, sizeof(one_switch) - 1, 0);
	} else {
		gn_diag_error(d->m->diag, doc_location(graph),
			      "the Shadow network graph requires the key \"inline\" or \"file\"");
	}
	doc_ignore_rest(d, graph, GN_IGNORED_OF_FILE, "network.graph.", " type inline ");
}

static bool is_null(const char *text)
{
	return text && (gn_is_missing_value(text) || !strcmp(text, "~"));
}

/* Return the rate that @host has under @key, or else @of_site. */
static uint64_t read_rate(struct document *d, const yaml_node_t *host, const char *key, uint64_t of_site)
{
	const yaml_node_t *y = doc_get(d, host, key);
	const char *text = doc_copy(d, y);
	double bps;

	if (!y || is_null(text))
		return of_site;
	if (text && gn_rate_read(text, &bps) && gn_round_rate(bps))
		return gn_round_rate(bps);
	gn_diag_error(d->m->diag, doc_location(y), "%s must be a rate with a unit, such as \"10 Mbit\"", key);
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
static uint32_t place_host(struct document *d, struct placement *p, const char *name,
			   const yaml_node_t *place)
{
	const char *id = doc_copy(d, place);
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
static bool read_host(struct document *d, const yaml_node_t *key, const yaml_node_t *value, void *context)
{
	struct gn_map *m = d->m;
	const yaml_node_t *place = doc_get(d, value, "network_node_id");
	const char *name = doc_copy(d, key);

	const uint32_t node = place_host(d, context, name, place);

	if (node == UINT32_MAX) {
		gn_diag_error(m->diag, doc_location(place ? place : key),
			      "the host \"%s\" needs a network_node_id that is the id of a node in the graph",
			      name);
		return place != NULL;
	}
	const char *id = gn_arena_format(&m->arena, "host %s", name);
	struct gn_map_site *host = gn_map_add_site(m, doc_location(key));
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
	doc_ignore_rest(d, value, GN_IGNORED_OF_FILE, "hosts.*.",
			" network_node_id bandwidth_up bandwidth_down ");
	return true;
}

static void read_hosts(struct document *d, const yaml_node_t *hosts)
{
	struct placement p = { .n_nodes = (uint32_t)d->m->n_sites };

	for (uint32_t i = 0; i < d->m->n_sites; i++)
		if (d->m->sites[i].id)
			gn_map_add_name(&p.nodes, d->m->sites[i].id, i);
	if (hosts && hosts->type == YAML_SEQUENCE_NODE)
		gn_map_warn(d->m, "ignored \"hosts\", which must be a map from host names to their settings");
	if (!gn_diag_has_errors(d->m->diag))
		each_entry(d, hosts, read_host, &p, 0);
	if (p.n_unplaced)
		gn_map_warn(d->m,
			    "placed the hosts without a network_node_id (%u, starting with \"%s\") at the "
			    "nodes of the graph in turn; add that key to choose their nodes",
			    p.n_unplaced, p.unplaced);
	gn_names_done(&p.nodes);
}

static void read_shadow(struct document *d, const yaml_node_t *root)
{
	const yaml_node_t *network = doc_get(d, root, "network");

	doc_ignore_rest(d, doc_get(d, root, "general"), GN_IGNORED_OF_FILE, "general.", "");
	doc_ignore_rest(d, root, GN_IGNORED_OF_FILE, "", " general network hosts ");
	doc_ignore_rest(d, network, GN_IGNORED_OF_FILE, "network.", " graph ");
	read_graph(d, doc_get(d, network, "graph"));
	read_hosts(d, doc_get(d, root, "hosts"));
}

static void read_document(struct document *d)
{
	const yaml_node_t *root = yaml_document_get_root_node(&d->yaml);

	if (doc_get(d, root, "topology"))
		read_containerlab(d, root);
	else if (doc_get(d, doc_get(d, root, "network"), "graph"))
		read_shadow(d, root);
	else
		gn_diag_error(d->m->diag, GN_FILE_START,
			      "the YAML file has neither the key \"topology\" "
			      "(containerlab) nor \"network.graph\" (Shadow)");
}

/* Warn if anything follows the first document. */
static void check_rest(struct gn_map *m, yaml_parser_t *parser)
{
	yaml_event_t event;

	if (!yaml_parser_parse(parser, &event) && parser->error == YAML_MEMORY_ERROR)
		m->diag->no_memory = true;
	else if (event.type != YAML_STREAM_END_EVENT)
		gn_map_ignore(m, GN_IGNORED_OF_FILE, "the YAML documents after the first");
	yaml_event_delete(&event);
}

static void start_parser(yaml_parser_t *parser, const char *text, size_t n)
{
	if (!yaml_parser_initialize(parser))
		gn_out_of_memory();
	yaml_parser_set_encoding(parser, YAML_UTF8_ENCODING);
	yaml_parser_set_input_string(parser, (const unsigned char *)text, n);
}

/* libyaml takes time quadratic in the nesting depth and in the number of anchors. Return: false after
 * reporting an error if @text has too much of either. Syntax errors are left to the parser. */
static bool is_cheap_to_load(struct gn_map *m, const char *text, size_t n)
{
	uint64_t anchors = 0, searches = 0;
	yaml_parser_t parser;
	yaml_token_t token;
	int depth = 0;

	start_parser(&parser, text, n);
	while (!gn_diag_has_errors(m->diag) && yaml_parser_scan(&parser, &token) &&
	       token.type != YAML_NO_TOKEN) {
		const yaml_token_type_t type = token.type;
		const struct gn_location at = location_of(token.start_mark);

		yaml_token_delete(&token);
		depth += type == YAML_FLOW_SEQUENCE_START_TOKEN || type == YAML_FLOW_MAPPING_START_TOKEN;
		depth -= depth &&
			 (type == YAML_FLOW_SEQUENCE_END_TOKEN || type == YAML_FLOW_MAPPING_END_TOKEN);
		anchors += type == YAML_ANCHOR_TOKEN;
		searches += type == YAML_ANCHOR_TOKEN || type == YAML_ALIAS_TOKEN ? anchors : 0;
		if (depth > NESTING_MAX)
			gn_diag_error(m->diag, at, "brackets are nested more than %d levels deep",
				      NESTING_MAX);
		else if (searches > ANCHOR_SEARCHES_MAX)
			gn_diag_error(m->diag, at,
				      "the file has too many YAML anchors; write the values out");
	}
	m->diag->no_memory |= parser.error == YAML_MEMORY_ERROR;
	yaml_parser_delete(&parser);
	return !gn_diag_has_errors(m->diag);
}

void gn_yaml_network_read(struct gn_map *m, const char *text, size_t n)
{
	struct document d = { .m = m, .work_left = WORK_BASE + WORK_PER_BYTE * n };
	yaml_parser_t parser;

	if (!is_cheap_to_load(m, text, n))
		return;
	start_parser(&parser, text, n);
	if (yaml_parser_load(&parser, &d.yaml)) {
		read_document(&d);
		yaml_document_delete(&d.yaml);
		check_rest(m, &parser);
	} else if (parser.error == YAML_MEMORY_ERROR) {
		m->diag->no_memory = true;
	} else {
		gn_diag_error(m->diag, location_of(parser.problem_mark), "invalid YAML: %s",
			      parser.problem ? parser.problem : "syntax error");
	}
	yaml_parser_delete(&parser);
}
