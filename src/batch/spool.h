/* SPDX-License-Identifier: MIT */
/*
 * Jobs as files that all nodes see. A job moves from todo to taken, and gives way to its answer in done or to
 * a sentence in failed. Only rename(2) is relied on, which NFS has; no locks, and no clocks.
 */
#ifndef GN_BATCH_SPOOL_H
#define GN_BATCH_SPOOL_H

#include "util/buffer.h"
#include "util/err.h"

#define GN_SPOOL_FOLDERS "todo taken done failed"
enum gn_spool_stage { GN_SPOOL_TODO, GN_SPOOL_TAKEN, GN_SPOOL_DONE, GN_SPOOL_FAILED, GN_SPOOL_STAGES };
enum { GN_SPOOL_PATH = 64, GN_SPOOL_LOAD = 32 << 20 /* bytes of one visit, beyond which no file is begun */ };

/* All of this is in the file's path, so a study that was killed learns from a listing where it stands. */
struct gn_spool_file {
	enum gn_spool_stage stage;
	uint32_t rank;	   /* the lowest is taken first */
	uint32_t first, n; /* those of these runs that were missing */
	uint32_t task;	   /* that took it */
};

/* Relative to the study's folder there. Return: @buf. */
const char *gn_spool_path(const struct gn_spool_file *f, char buf[GN_SPOOL_PATH]);
/* By rank. @ret: the caller's. Return: how many, or -Exxx. */
int gn_spool_list(enum gn_spool_stage stage, struct gn_spool_file **ret, struct gn_err *err);
/* Whole or not at all. */
int gn_spool_save(const struct gn_spool_file *f, const char *bytes, size_t n, struct gn_err *err);

/* What a visit carries. One without bytes means "remove it" on the way there, and "it is there" on the way
 * home. */
struct gn_spool_record {
	struct gn_spool_file file;
	const char *bytes;
	size_t n;
};

int gn_spool_record_add(struct gn_buffer *to, const struct gn_spool_record *record, struct gn_err *err);
/* The one at *@at, which moves on. @ret: borrows. Return: 0 or -EBADMSG. */
int gn_spool_record_next(const struct gn_buffer *from, size_t *at, struct gn_spool_record *ret,
			 struct gn_err *err);

/* There, in the folder: act on the records of standard input, and print one for each file. */
int gn_spool_visit(struct gn_err *err);
/* There, in the folder: carry out jobs until none is left or a signal comes. */
int gn_spool_task(bool trust, struct gn_err *err);

#endif
