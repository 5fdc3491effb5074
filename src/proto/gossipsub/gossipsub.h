/* SPDX-License-Identifier: MIT */
/* The parameters, messages and state of a GossipSub member, which gossipsub.c shares with its tests. */
#pragma once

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
	uint64_t session, their_session; /* see the subscriptions in gossipsub.c */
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
	uint32_t n_seen, n_validated; /* lengths of two prefixes of gossipsub.seen */
	bool joined;
};

/* Parse the untrusted message in @in. Return: 0, or -1 if it is malformed. */
int gn_gossipsub_parse(const struct gn_cluster *c, const struct gn_input *in, struct gn_gossipsub_rpc *ret);
