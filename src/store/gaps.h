/* SPDX-License-Identifier: MIT */
/*
 * The table `gap` has what gossipnet could not do or see in a run, and where it may have disturbed a program.
 * The warnings and the checks read the same rows, so a known limit cannot stand beside a pass that it
 * undermines. To add a kind of gap, add a row to `kinds` in gaps.c, and list it in gossipnet-checks(5).
 */
#pragma once

#include "store/reader.h"
#include "store/store.h"

enum gn_gap_kind {
	GN_GAP_MISSED_FAULT,
	GN_GAP_MASKED_FAULT,
	GN_GAP_FAILED_OPERATION,
	GN_GAP_IDLE_DISK_FAULT,
	GN_GAP_IDLE_PORT_FAULT,
	GN_GAP_IDLE_NETWORK_FAULT,
	GN_GAP_LAST_FUTILE = GN_GAP_IDLE_NETWORK_FAULT, /* up to here, a whole entry has had no effect */
	GN_GAP_UNRELATED_FAULT,
	GN_GAP_FUTILE_ACTION,
	GN_GAP_BYPASSED_FAULT,
	GN_GAP_BYPASSING_REQUESTS,
	GN_GAP_MAPPED_FILE,
	GN_GAP_SPARED_FILE,
	GN_GAP_UNREACHABLE_FILE,
	GN_GAP_REPEATED_SYNC,
	GN_GAP_UNSAVED_CHANGE,
	GN_GAP_UNCOUNTED_MEMORY,
	GN_GAP_PERIODIC_TIMER,
	GN_GAP_MISSED_WAIT,
	GN_GAP_FILE_TIMES,
	GN_GAP_NETEM_BACKLOG,
	GN_GAP_UNSEEN_TARGET,
	GN_GAP_LOST_RECORDS,
	GN_GAP_UNSENT_REQUESTS,
	GN_GAP_INVALID_RUN,
	GN_GAP_UNWIPED_FILE,
	GN_GAP_UNENFORCED_LIMIT,
	GN_GAP_UNPROBED_ROLL,
	GN_GAP_NAME_SERVER,
	GN_GAP_DEAD_FORWARDER,
	GN_GAP_FULL_FORWARDER,
	GN_GAP_MISSING_MULTICAST,
	GN_GAP_UNRESTORED_ROUTES,
	GN_GAP_FULL_NAT,
	GN_GAP_REPLACED_FAULT,
	GN_GAP_UNRECORDED_TRAFFIC,
	GN_GAP_FILE_OFF_DISK,
	GN_GAP_IO_URING,
	GN_GAP_FAILED_DISK,
	GN_GAP_FOREIGN_SYNC,
	GN_GAP_VIRTUAL_TIME,
	GN_GAP_REPLACED_FILE,
	GN_GAP_SEPARATE_STORES,
	GN_GAP_FAILED_AUDIT,
	GN_GAP_UNREAD_ASSERTION,
	GN_GAP_UNOBSERVED,
	GN_GAP_UNREADY_SERVICE,
	GN_GAP_FIRST_OF_CLIENT = GN_GAP_UNREADY_SERVICE, /* from here on, a client process reports them */
	GN_GAP_PRESUMED_ERROR,
	GN_GAP_UNUSUAL_REPLY,
	GN_GAP_BARE_HANDSHAKE,
	GN_GAP_RATE_LIMIT,
	GN_GAP_REDUCED_LOAD,
	GN_GAP_UNKNOWN /* in the result of another version */
};

/* The checks whose failure a gap can hide or cause; judge/gaps.c has the rules. */
enum gn_gap_scope {
	GN_SCOPE_NONE,
	GN_SCOPE_ALL,
	GN_SCOPE_RECORDS,
	GN_SCOPE_PROGRESS,
	GN_SCOPE_TIMING,
	GN_SCOPE_LATENCY,
	GN_SCOPE_TEST,
	GN_SCOPES
};

#define GN_GAP_UNTIMED INT64_MIN

#define GN_UNCONNECTED "has clients whose servers exchanged no packets"
#define GN_HISTORY_REMEDY \
	"give each client its own \"history\", or name the same one in all if the servers are replicas"
#define GN_AUDIT_REMEDY "if that is intended, remove that target, or give the client \"audit: false\""

/* Why the limit of a container was not applied. */
#define GN_NO_CGROUPS "this user cannot create cgroups"

/* The remedy for every limit of the model of a disk. */
#define GN_USE_REAL_DISK   "give the node a real disk with \"disk: ext4\""
#define GN_WANTED_IO_URING "asked for io_uring, which modeled disk faults turn off"

/* A gap reads as the sentence "@subject at @t @problem; remedy". */
struct gn_gap {
	enum gn_gap_kind kind;
	int64_t t;     /* ns after the start of the run, or GN_GAP_UNTIMED */
	uint32_t node; /* or GN_NONE */
	const char *subject;
	const char *problem; /* NULL if the kind has a text for it */
	uint32_t entry;	     /* of the schedule, if the gap is an action without effect; otherwise 0 */
};

void gn_store_gap(struct gn_store *s, struct gn_gap gap);
void gn_store_untimed_gap(struct gn_store *s, enum gn_gap_kind kind, uint32_t node, const char *subject);

/* Like gn_store_gap(), for a run that has ended. Return: 0 or -Exxx. */
int gn_db_add_gap(sqlite3 *db, struct gn_gap gap, struct gn_err *err);

struct gn_recorded_gaps {
	struct gn_recorded_gap {
		enum gn_gap_kind kind;
		enum gn_gap_scope hides, causes;
		int64_t t, host, entry, row; /* @host and @entry may be 0 */
		char *text;
	} * all;
	size_t n;
};

/* The caller zeroes @ret and releases it, even after a failure. Return: 0 or -Exxx. */
int gn_recorded_gaps_read(sqlite3 *db, struct gn_recorded_gaps *ret, struct gn_err *err);
void gn_recorded_gaps_done(struct gn_recorded_gaps *gaps);

/* Return whether a gap of this @kind is a limit of the model of a disk. */
bool gn_gap_needs_real_disk(enum gn_gap_kind kind);

/* The sentence of a row, in SQL. It contains untrusted text. */
#define GN_GAP_TEXT_SQL                                                                                   \
	"substr(subject, 1, 200) || iif(t_ns IS NULL, ' ', printf(' at %.10g s ', round(t_ns / 1e9, 2)))" \
	" || problem || ifnull('; ' || remedy, '')"
