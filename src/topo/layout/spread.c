/* SPDX-License-Identifier: MIT */
/* Distributes the members of a group over weighted targets, which `spread:` then links them to. Classes and
 * regions get their shares by the same method. */
#include "topo/layout/layout.h"

struct place {
	uint32_t node;
	uint64_t weight; /* in millionths */
	uint64_t members;
	unsigned __int128 remainder;
};

struct targets {
	struct place *p; /* owned */
	size_t n, cap;
	uint64_t weight; /* sum of the weights */
};

/* List the target nodes. Return 0, or -EINVAL after reporting an error. */
static int list_targets(struct gn_planning *p, const struct gn_field *over, struct targets *ret)
{
	const struct gn_field *items = over->items;
	int r = 0;

	for (uint32_t i = 0; i < over->n; i++) {
		struct gn_name name;

		if (!gn_planning_resolve(p, &items[i], &name)) {
			r = -EINVAL;
			continue;
		}
		for (uint32_t k = 0; k < name.count; k++) {
			*GN_APPEND(ret->p, ret->n, ret->cap) =
				(struct place){ .node = name.first + k, .weight = items[i].number };
			ret->weight += items[i].number; /* each item adds at most GN_NODES_MAX * 10^12 */
		}
		if (ret->n > p->limits->nodes) {
			gn_value_error(p, items[i].at, "the key \"over\" lists more than %u nodes",
				       p->limits->nodes);
			return -EINVAL;
		}
	}
	return r;
}

/* Order the targets by descending remainder, then in file order. */
static int compare_remainders(const void *pa, const void *pb)
{
	const struct place *a = *(struct place *const *)pa, *b = *(struct place *const *)pb;

	if (a->remainder != b->remainder)
		return a->remainder > b->remainder ? -1 : 1;
	return (a > b) - (a < b);
}

/* Distribute the members by the largest remainder (Hamilton) method: each target gets the integer part of
 * its quota, and the targets with the largest remainders get one more. */
static void distribute(struct targets *targets, uint64_t members)
{
	GN_CLEANUP(gn_free_p) struct place **order = gn_alloc(targets->n, sizeof(*order));
	uint64_t left = members;

	for (size_t i = 0; i < targets->n; i++) {
		struct place *at = &targets->p[i];
		unsigned __int128 quota = (unsigned __int128)members * at->weight;

		at->members = (uint64_t)(quota / targets->weight);
		at->remainder = quota % targets->weight;
		left -= at->members;
		order[i] = at;
	}
	qsort(order, targets->n, sizeof(*order), compare_remainders);
	for (size_t i = 0; i < left; i++)
		order[i]->members++;
}

/* Link the first members to the first target, the next ones to the second target, and so on. */
static int link_members(struct gn_planning *p, const struct targets *targets, const struct gn_name *group,
			const struct gn_shape shape[2], struct gn_location at)
{
	uint32_t member = group->first;
	int r = 0;

	for (size_t i = 0; i < targets->n; i++) {
		for (uint64_t k = 0; !r && k < targets->p[i].members; k++, member++) {
			if (member == targets->p[i].node) {
				gn_diag_error(p->diag, at, "%s would be linked to itself",
					      p->nodes[member].name);
				return 0;
			}
			r = gn_planning_add_link(p, member, targets->p[i].node, shape, at);
		}
	}
	return r;
}

int gn_planning_spread(struct gn_planning *p, const struct gn_raw_link *l, const struct gn_shape shape[2])
{
	struct targets targets = { .n = 0 };
	struct gn_name group;
	bool found = !l->spread.bad && gn_planning_resolve(p, &l->spread, &group);
	int r = l->over.bad ? -EINVAL : list_targets(p, &l->over, &targets);

	if (!r && found && !targets.n) {
		gn_value_error(p, l->over.at,
			       "the key \"over\" must list at least one node "
			       "to which the nodes in \"spread\" can be linked");
		r = -EINVAL;
	}
	if (!r && found) {
		distribute(&targets, group.count);
		r = link_members(p, &targets, &group, shape, l->spread.at->loc);
	}
	free(targets.p);
	return r == -EINVAL ? 0 : r;
}

void gn_planning_shares(struct gn_planning *p, const struct gn_field *over, uint32_t members, uint32_t *ret)
{
	struct targets targets = { .n = 0 };
	const bool good = !list_targets(p, over, &targets);

	if (good)
		distribute(&targets, members);
	for (uint32_t i = 0; i < over->n; i++)
		ret[i] = good ? (uint32_t)targets.p[i].members : 0;
	free(targets.p);
}

void gn_planning_apportion(uint64_t *shares, size_t n, uint32_t members)
{
	GN_CLEANUP(gn_free_p) struct place *places = gn_alloc(n, sizeof(*places));
	struct targets targets = { .p = places, .n = n };

	for (size_t i = 0; i < n; i++)
		targets.weight += places[i].weight = shares[i];
	distribute(&targets, members);

	for (size_t i = 0; i < n; i++)
		shares[i] = places[i].members;
}
