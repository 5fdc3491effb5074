/* SPDX-License-Identifier: MIT */
/* The evidence about programs: whether those of the nodes are ready in the end, and whether the command of a
 * test has succeeded. */
#pragma once

#include "judge/judgment.h"

/* A node's program that no fault keeps stopped or paused, and that has not completed. */
struct gn_final_program {
	const struct gn_node *node;
	enum { GN_FINALLY_READY, GN_FINALLY_UNREADY, GN_FINALLY_DEAD } status;
	const char *crash; /* describes the crash that it died of, or one in the final stretch; or NULL */
	bool crashed_while_stopping;
	bool has_restarted;	 /* in the final stretch */
	bool has_current_health; /* its health check, if any, has had the time to notice a recovery */
	bool is_failing;	 /* its latest health probe */
	bool has_closed_port;	 /* that of its `ready` condition, after it had met that */
};

void gn_examine_readiness(const struct gn_final_program *p, struct gn_evidence *e);

struct gn_finished_test {
	const char *program;
	bool is_interrupted, is_cut_short, has_ended;
	int status; /* from waitpid() */
};

/* Add the row of the table `grade` for the command of a test. Return: 0 or -Exxx. */
int gn_judge_test(const struct gn_topology *t, const struct gn_finished_test *test, sqlite3 *db,
		  struct gn_err *err);
