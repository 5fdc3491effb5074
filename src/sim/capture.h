/* SPDX-License-Identifier: MIT */
/*
 * Packet capture (`capture:`) in a simulation: synthesizes the frames that a live run would carry, with
 * the same addresses. Frames are buffered until the run ends, because the simulator computes a packet's
 * path ahead of time.
 */
#pragma once

#include "sim/network.h"
#include "store/capture/capture.h"

struct gn_sim_capture;

/* Create a capture for the topology @t, which must have `capture:`, to be written to @fd. The caller keeps
 * ownership of both. */
int gn_sim_capture_new(const struct gn_topology *t, int fd, struct gn_sim_capture **ret, struct gn_err *err);
struct gn_sim_capture *gn_sim_capture_free(struct gn_sim_capture *c);

/* Set the source node, destination node and payload of the current datagram. Call this before
 * gn_sim_network_move() and gn_sim_capture_sent(). */
void gn_sim_capture_datagram(struct gn_sim_capture *c, uint32_t from, uint32_t to, const uint8_t *data);

/*
 * Capture the frame of the datagram @f as it enters the link @direction at time @t. The frame counts as
 * lost until gn_sim_capture_arrives() is called for it. Return: the frame number, or 0 if the frame is not
 * captured. @ip is the packet's header, or NULL in a network that never fragments.
 */
uint32_t gn_sim_capture_sent(struct gn_sim_capture *c, uint32_t direction, const struct gn_sim_flight *f,
			     const struct gn_sim_ip *ip, gn_time t);

/* Set the time at which a captured frame arrives. GN_NEVER marks it as lost, for example on a cut link. */
void gn_sim_capture_arrives(struct gn_sim_capture *c, uint32_t number, gn_time when);

/* Write the capture file and, if @store is not NULL, the packet table. @now: the end of the run. Return: 0
 * or -Exxx. */
int gn_sim_capture_end(struct gn_sim_capture *c, gn_time now, struct gn_store *store, struct gn_err *err);
