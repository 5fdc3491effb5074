/* SPDX-License-Identifier: MIT */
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
#ifndef GN_REMOTE_AGENT_HANDSHAKE_H
#define GN_REMOTE_AGENT_HANDSHAKE_H

#include "live/channel/channel.h"
#include "util/aead.h"

struct gn_key_pair {
	struct gn_aead_key send, receive;
};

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

#endif
