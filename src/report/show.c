/* SPDX-License-Identifier: MIT */
/* Presents a finished result to the user, whether it comes from a live run, a simulation, the cache or a
 * worker. The HTML report is written first, so that its path can follow the summary. */
#include <stdio.h>
#include <unistd.h>

#include "report/html_template.h"
#include "report/report.h"
#include "util/log.h"

/* Return: whether report.html exists afterwards. */
static bool make_report(const struct gn_result_dir *f)
{
	GN_CLEANUP(gn_free_p) char *out = gn_format("%s/report.html", f->path);
	struct gn_err report_err;

	if (!access(out, F_OK)) /* restored from the cache */
		return true;
	const int r = gn_html_report_save(f->path, out, &report_err);

	if (r)
		gn_log(r == -ENOTSUP ? GN_LOG_DEBUG : GN_LOG_WARNING, "cannot write the HTML report: %s",
		       report_err.text);
	gn_result_dir_chown(f);
	return !r;
}

int gn_result_show(const struct gn_result_dir *f, const struct gn_result_options *wanted, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *db = gn_format("%s/run.db", f->path);
	const bool has_report = !wanted->no_report && make_report(f);

	if (wanted->quiet || wanted->no_summary)
		return 0;
	const int r = gn_summary_print(db, stdout, err);

	if (!r && wanted->last_line && *wanted->last_line)
		puts(wanted->last_line);
	if (!r && has_report)
		printf("report: %s/report.html\n", f->shown);
	if (!r)
		printf("result: %s/run.db\n", f->shown);
	return r;
}
