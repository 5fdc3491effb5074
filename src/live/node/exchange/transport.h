/* SPDX-License-Identifier: MIT */
/* The interface between exchange.c, which has the deadlines and judges the replies, and the transports. */
#ifndef GN_LIVE_NODE_EXCHANGE_TRANSPORT_H
#define GN_LIVE_NODE_EXCHANGE_TRANSPORT_H

#include "live/node/exchange/exchange.h"
#include "util/buffer.h"
#include "util/pattern.h"

/* An exchange in flight. This is the first member of the transport's own struct for an exchange. */
struct gn_transfer {
	struct gn_exchanger *x;
	struct gn_transfer *previous, *next; /* in order of deadline */
	gn_time started, deadline;
	bool resolving; /* it waits for a DNS lookup */
	bool reused;	/* the request went out on a connection that had been idle */
	uint64_t tag;
	struct gn_pattern *expect, *end; /* the exchanger's, unless they contain variables; or NULL */
	struct gn_buffer reply;
	struct gn_exchange_result result;
};

struct gn_transport {
	size_t size; /* of the struct for an exchange */
	/* open() is optional. close() destroys x->state, and is called only if that is not NULL. */
	int (*open)(struct gn_exchanger *x, struct gn_err *err);
	void (*close)(struct gn_exchanger *x);
	/* Send the request. To fail at once, call gn_exchange_fail() and return. */
	void (*start)(struct gn_transfer *e, const struct gn_named_text *variables);
	/* Release what start() acquired. e->result has the outcome. */
	void (*stop)(struct gn_transfer *e);
};

extern const struct gn_transport gn_http_transport, gn_socket_transport, gn_command_transport;

struct gn_exchanger {
	struct gn_exchanger_options o;
	const struct gn_transport *transport;
	void *state;
	struct gn_transfer *first, *last;
	uint32_t in_flight;
	gn_time last_start, last_received;
	gn_time stale;	       /* a connection that has been idle since before this time must not be reused */
	struct gn_timer timer; /* expires no later than the first deadline */
	struct gn_pattern *expect, *end;
	struct gn_named_text own[3]; /* the node's variables, with allocated texts */
};

/* Append to the reply as much as reply_max allows. */
void gn_exchange_receive(struct gn_transfer *e, const char *bytes, size_t n);

/* Return the reply so far, for matching. */
struct gn_pattern_subject gn_exchange_subject(const struct gn_transfer *e);

/* Record a failure, unless one is recorded already. */
void gn_exchange_fail(struct gn_transfer *e, enum gn_exchange_outcome outcome, const char *fmt, ...)
	GN_PRINTF(3, 4);

/* Record the failure that the positive errno @error stands for. */
void gn_exchange_fail_errno(struct gn_transfer *e, int error);

/* Compare the reply with `expect` unless a failure is recorded, free @e and report the result. */
void gn_exchange_finish(struct gn_transfer *e);

/* Load libcurl; see gn_exchange_load(). */
int gn_http_transport_load(struct gn_err *err);

#endif
