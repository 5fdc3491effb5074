/* SPDX-License-Identifier: MIT */
/* Judges the real paths between the machines of a distributed run by their transit times and their lost and
 * rejected datagrams. The results are warnings, measures of fidelity and rows of run.db. */
#pragma once

#include "live/channel/channel.h"
#include "live/fidelity/verdict.h"
#include "live/shaper/tunnel/tunnels.h"
#include "store/store.h"
#include "topo/machines/placement.h"

/* The arrays have an entry for each pair of machines, at reporting machine * n_machines + other machine. */
struct gn_machine_paths {
	const struct gn_topology *t; /* borrowed */
	struct gn_crossing *crossings;
	struct gn_tunnel_path *measured;
	struct gn_tunnel_counters *counters;
	uint32_t n_counted;		 /* machines that have reported their counters */
	struct gn_err slowest, lossiest; /* the details of the measures */
};

void gn_machine_paths_init(struct gn_machine_paths *p, const struct gn_topology *t);
void gn_machine_paths_done(struct gn_machine_paths *p);

/* Take an array of struct gn_tunnel_path or struct gn_tunnel_counters from the message @m of @machine. */
int gn_machine_paths_set_measured(struct gn_machine_paths *p, uint32_t machine,
				  const struct gn_channel_message *m);
int gn_machine_paths_set_counters(struct gn_machine_paths *p, uint32_t machine,
				  const struct gn_channel_message *m);

/* Before the run, pass to @warn which paths are too slow for their links or lose packets. Return: 0, or
 * -EHOSTUNREACH if a path that the run needs does not work. */
int gn_machine_paths_check(struct gn_machine_paths *p, void (*warn)(void *context, const char *text),
			   void *context, struct gn_err *err);

/* Set the fidelity measures of the paths, which borrow texts from @p. */
void gn_machine_paths_measure(struct gn_machine_paths *p, struct gn_measures *measures);

/* Write the table `tunnel`, and the numbers of rejected datagrams in `machine_stat`. */
void gn_machine_paths_write(const struct gn_machine_paths *p, struct gn_store *store);
