/* SPDX-License-Identifier: MIT */
#include "topo/hosts.h"

#include <string.h>

#include "topo/networks.h"
#include "topo/new_addresses.h"

struct hosts {
	const struct gn_topology *t;
	bool all; /* list every static address */
	bool own; /* list only the host name */
};

const char *gn_host_name(const struct gn_topology *t, uint32_t node)
{
	const struct gn_naming *naming = gn_group_of(t, node)->naming;

	return naming && naming->host_names ? naming->host_names[node - gn_group_of(t, node)->first]
					    : t->nodes[node].name;
}

const char *gn_domain_name(const struct gn_topology *t, uint32_t node)
{
	const struct gn_naming *naming = gn_group_of(t, node)->naming;

	return naming && naming->domain ? naming->domain : "";
}

const char *gn_resolv_conf_lines(const struct gn_topology *t, uint32_t node)
{
	const struct gn_naming *naming = gn_group_of(t, node)->naming;

	return naming && naming->resolv_conf ? naming->resolv_conf : "";
}

uint32_t gn_aliases(const struct gn_topology *t, uint32_t node, const char *const **ret)
{
	const struct gn_group *g = gn_group_of(t, node);

	*ret = g->naming ? g->naming->aliases + (size_t)(node - g->first) * g->naming->n_aliases : NULL;
	return g->naming ? g->naming->n_aliases : 0;
}

/* Return whether @name is @own, alone or followed by a dot and the @domain. */
static bool is_name(const char *name, const char *own, const char *domain)
{
	const size_t n = strlen(own);

	return !strncasecmp(name, own, n) &&
	       (!name[n] || (name[n] == '.' && !strcasecmp(name + n + 1, domain)));
}

static bool is_among(const char *name, const char *const *names, uint32_t n, const char *domain)
{
	while (n && !is_name(name, names[n - 1], domain))
		n--;
	return n;
}

bool gn_host_has_name(const struct gn_topology *t, uint32_t from, uint32_t v, const char *name)
{
	const char *const own[] = { t->nodes[v].name, t->nodes[v].group, gn_host_name(t, v) },
			  *const * aliases;
	const uint32_t n_aliases = gn_aliases(t, v, &aliases);
	const struct gn_net_port *port = gn_nets_shared_port(t, from, v);
	const char *domain = t->nets && port ? t->nets->all[port->net].domain : "";

	if (t->nets && !port)
		return false;
	return is_name(name, gn_host_name(t, v), gn_domain_name(t, v)) ||
	       is_among(name, own, GN_ARRAY_LEN(own), domain) || is_among(name, aliases, n_aliases, domain) ||
	       (port && is_among(name, port->aliases, port->n_aliases, domain));
}

static uint32_t node_at(const struct gn_topology *t, const struct gn_ip *ip)
{
	for (uint32_t v = 0; gn_ip_to_u32(ip) && v < t->n_nodes; v++)
		if (t->nodes[v].ip == gn_ip_to_u32(ip))
			return v;
	return GN_NONE;
}

uint32_t gn_node_of_host(const struct gn_topology *t, uint32_t from, const char *name)
{
	const struct gn_naming *naming = gn_group_of(t, gn_network_owner(t, from))->naming;
	uint32_t node = GN_NONE, n = 0;

	for (uint32_t k = 0; naming && k < naming->n_hosts; k++) {
		const struct gn_extra_host *h = &naming->hosts[k];

		if (strcasecmp(h->name, name))
			continue;
		node = h->count ? h->first : node_at(t, &h->ip);
		n += GN_MAX(h->count, 1u);
	}
	if (n && t->nets) /* the name server is not asked */
		return n == 1 ? node : GN_NONE;
	for (uint32_t v = 0; v < t->n_nodes - t->hidden_switch; v++) {
		if (v != node && !gn_is_sidecar(t, v) && gn_host_has_name(t, from, v, name)) {
			node = v;
			n++;
		}
	}
	return n == 1 ? node : GN_NONE;
}

/* A name that /etc/hosts lists would never reach the name server. */
static bool is_of_changing_node(const struct gn_topology *t, const char *name)
{
	GN_EACH_NEW_ADDRESS (o, t)
		if (gn_host_has_name(t, o->node, o->node, name))
			return true;
	return false;
}

/* The first name of a line is the result of a reverse lookup. */
static void write_line(const struct hosts *h, uint32_t v, const struct gn_ip *ip, FILE *f)
{
	const struct gn_node *n = &h->t->nodes[v];
	const char *host = gn_host_name(h->t, v), *domain = gn_domain_name(h->t, v), *const * aliases;
	const uint32_t n_aliases = gn_aliases(h->t, v, &aliases);

	fprintf(f, "%s\t%s", GN_IP(ip), host);
	if (*domain)
		fprintf(f, ".%s %s", domain, host);
	else if (h->own && host != n->name && strchr(host, '.'))
		fprintf(f, " %.*s", (int)strcspn(host, "."), host);
	if (!h->own && strcmp(host, n->name))
		fprintf(f, " %s", n->name);
	if (!h->own && strcmp(n->name, n->group) && !is_of_changing_node(h->t, n->group))
		fprintf(f, " %s", n->group);
	for (uint32_t k = 0; !h->own && k < n_aliases; k++)
		if (!is_of_changing_node(h->t, aliases[k]))
			fprintf(f, " %s", aliases[k]);
	fputc('\n', f);
}

