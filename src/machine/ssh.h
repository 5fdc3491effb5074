/* SPDX-License-Identifier: MIT */
/* How the user's ssh is called, and what it means when it fails. */
#ifndef GN_MACHINE_SSH_H
#define GN_MACHINE_SSH_H

#include "machine/machine.h"
#include "util/arena.h"

enum { GN_SSH_ARGUMENTS = 24, GN_SSH_FAILED = 255 };

/* @ret: up to a NULL; in @arena, or borrowed. Return: 0, -EINVAL, -Exxx. */
int gn_ssh_arguments(const struct gn_machine *m, const char *command, struct gn_arena *arena,
		     const char *ret[GN_SSH_ARGUMENTS], struct gn_err *err);

/* @said: its standard error, which is spoilt. Return: -EACCES or -ENOTCONN. */
int gn_ssh_failure(const struct gn_machine *m, char *said, struct gn_err *err);

#endif
