/* SPDX-License-Identifier: MIT */
/* A simulation that leaves a result folder, as a live run does. */
#ifndef GN_SIM_SIMULATED_RUN_H
#define GN_SIM_SIMULATED_RUN_H

#include "topo/topology.h"
#include "view/view.h"

enum gn_cache_use { GN_CACHE_NONE, GN_CACHE_RENEW, GN_CACHE_ASK };

struct gn_simulated_options {
	const struct gn_topology *topology; /* borrowed, as the next one */
	const char *output;		    /* the result's folder; NULL: the default place */
	struct gn_ending_wanted wanted;	    /* quiet: no progress either */
	enum gn_cache_use cache;
	bool is_apart; /* somebody watches this process already, and says so if a protocol ends it */
};

/* Simulate and leave the result. SIGINT and SIGTERM end it early, what happened until then is kept.
 * Return: the exit status, or -Exxx with a sentence; -EINVAL: the protocol refuses the configuration. */
int gn_simulated_run(const struct gn_simulated_options *o, struct gn_err *err);

#endif
