/* SPDX-License-Identifier: MIT */
/* Plans `network:`: decides whether the network is ideal (a topology without links), and shapes its paths.
 * The hosts are divided into classes, and a matrix has the shaping of the path from each class to each class.
 * The matrix of `regions:` has the same syntax. */
#include <string.h>

#include "config/selector_keys.h"
#include "topo/layout/layout.h"
#include "topo/schedule/schedule.h"

/* Up to this number, each host of a live run has its own class, so that `gossipnet set` can name any pair. */
enum { OWN_CLASSES_MAX = 256 };

/* One value of the matrix. */
struct entry {
	struct gn_name from, to;
	struct gn_pair_shape shape;
	uint32_t fields; /* enum gn_shape_field bits of the keys that the entry sets */
	struct gn_location place;
};

struct draft {
	struct gn_planning *p;
	struct entry *entries;
	size_t n_entries, cap_entries;
	uint32_t *bounds; /* the first node of each class, and finally the number of hosts */
	size_t n_bounds, cap_bounds;
	struct gn_pair_shape *pairs;
};

static void draft_done(struct draft *d)
{
	free(d->entries);
	free(d->bounds);
}

static void add_bounds(struct draft *d, uint32_t first, uint32_t count)
{
	*GN_APPEND(d->bounds, d->n_bounds, d->cap_bounds) = first;
	*GN_APPEND(d->bounds, d->n_bounds, d->cap_bounds) = first + count;
}

/* ---- reading ---- */

/* Resolve the key of the map entry @y to a host or a group. Return false after reporting an error. */
static bool resolve_key(struct gn_planning *p, const struct gn_yaml *y, struct gn_name *ret)
{
	const struct gn_yaml key = { .loc = y->key_loc };

	return gn_planning_resolve_ends(p, &(struct gn_field){ .at = &key, .text = y->key }, ret);
}

bool gn_planning_matrix_value(struct gn_planning *p, const struct gn_yaml *y, struct gn_pair_shape *ret,
			      uint32_t *ret_fields)
{
	struct gn_raw_shape raw = { 0 };
	struct gn_shape shape;

	if (y->kind == GN_YAML_SCALAR) {
		struct gn_field delay = { 0 };
		const bool good = gn_schema_decode(gn_key_find(&gn_pair_schema, "delay"), y, &delay, p->diag);

		ret->delay = delay.number;
		*ret_fields = GN_SHAPE_DELAY;
		return good;
	}
	if (y->kind == GN_YAML_LIST)
		gn_value_error(p, y,
			       "a value of the matrix must be a one-way delay such as 40ms, "
			       "or a map such as {delay: 40ms, loss: 1%%}");
	if (y->kind != GN_YAML_MAP)
		return false;
	gn_schema_walk_as(&gn_pair_schema, y, &raw, &p->arena, p->diag);
	if (raw.raw.bad || !gn_shape_decode_change(p->reader, &raw, NULL, &shape, ret_fields))
		return false;
	*ret = gn_pair_shape_of(&shape);
	return true;
}

static void read_row(struct draft *d, const struct gn_yaml *row)
{
	struct gn_planning *p = d->p;
	struct entry e = { 0 };
	const bool known = resolve_key(p, row, &e.from);

	if (row->kind != GN_YAML_MAP && row->kind != GN_YAML_BAD)
		gn_value_error(
			p, row,
			"a row of the matrix must map hosts or groups to one-way delays, as in {us: 40ms}");
	for (const struct gn_yaml *y = row->kind == GN_YAML_MAP ? row->first : NULL; y; y = y->next) {
		bool good = resolve_key(p, y, &e.to) && known;

		e.place = y->loc;
		good &= gn_planning_matrix_value(p, y, &e.shape, &e.fields);
		if (good && !e.from.group && !e.to.group && e.from.first == e.to.first)
			gn_key_error(p, y, "the path from %s to itself cannot be shaped; remove the entry",
				     y->key);
		if (!good)
			continue;
		add_bounds(d, e.from.first, e.from.count);
		add_bounds(d, e.to.first, e.to.count);
		*GN_APPEND(d->entries, d->n_entries, d->cap_entries) = e;
	}
}

