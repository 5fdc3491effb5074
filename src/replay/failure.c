/* SPDX-License-Identifier: MIT */
#include "replay/failure.h"

#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>

#include "metrics/derive.h"
#include "report/explain/steps.h"
#include "store/directory.h"
#include "store/tables.h"
#include "util/printable.h"

#define VIOLATIONS "SELECT message FROM assertion WHERE " GN_VIOLATED_SQL
#define CRASHES	   "crash AS c WHERE kind IN ('unexpected', 'stopping')"
/* The last words of a program are among the lines that it has written within 0.1 s of its crash. */
#define LAST_LINES "output AS o, " CRASHES " AND o.node = c.node AND abs(o.t_ns - c.t_ns) < 1e8"

static int64_t kind_of_reason(sqlite3 *db)
{
	struct gn_err reason;

	return gn_run_meta(db, "failure_reason", reason.text, sizeof(reason.text))
		       ? gn_explain_kind_of_line(db, reason.text)
		       : 0;
}

/* Return the hash of the functions in a stack, or 0 if one outside the C library has no name. */
static uint64_t hash_stack(const char *path)
{
	GN_CLEANUP(gn_close_p) int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
	char text[16384] = "", *rest = text, function[256];
	uint64_t hash = GN_HASH_START;
	unsigned n = 0, frame;

	read(fd, text, sizeof(text) - 1);
	for (const char *line; (line = strsep(&rest, "\n"));) {
		if (sscanf(line, " #%u %255[^\n]", &frame, function) != 2)
			continue;
		if (frame != n++ || (*function == '?' && !strstr(line, "/libc.so")))
			return 0;
		const char *arguments = strstr(function, " (");

		hash = gn_hash_bytes(hash, function,
				     arguments ? (size_t)(arguments - function) : strlen(function));
	}
	return n ? hash : 0;
}

/* Return the hash of the stack that all core files of the result in @dir have in common, or 0. */
static uint64_t common_stack(const char *dir)
{
	GN_CLEANUP(gn_free_p) char *cores = gn_format("%s/" GN_CORES_DIR, dir);
	GN_CLEANUP(gn_free_p) struct dirent **entries = NULL;
	uint64_t common = 0;

	for (int i = 0, stacks = 0, n = scandir(cores, &entries, NULL, NULL); i < n; free(entries[i++])) {
		GN_CLEANUP(gn_free_p) char *path = gn_format("%s/%s", cores, entries[i]->d_name);

		if (!gn_ends_with(path, ".stack"))
			continue;
		const uint64_t hash = hash_stack(path);

		common = !stacks++ || hash == common ? hash : 0;
	}
	return common;
}

/* A program announces an exit or an abort, but no other signal. A shell turns the signal of its child into a
 * status, and its own remark is the same for every crash. */
static bool has_last_words(const char *status, const char *output)
{
	int n = 0;

	if (sscanf(status, "by signal %d", &n) == 1)
		return n == SIGABRT;
	sscanf(status, "with status %d", &n);
	return n <= 128 || n > 128 + SIGSYS || (n == 128 + SIGABRT && !strstr(output, strsignal(SIGABRT)));
}

static void read_crash(sqlite3 *db, struct gn_run_failure *f)
{
	const struct gn_row at = GN_ROW(gn_ns(f->at));

	GN_EACH_OPTIONAL_ROW (q, db, "SELECT status, output FROM " CRASHES " AND t_ns = ?", at) {
		gn_fail(&f->name, 0, "%s", gn_db_string(q, 0));
		gn_fail(&f->output, 0, "%s", gn_db_string(q, 1));
	}
	if (!has_last_words(f->name.text, f->output.text))
		return;
	GN_EACH_OPTIONAL_ROW (q, db,
			      "SELECT line FROM " LAST_LINES " AND c.t_ns = ? AND instr(line, c.output) = 1"
			      " ORDER BY o.rowid DESC LIMIT 1",
			      at)
		f->words = gn_explain_kind_of_line(db, gn_db_string(q, 0));
}

