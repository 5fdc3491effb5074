/* SPDX-License-Identifier: MIT */
/*
 * The manual entry that ends all manual faults. It is rewritten as a list of the actions that started them,
 * from which the agents of a distributed run derive the same plan as their coordinator.
 */
#include <signal.h>
#include <string.h>

#include "live/faults/injector.h"

#define ENDS_PREFIX "end"

/* Remove the further actions of manual entries from the queue. A roll and a waiting restart go on, because
 * they bring nodes back. */
static void cancel_queued(struct gn_live_faults *c)
{
	size_t kept = c->next;

	for (const struct queued *q = c->queue + c->next; c->queue && q < c->queue + c->n; q++)
		if (!q->manual || q->roll || (q->waited && !q->action->chooses))
			c->queue[kept++] = *q;
	c->n = kept;
}

static bool stops_processes(const struct gn_action *a)
{
	return a->what == GN_ACTION_SIGNAL && a->value == SIGSTOP && !a->selection;
}

static bool has_end(const struct gn_action *a)
{
	return gn_action_lasts(a) || stops_processes(a);
}

static struct gn_action end_of(const struct gn_action *a, gn_time now)
{
	if (!stops_processes(a))
		return gn_action_end(a, now);
	struct gn_action end = *a;

	end.at = now;
	end.ends = true;
	end.value = SIGCONT;
	end.detail = "CONT";
	return end;
}

/* The latest fault ends first, so that the settings of a link pass through combinations that they have had.
 */
char *gn_faults_prepare_clear(struct gn_live_faults *c)
{
	struct gn_string text;
	FILE *f = gn_string_begin(&text);

	cancel_queued(c);
	fputs(ENDS_PREFIX, f);
	for (; c->n_uncleared; c->n_uncleared--) {
		const uint32_t plan = c->uncleared[c->n_uncleared - 1];
		const struct gn_actions entry = gn_faults_plan(c, plan);

		for (uint32_t i = entry.n; i-- > 0;)
			if (stops_processes(&entry.actions[i]) ||
			    (gn_action_lasts(&entry.actions[i]) &&
			     gn_active_faults_has(c->planned, &entry.actions[i])))
				fprintf(f, " %u/%u", plan, i);
	}
	return gn_string_finish(&text);
}

int gn_faults_plan_entry(const struct gn_live_faults *c, const char *text, gn_time now,
			 struct gn_actions *ret, struct gn_err *err)
{
	if (strcmp(text, ENDS_PREFIX) && strncmp(text, ENDS_PREFIX " ", strlen(ENDS_PREFIX " ")))
		return gn_topology_plan_action(c->o.topology, text, now, ret, err);
	GN_CLEANUP(gn_free_p) struct gn_action *ends = gn_alloc(strlen(text) / 4 + 1, sizeof(*ends));
	uint32_t n = 0, plan, i;
	int length;

	for (text += strlen(ENDS_PREFIX); *text; text += length) {
		if (sscanf(text, " %9u/%9u%n", &plan, &i, &length) != 2 || plan > c->n_manual ||
		    i >= gn_faults_plan(c, plan).n || !has_end(&gn_faults_plan(c, plan).actions[i]))
			return gn_fail(err, -EINVAL, "there is no such fault to end");
		ends[n] = end_of(&gn_faults_plan(c, plan).actions[i], now);
		ends[n++].fault -= c->next_fault; /* which gn_faults_adopt() adds */
	}
	*ret = (struct gn_actions){ .actions = gn_steal_ptr(&ends), .n = n };
	return 0;
}
