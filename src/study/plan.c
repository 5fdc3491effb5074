/* SPDX-License-Identifier: MIT */
/* Expands the keys of a study file into points, series and runs, and loads and checks their topologies. */
#include "study/plan.h"

#include <inttypes.h>
#include <string.h>

#include "import/compose/translate/translate.h"
#include "import/tables/network_matrix.h"
#include "study/planning.h"
#include "study/tables.h"
#include "topo/load/warnings.h"
#include "util/log.h"

enum { MAX_ERRORS = 100 };

/* ---- keys that change the number of members ---- */

/* Return the index distance between two points of an entry that differ only by one step of @key. */
static uint32_t stride_of(const struct gn_study_entry *e, uint32_t key)
{
	uint32_t stride = 1;

	for (uint32_t k = key + 1; k < e->n_keys; k++)
		stride *= e->keys[k].n;
	return stride;
}

static uint32_t value_index(const struct gn_study_entry *e, uint32_t key, uint32_t point)
{
	return point / stride_of(e, key) % e->keys[key].n;
}

static bool resizes(const struct gn_study_planning *p, const struct gn_study_entry *e, uint32_t key)
{
	const struct gn_study_point *points = p->points + e->first_point;
	uint32_t stride = stride_of(e, key);

	for (uint32_t i = stride; i < e->n_points; i++) {
		if (value_index(e, key, i) && points[i].n != points[i - stride].n)
			return true;
	}
	return false;
}

/* ---- series ---- */

/* Append a setting such as "fanout 2" to a label. For the key protocol, the value alone is enough. */
static const char *add_key(struct gn_arena *a, const char *label, const char *axis, const char *value)
{
	const char *dot = strrchr(axis, '.'), *name = dot ? dot + 1 : axis;
	bool plain = !strcmp(name, "protocol");
	GN_CLEANUP(gn_free_p) char *text = gn_study_unquote(gn_strdup(value));

	return gn_arena_format(a, "%s%s%s%s%s", label, *label ? ", " : "", plain ? "" : name,
			       plain ? "" : " ", text);
}

static const char *make_label(struct gn_study_planning *p, const struct gn_study_entry *e, uint32_t number)
{
	uint32_t point = e->first_point + number;
	const char *label = e->label ? e->label : "";

	for (uint32_t k = 0; k < e->n_keys; k++) {
		const struct gn_study_key *key = &e->keys[k];

		if (!key->resizes && key->n > 1)
			label = add_key(&p->arena, label, p->axes[key->axis], p->points[point].values[k]);
	}
	return *label ? label : p->protocols[point];
}

/* Return the index of a point's series within its entry. Only keys that leave the number of members
 * unchanged distinguish series. */
static uint32_t series_in_entry(const struct gn_study_entry *e, uint32_t number)
{
	uint32_t place = 0;

	for (uint32_t k = 0; k < e->n_keys; k++) {
		const struct gn_study_key *key = &e->keys[k];

		if (!key->resizes)
			place = place * key->n + value_index(e, k, number);
	}
	return place;
}

/* Assign series to @points, which are the points of the entry for one backend. */
static void entry_series(struct gn_study_planning *p, const struct gn_study_entry *e,
			 struct gn_study_point *points, bool live)
{
	GN_CLEANUP(gn_free_p) uint32_t *series = gn_alloc(e->n_points, sizeof(*series));

	memset(series, 0xff, e->n_points * sizeof(*series));
	for (uint32_t i = 0; i < e->n_points; i++) {
		uint32_t *slot = &series[series_in_entry(e, i)];

		if (*slot == GN_NONE) {
			*slot = p->p.n_series;
			*GN_APPEND(p->series, p->p.n_series, p->cap_series) =
				(struct gn_study_series){ .live = live, .label = make_label(p, e, i) };
		}
		points[i].series = *slot;
	}
}

static void backend_series(struct gn_study_planning *p, struct gn_study_point *points, bool live)
{
	for (uint32_t i = 0; i < p->n_entries; i++)
		entry_series(p, &p->entries[i], points + p->entries[i].first_point, live);
}

/* ---- runs ---- */

static void count_entry_runs(const struct gn_study_entry *e, struct gn_study_point *points)
{
	for (uint32_t i = 0; i < e->n_points; i++) {
		const struct gn_study_seeds *s = e->seeds;

		while (points[i].n > s->up_to)
			s++;
		points[i].n_runs = (uint32_t)s->seeds;
	}
}