/* Replace the name of a latency table with its values, so that the resolved topology needs no file. Return
 * NULL after reporting an error. */
static const struct gn_yaml *inline_table(struct gn_planning *p, const char *section,
					  const struct gn_yaml *named, const struct gn_names *names)
{
	gn_table_reader *read = p->options->read_table;
	const bool of_regions = names != &p->names;
	struct gn_yaml *matrix = read && !p->nodes_missing ? read(p->reader, named, names, of_regions) : NULL;

	if (!read)
		gn_value_error(
			p, named,
			"a latency table cannot be read here; write the delays as in {eu: {us: 40ms}}");
	if (matrix)
		gn_yaml_put(gn_yaml_get(p->tree, section), matrix);
	return matrix;
}

const struct gn_yaml *gn_planning_matrix_map(struct gn_planning *p, const char *section,
					     const struct gn_yaml *matrix, const struct gn_names *names)
{
	if (matrix->kind == GN_YAML_SCALAR && !gn_yaml_is_null(matrix))
		return inline_table(p, section, matrix, names);
	if (matrix->kind != GN_YAML_MAP && matrix->kind != GN_YAML_BAD)
		gn_value_error(p, matrix,
			       "\"matrix\" must be a map of one-way delays such as {eu: {us: 40ms}}, "
			       "or the path of a latency table");
	return matrix->kind == GN_YAML_MAP ? matrix : NULL;
}

static void read_matrix(struct draft *d, const struct gn_yaml *written)
{
	const struct gn_yaml *matrix = gn_planning_matrix_map(d->p, "network", written, &d->p->names);

	for (const struct gn_yaml *y = matrix ? matrix->first : NULL; y; y = y->next)
		read_row(d, y);
}

/* Give each host that a selector can choose its own class. */
static void split_candidates(struct draft *d, const struct gn_raw_selector *s)
{
	const struct gn_topology *t = &d->p->t;
	const struct gn_field *group = s->random.at	? &s->random
				       : s->minority.at ? &s->minority
							: &s->majority;
	const struct gn_field *names = group->items;
	struct gn_name name = { .count = t->n_nodes - t->hidden_switch };

	if (t->hidden_switch && name.count <= OWN_CLASSES_MAX)
		return;
	for (uint32_t i = 0; i < (names ? group->n : 1); i++) {
		if (names && !gn_names_resolve(&d->p->names, names[i].text, &name))
			continue;
		/* More classes than this exceed the limit on pairs anyway. */
		for (uint32_t k = 0; k < GN_MIN(name.count, (uint32_t)UINT16_MAX); k++)
			add_bounds(d, name.first + k, 1);
	}
}

/* The hosts and groups that a `set` action names need their own classes. Unknown names are reported later. */
static void read_schedule(struct draft *d)
{
	const struct gn_field *schedule = &d->p->raw->schedule;
	const struct gn_raw_action *actions = schedule->items;
	struct gn_name name;

	for (uint32_t i = 0; i < schedule->n; i++) {
		const struct gn_field *set = &actions[i].verb[GN_ACTION_SET], *ends = set->items;

		for (int k = 0; ends && !set->bad && k < 2; k++)
			if (ends[k].items)
				split_candidates(d, ends[k].items);
			else if (gn_names_resolve(&d->p->names, ends[k].text, &name))
				add_bounds(d, name.first, name.count);
	}
}

/* ---- the table ---- */

