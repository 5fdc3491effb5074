/* SPDX-License-Identifier: MIT */
/* Replaces aead.c in a build without libsodium. No other function may be called after gn_aead_init() has
 * failed, and none may pretend to encrypt. */
#include "util/aead.h"

int gn_aead_init(struct gn_err *err)
{
	return gn_fail(
		err, -ENOSYS,
		"this gossipnet was built without libsodium, which protects the traffic between machines; "
		"install libsodium-dev and run make again");
}

struct gn_aead_key gn_aead_random_key(void)
{
	abort();
}

struct gn_aead_key gn_aead_derive(const struct gn_aead_key *key GN_UNUSED, const char *purpose GN_UNUSED,
				  const void *context GN_UNUSED, size_t n GN_UNUSED)
{
	abort();
}

void gn_aead_seal(const struct gn_aead_key *key GN_UNUSED, uint64_t nonce GN_UNUSED, uint8_t *data GN_UNUSED,
		  size_t n GN_UNUSED)
{
	abort();
}

bool gn_aead_open(const struct gn_aead_key *key GN_UNUSED, uint64_t nonce GN_UNUSED, uint8_t *data GN_UNUSED,
		  size_t n GN_UNUSED)
{
	abort();
}
