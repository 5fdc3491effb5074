/* SPDX-License-Identifier: MIT */
/* Describes the processes of all nodes as text, from /proc: what each one waits for, and its sockets. */
#pragma once

#include "util/err.h"

struct emulation;

/* Write the file GN_SNAPSHOT_FILE in the result directory. Return: 0 or -Exxx. */
int gn_snapshot_save(struct emulation *e, struct gn_err *err);
