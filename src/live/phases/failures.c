/* SPDX-License-Identifier: MIT */
/* Accounts for what goes wrong in a live run, such as the death of a node or daemon: it keeps the worst
 * failure, and tells the user through warnings, errors and the exit status. */
#include <string.h>

#include "live/net/daemons/daemon.h"
#include "live/phases/emulation.h"

void gn_emulation_warn(void *context, const char *text)
{
	const struct emulation *e = context;

	e->o->role->log(e->o->context, GN_LOG_WARNING, text);
}

void gn_emulation_error(void *context, const char *text)
{
	const struct emulation *e = context;

	e->o->role->log(e->o->context, GN_LOG_ERROR, text);
}

void gn_emulation_record_failure(struct emulation *e, enum gn_failure failure, const char *reason)
{
	if (failure <= e->outcome.failure)
		return;
	e->outcome.failure = failure;
	/* A guest reads the topology from the result, by a path that the machine may lack. */
	if (e->o->environment.is_guest && gn_is_below(reason, e->o->dir))
		reason += strlen(e->o->dir) + 1;
	gn_fail(&e->outcome.reason, 0, "%s", reason);
}

void gn_emulation_fail(struct emulation *e, enum gn_failure failure, const char *reason)
{
	gn_emulation_record_failure(e, failure, reason);
	gn_emulation_error(e, reason);
}

/* Replace the cause of a node's death if the kernel killed it for exceeding its memory limit. */
static void explain_death(const struct emulation *e, uint32_t node, struct gn_err *why)
{
	const char *name = e->t->nodes[node].name;

	if (gn_cgroups_oom_killed(e->cgroups, name))
		gn_fail(why, -ENOMEM, "node %s: its process was killed because it exceeded its memory limit",
			name);
}

void gn_emulation_count_lost(struct emulation *e, uint32_t node)
{
	e->lost.value++;
	e->lost.detail = e->t->nodes[node].name;
}

/* Report daemons that died. The run continues without them, and ends as failed. */
static void report_daemons(struct emulation *e)
{
	struct gn_err why;

	while (e->net && e->signals.child && gn_daemons_check(gn_network_daemons(e->net), &why) < 0)
		gn_emulation_fail(e, GN_FAILURE_SUPPORT, why.text);
}

int gn_emulation_next_death(struct emulation *e, uint32_t *ret_member, struct gn_err *why)
{
	report_daemons(e);
	/* A node in a shared process ends without a signal. */
	const int node = e->signals.child || e->nodes.pool ? gn_nodes_reap(&e->nodes, ret_member, why) : -1;

	e->signals.child = node >= 0;
	if (node >= 0 && *why->text)
		e->outcome.failed_node = (uint32_t)node;
	return node;
}

void gn_emulation_lose_node(struct emulation *e, struct gn_death_message *d)
{
	const int64_t t = (int64_t)(d->t - e->start);

	gn_collector_ended(&e->collector, d->member, t, true);
	gn_belief_log_exited(e->collector.beliefs, (gn_time)GN_MAX(t, (int64_t)0), d->member);
	if (!*d->why.text) { /* it has died with a shared process, for which another node is to blame */
		e->lost.value++;
		return;
	}
	e->outcome.failed_node = d->node;
	gn_emulation_count_lost(e, d->node);
	gn_dependencies_lose(e->dependencies, d->node, &d->why);
	gn_emulation_fail(e, GN_FAILURE_CRASH, d->why.text);
	gn_dependencies_update(e->dependencies);
}

void gn_emulation_reap(struct emulation *e)
{
	struct gn_death_message d = { .t = gn_now() };
	const double lost = e->lost.value;
	int node;

	while ((node = gn_emulation_next_death(e, &d.member, &d.why)) >= 0) {
		d.node = (uint32_t)node;
		explain_death(e, d.node, &d.why);
		e->o->role->lose_node(e, &d);
	}
	if (e->lost.value > lost)
		gn_collector_forget(&e->collector, (int64_t)(d.t - e->start));
}

int gn_emulation_exit_status(const struct gn_emulation_options *o, const struct gn_outcome *outcome)
{
	const bool invalid = outcome->verdict.grade == GN_INVALID;
	const char *reason = outcome->verdict.reason, *more = strstr(reason, "; ");
	GN_CLEANUP(gn_free_p)
	char *warning = gn_format("this run is invalid: %.*s%s",
				  (int)(more ? (size_t)(more - reason) : strlen(reason)), reason,
				  more ? "; the verdict has more reasons" : "");

	/* The death of a program makes the verdict invalid, but has its own message. */
	if (invalid &&
	    (outcome->failure != GN_FAILURE_CRASH || gn_verdict_has_disturbed_programs(&outcome->verdict)))
		o->role->log(o->context, GN_LOG_ERROR, warning);
	if (outcome->ending == GN_ENDED_INTERRUPT)
		o->role->log(o->context, GN_LOG_ERROR, "interrupted; the data recorded so far was kept");
	return outcome->ending == GN_ENDED_INTERRUPT || outcome->ending == GN_ENDED_FAILURE ? 1
	       : invalid								    ? 3
											    : 0;
}
