/* SPDX-License-Identifier: MIT */
#include "live/net/services/ospf.h"

#include <linux/rtnetlink.h>
#include <string.h>

#include "live/net/state.h"
#include "topo/ethernet.h"
#include "topo/graph.h"

/* The OSPF adjacencies of a topology, for one address family. All routers are in area 0. */
struct ospf_area {
	const struct gn_topology *t;
	uint8_t family;
	uint32_t *routers; /* per network segment: number of OSPF interfaces attached to it */
	/* The connected component of the OSPF graph that each node belongs to, followed by that of each
	 * network segment. */
	uint32_t *components;
};

enum {
	HELLO_S = 1,
	DEAD_S = 4, /* with less, a busy machine or a lossy link breaks adjacencies */
	COST = 10,
	TUNNEL_COST = 10000, /* the route to a tunnel's endpoint must not use the tunnel */
};

/* Only IPv4 is masqueraded. */
static bool is_masqueraded(const struct gn_interface *i, uint8_t family)
{
	return i->masquerade && family == AF_INET;
}

/* Return whether OSPF announces the networks of the interface @i for the address @family. */
static bool ospf_announces(const struct gn_topology *t, const struct gn_interface *i, uint8_t family)
{
	if (!t->ethernet->setups[i->node].forwards || is_masqueraded(i, family))
		return false;
	for (uint32_t k = 0; k < i->n_ips; k++)
		if (i->ips[k].family == family)
			return true;
	return i->reserved.family == family;
}

/* Return whether OSPF announces the networks of any interface of @node for the address @family. */
static bool ospf_runs_in(const struct gn_topology *t, uint32_t node, uint8_t family)
{
	const struct gn_setup *s = &t->ethernet->setups[node];

	for (uint32_t i = 0; i < s->n_interfaces; i++)
		if (ospf_announces(t, &s->interfaces[i], family))
			return true;
	return false;
}

/* Compute which routers and network segments of @t take part in OSPF for the address @family, and how they
 * are connected. */
static void ospf_area_init(struct ospf_area *a, const struct gn_topology *t, uint8_t family)
{
	const uint32_t n = t->n_nodes + t->ethernet->n_segments;

	*a = (struct ospf_area){ t, family, gn_alloc(n, sizeof(*a->routers)),
				 gn_alloc(n, sizeof(*a->components)) };
	for (uint32_t v = 0; v < n; v++)
		a->components[v] = v;
	for (const struct gn_interface *i = NULL; (i = gn_next_interface(t, i));) {
		if (!ospf_announces(t, i, family))
			continue;
		a->routers[i->segment]++;
		a->components[gn_find_root(a->components, i->node)] =
			gn_find_root(a->components, t->n_nodes + i->segment);
	}
	for (uint32_t v = 0; v < n; v++)
		a->components[v] = gn_find_root(a->components, v);
}

static void ospf_area_done(struct ospf_area *a)
{
	free(a->routers);
	free(a->components);
}

/* Return the minimum number of OSPF adjacencies that the router @node forms.
 *
 * RFC 2328, 10.4: on a broadcast segment, a router is adjacent to the designated router and its backup. */
static uint32_t ospf_adjacencies(const struct ospf_area *a, uint32_t node)
{
	const struct gn_setup *s = &a->t->ethernet->setups[node];
	uint32_t n = 0;

	for (uint32_t i = 0; i < s->n_interfaces; i++)
		if (ospf_announces(a->t, &s->interfaces[i], a->family))
			n += GN_MIN(a->routers[s->interfaces[i].segment] - 1, 2U);
	return n;
}

/* ---- FRR configuration ---- */

struct router {
	const struct ospf_area *area;
	uint32_t node;
};

