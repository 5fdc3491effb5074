/* SPDX-License-Identifier: MIT */
/* `gossipnet export`: write a result as CSV or JSON tables, or in the format of another tool. */
#include <inttypes.h>
#include <string.h>

#include "cmd/cmd.h"
#include "report/export/export.h"
#include "store/consistency/histories.h"
#include "store/directory.h"
#include "store/reader.h"
#include "study/tables.h"
#include "util/printable.h"

static int open_result(const char *dir, bool study, sqlite3 **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/%s", dir, study ? "study.db" : "run.db");

	return study ? gn_database_open(path, GN_STUDY_SCHEMA_VERSION, ret, err)
		     : gn_run_open(path, ret, err);
}

static int export_tables(sqlite3 *db, const struct gn_options *o, char *dir, struct gn_err *err)
{
	size_t n = 0;

	if (!strcmp(dir, "-"))
		return gn_fail(err, -EINVAL,
			       "-o -: the export writes one file per table, so -o must name a directory");
	int r = gn_mkdir_parents(dir, err);

	if (!r)
		r = gn_export_tables(db, dir, o->json, &n, err);
	if (!r && o->verbosity >= 0)
		printf("export: %s, %zu files\n", dir, n);
	return r;
}

static bool names_file(const char *path, const char *extension)
{
	return !strcmp(path, "-") || gn_ends_with(path, extension);
}

/* Export the file @name: to @path if that has the same extension, otherwise into the directory @path. */
static int export_file(sqlite3 *db, const char *result, const struct gn_options *o, char *path,
		       const char *name, const char *history, struct gn_err *err)
{
	const bool file = names_file(path, strrchr(name, '.'));
	GN_CLEANUP(gn_free_p) char *out = file ? gn_strdup(path) : gn_format("%s/%s", path, name);
	int r = file ? 0 : gn_mkdir_parents(path, err);

	if (!r)
		r = history	 ? gn_export_history(db, history, o->history, out, err)
		    : o->miminet ? gn_export_miminet(result, out, err)
				 : gn_export_netviz(db, out, err);
	if (!r && strcmp(out, "-") && o->verbosity >= 0)
		printf("export: %s\n", out);
	return r;
}

static int export_histories(sqlite3 *db, const struct gn_options *o, char *path, struct gn_err *err)
{
	const char *extension = strcmp(o->history, "json") ? ".edn" : ".json";
	const int64_t n = gn_db_number(db, "SELECT count(*) FROM (" GN_HISTORIES_SQL ")", GN_NO_ARGS);
	int r = 0;

	if (!n)
		return gn_fail(err, -EINVAL, "--history: the run has none; give a client the key \"model\"");
	if (n > 1 && names_file(path, extension))
		return gn_fail(err, -EINVAL,
			       "-o %s: the run has %" PRId64 " histories, so -o must name a directory", path,
			       n);
	GN_EACH_ROW (q, db, GN_HISTORIES_SQL, GN_NO_ARGS, r, err) {
		GN_CLEANUP(gn_free_p) char *name = gn_format("history-%s%s", gn_db_string(q, 0), extension);

		gn_make_printable(name);
		for (char *slash; (slash = strchr(name, '/'));)
			*slash = '?';
		r = export_file(db, NULL, o, path, name, gn_db_string(q, 0), err);
	}
	return r;
}

int cmd_export(const struct gn_options *o, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	GN_CLEANUP(gn_free_p) char *dir = NULL;
	bool study = false;
	int r = gn_result_dir_find_any(argv[1], &dir, &study, err);

	if (!r && o->miminet && o->netviz)
		r = gn_fail(err, -EINVAL, "--miminet and --netviz cannot be used together");
	if (!r && o->history && (o->miminet || o->netviz || o->json))
		r = gn_fail(err, -EINVAL,
			    "--history cannot be used with another format; for JSON, use --history json");
	if (!r && study && (o->miminet || o->netviz || o->history))
		r = gn_fail(err, -EINVAL, "--%s needs a single run; %s is a study, which stores no %s",
			    o->miminet	? "miminet"
			    : o->netviz ? "netviz"
					: "history",
			    argv[1],
			    o->miminet	? "packets"
			    : o->netviz ? "event arrivals"
					: "operations");
	if (!r)
		r = open_result(dir, study, &db, err);
	if (r)
		return r;
	GN_CLEANUP(gn_free_p) char *out = o->output ? gn_strdup(o->output) : gn_format("%s/export", dir);

	if (o->netviz || o->miminet)
		return export_file(db, dir, o, out, o->miminet ? "miminet.json" : "netviz.ndjson", NULL, err);
	return o->history ? export_histories(db, o, out, err) : export_tables(db, o, out, err);
}
