/* SPDX-License-Identifier: MIT */
/*
 * Decides which files a replay sees. The programs always see the paths of the original. The contents come
 * from an unpacked archive, from the present place of the project, or from the machine. A file with the
 * original's contents also gets its owner, mode and time, and any other one is named as a change.
 */
#pragma once

#include "live/uml/inputs.h"

#define GN_ARCHIVE_ROOT "root" /* in an unpacked archive: has the files under their original paths */

struct gn_view {
	struct gn_inputs then, now;    /* empty for the result of a version that recorded no inputs */
	const char *archive;	       /* the directory GN_ARCHIVE_ROOT, or "" */
	const char *project, *present; /* its path in the original and on this machine, or "" */
	const char *origin;   /* the present path of the topology file that the original ran, or "" */
	const char **changes; /* for each input of @then: the end of a sentence about it, or NULL */
	size_t n_changes;
};

/* Call gn_view_done() even after a failure. Return: 0 or -Exxx. */
int gn_view_open(const char *result, struct gn_view *ret, struct gn_err *err);
void gn_view_done(struct gn_view *v);

/* Return the user's own copy of the project. For an archive, that is one in the working directory, if there
 * is any. */
const char *gn_view_own_project(struct gn_view *v);
