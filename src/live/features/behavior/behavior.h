/* SPDX-License-Identifier: MIT */
/* Records what programs do: their assertions, and with the key `observe` their file operations and coverage
 * counters. The main process does this, because it outlives the nodes' processes. */
#pragma once

#include "live/phases/emulation.h"
#include "store/gaps.h"

struct gn_behavior {
	struct emulation *e;
	struct gn_observed_node {
		uint32_t n_files; /* that the SDKs have created */
		bool is_watched;
		int64_t left_out;	 /* rows beyond the quotas */
		const char *problems[8]; /* that have been recorded as gaps */
		struct gn_quota *assertions, *violations, *operations;
		struct gn_reached {
			char *executable;
			bool *counters;
			size_t total;
		} * reached;
		size_t n_reached, reached_cap;
	} * nodes;
	struct gn_descriptor inotify;
	uint32_t *watched; /* the node of each watch descriptor */
	struct gn_pending_row *rows;
	size_t n_rows, rows_cap;
	bool has_violation;
	struct gn_executable *executables; /* a cache */
	size_t n_executables;
	struct gn_timer sampler;
	gn_time sampled;
};

/* Queue a row of @table that consists of @node, the present time and a copy of @rest. */
void gn_behavior_add(struct gn_behavior *b, enum gn_db_table table, uint32_t node, struct gn_row rest);

/* Queue a gap, unless @node has had the same @problem, which is a string literal. */
void gn_behavior_miss(struct gn_behavior *b, enum gn_gap_kind kind, uint32_t node, const char *problem);

int gn_inboxes_create(struct gn_behavior *b, struct gn_err *err);

/* Read all files. If the programs have ended, this @is_final, and includes unfinished lines. */
void gn_inboxes_read(struct gn_behavior *b, bool is_final);

/* Read the counters of the processes in @node. Return: whether any of them has some. */
bool gn_coverage_sample(struct gn_behavior *b, uint32_t node);
