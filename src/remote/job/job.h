/* SPDX-License-Identifier: MIT */
/*
 * Packing of jobs and their results. A job is a topology together with all files that another machine
 * needs to run it. Every transport carries the same format. The worker unpacks the files below a directory
 * that stands for "/", so the paths in the topology need no rewriting.
 */
#pragma once

#include "remote/job/envelope.h"
#include "store/directory.h"

/*
 * Build the JSON description of a job that runs the topology @t on another machine, as a live run if @live
 * is true and otherwise as a simulation. The description lists the paths of the input files, without their
 * contents. @with is a NULL-terminated list of extra files and directories to send.
 * @shaper is the value of --shaper, or NULL. The caller owns *@ret.
 */
int gn_job_describe(const struct gn_topology *t, bool live, const char *shaper, const char *const *with,
		    json_t **ret, struct gn_err *err);

/* Add the sources of the bind mounts of @t to @description, and warn about writes that stay on other
 * machines.
 * @recipient says what gets a copy of its own. The sources that cannot be sent become "machine_paths". */
void gn_job_add_mounts(const struct gn_topology *t, const char *recipient, bool trust, json_t *description);

/*
 * Read the input files that a job @description from gn_job_describe() lists, and add them to @ret, the
 * message for the remote worker, without the directory that the member "excluded" names.
 * The caller releases @ret even after a failure. Return: 0; -EINVAL if a
 * file is missing or the job exceeds the member "max" of @description or else GN_JOB_MAX; another -Exxx.
 */
int gn_job_pack(const json_t *description, struct gn_envelope_writer *ret, struct gn_err *err);

/* Add the files of the result @directory of a run to the message @p. */
int gn_job_add_result(struct gn_envelope_writer *p, const char *directory, struct gn_err *err);

/* Serialize the result @directory of a run, with the run's exit @status and its error message @why, into
 * the message that a worker sends back to the submitter. The caller releases the buffer @ret. */
int gn_job_pack_result(const char *directory, int status, const char *why, struct gn_buffer *ret,
		       struct gn_err *err);

/* Serialize the logs in the result @directory of a failed run, as far as they fit into 4 MiB. @ret stays
 * empty if there are none. gn_job_unpack_result() extracts them. */
void gn_job_pack_logs(const char *directory, struct gn_buffer *ret);

/*
 * Extract the result files of a remotely executed run from the worker's message @answer into @directory.
 * Return: 0; -EBADMSG if a file does not match its hash or does not belong in a result directory; another
 * -Exxx.
 */
int gn_job_unpack_result(const struct gn_envelope *answer, const char *directory, struct gn_err *err);

/* Like gn_job_unpack_result(), for a directory that gn_result_dir_create() has just created. */
int gn_job_unpack_into(const struct gn_envelope *answer, const struct gn_result_dir *f, struct gn_err *err);
