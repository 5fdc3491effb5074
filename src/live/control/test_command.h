/* SPDX-License-Identifier: MIT */
/*
 * The test command of `gossipnet run TOPO -- COMMAND`. Its parent is a guard, which is forked before the run
 * changes its namespaces, limits and priority. The guard adopts the command's orphans, and kills all of its
 * descendants when the command or the run's process has exited.
 */
#pragma once

#include "live/node/enter.h"
#include "util/signals.h"

struct gn_test_command {
	char *const *words; /* borrowed, like @node; the caller sets these two, and zeroes the rest */
	const char *node;   /* in whose network the command runs, or NULL */

	enum { GN_TEST_WAITING, GN_TEST_RUNNING, GN_TEST_ENDED } phase;
	pid_t guard;
	int socket;	     /* to the guard */
	int status;	     /* from waitpid(), once the command has ended */
	bool is_interrupted; /* by the user */
	bool is_cut_short;   /* the run has ended before the command */
};

/* Start the guard. Call gn_test_command_close() if that succeeds. */
int gn_test_command_open(struct gn_test_command *c, struct gn_err *err);
void gn_test_command_close(struct gn_test_command *c);

/* Before the start, set a variable of the command. gn_variable_char() converts each character of @name. */
void gn_test_command_export(const struct gn_test_command *c, const char *name, const char *value);
char gn_variable_char(char c);

/* Before the start, supply the descriptors of c->node, as in struct gn_enter. */
void gn_test_command_set_node(const struct gn_test_command *c, int netns, int hosts);

void gn_test_command_start(struct gn_test_command *c);

/* Wait for a running command until the time @until. Return: whether it has ended. */
bool gn_test_command_wait(struct gn_test_command *c, gn_time until);

/* Pass the user's latest interrupt on to the command. @c may be NULL. Return: whether the run should
 * continue, so that the command can clean up. */
bool gn_test_command_interrupt(struct gn_test_command *c, const struct gn_signals *s,
			       enum gn_signals_request request);

/* Terminate the command if it still runs, because the run is ending. */
void gn_test_command_stop(struct gn_test_command *c);
