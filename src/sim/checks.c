/* SPDX-License-Identifier: MIT */
/* Hands the final state of a simulation to the judge, and stores the grades. */
#include "judge/members.h"
#include "sim/faults.h"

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
	struct gn_simulated_evidence *evidence = &s->result->evidence;
	const int r = gn_examine_members(&state, s->o->store, evidence->of, s->err);

	evidence->is_complete = s->result->ending != GN_SIM_STOPPED;
	for (uint32_t i = 0; !r && s->o->store && i < s->t->n_checks; i++) {
		const struct gn_check *c = &s->t->checks[i];
		const struct gn_judgment j = gn_judge_simulated(s->t, c, evidence, GN_AS_WRITTEN);
		struct gn_value values[GN_CHECK_COLUMNS];

		gn_store_row(s->o->store, GN_TABLE_GRADE, gn_check_row(c, i, &j, values));
	}
	return r;
}
