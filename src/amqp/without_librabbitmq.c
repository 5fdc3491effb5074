/* SPDX-License-Identifier: MIT */
/* In the place of this folder where there is no librabbitmq: there never is a broker. */
#include "amqp/broker.h"

int gn_broker_available(struct gn_err *err)
{
	return gn_fail(err, -ELIBACC,
		       "this gossipnet was built without librabbitmq, which talks to brokers: "
		       "install librabbitmq-dev (0.11 or later) and libssl-dev, and build it again");
}

int gn_broker_new(const struct gn_broker_options *o GN_UNUSED, struct gn_broker **ret GN_UNUSED,
		  struct gn_err *err)
{
	return gn_broker_available(err);
}

void gn_broker_free_p(struct gn_broker **b GN_UNUSED)
{
}

int gn_broker_connect(struct gn_broker *b GN_UNUSED, struct gn_err *err)
{
	return gn_broker_available(err);
}

int gn_broker_reconnect(struct gn_broker *b GN_UNUSED, const struct gn_patience *p GN_UNUSED,
			struct gn_err *err)
{
	return gn_broker_available(err);
}

void gn_broker_disconnect(struct gn_broker *b GN_UNUSED)
{
}

const char *gn_broker_name(const struct gn_broker *b GN_UNUSED)
{
	return "";
}

int gn_broker_get_login(struct gn_broker *b GN_UNUSED, struct gn_broker_login *ret GN_UNUSED,
			struct gn_err *err)
{
	return gn_broker_available(err);
}

int gn_broker_declare(struct gn_broker *b GN_UNUSED, const struct gn_queue *q GN_UNUSED, struct gn_err *err)
{
	return gn_broker_available(err);
}

int gn_broker_look(struct gn_broker *b GN_UNUSED, const char *queue GN_UNUSED,
		   struct gn_queue_counts *ret GN_UNUSED, struct gn_err *err)
{
	return gn_broker_available(err);
}

int gn_broker_delete(struct gn_broker *b GN_UNUSED, const char *queue GN_UNUSED, struct gn_err *err)
{
	return gn_broker_available(err);
}

int gn_broker_declare_topic(struct gn_broker *b GN_UNUSED, const char *exchange GN_UNUSED, struct gn_err *err)
{
	return gn_broker_available(err);
}

int gn_broker_bind(struct gn_broker *b GN_UNUSED, const char *queue GN_UNUSED, const char *exchange GN_UNUSED,
		   const char *pattern GN_UNUSED, struct gn_err *err)
{
	return gn_broker_available(err);
}

void gn_amqp_delivery_done(struct gn_amqp_delivery *d GN_UNUSED)
{
}

int gn_broker_publish(struct gn_broker *b GN_UNUSED, const struct gn_amqp_message *m GN_UNUSED,
		      struct gn_err *err)
{
	return gn_broker_available(err);
}

int gn_broker_confirm(struct gn_broker *b GN_UNUSED, struct gn_err *err)
{
	return gn_broker_available(err);
}

int gn_broker_consume(struct gn_broker *b GN_UNUSED, const char *queue GN_UNUSED, uint16_t prefetch GN_UNUSED,
		      struct gn_err *err)
{
	return gn_broker_available(err);
}

int gn_broker_cancel(struct gn_broker *b GN_UNUSED, struct gn_err *err)
{
	return gn_broker_available(err);
}

int gn_broker_receive(struct gn_broker *b GN_UNUSED, gn_time until GN_UNUSED,
		      struct gn_amqp_delivery *ret GN_UNUSED, struct gn_err *err)
{
	return gn_broker_available(err);
}

int gn_broker_get(struct gn_broker *b GN_UNUSED, const char *queue GN_UNUSED,
		  struct gn_amqp_delivery *ret GN_UNUSED, struct gn_err *err)
{
	return gn_broker_available(err);
}

int gn_broker_acknowledge(struct gn_broker *b GN_UNUSED, const struct gn_amqp_delivery *d GN_UNUSED,
			  struct gn_err *err)
{
	return gn_broker_available(err);
}

int gn_broker_requeue(struct gn_broker *b GN_UNUSED, const struct gn_amqp_delivery *d GN_UNUSED,
		      struct gn_err *err)
{
	return gn_broker_available(err);
}

int gn_broker_keep_alive(struct gn_broker *b GN_UNUSED, struct gn_err *err)
{
	return gn_broker_available(err);
}
