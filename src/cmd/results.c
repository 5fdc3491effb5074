/* SPDX-License-Identifier: MIT */
/*
 * The commands that show running networks and results: `gossipnet ls`, `plot`, `report`, `export`, `judge`,
 * `explain`, `members`, `fidelity`, `view`, `top` and `compare`.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cmd/cmd.h"
#include "config/units.h"
#include "history/files/jepsen.h"
#include "live/control/running.h"
#include "report/explain.h"
#include "report/export/export.h"
#include "report/html_template.h"
#include "report/numbers.h"
#include "report/plot/comparison.h"
#include "report/plot/plot.h"
#include "report/report.h"
#include "report/service.h"
#include "store/directory.h"
#include "store/reader.h"
#include "store/consistency/histories.h"
#include "study/analysis/analysis.h"
#include "study/compare/html_report.h"
#include "study/tables.h"
#include "ui/top.h"
#include "ui/web_server/server.h"
#include "util/log.h"
#include "util/printable.h"
#include "util/text.h"

/* `gossipnet ls`: list the running networks. */

static void print_run(const struct gn_running *r)
{
	/* The name is "?" if the run did not answer the query; the phase then gives the reason. */
	if (*r->name == '?')
		printf("%-20s %8d %7s  %-7s %-10s %8s  %s\n", "?", r->pid, "?", "?", r->phase, "?", "?");
	else
		printf("%s%*s %8d %7" PRIu32 "  %-7s %-10s %7" PRIu64 "s  %s\n", r->name,
		       GN_MAX(20 - gn_text_columns(r->name), 0), "", r->pid, r->nodes,
		       r->guest ? "uml" : "host", r->phase, (uint64_t)(r->elapsed / GN_SEC), r->dir);
	if (r->machines)
		printf("  distributed over %" PRIu32 " machine%s\n", r->machines,
		       r->machines == 1 ? "" : "s");
	for (char *rest = r->ports, *line; (line = strsep(&rest, "\n")) && *line;) {
		gn_make_printable(line);
		printf("  %s\n", line);
	}
}

int cmd_ls(const struct gn_options *o GN_UNUSED, int argc GN_UNUSED, char **argv GN_UNUSED,
	   struct gn_err *err)
{
	struct gn_running *runs;
	size_t n;
	int r = gn_running_list(&runs, &n, err);

	if (r < 0)
		return r;
	if (n == 0)
		puts("no network is running");
	else
		printf("%-20s %8s %7s  %-7s %-10s %8s  %s\n", "NAME", "PID", "NODES", "KERNEL", "PHASE",
		       "ELAPSED", "FOLDER");
	for (size_t i = 0; i < n; i++)
		print_run(&runs[i]);
	gn_running_free(runs, n);
	return 0;
}

/* `gossipnet plot`: plot the spread of events, the detection of failed members, or the timeline of one run.
 */

static const struct kind {
	const char *name;
	int (*plot)(const char *db, const char *out, struct gn_err *err);
} coverage = { "coverage", gn_plot_coverage }, members = { "members", gn_plot_members },
  timeline = { "timeline", gn_plot_timeline }, cdf = { "cdf", gn_plot_cdf };

static const struct kind *choose(const struct gn_options *o, const char *db)
{
	if (o->members)
		return &members;
	if (o->cdf || o->coverage)
		return o->cdf ? &cdf : &coverage;
	if (o->timeline || gn_plot_prefers_timeline(db))
		return &timeline;
	return gn_plot_prefers_cdf(db) ? &cdf : &coverage;
}

int cmd_plot(const struct gn_options *o, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *dir = NULL;

	if (o->cdf + o->coverage + o->members + o->timeline > 1)
		return gn_fail(
			err, -EINVAL,
			"plot: --cdf, --coverage, --members and --timeline are different plots; choose one");
	int r = gn_result_dir_find(argv[1], &dir, err);

	if (r < 0)
		return r;
	GN_CLEANUP(gn_free_p) char *db = gn_format("%s/run.db", dir);
	const struct kind *kind = choose(o, db);
	GN_CLEANUP(gn_free_p)
	char *out = o->output ? gn_strdup(o->output) : gn_format("%s/%s.png", dir, kind->name);

	r = kind->plot(db, out, err);
	if (r == 0 && strcmp(out, "-") && o->verbosity >= 0)
		printf("figure: %s\n", out);
	return r;
}

