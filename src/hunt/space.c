/* SPDX-License-Identifier: MIT */
/* Builds the search space of a hunt: the targets, roles, kinds of fault and triggers that suit a topology,
 * and the periods that its own schedule reserves. */
#include "hunt/space.h"

#include <string.h>

#include "hunt/kinds.h"
#include "live/environment/virtual_time.h"
#include "live/node/faults/clock/reach.h"
#include "live/node/faults/clock/tracer.h"
#include "live/process/cgroups.h"
#include "topo/client.h"
#include "topo/disk.h"
#include "topo/hunt.h"
#include "topo/states.h"

#define ALL_KINDS ((UINT64_C(1) << GN_DRAWN_KINDS) - 1)

static bool has_process(const struct gn_topology *t, uint32_t node)
{
	return gn_member_of(t, node) != GN_NONE || gn_target_program(t, node);
}

/* Return whether @node belongs to the cluster. A program that is a client or runs to completion does not. */
static bool is_server(const struct gn_topology *t, uint32_t node)
{
	const struct gn_program *program = gn_target_program(t, node);
	bool is_client = false;

	if (gn_member_of(t, node) != GN_NONE || !program)
		return gn_member_of(t, node) != GN_NONE;
	for (uint32_t i = 0; i < t->n_clients; i++)
		is_client |=
			!t->clients[i].exchange.kind && gn_client_instance(&t->clients[i], node) != GN_NONE;
	return !is_client && !gn_is_sidecar(t, node) && program->expect != GN_EXPECT_EXIT_0;
}

static void mark_nodes(struct gn_space *s)
{
	const struct gn_topology *t = s->topology;
	const struct gn_hunt_plan *h = t->hunt;
	uint32_t servers = 0;

	for (uint32_t v = 0; v < t->n_nodes; v++)
		servers += is_server(t, v);
	for (uint32_t i = 0; i < h->n_targets; i++)
		for (uint32_t k = 0; k < h->targets[i].count; k++)
			s->traits[h->targets[i].first + k] = GN_TRAIT_TARGET;
	for (uint32_t v = 0; v < t->n_nodes; v++) {
		const struct gn_group *g = gn_group_of(t, v);
		const bool is_host =
			(gn_is_end_host(g->kind) && !gn_is_sidecar(t, v)) || gn_member_of(t, v) != GN_NONE;

		if (!h->n_targets && (servers ? is_server(t, v) : is_host))
			s->traits[v] = GN_TRAIT_TARGET;
		if (s->traits[v])
			s->targets[s->n_targets++] = v;
		else if (is_host && !is_server(t, v))
			s->traits[v] = GN_TRAIT_BYSTANDER;
		s->traits[v] |= is_host ? GN_TRAIT_HOST : 0;
		s->n_hosts += is_host;
		if (is_host && (!s->largest_group || g->count > s->largest_group->count))
			s->largest_group = g;
	}
}

static void list_special_nodes(struct gn_space *s)
{
	const struct gn_topology *t = s->topology;

	gn_targets_add(&s->notable, s->targets[0]);
	for (uint32_t i = 0; i < t->gossip.n_seeds; i++)
		gn_targets_add(&s->notable, gn_node_of(t, t->gossip.seeds[i]));
	for (uint32_t i = 0; i < t->n_clients; i++) {
		if (t->clients[i].n_targets)
			gn_targets_add(&s->notable, t->clients[i].targets[0]);
		if (s->traits[t->clients[i].nodes[0]] & GN_TRAIT_BYSTANDER)
			gn_targets_add(&s->bystanders, t->clients[i].nodes[0]);
	}
	for (uint32_t v = 0; v < t->n_nodes && s->bystanders.n < GN_TARGETS_MAX / 4; v++)
		if (s->traits[v] & GN_TRAIT_BYSTANDER)
			gn_targets_add(&s->bystanders, v);
}

