/* SPDX-License-Identifier: MIT */
/* Plans the network of `regions:`: a mesh of routers, to which the nodes of each region are linked. The
 * delays between the routers come from the file, or else from the positions of the regions. */
#include <math.h>
#include <string.h>

#include "topo/graph.h"
#include "topo/layout/layout.h"
#include "topo/cities.h"
#include "util/transliterate.h"

struct gn_region_site {
	struct gn_city city; /* .name is NULL if the position is unknown */
	struct gn_location place;
	bool reported; /* an error says that the position is unknown */
};

/* The shaping that the file gives to the path from one region to another. */
struct gn_region_pair {
	struct gn_shape shape;
	uint32_t fields; /* enum gn_shape_field bits of the keys that the file sets */
	bool end_to_end; /* the delay includes the links within the two regions */
};

/* All parts are allocated in the topology's arena. */
struct gn_regions_draft {
	struct gn_regions plan; /* t.regions points here; must be the first member */
	struct gn_region *all;
	struct gn_region_path *paths;
	struct gn_region_site *sites;
	struct gn_region_pair *pairs; /* indexed like @paths */
	struct gn_location place;
	uint32_t n_links; /* number of links at the end of gn_planning_regions() */
};

static inline struct gn_regions_draft *gn_regions_draft(const struct gn_planning *p)
{
	return (struct gn_regions_draft *)p->t.regions;
}

/* ---- the list of regions ---- */

static bool read_degrees(struct gn_planning *p, const struct gn_field *f, int max, double *ret)
{
	char *end;

	*ret = strtod(f->text, &end);
	if (end != f->text && !*end && fabs(*ret) <= max)
		return true;
	gn_value_error(p, f->at, "%s must be a number of degrees from -%d to %d, not \"%s\"", f->at->key, max,
		       max, f->text);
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
		gn_value_error(p, raw->city.at, "unknown city \"%s\"%s; gossipnet regions lists them",
			       raw->city.text, gn_city_suggest(p->diag, &p->arena, raw->city.text));
}

static bool add_region(struct gn_planning *p, struct gn_regions_draft *d, const struct gn_yaml *y)
{
	struct gn_raw_region raw = { .raw.loc = y->loc, .name.at = y };
	const uint32_t router = p->t.n_nodes, i = d->plan.n;
	const size_t errors = gn_diag_count(p->diag);
	char name[GN_NODE_NAME_MAX + 1];

	if (y->kind == GN_YAML_MAP)
		gn_schema_walk_as(&gn_region_schema, y, &raw, &p->arena, p->diag);
	else
		raw.raw.bad =
			!gn_schema_decode(gn_key_find(&gn_region_schema, "name"), y, &raw.name, p->diag);
	if (raw.name.text && !raw.name.bad) {
		raw.name.text =
			gn_arena_format(&p->arena, "%s", gn_place_name(raw.name.text, name, sizeof(name)));
		raw.raw.bad |= raw.name.bad = gn_name_error(raw.name.text) != NULL;
		if (raw.name.bad)
			gn_value_error(p, raw.name.at, "name \"%s\" %s", raw.name.at->text,
				       gn_name_error(raw.name.text));
	}
	gn_planning_add_group(p, &raw.raw, &raw.name, 1, true, GN_ROUTER);
	if (p->t.n_nodes == router || gn_diag_count(p->diag) != errors)
		return false;
	d->all[i] = (struct gn_region){ .name = raw.name.text, .router = router };
	d->sites[i].place = raw.name.at->loc;
	p->nodes[router].region = &d->all[i];
	locate(p, &raw, &d->sites[i]);
	d->plan.n++;
	return true;
}

static struct gn_regions_draft *draft_new(struct gn_arena *arena, size_t n)
{
	struct gn_regions_draft *d = gn_arena_alloc(arena, sizeof(*d));

	d->plan.all = d->all = gn_arena_alloc(arena, n * sizeof(*d->all));
	d->plan.paths = d->paths = gn_arena_alloc(arena, n * n * sizeof(*d->paths));
	d->sites = gn_arena_alloc(arena, n * sizeof(*d->sites));
	d->pairs = gn_arena_alloc(arena, n * n * sizeof(*d->pairs));
	return d;
}

