/* SPDX-License-Identifier: MIT */
/* One consumer process of the worker daemon, which takes jobs from a queue and executes them one at a
 * time. It acknowledges a job only after the broker has confirmed the message that replaces the job: the
 * answer, a requeued copy, or a failure status. */
#include <inttypes.h>

#include "remote/job/execute.h"
#include "remote/job/machine_lock.h"
#include "remote/queue/ticket.h"
#include "remote/queue/worker.h"
#include "util/log.h"

#define SHORT_PAUSE   (100 * GN_MSEC)
#define HOLD_TIME_MAX (2 * GN_SEC) /* longest time to hold a job while waiting for the machine lock */
#define PAUSE_MAX     (5 * GN_SEC)

enum { KEEP_LOCK = 1 }; /* keep the machine lock in case the next job arrives immediately */

struct consumer {
	struct gn_broker *broker;
	struct gn_job_options o;
	const struct gn_cancel_check *cancel;
	bool live;
	int lock_fd;		    /* descriptor of the machine lock, or -1 */
	bool consuming;		    /* subscribed to the queue on the current connection */
	gn_dur pause;		    /* backoff after the next refused job */
	struct gn_err last_refusal; /* reason for the last refusal */
};

/* The job that is being processed. */
struct job {
	struct consumer *c;
	const struct gn_amqp_delivery *delivery;
	const struct gn_amqp_message *m; /* as received; its body may be a reference to chunks */
	struct gn_ticket ticket;	 /* of a single run; zeroed for the job of a study */
	gn_time received_at, checked_at, status_sent_at;
	char layers[sizeof(GN_LAYERS_QUEUE) +
		    GN_ID_DIGITS]; /* name of that queue, or "" before its first use */
	bool obsolete, requeued;
	int lost; /* -Exxx if the connection failed during the job */
	struct gn_err why_lost;
};

static int send_status(const struct job *j, enum gn_job_state state, const char *why, struct gn_err *err)
{
	struct gn_job_status n = { .state = state };

	snprintf(n.worker, sizeof(n.worker), "%s", j->c->o.worker);
	snprintf(n.why.text, sizeof(n.why.text), "%s", why);
	return gn_job_status_send(j->c->broker, j->ticket.broker ? j->ticket.state : j->m->reply_to,
				  j->m->correlation_id, &n, err);
}

static void pause_consumer(const struct consumer *c, gn_dur pause)
{
	for (gn_dur d = 0; d < pause && gn_keep_waiting(c->cancel); d += SHORT_PAUSE) {
		usleep((useconds_t)(GN_MIN(SHORT_PAUSE, pause - d) / GN_USEC));
		gn_broker_keep_alive(c->broker, NULL);
	}
}

/* ---- while the job runs ---- */

/* Check that the submitter still needs the job; another worker may have finished a redelivered copy.
 * Return: 0; -ENOENT if the job is no longer needed; -Exxx. */
static int check_needed(const struct job *j, struct gn_err *err)
{
	struct gn_job_status last;
	const int r = j->ticket.broker ? gn_ticket_read(&j->ticket, &last, err)
				       : gn_broker_inspect(j->c->broker, j->m->reply_to, NULL, err);

	if (!j->ticket.broker) /* if its queue is down, a study creates another one and resends the job */
		return r == -EHOSTDOWN ? -ENOENT : r;
	return !r && (last.state == GN_STATE_DONE || last.state == GN_STATE_REVOKED) ? -ENOENT : r;
}

/* Cancel callback of a job. The job continues without a connection, because its answer can be sent later. */
static bool should_continue(void *context)
{
	struct job *j = context;
	const gn_time now = gn_now();

	if (!j->lost && !j->obsolete && now - j->checked_at >= GN_SEC) {
		int r = check_needed(j, &j->why_lost);

		/* The job may have been redelivered because its state queue rejected a status. */
		if (!r && !j->status_sent_at && j->ticket.broker && j->delivery->redeliveries)
			r = gn_ticket_renew_state(&j->ticket, &j->why_lost);
		if (!r && now - j->status_sent_at >= GN_STATUS_INTERVAL) {
			r = send_status(j, GN_STATE_RUNNING, "", &j->why_lost);
			j->status_sent_at = now;
		}
		j->checked_at = now;
		j->obsolete = r == -ENOENT;
		j->lost = j->obsolete ? 0 : r;
	}
	return !j->obsolete && gn_keep_waiting(j->c->cancel);
}

static int request_piece(struct job *j, const char *id, const char *digest, uint64_t at, struct gn_err *err)
{
	int r = 0;

	if (!*j->layers) {
		snprintf(j->layers, sizeof(j->layers), GN_LAYERS_QUEUE "%s", gn_random_id().text);
		r = gn_broker_declare(j->c->broker,
				      &(struct gn_queue){ .name = j->layers, .kind = GN_QUEUE_EXCLUSIVE },
				      err);
	}
	return r ? r
		 : gn_json_send(j->c->broker, j->m->reply_to, "layer", id,
				json_pack("{ss sI ss}", "digest", digest, "at", (json_int_t)at, "queue",
					  j->layers + strlen(GN_LAYERS_QUEUE)),
				err);
}

