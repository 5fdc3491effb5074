/* SPDX-License-Identifier: MIT */
/* Translates the networking of a project: its networks, and the attachments, names, resolver settings and
 * published ports of each service. */
#include <string.h>

#include "import/compose/translate/internal.h"

#define MTU_OPTION     "com.docker.network.driver.mtu"
#define DEFAULT_BRIDGE "docker0" /* the network of the services with `network_mode: bridge` */

enum { SEARCH_MAX = 2048 }; /* resolvers ignore the rest of a longer search list */

static void add_copy(struct gn_translation *t, struct gn_yaml *map, const char *key, const struct gn_yaml *y)
{
	if (y && y->kind == GN_YAML_SCALAR && *y->text)
		gn_tree_add(t, map, key, y->text, y);
}

static void put_network(struct gn_translation *t, const struct gn_yaml *in, struct gn_yaml *out)
{
	GN_EACH (pool, gn_tree_get(in, "ipam.config")) {
		add_copy(t, out, "subnet", gn_tree_get(pool, "subnet"));
		add_copy(t, out, "gateway", gn_tree_get(pool, "gateway"));
		add_copy(t, out, "ip_range", gn_tree_get(pool, "ip_range"));
		GN_EACH (y, gn_tree_get(pool, "aux_addresses"))
			add_copy(t, out, "reserved", y);
	}
	if (!gn_tree_is(in, "name", in->key))
		gn_tree_put(t, out, "domain", gn_tree_copy(t, gn_tree_get(in, "name")));
	if (gn_tree_is(in, "enable_ipv4", "false"))
		gn_compose_warn(t, gn_tree_get(in, "enable_ipv4")->key_loc,
				"the key \"enable_ipv4\" is ignored: every network has IPv4 addresses");
	gn_tree_put(t, out, "ipv6", gn_tree_copy(t, gn_tree_get(in, "enable_ipv6")));
	gn_tree_put(t, out, "internal", gn_tree_copy(t, gn_tree_get(in, "internal")));
	GN_EACH (y, gn_tree_get(in, "driver_opts")) {
		if (y->key && !strcmp(y->key, MTU_OPTION))
			gn_tree_put(t, out, "mtu", gn_tree_copy(t, y));
		else
			gn_compose_warn(
				t, y->key_loc,
				"the key \"driver_opts\" of a network is ignored, except for " MTU_OPTION);
	}
}

/* Return the network that the value @mode of `network_mode` names, or NULL. */
static const char *network_of(const struct gn_translation *t, const struct gn_yaml *mode)
{
	if (gn_has_word("none host", mode->text) || strchr(mode->text, ':'))
		return NULL;
	GN_EACH (y, gn_tree_get(t->model.root, "networks"))
		if (gn_tree_is(y, "name", mode->text))
			return y->key;
	return gn_has_word("bridge default", mode->text) ? DEFAULT_BRIDGE : mode->text;
}

void gn_compose_put_networks(struct gn_translation *t, struct gn_yaml *topology)
{
	GN_EACH (y, gn_tree_get(t->model.root, "networks"))
		put_network(t, y,
			    gn_tree_attach(gn_tree_open(t, topology, "networks", GN_YAML_MAP, y), y->key,
					   gn_tree_new(t, GN_YAML_MAP, y)));
	for (const struct gn_compose_service *s = t->services; s < t->services + t->n_services; s++) {
		const struct gn_yaml *mode = gn_tree_get(s->in, "network_mode");
		struct gn_yaml *all = mode ? gn_tree_open(t, topology, "networks", GN_YAML_MAP, mode) : NULL;
		const char *name = mode ? network_of(t, mode) : NULL;

		if (name && !gn_tree_child(all, name))
			gn_tree_attach(all, name, gn_tree_new(t, GN_YAML_MAP, mode));
	}
}

/* Return the running service that the mode "service:NAME" or "container:NAME" names, or NULL. */
static const struct gn_compose_service *owner_of(struct gn_translation *t, const char *mode)
{
	const char *name = strchr(mode, ':') + 1;

	for (const struct gn_compose_service *s = t->services; s < t->services + t->n_services; s++)
		if (s->replicas &&
		    (strncmp(mode, "service:", strlen("service:")) ? gn_tree_is(s->in, "container_name", name)
								   : !strcmp(s->in->key, name)))
			return s;
	return NULL;
}

