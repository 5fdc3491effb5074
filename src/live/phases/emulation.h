/* SPDX-License-Identifier: MIT */
/*
 * The steps of a live run in the current kernel, and the state that they share: building the network,
 * starting the nodes, executing the schedule, collecting records and writing run.db. A role (live/roles) puts
 * the steps in order, and supplies the operations in which the processes of a run differ.
 */
#pragma once

#include "live/distributed/messages.h"
#include "live/environment/environment.h"
#include "live/faults/commands.h"
#include "live/faults/publish.h"
#include "live/fidelity/losses.h"
#include "live/fidelity/monitor.h"
#include "live/net/routes.h"
#include "live/net/tree_watch.h"
#include "live/phases/feature.h"
#include "live/process/dependencies.h"
#include "util/log.h"
#include "util/signals.h"

#define GN_TICK		     (50 * GN_MSEC) /* interval for draining, monitoring and reporting */
#define GN_DRAIN_BUDGET	     (2 * GN_MSEC)  /* maximum drain time per tick, because nodes wait for this CPU */
#define GN_WAIT_INTERVAL     (5 * GN_MSEC)
#define GN_START_ALL_TIMEOUT (100 * GN_SEC) /* for starting all node processes */

/* The reason why a run ended, stored as `ended_by` in table `meta`. */
enum gn_ending { GN_ENDED_DURATION, GN_ENDED_INFORMED, GN_ENDED_DONE, GN_ENDED_INTERRUPT, GN_ENDED_FAILURE };

/* The causes for which a run ends as failed, in ascending order of precedence. The key `failure` in table
 * `meta` stores the name of the highest one. */
enum gn_failure {
	GN_FAILURE_NONE,
	/* a program violated an assertion, and the run is complete */
	GN_FAILURE_ASSERTION,
	GN_FAILURE_SCHEDULE, /* an entry found no node, or did not cause the crash that it expects */
	GN_FAILURE_SUPPORT,  /* a daemon, client or supervisor failed, or a dependency was not met */
	GN_FAILURE_ERROR,    /* an error ended the run early */
	GN_FAILURE_CRASH,    /* a node's process died, hung, or did not end as its `expect` key requires */
	GN_FAILURE_DISK,     /* the nodes ran out of disk space */
	GN_FAILURE_MACHINE,  /* a machine of a distributed run was lost */
	GN_FAILURE_MEMORY,   /* the guest kernel ran out of memory */
	GN_FAILURES
};

extern const char *const gn_failure_names[GN_FAILURES];

/* How a live run ended, and its fidelity verdict: whether the emulation was accurate enough to trust. */
struct gn_outcome {
	enum gn_ending ending;
	struct gn_fidelity_verdict verdict;
	enum gn_failure failure;
	struct gn_err reason; /* of the first failure of that kind */
	uint32_t failed_node; /* the last node whose process died unexpectedly, or GN_NONE */
	bool needs_real_disk; /* a limit of the model of a disk may have caused the failure */
};

struct emulation;

/* What differs between a local run, a run in the guest kernel, a coordinator and an agent. */
struct gn_role {
	/* Execute the steps below. */
	int (*run)(struct emulation *e, struct gn_err *err);

	/* ---- reporting to the user ---- */

	void (*show)(struct emulation *e); /* e->status: about ten times per second, and at each new phase */
	void (*log)(void *context, enum gn_log_level level, const char *text); /* with the options' context */
	/* Return whether the run continues for now despite an interrupt; or NULL. */
	bool (*defers_interrupt)(struct emulation *e, enum gn_signals_request request);

	/* ---- serving `gossipnet exec` and manual faults ---- */

	void (*serve_network)(struct emulation *e); /* e->net has been built; or NULL */
	void (*stop_serving)(struct emulation *e);  /* e->net, if it exists, is about to be freed */
	void (*serve_debugger)(
		struct emulation *e); /* in virtual time, a replay has stopped for its command */

	/* ---- sharing the work of a distributed run ---- */

	/* gn_dependencies_decide() or gn_dependencies_obey() */
	int (*begin_dependencies)(struct gn_dependencies *d, struct gn_err *err);
	/* Make the new fault injector send its actions to the agents, or take them from the coordinator; or
	 * NULL. */
	void (*distribute_faults)(struct gn_live_faults *faults);

