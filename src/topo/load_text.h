/* SPDX-License-Identifier: MIT */
/* Lower-level entry points of the topology loader. They load a topology from memory with custom size
 * limits, as fuzzers and tests do, and help to read other files that resemble topologies. */
#ifndef GN_TOPO_LOAD_TEXT_H
#define GN_TOPO_LOAD_TEXT_H

#include "config/yaml.h"

/* Return the size limits that gn_topology_load() enforces. */
const struct gn_limits *gn_limits_default(void);

/* Like gn_topology_load(), but with custom @limits and with the main file's content in @text. Diagnostics
 * use o->file as the file name. If @text is NULL, o->file is read. */
int gn_topology_load_text(const struct gn_load_options *o, const char *text, size_t n,
			  const struct gn_limits *limits, struct gn_topology **ret,
			  struct gn_diag_lines *errors);

/* Return whether the path of the override @assignment starts with one of the space-separated @keys. */
bool gn_override_has_key(const char *assignment, const char *keys);

/* Derive a topology name from a path: strip the directory and the .yaml suffix, and replace the characters
 * that are not allowed in a name. */
void gn_name_of_file(const char *file, char ret[GN_NODE_NAME_MAX + 1]);

#endif
