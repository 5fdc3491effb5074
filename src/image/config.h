/* SPDX-License-Identifier: MIT */
/* Reads the defaults of a container from the untrusted configuration of an image. */
#pragma once

#include <jansson.h>

#include "topo/container.h"
#include "util/arena.h"
#include "util/err.h"

/* The defaults from an image's configuration. Lists and strings are empty, not NULL, where it has none. */
struct gn_image_config {
	gn_strv entrypoint, command;
	gn_strv environment; /* NAME=VALUE */
	gn_strv volumes;     /* paths in the container */
	const char *user, *working_dir;
	int stop_signal; /* 0 if it has none */
	struct {
		gn_strv command; /* ready for exec(); empty if the image has no health check */
		gn_dur interval, timeout, start_period, start_interval; /* 0 for Docker's default */
		uint32_t retries;
	} health;
};

/* Convert the member "config" of a configuration, which may be NULL. The result points into @json and
 * @arena. Return: 0 or -EBADMSG. */
int gn_image_config_parse(json_t *json, struct gn_arena *arena, struct gn_image_config *ret,
			  struct gn_err *err);
