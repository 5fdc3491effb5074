/* SPDX-License-Identifier: MIT */
/*
 * The filter stops a call only before it runs, but a call that fails must make nothing durable. These
 * functions return true for the calls that are certain to fail. In doubt they return false, because a program
 * may rely on a call that has succeeded.
 */
#pragma once

#include "live/node/faults/intercept/calls.h"

/* For a call on the descriptor of @f, which the path @link opens. */
bool gn_fails_on_descriptor(const struct gn_call *c, const struct gn_disk_file *f, const char *link,
			    struct gn_fd_state file);

/* For a creation, a removal or a rename of @p. @old is the other name of a rename or a link, or NULL. */
bool gn_fails_on_name(const struct gn_call *c, const struct gn_call_target *p,
		      const struct gn_call_target *old);
