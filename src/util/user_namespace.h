/* SPDX-License-Identifier: MIT */
/*
 * The user namespace in which a user without privileges builds a network on the host kernel.
 *
 * IDs keep their numbers in this namespace, so that files and programs show the real user. An ordinary user
 * maps one user and one group ID, and the subordinate IDs if the run has containers. Root without
 * CAP_SYS_ADMIN, as in a container, maps all of its IDs.
 */
#pragma once

#include <sys/types.h>

#include "util/container_ids.h"

/*
 * Move the calling process, which must have a single thread, into a new user namespace and into a network
 * namespace that belongs to it. The process has all capabilities there until it executes a program. It cannot
 * return. Return: 0, or -EPERM with the cause and the remedy in @err.
 */
int gn_user_namespace_enter(struct gn_err *err);

/* Like gn_user_namespace_enter(), but the namespace also has the IDs @ids, unless @ids is NULL. */
int gn_user_namespace_enter_with(const struct gn_container_ids *ids, struct gn_err *err);

/* Try gn_user_namespace_enter() in a child process. */
int gn_user_namespace_probe(struct gn_err *err);

/* Move the calling process into a nested user namespace, in which its own IDs have the numbers @uid and @gid.
 * It loses its capabilities over all existing namespaces. */
int gn_user_namespace_rename(uid_t uid, gid_t gid, struct gn_err *err);

/* Join the user namespace that owns the namespace @fd, if that is not the caller's own. The capabilities that
 * the caller gains survive exec, like those of root. */
int gn_user_namespace_join_owner(int fd, struct gn_err *err);

/* In a new user namespace, give the caller's former IDs the numbers @uid and @gid. Return: 0 or -errno. */
int gn_user_namespace_map_own(uid_t uid, gid_t gid, uid_t outer_uid, gid_t outer_gid);
