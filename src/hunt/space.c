/* SPDX-License-Identifier: MIT */
/* The times of a search space, and the test whether faults lie in it. */
#include "hunt/kinds.h"
#include "topo/hunt.h"

#define LIVE_DURATION_MAX (3600 * GN_SEC)
#define RUN_DURATION_MAX  (7 * 24 * 3600 * GN_SEC) /* the limit of the key `duration` */

static gn_dur round_up(gn_dur time)
{
	return (time + GN_MSEC - 1) / GN_MSEC * GN_MSEC;
}

/* Return the time of the last event or action, except for the actions that repeat until the run ends. */
static gn_time last_activity(const struct gn_topology *t)
{
	gn_time last = t->n_events ? t->events[t->n_events - 1].at : 0;

	for (uint32_t i = 0; i < t->n_actions; i++)
		if (!t->actions[i].after && t->actions[i].at <= t->tail)
			last = GN_MAX(last, t->actions[i].at);
	return last;
}

static gn_time last_start(const struct gn_topology *t)
{
	gn_time last = 0;

	for (uint32_t v = 0; t->nodes && v < t->n_nodes; v++)
		if (t->nodes[v].program && t->nodes[v].program->delayed_start)
			last = GN_MAX(last, gn_program_start_time(t, v));
	return last;
}

static int check_duration(const struct gn_topology *t, bool live, struct gn_err *err)
{
	if (live && t->duration > LIVE_DURATION_MAX)
		return gn_fail(err, -EINVAL,
			       "a live run of a hunt can last at most an hour; shorten \"duration\"");
	if (t->hunt->quiet >= t->duration)
		return gn_fail(
			err, -EINVAL,
			"the quiet period leaves no time for faults; make \"duration\" longer than \"quiet\"");
	return 0;
}

static int set_times(struct gn_space_state *state, struct gn_err *err)
{
	struct gn_space *s = &state->space;
	const struct gn_topology *t = s->topology;
	const struct gn_hunt_plan *h = t->hunt;
	const gn_dur unit = t->duration >= 6 * GN_SEC ? GN_SEC : GN_MSEC;
	const gn_time last = last_activity(t);
	gn_dur quiet = h->quiet ? h->quiet : GN_MAX(t->duration / 3 / unit * unit, GN_MSEC);
	char text[2][GN_UNIT_TEXT];

	s->from = round_up(h->after == GN_NEVER ? last_start(t) : h->after);
	s->until = (t->duration - quiet) / GN_MSEC * GN_MSEC;
	if (last >= s->until)
		s->until = (last + quiet / 10) / unit * unit + unit;
	if (t->gossip.clock == GN_CLOCK_ROUNDS) /* an action needs a round that follows it */
		quiet = GN_MAX(quiet, t->gossip.period);
	const gn_dur patience =
		state->live ? GN_MAX(3 * quiet, 15 * GN_SEC) : GN_MAX(10 * quiet, 120 * GN_SEC);
	const gn_dur window = s->until - GN_MIN(s->from, s->until);

	s->duration = GN_MAX(s->until + quiet, t->duration);
	s->patient_duration = h->quiet ? s->duration : GN_MIN(s->until + patience, RUN_DURATION_MAX);
	s->final_duration = h->quiet || state->live ? s->patient_duration
						    : GN_MIN(s->until + 10 * patience, RUN_DURATION_MAX);
	state->longest = h->longest ? GN_MIN(h->longest / GN_MSEC * GN_MSEC, window) : window;
	s->shortest = h->shortest ? round_up(h->shortest)
				  : GN_MIN((state->live ? 100 : 10) * GN_MSEC, state->longest);
	state->role_wait = GN_MIN(round_up(window / 4 + 1), 3 * GN_SEC);
	if (s->duration > RUN_DURATION_MAX)
		return gn_fail(err, -EINVAL,
			       "the run would last over 7 days with its quiet period; shorten \"quiet\"");
	if (s->shortest && s->shortest <= state->longest)
		return 0;
	return gn_fail(
		err, -EINVAL,
		"no fault fits between %s and the quiet period at %s; raise \"duration\", or lower \"after\", "
		"\"shortest\" or \"quiet\"",
		gn_unit_format(GN_QUANTITY_DURATION, s->from, text[0]),
		gn_unit_format(GN_QUANTITY_DURATION, s->until, text[1]));
}

static struct gn_reservation reservation_for(const struct gn_topology *t, const struct gn_action *a)
{
	const struct gn_action *heal = a, *end = t->actions + t->n_actions;
	const uint32_t timing = a->what == GN_ACTION_SET ? a->fields & (GN_SHAPE_DELAY | GN_SHAPE_JITTER) : 0;

