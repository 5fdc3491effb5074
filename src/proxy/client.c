/* SPDX-License-Identifier: MIT */
#include "proxy/client.h"

#include <inttypes.h>
#include <string.h>
#include <sys/random.h>

#include "config/units.h"
#include "proxy/methods.h"

enum { NAME = 256 };

/* @ret: names the queue for the answer. Return: also -ENOENT: nobody serves the machine. */
static int prepare(struct gn_broker *b, const char *machine, char ret[NAME], struct gn_err *err)
{
	const struct gn_queue queue = { .name = ret, .kind = GN_QUEUE_TRANSIENT, .expires = 600 * GN_SEC };
	struct gn_queue_counts counts;
	uint64_t id[2];

	if (getentropy(id, sizeof(id)) < 0)
		return gn_fail(err, -EIO, "there are no random numbers: %m");
	snprintf(ret, NAME, "gossipnet.rpc.%016" PRIx64 "%016" PRIx64, id[0], id[1]);
	if (gn_broker_connect(b, err) < 0)
		return -ENOTCONN;
	int r = gn_broker_look(b, machine, &counts, err);

	if (r == 0)
		r = counts.consumers ? gn_broker_declare(b, &queue, err) : -ENOENT;
	return r < 0 ? r : gn_broker_consume(b, queue.name, 1, err);
}

static int send_request(struct gn_broker *b, const struct gn_rpc_request *q, const char *queue,
			struct gn_err *err)
{
	char key[NAME];

	snprintf(key, sizeof(key), "%s.%s", q->machine, q->method);
	const struct gn_amqp_message m = {
		.exchange = GN_RPC_EXCHANGE,
		.routing_key = key,
		.reply_to = queue,
		.correlation_id = queue,
		.content_type = GN_RPC_CONTENT_TYPE,
		.content_encoding = GN_RPC_CONTENT_ENCODING,
		.mandatory = true,
		.body = q->body,
		.n = strlen(q->body),
	};
	int r = gn_broker_publish(b, &m, err);

	return r < 0 ? r : gn_broker_confirm(b, err);
}

static int read_answer(const struct gn_rpc_request *q, const struct gn_amqp_message *m, json_t **ret,
		       struct gn_err *err)
{
	if (!m->success || strcmp(m->success, "true"))
		return gn_fail(err, -EREMOTEIO, "%s.%s: An error occurred; the proxy's log has the reason",
			       q->machine, q->method);
	json_t *result = json_loadb(m->body, m->n, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);

	if (!result)
		return gn_fail(err, -EREMOTEIO, "%s.%s: the answer is not JSON", q->machine, q->method);
	*ret = result;
	return 0;
}

static int nobody_serves(const struct gn_broker *b, const char *machine, struct gn_err *err)
{
	return gn_fail(err, -EHOSTUNREACH, "nobody serves %s at %s: start gossipnet proxy for it", machine,
		       gn_broker_name(b));
}

int gn_rpc_call(struct gn_broker *b, const struct gn_rpc_request *q, json_t **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_amqp_delivery_done) struct gn_amqp_delivery d = { 0 };
	char queue[NAME] = "", limit[GN_UNIT_TEXT];
	int r = prepare(b, q->machine, queue, err);

	if (r < 0)
		return r == -ENOENT ? nobody_serves(b, q->machine, err) : -EHOSTUNREACH;
	r = send_request(b, q, queue, err);
	if (r == -ENOENT)
		return nobody_serves(b, q->machine, err);
	if (r == -EACCES || r == -EPROTO)
		return -EHOSTUNREACH;
	if (r == 0)
		r = gn_broker_receive(b, gn_now() + q->timeout, &d, err);
	if (r == -EAGAIN)
		gn_fail(err, r, "no answer within %s (--timeout)",
			gn_unit_format(GN_QUANTITY_DURATION, q->timeout, limit));
	if (r < 0)
		return gn_wrap(err, -ETIMEDOUT, "%s.%s may still be carried out", q->machine, q->method);
	return read_answer(q, &d.message, ret, err);
}
