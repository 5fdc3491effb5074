/* SPDX-License-Identifier: MIT */
/* The state of a live run, shared by the source files that implement gn_emulate(). */
#ifndef GN_LIVE_EMULATION_H
#define GN_LIVE_EMULATION_H

#include "live/net/tree_watch.h"
#include "live/capture/capture.h"
#include "live/clients/clients.h"
#include "live/process/commands.h"
#include "live/process/dependencies.h"
#include "live/distributed/reporter.h"
#include "live/emulate.h"
#include "live/event_relay.h"
#include "live/fidelity/losses.h"
#include "live/services.h"
#include "live/fidelity/monitor.h"
#include "live/fidelity/shaper_load.h"
#include "live/usage/usage.h"
#include "util/signals.h"

#define GN_TICK		     (50 * GN_MSEC) /* interval for draining, monitoring and reporting */
#define GN_DRAIN_BUDGET	     (2 * GN_MSEC)  /* maximum drain time per tick, because nodes wait for this CPU */
#define GN_WAIT_INTERVAL     (5 * GN_MSEC)
#define GN_START_ALL_TIMEOUT (100 * GN_SEC) /* for starting all node processes */

/* The coordinator of a distributed run lacks the parts that belong to the nodes' machine, and an agent lacks
 * the collector and the scheduler of commands. */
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
	struct gn_reporter *reporter;  /* of an agent */
	struct gn_event_relay *events; /* NULL in a local run */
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
	struct gn_descriptor signalled, extra, messages;
	bool interrupted;
	bool is_stopping;      /* the coordinator has told this agent to stop */
	uint32_t failed_node;  /* as in struct gn_outcome */
	uint32_t lost;	       /* number of nodes whose process died unexpectedly or had to be killed */
	const char *lost_node; /* name of one of the lost nodes */
	enum gn_failure failure;
	struct gn_err failure_reason; /* of the first failure of that kind */
	gn_time interrupted_at;
	gn_time asked_to_end; /* when the user ended a run with `until: exited`; 0 until then */
	gn_dur grace_period;  /* how long after an interrupt the current wait may last */
	struct gn_cancel_check cancel, store_cancel;
	bool settled; /* all datagrams in flight at the end have arrived */
	/* when gn_emulate() began, the network was built, and all nodes were ready */
	gn_time began, wired, ready;
	gn_time start, ended;
	gn_dur sampling_time; /* how long it takes to sample the load of the machine */
	gn_time committed;
	gn_time schedule_done; /* when the schedule finished; 0 until then */
	bool links_empty;      /* the links were empty at the last poll after the schedule finished */
	/* The nodes' ring buffers may overflow, so the main loop runs again without waiting for its timer. */
	bool behind;
};

/* Execute one side of a distributed run. Like a local run, each consists of the steps below. */
int gn_coordinator_run(struct emulation *e, struct gn_outcome *ret, struct gn_err *err);
int gn_agent_run(struct emulation *e, struct gn_err *err);

/* ---- status and failures ---- */

void gn_emulation_show(struct emulation *e, const char *phase, uint32_t done, uint32_t total);

/* Make the run end as failed. It continues meanwhile. gn_emulation_fail() also tells the user. */
void gn_emulation_record_failure(struct emulation *e, enum gn_failure failure, const char *reason);
void gn_emulation_fail(struct emulation *e, enum gn_failure failure, const char *reason);

/* Count @node among those that did not take part until the end. */
void gn_emulation_count_lost(struct emulation *e, uint32_t node);

/* Reap one node process, but only after a SIGCHLD, because waiting makes the kernel scan all children.
 * Return: as gn_nodes_reap(). */
int gn_emulation_next_death(struct emulation *e, uint32_t *ret_member, struct gn_err *why);

/* Record and report that a process of @node died unexpectedly @t ns after the start. The run continues
 * without it. Call gn_collector_forget() afterwards. */
int gn_emulation_lose_node(struct emulation *e, uint32_t node, uint32_t member, int64_t t, struct gn_err *why,
			   struct gn_err *err);

/* Record that a CPU limit has throttled the node of the process with the index @runner. */
void gn_emulation_note_throttled(struct emulation *e, uint32_t runner);

/* ---- setup ---- */

/* Plan the node processes and their dependencies. gn_emulation_set_up() includes this step. */
int gn_emulation_init_nodes(struct emulation *e, struct gn_err *err);

/* Build this machine's network, start its nodes, and wait until they are ready. Only an agent has a @barrier.
 */
int gn_emulation_set_up(struct emulation *e, const struct gn_barrier *barrier, struct gn_err *err);

/* Return an error if the startup was interrupted or a program can never start. */
int gn_emulation_check_startup(const struct emulation *e, struct gn_err *err);

/* Like gn_emulation_check_startup(), and also poll this machine's nodes. */
int gn_emulation_poll_starting(struct emulation *e, struct gn_err *err);

/* Return by when the nodes must be ready if their processes were started at @began. */
gn_time gn_emulation_ready_deadline(const struct emulation *e, gn_time began);

/* ---- running ---- */

/* Wake the nodes. Return: how far ahead e->start must be. */
gn_dur gn_emulation_wake_nodes(struct emulation *e);

/* Give the nodes e->start, and return shortly before that time. */
void gn_emulation_release_nodes(struct emulation *e);

/* Create the collector and the executors of the schedule for a run that starts at e->start. */
int gn_emulation_begin(struct emulation *e, struct gn_err *err);

/* The periodic work of the main loop. Return: 0; 1 if the run is over, with the reason in @ending; or -Exxx.
 */
typedef int gn_emulation_tick(void *context, enum gn_ending *ending, struct gn_err *err);

/* Execute the schedule and call @tick until the run is over. */
int gn_emulation_loop(struct emulation *e, gn_emulation_tick *tick, void *context, enum gn_ending *ending,
		      struct gn_err *err);

/* The two halves of a tick: watching this machine's network and nodes, and storing their records. */
int gn_emulation_poll_machine(struct emulation *e, struct gn_err *err);
int gn_emulation_collect(struct emulation *e, enum gn_ending *ending, struct gn_err *err);

/* ---- ending; @r is the result of the run so far, and an earlier error is returned unchanged ---- */

/* Accept no more faults, and set e->ended. */
void gn_emulation_end_schedule(struct emulation *e, int r);

/* Silence the gossip processes, take the measures and end the clients. @split: see gn_clients_finish(). */
int gn_emulation_stop_sending(struct emulation *e, int r, const char *split, enum gn_ending *ending,
			      struct gn_err *err);

/* Wait for the datagrams in flight, and set e->settled. */
void gn_emulation_await_silence(struct emulation *e, gn_dur longest_link);

/* Read the link counters, evaluate the checks, and end the capture and the commands. */
int gn_emulation_inspect(struct emulation *e, int r, enum gn_ending *ending, struct gn_err *err);

/* Stop the node processes, and report how they ended. Return: a node that had to be killed, or GN_NONE. */
uint32_t gn_emulation_stop_nodes(struct emulation *e);

/* Complete run.db, and store the outcome in @ret on success. */
int gn_emulation_finish(struct emulation *e, int r, enum gn_ending ending, struct gn_outcome *ret,
			struct gn_err *err);

/* ---- run.db and the conditions for the end ---- */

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
