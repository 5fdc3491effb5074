/* SPDX-License-Identifier: MIT */
/* Connects the members to their simulated TCP connections: opens one for each stream, carries the protocol's
 * messages into and out of it, and closes, resumes or resets it when a fault hits a member. */
#include <linux/if_ether.h>
#include <string.h>

#include "sim/tcp.h"
#include "topo/dialing.h"

struct stream_entry {
	uint32_t to;
	struct gn_connection *connection;
};

struct gn_stream_member {
	struct stream_entry *streams; /* the connections that the member's process has opened, sorted */
	size_t n, cap;
	LIST_HEAD(gn_connections, gn_connection) incoming; /* every connection to the member */
};

static struct gn_message_counts *counts_of(const struct gn_sim_streams *all, uint32_t member)
{
	return &all->counts[(size_t)member * all->n_kinds];
}

/* ---- connections ---- */

static void free_connection(struct gn_sim_streams *all, struct gn_connection *c)
{
	for (struct gn_queued_message *m; (m = c->first); free(m))
		c->first = m->next;
	gn_stream_queue_clear(&c->queue);
	gn_spans_free(&c->sender.scoreboard.first, &all->pool);
	gn_spans_free(&c->receiver.early, &all->pool);
	if (c->opposite)
		c->opposite->opposite = NULL;
	LIST_REMOVE(c, peers);
	gn_pool_release(&all->pool, c, sizeof(*c));
}

void gn_connection_release(struct gn_sim_streams *all, struct gn_connection *c)
{
	if (!--c->references)
		free_connection(all, c);
}

/* Return the position that the stream to @to has, or would have, in the table of @m. */
static size_t position_of(const struct gn_stream_member *m, uint32_t to)
{
	return GN_BISECT(i, 0, m->n, m->streams[i].to < to);
}

/* Return the stream from the member @from to @to, or NULL. */
static struct gn_connection *find_stream(const struct gn_simulation *s, uint32_t from, uint32_t to)
{
	const struct gn_stream_member *m = &s->streams->members[from];
	const size_t i = position_of(m, to);

	return i < m->n && m->streams[i].to == to ? m->streams[i].connection : NULL;
}

static struct gn_connection *open_stream(struct gn_simulation *s, uint32_t from, uint32_t to)
{
	struct gn_sim_streams *all = s->streams;
	struct gn_stream_member *m = &all->members[from];
	const size_t i = position_of(m, to);
	const uint32_t mtu = all->network ? gn_sim_network_tcp_mtu(all->network, gn_node_of(s->t, from),
								   gn_node_of(s->t, to))
					  : ETH_DATA_LEN;
	struct gn_connection *c = gn_pool_alloc(&all->pool, sizeof(*c));

	gn_append_room(&m->streams, m->n, &m->cap, sizeof(*m->streams));
	*c = (struct gn_connection){ .from = from,
				     .to = to,
				     .mss = mtu - GN_SIM_IP_BYTES - GN_TCP_HEADER_BYTES,
				     .references = 1,
				     .is_return = gn_is_return_stream(s->t, from, to),
				     .offers_return = gn_is_return_stream(s->t, to, from) };
	memmove(m->streams + i + 1, m->streams + i, (m->n++ - i) * sizeof(*m->streams));
	m->streams[i] = (struct stream_entry){ to, c };
	LIST_INSERT_HEAD(&all->members[to].incoming, c, peers);
	gn_tcp_connect(all, c);
	return c;
}

/* Take the sender's end away from its process. */
static void close_stream(struct gn_sim_streams *all, struct gn_connection *c)
{
	struct gn_stream_member *m = &all->members[c->from];
	const size_t i = position_of(m, c->to);

	memmove(m->streams + i, m->streams + i + 1, (--m->n - i) * sizeof(*m->streams));
	c->is_orphan = true;
	gn_stream_queue_clear(&c->queue);
	gn_connection_release(all, c);
}

/* ---- the protocol's output ---- */

static void on_stream(void *host, const struct gn_stream_message *m)
{
	struct gn_simulation *s = host;
	struct gn_sim_streams *all = s->streams;
	const bool known = m->event < s->cluster.max_events && gn_sim_knows(s, m->event, s->in.self);

	gn_sim_violation(s, gn_output_check_message(s->protocol, &s->cluster, &s->in, m, known,
						    (uint32_t)gn_sim_step_sent(s)));
	if (s->violation)
		return;
	struct gn_connection *c = find_stream(s, s->in.self, m->to);

	if (!c)
		c = open_stream(s, s->in.self, m->to);
	gn_stream_queue_put(&c->queue, m, gn_large_payload_of(s->t, m->event), s->in.now);
	s->sent_before--; /* the message counts toward the step's limit, but is not sent yet */
	if (c->is_touched)
		return;
	c->is_touched = true;
	c->touched = NULL;
	*all->touched_end = c;
	all->touched_end = &c->touched;
}

