/* SPDX-License-Identifier: MIT */
/*
 * Damages the files of a node: by a power loss (rollback.c), or by a flipped bit or a truncation
 * (corruption.c). The caller is in the node's sandbox and has only the rights of the node's program, which
 * may have written anything to the files and to the undo log.
 */
#pragma once

#include "live/node/faults/disk/undo_log.h"
#include "store/disk_damage.h"
#include "topo/disk.h"
#include "util/rand.h"

struct gn_damage {
	int root; /* the node's root directory */
	/* Both lists end with NULL. Files below a spared path stay as they are, unless they are also below an
	 * expendable one. */
	gn_strv spared, expendable;
	struct gn_rand rand;
	void (*report)(void *context, enum gn_damage_kind what, const char *path, uint64_t amount);
	void *context;
	/* A later power loss must not undo a corruption, on a real disk or in a mapped file. */
	bool syncs;
	const struct gn_undo_log *log;
};

bool gn_damage_spares(const struct gn_damage *d, const char *path);

/* Undo those changes in @log that a power loss at the time @when (CLOCK_REALTIME) loses under @model. */
int gn_roll_back(struct gn_damage *d, const struct gn_undo_log *log, enum gn_data_loss model, gn_time when,
		 struct gn_err *err);

/* Give the open file @fd a shadow with the contents that a rollback would leave, if there is room for one.
 * This function and the next leave @log locked. Return: 0 or -errno. */
int gn_create_shadow(const struct gn_undo_log *log, struct gn_inode inode, int fd);

/* Commit all shadows if @is_sync, or else those with old changes. @root is the node's root directory. */
int gn_write_back_shadows(const struct gn_undo_log *log, int root, bool is_sync);

/*
 * Apply @f, of a `flip-bit` or else a `truncate`, to one of the files below @dirs that match its path. Files
 * that have changed @since that time (CLOCK_REALTIME) are preferred. Report nothing if no file is suitable.
 */
int gn_corrupt(struct gn_damage *d, gn_strv dirs, const struct gn_disk_fault *f, bool flips, gn_time since,
	       struct gn_err *err);
