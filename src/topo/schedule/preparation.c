/* SPDX-License-Identifier: MIT */
/* Plans what the clock, disk and power faults have in common: a program must be started for them. The node
 * key `faults` or a schedule entry requests that preparation. */
#include <string.h>

#include "topo/disk.h"
#include "topo/schedule/schedule.h"

/* The values of the key `faults`. */
static const struct preparation {
	const char *name;
	unsigned mask;
} preparations[] = {
	{ "clock", GN_PREPARED_CLOCK },
	{ "preload", GN_PREPARED_CLOCK | GN_PREPARED_PRELOAD },
	{ "disk", GN_PREPARED_DISK },
	{ "reads", GN_PREPARED_DISK | GN_PREPARED_READS },
	{ "power", GN_PREPARED_DISK | GN_PREPARED_POWER },
};

static const struct preparation *preparation_named(const char *name)
{
	for (const struct preparation *k = preparations; k < preparations + GN_ARRAY_LEN(preparations); k++)
		if (!strcmp(name, k->name))
			return k;
	return NULL;
}

void gn_planning_preparations(struct gn_planning *p, const struct gn_raw_node *n, struct gn_program *ret)
{
	const struct gn_field *faults = n->faults.items;

	for (uint32_t i = 0; i < n->faults.n; i++) {
		const struct preparation *k = preparation_named(faults[i].text);

		if (k)
			ret->prepared |= k->mask;
		else
			gn_value_error(
				p, faults[i].at,
				"\"faults\" accepts clock, disk, reads, power and preload, not \"%s\"; other faults need no "
				"preparation",
				faults[i].text);
	}
	gn_planning_clock(p, n, ret);
	gn_planning_disk(p, n, ret);
}

/* ---- schedule entries ---- */

void gn_schedule_refuse_key(struct gn_schedule *s, const struct gn_field *f)
{
	const struct gn_field *verb = &s->raw->verb[s->verb];

	if (f->at)
		gn_key_error(s->p, f->at, "\"%s: %s\" does not accept the key \"%s\"; remove it",
			     verb->at->key, verb->text, f->at->key);
}

static bool fits_real_disk(struct gn_schedule *s, const struct gn_action *a, unsigned needed, uint32_t node)
{
	const char *obstacle = needed & GN_PREPARED_READS
				       ? "whose reads the page cache answers; remove this fault"
			       : a->disk && *a->disk->path ? "whose device knows no files; remove \"path\""
							   : NULL;

	if (obstacle)
		gn_diag_error(s->p->diag, gn_schedule_targets(s)->at->loc,
			      "%s has a real disk, %s, or use \"disk: model\"", s->p->t.nodes[node].name,
			      obstacle);
	return !obstacle;
}

void gn_schedule_prepare(struct gn_schedule *s, const struct gn_action *a, const char *faults)
{
	const unsigned needed = preparation_named(faults)->mask;
	const struct gn_location place = gn_schedule_targets(s)->at->loc;
	struct gn_planning *p = s->p;

	for (uint32_t i = 0; i < a->n_targets; i++) {
		const uint32_t v = a->targets[i];

		if (!p->t.nodes || !p->t.nodes[v].program) {
			gn_diag_error(p->diag, place,
				      "the action \"%s\" works only on programs, but %s runs only a gossip "
				      "process; slow that down with \"pause\" or \"cpu\"",
				      gn_action_name(a->what), GN_NODE_NAME(&p->t, v));
			return;
		}
		if (needed & GN_PREPARED_DISK && gn_has_real_disk(&p->t, v)) {
			if (!fits_real_disk(s, a, needed, v))
				return;
		} else if (p->nodes) {
			p->nodes[v].prepared |= needed;
		} else if (needed & ~p->t.nodes[v].prepared) {
			gn_diag_error(
				p->diag, place,
				"the program of %s was not started for %s faults; add \"faults: [%s]\" to "
				"the node, and start the run again",
				p->t.nodes[v].name, needed & GN_PREPARED_READS ? "read" : faults, faults);
			return;
		}
	}
}

const char *gn_schedule_describe(struct gn_schedule *s, const char *text, const struct gn_field *f)
{
	return f->at ? gn_arena_format(&s->p->arena, "%s, %s %s", text, f->at->key, f->at->text) : text;
}

bool gn_schedule_begin_prepared(struct gn_schedule *s, struct gn_action *ret)
{
	*ret = (struct gn_action){ .what = s->verb, .detail = s->raw->verb[s->verb].text };
	ret->n_targets = gn_schedule_nodes(s, &s->raw->node, &ret->targets);
	if (strcmp(ret->detail, "normal"))
		return true;
	gn_schedule_refuse_key(s, &s->raw->lasting);
	gn_schedule_refuse_key(s, &s->raw->drift);
	return false;
}

void gn_schedule_add_prepared(struct gn_schedule *s, struct gn_action a)
{
	if (!a.n_targets)
		return;
	a.target = gn_schedule_text(s, s->raw->node.at);
	struct gn_action end = a;

	end.detail = gn_arena_format(&s->p->arena, "end of %s", a.detail);
	gn_schedule_add_fault(s, a, end);
}
