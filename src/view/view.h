/* SPDX-License-Identifier: MIT */
/* What a person sees of a run: the status line, the summary at the end, the figure. */
#ifndef GN_VIEW_H
#define GN_VIEW_H

#include <sqlite3.h>
#include <stdbool.h>
#include <stdio.h>

#include "store/folder.h"
#include "util/err.h"
#include "util/time.h"

/* The state of a run, taken about five times a second. */
struct gn_status {
	/* "booting", "wiring", "starting", "running", "stopping", "checking"; "simulating"; "studying" */
	char phase[24];
	uint32_t done, total; /* wiring: elements; starting: nodes ready; studying: runs */
	uint32_t members;
	uint32_t n_events, published, complete; /* complete: known by all members */
	uint32_t event;		  /* the newest published event that is not complete, 1-based, or 0 */
	uint32_t informed;	  /* members that know it */
	uint64_t first_arrivals;  /* of all events together */
	gn_dur elapsed, duration; /* since the run's start; 0 before it. In a simulation its own time */
	double steps_per_second;  /* simulating: of this machine's time */
	double left_seconds;	  /* simulating, studying: estimate of what is left; negative: unknown */
};

struct gn_progress {
	FILE *f;
	bool terminal; /* rewrite one line; else a plain line when the phase changes and every few seconds */
	char last_phase[24];
	gn_time last_shown;
	int width;
};

/* @f: borrowed. */
void gn_progress_init(struct gn_progress *p, FILE *f);
void gn_progress_show(struct gn_progress *p, const struct gn_status *s, gn_time now);
void gn_progress_end(struct gn_progress *p); /* leave the terminal's line clean */
/* The same for a line that another process has left on the terminal behind @f, if it is one. */
void gn_progress_clear(FILE *f);

/* The table at the end of a run, read from the run's file: per event informed, t50, t90, t99, t100;
 * datagrams and bytes per node; timer lateness p99; anything that was lost; why a run
 * is invalid. At most 20 events. */
int gn_summary_print(const char *db, FILE *f, struct gn_err *err);

/* What a person wants at the end of a run. */
struct gn_ending_wanted {
	bool quiet;	/* nothing on standard output */
	bool no_report; /* no page */
};

/* Make the run's page, and print its summary and where both are. Without a page there is a warning. */
int gn_result_show(const struct gn_folder *f, const struct gn_ending_wanted *wanted, struct gn_err *err);

/* Of a run whose members hold something of each other: how absences were noticed, false alarms, and who is
 * there in the end without being known to be. At most ten absences. */
int gn_absences_print(sqlite3 *db, FILE *f, struct gn_err *err);

/* "n7 killed at 5.000 s"; @what: as in the table detection, @node: NULL for a partition. Owned by the caller.
 */
char *gn_absence_text(const char *what, const char *node, int64_t t);

struct gn_members_wanted {
	gn_time at;	/* ns since the run's start; GN_NEVER: its end, or now */
	const char *of; /* the member whose opinions are wanted; NULL: everybody's */
	bool all;	/* a line for each member, and all names */
};

/* What was true of each member at a moment, and what the others held of it. */
int gn_members_print(const char *db, const struct gn_members_wanted *wanted, FILE *f, struct gn_err *err);

/* A run's table fidelity, as text: each figure with its thresholds, and the verdict. @ret_verdict: "valid",
 * "suspect", "invalid", or "" where the run has none. */
int gn_fidelity_print(const char *db, FILE *f, char ret_verdict[16], struct gn_err *err);

/**
 * gn_plot() - draw coverage over time with gnuplot.
 * @out: a file's name ending in .svg, .png or .pdf, or "-" for the terminal. Written whole or not at all.
 *
 * One curve per event up to 8 events; above, the median and the 5-95 % band over the events.
 */
int gn_plot(const char *db, const char *out, struct gn_err *err);

/* The same of how absences were noticed. */
int gn_plot_members(const char *db, const char *out, struct gn_err *err);

#endif
