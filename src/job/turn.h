/* SPDX-License-Identifier: MIT */
/* Simulations share a machine, a live run has it for itself: among all workers there. */
#ifndef GN_JOB_TURN_H
#define GN_JOB_TURN_H

#include "util/loop.h"

/* Wait for it. Return: a descriptor, whose close ends the turn; -ECANCELED; -Exxx. */
int gn_job_turn(bool alone, const struct gn_patience *patience, struct gn_err *err);

#endif
