/* SPDX-License-Identifier: MIT */
/* This program, for a machine that has none of its libraries. */
#ifndef GN_BATCH_SELF_H
#define GN_BATCH_SELF_H

#include "batch/upload.h"

#define GN_BATCH_PROGRAM "bin/gossipnet"

/* Add it, and its libraries in lib. It runs only in @folder, which is absolute. @live: also the libraries
 * that live runs may load. */
int gn_upload_add_self(struct gn_upload *u, const char *folder, bool live, struct gn_err *err);

#endif