static struct gn_stream_backlog on_backlog(void *host, uint32_t to)
{
	struct gn_simulation *s = host;
	const struct gn_connection *c = find_stream(s, s->in.self, to);

	gn_sim_violation(s, gn_output_check_stream(&s->cluster, &s->in, to));
	return c ? c->queue.backlog : (struct gn_stream_backlog){ .messages = 0 };
}

static uint32_t on_cancel(void *host, uint32_t to, uint32_t event)
{
	struct gn_simulation *s = host;
	struct gn_connection *c = find_stream(s, s->in.self, to);

	gn_sim_violation(s, gn_output_check_stream(&s->cluster, &s->in, to));
	return c ? gn_stream_queue_cancel(&c->queue, event, counts_of(s->streams, c->from)) : 0;
}

void gn_sim_streams_flush(struct gn_simulation *s)
{
	struct gn_sim_streams *all = s->streams;

	for (struct gn_connection *c; (c = all->touched);) {
		all->touched = c->touched;
		c->is_touched = false;
		gn_tcp_transmit(all, c);
	}
	all->touched_end = &all->touched;
}

uint32_t gn_connection_take(struct gn_sim_streams *all, struct gn_connection *c)
{
	struct gn_simulation *s = all->s;

	if (!c->queue.first || !gn_streams_runs(all, c->from))
		return 0;
	struct gn_queued_message *m = gn_stream_queue_take(&c->queue, s->in.now);
	struct gn_message_counts *counts = &counts_of(all, c->from)[m->kind];
	const uint32_t bytes = gn_queued_bytes(m);

	*(c->first ? &c->last->next : &c->first) = m;
	c->last = m;
	counts->sent++;
	counts->sent_bytes += bytes;
	s->sent++;
	s->bytes += bytes;
	if (s->counters) {
		s->counters[c->from].datagrams_sent++;
		s->counters[c->from].bytes_sent += bytes;
	}
	return bytes;
}

/* ---- the protocol's input ---- */

static void feed(struct gn_simulation *s, struct gn_input in)
{
	in.now = s->in.now;
	in.round = s->in.round;
	s->in = in;
	s->engine->feed(s);
	s->in.length = 0;
}

/* Detect members that answer each other forever on a network without delay. */
static void check_progress(struct gn_sim_streams *all)
{
	struct gn_simulation *s = all->s;
	const uint64_t most = (uint64_t)GN_SIM_ANSWERS_MAX * s->cluster.members * (s->t->n_events + 16);

	all->at_instant = all->instant == s->in.now ? all->at_instant + 1 : 0;
	all->instant = s->in.now;
	if (all->at_instant > most)
		gn_sim_violation(s, "sent an endless chain of replies without any time passing");
}

void gn_connection_deliver(struct gn_sim_streams *all, const struct gn_connection *c,
			   const struct gn_queued_message *m)
{
	struct gn_simulation *s = all->s;
	struct gn_message_counts *counts = &counts_of(all, c->to)[m->kind];
	const uint32_t bytes = gn_queued_bytes(m);

	counts->received++;
	counts->received_bytes += bytes;
	gn_sim_count_received(s, c->to, bytes);
	if (s->faults && gn_sim_faults_admit(s, c->to, NULL) == GN_SIM_IGNORED) {
		if (s->counters)
			s->counters[c->to].ignored++;
		return;
	}
	if (m->event != GN_NO_EVENT && gn_sim_knows(s, m->event, c->to)) {
		counts->duplicates++;
		counts->duplicate_bytes += bytes;
	}
	s->stream_input = m;
	feed(s, (struct gn_input){ .type = GN_DATAGRAM,
				   .self = c->to,
				   .from = c->from,
				   .event = m->event,
				   .data = m->data,
				   .size = m->size,
				   .length = m->length });
	s->stream_input = NULL;
	check_progress(all);
}

void gn_connection_report_failure(struct gn_sim_streams *all, struct gn_connection *c)
{
	const struct gn_input in = {
		.type = GN_DISCONNECTED, .self = c->from, .from = c->to, .event = GN_NO_EVENT
	};

	if (c->is_orphan || !gn_streams_runs(all, c->from))
		return;
	close_stream(all, c);
	feed(all->s, in);
}

