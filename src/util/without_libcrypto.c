/* SPDX-License-Identifier: MIT */
/* Replaces aes_gcm.c in a build without libcrypto, whose users then fall back to util/aead.h. */
#include "util/aes_gcm.h"

bool gn_aes_gcm_is_fast(void)
{
	return false;
}

struct gn_aes_gcm *gn_aes_gcm_new(const struct gn_aead_key *key GN_UNUSED)
{
	return NULL;
}

struct gn_aes_gcm *gn_aes_gcm_free(struct gn_aes_gcm *c GN_UNUSED)
{
	return NULL;
}

void gn_aes_gcm_seal(struct gn_aes_gcm *c GN_UNUSED, uint64_t nonce GN_UNUSED, uint8_t *data GN_UNUSED,
		     size_t n GN_UNUSED)
{
	abort();
}

bool gn_aes_gcm_open(struct gn_aes_gcm *c GN_UNUSED, uint64_t nonce GN_UNUSED, uint8_t *data GN_UNUSED,
		     size_t n GN_UNUSED)
{
	abort();
}
