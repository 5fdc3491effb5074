/* SPDX-License-Identifier: MIT */
/* Authenticated encryption for the traffic between the machines of a distributed run, from libsodium. */
#pragma once

#include "util/err.h"

enum { GN_AEAD_KEY_BYTES = 32, GN_AEAD_TAG_BYTES = 16 };

struct gn_aead_key {
	uint8_t bytes[GN_AEAD_KEY_BYTES];
};

/* Load the library. Call this function before all others. Return: 0, or -ENOSYS with a remedy in @err. */
int gn_aead_init(struct gn_err *err);

struct gn_aead_key gn_aead_random_key(void);

/* Derive an independent key from @key, the constant @purpose and the @n bytes at @context. */
struct gn_aead_key gn_aead_derive(const struct gn_aead_key *key, const char *purpose, const void *context,
				  size_t n);

/* Encrypt @n bytes in place and append the tag. A key must never be used twice with the same @nonce. */
void gn_aead_seal(const struct gn_aead_key *key, uint64_t nonce, uint8_t *data, size_t n);

/* Verify and decrypt in place @n bytes, which include the tag. Return: whether they are authentic. */
bool gn_aead_open(const struct gn_aead_key *key, uint64_t nonce, uint8_t *data, size_t n);
