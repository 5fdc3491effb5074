/* SPDX-License-Identifier: MIT */
#include "topo/dns.h"

#include <arpa/nameser.h>
#include <string.h>
#include <strings.h>

#include "topo/hosts.h"
#include "topo/new_addresses.h"

enum {
	TTL_S = 600, /* as in Docker */
	UDP_MAX = 4096,
	OPT_SIZE = 11,
	/* flags of the header */
	RESPONSE = 0x8000,
	OPCODE = 0x7800,
	TRUNCATED = 0x0200,
	RECURSION_DESIRED = 0x0100,
	RECURSION_AVAILABLE = 0x0080,
};

struct gn_dns_name {
	const char *text;
	const struct gn_net_port *port;
	uint32_t net;
};

struct question {
	char name[NS_MAXCDNAME + 1]; /* without the final dot; empty if no node can have the name */
	uint16_t type, class;
	size_t end;	  /* offset after the question */
	uint16_t udp_max; /* from EDNS; 0 without it */
};

struct answer {
	uint8_t *data;
	size_t n, max;
	uint16_t ttl; /* in seconds */
	uint16_t n_records;
	bool truncated;
};

/* ---- the index ---- */

static int compare_names(const void *pa, const void *pb)
{
	const struct gn_dns_name *a = pa, *b = pb;

	return a->net != b->net ? (a->net > b->net) - (a->net < b->net) : strcasecmp(a->text, b->text);
}

static int compare_entries(const void *pa, const void *pb)
{
	const struct gn_dns_name *a = pa, *b = pb;

	return compare_names(a, b) ? compare_names(a, b) : (a->port > b->port) - (a->port < b->port);
}

static void add_names(struct gn_dns_zone *z, size_t *cap, const struct gn_net_port *port,
		      const char *const *names, uint32_t n)
{
	for (uint32_t k = 0; k < n; k++)
		*GN_APPEND(z->names, z->n_names, *cap) = (struct gn_dns_name){ names[k], port, port->net };
}

void gn_dns_zone_init(struct gn_dns_zone *z, const struct gn_topology *t)
{
	size_t cap = 0, kept = 0;

	*z = (struct gn_dns_zone){ .t = t };
	if (!t->nets)
		return;
	for (const struct gn_net_port *port = t->nets->ports; port < t->nets->ports + t->nets->n_ports;
	     port++) {
		const struct gn_node *node = &t->nodes[port->node];
		const char *const *aliases;
		const uint32_t n_aliases = gn_aliases(t, port->node, &aliases);
		const char *const own[] = { node->name, node->group, gn_host_name(t, port->node) };

		add_names(z, &cap, port, own, GN_ARRAY_LEN(own));
		add_names(z, &cap, port, port->aliases, port->n_aliases);
		add_names(z, &cap, port, aliases, n_aliases);
	}
	if (z->n_names)
		qsort(z->names, z->n_names, sizeof(*z->names), compare_entries);
	for (size_t i = 0; i < z->n_names; i++)
		if (!kept || compare_entries(&z->names[kept - 1], &z->names[i]))
			z->names[kept++] = z->names[i];
	z->n_names = kept;
	z->rotations = gn_alloc(2 * kept + 1, sizeof(*z->rotations));
}

/* Return the number of ports that have the name @text on the network @net; *@ret is the first entry. */
static size_t find_name(const struct gn_dns_zone *z, uint32_t net, const char *text, size_t *ret)
{
	const struct gn_dns_name key = { .text = text, .net = net };
	size_t end = *ret = GN_BISECT(i, 0, z->n_names, compare_names(&z->names[i], &key) < 0);

	while (end < z->n_names && !compare_names(&z->names[end], &key))
		end++;
	return end - *ret;
}

/* Like find_name(), but also accept NAME.NETWORK. */
static size_t find_on_net(const struct gn_dns_zone *z, uint32_t net, const char *text, size_t *ret)
{
	const char *suffix = z->t->nets->all[net].domain;
	const size_t found = find_name(z, net, text, ret), n = strlen(text), n_suffix = strlen(suffix);
	char bare[NS_MAXCDNAME + 1];

	if (found || n <= n_suffix || text[n - n_suffix - 1] != '.' ||
	    strcasecmp(text + n - n_suffix, suffix))
		return found;
	snprintf(bare, sizeof(bare), "%.*s", (int)(n - n_suffix - 1), text);
	return find_name(z, net, bare, ret);
}

/* ---- queries ---- */

static uint16_t get16(const uint8_t *p)
{
	return (uint16_t)(p[0] << 8 | p[1]);
}

