/* SPDX-License-Identifier: MIT */
#include "queue/ticket.h"

#include "job/parcel.h"

#define KEPT (7 * 24 * 3600 * GN_SEC)

enum { PIECE = 1 << 20, PIECE_ID = 40, READ_TRIES = 12 };

int gn_ticket_init(struct gn_ticket *t, struct gn_broker *b, const char *id, struct gn_err *err)
{
	if (strspn(id, "0123456789abcdef") != GN_ID_DIGITS || id[GN_ID_DIGITS])
		return gn_fail(err, -EINVAL,
			       "%s is no id: give the %d characters that gossipnet submit has printed", id,
			       GN_ID_DIGITS);
	t->broker = b;
	memcpy(t->id.text, id, sizeof(t->id.text));
	snprintf(t->state, sizeof(t->state), "gossipnet.run.%s.state", id);
	snprintf(t->result, sizeof(t->result), "gossipnet.run.%s", id);
	return 0;
}

int gn_ticket_declare(const struct gn_ticket *t, struct gn_err *err)
{
	const struct gn_queue state = { .name = t->state, .expires = KEPT, .max_length = 1 };
	const struct gn_queue result = { .name = t->result, .expires = KEPT };
	const int r = gn_broker_declare(t->broker, &state, err);

	return r ? r : gn_broker_declare(t->broker, &result, err);
}

/* Another reader has the messages in hand. All pauses together last about 12 s. */
static void give_way(int try)
{
	const struct timespec pause = gn_timespec((2 * GN_MSEC + gn_now() % (2 * GN_MSEC)) << try);

	nanosleep(&pause, NULL);
}

int gn_ticket_read(const struct gn_ticket *t, struct gn_note *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_amqp_delivery_done) struct gn_amqp_delivery d = { 0 };
	int r;

	for (int i = 0; (r = gn_broker_get(t->broker, t->state, &d, err)) == -EAGAIN && i < READ_TRIES; i++)
		give_way(i);
	if (!r)
		r = gn_broker_requeue(t->broker, &d, err);
	if (r == -ENOENT || r == -EAGAIN || (!r && !gn_note_read(&d.message, ret)))
		return gn_fail(err, -ENOENT, "%s knows no run %s; it forgets one after a week",
			       gn_broker_name(t->broker), t->id.text);
	if (!r)
		r = gn_broker_look(t->broker, t->result, NULL, err);
	if (r != -ENOENT)
		return r;
	*ret = (struct gn_note){ .state = GN_STATE_REVOKED };
	return 0;
}

int gn_ticket_write(const struct gn_ticket *t, const struct gn_note *n, struct gn_err *err)
{
	return gn_note_send(t->broker, t->state, t->id.text, n, err);
}

/* The correlation_id of the piece that begins @at. Return: @buf. */
static const char *piece_id(const struct gn_note *done, size_t at, char buf[PIECE_ID])
{
	snprintf(buf, PIECE_ID, "%s+%zu", done->answer.text, at);
	return buf;
}

int gn_ticket_answer(const struct gn_ticket *t, const char *worker, const struct gn_buffer *answer,
		     struct gn_err *err)
{
	struct gn_note done = { .state = GN_STATE_DONE, .answer = gn_random_id(), .bytes = answer->n };
	struct gn_amqp_message piece = { .routing_key = t->result, .type = "piece", .persistent = true };
	char id[PIECE_ID];
	int r = 0;

	for (size_t at = 0; !r && at < answer->n; at += PIECE) {
		piece.correlation_id = piece_id(&done, at, id);
		piece.body = answer->text + at;
		piece.n = GN_MIN(answer->n - at, (size_t)PIECE);
		r = gn_broker_publish(t->broker, &piece, err);
		r = r ? r : gn_broker_confirm(t->broker, err);
	}
	snprintf(done.worker, sizeof(done.worker), "%s", worker);
	r = r ? r : gn_ticket_write(t, &done, err);
	return r ? r : gn_broker_confirm(t->broker, err);
}

/* Who holds the first message, a question, reads the rest. Other pieces are of a worker that died half-way.
 */
static int read_queue(const struct gn_ticket *t, const struct gn_note *done, json_t **question,
		      struct gn_buffer *answer, struct gn_err *err)
{
	char id[PIECE_ID];

	json_decref(gn_steal_ptr(question));
	for (answer->n = 0; answer->n < done->bytes;) {
		GN_CLEANUP(gn_amqp_delivery_done) struct gn_amqp_delivery d = { 0 };
		const struct gn_amqp_message *m = &d.message;
		const int r = gn_broker_get(t->broker, t->result, &d, err);

		if (r)
			return r;
		if (!*question && gn_has_type(m, "question"))
			*question = json_loadb(m->body, m->n, 0, NULL);
		if (!*question)
			return -EAGAIN;
		if (m->correlation_id && !strcmp(m->correlation_id, piece_id(done, answer->n, id)) &&
		    !gn_buffer_add(answer, m->body, m->n, GN_ANSWER_MAX))
			return gn_fail(err, -ENOMEM, "the result of run %s is too large", t->id.text);
	}
	return 0;
}

int gn_ticket_collect(const struct gn_ticket *t, const struct gn_note *done, json_t **ret_question,
		      struct gn_buffer *ret, struct gn_err *err)
{
	for (int i = 0; i < READ_TRIES; i++) {
		int r = read_queue(t, done, ret_question, ret, err);

		gn_broker_disconnect(t->broker); /* which puts them back */
		if (r != -EAGAIN)
			return r;
		give_way(i);
		r = gn_broker_connect(t->broker, err);
		if (r)
			return r;
	}
	return gn_fail(
		err, -EBUSY,
		"the result of run %s is not all there: somebody else fetches it; try again, or submit it with --fresh",
		t->id.text);
}
