/* SPDX-License-Identifier: MIT */
#include "judge/programs.h"

#include <sys/wait.h>

#include "config/units.h"
#include "judge/steps.h"

void gn_examine_readiness(const struct gn_final_program *p, struct gn_evidence *e)
{
	const char *name = p->node->name;

	if (p->status == GN_FINALLY_DEAD) {
		if (p->crash)
			gn_note(&e->doubt, "nothing has restarted the program of %s, which %s", name,
				p->crash);
		return;
	}
	if (p->crash && !p->crashed_while_stopping)
		gn_note(&e->violation, "the program of %s %s", name, p->crash);
	else if (p->has_restarted)
		gn_note(&e->doubt, "the program of %s exited and was restarted in the final stretch", name);
	else if (p->status == GN_FINALLY_READY && p->node->program->expect == GN_EXPECT_EXIT_0)
		gn_note(&e->violation, "the program of %s has not exited", name);
	else if (p->status == GN_FINALLY_UNREADY && p->has_current_health)
		gn_note(&e->violation, "the program of %s is not ready", name);
	else if (p->status == GN_FINALLY_UNREADY)
		gn_note(&e->doubt, "the health check of %s needs more time after the last fault", name);
	else if (p->has_closed_port)
		gn_note(&e->violation, "the program of %s no longer listens on port %u", name,
			p->node->program->ready.port);
	else if (p->is_failing && p->has_current_health)
		gn_note(&e->doubt,
			"the latest health probe of %s has failed; raise the duration, or lower its retries",
			name);
}

static void examine_test(const struct gn_finished_test *test, gn_dur limit, sqlite3 *db,
			 struct gn_evidence *e)
{
	char text[GN_UNIT_TEXT];

	if (test->is_interrupted)
		gn_note(&e->doubt, "it was interrupted");
	else if (test->is_cut_short && gn_run_meta_int(db, "ended_ns", 0) >= (int64_t)limit)
		gn_note(&e->violation,
			"it was terminated at the time limit of %s; raise that with --set duration=TIME",
			gn_unit_format(GN_QUANTITY_DURATION, limit, text));
	else if (test->is_cut_short || !test->has_ended)
		gn_note(&e->doubt, "the run ended before the command");
	else if (WIFSIGNALED(test->status))
		gn_note(&e->violation, "it was killed by signal %d", WTERMSIG(test->status));
	else if (test->status)
		gn_note(&e->violation, "it exited with status %d", WEXITSTATUS(test->status));
}

/* The title omits the arguments, which may contain passwords. */
int gn_judge_test(const struct gn_topology *t, const struct gn_finished_test *test, sqlite3 *db,
		  struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *title = gn_format("the command %s succeeds", test->program);
	const struct gn_check c = { .title = title, .points = 1 };
	struct gn_value values[GN_CHECK_COLUMNS];
	struct gn_evidence e = { 0 };

	examine_test(test, t->duration, db, &e);
	const int r = gn_apply_gaps_to_test(db, &e, err);
	const struct gn_judgment j = gn_decide(&e);

	return r
		       ?: gn_db_execute(db, "INSERT INTO grade VALUES(?, ?, ?, ?, ?, ?, ?, ?)",
					gn_check_row(&c, t->n_checks, &j, values), err);
}
