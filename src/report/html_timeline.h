/* SPDX-License-Identifier: MIT */
/*
 * The data behind the timeline, the requests, the fault table and the traffic matrix of the HTML report. Each
 * table has a bounded size; gossipnet-view(7) specifies them.
 */
#pragma once

#include <sqlite3.h>

#include "report/json.h"
#include "report/past.h"
#include "util/err.h"

/* The rows of a growing table that one response covers: those with row IDs in (@after, @until]. */
struct gn_html_rows {
	sqlite3 *db;
	int64_t after, until;
	bool live; /* the run is in progress */
};

/*
 * Create the temporary tables that the other functions read. page_client assigns each client to its lane of
 * the timeline. Unless the run is @live, page_output lists the row IDs of the output lines to include.
 * All functions in this file return 0 or -Exxx.
 */
int gn_html_timeline_prepare(sqlite3 *db, bool live, struct gn_err *err);

/* Write @rows of the table `state`, `resource` or `traffic`, at a lower resolution if there are too many. */
int gn_html_write_states(const struct gn_html_rows *rows, struct gn_json *j, struct gn_err *err);
int gn_html_write_resources(const struct gn_html_rows *rows, struct gn_json *j, struct gn_err *err);
int gn_html_write_traffic(const struct gn_html_rows *rows, struct gn_json *j, struct gn_err *err);

/* Write the tables that gn_run_derive() computes, and the results of the durability check. */
int gn_html_write_service(sqlite3 *db, bool live, struct gn_json *j, struct gn_err *err);

/* A query that returns a sentence for each table of a finished run that is not complete. */
extern const char gn_html_timeline_omissions[];

/* Write the tables `delay` and `link_down`, with which the map shows the network at any time. */
void gn_html_write_link_history(struct gn_past *h, struct gn_json *j);

/*
 * Write the requests in @rows as the tables `latency` and `failure`; see gossipnet-view(7). Both are
 * histograms over time, so the browser can add the rows of later responses and merge adjacent buckets.
 */
int gn_html_write_requests(const struct gn_html_rows *rows, struct gn_json *j, struct gn_err *err);
