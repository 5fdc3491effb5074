/* SPDX-License-Identifier: MIT */
/* Converts parsed topology keys into typed values: link shaping, delay distribution tables, link profiles
 * and protocol parameters. */
#pragma once

#include "config/keys.h"

/*
 * In the YAML tree @root of a topology file, replace each `profile:` key with the link shaping values
 * (delay, loss and so on) of the profile that the key names. Call this before schema validation. Errors
 * are added to the diagnostics of @r.
 */
void gn_profiles_apply(struct gn_yaml_reader *r, struct gn_yaml *root);

/*
 * Load the netem delay distribution table that the topology value @f names (such as "normal") into *@ret.
 * Each table file is read only once. *@ret is NULL for the uniform distribution, which needs no table.
 * Return: false after reporting an error.
 */
bool gn_distribution_decode(struct gn_yaml_reader *r, const struct gn_field *f,
			    const struct gn_distribution **ret);

/* Load the packet-delivery trace that the topology value @f names into *@ret, which is NULL for "none". Each
 * file is read only once. Return: false after reporting an error. */
bool gn_trace_decode(struct gn_yaml_reader *r, const struct gn_field *f, const struct gn_trace **ret);

/* Return the file path of the netem delay distribution table that the YAML value @written names, if the
 * table is the user's own: given as a path, or found in the directory $TC_LIB_DIR. Return NULL otherwise. */
const char *gn_distribution_user_path(struct gn_yaml_reader *r, const struct gn_yaml *written);

/*
 * Enumerate the directories that hold the link profiles (files of preset delay, loss and rate values)
 * shipped with gossipnet. Write the path of the @i-th directory to @buf. Return: @buf, or NULL if @i is
 * past the last directory.
 */
const char *gn_profile_dir(size_t i, char *buf, size_t size);

/*
 * Decode and validate the shaping keys (delay, loss, rate and so on) of a link. @both applies to both
 * directions, and @a_to_b and @b_to_a override it for one direction each. @ret receives the settings from
 * a to b, then from b to a. Return: false after reporting an error.
 */
bool gn_shape_decode(struct gn_yaml_reader *r, const struct gn_raw_shape *both,
		     const struct gn_raw_shape *a_to_b, const struct gn_raw_shape *b_to_a,
		     struct gn_shape ret[2]);

/**
 * gn_shape_decode_change() - decode the shaping keys (delay, loss and so on) that a scheduled `set` action
 * changes in one direction of a link.
 * @both: the keys given for both directions.
 * @own: the keys given for this direction only, which override @both; may be NULL.
 * @ret_fields: receives the mask (enum gn_shape_field) of the keys that are present.
 *
 * Conflicts between the values are not detected here, because they depend on the link's other settings at
 * the time of the change.
 *
 * Return: false after reporting an error.
 */
bool gn_shape_decode_change(struct gn_yaml_reader *r, const struct gn_raw_shape *both,
			    const struct gn_raw_shape *own, struct gn_shape *ret, uint32_t *ret_fields);

/* Return the parameter of protocol @q called @name, or NULL. */
const struct gn_parameter *gn_parameter_find(const struct gn_protocol *q, const char *name);

/* Buffer size for gn_parameter_text(). */
#define GN_PARAMETER_TEXT (GN_UNIT_TEXT + 1)
/* Format @value, a value of the gossip protocol parameter @k, as it would be written in a topology file.
 * Return: @buf or a string constant. */
const char *gn_parameter_text(const struct gn_parameter *k, int64_t value, char buf[GN_PARAMETER_TEXT]);

/* A cached delay distribution table. distribution.values is NULL if the table file has errors. */
struct gn_delay_table {
	struct gn_delay_table *next;
	const char *path;
	struct gn_distribution distribution;
};