static void make_classes(struct draft *d, struct gn_matrix *m, uint32_t hosts)
{
	struct gn_arena *arena = &d->p->arena;
	const bool own = d->p->t.hidden_switch && hosts <= OWN_CLASSES_MAX;

	m->n_classes = own ? hosts : m->n_ranges;
	uint32_t *ranges = gn_arena_alloc(arena, (m->n_ranges + 1u) * sizeof(*ranges));
	uint32_t *first = own ? gn_arena_alloc(arena, (hosts + 1u) * sizeof(*first)) : ranges;
	uint16_t *class_of = gn_arena_alloc(arena, hosts * sizeof(*class_of));
	uint16_t *of_block = gn_arena_alloc(arena, (hosts / GN_CLASS_BLOCK + 1) * sizeof(*of_block));

	m->pairs = d->pairs = gn_arena_alloc(arena, (size_t)m->n_classes * m->n_classes * sizeof(*d->pairs));

	memcpy(ranges, d->bounds, (m->n_ranges + 1u) * sizeof(*ranges));
	for (uint32_t v = 0; own && v <= hosts; v++)
		first[v] = v;
	for (uint32_t c = 0; c < m->n_classes; c++)
		for (uint32_t v = first[c]; v < first[c + 1]; v++)
			class_of[v] = (uint16_t)c;
	for (uint32_t v = 0; v < hosts; v += GN_CLASS_BLOCK)
		of_block[v / GN_CLASS_BLOCK] = class_of[v] == class_of[GN_MIN(v + GN_CLASS_BLOCK, hosts) - 1]
						       ? class_of[v]
						       : GN_CLASS_MIXED;
	m->class_of_block = of_block;
	m->ranges = ranges;
	m->first = first;
	m->class_of = class_of;
}

/* Apply an entry to its own direction or to the @reverse one. @selected has room for all pairs. */
static void apply(struct draft *d, const struct entry *e, bool reverse, uint32_t *selected)
{
	const struct gn_shape values = gn_shape_of_pair(&e->shape);
	const uint32_t n = gn_matrix_select(d->p->t.matrix, reverse ? &e->to : &e->from,
					    reverse ? &e->from : &e->to, selected);

	for (uint32_t i = 0; i < n; i++) {
		struct gn_shape s = gn_shape_of_pair(&d->pairs[selected[i]]);

		gn_shape_copy(&s, &values, e->fields);
		d->pairs[selected[i]] = gn_pair_shape_of(&s);
	}
}

/* Report the first conflict among the final settings of the paths that an entry affects. */
static void check(struct draft *d, const struct entry *e, uint32_t *selected)
{
	struct gn_err err;

	for (int reverse = 0; reverse < 2; reverse++) {
		const struct gn_name *from = reverse ? &e->to : &e->from, *to = reverse ? &e->from : &e->to;
		const uint32_t n = gn_matrix_select(d->p->t.matrix, from, to, selected);

		for (uint32_t i = 0; i < n; i++) {
			struct gn_shape s = gn_shape_of_pair(&d->pairs[selected[i]]);

			if (!gn_pair_revalidate(&s, e->fields, &err))
				continue;
			gn_diag_error(d->p->diag, e->place, "from %s to %s: %s", from->text, to->text,
				      err.text);
			return;
		}
	}
}

/* Apply the entries from the weakest to the strongest: a host overrides its group, and a direction that is
 * written overrides one that is implied. */
static void fill(struct draft *d)
{
	const uint32_t n = gn_pair_count(&d->p->t);
	GN_CLEANUP(gn_free_p) uint32_t *selected = gn_alloc(n, sizeof(*selected));

	for (uint32_t i = 0; i < n; i++)
		d->pairs[i] = gn_pair_shape_of(&d->p->t.network);
	for (int groups = 2; groups >= 0; groups--)
		for (int reverse = 1; reverse >= 0; reverse--)
			for (size_t i = 0; i < d->n_entries; i++)
				if (d->entries[i].from.group + d->entries[i].to.group == groups)
					apply(d, &d->entries[i], reverse, selected);
	for (size_t i = 0; i < d->n_entries; i++)
		check(d, &d->entries[i], selected);
}

/* Build t.matrix from @written, the value of `network.matrix`, and from the pairs that the schedule names.
 * Return 0, -ENOMEM or -E2BIG. */
