/* SPDX-License-Identifier: MIT */
/* The end of a connection, and the sentence for it. */
#include <stdarg.h>

#include "amqp/connection.h"
#include "util/printable.h"

void gn_amqp_drop(struct gn_broker *b)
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
	gn_amqp_drop(b);
	return gn_fail(err, code, "%s: %s", b->address->name, text);
}

int gn_amqp_lost(struct gn_broker *b, int status, struct gn_err *err)
{
	switch (status) {
	case AMQP_STATUS_TIMEOUT:
	case AMQP_STATUS_HEARTBEAT_TIMEOUT:
		if (*b->c.blocked)
			return gn_amqp_fail(
				b, err, -ENOTCONN,
				"the broker still takes no messages (%s): make room on its machine",
				b->c.blocked);
		return gn_amqp_fail(b, err, -ENOTCONN, "the broker has stopped answering");
	case AMQP_STATUS_CONNECTION_CLOSED:
	case AMQP_STATUS_SOCKET_CLOSED:
	case AMQP_STATUS_SOCKET_ERROR:
	case AMQP_STATUS_SSL_ERROR:
		return gn_amqp_fail(b, err, -ENOTCONN, "the connection to the broker is lost");
	default:
		return gn_amqp_fail(b, err, -ENOTCONN, "the connection to the broker is lost: %s",
				    gn_rabbit.amqp_error_string2(status));
	}
}

/* The first row that fits counts. -ENOTCONN: another connection may fare better. */
static const struct refusal {
	uint16_t code;	  /* 0: any */
	const char *part; /* of RabbitMQ's words; NULL: any */
	int error;
	const char *what, *remedy;
} refusals[] = {
	{ AMQP_PRECONDITION_FAILED, "message size", -EPROTO, "a message is too large for the broker",
	  ": raise max_message_size in its rabbitmq.conf" },
	{ AMQP_PRECONDITION_FAILED, "delivery acknowledgement", -ENOTCONN,
	  "the broker has taken back work that took too long",
	  ": raise consumer_timeout in its rabbitmq.conf" },
	{ AMQP_PRECONDITION_FAILED, "inequivalent arg", -EPROTO, "the broker has something else of that name",
	  ": delete that, or use another virtual host" },
	{ AMQP_NOT_ALLOWED, "limit (", -ENOTCONN, "the broker is full", "" },
	{ AMQP_NOT_ALLOWED, "vhost", -EACCES, "the broker refuses the virtual host",
	  ": check the end of the address, and `rabbitmqctl list_user_permissions USER`" },
	{ AMQP_ACCESS_REFUSED, NULL, -EACCES, "the broker denies access",
	  ": `rabbitmqctl set_permissions` grants it" },
	{ AMQP_NOT_FOUND, "queue '", -ENOTCONN, "a queue is gone", "" },
	{ AMQP_CONNECTION_FORCED, NULL, -ENOTCONN, "the broker has closed the connection", "" },
	{ AMQP_INTERNAL_ERROR, NULL, -ENOTCONN, "the broker has failed", "" },
	{ 0, NULL, -EPROTO, "the broker refuses", "" },
};

int gn_amqp_refused(struct gn_broker *b, uint16_t code, amqp_bytes_t words, struct gn_err *err)
{
	const struct refusal *r = refusals;

	while (r->code && (r->code != code || (r->part && !gn_amqp_says(words, r->part))))
		r++;
	return gn_amqp_fail(b, err, r->error, "%s (%.*s)%s", r->what, (int)words.len, (char *)words.bytes,
			    r->remedy);
}
