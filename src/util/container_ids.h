/* SPDX-License-Identifier: MIT */
/*
 * The user and group IDs of containers. All containers of one user share a mapping, so that they can share
 * unpacked layers and volumes. Root in a container is never root on the machine.
 */
#ifndef GN_UTIL_CONTAINER_IDS_H
#define GN_UTIL_CONTAINER_IDS_H

#include <stdint.h>
#include <sys/types.h>

#include "util/err.h"

#define GN_CONTAINER_IDS UINT32_C(65535) /* the largest number of IDs besides root */

/* The ID 0 in a container is @root on the machine, and each ID i from 1 to @count is @first + i - 1. */
struct gn_id_range {
	uint32_t root, first, count;
};

/*
 * If an ordinary user starts the run, root is that user, and the other IDs come from /etc/subuid and
 * /etc/subgid; without subordinate IDs, both counts are 0. If root starts the run, all IDs come from a
 * range that no account uses.
 *
 * The user namespace of a rootless run with containers maps all of these IDs onto themselves.
 */
struct gn_container_ids {
	struct gn_id_range users, groups;
};

/*
 * Determine the caller's mapping, which is the same inside the user namespace of a run with containers. For
 * an ordinary user, the function tries the mapping out, which takes a few milliseconds. @ret is always set.
 * Return: 0; or, if @ret has only one ID, -Exxx with the cause and the remedy.
 */
int gn_container_ids_find(struct gn_container_ids *ret, struct gn_err *err);

/*
 * Create a user namespace with the mapping @ids, as a child of the caller's. An ordinary user needs newuidmap
 * for that, except in the user namespace of a run. Return: the namespace's descriptor, or -Exxx.
 */
int gn_container_namespace_new(const struct gn_container_ids *ids, struct gn_err *err);

/* Like gn_run_in_child(), but @function runs as root of a new user namespace with the mapping @ids. The child
 * inherits the caller's descriptors, through which it can reach directories whose parents it may not search.
 */
int gn_run_as_container_root(const struct gn_container_ids *ids,
			     int (*function)(const void *context, struct gn_err *err), const void *context,
			     struct gn_err *err);

#endif
