/* SPDX-License-Identifier: MIT */
/* Stores the description of a topology in run.db: its nodes, addresses, routes, parameters and meta rows. */
#include <inttypes.h>
#include <stdio.h>

#include "store/messages.h"
#include "store/writer.h"
#include "topo/clients/client.h"
#include "topo/regions/regions.h"
#include "topo/routing/paths.h"
#include "topo/warnings/blocked_links.h"
#include "topo/warnings/event_backlog.h"
#include "topo/ethernet/ethernet.h"

enum { ROUTES_MAX = 10000 };

static const char *const overlay_names[] = {
	[GN_OVERLAY_FULL] = "full",
	[GN_OVERLAY_RING] = "ring",
	[GN_OVERLAY_GRID] = "grid",
	[GN_OVERLAY_K_REGULAR] = "k-regular",
	[GN_OVERLAY_ERDOS_RENYI] = "erdos-renyi",
	[GN_OVERLAY_BARABASI_ALBERT] = "barabasi-albert",
	[GN_OVERLAY_WATTS_STROGATZ] = "watts-strogatz",
	[GN_OVERLAY_CHUNG_LU] = "chung-lu",
	[GN_OVERLAY_NEIGHBOURS] = "neighbours",
	[GN_OVERLAY_FILE] = "file",
	[GN_OVERLAY_K_OUT] = "k-out",
};
static const char *const clock_names[] = {
	[GN_CLOCK_PERIODIC] = "periodic", [GN_CLOCK_POISSON] = "poisson", [GN_CLOCK_ROUNDS] = "rounds"
};

/* SQLite has signed 64-bit integers only. */
static int64_t clamp(uint64_t value)
{
	return (int64_t)GN_MIN(value, (uint64_t)INT64_MAX);
}

static int insert_node(struct gn_store *s, const struct gn_topology *t, uint32_t id, struct gn_err *err)
{
	const struct gn_node *n = t->nodes ? &t->nodes[id] : NULL;
	const struct gn_group *g = n ? NULL : gn_group_of(t, id);
	const uint32_t member = gn_member_of(t, id), ip = n ? n->ip : 0;
	const uint8_t *counted = t->gossip.counted;
	const bool gossips = member != GN_NONE;
	char name[GN_NODE_NAME_MAX + 1], address[sizeof("255.255.255.255")];

	snprintf(address, sizeof(address), "%u.%u.%u.%u", ip >> 24, ip >> 16 & 255, ip >> 8 & 255, ip & 255);
	return gn_store_row(
		s, GN_TABLE_NODE,
		GN_ROW(gn_id(id), gn_text(gn_node_name(t, id, name)),
		       gn_text(gn_kind_name(n ? n->kind : g->kind)), gn_text(n ? n->group : g->name),
		       gn_text(ip ? address : NULL), gossips ? gn_integer(member) : GN_NULL,
		       gossips ? gn_integer(!counted || counted[member]) : GN_NULL,
		       gn_text(n && n->region ? n->region->name : NULL), gn_text(n ? n->class_name : NULL),
		       gn_id(t->placement ? t->placement->machine_of[id] : GN_NONE)),
		err);
}

static bool keeps_members(const struct gn_topology *t)
{
	const struct gn_cluster c = gn_cluster_of(t);

	return gn_tracks_membership(t->gossip.protocol, &c);
}

/* Insert all nodes. A run that stores only curves may have ten million nodes, so it gets only the event
 * origins. */
static int insert_nodes(struct gn_store *s, const struct gn_topology *t, struct gn_err *err)
{
	const bool origins = t->log == GN_RECORDS_COVERAGE && !keeps_members(t);
	int r = 0;

	for (uint32_t i = 0; !r && i < (origins ? t->n_events : t->n_nodes); i++)
		r = insert_node(s, t, origins ? t->events[i].node : i, err);
	return r;
}

int gn_store_address(struct gn_store *s, const struct gn_interface *i, const struct gn_ip *ip,
		     const char *source, struct gn_err *err)
{
	return gn_store_row(s, GN_TABLE_ADDRESS,
			    GN_ROW(gn_id(i->node), gn_text(i->name), gn_text(GN_IP(ip)), gn_integer(ip->bits),
				   gn_text(source)),
			    err);
}

