/* SPDX-License-Identifier: MIT */
/* Detects the actions of a live run or a simulation that did nothing, such as a cut that dropped no packet,
 * and records them in the tables `no_effect` and `gap`. An entry of the schedule is idle only if none of its
 * faults has met anything, in any node or repetition. */
#pragma once

#include "judge/judgment.h"
#include "link/pair_rules.h"
#include "store/gaps.h"
#include "topo/schedule/active_faults.h"
#include "util/arena.h"

struct gn_timed_action {
	const struct gn_action *action; /* must outlive the log */
	int64_t t;			/* ns after the start of the run */
	bool manual;
};

/* The reason for an action that only a live run can execute. It leaves the checks as they are, so that a
 * simulation has the outcomes of that run. */
extern const char gn_live_only_reason[];

struct gn_futile_action {
	enum gn_gap_kind kind;
	int64_t t;
	uint32_t entry; /* see gn_no_effect_entry() */
	uint32_t node;	/* or GN_NONE */
	const char *what, *target, *reason;
};

/* Set @t and @store, which may be NULL, and zero the rest. */
struct gn_no_effect_log {
	const struct gn_topology *t;
	struct gn_store *store;
	struct gn_note missed;	      /* the first scheduled fault that did not happen */
	struct gn_timed_action *cuts; /* the cuts, partitions and port faults without a packet so far */
	size_t n_cuts, cap_cuts;
	uint64_t drops, rule_hits[GN_RULE_COUNTERS]; /* at the last gn_no_effect_count_drops() */
	uint8_t *entries; /* by schedule entry: a mask of what has happened to it */
	size_t n_entries, cap_entries;
	struct gn_manual_fault {
		uint64_t hash; /* of its text */
		uint8_t progress;
	} * manual;
	size_t n_manual, cap_manual;
	struct gn_gap *idle; /* the gaps that await gn_no_effect_conclude() */
	size_t n_idle, cap_idle;
	struct gn_arena texts;	     /* of those gaps */
	struct gn_components *reach; /* as of the last action on cuts or the partition, or NULL */
	bool links_changed;	     /* since then */
};

void gn_no_effect_done(struct gn_no_effect_log *log);

/* Take note of an action that was due and has been applied to @active, whatever its effect. */
void gn_no_effect_executed(struct gn_no_effect_log *log, const struct gn_active_faults *active,
			   const struct gn_timed_action *e);

/* Return the entry of @a in the schedule. A manual action has 0, unless the run has a test command; equal
 * actions then share a number that no entry has. */
uint32_t gn_no_effect_entry(struct gn_no_effect_log *log, const struct gn_action *a, bool is_manual);

void gn_no_effect_record(struct gn_no_effect_log *log, struct gn_futile_action a);

/* Take note that a disk fault or a fault on a port has met a call or a packet. */
void gn_no_effect_hit(struct gn_no_effect_log *log, uint32_t entry);

/* When all faults of an idle @kind have ended, record their gaps. An entry that has hit something, in any
 * node or repetition, draws only a warning. */
void gn_no_effect_conclude(struct gn_no_effect_log *log, enum gn_gap_kind kind);

/* Record that an action did nothing to @node, or to its links or paths if @node is GN_NONE.
 * @wholly: it did nothing anywhere else either. */
void gn_no_effect_add(struct gn_no_effect_log *log, const struct gn_timed_action *e, uint32_t node,
		      const char *reason, bool wholly);

/* Record that the run ended before a scheduled action. Each entry gets one such row. */
void gn_no_effect_unreached(struct gn_no_effect_log *log, const struct gn_timed_action *e);

/*
 * Record the cuts and partitions that have ended without dropping a packet. @drops is the number that all of
 * them have dropped so far, so overlapping ones share the credit. Also record the faults on ports that met
 * no packet according to the counters @rule_hits, which the simulator leaves NULL. Call this function after
 * each such action, and with @active NULL at the end of the run.
 */
void gn_no_effect_count_drops(struct gn_no_effect_log *log, const struct gn_active_faults *active,
			      uint64_t drops, const uint64_t *rule_hits);

/* A fault on the network of a live run, with the packets that the shaper has counted for it. */
struct gn_counted_fault {
	struct gn_timed_action began;
	uint32_t plan;	/* identifies a manual entry */
	bool is_masked; /* a fault that was due at the same time has overridden it */
	bool is_counted;
	uint64_t met;
	/* The transfers through published ports into any node, and into one that the fault concerns. */
	uint64_t bypassing, bypassing_own;
};

/* At the end of the run, record the gaps of those that were masked, idle or bypassed. */
void gn_no_effect_examine_counts(struct gn_no_effect_log *log, const struct gn_counted_fault *all, size_t n);

/* An idle fault on the network draws only a warning. If all faults that are related to the clients of a
 * finished run were idle, let their gaps prevent a pass. Return: 0 or -Exxx. */
int gn_no_effect_escalate(sqlite3 *db, struct gn_err *err);
