/* SPDX-License-Identifier: MIT */
/*
 * Client for an AMQP 0-9-1 message broker such as RabbitMQ. Every call has a timeout, and error messages
 * never contain a password.
 *
 * A call that communicates with the broker returns -ENOTCONN if the connection is lost, and -EACCES,
 * -EMSGSIZE or -EPROTO, with the broker's reply in the error message, if the broker refuses the request.
 * After any of these errors the connection is closed, and the broker requeues all unacknowledged messages.
 * The same holds for -ECANCELED; see gn_broker_set_interrupt().
 */
#pragma once

#include "util/loop.h"
#include "util/signals.h"

struct gn_broker;

struct gn_broker_options {
	const char *addresses;	     /* comma-separated AMQP URIs; NULL: $GOSSIPNET_QUEUE */
	const char *password_file;   /* NULL: $GOSSIPNET_PASSWORD_FILE, then $GOSSIPNET_PASSWORD */
	const char *ca_file;	     /* NULL: $GOSSIPNET_CA_FILE, then the system's CA certificates */
	const char *user, *password; /* from a configuration file, or NULL */
};

/* Load librabbitmq. Return: 0, or -ELIBACC if the library is not available. */
int gn_broker_available(struct gn_err *err);

/*
 * Create an AMQP broker client from the options @o. The client does not connect yet, so child processes
 * can inherit it and connect separately. The variable GOSSIPNET_PASSWORD is read and then removed from the
 * environment. Return: 0, -EINVAL or -Exxx.
 */
int gn_broker_new(const struct gn_broker_options *o, struct gn_broker **ret, struct gn_err *err);
void gn_broker_free_p(struct gn_broker **b);

/*
 * Make all calls interruptible, for a process that blocks the terminating signals. Every wait polls
 * @check(@context). After GN_SIGNALS_INTERRUPT, the client makes no new connection, and drops the current one
 * as soon as the broker takes two seconds to respond. After GN_SIGNALS_FORCE, it does not wait at all.
 */
void gn_broker_set_interrupt(struct gn_broker *b, enum gn_signals_request (*check)(void *context),
			     void *context);

/* Connect to the first broker address that works, trying each once. Return: 0; -EACCES if the password,
 * virtual host or certificate is wrong; -ENOTCONN. */
int gn_broker_connect(struct gn_broker *b, struct gn_err *err);

/*
 * Reconnect to the broker, retrying with exponential backoff until it succeeds or the callback @p cancels
 * the wait. On entry, @err holds the error that broke the connection, which is logged. Return: 0, -EACCES
 * if the broker rejects the login, or -ECANCELED.
 */
int gn_broker_reconnect(struct gn_broker *b, const struct gn_cancel_check *p, struct gn_err *err);
void gn_broker_disconnect(struct gn_broker *b);

/* Return the current or most recently used broker address, without its password. */
const char *gn_broker_name(const struct gn_broker *b);

/* The credentials that another process needs to connect to the same broker. The strings are borrowed from
 * the broker client. */
struct gn_broker_login {
	const char *addresses;		/* comma-separated, without passwords */
	const char *password, *ca_file; /* for the current address; NULL if absent */
};

struct gn_broker_login gn_broker_get_login(struct gn_broker *b);

/* ---- queues ---- */

enum gn_queue_kind {
	GN_QUEUE_DURABLE, /* a classic queue on one broker node, whatever the broker's default type is */
	/* durable and replicated; counts deliveries and allows days for an acknowledgment */
	GN_QUEUE_QUORUM,
	GN_QUEUE_EXCLUSIVE, /* deleted with the connection that declared it */
};

struct gn_queue {
	const char *name;
	enum gn_queue_kind kind;
	gn_dur expires;	     /* delete the queue after it was unused for this long; 0: never */
	uint32_t max_length; /* drop the oldest messages beyond this count; 0: unlimited */
};

struct gn_queue_counts {
	uint32_t ready, consumers;
};

/* Create the queue @q unless it exists. Except for a quorum queue, return -EHOSTDOWN if the queue is down and
 * -EEXIST if it has other properties; the connection is then still usable. */
