/* SPDX-License-Identifier: MIT */
/* Follows a file by its name, like `tail -F`, but also notices when the file is overwritten in place. */
#pragma once

#include <sys/stat.h>

#include "live/node/program/lines.h"
#include "util/loop.h"

struct gn_follower {
	const char *path;
	struct gn_event_loop *loop;
	struct gn_line_buffer *lines;
	struct gn_descriptor inotify;
	struct gn_timer poll;
	gn_dur poll_interval;
	int fd;			     /* -1 while the file does not exist */
	struct stat seen;	     /* the file's status at the last check */
	gn_time changed_at, read_at; /* when that status was first seen; when the file was last read */
	off_t offset;		     /* bytes read so far */
	uint64_t hash;		     /* of all those bytes */
	off_t recent;		     /* the offset at which the most recent read began */
	uint64_t hash_before_recent;
};

/* Pass everything that is written to the file @path from now on to @lines. The file need not exist yet. All
 * pointers are borrowed. */
int gn_follower_open(struct gn_follower *f, const char *path, struct gn_event_loop *loop,
		     struct gn_line_buffer *lines, struct gn_err *err);

/* Read all pending changes of the file now, including an unterminated last line. */
void gn_follower_flush(struct gn_follower *f);
