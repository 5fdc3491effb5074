/* SPDX-License-Identifier: MIT */
/* Plans the schedule's actions set, down, up and flap. They apply to links, to the paths between hosts that
 * have no link, or to the traffic of one port. */
#include <string.h>

#include "topo/schedule/active_faults.h"
#include "topo/schedule/schedule.h"

/* ---- a `set` without a link ---- */

static bool has_tunnel(const struct gn_ethernet *e)
{
	for (const struct gn_interface *i = e->interfaces; i < e->interfaces + e->n_interfaces; i++)
		if (i->n_remotes && !i->on_network)
			return true;
	return false;
}

/* Return why the hosts of @rule cannot be recognized, or NULL. */
static const char *find_problem(const struct gn_ethernet *e, const struct gn_pair_rule *rule)
{
	const bool tunnels = has_tunnel(e);
	const struct gn_interface *first = NULL;

	for (const struct gn_interface *i = e->interfaces; i < e->interfaces + e->n_interfaces; i++) {
		if (!gn_pair_rule_includes(rule, 0, i->node) && !gn_pair_rule_includes(rule, 1, i->node))
			continue;
		if (i->dhcp_client && (e->untuned || !i->reserved.family))
			return "one of them has no address that is known in advance; give it a static address";
		first = first ? first : i;
		if (tunnels && i->segment != first->segment)
			return "a tunnel may hide their addresses, because they are not all on one LAN; "
			       "name the two ends of a link";
	}
	return NULL;
}

/*
 * Checks that a live run can recognize the packets of the hosts that a `set` without a link names. The shaper
 * follows a packet through NAT, but not into a tunnel.
 *
 * Report an error at the verb of @entry, and return false, if the addresses of an Ethernet do not identify
 * the hosts of @rule. A file's Ethernet is planned after its schedule, so gn_planning_pairs() repeats the
 * check.
 */
static bool check_pair(struct gn_planning *p, const struct gn_pair_rule *rule,
		       const struct gn_raw_action *entry)
{
	const struct gn_field *verb = entry->verb;
	const char *problem = p->t.ethernet && !rule->on_links ? find_problem(p->t.ethernet, rule) : NULL;

	while (!verb->at)
		verb++;
	if (problem)
		gn_value_error(p, verb->at, "these hosts have no link, and %s", problem);
	return !problem;
}

void gn_planning_pairs(struct gn_planning *p)
{
	const struct gn_raw_action *entries = p->raw->schedule.items;

	for (const struct gn_action *a = p->t.actions; a < p->t.actions + p->t.n_actions; a++)
		if (a->rule && !check_pair(p, a->rule, &entries[a->entry - 1]))
			break;
}

/* ---- link selection ---- */

/* Return whether the link connects the two ends. If so, *ret_ab is its direction from the first end to the
 * second. */
static bool is_between(const struct gn_link *l, const struct gn_name ends[2], uint32_t *ret_ab)
{
	for (uint32_t d = 0; d < 2; d++) {
		*ret_ab = d;
		if (gn_name_includes(&ends[0], l->node[d]) && gn_name_includes(&ends[1], l->node[!d]))
			return true;
	}
	return false;
}

static bool has_label(const struct gn_schedule *s, const struct gn_link *l)
{
	return !s->raw->label.text || (l->label && !strcmp(l->label, s->raw->label.text));
}

/* With a port, `down` and `up` set its loss. */
static bool is_set(const struct gn_schedule *s)
{
	return s->verb == GN_ACTION_SET || s->raw->port.at;
}

/* Return whether the entry is a `set` that names at least two hosts and no label. If they have no link, the
 * entry applies to the paths between them. */
static bool may_set_paths(const struct gn_schedule *s, const struct gn_name ends[2])
{
	const struct gn_topology *t = &s->p->t;

	return is_set(s) && !s->raw->label.at && ends[0].count && ends[1].count &&
	       (ends[0].first != ends[1].first || ends[0].count > 1 || ends[1].count > 1) &&
	       gn_is_end_host(gn_group_of(t, ends[0].first)->kind) &&
	       gn_is_end_host(gn_group_of(t, ends[1].first)->kind);
}

static void report_no_link(struct gn_schedule *s, const struct gn_field *f)
{
	const struct gn_field *ends = f->items;

	if (gn_is_pairwise(&s->p->t))
		gn_value_error(s->p, f->at,
			       "the topology has no links to act on; use \"partition\", "
			       "or \"set\" with \"loss: 100%%\"");
	else if (s->raw->label.text)
		gn_value_error(s->p, s->raw->label.at, "no link between %s and %s has the label %s",
			       ends[0].text, ends[1].text, s->raw->label.text);
	else
		gn_value_error(s->p, f->at, "there is no link between %s and %s", ends[0].text, ends[1].text);
}

