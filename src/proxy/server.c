/* SPDX-License-Identifier: MIT */
/*
 * A request is acknowledged after its answer. If this process dies before, the broker delivers it again and
 * says so. It is then answered with a failure: it is not carried out twice, and its client does not wait for
 * ever.
 */
#include "proxy/server.h"

#include <string.h>

#include "config/units.h"
#include "proxy/dummy.h"
#include "proxy/remote.h"
#include "util/log.h"
#include "util/printable.h"

#define LOOK_UP_EVERY (250 * GN_MSEC)
#define RETRY_AFTER   (2 * GN_SEC)
#define QUEUE_LASTS   (3600 * GN_SEC) /* without a proxy: requests outlast a restart, but not a holiday */

struct server {
	const struct gn_proxy_machine *config;
	const char *name;
	struct gn_broker *broker;
	int stop_fd;
	gn_time deadline;  /* of the request in hand */
	gn_time next_try;  /* to connect, while that is carried out */
	uint64_t answered; /* fingerprint() of the last one */
	struct gn_remote remote;
	struct gn_dummy dummy;
};

/* ---- the connection ---- */

static bool goes_on(void *server)
{
	const struct server *s = server;

	return !gn_wait_for(s->stop_fd, POLLIN, 0);
}

/* A queue that is there is taken as it is: mproxy leaves one with other properties behind. */
static int subscribe(struct server *s, struct gn_err *err)
{
	const struct gn_queue queue = { .name = s->name, .kind = GN_QUEUE_DURABLE, .expires = QUEUE_LASTS };
	struct gn_queue_counts counts = { 0 };
	char pattern[256];
	int r = gn_broker_look(s->broker, s->name, &counts, err);

	snprintf(pattern, sizeof(pattern), "%s.*", s->name);
	if (r == -ENOENT)
		r = gn_broker_declare(s->broker, &queue, err);
	if (r == 0)
		r = gn_broker_declare_topic(s->broker, GN_RPC_EXCHANGE, err);
	if (r == 0)
		r = gn_broker_bind(s->broker, s->name, GN_RPC_EXCHANGE, pattern, err);
	if (r == 0)
		r = gn_broker_consume(s->broker, s->name, 1, err);
	if (r < 0)
		return r;
	if (counts.consumers)
		gn_log(GN_LOG_WARNING, "%s: another proxy serves it too, and takes some requests", s->name);
	gn_log(GN_LOG_INFO, "%s: served at %s", s->name, gn_broker_name(s->broker));
	return 0;
}

static int connect_once(struct server *s, struct gn_err *err)
{
	int r = gn_broker_connect(s->broker, err);

	return r < 0 ? r : subscribe(s, err);
}

static int reconnect(struct server *s, struct gn_err *err)
{
	const struct gn_patience patience = { goes_on, s };
	int r;

	do {
		r = gn_broker_reconnect(s->broker, &patience, err);
		if (r == 0)
			r = subscribe(s, err);
	} while (r == -ENOTCONN);
	return r;
}

/* While the machine works. A broker that has restarted drops new requests until the queue is bound again. */
static bool waits_for_machine(void *server)
{
	struct server *s = server;
	struct gn_err ignored;

	if (gn_now() >= s->next_try && gn_broker_keep_alive(s->broker, &ignored) < 0) {
		connect_once(s, &ignored);
		s->next_try = gn_now() + RETRY_AFTER;
	}
	return goes_on(s) && gn_now() < s->deadline;
}

/* ---- a request ---- */

static bool has_reply_to(const struct gn_amqp_message *m)
{
	return m->reply_to && *m->reply_to;
}

static int check_envelope(const struct gn_amqp_delivery *d, struct gn_err *err)
{
	const struct gn_amqp_message *m = &d->message;

	if (!has_reply_to(m))
		return gn_fail(err, -EINVAL, "the property reply_to is missing, so it is not carried out");
	if (!m->content_type || strcasecmp(m->content_type, GN_RPC_CONTENT_TYPE))
		return gn_fail(err, -EINVAL, "content_type must be " GN_RPC_CONTENT_TYPE);
	if (!m->content_encoding || strcasecmp(m->content_encoding, GN_RPC_CONTENT_ENCODING))
		return gn_fail(err, -EINVAL, "content_encoding must be " GN_RPC_CONTENT_ENCODING);
	if (d->earlier)
		return gn_fail(err, -EALREADY, "it may have been carried out before, and is not repeated");
	return 0;
}

static int call(struct server *s, enum gn_rpc_method_id method, const json_t *arguments, json_t **ret,
		struct gn_err *err)
{
	char limit[GN_UNIT_TEXT];

	if (s->config->type == GN_PROXY_DUMMY) {
		*ret = gn_dummy_call(&s->dummy, method, arguments);
		return 0;
	}
	s->deadline = gn_now() + s->config->timeout;
	int r = gn_remote_call(&s->remote, method, arguments, ret, err);