static void number_runs(struct gn_study_planning *p)
{
	uint64_t n = 0;

	for (uint32_t i = 0; i < p->p.n_points; i++) {
		p->points[i].first_run = (uint32_t)n;
		n += p->points[i].n_runs;
		if (n > GN_STUDY_RUNS_MAX) {
			gn_diag_error(p->diag, p->entries[0].place,
				      "the study has more than %d runs; use fewer points or seeds",
				      GN_STUDY_RUNS_MAX);
			return;
		}
	}
	p->p.n_runs = p->p.runs_per_pass = (uint32_t)n;
}

/* Group the study's parameter combinations into labeled series, each of which varies only the cluster size,
 * and number their runs. Diagnostics go to @p->diag. */
static void plan_series(struct gn_study_planning *p)
{
	uint32_t n = p->p.n_points;

	for (uint32_t i = 0; i < p->n_entries; i++) {
		struct gn_study_entry *e = &p->entries[i];

		for (uint32_t k = 0; k < e->n_keys; k++)
			e->keys[k].resizes = resizes(p, e, k);
		count_entry_runs(e, p->points + e->first_point);
	}
	backend_series(p, p->points, p->backend == GN_STUDY_LIVE);
	if (p->backend == GN_STUDY_BOTH) {
		memcpy(p->points + n, p->points, n * sizeof(*p->points));
		p->p.n_points *= 2;
		backend_series(p, p->points + n, true);
	}
	number_runs(p);
}

/* ---- the Cartesian product ---- */

static bool count_points(struct gn_study_planning *p, uint32_t *ret)
{
	uint64_t all = 0;

	for (uint32_t i = 0; i < p->n_entries; i++) {
		struct gn_study_entry *e = &p->entries[i];
		uint64_t n = 1;

		for (uint32_t k = 0; k < e->n_keys && n <= GN_STUDY_POINTS_MAX; k++)
			n *= e->keys[k].n;
		e->first_point = (uint32_t)all;
		e->n_points = (uint32_t)n;
		all += n;
		if (all > GN_STUDY_POINTS_MAX) {
			gn_diag_error(p->diag, e->place,
				      "the study has more than %d points (parameter "
				      "combinations); vary fewer keys or values",
				      GN_STUDY_POINTS_MAX);
			return false;
		}
	}
	*ret = (uint32_t)all;
	return true;
}

static void fill_point(struct gn_study_planning *p, const struct gn_study_entry *e, uint32_t number,
		       struct gn_study_point *ret)
{
	const char **sets = gn_arena_alloc(&p->arena, e->n_keys * sizeof(*sets));
	const char **values = gn_arena_alloc(&p->arena, e->n_keys * sizeof(*values));
	uint32_t *axes = gn_arena_alloc(&p->arena, e->n_keys * sizeof(*axes));

	for (uint32_t k = 0; k < e->n_keys; k++) {
		axes[k] = e->keys[k].axis;
		values[k] = e->keys[k].values[value_index(e, k, number)].text;
		sets[k] = gn_arena_format(&p->arena, "%s=%s", p->axes[axes[k]], values[k]);
	}
	*ret = (struct gn_study_point){ .sets = sets, .axes = axes, .values = values, .n_sets = e->n_keys };
}

/* ---- the topologies of the points ---- */

/* Report an error about "--set KEY=VALUE" at the position of that value in the study file. Repeats of the
 * same error are dropped. Return: whether @line was such an error. */
static bool report_value(struct gn_study_planning *p, struct gn_study_entry *e, uint32_t number,
			 const char *line)
{
	for (uint32_t k = 0; k < e->n_keys; k++) {
		struct gn_study_key *key = &e->keys[k];
		const struct gn_study_value *v = &key->values[value_index(e, k, number)];
		GN_CLEANUP(gn_free_p) char *prefix = gn_format("--set %s=%s: ", p->axes[key->axis], v->text);

		if (strncmp(line, prefix, strlen(prefix)) != 0)
			continue;
		line += strlen(prefix);
		if (key->reported && !strcmp(key->reported, line))
			return true;
		gn_diag_error(p->diag, v->place, "%s", line);
		key->reported = gn_arena_copy(&p->arena, line, strlen(line));
		return true;
	}
	return false;
}

