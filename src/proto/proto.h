/* SPDX-License-Identifier: MIT */
/* The registry of the built-in gossip protocols, which looks up a protocol and the capabilities that the
 * plugin interface does not describe: dialing, calls of a fixed size, and piggybacking. Protocols perform no
 * I/O, so live runs and the simulator execute the same object code, and comparing them validates both. */
#pragma once

#include "gossipnet/protocol.h"

/* Return the built-in protocol called @name, or NULL. */
const struct gn_protocol *gn_protocol_find(const char *name);

/* Return the @i-th built-in protocol, or NULL after the last. */
const struct gn_protocol *gn_protocol_at(size_t i);

/* Return whether a member of @p dials all its peers at the start, and again after a failure. */
bool gn_dials_all_peers(const struct gn_protocol *p);

/* The state of a member before a round. One that has stopped still knows the event, but does not send it. */
enum gn_plain_state { GN_UNINFORMED, GN_SPREADING, GN_STOPPED, GN_PLAIN_STATES };

/* The sizes, in bytes, of the datagrams that the protocols push, pull and push-pull send when a run has
 * only one event. A size of 0 means that the protocol does not send that datagram. */
struct gn_plain_calls {
	size_t call[GN_PLAIN_STATES]; /* size of a request, by the state of its sender */
	size_t reply; /* size of the reply from a peer that spreads the event to a requester that lacks it */
	bool pushes;  /* requests carry the event */
};

/*
 * Check whether the protocol @p is simple enough in the cluster @c to be simulated from the enum
 * gn_plain_state of each member. The only event has a size of @payload bytes. That requires that in
 * each round a member just draws `fanout` peers with gn_draw_partner() and sends datagrams of fixed sizes.
 * If so, return true and store those sizes in @ret.
 */
bool gn_calls_are_plain(const struct gn_protocol *p, const struct gn_cluster *c, size_t payload,
			struct gn_plain_calls *ret);

/*
 * Apply `forget:` after a round to the members @first + i for each bit i of @callers, which have spread the
 * event to their peers. @rounds counts such rounds by member, from 0. Return: the bits of those that stop.
 */
uint64_t gn_plain_calls_forget(const struct gn_cluster *c, uint32_t first, uint64_t callers,
			       uint32_t *rounds);

/*
 * Let the protocol @p send, through @out, the gossip that is to be piggybacked on another outgoing packet:
 * the data that it would otherwise send to that member in a gossip round.
 * @head and @body are the member's state. @in is filled in as for a timer input, except that .from is the
 * packet's destination. Return: false if the protocol does not support piggybacking.
 */
bool gn_piggyback(const struct gn_protocol *p, const struct gn_cluster *c, void *head, void *body,
		  const struct gn_input *in, const struct gn_output *out);
