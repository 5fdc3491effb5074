/* SPDX-License-Identifier: MIT */
/* Packet capture in the userspace shaper, which writes the same rings as the eBPF programs of
 * live/shaper/tap_programs.h. */
#pragma once

#include <pthread.h>

#include "live/shaper/frame.h"
#include "live/shaper/tap.h"

struct gn_user_taps {
	pthread_mutex_t lock; /* held while a record is written */
	struct gn_user_tap *first;
	uint32_t packets; /* number of packets numbered so far */
};

/*
 * Start to write into the ring @fd, from gn_tap_create_memory(). @links tells by link whether to capture it;
 * the tap takes it over, even on failure. @bytes is the snapshot length. Return: 0 or -Exxx.
 */
int gn_user_taps_add(struct gn_user_taps *all, uint32_t id, int fd, bool *links, uint32_t bytes);
void gn_user_taps_remove(struct gn_user_taps *all, uint32_t id);

/* Record that a frame enters its link, and number the frame. */
void gn_user_taps_sent(struct gn_user_taps *all, struct gn_frame *f, gn_time t);
void gn_user_taps_arrived(struct gn_user_taps *all, const struct gn_frame *f, gn_time t);
