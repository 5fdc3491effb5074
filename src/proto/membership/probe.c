/* SPDX-License-Identifier: MIT */
/*
 * Failure detection probes. A member pings the next member of a list that is reshuffled after each pass.
 * Without an ack, it asks other members to ping the target indirectly. If those pings fail too, it
 * suspects the target. memberlist also pings over TCP while it waits for the indirect pings. Unless the host
 * has real connections, this file models the handshake and the retransmissions of that ping.
 *
 * An indirect ping and its ack carry the requester + 1 as their argument, so the relaying member can
 * forward the ack without keeping state.
 */
#include "proto/membership/membership.h"

/* Linux TCP timeouts: the first SYN retransmission, and the minimum that is added to the round-trip time
 * for a data retransmission. */
#define SYN_RTO UINT64_C(1000000000)
#define MIN_RTO UINT64_C(200000000)

static void send(struct gn_member *m, uint32_t to, enum gn_member_kind kind, uint32_t number,
		 uint64_t argument, uint32_t about)
{
	gn_swim_send(m, &(struct gn_swim_msg){ .to = to,
					       .kind = (uint8_t)kind,
					       .number = number,
					       .argument = argument,
					       .about = about });
}

static void send_over_tcp(struct gn_member *m, uint32_t to, enum gn_member_kind kind, uint32_t number)
{
	const bool has_note = kind < GN_MEMBER_CONNECT && m->config->tcp_mode != GN_TCP_AS_UDP;

	gn_swim_send(m, &(struct gn_swim_msg){ .to = to,
					       .kind = (uint8_t)kind,
					       .note = has_note ? GN_NOTE_TCP : 0,
					       .number = number,
					       .about = GN_NO_MEMBER });
}

/* With Lifeguard, a ping tells a suspected member about the suspicion, so that it can refute it early. */
static uint32_t accused(const struct gn_member *m, uint32_t subject)
{
	return m->config->lifeguard && gn_state_of(m, subject) == GN_SUSPECTED ? subject : GN_NO_MEMBER;
}

/* Each pass pings every member once. The only living member may be behind the position in this pass and
 * last in the next, so search up to two passes. */
static uint32_t next_target(struct gn_member *m)
{
	const uint32_t others = m->cluster->members - 1;

	for (uint32_t tries = 0; tries < 2 * others; tries++) {
		if (m->own->pass_index == others) {
			m->own->pass = gn_random_next(m->in->random);
			m->own->pass_index = 0;
			gn_reap_members(m);
		}
		const struct gn_permutation order = gn_permutation(others, m->own->pass);
		const uint32_t other = gn_permute(&order, m->own->pass_index++);
		const uint32_t target = other + (other >= m->in->self);
		const int state = gn_state_of(m, target);

		if (state == GN_ALIVE || state == GN_SUSPECTED)
			return target;
	}
	return GN_NO_MEMBER;
}

/* Advance to the next future tick, skipping missed ticks like a Go ticker. With Lifeguard, the period
 * grows as local health worsens. */
static void advance(struct gn_member *m)
{
	const struct gn_cluster *clock = &m->config->clock;
	const uint64_t now = m->in->now, late = now - m->own->tick;
	const uint64_t last = clock->clock == GN_CLOCK_POISSON ? now : now - late % clock->period;

	m->own->tick = gn_next_round(clock, m->in, last);
	if (!m->config->memberlist)
		m->own->tick += m->own->health * clock->period;
}

static void start_probe(struct gn_member *m)
{
	struct gn_member_probe *p = &m->own->ping;
	const uint64_t health_factor = m->own->health + UINT64_C(1), now = m->in->now;

	m->own->round++;
	if (m->own->joining)
		gn_join(m);
	const uint32_t target = next_target(m);

	if (target == GN_NO_MEMBER)
		return;
	*p = (struct gn_member_probe){
		.phase = GN_PING_DIRECT,
		.target = target,
		.incarnation = gn_incarnation_of(m, target),
		.number = p->number + 1,
		.due = now + m->config->timeout * (m->config->memberlist ? 1 : health_factor),
		.end = now + m->config->clock.period * health_factor,
		.stream_due = GN_NO_DEADLINE,
	};
	if (m->out->call)
		m->out->call(m->out->host,
			     m->cluster->clock == GN_CLOCK_ROUNDS ? m->in->round : m->own->round, target);
	send(m, target, GN_MEMBER_PING, p->number, 0, accused(m, target));
}

