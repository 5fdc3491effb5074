/* SPDX-License-Identifier: MIT */
/* Plans `events:`: which updates are published, when, and by which nodes. */
#include <string.h>

#include "topo/gossip/gossip.h"

enum { MAELSTROM_EVENTS = 5000 };

static int add_event(struct gn_planning *p, const struct gn_event_plan *e)
{
	if (gn_grow(&p->events, p->n_events, &p->cap_events, sizeof(*p->events)))
		return -ENOMEM;
	p->events[p->n_events++] = *e;
	return 0;
}

static gn_time default_time(const struct gn_planning *p)
{
	return GN_MIN(GN_SEC, p->t.duration / 2);
}

/* Validate the times and repetitions of an entry. Return false after reporting an error. */
static bool check_times(struct gn_planning *p, const struct gn_raw_event *e, gn_time at)
{
	const struct gn_field *last_field = e->repeat.at ? &e->repeat : &e->at;
	gn_time last;

	if (e->repeat.number > 1 && !e->every.at) {
		gn_key_error(p, e->repeat.at,
			     "the key \"repeat\" requires the key \"every\", the interval between events");
		return false;
	}
	if (e->every.at && !e->repeat.at) {
		gn_key_error(p, e->every.at,
			     "the key \"every\" requires the key \"repeat\", the total number of events");
		return false;
	}
	if (__builtin_mul_overflow(e->repeat.number - 1, e->every.number, &last) ||
	    __builtin_add_overflow(last, at, &last))
		last = UINT64_MAX;
	if (last < p->t.duration)
		return true;
	gn_diag_error(p->diag, gn_location_of(last_field, &e->raw),
		      "the %sevent would be at %s, but the run ends after %s", e->repeat.at ? "last " : "",
		      GN_AS_DURATION(last), GN_AS_DURATION(p->t.duration));
	return false;
}

/* Return whether the entry has `from: random`. A node or group named "random" takes precedence over the
 * keyword. */
static bool is_random(const struct gn_planning *p, const struct gn_raw_event *e)
{
	return e->from.at && !strcmp(e->from.text, "random") && !gn_names_find(&p->names, "random");
}

/* Resolve the publishing nodes. ret->first is GN_NONE if the origin is chosen later, from the overlay.
 * Return false after an error. */
static bool find_origin(struct gn_planning *p, const struct gn_raw_event *e, struct gn_name *ret)
{
	*ret = (struct gn_name){ .first = GN_NONE, .count = 1 };
	if (!e->from.at || is_random(p, e))
		return p->t.gossip.n_members;
	GN_CLEANUP(gn_name_list_done) struct gn_name_list list = { .n = 0 };

	if (gn_planning_expand(p, &e->from, GN_REGION_MEMBERS, &list))
		return false;
	*ret = list.of[0]; /* a region or class publishes the event at its first member */
	/* Skip this check for a group that exceeds the event limit anyway. */
	for (uint32_t i = 0; i < ret->count && ret->count <= p->limits->events; i++) {
		if (gn_member_of(&p->t, ret->first + i) != GN_NONE)
			continue;
		if (!p->members_invalid)
			gn_value_error(p, e->from.at,
				       p->t.gossip.by_programs
					       ? "%s cannot publish events: it has no program with "
						 "the key \"informed\", which tells gossipnet how "
						 "to detect that the program has received an event"
					       : "%s cannot publish events: it does not "
						 "gossip (see the key \"gossip.on\")",
				       GN_NODE_NAME(&p->t, ret->first + i));
		return false;
	}
	return true;
}

/* Check an event that a program publishes by itself. Return false after reporting an error. */
static bool check_scripted(struct gn_planning *p, const struct gn_raw_event *e)
{
	if (!p->t.gossip.by_programs || p->t.gossip.maelstrom)
		gn_key_error(
			p, e->scripted.at,
			"\"scripted\" applies only to programs that have the key \"informed\"; remove it");
	else if (e->command.at)
		gn_key_error(
			p, e->command.at,
			"the program publishes a scripted event by itself; remove \"command\" or \"scripted\"");
	else
		return true;
	return false;
}

