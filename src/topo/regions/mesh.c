/* SPDX-License-Identifier: MIT */
/* Plans `regions:`: creates the routers of the regions and the links between them. */
#include <math.h>
#include <string.h>

#include "config/region_keys.h"
#include "topo/regions/draft.h"
#include "util/transliterate.h"

/* ---- the list of regions ---- */

static bool read_degrees(struct gn_planning *p, const struct gn_field *f, int max, double *ret)
{
	char *end;

	*ret = strtod(f->text, &end);
	if (end != f->text && !*end && fabs(*ret) <= max)
		return true;
	gn_diag_error(p->diag, f->at->loc, "%s must be a number of degrees from -%d to %d, not \"%s\"",
		      f->at->key, max, max, f->text);
	return false;
}

static void locate(struct gn_planning *p, const struct gn_raw_region *raw, struct gn_region_site *site)
{
	const bool coordinates = raw->latitude.at || raw->longitude.at;
	const struct gn_city *city = gn_city_find(raw->city.at ? raw->city.text : raw->name.text);
	struct gn_position at;

	site->reported = coordinates || raw->city.at;
	if (coordinates && (!raw->latitude.at || !raw->longitude.at || raw->city.at))
		gn_diag_error(
			p->diag, raw->raw.loc,
			"a region's position is either \"city\", or both \"latitude\" and \"longitude\"");
	else if (coordinates && read_degrees(p, &raw->latitude, 90, &at.latitude) &&
		 read_degrees(p, &raw->longitude, 180, &at.longitude))
		site->city = gn_city_of_position(raw->name.text, at);
	else if (!coordinates && city)
		site->city = *city;
	else if (!coordinates && raw->city.at)
		gn_diag_error(p->diag, raw->city.at->loc,
			      "unknown city \"%s\"%s; gossipnet regions lists them", raw->city.text,
			      gn_city_suggest(p->diag, &p->arena, raw->city.text));
}

static int add_region(struct gn_planning *p, struct gn_regions_draft *d, const struct gn_yaml *y)
{
	struct gn_raw_region raw = { .raw.loc = y->loc, .name.at = y };
	const uint32_t router = p->t.n_nodes, i = d->plan.n;
	const size_t errors = gn_planning_errors(p);
	char name[GN_NODE_NAME_MAX + 1];

	if (y->kind == GN_YAML_MAP)
		gn_schema_walk_as(&gn_region_schema, y, &raw, &p->arena, p->diag);
	else
		raw.raw.bad =
			!gn_schema_decode(gn_key_find(&gn_region_schema, "name"), y, &raw.name, p->diag);
	if (raw.name.text && !raw.name.bad) {
		raw.name.text =
			gn_arena_format(&p->arena, "%s", gn_place_name(raw.name.text, name, sizeof(name)));
		if (!raw.name.text)
			return -ENOMEM;
		raw.raw.bad |= raw.name.bad = gn_name_error(raw.name.text) != NULL;
		if (raw.name.bad)
			gn_diag_error(p->diag, raw.name.at->loc, "name \"%s\" %s", raw.name.at->text,
				      gn_name_error(raw.name.text));
	}
	const int r = gn_planning_add_group(p, &raw.raw, &raw.name, 1, true, GN_ROUTER);

	if (r || p->t.n_nodes == router || gn_planning_errors(p) != errors)
		return r ? r : -EINVAL;
	d->all[i] = (struct gn_region){ .name = raw.name.text, .router = router };
	d->sites[i].place = raw.name.at->loc;
	p->nodes[router].region = &d->all[i];
	locate(p, &raw, &d->sites[i]);
	d->plan.n++;
	return 0;
}

static struct gn_regions_draft *draft_new(struct gn_arena *arena, size_t n)
{
	struct gn_regions_draft *d = gn_arena_alloc(arena, sizeof(*d));

