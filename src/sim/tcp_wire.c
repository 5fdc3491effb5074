/* SPDX-License-Identifier: MIT */
/* Moves the packets of simulated TCP connections through the network, with or without links. */
#include <string.h>

#include "sim/tcp.h"
#include "sim/wheel.h"

/* A packet or train that is being moved. Each part of it that reaches a node becomes a new packet. */
struct passage {
	struct gn_sim_streams *all;
	const struct gn_tcp_packet *packet;
	struct gn_sim_train part;
};

static size_t size_of(const struct gn_tcp_packet *p)
{
	return p->type == GN_TCP_ACK ? sizeof(*p) : offsetof(struct gn_tcp_packet, ack);
}

static bool is_for_receiver(const struct gn_tcp_packet *p)
{
	return p->type <= GN_TCP_ACK_TIMER;
}

static uint32_t source_of(const struct gn_sim_streams *all, const struct gn_tcp_packet *p)
{
	return gn_node_of(all->s->t, is_for_receiver(p) ? p->connection->from : p->connection->to);
}

/* A train enters a queue with its first packet, and reaches its destination with its last. */
static void land(void *host, const struct gn_sim_flight *f, gn_time when)
{
	const struct passage *m = host;
	struct gn_connection *c = m->packet->connection;
	struct gn_tcp_packet *p = gn_pool_alloc(&m->all->pool, size_of(m->packet));

	memcpy(p, m->packet, offsetof(struct gn_tcp_packet, flight));
	if (p->type == GN_TCP_ACK)
		p->ack = m->packet->ack;
	p->flight = *f;
	p->train = m->part;
	if (f->at == f->to)
		when += p->train.spread;
	/* A queue forgets the end of a spread train, so a short packet could otherwise overtake it. */
	if (f->at == f->to && p->type == GN_TCP_DATA && m->all->network && !p->train.may_overtake)
		when = c->last_arrival = GN_MAX(when, c->last_arrival);
	c->references++;
	gn_sim_events_schedule_packet(m->all->s, when, p);
}

gn_time gn_sim_streams_retime(struct gn_simulation *s, struct gn_tcp_packet *p, gn_time t)
{
	const struct gn_sim_flight *f = &p->flight;

	if (p->type == GN_TCP_ACK_TIMER)
		return t;
	const struct gn_pair_effect pair = gn_sim_faults_pair(s, source_of(s->streams, p), f->to);
	const gn_time begins = f->at == f->to ? t - p->train.spread : t;
	const gn_time first = gn_sim_network_retime(s->streams->network, f, pair, begins, s->in.now);
	const gn_time last =
		gn_sim_network_retime(s->streams->network, f, pair, begins + p->train.spread, s->in.now);

	p->train.spread = last - GN_MIN(first, last);
	if (f->at != f->to)
		return first;
	if (p->type == GN_TCP_DATA && p->connection->last_arrival == t)
		p->connection->last_arrival = last;
	return last;
}

/* Without links, each packet has its own fate. Neighbors that arrive at the same time remain a train. */
static void cross_ideal(struct passage *m, const struct gn_sim_flight *f)
{
	struct gn_simulation *s = m->all->s;
	const struct gn_sim_train *whole = &m->packet->train;
	const struct gn_pair_shape *pair = &s->pairs[s->t->matrix ? gn_pair_index(s->t, f->at, f->to) : 0];
	const bool is_steady = !pair->jitter && !pair->duplicate_ppm;
	struct gn_sim_flight arrived = *f;

	arrived.at = f->to;
	for (uint32_t i = 0, n; i < whole->count; i += n) {
		unsigned copies = gn_pair_copies(pair, &s->rand), next = copies;

		for (n = 1; is_steady && copies && i + n < whole->count; n++) {
			if (!(next = gn_pair_copies(pair, &s->rand)))
				break;
		}
		m->part = gn_sim_train_part(whole, i, n);
		s->result->lost += !next;
		n += copies && !next;
		while (copies--)
			land(m, &arrived, s->in.now + gn_pair_delay(pair, &s->rand));
	}
}

