/* SPDX-License-Identifier: MIT */
#include "topo/schedule/schedule.h"

#include <inttypes.h>
#include <string.h>

#include "topo/schedule/active_faults.h"
#include "topo/schedule/crashes.h"
#include "topo/schedule/selectors.h"
#include "topo/load_text.h"
#include "topo/warnings/replaced_partitions.h"
#include "util/text.h"

/* Return whether an entry repeats until the end of the run. */
static bool is_endless(const struct gn_raw_action *raw)
{
	return raw->every.at && !raw->repeat.at && !raw->until.at;
}

int gn_schedule_add(struct gn_schedule *s, const struct gn_action *a)
{
	const struct gn_limits *limits = s->p->limits;

	s->n_targets += a->n_targets + a->n_pairs;
	if (a->sides) { /* count its memory in targets */
		const uint32_t classes = a->sides->reach.n_classes;

		s->n_targets += (s->p->t.n_nodes + classes * (classes + a->sides->n)) / sizeof(*a->targets);
	}
	if (s->n >= limits->events || s->n_targets > limits->peers) {
		gn_diag_error(s->p->diag, s->raw->shape.raw.loc,
			      "the schedule has more than %u actions or %" PRIu64 " targets", limits->events,
			      limits->peers);
		return -E2BIG;
	}
	if (!a->target || !a->detail || gn_grow(&s->drafts, s->n, &s->cap, sizeof(*s->drafts)))
		return -ENOMEM;
	s->drafts[s->n] = (struct gn_draft_action){ .action = *a,
						    .place = s->raw->shape.raw.loc,
						    .number = (uint32_t)s->n };
	if (!a->ends)
		s->drafts[s->n].action.fault = (uint32_t)s->n;
	s->drafts[s->n].action.entry = s->entry;
	gn_schedule_set_crash_options(s, &s->drafts[s->n].action);
	s->drafts[s->n++].action.after = s->after;
	if (!is_endless(s->raw))
		gn_schedule_extend(s, a->at);
	return 0;
}

int gn_schedule_add_end(struct gn_schedule *s, struct gn_action end)
{
	end.ends = true;
	end.fault = s->drafts[s->n - 1].action.fault;
	return gn_schedule_add(s, &end);
}

int gn_schedule_add_fault(struct gn_schedule *s, struct gn_action a, struct gn_action end)
{
	const struct gn_field *lasting = &s->raw->lasting;

	a.at = s->raw->at.number;
	int r = gn_schedule_add(s, &a);

	end.at = a.at + lasting->number;
	if (r || !lasting->at || end.at >= s->p->t.duration)
		return r;
	return gn_schedule_add_end(s, end);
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

	return text ? gn_arena_copy(&s->p->arena, text, strlen(text)) : NULL;
}

/* ---- nodes ---- */

static bool needs_process(enum gn_verb verb)
{
	return verb != GN_VERB_RUN && verb != GN_VERB_POWER_OFF && verb != GN_VERB_POWER_ON &&
	       verb != GN_VERB_RESET_CONNECTIONS;
}

enum gn_region_part gn_schedule_region_part(const struct gn_schedule *s)
{
	return needs_process(s->verb) ? GN_REGION_PROCESSES : GN_REGION_HOSTS;
}

/* Append the nodes that @written names to @list. Each must have a process if the action needs one. Return 0,
 * -ENOMEM, or -EINVAL after reporting an error. */
static int resolve_running(struct gn_schedule *s, const struct gn_field *written, struct gn_name_list *list)
{
	struct gn_planning *p = s->p;
	char text[GN_NODE_NAME_MAX + 1];
	const int r = gn_planning_expand(p, written, gn_schedule_region_part(s), list);

	if (r)
		return r;
	const struct gn_name *name = &list->of[list->n - 1];

	for (uint32_t v = name->first; needs_process(s->verb) && gn_name_includes(name, v); v++) {
		if (gn_member_of(&p->t, v) != GN_NONE || (p->t.nodes && p->t.nodes[v].program))
			continue;
		if (!p->members_invalid)
			gn_diag_error(p->diag, written->at->loc,
				      "%s has no gossip process or program to act on",
				      gn_node_name(&p->t, v, text));
		return -EINVAL;
	}
	return name->count ? 0 : -EINVAL;
}

