/* SPDX-License-Identifier: MIT */
/* Reads a latency table as the value of the topology key `network.matrix`. */
#pragma once

#include "topo/load/load.h"

/* For gn_load_options.read_table. A site of the table stands for the host or group of the same name, or of
 * that name in lowercase. Other sites are left out. */
gn_table_reader gn_network_matrix_read;
