/* SPDX-License-Identifier: MIT */
/* Condenses the table `request` for the HTML report, whose size must not depend on the number of requests. */
#ifndef GN_REPORT_HTML_REQUESTS_H
#define GN_REPORT_HTML_REQUESTS_H

#include "report/html_timeline.h"

/*
 * Write the requests in @rows as the tables `latency` and `failure`; see gossipnet-view(7). Both are
 * histograms over time, so the browser can add the rows of later responses and merge adjacent buckets.
 * Requires gn_html_timeline_prepare(). Return: 0 or -Exxx.
 */
int gn_html_write_requests(const struct gn_html_rows *rows, struct gn_json *j, struct gn_err *err);

#endif
