/* SPDX-License-Identifier: MIT */
/* The worker daemon, which supervises the consumer processes that execute jobs from a broker: one per core
 * for simulations, and one for live runs. */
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

/*
 * Run one worker process, identified by @name: take jobs from the broker and execute them one at a time,
 * until the callback @cancel ends the loop. The jobs are live runs if @live is true, and otherwise
 * simulations.
 */
int gn_consumer_run(const struct gn_worker_options *o, const char *name, bool live,
		    const struct gn_cancel_check *cancel, struct gn_err *err);
