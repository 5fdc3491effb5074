/* SPDX-License-Identifier: MIT */
/* `gossipnet plot`: plot the spread of events, the detection of failed members, or the timeline of one run.
 */
#include <stdio.h>
#include <string.h>

#include "cmd/cmd.h"
#include "store/directory.h"
#include "report/report.h"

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
	if (o->timeline || (db && gn_plot_prefers_timeline(db)))
		return &timeline;
	return db && gn_plot_prefers_cdf(db) ? &cdf : &coverage;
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

	if (!db || !out)
		return gn_fail(err, -ENOMEM, "out of memory");
	r = kind->plot(db, out, err);
	if (r == 0 && strcmp(out, "-") && o->verbosity >= 0)
		printf("figure: %s\n", out);
	return r;
}
