/* SPDX-License-Identifier: MIT */
/* Executes the actions that change the shaping of links and paths, or cut them. */
#include "live/faults/injector.h"
#include "live/fidelity/shaping.h"
#include "topo/load/warnings.h"
#include "util/log.h"

static void copy_shapes(struct gn_live_faults *c)
{
	const struct gn_topology *t = c->o.topology;

	c->shapes = gn_alloc(2 * (size_t)t->n_links, sizeof(*c->shapes));
	for (uint32_t d = 0; d < 2 * t->n_links; d++)
		c->shapes[d] = t->links[d / 2].shape[d % 2];
}

const struct gn_shape *gn_live_faults_shape(const struct gn_live_faults *c, uint32_t direction)
{
	return c->shapes ? &c->shapes[direction] : &c->o.topology->links[direction / 2].shape[direction % 2];
}

gn_dur gn_live_faults_longest_path(const struct gn_live_faults *c)
{
	return c->longest_path;
}

int gn_faults_find_shapes(const struct gn_active_faults *active, const struct gn_action *a,
			  struct gn_shape *ret, struct gn_err *err)
{
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < gn_action_places(a); i++)
		r = gn_active_faults_shape(active, gn_action_place(a, i), a->fields, &ret[i], err);
	return r;
}

/* netem fixes the departure time of a packet on its arrival, and queues later packets behind it. */
static void record_backlog(struct gn_live_faults *c, const struct gn_action *a, const struct gn_shape *shapes)
{
	struct gn_err text;

	for (uint32_t i = 0; c->o.shaper == GN_SHAPER_NETEM && !c->has_raised_rate && i < a->n_targets; i++) {
		const uint64_t old = c->shapes[a->targets[i]].rate_bps;

		if (!old || (shapes[i].rate_bps && shapes[i].rate_bps <= old))
			continue;
		c->has_raised_rate = true;
		gn_fail(&text, 0,
			"the rate of %s rose at %.3f s, but netem sends a backlog at the old rate, which prolongs "
			"any congestion; use --shaper user",
			a->target, (double)a->at / GN_SEC);
		gn_store_meta(c->o.store, "netem_backlog", text.text);
		gn_fail(&text, 0, "the higher rate of %s", a->target);
		gn_store_gap(c->o.store, (struct gn_gap){ GN_GAP_NETEM_BACKLOG, (int64_t)a->at, GN_NONE,
							  .subject = text.text });
		return;
	}
}

/* Apply the new settings to all targets or to none. */
static int set_shapes(struct gn_live_faults *c, const struct gn_action *a, const struct gn_shape *shapes,
		      struct gn_err *err)
{
	if (!c->shapes)
		copy_shapes(c);
	for (uint32_t i = 0; i < a->n_pairs; i++)
		c->longest_path = GN_MAX(c->longest_path, shapes[i].delay + shapes[i].jitter);
	int r = a->n_pairs ? gn_network_shape_paths(c->o.network, a->pairs, a->n_pairs, shapes, err)
			   : gn_network_shape(c->o.network, a->targets, a->n_targets, shapes, err);

	if (r == 0)
		record_backlog(c, a, shapes);
	for (uint32_t i = 0; r == 0 && i < a->n_targets; i++)
		c->shapes[a->targets[i]] = shapes[i];
	return r;
}

static int set_pair_rules(struct gn_live_faults *c, const struct gn_action *a, struct gn_err *err)
{
	if (a->what == GN_ACTION_SET && a->rule->sets_delay)
		c->longest_path = GN_MAX(c->longest_path, a->rule->shape.delay + a->rule->shape.jitter);
	return gn_network_pair_rules(c->o.network, gn_active_faults_pair_rules(c->in_force), err);
}

/* Exclude what @a has changed at the time @t from the checks of delays and losses. */
static void tell_collector(struct gn_collector *collector, const struct gn_action *a, gn_time t)
{
	if (gn_fault_kind_of(a) == GN_FAULT_DOWN)
		collector->nodes_drop |= a->value != 0;
	if (a->rule && a->what == GN_ACTION_SET && a->rule->sets_delay)
		gn_delays_change_pair(&collector->delays, a->rule, t);
	if (!changes_shaping(a))
		return;
	for (uint32_t i = 0; i < a->n_targets; i++)
		gn_delays_change(&collector->delays, a->targets[i], t);
	for (uint32_t i = 0; i < a->n_pairs; i++)
		gn_delays_change(&collector->delays, gn_shaping_of_pair(collector->topology, a->pairs[i]), t);
	collector->fields_set |= a->fields;
}

/* Return whether the active faults require @link to be down, including the power loss of either end. */
static bool is_down(const struct gn_live_faults *c, uint32_t link)
{
	const uint32_t *ends = c->o.topology->links[link].node;

	return gn_active_faults_link_down(c->in_force, link) ||
	       gn_active_faults_powered_off(c->in_force, ends[0]) ||
	       gn_active_faults_powered_off(c->in_force, ends[1]);
}

