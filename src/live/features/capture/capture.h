/* SPDX-License-Identifier: MIT */
/* Packet capture for a live run. A separate process writes the capture file, so that slow writes cannot
 * delay the run. */
#ifndef GN_LIVE_FEATURES_CAPTURE_CAPTURE_H
#define GN_LIVE_FEATURES_CAPTURE_CAPTURE_H

#include "live/net/network.h"
#include "live/shaper/tap.h"
#include "store/capture/capture.h"
#include "util/loop.h"

/* Bytes of memory that a packet capture needs for its ring buffer and for the packets still in flight. */
#define GN_CAPTURE_MEMORY (UINT64_C(64) << 20)

struct gn_live_capture;

/* Start the capture that the topology's `capture:` key describes, writing to the result directory @dir.
 * Call it after the network is built and before the run starts. The caller frees *@ret, even after a failure.
 */
int gn_live_capture_new(struct gn_network *net, const struct gn_topology *t, const char *dir,
			struct gn_live_capture **ret, struct gn_err *err);

/* Give the capture the start time of the run (CLOCK_MONOTONIC), which may be slightly in the future. */
void gn_live_capture_begin(struct gn_live_capture *c, gn_time start);

/* Stop capturing packets. The capture process continues to write the packets that it has already seen. Set
 * @drained if the link queues are empty: a packet that has not arrived by now is then recorded as lost. */
void gn_live_capture_stop(struct gn_live_capture *c, bool drained);

/*
 * Wait for the capture process to finish, and write the captured packets to the database table `packet`.
 * @ret_warning receives a warning for the user if packets are missing from the capture. Return: 0, or a
 * negative errno if the capture file is incomplete.
 */
int gn_live_capture_end(struct gn_live_capture *c, const struct gn_cancel_check *cancel,
			struct gn_store *store, char **ret_warning, struct gn_err *err);
struct gn_live_capture *gn_live_capture_free(struct gn_live_capture *c);

#endif