/* Send the next segment of the TCP ping, and retransmit it after @timeout. */
static void send_segment(struct gn_member *m, uint64_t timeout)
{
	struct gn_member_probe *p = &m->own->ping;

	p->stream_wait = timeout;
	p->stream_due = m->config->tcp_mode == GN_TCP_REAL ? GN_NO_DEADLINE : m->in->now + timeout;
	send_over_tcp(m, p->target, p->stream == GN_STREAM_OPENING ? GN_MEMBER_CONNECT : GN_MEMBER_PING,
		      p->number);
}

static void ping_indirectly(struct gn_member *m)
{
	struct gn_member_probe *p = &m->own->ping;
	struct gn_member_iterator d = gn_draw_members(m);
	uint32_t helper = 0;

	p->phase = GN_PING_INDIRECT;
	while (p->expected < m->config->indirect_checks && helper != GN_NO_MEMBER) {
		helper = gn_draw_next(m, &d, GN_WANT_ALIVE);
		if (helper == p->target || helper == GN_NO_MEMBER)
			continue;
		p->expected++;
		send(m, helper, GN_MEMBER_PING_REQ, p->number, p->target, GN_NO_MEMBER);
	}
	if (!m->config->memberlist)
		return;
	p->stream = m->config->tcp_mode == GN_TCP_REAL ? GN_STREAM_OPEN : GN_STREAM_OPENING;
	p->stream_since = m->in->now;
	send_segment(m, SYN_RTO);
}

static void complete_probe(struct gn_member *m)
{
	m->own->ping.phase = GN_PING_NONE;
	gn_change_health(m, -1);
}

/* A nack proves that the relay and the path to it work, so only missing nacks worsen local health. A
 * target that has raised its incarnation in the meantime is not suspected. */
static void fail_probe(struct gn_member *m)
{
	struct gn_member_probe *p = &m->own->ping;
	const int missing = (int)(p->expected - p->nacks);
	const struct gn_member_update u = { .subject = p->target,
					    .incarnation = p->incarnation,
					    .from = m->in->self,
					    .state = GN_SUSPECTED };

	p->phase = GN_PING_NONE;
	gn_change_health(m, m->config->memberlist && p->expected ? missing : missing + 1);
	gn_apply_update(m, &u, GN_BY_PROBE);
}

/* ---- nacks for indirect pings ---- */

static void schedule_nack(struct gn_member *m, uint32_t to, uint32_t number)
{
	struct gn_membership *own = m->own;
	const uint64_t timeout = m->config->timeout;

	if (!m->config->lifeguard || own->n_pending_nacks == GN_PENDING_NACKS_MAX)
		return;
	own->pending_nacks[own->n_pending_nacks++] = (struct gn_pending_nack){
		.to = to,
		.number = number,
		.due = m->in->now + (m->config->memberlist ? timeout : timeout - timeout / 5),
	};
}

static void send_due_nacks(struct gn_member *m)
{
	struct gn_membership *own = m->own;

	for (uint32_t i = 0; i < own->n_pending_nacks;) {
		const struct gn_pending_nack p = own->pending_nacks[i];

		if (p.due > m->in->now) {
			i++;
			continue;
		}
		own->pending_nacks[i] = own->pending_nacks[--own->n_pending_nacks];
		send(m, p.to, GN_MEMBER_NACK, p.number, 0, GN_NO_MEMBER);
	}
}

static void cancel_nack(struct gn_member *m, uint32_t to, uint32_t number)
{
	struct gn_membership *own = m->own;

	for (uint32_t i = 0; i < own->n_pending_nacks; i++) {
		if (own->pending_nacks[i].to == to && own->pending_nacks[i].number == number) {
			own->pending_nacks[i] = own->pending_nacks[--own->n_pending_nacks];
			return;
		}
	}
}