/* Only Ethernet topologies need this table; otherwise the table `node` has all addresses. */
static int insert_addresses(struct gn_store *s, const struct gn_ethernet *e, struct gn_err *err)
{
	int r = gn_store_meta(s, "lan", "ethernet", err);

	for (const struct gn_interface *i = e->interfaces; i < e->interfaces + e->n_interfaces; i++)
		for (uint32_t k = 0; !r && k < i->n_ips; k++)
			r = gn_store_address(s, i, &i->ips[k], "fixed", err);
	return r;
}

static int insert_route(struct gn_store *s, struct gn_paths *paths, uint32_t from, uint32_t to,
			struct gn_err *err)
{
	uint32_t hops[GN_TTL], n = 0;
	int r = to != GN_NONE && gn_paths_trace(paths, from, to, hops, GN_ARRAY_LEN(hops), &n)
			? gn_fail(err, -ENOMEM, "out of memory")
			: 0;

	for (uint32_t i = 0; !r && n && i <= n; i++)
		r = gn_store_row(s, GN_TABLE_ROUTE,
				 GN_ROW(gn_id(from), gn_id(to), gn_integer(i),
					gn_id(i < n ? paths->t->links[hops[i] / 2].node[hops[i] % 2] : to)),
				 err);
	return r;
}

/* Store the route from each client to each of its servers. */
static int insert_routes(struct gn_store *s, const struct gn_topology *t, struct gn_err *err)
{
	GN_CLEANUP(gn_paths_done) struct gn_paths paths;
	int r = gn_paths_init(&paths, t) ? gn_fail(err, -ENOMEM, "out of memory") : 0, left = ROUTES_MAX;

	for (const struct gn_client_plan *c = t->clients; c < t->clients + t->n_clients; c++)
		for (uint32_t i = 0; i < c->n_nodes; i++)
			for (uint32_t k = 0; !r && k < GN_MAX(c->n_targets, 1u) && left-- > 0; k++)
				r = insert_route(s, &paths, c->nodes[i],
						 c->n_targets ? c->targets[k] : c->exchange.server, err);
	return r;
}

static int describe_run(struct gn_store *s, const struct gn_topology *t, struct gn_err *err)
{
	const struct gn_gossip *g = &t->gossip;
	const struct {
		const char *key;
		uint64_t value;
	} numbers[] = {
		{ "nodes", t->n_nodes },	{ "members", g->n_members }, { "counted", g->n_counted },
		{ "links", t->n_links },	{ "events", t->n_events },   { "period_ns", g->period },
		{ "duration_ns", t->duration },
	};
	char seed[24];
	int r;

	for (size_t i = 0; i < GN_ARRAY_LEN(numbers); i++) {
		r = gn_store_meta_int(s, numbers[i].key, clamp(numbers[i].value), err);
		if (r)
			return r;
	}
	/* A seed of 2^63 or more does not fit an SQL integer, so it is stored as text. */
	snprintf(seed, sizeof(seed), "%" PRIu64, t->seed);
	r = t->seed <= INT64_MAX ? gn_store_meta_int(s, "seed", (int64_t)t->seed, err)
				 : gn_store_meta(s, "seed", seed, err);
	if (!r)
		r = gn_store_meta(s, "name", t->name, err);
	if (!r)
		r = gn_store_meta(s, "protocol", g->n_members || g->n_runners ? g->protocol->name : "none",
				  err);
	if (!r)
		r = gn_store_meta(s, "clock", clock_names[g->clock], err);
	if (!r)
		r = gn_store_meta(s, "overlay", overlay_names[g->overlay], err);
	if (!r && g->protocol->fans_out)
		r = gn_store_meta_int(s, "fanout", g->fanout, err);
	if (!r && g->overlay == GN_OVERLAY_K_REGULAR)
		r = gn_store_meta_int(s, "degree", g->first_peer[1], err);
	return r;
}

/* Only membership protocols have beliefs. */
static int describe_beliefs(struct gn_store *s, const struct gn_topology *t, struct gn_err *err)
{
	if (!keeps_members(t))
		return 0;
	int r = gn_store_meta(s, "beliefs", t->log == GN_RECORDS_COVERAGE ? "detections" : "all", err);

	return r || !t->gossip.n_seeds ? r : gn_store_meta_int(s, "join", t->gossip.n_seeds, err);
}

