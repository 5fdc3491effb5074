/* SPDX-License-Identifier: MIT */
/* Maintains the AMQP connection over which requests reach a broker and its frames return, from the TLS
 * handshake and the login to failover, reconnection and shutdown. The user can interrupt its waits. */
#include "remote/amqp/broker.h"

#include <pthread.h>
#include <stdarg.h>

#include "remote/amqp/address.h"
#include "remote/amqp/connection.h"
#include "util/log.h"
#include "util/printable.h"

/* ---- failures ---- */

/* Drop the connection to the broker, without setting an error message. */
static void drop_connection(struct gn_broker *b)
{
	if (b->c.state)
		gn_rabbit.amqp_destroy_connection(b->c.state);
	for (int i = 0; i < GN_AMQP_CHANNELS; i++)
		gn_amqp_incoming_free(b->c.partial[i]);
	gn_amqp_incoming_free(b->c.first);
	gn_amqp_incoming_free(b->c.got);
	free(b->c.unconfirmed);
	b->c = (struct gn_amqp_connection){ 0 };
}

int gn_amqp_fail(struct gn_broker *b, struct gn_err *err, int code, const char *fmt, ...)
{
	char text[sizeof(err->text)];
	va_list arguments;

	va_start(arguments, fmt);
	vsnprintf(text, sizeof(text), fmt, arguments);
	va_end(arguments);
	gn_make_printable(text);
	drop_connection(b);
	return gn_fail(err, code, "%s: %s", b->address->name, text);
}

int gn_amqp_lost(struct gn_broker *b, int status, struct gn_err *err)
{
	switch (status) {
	case AMQP_STATUS_TIMEOUT:
	case AMQP_STATUS_HEARTBEAT_TIMEOUT:
		if (*b->c.blocked)
			return gn_amqp_fail(b, err, -ENOTCONN,
					    "the broker still blocks messages (%s); free its memory or disk",
					    b->c.blocked);
		return gn_amqp_fail(b, err, -ENOTCONN, "the broker has stopped responding");
	case AMQP_STATUS_CONNECTION_CLOSED:
	case AMQP_STATUS_SOCKET_CLOSED:
	case AMQP_STATUS_SOCKET_ERROR:
	case AMQP_STATUS_SSL_ERROR:
		return gn_amqp_fail(b, err, -ENOTCONN, "the connection to the broker was lost");
	default:
		return gn_amqp_fail(b, err, -ENOTCONN, "the connection to the broker was lost: %s",
				    gn_rabbit.amqp_error_string2(status));
	}
}

/* Return the AMQP method that the broker refused; 0 if the broker closes for a reason of its own. */
static amqp_method_number_t refused_method(const amqp_channel_close_t *why)
{
	return (amqp_method_number_t)why->class_id << 16 | why->method_id;
}

/* If @why says only that a queue or exchange is missing, down or different, return -ENOENT, -EHOSTDOWN or
 * -EEXIST. Otherwise return 0.
 *
 * RabbitMQ replies 404 both for a missing queue and for one that is down, and the text for the latter
 * depends on the version and the cause. Every 404 for a queue therefore means "down", which loses nothing,
 * unless the reply to a lookup states that there is no such queue.
 */
static int queue_error(const amqp_channel_close_t *why)
{
	if (why->reply_code == AMQP_PRECONDITION_FAILED)
		return refused_method(why) == AMQP_QUEUE_DECLARE_METHOD ? -EEXIST : 0;
	if (why->reply_code != AMQP_NOT_FOUND)
		return 0;
	return refused_method(why) == AMQP_EXCHANGE_DECLARE_METHOD ||
			       gn_amqp_contains(why->reply_text, "no queue")
		       ? -ENOENT
		       : -EHOSTDOWN;
}

#define ANY_METHOD UINT32_MAX

