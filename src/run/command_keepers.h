/* SPDX-License-Identifier: MIT */
/* The processes that run commands (node/command_keeper.h), seen from their parent. */
#ifndef GN_RUN_COMMAND_KEEPERS_H
#define GN_RUN_COMMAND_KEEPERS_H

#include "net/network.h"
#include "node/command_keeper.h"
#include "util/loop.h"

struct gn_command_keepers;

/* Start one in each node that has commands, and wait until all are there. @folder: the result's, absolute.
 * Return: 0; -EINTR: @patience has ended; -Exxx. */
int gn_command_keepers_new(const struct gn_topology *t, const struct gn_network *net, const char *folder,
			   const struct gn_patience *patience, struct gn_command_keepers **ret,
			   struct gn_err *err);

/* Kills them, with all that they have started. */
struct gn_command_keepers *gn_command_keepers_free(struct gn_command_keepers *k);

/* Readable when gn_command_keepers_read() has something. */
int gn_command_keepers_fd(const struct gn_command_keepers *k);

/* Start a command in a node. Return: false: not now. */
bool gn_command_keepers_order(struct gn_command_keepers *k, uint32_t node, uint32_t command);

/* Does not wait. Return: 1: a report; 0: none; -ECHILD: a keeper has died. */
int gn_command_keepers_read(struct gn_command_keepers *k, uint32_t *ret_node, struct gn_command_report *ret,
			    struct gn_err *err);

/* Tell all to end. Their last reports are to be read for as long as some are left. */
void gn_command_keepers_stop(struct gn_command_keepers *k);
uint32_t gn_command_keepers_left(const struct gn_command_keepers *k);

#endif
