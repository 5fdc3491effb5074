/* SPDX-License-Identifier: MIT */
/* Frames in and out. Whatever one waits for, all else that comes is noted. */
#include "amqp/connection.h"
#include "util/log.h"
#include "util/printable.h"

static int unexpected(struct gn_broker *b, struct gn_err *err)
{
	return gn_amqp_fail(b, err, -EPROTO, "the broker does not keep to AMQP 0-9-1");
}

static int take_content(struct gn_broker *b, const amqp_frame_t *frame, struct gn_err *err)
{
	const int r = gn_amqp_assemble(b, frame);

	if (r == -ENOMEM)
		return gn_amqp_fail(b, err, -ENOTCONN, "out of memory for a message");
	return r < 0 ? unexpected(b, err) : 0;
}

/* Confirmations come in any order. */
static void confirmed(struct gn_amqp_connection *c, const amqp_basic_ack_t *ack)
{
	size_t n = 0;

	for (size_t i = 0; i < c->n_unconfirmed; i++)
		if (ack->multiple ? c->unconfirmed[i] > ack->delivery_tag
				  : c->unconfirmed[i] != ack->delivery_tag)
			c->unconfirmed[n++] = c->unconfirmed[i];
	c->n_unconfirmed = n;
	c->progress = gn_now();
}

static void blocked(struct gn_broker *b, const amqp_connection_blocked_t *why)
{
	snprintf(b->c.blocked, sizeof(b->c.blocked), "%.*s", (int)why->reason.len, (char *)why->reason.bytes);
	gn_make_printable(b->c.blocked);
	gn_log(GN_LOG_WARNING, "%s: the broker takes no messages for now (%s): make room on its machine",
	       gn_broker_name(b), b->c.blocked);
}

static bool is_down(const amqp_channel_close_t *why)
{
	return gn_amqp_says(why->reply_text, "home node");
}

/* RabbitMQ also answers "not found" for a queue that it has but cannot reach: that one is not missing. */
static int channel_closed(struct gn_broker *b, const amqp_frame_t *frame, struct gn_err *err)
{
	const amqp_channel_close_t *why = frame->payload.method.decoded;
	const bool idle = frame->channel == GN_AMQP_LOOK || (frame->channel == GN_AMQP_GET && !b->c.n_held);
	const bool missing =
		gn_amqp_says(why->reply_text, "no queue") || gn_amqp_says(why->reply_text, "no exchange");

	if (!idle || why->reply_code != AMQP_NOT_FOUND || !(missing || is_down(why)))
		return gn_amqp_refused(b, why->reply_code, why->reply_text, err);
	b->c.open[frame->channel] = false;
	b->c.answer = frame->payload.method;
	return 0;
}

static int connection_closed(struct gn_broker *b, const amqp_connection_close_t *why, struct gn_err *err)
{
	return gn_amqp_refused(b, why->reply_code, why->reply_text, err);
}

static int take_method(struct gn_broker *b, const amqp_frame_t *frame, struct gn_err *err)
{
	const amqp_method_t *m = &frame->payload.method;

	switch (m->id) {
	case AMQP_BASIC_DELIVER_METHOD:
	case AMQP_BASIC_GET_OK_METHOD:
	case AMQP_BASIC_RETURN_METHOD:
		return take_content(b, frame, err);
	case AMQP_BASIC_ACK_METHOD:
		confirmed(&b->c, m->decoded);
		return 0;
	case AMQP_BASIC_NACK_METHOD:
		return gn_amqp_fail(b, err, -ENOTCONN,
				    "the broker could not keep a message: its queue is full or gone");
	case AMQP_BASIC_CANCEL_METHOD:
		return b->c.n_consumers ? gn_amqp_fail(b, err, -ENOTCONN, "a queue is gone from the broker")
					: 0;
	case AMQP_CONNECTION_BLOCKED_METHOD:
		blocked(b, m->decoded);
		return 0;
	case AMQP_CONNECTION_UNBLOCKED_METHOD:
		*b->c.blocked = 0;
		gn_log(GN_LOG_INFO, "%s: the broker takes messages again", gn_broker_name(b));
		return 0;
	case AMQP_CHANNEL_CLOSE_METHOD:
		return channel_closed(b, frame, err);
	case AMQP_CONNECTION_CLOSE_METHOD:
		return connection_closed(b, m->decoded, err);
	default:
		b->c.answer = *m;
		return 0;
	}
}

