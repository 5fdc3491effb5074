/* SPDX-License-Identifier: MIT */
/*
 * One interface to a machine's batch scheduler, which submits, queries, lists and cancels jobs in the dialect
 * of Slurm, PBS or a plain shell. Each call runs a shell script on the machine and returns the error codes of
 * gn_shell_run_checked(). On a machine without a scheduler, jobs start immediately as plain processes, and
 * files in the machine's base directory track their state.
 *
 * The ID of a job that Slurm sent to a named cluster has the form NUMBER;CLUSTER, because job numbers are
 * unique only within a cluster.
 */
#pragma once

#include "remote/machine/shell.h"

enum { GN_SCHEDULER_ID = 128 };

struct gn_scheduler_request {
	/* remote directory to submit from, in the syntax of gn_script_path(); or NULL */
	const char *directory;
	const char *executable; /* remote path of the job script */
	const char *name;	/* job name, or NULL */
	uint32_t tasks;		/* size of the array job; 0: not an array */
	uint32_t nodes;		/* number of nodes; 0: the scheduler's default */
	gn_dur walltime;	/* time limit; 0: the machine's setting */
	bool exclusive;		/* do not share the nodes with other jobs */
	const char *id_file;	/* remote file to append the job ID to, in case the reply is lost; or NULL */
};

enum gn_scheduler_state {
	GN_SCHEDULED_UNKNOWN, /* the job never existed, or the scheduler no longer lists it */
	GN_SCHEDULED_QUEUED,
	GN_SCHEDULED_HELD,
	GN_SCHEDULED_RUNNING,
	GN_SCHEDULED_ENDING,
	GN_SCHEDULED_COMPLETED,
	GN_SCHEDULED_CANCELLED,
	GN_SCHEDULED_TIMEOUT,
	GN_SCHEDULED_FAILED,
};

/* The status of a Slurm or PBS job. If the tasks of an array job differ in state, the most active one is
 * reported; for example, the job counts as running if any task is running. */
struct gn_scheduler_job {
	const char *id; /* job ID, set by the caller */
	enum gn_scheduler_state state;
	int64_t walltime_s;	 /* time limit; -1: unlimited or unknown */
	int64_t queued_s, run_s; /* time spent queued and running; -1: unknown or not started */
	uint32_t nodes;		 /* number of compute nodes; 0: unknown */
	char reason[64];	 /* the scheduler's reason why the job is pending */
};

/* The jobs of all users, with each task of an array job as a separate job. Zero-initialize the struct. */
struct gn_scheduler_list {
	struct gn_scheduler_job *jobs;
	size_t n, cap;
	struct gn_shell_call call; /* its output holds the job IDs */
};

/* Find the largest number of tasks that an array job may have. *@ret receives 0 if the scheduler allows no
 * arrays, and UINT32_MAX if it reports no limit. */
int gn_scheduler_array_limit(struct gn_machine *m, uint32_t *ret, struct gn_err *err);
int gn_scheduler_submit(struct gn_machine *m, const struct gn_scheduler_request *q, char ret[GN_SCHEDULER_ID],
			struct gn_err *err);
/* Query the status of @n jobs. A malformed job ID yields the state UNKNOWN. */
int gn_scheduler_status(struct gn_machine *m, struct gn_scheduler_job *jobs, size_t n, struct gn_err *err);
/* Cancel the job @id. Return: 0; -EINVAL if @id is malformed; -Exxx. */
int gn_scheduler_cancel(struct gn_machine *m, const char *id, struct gn_err *err);

/* List the jobs that the scheduler currently knows. The caller releases @list even after a failure. */
int gn_scheduler_list_current(struct gn_machine *m, struct gn_scheduler_list *list, struct gn_err *err);
/* List the jobs between the times @from and @to, which have the syntax of sacct(1). The caller releases @list
 * even after a failure. */
int gn_scheduler_list_history(struct gn_machine *m, const char *from, const char *to,
			      struct gn_scheduler_list *list, struct gn_err *err);
uint32_t gn_scheduler_list_count(const struct gn_scheduler_list *list, enum gn_scheduler_state state);
void gn_scheduler_list_done(struct gn_scheduler_list *list);

static inline bool gn_scheduler_is_active(enum gn_scheduler_state state)
{
	return state >= GN_SCHEDULED_QUEUED && state <= GN_SCHEDULED_ENDING;
}

/* Return the name of a job state, such as "QUEUED". */
const char *gn_scheduler_state_name(enum gn_scheduler_state state);

/* Parse a walltime of the form [DAYS-]HOURS:MM:SS or MINUTES:SS. Return: seconds, or -1 if the text is
 * invalid. */
int64_t gn_walltime_parse(const char *text);
/* Buffer size for gn_walltime_text(). */
#define GN_WALLTIME_TEXT 32
/* Format @seconds as HH:MM:SS, the syntax of a batch job's time limit (walltime). Return: @buf. */
const char *gn_walltime_text(int64_t seconds, char buf[GN_WALLTIME_TEXT]);
