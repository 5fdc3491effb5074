/* SPDX-License-Identifier: MIT */
/*
 * Reads a containerlab topology. topology.nodes is a map, and each entry of topology.links has two
 * endpoints, written as "node:interface" or as a map. Addresses come from the keys ipv4 and ipv6 of a link
 * or endpoint, and from the "ip address add" commands in a node's exec list.
 */
#include <arpa/inet.h>
#include <string.h>

#include "import/graphs/yaml_network.h"

enum { MTU_MIN = 576, MTU_MAX = 65535, INTERFACE_MAX = 15, ADDRESSES_BYTES_MAX = 1000, COMMAND_MAX = 200 };

struct lab {
	struct gn_doc *d;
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
	for (size_t i = 0; (item = gn_doc_item(lab->d, exec, i)); i++) {
		const char *command = gn_doc_text(item) ? gn_doc_text(item) : "...";

		if (apply_command(lab, node, command))
			continue;
		snprintf(quoted, sizeof(quoted), "\"%.70s\" in %.20s", command, node);
		gn_map_ignore(lab->d->m, GN_IGNORED_COMMAND, quoted);
	}
}

/* A node inherits its kind from its group, or else from the defaults. */
static enum gn_map_role role_of(struct lab *lab, const yaml_node_t *node)
{
	struct gn_doc *d = lab->d;
	const char *group = gn_doc_text(gn_doc_get(d, node, "group"));
	const yaml_node_t *const sources[] = { node,
					       gn_doc_get(d, gn_doc_get(d, lab->topology, "groups"), group),
					       gn_doc_get(d, lab->topology, "defaults") };
	const char *kind = NULL;

	for (size_t i = 0; i < GN_ARRAY_LEN(sources) && !kind; i++)
		kind = gn_doc_text(gn_doc_get(d, sources[i], "kind"));
	if (kind && gn_is_one_of(kind, " bridge ovs-bridge "))
		return GN_MAP_SWITCH;
	return kind && gn_is_one_of(kind, " linux ") ? GN_MAP_HOST : GN_MAP_ROUTER;
}

static bool read_node(struct gn_doc *d, const yaml_node_t *key, const yaml_node_t *value, void *context)
{
	const char *name = gn_doc_copy(d, key);
	struct gn_map_site *site = gn_map_add_site(d->m, gn_doc_location(key));

	if (!site)
		return false;
	site->id = name;
	site->role = role_of(context, value);
	site->transit = site->role != GN_MAP_ROUTER;
	read_commands(context, name, gn_doc_get(d, value, "exec"));
	gn_doc_ignore_rest(d, value, GN_IGNORED_OF_NODE, "", " kind exec ");
	return true;
}

