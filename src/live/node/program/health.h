/* SPDX-License-Identifier: MIT */
/*
 * The rules of a health check: when to probe, and what the results mean. They are Docker's, except that some
 * programs get extra probes until the first success, so that a long interval does not delay time zero. The
 * failure of an extra probe does not count. state_watcher.c runs the probes.
 */
#pragma once

#include "topo/topology.h"

struct gn_health {
	struct gn_healthcheck check; /* from gn_healthcheck_of() */
	bool has_extra_probes;
	enum gn_health_status status;
	uint32_t failures; /* consecutive failures that count */
	gn_time started;
	gn_time due; /* a probe that begins before this time is an extra one */
};

/* Return the health check of @program, completed from its image and the defaults. The command is NULL if
 * there is none, and the start interval remains 0 if it is not set. */
struct gn_healthcheck gn_healthcheck_of(const struct gn_program *program);

/* Return the initial state of the health check of @program, in a node that others wait for as in @awaited. */
struct gn_health gn_health_of(const struct gn_program *program, struct gn_awaited awaited);

/* Return an upper bound on the time from the start of a program until it is healthy or unhealthy. */
gn_dur gn_healthcheck_limit(const struct gn_healthcheck *check);

/* Begin to check a program that starts at @now. Return: the time of the first probe. */
gn_time gn_health_start(struct gn_health *h, gn_time now);

/* Take the result of a probe that ran from @began to @now. Return: the time of the next probe. */
gn_time gn_health_update(struct gn_health *h, bool passed, gn_time began, gn_time now);
