/* SPDX-License-Identifier: MIT */
/*
 * Internals of the AMQP client behind broker.h. The client uses librabbitmq only to log in and to encode
 * and decode frames. The library's blocking calls mishandle interleaved frames or lack a timeout, so every
 * frame passes through gn_amqp_read() or gn_amqp_write() instead.
 */
#pragma once

#if __has_include(<rabbitmq-c/amqp.h>)
#include <rabbitmq-c/amqp.h>
#include <rabbitmq-c/ssl_socket.h>
#include <rabbitmq-c/tcp_socket.h>
#else
#include <amqp.h>
#include <amqp_ssl_socket.h>
#include <amqp_tcp_socket.h>
#endif
#include <openssl/ssl.h>
#include <string.h>

#include "remote/amqp/address.h"
#include "remote/amqp/broker.h"
#include "util/library.h"

/* The functions that the AMQP client looks up at run time after loading librabbitmq. The OpenSSL functions
 * among them come from the OpenSSL library that librabbitmq itself is linked with. */
/* clang-format off */
#define GN_RABBIT(F) \
	F(amqp_new_connection) F(amqp_destroy_connection) F(amqp_tcp_socket_new) F(amqp_ssl_socket_new) \
	F(amqp_ssl_socket_get_context) F(amqp_ssl_socket_set_cacert) F(amqp_ssl_socket_set_verify_hostname) \
	F(amqp_socket_open_noblock) F(amqp_set_rpc_timeout) F(amqp_login_with_properties) \
	F(amqp_get_sockfd) F(amqp_get_frame_max) F(amqp_send_frame) F(amqp_simple_wait_frame_noblock) \
	F(amqp_maybe_release_buffers) F(amqp_error_string2) \
	F(SSL_CTX_set_default_verify_paths) F(SSL_CTX_get0_param) F(SSL_CTX_set_verify) \
	F(SSL_CTX_set_cert_verify_callback) F(X509_VERIFY_PARAM_set1_ip_asc) F(X509_VERIFY_PARAM_set1_host) \
	F(X509_verify_cert) F(X509_STORE_CTX_get_error) F(X509_verify_cert_error_string)
/* clang-format on */

extern struct gn_rabbit {
	GN_RABBIT(GN_FUNCTION)
} gn_rabbit;

/*
 * The AMQP channels of a broker connection. If a request names a queue that does not exist, the broker
 * closes the request's channel and requeues all unacknowledged messages on it. Such requests therefore
 * have their own channels, so that they cannot disturb the main channel.
 */
enum gn_amqp_channel { GN_AMQP_CONNECTION, GN_AMQP_MAIN, GN_AMQP_INSPECT, GN_AMQP_GET, GN_AMQP_CHANNELS };

/* A channel that the broker leaves hanging is replaced by its next generation. The number of a channel on
 * the wire is its enum gn_amqp_channel plus GN_AMQP_CHANNELS times its generation. */
enum { GN_AMQP_GENERATIONS = 16 };

#define GN_AMQP_INTERRUPT_POLL (50 * GN_MSEC)

/* An incoming message that is being assembled from its frames, or that waits to be read. */
struct gn_amqp_incoming {
	struct gn_amqp_delivery delivery;
	amqp_method_number_t method; /* AMQP method that delivered the message */
	size_t filled;		     /* bytes of the body received so far */
	struct gn_amqp_incoming *next;
};

/* State of one AMQP connection; all zero while disconnected. */
struct gn_amqp_connection {
	amqp_connection_state_t state;
	int certificate;   /* X509_V_OK or the certificate verification error */
	gn_dur timeout;	   /* timeout for the broker's replies */
	gn_time progress;  /* start of the current wait, or arrival of the latest part of a message */
	char blocked[128]; /* reason why the broker blocks publishers; empty if it does not */

	bool open[GN_AMQP_CHANNELS];
	uint8_t generation[GN_AMQP_CHANNELS];
	struct gn_amqp_incoming *partial[GN_AMQP_CHANNELS];
	struct gn_amqp_incoming *first, *last; /* messages for gn_broker_receive() */
	struct gn_amqp_incoming *got;	       /* message for gn_broker_get() */
	/* messages from gn_broker_get() not yet acknowledged or requeued */
	size_t n_held;
	/* active consumer tags are the numbers just below next_consumer */
	unsigned n_consumers, next_consumer;

