/* SPDX-License-Identifier: MIT */
/*
 * The main process's interface to the command supervisors. A command supervisor is a process, one per
 * node, that runs the shell commands that the topology schedules in that node (see
 * live/node/command/supervisor.h).
 */
#ifndef GN_LIVE_PROCESS_COMMAND_SUPERVISORS_H
#define GN_LIVE_PROCESS_COMMAND_SUPERVISORS_H

#include "live/channel/dispatcher.h"
#include "live/net/network.h"
#include "live/node/command/supervisor.h"
#include "util/loop.h"

struct gn_supervisors;

/*
 * Start a supervisor process in each node that has scheduled shell commands, and wait until all are ready.
 * @dir is the absolute path of the result directory. With @idle_priority, the commands get the lowest CPU
 * priority.
 *
 * @dispatcher is NULL unless the run is distributed. An agent then starts the supervisors of its own nodes
 * and serves the coordinator, in which the other functions act on the supervisors of all agents.
 *
 * Return: 0; -EINTR if @cancel cancels the wait; or another negative errno.
 */
int gn_supervisors_new(const struct gn_topology *t, const struct gn_network *net, const char *dir,
		       struct gn_dispatcher *dispatcher, bool idle_priority,
		       const struct gn_cancel_check *cancel, struct gn_supervisors **ret, struct gn_err *err);

/* Kill the supervisors and all processes that they started. */
struct gn_supervisors *gn_supervisors_free(struct gn_supervisors *k);

/* Return a file descriptor that is readable when gn_supervisors_read() has a report. */
int gn_supervisors_fd(const struct gn_supervisors *k);

/* Ask the supervisor process of @node to start the topology's shell command with index @command. Return:
 * false if the request cannot be sent now. */
bool gn_supervisors_run(struct gn_supervisors *k, uint32_t node, uint32_t command);

/* Tell the supervisor of @node, if there is one, that the node has lost or regained its power. A node without
 * power loses its commands and starts none. */
int gn_supervisors_switch_power(struct gn_supervisors *k, uint32_t node, bool on, struct gn_err *err);

/* Read one status report about a shell command from any node's supervisor, without blocking. @ret_node
 * receives the node. Return: 1 if a report was read; 0 if there is none; -ECHILD if a supervisor died. */
int gn_supervisors_read(struct gn_supervisors *k, uint32_t *ret_node, struct gn_command_report *ret,
			struct gn_err *err);

/* In an agent, pass the pending requests to the supervisors and their reports to the coordinator. Call this
 * function when gn_supervisors_fd() is readable and once per tick. Return: 0, or as gn_supervisors_read(). */
int gn_supervisors_forward(struct gn_supervisors *k, struct gn_err *err);

/* Ask all supervisors to exit. Keep reading their final reports until gn_supervisors_left() returns 0. */
void gn_supervisors_stop(struct gn_supervisors *k);

/* After gn_supervisors_stop(), make the supervisors kill and report their commands without further delay. */
void gn_supervisors_abort(struct gn_supervisors *k);
uint32_t gn_supervisors_left(const struct gn_supervisors *k);

#endif
