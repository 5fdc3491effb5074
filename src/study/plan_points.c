/* SPDX-License-Identifier: MIT */
/* Expands the keys that a study varies into points, and validates the topology of each point. */
#include <string.h>

#include "study/planning.h"
#include "topo/warnings/event_origin.h"
#include "topo/warnings/unsupported_keys.h"
#include "util/log.h"

enum { MAX_ERRORS = 100 };

static uint32_t value_index(const struct gn_study_entry *e, uint32_t key, uint32_t point)
{
	for (uint32_t k = e->n_keys - 1; k > key; k--)
		point /= e->keys[k].n;
	return point % e->keys[key].n;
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

static int fill_point(struct gn_study_planning *p, const struct gn_study_entry *e, uint32_t number,
		      struct gn_study_point *ret)
{
	const char **sets = gn_arena_alloc(&p->arena, e->n_keys * sizeof(*sets));
	const char **values = gn_arena_alloc(&p->arena, e->n_keys * sizeof(*values));
	uint32_t *axes = gn_arena_alloc(&p->arena, e->n_keys * sizeof(*axes));

	if (!sets || !values || !axes)
		return -ENOMEM;
	for (uint32_t k = 0; k < e->n_keys; k++) {
		axes[k] = e->keys[k].axis;
		values[k] = e->keys[k].values[value_index(e, k, number)].text;
		sets[k] = gn_arena_format(&p->arena, "%s=%s", p->axes[axes[k]], values[k]);
		if (!sets[k])
			return -ENOMEM;
	}
	*ret = (struct gn_study_point){ .sets = sets, .axes = axes, .values = values, .n_sets = e->n_keys };
	return 0;
}

static int fill_points(struct gn_study_planning *p)
{
	for (uint32_t i = 0; i < p->n_entries; i++) {
		const struct gn_study_entry *e = &p->entries[i];

		for (uint32_t n = 0; n < e->n_points; n++) {
			if (fill_point(p, e, n, &p->points[e->first_point + n]))
				return -ENOMEM;
		}
	}
	return 0;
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

		if (!prefix || strncmp(line, prefix, strlen(prefix)) != 0)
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
static int report_line(struct gn_diag_lines *diags, size_t known, const struct gn_study_point *at,
		       const char *line)
{
	const char *end = strstr(line, ": ");
	size_t place = end ? (size_t)(end - line) + 2 : strlen(line);

	for (size_t i = 0; i < known; i++) {
		if (!strncmp(diags->lines[i], line, place))
			return 0;
	}
	GN_CLEANUP(gn_free_p) char *text = gn_strdup(line);

	for (uint32_t i = 0; text && i < at->n_sets; i++) {
		char *more = gn_format("%s%s%s%s", text, i ? ", " : " (with ", at->sets[i],
				       i + 1 < at->n_sets ? "" : ")");

		free(text);
		text = more;
	}
	if (!text || gn_grow(&diags->lines, diags->n, &diags->cap, sizeof(*diags->lines)))
		return -ENOMEM;
	diags->lines[diags->n++] = gn_steal_ptr(&text);
	return 0;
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
static int note_origin(struct gn_study_planning *p, uint32_t point, const struct gn_topology *t)
{
	char text[GN_ORIGIN_TEXT];
	const double ratio = gn_origin_text(t, text), had = p->origin_ratio;

	if (point && !(ratio > 1 && ratio > had) && !(ratio < 1 && had == 1))
		return 0;
	p->origin_ratio = ratio;
	p->p.origin_point = point;
	p->p.origin = gn_arena_copy(&p->arena, text, strlen(text));
	return p->p.origin ? 0 : -ENOMEM;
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
	static const enum gn_backend backends[] = { [GN_STUDY_SIM] = GN_BACKEND_SIM,
						    [GN_STUDY_LIVE] = GN_BACKEND_LIVE,
						    [GN_STUDY_BOTH] = GN_BACKEND_ANY };
	const char *line;

	for (uint32_t i = 0; i < t->n_warnings; i++)
		warn_once(p, t->warnings[i]);
	for (size_t i = 0; (line = gn_ignored_key_warning(t, backends[p->backend], i)); i++)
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

static int record_topology(struct gn_study_planning *p, struct gn_study_entry *e, uint32_t number,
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
	if (gn_study_planning_hash_inputs(p, point, t, e->place) || note_origin(p, point, t))
		return -ENOMEM;
	if (point)
		return 0;
	const char *text = gn_topology_resolved(t);

	p->topology = text ? gn_strdup(text) : NULL;
	return p->topology ? 0 : -ENOMEM;
}

static int check_point(struct gn_study_planning *p, struct gn_study_entry *e, uint32_t number,
		       struct gn_diag_lines *diags)
{
	const struct gn_study_point *at = &p->points[e->first_point + number];
	struct gn_load_options o = p->p.load;
	size_t known = diags->n;
	GN_CLEANUP(gn_diag_lines_done) struct gn_diag_lines own = { 0 };
	struct gn_topology *t = NULL;

	o.sets = at->sets;
	o.n_sets = at->n_sets;
	o.seed = &p->p.seed;
	o.live = p->backend != GN_STUDY_SIM;
	int r = gn_topology_load(&o, &t, &own);

	if (!r)
		r = record_topology(p, e, number, t);
	gn_topology_free(t);
	for (size_t i = 0; i < own.n; i++) {
		if (!report_value(p, e, number, own.lines[i]) && report_line(diags, known, at, own.lines[i]))
			return -ENOMEM;
	}
	return r;
}

int gn_study_planning_points(struct gn_study_planning *p, struct gn_diag_lines *diags)
{
	uint32_t n;
	int result = 0;

	if (!count_points(p, &n))
		return 0;
	p->points = calloc(2 * (size_t)n, sizeof(*p->points));
	p->protocols = calloc(n, sizeof(*p->protocols));
	if (!p->points || !p->protocols || fill_points(p))
		return -ENOMEM;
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