static int set_max_broken(struct gn_space *s, struct gn_err *err)
{
	const struct gn_topology *t = s->topology;
	uint32_t n = 0;

	s->max_broken = t->hunt->max_broken;
	if (s->max_broken != GN_HUNT_MINORITY)
		return 0;
	for (uint32_t i = 0; i < s->n_targets; i++)
		n += has_process(t, s->targets[i]);
	n = n ? n : s->n_targets;
	s->max_broken = (n - 1) / 2;
	return n >= 3 ? 0
		      : gn_fail(err, -EINVAL,
				"a minority of %u target%s is empty; set \"max_broken\" to a number", n,
				n == 1 ? "" : "s");
}

/* ---- kinds ---- */

static bool uses_library(const struct gn_kind_row *row, const struct gn_program *program)
{
	return row->verb == GN_ACTION_CLOCK && !gn_clock_is_traced(program->prepared | GN_PREPARED_CLOCK);
}

static bool has_operation(const struct gn_topology *t, uint32_t node)
{
	for (uint32_t i = 0; i < t->n_operations; i++)
		if (gn_operation_has_node(&t->operations[i], node))
			return true;
	return false;
}

uint32_t gn_space_operator(const struct gn_space *s, uint32_t operation)
{
	for (uint32_t i = 0; i < s->n_targets; i++)
		if (gn_operation_has_node(&s->topology->operations[operation], s->targets[i]))
			return i;
	return GN_NONE;
}

/* Return why @kind would have no effect on @node, or an effect beyond the limits, or NULL. */
static const char *find_obstacle(const struct gn_space *s, enum gn_drawn_kind kind, uint32_t node)
{
	const struct gn_topology *t = s->topology;
	const struct gn_kind_row *row = &gn_kind_rows[kind];
	const struct gn_program *program = gn_target_program(t, node);
	const bool gossips = gn_member_of(t, node) != GN_NONE && !t->gossip.by_programs;

	if (row->flags & GN_FOR_LIVE && !s->live)
		return "it needs a live run; use --live";
	if (kind == GN_DRAWN_LOAD)
		return gn_has_variable_load(t) ? NULL : "it needs a built-in client";
	if (kind == GN_DRAWN_LARGE_VALUES)
		return gn_has_sized_values(t) ? NULL : "no client's request has $PADDING";
	if (kind == GN_DRAWN_OPERATION)
		return has_operation(t, node) ? NULL : "it needs an entry of \"operations\" for a target";
	if (kind == GN_DRAWN_PREEMPT && !s->environment.computes_instantly)
		return "it needs --virtual-time";
	if (row->verb == GN_ACTION_CPU && s->environment.computes_instantly)
		return "in virtual time, computation takes no time";
	if (gn_is_sidecar(t, node) && (row->scope != GN_ON_NODES || gn_verbs[row->verb].switches_power))
		return "a sidecar shares the network and the power of its host";
	if (row->flags & GN_FOR_GOSSIP && (!gossips || program))
		return "it needs a target that runs only a gossip process";
	if (row->flags & GN_FOR_PROGRAMS && !program)
		return "it needs a target that runs a program";
	if (program && program->disk && kind == GN_DRAWN_SLOW_READS)
		return "the page cache answers the reads of a real disk";
	if (row->flags & GN_FOR_STREAMS && !program && !(gossips && gn_cluster_of(t).streams))
		return "no target has TCP connections";
	if (uses_library(row, program) && program->container && !(t->hunt->kinds & 1u << kind))
		return "the program of a container may be statically linked";
	if (row->scope == GN_ON_LINK && !gn_is_pairwise(t) && !t->nodes[node].n_ports)
		return "no target has a link";
	if (row->scope == GN_ON_LINK && gn_is_pairwise(t) && row->verb != GN_ACTION_SET)
		return "the topology has no links";
	if (s->max_broken && (row->scope == GN_ON_LINK || gn_verbs[row->verb].switches_power) && t->nodes &&
	    t->nodes[node].n_ports > 1 && (t->ethernet || !gn_is_end_host(t->nodes[node].kind)))
		return "the targets may forward packets, so it could break more nodes than \"max_broken\" allows";
	return NULL;
}

