/* SPDX-License-Identifier: MIT */
/* The operations on a broker's queues and exchanges: managing them, and publishing and consuming messages. */
#include "remote/amqp/connection.h"

/* ---- publishing ---- */

#define FRAGMENT_MAX 8192 /* bytes that a writable socket accepts without blocking */
#define FRAMING	     8

static int write_header(struct gn_broker *b, const struct gn_amqp_message *m, struct gn_err *err)
{
	amqp_table_entry_t success = GN_AMQP_FIELD("success", UTF8, bytes, gn_amqp_bytes(m->success));
	amqp_basic_properties_t p = {
		._flags = AMQP_BASIC_DELIVERY_MODE_FLAG | (m->success ? AMQP_BASIC_HEADERS_FLAG : 0),
		.delivery_mode = m->persistent ? AMQP_DELIVERY_PERSISTENT : AMQP_DELIVERY_NONPERSISTENT,
		.headers = { 1, &success },
	};
	const amqp_frame_t frame = {
		.frame_type = AMQP_FRAME_HEADER,
		.channel = GN_AMQP_MAIN,
		.payload.properties = { .class_id = AMQP_BASIC_CLASS, .body_size = m->n, .decoded = &p },
	};

#define PUT(name, flag)                  \
	p.name = gn_amqp_bytes(m->name); \
	p._flags |= m->name ? (flag) : 0;
	GN_AMQP_STRING_PROPERTIES(PUT)
	return gn_amqp_write(b, &frame, err);
}

static int write_body(struct gn_broker *b, const struct gn_amqp_message *m, struct gn_err *err)
{
	const int agreed = gn_rabbit.amqp_get_frame_max(b->c.state);
	const size_t fragment_size =
		(size_t)GN_MIN(GN_MAX(agreed, AMQP_FRAME_MIN_SIZE) - FRAMING, FRAGMENT_MAX);
	amqp_frame_t frame = { .frame_type = AMQP_FRAME_BODY, .channel = GN_AMQP_MAIN };
	int r = 0;

	for (size_t at = 0; !r && at < m->n; at += fragment_size) {
		frame.payload.body_fragment =
			(amqp_bytes_t){ GN_MIN(fragment_size, m->n - at), (char *)m->body + at };
		r = gn_amqp_write(b, &frame, err);
	}
	return r;
}

int gn_broker_publish(struct gn_broker *b, const struct gn_amqp_message *m, struct gn_err *err)
{
	struct gn_amqp_connection *c = &b->c;
	amqp_basic_publish_t request = {
		.exchange = gn_amqp_bytes(m->exchange),
		.routing_key = gn_amqp_bytes(m->routing_key),
		.mandatory = m->mandatory,
	};

	c->n_published++;
	if (!m->optional)
		*GN_APPEND(c->unconfirmed, c->n_unconfirmed, c->cap_unconfirmed) = c->n_published;

	int r = gn_broker_keep_alive(b, err);

	r = r ?: gn_amqp_send(b, GN_AMQP_MAIN, AMQP_BASIC_PUBLISH_METHOD, &request, err);
	r = r ?: write_header(b, m, err);
	return r ?: write_body(b, m, err);
}

static bool all_confirmed(const struct gn_amqp_connection *c)
{
	return !c->n_unconfirmed;
}

/* The broker returns an unroutable message before it confirms that message. */
int gn_broker_confirm(struct gn_broker *b, struct gn_err *err)
{
	const int r = gn_amqp_read_until(b, all_confirmed, err);

	if (r < 0 || !b->c.returned)
		return r;
	b->c.returned = false;
	return gn_fail(err, -ENOENT, "%s: the destination queue of a message does not exist",
		       gn_broker_name(b));
}

/* ---- queues and exchanges ---- */

#define ACKNOWLEDGE_MS (INT64_C(21) * 24 * 3600 * 1000)

