/* SPDX-License-Identifier: MIT */
/* Builds a topology's sorted list of timed actions. Each schedule entry is checked, timed and passed to the
 * planner of its verb; delayed starts and resource limits become actions too. */
#include "topo/schedule/schedule.h"

#include <inttypes.h>
#include <string.h>

#include "topo/schedule/partitions.h"
#include "topo/schedule/selectors.h"

void gn_schedule_add(struct gn_schedule *s, const struct gn_action *a)
{
	const struct gn_limits *limits = s->p->limits;

	if (s->is_full)
		return;
	s->n_targets += a->n_targets + a->n_pairs;
	if (a->sides) { /* count its memory in targets */
		const uint32_t classes = a->sides->reach.n_classes;

		s->n_targets += (s->p->t.n_nodes + classes * (classes + a->sides->n)) / sizeof(*a->targets);
	}
	if (s->n >= limits->events || s->n_targets > limits->peers) {
		gn_diag_error(s->p->diag, s->raw->shape.raw.loc,
			      "the schedule has more than %u actions or %" PRIu64 " targets", limits->events,
			      limits->peers);
		s->is_full = true;
		return;
	}
	struct gn_draft_action *d = GN_APPEND(s->drafts, s->n, s->cap);

	*d = (struct gn_draft_action){ .action = *a,
				       .place = s->raw->shape.raw.loc,
				       .number = (uint32_t)s->n - 1 };
	if (!a->ends)
		d->action.fault = d->number;
	d->action.entry = s->entry;
	d->action.after = s->after;
	d->action.is_temporary = s->raw->lasting.at || s->raw->down_for.at;
	gn_schedule_set_crash_options(s, &d->action);
	if (!gn_entry_is_endless(s->raw))
		gn_schedule_extend(s, a->at);
}

void gn_schedule_add_end(struct gn_schedule *s, struct gn_action end)
{
	end.ends = true;
	end.fault = s->is_full ? 0 : s->drafts[s->n - 1].action.fault;
	gn_schedule_add(s, &end);
}

void gn_schedule_add_fault(struct gn_schedule *s, struct gn_action a, struct gn_action end)
{
	const struct gn_field *lasting = &s->raw->lasting;

	a.at = s->raw->at.number;
	gn_schedule_add(s, &a);
	end.at = a.at + lasting->number;
	end.what = gn_verbs[a.what].inverse;
	if (lasting->at && end.at < s->p->t.duration)
		gn_schedule_add_end(s, end);
}

static int compare_drafts(const void *pa, const void *pb)
{
	const struct gn_draft_action *a = pa, *b = pb;

	if (a->action.after != b->action.after)
		return a->action.after < b->action.after ? -1 : 1;
	if (a->action.at != b->action.at)
		return a->action.at < b->action.at ? -1 : 1;
	if (a->action.ends != b->action.ends)
		return a->action.ends ? -1 : 1;
	return (a->number > b->number) - (a->number < b->number);
}

void gn_schedule_sort(struct gn_schedule *s)
{
	if (s->n)
		qsort(s->drafts, s->n, sizeof(*s->drafts), compare_drafts);
}

static void put_yaml(const void *yaml, FILE *f)
{
	const struct gn_yaml *y = yaml;
	const bool map = y->kind == GN_YAML_MAP;

	if (y->kind == GN_YAML_SCALAR) {
		fputs(y->text, f);
		return;
	}
	fputc(map ? '{' : '[', f);
	for (const struct gn_yaml *item = y->first; item; item = item->next) {
		fprintf(f, "%s%s%s", item == y->first ? "" : ", ", map ? item->key : "", map ? ": " : "");
		put_yaml(item, f);
	}
	fputc(map ? '}' : ']', f);
}

const char *gn_schedule_text(struct gn_schedule *s, const struct gn_yaml *y)
{
	if (y->kind == GN_YAML_SCALAR)
		return y->text;
	GN_CLEANUP(gn_free_p) char *text = gn_write_to_string(put_yaml, y);

	return gn_arena_copy(&s->p->arena, text, strlen(text));
}

/* ---- entries ---- */

/* Determine the entry's action type. Return false unless the entry has exactly one. */
static bool find_verb(struct gn_schedule *s)
{
	struct gn_word_list verbs = { .n = 0 };
	size_t n = 0;

	for (size_t i = 0; i < GN_N_VERBS; i++) {
		if (gn_verbs[i].has_key)
			gn_word_list_add(&verbs, gn_verbs[i].name);
		if (!s->raw->verb[i].at)
			continue;
		if (n++)
			gn_key_error(s->p, s->raw->verb[i].at,
				     "%s and %s are separate actions; put each in its own schedule entry",
				     gn_verbs[s->verb].name, gn_verbs[i].name);
		else
			s->verb = (enum gn_action_what)i;
	}
	if (!n && !s->raw->shape.raw.bad)
		gn_diag_error(s->p->diag, s->raw->shape.raw.loc,
			      "a schedule entry needs one of these actions: %s", verbs.text);
	return n == 1;
}

