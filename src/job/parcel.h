/* SPDX-License-Identifier: MIT */
/*
 * What travels between machines, jobs and their answers: a JSON object in one line, and behind it the files
 * that it lists. See gossipnet-queue(7), MESSAGES.
 */
#ifndef GN_JOB_PARCEL_H
#define GN_JOB_PARCEL_H

#include "util/buffer.h"
#include "util/err.h"
#include "util/json_fields.h"

enum { GN_JOB_MAX = 64 << 20, GN_ANSWER_MAX = 1 << 30 }; /* bytes */

/* One that is being made; the caller sets @head, which is taken over and may be NULL, and @max. */
struct gn_packing {
	json_t *head;
	size_t max;
	struct gn_buffer contents;
};

/* The file @from, to be unpacked as @path; NULL: an empty folder. Return: 0; -EFBIG, before it is read;
 * -Exxx. */
int gn_packing_add(struct gn_packing *p, const char *path, const char *from, struct gn_err *err);

/* A file, or a folder with its folders and regular files; no link in it is followed. */
int gn_packing_add_tree(struct gn_packing *p, const char *path, const char *from, struct gn_err *err);

/* @ret: the caller's. */
int gn_packing_close(const struct gn_packing *p, struct gn_buffer *ret, struct gn_err *err);
void gn_packing_done(struct gn_packing *p);

/* One that has come; zeros at first. */
struct gn_parcel {
	json_t *head;
	const char *contents; /* borrowed */
	size_t n;
};

/* Return: 0 or -EBADMSG. */
int gn_parcel_open(const char *bytes, size_t n, struct gn_parcel *ret, struct gn_err *err);

/* Make its files below @root, where none of them is. Return: 0; -EBADMSG: one is not what its hash says;
 * -Exxx. */
int gn_parcel_unpack(const struct gn_parcel *p, const char *root, struct gn_err *err);
void gn_parcel_done(struct gn_parcel *p);

#endif