	if (a->fields & GN_SHAPE_TRACE) /* a link cannot have both a trace and a rate */
		return (struct gn_reservation){ { 0, GN_NEVER }, 1u << GN_DRAWN_RATE };
	if (timing == GN_SHAPE_DELAY || timing == GN_SHAPE_JITTER) /* the jitter could exceed the delay */
		return (struct gn_reservation){ { a->at, a->at + 1 },
						1u << GN_DRAWN_DELAY | 1u << GN_DRAWN_REORDER };
	if (a->what != GN_ACTION_PARTITION)
		return (struct gn_reservation){ .kinds = 0 };
	while (heal < end && (heal->what != GN_ACTION_HEAL || (heal->ends && heal->fault != a->fault)))
		heal++;
	return (struct gn_reservation){ { a->at, heal == end || heal->after ? GN_NEVER : heal->at },
					1u << GN_DRAWN_PARTITION };
}

static int find_conflicts(struct gn_space_state *s)
{
	const struct gn_topology *t = s->space.topology;
	size_t cap = 0;

	for (uint32_t i = 0; i < t->n_links; i++)
		s->has_jitter |= t->links[i].shape[0].jitter || t->links[i].shape[1].jitter;
	for (uint32_t i = 0; i < gn_pair_count(t); i++)
		s->has_jitter |= gn_pair_shape_at(t, i).jitter != 0;
	for (uint32_t i = 0; i < t->n_actions; i++) {
		struct gn_reservation r = reservation_for(t, &t->actions[i]);

		s->has_jitter |= (t->actions[i].fields & GN_SHAPE_JITTER) != 0;
		if (!r.kinds)
			continue;
		if (t->actions[i].after) /* the time of an action that follows a command is unknown */
			r.period = (struct gn_period){ 0, GN_NEVER };
		if (gn_grow(&s->reserved, s->n_reserved, &cap, sizeof(*s->reserved)))
			return -ENOMEM;
		s->reserved[s->n_reserved++] = r;
	}
	return 0;
}

int gn_space_new(const struct gn_topology *t, bool live, struct gn_space **ret, struct gn_err *err)
{
	struct gn_space_state *s = calloc(1, sizeof(*s));

	if (!s)
		return gn_fail(err, -ENOMEM, "out of memory");
	s->space = (struct gn_space){ .topology = t, .fixed_seed = t->hunt->has_seeded_links };
	s->live = live;
	int r = check_duration(t, live, err);

	if (!r)
		r = set_times(s, err);
	if (!r)
		r = find_conflicts(s);
	if (!r)
		r = gn_space_find_targets(s, err);
	if (!r) {
		*ret = &s->space;
		return 0;
	}
	gn_space_free(&s->space);
	return r == -ENOMEM ? gn_fail(err, r, "out of memory") : r;
}

struct gn_space *gn_space_free(struct gn_space *space)
{
	struct gn_space_state *s = (struct gn_space_state *)space;

	if (!s)
		return NULL;
	free(s->traits);
	free(s->targets);
	free(s->reserved);
	free(s);
	return NULL;
}

/* ---- targets ---- */

static uint32_t traits_of(const struct gn_space_state *s, uint32_t target)
{
	if (gn_is_role(target))
		return s->roles[target - GN_TARGET_LEADER] ? s->role_kinds | GN_TRAIT_TARGET | GN_TRAIT_HOST
							   : 0;
	return target < s->space.topology->n_nodes ? s->traits[target] : 0;
}

static uint32_t count_with(const struct gn_space_state *s, const struct gn_targets *t, uint32_t trait)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < t->n; i++)
		n += (traits_of(s, t->all[i]) & trait) != 0;
	return n;
}

/* A rate can replace neither a trace nor one member's share of a switch. */
static bool takes_rate(const struct gn_topology *t, uint32_t link)
{
	const struct gn_link *l = &t->links[link];

	return !l->shape[0].trace && !l->shape[1].trace && !t->nodes[l->node[0]].shared &&
	       !t->nodes[l->node[1]].shared;
}

static bool has_link(const struct gn_topology *t, const struct gn_drawn_fault *f, uint32_t node)
{
	bool found = false;

	for (uint32_t i = 0; i < t->nodes[node].n_ports; i++) {
		const struct gn_port *port = &t->ports[t->nodes[node].first_port + i];

		if (t->links[port->link].node[!port->end] != f->peers.all[0])
			continue;
		if (f->kind == GN_DRAWN_RATE && !takes_rate(t, port->link))
			return false;
		found |= !t->links[port->link].blocked;
	}
	return found;
}

static bool are_link_ends(const struct gn_space_state *s, const struct gn_drawn_fault *f)
{
	const struct gn_topology *t = s->space.topology;
	const struct gn_group *g = gn_whole_group(t, &f->targets, 0);

	if (f->targets.n != (g ? g->count : 1) || f->peers.n > 1 || gn_has_role(&f->targets))
		return false;
	if (gn_is_pairwise(t))
		return f->peers.n ? count_with(s, &f->peers, GN_TRAIT_HOST) &&
					    f->peers.all[0] != f->targets.all[0]
				  : s->largest_group->count > 1;
	for (uint32_t i = 0; i < f->targets.n; i++)
		if (!f->peers.n || !has_link(t, f, f->targets.all[i]))
			return false;
	return true;
}

