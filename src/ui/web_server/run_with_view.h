/* SPDX-License-Identifier: MIT */
/* `gossipnet run --view`: runs the network and the web server in two separate child processes. */
#pragma once

#include "ui/web_server/server.h"

/**
 * gn_fork_run_and_view() - fork a process for the run, then a web server that displays the run.
 * @o: options of the web server; @o->run is ignored.
 * @ret_pipe: set in the run's process, which writes the names of its control socket and result directory
 * to this pipe.
 * @ret_status: set in the parent only, to the run's exit status.
 *
 * The server is not a child of the run, because the run measures how long its own children wait for a CPU
 * in order to judge its accuracy.
 *
 * Return: 0 or a negative errno. The function returns immediately in the run's process, and in the parent
 * after both children have exited.
 */
int gn_fork_run_and_view(const struct gn_view_options *o, FILE **ret_pipe, int *ret_status,
			 struct gn_err *err);
