/* SPDX-License-Identifier: MIT */
/*
 * The undo log of a node: what its processes have done to files, with the data that they overwrote. Every
 * change also reaches the real file at once, and only a power loss uses the log, so reads and mappings stay
 * native and no FUSE mount is needed. The log is a file beside the node's settings, so that it outlives the
 * supervisors, which all append to it.
 *
 * A call is recorded before it runs, so a record does not prove that the call succeeded. A sync counts from
 * its start, which keeps more data than necessary but never less.
 */
#pragma once

#include <sys/stat.h>

#include "live/node/faults/intercept/settings.h"
#include "util/err.h"

enum gn_undo_type {
	GN_UNDO_WRITE,	/* of .length bytes at .offset */
	GN_UNDO_RESIZE, /* to the size .offset */
	GN_UNDO_SYNC,
	GN_UNDO_SYNCHRONOUS_WRITE, /* somewhere in the .length bytes at .offset */
	GN_UNDO_ESCAPE,		   /* from now on, the file can change without a record */
	GN_UNDO_SYNC_NAMES,	   /* of a directory, or of all if the path is empty */
	GN_UNDO_SYNC_ALL,
	GN_UNDO_CREATE, /* of a name; only a hard link has .file */
	GN_UNDO_RENAME, /* from the other path */
	GN_UNDO_EXCHANGE,
	GN_UNDO_REMOVE,
	GN_UNDO_REPLACE, /* the removal that is part of the next rename */
	GN_UNDO_TYPES
};

#define GN_UNDO_ENDLESS (UINT64_C(1) << 61) /* a length that reaches beyond the end of any file */

#define GN_WRITE_TIME_MAX GN_SEC /* from the record of a write until its data is in the file */

/* Of more synchronous writes to one file, the earlier ones count as syncs of the whole file. */
enum { GN_UNDO_RANGES_MAX = 64 };

/* In the log, the path, the other path and the saved bytes follow. The file is described as it was before. */
struct gn_undo_record {
	uint16_t type, is_durable;
	uint16_t path_size, other_size; /* with their NUL bytes */
	uint32_t thread, mode, uid, gid, links;
	uint16_t descriptor;
	uint8_t is_discarded;  /* a sync has failed to write the data */
	uint8_t uses_position; /* .offset is that of a descriptor, which threads may share */
	gn_time t;	       /* CLOCK_REALTIME */
	struct gn_inode file;
	uint64_t size, offset, length;
	uint64_t saved; /* the number of old bytes from .offset on */
};

struct gn_undo_log {
	int fd;
	struct gn_intercept_settings *settings;
	int shadows; /* the directory GN_SHADOWS_DIR */
};

static inline bool gn_undo_changes_data(const struct gn_undo_record *r)
{
	return r->type == GN_UNDO_WRITE || r->type == GN_UNDO_RESIZE;
}

static inline bool gn_undo_changes_name(const struct gn_undo_record *r)
{
	return r->type == GN_UNDO_CREATE || r->type == GN_UNDO_RENAME || r->type == GN_UNDO_EXCHANGE ||
	       r->type == GN_UNDO_REMOVE || r->type == GN_UNDO_REPLACE;
}

static inline bool gn_undo_removes(const struct gn_undo_record *r)
{
	return r->type == GN_UNDO_REMOVE || r->type == GN_UNDO_REPLACE;
}

/* Return whether no later file can have the same identity. Times of birth are coarse, and some file systems
 * lack them. */
static inline bool gn_undo_is_unmistakable(const struct gn_undo_record *r)
{
	return r->file.born && r->file.born + 20 * GN_MSEC < r->t;
}

struct gn_inode gn_inode_of(const struct statx *st);

/* A record, and where its saved bytes come from. */
struct gn_undo_entry {
	struct gn_undo_record r;
	const char *path, *other;
	const char *data; /* or NULL, to read them from .source */
	int source;
	struct gn_undo_file *file; /* in a loaded log; NULL if the record has none */
	/* In a loaded log: a synchronous write makes its range durable in the entries before this one. */
	const struct gn_undo_entry *range_until;
};

/* Append @n entries as one step. Return: 0, or a negative errno if the log has no room. */
int gn_undo_log_append(const struct gn_undo_log *log, const struct gn_undo_entry *entries, size_t n,
		       struct gn_err *err);

/* One life of an inode, whose number the file system may use again. */
struct gn_undo_file {
	struct gn_undo_entry **entries; /* in the order of the log */
	size_t n;
	const struct gn_undo_entry *escape; /* or NULL */
	bool is_removed;
	bool is_unnamed; /* it was opened with O_TMPFILE, and has not been linked */
};

/* A loaded log. Its changes have .is_durable set if they certainly survive a power loss. */
struct gn_undo_history {
	struct gn_undo_entry *entries, **by_file;
	struct gn_undo_file *files;
	size_t n, n_files, cap;
	void *map;
	size_t size;
};

/* Lock the log, and load it as of the time @now. Call gn_undo_history_done() even after a failure. */
int gn_undo_log_load(const struct gn_undo_log *log, gn_time now, struct gn_undo_history *ret,
		     struct gn_err *err);
void gn_undo_history_done(struct gn_undo_history *h);

/* Return the present life of @inode, or NULL. */
const struct gn_undo_file *gn_undo_file_of(const struct gn_undo_history *h, struct gn_inode inode);

/* Set .is_discarded of the write @e in the file of the log. Return: whether that succeeded. */
bool gn_undo_log_discard(const struct gn_undo_log *log, const struct gn_undo_history *h,
			 const struct gn_undo_entry *e);

/* Iterate over the pages of @e that a failed sync has discarded, and that no durable change has written
 * again, or no change at all if @trusts_all. *@next must begin at 0. Return: false after the last. */
bool gn_undo_next_discarded(const struct gn_undo_entry *e, bool trusts_all, uint64_t *next,
			    struct gn_undo_entry *ret);