/* Get a piece of a layer from the study. The broker thus holds only one piece for each worker. */
static int read_layer(void *context, const char *digest, uint64_t at, struct gn_buffer *ret,
		      struct gn_err *err GN_UNUSED)
{
	struct job *j = context;
	const struct gn_id id = gn_random_id();
	const gn_time start = gn_now();

	j->lost = j->lost ? j->lost : request_piece(j, id.text, digest, at, &j->why_lost);
	while (should_continue(j) && !j->lost) {
		GN_CLEANUP(gn_amqp_delivery_done) struct gn_amqp_delivery d = { 0 };
		const struct gn_amqp_message *m = &d.message;
		const int r = gn_broker_get(j->c->broker, j->layers, &d, &j->why_lost);

		if (r != -EAGAIN)
			j->lost = r ? r : gn_broker_acknowledge(j->c->broker, &d, &j->why_lost);
		if (m->correlation_id && !strcmp(m->correlation_id, id.text) &&
		    gn_buffer_add(ret, m->body, m->n, SIZE_MAX))
			return 0;
		usleep((useconds_t)(GN_MIN((gn_now() - start) / 4, SHORT_PAUSE) / GN_USEC));
		j->obsolete = gn_now() - start > GN_STATUS_TIMEOUT;
		if (j->obsolete) /* a study that is still alive sends the job again */
			gn_log(GN_LOG_WARNING, "dropped a job, because %s does not send its images",
			       j->m->reply_to);
	}
	return -ECANCELED;
}

/* ---- finishing the job ---- */

static int acknowledge(const struct job *j, struct gn_err *err)
{
	const int r = gn_broker_confirm(j->c->broker, err);

	return r ? r : gn_broker_acknowledge(j->c->broker, j->delivery, err);
}

/* Acknowledge a job that no worker needs again. */
static int retire(const struct job *j, struct gn_err *err)
{
	const int r = acknowledge(j, err);

	return r ? r : gn_chunks_delete(j->c->broker, j->m, err);
}

/* The durations are used only for an estimate, so their queue may be missing or down. */
static int send_time(const struct consumer *c, gn_dur took, struct gn_err *err)
{
	char text[40];
	const struct gn_amqp_message m = { .routing_key = gn_times_queue(c->live)->name,
					   .type = "time",
					   .content_type = "application/json",
					   .persistent = true,
					   .optional = true,
					   .body = text,
					   .n = (size_t)snprintf(text, sizeof(text),
								 "{\"took_ns\":%" PRIu64 "}", took) };

	return gn_broker_publish(c->broker, &m, err);
}

/* Send @body to the study that submitted the job. */
static int reply(const struct job *j, const char *type, const struct gn_buffer *body, struct gn_err *err)
{
	const struct gn_amqp_message m = { .routing_key = j->m->reply_to,
					   .type = type,
					   .correlation_id = j->m->correlation_id,
					   .persistent = true,
					   .body = body->text,
					   .n = body->n };

	return gn_chunks_publish(j->c->broker, m, GN_CHUNKS_SHORT_EXPIRY, err);
}

static int send_answer(const struct job *j, const struct gn_buffer *answer, gn_dur took, struct gn_err *err)
{
	int r = check_needed(j, err);

	if (r == -ENOENT)
		return retire(j, err);
	if (!r)
		r = j->ticket.broker ? gn_ticket_answer(&j->ticket, j->c->o.worker, NULL, answer, err)
				     : reply(j, "answer", answer, err);
	r = r ? r : retire(j, err);
	return r ? r : send_time(j->c, took, err);
}

static int answer(struct job *j, const struct gn_buffer *bytes, gn_dur took, struct gn_err *err)
{
	int r = j->lost ? gn_fail(err, -ENOTCONN, "%s", j->why_lost.text) : send_answer(j, bytes, took, err);

	gn_log(GN_LOG_DEBUG, "finished a job in %.3f s", (double)took / 1e9);
	j->c->pause = SHORT_PAUSE;
	for (int i = 0; r == -ENOTCONN && i < GN_JOB_ATTEMPTS; i++) {
		j->c->consuming = false;
		r = gn_broker_reconnect(j->c->broker, j->c->cancel, err);
		r = r ? r : send_answer(j, bytes, took, err);
	}
	return r;
}

static int send_failure(const struct job *j, const char *why, const struct gn_buffer *logs,
			struct gn_err *err)
{
	if (logs->n && j->ticket.broker)
		return gn_ticket_answer(&j->ticket, j->c->o.worker, why, logs, err);
	const int r = logs->n ? reply(j, "logs", logs, err) : 0;

