/* SPDX-License-Identifier: MIT */
/* Disables the offloads of an interface: checksums where Open vSwitch needs that, and segmentation (GSO,
 * TSO, GRO). The latter merge many packets into one of up to 64 KB, which netem would drop and count
 * as a single packet. They are disabled on every interface of an emulated network, even on links without
 * netem: such a link may get netem later, and could pass merged packets on to a link that has it. */
#pragma once

#include "util/err.h"

#define GN_OFFLOAD_BLOCKS 8 /* blocks of 32 features; Linux uses two */

/* A bitmap of the interface features that must be disabled. All zeros before gn_offload_init(). */
struct gn_offload {
	uint32_t n_blocks;
	uint32_t off[GN_OFFLOAD_BLOCKS];
};

/* Find out which interface features of this kernel are segmentation offloads, and store them in @o.
 * @interface may be any interface in the network namespace of @socket. */
int gn_offload_init(struct gn_offload *o, int socket, const char *interface, struct gn_err *err);

/* Disable the segmentation offloads of @interface. @socket is any kind of socket in its namespace. */
int gn_offload_disable(const struct gn_offload *o, int socket, const char *interface, struct gn_err *err);

/* Disable transmit checksum offload. A veth otherwise never fills in checksums, which breaks user-space
 * programs that read frames and forward them. */
int gn_offload_disable_checksums(int socket, const char *interface, struct gn_err *err);

/* Return whether the ethtool feature named @feature is a segmentation or receive offload, such as TSO or
 * GRO, which makes the kernel handle several packets as one. */
bool gn_offload_merges(const char *feature);
