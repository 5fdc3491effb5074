/* SPDX-License-Identifier: MIT */
/* Dropping privileges in a node process before it uses the network, and temporarily switching the
 * effective user. */
#ifndef GN_UTIL_PRIVILEGES_H
#define GN_UTIL_PRIVILEGES_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "util/err.h"

/*
 * The first of the user and group IDs for node processes. Cluster member m runs with the ID GN_NODE_UID +
 * m, so that no node can signal or trace another node or any other process. The range 0x70000000 to
 * 0x7ffdffff is unassigned according to systemd.io/UIDS-GIDS.
 */
#define GN_NODE_UID UINT32_C(0x70000000)

/* Clear the capability bounding set, so that no set-user-ID program can restore capabilities. The process
 * keeps its current capabilities. */
int gn_clear_bounding_set(struct gn_err *err);

/**
 * gn_privileges_drop() - drop all privileges of a node process permanently.
 * @member: the node's member number. If permitted, the process switches to the user and group ID
 * GN_NODE_UID + @member.
 * @descriptors: the new RLIMIT_NOFILE.
 * @parent_pid: the PID of the parent; the process is killed when the parent exits.
 *
 * Call gn_clear_bounding_set() first. The process loses all capabilities and cannot regain them
 * (no_new_privs). It can no longer fork, dump core or be traced. Lacking a privilege in the first place is
 * not an error.
 */
int gn_privileges_drop(uint32_t member, unsigned descriptors, int parent_pid, struct gn_err *err);

/* Switch permanently to the unprivileged user and group ID GN_NODE_UID + @member. */
int gn_switch_to_node_user(uint32_t member, struct gn_err *err);

/* Drop all capabilities of the calling process. */
int gn_capabilities_drop(struct gn_err *err);

/*
 * In a user namespace, drop all capabilities except one that has no effect there and is lost on exec. The
 * programs that the caller starts then cannot trace it, although it is dumpable and has their user ID.
 */
int gn_capabilities_drop_but_token(struct gn_err *err);

/* Make the full set of capabilities of the calling process ambient, so that it survives exec for any user. */
int gn_capabilities_keep_across_exec(struct gn_err *err);

/* Set the effective user and group until gn_restore_root() is called, so that paths supplied by a user are
 * opened with that user's permissions instead of root's. If root may not do that, the process exits. */
void gn_set_effective_user(uid_t uid, gid_t gid);
void gn_restore_root(void);

/*
 * If running as root, set the effective user and group to the owner of @directory. This keeps the owner
 * from redirecting root's writes with symbolic links placed in the directory. Return: true if the
 * effective user was changed.
 */
bool gn_switch_to_dir_owner(const char *directory);

#endif
