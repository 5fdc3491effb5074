/* SPDX-License-Identifier: MIT */
/* Distributes the members of a group over weighted targets, which `spread:` then links them to. Classes and
 * regions get their shares by the same method. */
#include "topo/layout/layout.h"

/* What is left of the quota of the share @index after its integer part. */
struct remainder {
	uint64_t value;
	size_t index;
};

/* Order the shares by descending remainder, then in file order. */
static int compare_remainders(const void *pa, const void *pb)
{
	const struct remainder *a = pa, *b = pb;

	if (a->value != b->value)
		return a->value > b->value ? -1 : 1;
	return (a->index > b->index) - (a->index < b->index);
}

/* The largest remainder (Hamilton) method: each share is the integer part of its quota, and the shares with
 * the largest remainders get one more. */
void gn_planning_apportion(uint64_t *shares, size_t n, uint32_t members)
{
	GN_CLEANUP(gn_free_p) struct remainder *order = gn_alloc(n, sizeof(*order));
	uint64_t total = 0, left = members;

	for (size_t i = 0; i < n; i++)
		total += shares[i]; /* at most GN_NODES_MAX * 10^12 */
	for (size_t i = 0; i < n; i++) {
		const unsigned __int128 quota = (unsigned __int128)members * shares[i];

		order[i] = (struct remainder){ (uint64_t)(quota % total), i };
		shares[i] = (uint64_t)(quota / total);
		left -= shares[i];
	}
	qsort(order, n, sizeof(*order), compare_remainders);
	for (size_t i = 0; i < left; i++)
		shares[order[i].index]++;
}

struct target {
	uint32_t node;
	uint64_t weight; /* in millionths */
};

struct targets {
	struct target *of; /* owned */
	size_t n, cap;
};

static void targets_done(struct targets *targets)
{
	free(targets->of);
}

/* List the target nodes. Return false after reporting an error. */
static bool list_targets(struct gn_planning *p, const struct gn_field *over, struct targets *ret)
{
	const struct gn_field *items = over->items;
	bool good = true;

	for (uint32_t i = 0; i < over->n; i++) {
		struct gn_name name;

		if (!gn_planning_resolve(p, &items[i], &name)) {
			good = false;
			continue;
		}
		for (uint32_t k = 0; k < name.count; k++)
			*GN_APPEND(ret->of, ret->n, ret->cap) =
				(struct target){ name.first + k, items[i].number };
		if (ret->n > p->limits->nodes) {
			gn_value_error(p, items[i].at, "the key \"over\" lists more than %u nodes",
				       p->limits->nodes);
			return false;
		}
	}
	return good;
}

/* Link the first members to the first target, the next ones to the second target, and so on. */
static int link_members(struct gn_planning *p, const struct targets *targets, const struct gn_name *group,
			const struct gn_shape shape[2], struct gn_location at)
{
	GN_CLEANUP(gn_free_p) uint64_t *shares = gn_alloc(targets->n, sizeof(*shares));
	uint32_t member = group->first;
	int r = 0;

	for (size_t i = 0; i < targets->n; i++)
		shares[i] = targets->of[i].weight;
	gn_planning_apportion(shares, targets->n, group->count);
	for (size_t i = 0; i < targets->n; i++) {
		for (uint64_t k = 0; !r && k < shares[i]; k++, member++) {
			if (member == targets->of[i].node) {
				gn_diag_error(p->diag, at, "%s would be linked to itself",
					      p->nodes[member].name);
				return 0;
			}
			r = gn_planning_add_link(p, member, targets->of[i].node, shape, at);
		}
	}
	return r;
}

int gn_planning_spread(struct gn_planning *p, const struct gn_raw_link *l, const struct gn_shape shape[2])
{
	GN_CLEANUP(targets_done) struct targets targets = { .n = 0 };
	struct gn_name group = { .count = 0 };
	const bool found = !l->spread.bad && gn_planning_resolve(p, &l->spread, &group);

	if (l->over.bad || !list_targets(p, &l->over, &targets) || !found)
		return 0;
	if (targets.n)
		return link_members(p, &targets, &group, shape, l->spread.at->loc);
	gn_value_error(p, l->over.at,
		       "the key \"over\" must list at least one node "
		       "to which the nodes in \"spread\" can be linked");
	return 0;
}
