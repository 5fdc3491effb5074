/* SPDX-License-Identifier: MIT */
/* Evaluates the `checks:` that concern the network, such as whether one node can ping another. They are
 * evaluated at the end of a live run, with any faults that are still in effect. */
#pragma once

#include "judge/judgment.h"
#include "live/checks/probes.h"

/* Write the results to the table `grade`, either all or none. Return: 0; -EINTR if o->cancel canceled the
 * evaluation; or another negative errno. */
int gn_checks_evaluate(const struct gn_checks_options *o, struct gn_store *store, struct gn_err *err);