	if (!d)
		return NULL;
	d->plan.all = d->all = gn_arena_alloc(arena, n * sizeof(*d->all));
	d->plan.paths = d->paths = gn_arena_alloc(arena, n * n * sizeof(*d->paths));
	d->sites = gn_arena_alloc(arena, n * sizeof(*d->sites));
	d->pairs = gn_arena_alloc(arena, n * n * sizeof(*d->pairs));
	return d->all && d->paths && d->sites && d->pairs ? d : NULL;
}

/* Set t.regions. Return 0, -ENOMEM, or -EINVAL after reporting an error. */
static int read_names(struct gn_planning *p, const struct gn_yaml *names)
{
	if (names->kind != GN_YAML_LIST || !names->n || names->n > GN_REGIONS_MAX) {
		gn_diag_error(p->diag, names->loc,
			      "%s must be a list of 1 to %d regions, as in [frankfurt, tokyo]", names->key,
			      GN_REGIONS_MAX);
		return -EINVAL;
	}
	struct gn_regions_draft *d = draft_new(&p->arena, names->n);
	int r = d ? 0 : -ENOMEM;

	for (const struct gn_yaml *y = names->first; y && r != -ENOMEM; y = y->next) {
		const int result = add_region(p, d, y);

		r = result ? result : r;
	}
	if (r)
		return r;
	d->place = p->raw->regions.at->key_loc;
	p->t.regions = &d->plan;
	return 0;
}

static const char *region_name_at(const void *regions, size_t i)
{
	const struct gn_regions *r = regions;

	return i < r->n ? r->all[i].name : NULL;
}

uint32_t gn_planning_find_region(struct gn_planning *p, const char *name, struct gn_location at)
{
	const struct gn_regions *r = p->t.regions;
	struct gn_word_list all = { .n = 0 };
	char buf[GN_NODE_NAME_MAX + 1];
	const char *plain = gn_place_name(name, buf, sizeof(buf));

	for (uint32_t i = 0; i < r->n; i++)
		if (!strcmp(r->all[i].name, plain))
			return i;
	for (uint32_t i = 0; i < r->n; i++)
		gn_word_list_add(&all, r->all[i].name);
	gn_diag_error(p->diag, at, "unknown region \"%s\"%s; the key \"regions\" lists %s", name,
		      gn_diag_suggest(p->diag, name, region_name_at, r, r->n), all.text);
	return GN_NONE;
}

/* ---- the user's delays ---- */

static void set_within(struct gn_region *r, gn_dur delay)
{
	r->access = (struct gn_shape){ .delay = delay / 2 };
	gn_shape_set_limit(&r->access);
}

static void change_pair(struct gn_region_pair *pair, const struct gn_shape *values, uint32_t fields,
			bool end_to_end)
{
	gn_shape_copy(&pair->shape, values, fields);
	pair->fields |= fields;
	if (fields & GN_SHAPE_DELAY)
		pair->end_to_end = end_to_end;
}

/* Apply the value @y in the row of region @a to its own direction, or to the @reverse one. */
static void read_value(struct gn_planning *p, uint32_t a, const struct gn_yaml *y, bool reverse)
{
	struct gn_regions_draft *d = gn_regions_draft(p);
	const uint32_t b = gn_planning_find_region(p, y->key, y->key_loc), n = d->plan.n;
	struct gn_pair_shape value = { 0 };
	uint32_t fields;

	if (!gn_planning_matrix_value(p, y, &value, &fields) || b == GN_NONE)
		return;
	const struct gn_shape shape = gn_shape_of_pair(&value);

	if (a != b)
		change_pair(&d->pairs[reverse ? b * n + a : a * n + b], &shape, fields, true);
	else if (fields == GN_SHAPE_DELAY)
		set_within(&d->all[a], shape.delay);
	else
		gn_diag_error(
			p->diag, y->loc,
			"within a region, the matrix sets only a delay; link the nodes to %s under \"links\"",
			y->key);
}