/* Return 0 if @kind applies to @node, or -Exxx with the reason. */
static int probe(const struct gn_space *s, enum gn_drawn_kind kind, uint32_t node, struct gn_err *why)
{
	const struct gn_topology *t = s->topology;
	const struct gn_kind_row *row = &gn_kind_rows[kind];
	const char *obstacle = find_obstacle(s, kind, node);
	struct gn_drawn_fault f = { .kind = kind, .duration = 4 * GN_MSEC, .targets = { 1, { node } } };
	GN_CLEANUP(gn_actions_done) struct gn_actions planned = { .n = 0 };

	if (obstacle)
		return gn_fail(why, -EINVAL, "%s", obstacle);
	if (row->scope == GN_ON_CLIENTS || kind == GN_DRAWN_OPERATION)
		return 0;
	/* The planner accepts clock and disk faults only for programs that the file has prepared for them. */
	if (row->flags & GN_FOR_PROGRAMS)
		return uses_library(row, gn_target_program(t, node))
			       ? gn_clock_reaches_command(gn_target_program(t, node), why)
			       : 0;
	if (row->scope == GN_ON_LINK && gn_is_pairwise(t)) {
		f.targets.n = 0; /* the planner knows only the paths that the file names */
	} else if (row->scope == GN_ON_LINK) {
		const struct gn_port *port = &t->ports[t->nodes[node].first_port];

		gn_targets_add(&f.peers, t->links[port->link].node[!port->end]);
	}
	GN_CLEANUP(gn_free_p) char *entry = gn_fault_entry(s, &f);
	const int r = gn_topology_plan_action(t, entry, 0, &planned, why);

	/* A guest kernel has cgroups of its own. */
	if (r || !(row->flags & GN_USES_CGROUP) || t->hunt->kinds & 1u << kind || s->environment.is_guest)
		return r;
	struct gn_topology limited = *t;

	limited.actions = planned.actions;
	limited.n_actions = planned.n;
	return gn_cgroups_check(&limited, false, why);
}

/* Return whether the same kinds apply to two nodes, so that large networks need few probes. */
static bool are_alike(const struct gn_space *s, uint32_t a, uint32_t b)
{
	const struct gn_topology *t = s->topology;

	if ((s->traits[a] ^ s->traits[b]) & ~ALL_KINDS ||
	    gn_target_program(t, a) != gn_target_program(t, b) || has_process(t, a) != has_process(t, b) ||
	    has_operation(t, a) != has_operation(t, b))
		return false;
	return !t->nodes || (t->nodes[a].kind == t->nodes[b].kind &&
			     GN_MIN(t->nodes[a].n_ports, 2u) == GN_MIN(t->nodes[b].n_ports, 2u) &&
			     (!t->ethernet || t->nodes[a].group == t->nodes[b].group));
}

/* Mark the nodes to which @kind applies. If the file sets neither `targets` nor `max_broken`, the links of
 * switches and routers can fail too. Return: 0, or -Exxx with the reason if no such fault can be drawn. */
static int mark_kind(struct gn_space *s, enum gn_drawn_kind kind, struct gn_err *why)
{
	const struct gn_topology *t = s->topology;
	const bool transit = gn_kind_rows[kind].scope == GN_ON_LINK && !gn_is_pairwise(t) &&
			     !t->hunt->n_targets && !s->max_broken;
	uint32_t previous = GN_NONE;
	bool applies = false;
	int r = 0;

	for (uint32_t v = 0; v < t->n_nodes; v++) {
		if (!(s->traits[v] & GN_TRAIT_TARGET) && (!transit || s->traits[v] & GN_TRAIT_HOST))
			continue;
		if (previous == GN_NONE || !are_alike(s, previous, v))
			r = probe(s, kind, v, why);
		previous = v;
		s->traits[v] |= r ? 0 : 1u << kind;
		applies |= !r;
	}
	if (!applies)
		return r;
	s->kinds |= 1u << kind;
	if (gn_space_can_draw(s, kind))
		return 0;
	s->kinds &= ~(1u << kind);
	return gn_fail(why, -EINVAL,
		       "no such fault fits the network, its schedule and the limits of the hunt");
}

