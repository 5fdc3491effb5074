/* SPDX-License-Identifier: MIT */
#include "report/explain.h"

#include <dirent.h>
#include <fcntl.h>
#include <string.h>

#include "metrics/derive.h"
#include "report/format.h"
#include "store/directory.h"
#include "util/save.h"

enum { PROSE_COLUMNS = 110, ENTRY_COLUMNS = 130, NAME_COLUMNS = 24, TEXT_MAX = 2000 };

#define LEAD		  "property || ifnull(': ' || nullif(rtrim(reason, '.'), ''), '') || '.'"
#define ENTRIES_IN_REPORT "2000"

/* A baseline that cannot be read is an error only if the user has named it. */
static int derive(sqlite3 *db, const struct gn_explain_options *o, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *inner = gn_format("%s/baseline", o->directory);
	GN_CLEANUP(gn_db_close_p) sqlite3 *baseline = NULL;
	const int r = gn_result_open(o->baseline ?: inner, &baseline, o->baseline ? err : NULL);

	if (r && o->baseline)
		return r;
	return gn_explain_classify_lines(db, baseline, err) ?: gn_explain_derive_course(db, o, baseline, err);
}

static int print_sentences(sqlite3 *db, const char *sql, struct gn_row args, FILE *f, struct gn_err *err)
{
	int r = 0;

	GN_EACH_ROW (q, db, sql, args, r, err) {
		GN_CLEANUP(gn_free_p)
		char *line = gn_format("%s\n", GN_PRINTABLE(gn_db_string(q, 0), TEXT_MAX));

		gn_print_wrapped(line, PROSE_COLUMNS, f);
	}
	return r;
}

static int print_entries(sqlite3 *db, bool is_complete, FILE *f, struct gn_err *err)
{
	const int64_t longest = gn_db_number(db, "SELECT max(4, max(length(node))) FROM course", GN_NO_ARGS);
	const int width = (int)GN_MIN(longest, (int64_t)NAME_COLUMNS);
	const int times = (int)gn_db_number(
		db, "SELECT max(8, length(printf('%.3f', max(t_ns) / 1e9))) FROM course", GN_NO_ARGS);
	int r = 0;

	fprintf(f, "\n %*s  SOURCE   %-*s  WHAT (> witness, + not in the baseline)\n", times, "TIME/s", width,
		"NODE");
	GN_EACH_ROW (q, db,
		     "SELECT mark, t_ns / 1e9, source, node, rtrim(text), ' [' || repeats || ']' FROM course"
		     " WHERE ? OR weight <= 1 ORDER BY t_ns, rowid",
		     GN_ROW(gn_integer(is_complete)), r, err) {
		GN_CLEANUP(gn_free_p)
		char *text = gn_printable(gn_db_string(q, 4), is_complete ? TEXT_MAX : ENTRY_COLUMNS);

		fprintf(f, "%1s%*.3f  %-7s  %-*s  %s%s\n", gn_db_string(q, 0), times,
			sqlite3_column_double(q, 1), gn_db_string(q, 2), width,
			GN_PRINTABLE(gn_db_string(q, 3), NAME_COLUMNS), text,
			GN_PRINTABLE(gn_db_string(q, 5), ENTRY_COLUMNS));
	}
	fputc('\n', f);
	return r;
}

/* A file NAME.stack has the path of an executable, and then the frames that gdb has found in NAME.core. */
static void print_stack(const char *dir, const char *name, FILE *f)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/%s", dir, name);
	GN_CLEANUP(gn_close_p) int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
	char text[16384] = "", *rest = text;

	if (!gn_ends_with(name, ".stack") || read(fd, text, sizeof(text) - 1) <= 0)
		return;
	strcpy(strrchr(path, '.'), ".core");
	fprintf(f, "\n%s has crashed, and %s %s:\n", GN_PRINTABLE(strsep(&rest, "\n"), TEXT_MAX),
		access(path, F_OK) ? "a replay leaves" : "has left",
		access(path, F_OK) ? "its core file" : GN_PRINTABLE(path, TEXT_MAX));
	for (const char *line; (line = strsep(&rest, "\n")) && *line;)
		fprintf(f, "  %s\n", GN_PRINTABLE(line + strspn(line, " "), TEXT_MAX));
}

static void print_stacks(const char *result, FILE *f)
{
	GN_CLEANUP(gn_free_p) char *dir = gn_format("%s/" GN_CORES_DIR, result);
	GN_CLEANUP(gn_free_p) struct dirent **entries = NULL;

	for (int i = 0, n = scandir(dir, &entries, NULL, versionsort); i < n; free(entries[i++]))
		print_stack(dir, entries[i]->d_name, f);
}

static int print(const void *options, FILE *f, struct gn_err *err)
{
	static const char opening[] =
		"SELECT " LEAD " FROM finding UNION ALL SELECT timing FROM finding"
		" UNION ALL SELECT 'Reproducibility: ' || repeats || '.' FROM finding WHERE repeats NOT NULL"
		" UNION ALL SELECT 'The result records no failed check, crash or failed command.'"
		" WHERE NOT EXISTS (SELECT 1 FROM finding)";
	static const char closing[] =
		"SELECT 'Omitted entries: ' || group_concat(n || ' ' || source, ', ') || '. gossipnet explain -v shows"
		" them, --all shows every record, and --from and --until choose the period.' FROM (SELECT source,"
		" count(*) AS n FROM course WHERE weight > 1 AND NOT ? GROUP BY 1) GROUP BY NULL"
		" UNION ALL SELECT text FROM course_note";
	const struct gn_explain_options *o = options;
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	int r = gn_result_open(o->directory, &db, err);

	r = r ?: gn_db_script(db, "BEGIN", err);
	r = r ?: gn_run_derive_missing(db, err);
	r = r ?: gn_explain_choose_finding(db, err);
	r = r ?: derive(db, o, err);
	r = r ?: print_sentences(db, opening, GN_NO_ARGS, f, err);
	if (!r)
		print_stacks(o->directory, f);
	r = r ?: print_entries(db, o->verbose || o->all, f, err);
	return r ?: print_sentences(db, closing, GN_ROW(gn_integer(o->verbose)), f, err);
}

int gn_explanation_save(const struct gn_explain_options *o, const char *out, struct gn_err *err)
{
	return gn_save(out, print, o, err);
}

int gn_explanation_write(sqlite3 *db, const char *directory, struct gn_json *j, struct gn_err *err)
{
	static const char finding[] = "SELECT " LEAD " AS text, timing, proof, repeats FROM finding";
	static const char course[] =
		"SELECT t_ns, source, node, mark, substr(text, 1, 400) AS text, repeats, weight <= 1 AS shown FROM course"
		" WHERE rowid IN (SELECT rowid FROM course ORDER BY weight LIMIT " ENTRIES_IN_REPORT
		") ORDER BY t_ns, rowid";
	int r = gn_explain_choose_finding(db, err);

	if (r || !gn_db_number(db, "SELECT 1 FROM finding", GN_NO_ARGS))
		return r;
	r = derive(db, &(struct gn_explain_options){ .directory = directory }, err);
	r = r ?: gn_json_query(j, "finding", db, finding, err);
	r = r ?: gn_json_query(j, "course", db, course, err);
	return r ?: gn_json_query(j, "course_note", db, "SELECT text FROM course_note", err);
}

bool gn_explanation_is_proof(sqlite3 *db)
{
	return gn_db_number(db, "SELECT proof FROM temp.finding", GN_NO_ARGS);
}
