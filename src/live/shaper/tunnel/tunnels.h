/* SPDX-License-Identifier: MIT */
/* The UDP tunnels through which the userspace shaper of an agent exchanges frames with the other agents. */
#pragma once

#include <netinet/in.h>

#include "topo/topology.h"
#include "util/aead.h"
#include "util/loop.h"
#include "util/machine_clock.h"

/* The real path to another machine, as measured before the run. */
struct gn_tunnel_path {
	gn_dur transit;		 /* half of the median round-trip time; GN_NEVER if no probe was answered */
	uint32_t probes, lost;	 /* round trips */
	uint32_t datagram_bytes; /* the largest UDP payload that the tunnel sends */
};

struct gn_tunnel_peer {
	struct sockaddr_in6 address; /* an IPv4 address is mapped */
	struct gn_tunnel_path path;
	bool uses_aes; /* both machines have AES in hardware; measured like @path */
};

struct gn_tunnels {
	int socket; /* in the machine's own network namespace */
	uint16_t port;
	/* The caller sets the remaining fields after gn_tunnels_open(). The pointers are borrowed. */
	struct gn_aead_key key;		      /* new in each run, and the same on all agents */
	const struct gn_machine_clock *clock; /* of this machine, in shared memory */
	struct gn_tunnel_peer *peers;	      /* by machine */
	uint32_t n_machines, here;
};

/* The traffic between this agent and one other since the start of the run. */
struct gn_tunnel_counters {
	uint64_t sent, received; /* frames; the difference between the two agents was lost on the way */
	uint64_t late;		 /* received frames whose transit the emulated delay could not absorb */
	gn_dur lateness_max;
	/* Dropped datagrams. Those that name no other machine count in the entry of this machine. */
	uint64_t forged, replayed, truncated;
};

/* Bind the socket to @port, or to any port if it is 0. Call gn_tunnels_close() even after a failure. */
int gn_tunnels_open(struct gn_tunnels *t, uint16_t port, struct gn_err *err);
void gn_tunnels_close(struct gn_tunnels *t);

/* Measure the paths to all peers, which must call this function at about the same time. An unreachable peer
 * is not an error. Return: 0, -EINTR if @cancel ended the wait, or another negative errno. */
int gn_tunnels_measure(struct gn_tunnels *t, const struct gn_cancel_check *cancel, struct gn_err *err);
