/* SPDX-License-Identifier: MIT */
/* Helpers that simulate a topology file in the calling process and query its coverage curves, for tools
 * and tests that need thousands of runs. */
#ifndef GN_TESTS_SIMULATE_H
#define GN_TESTS_SIMULATE_H

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "plugin/plugin.h"
#include "proto/proto.h"
#include "sim/sim.h"
#include "topo/load/load.h"
#include "util/util.h"

struct simulated {
	struct gn_topology *topology;
	struct gn_sim_result result;
};

/* Load and simulate @file; on failure, print an error message and exit. Release @s with simulate_done(). */
static inline void simulate(struct simulated *s, const char *file, const char *const *sets, size_t n_sets,
			    uint64_t seed)
{
	const struct gn_load_options load = {
		.file = file,
		.sets = sets,
		.n_sets = n_sets,
		.seed = &seed,
		.find_protocol = gn_plugin_find,
		.protocol_at = gn_protocol_at,
	};
	struct gn_diag_lines mistakes = { 0 };
	struct gn_err err = { "out of memory" };

	*s = (struct simulated){ 0 };
	if (gn_topology_load(&load, &s->topology, &mistakes)) {
		for (size_t i = 0; i < mistakes.n; i++)
			fprintf(stderr, "%s\n", mistakes.lines[i]);
		exit(1);
	}
	const struct gn_sim_options o = { .topology = s->topology };

	if (gn_sim_run(&o, &s->result, &err)) {
		fprintf(stderr, "%s: seed %llu: %s\n", file, (unsigned long long)seed, err.text);
		exit(1);
	}
}

static inline void simulate_done(struct simulated *s)
{
	gn_sim_result_done(&s->result);
	gn_topology_free(s->topology);
}

/* Return the time in periods at which ceil(q n) of the n counted members had received @event, or infinity
 * if that never happened. */
static inline double simulate_first(const struct simulated *s, uint32_t event, double q)
{
	const struct gn_sim_curve *c = &s->result.curves[event];
	const double level = ceil(q * s->result.counted - 1e-9);

	for (size_t i = 0; i < c->n; i++) {
		if (c->points[i].informed >= level)
			return (double)c->points[i].t / (double)s->topology->gossip.period;
	}
	return INFINITY;
}

/* Return the interpolated time in periods at which the coverage curve of @event crosses the fraction @q of
 * the counted members, or infinity if it never does. */
static inline double simulate_crossing(const struct simulated *s, uint32_t event, double q)
{
	const struct gn_sim_curve *c = &s->result.curves[event];
	double t = c->n ? gn_sim_crossing(c, fmax(1, q * s->result.counted)) : -1;

	return t < 0 ? INFINITY : t / (double)s->topology->gossip.period;
}

#endif
