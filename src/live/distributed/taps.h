/* SPDX-License-Identifier: MIT */
/*
 * Packet capture in a distributed run. Each agent opens the taps that the coordinator requests and sends
 * their records, which the coordinator merges.
 *
 * A merged tap has a ring like that of a local tap, so its readers are the same. The records of all agents
 * enter it in the order of their times, with times and packet numbers of the coordinator. Both records of a
 * packet on a link come from one agent.
 */
#pragma once

#include "live/channel/dispatcher.h"
#include "live/net/network.h"
#include "live/shaper/tap.h"

/* The taps that can be open at once: the manual ones, and those of the key `capture:` and of the checks. */
enum { GN_REMOTE_TAPS = GN_MANUAL_TAPS + 2 };

/* ---- an agent ---- */

struct gn_tap_server {
	const struct gn_topology *t;   /* all borrowed */
	struct gn_network *const *net; /* a request waits while *@net is NULL */
	struct gn_dispatcher *coordinator;
	struct gn_served_tap {
		bool *links; /* of a request that has not been executed, or NULL */
		uint32_t bytes;
		struct gn_tap *tap;
		struct gn_tap_reader reader;
		uint64_t missed; /* reported so far */
	} slots[GN_REMOTE_TAPS];
};

/* Handle a GN_MESSAGE_TAP. */
int gn_tap_server_request(struct gn_tap_server *s, const struct gn_channel_message *m, struct gn_err *err);

/* Open the requested taps if the network exists, and send the new records of all taps. */
int gn_tap_server_poll(struct gn_tap_server *s, struct gn_err *err);

/* Close the taps. Call this function before the network is freed. */
void gn_tap_server_done(struct gn_tap_server *s);

/* ---- the coordinator ---- */

struct gn_merged_taps {
	const struct gn_topology *t; /* borrowed, like @agents */
	struct gn_dispatcher *agents;
	struct gn_merged_tap *slots[GN_REMOTE_TAPS];
};

/* Implement gn_network_capture(). With @waits, return only when all agents capture, which requires that they
 * have built their networks. */
int gn_merged_taps_open(struct gn_merged_taps *all, const struct gn_tap_options *o, bool waits,
			struct gn_tap **ret, struct gn_err *err);