static int describe_streams(struct gn_store *s, const struct gn_topology *t, struct gn_err *err)
{
	char text[GN_MESSAGE_KINDS_MAX * GN_KIND_NAME_MAX] = "", *end = text;

	if (t->gossip.by_programs || !t->gossip.n_members || !gn_cluster_of(t).streams)
		return 0;
	for (const char *const *kind = t->gossip.protocol->message_kinds; *kind; kind++)
		end += sprintf(end, "%s%.*s", *text ? " " : "", GN_KIND_NAME_MAX - 1, *kind);
	return gn_store_meta(s, "message_kinds", text, err);
}

static int describe_gossip(struct gn_store *s, const struct gn_gossip *g, struct gn_err *err)
{
	int r = 0;

	for (uint32_t i = 0; !r && i < g->n_configured; i++)
		r = gn_store_row(s, GN_TABLE_PARAMETER,
				 GN_ROW(gn_text(g->configured[i].key), gn_text(g->configured[i].value),
					gn_integer(g->configured[i].written)),
				 err);
	return r;
}

/* Store the range of each setting over the paths of the matrix. */
static int describe_matrix(struct gn_store *s, const struct gn_topology *t, struct gn_err *err)
{
	static const char *const keys[][2] = {
		{ "matrix_min_delay_ns", "matrix_max_delay_ns" },
		{ "matrix_min_jitter_ns", "matrix_max_jitter_ns" },
		{ "matrix_min_loss_ppm", "matrix_max_loss_ppm" },
	};
	int r = 0;

	for (size_t k = 0; !r && k < GN_ARRAY_LEN(keys); k++) {
		uint64_t min = UINT64_MAX, max = 0;

		for (uint32_t i = 0; i < gn_pair_count(t); i++) {
			const struct gn_pair_shape *p = &t->matrix->pairs[i];
			const uint64_t values[] = { p->delay, p->jitter, p->loss_ppm };

			if (!gn_pair_is_used(t->matrix, i))
				continue;
			min = GN_MIN(min, values[k]);
			max = GN_MAX(max, values[k]);
		}
		r = gn_store_meta_int(s, keys[k][0], clamp(GN_MIN(min, max)), err);
		if (!r)
			r = gn_store_meta_int(s, keys[k][1], clamp(max), err);
	}
	return r;
}

/* A topology without links stores its network parameters in `meta` instead of `link`. */
static int describe_ideal(struct gn_store *s, const struct gn_topology *t, struct gn_err *err)
{
	const struct {
		const char *key;
		uint64_t value;
	} rows[] = {
		{ "network_delay_ns", t->network.delay },
		{ "network_jitter_ns", t->network.jitter },
		{ "network_loss_ppm", t->network.loss_ppm },
		{ "network_duplicate_ppm", t->network.duplicate_ppm },
		{ "call_loss_ppm", t->call_loss_ppm },
	};
	int r = 0;

	for (size_t i = 0; gn_is_pairwise(t) && !r && i < GN_ARRAY_LEN(rows); i++)
		r = gn_store_meta_int(s, rows[i].key, clamp(rows[i].value), err);
	if (!r && t->network.distribution)
		r = gn_store_meta(s, "network_distribution", t->network.distribution->name, err);
	return !r && t->matrix && t->matrix->written ? describe_matrix(s, t, err) : r;
}

int gn_store_describe(struct gn_store *s, const struct gn_topology *t, struct gn_err *err)
{
	char blocked[GN_BLOCKED_TEXT], crowding[GN_BACKLOG_TEXT];
	int r = describe_run(s, t, err);

	if (!r)
		r = describe_gossip(s, &t->gossip, err);
	if (!r)
		r = describe_beliefs(s, t, err);
	if (!r)
		r = describe_streams(s, t, err);
	if (!r)
		r = describe_ideal(s, t, err);
	if (!r && gn_blocked_links_warning(t, blocked))
		r = gn_store_meta(s, "blocked_links", blocked, err);
	if (!r && gn_backlog_warning(t, crowding))
		r = gn_store_meta(s, "crowding", crowding, err);
	if (!r)
		r = insert_nodes(s, t, err);
	if (!r && t->ethernet)
		r = insert_addresses(s, t->ethernet, err);
	if (!r && t->n_clients && !t->ethernet && !gn_is_pairwise(t))
		r = insert_routes(s, t, err);
	for (uint32_t i = 0; !r && i < t->n_links; i++) {
		r = gn_store_describe_link(s, &t->links[i], i, 0, err);
		if (!r)
			r = gn_store_describe_link(s, &t->links[i], i, 1, err);
	}
	return r;
}