int gn_amqp_read(struct gn_broker *b, gn_time until, struct gn_err *err)
{
	/* With no time at all, librabbitmq would not miss the broker's heartbeats. */
	const gn_time now = gn_now();
	const struct timespec left = gn_timespec((until > now ? until - now : 0) + GN_USEC);
	struct timeval limit = { left.tv_sec, left.tv_nsec / 1000 };
	amqp_frame_t frame;

	if (!b->c.state)
		return gn_amqp_lost(b, AMQP_STATUS_CONNECTION_CLOSED, err);
	gn_rabbit.amqp_maybe_release_buffers(b->c.state);

	const int r = gn_rabbit.amqp_simple_wait_frame_noblock(b->c.state, &frame,
							       until == GN_NEVER ? NULL : &limit);

	if (r < 0)
		return r == AMQP_STATUS_TIMEOUT ? -EAGAIN : gn_amqp_lost(b, r, err);
	if (frame.channel >= GN_AMQP_CHANNELS)
		return unexpected(b, err);
	return frame.frame_type == AMQP_FRAME_METHOD ? take_method(b, &frame, err)
						     : take_content(b, &frame, err);
}

int gn_amqp_read_until(struct gn_broker *b, bool (*done)(const struct gn_amqp_connection *c),
		       struct gn_err *err)
{
	int r = 0;

	b->c.progress = gn_now();
	while (!r && !(b->c.state && done(&b->c)))
		r = gn_amqp_read(b, b->c.progress + b->c.limit, err);
	return r == -EAGAIN ? gn_amqp_lost(b, AMQP_STATUS_TIMEOUT, err) : r;
}

int gn_broker_keep_alive(struct gn_broker *b, struct gn_err *err)
{
	int r = 0;

	while (!r)
		r = gn_amqp_read(b, 0, err);
	return r == -EAGAIN ? 0 : r;
}

/* librabbitmq would write for ever to a broker that sends heartbeats and reads nothing. */
static int wait_for_room(struct gn_broker *b, struct gn_err *err)
{
	const gn_time until = gn_now() + b->c.limit;
	const int fd = gn_rabbit.amqp_get_sockfd(b->c.state);
	int r = 0;

	while (!r && !gn_wait_for(fd, POLLOUT, gn_now() + 100 * GN_MSEC))
		r = gn_now() < until ? gn_broker_keep_alive(b, err)
				     : gn_amqp_lost(b, AMQP_STATUS_TIMEOUT, err);
	return r;
}

int gn_amqp_write(struct gn_broker *b, const amqp_frame_t *frame, struct gn_err *err)
{
	int r = b->c.state ? wait_for_room(b, err) : gn_amqp_lost(b, AMQP_STATUS_CONNECTION_CLOSED, err);

	if (r < 0)
		return r;
	r = gn_rabbit.amqp_send_frame(b->c.state, frame);
	if (r == AMQP_STATUS_BAD_AMQP_DATA)
		return gn_amqp_fail(b, err, -EPROTO, "a name is longer than the 255 bytes that AMQP allows");
	if (r < 0) /* the broker may have said why */
		return gn_broker_keep_alive(b, err) ?: gn_amqp_lost(b, r, err);
	return 0;
}

int gn_amqp_send(struct gn_broker *b, enum gn_amqp_channel channel, amqp_method_number_t method,
		 void *arguments, struct gn_err *err)
{
	const amqp_frame_t frame = { AMQP_FRAME_METHOD, channel, { .method = { method, arguments } } };

	return gn_amqp_write(b, &frame, err);
}

static bool answered(const struct gn_amqp_connection *c)
{
	return c->answer.id;
}

static int ask(struct gn_broker *b, enum gn_amqp_channel channel, amqp_method_number_t method,
	       void *arguments, struct gn_err *err)
{
	amqp_channel_close_ok_t closed = { 0 };
	int r = gn_amqp_send(b, channel, method, arguments, err);

	b->c.answer.id = 0;
	r = r ?: gn_amqp_read_until(b, answered, err);
	if (r < 0)
		return r;

	const amqp_method_number_t answer = b->c.answer.id;

	if (answer == AMQP_CHANNEL_CLOSE_METHOD) {
		r = is_down(b->c.answer.decoded)
			    ? gn_fail(err, -EHOSTDOWN,
				      "%s: the queue is on a node of the cluster that is down; start that node",
				      gn_broker_name(b))
			    : -ENOENT;
		return gn_amqp_send(b, channel, AMQP_CHANNEL_CLOSE_OK_METHOD, &closed, err) ?: r;
	}
	/* An answer has the number after that of its question. */
	if (answer == method + 1 ||
	    (method == AMQP_BASIC_GET_METHOD && answer == AMQP_BASIC_GET_EMPTY_METHOD))
		return 0;
	return unexpected(b, err);
}

int gn_amqp_call(struct gn_broker *b, enum gn_amqp_channel channel, amqp_method_number_t method,
		 void *arguments, struct gn_err *err)
{
	if (channel != GN_AMQP_CONNECTION && !b->c.open[channel]) {
		amqp_channel_open_t request = { gn_amqp_bytes("") };
		const int r = ask(b, channel, AMQP_CHANNEL_OPEN_METHOD, &request, err);

		if (r < 0)
			return r;
		b->c.open[channel] = true;
	}
	return ask(b, channel, method, arguments, err);
}
