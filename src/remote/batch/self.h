/* SPDX-License-Identifier: MIT */
/* Upload of the running gossipnet executable with its shared libraries and dynamic loader, for a machine
 * that lacks them. */
#ifndef GN_REMOTE_BATCH_SELF_H
#define GN_REMOTE_BATCH_SELF_H

#include "remote/batch/cluster.h"
#include "remote/batch/upload.h"

#define GN_BATCH_PROGRAM "bin/gossipnet"

/*
 * Add the running gossipnet executable and its shared libraries to @u, the set of files to upload to a
 * remote machine. @directory is the absolute remote path where they will be unpacked; the executable works
 * only there. If @live is true, also add the libraries that live (not simulated) runs load on demand.
 */
int gn_upload_add_self(struct gn_upload *u, const char *directory, bool live, struct gn_err *err);

/* Like gn_upload_add_self(), but add the file of the key `send` if @c has one. @architecture is the output of
 * `uname -m` on the machine. */
int gn_upload_add_program(struct gn_upload *u, const struct gn_hpc_cluster *c, const char *directory,
			  const char *architecture, bool live, struct gn_err *err);
/* Return the shell commands that turn the files of gn_upload_add_program() into GN_BATCH_PROGRAM. */
const char *gn_upload_unpack_program(const struct gn_hpc_cluster *c);

/* The format of a script that prints the version of the executable %s, and the check of its @output. */
#define GN_BATCH_PRINT_VERSION "set -- %s; \"$1\" batch version 2>/dev/null || \"$1\" --version"
int gn_check_remote_version(const struct gn_hpc_cluster *c, char *output, struct gn_err *err);

#endif
