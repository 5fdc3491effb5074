/* SPDX-License-Identifier: MIT */
/* Plans the block `hunt:`, which limits the kinds, triggers, targets and times of the faults that a hunt
 * draws, and the block `retest:`. */

#include <string.h>

#include "config/hunt_keys.h"
#include "config/selector_keys.h"
#include "topo/evaluation/evaluation.h"
#include "topo/hunt.h"

/* Return the mask of the keywords in the list @name. */
static uint32_t read_mask(struct gn_planning *p, const struct gn_raw_hunt *raw, const char *name)
{
	struct gn_key key = *gn_key_find(&gn_hunt_schema, name);
	const struct gn_field *list = gn_field_of(raw, &key), *items = list->items;
	uint32_t mask = 0;

	key.type = GN_TYPE_CHOICE;
	for (uint32_t i = 0; !list->bad && i < list->n; i++) {
		struct gn_field choice = { 0 };

		if (gn_schema_decode(&key, items[i].at, &choice, p->diag))
			mask |= 1u << choice.number;
	}
	return mask;
}

static void read_kinds(struct gn_planning *p, const struct gn_raw_hunt *raw, struct gn_hunt_plan *h)
{
	const struct gn_field *first = raw->kinds.items;

	h->all_kinds = !raw->kinds.bad && raw->kinds.n == 1 && !strcmp(first->text, "all");
	h->kinds = h->all_kinds ? 0 : read_mask(p, raw, "kinds");
	h->except = read_mask(p, raw, "except");
	if (raw->kinds.at && !raw->kinds.bad && !raw->kinds.n)
		gn_value_error(p, raw->kinds.at, "the list of kinds is empty; name at least one");
	if (h->kinds & h->except)
		gn_value_error(p, raw->except.at,
			       "%s is in both \"kinds\" and \"except\"; remove it from one of them",
			       gn_drawn_kind_names[__builtin_ctz(h->kinds & h->except)]);
}

/* Read a list whose @n keywords are followed by `none`. The default is all of them. */
static uint32_t read_subset(struct gn_planning *p, const struct gn_raw_hunt *raw, const char *name,
			    unsigned n)
{
	const struct gn_field *list = gn_field_of(raw, gn_key_find(&gn_hunt_schema, name));
	const uint32_t none = 1u << n, listed = read_mask(p, raw, name);

	if (listed > none)
		gn_value_error(p, list->at, "\"none\" excludes the other %s; remove it or them", name);
	return list->at ? listed & ~none : none - 1;
}

static void read_targets(struct gn_planning *p, const struct gn_field *written, struct gn_hunt_plan *h)
{
	GN_CLEANUP(gn_name_list_done) struct gn_name_list list = { .n = 0 };
	const struct gn_field *names = written->items;

	if (!written->at || written->bad || p->nodes_missing)
		return;
	if (!written->n)
		gn_value_error(p, written->at, "the list of targets is empty; name at least one node");
	for (uint32_t i = 0; i < written->n; i++) {
		if (!gn_planning_expand(p, &names[i], GN_REGION_HOSTS, &list) &&
		    gn_bridges(gn_group_of(&p->t, list.of[list.n - 1].first)->kind))
			gn_value_error(
				p, names[i].at,
				"%s is a switch or hub; the targets of a hunt must be hosts or routers",
				names[i].text);
	}
	struct gn_name *targets = gn_arena_alloc(&p->arena, (list.n + 1) * sizeof(*targets));

	for (size_t i = 0; i < list.n; i++)
		targets[h->n_targets++] =
			(struct gn_name){ .first = list.of[i].first, .count = list.of[i].count };
	h->targets = targets;
}

static uint32_t read_max_broken(struct gn_planning *p, const struct gn_field *f)
{
	uint64_t n;

	if (!f->at || f->bad)
		return 0;
	if (!strcmp(f->text, "minority"))
		return GN_HUNT_MINORITY;
	if (gn_parse_u64(f->text, &n) && n && n <= GN_IDEAL_NODES_MAX)
		return (uint32_t)n;
	gn_value_error(p, f->at, "max_broken must be minority or a number of nodes from 1, not \"%s\"",
		       f->text);
	return 0;
}

static bool has_seeded_links(const struct gn_raw_topology *raw)
{
	const struct gn_raw_generate *graphs = raw->generate.items;
	const struct gn_raw_node *nodes = raw->nodes.items;
	bool seeded = false;

	for (uint32_t i = 0; i < raw->generate.n; i++)
		seeded |= graphs[i].graph.number >= GN_GRAPH_K_REGULAR;
	for (uint32_t i = 0; i < raw->nodes.n; i++)
		seeded |= nodes[i].classes.at != NULL;
	return seeded;
}

static void read_retest(struct gn_planning *p, struct gn_retest_plan *ret)
{
	const struct gn_raw_retest *raw = p->raw->retest.items;

	if (!raw)
		return;
	*ret = (struct gn_retest_plan){ .property = raw->property.at ? raw->property.text : NULL,
					.time = (enum gn_retest_time)raw->time.number,
					.vary_ppm = (uint32_t)raw->vary.number,
					.lengthens = raw->lengthen.number,
					.ignores_crashes = raw->ignore_crashes.number,
					.failed = (uint32_t)raw->failed.number,
					.of = (uint32_t)raw->of.number,
					.digest = (uint32_t)raw->digest.number };
	if (ret->failed > ret->of && !raw->of.bad)
		gn_value_error(p, raw->failed.at, "\"failed\" must be at most \"of\" (%u)", ret->of);
}

void gn_planning_hunt(struct gn_planning *p)
{
	static const struct gn_raw_hunt invalid;
	const struct gn_field *block = &p->raw->hunt;
	const struct gn_raw_hunt *raw = block->items ? block->items : &invalid;
	struct gn_hunt_plan *h = gn_arena_alloc(&p->arena, sizeof(*h));

	*h = (struct gn_hunt_plan){
		.ignored = read_mask(p, raw, "ignore"),
		.max_faults = (uint32_t)raw->max_faults.number,
		.openings = raw->openings.number,
		.max_broken = read_max_broken(p, &raw->max_broken),
		.shortest = raw->shortest.number,
		.longest = raw->longest.number,
		.quiet = raw->quiet.number,
		.after = raw->after.at ? raw->after.number : GN_NEVER,
		.has_duration = p->raw->duration.at != NULL,
		.has_seeded_links = has_seeded_links(p->raw),
		.place = gn_planning_location_text(p, block->at ? block->at->key_loc : gn_planning_start(p)),
	};
	p->t.hunt = h;
	read_kinds(p, raw, h);
	h->has_triggers = raw->triggers.at != NULL;
	if (h->has_triggers || !h->kinds || h->kinds & 1u << GN_DRAWN_LOSE_DATA)
		h->triggers = read_subset(p, raw, "triggers", GN_TRIGGER_KINDS);
	h->feedback = read_subset(p, raw, "feedback", GN_FEEDBACK_SOURCES);
	if (!raw->feedback.at) /* these have not helped in the benchmark; see docs/hunts.md */
		h->feedback &= ~(1u << GN_FEEDBACK_STATES | 1u << GN_FEEDBACK_COVERAGE);
	if (h->longest && h->longest < h->shortest)
		gn_value_error(p, raw->longest.at, "\"longest\" must be at least \"shortest\" (%s)",
			       raw->shortest.at->text);
	read_targets(p, &raw->targets, h);
	read_retest(p, &h->retest);
}