int gn_schedule_nodes(struct gn_schedule *s, const struct gn_field *written, const uint32_t **ret,
		      uint32_t *ret_n)
{
	const struct gn_field *names = written->items;
	GN_CLEANUP(gn_name_list_done) struct gn_name_list list = { .n = 0 };
	uint64_t n = 0;
	bool good = true;

	*ret_n = 0;
	if (!written->n)
		gn_diag_error(s->p->diag, written->at->loc,
			      "the list of nodes is empty; name at least one node for this action");
	for (uint32_t i = 0; i < written->n; i++) {
		const int r = resolve_running(s, &names[i], &list);

		if (r == -ENOMEM)
			return r;
		good &= !r;
	}
	for (size_t i = 0; i < list.n; i++)
		n += list.of[i].count;
	if (!n || !good || n > UINT32_MAX)
		return 0;
	uint32_t *ids = gn_arena_alloc(&s->p->arena, (n + 1) * sizeof(*ids)), k = 0;

	if (!ids)
		return -ENOMEM;
	for (size_t i = 0; i < list.n; i++)
		for (uint32_t j = 0; j < list.of[i].count; j++)
			ids[k++] = list.of[i].first + j;
	*ret = ids;
	*ret_n = gn_sort_unique_ids(ids, k);
	return 0;
}

/* Plan kill, leave, pause, restart or resume, and the action that ends the fault after `for:`. */
static int plan_process(struct gn_schedule *s)
{
	static const struct {
		enum gn_action_what what, end;
	} of[GN_VERBS] = {
		[GN_VERB_KILL] = { GN_ACTION_KILL, GN_ACTION_RESTART },
		[GN_VERB_LEAVE] = { GN_ACTION_LEAVE, GN_ACTION_RESTART },
		[GN_VERB_PAUSE] = { GN_ACTION_PAUSE, GN_ACTION_RESUME },
		[GN_VERB_RESTART] = { GN_ACTION_RESTART, GN_ACTION_RESTART },
		[GN_VERB_RESUME] = { GN_ACTION_RESUME, GN_ACTION_RESUME },
	};
	const struct gn_field *f = &s->raw->verb[s->verb];
	struct gn_action a = { .what = of[s->verb].what, .detail = "" };
	int r = gn_schedule_nodes(s, f, &a.targets, &a.n_targets);

	if (r || !a.n_targets)
		return r;
	a.target = gn_schedule_text(s, f->at);
	struct gn_action end = a;

	end.what = of[s->verb].end;
	return gn_schedule_add_fault(s, a, end);
}

/* Plan drop-next, cpu or memory, which apply a number to the nodes of `node:`. */
static int plan_amount(struct gn_schedule *s)
{
	static const enum gn_action_what of[GN_VERBS] = {
		[GN_VERB_DROP_NEXT] = GN_ACTION_DROP_NEXT,
		[GN_VERB_CPU] = GN_ACTION_CPU,
		[GN_VERB_MEMORY] = GN_ACTION_MEMORY,
	};
	const struct gn_field *f = &s->raw->verb[s->verb];
	char text[GN_NODE_NAME_MAX + 1];
	struct gn_action a = { .what = of[s->verb],
			       .value = f->number,
			       .detail = gn_schedule_text(s, f->at) };
	int r = gn_schedule_nodes(s, &s->raw->node, &a.targets, &a.n_targets);

	if (r || !a.n_targets)
		return r;
	for (uint32_t i = 0; a.what == GN_ACTION_DROP_NEXT && i < a.n_targets && s->p->t.nodes; i++) {
		if (gn_gossips(&s->p->t, a.targets[i]))
			continue;
		gn_diag_error(s->p->diag, s->raw->node.at->loc,
			      "the action \"drop-next\" works only on "
			      "gossip processes, but %s runs a program",
			      gn_node_name(&s->p->t, a.targets[i], text));
		return 0;
	}
	a.target = gn_schedule_text(s, s->raw->node.at);
	struct gn_action end = a;

	end.value = 0;
	end.detail = "no limit";
	return gn_schedule_add_fault(s, a, end);
}

/* ---- entries ---- */