/* The first matching row applies. -ENOTCONN means that a new connection may succeed. */
static const struct refusal {
	uint16_t code; /* 0: any */
	amqp_method_number_t method;
	const char *part; /* substring of the reply text, where code and method are ambiguous; NULL: any */
	int error;
	const char *what, *remedy;
} refusals[] = {
	{ AMQP_PRECONDITION_FAILED, AMQP_BASIC_PUBLISH_METHOD, NULL, -EMSGSIZE,
	  "a message is too large for the broker", "; raise max_message_size in its rabbitmq.conf" },
	{ AMQP_PRECONDITION_FAILED, 0, NULL, -ENOTCONN, "the broker requeued a job that took too long",
	  "; raise consumer_timeout in its rabbitmq.conf" },
	{ AMQP_PRECONDITION_FAILED, AMQP_QUEUE_DECLARE_METHOD, NULL, -EPROTO,
	  "the broker has a queue of that name with different properties",
	  "; delete it, or use another virtual host" },
	{ AMQP_NOT_ALLOWED, ANY_METHOD, "limit (", -ENOTCONN, "the broker has reached a resource limit", "" },
	{ AMQP_NOT_ALLOWED, AMQP_CONNECTION_OPEN_METHOD, NULL, -EACCES, "the broker refused the virtual host",
	  "; check the path of the address and `rabbitmqctl list_user_permissions USER`" },
	{ AMQP_ACCESS_REFUSED, ANY_METHOD, NULL, -EACCES, "the broker denied access",
	  "; grant access with `rabbitmqctl set_permissions`" },
	{ AMQP_NOT_FOUND, AMQP_BASIC_PUBLISH_METHOD, NULL, -EPROTO,
	  "an exchange does not exist on the broker", "" },
	{ AMQP_NOT_FOUND, ANY_METHOD, NULL, -ENOTCONN, "a queue on the broker is gone or down", "" },
	{ AMQP_CONNECTION_FORCED, ANY_METHOD, NULL, -ENOTCONN, "the broker has closed the connection", "" },
	{ AMQP_INTERNAL_ERROR, ANY_METHOD, NULL, -ENOTCONN, "the broker reported an internal error", "" },
	{ 0, ANY_METHOD, NULL, -EPROTO, "the broker refused a request", "" },
};

static bool matches(const struct refusal *r, const amqp_channel_close_t *why)
{
	return r->code == why->reply_code && (r->method == ANY_METHOD || r->method == refused_method(why)) &&
	       (!r->part || gn_amqp_contains(why->reply_text, r->part));
}

/* Drop the connection, and report the broker's reason for @close, which is the method connection.close or
 * channel.close. Return: a negative errno value. */
static int fail_refused(struct gn_broker *b, const amqp_method_t *close, struct gn_err *err)
{
	const amqp_connection_close_t *all = close->decoded;
	const amqp_channel_close_t why = close->id == AMQP_CHANNEL_CLOSE_METHOD
						 ? *(const amqp_channel_close_t *)close->decoded
						 : (amqp_channel_close_t){ all->reply_code, all->reply_text,
									   all->class_id, all->method_id };
	const struct refusal *r = refusals;

	while (r->code && !matches(r, &why))
		r++;
	return gn_amqp_fail(b, err, r->error, "%s (%.*s)%s", r->what, (int)why.reply_text.len,
			    (char *)why.reply_text.bytes, r->remedy);
}

/* ---- interruption by the user ---- */

/* After an interrupt, a broker that still responds has this long for each request of the shutdown. */
#define GRACE_PERIOD (2 * GN_SEC)

void gn_broker_set_interrupt(struct gn_broker *b, enum gn_signals_request (*check)(void *context),
			     void *context)
{
	b->check_interrupt = check;
	b->interrupt_context = context;
}

static enum gn_signals_request interrupt_request(struct gn_broker *b)
{
	const enum gn_signals_request request =
		b->check_interrupt ? b->check_interrupt(b->interrupt_context) : GN_SIGNALS_NO_REQUEST;

	if (request != GN_SIGNALS_NO_REQUEST && !b->interrupted_at)
		b->interrupted_at = gn_now();
	return request;
}

static int give_up(struct gn_broker *b, struct gn_err *err)
{
	return gn_amqp_fail(b, err, -ECANCELED, "interrupted while waiting for the broker");
}

/* Check whether to keep waiting for a broker that has not responded since the time @since. Return: 0, or
 * -ECANCELED after dropping the connection. */
static int check_interrupt(struct gn_broker *b, gn_time since, struct gn_err *err)
{
	const enum gn_signals_request request = interrupt_request(b);

	if (request == GN_SIGNALS_NO_REQUEST ||
	    (request == GN_SIGNALS_INTERRUPT && gn_now() < GN_MAX(since, b->interrupted_at) + GRACE_PERIOD))
		return 0;
	return give_up(b, err);
}

static bool join_briefly(pthread_t thread)
{
	const struct timespec until = gn_timespec(gn_wall_now() + GN_AMQP_INTERRUPT_POLL);

	return !pthread_timedjoin_np(thread, NULL, &until);
}

/* Run @call(@argument), which blocks inside librabbitmq, and abort it on an interrupt. Return: 0, or
 * -ECANCELED or -ENOTCONN after dropping the connection.
 *
 * librabbitmq resolves, connects and logs in with blocking calls that it restarts after a signal. Only
 * canceling their thread ends them early. */
static int run_blocking(struct gn_broker *b, void *(*call)(void *), void *argument, struct gn_err *err)
{
	pthread_t thread;

	if (!b->check_interrupt) {
		call(argument);
		return 0;
	}
	const int r = pthread_create(&thread, NULL, call, argument);

	if (r)
		return gn_amqp_fail(b, err, -ENOTCONN, "cannot start a thread to connect: %s", strerror(r));
	while (interrupt_request(b) == GN_SIGNALS_NO_REQUEST)
		if (join_briefly(thread))
			return 0;
	pthread_cancel(thread);
	pthread_join(thread, NULL);
	return give_up(b, err);
}

