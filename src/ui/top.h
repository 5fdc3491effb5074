/* SPDX-License-Identifier: MIT */
/* `gossipnet top`: an interactive terminal view of a running network. It polls and shows the nodes, events
 * and commands, and lets the user pause or kill a node. Without a terminal, it prints the view once. */
#pragma once

#include "util/err.h"

/* Display the running network @run until the user quits or the run ends. If the output is a pipe or a dumb
 * terminal, print the table once. Return: 0 or -Exxx. */
int gn_top(const char *run, struct gn_err *err);
