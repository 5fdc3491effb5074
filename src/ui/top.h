/* SPDX-License-Identifier: MIT */
/* `gossipnet top`: a continuously updated terminal view of the nodes of a running network. */
#pragma once

#include "util/err.h"

/* Display the running network @run until the user quits or the run ends. If the output is a pipe or a dumb
 * terminal, print the table once. Return: 0 or -Exxx. */
int gn_top(const char *run, struct gn_err *err);
