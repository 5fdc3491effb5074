/* SPDX-License-Identifier: MIT */
/* Interprets a YAML scalar as a boolean, a number (YAML 1.2, section 10.3.2), a count such as 1k, or one line
 * of text, and warns of spellings that are easily misread. */
#pragma once

#include "config/yaml.h"

struct gn_key;

enum { GN_NUMBER_TEXT = 128 };

/* Return "true" or "false" if @y is any spelling of that boolean, and otherwise the text of @y. */
const char *gn_scalar_keyword(const struct gn_yaml *y);

/* If @y is a number such as +5, 0x1f, 0o17, .5 or 1e-3, write its exact value in plain decimal notation to
 * @buf and return @buf. Otherwise return the text of @y. */
const char *gn_scalar_number(const struct gn_yaml *y, char buf[GN_NUMBER_TEXT]);

/* Like gn_scalar_number() for a count with the suffix k (1000) or M, as in 1k, which may end in "/s" if
 * @per_second. Return: @buf, or NULL if @text has no such suffix. */
const char *gn_scalar_count(const char *text, bool per_second, char buf[GN_NUMBER_TEXT]);

/* Like gn_parse_u64(), but also accept a count such as 1k. */
bool gn_parse_count(const char *text, uint64_t *ret);

/* Return whether the key @k takes such a count. A number of bytes does not, because its k could be 1024. */
bool gn_key_takes_count(const struct gn_key *k);

/* If @text is a rate such as 10Mbps, which tc(8) reads as bytes and most people as bits, write a warning to
 * @ret and return true. */
bool gn_rate_warning(const char *text, struct gn_err *ret);

/*
 * Check that @y, the value of the key @key, is a single line, as a name or a path must be. Final line breaks
 * are removed from the tree, and the other line breaks of a block scalar become spaces, with a warning.
 * Return: false after reporting an error; true also if @y is not a scalar.
 */
bool gn_scalar_line(const struct gn_yaml *y, const char *key, struct gn_diagnostics *diag);
