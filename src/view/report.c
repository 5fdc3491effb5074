/* SPDX-License-Identifier: MIT */
/* report.html: the page with a run's data in it. */
#include "store/reader.h"
#include "util/log.h"
#include "util/privileges.h"
#include "util/save.h"
#include "view/page.h"
#include "view/page_data.h"
#include "view/view.h"

static int write_page(const void *folder, FILE *f, struct gn_err *err)
{
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/run.db", (const char *)folder);
	const struct gn_page_options o = { .folder = folder };
	char name[256];
	int r = path ? gn_run_open(path, &db, err) : gn_fail(err, -ENOMEM, "out of memory");

	if (r)
		return r;
	gn_run_meta(db, "name", name, sizeof(name));
	r = gn_page_begin(f, name, err);
	if (r)
		return r;
	const bool is_root = gn_act_as_owner(folder);

	r = gn_page_data(db, &o, f, err);
	if (is_root)
		gn_act_as_root();
	if (!r)
		gn_page_end(f);
	return r;
}

int gn_report(const char *folder, const char *out, struct gn_err *err)
{
	return gn_save(out, write_page, folder, err);
}

/* Return: is it there? */
static bool make_report(const struct gn_folder *f)
{
	GN_CLEANUP(gn_free_p) char *out = gn_format("%s/report.html", f->path);
	struct gn_err why = { "out of memory" };

	if (out && !access(out, F_OK)) /* from the cache */
		return true;
	const int r = out ? gn_report(f->path, out, &why) : -ENOMEM;

	if (r)
		gn_log(r == -ENOTSUP ? GN_LOG_DEBUG : GN_LOG_WARNING, "no report: %s", why.text);
	gn_folder_give(f);
	return !r;
}

int gn_result_show(const struct gn_folder *f, const struct gn_ending_wanted *wanted, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *db = gn_format("%s/run.db", f->path);
	const bool has_report = !wanted->no_report && make_report(f);
	int r = db ? 0 : gn_fail(err, -ENOMEM, "out of memory");

	if (r || wanted->quiet)
		return r;
	r = gn_summary_print(db, stdout, err);
	if (!r && has_report)
		printf("report: %s/report.html\n", f->shown);
	if (!r)
		printf("result: %s/run.db\n", f->shown);
	return r;
}
