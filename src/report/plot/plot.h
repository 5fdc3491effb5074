/* SPDX-License-Identifier: MIT */
/* The plots of a run, and the code that all plots share: it builds a gnuplot script and renders it to an SVG,
 * PNG or PDF file or to the terminal. */
#pragma once

#include <sqlite3.h>

#include "util/err.h"

struct gn_plot_format {
	const char *extension;
	int name_size, text_size; /* font sizes of the title and the subtitle, in points */
	/* The size of the legend (gnuplot's "key") as fractions of the plot area: its frame, one character
	 * and one row. gnuplot assumes that all characters are equally wide. */
	struct {
		double frame_width, character, frame_height, row;
	} key;
};

struct gn_plot_script {
	FILE *script; /* the gnuplot script, to which the caller appends; the terminal type is set already */
	const struct gn_plot_format *format; /* NULL for text output to the terminal */
	const char *path;		     /* output file; borrowed */
};

enum { GN_PLOT_COLORS = 8 };
/*
 * The colors for plot curves, as gnuplot RGB strings: the colorblind-safe Okabe-Ito palette without its
 * yellow, which is invisible on white. Draw curves in the second half of the colors with dashed lines, so
 * that they stay distinguishable in grayscale.
 */
extern const char *const gn_plot_palette[GN_PLOT_COLORS];
extern const char gn_plot_dashes[]; /* the gnuplot dashtype for dashed lines */

/**
 * gn_plot_begin() - start the gnuplot script of a plot.
 * @path: a file name ending in .svg, .png or .pdf, or "-" for the terminal; it must outlive the plot.
 * @width, @height: the size, normally 800 x 500; ignored for the terminal.
 * @ret: release it with gn_plot_done().
 *
 * Return: 0, -EINVAL for another file name extension, or another -Exxx.
 */
int gn_plot_begin(struct gn_plot_script *ret, const char *path, unsigned width, unsigned height,
		  struct gn_err *err);

/* Run gnuplot on the plot's script. The plot is saved, atomically, or displayed only if gnuplot succeeds. */
int gn_plot_end(struct gn_plot_script *f, struct gn_err *err);
void gn_plot_done(struct gn_plot_script *f);

/* Append untrusted @text to the script as a quoted gnuplot string: sanitized, on one line and at most
 * @columns characters long. */
void gn_plot_string(const struct gn_plot_script *f, const char *text, size_t columns);

/* Append the legend entry of a curve, whose formatted text is untrusted. */
void gn_plot_legend(const struct gn_plot_script *f, const char *fmt, ...) GN_PRINTF(2, 3);

/* Like gn_plot_string(), for a label in `set xtics (...)`, which gnuplot reads as a format string. */
void gn_plot_tic_label(const struct gn_plot_script *f, const char *text, size_t columns);

/*
 * Set the plot's title to the name of the run in @db, and its subtitle to the run's parameters, such as
 * "50 nodes, push-pull, ...". @members is the node count to show. The two texts occupy gnuplot's labels 1
 * and 2.
 */
void gn_plot_titles(const struct gn_plot_script *f, sqlite3 *db, int64_t members);

/* Apply the common style for axes, ticks, grid and legend. Text output to the terminal has none. */
void gn_plot_style(const struct gn_plot_script *f);

/* ---- the plots of a run; @db is the path of its database, and @out a path for gn_plot_begin() ---- */

/* Plot the number of nodes that have received each gossip event against time. Up to 8 events have one curve
 * each. With more events, the plot shows their median and a 5-95 % band. */
int gn_plot_coverage(const char *db, const char *out, struct gn_err *err);

/* Plot the cumulative distribution of the arrival latency over all events, for all nodes and for each class
 * of nodes. */
int gn_plot_cdf(const char *db, const char *out, struct gn_err *err);

/* Return whether that distribution is the default plot of a run, which it is if the run used streams. */
bool gn_plot_prefers_cdf(const char *db);

/* Plot how quickly the members detected each absence, such as a killed node. */
int gn_plot_members(const char *db, const char *out, struct gn_err *err);

/* Plot the faults, requests, states and resources of a run on one time axis. */
int gn_plot_timeline(const char *db, const char *out, struct gn_err *err);

/* Return whether the timeline is the default plot of a run: it has no events, and either has clients or
 * states, or has only programs. */
bool gn_plot_prefers_timeline(const char *db);

/* Draw a timeline of the run in @db, with its injected faults and one bar per scheduled shell command. @g
 * is a plot from gn_plot_begin(), which this function completes and renders. */
int gn_plot_commands(struct gn_plot_script *g, sqlite3 *db, struct gn_err *err);

/* In @text, a label for a plot, replace each character that no installed font can display with '?'.
 * gnuplot would otherwise draw black shapes all over the plot. */
void gn_plot_replace_missing_glyphs(char *text);