/* `gossipnet report`: write the HTML report of a run or a study. */

int cmd_report(const struct gn_options *o, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *dir = NULL;
	bool study = false;
	int r = gn_result_dir_find_any(argv[1], &dir, &study, err);

	if (r < 0)
		return r;
	GN_CLEANUP(gn_free_p)
	char *out = o->output ? gn_strdup(o->output) : gn_format("%s/report.html", dir);

	r = study ? gn_study_html_from_dir(dir, out, err) : gn_html_report_save(dir, out, err);
	if (r == 0 && strcmp(out, "-") && o->verbosity >= 0)
		printf("report: %s\n", out);
	return r;
}

/* `gossipnet export`: write a result as CSV or JSON tables, or in the format of another tool. */

static int open_result(const char *dir, bool study, sqlite3 **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/%s", dir, study ? "study.db" : "run.db");

	return study ? gn_database_open(path, GN_STUDY_SCHEMA_VERSION, ret, err)
		     : gn_run_open(path, ret, err);
}

/* Export each table as a file in the directory @dir. */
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

/* `gossipnet judge`: check a history that another tool recorded. */

static int read_history_file(const char *path, char **ret, size_t *ret_n, struct gn_err *err)
{
	GN_CLEANUP(gn_fclose_p)
	FILE *f = strcmp(path, "-") ? fopen(path, "re") : fdopen(dup(STDIN_FILENO), "r");
	const int r = f ? gn_text_slurp(f, GN_HISTORY_FILE_MAX, ret, ret_n) : -errno;

	if (r == -EFBIG)
		return gn_fail(err, r, "%s: the file is larger than 1 GiB; divide the history by key", path);
	if (r == -EISDIR)
		return gn_fail(err, r, "%s is a directory; name a file such as history.edn", path);
	return r ? gn_fail(err, r, "cannot read %s: %s", path, strerror(-r)) : 0;
}

enum { JUDGE_HOLDS, JUDGE_VIOLATED, JUDGE_REFUSED, JUDGE_UNJUDGED };

/* Judge and release @file. Return: the exit status, and in @ret the summary to free(). */
static int judge_file(struct gn_history_file *file, const char *initial, char **ret)
{
	struct gn_history *first = &file->histories->h;
	bool any[GN_FINDING_VIOLATED + 1] = { false };
	struct gn_string summary;
	FILE *f = gn_string_begin(&summary);

	if (initial && gn_history_intern(first, initial, strlen(initial), &first->initial))
		gn_out_of_memory();
	for (size_t i = 0; i < file->n; i++)
		any[gn_consistency_judge(&file->histories[i].h, file->n > 1 ? file->histories[i].set : NULL,
					 f)] = true;
	*ret = gn_string_finish(&summary);
	gn_history_file_done(file);
	return any[GN_FINDING_VIOLATED]	  ? JUDGE_VIOLATED
	       : any[GN_FINDING_UNJUDGED] ? JUDGE_UNJUDGED
					  : JUDGE_HOLDS;
}

int cmd_judge(const struct gn_options *o, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_history_file_done) struct gn_history_file file = { 0 };
	GN_CLEANUP(gn_free_p) char *text = NULL, *summary = NULL, *second_summary = NULL;
	struct gn_err cause;
	size_t n = 0;

	int r = read_history_file(argv[1], &text, &n, err);

	if (r)
		return r;
	if ((r = gn_history_file_read(text, n, false, &file, &cause)))
		return gn_fail(err, r, "%s:%s", argv[1], cause.text);
	if (o->initial && file.histories->h.model == GN_HISTORY_SET)
		return gn_fail(err, -EINVAL, "--initial: %s has sets, which begin empty", argv[1]);
	const char *doubt = file.doubt;

	if (!doubt) /* leave the memory to the checkers */
		free(gn_steal_ptr(&text));
	const int status = judge_file(&file, o->initial, &summary);

	if (doubt && (r = gn_history_file_read(text, n, true, &file, &cause)))
		return gn_fail(err, r, "%s:%s", argv[1], cause.text);
	if (doubt && judge_file(&file, o->initial, &second_summary) != status) {
		printf("cannot be judged: the verdict depends on %s\n", doubt);
		return JUDGE_UNJUDGED;
	}
	fputs(summary, stdout);
	return status;
}

