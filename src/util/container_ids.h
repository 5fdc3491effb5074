/* SPDX-License-Identifier: MIT */
/*
 * The mapping of the containers' user and group IDs, and the user namespaces that apply it. All containers of
 * one run share a mapping, so that they can share unpacked layers and volumes. Root in a container is never
 * root on the machine.
 *
 * Only root can create ID-mapped mounts. If a container uses an ordinary user's own ID in a bind mount, the
 * run therefore swaps that ID with the containers' root, and has its own copy of the layers. The swap is not
 * the default, because the user could not simply remove the files that root creates in a bind mount.
 */
#pragma once

#include <sys/types.h>

#include "util/err.h"

#define GN_CONTAINER_IDS UINT32_C(65535) /* the largest number of IDs besides root */
/* The count of a range that maps every ID onto itself. Only a guest kernel has it, whose root is not that of
 * the machine. */
#define GN_ALL_IDS (UINT32_MAX - 1)

enum { GN_MOVED_IDS_MAX = 64 }; /* a map must fit into one page */

/* The slot 0 is the ID @root of the machine, and each slot i from 1 to @count is @first + i - 1. In a
 * container, a slot has its own number as its ID, unless @moved, which is sorted by slot, assigns another. */
struct gn_id_range {
	uint32_t root, first, count;
	uint32_t n_moved;
	struct gn_moved_id {
		uint32_t id, slot;
	} moved[GN_MOVED_IDS_MAX];
};

#define GN_NO_ID UINT32_MAX

/* Return the ID on the machine of the containers' @id, or GN_NO_ID. */
uint32_t gn_id_on_machine(const struct gn_id_range *range, uint32_t id);

/* Return the containers' ID for @slot. */
uint32_t gn_id_in_slot(const struct gn_id_range *range, uint32_t slot);

/* Return the slot that @id has or would borrow, apart from any moves; or GN_NO_ID if the range is too small.
 */
uint32_t gn_id_usual_slot(const struct gn_id_range *range, uint32_t id);

/* If containers lack @id, let it borrow a slot. Return: whether they have the ID now. */
bool gn_id_add(struct gn_id_range *range, uint32_t id);

/* Let the machine's ID @range->root keep its number in containers, and give its usual slot to their root.
 * @range must have no moved ID yet. Return: false if the range is too small. */
bool gn_id_keep_own(struct gn_id_range *range);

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

/* Give the new user namespace of the process @pid the IDs @ids, numbered from 0 as in a container, or with
 * their present numbers if @keep_numbers is set. A caller without the privilege uses newuidmap(1). */
int gn_user_namespace_map(pid_t pid, const struct gn_container_ids *ids, bool keep_numbers,
			  struct gn_err *err);

/* Create a user namespace whose maps @map writes for the process @pid. Return: its descriptor, or -Exxx. */
int gn_user_namespace_new(int (*map)(pid_t pid, const void *context, struct gn_err *err), const void *context,
			  struct gn_err *err);

/* Return the machine's ID for the slot @slot of @range. */
static inline uint32_t gn_slot_on_machine(const struct gn_id_range *range, uint32_t slot)
{
	return slot ? range->first + slot - 1 : range->root;
}
