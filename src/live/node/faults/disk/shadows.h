/* SPDX-License-Identifier: MIT */
/*
 * A store to a mapping makes no call that the undo log could record. A file that gets a writable mapping
 * therefore gets a shadow: a copy of its durable contents, to which each sync adds the sectors that differ.
 * The shadow lasts until the next power loss, and the undo log only tracks the names of the file meanwhile.
 *
 * The caller of these functions has locked the undo log. @fd is the file itself. They return 0 or -errno.
 */
#pragma once

#include "live/node/faults/disk/undo_log.h"
#include "util/rand.h"

/* Return the shadow of @file, or NULL. This needs no lock. */
struct gn_shadow *gn_shadow_of(const struct gn_undo_log *log, struct gn_inode file);

/* Return a descriptor of the copy, or -errno. */
int gn_shadow_open(const struct gn_undo_log *log, const struct gn_shadow *s);

/* Return an empty shadow, which is in use once the caller sets its .file; or NULL if too many exist. */
struct gn_shadow *gn_shadow_new(const struct gn_undo_log *log);

/* Make the pages from @start up to @end durable. An @end of GN_UNDO_ENDLESS includes the size. */
int gn_shadow_commit(const struct gn_undo_log *log, struct gn_shadow *s, int fd, uint64_t start,
		     uint64_t end);

/* Account for the call that @r describes, in place of a record in the undo log. */
int gn_shadow_record(const struct gn_undo_log *log, struct gn_shadow *s, int fd,
		     const struct gn_undo_record *r);

/* Commit the only pending synchronous write at once, with its @data, so that later stores to its pages can be
 * lost. */
int gn_shadow_copy_write(const struct gn_undo_log *log, struct gn_shadow *s, int fd, const char *data);

/* Commit the file if it has differed for GN_WRITE_BACK_TIME. Call this every few seconds. */
int gn_shadow_expire(const struct gn_undo_log *log, struct gn_shadow *s, int fd, gn_time now);

/* Roll back the file, or random sectors of it unless @rand is NULL. Return: the bytes that changed, or
 * -errno. */
int64_t gn_shadow_restore(const struct gn_undo_log *log, struct gn_shadow *s, int fd, struct gn_rand *rand);
