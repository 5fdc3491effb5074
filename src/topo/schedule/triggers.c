/* SPDX-License-Identifier: MIT */
/* Plans the trigger of a schedule entry (`when`): its event, the nodes that can fire it, how long it waits,
 * and how long the schedule continues after it. */
#include <string.h>

#include "topo/client.h"
#include "topo/disk.h"
#include "topo/programs/programs.h"
#include "topo/schedule/schedule.h"
#include "topo/schedule/selectors.h"
#include "topo/trigger.h"
#include "util/pattern.h"

/* Return the message for a trigger that cannot be planned, or NULL. */
static const char *conflict_in(const struct gn_schedule *s, const struct gn_raw_trigger *raw)
{
	int events = 0;

	for (int kind = 0; kind < GN_TRIGGER_KINDS; kind++)
		events += raw->event[kind].at != NULL;
	if (!s->p->raw)
		return "the key \"when\" is allowed only in a topology file's schedule";
	if (s->verb == GN_ACTION_RUN || s->verb == GN_ACTION_CHURN)
		return "\"run\" and \"churn\" do not accept the key \"when\"; put {when: ..., sleep: 0s} before the entry";
	if (events != 1)
		return "a trigger needs exactly one of the keys \"output\", \"state\", \"acknowledged\", \"write\" and \"sync\"";
	if (raw->event[GN_ON_ACKNOWLEDGED].at && raw->node.at)
		return "a trigger on a client counts in all of the client's nodes; remove \"node\"";
	return s->p->t.n_triggers == GN_TRIGGERS_MAX
		       ? "a schedule can have at most 1000 triggers; repeat an entry with \"every\""
		       : NULL;
}

static void read_client(struct gn_planning *p, const struct gn_field *name, struct gn_trigger *ret)
{
	for (const struct gn_client_plan *c = p->t.clients; c < p->t.clients + p->t.n_clients; c++) {
		if (strcmp(c->name, name->text))
			continue;
		ret->nodes = c->nodes;
		ret->n_nodes = c->n_nodes;
		return;
	}
	gn_value_error(p, name->at, "there is no client \"%s\"; name an entry of \"clients\"", name->text);
}

static bool has_events(const struct gn_topology *t, const struct gn_trigger *trigger, uint32_t node)
{
	return trigger->kind == GN_ON_STATE ? gn_reports_states(t, node, trigger->value)
					    : t->nodes && t->nodes[node].program;
}

/* Without the key `node`, all nodes count that can have the event. */
static void read_nodes(struct gn_planning *p, const struct gn_raw_trigger *raw, struct gn_trigger *ret)
{
	GN_CLEANUP(gn_name_list_done) struct gn_name_list list = { .n = 0 };
	const bool is_state = ret->kind == GN_ON_STATE;
	const char *needed = is_state ? "the key \"state\"" : "a program";
	const struct gn_field *names = raw->node.items;

	for (uint32_t i = 0; i < raw->node.n; i++) {
		size_t k = list.n;

		if (gn_planning_expand(p, &names[i], is_state ? GN_REGION_STATEFUL : GN_REGION_PROCESSES,
				       &list))
			return;
		while (k < list.n && has_events(&p->t, ret, list.of[k].first))
			k++;
		if (k == list.n)
			continue;
		gn_value_error(p, names[i].at, "%s cannot fire this trigger; name nodes with %s",
			       names[i].text, needed);
		return;
	}
	for (const struct gn_group *g = p->t.groups; !raw->node.at && g < p->t.groups + p->t.n_groups; g++)
		if (has_events(&p->t, ret, g->first))
			*GN_APPEND(list.of, list.n, list.cap) =
				(struct gn_name){ .first = g->first, .count = g->count };
	gn_list_nodes(p, list.of, (uint32_t)list.n, &ret->nodes, &ret->n_nodes);
	if (!ret->n_nodes)
		gn_diag_error(p->diag, raw->raw.loc, "no node can fire this trigger; it needs a node with %s",
			      needed);
}

