/* SPDX-License-Identifier: MIT */
/* What a program in a node sees of files: the machine's own, which it can read, and places of the node's own.
 */
#ifndef GN_NODE_PROGRAM_PLACES_H
#define GN_NODE_PROGRAM_PLACES_H

#include <sys/types.h>

#include "topo/topology.h"

/* Who a program runs as. */
struct gn_program_user {
	uid_t uid;
	gid_t gid;
};

/* Where a node finds this very program, for gossipnet app. */
#define GN_PROGRAM_OWN_BIN "/run/bin"

/* Who the file names. Else the caller; under sudo the user behind it; if that is root, nobody else's:
 * @runner's own. Return: 0; -EINVAL: there is no such user. */
int gn_program_user(const struct gn_program *program, uint32_t runner, struct gn_program_user *ret,
		    struct gn_err *err);

/* Become that user for good, without any rights unless it is root. */
int gn_program_become(const struct gn_program_user *u, struct gn_err *err);

/* A folder or a file as something that can be put elsewhere. Return: a descriptor, or -errno. */
int gn_mount_take(const char *path);
int gn_mount_put(int taken, const char *at);

/* Is @path in @folder, or the folder itself? */
bool gn_is_below(const char *path, const char *folder);

/* In which of the node's own places a path lies: its name in the node's folder; NULL: in none. @ret_rest: the
 * path from there on. */
const char *gn_program_place(const char *path, const char **ret_rest);

/* Where the program and the commands of a node start, as they see it. */
const char *gn_start_folder(const struct gn_topology *t, uint32_t node);

/**
 * gn_places_make() - in the node, after gn_enter(), as root.
 * @folder: of the node in the result, absolute; made here.
 *
 * /tmp, /run, /var/tmp, /var/lib, /var/log and /dev/shm are folders in @folder from now on, and stay there.
 * All else can only be read. The node's files (`files:`) lie where the program expects them.
 * @hosts: as for gn_enter().
 * @ret: a descriptor of @folder itself, where it can be written to as before.
 */
int gn_places_make(const struct gn_topology *t, uint32_t node, const char *folder,
		   const struct gn_program_user *u, int hosts, int *ret, struct gn_err *err);

/* What a node is called, and where it is: variables of its program, and in its files. */
struct gn_node_variables {
	struct gn_named_text all[3]; /* NAME, IP and INDEX */
	char ip[16], index[16];
};

void gn_node_variables(const struct gn_topology *t, uint32_t node, struct gn_node_variables *ret);

#endif
