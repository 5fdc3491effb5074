/* SPDX-License-Identifier: MIT */
/* `gossipnet view`: a web server through which a browser lists runs, displays them, and injects faults into a
 * running one. To barely affect a run, it is a separate process, reads only the new rows of run.db, and
 * limits its own CPU time. Under root, it serves as the owner of the results. */
#pragma once

#include "util/err.h"

struct gn_view_options {
	const char *run;    /* NULL: serve an index of all running networks and of results/ */
	const char *socket; /* control socket of the run, or NULL; if set, @run is the result directory */
	const char *listen; /* address to listen on; see gn_web_open() */
	bool no_open;	    /* do not open a browser */
	int parent;	    /* PID of the parent if the server must exit with it; otherwise 0 */
};

/* Print the web server's URL to standard output and serve requests until a signal terminates the process.
 * The function returns only on failure, with a negative errno. */
int gn_view(const struct gn_view_options *o, struct gn_err *err);
