/* SPDX-License-Identifier: MIT */
/*
 * The broker transport of the study dispatcher. A study keeps only about two jobs outstanding per
 * consumer, so that other users of the broker get their turn and an interrupted study leaves little
 * behind. Only study.db records which runs are done, so a job may safely be lost or answered twice.
 */
#include "remote/queue/queued_study.h"

#include <inttypes.h>

#include "remote/job/dispatch.h"
#include "remote/queue/messages.h"
#include "util/log.h"

#define REPLY_QUEUE_EXPIRY (3600 * GN_SEC) /* expiry of the reply queue, in case the study is killed */

enum {
	PREFETCH = 32,
	REPORTED_FAILURES_MAX = 20,
	MAX_POLLS_WITHOUT_WORKER = 3,
	MAX_POLLS_WITH_BAD_RESULT = 30
};

struct job {
	char id[24];
	bool live;
	bool rejected;
	gn_time lost_at; /* the job counts as lost at this time unless a status message arrives */
	struct gn_run_range runs;
};

struct study {
	struct gn_broker *broker;
	struct gn_study_work *work;
	struct gn_job_dispatcher dispatcher;
	char reply_queue[48]; /* name of the reply queue; workers drop the jobs if it is gone */
	struct job *out;
	size_t n_out, cap_out;
	uint64_t n_sent;
	struct gn_queue_counts counts[2]; /* of the simulation queue [0] and the live queue [1] */
	gn_time polled_at;
	unsigned idle_polls;	 /* consecutive polls in which jobs waited without a consumer */
	unsigned bad_polls;	 /* polls with a rejected answer since the last accepted one */
	struct gn_err rejection; /* reason for the last rejection */
	json_t *warned;
};

static void warn_once(struct study *s, const char *text)
{
	if (json_object_get(s->warned, text))
		return;
	json_object_set_new_nocheck(s->warned, text, json_true());
	gn_log(GN_LOG_WARNING, "%s", text);
}

/* ---- jobs ---- */

/* A job has an overhead of some milliseconds, so about a second of simulations share one. Jobs shrink toward
 * the end of the study, so that all workers finish together. */
static uint64_t max_runs_per_job(const struct study *s, uint32_t run)
{
	const uint64_t runs_left = s->dispatcher.pending_work / gn_study_work_of(s->work->plan, run);
	const gn_dur each = gn_dispatch_estimate(&s->dispatcher, run);

	return GN_MIN(runs_left / 2 / GN_MAX(s->counts[false].consumers, 1u), GN_SEC / GN_MAX(each, 1));
}

static int send_job(struct study *s, uint32_t first, struct gn_err *err)
{
	GN_CLEANUP(gn_buffer_done) struct gn_buffer bytes = { 0 };
	struct job *j = GN_APPEND(s->out, s->n_out, s->cap_out);

	*j = (struct job){ .live = gn_study_is_live(s->work->plan, first) };
	snprintf(j->id, sizeof(j->id), "%" PRIu64, ++s->n_sent);
	const int r = gn_dispatch_make_job(&s->dispatcher, first, max_runs_per_job(s, first), &j->runs,
					   &bytes, err);
	const struct gn_amqp_message m = { .type = GN_JOB_OF_STUDY,
					   .reply_to = s->reply_queue,
					   .correlation_id = j->id,
					   .body = bytes.text,
					   .n = bytes.n };

	j->lost_at = gn_now() + GN_STATUS_TIMEOUT;
	return r ? r : gn_job_send(s->broker, j->live, m, err);
}

static void release_job(struct study *s, struct job *j)
{
	gn_dispatch_set_outstanding(&s->dispatcher, j->runs, false);
	*j = s->out[--s->n_out];
}

static int send_jobs(struct study *s, struct gn_err *err)
{
	const size_t before = s->n_out;
	int r = 0;

	for (uint32_t run; !r && (run = gn_dispatch_next(&s->dispatcher)) != GN_NONE;) {
		if (s->n_out > 2 * (size_t)s->counts[gn_study_is_live(s->work->plan, run)].consumers ||
		    !gn_study_should_continue(s->work))
			break;
		r = send_job(s, run, err);
	}
	if (!r && (r = gn_broker_confirm(s->broker, err)) == -ENOENT) /* the job queue was deleted */
		r = -ENOTCONN;
	while (r && s->n_out > before)
		release_job(s, &s->out[before]);
	return r;
}

/* ---- answers and status messages ---- */

static void handle_failure(struct study *s, struct job *j, const struct gn_job_status *n)
{
	struct gn_err why = n->why, named;

	if (gn_dispatch_count_failure(&s->dispatcher, j->runs, GN_JOB_ATTEMPTS)) {
		gn_wrap(&why, 0, "failed after %d attempts, the last on worker %s", GN_JOB_ATTEMPTS,
			n->worker);
		s->work->type->fail_run(s->work, j->runs.first, -EIO, why.text, &named);
		gn_log(s->dispatcher.n_abandoned <= REPORTED_FAILURES_MAX ? GN_LOG_ERROR : GN_LOG_DEBUG, "%s",
		       named.text);
	}
	release_job(s, j);
}

