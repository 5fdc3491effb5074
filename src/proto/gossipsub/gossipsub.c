/* SPDX-License-Identifier: MIT */
/*
 * gossipsub: libp2p's GossipSub v1.0 to v1.2 (github.com/libp2p/specs, pubsub/gossipsub) for one topic and
 * without peer scoring. Where the specification leaves a choice, this follows go-libp2p-pubsub.
 * gossipnet-topology(5) lists the differences.
 */
#include "proto/gossipsub/gossipsub.h"

#define MS	     INT64_C(1000000)
#define MAX_DURATION (24 * 3600 * 1000 * MS)

enum { DEGREE_MAX = 1000, WINDOWS_MAX = 1000 };
enum { LIBP2P, GO, ETHEREUM };

static const char *const profiles[] = { "libp2p", "go", "ethereum", NULL };

static const struct gn_parameter parameters[] = {
	[PROFILE] = { "profile",
		      "GossipSub configuration preset; sets the defaults of period and the other parameters",
		      GN_PARAMETER_CHOICE, 0, 2, profiles, LIBP2P },
	[MESH_DEGREE] = { "mesh_degree", "target number of mesh peers (D)", GN_PARAMETER_WHOLE, 1, DEGREE_MAX,
			  NULL, 6 },
	[MESH_LOW] = { "mesh_low", "number of mesh peers below which a heartbeat grafts (D_low)",
		       GN_PARAMETER_WHOLE, 1, DEGREE_MAX, NULL, 4 },
	[MESH_HIGH] = { "mesh_high", "number of mesh peers above which a heartbeat prunes (D_high)",
			GN_PARAMETER_WHOLE, 1, DEGREE_MAX, NULL, 12 },
	[MESH_OUTBOUND] = { "mesh_outbound",
			    "minimum number of mesh peers that the member has dialed (D_out)",
			    GN_PARAMETER_WHOLE, 0, DEGREE_MAX, NULL, 2 },
	[GOSSIP_DEGREE] = { "gossip_degree", "minimum number of peers that get IHAVE at a heartbeat (D_lazy)",
			    GN_PARAMETER_WHOLE, 0, DEGREE_MAX, NULL, 6 },
	[GOSSIP_FACTOR] = { "gossip_factor",
			    "fraction of the peers outside the mesh that get IHAVE at a heartbeat",
			    GN_PARAMETER_DECIMAL, 0, 1000000, NULL, 250000 },
	[CACHE_WINDOWS] = { "cache_windows",
			    "heartbeats for which a member answers IWANT for an event (mcache_len)",
			    GN_PARAMETER_WHOLE, 1, WINDOWS_MAX, NULL, 5 },
	[GOSSIP_WINDOWS] = { "gossip_windows",
			     "heartbeats for which a member announces an event (mcache_gossip)",
			     GN_PARAMETER_WHOLE, 0, WINDOWS_MAX, NULL, 3 },
	[FLOOD_PUBLISH] = { "flood_publish",
			    "send a member's own events to all its peers instead of its mesh",
			    GN_PARAMETER_SWITCH, 0, 1, NULL, 1 },
	[BACKOFF] = { "backoff", "time after a PRUNE during which the two peers do not graft each other",
		      GN_PARAMETER_DURATION, 1000 * MS, MAX_DURATION, NULL, 60000 * MS },
	[USE_IDONTWANT] = { "idontwant", "tell the mesh peers not to send an event that has arrived",
			    GN_PARAMETER_SWITCH, 0, 1, NULL, 1 },
	[IDONTWANT_SIZE] = { "idontwant_size",
			     "bytes of the smallest payload for which a member sends IDONTWANT",
			     GN_PARAMETER_WHOLE, 0, GN_LARGE_PAYLOAD_MAX, NULL, 1024 },
	[CANCEL_QUEUED] = { "cancel_queued", "on IDONTWANT, also remove the copies that are already queued",
			    GN_PARAMETER_SWITCH, 0, 1, NULL, 0 },
	[VALIDATION] = { "validation", "time that a member needs to validate an event before it forwards it",
			 GN_PARAMETER_DURATION, 0, MAX_DURATION, NULL, 0 },
};

