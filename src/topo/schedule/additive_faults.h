/* SPDX-License-Identifier: MIT */
/* The active faults that apply together instead of replacing each other: cuts, and the settings between hosts
 * without a link. Internal to active_faults.c. */
#ifndef GN_TOPO_SCHEDULE_ADDITIVE_FAULTS_H
#define GN_TOPO_SCHEDULE_ADDITIVE_FAULTS_H

#include "link/pair_rules.h"
#include "topo/schedule/reachability.h"
#include "topo/topology.h"

/* The maximum number of active cuts, and of active pair rules. */
#define GN_ADDITIVE_FAULTS_MAX 1024

/* Zero-initialize, and release with gn_additive_faults_done(). */
struct gn_additive_faults {
	struct gn_active_cut {
		uint32_t number; /* gn_action.fault */
		const struct gn_reachability *reach;
	} * cuts;
	size_t n_cuts, cap_cuts;
	struct gn_reach_copy combined; /* the cuts and the partition; valid if there is a cut */
	struct gn_pair_rules rules;
	uint32_t *rule_numbers;
	size_t cap_rules, cap_numbers;
};

void gn_additive_faults_done(struct gn_additive_faults *f);

/*
 * Apply an action on cuts or on the partition. @partition is the partition that is in effect after the
 * action, or NULL. Return: 0, -ENOMEM, or -E2BIG with the exceeded limit in @ret_note.
 */
int gn_additive_faults_cut(struct gn_additive_faults *f, const struct gn_action *a, uint32_t n_nodes,
			   const struct gn_reachability *partition, const char **ret_note);

/* Apply an action that has a pair rule. Return: as above. */
int gn_additive_faults_set(struct gn_additive_faults *f, const struct gn_action *a, const char **ret_note);

#endif
