/* SPDX-License-Identifier: MIT */
/* Stubs that replace the rest of this directory in a build without librabbitmq. */
#include "remote/amqp/broker.h"

int gn_broker_available(struct gn_err *err)
{
	return gn_fail(err, -ELIBACC,
		       "this gossipnet was built without librabbitmq and cannot use a broker; install "
		       "librabbitmq-dev (0.11 or later) and libssl-dev, then rebuild");
}

void gn_broker_free_p(struct gn_broker **b GN_UNUSED)
{
}

void gn_broker_disconnect(struct gn_broker *b GN_UNUSED)
{
}

void gn_broker_set_interrupt(struct gn_broker *b GN_UNUSED,
			     enum gn_signals_request (*check)(void *) GN_UNUSED, void *context GN_UNUSED)
{
}

const char *gn_broker_name(const struct gn_broker *b GN_UNUSED)
{
	return "";
}

struct gn_broker_login gn_broker_get_login(struct gn_broker *b GN_UNUSED)
{
	return (struct gn_broker_login){ 0 };
}

void gn_amqp_delivery_done(struct gn_amqp_delivery *d GN_UNUSED)
{
}

#pragma GCC diagnostic ignored "-Wunused-parameter"
#define UNAVAILABLE(function, ...)                    \
	int function(__VA_ARGS__, struct gn_err *err) \
	{                                             \
		return gn_broker_available(err);      \
	}

UNAVAILABLE(gn_broker_new, const struct gn_broker_options *o, struct gn_broker **ret)
UNAVAILABLE(gn_broker_connect, struct gn_broker *b)
UNAVAILABLE(gn_broker_reconnect, struct gn_broker *b, const struct gn_cancel_check *p)
UNAVAILABLE(gn_broker_declare, struct gn_broker *b, const struct gn_queue *q)
UNAVAILABLE(gn_broker_inspect, struct gn_broker *b, const char *queue, struct gn_queue_counts *ret)
UNAVAILABLE(gn_broker_delete, struct gn_broker *b, const char *queue)
UNAVAILABLE(gn_broker_find_exchange, struct gn_broker *b, const char *exchange)
UNAVAILABLE(gn_broker_declare_topic, struct gn_broker *b, const char *exchange)
UNAVAILABLE(gn_broker_bind, struct gn_broker *b, const char *queue, const char *exchange, const char *pattern)
UNAVAILABLE(gn_broker_publish, struct gn_broker *b, const struct gn_amqp_message *m)
UNAVAILABLE(gn_broker_confirm, struct gn_broker *b)
UNAVAILABLE(gn_broker_consume, struct gn_broker *b, const char *queue, uint16_t prefetch)
UNAVAILABLE(gn_broker_cancel, struct gn_broker *b)
UNAVAILABLE(gn_broker_receive, struct gn_broker *b, gn_time until, struct gn_amqp_delivery *ret)
UNAVAILABLE(gn_broker_get, struct gn_broker *b, const char *queue, struct gn_amqp_delivery *ret)
UNAVAILABLE(gn_broker_acknowledge, struct gn_broker *b, const struct gn_amqp_delivery *d)
UNAVAILABLE(gn_broker_requeue, struct gn_broker *b, const struct gn_amqp_delivery *d)
UNAVAILABLE(gn_broker_requeue_fetched, struct gn_broker *b)
UNAVAILABLE(gn_broker_keep_alive, struct gn_broker *b)
