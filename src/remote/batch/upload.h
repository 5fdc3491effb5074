/* SPDX-License-Identifier: MIT */
/*
 * Builds the upload that installs a matching version of gossipnet, and the files that accompany it, on a
 * machine over one ssh connection.
 *
 * A static executable could not load protocol plugins. An executable that is started through the dynamic
 * loader has the loader as its /proc/self/exe, which live runs execute. So the uploaded copy is patched to
 * refer to the loader and the libraries that are uploaded with it.
 */
#pragma once

#include "remote/batch/cluster.h"
#include "remote/job/envelope.h"
#include "remote/machine/shell.h"

/* The files of an upload and the shell commands that unpack them. Zero-initialize the struct. */
struct gn_upload {
	struct gn_buffer bytes;
	struct gn_script unpack;
};

/* Add a file to the upload. @name is relative to the remote directory, and @mode is as for chmod(2). */
void gn_upload_add(struct gn_upload *u, const char *name, unsigned mode, const char *bytes, size_t n);
int gn_upload_add_file(struct gn_upload *u, const char *name, unsigned mode, const char *path,
		       struct gn_err *err);

/*
 * Make the remote shell call @c perform the upload @u. The file contents become the call's standard input,
 * and commands that create each file atomically in the current directory are appended to its script. @u
 * must outlive @c.
 */
void gn_upload_attach(const struct gn_upload *u, struct gn_shell_call *c);
void gn_upload_done(struct gn_upload *u);

#define GN_BATCH_PROGRAM "bin/gossipnet"

/*
 * Add the file of the key `send` if @c has one, or else the running executable and its shared libraries,
 * which work only in the absolute remote @directory. @architecture is the output of `uname -m` on the
 * machine. @live adds the libraries that live runs load on demand.
 */
int gn_upload_add_program(struct gn_upload *u, const struct gn_hpc_cluster *c, const char *directory,
			  const char *architecture, bool live, struct gn_err *err);
/* Return the shell commands that turn the files of gn_upload_add_program() into GN_BATCH_PROGRAM. */
const char *gn_upload_unpack_program(const struct gn_hpc_cluster *c);

/* The format of a script that prints the version of the executable %s, and the check of its @output. */
#define GN_BATCH_PRINT_VERSION "set -- %s; \"$1\" batch version 2>/dev/null || \"$1\" --version"
int gn_check_remote_version(const struct gn_hpc_cluster *c, char *output, struct gn_err *err);
