/* SPDX-License-Identifier: MIT */
/* Serialization of the payloads of control channel messages. Integers are little-endian. A string is a u32
 * length followed by its bytes, without a terminating NUL. */
#pragma once

#include "util/util.h"

enum { GN_MESSAGE_MAX = 64 * 1024 }; /* bytes of payload */

/* A buffer in which a message payload is serialized. Data that does not fit is dropped and sets @overflow,
 * so the caller needs to check for overflow only once, at the end. */
struct gn_pack {
	size_t len;
	bool overflow;
	uint8_t data[GN_MESSAGE_MAX];
};

void gn_pack_init(struct gn_pack *p);
void gn_pack_u32(struct gn_pack *p, uint32_t value);
void gn_pack_u64(struct gn_pack *p, uint64_t value);
void gn_pack_bytes(struct gn_pack *p, const void *data, size_t len);
void gn_pack_string(struct gn_pack *p, const char *s); /* NULL is written as "" */

void gn_pack_strings(struct gn_pack *p, char *const *list); /* @list is NULL-terminated */

/* Reader for an untrusted payload. Reading past the end sets @bad, and all later reads return 0 or NULL. */
struct gn_unpack {
	const uint8_t *at;
	size_t left;
	bool bad;
};

/* Start reading @data, which must stay valid until the last value has been read. */
void gn_unpack_init(struct gn_unpack *u, const void *data, size_t len);
uint32_t gn_unpack_u32(struct gn_unpack *u);
uint64_t gn_unpack_u64(struct gn_unpack *u);
/* Copy @len bytes to @ret, or zeros if the payload is too short. */
void gn_unpack_bytes(struct gn_unpack *u, void *ret, size_t len);
/* Read a string, which the caller frees. Return: NULL, with @u->bad set, if the string is truncated or
 * contains a NUL byte. */
char *gn_unpack_string(struct gn_unpack *u);

/* Read a list of strings from the payload. Return: a NULL-terminated array, which the caller frees with
 * gn_strings_free(); or NULL, with @u->bad set, if the payload is malformed. */
char **gn_unpack_strings(struct gn_unpack *u);
void gn_strings_free(char **list);
