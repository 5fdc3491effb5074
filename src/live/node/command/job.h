/* SPDX-License-Identifier: MIT */
/*
 * Execution of one shell command from the topology's schedule in one node: retries, detecting when a
 * background command is ready, and comparing the outcome with the expected one. This code runs in the runner
 * process that starts the node's commands.
 */
#pragma once

#include "live/node/command/runner.h"
#include "util/loop.h"

/* Why an attempt was killed. TIMEOUT and WITHIN are the time limits in the keys of those names. */
enum gn_job_kill_reason {
	GN_KILL_NONE,
	GN_KILL_TIMEOUT,
	GN_KILL_WITHIN,
	GN_KILL_NOT_READY,
	GN_KILL_POWER_OFF,
	GN_KILL_RUN_ENDED
};

struct gn_command_job {
	const struct gn_command_runner_options *o;
	struct gn_event_loop *loop;
	struct gn_command_job *next; /* next in the runner's list */
	const struct gn_command_plan *plan;
	struct gn_timer retry, deadline, probe;
	struct gn_command_report report;
	/* State of the current attempt. */
	pid_t pid;		   /* 0 after the process has exited, and for a hosted command */
	struct gn_descriptor host; /* the connection to the program's supervisor, or -1 */
	bool is_hosted;		   /* that supervisor has started the command */
	enum gn_job_kill_reason killed;
	bool found, printed_ready, was_idle;
	struct gn_descriptor pipe; /* output pipe, which descendants may keep open; -1 after EOF */
	struct gn_command_output output;
};

/* Start the job @j, which runs the shell command with index @command in the topology. The caller sets the
 * fields of @j up to .next and zeroes the rest; if it sets .killed to GN_KILL_POWER_OFF, the job fails. */
void gn_command_job_start(struct gn_command_job *j, uint32_t command);

/* Handle the exit of the job's process. @status is the wait() status. */
void gn_command_job_reaped(struct gn_command_job *j, int status);

/* Record that the command of job @j is being stopped because of a power loss or the end of the run. This
 * function signals only a hosted command; the caller signals all other processes. */
void gn_command_job_stop(struct gn_command_job *j, enum gn_job_kill_reason why);

void gn_command_job_signal_hosted(const struct gn_command_job *j, uint32_t signal);

void gn_command_report_send(int socket, const struct gn_command_report *r);
