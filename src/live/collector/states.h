/* SPDX-License-Identifier: MIT */
/* Tracks the states (`state:`) and health of the nodes in the main process, which adds kills and pauses to
 * what the supervisors report. Each change becomes a row of the table `state`, and a state that never had a
 * value causes a warning. All functions accept NULL, as in an agent. */
#pragma once

#include "util/err.h"

struct gn_collector;
struct gn_live_states;
struct gn_nodes;
struct gn_record;

/* Begin to track the states, and fill the table `state_source`. @c and @nodes are borrowed. */
struct gn_live_states *gn_live_states_new(struct gn_collector *c, const struct gn_nodes *nodes);
struct gn_live_states *gn_live_states_free(struct gn_live_states *s);

/* Handle a GN_RECORD_STATE or GN_RECORD_STATE_TEXT of @node. An invalid record increments *@refused. */
void gn_live_states_record(struct gn_live_states *s, uint32_t node, const struct gn_record *r,
			   uint64_t *refused);

/* Record the effect of each program that was stopped, restarted, paused or resumed since the last call. */
void gn_live_states_follow_processes(struct gn_live_states *s);

/* Read the changes that are still in the nodes' ring buffers. Without this call, gn_live_states_has() may lag
 * behind by one tick of the main loop. */
void gn_live_states_refresh(struct gn_live_states *s);

/* Return whether one of the current states of @node has this @value. A stopped or paused node has none. */
bool gn_live_states_has(const struct gn_live_states *s, uint32_t node, const char *value);

/* Call @warn for each state that never had a value in any node of its group. */
void gn_live_states_warn(const struct gn_live_states *s, void (*warn)(void *context, const char *text),
			 void *context);
