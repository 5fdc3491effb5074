/* SPDX-License-Identifier: MIT */
/* The commands that show one result: `gossipnet plot`, `report`, `members`, `explain` and `fidelity`. */
#include <string.h>

#include "cmd/cmd.h"
#include "config/units.h"
#include "report/explain.h"
#include "report/html_template.h"
#include "report/plot/plot.h"
#include "report/report.h"
#include "store/directory.h"
#include "study/analysis/analysis.h"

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