static void handle_status(struct study *s, struct job *j, struct gn_job_status *n)
{
	j->lost_at = gn_now() + GN_STATUS_TIMEOUT;
	if (n->state == GN_STATE_FAILED) {
		handle_failure(s, j, n);
	} else if (*n->why.text) {
		gn_wrap(&n->why, 0, "worker %s refused a job, so its runs wait for another worker",
			n->worker);
		warn_once(s, n->why.text);
	}
}

/* @j is NULL if the job was already considered lost. */
static int handle_answer(struct study *s, struct job *j, struct gn_amqp_message m, struct gn_err *err)
{
	GN_CLEANUP(gn_buffer_done) struct gn_buffer storage = { 0 };
	int r = gn_chunks_take(s->broker, &m, &storage, err);

	if (r == -ENOENT || r == -EHOSTDOWN || r == -EAGAIN) {
		if (!j) /* a redelivered answer whose chunks have been read already */
			return 0;
		r = gn_fail(err, -EBADMSG, "the broker has lost the chunks of a large result");
	}
	r = r ? r : gn_dispatch_store_answer(&s->dispatcher, m.body, m.n, err);
	if (r != -EBADMSG) {
		s->bad_polls = 0;
		if (j)
			release_job(s, j); /* runs that the answer omits become pending again */
		return r;
	}
	s->rejection = *err;
	warn_once(s, err->text);
	if (j) /* resend at the next poll, not immediately: the same worker may be the only one */
		j->rejected = true;
	return 0;
}

/* @j is NULL if the job was already considered lost. */
static void handle_logs(struct study *s, const struct job *j, struct gn_amqp_message m)
{
	GN_CLEANUP(gn_buffer_done) struct gn_buffer storage = { 0 };
	struct gn_err why;

	if (gn_chunks_take(s->broker, &m, &storage, &why))
		gn_log(GN_LOG_WARNING, "cannot fetch the logs of a failed run: %s", why.text);
	else if (j)
		gn_dispatch_store_logs(&s->dispatcher, j->runs.first, m.body, m.n);
}

/* Send the piece of a layer that a worker requests in @m. The piece is empty if the study has no such one. */
static int send_piece(const struct study *s, const struct gn_amqp_message *m, struct gn_err *err)
{
	json_auto_t *request = json_loadb(m->body, m->n, 0, NULL);
	const char *path = gn_json_get_str(s->dispatcher.layers, gn_json_get_str(request, "digest"));
	GN_CLEANUP(gn_free_p)
	char *queue = gn_format(GN_LAYERS_QUEUE "%.16s", gn_json_get_str(request, "queue"));
	GN_CLEANUP(gn_buffer_done) struct gn_buffer piece = { 0 };
	struct gn_err why;

	if (*path && gn_job_read_layer(path, (uint64_t)gn_json_get_int(request, "at"), &piece, &why))
		gn_log(GN_LOG_WARNING, "%s", why.text);
	const struct gn_amqp_message reply = { .routing_key = queue,
					       .type = "piece",
					       .correlation_id = m->correlation_id,
					       .optional = true,
					       .body = piece.n ? piece.text : "",
					       .n = piece.n };

	return gn_broker_publish(s->broker, &reply, err);
}

/* Return: 0; -EAGAIN if no message arrives by @until; -Exxx. */
static int receive(struct study *s, gn_time until, struct gn_err *err)
{
	GN_CLEANUP(gn_amqp_delivery_done) struct gn_amqp_delivery d = { 0 };
	int r = gn_broker_receive(s->broker, until, &d, err);
	struct job *j = NULL;
	struct gn_job_status status;

	if (r)
		return r;
	s->idle_polls = 0;
	for (size_t i = 0; d.message.correlation_id && !j && i < s->n_out; i++)
		j = strcmp(s->out[i].id, d.message.correlation_id) ? NULL : &s->out[i];
	if (gn_has_type(&d.message, "answer"))
		r = handle_answer(s, j, d.message, err);
	else if (gn_has_type(&d.message, "logs"))
		handle_logs(s, j, d.message);
	else if (gn_has_type(&d.message, "layer"))
		r = send_piece(s, &d.message, err);
	else if (j && gn_job_status_parse(&d.message, &status))
		handle_status(s, j, &status);
	return r ? r : gn_broker_acknowledge(s->broker, &d, err);
}

/* ---- the broker ---- */

static void warn_if_no_worker(struct study *s, bool live)
{
	struct gn_err text;

	s->idle_polls = s->counts[live].consumers ? 0 : s->idle_polls + 1;
	gn_fail(&text, 0, "no worker is available for the queued %s; start one with: gossipnet worker %s",
		live ? "live runs" : "simulations", gn_broker_name(s->broker));
	if (s->idle_polls == MAX_POLLS_WITHOUT_WORKER)
		warn_once(s, text.text);
}

