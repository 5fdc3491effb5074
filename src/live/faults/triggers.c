/* SPDX-License-Identifier: MIT */
/*
 * The entries that wait for a trigger. When such an entry is due, its trigger is armed, and its stand-in
 * moves in the queue to the end of the wait, together with the entries that follow it. A firing moves them
 * back to the present.
 */
#include "live/node/triggers.h"

#include <sys/eventfd.h>

#include "live/faults/injector.h"

static const struct gn_trigger *trigger_of(const struct queued *q)
{
	return q->action->selection->trigger;
}

static void arm(struct gn_live_faults *c, const struct queued *q)
{
	const struct gn_trigger *t = trigger_of(q);
	const gn_time end = GN_MAX(c->o.topology->duration, q->at);
	struct queued armed = *q;

	gn_trigger_arm(t);
	armed.is_armed = true;
	c->n_armed++;
	c->n_awaited += !t->is_endless;
	gn_faults_postpone(c, &armed, GN_MIN(t->within, end - q->at));
}

static struct gn_firing disarm(struct gn_live_faults *c, const struct queued *q)
{
	const struct gn_trigger *t = trigger_of(q);

	c->n_armed--;
	c->n_awaited -= !t->is_endless;
	if (!t->is_endless)
		c->triggers_end =
			GN_MAX(c->triggers_end,
			       q->at + t->tail - GN_MIN(t->tail, q->action->at - t->selection->first_at));
	return gn_trigger_disarm(t);
}

static void record_miss(struct gn_live_faults *c, const struct queued *q, uint32_t events)
{
	const struct gn_trigger *t = trigger_of(q);
	const char *hint = c->o.topology->until_done && q->waited == GN_TRIGGER_DONE_TIMEOUT
				   ? " in 60 s, the default of its \"within\""
				   : "";
	GN_CLEANUP(gn_free_p)
	char *why = events >= t->count ? gn_format("its trigger %s fired too late", t->text)
		    : events ? gn_format("its trigger %s did not fire%s: only %u of %u events occurred",
					 t->text, hint, events, t->count)
			     : gn_format("its trigger %s did not fire%s", t->text, hint);

	gn_no_effect_record(&c->futile,
			    (struct gn_futile_action){
				    GN_GAP_MISSED_FAULT, (int64_t)(q->at - q->waited), q->action->entry,
				    GN_NONE, gn_action_name(q->action->what), t->selection->text, why });
}

bool gn_faults_await_trigger(struct gn_live_faults *c, struct queued *q)
{
	if (!q->is_armed) {
		arm(c, q);
		return false;
	}
	const struct gn_firing f = disarm(c, q);
	const gn_time began = q->at - q->waited, fired = f.t - GN_MIN(f.t, c->o.start);

	if (!f.has_fired) {
		record_miss(c, q, f.events);
		return false;
	}
	gn_store_row(c->o.store, GN_TABLE_FIRING,
		     GN_ROW(gn_ns(GN_MIN(GN_MAX(fired, began), (gn_time)elapsed(c))),
			    gn_integer(q->action->entry), gn_text(trigger_of(q)->text), gn_id(f.node),
			    gn_ns(began)));
	*q = (struct queued){ .action = q->action, .at = q->at, .has_fired = true, .triggering = f.node };
	return true;
}

void gn_faults_advance_fired(struct gn_live_faults *c)
{
	eventfd_t firings;

	if (gn_triggers_fd() < 0 || eventfd_read(gn_triggers_fd(), &firings) < 0)
		return;
	const gn_time now = (gn_time)elapsed(c);

	for (size_t i = c->next; now < c->o.topology->duration && i < c->n; i++) {
		const struct queued q = c->queue[i];

		if (!q.is_armed || q.at <= now || !gn_trigger_has_fired(trigger_of(&q)))
			continue;
		gn_faults_hasten(c, i, now);
		i = c->next;
	}
}

void gn_live_faults_end_triggers(struct gn_live_faults *c)
{
	for (size_t i = c->next; i < c->n; i++)
		if (c->queue[i].is_armed)
			record_miss(c, &c->queue[i], gn_trigger_disarm(trigger_of(&c->queue[i])).events);
	gn_triggers_release();
}

gn_time gn_live_faults_triggers_end(const struct gn_live_faults *c)
{
	return c->n_awaited ? GN_NEVER : c->o.start + c->triggers_end;
}