/* Set t.regions. Return false after reporting an error. */
static bool read_names(struct gn_planning *p, const struct gn_yaml *names)
{
	if (names->kind != GN_YAML_LIST || !names->n || names->n > GN_REGIONS_MAX) {
		gn_value_error(p, names, "%s must be a list of 1 to %d regions, as in [frankfurt, tokyo]",
			       names->key, GN_REGIONS_MAX);
		return false;
	}
	struct gn_regions_draft *d = draft_new(&p->arena, names->n);
	bool ok = true;

	for (const struct gn_yaml *y = names->first; y; y = y->next)
		ok &= add_region(p, d, y);
	if (!ok)
		return false;
	d->place = p->raw->regions.at->key_loc;
	p->t.regions = &d->plan;
	return true;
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
		      GN_SUGGEST(p->diag, name, r->all, r->n, name), all.text);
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
		gn_value_error(
			p, y,
			"within a region, the matrix sets only a delay; link the nodes to %s under \"links\"",
			y->key);
}

/* A direction that is written overrides one that is implied. */
static void read_matrix(struct gn_planning *p, const struct gn_yaml *matrix)
{
	const size_t errors = gn_diag_count(p->diag);

	for (int reverse = 1; reverse >= 0 && gn_diag_count(p->diag) == errors; reverse--)
		for (const struct gn_yaml *row = matrix->first; row; row = row->next) {
			const uint32_t a = gn_planning_find_region(p, row->key, row->key_loc);

			if (row->kind != GN_YAML_MAP)
				gn_value_error(
					p, row,
					"a row of the matrix must map regions to one-way delays, as in {us: 40ms}");
			for (const struct gn_yaml *y = row->first; y && y->key && a != GN_NONE; y = y->next)
				read_value(p, a, y, reverse);
		}
}

static void read_delays(struct gn_planning *p, const struct gn_raw_regions *raw)
{
	struct gn_regions_draft *d = gn_regions_draft(p);
	struct gn_region_pair common = { .fields = 0 };
	GN_CLEANUP(gn_names_done) struct gn_names names = { 0 };

	if (raw->links.at)
		gn_shape_decode_change(p->reader, raw->links.items, NULL, &common.shape, &common.fields);
	for (uint32_t i = 0; i < d->plan.n * d->plan.n; i++) {
		d->pairs[i] = common;
		d->paths[i].link = GN_NONE;
	}
	for (uint32_t i = 0; i < d->plan.n; i++) {
		set_within(&d->all[i], raw->within.number);
		gn_names_add(&names, &(struct gn_name){ .text = d->all[i].name, .count = 1 });
	}
	const struct gn_yaml *matrix =
		raw->matrix.at ? gn_planning_matrix_map(p, "regions", raw->matrix.at, &names) : NULL;

	if (matrix)
		read_matrix(p, matrix);
}

