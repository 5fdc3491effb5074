/* SPDX-License-Identifier: MIT */
/* The dispatcher's format for the trials of a hunt. See HUNTS in gossipnet-queue(7). */
#ifndef GN_REMOTE_JOB_TRIALS_H
#define GN_REMOTE_JOB_TRIALS_H

#include "remote/job/dispatch.h"

extern const struct gn_job_format gn_trial_format;

#endif