int gn_broker_declare(struct gn_broker *b, const struct gn_queue *q, struct gn_err *err)
{
	const char *type = q->kind == GN_QUEUE_QUORUM ? "quorum" : "classic";
	amqp_table_entry_t fields[6];
	int n = 0;

	/* Arguments take precedence over the broker's default queue type and over its policies. */
	fields[n++] = GN_AMQP_FIELD("x-queue-type", UTF8, bytes, gn_amqp_bytes(type));
	if (q->kind == GN_QUEUE_QUORUM) {
		/* Before version 3.12, RabbitMQ ignores this argument and uses only its consumer_timeout
		 * setting. */
		fields[n++] = GN_AMQP_FIELD("x-consumer-timeout", I64, i64, ACKNOWLEDGE_MS);
		/* RabbitMQ 4 would otherwise drop a message silently after 20 deliveries. */
		fields[n++] = GN_AMQP_FIELD("x-delivery-limit", I64, i64, INT32_MAX);
	}
	if (q->expires)
		fields[n++] = GN_AMQP_FIELD("x-expires", I64, i64, (int64_t)(q->expires / GN_MSEC));
	if (q->max_length) {
		fields[n++] = GN_AMQP_FIELD("x-max-length", I64, i64, q->max_length);
		fields[n++] = GN_AMQP_FIELD("x-overflow", UTF8, bytes, gn_amqp_bytes("drop-head"));
	}

	amqp_queue_declare_t request = {
		.queue = gn_amqp_bytes(q->name),
		.durable = q->kind != GN_QUEUE_EXCLUSIVE,
		.exclusive = q->kind == GN_QUEUE_EXCLUSIVE,
		.arguments = { n, fields },
	};
	/* Creating a quorum queue can take longer than the timeout of the other channels. */
	const enum gn_amqp_channel channel = q->kind == GN_QUEUE_QUORUM ? GN_AMQP_MAIN : GN_AMQP_INSPECT;

	return gn_amqp_call(b, channel, AMQP_QUEUE_DECLARE_METHOD, &request, err);
}

int gn_broker_inspect(struct gn_broker *b, const char *queue, struct gn_queue_counts *ret, struct gn_err *err)
{
	amqp_queue_declare_t request = { .queue = gn_amqp_bytes(queue), .passive = true };
	const int r = gn_amqp_call(b, GN_AMQP_INSPECT, AMQP_QUEUE_DECLARE_METHOD, &request, err);
	const amqp_queue_declare_ok_t *answer = b->c.answer.decoded;

	if (!r && ret)
		*ret = (struct gn_queue_counts){ answer->message_count, answer->consumer_count };
	return r == -ENOENT ? gn_fail(err, r, "%s: queue %s does not exist", gn_broker_name(b), queue) : r;
}

int gn_broker_delete(struct gn_broker *b, const char *queue, struct gn_err *err)
{
	amqp_queue_delete_t request = { .queue = gn_amqp_bytes(queue) };
	const int r = gn_amqp_call(b, GN_AMQP_INSPECT, AMQP_QUEUE_DELETE_METHOD, &request, err);

	return r == -ENOENT ? 0 : r;
}

int gn_broker_find_exchange(struct gn_broker *b, const char *exchange, struct gn_err *err)
{
	amqp_exchange_declare_t request = {
		.exchange = gn_amqp_bytes(exchange),
		.type = gn_amqp_bytes("topic"),
		.passive = true,
	};

	return gn_amqp_call(b, GN_AMQP_INSPECT, AMQP_EXCHANGE_DECLARE_METHOD, &request, err);
}

