/* SPDX-License-Identifier: MIT */
/* Who gossips, and which keys belong to the overlay. */
#include <inttypes.h>

#include "topo/planning.h"

/* Nodes first .. end - 1. */
struct span {
	uint32_t first, end;
};

struct spans {
	struct span *s;
	size_t n, cap;
};

static int add_span(struct spans *t, uint32_t first, uint32_t count)
{
	struct span *last = t->n ? &t->s[t->n - 1] : NULL;

	if (last && last->end == first) {
		last->end += count;
		return 0;
	}
	if (gn_grow(&t->s, t->n, &t->cap, sizeof(*t->s)))
		return -ENOMEM;
	t->s[t->n++] = (struct span){ first, first + count };
	return 0;
}

static int select_written(struct gn_planning *p, const struct gn_field *written, struct spans *ret)
{
	const struct gn_program *program;
	char text[GN_NODE_NAME_MAX + 1];
	struct gn_name name;

	if (!gn_planning_resolve(p, written, &name) || !name.count)
		return 0;
	program = p->nodes ? p->nodes[name.first].program : NULL;
	if (program && program->starts_later) {
		gn_mistake_at(
			p->report, written->at->place,
			"%s starts later than the run, and gossip does not: leave its start out, and let the "
			"command begin with a sleep",
			gn_node_name(&p->t, name.first, text));
		return 0;
	}
	if (!gn_bridges(gn_group_of(&p->t, name.first)->kind))
		return add_span(ret, name.first, name.count);
	gn_mistake_at(p->report, written->at->place, "%s is a switch: only hosts and routers can gossip",
		      gn_node_name(&p->t, name.first, text));
	return 0;
}

/* Of an ideal network nothing is kept of the nodes. */
static const struct gn_program *program_of(const struct gn_planning *p, const struct gn_group *g)
{
	return p->nodes && g->count ? p->nodes[g->first].program : NULL;
}

struct counts {
	uint32_t hosts, programs; /* without a program; nodes with one */
	bool informed;		  /* programs say what they know */
	bool maelstrom, others;	  /* .. by Maelstrom's protocol; or else */
};

static struct counts count_nodes(const struct gn_planning *p)
{
	struct counts c = { 0 };

	for (uint32_t i = 0; i < p->t.n_groups; i++) {
		const struct gn_group *g = &p->groups[i];
		const struct gn_program *program = program_of(p, g);

		c.hosts += !program && gn_is_end(g->kind) ? g->count : 0;
		c.programs += program ? g->count : 0;
		c.informed |= program && program->informed;
		c.maelstrom |= program && program->speaks == GN_SPEAKS_MAELSTROM;
		c.others |= program && program->informed && !program->speaks;
	}
	return c;
}

/* A file that is about its network gossips only if it says so. */
static bool is_without_gossip(const struct gn_planning *p)
{
	return (gn_planning_has_commands(p) || p->raw->checks.at || p->laboratory) && !p->raw->gossip.at &&
	       !p->raw->events.at;
}

/* Programs that say what they know. If none does, hosts without a program; one alone beside programs has
 * nobody to talk to, and runs nothing. */
static int select_members(struct gn_planning *p, const struct counts *c, struct spans *ret)
{
	int r = 0;

	if (!c->informed && (is_without_gossip(p) || (c->programs && c->hosts < 2)))
		return 0;
	for (uint32_t i = 0; !r && i < p->t.n_groups; i++) {
		const struct gn_group *g = &p->groups[i];
		const struct gn_program *program = program_of(p, g);

		if (c->informed ? program && program->informed : !program && gn_is_end(g->kind))
			r = add_span(ret, g->first, g->count);
	}
	return r;
}

/* Programs that are no members: those beside a gossip process, too. */
static void add_runners(struct gn_planning *p)
{
	uint32_t n = p->t.gossip.n_members;

	for (uint32_t v = 0; p->nodes && v < p->t.n_nodes; v++)
		if (p->nodes[v].program && (p->nodes[v].member == GN_NONE || !p->t.gossip.by_programs))
			p->members[n++] = v;
	p->t.gossip.n_runners = n;
}

static int compare_spans(const void *pa, const void *pb)
{
	const struct span *a = pa, *b = pb;

	return (a->first > b->first) - (a->first < b->first);
}

/* In order, and each node in one only. Return: the number of nodes. */
static uint32_t tidy_spans(struct spans *t)
{
	uint32_t n = 0, end = 0;

	if (t->n)
		qsort(t->s, t->n, sizeof(*t->s), compare_spans);
	for (size_t i = 0; i < t->n; i++) {
		t->s[i].first = GN_MAX(t->s[i].first, end);
		t->s[i].end = GN_MAX(t->s[i].end, t->s[i].first);
		end = t->s[i].end;
		n += end - t->s[i].first;
	}
	return n;
}

static int number_members(struct gn_planning *p, struct spans *t)
{
	uint32_t n = tidy_spans(t), m = 0;

	p->t.gossip.n_members = p->t.gossip.n_counted = p->t.gossip.n_runners = n;
	if (p->t.ideal && n == p->t.n_nodes)
		return 0; /* node m is member m */
	p->members = malloc((n + (p->t.ideal ? 1u : p->t.n_nodes + 1u)) * sizeof(*p->members));
	if (!p->members)
		return -ENOMEM;
	p->t.gossip.members = p->members;
	for (size_t i = 0; i < t->n; i++) {
		for (uint32_t v = t->s[i].first; v < t->s[i].end; v++) {
			if (!p->t.ideal)
				p->nodes[v].member = m;
			p->members[m++] = v;
		}
	}
	add_runners(p);
	return 0;
}

