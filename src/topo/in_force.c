/* SPDX-License-Identifier: MIT */
#include "topo/in_force.h"

#include <stdlib.h>

#include "config/shape.h"

#define NOBODY UINT32_MAX

struct lasting {
	struct gn_fault fault;
	uint32_t before; /* the one begun before it at the same target, or the next free one; NOBODY */
};

struct gn_in_force {
	const struct gn_topology *t;
	uint32_t *latest[GN_FAULT_KINDS]; /* by target; NULL: there was none of this kind yet */
	struct lasting *all;
	size_t n, cap;
	uint32_t free; /* the first free one of them, or NOBODY */
};

struct gn_in_force *gn_in_force_free(struct gn_in_force *f)
{
	for (int k = 0; f && k < GN_FAULT_KINDS; k++)
		free(f->latest[k]);
	if (f)
		free(f->all);
	free(f);
	return NULL;
}

enum gn_fault_kind gn_fault_kind_of(const struct gn_action *a)
{
	switch (a->what) {
	case GN_ACTION_SET:
	case GN_ACTION_RESET:
		return GN_FAULT_SET;
	case GN_ACTION_DOWN:
	case GN_ACTION_UP:
		return GN_FAULT_DOWN;
	case GN_ACTION_PARTITION:
	case GN_ACTION_HEAL:
		return GN_FAULT_PARTITION;
	case GN_ACTION_KILL:
	case GN_ACTION_LEAVE:
	case GN_ACTION_RESTART:
		return GN_FAULT_GONE;
	case GN_ACTION_PAUSE:
	case GN_ACTION_RESUME:
		return GN_FAULT_PAUSE;
	case GN_ACTION_CPU:
		return GN_FAULT_CPU;
	case GN_ACTION_MEMORY:
		return GN_FAULT_MEMORY;
	case GN_ACTION_DROP_NEXT:
		break;
	}
	return GN_FAULT_KINDS;
}

static bool ends_all(const struct gn_action *a)
{
	return a->what == GN_ACTION_UP || a->what == GN_ACTION_HEAL || a->what == GN_ACTION_RESTART ||
	       a->what == GN_ACTION_RESUME;
}

static size_t count_targets(const struct gn_topology *t, enum gn_fault_kind kind)
{
	if (kind == GN_FAULT_PARTITION || (t->ideal && kind == GN_FAULT_SET))
		return 1;
	return kind == GN_FAULT_SET    ? 2 * (size_t)t->n_links
	       : kind == GN_FAULT_DOWN ? t->n_links
				       : t->n_nodes;
}

/* Where the latest fault of an action's kind at a target is noted. NULL without memory. */
static uint32_t *find_latest(struct gn_in_force *f, enum gn_fault_kind kind, uint32_t target)
{
	const size_t n = count_targets(f->t, kind);

	if (!f->latest[kind]) {
		f->latest[kind] = malloc(n * sizeof(*f->latest[kind]));
		for (size_t i = 0; f->latest[kind] && i < n; i++)
			f->latest[kind][i] = NOBODY;
	}
	return f->latest[kind] ? &f->latest[kind][target] : NULL;
}

static int begin(struct gn_in_force *f, uint32_t *latest, const struct gn_action *a, uint32_t i)
{
	uint32_t k = f->free;

	if (k != NOBODY) {
		f->free = f->all[k].before;
	} else {
		if (gn_grow(&f->all, f->n, &f->cap, sizeof(*f->all)))
			return -ENOMEM;
		k = (uint32_t)f->n++;
	}
	f->all[k] = (struct lasting){ .fault = { .number = a->fault,
						 .what = a->what,
						 .value = a->value,
						 .part = a->part,
						 .shape = a->values ? &a->values[i] : NULL,
						 .fields = a->fields },
				      .before = *latest };
	*latest = k;
	return 0;
}

static void drop(struct gn_in_force *f, uint32_t *link)
{
	const uint32_t k = *link;

	*link = f->all[k].before;
	f->all[k].before = f->free;
	f->free = k;
}

/* It may have been ended already. */
static void end_one(struct gn_in_force *f, uint32_t *latest, uint32_t number)
{
	uint32_t *link = latest;

	while (*link != NOBODY && f->all[*link].fault.number != number)
		link = &f->all[*link].before;
	if (*link != NOBODY)
		drop(f, link);
}

/* At one target; at the network if there is none. */
static int take(struct gn_in_force *f, const struct gn_action *a, uint32_t i)
{
	const enum gn_fault_kind kind = gn_fault_kind_of(a);

	if (kind == GN_FAULT_KINDS)
		return 0;
	uint32_t *latest = find_latest(f, kind, a->n_targets ? a->targets[i] : 0);

	if (!latest)
		return -ENOMEM;
	if (a->ends)
		end_one(f, latest, a->fault);
	else if (!ends_all(a))
		return begin(f, latest, a, i);
	else
		while (*latest != NOBODY)
			drop(f, latest);
	return 0;
}

