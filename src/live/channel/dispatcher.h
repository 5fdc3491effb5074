/* SPDX-License-Identifier: MIT */
/*
 * The connections of one process of a distributed run: those of the coordinator to its agents, by machine, or
 * that of an agent to the coordinator, which has the index 0. Each module registers handlers for its own
 * types of message. The messages of one connection are handled in order.
 *
 * Sending never fails for the caller. A connection that breaks is lost, which gn_dispatcher_check() reports.
 */
#pragma once

#include "live/channel/channel.h"
#include "util/machine_clock.h"

/* What the process that exchanges heartbeats with the other end knows about it, in shared memory. */
struct gn_heartbeat {
	struct gn_machine_clock clock; /* of the agent, at both ends */
	_Atomic gn_time watched;       /* when the coordinator's watchdog last ran; 0 in an agent */
	atomic_bool is_lost;
	struct gn_err cause; /* valid once @is_lost is set; does not name the machine */
};

struct gn_run_connection {
	const char *name;		      /* "machine NAME" or "the coordinator"; borrowed */
	struct gn_channel *channel;	      /* borrowed */
	const struct gn_heartbeat *heartbeat; /* borrowed */
};

/* Declare the other end lost, unless it is already. */
void gn_heartbeat_lose(struct gn_heartbeat *h, const char *cause);

/* The send queue that the channel of a connection needs, in bytes. */
enum { GN_CONNECTION_QUEUE = 64 << 20 };

struct gn_dispatcher;

/* Handle a message from the connection @from. A handler must not dispatch or wait. Return: 0, or a negative
 * errno, which gn_dispatcher_check() then reports. */
typedef int gn_message_handler(void *context, uint32_t from, const struct gn_channel_message *m,
			       struct gn_err *err);

/* @connections is copied. */
int gn_dispatcher_new(const struct gn_run_connection *connections, uint32_t n, struct gn_dispatcher **ret,
		      struct gn_err *err);
struct gn_dispatcher *gn_dispatcher_free(struct gn_dispatcher *d);

uint32_t gn_dispatcher_count(const struct gn_dispatcher *d);
struct gn_channel *gn_dispatcher_channel(const struct gn_dispatcher *d, uint32_t i);

/* Return the current estimate of the clock of the agent on the connection @i. */
struct gn_clock_estimate gn_dispatcher_clock(const struct gn_dispatcher *d, uint32_t i);

/* Set the handler of a type of message, or remove it with NULL. The handler of GN_MESSAGE_OTHER gets the
 * messages that have none of their own; without it, they are dropped. */
void gn_dispatcher_on(struct gn_dispatcher *d, enum gn_message_type type, gn_message_handler *handler,
		      void *context);

/* Send a message on the connection @to, or on all connections if @to is GN_DISPATCH_ALL. */
#define GN_DISPATCH_ALL UINT32_MAX
void gn_dispatcher_send(struct gn_dispatcher *d, uint32_t to, enum gn_message_type type, const void *data,
			size_t len);
void gn_dispatcher_send_pack(struct gn_dispatcher *d, uint32_t to, enum gn_message_type type,
			     const struct gn_pack *p);

/* Send a message whose payload is the 32-bit @number followed by the string @text. */
void gn_dispatcher_send_text(struct gn_dispatcher *d, uint32_t to, enum gn_message_type type, uint32_t number,
			     const char *text);

/* Return whether so much waits to be sent on the connection @i that all but urgent messages should wait. */
bool gn_dispatcher_has_backlog(const struct gn_dispatcher *d, uint32_t i);

/* Call this function after sending directly on the channel of the connection @i, so that the rest of its
 * queue is written. */
void gn_dispatcher_watch(struct gn_dispatcher *d, uint32_t i);

/* Return a descriptor that is readable when gn_dispatcher_handle() has work to do. */
int gn_dispatcher_fd(const struct gn_dispatcher *d);

/* Write queued messages and handle a bounded number of received ones, without blocking. */
void gn_dispatcher_handle(struct gn_dispatcher *d);

/* Postpone the further messages of the connection @i, or continue with them. A handler may call this. */
void gn_dispatcher_hold(struct gn_dispatcher *d, uint32_t i, bool hold);

/* Expect no more messages on the connection @i, so that its end is not an error. */
void gn_dispatcher_finish(struct gn_dispatcher *d, uint32_t i);

/* Return whether the connection @i is neither lost nor finished. */
bool gn_dispatcher_is_open(const struct gn_dispatcher *d, uint32_t i);

/* Return: 0; or the first error, which is -ENOTCONN with the name and the cause if a connection is lost. @d
 * may be NULL. */
int gn_dispatcher_check(struct gn_dispatcher *d, struct gn_err *err);

/* Handle messages until @is_awaited is false for every open connection. Only use this for replies that come
 * at once. A connection that does not reply within some seconds is lost. Return: as gn_dispatcher_check(). */
int gn_dispatcher_wait(struct gn_dispatcher *d, bool (*is_awaited)(void *context, uint32_t i), void *context,
		       struct gn_err *err);
