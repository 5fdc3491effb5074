/* SPDX-License-Identifier: MIT */
/* The state of a live run, shared by the source files that implement gn_emulate(). */
#ifndef GN_LIVE_EMULATION_H
#define GN_LIVE_EMULATION_H

#include "live/net/tree_watch.h"
#include "live/capture/capture.h"
#include "live/clients/clients.h"
#include "live/process/commands.h"
#include "live/process/dependencies.h"
#include "live/emulate.h"
#include "live/fidelity/losses.h"
#include "live/services.h"
#include "live/fidelity/monitor.h"
#include "live/fidelity/shaper_load.h"
#include "live/usage/usage.h"
#include "util/signals.h"

struct emulation {
	const struct gn_emulation_options *o;
	const struct gn_topology *t;
	struct gn_status status;
	struct gn_network *net;
	struct gn_tree_watch *trees;
	struct gn_nodes nodes;
	struct gn_dependencies *dependencies;
	struct gn_err cannot_start; /* the first dependency that failed before time zero, or "" */
	struct gn_store *store;
	struct gn_collector collector;
	struct gn_live_faults *faults;
	struct gn_supervisors *supervisors;
	struct gn_live_commands *commands;
	struct gn_clients *clients;
	struct gn_services *services; /* NULL unless this is an Ethernet topology */
	struct gn_cgroups *cgroups;
	struct gn_clock_disk *clock_disk; /* NULL if no node is prepared for clock or disk faults */
	struct gn_live_capture *capture;  /* NULL without packet capture */
	struct gn_usage *usage;		  /* NULL if resources are not recorded */
	struct gn_fidelity_monitor monitor;
	struct gn_measures measures;
	struct gn_losses losses;
	struct gn_shaper_rate shaper_rate;
	struct gn_signals signals;
	struct gn_event_loop loop;
	struct gn_descriptor signalled, extra;
	bool interrupted;
	uint32_t failed_node;  /* as in struct gn_outcome */
	uint32_t lost;	       /* number of nodes whose process died unexpectedly or had to be killed */
	const char *lost_node; /* name of one of the lost nodes */
	enum gn_failure failure;
	struct gn_err failure_reason; /* of the first failure of that kind */
	gn_time interrupted_at;
	gn_time asked_to_end; /* when the user ended a run with `until: exited`; 0 until then */
	gn_dur grace_period;  /* how long after an interrupt the current wait may last */
	struct gn_cancel_check cancel;
	bool settled; /* all datagrams in flight at the end have arrived */
	/* when gn_emulate() began, the network was built, and all nodes were ready */
	gn_time began, wired, ready;
	gn_time start, ended;
	gn_time committed;
	gn_time schedule_done; /* when the schedule finished; 0 until then */
	bool links_empty;      /* the links were empty at the last poll after the schedule finished */
	/* The nodes' ring buffers may overflow, so the main loop runs again without waiting for its timer. */
	bool behind;
};

/* Create the result database run.db, and write the metadata that is known at the start of the run. */
int gn_emulation_open_result(struct emulation *e, struct gn_err *err);

/* Complete the result database run.db with the final rows and the fidelity verdict of the run. */
int gn_emulation_close_result(struct emulation *e, struct gn_outcome *outcome, struct gn_err *err);

/* Handle a signal by which the user asks to end the run. */
void gn_emulation_interrupt(struct emulation *e);

/* Return whether the live run should end now, and if so store the reason in @ret. Call this function once
 * per timer tick of the main loop. */
bool gn_emulation_is_over(struct emulation *e, enum gn_ending *ret);

/* Return the largest sum of delay and jitter of any link direction. */
gn_dur gn_emulation_longest_link(const struct emulation *e);

#endif
