/* SPDX-License-Identifier: MIT */
/*
 * memberlist: spreads user events as hashicorp/memberlist with its LAN profile does, with serf on top.
 * With `membership: true` it also detects failures.
 *
 * In each gossip interval (the period; 200 ms in the library), a member with a non-empty queue sends one
 * datagram of up to 1400 bytes to each of `nodes` random members; see broadcast_queue.c. An event leaves
 * the queue after retransmit_mult * ceil(log10(n + 1)) transmissions, so gossip alone reaches all members
 * only with high probability. A push-pull with one random member repairs the rest. It runs every
 * push_pull_interval, multiplied by ceil(log2 n) - 4 in clusters of more than 32 members.
 *
 * gossipnet-gossip(5) lists the differences from the library.
 */
#include "proto/membership/membership.h"

enum {
	NODES,
	RETRANSMIT_MULT,
	PUSH_PULL_INTERVAL,
	MEMBERSHIP,
	PROFILE,
	PROBE_INTERVAL,
	PROBE_TIMEOUT,
	INDIRECT_CHECKS,
	SUSPICION_MULT,
	SUSPICION_MAX_MULT,
	GOSSIP_TO_THE_DEAD_TIME,
	RECONNECT_INTERVAL,
};

#define NODES_MAX    64
#define MS	     INT64_C(1000000)
#define MAX_DURATION (24 * 3600 * 1000 * MS)

enum { LAN, WAN, LOCAL };
static const char *const profiles[] = { "lan", "wan", "local", NULL };

static const struct gn_parameter parameters[] = {
	[NODES] = { "nodes", "number of members to gossip to in each round", GN_PARAMETER_WHOLE, 1, NODES_MAX,
		    NULL, 3 },
	[RETRANSMIT_MULT] = { "retransmit_mult",
			      "retransmission limit per event, in units of ceil(log10(members + 1))",
			      GN_PARAMETER_WHOLE, 1, 1000, NULL, 4 },
	[PUSH_PULL_INTERVAL] = { "push_pull_interval",
				 "interval between anti-entropy syncs; scaled up above 32 members",
				 GN_PARAMETER_DURATION, MS, MAX_DURATION, NULL, 30 * 1000 * MS },
	[MEMBERSHIP] = { "membership", "enable failure detection; the parameters below apply only then",
			 GN_PARAMETER_SWITCH, 0, 1, NULL, 0 },
	[PROFILE] = { "profile",
		      "memberlist configuration preset; sets the defaults of period and the other parameters",
		      GN_PARAMETER_CHOICE, 0, 2, profiles, LAN },
	[PROBE_INTERVAL] = { "probe_interval",
			     "interval between the failure detection pings that a member sends",
			     GN_PARAMETER_DURATION, MS, MAX_DURATION, NULL, 1000 * MS },
	[PROBE_TIMEOUT] = { "probe_timeout",
			    "timeout of a ping, after which other members are asked to ping indirectly",
			    GN_PARAMETER_DURATION, MS, MAX_DURATION, NULL, 500 * MS },
	[INDIRECT_CHECKS] = { "indirect_checks",
			      "number of members asked to ping an unresponsive member indirectly",
			      GN_PARAMETER_WHOLE, 0, 64, NULL, 3 },
	[SUSPICION_MULT] = { "suspicion_mult",
			     "time until a suspect is declared dead, in log10(members) probe intervals",
			     GN_PARAMETER_WHOLE, 1, 100, NULL, 4 },
	[SUSPICION_MAX_MULT] = { "suspicion_max_mult",
				 "multiplier of the suspicion timeout while no other member confirms it",
				 GN_PARAMETER_WHOLE, 1, 100, NULL, 6 },
	[GOSSIP_TO_THE_DEAD_TIME] = { "gossip_to_the_dead_time",
				      "time for which a dead member still receives gossip",
				      GN_PARAMETER_DURATION, 0, MAX_DURATION, NULL, 30 * 1000 * MS },
	[RECONNECT_INTERVAL] = { "reconnect_interval",
				 "average interval between attempts to reconnect to each dead member",
				 GN_PARAMETER_DURATION, MS, MAX_DURATION, NULL, 30 * 1000 * MS },
};

