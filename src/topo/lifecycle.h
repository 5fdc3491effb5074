/* SPDX-License-Identifier: MIT */
/* When programs start and whether they are healthy: the keys `depends_on`, `healthcheck` and `max_restarts`.
 * The topology owns the data. */
#ifndef GN_TOPO_LIFECYCLE_H
#define GN_TOPO_LIFECYCLE_H

#include <stdio.h>

#include "topo/topology.h"

enum gn_condition { GN_STARTED, GN_HEALTHY, GN_COMPLETED, GN_CONDITIONS };

/* A program waits until each of the nodes first .. first + count - 1 has met the condition. */
struct gn_dependency {
	const char *name;
	uint32_t first, count;
	enum gn_condition condition;
	bool required; /* if false, a node that cannot meet the condition only causes a warning */
};

/* A member that is NULL or zero stands for the value of the image, or else for Docker's default. */
struct gn_healthcheck {
	gn_strv command;
	gn_dur interval, timeout, start_period, start_interval;
	uint32_t retries;
};

/* A health check is recorded as the state of this name, whose values are those of gn_health_name(). */
#define GN_HEALTH_STATE "health"

enum gn_health_status { GN_HEALTH_STARTING, GN_HEALTH_HEALTHY, GN_HEALTH_UNHEALTHY, GN_HEALTH_STATUSES };

const char *gn_health_name(enum gn_health_status status);

/* Return whether @value is the name of an enum gn_health_status. */
bool gn_is_health_name(const char *value);

static inline bool gn_program_has_ready_condition(const struct gn_program *p)
{
	return p->ready.output || p->ready.port || p->ready.command || p->speaks;
}

/* What other programs wait for in one node. */
struct gn_awaited {
	unsigned conditions; /* bit n: the enum gn_condition n */
	bool is_optional;    /* the node is awaited, but never required */
};

struct gn_awaited gn_awaited_in(const struct gn_topology *t, uint32_t node);

/* The printf format of the error for a dependency that cannot be healthy. Its arguments are the names of the
 * waiting node and of the dependency. */
#define GN_NO_HEALTH_FORMAT \
	"%s waits for %s to be healthy, which has no health check; give it \"healthcheck\" or \"ready\", or wait for \"started\""

#define GN_READY_KEYS_MESSAGE "\"ready\" needs exactly one of the keys \"output\", \"port\" and \"command\""

struct gn_planning;

/* The planning step for these keys. It follows the states, and precedes all uses of start times. */
int gn_planning_lifecycle(struct gn_planning *p);

void gn_lifecycle_print(const struct gn_topology *t, FILE *f);

#endif
