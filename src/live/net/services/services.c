/* SPDX-License-Identifier: MIT */
#include "live/net/services/services.h"

#include "live/net/services/dhcp.h"
#include "live/net/services/dns_server.h"
#include "live/net/services/ospf.h"
#include "store/gaps.h"
#include "topo/new_addresses.h"
#include "util/spawn.h"

enum {
	LEASE_TIMEOUT_S = 20, /* counted from the previous lease */
	/* Measured memory use of a daemon, including the init process of its sandbox. */
	SMALL_DAEMON_KIB = 1024,
	FRR_DAEMON_KIB = 8192,
};

struct client {
	const struct gn_interface *interface;
	struct gn_lease lease;
	uint32_t recorded; /* address last written to the store */
};

struct gn_services {
	struct gn_services_options o;
	const struct gn_topology *t;
	struct gn_daemon **name_servers;
	struct client *clients;
	uint32_t n_name_servers, n_clients;
	struct gn_udhcpc udhcpc;
	struct gn_descriptor leases;
	pid_t dns_server; /* see gn_has_embedded_dns() */
	struct gn_descriptor dns_exit;
	bool has_unrecorded_exit;
};

/* ---- requirements ---- */

static uint32_t count_clients(const struct gn_topology *t)
{
	uint32_t n = 0;

	for (const struct gn_interface *i = NULL; (i = gn_next_interface(t, i));)
		n += i->dhcp_client && gn_is_local(t, i->node);
	return n;
}

static bool serves(const struct gn_topology *t, uint32_t node)
{
	const struct gn_setup *s = &t->ethernet->setups[node];

	return gn_is_local(t, node) && (s->dns || gn_serves_dhcp(s));
}

static uint32_t count_servers(const struct gn_topology *t)
{
	uint32_t n = 0;

	for (uint32_t v = 0; t->ethernet && v < t->n_nodes; v++)
		n += serves(t, v);
	return n;
}

int gn_services_installed(const struct gn_topology *t, struct gn_err *err)
{
	const struct {
		uint32_t wanted;
		const char *by, *program, *package;
	} needs[] = {
		{ count_servers(t), "a DHCP or DNS server", "dnsmasq", "dnsmasq-base" },
		{ count_clients(t), "a DHCP client", "busybox", "busybox" },
		{ gn_ospf_daemons(t), "OSPF", "ospfd", "frr" },
	};

	for (size_t i = 0; i < GN_ARRAY_LEN(needs); i++)
		if (needs[i].wanted && gn_daemon_find(needs[i].program, needs[i].package, NULL, err) < 0)
			return gn_wrap(err, -ENOENT, "topology %s uses %s", t->name, needs[i].by);
	return 0;
}

uint32_t gn_services_daemons(const struct gn_topology *t)
{
	struct gn_topology whole = *t; /* without a placement, all nodes are local */

	whole.placement = NULL;
	return count_servers(&whole) + count_clients(&whole) + gn_ospf_daemons(&whole);
}

uint64_t gn_services_memory(const struct gn_topology *t)
{
	const uint64_t small = count_servers(t) + count_clients(t), frr = gn_ospf_daemons(t);

	return 1024 * (small * SMALL_DAEMON_KIB + frr * FRR_DAEMON_KIB);
}

/* ---- leases ---- */

/* Set a node's name server: the one in the topology file, or else the one in the node's first lease that
 * has one. */
static int set_name_server(const struct gn_services *s, uint32_t node, struct gn_err *err)
{
	struct gn_ip server = s->t->ethernet->setups[node].nameserver;

	for (uint32_t i = 0; !server.family && i < s->n_clients; i++)
		if (s->clients[i].interface->node == node && s->clients[i].lease.dns)
			server = gn_ip_from_u32(s->clients[i].lease.dns, 32);
	return gn_network_nameserver(s->o.network, node, &server, err);
}

static int apply_lease(struct gn_services *s, struct client *c, const struct gn_lease *lease,
		       struct gn_err *err)
{
	const struct gn_interface *i = c->interface;
	const struct gn_ip ip = lease->ip ? gn_ip_from_u32(lease->ip, 32) : (struct gn_ip){ .family = 0 };
	int r = gn_network_lease(s->o.network, i, &c->lease, lease, err);