static const struct gn_preset presets[] = {
	{ "profile", LAN, "period", 200 * MS },
	{ "profile", WAN, "period", 500 * MS },
	{ "profile", WAN, "nodes", 4 },
	{ "profile", WAN, "push_pull_interval", 60 * 1000 * MS },
	{ "profile", WAN, "probe_interval", 5 * 1000 * MS },
	{ "profile", WAN, "probe_timeout", 3 * 1000 * MS },
	{ "profile", WAN, "suspicion_mult", 6 },
	{ "profile", WAN, "gossip_to_the_dead_time", 60 * 1000 * MS },
	{ "profile", LOCAL, "period", 100 * MS },
	{ "profile", LOCAL, "retransmit_mult", 2 },
	{ "profile", LOCAL, "push_pull_interval", 15 * 1000 * MS },
	{ "profile", LOCAL, "probe_timeout", 200 * MS },
	{ "profile", LOCAL, "indirect_checks", 1 },
	{ "profile", LOCAL, "suspicion_mult", 3 },
	{ "profile", LOCAL, "gossip_to_the_dead_time", 15 * 1000 * MS },
};

struct head {
	struct gn_broadcast_head broadcast;
	uint64_t tick;	    /* time of the next gossip round; in the past while there is nothing to send */
	uint64_t push_pull; /* time of the next push-pull */
	uint32_t round;	    /* number of the next gossip round */
	uint32_t last;	    /* for gn_draw_another() */
};

/* The head with membership enabled. The event table follows it, so that all frequently used state except
 * the member table is contiguous. */
struct large_head {
	struct head head;
	uint64_t reconnect; /* time of the next reconnect attempt */
	struct gn_membership own;
};

static bool membership(const struct gn_cluster *c)
{
	return c->parameters[MEMBERSHIP];
}

static struct gn_swim_config make_config(const struct gn_cluster *c)
{
	const int64_t *p = c->parameters;
	const uint32_t confirmations = p[SUSPICION_MULT] > 2 ? (uint32_t)p[SUSPICION_MULT] - 2 : 0;
	struct gn_swim_config w = {
		.clock = *c,
		.timeout = (uint64_t)p[PROBE_TIMEOUT],
		.indirect_checks = (uint32_t)p[INDIRECT_CHECKS],
		.suspicion_mult = (uint32_t)p[SUSPICION_MULT],
		.suspicion_max_mult = (uint32_t)p[SUSPICION_MAX_MULT],
		.confirmations = confirmations < GN_CONFIRMATIONS_MAX ? confirmations : GN_CONFIRMATIONS_MAX,
		.limit = gn_transmit_limit(c, (uint32_t)p[RETRANSMIT_MULT]),
		.dead_time = (uint64_t)p[GOSSIP_TO_THE_DEAD_TIME],
		.lifeguard = true,
		.memberlist = true,
	};

	w.clock.period = (uint64_t)p[PROBE_INTERVAL];
	return w;
}

static void sizes(const struct gn_cluster *c, struct gn_sizes *ret)
{
	const struct gn_swim_config w = make_config(c);

	*ret = (struct gn_sizes){ .head = sizeof(struct head), .body = gn_broadcast_size(c) };
	if (!membership(c))
		return;
	ret->head = sizeof(struct large_head) + gn_broadcast_size(c) + gn_membership_head(&w);
	ret->body = gn_membership_body(c);
	ret->shared = sizeof(struct gn_swim_config);
}

static const char *prepare(const struct gn_cluster *c, void *shared)
{
	struct gn_swim_config *w = shared;

	if (!membership(c))
		return NULL;
	*w = make_config(c);
	return gn_membership_check(c, w);
}

/* ---- gossip ---- */

static uint32_t draw_node(const struct gn_cluster *c, struct head *h, const struct gn_input *in)
{
	return c->avoid_last ? gn_draw_another(c, in, &h->last) : gn_draw_partner(c, in);
}

/* Draw distinct peers; in a small cluster some may be missed. Return: the number drawn. */
static uint32_t draw_nodes(const struct gn_cluster *c, struct head *h, const struct gn_input *in,
			   uint32_t *ret)
{
	const uint64_t candidates =
		c->peers ? c->first_peer[in->self + 1] - c->first_peer[in->self] : c->members;
	uint32_t n = 0;

	for (uint64_t tries = 3 * candidates; tries && n < c->parameters[NODES]; tries--) {
		uint32_t node = draw_node(c, h, in), i = 0;

		while (i < n && ret[i] != node)
			i++;
		if (i == n)
			ret[n++] = node;
	}
	return n;
}