/* What an entry selects: links, or else the paths between two sets of hosts. */
struct selection {
	uint32_t *links, n_links; /* each as 2 * link + its direction from the first end to the second */
	struct gn_name hosts[2];
	bool has_paths;
};

/* Find what @f names in a topology with links. After reporting an error, leave the zeroed @ret without
 * links or paths. */
static void find_links(struct gn_schedule *s, const struct gn_field *f, struct selection *ret)
{
	const struct gn_topology *t = &s->p->t;
	const struct gn_field *names = f->items;
	struct gn_name *ends = ret->hosts;
	uint32_t n = 0, ab;
	bool found = gn_planning_resolve_ends(s->p, &names[0], &ends[0]);

	found &= gn_planning_resolve_ends(s->p, &names[1], &ends[1]);
	for (uint32_t l = 0; found && l < t->n_links; l++)
		n += is_between(&t->links[l], ends, &ab) && has_label(s, &t->links[l]);
	ret->has_paths = found && !n && may_set_paths(s, ends);
	if (found && !n && !ret->has_paths)
		report_no_link(s, f);
	if (!n)
		return;
	ret->links = gn_arena_alloc(&s->p->arena, n * sizeof(*ret->links));
	for (uint32_t l = 0; l < t->n_links; l++) {
		if (is_between(&t->links[l], ends, &ab) && has_label(s, &t->links[l]))
			ret->links[ret->n_links++] = 2 * l + ab;
	}
}

/* Return whether @hosts consists of whole classes, which only a fault injected into a large network can
 * violate. */
static bool is_whole(const struct gn_matrix *m, const struct gn_name *hosts)
{
	const uint32_t end = hosts->first + hosts->count;

	return m->first[m->class_of[hosts->first]] == hosts->first &&
	       m->first[m->class_of[end - 1] + 1] == end;
}

/* Find the hosts at the two ends of the paths that @f names in an ideal network. Return false after
 * reporting an error. */
static bool find_hosts(struct gn_schedule *s, const struct gn_field *f, struct gn_name ends[2])
{
	const struct gn_topology *t = &s->p->t;
	const struct gn_field *names = f->items;
	bool found = true;

	for (int i = 0; i < 2; i++) {
		ends[i] = (struct gn_name){ .count = t->n_nodes - t->hidden_switch };
		found &= !names || gn_planning_resolve_ends(s->p, &names[i], &ends[i]);
	}
	if (!found || !names)
		return found;
	if (s->raw->label.at)
		gn_key_error(s->p, s->raw->label.at, "the key \"label\" requires a topology with links");
	else if (!is_whole(t->matrix, &ends[0]) || !is_whole(t->matrix, &ends[1]))
		gn_value_error(
			s->p, f->at,
			"in a network of this size, only hosts and groups that the topology's matrix or "
			"schedule names can be changed; add %s and %s to \"network.matrix\"",
			names[0].text, names[1].text);
	else if (!gn_matrix_select(t->matrix, &ends[0], &ends[1], NULL))
		gn_value_error(s->p, f->at, "the path from %s to itself cannot be shaped; name two hosts",
			       names[0].text);
	else
		return true;
	return false;
}

void gn_schedule_check_links(struct gn_schedule *s, const struct gn_field *f)
{
	struct selection of = { 0 };

	if (is_set(s) && gn_is_pairwise(&s->p->t))
		find_hosts(s, f, of.hosts);
	else
		find_links(s, f, &of);
}

static const char *target_text(struct gn_schedule *s, const struct gn_field *f)
{
	const struct gn_field *ends = f->items;

	return gn_arena_format(&s->p->arena, "%s - %s", ends[0].text, ends[1].text);
}

/* ---- set ---- */

/* Format the shaping keys that an entry sets, such as "loss 5%, delay 20ms". Without @values, list only
 * the names. */
static const char *shape_text(struct gn_schedule *s, const struct gn_raw_shape *shape, bool values)
{
	const struct gn_schema *keys = &gn_shape_schema;
	const char *text = "";

	for (size_t i = 0; i < keys->n; i++) {
		const struct gn_key *k = &keys->keys[i];
		const struct gn_field *f = gn_field_of(shape, k);

		if (!f->at)
			continue;
		const char *value = values ? gn_schedule_text(s, f->at) : "";

		text = gn_arena_format(&s->p->arena, "%s%s%s%s%s", text, *text ? ", " : "", k->name,
				       *value ? " " : "", value);
	}
	return text;
}

