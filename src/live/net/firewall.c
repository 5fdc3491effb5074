/* SPDX-License-Identifier: MIT */
#include "live/net/firewall.h"

#include "live/net/daemons/daemon.h"
#include "live/net/nat.h"
#include "live/netlink/namespace.h"
#include "topo/ethernet.h"
#include "util/log.h"

#define PACKAGE "iptables"

/* The programs that load the rules for IPv4 and for IPv6, in the order in which they are tried. */
static const char *const restorers[2][2] = { { "iptables-legacy-restore", "iptables-nft-restore" },
					     { "ip6tables-legacy-restore", "ip6tables-nft-restore" } };

static int find_restorer(struct gn_err *err)
{
	return gn_daemon_find(restorers[0][0], PACKAGE, NULL, NULL)
		       ? gn_daemon_find(restorers[0][1], PACKAGE, NULL, err)
		       : 0;
}

static bool has_nat(const struct gn_setup *s)
{
	for (uint32_t i = 0; i < s->n_interfaces; i++)
		if (s->interfaces[i].masquerade || s->interfaces[i].n_forwards)
			return true;
	return false;
}

bool gn_firewall_has_drops(const struct gn_topology *t)
{
	for (uint32_t v = 0; t->ethernet && v < t->n_nodes; v++)
		if (t->ethernet->setups[v].n_drops)
			return true;
	return false;
}

bool gn_firewall_has_ipv6(const struct gn_topology *t)
{
	return gn_firewall_has_drops(t) && gn_ipv6_enabled(t->ethernet) &&
	       access("/proc/sys/net/ipv6", F_OK) == 0;
}

int gn_firewall_installed(const struct gn_topology *t, struct gn_err *err)
{
	if (!gn_has_nat(t) && !gn_firewall_has_drops(t))
		return 0;
	const int r = find_restorer(err);

	return r ? gn_wrap(err, r, "`masquerade`, `forward` and `drop` need iptables") : 0;
}

/* ---- rule text ---- */

static void put_port(FILE *f, const char *from, struct gn_service_port port, const char *target)
{
	if (port.tcp)
		fprintf(f, "-A PREROUTING %s -p tcp --dport %u -j %s\n", from, port.number, target);
	if (port.udp)
		fprintf(f, "-A PREROUTING %s -p udp --dport %u -j %s\n", from, port.number, target);
}

/* The raw table sees both local and forwarded packets, before any port translation. */
static void put_drops(const void *setup, FILE *f)
{
	const struct gn_setup *s = setup;

	fputs("*raw\n", f);
	for (uint32_t i = 0; i < s->n_drops; i++)
		put_port(f, "! -i lo", s->drops[i], "DROP");
	fputs("COMMIT\n", f);
}

static void put_forward(FILE *f, const char *interface, const struct gn_forward *forward)
{
	char from[64], target[96], ip[GN_IP_TEXT];

	snprintf(from, sizeof(from), "-i %s%s", interface,
		 forward->transit ? "" : " -m addrtype --dst-type LOCAL");
	snprintf(target, sizeof(target), "DNAT --to-destination %s:%u", gn_ip_text(&forward->to, ip),
		 forward->to_port);
	put_port(f, from, forward->port, target);
}

static void put_nat(FILE *f, const struct gn_setup *s)
{
	fputs("*nat\n", f);
	for (const struct gn_interface *i = s->interfaces; i < s->interfaces + s->n_interfaces; i++) {
		for (uint32_t k = 0; k < i->n_forwards; k++)
			put_forward(f, i->name, &i->forwards[k]);
		if (i->masquerade)
			fprintf(f, "-A POSTROUTING -o %s -j MASQUERADE\n", i->name);
	}
	fputs("COMMIT\n", f);
}

static void put_rules4(const void *setup, FILE *f)
{
	const struct gn_setup *s = setup;

	if (s->n_drops)
		put_drops(s, f);
	if (has_nat(s))
		put_nat(f, s);
}

/*
 * Linux tracks a datagram for a closed port as a connection of the router. An inside host that then sends
 * from that port to the same peer would get another port, which defeats hole punching. A rejected datagram
 * draws the same ICMP error, but is not tracked.
 */