/* Check that an event has a command exactly if its publisher needs one. Return false after reporting an
 * error. */
static bool check_command(struct gn_planning *p, const struct gn_raw_event *e)
{
	if (e->scripted.number)
		return check_scripted(p, e);
	if (p->t.gossip.by_programs && e->size.at)
		gn_key_error(p, e->size.at,
			     "the key \"size\" applies only to events "
			     "that gossip processes publish or that are scripted; remove it");
	const bool wanted = p->t.gossip.by_programs && !p->t.gossip.maelstrom;

	if (wanted && !e->command.at)
		gn_diag_error(p->diag, e->raw.loc,
			      "the event needs a command that publishes it, such as: echo $EVENT");
	else if (!wanted && e->command.at && p->t.gossip.n_members)
		gn_key_error(p, e->command.at,
			     p->t.gossip.maelstrom ? "Maelstrom programs publish events without "
						     "a command; remove the key \"command\""
						   : "an event's key \"command\" applies only to programs "
						     "that have the key \"informed\" (which defines how a "
						     "program reports a received event); remove \"command\"");
	else
		return true;
	return false;
}

/* Report an error and return false if the publisher's program starts after the event. */
static bool check_start(struct gn_planning *p, const struct gn_raw_event *e,
			const struct gn_event_plan *event)
{
	const struct gn_node *n = event->node == GN_NONE || !p->nodes ? NULL : &p->nodes[event->node];

	if (!n || !n->program || !n->program->delayed_start)
		return true;
	const gn_time start = gn_program_start_time(&p->t, event->node);

	if (start <= event->at)
		return true;
	gn_diag_error(p->diag, gn_location_of(&e->at, &e->raw),
		      "the event would be at %s, but %s starts at %s", GN_AS_DURATION(event->at), n->name,
		      GN_AS_DURATION(start));
	return false;
}

static int plan_event(struct gn_planning *p, const struct gn_raw_event *e)
{
	gn_time at = e->at.at ? e->at.number : default_time(p);
	struct gn_name origin;
	int r = 0;

	if (e->from.bad || !find_origin(p, e, &origin) || e->raw.bad)
		return 0;
	if (!check_command(p, e) || (!p->raw->duration.bad && !check_times(p, e, at)))
		return 0;
	if (e->repeat.number * origin.count > p->limits->events - p->n_events) {
		gn_diag_error(p->diag, e->raw.loc, "the topology has more than %u events", p->limits->events);
		return -E2BIG;
	}
	struct gn_event_plan event = { .size = (uint32_t)e->size.number, .random_origin = is_random(p, e) };

	event.scripted = e->scripted.number;
	event.label = gn_arena_copy(&p->arena, e->label.text, strlen(e->label.text));
	gn_planning_command(p, &e->command, &event.command);
	for (uint64_t k = 0; k < e->repeat.number; k++) {
		event.at = at + k * e->every.number;
		for (uint32_t i = 0; !r && i < origin.count; i++) {
			event.node = origin.first + i;
			if (!check_start(p, e, &event))
				return 0;
			r = add_event(p, &event);
		}
	}
	return r;
}

struct ordered_event {
	struct gn_event_plan event;
	uint32_t number;
};

static int compare_events(const void *pa, const void *pb)
{
	const struct ordered_event *a = pa, *b = pb;

	if (a->event.at != b->event.at)
		return a->event.at < b->event.at ? -1 : 1;
	return (a->number > b->number) - (a->number < b->number);
}