static int mark_kinds(struct gn_space *s, struct gn_err *err)
{
	const struct gn_hunt_plan *h = s->topology->hunt;
	const uint32_t wanted = (h->kinds ? h->kinds : (uint32_t)ALL_KINDS) & ~h->except;
	struct gn_err why = { "" };

	for (enum gn_drawn_kind kind = 0; kind < GN_DRAWN_KINDS; kind++) {
		const bool is_allowed =
			h->all_kinds || h->kinds || !(gn_kind_rows[kind].flags & GN_ON_REQUEST);
		const int r = is_allowed && wanted & 1u << kind ? mark_kind(s, kind, &why) : 0;

		if (r && h->kinds)
			return gn_fail(err, -EINVAL,
				       "remove %s from \"kinds\", because it does not apply: %s",
				       gn_drawn_kind_names[kind], why.text);
	}
	return s->kinds ? 0
			: gn_fail(err, -EINVAL, "no kind of fault applies; widen \"targets\" or \"except\"");
}

/* ---- roles ---- */

/* Guess the roles for the runs before the probe has observed them. */
static void read_role(const struct gn_state_plan *state, const char *ret[GN_ROLES])
{
	bool is_role = state->leaders || (state->pattern && strstr(state->pattern, state->leader));
	const char *follower = state->pattern && strstr(state->pattern, "follower") ? "follower" : NULL;

	for (uint32_t i = 0; i < state->n_renames; i++)
		is_role &= state->leaders || strcmp(state->renames[i].name, state->leader);
	for (uint32_t i = state->n_renames; i--;) {
		if (!strcmp(state->renames[i].text, state->leader))
			is_role = true;
		else if (!follower || strcmp(follower, "follower") ||
			 !strcmp(state->renames[i].name, follower))
			follower = state->renames[i].text;
	}
	if (is_role && !ret[0]) {
		ret[0] = state->leader;
		ret[1] = follower;
	}
}

/* A selector chooses among all nodes that have states, so a kind must apply to all of them. */
static void find_roles(struct gn_space *s)
{
	const struct gn_topology *t = s->topology;

	s->role_kinds = s->kinds;
	for (uint32_t v = 0; t->nodes && v < t->n_nodes; v++) {
		const struct gn_program *program = gn_target_program(t, v);

		for (uint32_t i = 0; program && i < program->n_states; i++) {
			read_role(&program->states[i], s->roles);
			s->role_kinds &= (uint32_t)s->traits[v];
		}
	}
	s->has_known_leader = s->roles[0];
}

/* ---- triggers ---- */

static int find_triggers(struct gn_space *s, struct gn_err *err)
{
	const struct gn_topology *t = s->topology;
	bool has_program = false;

	for (uint32_t i = 0; i < s->n_targets; i++)
		has_program |= gn_target_program(t, s->targets[i]) != NULL;
	const char *no_calls = !has_program	     ? "it needs a target that runs a program"
			       : gn_any_real_disk(t) ? "a real disk intercepts no calls"
						     : NULL;
	const char *const obstacles[] = {
		[GN_ON_WRITE] = no_calls,
		[GN_ON_SYNC] = no_calls,
		[GN_ON_STATE] = s->roles[0] ? NULL : "it needs a state that marks a leader",
		[GN_ON_ACKNOWLEDGED] = t->n_clients ? NULL : "it needs a client",
		[GN_ON_OUTPUT] = has_program ? NULL : no_calls,
	};

	for (uint32_t kind = 0; kind < GN_ARRAY_LEN(obstacles); kind++) {
		if (!obstacles[kind])
			s->triggers |= t->hunt->triggers & 1u << kind;
		else if (t->hunt->has_triggers && t->hunt->triggers & 1u << kind)
			return gn_fail(err, -EINVAL,
				       "remove %s from \"triggers\", because it does not apply: %s",
				       gn_trigger_schema.keys[kind].name, obstacles[kind]);
	}
	return 0;
}