static bool belongs(const struct gn_key *k, enum gn_action_what verb)
{
	/* All shaping keys belong to `set`. */
	if (k->offset < sizeof(struct gn_raw_shape))
		return verb == GN_ACTION_SET;
	return gn_has_word("at when", k->name) || !strcmp(k->name, gn_verbs[verb].name) ||
	       gn_has_word(gn_verbs[verb].accepts, k->name) || gn_has_word(gn_verbs[verb].needs, k->name);
}

/* Report keys that the action does not accept, and required keys that are missing. Return false after an
 * error. */
static bool check_keys(struct gn_schedule *s)
{
	const struct gn_schema *schema = &gn_action_schema;
	const char *verb = gn_action_name(s->verb);
	bool good = true;

	for (size_t i = 0; i < schema->n; i++) {
		const struct gn_key *k = &schema->keys[i];
		const struct gn_field *f = gn_field_of(s->raw, k);

		if (f->at && !belongs(k, s->verb))
			gn_key_error(
				s->p, f->at, "the action \"%s\" does not accept the key \"%s\"%s", verb,
				k->name,
				f == &s->raw->port
					? "; to drop the traffic of one port, use \"down\" with two hosts or groups"
					: "");
		else if (!f->at && gn_has_word(gn_verbs[s->verb].needs, k->name))
			gn_diag_error(s->p->diag, s->raw->shape.raw.loc,
				      "the action \"%s\" needs the key \"%s\"", verb, k->name);
		else
			continue;
		good = false;
	}
	return good;
}

gn_time gn_schedule_end(const struct gn_topology *t)
{
	if (t->gossip.clock != GN_CLOCK_ROUNDS || !t->gossip.period)
		return t->duration;
	/* An action at the exact time of the last round still executes. */
	return GN_MIN(t->duration, t->duration / t->gossip.period * t->gossip.period + 1);
}

static bool check_time(struct gn_schedule *s)
{
	const struct gn_field *at = &s->raw->at;
	const struct gn_location place = gn_location_of(at, &s->raw->shape.raw);
	const gn_time end = gn_schedule_end(&s->p->t);

	if (at->number < end)
		return true;
	const bool rounds = at->number < s->p->t.duration;

	gn_diag_error(s->p->diag, place, "the action would be at %s, but %s %s", GN_AS_DURATION(at->number),
		      rounds ? "with \"clock: rounds\" the last round is at" : "the run ends after",
		      GN_AS_DURATION(rounds ? end - 1 : s->p->t.duration));
	return false;
}

static void plan_heal(struct gn_schedule *s)
{
	const struct gn_field *f = &s->raw->verb[GN_ACTION_HEAL];
	const struct gn_action a = {
		.at = s->raw->at.number, .what = GN_ACTION_HEAL, .target = "", .detail = ""
	};

	if (f->number)
		gn_schedule_add(s, &a);
	else
		gn_value_error(s->p, f->at, "the key \"heal\" accepts only the value true");
}

/* A sleep is no action, but it needs a stand-in to wait for a trigger. */
static void plan_sleep(struct gn_schedule *s)
{
	if (s->selection)
		gn_schedule_add(s, &(struct gn_action){ .at = s->raw->at.number,
							.what = GN_ACTION_SLEEP,
							.target = "",
							.detail = "" });
	gn_schedule_extend(s, s->raw->at.number + s->raw->verb[GN_ACTION_SLEEP].number);
}

/* By verb: the function that expands its entry into actions, unless that is gn_schedule_on_nodes(). */
static void (*const planners[GN_N_VERBS])(struct gn_schedule *s) = {
	[GN_ACTION_SET] = gn_schedule_set,
	[GN_ACTION_DOWN] = gn_schedule_links,
	[GN_ACTION_UP] = gn_schedule_links,
	[GN_ACTION_FLAP] = gn_schedule_links,
	[GN_ACTION_PARTITION] = gn_schedule_sides,
	[GN_ACTION_CUT] = gn_schedule_sides,
	[GN_ACTION_HEAL] = plan_heal,
	[GN_ACTION_KILL] = gn_schedule_kill,
	[GN_ACTION_ROLL] = gn_schedule_roll,
	[GN_ACTION_POWER_OFF] = gn_schedule_power_off,
	[GN_ACTION_RESET_CONNECTIONS] = gn_schedule_reset_connections,
	[GN_ACTION_SIGNAL] = gn_schedule_signal,
	[GN_ACTION_CLOCK] = gn_schedule_clock,
	[GN_ACTION_DISK] = gn_schedule_disk,
	[GN_ACTION_FLIP_BIT] = gn_schedule_corruption,
	[GN_ACTION_TRUNCATE] = gn_schedule_corruption,
	[GN_ACTION_CHURN] = gn_schedule_churn,
	[GN_ACTION_RUN] = gn_schedule_run,
	[GN_ACTION_SLEEP] = plan_sleep,
	[GN_ACTION_LOAD] = gn_schedule_load,
	[GN_ACTION_OPERATION] = gn_schedule_operation,
};

