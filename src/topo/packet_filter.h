/* SPDX-License-Identifier: MIT */
/* Packet filters for Ethernet frames, written in tcpdump's syntax; see pcap-filter(7). */
#pragma once

#include "util/err.h"

struct gn_packet_filter;

/* Compile a packet filter, without querying DNS for host names. Return 0, or -EINVAL if libpcap
 * rejects the filter or is not available. */
int gn_packet_filter_new(const char *text, struct gn_packet_filter **ret, struct gn_err *err);
struct gn_packet_filter *gn_packet_filter_free(struct gn_packet_filter *f);

/* Return whether a frame matches the filter. @size is the frame's original length, and @captured is the
 * number of bytes in @frame. */
bool gn_packet_matches(const struct gn_packet_filter *f, const uint8_t *frame, uint32_t size,
		       uint32_t captured);