	return r ? r : send_status(j, GN_STATE_FAILED, why, err);
}

static int report_failure(const struct job *j, const char *why, const struct gn_buffer *logs,
			  struct gn_err *err)
{
	const int r = send_failure(j, why, logs, err);

	gn_log(GN_LOG_WARNING, "job %s of %s failed after %d attempts: %s", j->m->correlation_id,
	       j->m->reply_to, GN_JOB_ATTEMPTS, why);
	return r ? r : retire(j, err);
}

/*
 * Return the job to the queue and pause, so that other workers get it. The broker counts a requeued job as
 * a delivery attempt, so a copy is published instead unless @count_attempt is set. @why: the reason for
 * the status message, or NULL to send no status.
 */
static int requeue(const struct job *j, bool count_attempt, const char *why, struct gn_err *err)
{
	struct consumer *c = j->c;
	struct gn_queue_counts counts = { 0 };
	int r = gn_broker_cancel(c->broker, err);

	c->consuming = false;
	if (!r && why)
		r = send_status(j, GN_STATE_WAITING, why, err);
	r = r ? r : gn_broker_confirm(c->broker, err); /* this status must precede those of the next worker */
	if (!r && count_attempt)
		r = gn_broker_requeue(c->broker, j->delivery, err);
	else if (!r && !(r = gn_job_resend(c->broker, c->live, *j->m, err)))
		r = acknowledge(j, err);
	r = r ? r : gn_broker_inspect(c->broker, gn_jobs_queue(c->live)->name, &counts, err);
	/* Divide the pause among the waiting jobs: a suitable job may be queued behind a hundred
	 * unsuitable ones. */
	pause_consumer(c, (count_attempt ? SHORT_PAUSE : c->pause) / GN_MAX(counts.ready, 1u));
	return r;
}

static int refuse(const struct job *j, const struct gn_err *why, struct gn_err *err)
{
	struct consumer *c = j->c;

	if (strcmp(c->last_refusal.text, why->text))
		gn_log(GN_LOG_WARNING, "this worker refused a job: %s", why->text);
	c->last_refusal = *why;
	c->pause = GN_MIN(2 * c->pause, PAUSE_MAX);
	return requeue(j, false, why->text, err);
}

/* Cancel callback while waiting for the machine lock. The job is returned after a while, because another
 * machine may be free. The consumer keeps waiting for the lock, or live runs would starve. */
static bool keep_waiting_for_lock(void *context)
{
	struct job *j = context;

	if (j->requeued) {
		gn_broker_keep_alive(j->c->broker, NULL);
		return gn_keep_waiting(j->c->cancel);
	}
	if (!should_continue(j) || j->lost)
		return false;
	j->requeued = gn_now() - j->received_at > HOLD_TIME_MAX;
	if (j->requeued)
		j->lost = requeue(j, false, "", &j->why_lost);
	return !j->lost;
}

/*
 * Load the chunks of a large job into @m. If they are gone, a study sends the job again, whereas a single run
 * fails, unless another worker has just finished it. Return: as gn_chunks_load().
 */
static int load(struct job *j, struct gn_amqp_message *m, struct gn_buffer *storage, struct gn_err *why)
{
	const int r = gn_chunks_load(j->c->broker, m, storage, &j->why_lost);

	if (!j->ticket.broker && (r == -ENOENT || r == -EHOSTDOWN)) {
		j->obsolete = true;
	} else if (r == -ENOENT) {
		j->obsolete = check_needed(j, NULL) == -ENOENT;
		gn_fail(why, r, "the job's files have expired at the broker; submit the run again");
	} else if (r == -EAGAIN) {
		*why = j->why_lost;
	} else {
		j->lost = r;
	}
	return r;
}

static enum gn_job_result run(struct job *j, struct gn_buffer *ret, gn_dur *ret_took, struct gn_err *why)
{
	struct consumer *c = j->c;
	struct gn_job_options o = c->o;
	GN_CLEANUP(gn_buffer_done) struct gn_buffer storage = { 0 };
	struct gn_amqp_message m = *j->m;

	o.cancel = &(struct gn_cancel_check){ should_continue, j };
	o.layers = (struct gn_layer_source){ read_layer, j };
	if (c->lock_fd < 0)
		c->lock_fd =
			gn_machine_lock(c->live, &(struct gn_cancel_check){ keep_waiting_for_lock, j }, why);
	if (c->lock_fd < 0 || j->requeued)
		return c->lock_fd == -ECANCELED || j->requeued ? GN_JOB_STOPPED : GN_JOB_REFUSED;
	const int r = load(j, &m, &storage, why);

