/* SPDX-License-Identifier: MIT */
/*
 * Asynchronous exchanges on an event loop: send a request over HTTP, TCP or UDP, or run a command, and get
 * an outcome and the text of the reply. An exchanger executes one plan any number of times, concurrently,
 * and keeps HTTP and TCP connections open between exchanges. It never repeats a request, because the server
 * may have executed it.
 *
 * The process must be in the node's sandbox (live/node/sandbox.h), and must block or ignore SIGPIPE.
 */
#ifndef GN_LIVE_NODE_EXCHANGE_EXCHANGE_H
#define GN_LIVE_NODE_EXCHANGE_EXCHANGE_H

#include <sys/types.h>

#include "topo/clients/exchange.h"
#include "util/loop.h"

enum gn_exchange_outcome {
	GN_REPLY_OK,
	GN_REPLY_TIMEOUT,
	GN_REPLY_REFUSED,
	GN_REPLY_RESET, /* the connection was reset, or closed before a reply */
	GN_REPLY_UNREACHABLE,
	GN_REPLY_UNEXPECTED, /* a reply with the wrong HTTP status, or one that `expect` does not match */
	GN_REPLY_ERROR,	     /* any other failure, such as a command's exit status */
	GN_REPLY_UNFINISHED, /* cancelled by gn_exchanger_cancel() */
	GN_REPLY_OUTCOMES
};

/* Return the name of @outcome in the table `request`, such as "timeout". */
const char *gn_exchange_outcome_name(enum gn_exchange_outcome outcome);

enum { GN_DETAIL_TEXT = 104 };

struct gn_exchange_result {
	enum gn_exchange_outcome outcome;
	bool local;	/* this process, not the service, failed: it lacked descriptors, ports or memory */
	bool truncated; /* the reply was longer than reply_max */
	int status;	/* the HTTP status, or 0 */
	/* The untrusted HTTP body, TCP or UDP reply, or standard output: @n bytes, followed by a NUL. */
	const char *reply;
	size_t n;
	char detail[GN_DETAIL_TEXT]; /* the cause of a failure as one printable line; empty on success */
};

struct gn_exchanger_options {
	struct gn_event_loop *loop;
	const struct gn_topology *topology; /* all pointers are borrowed until gn_exchanger_free() */
	uint32_t node;
	const struct gn_exchange_plan *plan;
	size_t reply_max; /* bytes of a reply that are kept */
	/* Called once per exchange, never from gn_exchange_start(). It may start exchanges, but must not
	 * free the exchanger. @result is borrowed for the call. */
	void (*on_done)(void *context, uint64_t tag, const struct gn_exchange_result *result);
	void *context;
};

struct gn_exchanger;

/* Load the library that exchanges of @kind need. Call this before the process enters the sandbox, which may
 * hide the library. Return: 0, -ELIBACC, or -ENOTSUP in a build without libcurl. */
int gn_exchange_load(enum gn_transport_kind kind, struct gn_err *err);

int gn_exchanger_new(const struct gn_exchanger_options *o, struct gn_exchanger **ret, struct gn_err *err);

/* Abandon the exchanges in flight without calling on_done(), and kill their commands. Return: NULL. */
struct gn_exchanger *gn_exchanger_free(struct gn_exchanger *x);

/**
 * gn_exchange_start() - begin an exchange.
 * @variables: at most 4 variables for the plan's templates, ended by a NULL name; or NULL. They are borrowed
 * for the call. $NAME, $IP and $INDEX are always replaced, except in a command, which has them in its
 * environment.
 * @deadline: when the exchange ends as GN_REPLY_TIMEOUT, in CLOCK_MONOTONIC.
 * @tag: passed to on_done().
 *
 * Return: 0, or -ENOMEM, in which case on_done() is not called.
 */
int gn_exchange_start(struct gn_exchanger *x, const struct gn_named_text *variables, gn_time deadline,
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

#endif