int gn_in_force_new(const struct gn_topology *t, struct gn_in_force **ret)
{
	struct gn_in_force *f = calloc(1, sizeof(*f));

	if (!f)
		return -ENOMEM;
	f->t = t;
	f->free = NOBODY;
	for (uint32_t v = 0; t->nodes && v < t->n_nodes; v++) {
		const struct gn_action gone = {
			.what = GN_ACTION_KILL, .fault = GN_FAULT_NOT_STARTED, .targets = &v, .n_targets = 1
		};

		if (!t->nodes[v].program || !t->nodes[v].program->starts_later || take(f, &gone, 0) == 0)
			continue;
		gn_in_force_free(f);
		return -ENOMEM;
	}
	*ret = f;
	return 0;
}

/* Do other faults hold all that an action would end at a target? */
static bool is_held(const struct gn_in_force *f, const struct gn_action *a, uint32_t target)
{
	const enum gn_fault_kind kind = gn_fault_kind_of(a);
	uint32_t k = f->latest[kind] ? f->latest[kind][target] : NOBODY, fields = a->fields;

	if (k == NOBODY)
		return false;
	for (; kind == GN_FAULT_SET && k != NOBODY; k = f->all[k].before)
		fields &= ~f->all[k].fault.fields;
	return kind != GN_FAULT_SET || !fields;
}

int gn_in_force_take(struct gn_in_force *f, const struct gn_action *a, const char **ret_note)
{
	bool held = a->ends;
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < GN_MAX(a->n_targets, 1u); i++) {
		r = take(f, a, i);
		held &= r == 0 && is_held(f, a, a->n_targets ? a->targets[i] : 0);
	}
	*ret_note = held ? "no effect: another fault lasts" : "";
	return r;
}

/* Why an action changes nothing at a node now. */
static const char *why_same(const struct gn_action *a, bool gone, bool sleeps)
{
	switch (a->what) {
	case GN_ACTION_KILL:
	case GN_ACTION_LEAVE:
		return "no effect: it does not run";
	case GN_ACTION_DROP_NEXT:
		return gone ? "no effect: it does not run" : "";
	case GN_ACTION_RESTART:
		return gone ? "no effect: another fault lasts" : "no effect: it runs";
	case GN_ACTION_PAUSE:
		return "no effect: it does not run, or sleeps";
	case GN_ACTION_RESUME:
		return sleeps ? "no effect: another fault lasts" : "no effect: it does not sleep";
	default:
		return "";
	}
}

int gn_in_force_act(struct gn_in_force *f, const struct gn_action *a, uint32_t i, const char **ret_note)
{
	const uint32_t node = a->targets[i];
	const struct gn_fault *before = gn_in_force_at(f, GN_FAULT_GONE, node);
	const bool was_gone = before, leaves = before && before->sleeps;
	const bool slept = gn_in_force_at(f, GN_FAULT_PAUSE, node);
	int r = take(f, a, i);

	if (r < 0)
		return r;
	struct gn_fault *gone = (struct gn_fault *)gn_in_force_at(f, GN_FAULT_GONE, node);
	const bool sleeps = gn_in_force_at(f, GN_FAULT_PAUSE, node);

	*ret_note = "";
	if (gone && !was_gone) {
		gone->sleeps = sleeps && gone->what == GN_ACTION_LEAVE;
		return GN_NODE_ENDS;
	}
	if (gone) /* whichever fault holds now, the process is the same, unless it was killed in its sleep */
		gone->sleeps = leaves && a->what != GN_ACTION_KILL;
	if (was_gone && !gone)
		return GN_NODE_STARTS;
	if (slept && !sleeps && (!gone || gone->sleeps)) {
		if (gone)
			gone->sleeps = false;
		return GN_NODE_WAKES;
	}
	if (!slept && sleeps && !gone)
		return GN_NODE_SLEEPS;
	*ret_note = why_same(a, gone, sleeps);
	return GN_NODE_SAME;
}

void gn_in_force_withdraw(struct gn_in_force *f, const struct gn_action *a)
{
	struct gn_action end = *a;

	end.ends = true;
	for (uint32_t i = 0; i < GN_MAX(a->n_targets, 1u); i++)
		take(f, &end, i);
}

const struct gn_fault *gn_in_force_at(const struct gn_in_force *f, enum gn_fault_kind kind, uint32_t target)
{
	const uint32_t k = f->latest[kind] ? f->latest[kind][target] : NOBODY;

	return k == NOBODY ? NULL : &f->all[k].fault;
}

bool gn_in_force_is_pulled(const struct gn_in_force *f, uint32_t link)
{
	uint32_t k = f->latest[GN_FAULT_DOWN] ? f->latest[GN_FAULT_DOWN][link] : NOBODY;

	while (k != NOBODY && !f->all[k].fault.value)
		k = f->all[k].before;
	return k != NOBODY;
}

int gn_in_force_shape(const struct gn_in_force *f, uint32_t direction, uint32_t fields, struct gn_shape *ret,
		      struct gn_err *err)
{
	const struct gn_topology *t = f->t;
	struct gn_shape now = t->ideal ? t->network : t->links[direction / 2].shape[direction % 2];
	uint32_t k = f->latest[GN_FAULT_SET] ? f->latest[GN_FAULT_SET][direction] : NOBODY;

	for (uint32_t taken = 0; k != NOBODY; k = f->all[k].before) {
		const struct gn_fault *fault = &f->all[k].fault;

		gn_shape_copy(&now, fault->shape, fault->fields & ~taken);
		taken |= fault->fields;
	}
	int r = gn_shape_settle(&now, fields, err);

	if (r == 0)
		*ret = now;
	return r;
}
