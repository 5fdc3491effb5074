/* SPDX-License-Identifier: MIT */
/* A live run while it goes on: what the files of gn_emulate() share. */
#ifndef GN_RUN_EMULATION_H
#define GN_RUN_EMULATION_H

#include "net/tree_watch.h"
#include "run/capture.h"
#include "run/commands.h"
#include "run/emulate.h"
#include "run/losses.h"
#include "run/services.h"
#include "run/watch.h"
#include "util/signals.h"

struct emulation {
	const struct gn_emulation_options *o;
	const struct gn_topology *t;
	struct gn_status status;
	struct gn_network *net;
	struct gn_tree_watch *trees;
	struct gn_nodes nodes;
	struct gn_store *store;
	struct gn_collector collector;
	struct gn_live_faults *faults;
	struct gn_command_keepers *keepers;
	struct gn_live_commands *commands;
	struct gn_services *services; /* NULL: it is no ethernet */
	struct gn_cgroups *cgroups;
	struct gn_live_capture *capture; /* NULL: no packets are captured */
	struct gn_watch watch;
	struct gn_measures measures;
	struct gn_losses losses;
	struct gn_signals signals;
	struct gn_event_loop loop;
	struct gn_descriptor signalled, extra;
	bool interrupted;
	uint32_t lost; /* nodes whose processes ended, or had to be killed, for no reason of ours .. */
	const char *lost_node; /* and one of them */
	bool disappointed;     /* a program has not done what was expected */
	gn_time interrupted_at;
	gn_dur go_on; /* so long after an interrupt the present wait may last */
	struct gn_patience patience;
	bool settled;		     /* what was under way at the end has arrived */
	gn_time began, wired, ready; /* of gn_emulate(), of the network, of all nodes */
	gn_time start, ended;
	gn_time committed;
	gn_time through;  /* since then the schedule is; 0: it is not */
	bool links_empty; /* at the last look after that */
	bool behind;	  /* rings threaten to run over: the next turn comes before its tick */
};

/* emulate_result.c: run.db with its first rows; and its last ones, with the verdict. */
int gn_emulation_open_result(struct emulation *e, struct gn_err *err);
int gn_emulation_close_result(struct emulation *e, struct gn_outcome *outcome, struct gn_err *err);

/* emulate_until.c: to be asked once a tick. @ret: why, if it is. */
bool gn_emulation_is_over(struct emulation *e, enum gn_ending *ret);

/* The longest that a link can hold back a datagram on its own. */
gn_dur gn_emulation_longest_link(const struct emulation *e);

#endif