int gn_faults_switch_links(struct gn_live_faults *c, uint32_t node, bool down, struct gn_err *err)
{
	const struct gn_node *v = &c->o.topology->nodes[node];
	GN_CLEANUP(gn_free_p) uint32_t *links = gn_alloc(v->n_ports + 1u, sizeof(*links));
	uint32_t n = 0;

	for (uint32_t i = 0; i < v->n_ports; i++) {
		links[n] = c->o.topology->ports[v->first_port + i].link;
		n += is_down(c, links[n]) == down;
	}
	c->has_cut |= n > 0;
	return n ? gn_network_down(c->o.network, links, n, down, err) : 0;
}

/* Execute a down or up action: set each target link to the state that its active faults require. */
static int cut_links(struct gn_live_faults *c, const struct gn_action *a, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) uint32_t *links = gn_alloc(a->n_targets, sizeof(*links));
	int r = 0;

	for (int down = 0; r == 0 && down < 2; down++) {
		uint32_t n = 0;

		for (uint32_t i = 0; i < a->n_targets; i++)
			if (down == is_down(c, a->targets[i]))
				links[n++] = a->targets[i];
		if (n)
			r = gn_network_down(c->o.network, links, n, down, err);
	}
	for (uint32_t i = 0; r == 0 && i < a->n_targets; i++)
		r = gn_network_unplug(c->o.network, a->targets[i],
				      gn_active_faults_no_carrier(c->in_force, a->targets[i]), err);
	return r;
}

/* Warn if the partition @a replaces another one. The schedule's own partitions were checked when the topology
 * was loaded. */
static void warn_if_replacing(const struct gn_live_faults *c, const struct gn_action *a)
{
	const struct gn_topology *t = c->o.topology;
	const struct gn_fault *current = gn_active_fault_at(c->planned, GN_FAULT_PARTITION, 0);
	uint32_t nodes[2];

	if (!current || !gn_find_reconnected(t, &current->sides->reach, &a->sides->reach, nodes))
		return;
	gn_store_gap(c->o.store,
		     (struct gn_gap){ GN_GAP_REPLACED_FAULT, elapsed(c), GN_NONE, .subject = "a partition" });
	if (GN_MAX(current->number, a->fault) >= t->n_actions)
		gn_log(GN_LOG_WARNING,
		       "the partition at %.3f s replaces one that still lasts, and so reconnects %s and %s; "
		       "use \"cut\", which adds to a partition",
		       (double)a->at / GN_SEC, t->nodes[nodes[0]].name, t->nodes[nodes[1]].name);
}

/* The schedule alone was checked when the topology was loaded, so manual faults are the cause if an action
 * exceeds a limit or conflicts with the settings. They do not end the run, unless a fault cannot end. */
int gn_faults_apply_to_network(struct gn_live_faults *c, struct gn_active_faults *active,
			       const struct gn_action *a, struct gn_shape **ret_shapes, const char **ret_note,
			       struct gn_err *err)
{
	struct gn_err why;

	if (a->what == GN_ACTION_PARTITION && active == c->planned)
		warn_if_replacing(c, a);
	int r = gn_active_faults_apply(active, a, ret_note);

	if (r == -E2BIG)
		gn_fail(&why, r, "%s", *ret_note);
	if (r == 0 && changes_shaping(a)) {
		*ret_shapes = gn_alloc(gn_action_places(a), sizeof(**ret_shapes));
		r = gn_faults_find_shapes(active, a, *ret_shapes, &why);
	}
	if (r == 0)
		return 1;
	if (r == -E2BIG ? a->ends : !c->set_manually)
		return gn_fail(err, r, "%s", why.text);
	if (r == -E2BIG && active == c->planned)
		gn_log(GN_LOG_WARNING, "the action \"%s\" at %.3f s has no effect: %s",
		       gn_action_name(a->what), (double)a->at / GN_SEC, why.text);
	gn_active_faults_revert(active, a);
	c->no_effect = why;
	*ret_note = c->no_effect.text;
	return 0;
}

int gn_faults_act_on_network(struct gn_live_faults *c, const struct gn_action *a, struct action_result *row,
			     struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) struct gn_shape *shapes = NULL;

	row->futile = gn_active_faults_why_futile(c->in_force, a);
	const int r = gn_faults_apply_to_network(c, c->in_force, a, &shapes, &row->note, err);

	if (r <= 0)
		return r;
	if (c->o.collector)
		tell_collector(c->o.collector, a, (gn_time)row->t);
	if (a->rule)
		return set_pair_rules(c, a, err);
	if (changes_shaping(a))
		return set_shapes(c, a, shapes, err);
	c->has_cut = true;
	if (gn_fault_kind_of(a) == GN_FAULT_DOWN)
		return cut_links(c, a, err);
	return gn_network_partition(c->o.network, gn_active_faults_reach(c->in_force), err);
}
