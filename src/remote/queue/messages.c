/* SPDX-License-Identifier: MIT */
#include "remote/queue/messages.h"

#include "util/printable.h"

/* This exchange routes nothing. It records that the shared queues exist; unlike a queue, it is never down. */
#define READY_MARK "gossipnet.ready"

enum { TIMES_KEPT = 50, SAVED_AFTER_US = 900000 };

static const char *const states[] = {
	[GN_STATE_WAITING] = "waiting", [GN_STATE_RUNNING] = "running", [GN_STATE_DONE] = "done",
	[GN_STATE_FAILED] = "failed",	[GN_STATE_REVOKED] = "revoked",
};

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
