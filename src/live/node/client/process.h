/* SPDX-License-Identifier: MIT */
/*
 * The client process: one instance of an entry of `clients:`. It is the init process of a PID namespace in
 * the node's sandbox. It is an instrument, so faults do not stop it, and the node's limits do not apply.
 *
 * It talks to the main process over a SOCK_SEQPACKET socket. It receives single orders, and sends batches of
 * records. It has the privileges of its commands, so the main process validates the records.
 */
#ifndef GN_LIVE_NODE_CLIENT_PROCESS_H
#define GN_LIVE_NODE_CLIENT_PROCESS_H

#include "live/node/enter.h"
#include "live/node/exchange/exchange.h"
#include "topo/clients/client.h"

struct gn_client_order {
	enum {
		GN_CLIENT_BEGIN,  /* the run starts at .t */
		GN_CLIENT_FINISH, /* the run ended at .t: wait for the requests in flight, and exit */
		GN_CLIENT_VERIFY, /* like GN_CLIENT_FINISH, but read the values back before the exit */
		GN_CLIENT_ABORT,  /* report the requests in flight as unfinished, and exit */
	} type;
	gn_time t; /* CLOCK_MONOTONIC */
};

enum gn_client_record_type {
	GN_CLIENT_READY,   /* the first record; .text is empty, or says why the client cannot run */
	GN_CLIENT_ALIVE,   /* sent regularly when there is nothing else to send */
	GN_CLIENT_REQUEST, /* a request has a result; .text is its detail */
	GN_CLIENT_LOST,	   /* the read-back did not find an acknowledged request's value */
	GN_CLIENT_VERDICT, /* the read-back is over; .text is empty, or says why it could not judge */
	GN_CLIENT_DONE,	   /* the last record */
};

struct gn_client_record {
	uint8_t type;	 /* enum gn_client_record_type */
	uint8_t outcome; /* enum gn_exchange_outcome */
	uint8_t unsent;	 /* 1: the client itself was unable to send the request */
	uint32_t number; /* of the request, from 0; for GN_CLIENT_VERDICT, the number of unverified values */
	uint32_t target; /* a node, or GN_NONE */
	gn_dur latency;
	gn_dur lateness_p99, lateness_max; /* GN_CLIENT_DONE: of the client itself */
	char text[GN_DETAIL_TEXT + 56];
};

enum { GN_CLIENT_BATCH = 40, GN_VALUE_TEXT_SIZE = 17 };

/* Write the $VALUE of a request: 16 letters and digits, which base64 decodes and encodes without change. */
void gn_client_value(uint32_t instance, uint32_t number, char ret[GN_VALUE_TEXT_SIZE]);

/* Return the planned time of a request, since the start of the run. The instances of a client are spread
 * evenly over the interval. */
static inline gn_time gn_client_planned(const struct gn_client_plan *c, uint32_t instance, uint32_t number)
{
	return c->start + (instance - c->first) * c->interval / c->n_nodes + number * c->interval;
}

struct gn_client_process_options {
	const struct gn_topology *topology;
	const struct gn_client_plan *plan;
	uint32_t instance, node;
	struct gn_enter enter;
	const char *result_dir; /* absolute */
	int socket;
	int parent; /* pidfd */
};

/* Call this in a new process that has all signals blocked and no open descriptors other than /dev/null and
 * those in @o. Return: the exit status for the process. */
int gn_client_process_main(const struct gn_client_process_options *o);

#endif
