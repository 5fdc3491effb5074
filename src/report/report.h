/* SPDX-License-Identifier: MIT */
/* The user-facing output of a run: the progress line, the final summary, and the tables on failure
 * detection and on the accuracy of the emulation. */
#pragma once

#include <sqlite3.h>

#include "store/directory.h"
#include "util/err.h"
#include "util/time.h"

/* A snapshot of a run's progress, taken about five times per second. */
struct gn_status {
	/* "booting", "wiring", "starting", "running", "stopping", "checking", "simulating", "studying", or in
	 * a hunt "hunting", "shrinking" or "repeating" */
	char phase[24];
	/* counts network elements (wiring), ready nodes (starting) or runs (of a study or hunt) */
	uint32_t done, total;
	uint32_t findings; /* of a hunt */
	uint32_t members;
	uint32_t n_events, published, complete; /* complete: events that have reached all members */
	uint32_t event;		  /* ID of the newest published event that is not complete, or 0 */
	uint32_t informed;	  /* number of members that have received @event */
	uint64_t first_arrivals;  /* total over all events */
	gn_dur elapsed, duration; /* run time, virtual in a simulation; @elapsed is 0 before the start */
	double steps_per_second;  /* simulation steps per second of wall-clock time */
	double left_seconds;	  /* estimated remaining time of a simulation or study; negative if unknown */
};

struct gn_progress {
	FILE *f;
	bool terminal; /* redraw one line; otherwise print a line per phase and every few seconds */
	char last_phase[24];
	gn_time last_shown;
};

/* Initialize a progress display that writes to @f, which stays owned by the caller. */
void gn_progress_init(struct gn_progress *p, FILE *f);
void gn_progress_show(struct gn_progress *p, const struct gn_status *s, gn_time now);
void gn_progress_end(struct gn_progress *p); /* erases the progress line */
/* If @f is a terminal, erase the progress line that another process has left on it. */
void gn_progress_clear(FILE *f);

/*
 * Print the summary of the run whose database file is @db. For up to 20 events, it shows how many nodes
 * the event reached and the time to reach 50 % to 100 % of the nodes. It also shows the traffic per node,
 * how late timers fired, and warnings if data was lost or the measurements may be unreliable.
 */
int gn_summary_print(const char *db, FILE *f, struct gn_err *err);

/* Options for the output at the end of a run. */
struct gn_result_options {
	bool quiet;	       /* print nothing to standard output */
	bool no_report;	       /* do not write the HTML report */
	const char *last_line; /* follows the summary, unless it is NULL or empty */
	bool no_summary;       /* the caller prints its own */
};

/* Write the HTML report of a finished run, then print the summary and the paths of the report and the
 * database. A failure to write the report is only a warning. */
int gn_result_show(const struct gn_result_dir *f, const struct gn_result_options *wanted, struct gn_err *err);

/*
 * Print the failure detection part of a run's summary: how long the nodes took to detect each of up to ten
 * absences, how often they wrongly reported a failure, and which running nodes are not considered alive by
 * all others. Print nothing if the run has no failure detection records.
 */
int gn_detection_print(sqlite3 *db, FILE *f, struct gn_err *err);

/*
 * Describe an absence that began at the time @t (ns), such as "n7 killed at 5.000 s". @what is the kind of
 * absence as stored in the database table "detection". @node is the affected node's name, or NULL for a
 * network partition. The caller frees the result.
 */
char *gn_absence_text(const char *what, const char *node, int64_t t);

struct gn_members_options {
	gn_time at;	/* ns since the start of the run; GN_NEVER: the end of the run, or the latest state */
	const char *of; /* show only the beliefs of this member; NULL: of all members */
	bool all;	/* do not merge lines or truncate lists of names */
};

/*
 * Print the true state of each cluster member at the time @wanted->at of a run, next to the state (such as
 * alive, suspect or dead) that the other members believed it to have. @db is the path of the run's
 * database.
 */
int gn_members_print(const char *db, const struct gn_members_options *wanted, FILE *f, struct gn_err *err);

/*
 * Print the metrics that show how accurately a run emulated the configured network (its fidelity), each
 * with its thresholds, followed by the overall verdict. @db is the path of the run's database.
 * @ret_verdict receives "valid", "suspect", "invalid", or "" if the run has no verdict.
 */
int gn_fidelity_print(const char *db, FILE *f, char ret_verdict[16], struct gn_err *err);
