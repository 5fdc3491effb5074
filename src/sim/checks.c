/* SPDX-License-Identifier: MIT */
/* Judges and grades the checks at the end of a simulation, which can evaluate only `eventually`. */
#include "sim/faults.h"
#include "store/membership/final_state.h"

static bool member_runs(const void *context, uint32_t member)
{
	const struct gn_simulation *s = context;

	return !s->faults || gn_sim_faults_runs(s, member);
}

static enum gn_holding member_holding(const void *context, uint32_t event, uint32_t member)
{
	return gn_sim_knows(context, event, member) ? GN_HOLDS : GN_LACKS;
}

int gn_sim_evaluate_checks(struct gn_simulation *s)
{
	struct gn_final_state state = { .topology = s->t,
					.beliefs = s->result->beliefs,
					.end = s->result->ended,
					.context = s,
					.runs = member_runs,
					.holding = member_holding };

	if (s->faults)
		state.faults = gn_sim_faults_in_force(s, &state.last_fault);
	int r = gn_judge_members(&state, s->o->store, s->result->judgments, s->err);

	for (uint32_t i = 0; !r && s->o->store && i < s->t->n_checks; i++) {
		struct gn_value values[GN_CHECK_COLUMNS];
		struct gn_err why;

		gn_sim_grade(s->t, s->result, &s->t->checks[i], &why);
		gn_store_row(s->o->store, GN_TABLE_GRADE, gn_check_row(s->t, i, why.text, values));
	}
	return r;
}

enum gn_check_outcome gn_sim_judge(const struct gn_topology *t, const struct gn_sim_result *r,
				   const struct gn_check *c, struct gn_err *why)
{
	if (c->failure_reason)
		gn_fail(why, 0, "%s", c->failure_reason);
	else if (r->ending == GN_SIM_STOPPED || c->kind->claim != GN_CLAIM_EVENTUALLY ||
		 !gn_checks_eventually(t, c->eventual))
		gn_fail(why, 0, "cannot be judged: the simulation did not evaluate this check");
	else {
		gn_fail(why, 0, "%s", r->judgments[c->eventual].why);
		return r->judgments[c->eventual].outcome;
	}
	return GN_CHECK_UNJUDGED;
}

enum gn_check_outcome gn_sim_grade(const struct gn_topology *t, const struct gn_sim_result *r,
				   const struct gn_check *c, struct gn_err *why)
{
	const enum gn_check_outcome outcome = gn_sim_judge(t, r, c, why);
	struct gn_judgment j = { 0 };

	if (outcome != GN_CHECK_PASSED || !*r->missed.text)
		return outcome;
	gn_judge(&j, GN_CHECK_UNJUDGED, "%s", r->missed.text);
	gn_fail(why, 0, "%s", j.why);
	return j.outcome;
}
