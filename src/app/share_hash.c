/* SPDX-License-Identifier: MIT */
#include "app/share_hash.h"

#include <ctype.h>
#include <openssl/evp.h>
#include <string.h>

#include "util/library.h"

#define CRYPTO(F)          \
	F(EVP_DigestFinal) \
	F(EVP_DigestInit) F(EVP_DigestUpdate) F(EVP_MD_CTX_free) F(EVP_MD_CTX_new) F(EVP_sha256)
static struct {
	CRYPTO(GN_FUNCTION)
} crypto;

static const char digits[] = "0123456789abcdefABCDEF";

bool gn_sha256_parse(const char *text, size_t n, struct gn_sha256 *ret)
{
	if (n != GN_SHA256_DIGITS || strspn(text, digits) < n)
		return false;
	for (size_t i = 0; i < n; i++)
		ret->text[i] = (char)tolower(text[i]);
	ret->text[n] = '\0';
	return true;
}

bool gn_sha256_within(const char *text, struct gn_sha256 *ret)
{
	for (size_t n = 0; (text = strpbrk(text, digits)); text += n) {
		n = strspn(text, digits);
		if (gn_sha256_parse(text, n, ret))
			return true;
	}
	return false;
}

size_t gn_sha256_parse_list(const char *text, struct gn_sha256 ret[GN_SEARCH_MAX])
{
	for (size_t n = 0; text && n < GN_SEARCH_MAX; text += GN_SHA256_DIGITS + 1) {
		if (!gn_sha256_parse(text, strcspn(text, ","), &ret[n++]))
			break;
		if (!text[GN_SHA256_DIGITS])
			return n;
	}
	return 0;
}

int gn_sha256_compare(const void *a, const void *b)
{
	return memcmp(a, b, GN_SHA256_DIGITS);
}

int gn_sha256_load(struct gn_err *err)
{
	return gn_library_load(GN_FILE_libcrypto, CRYPTO(GN_FUNCTION_NAME), &crypto, err);
}

static int digest(EVP_MD_CTX *context, int fd, off_t size, unsigned char *ret)
{
	char block[65536];

	if (!context || !crypto.EVP_DigestInit(context, crypto.EVP_sha256()))
		return -ENOMEM;
	for (off_t at = 0, n; at < size; at += n) {
		n = pread(fd, block, (size_t)GN_MIN(size - at, (off_t)sizeof(block)), at);
		if (n <= 0)
			return n ? -errno : -ENODATA;
		crypto.EVP_DigestUpdate(context, block, (size_t)n);
	}
	return crypto.EVP_DigestFinal(context, ret, NULL) ? 0 : -EIO;
}

int gn_sha256_of_file(int fd, off_t size, struct gn_sha256 *ret)
{
	EVP_MD_CTX *context = crypto.EVP_MD_CTX_new();
	unsigned char bytes[GN_SHA256_DIGITS / 2] = { 0 };
	const int r = digest(context, fd, size, bytes);

	crypto.EVP_MD_CTX_free(context);
	for (size_t i = 0; r == 0 && i < sizeof(bytes); i++)
		snprintf(ret->text + 2 * i, 3, "%02x", bytes[i]);
	return r;
}
