/* SPDX-License-Identifier: MIT */
/* Parses EDN, and JSON as a dialect of it, one value at a time. Scalars keep their text. */
#pragma once

#include "util/err.h"

/* A value. The members of a collection follow it in memory, and those of a map are names and values in turn.
 */
struct gn_edn {
	const char *text; /* of a scalar, without its quotes or the colon of a keyword */
	uint32_t n;	  /* the length of the text, or the number of members */
	uint32_t size;	  /* the number of values that this one consists of, including itself */
	enum { GN_EDN_NIL, GN_EDN_SCALAR, GN_EDN_ESCAPED, GN_EDN_LIST, GN_EDN_SET, GN_EDN_MAP } kind;
	bool is_quoted;
};

struct gn_edn_parser {
	const char *at, *end;
	uint32_t line; /* of .at; after an error, of its place */
	struct gn_edn *values;
	size_t n_values, values_cap;
};

/* Skip white space and comments. Return: the next byte, or EOF. */
int gn_edn_peek(struct gn_edn_parser *p);

/* Parse the next value and append it to p->values, which the caller empties and frees. Return: 0 or -Exxx. */
int gn_edn_parse(struct gn_edn_parser *p, struct gn_err *err);

/* The functions below take NULL for nil. */

static inline bool gn_edn_is_collection(const struct gn_edn *v)
{
	return v && v->kind >= GN_EDN_LIST;
}

static inline bool gn_edn_is_nil(const struct gn_edn *v)
{
	return !v || v->kind == GN_EDN_NIL;
}

static inline const struct gn_edn *gn_edn_next(const struct gn_edn *member)
{
	return member + member->size;
}

/* Return whether @v is the keyword, symbol or string @word. */
bool gn_edn_is(const struct gn_edn *v, const char *word);

/* Return the value of @v if it is a natural number below 2^61, or else -1. */
int64_t gn_edn_natural(const struct gn_edn *v);
