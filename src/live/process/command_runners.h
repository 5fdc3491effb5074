/* SPDX-License-Identifier: MIT */
/*
 * The main process's interface to the command runners. A command runner is a process, one per node,
 * that runs the shell commands that the topology schedules in that node (see live/node/command/runner.h).
 * In a distributed run, the coordinator reaches the runners of its agents through a proxy.
 */
#pragma once

#include "live/channel/dispatcher.h"
#include "live/net/network.h"
#include "live/node/command/runner.h"
#include "util/loop.h"

struct gn_command_runners;

/*
 * Start a runner process in each node that has scheduled shell commands, and wait until all are ready.
 * @dir is the absolute path of the result directory.
 *
 * An agent passes the @dispatcher through which it serves the coordinator; otherwise, that is NULL.
 *
 * Return: 0; -EINTR if @cancel cancels the wait; or another negative errno.
 */
int gn_command_runners_new(const struct gn_topology *t, const struct gn_network *net, const char *dir,
			   struct gn_dispatcher *dispatcher, const struct gn_cancel_check *cancel,
			   struct gn_command_runners **ret, struct gn_err *err);

/* In the coordinator, which has no runners of its own, make the other functions act on those of @agents. */
int gn_command_runners_use_agents(struct gn_command_runners *runners, struct gn_dispatcher *agents,
				  struct gn_err *err);

/* Kill the runners and all processes that they started. */
void gn_command_runners_free(struct gn_command_runners *runners);

/* Return a file descriptor that is readable when gn_command_runners_read() has a report. */
int gn_command_runners_fd(const struct gn_command_runners *runners);

/* Ask the runner process of @node to start the topology's shell command with index @command. Return:
 * false if the request cannot be sent now. */
bool gn_command_runners_run(struct gn_command_runners *runners, uint32_t node, uint32_t command);

/* Tell the runner of @node, if there is one, that the node has lost or regained its power. A node without
 * power loses its commands and starts none. */
int gn_command_runners_switch_power(struct gn_command_runners *runners, uint32_t node, bool on,
				    struct gn_err *err);

/* Read one status report about a shell command from any node's runner, without blocking. @ret_node
 * receives the node. Return: 1 if a report was read; 0 if there is none; -ECHILD if a runner died. */
int gn_command_runners_read(struct gn_command_runners *runners, uint32_t *ret_node,
			    struct gn_command_report *ret, struct gn_err *err);

/* In an agent, pass the pending requests to the runners and their reports to the coordinator. Call this
 * function when gn_command_runners_fd() is readable and once per tick. Return: 0, or as
 * gn_command_runners_read(). */
int gn_command_runners_forward(struct gn_command_runners *runners, struct gn_err *err);

/* Ask all runners to exit. Keep reading their final reports until gn_command_runners_left() returns 0. */
void gn_command_runners_stop(struct gn_command_runners *runners);

/* After gn_command_runners_stop(), make the runners kill and report their commands without further delay. */
void gn_command_runners_abort(struct gn_command_runners *runners);
uint32_t gn_command_runners_left(const struct gn_command_runners *runners);