/* ---- frames; while a call waits for one, all others are processed too ---- */

/* RabbitMQ 4 takes more than a minute to refuse a request for a queue whose node has crashed. */
#define QUEUE_TIMEOUT (10 * GN_SEC)

static int unexpected(struct gn_broker *b, struct gn_err *err)
{
	return gn_amqp_fail(b, err, -EPROTO, "the broker sent a frame that violates AMQP 0-9-1");
}

static int handle_content(struct gn_broker *b, const amqp_frame_t *frame, struct gn_err *err)
{
	const int r = gn_amqp_assemble(b, frame);

	if (r == -ENOMEM)
		return gn_amqp_fail(b, err, -ENOTCONN, "out of memory while receiving a message");
	return r < 0 ? unexpected(b, err) : 0;
}

/* Handle the broker's verdict on the published message @tag, and with @multiple on all earlier ones. Verdicts
 * may arrive in any order. Return: true if one of these messages was awaiting confirmation. */
static bool settle(struct gn_amqp_connection *c, uint64_t tag, bool multiple)
{
	const size_t before = c->n_unconfirmed;

	c->n_unconfirmed = 0;
	for (size_t i = 0; i < before; i++)
		if (multiple ? c->unconfirmed[i] > tag : c->unconfirmed[i] != tag)
			c->unconfirmed[c->n_unconfirmed++] = c->unconfirmed[i];
	c->progress = gn_now();
	return c->n_unconfirmed < before;
}

static int rejected(struct gn_broker *b, const amqp_basic_nack_t *nack, struct gn_err *err)
{
	if (!settle(&b->c, nack->delivery_tag, nack->multiple))
		return 0;
	return gn_amqp_fail(b, err, -ENOTCONN,
			    "the broker could not store a message: the queue is full, down or deleted");
}

static void blocked(struct gn_broker *b, const amqp_connection_blocked_t *why)
{
	snprintf(b->c.blocked, sizeof(b->c.blocked), "%.*s", (int)why->reason.len, (char *)why->reason.bytes);
	gn_make_printable(b->c.blocked);
	gn_log(GN_LOG_WARNING,
	       "%s: the broker is blocking messages (%s); free memory or disk space on its machine",
	       gn_broker_name(b), b->c.blocked);
}

/* Check whether the connection can continue without @channel. */
static bool is_dispensable(const struct gn_amqp_connection *c, enum gn_amqp_channel channel)
{
	return channel == GN_AMQP_INSPECT || (channel == GN_AMQP_GET && !c->n_held);
}

static int channel_closed(struct gn_broker *b, const amqp_frame_t *frame, struct gn_err *err)
{
	if (!is_dispensable(&b->c, frame->channel) || !queue_error(frame->payload.method.decoded))
		return fail_refused(b, &frame->payload.method, err);
	b->c.open[frame->channel] = false;
	b->c.answer = frame->payload.method;
	return 0;
}

static int handle_method(struct gn_broker *b, const amqp_frame_t *frame, struct gn_err *err)
{
	const amqp_method_t *m = &frame->payload.method;
	const amqp_basic_ack_t *ack = m->decoded;

	switch (m->id) {
	case AMQP_BASIC_DELIVER_METHOD:
	case AMQP_BASIC_GET_OK_METHOD:
	case AMQP_BASIC_RETURN_METHOD:
		return handle_content(b, frame, err);
	case AMQP_BASIC_ACK_METHOD:
		settle(&b->c, ack->delivery_tag, ack->multiple);
		return 0;
	case AMQP_BASIC_NACK_METHOD:
		return rejected(b, m->decoded, err);
	case AMQP_BASIC_CANCEL_METHOD:
		return b->c.n_consumers ? gn_amqp_fail(b, err, -ENOTCONN,
						       "a subscribed queue was deleted from the broker")
					: 0;
	case AMQP_CONNECTION_BLOCKED_METHOD:
		blocked(b, m->decoded);
		return 0;
	case AMQP_CONNECTION_UNBLOCKED_METHOD:
		*b->c.blocked = 0;
		gn_log(GN_LOG_INFO, "%s: the broker accepts messages again", gn_broker_name(b));
		return 0;
	case AMQP_CONFIRM_SELECT_OK_METHOD:
		if (b->c.n_pings)
			b->c.n_pings--;
		else
			b->c.answer = *m;
		return 0;
	case AMQP_CHANNEL_CLOSE_METHOD:
		return channel_closed(b, frame, err);
	case AMQP_CONNECTION_CLOSE_METHOD:
		return fail_refused(b, m, err);
	default:
		b->c.answer = *m;
		return 0;
	}
}

