/* SPDX-License-Identifier: MIT */
/* Locates the data directories that are installed with gossipnet, such as the example topologies. */
#pragma once

#include <stddef.h>

/* Write to @buf the @i-th path at which the data directory @name ("topo" or "netem") may be found, in the
 * installation or in the source tree. Return: the path, or NULL if @i is past the last candidate. */
const char *gn_data_directory(const char *name, size_t i, char *buf, size_t size);
