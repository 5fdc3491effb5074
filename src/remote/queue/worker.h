/* SPDX-License-Identifier: MIT */
/*
 * The worker daemon, which executes jobs from a broker. It runs one consumer process per core for
 * simulations and one for live runs. A consumer acknowledges a job only after the broker has confirmed the
 * message that replaces the job: the answer, a requeued copy, or a failure status.
 */
#pragma once

#include "remote/amqp/broker.h"

enum { GN_WORKER_CORES_MAX = 1024 };

struct gn_worker_options {
	struct gn_broker *broker;    /* not yet connected */
	unsigned cores;		     /* number of concurrent simulations */
	bool live;		     /* also accept live runs */
	bool trust;		     /* see struct gn_job_options */
	const char *kernel, *shaper; /* likewise */
};

/* Run the worker until it receives a termination signal. Return: the exit status, or -Exxx. */
int gn_worker_run(const struct gn_worker_options *o, struct gn_err *err);
