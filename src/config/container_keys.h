/* SPDX-License-Identifier: MIT */
/* The schemas and decoded forms of the maps that configure a node with `image:`. */
#ifndef GN_CONFIG_CONTAINER_KEYS_H
#define GN_CONFIG_CONTAINER_KEYS_H

#include "config/keys.h"

struct gn_raw_build {
	struct gn_raw raw;
	struct gn_field context, dockerfile, args, target;
};

struct gn_raw_volume {
	struct gn_raw raw;
	struct gn_field type, source, target, text, read_only, copy, create, subpath, size, mode;
};

struct gn_raw_container {
	struct gn_raw raw;
	struct gn_field pull, platform, variables, init, read_only, tty, stdin_open, shm_size, ulimits,
		group_add, cap_add, cap_drop, no_new_privileges, seccomp, privileged, devices;
};

extern const struct gn_schema gn_build_schema, gn_volume_schema, gn_container_schema;

#endif
