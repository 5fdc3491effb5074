/* SPDX-License-Identifier: MIT */
/* Reports the outcome of a finished `gossipnet run`, on the terminal and as JUnit XML: which commands and
 * checks failed, or the output and logs that explain why the run did not start. */
#include <fcntl.h>
#include <string.h>

#include "live/roles/roles.h"
#include "live/roles/start.h"
#include "report/commands.h"
#include "report/remarks.h"
#include "util/printable.h"
#include "util/save.h"

struct suite {
	const struct gn_run *run;
	gn_dur spent;
	const char *failure;
};

static int write_junit(const void *context, FILE *out, struct gn_err *err)
{
	const struct suite *s = context;
	GN_CLEANUP(gn_grades_done) struct gn_grades grades = { 0 };
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	int r = s->run->has_database ? gn_result_open(s->run->dir.path, &db, err) : 0;
	struct gn_junit junit;
	struct gn_string gaps;
	struct gn_err why;

	gn_string_begin(&gaps);
	if (db) {
		r = gn_grades_read(db, &grades, err);
		gn_gaps_print(db, gaps.f);
	}
	GN_CLEANUP(gn_free_p) char *warnings = gn_string_finish(&gaps);

	gn_junit_begin(&junit, s->run->topology->name);
	junit.warnings = warnings;
	gn_junit_add(&junit, "the run succeeds", s->failure, NULL, NULL);
	if (db && gn_run_meta(db, "violated_assertion", why.text, sizeof(why.text)))
		gn_junit_add(&junit, "no assertion is violated", why.text, NULL, NULL);
	gn_grades_add_cases(&grades, &junit);
	gn_junit_finish(&junit, "gossipnet run", s->spent, s->run->dir.path, out);
	return r;
}

/* Write the checks of the run, which took the time @spent, as JUnit to @path. @failure says why the run
 * failed apart from its checks, or is NULL. */
static int save_junit(const struct gn_run *r, const char *path, gn_dur spent, const char *failure,
		      struct gn_err *err)
{
	return gn_save(path, write_junit, &(struct suite){ r, spent, failure }, err);
}

int gn_run_report_junit(const struct gn_run *r, const struct gn_live_options *o, gn_time began, int status,
			struct gn_err *err)
{
	const char *failure = status < 0 ? err->text : status ? r->last_error.text : NULL;
	struct gn_err *why = status < 0 ? NULL : err;
	int saved = o->junit ? save_junit(r, o->junit, gn_now() - began, failure, why) : 0;

	if (!saved && o->writes_junit && r->has_database && (r->test || r->topology->n_checks)) {
		GN_CLEANUP(gn_free_p) char *path = gn_format("%s/junit.xml", r->dir.path);

		saved = save_junit(r, path, gn_now() - began, failure, why);
	}
	return saved && status >= 0 ? saved : status;
}

static void report_failure(void *context, const char *text)
{
	gn_run_log(context, GN_LOG_ERROR, text);
}

int gn_run_report_commands(struct gn_run *r, int status, struct gn_err *err)
{
	if (status < 0 || !r->topology->n_commands)
		return status;
	fflush(stdout);
	const int failed = gn_commands_report_failures(r->dir.path, r->topology, report_failure, r, err);

	return failed ? GN_MIN(failed, 1) : status;
}

int gn_run_report_checks(struct gn_run *r, int status, struct gn_grades *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_grades_done) struct gn_grades own = { 0 };
	char total[GN_GRADES_TEXT];

	if (status < 0 || !r->has_database || (!r->topology->n_checks && !r->test))
		return status;
	const int read = gn_grades_read_directory(r->dir.path, ret ? ret : &own, err);

	if (read < 0 || own.passed == own.n)
		return read < 0 ? read : status;
	fflush(stdout);
	gn_run_log(r, GN_LOG_ERROR, gn_grades_total(&own, total));
	return status && own.passed + own.unjudged == own.n ? status
							    : 1; /* an invalid run keeps its status */
}

/* Print the end of the output of the node that failed during startup. */
static void show_output(const struct gn_run *r, struct gn_err *last_line)
{
	enum { SHOWN = 2000 };
	const char *node = r->topology->nodes[r->failed_node].name;
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/nodes/%s/output", r->dir.path, node);
	GN_CLEANUP(gn_close_p) int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	char text[SHOWN + 1];
	const off_t size = fd < 0 ? 0 : lseek(fd, 0, SEEK_END);
	const ssize_t got = size > 0 ? pread(fd, text, SHOWN, GN_MAX(size - SHOWN, (off_t)0)) : 0;

	if (got <= 0)
		return;
	text[got] = '\0';
	char *line = size > SHOWN ? strchr(text, '\n') : text;

	fprintf(stderr, "last output of node %s:\n", node);
	for (char *rest = line, *next; (next = strsep(&rest, "\n"));) {
		gn_make_printable(next);
		if (!*next)
			continue;
		fprintf(stderr, "  %s\n", next);
		gn_fail(last_line, 0, "%s", next);
	}
}

void gn_run_end_failed_start(const struct gn_run *r, const struct gn_live_options *o, int status,
			     const struct gn_err *err)
{
	if (r->failed_node < r->topology->n_nodes)
		show_output(r, o->last_line);
	if (!*r->phase) {
		gn_result_dir_remove(&r->dir);
		return;
	}
	if (status < 0)
		dprintf(r->dir.log_fd, "gossipnet: %s\n", err->text);
	gn_result_dir_keep_logs(&r->dir, status < 0 ? err->text : r->last_error.text);
	if (!o->wanted.quiet)
		gn_log(GN_LOG_INFO, "the run did not start; its logs are in %s", r->dir.shown);
}
