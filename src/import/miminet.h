/* SPDX-License-Identifier: MIT */
/*
 * Networks of Miminet, an emulator for teaching (https://github.com/mimi-net/miminet).
 *
 * The tree of the JSON becomes the tree of a topology, and no text on the way: so a value cannot become a
 * key or a second word of a command, and whatever is wrong with the topology has its place in the JSON.
 */
#ifndef GN_IMPORT_MIMINET_H
#define GN_IMPORT_MIMINET_H

#include "config/yaml.h"
#include "import/map.h"

bool gn_is_miminet(const char *text, size_t n);

/* For gn_load_options.translate. */
gn_translator gn_miminet_translate;

/* gn_import_text() for a text that is one. @map has the file's name, and gets the notes. */
int gn_miminet_import(struct gn_map *map, const char *text, size_t n, char **ret,
		      struct gn_mistakes *mistakes);

#endif