static bool are_sets(const struct gn_space_state *s, const struct gn_drawn_fault *f)
{
	if (!f->peers.n)
		return true;
	/* A role could stand for a node that the other set names. */
	if (gn_has_role(&f->targets) != gn_has_role(&f->peers) || (gn_has_role(&f->peers) && f->peers.n > 1))
		return false;
	for (uint32_t i = 0; i < f->peers.n; i++)
		if (bsearch(&f->peers.all[i], f->targets.all, f->targets.n, sizeof(uint32_t), gn_compare_ids))
			return false;
	return count_with(s, &f->peers, GN_TRAIT_HOST) == f->peers.n;
}

static bool has_valid_targets(const struct gn_space_state *s, const struct gn_drawn_fault *f)
{
	const uint32_t suitable = count_with(s, &f->targets, 1u << f->kind);

	if (!suitable || (gn_has_role(&f->targets) && suitable > 1))
		return false;
	switch (gn_kind_rows[f->kind].scope) {
	case GN_ON_NODES:
		return suitable == f->targets.n && !f->peers.n;
	case GN_ON_PART:
		return suitable + count_with(s, &f->targets, GN_TRAIT_BYSTANDER) == f->targets.n &&
		       !f->peers.n && f->targets.n < s->n_hosts;
	case GN_ON_SETS:
		return suitable == f->targets.n && are_sets(s, f);
	case GN_ON_LINK:
		return suitable == f->targets.n && are_link_ends(s, f);
	}
	return false;
}

/* ---- times and limits ---- */

/* Return the period in which @f can be active, which is never empty. */
static struct gn_period period_of(const struct gn_space_state *s, const struct gn_drawn_fault *f)
{
	const gn_dur wait = gn_has_role(&f->targets) ? s->role_wait : 0;

	return (struct gn_period){ f->at, f->at + wait + GN_MAX(f->duration, GN_MSEC) };
}

static bool overlap(struct gn_period a, struct gn_period b)
{
	return a.from < b.until && b.from < a.until;
}

static bool has_valid_times(const struct gn_space_state *s, const struct gn_drawn_fault *f)
{
	if (f->at < s->space.from || f->at >= s->space.until || f->duration > s->longest ||
	    period_of(s, f).until > s->space.until)
		return false;
	if (gn_kind_rows[f->kind].flags & GN_IS_INSTANT)
		return !f->duration;
	return f->duration >= s->space.shortest &&
	       (f->kind != GN_DRAWN_FLAP || f->duration >= 2 * gn_flaps_of(f) * GN_MSEC);
}

/* Drawn partitions conflict with each other too, because a partition replaces an earlier one. */
static bool has_conflict(const struct gn_space_state *s, const struct gn_faults *f, uint32_t i)
{
	const struct gn_period period = period_of(s, &f->all[i]);

	for (size_t k = 0; k < s->n_reserved; k++)
		if (s->reserved[k].kinds & 1u << f->all[i].kind && overlap(period, s->reserved[k].period))
			return true;
	for (uint32_t k = 0; f->all[i].kind == GN_DRAWN_PARTITION && k < i; k++)
		if (f->all[k].kind == GN_DRAWN_PARTITION && overlap(period, period_of(s, &f->all[k])))
			return true;
	return false;
}

/* Count the targets that the faults other than @skipped break at the time @at. */
static uint32_t count_broken(const struct gn_space_state *s, const struct gn_faults *faults, gn_time at,
			     const struct gn_drawn_fault *skipped)
{
	uint32_t nodes[GN_FAULTS_MAX * GN_TARGETS_MAX], n = 0, roles = 0;

	for (const struct gn_drawn_fault *f = faults->all; f < faults->all + faults->n; f++) {
		if (f == skipped || !overlap(period_of(s, f), (struct gn_period){ at, at + 1 }))
			continue;
		for (uint32_t i = 0; i < f->targets.n; i++) {
			if (gn_is_role(f->targets.all[i]))
				roles++;
			else if (!(traits_of(s, f->targets.all[i]) & GN_TRAIT_BYSTANDER))
				nodes[n++] = f->targets.all[i];
		}
	}
	return roles + (n ? gn_sort_unique_ids(nodes, n) : 0);
}

bool gn_space_contains(const struct gn_space *space, const struct gn_faults *faults)
{
	const struct gn_space_state *s = gn_state_of(space);

	for (uint32_t i = 0; i < faults->n; i++) {
		const struct gn_drawn_fault *f = &faults->all[i];

		if (!(space->kinds & 1u << f->kind) || f->severity >= gn_kind_severities(f->kind) ||
		    !has_valid_times(s, f) || !has_valid_targets(s, f))
			return false;
		if (has_conflict(s, faults, i))
			return false;
		if (s->max_broken && count_broken(s, faults, f->at, NULL) > s->max_broken)
			return false;
		/* A selector that finds no node fails the run, and only a majority can elect a leader. */
		if (gn_has_role(&f->targets) && 2 * count_broken(s, faults, f->at, f) >= s->n_targets)
			return false;
	}
	return faults->n <= space->topology->hunt->max_faults;
}
