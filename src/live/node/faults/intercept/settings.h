/* SPDX-License-Identifier: MIT */
/*
 * The current clock and disk faults of one node. The main process keeps them in a file, which the node's
 * supervisors and programs map. The file outlives the node's processes, so a fault survives a restart.
 */
#pragma once

#include <stdatomic.h>

#include "live/node/faults/intercept/sync_log.h"
#include "topo/disk_access.h"

/* During a run, this directory in the result has a subdirectory with these entries for each prepared node. No
 * node name starts with a dot. */
#define GN_SETTINGS_IN_RESULT "nodes/.faults"
#define GN_SETTINGS_FILE      "settings"
#define GN_UNDO_LOG_FILE      "undo-log" /* only the user of the run may read it */
#define GN_PRIVATE_DIR	      "private"	 /* likewise */
#define GN_SHADOWS_DIR	      GN_PRIVATE_DIR "/shadows"

/* Read-only paths in a node. */
#define GN_INTERCEPT_FILES    GN_INTERCEPT_DIR "/node"
#define GN_INTERCEPT_SETTINGS GN_INTERCEPT_FILES "/" GN_SETTINGS_FILE
#define GN_CLOCK_VDSO	      GN_INTERCEPT_DIR "/gossipnet-vdso"
#define GN_CLOCK_LIBRARY      GN_INTERCEPT_DIR "/libgossipnet-clock.so"

#define GN_WRITE_BACK_TIME     (30 * GN_SEC) /* Linux's default for vm.dirty_expire_centisecs */
#define GN_WRITE_BACK_INTERVAL (5 * GN_SEC)  /* and for vm.dirty_writeback_centisecs */

enum { GN_CLOCK_IDS = CLOCK_TAI + 1 };

/* The error of one clock: @offset ns when the true clock showed @since ns, and growing with the drift. */
struct gn_clock_error {
	_Atomic int64_t since, offset;
};

enum { GN_DISK_RULES = 16 };

/* The combined disk faults for one pattern of paths. The supervisors count the calls. */
struct gn_disk_rule {
	_Atomic uint32_t is_active, is_full, error_ppm[GN_DISK_ACCESSES];
	_Atomic uint64_t delay[GN_DISK_ACCESSES], write_rate_bps;
	_Atomic uint64_t matched[GN_DISK_ACCESSES], failed[GN_DISK_ACCESSES];
	char path[GN_DISK_PATTERN_MAX + 1]; /* changes only while the rule is not active */
};

struct gn_inode {
	uint64_t device, number, born;
};

enum { GN_SHADOWS_MAX = 1024 };

/* What is known about a mapped file besides its durable contents; see shadows.h. Times are CLOCK_REALTIME. */
struct gn_shadow {
	struct gn_inode file; /* zero in a free entry */
	gn_time was_clean;
	uint64_t is_resized, least_size, last_size; /* by the truncations since the last sync */
	/* The synchronous writes that are committed once they are certainly complete; .end is 0 for none. */
	struct gn_pending_write {
		uint64_t start, end, thread;
		gn_time t;
		uint64_t is_copied; /* the shadow has the data already */
	} synchronous;
};

struct gn_intercept_settings {
	/* A sequence lock for the clock settings: odd while the main process changes them. It is also a
	 * futex, which that process wakes after each change. */
	_Atomic uint32_t sequence;
	_Atomic uint32_t has_clock_fault;
	_Atomic uint32_t steps; /* how often the wall clock has jumped */
	_Atomic int64_t drift_ppm;
	struct gn_clock_error clocks[GN_CLOCK_IDS]; /* by clockid_t */
	_Atomic uint32_t has_periodic_timer;	    /* the tracer has seen a program start one */
	_Atomic uint32_t has_missed_wait;	    /* it could not make a wait or a timer follow a change */

	uint32_t prepared;	       /* mask of enum gn_preparation */
	_Atomic uint32_t disk_changes; /* incremented after each change of the rules */
	_Atomic uint32_t has_disk_fault;
	struct gn_disk_rule rules[GN_DISK_RULES];
	_Atomic uint64_t seed, draws; /* for the probabilities of errors */
	_Atomic uint64_t busy_until;  /* when the disk has completed the writes so far, CLOCK_REALTIME */
	_Atomic uint64_t log_end, log_compacted; /* see undo_log.c */
	_Atomic uint64_t
		failed_syncs; /* has the gn_inode_bit() of each file that kept the data of a failed sync */
	_Atomic uint32_t has_repeated_sync; /* a later sync of such a file has succeeded */
	/* The last change of data, and of names, that the log could not save and no sync has followed. */
	struct gn_unsaved_change {
		_Atomic uint64_t t, inode; /* CLOCK_REALTIME, or 0; the file, or 0 if there are several */
	} unsaved_data, unsaved_names;

	/* A supervisor has found that a fault does not reach a process. The text is untrusted. */
	_Atomic uint32_t failure_claimed, failed;
	char failure[256];
	_Atomic uint32_t needs_real_disk; /* a limit of the model has made the run fail */

	_Atomic uint32_t wanted_io_uring, has_set_attributes;
	_Atomic uint32_t n_shadows;
	_Atomic gn_time next_write_back;
	struct gn_shadow shadows[GN_SHADOWS_MAX];
	struct gn_sync_log syncs;
};

static inline uint64_t gn_inode_bit(uint64_t inode)
{
	return UINT64_C(1) << inode % 64;
}

/* Let all changes of the node's files so far be durable. */
static inline void gn_undo_log_clear(struct gn_intercept_settings *s)
{
	s->unsaved_data.t = s->unsaved_names.t = 0;
	s->log_end = s->log_compacted = 0;
	s->n_shadows = 0;
}

/* Return how many ns a clock gains in @elapsed ns. */
static inline int64_t gn_clock_gain(int64_t elapsed, int64_t drift_ppm)
{
	const int64_t ppm_q56 = 72057594038; /* 2^56 / 10^6; a division would slow down each reading */

	return (int64_t)(__extension__(__int128) elapsed * (drift_ppm * ppm_q56) >> 56);
}