int gn_run_failure_read(const char *dir, struct gn_run_failure *ret, struct gn_err *err)
{
	static const char finding[] =
		"SELECT metric, iif(metric IN ('crash', 'assertion'), reason,"
		" lower(substr(property, 1, 1)) || substr(property, 2)"
		" || ifnull(': ' || reason, '')), iif(metric = 'command',"
		" (SELECT text FROM command WHERE rowid = subject),"
		" iif(metric = 'assertion', (" VIOLATIONS " ORDER BY rowid), name)) FROM finding";
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	const int r = gn_result_open(dir, &db, err) ?: gn_run_derive_missing(db, err) ?: gn_explain_choose_finding(db, err);

	if (r)
		return r;
	*ret = (struct gn_run_failure){ .node = GN_NONE, .stack = common_stack(dir) };
	const int64_t cut = gn_run_meta_int(db, "real_time_limit_reached_ns", INT64_MAX);

	ret->at = ret->end = (gn_time)GN_MAX(GN_MIN(gn_run_meta_int(db, "ended_ns", 0), cut), 0);
	if (gn_run_meta(db, "failure_reason", ret->text.text, sizeof(ret->text.text)))
		ret->kind = GN_FAILED_RUN;
	GN_EACH_OPTIONAL_ROW (q, db, "SELECT max(t_ns, 0), node FROM focus ORDER BY t_ns DESC LIMIT 1",
			      GN_NO_ARGS) {
		ret->at = (gn_time)sqlite3_column_int64(q, 0);
		ret->node = (uint32_t)sqlite3_column_int64(q, 1) - 1;
		ret->has_witness = true;
	}
	GN_EACH_OPTIONAL_ROW (q, db, finding, GN_NO_ARGS) {
		ret->kind = !strcmp(gn_db_string(q, 0), "command")     ? GN_FAILED_COMMAND
			    : !strcmp(gn_db_string(q, 0), "assertion") ? GN_FAILED_ASSERTION
			    : strcmp(gn_db_string(q, 0), "crash")      ? GN_FAILED_CHECK
			    : ret->has_witness			       ? GN_FAILED_PROGRAM
								       : GN_FAILED_RUN;
		gn_fail(&ret->text, 0, "%s", gn_db_string(q, 1));
		gn_fail(&ret->name, 0, "%s", gn_db_string(q, 2));
	}
	if (ret->kind == GN_FAILED_PROGRAM)
		read_crash(db, ret);
	if (ret->kind == GN_FAILED_RUN)
		ret->words = kind_of_reason(db);
	gn_make_printable(ret->text.text);
	return 0;
}

/* Without last words, only the @stack, or the node and the time, show that a crash with the same status is
 * the same one. */
static enum gn_recurrence find_crash(sqlite3 *db, uint64_t stack, const struct gn_run_failure *f)
{
	static const char sql[] =
		"SELECT output, node = ?2 AND abs(t_ns - ?3) < 1e5 FROM " CRASHES " AND status = ?1"
		" UNION SELECT line, 0 FROM " LAST_LINES " AND status = ?1";
	enum gn_recurrence result = GN_FAILURE_GONE;

	GN_EACH_OPTIONAL_ROW (q, db, sql, GN_ROW(gn_text(f->name.text), gn_id(f->node), gn_ns(f->at))) {
		const char *line = gn_db_string(q, 0);

		if (f->words ? strstr(line, f->output.text) || gn_explain_kind_of_line(db, line) == f->words
		    : stack && f->stack ? stack == f->stack
					: sqlite3_column_int(q, 1))
			return GN_FAILURE_RECURS;
		result = f->words ? result : GN_FAILURE_SIMILAR;
	}
	return result;
}

int gn_run_failure_recurs(const struct gn_run_failure *f, const char *dir, struct gn_err *err)
{
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	int r = gn_result_open(dir, &db, err);
	enum gn_recurrence result = GN_FAILURE_UNJUDGED;

	if (r || f->kind == GN_FAILED_NOTHING)
		return r ?: GN_FAILURE_GONE;
	if (f->kind == GN_FAILED_PROGRAM)
		return (int)find_crash(db, common_stack(dir), f);
	if (f->kind == GN_FAILED_ASSERTION)
		return gn_db_number(db, "SELECT ? IN (" VIOLATIONS ")", GN_ROW(gn_text(f->name.text)))
			       ? GN_FAILURE_RECURS
			       : GN_FAILURE_GONE;
	if (f->kind == GN_FAILED_RUN)
		return kind_of_reason(db) == f->words ? GN_FAILURE_RECURS : GN_FAILURE_GONE;
	GN_EACH_ROW (q, db,
		     f->kind == GN_FAILED_CHECK ? "SELECT title, outcome FROM grade"
						: "SELECT text, outcome FROM command",
		     GN_NO_ARGS, r, err) {
		if (result == GN_FAILURE_RECURS ||
		    strncmp(gn_db_string(q, 0), f->name.text, sizeof(f->name.text) - 1))
			continue;
		if (gn_has_word("failed error", gn_db_string(q, 1)))
			result = GN_FAILURE_RECURS;
		else if (!strcmp(gn_db_string(q, 1), "passed"))
			result = GN_FAILURE_GONE;
	}
	return r ?: (int)result;
}
