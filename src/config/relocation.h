/* SPDX-License-Identifier: MIT */
/* Lets a process load topologies whose absolute paths are valid only in the guest kernel of a replay. Their
 * files are read from elsewhere, and the resolved topology keeps the paths. named_files.c implements it. */
#pragma once

#include "config/yaml.h"

/* Use @locate, which returns where this machine has @path, or NULL if it does not know. It may be NULL. */
void gn_yaml_relocate(const char *(*locate)(const void *context, const char *path), const void *context);

/* Return that answer for the path @written, which may be NULL. */
const char *gn_yaml_relocated(const struct gn_yaml *written);
