/* SPDX-License-Identifier: MIT */
/*
 * A connection to a broker of AMQP 0-9-1, such as RabbitMQ. No call waits for ever, and no sentence has a
 * password in it.
 *
 * A call that talks to the broker returns -ENOTCONN if the connection is lost, or was before; -EACCES or
 * -EPROTO, with the broker's words, if that refuses. The connection is closed after each of these, and the
 * broker has taken back what was not acknowledged.
 */
#ifndef GN_AMQP_BROKER_H
#define GN_AMQP_BROKER_H

#include "util/loop.h"

struct gn_broker;

struct gn_broker_options {
	const char
		*addresses; /* amqp[s]://[USER@]HOST[:PORT][/VHOST], commas between; NULL: $GOSSIPNET_QUEUE */
	const char *password_file;   /* NULL: $GOSSIPNET_PASSWORD_FILE, then $GOSSIPNET_PASSWORD */
	const char *ca_file;	     /* NULL: $GOSSIPNET_CA_FILE, then the system's authorities */
	const char *user, *password; /* of a configuration; or NULL */
};

/* Return: 0 or -ELIBACC: there is no librabbitmq. */
int gn_broker_available(struct gn_err *err);

/* Not connected yet, so it may be forked. Passwords leave the environment. Return: 0, -EINVAL, -Exxx. */
int gn_broker_new(const struct gn_broker_options *o, struct gn_broker **ret, struct gn_err *err);
void gn_broker_free_p(struct gn_broker **b);

/* Try each address once, from the first. Return: 0; -EACCES: password, virtual host or certificate is wrong;
 * -ENOTCONN. */
int gn_broker_connect(struct gn_broker *b, struct gn_err *err);

/* The same again and again, with a growing pause, during which @p is asked often and need not sleep. Logs
 * what @err says at the call, and the success. Return: 0; -EACCES; -ECANCELED: @p ran out. */
int gn_broker_reconnect(struct gn_broker *b, const struct gn_patience *p, struct gn_err *err);
void gn_broker_disconnect(struct gn_broker *b);

/* The address in use, or used last. */
const char *gn_broker_name(const struct gn_broker *b);

/* What another process needs to connect as well. Borrowed from the broker. */
struct gn_broker_login {
	const char *addresses;		/* without passwords */
	const char *password, *ca_file; /* of the address in use; or NULL */
};

int gn_broker_get_login(struct gn_broker *b, struct gn_broker_login *ret, struct gn_err *err);

/* ---- queues ---- */

enum gn_queue_kind {
	GN_QUEUE_DURABLE,
	GN_QUEUE_QUORUM,    /* also replicated; counts deliveries, which may take days to be acknowledged */
	GN_QUEUE_TRANSIENT, /* goes with its last consumer */
};

struct gn_queue {
	const char *name;
	enum gn_queue_kind kind;
	gn_dur expires;	     /* it goes when it was unused for so long; 0: never */
	uint32_t max_length; /* the oldest messages make room; 0: any */
};

struct gn_queue_counts {
	uint32_t ready, consumers;
};

int gn_broker_declare(struct gn_broker *b, const struct gn_queue *q, struct gn_err *err);
/* Return: also -ENOENT, or -EHOSTDOWN: its node of the cluster is down. These disturb neither connection nor
 * deliveries. @ret: or NULL. */
int gn_broker_look(struct gn_broker *b, const char *queue, struct gn_queue_counts *ret, struct gn_err *err);
/* If it is there. */
int gn_broker_delete(struct gn_broker *b, const char *queue, struct gn_err *err);
/* A topic exchange, unless there is one of that name. */
int gn_broker_declare_topic(struct gn_broker *b, const char *exchange, struct gn_err *err);
int gn_broker_bind(struct gn_broker *b, const char *queue, const char *exchange, const char *pattern,
		   struct gn_err *err);

/* ---- messages ---- */

/* A text that is NULL is absent. */
struct gn_amqp_message {
	const char *exchange, *routing_key; /* the default exchange takes a queue's name */
	const char *type, *reply_to, *correlation_id, *content_type, *content_encoding;
	const char *success; /* the header of that name */
	bool persistent;
	bool mandatory; /* a queue must take it */
	const char *body;
	size_t n;
};

/* Zeros before its first use; the next use releases what it has. A zero byte follows the body. */
struct gn_amqp_delivery {
	struct gn_amqp_message
		message;  /* owned until gn_amqp_delivery_done(), whatever the connection does */
	uint32_t earlier; /* deliveries of it before this one; but for quorum queues 0 or 1 */

	/* The connection's own. */
	uint64_t connection, tag;
	uint16_t channel;
};

void gn_amqp_delivery_done(struct gn_amqp_delivery *d);

int gn_broker_publish(struct gn_broker *b, const struct gn_amqp_message *m, struct gn_err *err);
/* Wait until the broker has confirmed all that was published. Return: also -ENOENT, harmless as above: no
 * queue took a mandatory one. */
int gn_broker_confirm(struct gn_broker *b, struct gn_err *err);

/* Have a queue's messages sent, @prefetch of them unacknowledged at most. If the queue goes, the connection
 * counts as lost. */
int gn_broker_consume(struct gn_broker *b, const char *queue, uint16_t prefetch, struct gn_err *err);
/* No more of them. What has been received can still be acknowledged. */
int gn_broker_cancel(struct gn_broker *b, struct gn_err *err);
/* The next of them. Return: also -EAGAIN: none by @until. */
int gn_broker_receive(struct gn_broker *b, gn_time until, struct gn_amqp_delivery *ret, struct gn_err *err);
/* The first message of a queue. Return: also -EAGAIN: it is empty; -ENOENT, -EHOSTDOWN, as above. */
int gn_broker_get(struct gn_broker *b, const char *queue, struct gn_amqp_delivery *ret, struct gn_err *err);

/* Both do nothing with a delivery of an earlier connection. */
int gn_broker_acknowledge(struct gn_broker *b, const struct gn_amqp_delivery *d, struct gn_err *err);
int gn_broker_requeue(struct gn_broker *b, const struct gn_amqp_delivery *d, struct gn_err *err);

/* Heartbeats, for who does something else: every few seconds. Does not wait. */
int gn_broker_keep_alive(struct gn_broker *b, struct gn_err *err);

#endif
