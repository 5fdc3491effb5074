/* SPDX-License-Identifier: MIT */
#include "remote/queue/ticket.h"

#include <inttypes.h>

/* ID of the chunks of a topology that is too large for the run's description. */
#define TOPOLOGY_CHUNKS "topology"

enum { READ_TRIES = 12 };

int gn_ticket_init(struct gn_ticket *t, struct gn_broker *b, const char *id, struct gn_err *err)
{
	if (!gn_is_id(id))
		return gn_fail(err, -EINVAL,
			       "%s is not a run ID; expected the %d hex digits printed by gossipnet submit",
			       id, GN_ID_DIGITS);
	t->broker = b;
	memcpy(t->id.text, id, sizeof(t->id.text));
	snprintf(t->state, sizeof(t->state), "gossipnet.run.%s.state", id);
	snprintf(t->result, sizeof(t->result), "gossipnet.run.%s", id);
	return 0;
}

int gn_ticket_renew_state(const struct gn_ticket *t, struct gn_err *err)
{
	const struct gn_queue state = { .name = t->state, .expires = GN_RUN_EXPIRY, .max_length = 1 };

	return gn_queue_renew(t->broker, &state, err);
}

int gn_ticket_declare(const struct gn_ticket *t, struct gn_err *err)
{
	const struct gn_queue result = { .name = t->result, .expires = GN_RUN_EXPIRY };
	const int r = gn_ticket_renew_state(t, err);

	return r ? r : gn_queue_renew(t->broker, &result, err);
}

int gn_ticket_describe(const struct gn_ticket *t, const char *name, uint64_t seed, const char *topology,
		       struct gn_err *err)
{
	const size_t n = strlen(topology);
	const struct gn_chunks chunks = { t->result, TOPOLOGY_CHUNKS, n > GN_CHUNK_SIZE / 2 ? n : 0 };
	char digits[24];

	snprintf(digits, sizeof(digits), "%" PRIu64, seed);
	json_t *json = json_pack("{ss ss ss sI}", "name", name, "seed", digits, "topology",
				 chunks.n ? "" : topology, "bytes", (json_int_t)chunks.n);
	const int r = gn_json_send(t->broker, t->result, "question", NULL, json, err);

	return r ? r : gn_chunks_write(t->broker, &chunks, topology, err);
}

/* Back off while another reader holds the messages. All pauses together last about 12 s. */
static void back_off(int try)
{
	const struct timespec pause = gn_timespec((2 * GN_MSEC + gn_now() % (2 * GN_MSEC)) << try);

	nanosleep(&pause, NULL);
}

int gn_ticket_read(const struct gn_ticket *t, struct gn_job_status *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_amqp_delivery_done) struct gn_amqp_delivery d = { 0 };
	int r;

	for (int i = 0; (r = gn_broker_get(t->broker, t->state, &d, err)) == -EAGAIN && i < READ_TRIES; i++)
		back_off(i);
	if (!r)
		r = gn_broker_requeue(t->broker, &d, err);
	if (r == -ENOENT || r == -EAGAIN || (!r && !gn_job_status_parse(&d.message, ret)))
		return gn_fail(err, -ENOENT, "the broker %s has no run %s; runs expire after a week",
			       gn_broker_name(t->broker), t->id.text);
	if (!r)
		r = gn_broker_inspect(t->broker, t->result, NULL, err);
	if (r != -ENOENT)
		return r;
	*ret = (struct gn_job_status){ .state = GN_STATE_REVOKED };
	return 0;
}

int gn_ticket_write(const struct gn_ticket *t, const struct gn_job_status *n, struct gn_err *err)
{
	return gn_job_status_send(t->broker, t->state, t->id.text, n, err);
}

int gn_ticket_answer(const struct gn_ticket *t, const char *worker, const char *failure,
		     const struct gn_buffer *answer, struct gn_err *err)
{
	struct gn_job_status done = { .state = failure ? GN_STATE_FAILED : GN_STATE_DONE,
				      .answer = gn_random_id(),
				      .bytes = answer->n };
	const struct gn_chunks chunks = { t->result, done.answer.text, answer->n };
	int r = gn_chunks_write(t->broker, &chunks, answer->text, err);

	snprintf(done.worker, sizeof(done.worker), "%s", worker);
	snprintf(done.why.text, sizeof(done.why.text), "%s", failure ? failure : "");
	r = r ? r : gn_ticket_write(t, &done, err);
	return r ? r : gn_broker_confirm(t->broker, err);
}

/* Complete the description @request with its topology, if that follows in chunks. */
static int read_topology(const struct gn_ticket *t, json_t *request, struct gn_err *err)
{
	GN_CLEANUP(gn_buffer_done) struct gn_buffer text = { 0 };
	const struct gn_chunks chunks = { t->result, TOPOLOGY_CHUNKS,
					  (size_t)gn_json_get_int(request, "bytes") };
	const int r = gn_chunks_read(t->broker, &chunks, &text, err);

	if (!r && text.n && json_object_set_new(request, "topology", json_stringn_nocheck(text.text, text.n)))
		return gn_fail(err, -ENOMEM, "out of memory");
	return r;
}

/* The reader that gets the first message, the run's description, reads the whole queue. Chunks with
 * another ID come from a worker that died while sending, and are skipped. */
static int read_queue(const struct gn_ticket *t, const struct gn_job_status *done, json_t **request,
		      struct gn_buffer *answer, struct gn_err *err)
{
	GN_CLEANUP(gn_amqp_delivery_done) struct gn_amqp_delivery d = { 0 };
	const struct gn_chunks chunks = { t->result, done->answer.text, done->bytes };
	int r = gn_broker_get(t->broker, t->result, &d, err);

	json_decref(gn_steal_ptr(request));
	if (!r && gn_has_type(&d.message, "question"))
		*request = json_loadb(d.message.body, d.message.n, 0, NULL);
	if (!*request)
		return r ? r : -EAGAIN;
	r = read_topology(t, *request, err);
	return r ? r : gn_chunks_read(t->broker, &chunks, answer, err);
}

int gn_ticket_collect(const struct gn_ticket *t, const struct gn_job_status *done, json_t **ret_request,
		      struct gn_buffer *ret, struct gn_err *err)
{
	for (int i = 0; i < READ_TRIES; i++) {
		int r = read_queue(t, done, ret_request, ret, err);

		gn_broker_disconnect(t->broker); /* makes the broker requeue the messages */
		if (r != -EAGAIN)
			return r;
		back_off(i);
		r = gn_broker_connect(t->broker, err);
		if (r)
			return r;
	}
	return gn_fail(err, -EBUSY,
		       "cannot read the whole result of run %s, probably because another client "
		       "is fetching it; try again, or resubmit with --fresh",
		       t->id.text);
}
