/* SPDX-License-Identifier: MIT */
/*
 * A privileged helper process that connects to the control sockets of running networks. Networks started
 * by root accept only root. A process that drops root privileges early starts this helper first, so that
 * it can still reach networks that start later. The helper does nothing else with its privileges.
 */
#pragma once

#include "util/err.h"

/* Start the helper process that keeps root privileges in order to connect to control sockets. Call this at
 * most once. gn_running_connect() uses the helper from then on, and the helper exits with this process. */
int gn_privileged_helper_start(struct gn_err *err);
bool gn_privileged_helper_running(void);

/* Connect to the abstract Unix socket @name, through the privileged helper process if one is running.
 * Return: the connected socket or a negative errno. */
int gn_privileged_helper_connect(const char *name);
