/* SPDX-License-Identifier: MIT */
/*
 * Stores the description of a topology in run.db: its nodes, links, addresses, routes, parameters and meta
 * rows. A store that has failed ignores further rows and reports the failure at its next commit, so the
 * results of single inserts are not tested.
 */
#include <inttypes.h>

#include "config/keys.h"
#include "store/messages.h"
#include "store/separation.h"
#include "store/store.h"
#include "topo/client.h"
#include "topo/ethernet.h"
#include "topo/load/warnings.h"
#include "topo/paths.h"
#include "topo/regions.h"

#define PPM 1e6

enum { COLUMNS_MAX = 100 };

static const char *const loss_models[] = { [GN_LOSS_RANDOM] = "random",
					   [GN_LOSS_GILBERT_ELLIOTT] = "gilbert-elliott",
					   [GN_LOSS_STATES] = "states" };

/* An absent limit is stored as NULL, because 0 would look like the smallest limit. */
static struct gn_value limit(uint64_t value)
{
	return value ? gn_integer((int64_t)GN_MIN(value, (uint64_t)INT64_MAX)) : GN_NULL;
}

/* Format the probabilities of a burst loss model as JSON, under their names in the topology file. */
static struct gn_value loss_states(const struct gn_shape *s, char text[160])
{
	static const char *const names[][5] = {
		[GN_LOSS_GILBERT_ELLIOTT] = { "p", "r", "loss_in_bad", "loss_in_good" },
		[GN_LOSS_STATES] = { "p13", "p31", "p32", "p23", "p14" },
	};
	int n = 0;

	if (s->loss_model == GN_LOSS_RANDOM)
		return GN_NULL;
	for (size_t i = 0; i < GN_ARRAY_LEN(names[0]) && names[s->loss_model][i]; i++)
		n += snprintf(text + n, 160 - (size_t)n, "%c\"%s\":%g", i ? ',' : '{',
			      names[s->loss_model][i], s->loss_states[i] / PPM);
	snprintf(text + n, 160 - (size_t)n, "}");
	return gn_text(text);
}

static struct gn_value value_of(const struct gn_key *k, const struct gn_shape *s)
{
	if (k->type == GN_TYPE_DISTRIBUTION) {
		const struct gn_distribution *const *d = (const void *)((const char *)s + k->at);

		return gn_text(*d ? (*d)->name : GN_UNIFORM);
	}
	if (k->type == GN_TYPE_TRACE)
		return s->trace ? gn_text(s->trace->name) : GN_NULL;
	const uint64_t number = gn_shape_number(s, k);

	if (k->type == GN_TYPE_CHOICE && k->new_column)
		return gn_text(k->choices[number]);
	if (k->type == GN_TYPE_PERCENT)
		return gn_real((double)number / PPM);
	return k->value ? gn_integer((int64_t)number) : limit(number);
}

/* Fill in the columns of all link keys. Return: the highest column number. */
static size_t fill_key_columns(const struct gn_schema *keys, const struct gn_shape *s,
			       struct gn_value *columns)
{
	size_t last = 0;

	for (const struct gn_key *k = keys->keys; k < keys->keys + keys->n; k++) {
		if (k->column)
			columns[k->column] = value_of(k, s);
		last = GN_MAX(last, k->column);
		if (k->inner)
			last = GN_MAX(last, fill_key_columns(k->inner, s, columns));
	}
	return last;
}

/* Insert the row for one direction of a link into the table `link`. */
static void insert_link(struct gn_store *s, const struct gn_link *l, uint32_t id, int direction)
{
	const struct gn_shape *shape = &l->shape[direction];
	const struct gn_slot *slot = &shape->slot; /* both forms are stored as a mean and a width */
	const uint64_t mean = slot->distribution ? slot->mean : (slot->min_delay + slot->max_delay) / 2;
	const uint64_t width = slot->distribution ? slot->jitter : (slot->max_delay - slot->min_delay) / 2;
	char states[160];
	/* These columns do not correspond to the value of a single link key. */
	struct gn_value columns[1 + COLUMNS_MAX] = {
		[1] = gn_integer((int64_t)id * 2 + direction + 1),
		[2] = gn_id(l->node[direction]),
		[3] = gn_id(l->node[!direction]),
		[6] = shape->loss_model == GN_LOSS_RANDOM ? gn_real(shape->loss_ppm / PPM) : GN_NULL,
		[9] = gn_integer(l->port[direction]),
		[10] = gn_integer(l->port[!direction]),
		[11] = gn_integer(l->blocked),
		[15] = gn_text(loss_models[shape->loss_model]),
		[17] = loss_states(shape, states),
		[29] = limit(mean),
		[30] = limit(width),
	};
	const size_t n = fill_key_columns(&gn_shape_schema, shape, columns);

	gn_store_row(s, GN_TABLE_LINK, (struct gn_row){ .values = columns + 1, .n = n });
}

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
static void set_number(struct gn_store *s, const char *key, uint64_t value)
{
	gn_store_meta_int(s, key, (int64_t)GN_MIN(value, (uint64_t)INT64_MAX));
}

