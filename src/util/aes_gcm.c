/* SPDX-License-Identifier: MIT */
#include "util/aes_gcm.h"

#include <endian.h>
#include <openssl/evp.h>
#include <pthread.h>
#include <string.h>
#include <sys/auxv.h>

#include "util/library.h"

/* clang-format off */
#define CRYPTO(F) \
	F(EVP_aes_128_gcm) F(EVP_CIPHER_CTX_new) F(EVP_CIPHER_CTX_free) F(EVP_CIPHER_CTX_ctrl) \
	F(EVP_CipherInit_ex) F(EVP_CipherUpdate) F(EVP_CipherFinal_ex)
/* clang-format on */
static struct {
	CRYPTO(GN_FUNCTION)
} crypto;
static bool is_fast;

static bool has_instructions(void)
{
#if defined(__x86_64__)
	return __builtin_cpu_supports("aes") && __builtin_cpu_supports("pclmul");
#elif defined(__aarch64__)
	return getauxval(AT_HWCAP) & HWCAP_AES && getauxval(AT_HWCAP) & HWCAP_PMULL;
#else
	return false;
#endif
}

/* The first cipher makes the library read its configuration, which may forbid the algorithm. */
static void load(void)
{
	if (!has_instructions() ||
	    gn_library_load(GN_FILE_libcrypto, CRYPTO(GN_FUNCTION_NAME), &crypto, NULL))
		return;
	struct gn_aes_gcm *c = gn_aes_gcm_new(&(struct gn_aead_key){ { 0 } });

	is_fast = c != NULL;
	gn_aes_gcm_free(c);
}

bool gn_aes_gcm_is_fast(void)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	pthread_once(&once, load);
	return is_fast;
}

struct gn_aes_gcm *gn_aes_gcm_new(const struct gn_aead_key *key)
{
	EVP_CIPHER_CTX *c = crypto.EVP_CIPHER_CTX_new();

	if (c && !crypto.EVP_CipherInit_ex(c, crypto.EVP_aes_128_gcm(), NULL, key->bytes, NULL, 1))
		return gn_aes_gcm_free((struct gn_aes_gcm *)c);
	return (struct gn_aes_gcm *)c;
}

struct gn_aes_gcm *gn_aes_gcm_free(struct gn_aes_gcm *c)
{
	if (c)
		crypto.EVP_CIPHER_CTX_free((EVP_CIPHER_CTX *)c);
	return NULL;
}

static bool transform(EVP_CIPHER_CTX *c, bool encrypts, uint64_t nonce, uint8_t *data, size_t n)
{
	const uint64_t little = htole64(nonce);
	uint8_t iv[12] = { 0 }, *tag = data + n;
	int written;

	memcpy(iv, &little, sizeof(little));
	return crypto.EVP_CipherInit_ex(c, NULL, NULL, NULL, iv, encrypts) &&
	       crypto.EVP_CipherUpdate(c, data, &written, data, (int)n) &&
	       (encrypts ||
		crypto.EVP_CIPHER_CTX_ctrl(c, EVP_CTRL_GCM_SET_TAG, GN_AEAD_TAG_BYTES, tag) > 0) &&
	       crypto.EVP_CipherFinal_ex(c, tag, &written) > 0 &&
	       (!encrypts || crypto.EVP_CIPHER_CTX_ctrl(c, EVP_CTRL_GCM_GET_TAG, GN_AEAD_TAG_BYTES, tag) > 0);
}

void gn_aes_gcm_seal(struct gn_aes_gcm *c, uint64_t nonce, uint8_t *data, size_t n)
{
	if (!transform((EVP_CIPHER_CTX *)c, true, nonce, data, n))
		memset(data, 0, n + GN_AEAD_TAG_BYTES); /* the plaintext must not be sent */
}

bool gn_aes_gcm_open(struct gn_aes_gcm *c, uint64_t nonce, uint8_t *data, size_t n)
{
	return n >= GN_AEAD_TAG_BYTES &&
	       transform((EVP_CIPHER_CTX *)c, false, nonce, data, n - GN_AEAD_TAG_BYTES);
}
