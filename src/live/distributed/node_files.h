/* SPDX-License-Identifier: MIT */
/* Copies the files of an agent's nodes into the coordinator's result directory: the output while it grows,
 * and everything else at the end. */
#pragma once

#include <sys/types.h>

#include "live/channel/dispatcher.h"

/* Send the output of @node, whose directory is below @dir, from the position *@sent on, and advance it. */
void gn_node_files_send_output(struct gn_dispatcher *coordinator, const char *dir, const char *node,
			       off_t *sent);

/* Send the regular files, links and directories of the nodes and volumes below @dir, which no process may
 * be changing. Return: 0, or the first error, after sending as much as possible. */
int gn_node_files_send_all(struct gn_dispatcher *coordinator, const char *dir, struct gn_err *err);

/* Write the piece of a file in the GN_MESSAGE_NODE_FILE @m below the result directory @dir. */
int gn_node_files_receive(const char *dir, const struct gn_channel_message *m, struct gn_err *err);
