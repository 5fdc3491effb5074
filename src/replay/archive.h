/* SPDX-License-Identifier: MIT */
/*
 * A result with the files that its programs have read, as one tar archive. It has only regular files, so
 * nothing that is unpacked can redirect a later entry. Links and directories exist only in the list of
 * inputs. The last entry has the digests of all others.
 */
#pragma once

#include "replay/original.h"

/* Write @o and the NULL-terminated trees @with to @file, and say on @out what it contains. Return: 0 or
 * -Exxx. */
int gn_archive_pack(const struct gn_original *o, const char *const *with, const char *file, bool lists_all,
		    FILE *out, struct gn_err *err);

/* Return whether the argument RUN of a command names an archive. */
bool gn_is_archive(const char *name);

/* Unpack the untrusted @file below the working directory, unless that has been done. *@ret receives the
 * directory, which the caller frees even after a failure. Return: 0 or -Exxx. */
int gn_archive_unpack(const char *file, char **ret, struct gn_err *err);