static void insert_node(struct gn_store *s, const struct gn_topology *t, uint32_t id)
{
	const struct gn_node *n = t->nodes ? &t->nodes[id] : NULL;
	const struct gn_group *g = n ? NULL : gn_group_of(t, id);
	const uint32_t member = gn_member_of(t, id), ip = n && !n->sidecar_of ? n->ip : 0;
	const uint8_t *counted = t->gossip.counted;
	const bool gossips = member != GN_NONE;
	char name[GN_NODE_NAME_MAX + 1], address[sizeof("255.255.255.255")];

	snprintf(address, sizeof(address), "%u.%u.%u.%u", ip >> 24, ip >> 16 & 255, ip >> 8 & 255, ip & 255);
	gn_store_row(s, GN_TABLE_NODE,
		     GN_ROW(gn_id(id), gn_text(gn_node_name(t, id, name)),
			    gn_text(gn_kind_name(n ? n->kind : g->kind)), gn_text(n ? n->group : g->name),
			    gn_text(ip ? address : NULL), gossips ? gn_integer(member) : GN_NULL,
			    gossips ? gn_integer(!counted || counted[member]) : GN_NULL,
			    gn_text(n && n->region ? n->region->name : NULL),
			    gn_text(n ? n->class_name : NULL),
			    gn_id(t->placement ? t->placement->machine_of[id] : GN_NONE)));
}

static bool keeps_members(const struct gn_topology *t)
{
	const struct gn_cluster c = gn_cluster_of(t);

	return gn_tracks_membership(t->gossip.protocol, &c);
}

/* Insert all nodes. A run that stores only curves may have ten million nodes, so it gets only the event
 * origins. */
static void insert_nodes(struct gn_store *s, const struct gn_topology *t)
{
	const bool origins = t->log == GN_RECORDS_COVERAGE && !keeps_members(t);

	for (uint32_t i = 0; i < (origins ? t->n_events : t->n_nodes); i++)
		insert_node(s, t, origins ? t->events[i].node : i);
}

void gn_store_address(struct gn_store *s, const struct gn_interface *i, const struct gn_ip *ip,
		      const char *source)
{
	gn_store_row(s, GN_TABLE_ADDRESS,
		     GN_ROW(gn_id(i->node), gn_text(i->name), gn_text(GN_IP(ip)), gn_integer(ip->bits),
			    gn_text(source)));
}

/* Only Ethernet topologies need this table; otherwise the table `node` has all addresses. */
static void insert_addresses(struct gn_store *s, const struct gn_ethernet *e)
{
	gn_store_meta(s, "lan", "ethernet");

	for (const struct gn_interface *i = e->interfaces; i < e->interfaces + e->n_interfaces; i++)
		for (uint32_t k = 0; k < i->n_ips; k++)
			gn_store_address(s, i, &i->ips[k], "fixed");
}

static void insert_route(struct gn_store *s, struct gn_paths *paths, uint32_t from, uint32_t to)
{
	uint32_t hops[GN_TTL];
	const uint32_t n = to == GN_NONE ? 0 : gn_paths_trace(paths, from, to, hops, GN_ARRAY_LEN(hops));

	for (uint32_t i = 0; n && i <= n; i++)
		gn_store_row(s, GN_TABLE_ROUTE,
			     GN_ROW(gn_id(from), gn_id(to), gn_integer(i),
				    gn_id(i < n ? paths->t->links[hops[i] / 2].node[hops[i] % 2] : to),
				    gn_id(i < n ? hops[i] : GN_NONE)));
}

/* Store the route from each client to each of its servers. */
static void insert_routes(struct gn_store *s, const struct gn_topology *t)
{
	GN_CLEANUP(gn_paths_done) struct gn_paths paths;
	int left = ROUTES_MAX;

	gn_paths_init(&paths, t);
	for (const struct gn_client_plan *c = t->clients; c < t->clients + t->n_clients; c++)
		for (uint32_t i = 0; i < c->n_nodes; i++)
			for (uint32_t k = 0; k < GN_MAX(c->n_targets, 1u) && left-- > 0; k++)
				insert_route(s, &paths, c->nodes[i],
					     c->n_targets ? c->targets[k] : c->exchange.server);
}

