/* SPDX-License-Identifier: MIT */
/*
 * Imports networks from Miminet, a network emulator for teaching (https://github.com/mimi-net/miminet).
 *
 * Miminet's parsed JSON is translated directly into the YAML tree of a topology, without generating and
 * parsing YAML text. Special characters in a value therefore cannot inject YAML keys or command arguments,
 * and error messages can point to the position in the JSON file.
 */
#pragma once

#include "config/yaml.h"
#include "import/map/map.h"

bool gn_is_miminet(const char *text, size_t n);

/* Translate Miminet JSON into a topology tree; a callback for gn_load_options.translate. */
gn_translator gn_miminet_translate;

/*
 * Convert @text, a network in the JSON format of the Miminet emulator, into the text of a topology file in
 * *@ret, which the caller frees. @map supplies the input's file name and receives the warnings. Return: 0,
 * -EINVAL with diagnostics in @errors, or -ENOMEM.
 */
int gn_miminet_import(struct gn_map *map, const char *text, size_t n, char **ret,
		      struct gn_diag_lines *errors);