void gn_schedule_verb(struct gn_schedule *s)
{
	(planners[s->verb] ? planners[s->verb] : gn_schedule_on_nodes)(s);
}

static void plan_verb(struct gn_schedule *s)
{
	(s->selection ? gn_schedule_stand_ins : gn_schedule_verb)(s);
}

/* Validate the node names of an entry that cannot be planned because of other errors. */
static void check_names(struct gn_schedule *s)
{
	const struct gn_field *f = gn_schedule_targets(s);
	const enum gn_verb_targets targets = gn_verbs[s->verb].targets;
	const uint32_t *nodes;

	if (gn_has_selectors(s->raw) || !f->at || f->bad || !f->items || targets == GN_ACTS_ON_NOTHING)
		return;
	if (targets == GN_ACTS_ON_LINKS)
		gn_schedule_check_links(s, f);
	else if (gn_verb_is_on_nodes(s->verb))
		gn_schedule_nodes(s, f, &nodes);
	else
		gn_schedule_sides(s);
}

/* Plan an entry once, or repeatedly with `every`. flap and churn handle their own repetition. */
static void plan_times(struct gn_schedule *s)
{
	const struct gn_raw_action *raw = s->raw;
	const uint64_t every = raw->every.at ? raw->every.number : GN_NEVER;
	const uint64_t times = raw->repeat.at ? raw->repeat.number : raw->every.at ? GN_NEVER : 1;
	struct gn_raw_action again = *raw;

	s->selection = NULL;
	if ((raw->when.at || s->verb == GN_ACTION_ROLL || gn_has_selectors(raw)) &&
	    !gn_schedule_read_selectors(s))
		return;
	if (gn_verbs[s->verb].repeats_itself) {
		plan_verb(s);
		return;
	}
	if (raw->repeat.at && !raw->every.at) {
		gn_key_error(s->p, raw->repeat.at,
			     "the key \"repeat\" requires the key \"every\", the interval between actions");
		return;
	}
	const size_t errors = gn_diag_count(s->p->diag);

	s->raw = &again; /* cppcheck-suppress autoVariables ; until the end of this function */
	for (uint64_t i = 0; !s->is_full && i < times && again.at.number < gn_schedule_end(&s->p->t); i++) {
		plan_verb(s);
		if (gn_diag_count(s->p->diag) != errors)
			break;
		again.at.number += every < GN_NEVER - again.at.number ? every : GN_NEVER - again.at.number;
	}
	s->raw = raw;
}

/* Plan an entry if it belongs to this pass. churn has a second pass, because it must know which nodes the
 * other entries stop. */
static void plan_entry(struct gn_schedule *s, const struct gn_raw_action *raw, bool churn)
{
	s->raw = raw;
	if (churn != (raw->verb[GN_ACTION_CHURN].at != NULL) || !find_verb(s))
		return;
	bool good = check_keys(s);

	/* Times cannot be validated if the run's duration is invalid. */
	good &= !raw->at.bad && !(s->p->raw && s->p->raw->duration.bad) && check_time(s);
	const size_t first = s->n;

	if (!good || raw->shape.raw.bad) {
		check_names(s);
		return;
	}
	plan_times(s);
	if (!s->is_full)
		gn_schedule_check_crash_options(s, first);
}

/* Plan an entry in sequence. @next is the start time of an entry without `at`, and is advanced past this
 * entry. Injecting a fault takes no time. */
static void plan_in_sequence(struct gn_schedule *s, const struct gn_raw_action *raw, bool churn,
			     struct gn_schedule_time *next)
{
	struct gn_raw_action timed = *raw;

	if (raw->at.at)
		*next = (struct gn_schedule_time){ .at = raw->at.number };
	timed.at.number = next->at;
	s->after = next->after;
	next->at += raw->verb[GN_ACTION_SLEEP].number;
	plan_entry(s, &timed, churn);
	s->raw = raw;
}

/* Return the position, from 1, of the last entry whose time is counted from that of @raw[@i]. */
static uint32_t last_follower(const struct gn_raw_action *raw, uint32_t n, uint32_t i)
{
	while (i + 1 < n && !raw[i].verb[GN_ACTION_RUN].at && !raw[i + 1].at.at)
		i++;
	return i + 1;
}