void gn_planning_region_routers(struct gn_planning *p)
{
	const struct gn_field *written = &p->raw->regions;
	struct gn_raw_regions raw = { .raw.bad = written->bad, .names = *written };

	if (!written->at)
		return;
	if (written->at->kind == GN_YAML_MAP)
		gn_schema_walk_as(&gn_regions_schema, written->at, &raw, &p->arena, p->diag);
	if (!raw.raw.bad && read_names(p, raw.names.at))
		read_delays(p, &raw);
	else
		p->nodes_missing = true;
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

/* Link the regions that `links:` has not linked. Return 0, -ENOMEM or -E2BIG. */
static int plan_mesh(struct gn_planning *p)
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

/* Return the first key `region` in an entry of `nodes:` or in its classes, or NULL. */
static const struct gn_yaml *find_region_key(const struct gn_raw_node *n)
{
	const struct gn_raw_class *classes = n->classes.items;
	const struct gn_yaml *found = n->region.at;

	for (uint32_t i = 0; !found && classes && i < n->classes.n; i++)
		found = classes[i].region.at;
	return found;
}

static void report_lone_keys(struct gn_planning *p)
{
	const struct gn_raw_node *raw = p->raw->nodes.items;

	for (uint32_t i = 0; !p->raw->regions.at && i < p->raw->nodes.n; i++)
		if (find_region_key(&raw[i])) {
			gn_diag_error(p->diag, find_region_key(&raw[i])->key_loc,
				      "the key \"region\" requires a list of regions, such as \"regions: "
				      "[frankfurt, tokyo]\" or the option --regions");
			return;
		}
}

int gn_planning_regions(struct gn_planning *p)
{
	report_lone_keys(p);
	if (!p->t.regions)
		return 0;
	const int r = plan_mesh(p);

	gn_regions_draft(p)->n_links = p->t.n_links;
	if (!r)
		gn_planning_place_nodes(p);
	return r;
}

/* ---- attachment ---- */

/* Link each placed node to its router, unless the file or another planning step has attached the node. */
static int attach(struct gn_planning *p, const struct gn_regions_draft *d)
{
	GN_CLEANUP(gn_free_p) bool *attached = gn_alloc(p->t.n_nodes, sizeof(*attached));
	int r = 0;

	for (uint32_t l = 0; !r && l < p->t.n_links; l++)
		for (int end = 0; end < 2; end++) {
			const uint32_t v = p->links[l].node[end];
			const struct gn_region *region = p->nodes[v].region;

			attached[v] |=
				l >= d->n_links || (region && region->router == p->links[l].node[!end]);
		}
	for (uint32_t v = 0; !r && v < p->t.n_nodes; v++) {
		const struct gn_region *region = p->nodes[v].region;

		/* With networks, a host without a link is meant to have none. */
		if (!region || attached[v] || v == region->router ||
		    (p->nets && gn_is_end_host(p->nodes[v].kind)))
			continue;
		const struct gn_shape shape[2] = { region->access, region->access };

		r = gn_planning_add_link(p, v, region->router, shape, d->place);
		if (!r)
			p->links[p->t.n_links - 1].mtu = p->nodes[v].mtu;
	}
	return r;
}

/* Add each connected set of nodes without a region to the region that it borders, if there is only one. */
static void adopt_neighbors(struct gn_planning *p)
{
	static const struct gn_region several;
	GN_CLEANUP(gn_free_p) uint32_t *parent = gn_alloc(p->t.n_nodes, sizeof(*parent));
	GN_CLEANUP(gn_free_p) const struct gn_region **borders = gn_alloc(p->t.n_nodes, sizeof(*borders));
	struct gn_node *nodes = p->nodes;

	for (uint32_t v = 0; v < p->t.n_nodes; v++)
		parent[v] = v;
	for (uint32_t i = 0; i < p->t.n_links; i++) {
		const uint32_t *ends = p->links[i].node;

		if (!nodes[ends[0]].region && !nodes[ends[1]].region) {
			const uint32_t root = gn_find_root(parent, ends[1]);

			parent[gn_find_root(parent, ends[0])] = root;
		}
	}
	for (uint32_t i = 0; i < 2 * p->t.n_links; i++) {
		const struct gn_region *other = nodes[p->links[i / 2].node[!(i % 2)]].region;
		const struct gn_region **own = &borders[gn_find_root(parent, p->links[i / 2].node[i % 2])];

		if (other)
			*own = !*own || *own == other ? other : &several;
	}
	for (uint32_t v = 0; v < p->t.n_nodes; v++)
		if (!nodes[v].region && borders[gn_find_root(parent, v)] != &several)
			nodes[v].region = borders[gn_find_root(parent, v)];
}

static void list_nodes(struct gn_planning *p, struct gn_regions_draft *d)
{
	uint32_t *all = gn_arena_alloc(&p->arena, p->t.n_nodes * sizeof(*all)), *next[GN_REGIONS_MAX];

	for (uint32_t v = 0; v < p->t.n_nodes; v++)
		if (p->nodes[v].region && p->nodes[v].region->router != v)
			d->all[p->nodes[v].region - d->all].n_nodes++;
	for (uint32_t i = 0; i < d->plan.n; all += d->all[i++].n_nodes)
		d->all[i].nodes = next[i] = all;
	for (uint32_t v = 0; v < p->t.n_nodes; v++)
		if (p->nodes[v].region && p->nodes[v].region->router != v)
			*next[p->nodes[v].region - d->all]++ = v;
}

static int check_sizes(struct gn_planning *p, const struct gn_regions_draft *d)
{
	for (const struct gn_region *r = d->all; r < d->all + d->plan.n; r++)
		if (r->n_nodes > GN_REGION_NODES_MAX) {
			gn_diag_error(p->diag, d->place,
				      "the region %s has %u nodes, but the limit is %d" GN_USE_MATRIX,
				      r->name, r->n_nodes, GN_REGION_NODES_MAX);
			return -E2BIG;
		}
	return 0;
}

int gn_planning_region_links(struct gn_planning *p)
{
	struct gn_regions_draft *d = gn_regions_draft(p);

	if (!d)
		return 0;
	int r = attach(p, d);

	if (r)
		return r;
	adopt_neighbors(p);
	for (uint32_t v = 0; v < p->t.n_nodes; v++)
		p->nodes[v].region = p->nodes[gn_network_owner(&p->t, v)].region;
	list_nodes(p, d);
	return check_sizes(p, d);
}