/* Ignore late replies on an abandoned channel, but confirm the broker's channel.close. */
static int handle_abandoned(struct gn_broker *b, const amqp_frame_t *frame, struct gn_err *err)
{
	amqp_channel_close_ok_t closed = { 0 };
	const amqp_frame_t reply = { AMQP_FRAME_METHOD,
				     frame->channel,
				     { .method = { AMQP_CHANNEL_CLOSE_OK_METHOD, &closed } } };

	if (frame->frame_type != AMQP_FRAME_METHOD || frame->payload.method.id != AMQP_CHANNEL_CLOSE_METHOD)
		return 0;
	const int r = gn_rabbit.amqp_send_frame(b->c.state, &reply);

	return r < 0 ? gn_amqp_lost(b, r, err) : 0;
}

int gn_amqp_read(struct gn_broker *b, gn_time until, struct gn_err *err)
{
	/* With a timeout of zero, librabbitmq would not detect missing heartbeats. */
	const gn_time now = gn_now();
	const struct timespec left = gn_timespec((until > now ? until - now : 0) + GN_USEC);
	struct timeval timeout = { left.tv_sec, left.tv_nsec / 1000 };
	amqp_frame_t frame;

	if (!b->c.state)
		return gn_amqp_lost(b, AMQP_STATUS_CONNECTION_CLOSED, err);
	gn_rabbit.amqp_maybe_release_buffers(b->c.state);

	const int r = gn_rabbit.amqp_simple_wait_frame_noblock(b->c.state, &frame,
							       until == GN_NEVER ? NULL : &timeout);

	if (r < 0)
		return r == AMQP_STATUS_TIMEOUT ? -EAGAIN : gn_amqp_lost(b, r, err);
	if (frame.channel / GN_AMQP_CHANNELS != b->c.generation[frame.channel % GN_AMQP_CHANNELS])
		return handle_abandoned(b, &frame, err);
	frame.channel %= GN_AMQP_CHANNELS;
	return frame.frame_type == AMQP_FRAME_METHOD ? handle_method(b, &frame, err)
						     : handle_content(b, &frame, err);
}

/* Read frames until @done. Return: 0; -EAGAIN if the broker makes no progress for @timeout; -Exxx. */
static int await(struct gn_broker *b, bool (*done)(const struct gn_amqp_connection *c), gn_dur timeout,
		 struct gn_err *err)
{
	int r = 0;

	b->c.progress = gn_now();
	while (!r && !(b->c.state && done(&b->c))) {
		r = gn_amqp_read(b, gn_now() + GN_AMQP_INTERRUPT_POLL, err);
		if (r == -EAGAIN && gn_now() < b->c.progress + timeout)
			r = check_interrupt(b, b->c.progress, err);
	}
	return r;
}

int gn_amqp_read_until(struct gn_broker *b, bool (*done)(const struct gn_amqp_connection *c),
		       struct gn_err *err)
{
	const int r = await(b, done, b->c.timeout, err);

	return r == -EAGAIN ? gn_amqp_lost(b, AMQP_STATUS_TIMEOUT, err) : r;
}

int gn_broker_keep_alive(struct gn_broker *b, struct gn_err *err)
{
	int r = 0;

	while (!r)
		r = gn_amqp_read(b, 0, err);
	return r == -EAGAIN ? 0 : r;
}

/* librabbitmq would block forever on a broker that sends heartbeats but does not read. */
static int wait_writable(struct gn_broker *b, struct gn_err *err)
{
	const gn_time start = gn_now();
	const int fd = gn_rabbit.amqp_get_sockfd(b->c.state);
	int r = 0;

	while (!r && !gn_wait_for(fd, POLLOUT, gn_now() + GN_AMQP_INTERRUPT_POLL)) {
		if (gn_now() > start + b->c.timeout)
			return gn_amqp_lost(b, AMQP_STATUS_TIMEOUT, err);
		r = check_interrupt(b, start, err) ?: gn_broker_keep_alive(b, err);
	}
	return r;
}

int gn_amqp_write(struct gn_broker *b, const amqp_frame_t *frame, struct gn_err *err)
{
	int r = b->c.state ? wait_writable(b, err) : gn_amqp_lost(b, AMQP_STATUS_CONNECTION_CLOSED, err);

	if (r < 0)
		return r;
	r = gn_rabbit.amqp_send_frame(b->c.state, frame);
	if (r == AMQP_STATUS_BAD_AMQP_DATA)
		return gn_amqp_fail(b, err, -EPROTO,
				    "a queue name or message property exceeds AMQP's limit of 255 bytes");
	if (r < 0) /* the broker may have sent the reason */
		return gn_broker_keep_alive(b, err) ?: gn_amqp_lost(b, r, err);
	return 0;
}

int gn_amqp_send(struct gn_broker *b, enum gn_amqp_channel channel, amqp_method_number_t method,
		 void *arguments, struct gn_err *err)
{
	const amqp_channel_t number = (amqp_channel_t)(channel + GN_AMQP_CHANNELS * b->c.generation[channel]);
	const amqp_frame_t frame = { AMQP_FRAME_METHOD, number, { .method = { method, arguments } } };

	return gn_amqp_write(b, &frame, err);
}