int gn_broker_declare(struct gn_broker *b, const struct gn_queue *q, struct gn_err *err);
/*
 * Check that @queue exists at the broker, and store its numbers of waiting messages and of consumers in
 * @ret, which may be NULL. Return: 0; -ENOENT if the queue does not exist; -EHOSTDOWN if the broker node
 * that holds the queue is down; another -Exxx. Only after -ENOENT and -EHOSTDOWN is the connection still
 * usable.
 */
int gn_broker_inspect(struct gn_broker *b, const char *queue, struct gn_queue_counts *ret,
		      struct gn_err *err);
/* Delete @queue if it exists. */
int gn_broker_delete(struct gn_broker *b, const char *queue, struct gn_err *err);
/* Check that @exchange exists. Return: 0; -ENOENT, after which the connection is still usable; -Exxx. */
int gn_broker_find_exchange(struct gn_broker *b, const char *exchange, struct gn_err *err);
/* Create a topic exchange, unless an exchange of that name exists. */
int gn_broker_declare_topic(struct gn_broker *b, const char *exchange, struct gn_err *err);
int gn_broker_bind(struct gn_broker *b, const char *queue, const char *exchange, const char *pattern,
		   struct gn_err *err);

/* ---- messages ---- */

/* An AMQP message. String properties that are NULL are absent. */
struct gn_amqp_message {
	const char *exchange, *routing_key; /* with the default exchange, the routing key is a queue name */
	const char *type, *reply_to, *correlation_id, *content_type, *content_encoding;
	const char *success; /* value of the "success" header */
	bool persistent;
	bool mandatory; /* report an error if no queue receives the message */
	bool optional;	/* do not wait for a confirmation, and accept that the queue rejects the message */
	const char *body;
	size_t n;
};

/* A message received from the broker. Zero-initialize the struct; reusing it releases its previous
 * contents. The body is followed by a NUL byte. */
struct gn_amqp_delivery {
	struct gn_amqp_message message; /* valid until gn_amqp_delivery_done(), even after a disconnect */
	uint32_t redeliveries;		/* number of earlier deliveries; at most 1 except in quorum queues */

	/* Private to the AMQP client. */
	uint64_t connection, tag;
	uint16_t channel;
};

void gn_amqp_delivery_done(struct gn_amqp_delivery *d);

int gn_broker_publish(struct gn_broker *b, const struct gn_amqp_message *m, struct gn_err *err);
/* Wait until the broker has confirmed all messages published so far. Return: 0; -ENOENT if a message with
 * the AMQP "mandatory" flag could not be routed to any queue (the connection stays usable); another -Exxx. */
int gn_broker_confirm(struct gn_broker *b, struct gn_err *err);

/* Subscribe to @queue, with at most @prefetch unacknowledged messages at a time. If the queue is deleted
 * later, the client treats that as a lost connection. */
int gn_broker_consume(struct gn_broker *b, const char *queue, uint16_t prefetch, struct gn_err *err);
/* Cancel all subscriptions. Messages that were already received can still be acknowledged. */
int gn_broker_cancel(struct gn_broker *b, struct gn_err *err);
/* Receive the next message from a subscribed queue. Return: 0; -EAGAIN if none arrives by @until; -Exxx. */
int gn_broker_receive(struct gn_broker *b, gn_time until, struct gn_amqp_delivery *ret, struct gn_err *err);
/* Fetch the first message of @queue without subscribing. Return: 0; -EAGAIN if the queue is empty;
 * otherwise as gn_broker_inspect(). */
int gn_broker_get(struct gn_broker *b, const char *queue, struct gn_amqp_delivery *ret, struct gn_err *err);

/* Acknowledge the received message @d, so that the broker removes it from its queue. Do nothing if @d
 * arrived over an earlier connection, because the broker has requeued it already. */
int gn_broker_acknowledge(struct gn_broker *b, const struct gn_amqp_delivery *d, struct gn_err *err);
/* Return the received message @d to its queue for redelivery. Do nothing if @d arrived over an earlier
 * connection, because the broker has requeued it already. */
int gn_broker_requeue(struct gn_broker *b, const struct gn_amqp_delivery *d, struct gn_err *err);

/* Return all messages that gn_broker_get() fetched and that are not yet acknowledged to their queues. */
int gn_broker_requeue_fetched(struct gn_broker *b, struct gn_err *err);

/* Exchange heartbeats without blocking. Call this every few seconds while no other broker call is made. */
int gn_broker_keep_alive(struct gn_broker *b, struct gn_err *err);
