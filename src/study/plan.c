/* SPDX-License-Identifier: MIT */
#include "study/plan.h"

#include <inttypes.h>
#include <string.h>
#include <stdio.h>

#include "import/compose/translate/translate.h"
#include "import/tables/network_matrix.h"
#include "study/planning.h"

static void planning_free_p(struct gn_study_planning **planning)
{
	struct gn_study_planning *p = *planning;

	if (!p)
		return;
	free(p->entries);
	free(p->protocols);
	free(p->points);
	free(p->series);
	free(p->axes);
	free(p->files);
	free(p->topology);
	free(p->text);
	free(p->joined_text);
	gn_arena_done(&p->arena);
	free(p);
}

struct gn_study_plan *gn_study_plan_free(struct gn_study_plan *p)
{
	struct gn_study_planning *planning = (struct gn_study_planning *)p; /* the plan is its first member */

	planning_free_p(&planning);
	return NULL;
}

/* Run the planning stages, stopping after the first one that reports errors. */
static int build_plan(struct gn_study_planning *p, const char *file, struct gn_diag_lines *diags)
{
	int r = gn_study_planning_read(p, file);

	if (!r && !gn_diag_has_errors(p->diag))
		r = gn_study_planning_points(p, diags);
	if (!r && !gn_diag_has_errors(p->diag))
		r = gn_study_planning_series(p);
	return r;
}

static void finish_plan(struct gn_study_planning *p)
{
	free(p->entries);
	free(p->protocols);
	p->entries = NULL;
	p->protocols = NULL;
	p->diag = NULL;
	p->p.axes = p->axes;
	p->p.series = p->series;
	p->p.points = p->points;
	p->p.topology = p->topology;
	p->p.files = p->files;
}

int gn_study_plan_load(const struct gn_load_options *o, struct gn_study_plan **ret,
		       struct gn_diag_lines *diags)
{
	GN_CLEANUP(planning_free_p) struct gn_study_planning *p = calloc(1, sizeof(*p));
	struct gn_diagnostics diag = { .suggestions_left = 500000 };

	if (!p)
		return -ENOMEM;
	p->p.load = *o;
	p->p.load.file = p->p.load.sets_from = gn_arena_copy(&p->arena, o->file, strlen(o->file));
	if (!p->p.load.file)
		return -ENOMEM;
	p->p.load.sets_once = true;
	p->p.load.read_table = gn_network_matrix_read;
	p->p.load.translate = gn_compose_translate;
	p->p.load.expand_compose = gn_compose_expand;
	p->p.topologies = GN_HASH_START;
	p->diag = &diag;
	int r = build_plan(p, o->file, diags);

	if (!r || r == -EINVAL) {
		int given = gn_diag_format(&diag, diags);

		r = given ? given : r;
	}
	gn_diag_done(&diag);
	if (r)
		return r;
	finish_plan(p);
	*ret = &((struct gn_study_planning *)gn_steal_ptr(&p))->p;
	return 0;
}

uint32_t gn_study_point_of(const struct gn_study_plan *p, uint32_t run)
{
	uint32_t low = 0, high = p->n_points - 1;

	while (low < high) {
		uint32_t middle = low + (high - low + 1) / 2;

		if (p->points[middle].first_run <= run)
			low = middle;
		else
			high = middle - 1;
	}
	return low;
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
	char *text = NULL;
	size_t size;
	FILE *f = p->load.within ? NULL : open_memstream(&text, &size);

	if (!f)
		return NULL;
	fprintf(f, "gossipnet %s %s", p->series[at->series].live ? "run" : "sim", p->load.file);
	for (uint32_t i = 0; i < at->n_sets; i++)
		fprintf(f, " --set '%s'", at->sets[i]);
	fprintf(f, " --seed %" PRIu64, gn_study_seed_of(p, run));
	fclose(f);
	return text;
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
