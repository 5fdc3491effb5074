/* SPDX-License-Identifier: MIT */
/* Plans the ports of nodes that are published on this machine (`ports`), and the node at which their traffic
 * enters the network (`ports_from`). */

#include <string.h>

#include "config/scalar.h"
#include "topo/networks.h"
#include "topo/programs/programs.h"
#include "topo/published_ports.h"

struct range {
	unsigned first, count;
};

/* One item of `ports:`, which has the form [[ADDRESS:][HOST_PORTS]:]PORTS[/PROTOCOL]. */
struct mapping {
	const struct gn_yaml *at;
	struct gn_ip address;
	struct range host, node; /* host.first is 0 for any free port */
	bool udp;
};

/* ---- parsing ---- */

static bool parse_range(const char *text, struct range *ret)
{
	unsigned first, last = 0;
	int end = 0;

	if (text[strspn(text, "0123456789-")] || sscanf(text, "%5u%n-%5u%n", &first, &end, &last, &end) < 1)
		return false;
	if (!strchr(text, '-'))
		last = first;
	else if (!first)
		return false;
	*ret = (struct range){ first, last - first + 1 };
	return !text[end] && first <= last && last <= UINT16_MAX;
}

static bool parse_address(char *text, struct gn_ip *ret)
{
	if (*text == '[' && gn_ends_with(text, "]")) {
		text[strlen(text) - 1] = '\0';
		text++;
	}
	return !*text || gn_ip_parse(text, ret);
}

/* Remove the last field from the colon-separated @text, and return it. */
static const char *cut_field(char **text)
{
	char *colon = *text ? strrchr(*text, ':') : NULL;

	if (!colon)
		return *text ? gn_steal_ptr(text) : "";
	*colon = '\0';
	return colon + 1;
}

static bool parse_mapping(const char *written, struct mapping *m)
{
	char copy[96], *protocol = copy;

	if ((size_t)snprintf(copy, sizeof(copy), "%s", written) >= sizeof(copy))
		return false;
	char *rest = strsep(&protocol, "/");
	const char *node = cut_field(&rest), *host = cut_field(&rest);

	m->udp = protocol && !strcasecmp(protocol, "udp");
	return (!protocol || m->udp || !strcasecmp(protocol, "tcp")) && parse_range(node, &m->node) &&
	       m->node.first && (!*host || parse_range(host, &m->host)) &&
	       (!rest || parse_address(rest, &m->address));
}

/* ---- planning ---- */

static void confine_to_loopback(struct gn_planning *p, struct mapping *m)
{
	static const struct gn_ip ipv6_loopback = { AF_INET6, { [15] = 1 }, 128 }, none;
	const struct gn_ip *ip = &m->address;

	if (ip->family == AF_INET ? ip->bytes[0] == 127 : !gn_ip_compare(ip, &ipv6_loopback))
		return;
	if (memcmp(ip->bytes, none.bytes, sizeof(none.bytes)))
		gn_yaml_warn(
			p->reader, m->at->loc,
			"the port is published on 127.0.0.1 and not on %s, because only this machine may "
			"reach into the network",
			GN_IP(ip));
	m->address = none;
}

static bool share_address(const struct gn_ip *a, const struct gn_ip *b)
{
	const struct gn_ip usual = gn_ip_from_u32(0x7f000001, 32), *given = a->family ? a : b;

	if (a->family && b->family)
		return !gn_ip_compare(a, b);
	return given->family != AF_INET || !gn_ip_compare(given, &usual);
}

/* Return false after reporting an error. */
static bool add_port(struct gn_planning *p, const struct mapping *m, const struct gn_published_port *port)
{
	struct gn_published_ports *ports = p->t.published;

	for (const struct gn_published_port *o = ports->all; o < ports->all + ports->n; o++) {
		if (!o->host_port || o->host_port != port->host_port || o->host_last != o->host_port ||
		    port->host_last != port->host_port || o->udp != port->udp ||
		    !share_address(&o->address, &port->address))
			continue;
		if (o->node == port->node && o->port == port->port && !o->address.family)
			return true; /* such as one item for 0.0.0.0 and one for :: */
		gn_value_error(p, m->at,
			       "the host port %u already leads to port %u of node %s; choose another one",
			       o->host_port, o->port, GN_NODE_NAME(&p->t, o->node));
		return false;
	}
	if (ports->n == GN_PUBLISHED_PORTS_MAX) {
		gn_value_error(p, m->at, "a topology can publish at most %d ports; publish fewer",
			       GN_PUBLISHED_PORTS_MAX);
		return false;
	}
	ports->all[ports->n++] = *port;
	return true;
}