static void foreign_key_mistake(struct gn_planning *p, const struct gn_key *k, const struct gn_yaml *y)
{
	struct gn_list owners = { .n = 0 };

	for (size_t i = 0; gn_overlay_name(i); i++) {
		if (k->overlays & 1u << i)
			gn_list_add(&owners, gn_overlay_name(i));
	}
	gn_mistake_at(p->report, y->key_place, "%s belongs to overlay: %s", k->name, owners.text);
}

/* Keys that this overlay does not take, or lacks; what their values may be depends on its model. */
static void check_overlay_keys(struct gn_planning *p, const struct gn_raw_gossip *g)
{
	const struct gn_schema *s = gn_schema_gossip();
	const struct gn_place at = gn_place_of(&g->overlay, &g->raw);
	const unsigned bit = 1u << p->t.gossip.overlay;

	for (size_t i = 0; i < s->n; i++) {
		const struct gn_key *k = &s->keys[i];
		const struct gn_field *f = (const void *)((const char *)g + k->offset);

		if (f->at && k->overlays && !(k->overlays & bit))
			foreign_key_mistake(p, k, f->at);
		if (!f->at && k->needed & bit)
			gn_mistake_at(p->report, at, "overlay: %s needs %s", g->overlay.text, k->name);
	}
}

static void check_members(struct gn_planning *p, const struct gn_raw_gossip *g)
{
	uint32_t n = p->t.gossip.n_members;

	if (n < 2)
		gn_mistake_at(p->report, g->on.at ? g->on.at->place : gn_planning_start(p),
			      "gossip needs at least two nodes%s, there %s %u",
			      g->on.at ? "" : " of kind host", n == 1 ? "is" : "are", n);
	else if (g->fanout.number > n - 1)
		gn_mistake_at(p->report, gn_place_of(&g->fanout, &g->raw),
			      "fanout %" PRIu64 ": a node has only %u others to call", g->fanout.number,
			      n - 1);
}

/* Where no gossip process runs, few keys have a meaning: those of the @words and, for @neighbours, the
 * overlay's. */
static void check_few_keys(struct gn_planning *p, const char *words, bool neighbours, const char *why)
{
	const struct gn_yaml *gossip = p->raw->gossip.at;

	for (const struct gn_yaml *y = gossip && gossip->kind == GN_YAML_MAP ? gossip->first : NULL; y;
	     y = y->next) {
		const struct gn_key *k = gn_key_find(gn_schema_gossip(), y->key);

		if (!k || (!(neighbours && k->overlays) && !gn_has_word(words, k->name)))
			gn_mistake_at(p->report, y->key_place, "%s", why);
	}
}

/* Programs that speak maelstrom are told who is whose neighbour. */
static void check_neighbours(struct gn_planning *p, const struct gn_raw_gossip *g)
{
	check_few_keys(
		p, "overlay port", true,
		"no gossip process runs, as programs speak maelstrom: of gossip they take overlay with its "
		"keys, port and spare_events");
	if (g->overlay.bad || p->members_doubtful)
		return;
	check_overlay_keys(p, g);
	if (p->t.gossip.n_members >= 2)
		gn_overlay_check_values(p);
}

/* The keys of `gossip:` that are about who and where. */
static void check_gossip(struct gn_planning *p, const struct gn_raw_gossip *g, const struct counts *c)
{
	if (c->maelstrom && c->others)
		gn_mistake_at(p->report, gn_planning_start(p),
			      "either all programs that are informed speak maelstrom, or none does");
	if (c->maelstrom)
		check_neighbours(p, g);
	else if (c->informed)
		check_few_keys(
			p, "spare_events", false,
			"events are those of the programs that are informed, and no gossip process runs: leave "
			"this out");
	else if (c->programs && !p->t.gossip.n_members && !p->members_doubtful)
		check_few_keys(
			p, "", false,
			"no host gossips, as programs run in them: name those that should in gossip.on");
	if (c->programs && p->t.log == GN_RECORDS_COVERAGE)
		gn_mistake_at(p->report, p->raw->log.at->place,
			      "log: coverage is for simulations, and programs cannot be simulated");
	if (c->informed || is_without_gossip(p) || (c->programs && !p->t.gossip.n_members))
		return;
	if (!p->members_doubtful)
		check_members(p, g);
	if (!g->overlay.bad)
		check_overlay_keys(p, g);
	if (!g->overlay.bad && !p->members_doubtful && p->t.gossip.n_members >= 2)
		gn_overlay_check_values(p);
}

int gn_planning_members(struct gn_planning *p)
{
	const struct gn_raw_gossip *g = p->raw->gossip.items;
	const struct gn_field *on = g->on.items;
	const struct counts counts = count_nodes(p);
	const bool written = g->on.at && !counts.informed;
	size_t before = p->report->n + p->report->dropped;
	struct spans spans = { 0 };

	p->t.gossip.by_programs = counts.informed;
	p->t.gossip.maelstrom = counts.maelstrom;
	int r = written ? 0 : select_members(p, &counts, &spans);

	for (uint32_t i = 0; !r && written && i < g->on.n && !g->on.bad; i++)
		r = select_written(p, &on[i], &spans);
	if (!r)
		r = number_members(p, &spans);
	free(spans.s);
	if (r)
		return r;
	/* Counts mean nothing while nodes are missing because of a mistake of theirs. */
	p->members_doubtful = p->nodes_missing || g->on.bad || p->report->n + p->report->dropped != before;
	p->t.gossip.overlay = (enum gn_overlay)g->overlay.number;
	check_gossip(p, g, &counts);
	return 0;
}
