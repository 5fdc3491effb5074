/* SPDX-License-Identifier: MIT */
/* Manages the life of a study (a parameter sweep) on an HPC cluster, from the creation of its working
 * directory through its array jobs to the cleanup. Commands are retried while the cluster is unreachable. A
 * local state file records the path of the remote directory, and a file in that directory records the job
 * IDs. A later gossipnet invocation can therefore resume an interrupted study. */
#pragma once

#include <limits.h>

#include "remote/batch/batch.h"
#include "remote/machine/scheduler.h"

enum { GN_SITE_ARRAYS = 4 };

struct gn_site {
	const struct gn_hpc_cluster *cluster;
	struct gn_machine machine;
	char state_file[PATH_MAX];
	char directory[PATH_MAX]; /* absolute remote path; empty if there is none */
	uint64_t study_hash;	  /* hash of the study and of the gossipnet version */
	/* inode of the local study directory, so that a copy of it does not reattach */
	uint64_t local_inode;
	uint32_t tasks;
	bool reached;	    /* a connection has succeeded, so later outages are waited out */
	bool keep;	    /* the remote directory may hold answers that were not fetched */
	gn_time down_since; /* start of the current outage, or 0 */

	const struct gn_cancel_check *cancel; /* tells whether the user has interrupted the study; or NULL */
	struct gn_cancel_check keep_waiting;  /* the cancel callback of @machine */
	gn_time interrupted;		      /* time at which the interrupt was noticed, or 0 */
	gn_time grace_since;		      /* start of the current grace period, or 0 */
	bool gave_up;			      /* after the interrupt, a command did not finish in time */

	const char *study_directory; /* local; borrowed */
	bool tasks_reduced;	     /* the user was warned about the scheduler's limit on arrays */
	char ids[GN_SITE_ARRAYS][GN_SCHEDULER_ID]; /* job IDs, newest first; unused entries are empty */
	/* state of the newest active job, or else of the newest job */
	enum gn_scheduler_state state;
	struct gn_scheduler_job logged; /* status with the last logged reason for waiting */
	gn_time submitted;
	unsigned failed_submissions; /* array jobs submitted since the caller last saw progress */
};

/* ---- the study's working directory ---- */

/*
 * Initialize @s, the state of a study (a parameter sweep) on the HPC cluster @c. If an earlier invocation
 * left a state file in the local @study_directory, load it so that the study can resume. That path and the
 * cancel callback @cancel must outlive @s.
 */
void gn_site_init(struct gn_site *s, const struct gn_hpc_cluster *c, const char *study_directory,
		  const struct gn_cancel_check *cancel);
/*
 * Create the study's working directory on the HPC cluster, or reuse the one from an earlier invocation,
 * and prepare it for running array jobs. If @login is not NULL, the jobs will fetch their work from that
 * AMQP broker.
 */
int gn_site_open(struct gn_site *s, const struct gn_batch *b, const struct gn_study_work *w,
		 const struct gn_broker_login *login, struct gn_err *err);
/* Cancel the study's array jobs and remove its remote directory, unless @w is a complete batch of a hunt. The
 * next batch then reuses the remote directory with its executable, and the workers of a broker. */
void gn_site_leave(struct gn_site *s, const struct gn_batch *b, const struct gn_study_work *w);

/*
 * Upload gossipnet and the job script to the study's working directory on the HPC cluster. @architecture
 * is the output of `uname -m` there. @live is true for live (not simulated) runs. @login holds the
 * credentials of the AMQP broker that supplies the work, or is NULL.
 *
 * The executable is accessible to other users, because the nodes of live runs have their own user IDs. It
 * is not replaced while an array job uses it. */
int gn_site_install(struct gn_site *s, const char *architecture, bool live,
		    const struct gn_broker_login *login, struct gn_err *err);

/* ---- remote commands with retries ---- */

/* Append a `cd` into the study's working directory on the HPC cluster to the shell script @script. Return:
 * the path of the gossipnet executable on the cluster, quoted for use in @script. */
const char *gn_site_enter(const struct gn_site *s, struct gn_script *script);
/* Run the shell script of @c on the HPC cluster, retrying while the cluster is unreachable. If the
 * script's exit status is not 0, return -EREMOTEIO with an error message that contains the text @failure. */
int gn_site_call(struct gn_site *s, struct gn_shell_call *c, const char *failure, struct gn_err *err);
/*
 * Sleep before contacting the HPC cluster again. The pause is a quarter of the time elapsed since @since,
 * at least one second but no more than the cluster's polling interval. Return: 0, or -ECANCELED if the
 * user cancels.
 */
int gn_site_backoff(const struct gn_site *s, gn_time since);

/* ---- array jobs ---- */

/* Query the scheduler for the state of the study's array jobs, and log changes. */
int gn_site_poll(struct gn_site *s, struct gn_err *err);
/*
 * Submit an array job with at most @jobs tasks to the HPC cluster's scheduler. If @live is true (the runs
 * are not simulated), request exclusive nodes. Return: 0; -EIO if the last three array jobs all ended
 * without progress; another -Exxx.
 */
int gn_site_submit(struct gn_site *s, uint32_t jobs, bool live, struct gn_err *err);
/* Cancel the newest array job if it was active when last seen, without querying the scheduler first. */
void gn_site_cancel_newest(struct gn_site *s);
