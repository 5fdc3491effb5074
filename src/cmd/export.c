/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>

#include "cmd/cmd.h"
#include "store/folder.h"
#include "store/reader.h"
#include "study/study_tables.h"
#include "view/export.h"

static int open_result(const char *folder, bool study, sqlite3 **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/%s", folder, study ? "study.db" : "run.db");

	if (!path)
		return gn_fail(err, -ENOMEM, "out of memory");
	return study ? gn_database_open(path, GN_STUDY_SCHEMA_VERSION, ret, err)
		     : gn_run_open(path, ret, err);
}

/* All tables, as files in @folder. */
static int export_tables(sqlite3 *db, const struct gn_options *o, char *folder, struct gn_err *err)
{
	size_t n = 0;

	if (!strcmp(folder, "-"))
		return gn_fail(err, -EINVAL, "-o -: there is a file for each table; give a folder");
	int r = gn_folder_make(folder, err);

	if (!r)
		r = gn_export_tables(db, folder, o->json, &n, err);
	if (!r && o->verbosity >= 0)
		printf("export: %s, %zu files\n", folder, n);
	return r;
}

/* One file: the path itself, if it ends like one, else in that folder. */
static int export_file(sqlite3 *db, const char *result, const struct gn_options *o, char *path,
		       struct gn_err *err)
{
	const char *name = o->miminet ? "miminet.json" : "netviz.ndjson";
	const bool file = !strcmp(path, "-") || gn_ends_in(path, strchr(name, '.'));
	GN_CLEANUP(gn_free_p) char *out = file ? gn_strdup(path) : gn_format("%s/%s", path, name);
	int r = file ? 0 : gn_folder_make(path, err);

	if (!out)
		return gn_fail(err, -ENOMEM, "out of memory");
	if (!r)
		r = o->miminet ? gn_export_miminet(result, out, err) : gn_export_netviz(db, out, err);
	if (!r && strcmp(out, "-") && o->verbosity >= 0)
		printf("export: %s\n", out);
	return r;
}

int cmd_export(const struct gn_options *o, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	GN_CLEANUP(gn_free_p) char *folder = NULL;
	bool study = false;
	int r = gn_folder_find_any(argv[1], &folder, &study, err);

	if (!r && o->miminet && o->netviz)
		r = gn_fail(err, -EINVAL, "--miminet and --netviz are two formats: give one");
	if (!r && study && o->miminet)
		r = gn_fail(err, -EINVAL, "%s is a study, which keeps no packets: --miminet is for a run",
			    argv[1]);
	if (!r && study && o->netviz)
		r = gn_fail(err, -EINVAL, "%s is a study, which keeps no arrivals: --netviz is for a run",
			    argv[1]);
	if (!r)
		r = open_result(folder, study, &db, err);
	if (r)
		return r;
	GN_CLEANUP(gn_free_p) char *out = o->output ? gn_strdup(o->output) : gn_format("%s/export", folder);

	if (!out)
		return gn_fail(err, -ENOMEM, "out of memory");
	return o->netviz || o->miminet ? export_file(db, folder, o, out, err)
				       : export_tables(db, o, out, err);
}