/* ---- inputs ---- */

void gn_ping_act(struct gn_member *m)
{
	struct gn_member_probe *p = &m->own->ping;
	const uint64_t now = m->in->now;

	send_due_nacks(m);
	if (p->phase == GN_PING_DIRECT && p->due <= now)
		ping_indirectly(m);
	if (p->phase && p->stream_due <= now)
		send_segment(m, 2 * p->stream_wait);
	if (p->phase && p->end <= now) {
		if (p->stream == GN_STREAM_ANSWERED)
			complete_probe(m);
		else
			fail_probe(m);
	}
	if (!p->phase && m->own->tick <= now) {
		start_probe(m);
		advance(m);
	}
}

/* Handle an ack, either for this member's probe or for an indirect ping that it relayed. */
static void receive_ack(struct gn_member *m, uint32_t number, uint64_t argument)
{
	struct gn_member_probe *p = &m->own->ping;
	const uint64_t requester = argument - 1;

	if (argument && requester < m->cluster->members && requester != m->in->self) {
		cancel_nack(m, (uint32_t)requester, number);
		send(m, (uint32_t)requester, GN_MEMBER_ACK, number, 0, GN_NO_MEMBER);
	} else if (!argument && p->phase && p->number == number) {
		complete_probe(m);
	}
}

static void connected(struct gn_member *m)
{
	struct gn_member_probe *p = &m->own->ping;
	const uint64_t rtt = m->in->now - p->stream_since;

	p->stream = GN_STREAM_OPEN;
	send_segment(m, rtt + (2 * rtt > MIN_RTO ? 2 * rtt : MIN_RTO));
}

/* After a TCP ack, the probe still waits for a UDP ack until its end, but can no longer fail. */
static void receive_over_tcp(struct gn_member *m, const struct gn_wire_datagram *d, bool is_mine)
{
	struct gn_member_probe *p = &m->own->ping;

	if (d->kind == GN_MEMBER_CONNECT) {
		send_over_tcp(m, m->in->from, GN_MEMBER_CONNECTED, d->number);
	} else if (d->kind == GN_MEMBER_CONNECTED && is_mine && p->stream == GN_STREAM_OPENING) {
		connected(m);
	} else if (d->kind == GN_MEMBER_PING) {
		send_over_tcp(m, m->in->from, GN_MEMBER_ACK, d->number);
	} else if (d->kind == GN_MEMBER_ACK && is_mine && p->stream == GN_STREAM_OPEN) {
		p->stream = GN_STREAM_ANSWERED;
		p->stream_due = GN_NO_DEADLINE;
	}
}

void gn_ping_receive(struct gn_member *m, const struct gn_wire_datagram *d, uint64_t argument)
{
	struct gn_member_probe *p = &m->own->ping;
	const uint32_t from = m->in->from, number = d->number;
	const bool is_mine = p->phase == GN_PING_INDIRECT && p->number == number;

	if (d->note == GN_NOTE_TCP || d->kind >= GN_MEMBER_CONNECT) {
		receive_over_tcp(m, d, is_mine);
		return;
	}
	switch ((enum gn_member_kind)d->kind) {
	case GN_MEMBER_PING:
		/* Tell a sender that is believed dead about it, so that it can refute. */
		send(m, from, GN_MEMBER_ACK, number, argument,
		     !m->config->memberlist && gn_state_of(m, from) >= GN_DEAD ? from : GN_NO_MEMBER);
		break;
	case GN_MEMBER_ACK:
		receive_ack(m, number, argument);
		break;
	case GN_MEMBER_PING_REQ:
		if (argument >= m->cluster->members || argument == m->in->self || argument == from)
			break;
		schedule_nack(m, from, number);
		send(m, (uint32_t)argument, GN_MEMBER_PING, number, from + UINT64_C(1), GN_NO_MEMBER);
		break;
	case GN_MEMBER_NACK:
		p->nacks += is_mine && p->nacks < p->expected;
		break;
	default:
		break;
	}
}
