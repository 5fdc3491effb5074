/* SPDX-License-Identifier: MIT */
/* Execution of a study (a parameter sweep of many runs) by remote workers that receive the runs from an
 * AMQP broker. */
#pragma once

#include "remote/amqp/broker.h"
#include "study/execution/work.h"
#include "util/json_fields.h"

struct gn_queue_study_options {
	struct gn_broker *broker; /* not yet connected */
	const char *const *with;  /* extra files for every job; see gn_job_describe() */
	json_t *verified;	  /* see gn_job_dispatcher_init() */
};

/* Execute the runs of a study (a parameter sweep) that have no result yet, by sending them to workers
 * through an AMQP broker. The context argument is a struct gn_queue_study_options. */
gn_study_executor gn_queue_study;