/* Determine the entry's action type. Return false unless the entry has exactly one. */
static bool find_verb(struct gn_schedule *s)
{
	const struct gn_schema *schema = gn_schema_action();
	struct gn_word_list verbs = { .n = 0 };
	size_t n = 0;

	for (size_t i = 0; i < GN_VERBS; i++) {
		gn_word_list_add(&verbs, schema->keys[i].name);
		if (!s->raw->verb[i].at)
			continue;
		if (n++)
			gn_diag_error(s->p->diag, s->raw->verb[i].at->key_loc,
				      "%s and %s are separate actions; put each in its own schedule entry",
				      schema->keys[s->verb].name, schema->keys[i].name);
		else
			s->verb = (enum gn_verb)i;
	}
	if (!n && !s->raw->shape.raw.bad)
		gn_diag_error(s->p->diag, s->raw->shape.raw.loc,
			      "a schedule entry needs one of these actions: %s", verbs.text);
	return n == 1;
}

static bool belongs(const struct gn_key *k, enum gn_verb verb)
{
	/* All shaping keys belong to `set`. */
	if (k->offset < sizeof(struct gn_raw_shape))
		return verb == GN_VERB_SET;
	return !k->verbs || k->verbs & 1u << verb;
}

/* Report keys that the action does not accept, and required keys that are missing. Return false after an
 * error. */