	/* ---- for a role with a collector ---- */

	void (*serve_faults)(struct emulation *e, bool serves); /* begin or end that */
	bool (*wait_for_store)(void *e);			/* the cancel callback of the store */

	/* ---- for a role with nodes ---- */

	/* Create e->net, and call gn_emulation_on_links(). */
	int (*build_network)(struct emulation *e, struct gn_err *err);
	/* Return by when the nodes must be ready if their processes were started at @began. */
	gn_time (*ready_deadline)(const struct emulation *e, gn_time began);
	/* Pass on what the programs have done, if another process decides on their dependencies; or NULL. */
	void (*report_progress)(struct emulation *e);
	/* Empty the nodes' ring buffers for a moment while the run waits for a feature; NULL if the event
	 * loop does that. */
	bool (*drain)(struct emulation *e); /* false if the store has failed */
	/* Report that a process has died unexpectedly. */
	void (*lose_node)(struct emulation *e, struct gn_death_message *death);
	/* Report that a CPU limit has throttled the node of the process with the index @runner. */
	void (*note_throttled)(struct emulation *e, uint32_t runner);
	/* Fetch the CPU load of the machine, if the current kernel cannot see it; otherwise NULL. */
	void (*get_host_load)(struct emulation *e, struct gn_cpu_stats *ret);
};

/* Shared memory through which the parent of a run can end that run before its duration. */
struct gn_run_control {
	_Atomic gn_time start; /* time zero, or 0 before the run has begun */
	_Atomic bool ends;
	_Atomic bool
		is_ready; /* the check `eventually: ready` would pass now, and no operation is in progress */
	bool ends_at_crash;
	bool needs_real_disk; /* as in struct gn_outcome, once the run has ended */
};

/* How a replay continues differently from the time @at on. If all fields are zero, it does not. */
struct gn_branch {
	gn_time at;
	bool has_seed;
	uint64_t seed;
	struct gn_omitted_faults omitted;
};

static inline bool gn_branches(const struct gn_branch *b)
{
	return b->has_seed || b->omitted.all || b->omitted.n;
}

/* The phase in which a stopped replay waits for its command. */
#define GN_PHASE_DEBUGGING "debugging"

/* What a replay or a hunt asks of a run in virtual time. */
struct gn_replay_options {
	bool is_stepped; /* the run waits for each GN_ADVANCE_VERB, and accepts the other requests meanwhile
			  */
	bool stops;	 /* at @stop_at, the run describes its processes and is interrupted */
	gn_time stop_at;
	bool is_before_crash; /* a thread crashes one nanosecond after @stop_at */
	uint32_t node;	      /* the only one to describe, or GN_NONE */
	/* Unless NULL, this command runs in @node instead. Only the host may follow these two pointers. */
	char *const *command;
	int *command_status; /* receives its exit status */
	bool is_outside;     /* the command shares only the node's network */
	struct gn_branch branch;
};

struct gn_emulation_options {
	const struct gn_role *role;
	void *context; /* for the operations of the role */
	const struct gn_topology *topology;
	const char *dir; /* result directory, in which run.db is created; an absolute path */
	struct gn_environment environment;
	struct gn_replay_options replay;
	/* In a distributed run, the connections to the agents or to the coordinator; otherwise NULL. */
	struct gn_dispatcher *dispatcher;
	struct gn_run_control *control;	    /* or NULL */
	struct gn_feature *features;	    /* from gn_features_new() */
	struct gn_control_server *server;   /* NULL in an agent and in the guest kernel */
	const struct gn_test_command *test; /* or NULL */
};

/* The coordinator of a distributed run lacks the parts that belong to the nodes' machine, and an agent lacks
 * the collector and the scheduler of commands. */