/* A segment with two routers needs no election, and a segment with one router needs no hello packets. */
static void write_interface(FILE *f, const struct ospf_area *a, const struct gn_interface *i)
{
	const char *ospf = a->family == AF_INET ? "ip ospf" : "ipv6 ospf6";

	fprintf(f, "interface %s\n", i->name);
	if (a->routers[i->segment] == 1)
		fprintf(f, " %s passive\n", ospf);
	fprintf(f, " %s network %s\n", ospf, a->routers[i->segment] == 2 ? "point-to-point" : "broadcast");
	fprintf(f, " %s hello-interval %d\n", ospf, HELLO_S);
	fprintf(f, " %s dead-interval %d\n", ospf, DEAD_S);
	fprintf(f, " %s retransmit-interval %d\n", ospf, HELLO_S);
	fprintf(f, " %s cost %d\n", ospf, gn_is_tunnel(i) ? TUNNEL_COST : COST);
	fprintf(f, " %s mtu-ignore\n %s area 0.0.0.0\nexit\n", ospf, ospf);
}

static void write_router(const void *context, FILE *f)
{
	const struct router *r = context;
	const struct ospf_area *a = r->area;
	const struct gn_setup *s = &a->t->ethernet->setups[r->node];
	/* a node's addresses may be duplicated or missing */
	const struct gn_ip id = gn_ip_from_u32(r->node + 1, 32);
	const char *ospf = a->family == AF_INET ? "ospf" : "ospf6";
	bool originates_default = false;

	for (uint32_t i = 0; i < s->n_interfaces; i++) {
		if (ospf_announces(a->t, &s->interfaces[i], a->family))
			write_interface(f, a, &s->interfaces[i]);
		originates_default |= is_masqueraded(&s->interfaces[i], a->family);
	}
	fprintf(f, "router %s\n %s router-id %s\n", ospf, ospf, GN_IP(&id));
	fputs(" timers throttle spf 0 50 200\n timers lsa min-arrival 0\n", f);
	if (a->family == AF_INET)
		fputs(" timers throttle lsa all 0\n", f);
	if (originates_default)
		fputs(" default-information originate always\n", f);
	fputs("exit\n", f);
}

#define POLL_INTERVAL (100 * GN_MSEC)
#define SETTLE_TIME   (1200 * GN_MSEC) /* without a route change; longer than the retransmit interval */
#define TIMEOUT	      (30 * GN_SEC)    /* per router */

static const struct version {
	uint8_t family;
	const char *program, *file, *socket, *command;
} versions[] = {
	{ AF_INET, "ospfd", "ospfd.conf", "frr/ospfd.vty", "show ip ospf neighbor" },
	{ AF_INET6, "ospf6d", "ospf6d.conf", "frr/ospf6d.vty", "show ipv6 ospf6 neighbor" },
};
enum { VERSIONS = GN_ARRAY_LEN(versions) };

struct ospf {
	struct gn_network *net;
	const struct gn_topology *t;
	const struct gn_cancel_check *waiter;
	struct ospf_area areas[VERSIONS];
	struct gn_daemon **zebras; /* by node; the other FRR daemons share zebra's /run */
};

/* Return the number of OSPF versions that this machine runs in @node. */
static uint32_t versions_in(const struct gn_topology *t, uint32_t node)
{
	if (!gn_is_local(t, node))
		return 0;
	return (uint32_t)ospf_runs_in(t, node, AF_INET) + ospf_runs_in(t, node, AF_INET6);
}

uint32_t gn_ospf_daemons(const struct gn_topology *t)
{
	uint32_t n = 0;

	for (uint32_t v = 0; t->ethernet && t->ethernet->routing == GN_ROUTING_OSPF && v < t->n_nodes; v++)
		n += versions_in(t, v) ? 1 + versions_in(t, v) : 0;
	return n;
}

/* ---- start ---- */

/* FRR requires root and these capabilities, and then switches to its own user. -P0 disables the TCP
 * console. */
