/* SPDX-License-Identifier: MIT */
/* Chooses the user or group ID on the machine that stands for each ID in a container. */
#include "util/container_ids.h"

#include <pwd.h>
#include <string.h>

#include "util/privileges.h"
#include "util/util.h"

/* Root's containers use a block of the unassigned range at GN_NODE_UID, above the IDs of nodes and daemons.
 */
#define ROOT_BLOCK (GN_NODE_UID + UINT32_C(0x0f000000))

/* ---- slots ---- */

/* Large IDs borrow these slots. systemd reserves the numbers for transient users, so images do not use them.
 */
enum { SPARE_FIRST = 61184, SPARE_COUNT = 2816 };

uint32_t gn_id_in_slot(const struct gn_id_range *range, uint32_t slot)
{
	for (uint32_t i = 0; i < range->n_moved; i++)
		if (range->moved[i].slot == slot)
			return range->moved[i].id;
	return slot;
}

uint32_t gn_id_on_machine(const struct gn_id_range *range, uint32_t id)
{
	for (uint32_t i = 0; i < range->n_moved; i++)
		if (range->moved[i].id == id)
			return gn_slot_on_machine(range, range->moved[i].slot);
	return id <= range->count && gn_id_in_slot(range, id) == id ? gn_slot_on_machine(range, id)
								    : GN_NO_ID;
}

/* The slot depends only on the ID, so files in layers and bind mounts have the same owner in every run. */
uint32_t gn_id_usual_slot(const struct gn_id_range *range, uint32_t id)
{
	if (id <= range->count || id == GN_NO_ID)
		return id;
	return range->count < SPARE_FIRST + SPARE_COUNT ? GN_NO_ID : SPARE_FIRST + id % SPARE_COUNT;
}

static void move_id(struct gn_id_range *range, uint32_t id, uint32_t slot)
{
	uint32_t i = range->n_moved++;

	for (; i && range->moved[i - 1].slot > slot; i--)
		range->moved[i] = range->moved[i - 1];
	range->moved[i] = (struct gn_moved_id){ id, slot };
}

bool gn_id_add(struct gn_id_range *range, uint32_t id)
{
	uint32_t slot = gn_id_usual_slot(range, id);

	if (gn_id_on_machine(range, id) != GN_NO_ID)
		return true;
	if (slot == GN_NO_ID || range->n_moved == GN_MOVED_IDS_MAX)
		return false;
	while (gn_id_in_slot(range, slot) != slot)
		slot = SPARE_FIRST + (slot + 1 - SPARE_FIRST) % SPARE_COUNT;
	move_id(range, id, slot);
	return true;
}

bool gn_id_keep_own(struct gn_id_range *range)
{
	const uint32_t slot = gn_id_usual_slot(range, range->root);

	if (slot && slot != GN_NO_ID) {
		move_id(range, range->root, 0);
		move_id(range, 0, slot);
	}
	return slot != GN_NO_ID;
}

/* ---- choosing the IDs ---- */

/* If the caller's user namespace lacks ROOT_BLOCK, use the end of its largest extent. The last ID becomes
 * root, so that the other IDs keep their numbers in the usual namespace of 65,536 IDs. */
static struct gn_id_range range_of_root(const char *map)
{
	GN_CLEANUP(gn_fclose_p) FILE *f = fopen(map, "re");
	struct gn_id_range best = { 0 };

	for (uint32_t first, count; f && fscanf(f, "%u %*u %u", &first, &count) == 2;) {
		const uint32_t last = first + count - 1;
		const uint32_t others = last ? GN_MIN(last - GN_MAX(first, 1u), GN_CONTAINER_IDS) : 0;

		if (first <= ROOT_BLOCK && last >= ROOT_BLOCK + GN_CONTAINER_IDS)
			return (struct gn_id_range){ .root = ROOT_BLOCK,
						     .first = ROOT_BLOCK + 1,
						     .count = GN_CONTAINER_IDS };
		if (!best.root || others > best.count)
			best = (struct gn_id_range){ .root = last, .first = last - others, .count = others };
	}
	return best;
}

/* Return the first range in the file @path that is large enough, or else the largest; see subuid(5). */
static struct gn_id_range subordinate_range(const char *path, const char *user, uint32_t own)
{
	GN_CLEANUP(gn_fclose_p) FILE *f = fopen(path, "re");
	struct gn_id_range best = { .root = own };
	char line[512], owner[256], number[16];

	snprintf(number, sizeof(number), "%u", geteuid());
	while (f && fgets(line, sizeof(line), f)) {
		unsigned long long first, count;

		if (sscanf(line, "%255[^:]:%10llu:%10llu", owner, &first, &count) != 3 ||
		    (strcmp(owner, user) && strcmp(owner, number)))
			continue;
		count = GN_MIN(count, (unsigned long long)GN_CONTAINER_IDS);
		if (first && first < UINT32_MAX - count && (own < first || own >= first + count) &&
		    count > best.count)
			best = (struct gn_id_range){ .root = own,
						     .first = (uint32_t)first,
						     .count = (uint32_t)count };
	}
	return best;
}

static int find_subordinate(struct gn_container_ids *ret, struct gn_err *err)
{
	const struct passwd *account = getpwuid(geteuid());
	const char *user = account ? account->pw_name : "USER";

	ret->users = subordinate_range("/etc/subuid", user, geteuid());
	ret->groups = subordinate_range("/etc/subgid", user, getegid());
	if (!ret->users.count || !ret->groups.count)
		return gn_fail(err, -ENOENT,
			       "%s has no range for this user; add an unused one with `sudo usermod "
			       "--add-subuids FIRST-LAST --add-subgids FIRST-LAST %s`",
			       ret->users.count ? "/etc/subgid" : "/etc/subuid", user);
	GN_CLEANUP(gn_close_p) int trial = gn_container_namespace_new(ret, err);

	return GN_MIN(trial, 0);
}

int gn_container_ids_find(struct gn_container_ids *ret, struct gn_err *err)
{
	if (!geteuid()) {
		ret->users = range_of_root("/proc/self/uid_map");
		ret->groups = range_of_root("/proc/self/gid_map");
		return ret->users.count
			       ? 0
			       : gn_fail(err, -ENOENT,
					 "gossipnet was started in a user namespace without further IDs");
	}
	const int r = find_subordinate(ret, err);

	if (r)
		*ret = (struct gn_container_ids){ .users.root = geteuid(), .groups.root = getegid() };
	return r;
}
