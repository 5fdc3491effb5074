/* SPDX-License-Identifier: MIT */
/* Prints the Ethernet-specific output of `gossipnet plan`: one element per line, with the element's type
 * as the first word. */
#include "topo/ethernet/planning.h"
#include "topo/networks/hosts.h"
#include "topo/regions/regions.h"

static void print_port(const struct gn_service_port *p, FILE *f)
{
	fprintf(f, " %u%s", p->number, !p->udp ? "/tcp" : !p->tcp ? "/udp" : "");
}

static void print_ip(const char *word, const struct gn_ip *ip, FILE *f)
{
	if (ip->family)
		fprintf(f, " %s %s", word, GN_IP(ip));
}

static void print_device(const struct gn_interface *i, FILE *f)
{
	if (i->type != GN_INTERFACE_PORT)
		fprintf(f, " %s", gn_interface_type_name(i->type));
	if (i->type == GN_INTERFACE_VLAN || i->type == GN_INTERFACE_VXLAN)
		fprintf(f, " %u", i->vlan ? i->vlan : i->vni);
	if (i->parent)
		fprintf(f, " on %s", i->parent->name);
	print_ip("local", &i->local, f);
	for (uint32_t k = 0; k < i->n_remotes; k++)
		print_ip("remote", &i->remotes[k], f);
	if (i->bridge)
		fprintf(f, " in %s", i->bridge->name);
}

static void print_interface(const char *node, const struct gn_interface *i, FILE *f)
{
	char mac[GN_MAC_TEXT];

	fprintf(f, "interface %s %s", node, i->name);
	for (uint32_t k = 0; k < i->n_ips; k++)
		fprintf(f, " %s", GN_PREFIX(&i->ips[k]));
	fputs(i->dhcp_client ? " dhcp" : "", f);
	print_device(i, f);
	if (gn_carries_frames(i))
		fprintf(f, " mac %s", gn_mac_text(i->mac, mac));
	if (i->mtu && i->mtu != 1500)
		fprintf(f, " mtu %u", i->mtu);
	fprintf(f, " segment %u%s%s\n", i->segment, i->masquerade ? " masquerade" : "",
		i->proxy_arp ? " proxy_arp" : "");
	for (uint32_t k = 0; k < i->n_forwards; k++) {
		fprintf(f, "forward %s %s", node, i->name);
		print_port(&i->forwards[k].port, f);
		fprintf(f, " to %s:%u\n", GN_IP(&i->forwards[k].to), i->forwards[k].to_port);
	}
	if (!i->dhcp)
		return;
	fprintf(f, "dhcp %s %s %s to %s", node, i->name, GN_PREFIX(&i->dhcp->first), GN_IP(&i->dhcp->last));
	print_ip("gateway", &i->dhcp->gateway, f);
	print_ip("dns", &i->dhcp->dns, f);
	fputc('\n', f);
}

static void print_host(const char *node, const struct gn_setup *s, bool verbose, FILE *f)
{
	const struct gn_ip embedded = gn_ip_from_u32(GN_EMBEDDED_DNS, 32);
	char mac[GN_MAC_TEXT];

	for (uint32_t k = 0; k < s->n_interfaces; k++)
		if (verbose || !s->interfaces[k].on_network)
			print_interface(node, &s->interfaces[k], f);
	for (const struct gn_ip_route *r = s->routes; r < s->routes + s->n_routes; r++) {
		if (!verbose && r->for_network)
			continue;
		fprintf(f, "route %s %s %s", node, GN_PREFIX(&r->to),
			r->unreachable ? "unreachable" : r->interface->name);
		print_ip("via", &r->via, f);
		fputs(r->written ? " as written\n" : "\n", f);
	}
	for (const struct gn_neighbor *n = s->neighbors; n < s->neighbors + s->n_neighbors; n++)
		if (verbose || !n->interface->on_network)
			fprintf(f, "arp %s %s %s\n", node, GN_IP(&n->ip), gn_mac_text(n->mac, mac));
	for (uint32_t k = 0; k < s->n_drops; k++) {
		fprintf(f, "drop %s", node);
		print_port(&s->drops[k], f);
		fputc('\n', f);
	}
	if (s->dns)
		fprintf(f, "dns %s\n", node);
	if (s->nameserver.family && (verbose || gn_ip_compare(&s->nameserver, &embedded)))
		fprintf(f, "nameserver %s %s\n", node, GN_IP(&s->nameserver));
}

static void print_switch(const char *node, const struct gn_setup *s, FILE *f)
{
	if (s->stp)
		fprintf(f, "%s %s priority %u\n", s->stp == GN_STP_RAPID ? "rstp" : "stp", node, s->priority);
	for (const struct gn_interface *i = s->interfaces; s->vlans && i < s->interfaces + s->n_interfaces;
	     i++) {
		fprintf(f, "vlan %s %s", node, i->name);
		if (i->vlan)
			fprintf(f, " %u", i->vlan);
		for (uint32_t k = 0; k < i->n_trunk; k++)
			fprintf(f, "%s %u", k ? "" : " trunk", i->trunk[k]);
		fputc('\n', f);
	}
}

void gn_ethernet_print(const struct gn_topology *t, bool verbose, FILE *f)
{
	verbose |= !t->nets;
	fprintf(f, "routing %s\n",
		gn_key_find(gn_schema_topology(), "routing")->choices[t->ethernet->routing]);
	for (uint32_t v = 0; v < t->n_nodes; v++) {
		const struct gn_node *n = &t->nodes[v];

		if (gn_bridges(n->kind))
			print_switch(n->name, &t->ethernet->setups[v], f);
		else if (verbose || !n->region || n->region->router != v)
			print_host(n->name, &t->ethernet->setups[v], verbose, f);
	}
}