/* A direction that is written overrides one that is implied. */
static void read_matrix(struct gn_planning *p, const struct gn_yaml *matrix)
{
	const size_t errors = gn_planning_errors(p);

	for (int reverse = 1; reverse >= 0 && gn_planning_errors(p) == errors; reverse--)
		for (const struct gn_yaml *row = matrix->first; row; row = row->next) {
			const uint32_t a = gn_planning_find_region(p, row->key, row->key_loc);

			if (row->kind != GN_YAML_MAP)
				gn_diag_error(
					p->diag, row->loc,
					"a row of the matrix must map regions to one-way delays, as in {us: 40ms}");
			for (const struct gn_yaml *y = row->first; y && y->key && a != GN_NONE; y = y->next)
				read_value(p, a, y, reverse);
		}
}

static int read_delays(struct gn_planning *p, const struct gn_raw_regions *raw)
{
	struct gn_regions_draft *d = gn_regions_draft(p);
	struct gn_region_pair common = { .fields = 0 };
	GN_CLEANUP(gn_names_done) struct gn_names names = { 0 };
	const struct gn_name *taken;

	if (raw->links.at)
		gn_shape_decode_change(p->reader, raw->links.items, NULL, &common.shape, &common.fields);
	for (uint32_t i = 0; i < d->plan.n * d->plan.n; i++) {
		d->pairs[i] = common;
		d->paths[i].link = GN_NONE;
	}
	for (uint32_t i = 0; i < d->plan.n; i++) {
		set_within(&d->all[i], raw->within.number);
		if (gn_names_add(&names, &(struct gn_name){ .text = d->all[i].name, .count = 1 }, &taken))
			return -ENOMEM;
	}
	const struct gn_yaml *matrix =
		raw->matrix.at ? gn_planning_matrix_map(p, "regions", raw->matrix.at, &names) : NULL;

	if (matrix)
		read_matrix(p, matrix);
	return 0;
}

int gn_planning_region_routers(struct gn_planning *p)
{
	const struct gn_field *written = &p->raw->regions;
	struct gn_raw_regions raw = { .raw.bad = written->bad, .names = *written };

	if (!written->at)
		return 0;
	if (written->at->kind == GN_YAML_MAP)
		gn_schema_walk_as(&gn_regions_schema, written->at, &raw, &p->arena, p->diag);
	const int r = raw.raw.bad ? -EINVAL : read_names(p, raw.names.at);

	p->nodes_missing |= r == -EINVAL;
	if (r)
		return r == -EINVAL ? 0 : r;
	return read_delays(p, &raw);
}

/* ---- links ---- */

/* Return false after reporting, once per region, that the position of region @a is unknown. */
static bool is_located(struct gn_planning *p, uint32_t a, uint32_t other)
{
	struct gn_regions_draft *d = gn_regions_draft(p);
	struct gn_region_site *site = &d->sites[a];

	if (site->city.name || site->reported)
		return site->city.name;
	site->reported = true;
	gn_diag_error(
		p->diag, site->place,
		"\"%s\" is not a known city or cloud region%s, so its delay to %s is unknown; choose one "
		"that gossipnet regions lists, or set the delay in \"regions.matrix\"",
		d->all[a].name, gn_city_suggest(p->diag, &p->arena, d->all[a].name), d->all[other].name);
	return false;
}

/* Compute the shaping of the link from region @a to region @b, and report its errors at @at. */
static struct gn_shape link_shape(struct gn_planning *p, uint32_t a, uint32_t b, struct gn_location at)
{
	struct gn_regions_draft *d = gn_regions_draft(p);
	const struct gn_region_pair *pair = &d->pairs[a * d->plan.n + b];
	const gn_dur within = d->all[a].access.delay + d->all[b].access.delay;
	const bool estimated = d->paths[a * d->plan.n + b].estimated = !(pair->fields & GN_SHAPE_DELAY);
	struct gn_shape s = pair->shape;
	struct gn_err err;

