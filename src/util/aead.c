/* SPDX-License-Identifier: MIT */
/* Authenticated encryption with ChaCha20-Poly1305 (RFC 8439), which every processor can run in constant time.
 * Keys are derived with keyed BLAKE2b (RFC 7693). */
#include "util/aead.h"

#include <endian.h>
#include <sodium.h>
#include <string.h>

#include "util/library.h"

#define SODIUM(F)                                    \
	F(sodium_init)                               \
	F(randombytes_buf)                           \
	F(crypto_generichash_init)                   \
	F(crypto_generichash_update)                 \
	F(crypto_generichash_final)                  \
	F(crypto_aead_chacha20poly1305_ietf_encrypt) \
	F(crypto_aead_chacha20poly1305_ietf_decrypt)
static struct {
	SODIUM(GN_FUNCTION)
} sodium;

struct aead_nonce {
	uint8_t bytes[crypto_aead_chacha20poly1305_ietf_NPUBBYTES];
};

int gn_aead_init(struct gn_err *err)
{
	if (gn_library_load(GN_FILE_libsodium, SODIUM(GN_FUNCTION_NAME), &sodium, err) < 0)
		return -ENOSYS;
	return sodium.sodium_init() < 0 ? gn_fail(err, -ENOSYS, "cannot initialize libsodium") : 0;
}

struct gn_aead_key gn_aead_random_key(void)
{
	struct gn_aead_key key;

	sodium.randombytes_buf(key.bytes, sizeof(key.bytes));
	return key;
}

struct gn_aead_key gn_aead_derive(const struct gn_aead_key *key, const char *purpose, const void *context,
				  size_t n)
{
	crypto_generichash_state state;
	struct gn_aead_key derived;

	sodium.crypto_generichash_init(&state, key->bytes, sizeof(key->bytes), sizeof(derived.bytes));
	/* The terminating NUL separates the purpose from the context. */
	sodium.crypto_generichash_update(&state, (const uint8_t *)purpose, strlen(purpose) + 1);
	if (n)
		sodium.crypto_generichash_update(&state, context, n);
	sodium.crypto_generichash_final(&state, derived.bytes, sizeof(derived.bytes));
	return derived;
}

static struct aead_nonce expand(uint64_t number)
{
	const uint64_t little = htole64(number);
	struct aead_nonce nonce = { { 0 } };

	memcpy(nonce.bytes + sizeof(nonce.bytes) - sizeof(little), &little, sizeof(little));
	return nonce;
}

void gn_aead_seal(const struct gn_aead_key *key, uint64_t nonce, uint8_t *data, size_t n)
{
	const struct aead_nonce full = expand(nonce);

	sodium.crypto_aead_chacha20poly1305_ietf_encrypt(data, NULL, data, n, NULL, 0, NULL, full.bytes,
							 key->bytes);
}

bool gn_aead_open(const struct gn_aead_key *key, uint64_t nonce, uint8_t *data, size_t n)
{
	const struct aead_nonce full = expand(nonce);

	return sodium.crypto_aead_chacha20poly1305_ietf_decrypt(data, NULL, NULL, data, n, NULL, 0,
								full.bytes, key->bytes) == 0;
}
