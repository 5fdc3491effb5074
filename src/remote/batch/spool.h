/* SPDX-License-Identifier: MIT */
/*
 * The spool directory: a job queue made of files on an HPC cluster's shared file system. A worker claims a
 * job by moving its file from todo/ to taken/, and later replaces it with a result in done/ or an error
 * message and logs in failed/. The queue relies only on rename(2), which works on NFS, and needs no locks
 * or clocks.
 */
#pragma once

#include "util/buffer.h"
#include "util/err.h"

#define GN_SPOOL_DIRECTORIES "todo taken done failed"
#define GN_SPOOL_LAYERS	     "layers" /* the archives of image layers, named by their digests */
enum gn_spool_stage { GN_SPOOL_TODO, GN_SPOOL_TAKEN, GN_SPOOL_DONE, GN_SPOOL_FAILED, GN_SPOOL_STAGES };
enum { GN_SPOOL_SYNC_MAX = 32 << 20 /* soft limit of bytes per sync */ };

/* A file in the spool directory, the file-based job queue on an HPC cluster. All fields are encoded in the
 * file's path, so gossipnet can recover the state of the queue from a directory listing after a crash. */
struct gn_spool_file {
	enum gn_spool_stage stage;
	uint32_t rank;	   /* position in the execution order; the lowest is taken first */
	uint32_t first, n; /* range of runs, of which the job contains the missing ones */
	uint32_t task;	   /* ID of the task that took the job */
};

/*
 * One record of the protocol that synchronizes the file-based job queue on an HPC cluster with the local
 * machine: a queue file and, optionally, its content. A record without content means "remove this file"
 * when sent to the cluster, and "this file exists" when sent back.
 */
struct gn_spool_record {
	struct gn_spool_file file;
	const char *bytes;
	size_t n;
};

int gn_spool_record_add(struct gn_buffer *to, const struct gn_spool_record *record, struct gn_err *err);
/*
 * Parse the next record (a job queue file and its content) from the buffer @from at the offset *@at, and
 * advance the offset. The content in @ret points into @from. Return: 0, or -EBADMSG if the record is
 * malformed.
 */
int gn_spool_record_next(const struct gn_buffer *from, size_t *at, struct gn_spool_record *ret,
			 struct gn_err *err);

/*
 * Synchronize the file-based job queue in the current directory with the submitting machine. This runs on
 * the HPC cluster: it writes or removes the files that the records on standard input specify, then prints
 * one record for each file in the queue.
 */
int gn_spool_sync(struct gn_err *err);
/*
 * Run one task of an HPC array job: execute jobs from the file-based queue in the current directory until
 * none is left or a signal arrives. @trust allows jobs to load plugins as root and to choose the users
 * that their programs run as.
 */
int gn_spool_task(bool trust, struct gn_err *err);