static bool add_mapping(struct gn_planning *p, const struct mapping *m, uint32_t first_node)
{
	const uint64_t needed = (uint64_t)(p->t.n_nodes - first_node) * m->node.count;
	/* As in Docker, a single port may move up within a range that has ports to spare. */
	const bool movable = m->node.count == 1 && m->host.count > needed;

	if (m->host.first && m->host.count < needed) {
		gn_value_error(
			p, m->at,
			"\"%s\" needs %llu host ports, one for each port of each node, but has %u; write a "
			"range that large, or omit the host port to get free ones",
			m->at->text, (unsigned long long)needed, m->host.count);
		return false;
	}
	for (uint32_t i = 0; i < needed; i++) {
		const uint16_t host = (uint16_t)(m->host.first ? m->host.first + i : 0);
		const struct gn_published_port port = {
			.node = first_node + i / m->node.count,
			.from = first_node + i / m->node.count,
			.port = (uint16_t)(m->node.first + i % m->node.count),
			.host_port = host,
			.host_last = movable ? (uint16_t)(m->host.first + m->host.count - 1) : host,
			.udp = m->udp,
			.address = m->address,
		};

		if (!add_port(p, m, &port))
			return false;
	}
	return true;
}

void gn_planning_published_ports(struct gn_planning *p, const struct gn_raw_node *n, uint32_t first)
{
	const struct gn_field *items = n->ports.items;

	if (!n->ports.n || n->ports.bad)
		return;
	if (gn_bridges(n->kind.number)) {
		gn_key_error(p, n->ports.at, "a %s has no address; publish the ports of hosts and routers",
			     n->kind.text);
		return;
	}
	if (!p->t.published)
		p->t.published = gn_arena_alloc(&p->arena, sizeof(*p->t.published));
	for (uint32_t i = 0; i < n->ports.n; i++) {
		struct mapping m = { .at = items[i].at };

		if (!gn_scalar_line(m.at, "a published port", p->diag))
			continue;
		if (!parse_mapping(m.at->text, &m)) {
			gn_value_error(
				p, m.at,
				"\"%.64s\" is not a TCP or UDP port to publish; write 80, 8080:80, 53/udp, "
				"7000-7005:7000-7005 or 127.0.0.1:8080:80",
				m.at->text);
			continue;
		}
		confine_to_loopback(p, &m);
		if (!add_mapping(p, &m, first))
			break;
	}
}

/* Let the traffic for the @count nodes from @first on enter at the host that @written names. */
static void plan_entry_node(struct gn_planning *p, const struct gn_field *written, uint32_t first,
			    uint32_t count)
{
	struct gn_published_ports *ports = p->t.published;
	struct gn_name from;

	if (!written->at || !gn_planning_resolve(p, written, &from))
		return;
	if (from.count != 1 || gn_bridges(gn_group_of(&p->t, from.first)->kind)) {
		gn_value_error(p, written->at, "\"ports_from\" must name one host or router, and %s is %s",
			       written->text, from.count != 1 ? "a group" : "neither");
		return;
	}
	uint32_t n = 0, apart = GN_NONE;

	for (uint32_t i = 0; ports && i < ports->n; i++) {
		if (ports->all[i].node - first >= count)
			continue;
		ports->all[i].from = from.first;
		n++;
		if (p->t.nets && !gn_nets_shared_port(&p->t, from.first, ports->all[i].node))
			apart = ports->all[i].node;
	}
	if (apart != GN_NONE)
		gn_yaml_warn(p->reader, written->at->loc,
			     "%s shares no network with %s, and so may not reach its published ports",
			     written->text, p->nodes[apart].name);
	if (!n)
		gn_yaml_warn(p->reader, written->at->key_loc,
			     "the key \"ports_from\" has no effect without the key \"ports\"");
}

void gn_planning_port_entries(struct gn_planning *p)
{
	const struct gn_raw_node *entries = p->raw->nodes.items;

	/* After an error, the groups may not correspond to the entries. */
	if (gn_diag_has_errors(p->diag))
		return;
	plan_entry_node(p, &p->raw->ports_from, 0, p->t.n_nodes);
	for (uint32_t i = 0; i < p->raw->nodes.n; i++)
		plan_entry_node(p, &entries[i].ports_from, p->groups[i].first, p->groups[i].count);
}
