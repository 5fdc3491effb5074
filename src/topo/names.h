/* SPDX-License-Identifier: MIT */
/* Hash table of the node and group names in a topology. A group named n has the members n1, n2 and so on.
 * Member names are not stored; a lookup parses their numeric suffix. */
#pragma once

#include "config/diagnostics.h"

struct gn_name {
	const char *text;      /* borrowed */
	uint32_t first, count; /* node IDs first .. first + count - 1 */
	/* For a class, the range is that of its group, and only[i] tells whether node first + i belongs to
	 * the class. NULL for any other name. */
	const bool *only;
	bool group, from_zero; /* see struct gn_group */
	bool broken;	       /* the entry has an error, so its member count is unknown */
	struct gn_location place;
};

struct gn_names {
	struct gn_name *names;
	size_t n, cap;
	uint32_t *slots; /* open addressing: index into names plus 1, or 0 if free */
	size_t n_slots;	 /* a power of two */
};

/**
 * gn_names_add() - add a node or group name to the name table of a topology.
 *
 * Only identical names are detected as duplicates. The caller must check that a name such as "n3" does not
 * clash with the third node of a group "n".
 *
 * Return: NULL, or the entry that already has the name.
 */
const struct gn_name *gn_names_add(struct gn_names *t, const struct gn_name *name);

/* Return the node or group entry named @text, or NULL. */
const struct gn_name *gn_names_find(const struct gn_names *t, const char *text);

/* Return the group of nodes that contains the node named @text (the group "n" for "n3"), or NULL.
 * @ret_number receives the node's position within the group, counted from 1. */
const struct gn_name *gn_names_group_of(const struct gn_names *t, const char *text, uint32_t *ret_number);

/* Return the group of nodes whose name followed by a number gives @text, even if the group has fewer nodes
 * than that number (the group "n" of 10 nodes for "n99"). Return NULL if there is no such group. */
const struct gn_name *gn_names_group_like(const struct gn_names *t, const char *text);

/* Find the nodes that @text names: an entry without errors, or one member of such a group. Return false if
 * there are none. */
bool gn_names_resolve(const struct gn_names *t, const char *text, struct gn_name *ret);

/* Free the name table. The name strings belong to the caller and are not freed. */
void gn_names_done(struct gn_names *t);

/* Return whether the node ID @node belongs to @name, an entry that names a single node, a group or a
 * class. */
static inline bool gn_name_includes(const struct gn_name *name, uint32_t node)
{
	return node - name->first < name->count && (!name->only || name->only[node - name->first]);
}
