/* SPDX-License-Identifier: MIT */
/* Writes the README.md of a failed result, to be pasted into a bug report. All text that comes from the user
 * or from a program is in indented code blocks, where Markdown gives no character a meaning. */

#include "hunt/output.h"
#include "metrics/derive.h"
#include "report/explain.h"
#include "report/format.h"
#include "util/save.h"

/* Each query selects lines. A section without any is left out. */
static const struct {
	const char *opening, *sql;
} sections[] = {
	{ "## What broke", "SELECT property || ':' FROM finding UNION ALL SELECT reason FROM finding" },
	{ "## Steps",
	  "SELECT printf('%8.3f s  %s', t_ns / 1e9, text) FROM ("
	  " SELECT 0 AS t_ns, 0 AS place, 'the run begins with the hosts ' || group_concat(name, ', ') AS text"
	  "  FROM node WHERE kind = 'host'"
	  " UNION ALL SELECT min(t_ns), 1, printf('client %s begins its %d requests', name, count(*))"
	  "  FROM request JOIN client AS c ON c.id = client GROUP BY name"
	  " UNION ALL SELECT t_ns, 2, title || iif(until_ns > t_ns, printf(', until %.3f s', until_ns / 1e9), '') FROM fault"
	  " UNION ALL SELECT t_ns, 3, 'run ' || text FROM command WHERE t_ns NOT NULL) ORDER BY t_ns, place" },
	{ "## Witness", "SELECT printf('%8.3f s  %s%s', t_ns / 1e9, name || ': ', text) FROM focus"
			" LEFT JOIN node ON id = focus.node ORDER BY t_ns" },
	{ "## Versions", "SELECT 'gossipnet ' || value FROM meta WHERE key = 'build'"
			 " UNION ALL SELECT DISTINCT printf('image %s %s', image, image_id) FROM container" },
};

enum { LINES_MAX = 30, COLUMNS_MAX = 500 };

static int print_sections(sqlite3 *db, FILE *out, struct gn_err *err)
{
	int r = gn_run_derive_missing(db, err) ?: gn_explain_choose_finding(db, err);

	for (size_t i = 0; !r && i < GN_ARRAY_LEN(sections); i++) {
		int n = 0;

		GN_EACH_ROW (q, db, sections[i].sql, GN_NO_ARGS, r, err) {
			if (!n)
				fprintf(out, "%s\n\n", sections[i].opening);
			if (n++ < LINES_MAX)
				fprintf(out, "    %s\n", GN_PRINTABLE(gn_db_string(q, 0), COLUMNS_MAX));
		}
		if (n > LINES_MAX)
			fprintf(out, "    and %d more\n", n - LINES_MAX);
		fputs(n ? "\n" : "", out);
	}
	return r;
}

struct report {
	const char *dir, *command;
	const struct gn_retest_plan *plan;
};

static int write_report(const void *report, FILE *out, struct gn_err *err)
{
	const struct report *b = report;
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	const int r = gn_result_open(b->dir, &db, err) ?: print_sections(db, out, err);

	fprintf(out,
		"## How to reproduce it\n\nRun this command in the directory of the result:\n\n    gossipnet %s\n\n",
		b->plan->time == GN_RETEST_VIRTUAL ? "replay ." : b->command);
	if (b->plan->of)
		fprintf(out, "The failure recurred in %u of %u %s.\n", b->plan->failed, b->plan->of,
			gn_retest_runs_name(b->plan));
	fputs("`gossipnet retest .` tests a correction, and `gossipnet view .` shows the timeline.\n", out);
	return r;
}

int gn_bug_report_save(const char *dir, const char *command, const struct gn_retest_plan *plan,
		       struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/README.md", dir);

	unlink(path); /* somebody else's result may have a symbolic link there */
	return gn_save(path, write_report, &(struct report){ dir, command, plan }, err);
}