static bool answered(const struct gn_amqp_connection *c)
{
	return c->answer.id;
}

static int fail_queue_down(const struct gn_broker *b, struct gn_err *err)
{
	return gn_fail(err, -EHOSTDOWN,
		       "%s: the queue is on a node of the broker cluster that is down; start that node",
		       gn_broker_name(b));
}

/* Give up on the request that hangs on @channel. */
static int abandon(struct gn_broker *b, enum gn_amqp_channel channel, struct gn_err *err)
{
	amqp_channel_close_t close = { .reply_code = AMQP_REPLY_SUCCESS, .reply_text = gn_amqp_bytes("") };
	const int r = gn_amqp_send(b, channel, AMQP_CHANNEL_CLOSE_METHOD, &close, err);

	if (r < 0)
		return r;
	gn_amqp_incoming_free(gn_steal_ptr(&b->c.partial[channel]));
	b->c.open[channel] = false;
	b->c.generation[channel] = (uint8_t)(b->c.generation[channel] % (GN_AMQP_GENERATIONS - 1) + 1);
	return fail_queue_down(b, err);
}

static bool broker_responded(const struct gn_amqp_connection *c)
{
	return !c->n_pings || answered(c);
}

/* Wait for the reply to a request about a queue. The queue counts as down, rather than the broker as
 * slow, only if the broker answers a ping on the main channel in the meantime. */
static int await_queue(struct gn_broker *b, enum gn_amqp_channel channel, struct gn_err *err)
{
	amqp_confirm_select_t ping = { 0 };
	int r = await(b, answered, QUEUE_TIMEOUT / 2, err);

	if (r != -EAGAIN)
		return r;
	b->c.n_pings++;
	r = gn_amqp_send(b, GN_AMQP_MAIN, AMQP_CONFIRM_SELECT_METHOD, &ping, err);
	r = r ?: gn_amqp_read_until(b, broker_responded, err);
	r = r ?: await(b, answered, QUEUE_TIMEOUT / 2, err);
	return r == -EAGAIN ? abandon(b, channel, err) : r;
}

/* Confirm that the broker has closed @channel in reply to a request, and return the reason. */
static int accept_close(struct gn_broker *b, enum gn_amqp_channel channel, struct gn_err *err)
{
	const amqp_channel_close_t *why = b->c.answer.decoded;
	amqp_channel_close_ok_t closed = { 0 };
	const int r = queue_error(why);

	if (r == -EHOSTDOWN)
		fail_queue_down(b, err);
	if (r == -EEXIST && err) {
		gn_fail(err, r,
			"%s: the broker has a queue of that name with different properties (%.*s); "
			"delete it, or use another virtual host",
			gn_broker_name(b), (int)why->reply_text.len, (char *)why->reply_text.bytes);
		gn_make_printable(err->text);
	}
	return gn_amqp_send(b, channel, AMQP_CHANNEL_CLOSE_OK_METHOD, &closed, err) ?: r;
}

static int call_method(struct gn_broker *b, enum gn_amqp_channel channel, amqp_method_number_t method,
		       void *arguments, struct gn_err *err)
{
	const bool needs_queue = is_dispensable(&b->c, channel) &&
				 (method == AMQP_QUEUE_DECLARE_METHOD || method == AMQP_QUEUE_DELETE_METHOD ||
				  method == AMQP_BASIC_GET_METHOD);
	int r = gn_amqp_send(b, channel, method, arguments, err);

	b->c.answer.id = 0;
	r = r ?: needs_queue ? await_queue(b, channel, err) : gn_amqp_read_until(b, answered, err);
	if (r < 0)
		return r;

	const amqp_method_number_t answer = b->c.answer.id;

	if (answer == AMQP_CHANNEL_CLOSE_METHOD)
		return accept_close(b, channel, err);
	/* The method number of a reply is that of its request plus one. */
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
		const int r = call_method(b, channel, AMQP_CHANNEL_OPEN_METHOD, &request, err);

		if (r < 0)
			return r;
		b->c.open[channel] = true;
	}
	return call_method(b, channel, method, arguments, err);
}

/* ---- connecting to one address: TCP, TLS and authentication ---- */

#define CONNECT_S    10
#define HEARTBEAT_S  30 /* either side closes the connection after two missed heartbeats */
#define CALL_TIMEOUT (60 * GN_SEC)

static int verify(X509_STORE_CTX *chain, void *context)
{
	struct gn_amqp_connection *c = context;
	const bool good = gn_rabbit.X509_verify_cert(chain) > 0;

	c->certificate = gn_rabbit.X509_STORE_CTX_get_error(chain);
	return good;
}

/* OpenSSL also verifies the host name, because librabbitmq supports no IP addresses in certificates and
 * reports no reasons. */
