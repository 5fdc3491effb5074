/* SPDX-License-Identifier: MIT */
/* A host for a single GossipSub member, number 0, whose peers the test or the fuzzer plays. */
#ifndef GN_TESTS_GOSSIPSUB_MEMBER_H
#define GN_TESTS_GOSSIPSUB_MEMBER_H

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "plugin/check_output.h"
#include "proto/gossipsub/gossipsub.h"
#include "proto/proto.h"

#define SECOND UINT64_C(1000000000)
#define REQUIRE(holds) \
	((holds) ? (void)0 : (fprintf(stderr, "%s:%d: %s\n", __FILE__, __LINE__, #holds), abort()))

enum { PEERS_MAX = 60, KINDS = IDONTWANT + 1 };

/* The output of a step. The sets have one bit per peer. */
struct outputs {
	uint64_t to[KINDS], canceled;
	uint32_t n[KINDS], total, delivered;
};

struct member {
	const struct gn_protocol *protocol;
	struct gn_cluster cluster;
	int64_t parameters[GN_PARAMETERS_MAX];
	uint32_t first_peer[PEERS_MAX + 3], overlay[PEERS_MAX];
	struct gn_sizes sizes;
	void *head, *body, *shared;
	struct gn_random random;
	struct gn_input in;
	uint64_t now, deadline;
	struct gn_stream_backlog backlog;
	struct outputs out;
	struct gn_gossipsub_rpc *last; /* the latest message of each kind */
};

static inline void member_stream(void *host, const struct gn_stream_message *s)
{
	struct member *m = host;
	const struct gn_input copy = { .data = s->data, .size = s->size, .event = s->event };

	REQUIRE(!gn_output_check_message(m->protocol, &m->cluster, &m->in, s, true, 0));
	REQUIRE(!gn_gossipsub_parse(&m->cluster, &copy, &m->last[s->kind]));
	REQUIRE(m->last[s->kind].header.kind == s->kind && s->urgent == (s->kind == IDONTWANT));
	m->out.to[s->kind] |= UINT64_C(1) << s->to;
	m->out.n[s->kind]++;
	m->out.total++;
}

static inline struct gn_stream_backlog member_backlog(void *host, uint32_t to)
{
	(void)to;
	return ((struct member *)host)->backlog;
}

static inline uint32_t member_cancel(void *host, uint32_t to, uint32_t event)
{
	struct member *m = host;

	REQUIRE(event == m->in.data[m->in.size - 1] + 256u * m->in.data[m->in.size - 2]);
	m->out.canceled |= UINT64_C(1) << to;
	return 0;
}

static inline void member_deliver(void *host, const struct gn_delivery *d)
{
	struct member *m = host;

	REQUIRE(!gn_output_check_deliver(&m->cluster, &m->in, d));
	m->out.delivered++;
}

/* Pass @in to the member at m->now. Return: the result of step(). */
static inline int member_step(struct member *m, struct gn_input in)
{
	const struct gn_output out = { .host = m,
				       .deliver = member_deliver,
				       .stream = member_stream,
				       .backlog = member_backlog,
				       .cancel = member_cancel };
	const uint64_t before = m->deadline;

	m->in = in;
	m->in.now = m->now;
	m->in.random = &m->random;
	memset(&m->out, 0, sizeof(m->out));
	const int r = m->protocol->step(&m->cluster, m->head, m->body, &m->in, &out, &m->deadline);

	REQUIRE(!gn_output_check_return(&m->in, r, m->out.total + m->out.delivered));
	REQUIRE(!gn_output_check_deadline(&m->in, before, m->deadline));
	return r;
}

/* Configure a member that has dialed the first @n_outbound of the peers 1 to @n_peers. One more member
 * exists, which is no peer. The parameters have their defaults. */
static inline void member_configure(struct member *m, uint32_t n_peers, uint32_t n_outbound)
{
	*m = (struct member){ .protocol = gn_protocol_find("gossipsub"), .deadline = GN_NO_DEADLINE };
	m->cluster = (struct gn_cluster){ .members = n_peers + 2,
					  .fanout = 1,
					  .period = SECOND,
					  .max_events = 20,
					  .max_payload = GN_PAYLOAD_MAX,
					  .first_peer = m->first_peer,
					  .peers = m->overlay,
					  .parameters = m->parameters,
					  .streams = true };
	for (uint32_t i = 0; i < m->protocol->n_parameters; i++)
		m->parameters[i] = m->protocol->parameters[i].value;
	for (uint32_t i = 0; i < n_outbound; i++)
		m->overlay[i] = i + 1;
	for (uint32_t i = 1; i <= n_peers + 1; i++)
		m->first_peer[i] = i <= n_outbound + 1 ? n_outbound : i - 1;
	m->first_peer[n_peers + 2] = n_peers;
}

static inline void member_start(struct member *m)
{
	static struct gn_gossipsub_rpc last[KINDS];

	m->protocol->sizes(&m->cluster, &m->sizes);
	m->last = last;
	m->head = calloc(1, m->sizes.head);
	m->body = calloc(1, m->sizes.body);
	m->cluster.shared = m->shared = calloc(1, m->sizes.shared);
	REQUIRE(m->head && m->body && m->shared && !m->protocol->prepare(&m->cluster, m->shared));
	member_step(m, (struct gn_input){ .type = GN_START });
}

static inline void member_free(struct member *m)
{
	free(m->head);
	free(m->body);
	free(m->shared);
}

static inline void member_timer(struct member *m)
{
	m->now = m->deadline > m->now ? m->deadline : m->now;
	member_step(m, (struct gn_input){ .type = GN_TIMER });
}

/* Pass a message to the member, and require that the state is unchanged if it is rejected. */
static inline int member_receive(struct member *m, uint32_t from, const uint8_t *data, size_t size,
				 uint32_t event, uint32_t length)
{
	const uint64_t deadline = m->deadline, random = m->random.state;
	uint8_t *before = malloc(m->sizes.head + m->sizes.body);

	REQUIRE(before);
	memcpy(before, m->head, m->sizes.head);
	memcpy(before + m->sizes.head, m->body, m->sizes.body);
	const int r = member_step(m, (struct gn_input){ .type = GN_DATAGRAM,
							.from = from,
							.event = event,
							.data = data,
							.size = size,
							.length = length });

	REQUIRE(!r || (!memcmp(before, m->head, m->sizes.head) &&
		       !memcmp(before + m->sizes.head, m->body, m->sizes.body)));
	REQUIRE(!r || (deadline == m->deadline && random == m->random.state && !m->out.canceled));
	free(before);
	return r;
}

/* Pass a control message to the member. Return: the result of step(). */
static inline int member_control(struct member *m, uint32_t from, uint8_t kind, const uint32_t *words,
				 uint32_t n_words)
{
	struct gn_wire_writer w;

	gn_wire_begin(&w, kind, 0, 0, m->now);
	for (uint32_t i = 0; i < 4 * n_words; i++)
		gn_wire_put_own(&w, &(uint8_t){ (uint8_t)(words[i / 4] >> (24 - i % 4 * 8)) }, 1);
	return member_receive(m, from, w.data, w.size, GN_NO_EVENT, 0);
}

/* Subscribe the peer @from in its session number @session, echoing the member's session number @echo. */
static inline void member_subscribe(struct member *m, uint32_t from, uint32_t session, uint32_t echo)
{
	REQUIRE(!member_control(m, from, SUBSCRIBE, (const uint32_t[]){ 0, session, 0, echo }, 4));
}

#endif