/* Find the nodes and the kinds of @s, whose times are set. Return: as for gn_space_new(). */
static int space_find_targets(struct gn_space *s, struct gn_err *err)
{
	s->traits = calloc(s->topology->n_nodes + 1u, sizeof(*s->traits));
	s->targets = calloc(s->topology->n_nodes + 1u, sizeof(*s->targets));
	if (!s->traits || !s->targets)
		return gn_fail(err, -ENOMEM, "out of memory");
	mark_nodes(s);
	if (!s->n_targets || !s->n_hosts)
		return gn_fail(err, -EINVAL, "the topology has no host that a fault could break; add one");
	list_special_nodes(s);
	int r = set_max_broken(s, err);

	if (!r)
		r = mark_kinds(s, err);
	if (!r)
		find_roles(s);
	return r ? r : find_triggers(s, err);
}

/* ---- the file's own schedule ---- */

static struct gn_reservation reservation_for(const struct gn_topology *t, const struct gn_action *a)
{
	const struct gn_action *heal = a, *end = t->actions + t->n_actions;
	const uint32_t timing = a->what == GN_ACTION_SET ? a->fields & (GN_SHAPE_DELAY | GN_SHAPE_JITTER) : 0;

	if (a->fields & GN_SHAPE_TRACE) /* a link cannot have both a trace and a rate */
		return (struct gn_reservation){ { 0, GN_NEVER }, 1u << GN_DRAWN_RATE };
	if (timing == GN_SHAPE_DELAY || timing == GN_SHAPE_JITTER) /* the jitter could exceed the delay */
		return (struct gn_reservation){ { a->at, a->at + 1 },
						1u << GN_DRAWN_DELAY | 1u << GN_DRAWN_REORDER };
	if (a->load)
		return (struct gn_reservation){ { a->at, a->load->until },
						1u << GN_DRAWN_LOAD | 1u << GN_DRAWN_LARGE_VALUES };
	if (a->operation && a->operation->has_undo)
		return (struct gn_reservation){ { a->at, a->at + a->value }, 1u << GN_DRAWN_OPERATION };
	if (a->what != GN_ACTION_PARTITION)
		return (struct gn_reservation){ .kinds = 0 };
	while (heal < end && (heal->what != GN_ACTION_HEAL || (heal->ends && heal->fault != a->fault)))
		heal++;
	return (struct gn_reservation){ { a->at, heal == end || heal->after ? GN_NEVER : heal->at },
					1u << GN_DRAWN_PARTITION };
}

static void find_conflicts(struct gn_space *s)
{
	const struct gn_topology *t = s->topology;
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
		if (t->actions[i].after || t->n_triggers) /* it may wait for an unknown time */
			r.period = (struct gn_period){ 0, GN_NEVER };
		*GN_APPEND(s->reserved, s->n_reserved, cap) = r;
	}
}

int gn_space_new(const struct gn_topology *t, const struct gn_subject_options *o, struct gn_space **ret,
		 struct gn_err *err)
{
	struct gn_space *s = gn_alloc(1, sizeof(*s));

	*s = (struct gn_space){ .topology = t,
				.fixed_seed = t->hunt->has_seeded_links,
				.live = o->live,
				.environment = gn_virtual_time_environment(o->kernel) };
	int r = gn_space_set_times(s, err);

	find_conflicts(s);
	if (!r)
		r = space_find_targets(s, err);
	if (r) {
		gn_space_free(s);
		return r;
	}
	gn_space_list_openings(s);
	*ret = s;
	return 0;
}

struct gn_space *gn_space_free(struct gn_space *s)
{
	if (!s)
		return NULL;
	free(s->traits);
	free(s->targets);
	free(s->reserved);
	free(s->openings);
	free(s);
	return NULL;
}