struct emulation {
	const struct gn_emulation_options *o;
	const struct gn_topology *t;
	struct gn_status status;
	struct gn_outcome outcome;
	struct gn_network *net;
	struct gn_tree_watch *trees;
	struct gn_route_watch *routes;
	struct gn_nodes nodes;
	struct gn_dependencies *dependencies;
	struct gn_err cannot_start; /* the first dependency that failed before time zero, or "" */
	struct gn_store *store;
	struct gn_collector collector;
	struct gn_event_relay *events; /* NULL in a local run */
	struct gn_live_faults *faults;
	struct gn_command_runners *runners;
	struct gn_live_commands *commands;
	struct gn_cgroups *cgroups;
	struct gn_fault_support support; /* the features fill this in */
	const int *given_namespaces;	 /* a feature may set gn_build_options.given here */
	struct gn_fidelity_monitor monitor;
	struct gn_measures measures;
	struct gn_losses losses;
	struct gn_signals signals;
	struct gn_event_loop loop;
	struct gn_descriptor signalled, messages;
	struct gn_timer tick, recheck;
	int hosts;		/* descriptor of the generated /etc/hosts */
	struct gn_measure lost; /* the nodes whose process died unexpectedly or had to be killed */
	gn_time interrupted;	/* when the run was interrupted; 0 until then */
	gn_time asked_to_end;	/* when the user or the test command ended the run regularly; 0 until then */
	gn_dur grace_period;	/* how long after an interrupt the current wait may last */
	struct gn_cancel_check cancel, store_cancel;
	bool settled; /* all datagrams in flight at the end have arrived */
	/* when gn_emulate() began, the network was built, and all nodes were ready */
	gn_time began, wired, ready;
	gn_time start, ended;
	gn_time runs_until; /* when the main loop stops executing the schedule */
	gn_time committed;
	gn_time schedule_done; /* when the schedule finished; 0 until then */
	bool links_empty;      /* the links were empty at the last poll after the schedule finished */
	/* The nodes' ring buffers may overflow, so the main loop runs again without waiting for its timer. */
	bool behind;
};

/* Execute a live run in the role of @o. SIGINT and SIGTERM end it early, and the result is kept. After an
 * error, run.db, if it exists, holds the data recorded so far, and only .failed_node of @ret is valid. */
int gn_emulate(const struct gn_emulation_options *o, struct gn_outcome *ret, struct gn_err *err);

/* Return the command's exit status for the @outcome of the run @o. If the run was interrupted or its fidelity
 * verdict is invalid, also log that. */
int gn_emulation_exit_status(const struct gn_emulation_options *o, const struct gn_outcome *outcome);

/* ---- waiting ---- */

/* Have the event loop call the handler of @d when its descriptor is readable. */
int gn_emulation_watch(struct emulation *e, struct gn_descriptor *d, struct gn_err *err);

/* Cancel callbacks for the struct emulation @e. The first runs the event loop, the second does so for a
 * wait that can be long, and the third only handles signals. */
bool gn_emulation_wait(void *e);
bool gn_emulation_wait_for_exits(void *e);
bool gn_emulation_wait_for_signal(void *e);

/* ---- access to the nodes of the struct emulation @e, as in struct gn_control_network ---- */

int gn_emulation_netns(void *e, const char *node, struct gn_err *err);
int gn_emulation_program(void *e, const char *node);
void gn_emulation_count(void *e, uint32_t first, struct gn_pack *p);

/* Execute a request of the control socket, while faults are served. Return: as gn_live_faults_manual(). */
int gn_emulation_request(void *e, const char *text, struct gn_acted *ret, struct gn_err *err);

struct gn_exec_server;
struct gn_machine_clock;

/* Create the server for the commands of `gossipnet exec` that arrive on @channel. @clock is that of an agent,
 * or NULL. */
int gn_emulation_exec_server(struct emulation *e, struct gn_channel *channel,
			     const struct gn_machine_clock *clock, struct gn_exec_server **ret,
			     struct gn_err *err);

/* ---- status and failures ---- */

void gn_emulation_show(struct emulation *e, const char *phase, uint32_t done, uint32_t total);

/* Pass @text to the user of the struct emulation @e. */
void gn_emulation_warn(void *e, const char *text);
void gn_emulation_error(void *e, const char *text);

/* Make the run end as failed. It continues meanwhile. gn_emulation_fail() also tells the user. */
void gn_emulation_record_failure(struct emulation *e, enum gn_failure failure, const char *reason);
void gn_emulation_fail(struct emulation *e, enum gn_failure failure, const char *reason);

/* Count @node among those that did not take part until the end. */
void gn_emulation_count_lost(struct emulation *e, uint32_t node);

