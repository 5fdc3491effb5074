/* SPDX-License-Identifier: MIT */
/*
 * Establishes the connection between the coordinator and an agent: dialing, admission and mutual
 * authentication.
 */
#pragma once

#include <netdb.h>

#include "live/channel/channel.h"
#include "remote/agent/clock_probe.h"
#include "remote/agent/engine.h"
#include "remote/agent/liveness.h"
#include "util/aead.h"

/*
 * Mutual authentication of the coordinator and an agent on a TCP connection. All messages have a fixed size:
 *
 *	coordinator: greeting with a random nonce
 *	agent:       greeting with a random nonce, and its sealed build and architecture
 *	coordinator: its sealed build and architecture
 *	agent:       a sealed empty message, which admits the coordinator
 *
 * Every key is derived from the secret and both nonces, so nothing from another connection can be replayed.
 */
struct gn_handshake {
	int fd; /* non-blocking, and owned by the caller */
	bool is_agent;
	unsigned stage;
	const struct gn_aead_key *secret; /* borrowed */
	struct gn_aead_key nonces[2];	  /* of the coordinator and of the agent */
	uint8_t input[128];
	size_t n_input;
};

void gn_handshake_init(struct gn_handshake *h, int fd, bool is_agent, const struct gn_aead_key *secret);

/* Continue without blocking. Return: 1 when the peer is authenticated; 0 if more input is needed; -EPROTO,
 * -EACCES or -ENOEXEC if the peer has another protocol, secret or build; or an error of the connection. */
int gn_handshake_step(struct gn_handshake *h, struct gn_err *err);

/* Return this end's keys for the constant @purpose. */
struct gn_key_pair gn_handshake_keys(const struct gn_handshake *h, const char *purpose);

/* After the handshake, create the encrypted channel, which takes over @h->fd. */
int gn_handshake_channel(struct gn_handshake *h, struct gn_channel **ret, struct gn_err *err);

enum { GN_CANDIDATES = 256 };

/* An agent's listening socket, and the connections that have not authenticated themselves yet. */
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

/* A connection to one agent, which tries each of its addresses without blocking until the agent listens.
 * Initialize with { .tcp.fd = -1 }. */
struct gn_dial {
	struct gn_handshake tcp;
	union gn_inet_address address; /* of the current attempt */
	struct addrinfo *addresses, *untried;
	bool is_connected; /* TCP is established */
	gn_time attempted, checked;
	struct gn_stopwatch total, silence;
	struct gn_err why; /* of the last failed attempt */
};

/* Return: 1 once @d->tcp is authenticated; 0 if the caller must call again; or -Exxx. */
int gn_dial_step(struct gn_dial *d, struct gn_engine *engine, uint32_t machine, struct gn_err *err);
void gn_dial_done(struct gn_dial *d);

/* A secret is stored and passed as 64 hexadecimal digits and a newline. */
enum { GN_SECRET_TEXT = 2 * GN_AEAD_KEY_BYTES + 2 };
void gn_secret_format(const struct gn_aead_key *secret, char ret[GN_SECRET_TEXT]);

/* Read a secret from the first line of the file @path, or of standard input if @path is "-". */
int gn_secret_read(const char *path, struct gn_aead_key *ret, struct gn_err *err);
