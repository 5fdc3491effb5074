/* SPDX-License-Identifier: MIT */
/* A machine that takes jobs from a broker: a process for each core, and one for live runs. */
#ifndef GN_QUEUE_WORKER_H
#define GN_QUEUE_WORKER_H

#include "amqp/broker.h"

enum { GN_WORKER_CORES_MAX = 1024 };

struct gn_worker_options {
	struct gn_broker *broker; /* not connected */
	unsigned cores;		  /* simulations at once */
	bool live;		  /* it takes live runs */
	bool trust;		  /* as in struct gn_job_options */
};

/* Until a signal asks for the end. Return: the exit status, or -Exxx. */
int gn_worker_run(const struct gn_worker_options *o, struct gn_err *err);

/* One of its processes, which takes the jobs of one queue, one at a time, until @patience runs out. */
int gn_worker_consume(const struct gn_worker_options *o, const char *name, bool live,
		      const struct gn_patience *patience, struct gn_err *err);

#endif
