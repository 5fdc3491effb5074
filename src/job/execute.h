/* SPDX-License-Identifier: MIT */
/* Carrying out a job that came from elsewhere. */
#ifndef GN_JOB_EXECUTE_H
#define GN_JOB_EXECUTE_H

#include "util/buffer.h"
#include "util/loop.h"

enum { GN_JOB_TRIES = 3 };

struct gn_job_options {
	const char *worker; /* its name in answers */
	bool trust;	    /* a live run may load a protocol as root, and name the users of programs */
	bool at_once;	    /* it does not wait for gn_job_turn() */
	const struct gn_patience *patience; /* is asked five times a second, and need not sleep; or NULL */
};

enum gn_job_ending {
	GN_JOB_DONE,
	GN_JOB_FAILED,	/* it may well fail anywhere */
	GN_JOB_REFUSED, /* this machine cannot: another version or architecture, a full disk, a package */
	GN_JOB_STOPPED, /* patience ran out */
};

/**
 * gn_job_run() - carry out a job in a process of its own, in a folder below $TMPDIR.
 * @ret: with GN_JOB_DONE the answer, the caller's.
 */
enum gn_job_ending gn_job_run(const struct gn_job_options *o, const char *job, size_t n,
			      struct gn_buffer *ret, struct gn_err *err);

#endif