static void put_guarded_rules4(const void *setup, FILE *f)
{
	const struct gn_setup *s = setup;

	fputs("*filter\n:closed-ports - [0:0]\n-A closed-ports -m socket --nowildcard -j RETURN\n"
	      "-A closed-ports -j REJECT\n",
	      f);
	for (const struct gn_interface *i = s->interfaces; i < s->interfaces + s->n_interfaces; i++)
		if (i->masquerade)
			fprintf(f, "-A INPUT -i %s -p udp -m addrtype --dst-type LOCAL -j closed-ports\n",
				i->name);
	fputs("COMMIT\n", f);
	put_rules4(s, f);
}

/* ---- loading the rules ---- */

/* Return the index of the restorer that has loaded the rules, or -Exxx. @first_err, which may be NULL,
 * receives the error of the first restorer, and @err that of the second. */
static int restore(const struct gn_setup *s, void (*put)(const void *, FILE *), bool ipv6, int netns,
		   struct gn_err *first_err, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *rules = gn_write_to_string(put, s);
	const char *argv[] = { restorers[ipv6][0], "rules", NULL };
	const struct gn_daemon_options o = {
		.argv = argv,
		.netns = netns,
		.capabilities = GN_CAP(NET_ADMIN) | GN_CAP(NET_RAW),
		.files = (const struct gn_daemon_file[]){ { "rules", rules }, { NULL, NULL } },
	};

	if (gn_daemon_run(&o, NULL, NULL, first_err) == 0)
		return 0;
	argv[0] = restorers[ipv6][1];
	return gn_daemon_run(&o, NULL, NULL, err) ?: 1;
}

/* The warning quotes the restorer that accepts the plain rules, because the other may not work at all. */
static int load_rules4(const struct gn_setup *s, const char *node, int netns, struct gn_err *err)
{
	struct gn_err why[GN_ARRAY_LEN(restorers[0])];
	bool masquerades = false;

	for (uint32_t i = 0; i < s->n_interfaces; i++)
		masquerades |= s->interfaces[i].masquerade;
	if (masquerades && restore(s, put_guarded_rules4, false, netns, &why[0], &why[1]) >= 0)
		return 0;
	const int r = restore(s, put_rules4, false, netns, NULL, err);

	if (masquerades && r >= 0)
		gn_log(GN_LOG_WARNING,
		       "node %s: hole punching may fail, because the rules for closed ports were not loaded: %s; if "
		       "the match socket or the target REJECT is missing, use a kernel with "
		       "CONFIG_NETFILTER_XT_MATCH_SOCKET and CONFIG_IP_NF_TARGET_REJECT, otherwise repeat the run",
		       node, why[r].text);
	return GN_MIN(r, 0);
}

int gn_firewall_load(const struct gn_topology *t, uint32_t node, int netns, struct gn_err *err)
{
	const struct gn_setup *s = &t->ethernet->setups[node];
	int r = s->n_drops || has_nat(s) ? load_rules4(s, t->nodes[node].name, netns, err) : 0;

	if (!r && s->n_drops && gn_firewall_has_ipv6(t))
		r = restore(s, put_drops, true, netns, NULL, err);
	for (uint32_t i = 0; r >= 0 && i < s->n_interfaces; i++)
		if (s->interfaces[i].nat)
			r = gn_nat_install(&s->interfaces[i], netns, err);
	return r < 0 ? gn_wrap(err, r, "node %s", t->nodes[node].name) : 0;
}

int gn_firewall_probe(bool ipv6, struct gn_err *err)
{
	const struct gn_forward forward = { { 1, true, true }, gn_ip_from_u32(0x0a000001, 32), 1, false };
	struct gn_interface i = { .name = "p0", .masquerade = true, .forwards = &forward, .n_forwards = 1 };
	const struct gn_setup s = {
		.interfaces = &i, .n_interfaces = 1, .drops = &forward.port, .n_drops = 1
	};
	GN_NETNS_GUARD here = { .fd = -1 };
	int r = find_restorer(err) ? -ENOPKG : gn_netns_guard_open(&here, err);

	if (!r)
		r = restore(&s, ipv6 ? put_drops : put_rules4, ipv6, here.fd, NULL, err);
	return r == -ECHILD ? -EOPNOTSUPP : GN_MIN(r, 0);
}