static int start_frr(struct ospf *o, uint32_t node, const char *program, struct gn_daemon_file file,
		     struct gn_daemon **ret, struct gn_err *err)
{
	const struct gn_daemon_options options = {
		.argv = (const char *const[]){ program, "-f", file.name, "-P0", "--limit-fds=1024",
					       "--log=stdout", "--log-level=errors", NULL },
		.node = o->t->nodes[node].name,
		.netns = o->net->netns.nodes[node],
		.user = "root",
		.capabilities = GN_CAP(NET_ADMIN) | GN_CAP(NET_RAW) | GN_CAP(NET_BIND_SERVICE) |
				GN_CAP(SYS_ADMIN) | GN_CAP(SETUID) | GN_CAP(SETGID) | GN_CAP(CHOWN),
		.beside = o->zebras[node],
		.files = (const struct gn_daemon_file[]){ file, { NULL, NULL } },
	};

	return gn_daemon_start(&o->net->daemons, &options, ret, err);
}

static int start_router(struct ospf *o, uint32_t node, struct gn_err *err)
{
	int r = start_frr(o, node, "zebra", (struct gn_daemon_file){ "zebra.conf", "" }, &o->zebras[node],
			  err);

	if (r == 0)
		r = gn_daemon_await(o->zebras[node], "frr/zebra.vty", o->waiter, err);
	for (size_t v = 0; r == 0 && v < VERSIONS; v++) {
		if (!ospf_runs_in(o->t, node, versions[v].family))
			continue;
		GN_CLEANUP(gn_free_p)
		char *text = gn_write_to_string(write_router, &(struct router){ &o->areas[v], node });

		r = start_frr(o, node, versions[v].program, (struct gn_daemon_file){ versions[v].file, text },
			      NULL, err);
	}
	return r;
}

/* ---- convergence ---- */

/* Count the neighbors in state Full. As with vtysh, the command and its reply each end with a zero byte. */
static uint32_t full_neighbors(const struct gn_daemon *d, const struct version *v)
{
	static const char full[] = " Full/";
	GN_CLEANUP(gn_close_p) int fd = gn_daemon_connect(d, v->socket);
	uint32_t n = 0, matched = 0;
	char block[4096];
	ssize_t got;

	if (fd < 0 || send(fd, v->command, strlen(v->command) + 1, MSG_NOSIGNAL) < 0)
		return 0;
	while (gn_wait_for(fd, POLLIN, gn_now() + GN_SEC / 2) && (got = read(fd, block, sizeof(block))) > 0) {
		for (ssize_t i = 0; i < got; i++) {
			if (!block[i])
				return n;
			matched = block[i] == full[matched] ? matched + 1 : block[i] == full[0];
			n += !full[matched];
		}
	}
	return n;
}

struct routes {
	struct gn_ip *to;
	size_t n, cap;
	uint64_t hash; /* of all routes ever read into this structure */
};

static int store_route(const struct nlmsghdr *m, void *context)
{
	const struct rtmsg *route = mnl_nlmsg_get_payload(m);
	struct gn_ip to = { .family = route->rtm_family, .bits = route->rtm_dst_len };
	struct routes *all = context;
	const struct nlattr *a;

	mnl_attr_for_each(a, m, sizeof(*route))
	{
		if (mnl_attr_get_type(a) == RTA_DST && mnl_attr_get_payload_len(a) == gn_ip_size(&to))
			memcpy(to.bytes, mnl_attr_get_payload(a), gn_ip_size(&to));
		if (mnl_attr_get_type(a) != RTA_CACHEINFO)
			all->hash = gn_hash_bytes(all->hash, a, a->nla_len);
	}
	*GN_APPEND(all->to, all->n, all->cap) = to;
	return 0;
}

static int read_routes(int netns, uint8_t family, struct routes *all, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int fd = -1;
	const int r = gn_netns_socket(netns, &fd, err);

	all->n = 0;
	return r < 0 ? r
		     : gn_nl_dump_all(fd, RTM_GETROUTE, family, sizeof(struct rtmsg), store_route, all, err);
}

static bool has_route_to(const struct routes *all, const struct gn_ip *ip)
{
	for (size_t i = 0; i < all->n; i++)
		if (all->to[i].bits && gn_ip_within(ip, &all->to[i]))
			return true;
	return false;
}