/* Format the detail text of a `set` action, including the settings in @own that apply to one direction
 * only. */
static const char *set_text(struct gn_schedule *s, const struct gn_field *own, const char *direction,
			    bool values)
{
	const char *both = shape_text(s, &s->raw->shape, values);
	const char *one = own && own->items ? shape_text(s, own->items, values) : "";

	if (s->verb != GN_ACTION_SET)
		return !values ? "loss" : s->verb == GN_ACTION_DOWN ? "loss 100%" : "loss 0%";
	if (!*direction)
		return both;
	return gn_arena_format(&s->p->arena, "%s: %s%s%s", direction, both, *both && *one ? ", " : "", one);
}

/* Set the action's targets to direction @d of the links, or to both directions if @d is 2. */
static void set_targets(struct gn_schedule *s, struct gn_action *a, const uint32_t *links, uint32_t n, int d)
{
	uint32_t each = d == 2 ? 2 : 1;
	uint32_t *targets = gn_arena_alloc(&s->p->arena, (size_t)n * each * sizeof(*targets));

	for (uint32_t i = 0; i < n; i++) {
		targets[i * each] = d == 1 ? links[i] ^ 1 : links[i];
		if (d == 2)
			targets[i * each + 1] = links[i] ^ 1;
	}
	a->targets = targets;
	a->n_targets = n * each;
}

/* Like set_targets(), for the paths between two sets of hosts. */
static void set_pairs(struct gn_schedule *s, struct gn_action *a, const struct gn_name ends[2], int d)
{
	const struct gn_matrix *m = s->p->t.matrix;
	const bool both = d == 2 && (ends[0].first != ends[1].first || ends[0].count != ends[1].count);

	if (!m)
		return;
	const uint32_t n = gn_matrix_select(m, &ends[0], &ends[1], NULL);
	uint32_t *pairs = gn_arena_alloc(&s->p->arena, (2 * (size_t)n + 1) * sizeof(*pairs));

	a->pairs = pairs;
	a->n_pairs = gn_matrix_select(m, &ends[d == 1], &ends[d != 1], pairs);
	if (both)
		a->n_pairs += gn_matrix_select(m, &ends[1], &ends[0], pairs + n);
}

/* Like set_pairs(), in a topology with links or for one port. */
static void set_rule(struct gn_schedule *s, struct gn_action *a, const struct selection *of, int d)
{
	const struct gn_name *from = &of->hosts[d == 1], *to = &of->hosts[d != 1];
	struct gn_pair_rule *rule = gn_arena_alloc(&s->p->arena, sizeof(*rule));

	*rule = (struct gn_pair_rule){ .first = { from->first, to->first },
				       .count = { from->count, to->count },
				       .only = { from->only, to->only },
				       .both_ways = d == 2,
				       .port = (uint16_t)s->raw->port.number,
				       .on_links = of->n_links > 0,
				       .label = of->n_links && s->raw->label.at
							? s->p->t.links[*of->links / 2].label
							: NULL,
				       .sets_delay = a->fields & GN_SHAPE_DELAY,
				       .sets_loss = a->fields & GN_SHAPE_LOSS,
				       .shape = gn_pair_shape_of(a->values) };
	a->rule = rule;
	check_pair(s->p, rule, s->raw);
}

static bool needs_rule(const struct gn_schedule *s, const struct selection *of)
{
	return s->raw->port.at || (of->has_paths && !gn_is_pairwise(&s->p->t));
}

static const char *with_port(struct gn_schedule *s, const char *detail)
{
	return s->raw->port.at
		       ? gn_arena_format(&s->p->arena, "%s on port %u", detail, (unsigned)s->raw->port.number)
		       : detail;
}

static void set_values(struct gn_schedule *s, struct gn_action *a, const struct gn_shape shape[2], int d)
{
	struct gn_shape *values = gn_arena_alloc(&s->p->arena, (a->n_targets + 1) * sizeof(*values));

	for (uint32_t i = 0; i < GN_MAX(a->n_targets, 1u); i++)
		values[i] = shape[d == 2 ? i % 2 : (uint32_t)d];
	a->values = values;
}

