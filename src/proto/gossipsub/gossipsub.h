/* SPDX-License-Identifier: MIT */
/*
 * The state of a GossipSub member, and the interfaces between the parts of the protocol:
 *
 * - connections.c derives the connections from the overlay.
 * - rpc.c encodes, queues and parses the messages.
 * - subscriptions.c exchanges subscriptions, and does so again after a failure or a restart.
 * - mesh.c maintains the mesh.
 * - routing.c forwards events, caches them and gossips about them.
 */
#ifndef GN_PROTO_GOSSIPSUB_H
#define GN_PROTO_GOSSIPSUB_H

#include "gossipnet/protocol.h"

/* Indices into gn_cluster.parameters. */
enum {
	PROFILE,
	MESH_DEGREE,
	MESH_LOW,
	MESH_HIGH,
	MESH_OUTBOUND,
	GOSSIP_DEGREE,
	GOSSIP_FACTOR,
	CACHE_WINDOWS,
	GOSSIP_WINDOWS,
	FLOOD_PUBLISH,
	BACKOFF,
	USE_IDONTWANT,
	IDONTWANT_SIZE,
	CANCEL_QUEUED,
	VALIDATION,
};

/*
 * A message has the format of a datagram (gossipnet/protocol.h), without a digest and with `note` and
 * `number` set to 0. Its protocol-specific data is a list of 32-bit words.
 */
enum gn_gossipsub_kind {
	MESSAGE,   /* one record, whose payload is empty if the event is large */
	SUBSCRIBE, /* the sender's session, then the receiver's as the sender knows it; two words each */
	GRAFT,
	PRUNE,
	IHAVE,	   /* one or more event numbers */
	IWANT,	   /* one or more event numbers */
	IDONTWANT, /* one event number */
};

enum { RPC_WORDS_MAX = (GN_DATAGRAM_MAX - GN_WIRE_HEADER) / 4 };

/* A parsed message. */
struct gn_gossipsub_rpc {
	struct gn_wire_datagram header;
	struct gn_wire_record record;
	uint32_t n_words, words[RPC_WORDS_MAX];
};

/* The state of one connection. */
struct gn_gossipsub_peer {
	uint64_t session, their_session; /* see subscriptions.c */
	uint64_t backoff;		 /* end of the backoff after a PRUNE, or 0 */
	uint32_t member;
	uint16_t idontwants; /* accepted since the last heartbeat */
	uint8_t ihaves;	     /* accepted since the last heartbeat */
	uint8_t redial;	     /* heartbeats until the next attempt to subscribe, or 0 */
	uint8_t redial_wait; /* the value of @redial after the next failure */
	bool outbound;	     /* this member dialed the peer */
	bool subscribed, in_mesh;
};

/* What a member knows about one peer and one event. */
struct gn_gossipsub_mark {
	uint32_t unwanted_until : 29; /* the heartbeat at which the peer's IDONTWANT expires */
	uint32_t has : 1;	      /* the peer has sent a copy */
	uint32_t answers : 2;	      /* copies sent in response to IWANT */
};

/* The protocol-specific part of an entry in the rumor table. */
struct gn_gossipsub_event {
	uint64_t valid_at; /* end of the validation */
	uint32_t window;   /* gn_gossipsub_head.heartbeats when the event entered the cache */
	bool validated;
};

struct gn_gossipsub_head {
	struct gn_rumors_head rumors;
	uint64_t next_heartbeat;
	uint32_t heartbeats;
	uint32_t n_peers;
	uint32_t n_seen, n_validated; /* lengths of two prefixes of gn_gossipsub.seen */
	bool joined;
};

/* A member during one step. */
struct gn_gossipsub {
	const struct gn_cluster *cluster;
	const struct gn_input *in;
	const struct gn_output *out;
	struct gn_gossipsub_head *head;
	struct gn_rumors rumors;
	struct gn_gossipsub_peer *peers; /* sorted by member */
	uint32_t *seen;			 /* the known events, in the order of their arrival */
	struct gn_gossipsub_mark *marks; /* max_events for each peer */
};

typedef bool gn_gossipsub_filter(const struct gn_gossipsub *g, const struct gn_gossipsub_peer *p);
typedef void gn_gossipsub_action(const struct gn_gossipsub *g, struct gn_gossipsub_peer *p);

/* Return the value of a parameter other than a duration. */
static inline uint32_t setting(const struct gn_gossipsub *g, unsigned parameter)
{
	return (uint32_t)g->cluster->parameters[parameter];
}