void gn_hosts_write_line(const struct gn_topology *t, uint32_t node, const struct gn_ip *ip, FILE *f)
{
	write_line(&(struct hosts){ .t = t }, node, ip, f);
}

/* Return the address that a node's name resolves to; for a NAT router, its outside address. Omit DHCP
 * leases (@with_leases false) for a name server, which learns them at run time. */
static struct gn_ip first_of(const struct gn_node *n, const struct gn_setup *s, bool with_leases)
{
	struct gn_ip first = gn_ip_from_u32(n->ip, 32);

	for (uint32_t k = 0; s && k < s->n_interfaces; k++) {
		const struct gn_interface *i = &s->interfaces[k];
		const struct gn_ip *ip =
			with_leases && i->reserved.family ? &i->reserved : gn_interface_ip(i, AF_INET);

		if (ip && (i->masquerade || !gn_ip_to_u32(&first)))
			first = *ip;
	}
	return first;
}

struct gn_ip gn_host_address(const struct gn_topology *t, uint32_t node)
{
	const struct gn_ethernet *e = t->ethernet;

	return first_of(&t->nodes[node], e ? &e->setups[node] : NULL, e && !e->untuned);
}

/* Write a node's hosts(5) lines. Skip link-local addresses, which are unusable without an interface name. */
static void write_node(const struct hosts *h, uint32_t v, FILE *f)
{
	const struct gn_topology *t = h->t;
	const struct gn_setup *s = t->ethernet ? &t->ethernet->setups[v] : NULL;
	const struct gn_ip first = first_of(&t->nodes[v], s, s && !h->all && !t->ethernet->untuned);
	unsigned of_ipv6 = 0;

	if (gn_ip_to_u32(&first))
		write_line(h, v, &first, f);
	for (uint32_t i = 0; s && i < s->n_interfaces; i++) {
		for (uint32_t k = 0; k < s->interfaces[i].n_ips; k++) {
			const struct gn_ip *ip = &s->interfaces[i].ips[k];

			if (!gn_ip_compare(ip, &first) || gn_ip_is_link_local(ip))
				continue;
			if (h->all || (ip->family == AF_INET6 && !of_ipv6++))
				write_line(h, v, ip, f);
		}
	}
}

/* On networks, these are the entries that Docker writes. */
static void write_localhost(const struct gn_topology *t, FILE *f)
{
	fputs("127.0.0.1\tlocalhost\n", f);
	if (t->nets)
		fputs("::1\tlocalhost ip6-localhost ip6-loopback\nfe00::0\tip6-localnet\n"
		      "ff00::0\tip6-mcastprefix\nff02::1\tip6-allnodes\nff02::2\tip6-allrouters\n",
		      f);
	else if (t->ethernet && t->ethernet->ipv6)
		fputs("::1\tlocalhost\n", f);
}

char *gn_hosts_text(const struct gn_topology *t, bool all)
{
	struct gn_string text;

	write_localhost(t, gn_string_begin(&text));
	for (uint32_t v = 0; v < t->n_nodes; v++)
		if (!gn_is_sidecar(t, v) && !gn_changes_address(t, v))
			write_node(&(struct hosts){ .t = t, .all = all }, v, text.f);
	return gn_string_finish(&text);
}

void gn_hosts_write_own(const struct gn_topology *t, uint32_t node, FILE *f)
{
	write_localhost(t, f);
	if (!gn_changes_address(t, node))
		write_node(&(struct hosts){ .t = t, .all = t->nets != NULL, .own = true }, node, f);
}

void gn_hosts_write_extra(const struct gn_topology *t, uint32_t node, FILE *f)
{
	const struct gn_naming *naming = gn_group_of(t, node)->naming;

	for (uint32_t k = 0; naming && k < naming->n_hosts; k++) {
		const struct gn_extra_host *h = &naming->hosts[k];

		if (!h->count)
			fprintf(f, "%s\t%s\n", GN_IP(&h->ip), h->name);
		for (uint32_t v = h->first; v < h->first + h->count; v++) {
			const struct gn_net_port *port = gn_nets_shared_port(t, node, v);
			const struct gn_ip ip =
				port ? port->ip[0] : gn_ip_from_u32(t->nodes[gn_network_owner(t, v)].ip, 32);

			if (gn_ip_to_u32(&ip))
				fprintf(f, "%s\t%s\n", GN_IP(&ip), h->name);
		}
	}
}
