/* SPDX-License-Identifier: MIT */
/* Writes report.html, the self-contained HTML report of a run. */
#include "report/html_data.h"
#include "report/html_template.h"
#include "store/reader.h"
#include "util/privileges.h"
#include "util/save.h"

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