	if (r)
		return r == -EAGAIN ? GN_JOB_REFUSED : GN_JOB_FAILED;
	const gn_time start = gn_now();
	const enum gn_job_result ending = gn_job_run(&o, m.body, m.n, ret, why);

	*ret_took = gn_now() - start;
	if (*j->layers && !j->lost)
		j->lost = gn_broker_delete(c->broker, j->layers, &j->why_lost);
	close(gn_steal_fd(&c->lock_fd));
	return ending;
}

/* Return: 0, KEEP_LOCK or -Exxx. */
static int process_job(struct job *j, struct gn_err *err)
{
	GN_CLEANUP(gn_buffer_done) struct gn_buffer bytes = { 0 };
	struct gn_err why = { "the job's workers died or lost the broker; the job may exhaust "
			      "memory or exceed the broker's consumer_timeout" };
	gn_dur took = 0;
	const bool runs = should_continue(j) && !j->lost && j->delivery->redeliveries < GN_JOB_ATTEMPTS;
	const enum gn_job_result ending = runs ? run(j, &bytes, &took, &why) : GN_JOB_FAILED;

	if (ending == GN_JOB_DONE)
		return answer(j, &bytes, took, err);
	if (j->lost == -EHOSTDOWN) {
		j->c->pause = PAUSE_MAX;
		return requeue(j, false, NULL, err);
	}
	if (j->lost)
		return gn_fail(err, j->lost, "%s", j->why_lost.text);
	if (j->requeued)
		return KEEP_LOCK;
	if (j->obsolete)
		return retire(j, err);
	if (!gn_keep_waiting(j->c->cancel))
		return requeue(j, false, "", err);
	if (ending == GN_JOB_REFUSED)
		return refuse(j, &why, err);
	return j->delivery->redeliveries + 1 < GN_JOB_ATTEMPTS ? requeue(j, true, "", err)
							       : report_failure(j, why.text, &bytes, err);
}

/* ---- receiving jobs ---- */

static bool is_name(const char *text, const char *start)
{
	return text && !strncmp(text, start, strlen(start)) &&
	       !text[strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789.")];
}

static bool is_job(struct job *j)
{
	if (!is_name(j->m->correlation_id, ""))
		return false;
	if (gn_has_type(j->m, GN_JOB_SINGLE))
		return is_name(j->m->reply_to, "gossipnet.run.") &&
		       !gn_ticket_init(&j->ticket, j->c->broker, j->m->correlation_id, NULL);
	return is_name(j->m->reply_to, "gossipnet.study.");
}

static int handle_delivery(struct consumer *c, const struct gn_amqp_delivery *d, struct gn_err *err)
{
	struct job j = { .c = c, .delivery = d, .m = &d->message, .received_at = gn_now() };

	if (!is_job(&j)) {
		gn_log(GN_LOG_WARNING, "dropped a message in queue %s that is not a job",
		       gn_jobs_queue(c->live)->name);
		return acknowledge(&j, err);
	}
	return process_job(&j, err);
}

static int consume_next(struct consumer *c, struct gn_err *err)
{
	GN_CLEANUP(gn_amqp_delivery_done) struct gn_amqp_delivery d = { 0 };
	int r = 0;

	if (!c->consuming) {
		r = gn_jobs_declare(c->broker, err);
		r = r ? r : gn_broker_consume(c->broker, gn_jobs_queue(c->live)->name, 1, err);
		c->consuming = true;
	}
	r = r ? r : gn_broker_receive(c->broker, gn_now() + 2 * SHORT_PAUSE, &d, err);
	if (!r)
		r = handle_delivery(c, &d, err);
	if (r != KEEP_LOCK && c->lock_fd >= 0)
		close(gn_steal_fd(&c->lock_fd));
	return r == -EAGAIN || r == KEEP_LOCK ? 0 : r;
}

int gn_consumer_run(const struct gn_worker_options *o, const char *name, bool live,
		    const struct gn_cancel_check *cancel, struct gn_err *err)
{
	struct consumer c = { .broker = o->broker,
			      .o = { .worker = name,
				     .trust = o->trust,
				     .kernel = o->kernel,
				     .shaper = o->shaper,
				     .skip_lock = true },
			      .lock_fd = -1,
			      .cancel = cancel,
			      .live = live,
			      .pause = SHORT_PAUSE };
	int r = gn_broker_connect(c.broker, err);

	while (r != -EACCES && gn_keep_waiting(cancel)) {
		if (!r) {
			r = consume_next(&c, err);
			continue;
		}
		gn_broker_disconnect(c.broker);
		c.consuming = false;
		pause_consumer(&c, r == -ENOTCONN ? SHORT_PAUSE : PAUSE_MAX);
		r = gn_broker_reconnect(c.broker, cancel, err);
	}
	gn_broker_disconnect(c.broker);
	return r == -EACCES ? r : 0;
}
