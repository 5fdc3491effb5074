/* SPDX-License-Identifier: MIT */
/* Chooses the user and group that a node's program runs as, and switches to them. */
#pragma once

#include "topo/program.h"
#include "util/err.h"

struct gn_program_user {
	uid_t uid;
	gid_t gid;
};

/* Return the user who started gossipnet, or who invoked sudo. */
struct gn_program_user gn_invoking_user(void);

/*
 * Choose the user that a node's program runs as: the user that the topology names, otherwise the user who
 * started gossipnet (under sudo, the invoking user). If root started gossipnet, derive a separate UID from
 * @runner, the index of the node's process. Return: 0, or -EINVAL if the named user does not exist.
 */
int gn_program_user(const struct gn_program *program, uint32_t runner, struct gn_program_user *ret,
		    struct gn_err *err);

/* Switch permanently to user @u, and drop all capabilities unless @u is root. */
int gn_program_switch_user(const struct gn_program_user *u, struct gn_err *err);

/* Like gn_program_switch_user(), but the main process of a rootless run can still open the caller's
 * namespaces. For a process that is not dumpable, that would need capabilities outside the user namespace. */
int gn_program_switch_user_rootless(const struct gn_program_user *u, struct gn_err *err);