/* As in Compose, all replicas of a sidecar join the first replica of the other service. */
static void put_sidecar(struct gn_translation *t, struct gn_compose_service *s, const struct gn_yaml *mode)
{
	const struct gn_compose_service *owner = owner_of(t, mode->text);

	if (owner)
		gn_tree_set(t, s->out, "sidecar_of",
			    GN_TREE_FORMAT(t, "%s%s", owner->node,
					   !owner->is_group			    ? ""
					   : gn_tree_is(owner->added, "first", "0") ? "0"
										    : "1"),
			    mode);
	else
		gn_diag_error(
			t->reader->diag, mode->loc,
			"\"network_mode: %s\" names no running service of the project; write \"service:NAME\"",
			mode->text);
}

static void put_mode(struct gn_translation *t, struct gn_compose_service *s, const struct gn_yaml *mode)
{
	if (network_of(t, mode))
		gn_tree_add(t, s->out, "networks", network_of(t, mode), mode);
	else if (!strcmp(mode->text, "none"))
		gn_tree_open(t, s->out, "networks", GN_YAML_LIST, mode);
	else if (!strcmp(mode->text, "host"))
		gn_diag_error(t->reader->diag, mode->loc,
			      "\"network_mode: host\" is not supported, because the service would bypass the "
			      "emulated network; remove the key, and publish its ports with \"ports\"");
	else
		put_sidecar(t, s, mode);
}

static void put_attachments(struct gn_translation *t, struct gn_compose_service *s)
{
	const struct gn_yaml *all = gn_tree_get(s->in, "networks"), *mac = gn_tree_get(s->in, "mac_address");

	if (all && all->n == 1 && !strcmp(all->first->key, "default") && !all->first->first && !mac)
		return;
	GN_EACH (y, all) {
		struct gn_yaml *out = gn_tree_attach(gn_tree_open(t, s->out, "networks", GN_YAML_MAP, all),
						     y->key, gn_tree_new(t, GN_YAML_MAP, y));
		const struct gn_yaml *own_mac = gn_tree_get(y, "mac_address");

		add_copy(t, out, "address", gn_tree_get(y, "ipv4_address"));
		add_copy(t, out, "address", gn_tree_get(y, "ipv6_address"));
		GN_EACH (alias, gn_tree_get(y, "aliases"))
			add_copy(t, out, "aliases", alias);
		gn_tree_put(t, out, "priority", gn_tree_copy(t, gn_tree_get(y, "priority")));
		gn_tree_put(t, out, "mac", gn_tree_copy(t, own_mac ? own_mac : y == all->first ? mac : NULL));
	}
}

static void add_alias(struct gn_translation *t, struct gn_compose_service *s, const char *name,
		      const struct gn_yaml *from)
{
	if (strcmp(name, s->node) != 0 && !gn_tree_get(s->out, "sidecar_of"))
		gn_tree_add(t, s->out, "aliases", name, from);
}

static void add_host(struct gn_translation *t, struct gn_compose_service *s, const char *name,
		     const char *address, const struct gn_yaml *from)
{
	struct gn_yaml *hosts = gn_tree_open(t, s->out, "hosts", GN_YAML_MAP, from);
	struct gn_yaml *list = gn_tree_child(hosts, name);

	if (!list)
		list = gn_tree_attach(hosts, name, gn_tree_new(t, GN_YAML_LIST, from));
	gn_tree_attach(list, NULL, gn_tree_scalar(t, address, from));
}

