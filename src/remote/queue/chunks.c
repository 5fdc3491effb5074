/* SPDX-License-Identifier: MIT */
/* Carries large data through the broker as a series of chunks, because RabbitMQ 4 limits a message to 16
 * MiB by default. The chunks wait in a queue of their own, and the message has only a reference to it (the
 * claim check pattern). */
#include "remote/job/envelope.h"
#include "remote/queue/messages.h"
#include "util/version.h"

#define QUEUE_PREFIX	 "gossipnet.chunks."
#define REFERENCE_PREFIX "{\"chunks\":\""

enum { CHUNK_ID_SIZE = 40, REFERENCE_SIZE = 256 };

/* Format the correlation_id of the chunk that begins at offset @at. Return: @buf. */
static const char *chunk_id(const struct gn_chunks *c, size_t at, char buf[CHUNK_ID_SIZE])
{
	snprintf(buf, CHUNK_ID_SIZE, "%s+%zu", c->id, at);
	return buf;
}

int gn_chunks_write(struct gn_broker *b, const struct gn_chunks *c, const char *bytes, struct gn_err *err)
{
	struct gn_amqp_message chunk = { .routing_key = c->queue, .type = "piece", .persistent = true };
	char id[CHUNK_ID_SIZE];
	int r = 0;

	for (size_t at = 0; !r && at < c->n; at += GN_CHUNK_SIZE) {
		chunk.correlation_id = chunk_id(c, at, id);
		chunk.body = bytes + at;
		chunk.n = GN_MIN(c->n - at, (size_t)GN_CHUNK_SIZE);
		r = gn_broker_publish(b, &chunk, err);
		r = r ? r : gn_broker_confirm(b, err);
	}
	return r;
}

int gn_chunks_read(struct gn_broker *b, const struct gn_chunks *c, struct gn_buffer *ret, struct gn_err *err)
{
	char id[CHUNK_ID_SIZE];

	for (ret->n = 0; ret->n < c->n;) {
		GN_CLEANUP(gn_amqp_delivery_done) struct gn_amqp_delivery d = { 0 };
		const struct gn_amqp_message *m = &d.message;
		const int r = gn_broker_get(b, c->queue, &d, err);

		if (r == -EAGAIN)
			return gn_fail(
				err, r,
				"chunks are missing from queue %s; if this persists, remove the "
				"broker's limits on the length of that queue and the age of its messages",
				c->queue);
		if (r)
			return r;
		if (m->correlation_id && !strcmp(m->correlation_id, chunk_id(c, ret->n, id)) &&
		    !gn_buffer_add(ret, m->body, m->n, GN_MIN(c->n, (size_t)GN_ANSWER_MAX)))
			return gn_fail(err, -ENOMEM, "the data in queue %s is too large", c->queue);
	}
	return 0;
}

/* ---- references ---- */

struct reference {
	struct gn_id id;
	char queue[sizeof(QUEUE_PREFIX) + GN_ID_DIGITS];
	struct gn_chunks chunks; /* points to the members above */
};

static void init_reference(struct reference *ref, const char *id, size_t n)
{
	snprintf(ref->id.text, sizeof(ref->id.text), "%s", id);
	snprintf(ref->queue, sizeof(ref->queue), QUEUE_PREFIX "%s", ref->id.text);
	ref->chunks = (struct gn_chunks){ ref->queue, ref->id.text, n };
}

static bool parse_reference(const struct gn_amqp_message *m, struct reference *ret)
{
	if (m->n >= REFERENCE_SIZE || strncmp(m->body, REFERENCE_PREFIX, strlen(REFERENCE_PREFIX)))
		return false;
	json_auto_t *json = json_loadb(m->body, m->n, 0, NULL);
	const char *id = gn_json_get_str(json, "chunks");

	init_reference(ret, id, (size_t)GN_MAX(gn_json_get_int(json, "bytes"), 0));
	return gn_is_id(id) && ret->chunks.n;
}

/* A reference is a valid job envelope, so that a worker that does not know references sees a job of another
 * version and leaves it to other workers. */
int gn_chunks_publish(struct gn_broker *b, struct gn_amqp_message m, gn_dur expiry, struct gn_err *err)
{
	char text[REFERENCE_SIZE];
	struct reference ref = { 0 };

	if (m.n <= GN_CHUNK_SIZE)
		return gn_broker_publish(b, &m, err);
	init_reference(&ref, gn_random_id().text, m.n);
	int r = gn_broker_declare(b, &(struct gn_queue){ .name = ref.queue, .expires = expiry }, err);

	r = r ? r : gn_chunks_write(b, &ref.chunks, m.body, err);
	snprintf(text, sizeof(text), REFERENCE_PREFIX "%s\",\"bytes\":%zu,\"version\":\"%.100s\"}\n",
		 ref.id.text, m.n, gn_exact_version);
	m.body = text;
	m.n = strlen(text);
	return r ? r : gn_broker_publish(b, &m, err);
}

int gn_chunks_load(struct gn_broker *b, struct gn_amqp_message *m, struct gn_buffer *storage,
		   struct gn_err *err)
{
	struct reference ref = { 0 };

	if (!parse_reference(m, &ref))
		return 0;
	const int r = gn_chunks_read(b, &ref.chunks, storage, err);
	const int requeued = gn_broker_requeue_fetched(b, r ? NULL : err);

	if (r || requeued)
		return r ? r : requeued;
	m->body = storage->text;
	m->n = storage->n;
	return 0;
}

/* A queue that is down cannot be deleted, but it expires later. */
int gn_chunks_delete(struct gn_broker *b, const struct gn_amqp_message *m, struct gn_err *err)
{
	struct reference ref = { 0 };
	const int r = parse_reference(m, &ref) ? gn_broker_delete(b, ref.queue, err) : 0;

	return r == -EHOSTDOWN ? 0 : r;
}

int gn_chunks_take(struct gn_broker *b, struct gn_amqp_message *m, struct gn_buffer *storage,
		   struct gn_err *err)
{
	const struct gn_amqp_message received = *m;
	const int r = gn_chunks_load(b, m, storage, err);

	if (!r) /* the caller's next call notices a lost connection */
		gn_chunks_delete(b, &received, NULL);
	return r;
}
