/* SPDX-License-Identifier: MIT */
/* Sends an RPC request through the broker to a proxy, and waits for the reply. */
#include "remote/proxy/client.h"

#include <string.h>

#include "config/units.h"
#include "remote/queue/messages.h"

enum { NAME_SIZE = 256 };

/* Connect and create the reply queue, whose name is stored in @ret. Return: 0; -ENOENT if no proxy serves
 * the machine; -Exxx. */
static int prepare(struct gn_broker *b, const char *machine, char ret[NAME_SIZE], struct gn_err *err)
{
	const struct gn_queue queue = { .name = ret, .kind = GN_QUEUE_EXCLUSIVE };
	struct gn_queue_counts counts;

	snprintf(ret, NAME_SIZE, GN_RPC_REPLY_QUEUE "%s%s", gn_random_id().text, gn_random_id().text);
	if (gn_broker_connect(b, err) < 0)
		return -ENOTCONN;
	int r = gn_broker_inspect(b, machine, &counts, err);

	if (r == 0)
		r = counts.consumers ? gn_broker_declare(b, &queue, err) : -ENOENT;
	return r < 0 ? r : gn_broker_consume(b, queue.name, 1, err);
}

int gn_rpc_publish(struct gn_broker *b, struct gn_amqp_message m, const char *body, bool in_chunks,
		   struct gn_err *err)
{
	m.content_type = GN_RPC_CONTENT_TYPE;
	m.content_encoding = GN_RPC_CONTENT_ENCODING;
	m.body = body;
	m.n = strlen(body);
	const int r = in_chunks ? gn_chunks_publish(b, m, GN_CHUNKS_SHORT_EXPIRY, err)
				: gn_broker_publish(b, &m, err);

	return r < 0 ? r : gn_broker_confirm(b, err);
}

static int send_request(struct gn_broker *b, const struct gn_rpc_request *q, const char *queue,
			bool in_chunks, struct gn_err *err)
{
	char key[NAME_SIZE];

	snprintf(key, sizeof(key), "%s.%s", q->machine, q->method);
	const struct gn_amqp_message m = { .exchange = GN_RPC_EXCHANGE,
					   .routing_key = key,
					   .reply_to = queue,
					   .correlation_id = queue,
					   .mandatory = true };

	return gn_rpc_publish(b, m, q->body, in_chunks, err);
}

static int read_answer(const struct gn_rpc_request *q, const struct gn_amqp_message *m, json_t **ret,
		       struct gn_err *err)
{
	if (!m->success || strcmp(m->success, "true"))
		return gn_fail(err, -EREMOTEIO,
			       "%s.%s: An error occurred; see the proxy's log for the reason", q->machine,
			       q->method);
	json_t *result = json_loadb(m->body, m->n, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);

	if (!result)
		return gn_fail(err, -EREMOTEIO, "%s.%s: the proxy's reply is not valid JSON", q->machine,
			       q->method);
	*ret = result;
	return 0;
}

static int fail_no_proxy(const struct gn_broker *b, const char *machine, struct gn_err *err)
{
	return gn_fail(err, -EHOSTUNREACH,
		       "no proxy serves the machine %s at %s; start gossipnet proxy for it", machine,
		       gn_broker_name(b));
}

/* Return: 0; -EHOSTUNREACH or -EMSGSIZE if the request was certainly not sent; another -Exxx if it may have
 * been. */
static int submit(struct gn_broker *b, const struct gn_rpc_request *q, bool in_chunks, struct gn_err *err)
{
	char queue[NAME_SIZE] = "";
	int r = prepare(b, q->machine, queue, err);

	if (r < 0)
		return r == -ENOENT ? fail_no_proxy(b, q->machine, err) : -EHOSTUNREACH;
	r = send_request(b, q, queue, in_chunks, err);
	if (r == -ENOENT)
		return fail_no_proxy(b, q->machine, err);
	return r == -EACCES || r == -EPROTO ? -EHOSTUNREACH : r;
}

int gn_rpc_call(struct gn_broker *b, const struct gn_rpc_request *q, json_t **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_amqp_delivery_done) struct gn_amqp_delivery d = { 0 };
	GN_CLEANUP(gn_buffer_done) struct gn_buffer storage = { 0 };
	char limit[GN_UNIT_TEXT];
	int r = submit(b, q, false, err);

	/* Chunks are the last resort, because the original mproxy does not understand them. */
	if (r == -EMSGSIZE)
		r = submit(b, q, true, err);
	if (r == -EHOSTUNREACH || r == -EMSGSIZE)
		return -EHOSTUNREACH;
	r = r ? r : gn_broker_receive(b, gn_now() + q->timeout, &d, err);
	if (r == -EAGAIN)
		gn_fail(err, r, "no reply within %s (--timeout)",
			gn_unit_format(GN_QUANTITY_DURATION, q->timeout, limit));
	if (r < 0)
		return gn_wrap(err, -ETIMEDOUT, "the request %s.%s may still be executed", q->machine,
			       q->method);
	struct gn_amqp_message reply = d.message;

	r = gn_chunks_take(b, &reply, &storage, err);
	return r < 0 ? gn_wrap(err, -ETIMEDOUT, "the reply to %s.%s was lost", q->machine, q->method)
		     : read_answer(q, &reply, ret, err);
}