static void gossip(struct gn_broadcast n, struct head *h, const struct gn_input *in,
		   const struct gn_output *out)
{
	uint32_t nodes[NODES_MAX];
	const uint32_t n_nodes = draw_nodes(n.table.cluster, h, in, nodes);

	for (uint32_t i = 0; i < n_nodes; i++) {
		struct gn_wire_writer w;

		gn_wire_begin(&w, GN_MSG_GOSSIP, 0, h->round, in->now);
		gn_broadcast_fill(n, &w, sizeof(w.data));
		if (!w.n_records)
			return;
		if (out->call)
			out->call(out->host, h->round, nodes[i]);
		out->send(out->host, nodes[i], w.data, w.size);
	}
}

/* With membership: gossip to members that are believed alive or suspected, or that died recently. */
static void gossip_to_members(struct gn_member *m, const struct head *h)
{
	struct gn_member_iterator d = gn_draw_members(m);

	for (int64_t i = 0; i < m->cluster->parameters[NODES]; i++) {
		const uint32_t to = gn_draw_next(m, &d, GN_WANT_ALIVE | GN_WANT_SUSPECTED | GN_WANT_DYING);

		if (to == GN_NO_MEMBER || !gn_send_gossip(m, to))
			return;
		if (m->out->call)
			m->out->call(m->out->host, h->round, to);
	}
}

static struct gn_broadcast queue_of(const struct gn_cluster *c, struct head *h, void *body)
{
	struct gn_broadcast n =
		gn_broadcast(c, &h->broadcast, membership(c) ? (struct large_head *)(void *)h + 1 : body,
			     (uint32_t)c->parameters[RETRANSMIT_MULT]);

	n.sync_datagrams = GN_MESSAGE_DATAGRAMS_MAX; /* the library sends its whole state */
	return n;
}

/* Piggyback events on other traffic, as memberlist does on its own datagrams. */
void gn_memberlist_piggyback(const struct gn_cluster *c, void *head, void *body, const struct gn_input *in,
			     const struct gn_output *out)
{
	struct head *h = head;
	const struct gn_broadcast n = queue_of(c, h, body);
	struct gn_wire_writer w;

	gn_rumors_settle(n.table, in->now);
	gn_wire_begin(&w, GN_MSG_GOSSIP, 0, h->round, in->now);
	gn_broadcast_fill(n, &w, sizeof(w.data));
	if (w.n_records)
		out->send(out->host, in->from, w.data, w.size);
}

/* Advance to the next future tick. Ticks that passed while the queue was empty or the host was late are
 * skipped, like those of a Go ticker. */
static void advance(const struct gn_cluster *c, struct head *h, const struct gn_input *in)
{
	if (h->tick > in->now)
		return;
	/* The last tick up to now. The Poisson clock is memoryless, so the current time serves as well. */
	const uint64_t last =
		c->clock == GN_CLOCK_POISSON ? in->now : in->now - (in->now - h->tick) % c->period;

	h->round += (uint32_t)((last - h->tick) / c->period) + 1;
	h->tick = gn_next_round(c, in, last);
}

/* ---- push-pull ---- */

static void push_pull(struct gn_broadcast n, struct head *h, struct gn_member *m, const struct gn_input *in,
		      const struct gn_output *out)
{
	const struct gn_cluster *c = n.table.cluster;
	const uint32_t to = m ? gn_sync_next_peer(m) : draw_node(c, h, in);

	h->push_pull = in->now + gn_push_pull_interval(c, (uint64_t)c->parameters[PUSH_PULL_INTERVAL]);
	if (to == GN_NO_MEMBER)
		return;
	if (out->call)
		out->call(out->host, h->round, to);
	if (m)
		gn_sync_start(m, to);
	else
		gn_broadcast_start_sync(n, in, out, to);
}

/* As in serf, the probability of an attempt grows with the fraction of dead members. */
static void reconnect(struct gn_member *m)
{
	struct gn_member_iterator d = gn_draw_members(m);
	uint32_t to;

	if (gn_random_below(m->in->random, m->own->living) >= m->own->dead)
		return;
	to = gn_draw_next(m, &d, GN_WANT_DEAD);
	if (to != GN_NO_MEMBER)
		gn_sync_start(m, to);
}

/* ---- inputs ---- */

static bool has_broadcasts(const struct head *h, const struct gn_member *m)
{
	return h->broadcast.queue || (m && m->own->n_updates);
}