/* Parse the only question, whose name cannot be compressed. Return false if it is malformed. */
static bool parse_question(const uint8_t *query, size_t n, struct question *ret)
{
	size_t at = NS_HFIXEDSZ, length = 0;
	bool is_text = true;

	for (size_t label; at < n && (label = query[at]); at += 1 + label) {
		if (label > NS_MAXLABEL || label >= n - at || length + label + 2 > NS_MAXCDNAME)
			return false;
		is_text &= !memchr(query + at + 1, '.', label) && !memchr(query + at + 1, 0, label);
		memcpy(ret->name + length, query + at + 1, label);
		length += label;
		ret->name[length++] = '.';
	}
	if (get16(query + 4) != 1 || at + 1 + NS_QFIXEDSZ > n)
		return false;
	ret->name[length && is_text ? length - 1 : 0] = '\0';
	ret->type = get16(query + at + 1);
	ret->class = get16(query + at + 3);
	ret->end = at += 1 + NS_QFIXEDSZ;
	if (get16(query + 10) && n - at >= OPT_SIZE && !query[at] && get16(query + at + 1) == ns_t_opt)
		ret->udp_max =
			(uint16_t)GN_MIN(GN_MAX((int)get16(query + at + 3), NS_PACKETSZ), (int)UDP_MAX);
	return true;
}

static bool is_reverse_of(const char *name, const struct gn_ip *ip)
{
	char text[80];
	int n = 0;

	for (size_t i = gn_ip_size(ip); i--;)
		n += ip->family == AF_INET
			     ? sprintf(text + n, "%u.", ip->bytes[i])
			     : sprintf(text + n, "%x.%x.", ip->bytes[i] & 15u, (unsigned)ip->bytes[i] >> 4);
	strcpy(text + n, ip->family == AF_INET ? "in-addr.arpa" : "ip6.arpa");
	return !strcasecmp(name, text);
}

/* ---- answers ---- */

static void put16(struct answer *a, size_t value)
{
	a->data[a->n++] = (uint8_t)(value >> 8);
	a->data[a->n++] = (uint8_t)value;
}

static void put_record(struct answer *a, uint16_t type, const void *data, size_t size)
{
	a->truncated |= a->n + 2 + NS_RRFIXEDSZ + size > a->max;
	if (a->truncated)
		return;
	const size_t fields[] = { NS_CMPRSFLGS << 8 | NS_HFIXEDSZ, type, ns_c_in, 0, a->ttl, size };

	for (size_t i = 0; i < GN_ARRAY_LEN(fields); i++)
		put16(a, fields[i]);
	memcpy(a->data + a->n, data, size);
	a->n += size;
	a->n_records++;
}

/* Add the record NODE.DOMAIN, or NODE alone if no query could ask for the longer name. */
static void put_pointer(struct answer *a, const char *node, const char *domain)
{
	char text[NS_MAXCDNAME - 1];
	uint8_t labels[NS_MAXCDNAME];
	size_t n = 0;
	bool valid =
		snprintf(text, sizeof(text), "%s%s%s", node, *domain ? "." : "", domain) < (int)sizeof(text);

	for (char *rest = text, *label; (label = strsep(&rest, ".")); n += 1u + labels[n]) {
		labels[n] = (uint8_t)strlen(label);
		valid &= labels[n] && labels[n] <= NS_MAXLABEL;
		memcpy(labels + n + 1, label, labels[n]);
	}
	labels[n++] = 0;
	if (valid)
		put_record(a, ns_t_ptr, labels, n);
	else if (*domain)
		put_pointer(a, node, "");
}

/* Answer from the addresses of the network @net. Return whether the name exists there. */
static bool answer_reverse(const struct gn_topology *t, uint32_t net, const struct question *q,
			   struct answer *a)
{
	const bool v6 = strcasestr(q->name, ".ip6.arpa");

	if (!strcasestr(q->name, ".arpa") || !t->nets->all[net].subnet[v6].family)
		return false;
	for (const struct gn_net_port *port = t->nets->ports; port < t->nets->ports + t->nets->n_ports;
	     port++) {
		const struct gn_ip ip = gn_present_address(t, port->node, port->ip[v6]);

		if (port->net != net || !is_reverse_of(q->name, &ip))
			continue;
		if (q->type == ns_t_ptr)
			put_pointer(a, t->nodes[port->node].name, t->nets->all[net].domain);
		return true;
	}
	return false;
}

