/* SPDX-License-Identifier: MIT */
/* From what is written to values: links, tables of delays, profiles, parameters of protocols. */
#ifndef GN_CONFIG_DECODE_H
#define GN_CONFIG_DECODE_H

#include "config/keys.h"
#include "config/shape.h"
#include "gossipnet/protocol.h"

/* Before the walk: put what `profile:` names into the links, graphs and actions of a topology, as if it had
 * been written there. Return: 0 or -ENOMEM; mistakes go to the report. */
int gn_profiles_apply(struct gn_yaml_reader *r, struct gn_yaml *root);

/* The table that is named at a field, or NULL for a uniform distribution. Each is read once. Return:
 * false after a mistake. */
bool gn_distribution_decode(struct gn_yaml_reader *r, const struct gn_field *f,
			    const struct gn_distribution **ret);

/* Where the table is that @written names, if it is one of the user's own: by a path, or
 * in his TC_LIB_DIR. Else NULL. */
const char *gn_distribution_own_path(struct gn_yaml_reader *r, const struct gn_yaml *written);

/* The i-th folder of the profiles that came with this program, installed or in its source tree: in
 * @buf, or NULL past the last. */
const char *gn_profile_folder(size_t i, char *buf, size_t size);

/* Decode a link's shaping for both directions. Return: false after a mistake. */
bool gn_shape_decode(struct gn_yaml_reader *r, const struct gn_raw_shape *both,
		     const struct gn_raw_shape *a_to_b, const struct gn_raw_shape *b_to_a,
		     struct gn_shape ret[2]);

/* What is written of one direction (@own: what differs from @both, or NULL), the fields of it in *ret_fields,
 * enum gn_shape_field. Whether they go together depends on what is in force.
 * Return: false after a mistake. */
bool gn_shape_decode_change(struct gn_yaml_reader *r, const struct gn_raw_shape *both,
			    const struct gn_raw_shape *own, struct gn_shape *ret, uint32_t *ret_fields);

/* The protocol's parameter of that name, or NULL. */
const struct gn_parameter *gn_parameter_find(const struct gn_protocol *q, const char *name);

/* A parameter's value as it would be written. Return: @buf or a constant. */
#define GN_PARAMETER_TEXT (GN_UNIT_TEXT + 1)
const char *gn_parameter_text(const struct gn_parameter *k, int64_t value, char buf[GN_PARAMETER_TEXT]);

/* A table that was named. Its values are NULL if it has mistakes. */
struct gn_delay_table {
	struct gn_delay_table *next;
	const char *path;
	struct gn_distribution distribution;
};

#endif