	c->lease = *lease;
	if (r == 0)
		r = set_name_server(s, i->node, err);
	for (uint32_t k = 0; k < s->n_name_servers; k++) /* a dead server is reported elsewhere */
		gn_dnsmasq_update_host(s->name_servers[k], s->t, i, &ip, NULL);
	return r < 0 ? gn_wrap(err, r, "node %s: cannot apply the DHCP lease of %s",
			       s->t->nodes[i->node].name, i->name)
		     : 0;
}

static void on_lease(struct gn_descriptor *d)
{
	struct gn_services *s = d->context;
	struct gn_lease lease;
	struct gn_err why;

	if (!gn_udhcpc_next(&s->udhcpc, &lease) || lease.client >= s->n_clients)
		return;
	struct client *c = &s->clients[lease.client];

	if ((lease.ip || c->lease.ip) && apply_lease(s, c, &lease, &why) < 0)
		s->o.warn(s->o.context, why.text);
}

void gn_services_record(struct gn_services *s, struct gn_store *store)
{
	if (s->has_unrecorded_exit) {
		s->has_unrecorded_exit = false;
		gn_store_untimed_gap(store, GN_GAP_NAME_SERVER, GN_NONE, "the name server of the networks");
	}
	for (uint32_t i = 0; i < s->n_clients; i++) {
		struct client *c = &s->clients[i];

		if (!c->lease.ip || c->lease.ip == c->recorded)
			continue;
		const struct gn_ip ip = gn_ip_from_u32(c->lease.ip, (uint8_t)c->lease.bits);

		c->recorded = c->lease.ip;
		gn_store_address(store, c->interface, &ip, "dhcp");
	}
}

/* ---- startup ---- */

/* The leases of other machines are not reported here, but a client can only get its reserved address. */
static int add_remote_clients(const struct gn_services *s, const struct gn_daemon *d, struct gn_err *err)
{
	int r = 0;

	for (const struct gn_interface *i = NULL; r == 0 && (i = gn_next_interface(s->t, i));)
		if (i->dhcp_client && !gn_is_local(s->t, i->node))
			r = gn_dnsmasq_update_host(d, s->t, i, &i->reserved, err);
	return r;
}

static int start_server(struct gn_services *s, uint32_t node, struct gn_err *err)
{
	struct gn_daemon *d;
	int r = gn_dnsmasq_start(s->o.network, node, &d, err);

	if (r == 0)
		r = gn_daemon_await(d, GN_DNSMASQ_READY, s->o.cancel, err);
	if (r < 0 || !s->t->ethernet->setups[node].dns)
		return r;
	s->name_servers[s->n_name_servers++] = d;
	return add_remote_clients(s, d, err);
}

static int wait_step(const struct gn_services *s, struct gn_err *err)
{
	if (!gn_keep_waiting(s->o.cancel))
		return gn_fail(err, -EINTR, "interrupted during startup; no result was written");
	return gn_daemons_check(gn_network_daemons(s->o.network), err);
}

/* Wait for the leases of the clients from @first on, except those for which no server has an address. */
static int await_leases(const struct gn_services *s, uint32_t first, struct gn_err *err)
{
	int r = 0;

	for (uint32_t i = first; i < s->n_clients; i++) {
		const gn_time deadline = gn_now() + LEASE_TIMEOUT_S * GN_SEC;

		while (r == 0 && s->clients[i].interface->reserved.family && !s->clients[i].lease.ip) {
			if (gn_now() > deadline)
				return 0;
			r = wait_step(s, err);
		}
	}
	return r;
}

static int start_clients(struct gn_services *s, struct gn_err *err)
{
	int r = gn_udhcpc_open(&s->udhcpc, err);

	s->leases = (struct gn_descriptor){ .fd = s->udhcpc.leases, .on_ready = on_lease, .context = s };
	if (r == 0 && (r = gn_descriptor_watch(s->o.loop, &s->leases, EPOLLIN)) < 0)
		return gn_fail(err, r, "cannot wait for DHCP leases: %m");
	for (const struct gn_interface *i = NULL; r == 0 && (i = gn_next_interface(s->t, i));) {
		if (!i->dhcp_client || !gn_is_local(s->t, i->node))
			continue;
		s->clients[s->n_clients].interface = i;
		r = gn_udhcpc_start(&s->udhcpc, s->o.network, i, s->n_clients++, err);
		if (r == 0)
			r = wait_step(s, err);
		/* a server that pings before each offer handles one client at a time */
		if (r == 0 && s->t->ethernet->untuned)
			r = await_leases(s, s->n_clients - 1, err);
	}
	return r;
}

