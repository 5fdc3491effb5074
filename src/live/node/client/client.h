/* SPDX-License-Identifier: MIT */
/* The state of a client process, shared by process.c, requests.c and verify.c. */
#ifndef GN_LIVE_NODE_CLIENT_CLIENT_H
#define GN_LIVE_NODE_CLIENT_CLIENT_H

#include "live/node/client/process.h"
#include "live/node/program/mounts.h"
#include "live/node/shared.h"

/* An acknowledged write. */
struct gn_acknowledgment {
	gn_dur latency;
	uint32_t number, target;
	bool found; /* by the read-back */
};

struct gn_client {
	const struct gn_client_process_options *o;
	const struct gn_client_plan *plan;
	struct gn_event_loop loop;
	struct gn_exchanger *requests;
	struct gn_read_back *read_back; /* NULL without `verify` */
	struct gn_timer next;		/* the next request */
	gn_time start, end;		/* of the run, and of the requests; CLOCK_MONOTONIC */
	uint32_t sent;			/* number of the next request */
	uint32_t failovers;		/* selects the current target */
	uint32_t in_flight_max;
	uint64_t lateness[GN_LATENESS_BUCKETS]; /* of the requests */
	gn_dur lateness_max; /* of a request, or of any timer while requests are in flight */
	struct gn_acknowledgment *writes;
	size_t n_writes, cap_writes;
	bool out_of_memory; /* a record or an acknowledgment is missing */
	struct gn_client_record *queue;
	size_t n_queued, cap_queued, n_delivered;
};

/* ---- process.c ---- */

/* Queue a record for the main process. */
void gn_client_report(struct gn_client *c, const struct gn_client_record *r);

/* ---- requests.c ---- */

int gn_client_requests_open(struct gn_client *c, struct gn_err *err);

/* Send the requests that are due before c->end, and arm c->next for the next one. */
void gn_client_send_due(struct gn_client *c);

/* Return the node to which requests go after @failovers failovers, or GN_NONE if it is unknown. */
uint32_t gn_client_target(const struct gn_client *c, uint32_t failovers);

/* The variables of one request. The struct must not be moved. */
struct gn_request_variables {
	struct gn_named_text all[4];
	struct gn_node_variables target;
	char value[GN_VALUE_TEXT_SIZE];
};

/* Set the variables for the request @number to the current target. */
void gn_client_variables(const struct gn_client *c, uint32_t number, struct gn_request_variables *ret);

/* Start an exchange for the request @number with the current target. Return: 0 or -ENOMEM. */
int gn_client_start(struct gn_client *c, struct gn_exchanger *x, uint32_t number, uint32_t tag,
		    gn_time deadline);

/* The tag that on_done() receives has the tag of gn_client_start() in its low half, and the number of
 * failovers before the exchange in its high half. */
static inline uint32_t gn_failovers_of(uint64_t tag)
{
	return (uint32_t)(tag >> 32);
}

/* Move on to the next target, unless the client has done so since it started the exchange with @tag. */
static inline void gn_client_fail_over(struct gn_client *c, uint64_t tag)
{
	c->failovers += gn_failovers_of(tag) == c->failovers;
}

/* ---- verify.c ---- */

int gn_read_back_open(struct gn_client *c, struct gn_err *err);

/* Begin to read the acknowledged writes back. The result is reported when gn_read_back_is_over(). */
void gn_read_back_begin(struct gn_read_back *b);
bool gn_read_back_is_over(const struct gn_read_back *b);
void gn_read_back_reaped(struct gn_read_back *b, pid_t pid, int status);

#endif
