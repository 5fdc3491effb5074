/* SPDX-License-Identifier: MIT */
/* How much waits at a broker. */
#ifndef GN_QUEUE_BACKLOG_H
#define GN_QUEUE_BACKLOG_H

#include "amqp/broker.h"

struct gn_backlog {
	struct gn_queue_counts counts;
	gn_dur job;  /* the mean of the last ones; GN_NEVER: there were none */
	gn_dur wait; /* until all that wait have begun; GN_NEVER: unknown */
};

/* Once for each kind and connection. */
int gn_backlog_read(struct gn_broker *b, bool live, struct gn_backlog *ret, struct gn_err *err);

#endif