static int prepare_tls(struct gn_broker *b, amqp_socket_t *socket, struct gn_err *err)
{
	SSL_CTX *tls = gn_rabbit.amqp_ssl_socket_get_context(socket);
	X509_VERIFY_PARAM *wanted = gn_rabbit.SSL_CTX_get0_param(tls);

	if (!b->ca_file)
		gn_rabbit.SSL_CTX_set_default_verify_paths(tls);
	else if (gn_rabbit.amqp_ssl_socket_set_cacert(socket, b->ca_file))
		return gn_amqp_fail(b, err, -EACCES,
				    "%s contains no certificate; expected a CA certificate in PEM format",
				    b->ca_file);
	if (!gn_rabbit.X509_VERIFY_PARAM_set1_ip_asc(wanted, b->address->host) &&
	    !gn_rabbit.X509_VERIFY_PARAM_set1_host(wanted, b->address->host, 0))
		return gn_amqp_fail(b, err, -ENOTCONN, "out of memory");
	gn_rabbit.SSL_CTX_set_verify(tls, SSL_VERIFY_PEER, NULL);
	gn_rabbit.SSL_CTX_set_cert_verify_callback(tls, verify, &b->c);
	gn_rabbit.amqp_ssl_socket_set_verify_hostname(socket, false);
	return 0;
}

static int bad_certificate(struct gn_broker *b, struct gn_err *err)
{
	const int why = b->c.certificate;
	const bool dates = why == X509_V_ERR_CERT_HAS_EXPIRED || why == X509_V_ERR_CERT_NOT_YET_VALID;

	if (why == X509_V_ERR_HOSTNAME_MISMATCH || why == X509_V_ERR_IP_ADDRESS_MISMATCH)
		return gn_amqp_fail(
			b, err, -EACCES,
			"the broker's certificate is not valid for %s; use a host name that it lists",
			b->address->host);
	return gn_amqp_fail(b, err, -EACCES, "the broker's certificate is not trusted (%s); %s",
			    gn_rabbit.X509_verify_cert_error_string(why),
			    dates ? "renew the certificate, or correct this machine's clock"
				  : "specify its CA with --ca-file or GOSSIPNET_CA_FILE");
}

/* The arguments and results of the library calls that block. */
struct attempt {
	struct gn_broker *b;
	amqp_socket_t *socket;
	int status;
	const char *user, *password; /* NULL if absent */
	amqp_rpc_reply_t reply;
};

static void *connect_socket(void *attempt)
{
	struct attempt *t = attempt;
	struct timeval timeout = { .tv_sec = CONNECT_S };

	/* This call sets FD_CLOEXEC. */
	t->status = gn_rabbit.amqp_socket_open_noblock(t->socket, t->b->address->host, t->b->address->port,
						       &timeout);
	return NULL;
}

static int open_socket(struct gn_broker *b, struct gn_err *err)
{
	const struct gn_amqp_address *a = b->address;
	struct timeval timeout = { .tv_sec = CONNECT_S };
	amqp_socket_t *socket = NULL;

	b->c.state = gn_rabbit.amqp_new_connection();
	if (b->c.state)
		socket = (a->tls ? gn_rabbit.amqp_ssl_socket_new : gn_rabbit.amqp_tcp_socket_new)(b->c.state);
	if (!socket || gn_rabbit.amqp_set_rpc_timeout(b->c.state, &timeout))
		return gn_amqp_fail(b, err, -ENOTCONN, "out of memory");

	struct attempt t = { .b = b, .socket = socket };
	int r = a->tls ? prepare_tls(b, socket, err) : 0;

	r = r ?: run_blocking(b, connect_socket, &t, err);
	if (r < 0)
		return r;
	r = t.status;
	if (b->c.certificate != X509_V_OK)
		return bad_certificate(b, err);
	if (r == AMQP_STATUS_HOSTNAME_RESOLUTION_FAILED)
		return gn_amqp_fail(b, err, -ENOTCONN, "cannot resolve the host name %s", a->host);
	if (r == AMQP_STATUS_SSL_CONNECTION_FAILED)
		return gn_amqp_fail(
			b, err, -ENOTCONN,
			"the TLS handshake on port %u failed; the broker's TLS port is usually 5671",
			a->port);
	if (r < 0)
		return gn_amqp_fail(
			b, err, -ENOTCONN,
			"cannot connect to port %u; start the broker or check address and firewall", a->port);
	return 0;
}

