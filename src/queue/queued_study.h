/* SPDX-License-Identifier: MIT */
/* A study's runs by the workers of a broker. */
#ifndef GN_QUEUE_QUEUED_STUDY_H
#define GN_QUEUE_QUEUED_STUDY_H

#include "amqp/broker.h"
#include "study/work.h"

struct gn_queue_study_options {
	struct gn_broker *broker; /* not connected */
	const char *const *with;  /* as gn_job_describe() takes it */
};

/* Its context: those options. */
gn_study_maker gn_queue_study;

#endif
