/* SPDX-License-Identifier: MIT */
#include "topo/usage.h"

#include <netinet/in.h>
#include <string.h>

#include "config/scalar.h"
#include "topo/planning.h"

#define INTERVAL_MIN (100 * GN_MSEC)
enum { NAME_BYTES_MAX = 63, NAMES_MAX = 1000 };
enum { BOTH = 0, TCP = IPPROTO_TCP, UDP = IPPROTO_UDP };

/* gossipnet-topology(5) lists these. */
static const struct gn_port_name well_known[] = {
	{ 22, TCP, "SSH" },
	{ 25, TCP, "SMTP" },
	{ 53, BOTH, "DNS" },
	{ 67, UDP, "DHCP" },
	{ 80, TCP, "HTTP" },
	{ 123, UDP, "NTP" },
	{ 161, UDP, "SNMP" },
	{ 179, TCP, "BGP" },
	{ 443, TCP, "HTTPS" },
	{ 443, UDP, "QUIC" },
	{ 502, TCP, "Modbus" },
	{ 514, UDP, "syslog" },
	{ 547, UDP, "DHCPv6" },
	{ 1883, TCP, "MQTT" },
	{ 2181, TCP, "ZooKeeper" },
	{ 2379, TCP, "etcd" },
	{ 2380, TCP, "etcd peer" },
	{ 3306, TCP, "MySQL" },
	{ 4222, TCP, "NATS" },
	{ 4789, UDP, "VXLAN" },
	{ 5201, BOTH, "iperf3" },
	{ 5353, UDP, "mDNS" },
	{ 5432, TCP, "PostgreSQL" },
	{ 5672, TCP, "AMQP" },
	{ 5683, BOTH, "CoAP" },
	{ 5684, BOTH, "CoAPS" },
	{ 6222, TCP, "NATS cluster" },
	{ 6379, TCP, "Redis" },
	{ 7373, TCP, "Serf RPC" },
	{ 7946, BOTH, "Serf" },
	{ 8080, TCP, "HTTP" },
	{ 8222, TCP, "NATS monitor" },
	{ 8300, TCP, "Consul" },
	{ 8301, BOTH, "Consul Serf" },
	{ 8443, TCP, "HTTPS" },
	{ 8883, TCP, "MQTTS" },
	{ 9042, TCP, "Cassandra" },
	{ 9092, TCP, "Kafka" },
	{ 11211, BOTH, "memcached" },
	{ 16379, TCP, "Redis bus" },
	{ 26379, TCP, "Redis Sentinel" },
	{ 27017, TCP, "MongoDB" },
};

const struct gn_port_name *gn_port_name_at(const struct gn_topology *t, size_t i, struct gn_port_name *buf)
{
	const struct gn_gossip *g = &t->gossip;
	const struct gn_port_name own[] = {
		{ g->port, BOTH, g->maelstrom ? "Maelstrom" : "gossip" },
		{ gn_ipc_port(t), UDP, "gossip data" },
	};
	const size_t n_own = g->maelstrom ? 1 : g->n_members && !g->by_programs ? 2 : 0;

	if (i < t->usage->n_names)
		return &t->usage->names[i];
	i -= t->usage->n_names;
	if (i < n_own) {
		*buf = own[i];
		return buf;
	}
	return i - n_own < GN_ARRAY_LEN(well_known) ? &well_known[i - n_own] : NULL;
}

const char *gn_port_service(const struct gn_topology *t, unsigned protocol, unsigned port)
{
	const struct gn_port_name *n;
	struct gn_port_name buf;

	for (size_t i = 0; (n = gn_port_name_at(t, i, &buf)); i++)
		if (n->port == port && (n->protocol == BOTH || n->protocol == protocol))
			return n->name;
	return NULL;
}

/* ---- planning ---- */

static bool parse_port(const char *text, struct gn_port_name *ret)
{
	const char *suffix = text + strspn(text, "0123456789");
	const unsigned long port = suffix > text ? strtoul(text, NULL, 10) : 0;

	ret->port = (uint16_t)port;
	ret->protocol = !strcmp(suffix, "/tcp") ? TCP : !strcmp(suffix, "/udp") ? UDP : BOTH;
	return port && port <= UINT16_MAX && (ret->protocol || !*suffix);
}

static bool overlaps_earlier(const struct gn_port_name *names, uint32_t i)
{
	const struct gn_port_name *own = &names[i];

	for (const struct gn_port_name *n = names; n < own; n++)
		if (n->port == own->port && (!n->protocol || !own->protocol || n->protocol == own->protocol))
			return true;
	return false;
}

static void plan_name(struct gn_planning *p, const struct gn_yaml *y, const struct gn_named_text *written,
		      struct gn_port_name *names, uint32_t i)
{
	const struct gn_location at = y->key ? y->key_loc : y->loc;

	names[i].name = written->text;
	if (!gn_scalar_line(y, "the name of a port", p->diag))
		return;
	if (!parse_port(written->name, &names[i]))
		gn_diag_error(p->diag, at,
			      "port_names: \"%s\" is not a port from 1 to 65535; write the port first, as in "
			      "{2380: raft} or {53/udp: names}",
			      written->name);
	else if (overlaps_earlier(names, i))
		gn_diag_error(p->diag, at, "port_names: port %u has two names; remove one", names[i].port);
	else if (!*written->text || strlen(written->text) > NAME_BYTES_MAX)
		gn_diag_error(p->diag, y->loc, "port_names: the name of port %u must have 1 to %d bytes",
			      names[i].port, NAME_BYTES_MAX);
}

static int plan_names(struct gn_planning *p, const struct gn_field *f, struct gn_usage_plan *u)
{
	const struct gn_field *items = f->items;
	const struct gn_named_text *texts;

	if (f->n > NAMES_MAX) {
		gn_diag_error(p->diag, f->at->key_loc, "port_names: %u names are too many; the limit is %d",
			      f->n, NAMES_MAX);
		return 0;
	}
	struct gn_port_name *names = gn_arena_alloc(&p->arena, f->n * sizeof(*names));

	gn_planning_texts(p, f, &texts, &u->n_names);
	if (!names || !texts || p->diag->no_memory)
		return -ENOMEM;
	for (uint32_t i = 0; i < u->n_names; i++)
		plan_name(p, items[i].at, &texts[i], names, i);
	u->names = names;
	if (!u->interval)
		gn_yaml_warn(p->reader, f->at->key_loc,
			     "the key \"port_names\" has no effect with \"resource_interval: 0s\", which "
			     "records no traffic; remove one of the keys");
	return 0;
}

int gn_planning_usage(struct gn_planning *p)
{
	const struct gn_field *interval = &p->raw->resource_interval, *names = &p->raw->port_names;
	struct gn_usage_plan *u = gn_arena_alloc(&p->arena, sizeof(*u));

	if (!u)
		return -ENOMEM;
	*u = (struct gn_usage_plan){ .interval = interval->number, .interval_written = interval->at };
	p->t.usage = u;
	if (interval->at && u->interval && u->interval < INTERVAL_MIN)
		gn_diag_error(
			p->diag, interval->at->loc,
			"resource_interval: the shortest interval is 100ms; write 0s to record nothing");
	return names->n && !names->bad ? plan_names(p, names, u) : 0;
}
