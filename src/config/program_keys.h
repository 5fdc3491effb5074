/* SPDX-License-Identifier: MIT */
/* The schemas and decoded forms of the maps that configure a node's program: its container, states, group
 * variables, health check and dependencies. */
#pragma once

#include "config/client_keys.h"

struct gn_raw_build {
	struct gn_raw raw;
	struct gn_field context, dockerfile, args, target;
};

struct gn_raw_volume {
	struct gn_raw raw;
	struct gn_field type, source, target, text, read_only, copy, create, subpath, size, mode, uid, gid;
};

struct gn_raw_container {
	struct gn_raw raw;
	struct gn_field pull, platform, variables, init, read_only, tty, stdin_open, shm_size, ulimits,
		group_add, cap_add, cap_drop, no_new_privileges, seccomp, privileged, devices;
};

extern const struct gn_schema gn_build_schema, gn_volume_schema, gn_container_schema;

struct gn_raw_node_state {
	struct gn_raw raw;
	struct gn_raw_exchange exchange;
	struct gn_field name, output, every, timeout, match, as, otherwise, rename, leader, leaders;
};

/* A variable of `environment:` whose value is built from the nodes of a group. */
struct gn_raw_group_variable {
	struct gn_raw raw;
	struct gn_field each, join, of;
};

struct gn_raw_healthcheck {
	struct gn_raw raw;
	struct gn_field command, interval, timeout, retries, start_period, start_interval;
};

struct gn_raw_dependency {
	struct gn_raw raw;
	struct gn_field condition, required;
};

extern const struct gn_schema gn_node_state_schema, gn_group_variable_schema, gn_healthcheck_schema,
	gn_dependency_schema;
