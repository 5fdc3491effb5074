/* SPDX-License-Identifier: MIT */
/*
 * Asynchronous exchanges on an event loop: send a request over HTTP, TCP or UDP, to a driver or to
 * a database, or run a command, and get an outcome and the text of the reply. An exchanger executes one plan
 * any number of times, concurrently, and keeps HTTP and TCP connections open between exchanges. It never
 * repeats a request that the server may have executed.
 *
 * The process must be in the node's sandbox (live/node/sandbox/sandbox.h), and must block or ignore SIGPIPE.
 */
#pragma once

#include <sys/types.h>

#include "topo/exchange.h"
#include "util/loop.h"

enum gn_exchange_outcome {
	GN_REPLY_OK,
	GN_REPLY_TIMEOUT,
	GN_REPLY_REFUSED,
	GN_REPLY_RESET, /* the connection was reset, or closed before a reply */
	GN_REPLY_UNREACHABLE,
	GN_REPLY_UNEXPECTED, /* a reply with the wrong HTTP status, or one that `expect` does not match */
	GN_REPLY_ERROR,	     /* any other failure, such as a command's exit status */
	GN_REPLY_ABORTED,    /* the server rolled a transaction back because of a conflict */
	GN_REPLY_UNFINISHED, /* cancelled by gn_exchanger_cancel() */
	GN_REPLY_OUTCOMES
};

/* Return the name of @outcome in the table `request`, such as "timeout". */
const char *gn_exchange_outcome_name(enum gn_exchange_outcome outcome);

enum { GN_DETAIL_TEXT = 104 };

struct gn_exchange_result {
	enum gn_exchange_outcome outcome;
	bool local;	/* the client, not the service, failed: its driver, or for lack of ports or memory */
	bool truncated; /* the reply was longer than reply_max */
	bool no_effect; /* the request failed and certainly changed nothing, as when it was never sent */
	bool rejected;	/* with GN_REPLY_OK: the comparison of a compare-and-set failed (driver and SQL) */
	bool is_presumed; /* only the words of the reply suggest the failure */
	int status;	  /* the HTTP status, or 0 */
	gn_dur connect;	  /* from the start until a new TCP connection was ready for the request, or 0 */
	gn_dur queued;	  /* from the start until a transaction got its connection, or 0 */
	/* The untrusted HTTP body, TCP or UDP reply, or standard output: @n bytes, followed by a NUL. A
	 * transaction has a line for each of its reads, with the list in JSON. */
	const char *reply;
	size_t n;
	char detail[GN_DETAIL_TEXT]; /* the cause of a failure as one printable line; empty on success */
};

/* What the exchangers of one client share. The owner sets the first two members, and zeroes the others. */
struct gn_session {
	gn_dur timeout; /* of the client's requests */
	int log;	/* receives the driver's standard error */
	/* Why the client cannot go on, as one printable line that begins like "its driver"; or empty. */
	char failure[GN_DETAIL_TEXT + 56];
	bool is_waiting; /* for the driver to show that it works; it does so or fails within a time limit */
	gn_dur lateness; /* the longest time that the driver took for that, after its start */
	uint32_t connecting; /* connections to a database that are not ready yet */
	struct gn_driver *driver;
	void *pools[GN_TRANSPORT_KINDS]; /* the connections of each database's transport */
};

/* The owner of a session reaps all children, and passes each with its wait() @status. */
void gn_session_reaped(struct gn_session *s, pid_t pid, int status);

struct gn_exchanger_options {
	struct gn_event_loop *loop;
	const struct gn_topology *topology; /* all pointers are borrowed as long as the process runs */
	uint32_t node;
	const struct gn_exchange_plan *plan;
	struct gn_session *session; /* needed for a driver and for SQL */
	size_t reply_max;	    /* bytes of a reply that are kept */
	/* Each exchange opens its own connection. One that only connects also waits until the program closes
	 * it. */
	bool never_reuses;
	/* Called once per exchange, never from gn_exchange_start(). It may start exchanges.
	 * @result is borrowed for the call. */
	void (*on_done)(void *context, uint64_t tag, const struct gn_exchange_result *result);
	void *context;
};

struct gn_exchanger;

/* Load the library that exchanges of @kind need. Call this before the process enters the sandbox, which may
 * hide the library. Return: 0, -ELIBACC, or -ENOTSUP in a build without the library. */
int gn_exchange_load(enum gn_transport_kind kind, struct gn_err *err);

enum { GN_READS_MAX = 32 }; /* the largest value of gn_exchange_limits.reads */

struct gn_exchange_limits {
	uint32_t requests, reads; /* the most exchanges in flight for a client, and for its read-back */
	uint32_t files;		  /* descriptors that each exchange needs */
};

struct gn_exchange_limits gn_exchange_limits(enum gn_transport_kind kind);

/* What a client must know to prepare one of GN_DATABASES. @detail is that of a failed exchange. */
struct gn_dialect {
	const char *ping;			  /* a statement without effect */
	const char *ask_writable, *writable;	  /* a statement, and the pattern of a primary's reply */
	bool (*is_duplicate)(const char *detail); /* the object or row exists already */
	bool (*is_malformed)(const char *detail); /* the error is in the statement itself */
};

const struct gn_dialect *gn_exchange_dialect(enum gn_transport_kind kind);

int gn_exchanger_new(const struct gn_exchanger_options *o, struct gn_exchanger **ret, struct gn_err *err);

/**
 * gn_exchange_start() - begin an exchange.
 * @variables: at most 8 variables for the plan's templates, ended by a NULL name; or NULL. They are borrowed
 * for the call. $NAME, $IP and $INDEX are always replaced, except in a command, which has them in its
 * environment.
 * @deadline: when the exchange ends as GN_REPLY_TIMEOUT, in CLOCK_MONOTONIC.
 * @tag: passed to on_done().
 */
void gn_exchange_start(struct gn_exchanger *x, const struct gn_named_text *variables, gn_time deadline,
		       uint64_t tag);

/* Return the number of exchanges for which on_done() is still to be called. */
uint32_t gn_exchanger_in_flight(const struct gn_exchanger *x);

/* Return when a part of any reply last arrived, or 0. */
gn_time gn_exchanger_last_received(const struct gn_exchanger *x);

/* End all exchanges in flight as GN_REPLY_UNFINISHED. on_done() must not start new ones meanwhile. */
void gn_exchanger_cancel(struct gn_exchanger *x);

/* The owner of an exchanger for commands reaps all children, and passes each with its wait() @status.
 * Return: whether @pid was the command of an exchange in flight. */
bool gn_exchanger_reaped(struct gn_exchanger *x, pid_t pid, int status);