static bool check_keys(struct gn_schedule *s)
{
	const struct gn_schema *schema = gn_schema_action();
	const char *verb = schema->keys[s->verb].name;
	bool good = true;

	for (size_t i = GN_VERBS; i < schema->n; i++) {
		const struct gn_key *k = &schema->keys[i];
		const struct gn_field *f = gn_field_of(s->raw, k);

		if (f->at && !belongs(k, s->verb))
			gn_diag_error(s->p->diag, f->at->key_loc,
				      "the action \"%s\" does not accept the key \"%s\"", verb, k->name);
		else if (!f->at && k->needed & 1u << s->verb)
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
	char text[2][GN_UNIT_TEXT];

	if (at->number < end)
		return true;
	const bool rounds = at->number < s->p->t.duration;

	gn_diag_error(s->p->diag, place, "the action would be at %s, but %s %s",
		      gn_unit_format(GN_QUANTITY_DURATION, at->number, text[0]),
		      rounds ? "with \"clock: rounds\" the last round is at" : "the run ends after",
		      gn_unit_format(GN_QUANTITY_DURATION, rounds ? end - 1 : s->p->t.duration, text[1]));
	return false;
}

static int plan_heal(struct gn_schedule *s)
{
	const struct gn_field *f = &s->raw->verb[GN_VERB_HEAL];
	const struct gn_action a = {
		.at = s->raw->at.number, .what = GN_ACTION_HEAL, .target = "", .detail = ""
	};

	if (f->number)
		return gn_schedule_add(s, &a);
	gn_diag_error(s->p->diag, f->at->loc, "the key \"heal\" accepts only the value true");
	return 0;
}

int gn_schedule_verb(struct gn_schedule *s)
{
	switch (s->verb) {
	case GN_VERB_SET:
		return gn_schedule_set(s);
	case GN_VERB_DOWN:
	case GN_VERB_UP:
	case GN_VERB_FLAP:
		return gn_schedule_links(s);
	case GN_VERB_PARTITION:
	case GN_VERB_CUT:
		return gn_schedule_sides(s);
	case GN_VERB_HEAL:
		return plan_heal(s);
	case GN_VERB_KILL:
	case GN_VERB_LEAVE:
	case GN_VERB_RESTART:
	case GN_VERB_PAUSE:
	case GN_VERB_RESUME:
		return plan_process(s);
	case GN_VERB_POWER_OFF:
	case GN_VERB_POWER_ON:
		return gn_schedule_power(s);
	case GN_VERB_RESET_CONNECTIONS:
		return gn_schedule_reset_connections(s);
	case GN_VERB_SIGNAL:
		return gn_schedule_signal(s);
	case GN_VERB_DROP_NEXT:
	case GN_VERB_CPU:
	case GN_VERB_MEMORY:
		return plan_amount(s);
	case GN_VERB_CLOCK:
	case GN_VERB_DISK:
		return gn_schedule_clock_disk(s);
	case GN_VERB_CHURN:
		return gn_schedule_churn(s);
	case GN_VERB_RUN:
		return gn_schedule_run(s);
	case GN_VERB_SLEEP:
		gn_schedule_extend(s, s->raw->at.number + s->raw->verb[GN_VERB_SLEEP].number);
		break;
	case GN_VERBS:
		break;
	}
	return 0;
}

static int plan_verb(struct gn_schedule *s)
{
	return s->selection ? gn_schedule_stand_ins(s) : gn_schedule_verb(s);
}

/* Validate the node names of an entry that cannot be planned because of other errors. */
static int check_names(struct gn_schedule *s)
{
	const struct gn_field *f = &s->raw->verb[s->verb];
	const enum gn_verb verb = s->verb;
	const uint32_t *nodes;
	uint32_t n;

	if (verb == GN_VERB_DROP_NEXT || verb == GN_VERB_CPU || verb == GN_VERB_MEMORY ||
	    verb == GN_VERB_RUN || verb == GN_VERB_CLOCK || verb == GN_VERB_DISK || verb == GN_VERB_SIGNAL)
		f = &s->raw->node;
	if (gn_has_selectors(s->raw))
		return 0;
	if (!f->at || f->bad || !f->items || verb == GN_VERB_SLEEP || verb == GN_VERB_HEAL)
		return 0;
	if (verb == GN_VERB_SET || verb == GN_VERB_DOWN || verb == GN_VERB_UP || verb == GN_VERB_FLAP)
		return gn_schedule_check_links(s, f);
	if (verb == GN_VERB_PARTITION || verb == GN_VERB_CUT)
		return gn_schedule_sides(s);
	return gn_schedule_nodes(s, f, &nodes, &n);
}

/* Plan an entry once, or repeatedly with `every`. flap and churn handle their own repetition. */
static int plan_times(struct gn_schedule *s)
{
	const struct gn_raw_action *raw = s->raw;
	const uint64_t every = raw->every.at ? raw->every.number : GN_NEVER;
	const uint64_t times = raw->repeat.at ? raw->repeat.number : raw->every.at ? GN_NEVER : 1;
	struct gn_raw_action again = *raw;
	int r = 0;

	s->selection = NULL;
	if (gn_has_selectors(raw) && ((r = gn_schedule_read_selectors(s)) || !s->selection))
		return r;
	if (s->verb == GN_VERB_FLAP || s->verb == GN_VERB_CHURN)
		return plan_verb(s);
	if (raw->repeat.at && !raw->every.at) {
		gn_diag_error(s->p->diag, raw->repeat.at->key_loc,
			      "the key \"repeat\" requires the key \"every\", the interval between actions");
		return 0;
	}
	const size_t errors = gn_planning_errors(s->p);

	s->raw = &again; /* cppcheck-suppress autoVariables ; until the end of this function */
	for (uint64_t i = 0; !r && i < times && again.at.number < gn_schedule_end(&s->p->t); i++) {
		r = plan_verb(s);
		if (gn_planning_errors(s->p) != errors)
			break;
		again.at.number += every < GN_NEVER - again.at.number ? every : GN_NEVER - again.at.number;
	}
	s->raw = raw;
	return r;
}

/* Plan an entry if it belongs to this pass. churn has a second pass, because it must know which nodes the
 * other entries stop. */
static int plan_entry(struct gn_schedule *s, const struct gn_raw_action *raw, bool churn)
{
	s->raw = raw;
	if (churn != (raw->verb[GN_VERB_CHURN].at != NULL) || !find_verb(s))
		return 0;
	bool good = check_keys(s);

	/* Times cannot be validated if the run's duration is invalid. */
	good &= !raw->at.bad && !(s->p->raw && s->p->raw->duration.bad) && check_time(s);
	if (!good || raw->shape.raw.bad)
		return check_names(s);
	const size_t first = s->n;
	const int r = plan_times(s);

	if (r == 0)
		gn_schedule_check_crash_options(s, first);
	return r;
}

/* Plan an entry in sequence. @next is the start time of an entry without `at`, and is advanced past this
 * entry. Injecting a fault takes no time. */
static int plan_in_sequence(struct gn_schedule *s, const struct gn_raw_action *raw, bool churn,
			    struct gn_schedule_time *next)
{
	struct gn_raw_action timed = *raw;

	if (raw->at.at)
		*next = (struct gn_schedule_time){ .at = raw->at.number };
	timed.at.number = next->at;
	s->after = next->after;
	next->at += raw->verb[GN_VERB_SLEEP].number;
	const int r = plan_entry(s, &timed, churn);

	s->raw = raw;
	return r;
}

/* Return the position, from 1, of the last entry whose time is counted from that of @raw[@i]. */
static uint32_t last_follower(const struct gn_raw_action *raw, uint32_t n, uint32_t i)
{
	while (i + 1 < n && !raw[i].verb[GN_VERB_RUN].at && !raw[i + 1].at.at)
		i++;
	return i + 1;
}

static int plan_entries(struct gn_schedule *s, const struct gn_raw_action *raw, uint32_t n,
			uint64_t first_index)
{
	int r = 0;

	for (int churn = 0; churn < 2; churn++) {
		struct gn_schedule_time next = { 0 };
		uint32_t commands = 0;

		for (uint32_t i = 0; !r && i < n; i++) {
			s->index = first_index + i;
			s->entry = i + 1;
			if (!i || s->last_follower <= i)
				s->last_follower = last_follower(raw, n, i);
			r = plan_in_sequence(s, &raw[i], churn, &next);
			if (raw[i].verb[GN_VERB_RUN].at)
				next = (struct gn_schedule_time){ .after = ++commands };
		}
	}
	gn_schedule_sort(s);
	return r;
}

static struct gn_action *actions_of(const struct gn_schedule *s)
{
	struct gn_action *actions = malloc((s->n + 1) * sizeof(*actions));

	for (size_t i = 0; actions && i < s->n; i++)
		actions[i] = s->drafts[i].action;
	return actions;
}

/* Plan the delayed start of a program as a restart; gn_active_faults_new() marks the node as stopped until
 * then. */
static int plan_start(struct gn_schedule *s, uint32_t node)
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

	if (!target)
		return -ENOMEM;
	*target = node;
	return gn_schedule_add(s, &start);
}

