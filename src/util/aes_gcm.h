/* SPDX-License-Identifier: MIT */
/* AES-128-GCM from OpenSSL's libcrypto, for bulk traffic. With AES in hardware, it encrypts a packet in a
 * quarter of the time that util/aead.h takes, and in half of the time of the AES in libsodium 1.0.18. */
#pragma once

#include "util/aead.h"

struct gn_aes_gcm;

/* Load the library. Return: whether it works, and the processor has instructions for AES. */
bool gn_aes_gcm_is_fast(void);

/* Return a cipher for one thread, or NULL on failure. gn_aes_gcm_is_fast() must have returned true. */
struct gn_aes_gcm *gn_aes_gcm_new(const struct gn_aead_key *key);
struct gn_aes_gcm *gn_aes_gcm_free(struct gn_aes_gcm *c);

/* Like gn_aead_seal() and gn_aead_open(). */
void gn_aes_gcm_seal(struct gn_aes_gcm *c, uint64_t nonce, uint8_t *data, size_t n);
bool gn_aes_gcm_open(struct gn_aes_gcm *c, uint64_t nonce, uint8_t *data, size_t n);
