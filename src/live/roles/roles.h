/* SPDX-License-Identifier: MIT */
/* The roles in which a process takes part in a live run. Each is one file with one struct gn_role: local.c,
 * coordinator.c, agent.c and guest.c. The last two have their entry points in start.h. */
#pragma once

#include <limits.h>

#include "live/control/control.h"
#include "live/control/test_command.h"
#include "live/phases/emulation.h"
#include "store/directory.h"

/* ---- host.c ---- */

/* The process of `gossipnet run`, which has the terminal, the result directory and the control socket. The
 * nodes run in its own kernel, in the guest kernel, or on agents. */
struct gn_run {
	const struct gn_topology *topology; /* borrowed */
	struct gn_environment environment;
	struct gn_result_dir dir;
	struct gn_control_server *control;
	struct gn_descriptor control_ready;
	struct gn_feature *features;
	struct gn_feature_opening opening;
	struct gn_dispatcher *agents; /* borrowed; NULL unless this is the coordinator of a distributed run */
	struct gn_test_command *test; /* or NULL */
	struct gn_progress progress;
	struct gn_result_options wanted;
	struct gn_run_control *parent_control; /* or NULL */
	struct gn_replay_options replay;
	const struct gn_inputs *inputs;
	const char *kernel_release, *trace; /* as in struct gn_live_options */
	FILE *notify;			    /* stream that is notified when run.db exists, or NULL */
	bool has_database;		    /* run.db exists */
	bool was_interrupted;		    /* in a guest kernel */
	char phase[24];			    /* last phase shown */
	char guest_usage[200];	  /* a line of the summary that run.db lacks, since it does not repeat */
	uint32_t failed_node;	  /* as in struct gn_outcome */
	struct gn_err last_error; /* last error shown to the user */
};

/* Publish the status of the run to the progress line, the control socket and the log, and start or stop the
 * test command accordingly. Return: whether the run must end, because that command has just exited. */
bool gn_run_status(struct gn_run *r, const struct gn_status *s);

/* Write @text to the terminal and to the log of the struct gn_run @run, after ending the progress line. */
void gn_run_log(void *run, enum gn_log_level level, const char *text);

/* Handle the creation of the result database run.db: mark the result directory as the latest one, and
 * notify the process that waits on r->notify, if any. */
void gn_run_database(struct gn_run *r);

/* The operations of the roles whose context is a struct gn_run. */
int gn_host_serve_control(struct emulation *e, struct gn_err *err);
void gn_host_show(struct emulation *e);
bool gn_host_defers_interrupt(struct emulation *e, enum gn_signals_request request);
void gn_host_serve_nodes(struct emulation *e, void (*count)(void *e, uint32_t first, struct gn_pack *p));
void gn_host_stop_serving(struct emulation *e);
void gn_host_serve_faults(struct emulation *e, bool serves);

/* ---- conclude.c ---- */

/* Record a gap for each node that ran without one of its optional limits, and exceeded it. Return: 0 or
 * -Exxx. */
int gn_run_record_exceeded_limits(const struct gn_run *run, struct gn_err *err);

/* Record the outcome of the test command, which has ended, as the last check of run.db. */
int gn_run_judge_test(const struct gn_run *r, struct gn_err *err);

/* ---- outcome.c ---- */

struct gn_grades;
struct gn_live_options;

/* Save the JUnit reports. @status does not include the checks. Return: @status, or an error. */
int gn_run_report_junit(const struct gn_run *r, const struct gn_live_options *o, gn_time began, int status,
			struct gn_err *err);

/* Report failed commands from the result. This happens on the host, because the guest has a copy of the
 * topology file with different line numbers. Return: @status, or a worse status. */
int gn_run_report_commands(struct gn_run *r, int status, struct gn_err *err);

/* Report failed checks. Return: @status, or a worse status. */
int gn_run_report_checks(struct gn_run *r, int status, struct gn_grades *ret, struct gn_err *err);

/* Keep the logs of a run that has no result, unless it failed before it did anything. @err has the cause if
 * @status is negative; the caller shows it. */
void gn_run_end_failed_start(const struct gn_run *r, const struct gn_live_options *o, int status,
			     const struct gn_err *err);

/* ---- the roles ---- */

/* The context of these roles is a struct gn_run. */
extern const struct gn_role gn_local_role, gn_coordinator_role;

/* The payload of GN_MESSAGE_JOB. The guest executes the same program as the host. */
struct gn_guest_job {
	struct gn_environment environment;
	struct gn_replay_options replay;
	uint32_t uid, gid; /* for the nodes' programs, because the guest itself runs as root */
	char dir[PATH_MAX];
};

/* Boot a User-Mode Linux guest kernel and execute the live run @r in it. Return: the exit status, or a
 * negative errno with a message in @err. */
int gn_run_in_guest(struct gn_run *r, struct gn_err *err);

/* The two halves of a run on one machine, before and after run.db exists. The guest shares them, and the
 * operations of gn_local_role for the nodes. */
int gn_local_set_up(struct emulation *e, struct gn_err *err);
int gn_local_execute(struct emulation *e, struct gn_err *err);