/* Report an error in the topology file together with the point's settings, unless one of the first @known
 * diagnostics has the same position. */
static void report_line(struct gn_diag_lines *diags, size_t known, const struct gn_study_point *at,
			const char *line)
{
	const char *end = strstr(line, ": ");
	size_t place = end ? (size_t)(end - line) + 2 : strlen(line);

	for (size_t i = 0; i < known; i++) {
		if (!strncmp(diags->lines[i], line, place))
			return;
	}
	struct gn_string text;

	fputs(line, gn_string_begin(&text));
	for (uint32_t i = 0; i < at->n_sets; i++)
		fprintf(text.f, "%s%s%s", i ? ", " : " (with ", at->sets[i], i + 1 < at->n_sets ? "" : ")");
	*GN_APPEND(diags->lines, diags->n, diags->cap) = gn_string_finish(&text);
}

/* Return the reason why the topology cannot be run live, or NULL if it can. @err may hold the text. */
static const char *why_not_live(const struct gn_topology *t, struct gn_err *err)
{
	if (t->ideal)
		return "a live run needs a topology with links; add links or a \"network\" section, or use backend: sim";
	return gn_check_rejected_keys(t, GN_BACKEND_LIVE, err) ? err->text : NULL;
}

/* Choose one description of the event origin for the whole study: "random nodes" if that holds at all
 * points, otherwise the least typical origin node. */
static void note_origin(struct gn_study_planning *p, uint32_t point, const struct gn_topology *t)
{
	char text[GN_ORIGIN_TEXT];
	const double ratio = gn_origin_text(t, text), had = p->origin_ratio;

	if (point && !(ratio > 1 && ratio > had) && !(ratio < 1 && had == 1))
		return;
	p->origin_ratio = ratio;
	p->p.origin_point = point;
	p->p.origin = gn_arena_copy(&p->arena, text, strlen(text));
}

/* Log a warning about a topology, unless an earlier point had the same one. */
static void warn_once(struct gn_study_planning *p, const char *line)
{
	const char *after_place = strstr(line, ": "), *message = after_place ? after_place : line;
	const uint64_t hash = gn_hash_bytes(GN_HASH_START, message, strlen(message));

	for (uint32_t i = 0; i < p->n_warnings; i++) {
		if (p->warnings[i] == hash)
			return;
	}
	if (p->n_warnings == GN_STUDY_WARNINGS_MAX)
		return;
	p->warnings[p->n_warnings++] = hash;
	gn_log(GN_LOG_WARNING, "%s", line);
}

static void log_warnings(struct gn_study_planning *p, const struct gn_topology *t)
{
	static const enum gn_backend warned[] = { [GN_STUDY_SIM] = GN_BACKEND_SIM,
						  [GN_STUDY_LIVE] = GN_BACKEND_LIVE,
						  [GN_STUDY_BOTH] = GN_BACKEND_ANY };
	const char *line;

	for (uint32_t i = 0; i < t->n_warnings; i++)
		warn_once(p, t->warnings[i]);
	for (size_t i = 0; (line = gn_ignored_key_warning(t, warned[p->backend], i)); i++)
		warn_once(p, line);
	if (t->until_informed && !t->gossip.by_programs && gn_cluster_of(t).streams)
		warn_once(
			p,
			"'until: informed' ends each run while copies are still queued or in transfer, so the "
			"duplicates and bytes are too low; to count them all, use 'until: duration'");
	if (t->published && p->backend != GN_STUDY_SIM)
		warn_once(
			p,
			"a study publishes no ports, so that its runs cannot collide; use gossipnet run for that");
}

static void record_topology(struct gn_study_planning *p, struct gn_study_entry *e, uint32_t number,
			    struct gn_topology *t)
{
	struct gn_err err;
	const char *why = p->backend == GN_STUDY_SIM ? NULL : why_not_live(t, &err);
	uint32_t point = e->first_point + number;

	p->points[point].n = t->gossip.n_members;
	p->protocols[point] = t->gossip.protocol->name;
	if (why && !e->refused)
		gn_diag_error(p->diag, e->place, "%s", why);
	e->refused = why;
	log_warnings(p, t);
	note_origin(p, point, t);
	if (!point)
		p->p.topology = gn_strdup(gn_topology_resolved(t));
	gn_study_hash_inputs(p, point, t, e->place);
}

