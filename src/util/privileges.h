/* SPDX-License-Identifier: MIT */
/* What a node process gives up before it touches the network. */
#ifndef GN_UTIL_PRIVILEGES_H
#define GN_UTIL_PRIVILEGES_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "util/err.h"

/*
 * User and group id of member m: GN_NODE_UID + m, so that no node can signal or trace another one, or
 * anything else on the machine. systemd's list of uid ranges (systemd.io/UIDS-GIDS) leaves 0x70000000 up to
 * 0x7ffdffff to nobody.
 */
#define GN_NODE_UID UINT32_C(0x70000000)

/* Empty the bounding set, so that no set-user-id program can hand capabilities back. Those that the process
 * has, it keeps. */
int gn_privileges_bound(struct gn_err *err);

/**
 * gn_privileges_drop() - give up all that can be given up, for good; after gn_privileges_bound().
 *
 * All capabilities, the ways to regain them (no_new_privs), the right to start processes, open
 * descriptors, dump core or be traced; and, where the process may change it, its user and group. A process
 * with few rights has less to give up; that is not an error. Afterwards it dies with its parent.
 */
int gn_privileges_drop(uint32_t member, int parent_pid, struct gn_err *err);

/* Of that, only user and group: GN_NODE_UID + @member. */
int gn_become_nobody(uint32_t member, struct gn_err *err);

/* Give up all capabilities that the process has. */
int gn_capabilities_drop(struct gn_err *err);

/* What a person's files name is opened with that person's rights, not with root's: until gn_act_as_root(). */
void gn_act_as(uid_t uid, gid_t gid);
void gn_act_as_root(void);

/* The same as the owner of @folder, who may have put links there to what is root's. Return: whether this is
 * root, and the owner another. */
bool gn_act_as_owner(const char *folder);

/* A forked process holds whatever its parent has open, with O_CLOEXEC or without: close all but @keep, which
 * is sorted; -1 is none. */
int gn_close_all_but(int *keep, size_t n, struct gn_err *err);

/* Be killed when the parent dies, and fail if it is dead already. A change of user undoes this. */
int gn_die_with_parent(int parent_pid, struct gn_err *err);

#endif
