/* SPDX-License-Identifier: MIT */
/*
 * An envelope is the message format in which jobs are sent to remote workers and results are sent back: a
 * JSON header on one line, followed by the contents of the files that the header lists. See MESSAGES in
 * gossipnet-queue(7).
 */
#pragma once

#include "util/buffer.h"
#include "util/err.h"
#include "util/json_fields.h"

enum { GN_JOB_MAX = 64 << 20, GN_ANSWER_MAX = 1 << 30 }; /* size limits in bytes */

/* Read a whole file of at most 1 GiB into @ret, which the caller releases. */
int gn_job_read_file(const char *path, struct gn_buffer *ret, struct gn_err *err);

/*
 * Builder for an envelope, a message that consists of a JSON header and the contents of files. The caller
 * sets @max, the size limit in bytes, and @head, the header, which the builder then owns. @head may be
 * NULL if its allocation failed.
 */
struct gn_envelope_writer {
	json_t *head;
	size_t max;
	struct gn_buffer contents;
	bool skip_large_files; /* gn_envelope_add_tree() leaves out the files that exceed @max */
	size_t n_skipped;
	const char *excluded; /* a directory that gn_envelope_add_tree() leaves out, or NULL */
	char omitted[256];    /* an entry of a tree that is no regular file or readable directory, or "" */
};

/*
 * Add the local file @from to the message (envelope) being built; the receiver unpacks it as @path. If
 * @from is NULL, add an empty directory. Return: 0; -EFBIG if the message would exceed its size limit;
 * another -Exxx.
 */
int gn_envelope_add(struct gn_envelope_writer *p, const char *path, const char *from, struct gn_err *err);

/* Add the local file or directory tree @from to the message (envelope) being built; the receiver unpacks
 * it as @path. Only regular files are included, and symbolic links inside the tree are skipped. */
int gn_envelope_add_tree(struct gn_envelope_writer *p, const char *path, const char *from,
			 struct gn_err *err);

/* Serialize the message (envelope) that @p has built, its JSON header followed by the file contents, into
 * the buffer @ret, which the caller releases. */
int gn_envelope_finish(const struct gn_envelope_writer *p, struct gn_buffer *ret, struct gn_err *err);
void gn_envelope_writer_done(struct gn_envelope_writer *p);

/* A received job or result message (an envelope): its parsed JSON header and the file contents that follow
 * the header. */
struct gn_envelope {
	json_t *head;
	const char *contents; /* borrowed from the received bytes */
	size_t n;
};

/* Split the received job or result message in @bytes into its JSON header, which is parsed, and the file
 * contents. @ret points into @bytes. Return: 0, or -EBADMSG if the header is malformed. */
int gn_envelope_open(const char *bytes, size_t n, struct gn_envelope *ret, struct gn_err *err);

/* Extract the files of the received message @p into the directory @root; none of them may exist yet.
 * Return: 0; -EBADMSG if a file does not match its hash in the message header; another -Exxx. */
int gn_envelope_unpack(const struct gn_envelope *p, const char *root, struct gn_err *err);
void gn_envelope_done(struct gn_envelope *p);