/* Return the node of an endpoint, or NULL for a special endpoint such as the host. */
static const char *node_of(struct gn_doc *d, const yaml_node_t *end, const char **ret_interface)
{
	const yaml_node_t *named = gn_doc_get(d, end, "node");
	const char *name = gn_doc_copy(d, named ? named : end);
	const char *colon = name && !named ? strchr(name, ':') : NULL;

	*ret_interface = colon ? colon + 1 : gn_doc_copy(d, gn_doc_get(d, end, "interface"));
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
static void read_addresses(struct gn_doc *d, const yaml_node_t *y, size_t end, struct gn_map_port *port)
{
	const yaml_node_t *endpoint = gn_doc_item(d, gn_doc_get(d, y, "endpoints"), end);

	for (size_t i = 0; i < GN_ARRAY_LEN(families); i++) {
		const yaml_node_t *pair = gn_doc_get(d, y, families[i]);
		const yaml_node_t *const given[] = { gn_doc_get(d, endpoint, families[i]),
						     gn_doc_item(d, pair, end) };

		for (size_t k = 0; k < GN_ARRAY_LEN(given); k++) {
			const char *text = gn_doc_text(given[k]);

			if (given[k] && (!text || *text) && !add_address(d->m, port, text))
				gn_map_ignore(d->m, GN_IGNORED_OF_LINK, families[i]);
		}
		if (pair && pair->type != YAML_SEQUENCE_NODE)
			gn_map_ignore(d->m, GN_IGNORED_OF_LINK, families[i]);
	}
	gn_doc_ignore_rest(d, endpoint, GN_IGNORED_OF_LINK, "", " node interface ipv4 ipv6 ");
}

static uint32_t read_mtu(struct lab *lab, const yaml_node_t *y)
{
	const char *text = gn_doc_copy(lab->d, y);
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
	struct gn_doc *d = lab->d;
	const yaml_node_t *ends = gn_doc_get(d, y, "endpoints");
	const char *names[2], *interfaces[2];

	for (size_t i = 0; i < 2; i++)
		names[i] = node_of(d, gn_doc_item(d, ends, i), &interfaces[i]);
	struct gn_map_link *link = names[0] && names[1] && !gn_doc_item(d, ends, 2)
					   ? gn_map_add_link(d->m, gn_doc_location(y))
					   : NULL;

	if (!link)
		return false;
	for (uint32_t i = 0; i < 2; i++) {
		link->ends[i] = names[i];
		if (interfaces[i] && *interfaces[i])
			name_port(lab, link, i, interfaces[i]);
		read_addresses(d, y, i, &link->ports[i]);
	}
	link->mtu = read_mtu(lab, gn_doc_get(d, y, "mtu"));
	gn_doc_ignore_rest(d, y, GN_IGNORED_OF_LINK, "", " endpoints type mtu ipv4 ipv6 ");
	return true;
}

static void read_links(struct lab *lab)
{
	const yaml_node_t *links = gn_doc_get(lab->d, lab->topology, "links"), *link;
	struct gn_map *m = lab->d->m;
	uint32_t others = 0;

	if (links && links->type == YAML_MAPPING_NODE)
		gn_diag_error(m->diag, gn_doc_location(links),
			      "\"links\" must be a list; start each link with a dash");
	for (size_t i = 0; !m->full && (link = gn_doc_item(lab->d, links, i)); i++)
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
static bool ignore_settings(struct gn_doc *d, const yaml_node_t *key GN_UNUSED, const yaml_node_t *value,
			    void *context)
{
	gn_doc_ignore_rest(d, value, GN_IGNORED_OF_FILE, context, " kind ");
	return true;
}

void gn_containerlab_read(struct gn_doc *d, const yaml_node_t *root)
{
	struct lab lab = { .d = d, .topology = gn_doc_get(d, root, "topology") };
	char kinds[] = "topology.kinds.*.", groups[] = "topology.groups.*.";

	d->m->lab = true;
	d->m->network = gn_doc_copy(d, gn_doc_get(d, root, "name"));
	read_links(&lab); /* first, because the commands of the nodes refer to the ports */
	gn_doc_each(d, gn_doc_get(d, lab.topology, "nodes"), read_node, &lab, 0);
	if (!d->m->n_sites)
		gn_diag_error(d->m->diag, gn_doc_location(lab.topology),
			      "the containerlab topology has no nodes");
	if (lab.ports.n && !d->m->has_addresses)
		gn_map_ignore(d->m, GN_IGNORED_OF_LINK, "interface names");
	gn_doc_ignore_rest(d, root, GN_IGNORED_OF_FILE, "", " name topology ");
	gn_doc_ignore_rest(d, lab.topology, GN_IGNORED_OF_FILE, "topology.",
			   " nodes links defaults kinds groups ");
	gn_doc_ignore_rest(d, gn_doc_get(d, lab.topology, "defaults"), GN_IGNORED_OF_FILE,
			   "topology.defaults.", " kind ");
	gn_doc_each(d, gn_doc_get(d, lab.topology, "kinds"), ignore_settings, kinds, 0);
	gn_doc_each(d, gn_doc_get(d, lab.topology, "groups"), ignore_settings, groups, 0);
	gn_names_done(&lab.ports);
}