static void act(struct gn_broadcast n, struct head *h, struct gn_member *m, const struct gn_input *in,
		const struct gn_output *out)
{
	/* With an empty queue the tick is stale, so updates produced by this step wait for the next tick. */
	const bool gossips = has_broadcasts(h, m) && h->tick <= in->now;

	gn_rumors_settle(n.table, in->now);
	if (m)
		gn_member_act(m);
	if (gossips) {
		if (m)
			gossip_to_members(m, h);
		else
			gossip(n, h, in, out);
		advance(n.table.cluster, h, in);
	}
	if (h->push_pull <= in->now)
		push_pull(n, h, m, in, out);
}

static int receive(struct gn_broadcast n, struct gn_member *m, const struct gn_input *in,
		   const struct gn_output *out)
{
	struct gn_wire_datagram d;

	if (m)
		return gn_member_receive(m);
	if (in->from >= n.table.cluster->members || in->from == in->self ||
	    gn_wire_read(n.table.cluster, in->data, in->size, &d) || !gn_broadcast_is_valid(&d))
		return -1;
	gn_broadcast_receive(n, in, out, &d);
	return 0;
}

static void start(const struct gn_cluster *c, struct head *h, struct gn_member *m, const struct gn_input *in)
{
	h->tick = gn_first_round(c, in);
	h->push_pull = gn_first_push_pull(c, in, (uint64_t)c->parameters[PUSH_PULL_INTERVAL]);
	if (m)
		gn_member_start(m);
}

static int handle_input(struct gn_broadcast n, struct head *h, struct gn_member *m, const struct gn_input *in,
			const struct gn_output *out)
{
	if (in->type == GN_DATAGRAM)
		return receive(n, m, in, out);
	if (in->type == GN_PUBLISH)
		return gn_broadcast_publish(n, in, out);
	if (in->type == GN_START)
		start(n.table.cluster, h, m, in);
	else if (in->type == GN_TIMER)
		act(n, h, m, in, out);
	else if (m) /* GN_LEAVE */
		gn_member_leave(m);
	return 0;
}

/* Attempt a reconnect if one is due. Return: the time of the next attempt. */
static uint64_t run_reconnect(struct large_head *h, struct gn_member *m)
{
	const uint64_t interval = (uint64_t)m->cluster->parameters[RECONNECT_INTERVAL];

	if (h->reconnect <= m->in->now) {
		if (h->reconnect && m->in->type == GN_TIMER)
			reconnect(m);
		if (!h->reconnect || m->in->type == GN_TIMER)
			h->reconnect = m->in->now + interval;
	}
	return h->reconnect;
}

static int step(const struct gn_cluster *c, void *head, void *body, const struct gn_input *in,
		const struct gn_output *out, uint64_t *deadline)
{
	struct large_head *large = head;
	struct head *h = head;
	struct gn_member member, *m = NULL;
	const struct gn_broadcast n = queue_of(c, h, body);

	if (membership(c)) {
		member = (struct gn_member){ .cluster = c,
					     .config = c->shared,
					     .own = &large->own,
					     .broadcast = n,
					     .in = in,
					     .out = out };
		gn_member_lay_out(&member, (uint8_t *)(large + 1) + gn_broadcast_size(c), body);
		m = &member;
	}
	const bool had_broadcasts = has_broadcasts(h, m);
	const int r = handle_input(n, h, m, in, out);

	if (r)
		return r;
	if (!had_broadcasts && has_broadcasts(h, m))
		advance(c, h, in);
	const uint64_t next = has_broadcasts(h, m) && h->tick < h->push_pull ? h->tick : h->push_pull;

	if (!m) {
		*deadline = next;
		return 0;
	}
	const uint64_t later = run_reconnect(large, m);

	*deadline = gn_member_deadline(m, later < next ? later : next, *deadline);
	return 0;
}

const struct gn_protocol gn_memberlist = {
	.abi = GN_PROTOCOL_ABI,
	.name = "memberlist",
	.help = "models hashicorp/memberlist: periodic gossip to a few random "
		"members, limited retransmissions, rare push-pull",
	.parameters = parameters,
	.n_parameters = sizeof(parameters) / sizeof(parameters[0]),
	.endless = true,
	.sizes = sizes,
	.prepare = prepare,
	.step = step,
	.membership = membership,
	.presets = presets,
	.n_presets = sizeof(presets) / sizeof(presets[0]),
	.membership_parameter = MEMBERSHIP,
};
