/* SPDX-License-Identifier: MIT */
/*
 * The exchange of subscriptions. In libp2p, both peers notice the end of a connection and drop their state
 * for it. Here each direction is a stream of its own, and only its sender notices a failure. A member
 * therefore numbers its sessions with each peer, and starts a new session after a restart or a failure.
 *
 * A member that learns of a new session drops the mesh link and echoes the session number. The peer ignores
 * control messages until it gets the echo. Since streams preserve the order, both then agree that there is
 * no mesh link, whatever was lost or still in flight.
 */
#include <string.h>

#include "proto/gossipsub/gossipsub.h"

enum { REDIAL_WAIT_MAX = 8 }; /* heartbeats */

static void send_subscription(const struct gn_gossipsub *g, struct gn_gossipsub_peer *p)
{
	const uint32_t words[] = { (uint32_t)(p->session >> 32), (uint32_t)p->session,
				   (uint32_t)(p->their_session >> 32), (uint32_t)p->their_session };

	p->redial = 0;
	gn_gossipsub_send(g, p, SUBSCRIBE, words, 4);
}

static void end_session(const struct gn_gossipsub *g, struct gn_gossipsub_peer *p)
{
	p->in_mesh = false;
	if (p->subscribed)
		memset(marks_of(g, p), 0, g->cluster->max_events * sizeof(*g->marks));
}

void gn_gossipsub_subscribe(const struct gn_gossipsub *g)
{
	for (uint32_t i = 0; i < g->head->n_peers; i++) {
		g->peers[i].session = (uint64_t)g->in->life << 32 | 1;
		send_subscription(g, &g->peers[i]);
	}
}

void gn_gossipsub_on_subscribe(const struct gn_gossipsub *g, struct gn_gossipsub_peer *p,
			       const uint32_t words[4])
{
	const uint64_t session = (uint64_t)words[0] << 32 | words[1],
		       echo = (uint64_t)words[2] << 32 | words[3];

	if (session > p->their_session) {
		end_session(g, p);
		p->their_session = session;
		send_subscription(g, p);
	}
	if (session == p->their_session && echo == p->session) {
		p->subscribed = true;
		p->redial_wait = 0;
		gn_gossipsub_join(g);
	}
}

/* The first attempt to subscribe again is immediate, and the wait then doubles with each failure. */
void gn_gossipsub_on_disconnect(const struct gn_gossipsub *g, struct gn_gossipsub_peer *p)
{
	end_session(g, p);
	p->subscribed = false;
	p->session++;
	p->redial = p->redial_wait;
	if (p->redial_wait < REDIAL_WAIT_MAX)
		p->redial_wait = p->redial_wait ? (uint8_t)(2 * p->redial_wait) : 1;
	if (!p->redial)
		send_subscription(g, p);
}

void gn_gossipsub_redial(const struct gn_gossipsub *g)
{
	for (uint32_t i = 0; i < g->head->n_peers; i++) {
		if (g->peers[i].redial && !--g->peers[i].redial)
			send_subscription(g, &g->peers[i]);
	}
}
