/* SPDX-License-Identifier: MIT */
/* Runs a simulation and writes a result directory, as a live run does; can also take the result from the
 * cache. */
#pragma once

#include "topo/topology.h"
#include "report/report.h"

enum gn_cache_use { GN_CACHE_NONE, GN_CACHE_REFRESH, GN_CACHE_USE };

struct gn_simulated_options {
	const struct gn_topology *topology; /* not copied */
	const char *output;		    /* result directory, not copied; NULL: the default location */
	/* which output to produce at the end of the run; its flag `quiet` also hides the progress display */
	struct gn_result_options wanted;
	enum gn_cache_use cache;
	/* a parent process already reports crashes of a protocol plugin, so no child is forked for that
	 * purpose */
	bool is_isolated;
};

/* Simulate and write the result directory. SIGINT and SIGTERM stop the run early and keep the partial
 * result. Return: the exit status, or -Exxx (-EINVAL if the protocol rejects the configuration). */
int gn_simulated_run(const struct gn_simulated_options *o, struct gn_err *err);