void gn_connection_accept(struct gn_sim_streams *all, struct gn_connection *c)
{
	struct gn_connection *back = find_stream(all->s, c->to, c->from);

	c->offers_return = false;
	if (c->is_orphan || c->sender.state == GN_TCP_FAILED) /* the dialer's socket is gone */
		return;
	if (back && back->sender.state != GN_TCP_CONNECTING) { /* @c replaces an earlier connection */
		if (back->opposite)
			back->opposite->opposite = NULL;
		back->opposite = NULL;
		gn_tcp_fail(all, back);
		gn_connection_report_failure(all, back);
	}
	back = find_stream(all->s, c->to, c->from) ?: open_stream(all->s, c->to, c->from);
	back->opposite = c;
	c->opposite = back;
	gn_tcp_open_receiver(all, back);
	gn_tcp_establish(all, back, c->sender.min_rtt);
}

void gn_sim_streams_timer(struct gn_simulation *s, struct gn_connection *c)
{
	gn_tcp_wake(s->streams, c);
	gn_connection_release(s->streams, c);
}

const struct gn_message_counts *gn_sim_streams_counts(const struct gn_simulation *s, uint32_t member)
{
	return counts_of(s->streams, member);
}

/* ---- faults ---- */

/* Call @visit, which may free the connection, for each connection to @member. */
static void for_incoming(struct gn_sim_streams *all, uint32_t member,
			 void (*visit)(struct gn_sim_streams *all, struct gn_connection *c))
{
	for (struct gn_connection *c = LIST_FIRST(&all->members[member].incoming), *next; c; c = next) {
		next = LIST_NEXT(c, peers);
		visit(all, c);
	}
}

void gn_sim_streams_stop(struct gn_simulation *s, uint32_t member, bool gracefully)
{
	const struct gn_stream_member *m = &s->streams->members[member];

	while (m->n) {
		struct gn_connection *c = m->streams[m->n - 1].connection;

		if (c->sender.state == GN_TCP_CONNECTING || !gracefully)
			gn_tcp_fail(s->streams, c);
		close_stream(s->streams, c);
	}
	for_incoming(s->streams, member, gn_tcp_close_receiver);
}

void gn_sim_streams_resume(struct gn_simulation *s, uint32_t member)
{
	const struct gn_stream_member *m = &s->streams->members[member];

	for (size_t i = 0; i < m->n; i++) {
		struct gn_connection *c = m->streams[i].connection;

		if (c->sender.state == GN_TCP_FAILED)
			gn_tcp_fail(s->streams, c);
		else
			gn_tcp_transmit(s->streams, c);
	}
	for_incoming(s->streams, member, gn_tcp_resume_reading);
}

static bool is_peer(const struct gn_simulation *s, const struct gn_action *a, uint32_t member)
{
	for (uint32_t i = 0; i < a->n_peers; i++) {
		if (a->peers[i] == gn_node_of(s->t, member))
			return true;
	}
	return !a->n_peers;
}

void gn_sim_streams_reset(struct gn_simulation *s, uint32_t member, const struct gn_action *a)
{
	const struct gn_stream_member *m = &s->streams->members[member];

	if (a->value && a->value != s->t->gossip.port)
		return;
	for (size_t i = 0; i < m->n; i++) {
		struct gn_connection *c = m->streams[i].connection;

		if (c->sender.state != GN_TCP_CONNECTING && is_peer(s, a, c->to))
			gn_tcp_fail(s->streams, c);
	}
	for (struct gn_connection *c = LIST_FIRST(&m->incoming), *next; c; c = next) {
		next = LIST_NEXT(c, peers);
		if (is_peer(s, a, c->from))
			gn_tcp_close_receiver(s->streams, c);
	}
}

/* ---- setup and teardown ---- */

int gn_sim_streams_init(struct gn_simulation *s)
{
	struct gn_sim_streams *all = s->streams = gn_alloc(1, sizeof(*all));

	all->s = s;
	all->network = gn_sim_events_network(s);
	all->touched_end = &all->touched;
	while (s->protocol->message_kinds[all->n_kinds])
		all->n_kinds++;
	all->members = calloc(s->cluster.members, sizeof(*all->members));
	all->counts = calloc((size_t)s->cluster.members * all->n_kinds + 1, sizeof(*all->counts));
	if (!all->members || !all->counts)
		return gn_fail(s->err, -ENOMEM, "out of memory for simulated streams");
	s->output.stream = on_stream;
	s->output.backlog = on_backlog;
	s->output.cancel = on_cancel;
	return 0;
}

void gn_sim_streams_done(struct gn_simulation *s)
{
	struct gn_sim_streams *all = s->streams;

	if (!all)
		return;
	for (uint32_t m = 0; all->members && m < s->cluster.members; m++) {
		for_incoming(all, m, free_connection);
		free(all->members[m].streams);
	}
	gn_arena_done(&all->pool.arena);
	free(all->members);
	free(all->counts);
	free(all);
	s->streams = NULL;
}
