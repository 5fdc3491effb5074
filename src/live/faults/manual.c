/* SPDX-License-Identifier: MIT */
/* Handles an entry that a user sends to a running network, such as a fault or a mark, and fills in the
 * reply. */
#include <string.h>

#include "live/control/entry.h"
#include "live/faults/orders.h"
#include "live/faults/publish.h"

struct gn_mark {
	const char *name; /* NULL once the period has ended */
	int64_t t;
};

static void store_mark(struct gn_live_faults *c, size_t i, struct gn_value until)
{
	gn_store_row(c->o.store, GN_TABLE_MARK,
		     GN_ROW(gn_id((uint32_t)i), gn_integer(c->marks[i].t), until, gn_text(c->marks[i].name)));
}

static int begin_mark(struct gn_live_faults *c, const char *name, struct gn_acted *ret)
{
	*GN_APPEND(c->marks, c->n_marks, c->cap_marks) =
		(struct gn_mark){ gn_arena_format(&c->choices, "%s", name), ret->t };
	store_mark(c, c->n_marks - 1, GN_NULL);
	return 0;
}

static int end_mark(struct gn_live_faults *c, const char *name, struct gn_acted *ret, struct gn_err *err)
{
	for (size_t i = c->n_marks; i-- > 0;) {
		if (!c->marks[i].name || strcmp(c->marks[i].name, name))
			continue;
		store_mark(c, i, gn_integer(ret->t));
		c->marks[i].name = NULL;
		return 0;
	}
	return gn_fail(err, -EINVAL, "mark: no period \"%s\" is open; begin it without --end", name);
}

/* Execute the first repetition of a manual entry with selectors, and queue the others. */
static int choose_now(struct gn_live_faults *c, const struct gn_actions *stand_ins, gn_time planned,
		      struct queued q, struct gn_acted *ret, struct gn_err *err)
{
	const gn_time now = q.at;
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < stand_ins->n; i++) {
		q.action = &stand_ins->actions[i];
		q.at = q.action->at - planned + now;
		if (q.action->chooses && q.at == now)
			r = gn_faults_act_on_chosen(c, &q, ret, err);
		if (q.action->chooses && (q.at != now || q.roll))
			gn_faults_enqueue(c, q);
	}
	return r;
}

/* In a distributed run, the entry begins when all agents have checked it and can have its first order. */
static int act_on_manual(struct gn_live_faults *c, const char *text, gn_time now, struct gn_acted *ret,
			 struct gn_err *err)
{
	struct queued when = { .at = now, .manual = gn_arena_format(&c->choices, "%s", text) };
	GN_CLEANUP(gn_free_p) char *ends = strcmp(text, GN_CLEAR_ENTRY) ? NULL : gn_faults_prepare_clear(c);
	struct gn_actions parsed;
	int r = ends ? gn_faults_plan_entry(c, ends, now, &parsed, err)
		     : gn_topology_plan_action(c->o.topology, text, now, &parsed, err);

	if (r == 0)
		gn_faults_adopt(c, &parsed);
	when.plan = (uint32_t)c->n_manual;
	if (r == 0 && c->issuer) {
		r = gn_issuer_share_manual(c, ends ?: text, now, parsed.n, err);
		when.at = gn_issuer_soonest(c);
	}
	if (r < 0)
		return r;
	r = parsed.n && parsed.actions->selection ? choose_now(c, &parsed, now, when, ret, err)
						  : gn_faults_act_now(c, &parsed, now, &when, &ret->t, err);
	const int reported = c->issuer ? gn_issuer_await_manual(c, r < 0 ? NULL : err) : 0;

	if (r < 0 || reported < 0 || (parsed.n && parsed.actions->selection))
		return r < 0 ? r : reported;
	gn_store_row(c->o.store, GN_TABLE_MANUAL_ENTRY,
		     GN_ROW(gn_integer(ret->t), gn_integer((int64_t)now), gn_text(text)));
	return 0;
}

int gn_live_faults_manual(struct gn_live_faults *c, const char *text, struct gn_acted *ret,
			  struct gn_err *err)
{
	const int64_t now = elapsed(c);
	const size_t verb = strlen(GN_PUBLISH_VERB);

	*ret = (struct gn_acted){ .t = now };
	if (now < 0)
		return gn_fail(err, -EINPROGRESS, "the run has not started yet");
	if (!strncmp(text, GN_PUBLISH_VERB, verb))
		return gn_publish_manual(c->o.nodes, c->o.network, c->o.events, text + verb, err);
	if (!strncmp(text, GN_MARK_VERB, strlen(GN_MARK_VERB)))
		return begin_mark(c, text + strlen(GN_MARK_VERB), ret);
	if (!strncmp(text, GN_UNMARK_VERB, strlen(GN_UNMARK_VERB)))
		return end_mark(c, text + strlen(GN_UNMARK_VERB), ret, err);
	if (!strncmp(text, GN_AWAIT_ROLL_VERB, strlen(GN_AWAIT_ROLL_VERB)))
		return gn_rolls_result(c, strtoull(text + strlen(GN_AWAIT_ROLL_VERB), NULL, 10), ret, err);
	int r = gn_faults_answer(c, text, ret, err);

	if (r <= 0)
		return r;
	const struct gn_roll *last_roll = c->rolls; /* a new one is awaited by a request of its own */

	c->reply = ret;
	c->reply_has_effect = false;
	r = act_on_manual(c, text, (gn_time)now, ret, err);
	if (r == 0 && c->rolls == last_roll && gn_faults_is_pending(c, (uint32_t)c->n_manual))
		ret->pending = (uint32_t)c->n_manual;
	ret->is_futile = *ret->no_effect && !c->reply_has_effect;
	c->reply = NULL;
	return r ? r : gn_faults_count_packets(c, err);
}
