/* SPDX-License-Identifier: MIT */
/* Queues and exchanges. */
#include "amqp/connection.h"

#define ACKNOWLEDGE_MS (INT64_C(21) * 24 * 3600 * 1000)

int gn_broker_declare(struct gn_broker *b, const struct gn_queue *q, struct gn_err *err)
{
	amqp_table_entry_t fields[5];
	int n = 0;

	if (q->kind == GN_QUEUE_QUORUM) {
		fields[n++] = GN_AMQP_FIELD("x-queue-type", UTF8, bytes, gn_amqp_bytes("quorum"));
		/* Before RabbitMQ 3.12 only consumer_timeout in its configuration counts. */
		fields[n++] = GN_AMQP_FIELD("x-consumer-timeout", I64, i64, ACKNOWLEDGE_MS);
		/* RabbitMQ 4 would drop a message silently after 20 deliveries. */
		fields[n++] = GN_AMQP_FIELD("x-delivery-limit", I64, i64, INT32_MAX);
	}
	if (q->expires)
		fields[n++] = GN_AMQP_FIELD("x-expires", I64, i64, (int64_t)(q->expires / GN_MSEC));
	if (q->max_length)
		fields[n++] = GN_AMQP_FIELD("x-max-length", I64, i64, q->max_length);

	amqp_queue_declare_t request = {
		.queue = gn_amqp_bytes(q->name),
		.durable = q->kind != GN_QUEUE_TRANSIENT,
		.auto_delete = q->kind == GN_QUEUE_TRANSIENT,
		.arguments = { n, fields },
	};

	return gn_amqp_call(b, GN_AMQP_MAIN, AMQP_QUEUE_DECLARE_METHOD, &request, err);
}

int gn_broker_look(struct gn_broker *b, const char *queue, struct gn_queue_counts *ret, struct gn_err *err)
{
	amqp_queue_declare_t request = { .queue = gn_amqp_bytes(queue), .passive = true };
	const int r = gn_amqp_call(b, GN_AMQP_LOOK, AMQP_QUEUE_DECLARE_METHOD, &request, err);
	const amqp_queue_declare_ok_t *answer = b->c.answer.decoded;

	if (!r && ret)
		*ret = (struct gn_queue_counts){ answer->message_count, answer->consumer_count };
	return r == -ENOENT ? gn_fail(err, r, "%s: there is no queue %s", gn_broker_name(b), queue) : r;
}

int gn_broker_delete(struct gn_broker *b, const char *queue, struct gn_err *err)
{
	amqp_queue_delete_t request = { .queue = gn_amqp_bytes(queue) };
	const int r = gn_amqp_call(b, GN_AMQP_LOOK, AMQP_QUEUE_DELETE_METHOD, &request, err);

	return r == -ENOENT ? 0 : r;
}

/* Neither durable nor deleted by itself: what clients get who declare one with their library's defaults. */
int gn_broker_declare_topic(struct gn_broker *b, const char *exchange, struct gn_err *err)
{
	amqp_exchange_declare_t request = {
		.exchange = gn_amqp_bytes(exchange),
		.type = gn_amqp_bytes("topic"),
		.passive = true,
	};
	const int r = gn_amqp_call(b, GN_AMQP_LOOK, AMQP_EXCHANGE_DECLARE_METHOD, &request, err);

	request.passive = false;
	return r == -ENOENT ? gn_amqp_call(b, GN_AMQP_MAIN, AMQP_EXCHANGE_DECLARE_METHOD, &request, err) : r;
}

int gn_broker_bind(struct gn_broker *b, const char *queue, const char *exchange, const char *pattern,
		   struct gn_err *err)
{
	amqp_queue_bind_t request = {
		.queue = gn_amqp_bytes(queue),
		.exchange = gn_amqp_bytes(exchange),
		.routing_key = gn_amqp_bytes(pattern),
	};

	return gn_amqp_call(b, GN_AMQP_MAIN, AMQP_QUEUE_BIND_METHOD, &request, err);
}
