/* SPDX-License-Identifier: MIT */
/* Enumerations for the keyword values of a topology file. Each enum has the same order as its list of
 * keywords in keys.c. */
#pragma once

#include "config/node_kind.h"
#include "config/verbs.h"

#define GN_NODE_NAME_MAX 63

enum gn_overlay {
	GN_OVERLAY_FULL,
	GN_OVERLAY_RING,
	GN_OVERLAY_GRID,
	GN_OVERLAY_K_REGULAR,
	GN_OVERLAY_ERDOS_RENYI,
	GN_OVERLAY_BARABASI_ALBERT,
	GN_OVERLAY_WATTS_STROGATZ,
	GN_OVERLAY_CHUNG_LU,
	GN_OVERLAY_NEIGHBOURS,
	GN_OVERLAY_FILE,
	GN_OVERLAY_K_OUT,
};

/* The congestion control algorithm of the streams between gossip members. */
enum gn_congestion_control { GN_CUBIC, GN_RENO };

enum gn_record_level {
	GN_RECORDS_ARRIVALS,
	GN_RECORDS_CALLS,    /* arrivals, plus every gossip exchange with a peer */
	GN_RECORDS_FIRST,    /* only the first arrival of each event at each node */
	GN_RECORDS_COVERAGE, /* the coverage curve of each event instead of its arrivals; simulator only */
};

enum gn_graph {
	GN_GRAPH_STAR,
	GN_GRAPH_LINE,
	GN_GRAPH_RING,
	GN_GRAPH_GRID,
	GN_GRAPH_TREE,
	GN_GRAPH_FULL,
	GN_GRAPH_K_REGULAR,
	GN_GRAPH_ERDOS_RENYI,
	GN_GRAPH_BARABASI_ALBERT,
	GN_GRAPH_WATTS_STROGATZ,
	GN_GRAPHS,
};

/* The restart policy for a node's program that exits on its own. */
enum gn_restart { GN_RESTART_NEVER, GN_RESTART_ON_FAILURE, GN_RESTART_ALWAYS };

enum gn_until { GN_UNTIL_DURATION, GN_UNTIL_INFORMED, GN_UNTIL_DONE, GN_UNTIL_EXITED, GN_UNTIL_COMMAND };

/*
 * The result that a scheduled shell command must have to pass: success, failure, either, or a given
 * output. A topology file selects the first three with a keyword, and GN_EXPECTED_OUTPUT with {output:
 * ...}. GN_EXPECTED_CRASH is for faults instead of commands.
 */
enum gn_expected_result {
	GN_EXPECTED_OK,
	GN_EXPECTED_FAIL,
	GN_EXPECTED_ANY,
	GN_EXPECTED_CRASH,
	GN_EXPECTED_OUTPUT
};

enum gn_speaks { GN_SPEAKS_NOTHING, GN_SPEAKS_MAELSTROM };

enum gn_expect { GN_EXPECT_RUNNING, GN_EXPECT_EXIT_0, GN_EXPECT_ANY, GN_EXPECT_NO_FAILURE };

enum gn_disk_mode {
	GN_DISK_NORMAL,
	GN_DISK_FULL,
	GN_DISK_SLOW,
	GN_DISK_READ_ERRORS,
	GN_DISK_WRITE_ERRORS,
	GN_DISK_SYNC_ERRORS
};

enum gn_disk_kind { GN_DISK_MODEL, GN_DISK_EXT4, GN_DISK_XFS };

/* What a power loss does to the changes of files that were not synced. */
enum gn_data_loss { GN_LOSE_NOTHING, GN_LOSE_WRITES, GN_LOSE_SECTORS, GN_LOSE_METADATA };

enum gn_lan_kind { GN_LAN_DIRECT, GN_LAN_ETHERNET };

enum gn_routing { GN_ROUTING_STATIC, GN_ROUTING_MANUAL, GN_ROUTING_OSPF };

enum gn_stp { GN_STP_OFF, GN_STP_CLASSIC, GN_STP_RAPID };

/* The type of a network interface. The tunnel types come first, in the order of the keywords of `tunnel:`. */
enum gn_interface_type {
	GN_INTERFACE_VXLAN,
	GN_INTERFACE_IPIP,
	GN_INTERFACE_GRE,
	GN_INTERFACE_VLAN,
	GN_INTERFACE_BRIDGE,
	GN_INTERFACE_PORT,
};
