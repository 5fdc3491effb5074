/* SPDX-License-Identifier: MIT */
/* The faults that damage a node's files: a power loss with `lose`, `flip-bit` and `truncate`. */
#pragma once

#include "live/faults/injector.h"

/* Start the rollback for the `power-off` @a, whose processes in @node have just been killed. */
int gn_faults_lose_data(struct gn_live_faults *c, const struct gn_action *a, uint32_t node,
			struct gn_err *err);

/* Return whether @node has a rollback that has not been awaited. */
bool gn_faults_is_damaging(const struct gn_live_faults *c, uint32_t node);

/* Wait for the rollback of @node, if it has one, and record what was lost. */
int gn_faults_await_files(struct gn_live_faults *c, uint32_t node, struct gn_err *err);

/* Fill or free the real disk of @node, if it has one, now or after its recovery from a power loss. */
int gn_faults_update_space(struct gn_live_faults *c, uint32_t node, struct gn_err *err);

/* Execute a `flip-bit` or a `truncate`. */
int gn_faults_corrupt(struct gn_live_faults *c, const struct gn_action *a, uint32_t node,
		      struct action_result *row, struct gn_err *err);

/* Let no later power loss undo what has been done to the files of @node, whose processes have ended. */
void gn_faults_keep_files(const struct gn_live_faults *c, uint32_t node);

/* Kill the rollbacks that are still running. */
void gn_faults_files_done(struct gn_live_faults *c);