static const struct gn_preset presets[] = {
	{ NULL, 0, "period", 1000 * MS },
	{ "profile", GO, "mesh_low", 5 },
	{ "profile", GO, "flood_publish", 0 },
	{ "profile", ETHEREUM, "period", 700 * MS },
	{ "profile", ETHEREUM, "mesh_degree", 8 },
	{ "profile", ETHEREUM, "mesh_low", 6 },
	{ "profile", ETHEREUM, "cache_windows", 6 },
	{ "profile", ETHEREUM, "flood_publish", 0 },
};

static const char *const message_kinds[] = {
	[MESSAGE] = "message", [SUBSCRIBE] = "subscribe", [GRAFT] = "graft",	     [PRUNE] = "prune",
	[IHAVE] = "ihave",     [IWANT] = "iwant",	  [IDONTWANT] = "idontwant", NULL,
};

/* ---- configuration and memory ---- */

/* The offsets of the parts of a member's body, which starts with the peers. */
struct layout {
	size_t rumors, seen, marks, end;
};

static struct layout lay_out(const struct gn_cluster *c, uint32_t n_peers)
{
	struct layout l = { .rumors = n_peers * sizeof(struct gn_gossipsub_peer) };

	l.seen = l.rumors + gn_rumors_size(c, sizeof(struct gn_gossipsub_event));
	l.marks = l.seen + c->max_events * sizeof(uint32_t);
	l.end = l.marks + (size_t)n_peers * c->max_events * sizeof(struct gn_gossipsub_mark);
	return l;
}

static void sizes(const struct gn_cluster *c, struct gn_sizes *ret)
{
	uint32_t n_peers;

	*ret = (struct gn_sizes){ .head = sizeof(struct gn_gossipsub_head) };
	if (!gn_gossipsub_max_peers(c, &n_peers)) /* prepare() reports this */
		return;
	ret->body = (lay_out(c, n_peers).end + 7) / 8 * 8;
	ret->shared = gn_gossipsub_connections_size(c);
}

static bool is_default(const int64_t *v, unsigned parameter)
{
	return v[parameter] == parameters[parameter].value;
}

static const char *check_parameters(const int64_t *v)
{
	if (v[MESH_LOW] > v[MESH_DEGREE])
		return "mesh_low must not exceed mesh_degree; lower it";
	if (v[MESH_HIGH] < v[MESH_DEGREE])
		return "mesh_high must be at least mesh_degree; raise it";
	if (v[MESH_OUTBOUND] >= v[MESH_LOW] || 2 * v[MESH_OUTBOUND] > v[MESH_DEGREE])
		return "mesh_outbound must be below mesh_low, and at most half of mesh_degree; lower it";
	if (v[CACHE_WINDOWS] < v[GOSSIP_WINDOWS])
		return "cache_windows must be at least gossip_windows; raise it";
	if (!v[GOSSIP_WINDOWS] && !is_default(v, GOSSIP_DEGREE))
		return "gossip_degree has no effect with `gossip_windows: 0`; remove one of them";
	if (!v[GOSSIP_WINDOWS] && !is_default(v, GOSSIP_FACTOR))
		return "gossip_factor has no effect with `gossip_windows: 0`; remove one of them";
	if (!v[USE_IDONTWANT] && v[CANCEL_QUEUED])
		return "cancel_queued has no effect with `idontwant: false`; remove one of them";
	if (!v[USE_IDONTWANT] && !is_default(v, IDONTWANT_SIZE))
		return "idontwant_size has no effect with `idontwant: false`; remove one of them";
	return NULL;
}

static const char *prepare(const struct gn_cluster *c, void *shared)
{
	uint32_t n_peers;

	if (c->avoid_last)
		return "the key `memory` does not apply, because members forward to their mesh; remove it";
	if (c->clock != GN_CLOCK_PERIODIC)
		return "the key `clock` does not apply, because heartbeats are always periodic; remove it";
	if (!gn_gossipsub_max_peers(c, &n_peers))
		return "the overlay is too large: the limits are 1048576 members, and 8388608 for the members "
		       "times the largest number of peers; use fewer members or a sparser overlay, such as k-out";
	gn_gossipsub_connect(c, shared);
	return check_parameters(c->parameters);
}

/* ---- inputs ---- */

