/* SPDX-License-Identifier: MIT */
#include "topo/schedule/additive_faults.h"

#include <string.h>

#include "util/util.h"

_Static_assert(GN_ADDITIVE_FAULTS_MAX == 1024 && GN_REACH_CLASSES == 256, "the messages state the limits");

void gn_additive_faults_done(struct gn_additive_faults *f)
{
	free(f->cuts);
	free(f->rules.all);
	free(f->rule_numbers);
	gn_reach_copy_done(&f->combined);
}

static int exceed(const char *limit, const char **ret_note)
{
	*ret_note = limit;
	return -E2BIG;
}

static void remove_at(void *array, size_t i, size_t n, size_t size)
{
	char *at = (char *)array + i * size;

	memmove(at, at + size, (n - i - 1) * size);
}

/* Bring the combination up to date, given that it already has the first @known cuts. */
static int combine(struct gn_additive_faults *f, size_t known, uint32_t n_nodes,
		   const struct gn_reachability *partition)
{
	int r = 0;

	if (!f->n_cuts)
		return 0;
	if (!f->combined.class_of && gn_reach_copy_init(&f->combined, n_nodes))
		return -ENOMEM;
	if (!known)
		gn_reach_copy_set(&f->combined, partition);
	for (size_t i = known; !r && i < f->n_cuts; i++)
		r = gn_reach_copy_add(&f->combined, f->cuts[i].reach);
	return r;
}

int gn_additive_faults_cut(struct gn_additive_faults *f, const struct gn_action *a, uint32_t n_nodes,
			   const struct gn_reachability *partition, const char **ret_note)
{
	size_t known = 0;

	if (a->what == GN_ACTION_HEAL && !a->ends)
		f->n_cuts = 0;
	for (size_t i = f->n_cuts; a->ends && i-- > 0;)
		if (f->cuts[i].number == a->fault)
			remove_at(f->cuts, i, f->n_cuts--, sizeof(*f->cuts));
	if (a->what == GN_ACTION_CUT && !a->ends) {
		if (f->n_cuts == GN_ADDITIVE_FAULTS_MAX)
			return exceed(
				"more than 1024 cuts would be active; end some with \"for\" or \"heal\"",
				ret_note);
		if (gn_grow(&f->cuts, f->n_cuts, &f->cap_cuts, sizeof(*f->cuts)))
			return -ENOMEM;
		known = f->n_cuts;
		f->cuts[f->n_cuts++] = (struct gn_active_cut){ a->fault, &a->sides->reach };
	}
	const int r = combine(f, known, n_nodes, partition);

	return r != -E2BIG
		       ? r
		       : exceed("the active cuts and the partition would divide the nodes into more than 256 "
				"groups that they treat differently; use fewer at a time",
				ret_note);
}

int gn_additive_faults_set(struct gn_additive_faults *f, const struct gn_action *a, const char **ret_note)
{
	struct gn_pair_rules *rules = &f->rules;

	for (size_t i = rules->n; a->ends && i-- > 0;) {
		if (f->rule_numbers[i] != a->fault)
			continue;
		remove_at(f->rule_numbers, i, rules->n, sizeof(*f->rule_numbers));
		remove_at(rules->all, i, rules->n--, sizeof(*rules->all));
	}
	if (a->ends)
		return 0;
	if (rules->n == GN_ADDITIVE_FAULTS_MAX)
		return exceed(
			"more than 1024 settings between hosts without a link would be active; name groups, "
			"or end some with \"for\"",
			ret_note);
	if (gn_grow(&rules->all, rules->n, &f->cap_rules, sizeof(*rules->all)) ||
	    gn_grow(&f->rule_numbers, rules->n, &f->cap_numbers, sizeof(*f->rule_numbers)))
		return -ENOMEM;
	f->rule_numbers[rules->n] = a->fault;
	rules->all[rules->n++] = *a->rule;
	return 0;
}
