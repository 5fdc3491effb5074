/* SPDX-License-Identifier: MIT */
/*
 * Fills the tables `fault`, `fault_node`, `fault_delay`, `choice` and `separation` from the actions that a
 * run executes.
 *
 * The log knows few verbs. An action that leaves an active fault behind (see topo/schedule/active_faults.h)
 * opens a row, and the row ends when that fault is no longer in effect at any of its targets. An action
 * without a kind of fault is an instantaneous fault.
 */
#pragma once

#include "store/store.h"
#include "topo/schedule/active_faults.h"

struct gn_fault_log;

/* An action that has been executed and applied to the active faults. */
struct gn_executed_action {
	const struct gn_action *action; /* must outlive the log */
	int64_t t;			/* ns after the start of the run */
	const uint32_t *nodes;		/* for an action on nodes, the targets on which it had an effect */
	uint32_t n_nodes;
	bool disrupts; /* a restart that does more than end a fault, such as one of a crashed node */
};

/* Create a log. All arguments are borrowed. */
struct gn_fault_log *gn_fault_log_new(const struct gn_topology *t, const struct gn_active_faults *active,
				      struct gn_store *store);
struct gn_fault_log *gn_fault_log_free(struct gn_fault_log *log);

/* Write the rows of the faults that an action starts, ends or brings back into effect. */
void gn_fault_log_add(struct gn_fault_log *log, const struct gn_executed_action *e);

/* At the end of the run, record the faults that have not reached their planned end. */
void gn_fault_log_end(const struct gn_fault_log *log);

/* Return the ID, from 0, of the open row of the fault that @a started, or GN_NONE. */
uint32_t gn_fault_log_row(const struct gn_fault_log *log, const struct gn_action *a);

/* Return the IDs of the rows that the last action has ended. For each fault that it has brought into effect
 * again, the list also has the ID of the previous row, or GN_NONE. */
const uint32_t *gn_fault_log_changed(const struct gn_fault_log *log, size_t *ret_n);

/* Insert a row into the table `choice`. @manual is the text of a manual entry, or NULL for a scheduled
 * one. Either @choice or @failure is NULL. */
void gn_store_choice(struct gn_store *store, int64_t t, const struct gn_selection *s, const char *manual,
		     const struct gn_choice *choice, const char *failure);