/* `gossipnet members`: show which members the nodes of a run considered alive or dead. */

int cmd_members(const struct gn_options *o, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *dir = NULL;
	struct gn_members_options options = { .at = GN_NEVER, .of = o->of, .all = o->verbosity > 0 };
	const char *unit;

	if (o->at && gn_unit_parse(GN_QUANTITY_DURATION, o->at, &options.at, &unit) != GN_UNIT_OK)
		return gn_fail(err, -EINVAL, "--at %s: expected a time such as 10s", o->at);
	int r = gn_result_dir_find(argv[1], &dir, err);

	if (r < 0)
		return r;
	GN_CLEANUP(gn_free_p) char *db = gn_format("%s/run.db", dir);

	return gn_members_print(db, &options, stdout, err);
}

/* `gossipnet explain`: show what happened around the witness of a failure. */

static int parse_time(const char *option, const char *text, struct gn_value *ret, struct gn_err *err)
{
	gn_time t = GN_NEVER;
	const char *unit;

	if (text && (gn_unit_parse(GN_QUANTITY_DURATION, text, &t, &unit) != GN_UNIT_OK || t > INT64_MAX))
		return gn_fail(err, -EINVAL, "--%s %s: expected a time such as 10s", option, text);
	*ret = gn_ns(t);
	return 0;
}

int cmd_explain(const struct gn_options *o, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *dir = NULL, *baseline = NULL;
	struct gn_explain_options options = { .verbose = o->verbosity > 0, .all = o->all };
	int r = parse_time("from", o->from, &options.from, err);

	r = r ?: parse_time("until", o->until, &options.until, err);
	if (!r && o->until && options.from.integer > options.until.integer)
		return gn_fail(err, -EINVAL, "--from %s is later than --until %s", o->from, o->until);
	r = r ?: gn_result_dir_find(argv[1], &dir, err);
	if (!r && o->baseline)
		r = gn_result_dir_find(o->baseline, &baseline, err);
	options.directory = dir;
	options.baseline = baseline;
	return r ?: gn_explanation_save(&options, "-", err);
}

/* `gossipnet fidelity`: show how accurately a run emulated its topology. */

int cmd_fidelity(const struct gn_options *o GN_UNUSED, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *dir = NULL;
	char verdict[16];
	int r = gn_result_dir_find(argv[1], &dir, err);

	if (r < 0)
		return r;
	GN_CLEANUP(gn_free_p) char *db = gn_format("%s/run.db", dir);

	r = gn_fidelity_print(db, stdout, verdict, err);
	return r < 0 ? r : strcmp(verdict, "invalid") ? 0 : 3;
}

/* `gossipnet view`: serve the browser interface for running and finished runs. */

int cmd_view(const struct gn_options *o, int argc, char **argv, struct gn_err *err)
{
	const struct gn_view_options vo = { .run = argc > 1 ? argv[1] : NULL,
					    .listen = o->listen,
					    .no_open = o->no_open };

	return gn_view(&vo, err);
}

/* `gossipnet top`: monitor the nodes of a running network in the terminal. */

int cmd_top(const struct gn_options *o GN_UNUSED, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	return gn_top(argv[1], err);
}

/* `gossipnet compare`: test whether two results differ, and write a plot and an HTML report of both. */

/* Return the default output path, in the directory of the first result or of the first set of results. */
static char *default_output(const struct gn_compared_side *a, const char *extension)
{
	const char *first = a->databases[0];

	return a->n > 1 ? gn_format("%s/compare%s", a->given, extension)
			: gn_format("%.*s/compare%s", (int)(strrchr(first, '/') - first), first, extension);
}