static int plan_starts(struct gn_schedule *s)
{
	static const struct gn_raw_action nowhere;
	int r = 0;

	s->raw = &nowhere;
	for (uint32_t v = 0; !r && s->p->nodes && v < s->p->t.n_nodes; v++)
		if (s->p->nodes[v].program && s->p->nodes[v].program->delayed_start)
			r = plan_start(s, v);
	return r;
}

/* Plan the CPU or memory limit of a `nodes:` entry as an action at time 0. */
static int plan_limit(struct gn_schedule *s, const struct gn_raw_node *n, const struct gn_field *f,
		      enum gn_action_what what)
{
	const struct gn_name *name = n->name.text ? gn_names_find(&s->p->names, n->name.text) : NULL;
	const uint32_t count = name ? name->count : 0;

	if (!f->at || f->bad || n->raw.bad || !count)
		return 0;
	uint32_t *targets = gn_arena_alloc(&s->p->arena, (count + 1) * sizeof(*targets));
	const struct gn_action a = { .what = what,
				     .optional = n->image.at || n->build.at,
				     .targets = targets,
				     .n_targets = count,
				     .value = f->number,
				     .target = n->name.text,
				     .detail = f->at->text };

	if (!targets)
		return -ENOMEM;
	for (uint32_t i = 0; i < count; i++) {
		const uint32_t v = targets[i] = name->first + i;

		if (gn_member_of(&s->p->t, v) != GN_NONE || (s->p->nodes && s->p->nodes[v].program))
			continue;
		gn_diag_error(s->p->diag, f->at->key_loc,
			      "cannot apply a resource limit to %s: it has no gossip process or program",
			      n->name.text);
		return 0;
	}
	return gn_schedule_add(s, &a);
}

static int plan_limits(struct gn_schedule *s)
{
	const struct gn_raw_node *nodes = s->p->raw->nodes.items;
	int r = 0;

	for (uint32_t i = 0; !r && i < s->p->raw->nodes.n; i++) {
		r = plan_limit(s, &nodes[i], &nodes[i].cpu, GN_ACTION_CPU);
		if (!r)
			r = plan_limit(s, &nodes[i], &nodes[i].memory, GN_ACTION_MEMORY);
	}
	return r;
}

