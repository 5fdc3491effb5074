/* SPDX-License-Identifier: MIT */
/* The sandbox in which programs and commands run inside a node: namespaces, user, file system and
 * environment variables. */
#pragma once

#include "live/node/enter.h"
#include "live/node/mounts.h"
#include "util/spawn.h"

/**
 * gn_sandbox_enter() - move the init process of a PID namespace into a node, and set up its file
 * system.
 * @result: absolute path of the result directory.
 * @ret_user: receives the user to pass to gn_program_switch_user() afterwards.
 * @ret_dir: receives a writable descriptor of the node's directory.
 */
int gn_sandbox_enter(const struct gn_topology *t, uint32_t node, const struct gn_enter *e, const char *result,
		     struct gn_program_user *ret_user, int *ret_dir, struct gn_err *err);

/*
 * Start the command line @words inside the sandbox of @node, detached from the terminal and in a new process
 * group. @stdio selects its standard input, output and error, as in struct gn_spawn_options. If the command's
 * purpose is to publish an event,
 * @event is the event's name; otherwise it is NULL. In a container, @words is NULL for the program. Return:
 * the child's PID or a negative errno.
 */
pid_t gn_sandbox_spawn(const struct gn_topology *t, uint32_t node, gn_strv words, const int stdio[3],
		       const char *event);

/* Move a process that will execute a command of `gossipnet exec` into a node. If the node has a program, the
 * process shares its files, clocks and disk faults; otherwise this is gn_enter(). With @e->shares_pids, the
 * function returns in a child, and the caller exits with the status of that child. */
int gn_sandbox_join(const struct gn_enter *e, struct gn_err *err);
