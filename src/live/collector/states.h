/* SPDX-License-Identifier: MIT */
/*
 * The current states (`state:`) of the nodes, as the main process knows them. The supervisors report the
 * values; this module adds what only the main process knows, namely that a node was killed or paused, and
 * writes each change to the table `state`. All functions accept NULL, as in an agent.
 */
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
