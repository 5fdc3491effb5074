/* SPDX-License-Identifier: MIT */
/* Names the service that uses a TCP or UDP port. */
#include "topo/usage.h"

#include <netinet/in.h>

#include "util/util.h"

enum { BOTH = 0, TCP = IPPROTO_TCP, UDP = IPPROTO_UDP };

/* gossipnet-nodes(5) lists these. */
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
