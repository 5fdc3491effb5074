/* SPDX-License-Identifier: MIT */
/* Describes one run of a study's plan: its point, its topology and its name in messages. */
#include <inttypes.h>

#include "study/plan.h"

uint32_t gn_study_point_of(const struct gn_study_plan *p, uint32_t run)
{
	return GN_BISECT(i, 1, p->n_points, p->points[i].first_run <= run % p->runs_per_pass) - 1;
}

int gn_study_load_run(const struct gn_study_plan *p, uint32_t run, struct gn_topology **ret,
		      struct gn_diag_lines *diags)
{
	const struct gn_study_point *at = &p->points[gn_study_point_of(p, run)];
	const uint64_t seed = gn_study_seed_of(p, run);
	struct gn_load_options o = p->load;

	o.sets = at->sets;
	o.n_sets = at->n_sets;
	o.seed = &seed;
	o.live = p->series[at->series].live;
	return gn_topology_load(&o, ret, diags);
}

const char *gn_study_point_text(const struct gn_study_plan *p, uint32_t point, char buf[GN_STUDY_POINT_TEXT])
{
	const struct gn_study_point *at = &p->points[point];
	const struct gn_study_series *s = &p->series[at->series];

	snprintf(buf, GN_STUDY_POINT_TEXT, "%s%s, n = %" PRIu32, s->label, s->live ? " (live)" : "", at->n);
	return buf;
}

/* Return the command line that reproduces a run; the caller frees it. Return NULL if the topology is
 * embedded in the study file. */
static char *reproduction_command(const struct gn_study_plan *p, uint32_t run)
{
	const struct gn_study_point *at = &p->points[gn_study_point_of(p, run)];
	struct gn_string text;

	if (p->load.within)
		return NULL;
	FILE *f = gn_string_begin(&text);

	fprintf(f, "gossipnet %s %s", p->series[at->series].live ? "run" : "sim", p->load.file);
	for (uint32_t i = 0; i < at->n_sets; i++)
		fprintf(f, " --set '%s'", at->sets[i]);
	fprintf(f, " --seed %" PRIu64, gn_study_seed_of(p, run));
	return gn_string_finish(&text);
}

int gn_study_fail_run(const struct gn_study_plan *p, uint32_t run, int code, const char *why,
		      struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *command = reproduction_command(p, run);
	char point[GN_STUDY_POINT_TEXT];

	return gn_fail(err, code, "run %" PRIu32 " (%s, seed %" PRIu64 "): %s%s%s", run + 1,
		       gn_study_point_text(p, gn_study_point_of(p, run), point), gn_study_seed_of(p, run),
		       why, command ? "; to reproduce it: " : "", command ? command : "");
}
