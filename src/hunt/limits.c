/* SPDX-License-Identifier: MIT */
/* Tests whether faults lie within the limits of a search space, by their targets, triggers and times. */
#include "hunt/kinds.h"
#include "topo/client.h"
#include "topo/hunt.h"
#include "topo/programs/programs.h"

static uint64_t traits_of(const struct gn_space *s, uint32_t target)
{
	if (gn_is_role(target))
		return s->roles[target - GN_TARGET_LEADER] ? s->role_kinds | GN_TRAIT_TARGET | GN_TRAIT_HOST
							   : 0;
	return target < s->topology->n_nodes ? s->traits[target] : 0;
}

static uint32_t count_with(const struct gn_space *s, const struct gn_targets *t, uint64_t trait)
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

static bool are_link_ends(const struct gn_space *s, const struct gn_drawn_fault *f)
{
	const struct gn_topology *t = s->topology;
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

static bool are_sets(const struct gn_space *s, const struct gn_drawn_fault *f)
{
	if (!f->peers.n)
		return true;
	if (gn_has_role(&f->targets) &&
	    !gn_has_role(&f->peers)) /* a role is cut off from all other targets */
		return f->peers.n > 1 && f->peers.n == s->n_targets &&
		       count_with(s, &f->peers, GN_TRAIT_TARGET) == f->peers.n;
	/* A role could stand for a node that the other set names. */
	if (gn_has_role(&f->targets) != gn_has_role(&f->peers) || (gn_has_role(&f->peers) && f->peers.n > 1))
		return false;
	for (uint32_t i = 0; i < f->peers.n; i++)
		if (bsearch(&f->peers.all[i], f->targets.all, f->targets.n, sizeof(uint32_t), gn_compare_ids))
			return false;
	return count_with(s, &f->peers, GN_TRAIT_HOST) == f->peers.n;
}

/* A role can stand for any node with a state. */
static bool suits_operation(const struct gn_topology *t, const struct gn_drawn_fault *f)
{
	const struct gn_user_operation *o = &t->operations[f->operation];

	if (!gn_has_role(&f->targets))
		return f->targets.n == 1 && gn_operation_has_node(o, f->targets.all[0]);
	for (uint32_t v = 0; v < t->n_nodes; v++)
		if (t->nodes[v].program && t->nodes[v].program->n_states && !gn_operation_has_node(o, v))
			return false;
	return true;
}

static bool may_shape_all_paths(const struct gn_space *s)
{
	return s->live && gn_is_pairwise(s->topology) && !s->max_broken && !s->topology->hunt->n_targets;
}

static bool has_valid_targets(const struct gn_space *s, const struct gn_drawn_fault *f)
{
	const uint32_t suitable = count_with(s, &f->targets, 1u << f->kind);

	if (!f->targets.n && !f->peers.n)
		return gn_kind_rows[f->kind].scope == GN_ON_CLIENTS ||
		       (gn_kind_rows[f->kind].verb == GN_ACTION_SET && may_shape_all_paths(s));
	if (f->kind == GN_DRAWN_OPERATION && !suits_operation(s->topology, f))
		return false;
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
	case GN_ON_CLIENTS:
		break;
	}
	return false;
}

/* A role may be vacant at any other moment than that of an election. */
static bool has_valid_trigger(const struct gn_space *s, const struct gn_drawn_fault *f)
{
	if (!f->when.count)
		return true;
	if (gn_kind_rows[f->kind].scope == GN_ON_CLIENTS || !(s->triggers & 1u << f->when.kind))
		return false;
	if (f->when.has_node)
		return !gn_has_role(&f->targets) && gn_target_program(s->topology, f->when.node) &&
		       f->when.kind != GN_ON_ACKNOWLEDGED &&
		       (f->when.kind != GN_ON_STATE ||
			gn_reports_states(s->topology, f->when.node, f->when.pattern));
	if (f->when.kind == GN_ON_OUTPUT)
		return false;
	if (!f->targets.n)
		return !gn_trigger_holds_call(f->when.kind);
	if (gn_has_role(&f->targets))
		return f->when.kind == GN_ON_STATE && f->targets.all[0] == GN_TARGET_LEADER && !f->peers.n;
	for (uint32_t i = 0; gn_trigger_holds_call(f->when.kind) && i < f->targets.n; i++)
		if (!gn_target_program(s->topology, f->targets.all[i]))
			return false;
	return true;
}