/* Add a `set` action for direction @d, or for both directions if @d is 2. */
static void set_direction(struct gn_schedule *s, const struct selection *of, const struct gn_shape shape[2],
			  const uint32_t fields[2], int d)
{
	static const char *const names[] = { "a_to_b", "b_to_a", "" };
	const struct gn_field *own = d == 0 ? &s->raw->a_to_b : d == 1 ? &s->raw->b_to_a : NULL;
	const struct gn_field *f = &s->raw->verb[s->verb];
	struct gn_action a = {
		.what = GN_ACTION_SET,
		.fields = fields[d == 1],
		.target = f->items ? target_text(s, f) : f->text,
		.detail = with_port(s, set_text(s, own, names[d], true)),
	};

	if (!needs_rule(s, of) && of->n_links)
		set_targets(s, &a, of->links, of->n_links, d);
	else if (!needs_rule(s, of))
		set_pairs(s, &a, of->hosts, d);
	set_values(s, &a, shape, d);
	if (needs_rule(s, of))
		set_rule(s, &a, of, d);
	struct gn_action end = a;

	end.values = NULL;
	end.detail = with_port(s, set_text(s, own, names[d], false));
	gn_schedule_add_fault(s, a, end);
}

static bool are_links(struct gn_schedule *s, const struct gn_field *f)
{
	if (!f->items)
		gn_value_error(s->p, f->at,
			       "\"set: network\" applies only to a topology "
			       "without links; name a link's ends, as in [a, b]");
	return f->items != NULL;
}

/* Reject settings that the network or its clock does not support. Return false after reporting an error. */
static bool is_supported(struct gn_schedule *s, const struct gn_shape *shape, uint32_t fields)
{
	const bool ideal = gn_is_pairwise(&s->p->t);
	const bool stateful = shape->loss_model != GN_LOSS_RANDOM || shape->loss_correlation_ppm ||
			      shape->duplicate_correlation_ppm;
	const bool directed = s->raw->a_to_b.at || s->raw->b_to_a.at;
	const char *error = NULL;

	if (s->raw->profile.at)
		error = "the key \"profile\" is allowed only in a topology "
			"file's schedule; give the values directly";
	else if (ideal && directed && !s->raw->verb[GN_ACTION_SET].items)
		error = "the per-direction settings \"a_to_b\" and \"b_to_a\" require two ends, as in \"set: [a, b]\"";
	else if (ideal && fields & ~GN_PAIR_FIELDS)
		error = "a topology without links supports only delay, jitter, "
			"distribution, loss and duplicate";
	else if (ideal && stateful)
		error = "loss models and correlated loss or duplication "
			"require a topology with links";
	else if (s->p->t.gossip.clock == GN_CLOCK_ROUNDS && gn_shape_adds_delay(shape))
		error = "with \"clock: rounds\", delivery is instant; the "
			"action \"set\" cannot add delay, jitter, rate, trace or slot";
	if (error)
		gn_diag_error(s->p->diag, s->raw->shape.raw.loc, "%s", error);
	return !error;
}

/* Check one direction of a `set` that needs a rule. Return false after reporting an error. */
static bool check_rule(struct gn_schedule *s, struct gn_shape *shape, uint32_t fields)
{
	const struct gn_field *f = &s->raw->verb[s->verb], *ends = f->items;
	const char *problem = NULL;
	struct gn_err err;

	if (fields & ~GN_PAIR_RULE_FIELDS || shape->loss_model != GN_LOSS_RANDOM ||
	    shape->loss_correlation_ppm)
		problem = "only delay, jitter, distribution and random loss can be set without one; "
			  "name the two ends of a link";
	else if (fields & (GN_SHAPE_JITTER | GN_SHAPE_DISTRIBUTION) && !(fields & GN_SHAPE_DELAY))
		problem = "jitter needs a delay of their own to vary; add the key \"delay\"";
	if (problem && s->raw->port.at)
		gn_key_error(
			s->p, s->raw->port.at,
			"one port can get only random loss, and a delay with its jitter and distribution; set other keys for the whole link");
	else if (problem)
		gn_value_error(s->p, f->at, "there is no link between %s and %s, and %s", ends[0].text,
			       ends[1].text, problem);
	else if (gn_pair_revalidate(shape, fields, &err))
		gn_diag_error(s->p->diag, s->raw->shape.raw.loc, "%s", err.text);
	else
		return true;
	return false;
}