static void warn_of_clients(const struct gn_services *s)
{
	const struct gn_interface *first = NULL;
	char others[48] = "";
	struct gn_err text;
	uint32_t n = 0;

	for (uint32_t i = 0; i < s->n_clients; i++)
		if (!s->clients[i].lease.ip && !n++)
			first = s->clients[i].interface;
	if (!first)
		return;
	if (n > 1)
		snprintf(others, sizeof(others), " (as do %u more interfaces)", n - 1);
	gn_fail(&text, -ETIMEDOUT, "node %s: interface %s starts without an address%s: %s",
		s->t->nodes[first->node].name, first->name, others,
		first->reserved.family ? "its DHCP server did not reply"
				       : "no DHCP server on its LAN has an address for it");
	s->o.warn(s->o.context, text.text);
}

static void on_dns_exit(struct gn_descriptor *d)
{
	struct gn_services *s = d->context;

	gn_descriptor_watch(s->o.loop, d, 0);
	s->has_unrecorded_exit = true;
}

static int start_dns_server(struct gn_services *s, struct gn_err *err)
{
	s->dns_server = gn_dns_server_start(s->o.network, &s->dns_exit.fd, err);
	if (s->dns_server < 0)
		return s->dns_server;
	const int r = gn_descriptor_watch(s->o.loop, &s->dns_exit, EPOLLIN);

	return r < 0 ? gn_fail(err, r, "cannot watch the name server: %m") : 0;
}

static int start_all(struct gn_services *s, struct gn_err *err)
{
	int r = gn_has_embedded_dns(s->t) ? start_dns_server(s, err) : 0;

	for (uint32_t v = 0; r == 0 && v < s->t->n_nodes; v++) {
		if (!gn_bridges(s->t->nodes[v].kind) && gn_is_local(s->t, v))
			r = set_name_server(s, v, err);
		if (r == 0 && serves(s->t, v))
			r = start_server(s, v, err);
	}
	if (r == 0) /* a client's server may be on another machine */
		r = gn_network_await_agents(s->o.network, err);
	if (r == 0 && count_clients(s->t))
		r = start_clients(s, err);
	/* DHCP and OSPF may depend on each other: a router may need a lease, and a client the route of a
	 * tunnel. */
	if (r == 0 && s->t->ethernet->routing == GN_ROUTING_OSPF)
		r = gn_ospf_start(s->o.network, s->o.cancel, err);
	if (r > 0)
		s->o.warn(s->o.context, err->text);
	if (r >= 0)
		r = gn_network_await_agents(s->o.network, err);
	if (r == 0)
		r = await_leases(s, 0, err);
	if (r == 0)
		warn_of_clients(s);
	return r;
}

int gn_services_start(const struct gn_services_options *o, struct gn_services **ret, struct gn_err *err)
{
	struct gn_services *s = gn_alloc(1, sizeof(*s));

	*s = (struct gn_services){ .o = *o, .t = o->topology, .udhcpc = { -1, -1, -1 } };
	s->dns_exit = (struct gn_descriptor){ .fd = -1, .on_ready = on_dns_exit, .context = s };
	s->name_servers = gn_alloc(count_servers(s->t), sizeof(*s->name_servers));
	s->clients = gn_alloc(count_clients(s->t), sizeof(*s->clients));
	const int r = start_all(s, err);

	if (r < 0)
		gn_services_free(s);
	else
		*ret = s;
	return r;
}

void gn_services_free(struct gn_services *s)
{
	if (!s)
		return;
	gn_descriptor_watch(s->o.loop, &s->leases, 0);
	gn_descriptor_watch(s->o.loop, &s->dns_exit, 0);
	gn_close_p(&s->dns_exit.fd);
	gn_kill_and_reap(s->dns_server);
	gn_udhcpc_close(&s->udhcpc);
	free(s->name_servers);
	free(s->clients);
	free(s);
}