/* Return: 0, or -Exxx with the router's missing neighbors or route in @err. */
static int check_router(const struct ospf *o, uint32_t node, size_t version, struct routes *routes,
			struct gn_err *err)
{
	const struct ospf_area *a = &o->areas[version];
	const uint32_t expected = ospf_adjacencies(a, node);
	const uint32_t full = expected ? full_neighbors(o->zebras[node], &versions[version]) : 0;
	const char *name = o->t->nodes[node].name;

	if (full < expected)
		return gn_fail(err, -EAGAIN, "router %s has %u of %u OSPF neighbors", name, full, expected);
	const int r = read_routes(o->net->netns.nodes[node], a->family, routes, err);

	for (const struct gn_interface *i = NULL; r == 0 && (i = gn_next_interface(o->t, i));) {
		if (a->components[i->node] != a->components[node] || !ospf_announces(o->t, i, a->family))
			continue;
		for (uint32_t k = 0; k < i->n_ips; k++)
			if (i->ips[k].family == a->family && !has_route_to(routes, &i->ips[k]))
				return gn_fail(err, -EAGAIN, "router %s has no route to %s", name,
					       GN_IP(&i->ips[k]));
	}
	return r;
}

/* Return the first router that has not converged, or GN_NONE. *@ret_hash covers the routes read so far. */
static uint32_t first_unconverged(const struct ospf *o, uint64_t *ret_hash, struct gn_err *err)
{
	struct routes routes = { .hash = GN_HASH_START };
	uint32_t unconverged = GN_NONE;

	for (uint32_t node = 0; unconverged == GN_NONE && node < o->t->n_nodes; node++)
		for (size_t v = 0; gn_is_local(o->t, node) && v < VERSIONS; v++)
			if (ospf_runs_in(o->t, node, versions[v].family) &&
			    check_router(o, node, v, &routes, err) < 0)
				unconverged = node;
	free(routes.to);
	*ret_hash = routes.hash;
	return unconverged;
}

static int converge(const struct ospf *o, struct gn_err *err)
{
	gn_time changed = gn_now(), advanced = changed, polled = 0;
	uint64_t hash = 0;
	uint32_t furthest = 0;

	while (gn_now() < advanced + TIMEOUT) {
		if (!gn_keep_waiting(o->waiter))
			return gn_fail(err, -EINTR, "interrupted during startup; no result was written");
		if (gn_now() < polled + POLL_INTERVAL)
			continue;
		if (gn_daemons_check(&o->net->daemons, err) < 0)
			return -ECHILD;
		gn_fail(err, -EAGAIN, "the OSPF routes keep changing");
		const uint64_t before = hash;
		const uint32_t unconverged = first_unconverged(o, &hash, err);

		polled = gn_now();
		if (unconverged > furthest)
			advanced = polled;
		furthest = GN_MAX(furthest, unconverged);
		if (unconverged != GN_NONE || hash != before)
			changed = polled;
		else if (polled - changed >= SETTLE_TIME)
			return 0;
	}
	return gn_wrap(err, 1, "the run starts before OSPF has converged");
}

int gn_ospf_start(struct gn_network *net, const struct gn_cancel_check *waiter, struct gn_err *err)
{
	const struct gn_topology *t = net->topology;
	GN_CLEANUP(gn_free_p) struct gn_daemon **zebras = gn_alloc(t->n_nodes, sizeof(*zebras));
	struct ospf o = { .net = net, .t = t, .waiter = waiter, .zebras = zebras };
	int r = 0;

	for (size_t v = 0; v < VERSIONS; v++)
		ospf_area_init(&o.areas[v], t, versions[v].family);
	for (uint32_t node = 0; r == 0 && node < t->n_nodes; node++)
		if (versions_in(t, node))
			r = start_router(&o, node, err);
	/* The machine that converges last also waits for the routes to settle, which covers the others. */
	if (r == 0)
		r = gn_network_await_agents(net, err);
	if (r == 0 && gn_ospf_daemons(t))
		r = converge(&o, err);
	for (size_t v = 0; v < VERSIONS; v++)
		ospf_area_done(&o.areas[v]);
	return r;
}