static void describe_run(struct gn_store *s, const struct gn_topology *t)
{
	const struct gn_gossip *g = &t->gossip;
	char seed[24];

	set_number(s, "nodes", t->n_nodes);
	set_number(s, "members", g->n_members);
	set_number(s, "counted", g->n_counted);
	set_number(s, "links", t->n_links);
	set_number(s, "events", t->n_events);
	set_number(s, "period_ns", g->period);
	set_number(s, "duration_ns", t->duration);
	/* A seed of 2^63 or more does not fit an SQL integer, so it is stored as text. */
	snprintf(seed, sizeof(seed), "%" PRIu64, t->seed);
	if (t->seed <= INT64_MAX)
		set_number(s, "seed", t->seed);
	else
		gn_store_meta(s, "seed", seed);
	gn_store_meta(s, "name", t->name);
	gn_store_meta(s, "protocol", g->n_members || g->n_runners ? g->protocol->name : "none");
	gn_store_meta(s, "clock", clock_names[g->clock]);
	gn_store_meta(s, "overlay", overlay_names[g->overlay]);
	if (g->protocol->fans_out)
		set_number(s, "fanout", g->fanout);
	if (g->overlay == GN_OVERLAY_K_REGULAR)
		set_number(s, "degree", g->first_peer[1]);
}

/* Only membership protocols have beliefs. */
static void describe_beliefs(struct gn_store *s, const struct gn_topology *t)
{
	if (!keeps_members(t))
		return;
	gn_store_meta(s, "beliefs", t->log == GN_RECORDS_COVERAGE ? "detections" : "all");

	if (t->gossip.n_seeds)
		set_number(s, "join", t->gossip.n_seeds);
}

static void describe_streams(struct gn_store *s, const struct gn_topology *t)
{
	char text[GN_MESSAGE_KINDS_MAX * GN_KIND_NAME_MAX] = "", *end = text;

	if (t->gossip.by_programs || !t->gossip.n_members || !gn_cluster_of(t).streams)
		return;
	for (const char *const *kind = t->gossip.protocol->message_kinds; *kind; kind++)
		end += sprintf(end, "%s%.*s", *text ? " " : "", GN_KIND_NAME_MAX - 1, *kind);
	gn_store_meta(s, "message_kinds", text);
}

static void describe_gossip(struct gn_store *s, const struct gn_gossip *g)
{
	for (uint32_t i = 0; i < g->n_configured; i++)
		gn_store_row(s, GN_TABLE_PARAMETER,
			     GN_ROW(gn_text(g->configured[i].key), gn_text(g->configured[i].value),
				    gn_integer(g->configured[i].written)));
}

/* Store the range of each setting over the paths of the matrix. */
static void describe_matrix(struct gn_store *s, const struct gn_topology *t)
{
	static const char *const keys[][2] = {
		{ "matrix_min_delay_ns", "matrix_max_delay_ns" },
		{ "matrix_min_jitter_ns", "matrix_max_jitter_ns" },
		{ "matrix_min_loss_ppm", "matrix_max_loss_ppm" },
	};

	for (size_t k = 0; k < GN_ARRAY_LEN(keys); k++) {
		uint64_t min = UINT64_MAX, max = 0;

		for (uint32_t i = 0; i < gn_pair_count(t); i++) {
			const struct gn_pair_shape *p = &t->matrix->pairs[i];
			const uint64_t values[] = { p->delay, p->jitter, p->loss_ppm };

			if (!gn_pair_is_used(t->matrix, i))
				continue;
			min = GN_MIN(min, values[k]);
			max = GN_MAX(max, values[k]);
		}
		set_number(s, keys[k][0], GN_MIN(min, max));
		set_number(s, keys[k][1], max);
	}
}

/* A topology without links stores its network parameters in `meta` instead of `link`. */
static void describe_ideal(struct gn_store *s, const struct gn_topology *t)
{
	if (gn_is_pairwise(t)) {
		set_number(s, "network_delay_ns", t->network.delay);
		set_number(s, "network_jitter_ns", t->network.jitter);
		set_number(s, "network_loss_ppm", t->network.loss_ppm);
		set_number(s, "network_duplicate_ppm", t->network.duplicate_ppm);
		set_number(s, "call_loss_ppm", t->call_loss_ppm);
	}
	if (t->network.distribution)
		gn_store_meta(s, "network_distribution", t->network.distribution->name);
	if (t->matrix && t->matrix->written)
		describe_matrix(s, t);
}

void gn_store_describe(struct gn_store *s, const struct gn_topology *t)
{
	char blocked[GN_BLOCKED_TEXT], crowding[GN_BACKLOG_TEXT];

	describe_run(s, t);
	describe_gossip(s, &t->gossip);
	describe_beliefs(s, t);
	describe_streams(s, t);
	describe_ideal(s, t);
	if (gn_blocked_links_warning(t, blocked))
		gn_store_meta(s, "blocked_links", blocked);
	if (gn_backlog_warning(t, crowding))
		gn_store_meta(s, "crowding", crowding);
	if (gn_records_separation(t))
		set_number(s, "separation", 1);
	insert_nodes(s, t);
	if (t->ethernet)
		insert_addresses(s, t->ethernet);
	for (uint32_t i = 0; i < 2 * t->n_links; i++)
		insert_link(s, &t->links[i / 2], i / 2, i % 2);
	if (t->n_clients && !t->ethernet && !gn_is_pairwise(t))
		insert_routes(s, t);
}
