/* SPDX-License-Identifier: MIT */
/* An agent's listening socket, and the connections that have not authenticated themselves yet. */
#ifndef GN_REMOTE_AGENT_ADMISSION_H
#define GN_REMOTE_AGENT_ADMISSION_H

#include "remote/agent/handshake.h"

enum { GN_CANDIDATES = 256 };

struct gn_admission {
	int listener;
	int reserved; /* a UDP socket that holds the port for the clock probes */
	uint16_t port;
	const struct gn_aead_key *secret; /* borrowed */
	unsigned n_accepted;
	/* A new connection replaces the oldest, so idle ones cannot lock the coordinator out. */
	struct gn_handshake candidates[GN_CANDIDATES];
};

/* Listen on @port, or on any port if it is 0, of all addresses. Call gn_admission_close() in any case. */
int gn_admission_open(struct gn_admission *a, uint16_t port, const struct gn_aead_key *secret,
		      struct gn_err *err);
void gn_admission_close(struct gn_admission *a);

/* Serve the connections for at most @timeout. Return: whether a coordinator has completed its handshake,
 * which is then moved to @ret. */
bool gn_admission_wait(struct gn_admission *a, gn_dur timeout, struct gn_handshake *ret);

#endif