	if (r != -ECANCELED)
		return r;
	if (!goes_on(s))
		return gn_fail(err, r, "given up, because the proxy ends");
	return gn_fail(err, r, "given up after %s, the machine's timeout",
		       gn_unit_format(GN_QUANTITY_DURATION, s->config->timeout, limit));
}

/* Return: the result as JSON, the caller's; NULL with a sentence. */
static char *carry_out(struct server *s, const struct gn_amqp_delivery *d, struct gn_err *err)
{
	const char *dot = strchr(d->message.routing_key, '.');
	const struct gn_rpc_method *method = gn_rpc_method_find(dot ? dot + 1 : "", err);
	json_auto_t *arguments = NULL;
	json_auto_t *result = NULL;

	if (!method || check_envelope(d, err) < 0 ||
	    gn_rpc_arguments_read(method, d->message.body, d->message.n, &arguments, err) < 0)
		return NULL;
	gn_log(GN_LOG_DEBUG, "%s.%s", s->name, method->name);
	if (call(s, method->id, arguments, &result, err) < 0)
		return NULL;
	char *text = json_dumps(result, JSON_ENCODE_ANY);

	if (!text)
		gn_fail(err, -ENOMEM, "out of memory");
	return text;
}

/* @result: NULL for a failure. */
static int send_answer(struct server *s, const struct gn_amqp_message *request, const char *result,
		       struct gn_err *err)
{
	const char *body = result ? result : GN_RPC_FAILURE;
	const struct gn_amqp_message m = {
		.routing_key = request->reply_to,
		.correlation_id = request->correlation_id,
		.content_type = GN_RPC_CONTENT_TYPE,
		.content_encoding = GN_RPC_CONTENT_ENCODING,
		.success = result ? "true" : "false",
		.body = body,
		.n = strlen(body),
	};
	int r = gn_broker_publish(s->broker, &m, err);

	return r < 0 ? r : gn_broker_confirm(s->broker, err);
}

static void name_request(const struct gn_amqp_message *request, const char *what, struct gn_err *err)
{
	gn_wrap(err, 0, "%s %s", request->routing_key, what);
	gn_make_printable(err->text);
}

/* A result that fails twice may be more than the broker takes. Return: 0, or as reconnect(). */
static int answer(struct server *s, const struct gn_amqp_message *request, const char *result,
		  struct gn_err *err)
{
	const char *const tries[] = { result, result, NULL };
	int r = 0;

	for (size_t i = 0; r == 0 && i < GN_ARRAY_LEN(tries); i++) {
		if (send_answer(s, request, tries[i], err) == 0)
			break;
		name_request(request, "cannot be answered", err);
		r = reconnect(s, err);
	}
	return r;
}

static uint64_t fingerprint(const struct gn_amqp_message *m)
{
	const char *const texts[] = { m->routing_key, m->reply_to, m->correlation_id };
	uint64_t h = GN_HASH_START;

	for (size_t i = 0; i < GN_ARRAY_LEN(texts); i++)
		if (texts[i])
			h = gn_hash_bytes(h, texts[i], strlen(texts[i]) + 1);
	return h;
}

static int handle(struct server *s, const struct gn_amqp_delivery *d, struct gn_err *err)
{
	if (d->earlier && fingerprint(&d->message) == s->answered)
		return 0; /* only its acknowledgement was lost */
	GN_CLEANUP(gn_free_p) char *result = carry_out(s, d, err);

	if (!result) {
		name_request(&d->message, "failed", err);
		gn_log(GN_LOG_ERROR, "%s", err->text);
	}
	s->answered = fingerprint(&d->message);
	return has_reply_to(&d->message) ? answer(s, &d->message, result, err) : 0;
}

static int take_turn(struct server *s, struct gn_err *err)
{
	GN_CLEANUP(gn_amqp_delivery_done) struct gn_amqp_delivery d = { 0 };
	int r = gn_broker_receive(s->broker, gn_now() + LOOK_UP_EVERY, &d, err);

	if (r == 0)
		r = handle(s, &d, err);
	/* The acknowledgement would bring the next request, which the next proxy would have to refuse. */
	if (r == 0 && !goes_on(s))
		r = gn_broker_cancel(s->broker, err);
	if (r == 0)
		r = gn_broker_acknowledge(s->broker, &d, err);
	if (r == -ENOTCONN || r == -EPROTO)
		return reconnect(s, err);
	return r == -EAGAIN ? 0 : r;
}

int gn_proxy_serve(struct gn_broker *broker, const struct gn_proxy_machine *m, int stop_fd,
		   struct gn_err *err)
{
	struct server s = {
		.config = m,
		.name = m->machine.name,
		.broker = broker,
		.stop_fd = stop_fd,
		.remote = { .machine = m->machine, .lists_long = m->type == GN_PROXY_OPENSSH },
	};
	const struct gn_patience patience = { waits_for_machine, &s };
	int r = connect_once(&s, err);

	s.remote.machine.patience = &patience;
	if (r == -ENOTCONN)
		r = reconnect(&s, err);
	while (r == 0 && goes_on(&s))
		r = take_turn(&s, err);
	gn_broker_disconnect(broker);
	return r == -ECANCELED ? 0 : r;
}