static void start(const struct gn_gossipsub *g)
{
	g->head->next_heartbeat = gn_first_round(g->cluster, g->in);
	gn_gossipsub_list_peers(g);
	gn_gossipsub_subscribe(g);
}

static void heartbeat(const struct gn_gossipsub *g)
{
	struct gn_gossipsub_head *h = g->head;
	const uint64_t period = g->cluster->period;

	gn_gossipsub_redial(g);
	gn_gossipsub_maintain_mesh(g);
	gn_gossipsub_gossip(g);
	h->heartbeats++; /* shifts the cache */
	/* A member that was paused skips the heartbeats that it missed. */
	h->next_heartbeat = g->in->now + period - (g->in->now - h->next_heartbeat) % period;
}

static int receive(const struct gn_gossipsub *g)
{
	struct gn_gossipsub_peer *p = gn_gossipsub_find(g, g->in->from);
	struct gn_gossipsub_rpc rpc;

	if (!p || gn_gossipsub_parse(g->cluster, g->in, &rpc))
		return -1;
	const enum gn_gossipsub_kind kind = rpc.header.kind;

	if (!p->subscribed && kind != MESSAGE && kind != SUBSCRIBE) /* belongs to an earlier session */
		return 0;
	switch (kind) {
	case MESSAGE:
		gn_gossipsub_on_message(g, p, &rpc);
		break;
	case SUBSCRIBE:
		gn_gossipsub_on_subscribe(g, p, rpc.words);
		break;
	case GRAFT:
		gn_gossipsub_on_graft(g, p);
		break;
	case PRUNE:
		gn_gossipsub_on_prune(g, p);
		break;
	case IHAVE:
		gn_gossipsub_on_ihave(g, p, &rpc);
		break;
	case IWANT:
		gn_gossipsub_on_iwant(g, p, &rpc);
		break;
	case IDONTWANT:
		gn_gossipsub_on_idontwant(g, p, rpc.words[0]);
		break;
	}
	return 0;
}

static int handle_input(const struct gn_gossipsub *g)
{
	const struct gn_input *in = g->in;

	if (in->type == GN_DATAGRAM)
		return receive(g);
	if (in->type == GN_PUBLISH)
		return gn_gossipsub_publish(g);
	if (in->type == GN_START) {
		start(g);
	} else if (in->type == GN_TIMER) {
		gn_gossipsub_forward(g);
		if (g->head->next_heartbeat <= in->now)
			heartbeat(g);
	} else if (in->type == GN_DISCONNECTED) {
		struct gn_gossipsub_peer *p = gn_gossipsub_find(g, in->from);

		if (p)
			gn_gossipsub_on_disconnect(g, p);
	}
	return 0;
}

static int step(const struct gn_cluster *c, void *head, void *body, const struct gn_input *in,
		const struct gn_output *out, uint64_t *deadline)
{
	struct gn_gossipsub_head *h = head;
	uint8_t *bytes = body;

	if (in->type == GN_START)
		h->n_peers = gn_gossipsub_n_peers(c, in->self);
	const struct layout l = lay_out(c, h->n_peers);
	const struct gn_gossipsub g = {
		.cluster = c,
		.in = in,
		.out = out,
		.head = h,
		.rumors = { c, &h->rumors, bytes + l.rumors, sizeof(struct gn_gossipsub_event) },
		.peers = body,
		.seen = (void *)(bytes + l.seen),
		.marks = (void *)(bytes + l.marks),
	};

	if (handle_input(&g))
		return -1;
	const uint64_t valid = gn_gossipsub_next_valid(&g);

	*deadline = valid < h->next_heartbeat ? valid : h->next_heartbeat;
	return 0;
}

const struct gn_protocol gn_gossipsub = {
	.abi = GN_PROTOCOL_ABI,
	.name = "gossipsub",
	.help = "libp2p's GossipSub: events travel over a mesh of TCP streams, and gossip repairs the gaps",
	.parameters = parameters,
	.n_parameters = sizeof(parameters) / sizeof(parameters[0]),
	.sizes = sizes,
	.prepare = prepare,
	.step = step,
	.presets = presets,
	.n_presets = sizeof(presets) / sizeof(presets[0]),
	.streams = GN_STREAMS_ALWAYS,
	.message_kinds = message_kinds,
};
