/* SPDX-License-Identifier: MIT */
/* `gossipnet compare`: report how two results differ, as text, plot and HTML, and apply --worse-than. */
#include <string.h>

#include "cmd/cmd.h"
#include "report/plot/comparison.h"
#include "study/compare/html_report.h"
#include "util/log.h"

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