/* Reap one node process, but only after a SIGCHLD, because waiting makes the kernel scan all children.
 * Return: as gn_nodes_reap(). */
int gn_emulation_next_death(struct emulation *e, uint32_t *ret_member, struct gn_err *why);

/* Record and report a @death, whose time is on this machine's clock. The run continues without the process.
 * Call gn_collector_forget() afterwards. */
void gn_emulation_lose_node(struct emulation *e, struct gn_death_message *death);

/* Report nodes that died unexpectedly. */
void gn_emulation_reap(struct emulation *e);

/* ---- setup ---- */

/* Plan the node processes and their dependencies. gn_emulation_set_up() includes this step. */
int gn_emulation_init_nodes(struct emulation *e, struct gn_err *err);

/* Build this machine's network, start its nodes, and wait until they are ready. */
int gn_emulation_set_up(struct emulation *e, struct gn_err *err);

/* The callback of gn_network_build() for the struct emulation @e, which starts the nodes that are wired. */
int gn_emulation_on_building(void *e, const struct gn_network *net, uint32_t wired, struct gn_err *err);

/* Begin to watch e->net, whose links now work, and hand it to the features. */
int gn_emulation_on_links(struct emulation *e, struct gn_err *err);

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

/* The part of gn_emulation_begin() that an agent needs, which has a @reporter instead of a @collector. */
int gn_emulation_begin_faults(struct emulation *e, struct gn_collector *collector,
			      struct gn_reporter *reporter, struct gn_err *err);

/* Run the event loop once, until @deadline at the latest. Return within @interval after any process of
 * gossipnet has recorded something; in real time, that is assumed to happen all the time. */
void gn_emulation_await_activity(struct emulation *e, gn_dur interval, gn_time deadline);

/* Execute the schedule, and call @tick periodically until it returns 1 because the run is over, or an error.
 */
int gn_emulation_loop(struct emulation *e, int (*tick)(void *context, struct gn_err *err), void *context,
		      struct gn_err *err);

/* The two halves of a tick: watching this machine's network and nodes, and storing their records. */
int gn_emulation_poll_machine(struct emulation *e, struct gn_err *err);
int gn_emulation_collect(struct emulation *e, struct gn_err *err);

/* ---- ending; @r is the result of the run so far, and an earlier error is returned unchanged ---- */

/* Accept no more faults, and set e->ended. */
void gn_emulation_end_schedule(struct emulation *e, int r);

/* Silence the gossip processes, take the measures and let the features finish. */
void gn_emulation_stop_sending(struct emulation *e, int r);

/* Wait until no datagram has arrived for @silence, and set e->settled. */
#define GN_SILENCE_MARGIN (30 * GN_MSEC) /* beyond the delay of the links, for scheduling the processes */
void gn_emulation_await_silence(struct emulation *e, gn_dur silence);

/* Read the link counters, evaluate the checks, and end the commands. */
int gn_emulation_inspect(struct emulation *e, int r, struct gn_err *err);

/* Stop the node processes, and report how they ended. Return: a node that had to be killed, or GN_NONE. */
uint32_t gn_emulation_stop_nodes(struct emulation *e);

/* Complete run.db and e->outcome. */
int gn_emulation_finish(struct emulation *e, int r, struct gn_err *err);

/* ---- run.db and the conditions for the end ---- */

/* Create the result database run.db, and write the metadata that is known at the start of the run. */
int gn_emulation_open_result(struct emulation *e, struct gn_err *err);

/* Write the final rows and the fidelity verdict to run.db, and close it. */
int gn_emulation_close_result(struct emulation *e, struct gn_err *err);

/* Handle a signal by which the user asks to end the run. */
void gn_emulation_interrupt(struct emulation *e);

/* End the run because its test command has exited. */
void gn_emulation_end_test(struct emulation *e, bool was_interrupted);

/* Return whether the live run should end now, and if so store the reason in e->outcome. Call this function
 * once per timer tick of the main loop. */
bool gn_emulation_is_over(struct emulation *e);

/* Return from when the mere passing of time can change the result of gn_emulation_is_over(), or GN_NEVER. */
gn_time gn_emulation_may_end_from(const struct emulation *e);

/* Return the largest sum of delay and jitter of any link direction. */
gn_dur gn_emulation_longest_link(const struct emulation *e);
