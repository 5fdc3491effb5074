/* SPDX-License-Identifier: MIT */
/* `gossipnet grade`: run a student's topology and score it against the checks of an exercise. */
#include <string.h>
#include <sys/stat.h>

#include "cmd/cmd.h"
#include "import/miminet/miminet.h"
#include "live/roles/start.h"
#include "report/grades.h"
#include "topo/load/examples.h"
#include "topo/load/submission.h"

enum { POINTS_LOST = 3 };

/* Locate an input file. A missing file is a usage error and must not count against the student. */
static int find(const char *name, char **ret, struct gn_err *err)
{
	const int r = gn_example_find(name, GN_TOPOLOGIES, ret, err);
	struct stat st;

	if (r < 0)
		return r;
	if (access(*ret, R_OK) || stat(*ret, &st))
		return gn_fail(err, -EINVAL, "cannot read %s: %s", name, strerror(errno));
	return S_ISREG(st.st_mode) ? 0 : gn_fail(err, -EINVAL, "%s: not a regular file", name);
}

static int load(const struct gn_options *o, char **names, struct gn_submission *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *file = NULL;
	GN_CLEANUP(gn_free_p) char *tasks = NULL;
	int r = find(names[0], &file, err);

	if (r == 0)
		r = find(names[1], &tasks, err);
	if (r < 0)
		return r;
	const struct gn_load_options lo = {
		.file = file, .sets = o->sets, .n_sets = o->n_sets, .translate = gn_miminet_translate
	};

	r = gn_submission_load(&lo, tasks, ret);
	for (size_t i = 0; r == -EINVAL && i < ret->diagnostics.n; i++)
		fprintf(stderr, "%s\n", ret->diagnostics.lines[i]);
	return r == -ENOMEM ? gn_fail(err, r, "out of memory") : r;
}

static void print_json(const struct gn_submission *s, const struct gn_grades *g)
{
	struct gn_json j = { .f = stdout };

	gn_json_open(&j, NULL, '{');
	gn_grades_write(g, &j);
	gn_json_open(&j, "mistakes", '[');
	for (size_t i = 0; i < s->diagnostics.n; i++)
		gn_json_text(&j, NULL, s->diagnostics.lines[i]);
	gn_json_close(&j, ']');
	gn_json_close(&j, '}');
	putchar('\n');
}

static void print_table(const struct gn_submission *s, const struct gn_grades *g)
{
	for (size_t i = 0; i < s->diagnostics.n; i++)
		puts(s->diagnostics.lines[i]);
	gn_grades_print(g, NULL, stdout);
}

int cmd_grade(const struct gn_options *o, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_submission_done) struct gn_submission s = { 0 };
	GN_CLEANUP(gn_grades_done) struct gn_grades g = { .has_points = true };
	int r = load(o, argv + 1, &s, err);
	const struct gn_live_options lo = { .topology = s.topology,
					    .output = o->output,
					    .kernel = o->kernel,
					    .shaper = o->shaper,
					    .wanted = { .quiet = true, .no_report = o->no_report },
					    .grades = &g };

	if (r == 0 && s.topology)
		r = gn_live_run(&lo, err);
	else if (r == 0)
		gn_grades_fail_all(s.tasks, "the topology file does not describe a valid network", &g);
	if (r < 0 || r == EXIT_FAILURE)
		return r;
	if (o->json)
		print_json(&s, &g);
	else if (o->verbosity >= 0)
		print_table(&s, &g);
	return g.passed == s.tasks->n_checks ? 0 : POINTS_LOST;
}
