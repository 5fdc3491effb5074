/* SPDX-License-Identifier: MIT */
/* Files that go to a machine with one connection. */
#ifndef GN_BATCH_UPLOAD_H
#define GN_BATCH_UPLOAD_H

#include "machine/shell.h"

/* Zeros at first. */
struct gn_upload {
	struct gn_buffer bytes;
	struct gn_script unpack;
};

/* @name: within the folder. @mode: as chmod(2) takes it. */
void gn_upload_add(struct gn_upload *u, const char *name, unsigned mode, const char *bytes, size_t n);
int gn_upload_add_file(struct gn_upload *u, const char *name, unsigned mode, const char *path,
		       struct gn_err *err);

/* Have @c, whose script is in the folder by now, make each file whole or not at all. It borrows from @u. */
void gn_upload_attach(const struct gn_upload *u, struct gn_shell_call *c);
void gn_upload_done(struct gn_upload *u);

/* All of a file. @ret: the caller's. */
int gn_batch_read(const char *path, struct gn_buffer *ret, struct gn_err *err);

#endif