static int plan_matrix(struct gn_planning *p, const struct gn_field *written)
{
	GN_CLEANUP(draft_done) struct draft d = { .p = p };
	const uint32_t hosts = p->t.n_nodes - p->t.hidden_switch;

	if (written->at)
		read_matrix(&d, written->at);

	read_schedule(&d);
	if (p->nodes_missing || (!d.n_bounds && !p->t.hidden_switch))
		return 0;
	struct gn_matrix *m = gn_arena_alloc(&p->arena, sizeof(*m));

	add_bounds(&d, 0, hosts);
	m->n_ranges = gn_sort_unique_ids(d.bounds, (uint32_t)d.n_bounds) - 1;
	m->written = d.n_entries > 0;
	/* A path counts as a link direction, which also keeps the class numbers within 16 bits. */
	if ((uint64_t)m->n_ranges * m->n_ranges > 2 * (uint64_t)p->limits->links) {
		gn_diag_error(p->diag, written->at ? written->at->key_loc : gn_planning_start(p),
			      "the matrix and the schedule distinguish more than %u pairs of hosts; "
			      "name groups instead of single hosts",
			      p->limits->links);
		return -E2BIG;
	}
	make_classes(&d, m, hosts);
	p->t.matrix = m;
	fill(&d);
	return 0;
}

/* ---- the form of the network, and `network:` ---- */

static bool needs_hosts(const struct gn_planning *p)
{
	const struct gn_raw_topology *raw = p->raw;
	const struct gn_raw_node *nodes = raw->nodes.items;

	for (uint32_t i = 0; i < raw->nodes.n; i++)
		if (nodes[i].command.at || nodes[i].image.at || nodes[i].build.at)
			return true;
	return gn_planning_has_commands(p) || gn_planning_has_live_checks(p) || raw->clients.n ||
	       raw->operations.n || raw->capture.items || raw->capture.number;
}

/* A live run requires the key `network`, because a file that has neither links nor that key has more likely
 * forgotten its links. */
void gn_planning_form(struct gn_planning *p)
{
	const struct gn_raw_topology *raw = p->raw;

	/* An empty list of links also makes the network ideal. */
	if (raw->links.n || raw->links.bad || raw->generate.n || raw->generate.bad || raw->regions.at ||
	    raw->lan.number == GN_LAN_ETHERNET || gn_planning_find_networks(p))
		return;
	p->t.hidden_switch = raw->network.at && (p->options->live || needs_hosts(p));
	p->t.ideal = !p->t.hidden_switch;
}

static int plan_ideal(struct gn_planning *p, const struct gn_raw_network *n)
{
	struct gn_shape shape[2] = { 0 };

	if (!n->shape.raw.bad && gn_shape_decode(p->reader, &n->shape, NULL, NULL, shape))
		p->t.network = shape[0];
	p->t.call_loss_ppm = (uint32_t)n->call_loss.number;
	return plan_matrix(p, &n->matrix);
}

int gn_planning_network(struct gn_planning *p)
{
	const struct gn_raw_gossip *g = p->raw->gossip.items;
	const struct gn_field *network = &p->raw->network;
	int r = 0;

	if (gn_is_pairwise(&p->t))
		r = plan_ideal(p, network->items);
	else if (network->at && p->raw->regions.at)
		gn_key_error(p, network->at,
			     "the keys \"network\" and \"regions\" exclude each other; set delay and loss "
			     "under \"regions.links\" and \"regions.matrix\"");
	else if (network->at && p->nets)
		gn_key_error(
			p, network->at,
			"the keys \"network\" and \"networks\" exclude each other; shape the links to a "
			"network with an entry of \"links\", such as {between: [db, default], delay: 5ms}");
	else if (network->at && !p->raw->links.bad && !p->raw->generate.bad)
		gn_key_error(p, network->at,
			     "the key \"network\" applies only to a topology "
			     "without links; set delay and loss on the links");
	if (g->clock.number == GN_CLOCK_ROUNDS)
		gn_planning_check_rounds(p);
	return r;
}
