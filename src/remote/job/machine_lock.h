/* SPDX-License-Identifier: MIT */
/* The machine-wide lock that keeps other jobs from disturbing the timing of a live run. */
#pragma once

#include "util/loop.h"

/* Wait for the lock until @cancel ends the wait: @exclusive for a live run, shared for a simulation.
 * Return: a file descriptor that holds the lock until it is closed; -ECANCELED; another -Exxx. */
int gn_machine_lock(bool exclusive, const struct gn_cancel_check *cancel, struct gn_err *err);
