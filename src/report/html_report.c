/* SPDX-License-Identifier: MIT */
/* Writing report.html, the self-contained HTML report of a run, and printing the summary at the end of a
 * run. */
#include "store/reader.h"
#include "util/log.h"
#include "util/privileges.h"
#include "util/save.h"
#include "report/html_template.h"
#include "report/html_data.h"
#include "report/report.h"

static int write_report(const void *directory, FILE *f, struct gn_err *err)
{
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	const struct gn_html_options o = { .directory = directory };
	char name[256];
	int r = gn_result_open(directory, &db, err);

	if (r)
		return r;
	gn_run_meta(db, "name", name, sizeof(name));
	r = gn_html_begin(f, name, err);
	if (r)
		return r;
	const bool is_root = gn_switch_to_dir_owner(directory);

	r = gn_html_write_data(db, &o, f, err);
	if (is_root)
		gn_restore_root();
	if (!r)
		gn_html_end(f);
	return r;
}

int gn_html_report_save(const char *directory, const char *out, struct gn_err *err)
{
	return gn_save(out, write_report, directory, err);
}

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

	if (wanted->quiet)
		return 0;
	const int r = gn_summary_print(db, stdout, err);

	if (!r && has_report)
		printf("report: %s/report.html\n", f->shown);
	if (!r)
		printf("result: %s/run.db\n", f->shown);
	return r;
}
