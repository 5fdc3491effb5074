/* SPDX-License-Identifier: MIT */
/* The datagrams between the watchdog and a monitor, which measure the clock and serve as heartbeats. Each
 * consists of a sequence number, which is the nonce, and a sealed struct gn_clock_probe. */
#pragma once

#include <netinet/in.h>

#include "remote/agent/clock_filter.h"
#include "util/aead.h"
#include "util/err.h"

union gn_inet_address {
	struct sockaddr any;
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;
};

/* Both directions have the same size, so that a slow link delays them equally. The monitor returns the
 * probe with its own times and, once the agent's part of the run has ended, the cause. */
struct gn_clock_probe {
	struct gn_round_trip trip;
	struct gn_clock_estimate estimate; /* all zero until the watchdog has one */
	bool knows_cause;		   /* the watchdog has received the cause */
	char cause[sizeof(struct gn_err)]; /* only the bytes before the NUL are sent */
};

struct gn_key_pair {
	struct gn_aead_key send, receive;
};

struct gn_probe_socket {
	int fd; /* owned by the caller */
	struct gn_key_pair keys;
	union gn_inet_address peer; /* in a monitor: the source of the last authentic probe */
	uint64_t sent, received;    /* the last sequence numbers */
	gn_dur realtime_offset;	    /* when the socket was last empty */
};

/* Open a socket that is bound to @address for a monitor, or else connected to it. */
int gn_probe_socket_open(struct gn_probe_socket *s, const union gn_inet_address *address, bool is_monitor,
			 struct gn_err *err);

/* An error is treated like a lost datagram. */
void gn_clock_probe_send(struct gn_probe_socket *s, const struct gn_clock_probe *probe);

/* Receive the next probe that is authentic and newer than all before it. Return: the time at which it reached
 * this machine, or 0 if there is none. */
gn_time gn_clock_probe_receive(struct gn_probe_socket *s, struct gn_clock_probe *ret);