static void *send_login(void *attempt)
{
	struct attempt *t = attempt;
	amqp_table_entry_t supported[] = {
		GN_AMQP_FIELD("authentication_failure_close", BOOLEAN, boolean, true),
		GN_AMQP_FIELD("connection.blocked", BOOLEAN, boolean, true),
		GN_AMQP_FIELD("consumer_cancel_notify", BOOLEAN, boolean, true),
	};
	const amqp_table_t capabilities = { GN_ARRAY_LEN(supported), supported };
	amqp_table_entry_t fields[] = {
		GN_AMQP_FIELD("connection_name", UTF8, bytes, gn_amqp_bytes("gossipnet " GN_VERSION)),
		GN_AMQP_FIELD("capabilities", TABLE, table, capabilities),
	};
	const amqp_table_t properties = { GN_ARRAY_LEN(fields), fields };

	t->reply = gn_rabbit.amqp_login_with_properties(
		t->b->c.state, t->b->address->virtual_host, GN_AMQP_CHANNELS * GN_AMQP_GENERATIONS,
		AMQP_DEFAULT_FRAME_SIZE, HEARTBEAT_S, &properties, AMQP_SASL_METHOD_PLAIN, t->user ?: "guest",
		t->password ?: "guest");
	return NULL;
}

static int authenticate(struct gn_broker *b, struct gn_err *err)
{
	const struct gn_amqp_address *a = b->address;
	const char *user = a->user ?: b->user, *password = a->password ?: b->password;
	struct attempt t = { .b = b, .user = user, .password = password };
	const int aborted = run_blocking(b, send_login, &t, err);
	const amqp_rpc_reply_t r = t.reply;

	if (aborted || r.reply_type == AMQP_RESPONSE_NORMAL)
		return aborted;
	if (r.reply_type != AMQP_RESPONSE_SERVER_EXCEPTION || r.reply.id != AMQP_CONNECTION_CLOSE_METHOD)
		return gn_amqp_fail(
			b, err, -ENOTCONN,
			"the server on port %u does not respond as an AMQP broker; check the port and %s",
			a->port,
			a->tls ? "that the broker requires no client certificate"
			       : "whether the broker requires amqps://");

	const amqp_connection_close_t *why = r.reply.decoded;

	if (why->reply_code != AMQP_ACCESS_REFUSED)
		return fail_refused(b, &r.reply, err);
	if (!user)
		return gn_amqp_fail(b, err, -EACCES,
				    "the broker refused the default user guest; specify your "
				    "user as in amqp://USER@HOST/ and the password with "
				    "--password-file or GOSSIPNET_PASSWORD");
	return gn_amqp_fail(b, err, -EACCES, "the broker %s the password of user %s; %s",
			    password ? "rejected" : "requires", user,
			    password ? "check both, or set a new password with "
				       "`rabbitmqctl change_password`"
				     : "specify it with --password-file or GOSSIPNET_PASSWORD");
}

/* Connect and log in to the broker at b->address. Return: 0, -EACCES, -ENOTCONN or -ECANCELED. */
static int log_in(struct gn_broker *b, struct gn_err *err)
{
	amqp_confirm_select_t confirms = { 0 };
	int r = open_socket(b, err) ?: authenticate(b, err);

	if (!r) {
		b->n_connections++;
		b->connected_at = gn_now();
		b->c.timeout = CALL_TIMEOUT;
		r = gn_amqp_call(b, GN_AMQP_MAIN, AMQP_CONFIRM_SELECT_METHOD, &confirms, err);
	}
	return !r || r == -EACCES || r == -ECANCELED ? r : -ENOTCONN;
}

/* ---- failover between addresses, and reconnection with backoff ---- */

#define FIRST_PAUSE   (250 * GN_MSEC)
#define LONGEST_PAUSE (16 * GN_SEC)
#define CLOSE_TIMEOUT (10 * GN_SEC)

struct gn_rabbit gn_rabbit;

int gn_broker_available(struct gn_err *err)
{
	return gn_library_load(GN_FILE_librabbitmq, GN_RABBIT(GN_FUNCTION_NAME), &gn_rabbit, err);
}

/* Resolve the path now: the file is read for each connection, and the working directory may change. */
static int resolve_ca_file(struct gn_broker *b, const char *file, struct gn_err *err)
{
	if (!file || !*file)
		return 0;
	b->ca_file = realpath(file, NULL);
	if (!b->ca_file || access(b->ca_file, R_OK) < 0)
		return gn_fail(err, -errno, "cannot read the CA certificate %s: %m", file);
	return 0;
}

int gn_broker_new(const struct gn_broker_options *o, struct gn_broker **ret, struct gn_err *err)
{
	const char *addresses = o->addresses ?: getenv("GOSSIPNET_QUEUE");

	if (!addresses || !*addresses)
		return gn_fail(err, -EINVAL,
			       "no broker specified; use --queue amqp://HOST/ or set GOSSIPNET_QUEUE");

	GN_CLEANUP(gn_broker_free_p) struct gn_broker *b = gn_alloc(1, sizeof(*b));

	b->user = gn_strdup(o->user);

	int r = gn_amqp_addresses_read(&b->arena, addresses, &b->addresses, err);

	r = r ?: gn_password_read(o->password_file, o->password, &b->password, err);
	r = r ?: resolve_ca_file(b, o->ca_file ?: getenv("GOSSIPNET_CA_FILE"), err);
	r = r ?: gn_broker_available(err);
	if (r < 0)
		return r;
	b->address = b->addresses;
	*ret = gn_steal_ptr(&b);
	return 0;
}

