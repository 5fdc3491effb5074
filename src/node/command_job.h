/* SPDX-License-Identifier: MIT */
/* One command in one node, in its keeper: its tries, when it is ready, and whether it is as expected. */
#ifndef GN_NODE_COMMAND_JOB_H
#define GN_NODE_COMMAND_JOB_H

#include "node/command_keeper.h"
#include "util/loop.h"

/* Why a try was ended. */
enum gn_job_cut { GN_CUT_NOT, GN_CUT_TIMEOUT, GN_CUT_WITHIN, GN_CUT_UNREADY, GN_CUT_RUN };

struct gn_command_job {
	const struct gn_command_keeper_options *o;
	struct gn_event_loop *loop;
	struct gn_command_job *next; /* the keeper's */
	const struct gn_command_plan *plan;
	struct gn_timer again, deadline, probe;
	struct gn_command_report report;
	/* Of the try at hand. */
	pid_t pid; /* 0: it has ended */
	enum gn_job_cut cut;
	bool found, said_ready, was_idle;
	struct gn_descriptor pipe; /* what it has left behind may write on; -1: all have closed it */
	struct gn_command_output output;
};

/* @j: zeros behind .next. */
void gn_command_job_start(struct gn_command_job *j, uint32_t command);

/* Its process has ended; @status: of wait(). */
void gn_command_job_reaped(struct gn_command_job *j, int status);

/* The run is over, and the caller is about to signal all processes. */
void gn_command_job_stop(struct gn_command_job *j);

/* It has been reported, and the loop has nothing of it. */
static inline bool gn_command_job_is_spent(const struct gn_command_job *j)
{
	return j->report.ended && j->pipe.fd < 0;
}

void gn_command_report_send(int socket, const struct gn_command_report *r);

#endif