/* ---- times and limits ---- */

static gn_time latest_start(const struct gn_space *s, const struct gn_drawn_fault *f)
{
	return f->at + (gn_has_role(&f->targets) || f->when.count ? gn_fault_wait(s, f) : 0);
}

gn_time gn_fault_end(const struct gn_space *s, const struct gn_drawn_fault *f)
{
	return latest_start(s, f) + GN_MAX(f->duration, GN_MSEC);
}

gn_dur gn_fault_room(const struct gn_space *s, const struct gn_drawn_fault *f)
{
	return s->until - GN_MIN(latest_start(s, f), s->until);
}

/* Return the period in which @f can be active, which is never empty. */
static struct gn_period period_of(const struct gn_space *s, const struct gn_drawn_fault *f)
{
	return (struct gn_period){ f->at, gn_fault_end(s, f) };
}

static bool overlap(struct gn_period a, struct gn_period b)
{
	return a.from < b.until && b.from < a.until;
}

/* The cost of a run grows with its requests. */
gn_dur gn_load_limit(const struct gn_space *s, uint32_t severity)
{
	enum { RATE_MAX = 2000, GROWTH_MAX = 5 };
	const uint64_t factor = strtoul(gn_kind_rows[GN_DRAWN_LOAD].amounts[severity], NULL, 10) / 100;
	const struct gn_topology *t = s->topology;
	uint64_t rate = 0;

	for (uint32_t i = 0; i < t->n_clients; i++)
		rate += t->clients[i].interval
				? factor * t->clients[i].n_nodes * GN_SEC / t->clients[i].interval
				: 0;
	return rate > RATE_MAX ? 0
			       : (s->until - s->from) / GN_MSEC * GROWTH_MAX / GN_MAX(factor, 1u) * GN_MSEC;
}

static bool has_valid_times(const struct gn_space *s, const struct gn_drawn_fault *f)
{
	if (f->at < s->from || f->at >= s->until || f->duration > s->longest ||
	    period_of(s, f).until > s->until)
		return false;
	if (gn_fault_is_instant(s, f))
		return !f->duration;
	if (f->kind == GN_DRAWN_LOAD && f->duration > gn_load_limit(s, f->severity))
		return false;
	return f->duration >= s->shortest &&
	       (f->kind != GN_DRAWN_FLAP || f->duration >= 2 * gn_flaps_of(f) * GN_MSEC);
}

/* A partition replaces an earlier one. The undo of an operation need not work while another is in effect. */
static bool are_exclusive(const struct gn_drawn_fault *a, const struct gn_drawn_fault *b)
{
	return a->kind == b->kind && a->duration && b->duration &&
	       (a->kind == GN_DRAWN_PARTITION || a->kind == GN_DRAWN_OPERATION);
}

static bool has_conflict(const struct gn_space *s, const struct gn_faults *f, uint32_t i)
{
	const struct gn_period period = period_of(s, &f->all[i]);

	for (size_t k = 0; k < s->n_reserved; k++)
		if (s->reserved[k].kinds & 1u << f->all[i].kind && overlap(period, s->reserved[k].period))
			return true;
	for (uint32_t k = 0; k < i; k++)
		if (are_exclusive(&f->all[i], &f->all[k]) && overlap(period, period_of(s, &f->all[k])))
			return true;
	return false;
}

/* Count the targets that the faults other than @skipped break at the time @at. */
static uint32_t count_broken(const struct gn_space *s, const struct gn_faults *faults, gn_time at,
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

bool gn_space_contains(const struct gn_space *s, const struct gn_faults *faults)
{
	for (uint32_t i = 0; i < faults->n; i++) {
		const struct gn_drawn_fault *f = &faults->all[i];

		if (!(s->kinds & 1u << f->kind) || f->severity >= gn_kind_severities(f->kind) ||
		    !has_valid_times(s, f) || !has_valid_targets(s, f) || !has_valid_trigger(s, f))
			return false;
		if (has_conflict(s, faults, i))
			return false;
		if (s->max_broken && count_broken(s, faults, f->at, NULL) > s->max_broken)
			return false;
		/* A selector that finds no node fails the run, and only a majority can elect a leader. */
		if (gn_has_role(&f->targets) && 2 * count_broken(s, faults, f->at, f) >= s->n_targets)
			return false;
	}
	return faults->n <= s->topology->hunt->max_faults;
}
