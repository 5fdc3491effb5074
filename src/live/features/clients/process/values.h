/* SPDX-License-Identifier: MIT */
/*
 * The values that clients write, and how a workload finds them in the untrusted reply to a read.
 *
 * A reply in which no value is found is ambiguous: the key may have none, the reply may be an error message,
 * or the pointer or pattern may be wrong. To take it for an empty key would blame the service for a stale
 * read, and to ignore it would hide lost data. So it counts as empty only if it plainly is, or if `expect`
 * vouches for it. Otherwise the reading is doubtful, and no check of the history can pass.
 */
#pragma once

#include "topo/client.h"
#include "util/buffer.h"

enum { GN_VALUE_TEXT_SIZE = 17, GN_READING_MAX = 4 << 20 /* bytes of gn_reading.text */ };

/* Write the $VALUE of a request: 16 letters and digits, which base64 decodes and encodes without change. */
void gn_client_value(uint32_t instance, uint32_t number, char ret[GN_VALUE_TEXT_SIZE]);

/* Return the ID of the $VALUE in the @n bytes at @text, or 0 if they are anything else. Consecutive values of
 * an instance have consecutive IDs. */
uint64_t gn_value_id(const char *text, size_t n);

/* The values in one reply. A zeroed struct has none. */
struct gn_reading {
	uint64_t *ids; /* of those that are a $VALUE; sorted */
	size_t n_ids, cap_ids;
	size_t n_foreign;      /* the number of other values */
	uint64_t hash;	       /* of all values, regardless of their order */
	struct gn_buffer text; /* the column operation.value, without a NUL; empty for NULL */
	bool says_none;	       /* the place of a value is there, but empty */
	bool too_long;
};

enum gn_reading_result {
	GN_READING_VALID,
	GN_READING_MALFORMED, /* the service is at fault */
	GN_READING_DOUBTFUL,  /* the service or the topology may be at fault */
};

struct gn_reading_options {
	const struct gn_operation_plan *read;
	const struct gn_named_text *variables;
	bool is_set;
	bool is_proven; /* an earlier reply to this read has yielded a $VALUE */
};

/**
 * gn_reading_parse() - take the values from the @n bytes of @reply, which a NUL follows.
 * @ret: zeroed by the caller, who releases it with gn_reading_done() in any case.
 * @ret_why: unless the reading is valid, a constant text with the cause and any remedy.
 */
enum gn_reading_result gn_reading_parse(const struct gn_reading_options *o, const char *reply, size_t n,
					struct gn_reading *ret, const char **ret_why);
void gn_reading_done(struct gn_reading *r);

bool gn_reading_contains(const struct gn_reading *r, uint64_t id);

/* Compile the regular expression @text with the @variables replaced. Return: NULL if that fails. */
struct gn_pattern *gn_reply_pattern(const char *text, const struct gn_named_text *variables);