static int draw(const struct gn_comparison *c, const struct gn_options *o, struct gn_err *err)
{
	struct gn_comparison_side compared[2];
	GN_CLEANUP(gn_free_p)
	char *output = o->output ? gn_strdup(o->output) : default_output(&c->sides[0], ".png");

	gn_comparison_curves(c, compared);
	int r = gn_plot_comparison(compared, output, err);

	/* A membership run with `log: coverage` stores only the times, and a service has no events, so there
	 * is nothing to plot. The regression check must also give its verdict on a result without events. */
	if (r == -ENODATA && (((compared->members || c->sides[0].has_service) && !o->output) ||
			      gn_cost_limits_given(&o->worse_than)))
		return o->verbosity < 0 ? 0 : printf("no figure: %s\n", err->text) < 0;
	if (!r && strcmp(output, "-") && o->verbosity >= 0)
		printf("figure: %s\n", output);
	return r;
}

/* Write the HTML report. In a build without HTML support, that is an error only if -o asked for the
 * report. */
static int write_html(const struct gn_comparison *c, const struct gn_cost_changes *changes,
		      const struct gn_options *o, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p)
	char *output = o->output ? gn_strdup(o->output) : default_output(&c->sides[0], ".html");
	int r = gn_comparison_html(c, changes, &o->worse_than, output, err);

	if (r == -ENOTSUP && !o->output)
		return 0;
	if (!r && o->verbosity >= 0)
		printf("page: %s\n", output);
	return r;
}

/* Name the runs that the regression check excludes. */
static void warn_excluded(const struct gn_compared_side *s)
{
	GN_CLEANUP(gn_free_p) char *latest = gn_format("%s/latest", s->given);

	if (access(latest, F_OK) == 0)
		gn_log(GN_LOG_WARNING,
		       "--worse-than judges only the latest run in %s; to judge all, remove %s", s->given,
		       latest);
	for (size_t i = 0; i < s->n; i++)
		if (s->flaws[i])
			gn_log(GN_LOG_WARNING, "--worse-than excludes %s, which %s", s->databases[i],
			       s->flaws[i]);
}

/* Apply the --worse-than limits. Return: the exit status, or a negative errno. */
static int check_limits(const struct gn_comparison *c, const struct gn_cost_changes *changes,
			const struct gn_options *o, struct gn_err *err)
{
	char worse[GN_COSTS_WORSE];

	fflush(stdout);
	warn_excluded(&c->sides[0]);
	warn_excluded(&c->sides[1]);
	int r = gn_costs_judge(changes, &o->worse_than, o->verbosity < 0 ? NULL : stdout, worse, err);

	fflush(stdout);
	if (*worse)
		gn_log(GN_LOG_ERROR, "%s is worse than %s: %s", c->sides[1].given, c->sides[0].given, worse);
	return r ? r : *worse ? 3 : 0;
}

/* Print the comparison and write its files. Return: the exit status, or a negative errno. */
static int show(const struct gn_comparison *c, const struct gn_options *o, struct gn_err *err)
{
	const bool only_html = o->output && gn_ends_with(o->output, ".html");
	GN_CLEANUP(gn_cost_changes_done) struct gn_cost_changes changes = { .n = 0 };
	int r = gn_cost_changes(c->sides, &changes, err);

	if (o->verbosity >= 0)
		gn_comparison_print(c, stdout);
	if (!r && !only_html)
		r = draw(c, o, err);
	if (!r && (only_html || !o->output))
		r = write_html(c, &changes, o, err);
	if (r || !gn_cost_limits_given(&o->worse_than))
		return r ? r : c->differ ? 3 : 0;
	return check_limits(c, &changes, o, err);
}

int cmd_compare(const struct gn_options *o, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	struct gn_comparison c;
	int r = gn_compare(argv[1], argv[2], &c, err);

	if (!r)
		r = show(&c, o, err);
	gn_comparison_done(&c);
	return r;
}
