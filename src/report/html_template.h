/* SPDX-License-Identifier: MIT */
/* The web application of src/report/web, which is embedded in the executable and loads nothing from the
 * Internet. In report.html its data is inline; under `gossipnet view` it polls the server for new rows. */
#pragma once

#include "util/err.h"

/**
 * gn_html_begin(), gn_html_end() - write the parts of the HTML report before and after its data.
 * @title: untrusted text, which is escaped.
 *
 * Between the two calls, the caller writes a JSON object, or `null` to make the browser fetch the data
 * from the server.
 *
 * Return: 0, or -ENOTSUP if gossipnet was built without the HTML report.
 */
int gn_html_begin(FILE *f, const char *title, struct gn_err *err);
void gn_html_end(FILE *f);

/* Write the HTML report of the run in @directory to the file @out; "-" means standard output. */
int gn_html_report_save(const char *directory, const char *out, struct gn_err *err);