/* Answer from the names of the network @net. Return whether the name exists there. */
static bool answer_forward(struct gn_dns_zone *z, uint32_t net, const struct question *q, struct answer *a)
{
	const bool v6 = q->type == ns_t_aaaa;
	size_t first;
	const size_t n = find_on_net(z, net, q->name, &first);

	if (!n || (q->type != ns_t_a && !v6) || !z->t->nets->all[net].subnet[v6].family)
		return n;
	const size_t rotation = z->rotations[2 * first + v6]++;

	for (size_t k = 0; k < n; k++) {
		const struct gn_net_port *port = z->names[first + (rotation + k) % n].port;
		const struct gn_ip ip = gn_present_address(z->t, port->node, port->ip[v6]);

		put_record(a, q->type, ip.bytes, gn_ip_size(&ip));
	}
	return true;
}

/* Answer in place of /etc/hosts, which on networks has only @from. Return whether the name exists. */
static bool answer_current(const struct gn_topology *t, uint32_t from, const struct question *q,
			   struct answer *a)
{
	const bool is_reverse = strcasestr(q->name, ".in-addr.arpa");
	bool exists = false;

	for (uint32_t v = 0; v < t->n_nodes; v++) {
		const struct gn_ip ip = gn_present_address(t, v, gn_host_address(t, v));

		if (!gn_ip_to_u32(&ip) || gn_is_sidecar(t, v) || (t->nets && v != from) ||
		    !(is_reverse ? is_reverse_of(q->name, &ip) : gn_host_has_name(t, from, v, q->name)))
			continue;
		exists = true;
		if (is_reverse && q->type == ns_t_ptr)
			put_pointer(a, gn_host_name(t, v), gn_domain_name(t, v));
		else if (!is_reverse && q->type == ns_t_a)
			put_record(a, ns_t_a, ip.bytes, gn_ip_size(&ip));
	}
	return exists;
}

/* Use the first of the node's networks that has records for the question. Return the response code. */
static int resolve(struct gn_dns_zone *z, uint32_t node, const struct question *q, struct answer *a)
{
	const struct gn_nets *nets = z->t->nets;
	bool exists = false;

	for (uint32_t k = nets ? nets->first_port[node] : 0;
	     nets && q->class == ns_c_in && !a->n_records && k < nets->first_port[node + 1]; k++)
		exists |= answer_forward(z, nets->ports[k].net, q, a) ||
			  answer_reverse(z->t, nets->ports[k].net, q, a);
	if (!exists && q->class == ns_c_in && (!nets || gn_changes_address(z->t, node)))
		exists = answer_current(z->t, node, q, a);
	if (exists)
		return ns_r_noerror;
	/* After a refusal, a resolver asks its next server. */
	return strstr(gn_resolv_conf_lines(z->t, node), "nameserver") ? ns_r_refused : ns_r_nxdomain;
}

size_t gn_dns_answer(struct gn_dns_zone *z, uint32_t node, const uint8_t *query, size_t n, bool stream,
		     uint8_t ret[GN_DNS_MESSAGE_MAX])
{
	struct question q = { .end = NS_HFIXEDSZ };

	if (n < NS_HFIXEDSZ || get16(query + 2) & RESPONSE)
		return 0;
	const int flags = get16(query + 2) & (OPCODE | RECURSION_DESIRED);
	int code = flags & OPCODE ? ns_r_notimpl : parse_question(query, n, &q) ? ns_r_noerror : ns_r_formerr;
	const size_t max = stream ? GN_DNS_MESSAGE_MAX : q.udp_max ? q.udp_max : NS_PACKETSZ;
	struct answer a = { .data = memcpy(ret, query, q.end),
			    .n = q.end,
			    .ttl = z->t->nets ? TTL_S : 0, /* only networks imitate Docker's caching */
			    .max = max - (q.udp_max ? OPT_SIZE : 0) };

	if (code == ns_r_noerror)
		code = resolve(z, node, &q, &a);
	if (q.udp_max) {
		memcpy(ret + a.n, (const uint8_t[OPT_SIZE]){ [2] = ns_t_opt, UDP_MAX >> 8 }, OPT_SIZE);
		a.n += OPT_SIZE;
	}
	struct answer header = { .data = ret, .n = 2 };

	put16(&header,
	      (size_t)(RESPONSE | RECURSION_AVAILABLE | flags | (a.truncated ? TRUNCATED : 0) | code));
	put16(&header, q.end > NS_HFIXEDSZ);
	put16(&header, a.n_records);
	put16(&header, 0);
	put16(&header, q.udp_max != 0);
	return a.n;
}