/* The exchange is neither durable nor auto-deleted, which matches the defaults of client libraries. */
int gn_broker_declare_topic(struct gn_broker *b, const char *exchange, struct gn_err *err)
{
	amqp_exchange_declare_t request = { .exchange = gn_amqp_bytes(exchange),
					    .type = gn_amqp_bytes("topic") };
	const int r = gn_broker_find_exchange(b, exchange, err);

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

/* ---- receiving and acknowledging ---- */

static void pop_first(struct gn_amqp_incoming **list, struct gn_amqp_delivery *ret)
{
	struct gn_amqp_incoming *in = *list;

	*list = in->next;
	gn_amqp_delivery_done(ret);
	*ret = in->delivery;
	free(in);
}

int gn_broker_consume(struct gn_broker *b, const char *queue, uint16_t prefetch, struct gn_err *err)
{
	char tag[16];

	snprintf(tag, sizeof(tag), "%u", b->c.next_consumer++);

	amqp_basic_qos_t limit = { .prefetch_count = prefetch };
	amqp_basic_consume_t request = { .queue = gn_amqp_bytes(queue), .consumer_tag = gn_amqp_bytes(tag) };
	const int r = gn_amqp_call(b, GN_AMQP_MAIN, AMQP_BASIC_QOS_METHOD, &limit, err);

	if (r < 0)
		return r;
	b->c.n_consumers++;
	return gn_amqp_call(b, GN_AMQP_MAIN, AMQP_BASIC_CONSUME_METHOD, &request, err);
}

int gn_broker_cancel(struct gn_broker *b, struct gn_err *err)
{
	GN_CLEANUP(gn_amqp_delivery_done) struct gn_amqp_delivery unseen = { 0 };
	int r = b->c.state ? 0 : gn_amqp_lost(b, AMQP_STATUS_CONNECTION_CLOSED, err);

	while (!r && b->c.n_consumers) {
		char tag[16];

		snprintf(tag, sizeof(tag), "%u", b->c.next_consumer - b->c.n_consumers--);

		amqp_basic_cancel_t request = { .consumer_tag = gn_amqp_bytes(tag) };

		r = gn_amqp_call(b, GN_AMQP_MAIN, AMQP_BASIC_CANCEL_METHOD, &request, err);
	}
	while (!r && b->c.first) {
		pop_first(&b->c.first, &unseen);
		r = gn_broker_requeue(b, &unseen, err);
	}
	return r;
}

int gn_broker_receive(struct gn_broker *b, gn_time until, struct gn_amqp_delivery *ret, struct gn_err *err)
{
	int r = 0;

	while (!r && !b->c.first)
		r = gn_amqp_read(b, until, err);
	if (!r)
		pop_first(&b->c.first, ret);
	return r;
}

int gn_broker_get(struct gn_broker *b, const char *queue, struct gn_amqp_delivery *ret, struct gn_err *err)
{
	amqp_basic_get_t request = { .queue = gn_amqp_bytes(queue) };
	int r = b->c.n_held ? gn_broker_inspect(b, queue, NULL, err) : 0;

	r = r ?: gn_amqp_call(b, GN_AMQP_GET, AMQP_BASIC_GET_METHOD, &request, err);
	if (r == -ENOENT)
		return gn_fail(err, r, "%s: queue %s does not exist", gn_broker_name(b), queue);
	if (r < 0 || !b->c.got)
		return r ?: -EAGAIN;
	pop_first(&b->c.got, ret);
	return 0;
}

int gn_broker_requeue_fetched(struct gn_broker *b, struct gn_err *err)
{
	amqp_channel_close_t request = { .reply_code = AMQP_REPLY_SUCCESS, .reply_text = gn_amqp_bytes("") };

	if (!b->c.n_held)
		return 0;
	const int r = gn_amqp_call(b, GN_AMQP_GET, AMQP_CHANNEL_CLOSE_METHOD, &request, err);

	b->c.open[GN_AMQP_GET] = false;
	b->c.n_held = 0;
	return r;
}

static int settle(struct gn_broker *b, const struct gn_amqp_delivery *d, amqp_method_number_t method,
		  void *arguments, struct gn_err *err)
{
	if (d->connection != b->n_connections)
		return 0;
	if (d->channel == GN_AMQP_GET && b->c.n_held)
		b->c.n_held--;
	return gn_amqp_send(b, d->channel, method, arguments, err);
}

int gn_broker_acknowledge(struct gn_broker *b, const struct gn_amqp_delivery *d, struct gn_err *err)
{
	amqp_basic_ack_t request = { .delivery_tag = d->tag };

	return settle(b, d, AMQP_BASIC_ACK_METHOD, &request, err);
}

int gn_broker_requeue(struct gn_broker *b, const struct gn_amqp_delivery *d, struct gn_err *err)
{
	amqp_basic_reject_t request = { .delivery_tag = d->tag, .requeue = true };

	return settle(b, d, AMQP_BASIC_REJECT_METHOD, &request, err);
}
