/* SPDX-License-Identifier: MIT */
/* The agent's side of packet capture: opens the taps that the coordinator requests, and sends their records.
 */
#ifndef GN_LIVE_DISTRIBUTED_TAP_SERVER_H
#define GN_LIVE_DISTRIBUTED_TAP_SERVER_H

#include "live/channel/dispatcher.h"
#include "live/distributed/tap_messages.h"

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

#endif
