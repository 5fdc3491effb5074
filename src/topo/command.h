/* SPDX-License-Identifier: MIT */
/* A command of the schedule (`run:`), as the file says it. Plain data, as all of topology.h. */
#ifndef GN_TOPO_COMMAND_H
#define GN_TOPO_COMMAND_H

#include "topo/program.h"

/* Commands are numbered from 1, in the order of the file. One is over when it has ended in all of its nodes,
 * or, in the background, is ready. */
struct gn_command_plan {
	uint32_t after;	       /* the command that it follows; 0: the run's start */
	gn_time at;	       /* ns after that is over */
	gn_dur tail;	       /* so long after this one is over, the faults and sleeps are that follow it */
	const uint32_t *nodes; /* ascending */
	uint32_t n_nodes;
	gn_words words;
	const char *written, *target, *expectation, *place; /* for people; place: "FILE:LINE:COL" */
	enum gn_wanted wanted;
	const char *output; /* GN_WANTED_OUTPUT: the text; else NULL */
	gn_dur timeout;	    /* of one try; 0: none */
	gn_dur within;	    /* of all tries; 0: there is one */
	bool background;
	struct {
		const char *output; /* the first that is not NULL or 0; none: it waits for something */
		uint16_t port;
		gn_dur timeout;
	} ready;
};

#endif
