/* SPDX-License-Identifier: MIT */
/*
 * What the files behind broker.h share. librabbitmq logs in, encodes and decodes. Its calls that wait for an
 * answer or a message are not used: they stumble over what comes in between, or wait without a limit. Every
 * frame goes through frames.c instead.
 */
#ifndef GN_AMQP_CONNECTION_H
#define GN_AMQP_CONNECTION_H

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

#include "amqp/address.h"
#include "amqp/broker.h"
#include "util/library.h"

/* OpenSSL is the one that librabbitmq brings along. */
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

/* A broker closes the channel on which a missing queue is named, and takes back what it has delivered there.
 */
enum gn_amqp_channel { GN_AMQP_CONNECTION, GN_AMQP_MAIN, GN_AMQP_LOOK, GN_AMQP_GET, GN_AMQP_CHANNELS };

/* A message from its first frame on. */
struct gn_amqp_incoming {
	struct gn_amqp_delivery delivery;
	amqp_method_number_t method; /* that brought it */
	size_t filled;		     /* of the body */
	struct gn_amqp_incoming *next;
};

/* Zeros while there is none. */
struct gn_amqp_connection {
	amqp_connection_state_t state;
	int certificate;   /* X509_V_OK, or what is wrong with it */
	gn_dur limit;	   /* of waiting for the broker */
	gn_time progress;  /* when a wait began, or a piece of a message came */
	char blocked[128]; /* why the broker reads nothing; or empty */

	bool open[GN_AMQP_CHANNELS];
	struct gn_amqp_incoming *partial[GN_AMQP_CHANNELS];
	struct gn_amqp_incoming *first, *last; /* for gn_broker_receive() */
	struct gn_amqp_incoming *got;	       /* for gn_broker_get() */
	size_t n_held;			       /* got, and neither acknowledged nor requeued */
	unsigned n_consumers, next_consumer;   /* their tags are the numbers before the next one's */

	amqp_method_t answer; /* to the call under way; good until the next frame */
	uint64_t n_published, *unconfirmed;
	size_t n_unconfirmed, cap_unconfirmed;
	bool returned;
};

struct gn_broker {
	struct gn_arena arena;
	struct gn_amqp_address *addresses;
	const struct gn_amqp_address *address;
	char *user, *password, *ca_file; /* or NULL */
	uint64_t n_connections;
	gn_time connected_at;
	gn_dur pause; /* before the next attempt to reconnect */
	struct gn_amqp_connection c;
};

static inline amqp_bytes_t gn_amqp_bytes(const char *text)
{
	return (amqp_bytes_t){ .len = text ? strlen(text) : 0, .bytes = (void *)(text ?: "") };
}

#define GN_AMQP_FIELD(name, type, member, content) \
	((amqp_table_entry_t){ gn_amqp_bytes(name), { AMQP_FIELD_KIND_##type, { .member = (content) } } })

/* The properties that are texts, called the same by librabbitmq and in struct gn_amqp_message. */
#define GN_AMQP_TEXTS(F)                                  \
	F(type, AMQP_BASIC_TYPE_FLAG)                     \
	F(reply_to, AMQP_BASIC_REPLY_TO_FLAG)             \
	F(correlation_id, AMQP_BASIC_CORRELATION_ID_FLAG) \
	F(content_type, AMQP_BASIC_CONTENT_TYPE_FLAG)     \
	F(content_encoding, AMQP_BASIC_CONTENT_ENCODING_FLAG)

/* login.c: connect to b->address. Return: 0, -EACCES, -ENOTCONN. */
int gn_amqp_log_in(struct gn_broker *b, struct gn_err *err);

/* frames.c */

/* Take one frame, and note in b->c what it means. Return: also -EAGAIN: none by @until. */
int gn_amqp_read(struct gn_broker *b, gn_time until, struct gn_err *err);
int gn_amqp_read_until(struct gn_broker *b, bool (*done)(const struct gn_amqp_connection *c),
		       struct gn_err *err);
int gn_amqp_write(struct gn_broker *b, const amqp_frame_t *frame, struct gn_err *err);
int gn_amqp_send(struct gn_broker *b, enum gn_amqp_channel channel, amqp_method_number_t method,
		 void *arguments, struct gn_err *err);
/* Send, on a channel that is opened if need be, and wait for b->c.answer. Return: also -ENOENT. */
int gn_amqp_call(struct gn_broker *b, enum gn_amqp_channel channel, amqp_method_number_t method,
		 void *arguments, struct gn_err *err);

/* incoming.c */

/* A frame of a message: its method, its header or a piece of its body. Return: 0, -EPROTO, -ENOMEM. */
int gn_amqp_assemble(struct gn_broker *b, const amqp_frame_t *frame);
/* With those that follow it. */
void gn_amqp_incoming_free(struct gn_amqp_incoming *in);

/* failure.c: each of these drops the connection. Sentences begin with the address. */

void gn_amqp_drop(struct gn_broker *b);
int gn_amqp_fail(struct gn_broker *b, struct gn_err *err, int code, const char *fmt, ...) GN_PRINTF(4, 5);
/* @status: of librabbitmq. */
int gn_amqp_lost(struct gn_broker *b, int status, struct gn_err *err);
/* The broker has closed the connection or a channel, with these words. */
int gn_amqp_refused(struct gn_broker *b, uint16_t code, amqp_bytes_t words, struct gn_err *err);

static inline bool gn_amqp_says(amqp_bytes_t words, const char *part)
{
	return words.len && memmem(words.bytes, words.len, part, strlen(part));
}

#endif