/* Poll the queue lengths and take back rejected and lost jobs. A job is lost if its queue is empty and no
 * worker reports on it. @all_read: no status message is waiting to be read. */
static int poll_queues(struct study *s, bool all_read, struct gn_err *err)
{
	int r = gn_broker_inspect(s->broker, gn_jobs_queue(false)->name, &s->counts[false], err);

	r = r ? r : gn_broker_inspect(s->broker, gn_jobs_queue(true)->name, &s->counts[true], err);
	if (r)
		return r == -ENOENT ? -ENOTCONN : r;
	bool bad_polls = false;

	s->polled_at = gn_now();
	for (size_t i = s->n_out; i--;) {
		struct job *j = &s->out[i];

		bad_polls |= j->rejected;
		if (s->counts[j->live].ready)
			j->lost_at = s->polled_at + GN_STATUS_TIMEOUT;
		if (j->rejected || (all_read && j->lost_at < s->polled_at))
			release_job(s, j);
	}
	if (s->n_out)
		warn_if_no_worker(s, s->out[0].live);
	if (bad_polls && ++s->bad_polls == MAX_POLLS_WITH_BAD_RESULT)
		return gn_fail(err, -EBADMSG, "no worker returns valid results: %s", s->rejection.text);
	return 0;
}

/* Subscribe to the reply queue. If that queue is gone, workers drop the outstanding jobs, so these are
 * resent. */
static int attach(struct study *s, struct gn_err *err)
{
	const struct gn_queue reply_queue = { .name = s->reply_queue, .expires = REPLY_QUEUE_EXPIRY };
	int r = *s->reply_queue ? gn_broker_inspect(s->broker, s->reply_queue, NULL, err) : -ENOENT;

	if (r == -ENOENT || r == -EHOSTDOWN) {
		while (s->n_out)
			release_job(s, s->out);
		snprintf(s->reply_queue, sizeof(s->reply_queue), "gossipnet.study.%s", gn_random_id().text);
		r = gn_broker_declare(s->broker, &reply_queue, err);
	}
	for (size_t i = 0; i < s->n_out; i++)
		s->out[i].lost_at = gn_now() + GN_STATUS_TIMEOUT;
	r = r ? r : gn_jobs_declare(s->broker, err);
	r = r ? r : gn_broker_consume(s->broker, s->reply_queue, PREFETCH, err);
	return r ? r : poll_queues(s, false, err);
}

static int step(struct study *s, struct gn_err *err)
{
	int r = send_jobs(s, err);

	for (int i = 0; !r && i < PREFETCH; i++)
		r = receive(s, i ? 0 : gn_now() + GN_STUDY_PROGRESS, err);
	if (r && r != -EAGAIN)
		return r;
	return gn_now() - s->polled_at < GN_SEC ? 0 : poll_queues(s, r == -EAGAIN, err);
}

/* The study also ends early if most runs fail, because the remaining runs would probably fail too. */
static bool is_over(struct study *s)
{
	const struct gn_study_work *w = s->work;
	const uint32_t missing = w->plan->n_runs - w->done;

	return !missing || (!s->n_out && gn_dispatch_next(&s->dispatcher) == GN_NONE) ||
	       (s->dispatcher.n_abandoned >= REPORTED_FAILURES_MAX &&
		s->dispatcher.n_abandoned > w->order.n - missing);
}

static int run_study(struct study *s, struct gn_err *err)
{
	const struct gn_cancel_check cancel = { gn_study_should_continue, s->work };
	int r = attach(s, err);

	while ((!r || r == -ENOTCONN || r == -EHOSTDOWN) && !is_over(s)) {
		if (!gn_study_should_continue(s->work))
			return GN_STUDY_STOPPED;
		if (!r) {
			r = step(s, err);
			continue;
		}
		gn_broker_disconnect(s->broker);
		r = gn_broker_reconnect(s->broker, &cancel, err);
		r = r ? r : attach(s, err);
	}
	if (s->work->done == s->work->plan->n_runs)
		return GN_STUDY_COMPLETE;
	if (r)
		return r;
	return gn_fail(err, -EIO,
		       "%u of %u runs are done and saved, %u failed; repeat the command to retry the rest",
		       s->work->done, s->work->plan->n_runs, s->dispatcher.n_abandoned);
}

int gn_queue_study(const void *context, struct gn_study_work *w, struct gn_err *err)
{
	const struct gn_queue_study_options *o = context;
	struct study s = { .broker = o->broker, .work = w, .warned = json_object() };
	int r = gn_job_dispatcher_init(&s.dispatcher, w, o->with, o->verified, err);

	r = r ? r : gn_broker_connect(s.broker, err);
	r = r ? r : run_study(&s, err);
	if (*s.reply_queue)
		gn_broker_delete(s.broker, s.reply_queue, NULL);
	gn_broker_disconnect(s.broker);
	gn_job_dispatcher_done(&s.dispatcher);
	json_decref(s.warned);
	free(s.out);
	return r == -ECANCELED ? GN_STUDY_STOPPED : r;
}
