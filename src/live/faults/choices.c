/* SPDX-License-Identifier: MIT */
/* Chooses the nodes for the selectors of an entry that is due, and records the choice. The entry is then
 * planned with their names, like a manual one, so no action needs code for selectors. */
#include "live/collector/states.h"
#include "live/faults/orders.h"
#include "util/log.h"
#include "util/printable.h"

static bool has_state(const void *context, uint32_t node, const char *state)
{
	const struct gn_live_faults *c = context;

	return gn_live_states_has(c->o.collector->states, node, state);
}

static bool has_exited(const void *context, uint32_t node)
{
	const struct gn_live_faults *c = context;
	const struct gn_node *n = &c->o.topology->nodes[node];

	if (c->issuer && gn_issuer_restarts(c, node))
		return false;
	return (n->program || n->member != GN_NONE) && gn_nodes_lacks_process(c->o.nodes, node);
}

int gn_faults_choose(struct gn_live_faults *c, const struct gn_selection *s, const struct queued *stand_in,
		     gn_time planned, const struct gn_choice **ret, struct gn_err *err)
{
	const struct gn_node_view view = { stand_in ? c->planned : c->in_force, has_state, has_exited, c,
					   stand_in ? stand_in->triggering : GN_NONE };

	gn_live_states_refresh(c->o.collector->states);
	return gn_selection_choose(c->o.topology, s, stand_in ? stand_in->action : NULL, planned, &view,
				   &c->choices, ret, err);
}

gn_time gn_faults_retry_time(struct gn_live_faults *c, const struct gn_selection *s, gn_time due, gn_time now)
{
	const gn_time next = gn_faults_next_attempt(c, now, now - due, due + s->within);

	return now < due + s->within && next < c->o.topology->duration ? next : GN_NEVER;
}

void gn_faults_record_miss(struct gn_live_faults *c, const struct gn_selection *s, const char *what,
			   const char *manual, gn_time t, int code, const char *why)
{
	struct gn_err message;

	gn_fail(&message, 0, "%s%sthe entry at %.3f s was not executed: %s%s", manual ? "" : s->place,
		manual ? "" : ": ", (double)t / GN_SEC, why,
		manual || s->within || code != -ENOENT
			? ""
			: "; to wait for the state, add \"within\" to the selector");
	gn_make_printable(message.text);
	if (manual)
		gn_log(GN_LOG_WARNING, "%s", message.text);
	else
		c->o.on_missed(c->o.context, message.text);
	gn_no_effect_record(&c->futile,
			    (struct gn_futile_action){ GN_GAP_MISSED_FAULT, (int64_t)t, manual ? 0 : s->entry,
						       GN_NONE, what, s->text, why });
	gn_store_choice(c->o.store, (int64_t)t, s, manual, NULL, why);
}

int gn_live_faults_choose(struct gn_live_faults *c, const struct gn_command_plan *command, gn_time due,
			  const struct gn_choice **ret, gn_time *ret_retry, struct gn_err *err)
{
	const struct gn_selection *s = command->selection;
	const gn_time now = (gn_time)elapsed(c);
	struct gn_err why;
	const int r = gn_faults_choose(c, s, NULL, command->at, ret, &why);

	*ret_retry = GN_NEVER;
	if (r == 0) {
		gn_store_choice(c->o.store, (int64_t)now, s, NULL, *ret, NULL);
		return 0;
	}
	if (r != -ENOENT)
		return gn_fail(err, r, "%s", why.text);
	const gn_time retry = gn_faults_retry_time(c, s, due - c->o.start, now);

	*ret = NULL;
	if (retry == GN_NEVER)
		gn_faults_record_miss(c, s, "run", NULL, now, r, why.text);
	else
		*ret_retry = c->o.start + retry;
	return 0;
}
