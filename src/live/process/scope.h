/* SPDX-License-Identifier: MIT */
/* The cgroup of a login session belongs to root. To get one that it may write, an ordinary user's process
 * asks the user's systemd for a scope unit with delegation, as `systemd-run --user --scope` does. */
#pragma once

#include "util/err.h"

/* Move the calling process and its descendants into a new scope, which systemd removes when they have exited.
 * Return: 0, or -Exxx with the reason in @err. */
int gn_scope_enter(struct gn_err *err);