void gn_schedule_entries(struct gn_schedule *s, const struct gn_raw_action *raw, uint32_t n,
			 uint64_t first_index)
{
	for (int churn = 0; churn < 2; churn++) {
		struct gn_schedule_time next = { 0 };
		uint32_t commands = 0;

		for (uint32_t i = 0; !s->is_full && i < n; i++) {
			s->index = first_index + i;
			s->entry = i + 1;
			if (!i || s->last_follower <= i)
				s->last_follower = last_follower(raw, n, i);
			plan_in_sequence(s, &raw[i], churn, &next);
			if (raw[i].verb[GN_ACTION_RUN].at)
				next = (struct gn_schedule_time){ .after = ++commands };
		}
	}
	gn_schedule_sort(s);
}

struct gn_action *gn_schedule_actions(const struct gn_schedule *s)
{
	struct gn_action *actions = gn_alloc(s->n, sizeof(*actions));

	for (size_t i = 0; i < s->n; i++)
		actions[i] = s->drafts[i].action;
	return actions;
}

/* Plan the delayed start of a program as a restart; gn_active_faults_new() marks the node as stopped until
 * then. */
static void plan_start(struct gn_schedule *s, uint32_t node)
{
	uint32_t *target = gn_arena_alloc(&s->p->arena, sizeof(*target));
	const struct gn_action start = { .at = gn_program_start_time(&s->p->t, node),
					 .what = GN_ACTION_RESTART,
					 .fault = GN_FAULT_NOT_STARTED,
					 .ends = true,
					 .targets = target,
					 .n_targets = 1,
					 .target = s->p->nodes[node].name,
					 .detail = "start" };

	*target = node;
	gn_schedule_add(s, &start);
}

static void plan_starts(struct gn_schedule *s)
{
	static const struct gn_raw_action nowhere;

	s->raw = &nowhere;
	for (uint32_t v = 0; s->p->nodes && v < s->p->t.n_nodes; v++)
		if (s->p->nodes[v].program && s->p->nodes[v].program->delayed_start)
			plan_start(s, v);
}

/* Plan the CPU or memory limit of a `nodes:` entry as an action at time 0. */
static void plan_limit(struct gn_schedule *s, const struct gn_raw_node *n, const struct gn_field *f,
		       enum gn_action_what what)
{
	const struct gn_name *name = n->name.text ? gn_names_find(&s->p->names, n->name.text) : NULL;
	const uint32_t count = name ? name->count : 0;

	if (!f->at || f->bad || n->raw.bad || !count)
		return;
	uint32_t *targets = gn_arena_alloc(&s->p->arena, (count + 1) * sizeof(*targets));
	const struct gn_action a = { .what = what,
				     .optional = n->image.at || n->build.at,
				     .targets = targets,
				     .n_targets = count,
				     .value = f->number,
				     .target = n->name.text,
				     .detail = f->at->text };

	for (uint32_t i = 0; i < count; i++) {
		const uint32_t v = targets[i] = name->first + i;

		if (gn_member_of(&s->p->t, v) != GN_NONE || (s->p->nodes && s->p->nodes[v].program))
			continue;
		gn_key_error(s->p, f->at,
			     "cannot apply a resource limit to %s: it has no gossip process or program",
			     n->name.text);
		return;
	}
	gn_schedule_add(s, &a);
}

static void plan_limits(struct gn_schedule *s)
{
	const struct gn_raw_node *nodes = s->p->raw->nodes.items;

	for (uint32_t i = 0; i < s->p->raw->nodes.n; i++) {
		plan_limit(s, &nodes[i], &nodes[i].cpu, GN_ACTION_CPU);
		plan_limit(s, &nodes[i], &nodes[i].memory, GN_ACTION_MEMORY);
	}
}

int gn_planning_schedule(struct gn_planning *p)
{
	struct gn_schedule s = { .p = p };
	/* Skip the schedule if nodes are missing because of earlier errors. */
	uint32_t n = p->nodes_missing ? 0 : p->raw->schedule.n;
	const size_t before = gn_diag_count(p->diag);

	plan_starts(&s);
	if (!p->nodes_missing && !p->members_invalid)
		plan_limits(&s);
	gn_schedule_begin_commands(&s);
	gn_schedule_declare_operations(&s);
	gn_schedule_entries(&s, p->raw->schedule.items, n, 0);
	gn_schedule_add_operation_commands(p);
	if (gn_diag_count(p->diag) == before)
		gn_schedule_check_values(&s);
	if (!gn_diag_count(p->diag))
		gn_schedule_check_overlaps(&s);
	if (!gn_diag_count(p->diag))
		gn_warn_replaced_partitions(&s);
	gn_schedule_settle_end(&s);
	p->t.actions = p->actions = gn_schedule_actions(&s);
	p->t.n_actions = (uint32_t)s.n;
	if (!gn_diag_count(p->diag))
		gn_schedule_isolate_commands(p);
	free(s.drafts);
	return s.is_full ? -E2BIG : 0;
}
