/* SPDX-License-Identifier: MIT */
/*
 * Execution of one shell command from the topology's schedule in one node: retries, detecting when a
 * background command is ready, and comparing the outcome with the expected one. This code runs in the
 * supervisor process that starts the node's commands.
 */
#ifndef GN_LIVE_NODE_COMMAND_JOB_H
#define GN_LIVE_NODE_COMMAND_JOB_H

#include "live/node/command/supervisor.h"
#include "util/loop.h"

/*
 * Why an attempt to run a command was killed: it exceeded the time limit in the command's `timeout` or
 * `within` key, it did not become ready in time, the node lost power, or the run ended. GN_KILL_NONE means
 * that it was not killed.
 */
enum gn_job_kill_reason {
	GN_KILL_NONE,
	GN_KILL_TIMEOUT,
	GN_KILL_WITHIN,
	GN_KILL_NOT_READY,
	GN_KILL_POWER_OFF,
	GN_KILL_RUN_ENDED
};

struct gn_command_job {
	const struct gn_command_supervisor_options *o;
	struct gn_event_loop *loop;
	struct gn_command_job *next; /* next in the supervisor's list */
	const struct gn_command_plan *plan;
	struct gn_timer retry, deadline, probe;
	struct gn_command_report report;
	/* State of the current attempt. */
	pid_t pid; /* 0 after the process has exited */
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
 * function sends no signal; the caller signals all processes. */
void gn_command_job_stop(struct gn_command_job *j, enum gn_job_kill_reason why);

/* Return whether a command's job can be freed: its final report has been sent to the main process, and its
 * output pipe is closed. */
static inline bool gn_command_job_is_finished(const struct gn_command_job *j)
{
	return j->report.ended && j->pipe.fd < 0;
}

void gn_command_report_send(int socket, const struct gn_command_report *r);

#endif