void gn_broker_free_p(struct gn_broker **b)
{
	if (!*b)
		return;
	gn_broker_disconnect(*b);
	gn_arena_done(&(*b)->arena);
	free((*b)->user);
	free((*b)->password);
	free((*b)->ca_file);
	free(gn_steal_ptr(b));
}

const char *gn_broker_name(const struct gn_broker *b)
{
	return b->address->name;
}

struct gn_broker_login gn_broker_get_login(struct gn_broker *b)
{
	const char *all = b->addresses->name;

	for (const struct gn_amqp_address *a = b->addresses->next; a; a = a->next)
		all = gn_arena_format(&b->arena, "%s,%s", all, a->name);
	return (struct gn_broker_login){ all, b->address->password ?: b->password, b->ca_file };
}

/* Try each address once. If all fail, a refused login is reported in preference to an unreachable broker. */
static int try_each(struct gn_broker *b, const struct gn_cancel_check *p, struct gn_err *err)
{
	struct gn_err refused = { "" }, unreachable = { "" }, why;

	gn_broker_disconnect(b);
	for (const struct gn_amqp_address *a = b->addresses; a; a = a->next) {
		if (p && !gn_keep_waiting(p))
			return -ECANCELED;
		b->address = a;

		const int r = log_in(b, &why);
		const struct gn_err before = unreachable;

		if (!r && *refused.text)
			gn_log(GN_LOG_WARNING, "%s", refused.text);
		if (r == -ECANCELED)
			return gn_fail(err, r, "%s", why.text);
		if (!r)
			return 0;
		if (r == -EACCES)
			refused = why;
		else
			gn_fail(&unreachable, r, "%s%s%s", before.text, *before.text ? "; " : "", why.text);
	}
	return *refused.text ? gn_fail(err, -EACCES, "%s", refused.text)
			     : gn_fail(err, -ENOTCONN, "%s", unreachable.text);
}

int gn_broker_connect(struct gn_broker *b, struct gn_err *err)
{
	return try_each(b, NULL, err);
}

/* Sleep with up to 25% of jitter, so that clients that lost the broker together do not reconnect together. */
static int pause_for(gn_dur pause, const struct gn_cancel_check *p)
{
	const gn_time now = gn_now();
	const gn_time until = now + pause + gn_hash_bytes(GN_HASH_START, &now, sizeof(now)) % (pause / 4);

	while (gn_now() < until) {
		if (!gn_keep_waiting(p))
			return -ECANCELED;
		poll(NULL, 0, 50);
	}
	return 0;
}

int gn_broker_reconnect(struct gn_broker *b, const struct gn_cancel_check *p, struct gn_err *err)
{
	int r;

	if (interrupt_request(b) != GN_SIGNALS_NO_REQUEST)
		return -ECANCELED;
	if (err && *err->text)
		gn_log(GN_LOG_WARNING, "%s; trying again", err->text);
	gn_broker_disconnect(b);
	/* A connection that failed immediately does not reset the backoff. */
	if (!b->pause || gn_now() - b->connected_at > GN_SEC)
		b->pause = FIRST_PAUSE;
	do {
		r = pause_for(b->pause, p) ?: try_each(b, p, err);
		b->pause = GN_MIN(2 * b->pause, LONGEST_PAUSE);
	} while (r == -ENOTCONN);
	if (!r)
		gn_log(GN_LOG_INFO, "connected to %s", gn_broker_name(b));
	return r;
}

/* Close the channels first: the reply to a channel's close proves that the broker has processed all
 * earlier acknowledgments. The reply to the connection's close would wait for channels that hang. */
void gn_broker_disconnect(struct gn_broker *b)
{
	amqp_channel_close_t channel = { .reply_code = AMQP_REPLY_SUCCESS, .reply_text = gn_amqp_bytes("") };
	amqp_connection_close_t all = { .reply_code = AMQP_REPLY_SUCCESS, .reply_text = gn_amqp_bytes("") };

	b->c.timeout = *b->c.blocked ? GN_SEC : CLOSE_TIMEOUT;
	b->c.n_consumers = 0;
	for (int i = GN_AMQP_CHANNELS - 1; i >= GN_AMQP_MAIN; i--)
		if (b->c.open[i])
			gn_amqp_call(b, i, AMQP_CHANNEL_CLOSE_METHOD, &channel, NULL);
	if (b->c.state && !b->c.generation[GN_AMQP_INSPECT] && !b->c.generation[GN_AMQP_GET])
		gn_amqp_call(b, GN_AMQP_CONNECTION, AMQP_CONNECTION_CLOSE_METHOD, &all, NULL);
	drop_connection(b);
}