static void plan_set(struct gn_schedule *s, struct gn_shape shape[2], const uint32_t fields[2])
{
	const struct gn_field *f = &s->raw->verb[s->verb];
	struct selection of = { 0 };

	if (gn_is_pairwise(&s->p->t))
		of.has_paths = find_hosts(s, f, of.hosts);
	else if (are_links(s, f))
		find_links(s, f, &of);
	for (int d = 0; d < 2 && needs_rule(s, &of); d++)
		if (!check_rule(s, &shape[d], fields[d]))
			return;
	if (!of.has_paths && !of.n_links)
		return;
	if (fields[0] == fields[1] && !s->raw->a_to_b.at && !s->raw->b_to_a.at)
		set_direction(s, &of, shape, fields, 2);
	else
		for (int d = 0; d < 2; d++)
			if (fields[d])
				set_direction(s, &of, shape, fields, d);
}

void gn_schedule_set(struct gn_schedule *s)
{
	const struct gn_field *own[2] = { &s->raw->a_to_b, &s->raw->b_to_a };
	struct gn_shape shape[2] = { 0 };
	uint32_t fields[2] = { 0 };

	for (int d = 0; d < 2; d++) {
		if (!gn_shape_decode_change(s->p->reader, &s->raw->shape, own[d]->items, &shape[d],
					    &fields[d]) ||
		    !is_supported(s, &shape[d], fields[d]))
			return;
	}
	if (!fields[0] && !fields[1]) {
		gn_diag_error(s->p->diag, s->raw->shape.raw.loc,
			      "the action \"set\" needs link settings to change, such as \"loss: 5%%\"");
		return;
	}
	plan_set(s, shape, fields);
}

/* ---- down, up, flap ---- */

static bool check_flap(struct gn_schedule *s, gn_time *ret_last)
{
	const struct gn_raw_action *raw = s->raw;
	gn_time last;

	if (raw->down_for.number >= raw->every.number) {
		gn_value_error(s->p, raw->down_for.at,
			       "\"down_for\" must be shorter than the "
			       "interval between link flaps (\"every: %s\")",
			       GN_AS_DURATION(raw->every.number));
		return false;
	}
	if (__builtin_mul_overflow(raw->repeat.number - 1, raw->every.number, &last) ||
	    __builtin_add_overflow(last, raw->at.number, &last))
		last = UINT64_MAX;
	*ret_last = last;
	const gn_time end = gn_schedule_end(&s->p->t);

	if (last < end)
		return true;
	const bool rounds = last < s->p->t.duration;

	gn_value_error(s->p, raw->repeat.at, "the last flap would be at %s, but the %s %s",
		       GN_AS_DURATION(last), rounds ? "last round is at" : "run ends after",
		       GN_AS_DURATION(rounds ? end - 1 : s->p->t.duration));
	return false;
}

static void plan_flap(struct gn_schedule *s, struct gn_action a)
{
	const struct gn_raw_action *raw = s->raw;
	gn_time last;

	if (!check_flap(s, &last))
		return;
	for (a.at = raw->at.number; !s->is_full && a.at <= last; a.at += raw->every.number) {
		struct gn_action up = a;

		up.what = GN_ACTION_UP;
		up.at += raw->down_for.number;
		gn_schedule_add(s, &a);
		if (up.at < s->p->t.duration)
			gn_schedule_add_end(s, up);
	}
}

static void switch_port(struct gn_schedule *s)
{
	const struct gn_shape shape = { .loss_ppm = s->verb == GN_ACTION_DOWN ? 1000000 : 0 };

	if (s->raw->carrier.number)
		gn_key_error(s->p, s->raw->carrier.at,
			     "a link loses its carrier for all traffic; remove \"carrier\" or \"port\"");
	else
		plan_set(s, (struct gn_shape[]){ shape, shape },
			 (const uint32_t[]){ GN_SHAPE_LOSS, GN_SHAPE_LOSS });
}

void gn_schedule_links(struct gn_schedule *s)
{
	static const char *const details[2][2] = { { "", "carrier" }, { "flap", "flap, carrier" } };
	const struct gn_field *f = &s->raw->verb[s->verb];
	struct selection of = { 0 };
	struct gn_action a = { .what = s->verb == GN_ACTION_UP ? GN_ACTION_UP : GN_ACTION_DOWN,
			       .target = target_text(s, f),
			       .value = s->raw->carrier.number,
			       .detail = details[s->verb == GN_ACTION_FLAP][s->raw->carrier.number] };

	if (s->raw->port.at) {
		switch_port(s);
		return;
	}
	find_links(s, f, &of);
	if (!of.n_links)
		return;
	for (uint32_t i = 0; i < of.n_links; i++)
		of.links[i] /= 2;
	a.targets = of.links;
	a.n_targets = of.n_links;
	if (s->verb == GN_ACTION_FLAP)
		plan_flap(s, a);
	else
		gn_schedule_add_fault(s, a, a);
}