static int check_point(struct gn_study_planning *p, struct gn_study_entry *e, uint32_t number,
		       struct gn_diag_lines *diags)
{
	const struct gn_study_point *at = &p->points[e->first_point + number];
	struct gn_load_options o = p->p.load;
	size_t known = diags->n;
	GN_CLEANUP(gn_diag_lines_done) struct gn_diag_lines own = { 0 };
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = NULL;

	o.sets = at->sets;
	o.n_sets = at->n_sets;
	o.seed = &p->p.seed;
	o.live = p->backend != GN_STUDY_SIM;
	int r = gn_topology_load(&o, &t, &own);

	if (!r)
		record_topology(p, e, number, t);
	for (size_t i = 0; i < own.n; i++)
		if (!report_value(p, e, number, own.lines[i]))
			report_line(diags, known, at, own.lines[i]);
	return r;
}

/*
 * Expand the parsed study file into its points (parameter combinations) and load the topology of each.
 * Errors in the study file go to @p->diag, and errors in a topology file go to @diags. Return: 0, -EINVAL
 * or -ENOMEM.
 */
static int plan_points(struct gn_study_planning *p, struct gn_diag_lines *diags)
{
	uint32_t n;
	int result = 0;

	if (!count_points(p, &n))
		return 0;
	p->points = gn_alloc(2 * (size_t)n, sizeof(*p->points));
	p->protocols = gn_alloc(n, sizeof(*p->protocols));
	for (const struct gn_study_entry *e = p->entries; e < p->entries + p->n_entries; e++)
		for (uint32_t k = 0; k < e->n_points; k++)
			fill_point(p, e, k, &p->points[e->first_point + k]);
	p->p.n_points = n;
	for (uint32_t i = 0; i < p->n_entries; i++) {
		struct gn_study_entry *e = &p->entries[i];

		for (uint32_t k = 0; k < e->n_points && p->diag->n + diags->n < MAX_ERRORS; k++) {
			int r = check_point(p, e, k, diags);

			if (r && r != -EINVAL)
				return r;
			result = r ? r : result;
		}
	}
	return result;
}

/* ---- the plan ---- */

struct gn_study_plan *gn_study_plan_free(struct gn_study_plan *plan)
{
	struct gn_study_planning *p = (struct gn_study_planning *)plan; /* the plan is its first member */

	if (!p)
		return NULL;
	free(p->entries);
	free(p->protocols);
	free(p->points);
	free(p->series);
	free(p->axes);
	free(p->files);
	free((char *)p->p.topology);
	free((char *)p->p.text);
	free((char *)p->p.joined_text);
	gn_arena_done(&p->arena);
	free(p);
	return NULL;
}

/* Run the planning stages, stopping after the first one that reports errors. */
static int build_plan(struct gn_study_planning *p, const char *file, struct gn_diag_lines *diags)
{
	gn_study_file_read(p, file);
	const int r = gn_diag_has_errors(p->diag) ? 0 : plan_points(p, diags);

	if (!r && !gn_diag_has_errors(p->diag))
		plan_series(p);
	return r;
}

int gn_study_plan_load(const struct gn_load_options *o, struct gn_study_plan **ret,
		       struct gn_diag_lines *diags)
{
	struct gn_study_planning *p = gn_alloc(1, sizeof(*p));
	struct gn_diagnostics diag = { .suggestions_left = 500000 };

	p->p.load = *o;
	p->p.load.file = p->p.load.sets_from = gn_arena_copy(&p->arena, o->file, strlen(o->file));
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
	p->diag = NULL;
	p->p.axes = p->axes;
	p->p.series = p->series;
	p->p.points = p->points;
	p->p.files = p->files;
	if (r)
		gn_study_plan_free(&p->p);
	else
		*ret = &p->p;
	return r;
}

int gn_study_plan_extend(struct gn_study_plan *p, uint64_t runs, struct gn_err *err)
{
	const uint32_t pass = p->runs_per_pass, most = GN_STUDY_RUNS_MAX / pass * pass;

	if (runs < pass || runs > most)
		return gn_fail(err, -EINVAL,
			       "--runs %" PRIu64 ": expected %" PRIu32 " to %" PRIu32
			       ", because the option repeats the %" PRIu32 " runs of the study file",
			       runs, pass, most, pass);
	p->n_runs = (uint32_t)(runs + pass - 1) / pass * pass;
	return 0;
}
