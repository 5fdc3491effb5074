/* SPDX-License-Identifier: MIT */
/* Executes the runs or trials of a job from another machine in a child process and a temporary directory, and
 * returns their answer. The job must come from the same build, because two builds with one version number may
 * produce different results. */
#pragma once

#include "remote/job/images.h"
#include "util/buffer.h"
#include "util/err.h"
#include "util/loop.h"

/* The temporary working directory of a job, below $TMPDIR. It is locked while in use, so that directories
 * of killed workers can be recognized and removed. */
struct gn_job_workdir {
	char *directory;
	int lock; /* file descriptor that holds the lock; initialize to -1 */
};

int gn_job_workdir_create(struct gn_job_workdir *p, struct gn_err *err);
void gn_job_workdir_remove(struct gn_job_workdir *p);
/* Remove @root from the paths in an error message, so that files have the names that the submitter uses. */
void gn_job_strip_root(const char *root, char *text);

enum { GN_JOB_ATTEMPTS = 3 };

struct gn_job_options {
	const char *worker; /* worker name to report in answers */
	bool trust;	    /* let live runs load protocol plugins as root and choose the users of programs */
	const char *kernel; /* the value of --kernel for live jobs, or NULL */
	const char *shaper; /* the value of --shaper for live jobs that do not choose one, or NULL */
	bool skip_lock;	    /* do not wait for the machine lock */
	const struct gn_cancel_check *cancel; /* optional cancel callback, polled five times per second */
	struct gn_layer_source layers;	      /* without it, a job can use only the layers in the cache */
};

enum gn_job_result {
	GN_JOB_DONE,
	GN_JOB_FAILED, /* the job would probably fail on any machine */
	/* this machine is unsuitable: wrong version or architecture, full disk, missing package */
	GN_JOB_REFUSED,
	GN_JOB_STOPPED, /* canceled through the cancel callback */
};

/**
 * gn_job_run() - execute a job received from another machine, in a child process and in a temporary
 * directory below $TMPDIR.
 * @job: the serialized job (a topology and its input files), @n bytes.
 * @ret: receives the serialized results to send back if GN_JOB_DONE is returned. If GN_JOB_FAILED is
 * returned, it receives the logs of the run, if there are any; see gn_job_pack_logs(). The caller releases
 * the buffer.
 */
enum gn_job_result gn_job_run(const struct gn_job_options *o, const char *job, size_t n,
			      struct gn_buffer *ret, struct gn_err *err);
