/* SPDX-License-Identifier: MIT */
/* Measures and removes the node data of a result: the nodes' private directories and containers, and the
 * volumes. The output of programs and drivers is no part of it. */
#pragma once

#include <stdint.h>

/* Return the bytes that the readable node data of the result directory @dir takes on its disk. */
uint64_t gn_node_data_size(const char *dir);

/* Delete that data. The run must have ended. */
void gn_node_data_remove(const char *dir);
