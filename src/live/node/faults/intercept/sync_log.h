/* SPDX-License-Identifier: MIT */
/* The latest syncs of a node, in shared memory. Several processes add to the ring, and none of them waits for
 * the main process, which copies it to the table `sync`. */
#pragma once

#include <stdbool.h>
#include <string.h>

#include "util/time.h"

enum { GN_SYNC_LOG_SIZE = 256, GN_SYNC_PATH_MAX = 110 };

struct gn_sync_log {
	_Atomic uint64_t n;
	struct gn_logged_sync {
		_Atomic uint64_t number; /* from 1; 0 while the entry is being written */
		gn_time t;		 /* CLOCK_REALTIME, which no time namespace shifts */
		uint8_t failed;
		char path[GN_SYNC_PATH_MAX + 1]; /* the end of a longer path; "" if no file is named */
	} ring[GN_SYNC_LOG_SIZE];
};

static inline void gn_sync_log_add(struct gn_sync_log *log, const char *path, bool failed)
{
	const uint64_t i = log->n++;
	struct gn_logged_sync *s = &log->ring[i % GN_SYNC_LOG_SIZE];
	const size_t kept = strnlen(path, GN_SYNC_PATH_MAX);

	s->number = 0;
	s->t = gn_wall_now();
	s->failed = failed;
	memcpy(s->path, path + strlen(path) - kept, kept + 1);
	s->number = i + 1;
}