int gn_planning_schedule(struct gn_planning *p)
{
	struct gn_schedule s = { .p = p };
	/* Skip the schedule if nodes are missing because of earlier errors. */
	uint32_t n = p->nodes_missing ? 0 : p->raw->schedule.n;
	const size_t before = gn_planning_errors(p);
	int r = plan_starts(&s);

	if (!r && !p->nodes_missing && !p->members_invalid)
		r = plan_limits(&s);
	if (!r)
		r = gn_schedule_begin_commands(&s);
	if (!r)
		r = plan_entries(&s, p->raw->schedule.items, n, 0);
	if (!r && gn_planning_errors(p) == before)
		r = gn_schedule_check_values(&s);
	if (!r && !gn_planning_errors(p))
		r = gn_schedule_check_overlaps(&s);
	if (!r && !gn_planning_errors(p))
		r = gn_warn_replaced_partitions(&s);
	if (!r) {
		gn_schedule_settle_end(&s);
		p->t.actions = p->actions = actions_of(&s);
		p->t.n_actions = (uint32_t)s.n;
		r = p->actions ? 0 : -ENOMEM;
	}
	free(s.drafts);
	return r;
}

/* ---- manual fault injection ---- */

struct manual_entry {
	const char *text;
	gn_time now;
};

static int plan_manual(struct gn_schedule *s, const void *context)
{
	const struct manual_entry *m = context;
	struct gn_planning *p = s->p;
	const char *entry = gn_arena_format(&p->arena, "{at: %" PRIu64 "ns, %s}", m->now, m->text);
	struct gn_raw_action *raw = gn_arena_alloc(&p->arena, sizeof(*raw));

	if (!entry || !raw)
		return -ENOMEM;
	const struct gn_yaml *y = gn_yaml_parse(p->reader, entry, strlen(entry), 0, true);

	if (!y || y->kind != GN_YAML_MAP)
		return 0;
	gn_schema_walk_as(gn_schema_action(), y, raw, &p->arena, p->diag);
	return plan_entries(s, raw, 1, m->now);
}

int gn_topology_plan_action(const struct gn_topology *t, const char *text, gn_time now,
			    struct gn_actions *ret, struct gn_err *err)
{
	return gn_schedule_plan_late(t, plan_manual, &(struct manual_entry){ text, now }, ret, err);
}

int gn_schedule_plan_late(const struct gn_topology *t,
			  int (*plan)(struct gn_schedule *s, const void *context), const void *context,
			  struct gn_actions *ret, struct gn_err *err)
{
	const struct gn_planning *loaded = (const struct gn_planning *)t;
	struct gn_diagnostics diag = { .suggestions_left = 100000 };
	struct gn_planning p = {
		.t = *t, .names = loaded->names, .diag = &diag, .limits = gn_limits_default()
	};
	struct gn_yaml_reader reader = { .arena = &p.arena, .diag = &diag, .limits = p.limits };
	struct gn_schedule s = { .p = &p };

	p.reader = &reader;
	gn_diag_add_source(&diag, "action");
	int r = plan(&s, context);
	struct gn_actions result = { .actions = r ? NULL : actions_of(&s), .n = (uint32_t)s.n };

	free(s.drafts);
	if (!r && !result.actions)
		r = -ENOMEM;
	if (!r)
		r = gn_diag_first_error(&diag, err);
	if (r == -ENOMEM || r == -E2BIG)
		gn_fail(err, r,
			r == -ENOMEM ? "out of memory"
				     : "the request expands to too many actions for the schedule");
	result.arena = p.arena;
	gn_diag_done(&diag);
	if (r)
		gn_actions_done(&result);
	else
		*ret = result;
	return r;
}

const char *gn_actions_beyond_netem(const struct gn_action *actions, uint32_t n)
{
	const char *key = NULL;

	for (const struct gn_action *a = actions; !key && n--; a++) {
		if (a->rule)
			return "\"set\" between hosts that have no link";
		for (uint32_t i = 0; !key && a->what == GN_ACTION_SET && i < a->n_targets; i++)
			key = gn_shape_beyond_netem(&a->values[i]);
	}
	return key;
}

void gn_actions_done(struct gn_actions *a)
{
	free(a->actions);
	gn_arena_done(&a->arena);
	*a = (struct gn_actions){ .n = 0 };
}