static void check_value(struct gn_planning *p, const struct gn_field *event, enum gn_trigger_kind kind)
{
	struct gn_pattern *pattern = NULL;
	struct gn_err why;

	if (!*event->text)
		gn_value_error(p, event->at, "the key \"%s\" is empty; give %s", event->at->key,
			       gn_trigger_holds_call(kind) ? "a pattern of paths, or / for all files"
							   : "a value");
	else if (kind == GN_ON_OUTPUT && gn_pattern_new(event->text, &pattern, &why) < 0)
		gn_value_error(p, event->at, "output: %s", why.text);
	gn_pattern_free(pattern);
}

/* A repetition stops waiting before the next one begins. */
static gn_dur longest_wait(const struct gn_schedule *s, const struct gn_raw_trigger *raw)
{
	const struct gn_topology *t = &s->p->t;
	const gn_dur within = raw->within.at		      ? raw->within.number
			      : t->until_done && !t->stays_up ? GN_TRIGGER_DONE_TIMEOUT
							      : GN_NEVER;

	return s->raw->every.at && !gn_verbs[s->verb].repeats_itself
		       ? GN_MIN(within, s->raw->every.number - 1)
		       : within;
}

const struct gn_trigger *gn_schedule_read_trigger(struct gn_schedule *s, const struct gn_selection *selection)
{
	const struct gn_raw_trigger *raw = s->raw->when.items;
	struct gn_planning *p = s->p;
	const size_t errors = gn_diag_count(p->diag);
	const char *conflict = conflict_in(s, raw);
	struct gn_trigger t = { .count = (uint32_t)raw->count.number, .selection = selection };

	if (conflict) {
		gn_key_error(p, s->raw->when.at, "%s", conflict);
		return NULL;
	}
	while (!raw->event[t.kind].at)
		t.kind++;
	const struct gn_field *event = &raw->event[t.kind];

	t.value = gn_trigger_holds_call(t.kind) ? gn_trim_path(p, event->text) : event->text;
	t.text = gn_schedule_text(s, s->raw->when.at);
	t.within = longest_wait(s, raw);
	t.is_endless = gn_entry_is_endless(s->raw);
	check_value(p, event, t.kind);
	if (t.kind == GN_ON_ACKNOWLEDGED)
		read_client(p, event, &t);
	else
		read_nodes(p, raw, &t);
	if (gn_diag_count(p->diag) != errors || !t.n_nodes)
		return NULL;
	for (uint32_t i = 0; gn_trigger_holds_call(t.kind) && i < t.n_nodes; i++) {
		if (gn_has_real_disk(&p->t, t.nodes[i])) {
			gn_key_error(
				p, event->at,
				"%s has a real disk, so its calls are not intercepted; use the trigger \"acknowledged\", a \"sync_delay\" or \"disk: model\"",
				p->nodes[t.nodes[i]].name);
			return NULL;
		}
		p->nodes[t.nodes[i]].prepared |= GN_PREPARED_DISK;
	}
	if (!s->triggers)
		p->t.triggers = s->triggers = gn_planning_array(
			p, GN_MIN(p->raw->schedule.n, (uint32_t)GN_TRIGGERS_MAX), sizeof(t));
	s->triggers[p->t.n_triggers] = t;
	return &s->triggers[p->t.n_triggers++];
}

void gn_schedule_extend_triggers(struct gn_schedule *s, gn_time at)
{
	for (uint32_t i = 0; s->triggers && i < s->p->t.n_triggers; i++) {
		const struct gn_selection *entry = s->triggers[i].selection;

		if (s->entry >= entry->entry && s->entry <= entry->last_follower && at > entry->first_at)
			s->triggers[i].tail = GN_MAX(s->triggers[i].tail, at - entry->first_at);
	}
}
