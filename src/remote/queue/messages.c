/* SPDX-License-Identifier: MIT */
#include "remote/queue/messages.h"

#include <inttypes.h>

#include "remote/job/envelope.h"
#include "util/compat.h"
#include "util/printable.h"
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

/* ---- jobs and their status ---- */

/* This exchange routes nothing. It records that the shared queues exist; unlike a queue, it is never down. */
#define READY_MARK "gossipnet.ready"

enum { TIMES_KEPT = 50, SAVED_AFTER_US = 900000 };

static const char *const states[] = {
	[GN_STATE_WAITING] = "waiting", [GN_STATE_RUNNING] = "running", [GN_STATE_DONE] = "done",
	[GN_STATE_FAILED] = "failed",	[GN_STATE_REVOKED] = "revoked",
};

struct gn_id gn_random_id(void)
{
	struct gn_id id;

	snprintf(id.text, sizeof(id.text), "%08" PRIx32 "%08" PRIx32, arc4random(), arc4random());
	return id;
}

bool gn_is_id(const char *text)
{
	return strspn(text, "0123456789abcdef") == GN_ID_DIGITS && !text[GN_ID_DIGITS];
}

const struct gn_queue *gn_jobs_queue(bool live)
{
	static const struct gn_queue queues[] = {
		{ .name = "gossipnet.sim", .kind = GN_QUEUE_QUORUM },
		{ .name = "gossipnet.live", .kind = GN_QUEUE_QUORUM },
	};

	return &queues[live];
}

const struct gn_queue *gn_times_queue(bool live)
{
	static const struct gn_queue queues[] = {
		{ .name = "gossipnet.sim.times", .max_length = TIMES_KEPT },
		{ .name = "gossipnet.live.times", .max_length = TIMES_KEPT },
	};

	return &queues[live];
}

int gn_queue_renew(struct gn_broker *b, const struct gn_queue *q, struct gn_err *err)
{
	int r = gn_broker_declare(b, q, err);

	if (r != -EEXIST)
		return r;
	r = gn_broker_delete(b, q->name, err);
	return r ? r : gn_broker_declare(b, q, err);
}

/* RabbitMQ confirms a new quorum queue half a second before it has saved the queue's name, and a crash in
 * that interval loses the queue's messages. So wait before the first job is published. */
int gn_jobs_declare(struct gn_broker *b, struct gn_err *err)
{
	const int found = gn_broker_find_exchange(b, READY_MARK, err);
	int r = found == -ENOENT ? 0 : found;

	for (int live = 0; !r && live < 2; live++)
		r = gn_broker_declare(b, gn_jobs_queue(live), err);
	if (r || !found)
		return r;
	usleep(SAVED_AFTER_US);
	for (int live = 0; !r && live < 2; live++)
		r = gn_queue_renew(b, gn_times_queue(live), err);
	return r && r != -EHOSTDOWN ? r : gn_broker_declare_topic(b, READY_MARK, err);
}

#define DURATION_MAX 1e18

/* Compute the mean of the recent job durations. The broker requeues these messages when the connection
 * closes. */
static int read_mean(struct gn_broker *b, const struct gn_queue *times, gn_dur *ret, struct gn_err *err)
{
	double sum = 0;

	*ret = GN_NEVER;
	for (uint32_t n = 1; n <= times->max_length; n++) {
		GN_CLEANUP(gn_amqp_delivery_done) struct gn_amqp_delivery d = { 0 };
		const int r = gn_broker_get(b, times->name, &d, err);

		if (r)
			return r == -EAGAIN || r == -ENOENT || r == -EHOSTDOWN ? 0 : r;
		json_auto_t *json = json_loadb(d.message.body, d.message.n, 0, NULL);

		sum += (double)GN_MAX(gn_json_get_int(json, "took_ns"), 0);
		*ret = (gn_dur)GN_MIN(sum / n, DURATION_MAX);
	}
	return 0;
}

int gn_backlog_read(struct gn_broker *b, bool live, struct gn_backlog *ret, struct gn_err *err)
{
	const struct gn_queue_counts *counts = &ret->counts;
	int r = gn_jobs_declare(b, err);

	r = r ? r : gn_broker_inspect(b, gn_jobs_queue(live)->name, &ret->counts, err);
	r = r ? r : read_mean(b, gn_times_queue(live), &ret->job, err);
	if (r || !counts->consumers || (counts->ready && ret->job == GN_NEVER))
		ret->wait = GN_NEVER;
	else
		ret->wait =
			(gn_dur)GN_MIN((double)ret->job * counts->ready / counts->consumers, DURATION_MAX);
	return r;
}

static struct gn_amqp_message address_job(struct gn_amqp_message m, bool live)
{
	m.exchange = NULL;
	m.routing_key = gn_jobs_queue(live)->name;
	m.persistent = m.mandatory = true;
	return m;
}

int gn_job_send(struct gn_broker *b, bool live, struct gn_amqp_message m, struct gn_err *err)
{
	return gn_chunks_publish(b, address_job(m, live), GN_RUN_EXPIRY, err);
}

int gn_job_resend(struct gn_broker *b, bool live, struct gn_amqp_message m, struct gn_err *err)
{
	m = address_job(m, live);
	return gn_broker_publish(b, &m, err);
}

int gn_json_send(struct gn_broker *b, const char *queue, const char *type, const char *id, json_t *json,
		 struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *text = json_dumps(json, JSON_COMPACT);

	json_decref(json);
	if (!text)
		return gn_fail(err, -ENOMEM, "out of memory");
	const struct gn_amqp_message m = { .routing_key = queue,
					   .type = type,
					   .correlation_id = id,
					   .content_type = "application/json",
					   .persistent = true,
					   .body = text,
					   .n = strlen(text) };

	return gn_broker_publish(b, &m, err);
}

const char *gn_job_state_name(enum gn_job_state state)
{
	return states[state];
}

int gn_job_status_send(struct gn_broker *b, const char *queue, const char *id, const struct gn_job_status *n,
		       struct gn_err *err)
{
	struct gn_err why = n->why;

	gn_make_printable(why.text); /* truncation may have split a UTF-8 character */
	json_t *json = json_pack("{ss ss ss sI ss sI}", "state", states[n->state], "worker", n->worker, "why",
				 why.text, "at", (json_int_t)time(NULL), "answer", n->answer.text, "bytes",
				 (json_int_t)n->bytes);

	return gn_json_send(b, queue, "note", id, json, err);
}

static void copy_text(const json_t *json, const char *key, char *to, size_t size)
{
	snprintf(to, size, "%s", gn_json_get_str(json, key));
	gn_make_printable(to);
}

bool gn_job_status_parse(const struct gn_amqp_message *m, struct gn_job_status *ret)
{
	json_auto_t *json = gn_has_type(m, "note") ? json_loadb(m->body, m->n, 0, NULL) : NULL;

	copy_text(json, "worker", ret->worker, sizeof(ret->worker));
	copy_text(json, "why", ret->why.text, sizeof(ret->why.text));
	copy_text(json, "answer", ret->answer.text, sizeof(ret->answer.text));
	ret->at = GN_MAX(gn_json_get_int(json, "at"), 0);
	ret->bytes = (size_t)gn_json_get_int(json, "bytes");
	for (size_t i = 0; i < GN_ARRAY_LEN(states); i++) {
		ret->state = (enum gn_job_state)i;
		if (!strcmp(gn_json_get_str(json, "state"), states[i]))
			return true;
	}
	return false;
}