	amqp_method_t answer; /* reply to the current call; valid until the next frame is read */
	unsigned n_pings;     /* unanswered requests that only test whether the broker responds */
	uint64_t n_published, *unconfirmed;
	size_t n_unconfirmed, cap_unconfirmed;
	bool returned;
};

struct gn_broker {
	struct gn_arena arena;
	struct gn_amqp_address *addresses;
	const struct gn_amqp_address *address;
	char *user, *password, *ca_file; /* NULL if absent */
	uint64_t n_connections;
	gn_time connected_at;
	gn_dur pause; /* backoff before the next attempt to reconnect */
	enum gn_signals_request (*check_interrupt)(void *context); /* NULL: none */
	void *interrupt_context;
	gn_time interrupted_at; /* 0: not interrupted */
	struct gn_amqp_connection c;
};

static inline amqp_bytes_t gn_amqp_bytes(const char *text)
{
	return (amqp_bytes_t){ .len = text ? strlen(text) : 0, .bytes = (void *)(text ?: "") };
}

#define GN_AMQP_FIELD(name, type, member, content) \
	((amqp_table_entry_t){ gn_amqp_bytes(name), { AMQP_FIELD_KIND_##type, { .member = (content) } } })

/* X-macro list of the AMQP message properties that are strings, each with its librabbitmq presence flag.
 * Each property has the same field name in librabbitmq and in struct gn_amqp_message. */
#define GN_AMQP_STRING_PROPERTIES(F)                      \
	F(type, AMQP_BASIC_TYPE_FLAG)                     \
	F(reply_to, AMQP_BASIC_REPLY_TO_FLAG)             \
	F(correlation_id, AMQP_BASIC_CORRELATION_ID_FLAG) \
	F(content_type, AMQP_BASIC_CONTENT_TYPE_FLAG)     \
	F(content_encoding, AMQP_BASIC_CONTENT_ENCODING_FLAG)

/* ---- broker.c: frames ---- */

/* Read one AMQP frame and update the connection state b->c. Return: 0; -EAGAIN if no frame arrives by
 * @until; -Exxx. */
int gn_amqp_read(struct gn_broker *b, gn_time until, struct gn_err *err);
int gn_amqp_read_until(struct gn_broker *b, bool (*done)(const struct gn_amqp_connection *c),
		       struct gn_err *err);
int gn_amqp_write(struct gn_broker *b, const amqp_frame_t *frame, struct gn_err *err);
int gn_amqp_send(struct gn_broker *b, enum gn_amqp_channel channel, amqp_method_number_t method,
		 void *arguments, struct gn_err *err);
/* Send an AMQP method, opening @channel if necessary, and wait for the reply in b->c.answer. Return: 0;
 * -ENOENT, -EHOSTDOWN or -EEXIST as described in broker.h; -Exxx. */
int gn_amqp_call(struct gn_broker *b, enum gn_amqp_channel channel, amqp_method_number_t method,
		 void *arguments, struct gn_err *err);

/* ---- queues.c: incoming messages ---- */

/* Add a method, header or body frame to the incoming message on its channel. Return: 0, -EPROTO or
 * -ENOMEM. */
int gn_amqp_assemble(struct gn_broker *b, const amqp_frame_t *frame);
/* Free a linked list of incoming messages. */
void gn_amqp_incoming_free(struct gn_amqp_incoming *in);

/* ---- broker.c: failures ---- */

/* Drop the connection to the broker, and store a formatted error message that begins with the broker's
 * address in @err. @code is the negative errno value to return. */
int gn_amqp_fail(struct gn_broker *b, struct gn_err *err, int code, const char *fmt, ...) GN_PRINTF(4, 5);
/* Drop the connection and report the librabbitmq error code @status. Return: -ENOTCONN. */
int gn_amqp_lost(struct gn_broker *b, int status, struct gn_err *err);

static inline bool gn_amqp_contains(amqp_bytes_t reply, const char *part)
{
	return reply.len && memmem(reply.bytes, reply.len, part, strlen(part));
}