static void put_names(struct gn_translation *t, struct gn_compose_service *s)
{
	const struct gn_yaml *container = gn_tree_get(s->in, "container_name");
	const struct gn_yaml *host = gn_tree_get(s->in, "hostname"),
			     *domain = gn_tree_get(s->in, "domainname");

	add_alias(t, s, s->in->key, s->out);
	if (container)
		add_alias(t, s, container->text, container);
	else
		add_alias(t, s,
			  GN_TREE_FORMAT(t, "%s-%s-%s", t->project, s->in->key, s->is_group ? "$INDEX" : "1"),
			  s->out);
	if (host && *host->text)
		gn_tree_put(t, s->out, "hostname", gn_tree_copy(t, host));
	if (domain && *domain->text)
		gn_tree_put(t, s->out, "domainname", gn_tree_copy(t, domain));
	GN_EACH (y, gn_tree_get(s->in, "links")) {
		const size_t n = strcspn(y->text, ":");
		const struct gn_compose_service *other = gn_compose_find(t, y->text, n);

		if (other && other->replicas && y->text[n] && strcmp(y->text + n + 1, other->in->key) != 0)
			add_host(t, s, y->text + n + 1, other->node, y);
	}
}

static void put_hosts(struct gn_translation *t, struct gn_compose_service *s)
{
	GN_EACH (y, gn_tree_get(s->in, "extra_hosts")) {
		const size_t n = strcspn(y->text, "=");
		const char *name = GN_TREE_FORMAT(t, "%.*s", (int)n, y->text),
			   *address = y->text + n + !!y->text[n];

		if (strcmp(address, "host-gateway") != 0)
			add_host(t, s, name, address, y);
		else
			gn_compose_warn(
				t, y->loc,
				"the address \"host-gateway\" is ignored: services cannot reach this machine");
	}
}

static bool is_fixed_address(const struct gn_translation *t, const char *address)
{
	for (const struct gn_compose_service *s = t->services; s < t->services + t->n_services; s++)
		GN_EACH (y, gn_tree_get(s->in, "networks"))
			if (gn_tree_is(y, "ipv4_address", address) || gn_tree_is(y, "ipv6_address", address))
				return true;
	return false;
}

static void put_resolver(struct gn_translation *t, struct gn_compose_service *s)
{
	const struct gn_yaml *domains = gn_tree_get(s->in, "dns_search");
	const char *search = "search";

	GN_EACH (y, gn_tree_get(s->in, "dns")) {
		if (!strncmp(y->text, "127.", 4) || (*y->text && is_fixed_address(t, y->text)))
			gn_tree_add(t, s->out, "resolv_conf", GN_TREE_FORMAT(t, "nameserver %s", y->text), y);
		else
			gn_compose_warn(
				t, y->loc,
				"a server in \"dns\" is ignored unless it is the fixed address of a service");
	}
	GN_EACH (y, domains)
		if (*y->text && strcmp(y->text, ".") != 0 && strlen(search) < SEARCH_MAX)
			search = GN_TREE_FORMAT(t, "%s %s", search, y->text);
	if (strchr(search, ' '))
		gn_tree_add(t, s->out, "resolv_conf", search, domains);
	GN_EACH (y, gn_tree_get(s->in, "dns_opt"))
		gn_tree_add(t, s->out, "resolv_conf", GN_TREE_FORMAT(t, "options %s", y->text), y);
}

static void put_ports(struct gn_translation *t, struct gn_compose_service *s)
{
	GN_EACH (y, gn_tree_get(s->in, "ports")) {
		const char *published = gn_tree_text(y, "published"), *protocol = gn_tree_text(y, "protocol");
		const bool is_fixed = *published && strcmp(published, "0") != 0;
		const bool is_tcp = !*protocol || !strcasecmp(protocol, "tcp");

		if (!is_tcp && strcasecmp(protocol, "udp") != 0)
			gn_compose_warn(t, y->loc,
					"the port is not published: the protocol must be TCP or UDP");
		else
			gn_tree_add(t, s->out, "ports",
				    GN_TREE_FORMAT(t, "%s%s%s%s", is_fixed ? published : "",
						   is_fixed ? ":" : "", gn_tree_text(y, "target"),
						   is_tcp ? "" : "/udp"),
				    y);
	}
}

void gn_compose_put_network(struct gn_translation *t, struct gn_compose_service *s)
{
	const struct gn_yaml *mode = gn_tree_get(s->in, "network_mode");

	if (mode)
		put_mode(t, s, mode);
	else
		put_attachments(t, s);
	put_names(t, s);
	put_hosts(t, s);
	put_resolver(t, s);
	put_ports(t, s);
}