static void move(struct gn_sim_streams *all, const struct gn_tcp_packet *p, const struct gn_sim_flight *f)
{
	struct gn_simulation *s = all->s;
	struct passage m = { .all = all, .packet = p, .part = p->train };

	if (!all->network) {
		cross_ideal(&m, f);
		return;
	}
	if (s->faults)
		gn_sim_network_pair(all->network, gn_sim_faults_pair(s, source_of(all, p), f->to));
	const int r = gn_sim_network_move_train(all->network, f, &m.part, s->in.now, land, &m,
						s->failed ? NULL : s->err);

	if (!s->failed)
		s->failed = r;
}

static bool is_partitioned(struct gn_sim_streams *all, const struct gn_tcp_packet *p, uint32_t to)
{
	if (!all->s->faults || !gn_sim_faults_partitioned(all->s, source_of(all, p), to))
		return false;
	all->s->result->partition_drops += p->train.count - 1u;
	return true;
}

void gn_tcp_emit(struct gn_sim_streams *all, const struct gn_tcp_packet *p)
{
	const uint32_t to = is_for_receiver(p) ? p->connection->to : p->connection->from;
	struct gn_sim_flight f = gn_sim_flight(source_of(all, p), gn_node_of(all->s->t, to), 0);

	f.target = is_for_receiver(p) != p->connection->is_return ? GN_SIM_TCP_PORT : GN_SIM_NO_PORT;
	if (!is_partitioned(all, p, f.to))
		move(all, p, &f);
}

void gn_tcp_set_ack_timer(struct gn_sim_streams *all, struct gn_connection *c, gn_time t)
{
	const struct gn_tcp_packet timer = gn_tcp_control(c, GN_TCP_ACK_TIMER, GN_NEVER);
	const uint32_t node = gn_node_of(all->s->t, c->to);
	struct passage m = { .all = all, .packet = &timer };

	land(&m, &(struct gn_sim_flight){ .at = node, .to = node }, t);
}

static bool survives_cut(struct gn_sim_streams *all, const struct gn_tcp_packet *p)
{
	if (all->network && !gn_sim_network_train_arrives(all->network, &p->flight, &p->train))
		return false;
	return !is_partitioned(all, p, p->flight.to);
}

void gn_sim_streams_packet(struct gn_simulation *s, struct gn_tcp_packet *p)
{
	struct gn_sim_streams *all = s->streams;

	if (!s->faults || p->type == GN_TCP_ACK_TIMER || survives_cut(all, p)) {
		if (p->flight.at != p->flight.to)
			move(all, p, &p->flight);
		else if (is_for_receiver(p))
			gn_tcp_receiver_input(all, p);
		else
			gn_tcp_sender_input(all, p);
	}
	gn_connection_release(all, p->connection);
	gn_pool_release(&all->pool, p, size_of(p));
}

static void prefetch(const void *object, size_t size)
{
	for (size_t at = 0; at < size; at += GN_CACHE_LINE)
		__builtin_prefetch((const char *)object + at);
	__builtin_prefetch((const char *)object + size - 1);
}

/* Each pass follows one more pointer, so that the cache misses of different packets overlap. */
void gn_sim_streams_prefetch(const struct gn_simulation *s, const struct gn_tcp_packet *const *packets,
			     size_t n)
{
	struct gn_sim_turn turns[GN_WHEEL_APPROACH];

	for (size_t i = 0; i < n; i++)
		prefetch(packets[i], offsetof(struct gn_tcp_packet, ack));
	for (size_t i = 0; i < n; i++) {
		const struct gn_tcp_packet *p = packets[i];
		const struct gn_connection *c = p->connection;

		turns[i] =
			(struct gn_sim_turn){ .host = p->flight.to, .sends = p->flight.at == p->flight.to };
		prefetch(p, size_of(p));
		prefetch(c, offsetof(struct gn_connection, receiver));
		if (turns[i].sends && is_for_receiver(p))
			prefetch(&c->receiver, sizeof(c->receiver));
		else if (turns[i].sends)
			prefetch(&c->sender, sizeof(c->sender));
	}
	if (s->streams->network)
		gn_sim_network_prefetch(s->streams->network, turns, n);
	for (size_t i = 0; i < n; i++) {
		const struct gn_connection *c = packets[i]->connection;

		if (turns[i].sends)
			__builtin_prefetch(is_for_receiver(packets[i]) ? (const void *)c->first
								       : c->sender.scoreboard.first);
	}
}
