/* SPDX-License-Identifier: MIT */
/* Configures and runs dnsmasq, the DHCP and DNS server of a node. */
#include <inttypes.h>

#include "live/net/services/dhcp.h"
#include "live/net/state.h"
#include "topo/hosts.h"

struct server {
	const struct gn_topology *t;
	const struct gn_setup *setup;
};

/* dnsmasq does not send an option with an empty value; an omitted option would default to the server
 * itself. */
static void write_option(FILE *f, const struct gn_interface *i, const char *name, const struct gn_ip *ip)
{
	fprintf(f, "dhcp-option=tag:%s,option:%s%s%s\n", i->name, name, ip->family ? "," : "",
		ip->family ? GN_IP(ip) : "");
}

/* dnsmasq tags each request with the name of the receiving interface. */
static void write_range(FILE *f, const struct gn_interface *i)
{
	const struct gn_dhcp_server *d = i->dhcp;
	const struct gn_ip ones = gn_ip_from_u32(UINT32_MAX, d->first.bits), mask = gn_ip_network(&ones);

	fprintf(f, "dhcp-range=tag:%s,%s,%s,%" PRIu64 "\n", i->name, GN_IP(&d->first), GN_IP(&d->last),
		d->lease / GN_SEC);
	write_option(f, i, "netmask", &mask);
	write_option(f, i, "router", &d->gateway);
	write_option(f, i, "dns-server", &d->dns);
}

static void write_configuration(const void *context, FILE *f)
{
	const struct server *server = context;
	const struct gn_setup *s = server->setup;

	fputs("keep-in-foreground\nlog-facility=-\npid-file=/run/" GN_DNSMASQ_READY "\nno-resolv\nno-hosts\n",
	      f);
	/* Treat all domains as local, so that unknown names do not exist. */
	fputs(s->dns ? "local=/#/\nhostsdir=/run/hosts\nlocalise-queries\n" : "port=0\n", f);
	/* The addresses in use are listed, because pinging each address before an offer would take 3 s. */
	if (!server->t->ethernet->untuned)
		fputs("no-ping\ndhcp-hostsfile=/run/reserved\n", f);
	fputs("leasefile-ro\ndhcp-lease-max=1000000\ndhcp-ignore-names\nquiet-dhcp\n", f);
	for (uint32_t i = 0; i < s->n_interfaces; i++) {
		if (s->interfaces[i].dhcp)
			write_range(f, &s->interfaces[i]);
		else
			fprintf(f, "no-dhcp-interface=%s\n", s->interfaces[i].name);
	}
}

static void reserve(FILE *f, const struct gn_dhcp_server *d, const struct gn_interface *i,
		    const struct gn_ip *ip)
{
	char mac[GN_MAC_TEXT];

	if (gn_ip_compare(&d->first, ip) <= 0 && gn_ip_compare(ip, &d->last) <= 0)
		fprintf(f, "%s,%s\n", ip == &i->reserved ? gn_mac_text(i->mac, mac) : "id:fixed", GN_IP(ip));
}

static void write_reserved(const void *context, FILE *f)
{
	const struct server *s = context;

	for (uint32_t n = 0; n < s->setup->n_interfaces; n++) {
		const struct gn_interface *own = &s->setup->interfaces[n];

		for (const struct gn_interface *i = NULL; own->dhcp && (i = gn_next_interface(s->t, i));) {
			if (i->segment != own->segment)
				continue;
			reserve(f, own->dhcp, i, &i->reserved);
			for (uint32_t k = 0; k < i->n_ips; k++)
				reserve(f, own->dhcp, i, &i->ips[k]);
		}
	}
}

int gn_dnsmasq_start(struct gn_network *net, uint32_t node, struct gn_daemon **ret, struct gn_err *err)
{
	const struct server s = { net->topology, &net->topology->ethernet->setups[node] };
	GN_CLEANUP(gn_free_p) char *configuration = gn_write_to_string(write_configuration, &s);
	GN_CLEANUP(gn_free_p) char *reserved = gn_write_to_string(write_reserved, &s);
	GN_CLEANUP(gn_free_p) char *hosts = s.setup->dns ? gn_hosts_text(s.t, true) : gn_strdup("");
	const struct gn_daemon_file files[] = { { "dnsmasq.conf", configuration },
						{ "reserved", reserved },
						{ "hosts/fixed", hosts },
						{ NULL, NULL } };
	const uint64_t to_ping = s.t->ethernet->untuned ? GN_CAP(NET_RAW) : 0;
	const struct gn_daemon_options o = {
		.argv = (const char *const[]){ "dnsmasq", "--conf-file=/run/dnsmasq.conf", NULL },
		.node = s.t->nodes[node].name,
		.netns = net->netns.nodes[node],
		/* To answer a client that has no address yet, dnsmasq adds an ARP entry. */
		.capabilities = GN_CAP(NET_BIND_SERVICE) |
				(gn_serves_dhcp(s.setup) ? GN_CAP(NET_ADMIN) | to_ping : 0),
		.files = files,
	};

	return gn_daemon_start(&net->daemons, &o, ret, err);
}

/* dnsmasq watches the hosts directory for changes. */
int gn_dnsmasq_update_host(const struct gn_daemon *d, const struct gn_topology *t,
			   const struct gn_interface *client, const struct gn_ip *ip, struct gn_err *err)
{
	struct gn_string text;
	FILE *f = gn_string_begin(&text);
	char name[32];

	if (ip->family)
		gn_hosts_write_line(t, client->node, ip, f);
	GN_CLEANUP(gn_free_p) char *line = gn_string_finish(&text);

	snprintf(name, sizeof(name), "hosts/%u-%u", client->node, client->index);
	return gn_daemon_write(d, &(struct gn_daemon_file){ name, line }, err);
}
