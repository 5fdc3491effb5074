/* SPDX-License-Identifier: MIT */
/*
 * swim: failure detection and event dissemination according to SWIM (Das, Gupta, Motivala, DSN 2002), with
 * suspicion and, optionally, the three extensions of Lifeguard (Dadgar, Phillips, Currey, DSN 2018).
 *
 * Once per period, a member pings the next member of its list. Membership updates and events are
 * piggybacked on all datagrams. Details that the papers leave open follow hashicorp/memberlist: the
 * retransmission limit, the suspicion timeout and the periodic anti-entropy sync.
 */
#include "proto/membership/membership.h"

enum {
	PROBE_TIMEOUT,
	INDIRECT_CHECKS,
	SUSPICION_MULT,
	SUSPICION_MAX_MULT,
	LIFEGUARD,
	RETRANSMIT_MULT,
	PUSH_PULL_INTERVAL,
};

#define MS INT64_C(1000000)

static const struct gn_parameter parameters[] = {
	[PROBE_TIMEOUT] = { "probe_timeout",
			    "time to wait for the reply to a ping before asking other members "
			    "to ping indirectly; 0ms means half a period",
			    GN_PARAMETER_DURATION, 0, 24 * 3600 * 1000 * MS, NULL, 0 },
	[INDIRECT_CHECKS] = { "indirect_checks",
			      "number of members asked to ping an unresponsive member indirectly",
			      GN_PARAMETER_WHOLE, 0, 64, NULL, 3 },
	[SUSPICION_MULT] = { "suspicion_mult",
			     "a suspected member is declared dead after this value times "
			     "log10(members) periods; 0 means at once",
			     GN_PARAMETER_WHOLE, 0, 100, NULL, 5 },
	[SUSPICION_MAX_MULT] = { "suspicion_max_mult",
				 "with lifeguard, the factor by which the suspicion timeout is "
				 "longer while no other member confirms it",
				 GN_PARAMETER_WHOLE, 1, 100, NULL, 6 },
	[LIFEGUARD] = { "lifeguard",
			"enable Lifeguard: longer timeouts while a member's own "
			"health is poor or a suspicion is unconfirmed",
			GN_PARAMETER_SWITCH, 0, 1, NULL, 0 },
	[RETRANSMIT_MULT] = { "retransmit_mult",
			      "retransmission limit per update, in units of ceil(log10(members + 1))",
			      GN_PARAMETER_WHOLE, 1, 1000, NULL, 4 },
	[PUSH_PULL_INTERVAL] = { "push_pull_interval",
				 "interval between anti-entropy syncs; scaled up above 32 members",
				 GN_PARAMETER_DURATION, MS, 24 * 3600 * 1000 * MS, NULL, 30 * 1000 * MS },
};

static const struct gn_preset presets[] = { { .key = "period", .value = 1000 * MS } };

/* The event table follows the head, so that all frequently used state except the member table is
 * contiguous. */
struct head {
	struct gn_broadcast_head broadcast;
	uint64_t push_pull; /* time of the next anti-entropy sync */
	struct gn_membership own;
};

static struct gn_swim_config make_config(const struct gn_cluster *c)
{
	const int64_t *p = c->parameters;

	return (struct gn_swim_config){
		.clock = *c,
		.timeout = p[PROBE_TIMEOUT] ? (uint64_t)p[PROBE_TIMEOUT] : c->period / 2,
		.indirect_checks = (uint32_t)p[INDIRECT_CHECKS],
		.suspicion_mult = (uint32_t)p[SUSPICION_MULT],
		.suspicion_max_mult = p[LIFEGUARD] ? (uint32_t)p[SUSPICION_MAX_MULT] : 1,
		.confirmations = p[LIFEGUARD] ? 3 : 0,
		.limit = gn_transmit_limit(c, (uint32_t)p[RETRANSMIT_MULT]),
		.lifeguard = p[LIFEGUARD],
	};
}

static void sizes(const struct gn_cluster *c, struct gn_sizes *ret)
{
	const struct gn_swim_config w = make_config(c);

	*ret = (struct gn_sizes){
		.head = sizeof(struct head) + gn_broadcast_size(c) + gn_membership_head(&w),
		.body = gn_membership_body(c),
		.shared = sizeof(struct gn_swim_config),
	};
}

static const char *prepare(const struct gn_cluster *c, void *shared)
{
	struct gn_swim_config *w = shared;

	*w = make_config(c);
	return gn_membership_check(c, w);
}

static void push_pull(struct gn_member *m, struct head *h)
{
	const uint32_t to = gn_sync_next_peer(m);

	h->push_pull = m->in->now + gn_push_pull_interval(
					    m->cluster, (uint64_t)m->cluster->parameters[PUSH_PULL_INTERVAL]);
	if (to == GN_NO_MEMBER)
		return;
	if (m->out->call)
		m->out->call(m->out->host, m->own->round, to);
	gn_sync_start(m, to);
	gn_broadcast_start_sync(m->broadcast, m->in, m->out, to);
}

static void act(struct gn_member *m, struct head *h)
{
	gn_rumors_settle(m->broadcast.table, m->in->now);
	gn_member_act(m);
	if (h->push_pull <= m->in->now)
		push_pull(m, h);
}

static struct gn_member member(const struct gn_cluster *c, struct head *h, void *body,
			       const struct gn_input *in, const struct gn_output *out)
{
	struct gn_member m = {
		.cluster = c,
		.config = c->shared,
		.own = &h->own,
		.broadcast = gn_broadcast(c, &h->broadcast, h + 1, (uint32_t)c->parameters[RETRANSMIT_MULT]),
		.in = in,
		.out = out,
	};

	gn_member_lay_out(&m, (uint8_t *)(h + 1) + gn_broadcast_size(c), body);
	return m;
}

static int step(const struct gn_cluster *c, void *head, void *body, const struct gn_input *in,
		const struct gn_output *out, uint64_t *deadline)
{
	struct head *h = head;
	struct gn_member m = member(c, h, body, in, out);
	int r = 0;

	if (in->type == GN_START) {
		gn_member_start(&m);
		h->push_pull = gn_first_push_pull(c, in, (uint64_t)c->parameters[PUSH_PULL_INTERVAL]);
	} else if (in->type == GN_TIMER) {
		act(&m, h);
	} else if (in->type == GN_DATAGRAM) {
		r = gn_member_receive(&m);
	} else if (in->type == GN_PUBLISH) {
		r = gn_broadcast_publish(m.broadcast, in, out);
	} else if (in->type == GN_LEAVE) {
		gn_member_leave(&m);
	}
	if (!r)
		*deadline = gn_member_deadline(&m, h->push_pull, *deadline);
	return r;
}

void gn_swim_piggyback(const struct gn_cluster *c, void *head, void *body, const struct gn_input *in,
		       const struct gn_output *out)
{
	struct gn_member m = member(c, head, body, in, out);

	gn_rumors_settle(m.broadcast.table, in->now);
	gn_send_gossip(&m, in->from);
}

static bool membership(const struct gn_cluster *c)
{
	(void)c;
	return true;
}

const struct gn_protocol gn_swim = {
	.abi = GN_PROTOCOL_ABI,
	.name = "swim",
	.help = "SWIM failure detection: pings, suspicion, and updates piggybacked on the pings",
	.parameters = parameters,
	.n_parameters = sizeof(parameters) / sizeof(parameters[0]),
	.endless = true,
	.sizes = sizes,
	.prepare = prepare,
	.step = step,
	.membership = membership,
	.presets = presets,
	.n_presets = sizeof(presets) / sizeof(presets[0]),
};