	if (estimated && (!is_located(p, a, b) || !is_located(p, b, a)))
		return (struct gn_shape){ 0 };
	if (estimated)
		s.delay = GN_MAX(gn_estimate_delay(&d->sites[a].city, &d->sites[b].city), within);
	const bool too_short = pair->end_to_end && s.delay < within;

	if (!too_short && (estimated || pair->end_to_end))
		s.delay -= within;
	if (too_short)
		gn_fail(&err, -EINVAL, "the delay is shorter than that within the regions; lower \"within\"");
	if ((too_short || gn_shape_revalidate(&s, pair->fields, &err)) && !gn_diag_has_errors(p->diag))
		gn_diag_error(p->diag, at, "from %s to %s: %s", d->all[a].name, d->all[b].name, err.text);
	return s;
}

static void note_link(struct gn_regions_draft *d, uint32_t a, uint32_t b, uint32_t link)
{
	d->paths[a * d->plan.n + b].link = d->paths[b * d->plan.n + a].link = link;
}

/* Return the index of the region whose router is @node, or GN_NONE. */
static uint32_t region_of_router(const struct gn_regions *r, uint32_t node)
{
	return node - r->all[0].router < r->n ? node - r->all[0].router : GN_NONE;
}

bool gn_planning_adjust_mesh(struct gn_planning *p, const struct gn_raw_link *l, struct gn_shape ret[2])
{
	struct gn_regions_draft *d = gn_regions_draft(p);
	const struct gn_field *names = l->between.items;
	uint32_t ends[2], fields;
	struct gn_shape values;
	struct gn_name name;

	if (!d || !names || l->shape.raw.bad || l->spread.at || l->over.at)
		return false;
	for (int i = 0; i < 2; i++)
		ends[i] = gn_names_resolve(&p->names, names[i].text, &name) && name.count
				  ? region_of_router(&d->plan, name.first)
				  : GN_NONE;
	if (ends[0] == GN_NONE || ends[1] == GN_NONE || ends[0] == ends[1] ||
	    d->paths[ends[0] * d->plan.n + ends[1]].link != GN_NONE)
		return false;
	for (int i = 0; i < 2; i++) {
		if (!gn_shape_decode_change(p->reader, &l->shape, i ? l->b_to_a.items : l->a_to_b.items,
					    &values, &fields))
			break;
		change_pair(&d->pairs[ends[i] * d->plan.n + ends[!i]], &values, fields, false);
		ret[i] = link_shape(p, ends[i], ends[!i], l->shape.raw.loc);
	}
	note_link(d, ends[0], ends[1], p->t.n_links);
	return true;
}

static void report_second_links(struct gn_planning *p, const struct gn_regions *r)
{
	for (uint32_t l = 0; l < p->t.n_links; l++) {
		const uint32_t a = region_of_router(r, p->links[l].node[0]);
		const uint32_t b = region_of_router(r, p->links[l].node[1]);

		if (a != GN_NONE && b != GN_NONE && r->paths[a * r->n + b].link != l)
			gn_diag_error(
				p->diag, p->link_places[l],
				"the regions %s and %s have only one link; adjust it in one entry with \"between\"",
				r->all[a].name, r->all[b].name);
	}
}

int gn_planning_mesh(struct gn_planning *p)
{
	struct gn_regions_draft *d = gn_regions_draft(p);
	const uint32_t n = d->plan.n;
	int r = 0;

	if (!gn_diag_has_errors(p->diag))
		report_second_links(p, &d->plan);
	for (uint32_t a = 0; a < n; a++)
		for (uint32_t b = a + 1; !r && b < n; b++) {
			struct gn_shape shape[2];

			if (d->paths[a * n + b].link != GN_NONE)
				continue;
			shape[0] = link_shape(p, a, b, d->place);
			shape[1] = link_shape(p, b, a, d->place);
			note_link(d, a, b, p->t.n_links);
			r = gn_planning_add_link(p, d->all[a].router, d->all[b].router, shape, d->place);
		}
	return r;
}
