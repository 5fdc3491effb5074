/* SPDX-License-Identifier: MIT */
/* The one place where a process changes its privileges, for good or for a while: its capabilities, a node's
 * resource limits, and its user, which may become a directory's owner or the user who invoked sudo. */
#pragma once

#include <sys/types.h>

#include "util/err.h"

/*
 * The first of the user and group IDs for node processes. Cluster member m runs with the ID GN_NODE_UID +
 * m, so that no node can signal or trace another node or any other process. The range 0x70000000 to
 * 0x7ffdffff is unassigned according to systemd.io/UIDS-GIDS.
 */
#define GN_NODE_UID UINT32_C(0x70000000)

struct gn_user {
	uid_t uid;
	gid_t gid;
	const gid_t *groups; /* the supplementary groups */
	size_t n_groups;
	/* Fail if the user namespace does not map the IDs. Otherwise, the process then keeps its own. */
	bool is_required;
};

#define GN_NODE_USER(number) \
	(&(struct gn_user){ .uid = GN_NODE_UID + (number), .gid = GN_NODE_UID + (number) })

/* What a process keeps in gn_confine_process(). With all fields zero, it keeps nothing but its IDs. */
struct gn_confinement {
	const struct gn_user *user; /* NULL: the IDs stay */
	uint64_t capabilities;	    /* bit n is capability n */
	/* The kept capabilities are only permitted; also effective; or also survive exec for any user. */
	enum { GN_CAPS_PERMITTED, GN_CAPS_EFFECTIVE, GN_CAPS_AMBIENT } capability_use;
	bool may_regain;  /* omit no_new_privs, so that set-user-ID programs work */
	bool is_dumpable; /* processes with the same IDs and capabilities may inspect the process */
	pid_t parent;	  /* unless 0, the process dies with this parent, even after a change of its user */
};

/* Drop all privileges that @c does not keep, permanently. The function fails closed: any step that the kernel
 * refuses is an error, after which the caller must exit without doing its work. */
int gn_confine_process(const struct gn_confinement *c, struct gn_err *err);

/* Switch permanently to the user @u. The process keeps its capabilities only if @u is root. An ordinary user
 * cannot take an ID from GN_NODE_USER(), which is no error. */
int gn_switch_user(const struct gn_user *u, struct gn_err *err);

/* Return the user who has started this process as root with sudo, or 0. */
uid_t gn_sudo_uid(void);

/* Switch permanently to that user, if there is one, with the user's groups and variables such as HOME.
 * Set-user-ID programs keep working. */
int gn_switch_to_sudo_user(struct gn_err *err);

/* Return the permitted capabilities of the calling process. */
uint64_t gn_capabilities_held(void);

/* Reduce the capability bounding set to @kept. Return: 0 or -Exxx, which is -EPERM without CAP_SETPCAP. */
int gn_limit_bounding_set(uint64_t kept, struct gn_err *err);

/* Clear the bounding set if the process may. Otherwise no_new_privs alone keeps exec from using the set. This
 * step is separate because it is slow, so that a parent takes it once for all of its children. */
int gn_clear_bounding_set(struct gn_err *err);

/**
 * gn_privileges_drop() - confine a process of gossipnet that parses what the nodes send.
 * @member: selects the user, GN_NODE_USER(@member).
 * @descriptors: the new RLIMIT_NOFILE.
 * @parent_pid: the PID of the parent; the process is killed when the parent exits.
 *
 * Call gn_clear_bounding_set() first. The process keeps no privilege, and can no longer fork or dump core.
 */
int gn_privileges_drop(uint32_t member, unsigned descriptors, int parent_pid, struct gn_err *err);

/* Make the full set of capabilities of the calling process ambient, so that it survives exec for any user. */
int gn_capabilities_keep_across_exec(struct gn_err *err);

/* Set the effective user and group until gn_restore_root() is called, so that paths supplied by a user are
 * opened with that user's permissions instead of root's. If root may not do that, the process exits. */
void gn_set_effective_user(uid_t uid, gid_t gid);
/* The same for the user of gn_sudo_uid(), with that user's groups. Return: whether there is such a user. */
bool gn_act_as_sudo_user(void);
void gn_restore_root(void);

/*
 * If running as root, set the effective user and group to the owner of @directory. This keeps the owner
 * from redirecting root's writes with symbolic links placed in the directory. Return: true if the
 * effective user was changed.
 */
bool gn_switch_to_dir_owner(const char *directory);