/* Sort the events by time, keeping the file order for equal times. */
static int sort_events(struct gn_planning *p)
{
	GN_CLEANUP(gn_free_p) struct ordered_event *order = malloc((p->n_events + 1) * sizeof(*order));

	if (!order)
		return -ENOMEM;
	for (size_t i = 0; i < p->n_events; i++)
		order[i] = (struct ordered_event){ p->events[i], (uint32_t)i };
	qsort(order, p->n_events, sizeof(*order), compare_events);
	for (size_t i = 0; i < p->n_events; i++)
		p->events[i] = order[i].event;
	p->t.events = p->events;
	p->t.n_events = (uint32_t)p->n_events;
	return 0;
}

int gn_planning_events(struct gn_planning *p)
{
	const struct gn_raw_event *events = p->raw->events.items;
	int r = 0;

	if (p->raw->events.n && !p->t.gossip.n_members && !p->members_invalid)
		gn_key_error(p, p->raw->events.at,
			     "no node can receive events; list hosts in \"gossip.on\", "
			     "or add the key \"informed\" to nodes that run programs "
			     "(the key defines how a program reports a received event)");
	for (uint32_t i = 0; !r && i < p->raw->events.n; i++)
		r = plan_event(p, &events[i]);
	if (!r && !p->raw->events.at && p->t.gossip.n_members && !p->t.gossip.by_programs)
		r = add_event(p,
			      &(struct gn_event_plan){ .at = default_time(p), .node = GN_NONE, .label = "" });
	if (p->t.gossip.maelstrom && p->n_events > MAELSTROM_EVENTS)
		gn_key_error(p, p->raw->events.at,
			     "Maelstrom programs support at most %d events, because a program "
			     "lists all the events that it has received in a single line of output",
			     MAELSTROM_EVENTS);
	const bool none = p->raw->events.at ? !p->raw->events.bad && !p->raw->events.n
					    : !p->n_events && !gn_diag_has_errors(p->diag);

	if (!r && none && p->t.until_informed && !p->options->network_only)
		gn_value_error(p, p->raw->until.at,
			       "\"until: informed\" ends the run when the events have "
			       "reached the nodes, so it needs at least one event");
	return r ? r : sort_events(p);
}

/* Report an origin that is outside the overlay's largest component. */
static void check_origin(struct gn_planning *p, const struct gn_raw_event *e)
{
	const struct gn_gossip *g = &p->t.gossip;
	struct gn_name origin;

	if (!find_origin(p, e, &origin) || origin.first == GN_NONE)
		return;
	for (uint32_t v = origin.first; v < origin.first + origin.count; v++) {
		if (g->counted[gn_member_of(&p->t, v)])
			continue;
		gn_value_error(p, e->from.at, "%s " GN_CUT_OFF " (%u of %u nodes)", GN_NODE_NAME(&p->t, v),
			       g->n_counted, g->n_members);
		return;
	}
}

/* Return the members of the overlay's largest component in ascending order. */
static uint32_t *list_counted(const struct gn_gossip *g)
{
	uint32_t *list = malloc(g->n_counted * sizeof(*list)), n = 0;

	for (uint32_t m = 0; list && m < g->n_members; m++) {
		if (g->counted[m])
			list[n++] = m;
	}
	return list;
}

int gn_planning_origins(struct gn_planning *p)
{
	const struct gn_raw_event *events = p->raw->events.items;
	const struct gn_gossip *g = &p->t.gossip;
	GN_CLEANUP(gn_free_p) uint32_t *list = g->counted ? list_counted(g) : NULL;
	struct gn_rand rand;

	if (g->counted && !list)
		return -ENOMEM;
	for (uint32_t i = 0; list && i < p->raw->events.n; i++)
		check_origin(p, &events[i]);
	gn_rand_init(&rand, p->t.seed, GN_RAND_ORIGIN, 0);
	for (size_t i = 0; i < p->n_events; i++) {
		struct gn_event_plan *e = &p->events[i];
		uint32_t nth = e->random_origin ? (uint32_t)gn_rand_below(&rand, g->n_counted) : 0;

		if (e->node == GN_NONE)
			e->node = gn_node_of(&p->t, list ? list[nth] : nth);
	}
	return 0;
}