/* Return the marks of the peer @p, indexed by event. */
static inline struct gn_gossipsub_mark *marks_of(const struct gn_gossipsub *g,
						 const struct gn_gossipsub_peer *p)
{
	return g->marks + (size_t)(p - g->peers) * g->cluster->max_events;
}

/* ---- connections.c ---- */

/* Store the largest number of connections of a member in @ret. Return: false if the overlay is too large. */
bool gn_gossipsub_max_peers(const struct gn_cluster *c, uint32_t *ret);
/* Return the size of the table of connections, which is the cluster's shared memory. */
size_t gn_gossipsub_connections_size(const struct gn_cluster *c);
void gn_gossipsub_connect(const struct gn_cluster *c, void *shared);
uint32_t gn_gossipsub_n_peers(const struct gn_cluster *c, uint32_t member);
/* Fill in the member and the direction of each of g->peers. */
void gn_gossipsub_list_peers(const struct gn_gossipsub *g);
/* Return the connection to @member, or NULL. */
struct gn_gossipsub_peer *gn_gossipsub_find(const struct gn_gossipsub *g, uint32_t member);
uint32_t gn_gossipsub_count(const struct gn_gossipsub *g, gn_gossipsub_filter *filter);
/* Apply @action to @n peers, drawn uniformly from those that pass @filter, or to all if there are fewer. */
void gn_gossipsub_sample(const struct gn_gossipsub *g, uint32_t n, gn_gossipsub_filter *filter,
			 gn_gossipsub_action *action);

/* ---- rpc.c ---- */

/* Parse the untrusted message in @in. Return: 0, or -1 if it is malformed. */
int gn_gossipsub_parse(const struct gn_cluster *c, const struct gn_input *in, struct gn_gossipsub_rpc *ret);
/* Queue a control message with at most RPC_WORDS_MAX words. */
void gn_gossipsub_send(const struct gn_gossipsub *g, const struct gn_gossipsub_peer *to,
		       enum gn_gossipsub_kind kind, const uint32_t *words, uint32_t n_words);
void gn_gossipsub_send_event(const struct gn_gossipsub *g, const struct gn_gossipsub_peer *to,
			     uint32_t event);

/* ---- subscriptions.c ---- */

void gn_gossipsub_subscribe(const struct gn_gossipsub *g);
void gn_gossipsub_on_subscribe(const struct gn_gossipsub *g, struct gn_gossipsub_peer *p,
			       const uint32_t words[4]);
void gn_gossipsub_on_disconnect(const struct gn_gossipsub *g, struct gn_gossipsub_peer *p);
void gn_gossipsub_redial(const struct gn_gossipsub *g);

/* ---- mesh.c ---- */

/* Join the mesh, unless the member has done so or still waits for subscriptions. */
void gn_gossipsub_join(const struct gn_gossipsub *g);
void gn_gossipsub_on_graft(const struct gn_gossipsub *g, struct gn_gossipsub_peer *p);
void gn_gossipsub_on_prune(const struct gn_gossipsub *g, struct gn_gossipsub_peer *p);
void gn_gossipsub_maintain_mesh(const struct gn_gossipsub *g);

/* ---- routing.c ---- */

/* Return: 0, or -1 if the event exceeds the cluster's limits. */
int gn_gossipsub_publish(const struct gn_gossipsub *g);
void gn_gossipsub_on_message(const struct gn_gossipsub *g, const struct gn_gossipsub_peer *p,
			     const struct gn_gossipsub_rpc *rpc);
void gn_gossipsub_on_ihave(const struct gn_gossipsub *g, struct gn_gossipsub_peer *p,
			   const struct gn_gossipsub_rpc *rpc);
void gn_gossipsub_on_iwant(const struct gn_gossipsub *g, const struct gn_gossipsub_peer *p,
			   const struct gn_gossipsub_rpc *rpc);
void gn_gossipsub_on_idontwant(const struct gn_gossipsub *g, struct gn_gossipsub_peer *p, uint32_t event);
/* Return the time at which the next validation ends, or GN_NO_DEADLINE. */
uint64_t gn_gossipsub_next_valid(const struct gn_gossipsub *g);
/* Cache and forward the events whose validation has ended. */
void gn_gossipsub_forward(const struct gn_gossipsub *g);
/* Send IHAVE for the events in the gossip windows, if there are any. */
void gn_gossipsub_announce(const struct gn_gossipsub *g, struct gn_gossipsub_peer *p);
/* Emit the gossip of a heartbeat, and reset the limits on control messages. */
void gn_gossipsub_gossip(const struct gn_gossipsub *g);

#endif
