/* SPDX-License-Identifier: MIT */
/*
 * The authenticated datagrams of the tunnels. This module makes no system calls.
 *
 * A datagram consists of the sender's machine (2 bytes), its own size (2) and its nonce (8), all
 * little-endian, followed by the encrypted payload and the tag. Each ordered pair of machines has its own
 * keys, so a change to any field makes the tag invalid. The nonce is a sequence number, a bit that selects
 * the cipher, and a lane. Each sending thread has its own lane, so that threads share neither nonces nor
 * replay windows.
 */
#pragma once

#include "live/shaper/tunnel/tunnels.h"
#include "util/aes_gcm.h"

enum { GN_DATAGRAM_HEADER = 12, GN_DATAGRAM_OVERHEAD = GN_DATAGRAM_HEADER + GN_AEAD_TAG_BYTES };
enum { GN_FRAME_LANES = 8, GN_PROBE_LANE = GN_FRAME_LANES };

/* The sending end of one lane to one machine. */
struct gn_sealer {
	struct gn_aead_key key;
	struct gn_aes_gcm *aes; /* if not NULL, it replaces @key */
	uint64_t nonce;
	uint16_t from;
};

/* Sequence numbers start at the time @now, so a sealer never repeats a nonce of an earlier one. */
void gn_sealer_init(struct gn_sealer *s, const struct gn_tunnels *t, uint32_t to, uint32_t lane, gn_time now);
void gn_sealer_done(struct gn_sealer *s);

/* Complete a datagram of @size bytes in all, whose payload is at the offset GN_DATAGRAM_HEADER. */
void gn_datagram_seal(struct gn_sealer *s, uint8_t *datagram, size_t size);

/* The receiving end of all lanes from all machines. */
struct gn_opener {
	const struct gn_tunnels *tunnels;    /* borrowed, like @counters */
	struct gn_tunnel_counters *counters; /* by machine */
	struct gn_opener_peer *peers;
};

void gn_opener_init(struct gn_opener *o, const struct gn_tunnels *t, struct gn_tunnel_counters *counters);
void gn_opener_done(struct gn_opener *o);

struct gn_tunnel_payload {
	uint32_t from, lane;
	const uint8_t *data;
	size_t size;
};

/* Decrypt any @size bytes in place. Return: false if they are truncated, forged or replayed, which is
 * counted. */
bool gn_datagram_open(struct gn_opener *o, uint8_t *datagram, size_t size, struct gn_tunnel_payload *ret);
