/* SPDX-License-Identifier: MIT */
/* The interface between exchange.c, which has the deadlines and judges the replies, and the transports. */
#pragma once

#include "live/node/exchange/exchange.h"
#include "util/buffer.h"
#include "util/pattern.h"

/* An exchange in flight. This is the first member of the transport's own struct for an exchange. */
struct gn_transfer {
	struct gn_exchanger *x;
	struct gn_transfer *previous, *next; /* in order of deadline */
	gn_time started, deadline;
	bool resolving;		  /* it waits for a DNS lookup */
	bool sent;		  /* a part of the request may have reached the server */
	bool reused;		  /* the request went out on a connection that had been idle */
	uint64_t acked, received; /* the connection's byte counters before the request was sent */
	uint64_t tag;
	struct gn_pattern *expect, *end; /* the exchanger's, unless they contain variables; or NULL */
	struct gn_buffer reply;
	struct gn_exchange_result result;
};

/* All that differs between the kinds of exchange. exchange.c has the table of them. */
struct gn_transport {
	size_t size; /* of the struct for an exchange */
	struct gn_exchange_limits limits;
	struct gn_dialect dialect; /* of a database */
	bool has_environment;	   /* $NAME, $IP and $INDEX are environment variables, and are not replaced */
	/* Optional: load a library; see gn_exchange_load(). */
	int (*load)(struct gn_err *err);
	/* Optional: create x->state, which lasts as long as the process. */
	void (*open)(struct gn_exchanger *x);
	/* Optional: finish @e if it was waiting for the child @pid, and return true in that case. */
	bool (*reaped)(struct gn_transfer *e, pid_t pid, int status);
	/* Send the request. To fail at once, call gn_exchange_fail() and return. */
	void (*start)(struct gn_transfer *e, const struct gn_named_text *variables);
	/* Optional: record a more precise failure than that the deadline has passed. */
	void (*on_timeout)(struct gn_transfer *e);
	/* Release what start() acquired. e->result has the outcome. */
	void (*stop)(struct gn_transfer *e);
};

/* The limits of a transport that needs one socket for each exchange. */
#define GN_SOCKET_LIMITS                                             \
	{                                                            \
		.requests = 16384, .reads = GN_READS_MAX, .files = 1 \
	}

extern const struct gn_transport gn_http_transport, gn_socket_transport, gn_command_transport,
	gn_driver_transport, gn_postgres_transport;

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

/* Prepare to send the request on the idle TCP connection @fd. Return: false if the server has closed the
 * connection, or has sent something that nobody asked for. */
bool gn_exchange_reuse(struct gn_transfer *e, int fd);

/* Return whether data or a FIN has arrived on @fd since gn_exchange_reuse(), although the server has
 * acknowledged no byte of the request. The server then sent it while the connection was idle, so it is no
 * reply. If it closes the connection, the server has not read the request, which may be sent again. */
bool gn_exchange_has_crossed(const struct gn_transfer *e, int fd);

/* Append to the reply as much as reply_max allows. */
void gn_exchange_receive(struct gn_transfer *e, const char *bytes, size_t n);

/* Append a value to a reply that has one on each line. */
void gn_exchange_receive_value(struct gn_transfer *e, const char *bytes, size_t n);

/* Return the reply so far, for matching. */
struct gn_pattern_subject gn_exchange_subject(const struct gn_transfer *e);

/* Write the beginning of the reply to @ret, with escapes such as \x00 if it is not text. Return: @ret. */
const char *gn_exchange_excerpt(const struct gn_transfer *e, char ret[GN_DETAIL_TEXT]);

/* Record a failure, unless one is recorded already. */
void gn_exchange_fail(struct gn_transfer *e, enum gn_exchange_outcome outcome, const char *fmt, ...)
	GN_PRINTF(3, 4);

/* Record a failure of the client itself, unless a failure is recorded already. */
void gn_exchange_fail_locally(struct gn_transfer *e, const char *why);

/* Set s->failure, unless it is set already. */
void gn_session_fail(struct gn_session *s, const char *fmt, ...) GN_PRINTF(2, 3);

/* Record the failure that the positive errno @error stands for. */
void gn_exchange_fail_errno(struct gn_transfer *e, int error);

/* Compare the reply with `expect` unless a failure is recorded, free @e and report the result. */
void gn_exchange_finish(struct gn_transfer *e);
