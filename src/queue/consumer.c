/* SPDX-License-Identifier: MIT */
/* A job is acknowledged when the broker has confirmed what takes its place: an answer, a copy, or why there
 * is none. */
#include "job/execute.h"
#include "job/turn.h"
#include "queue/ticket.h"
#include "queue/worker.h"
#include "util/log.h"

#define MOMENT	  (100 * GN_MSEC)
#define HELD_MAX  (2 * GN_SEC) /* a job, while the machine is taken */
#define PAUSE_MAX (5 * GN_SEC)

enum { KEEP_TURN = 1 }; /* for the next job, if that comes at once */

struct consumer {
	struct gn_broker *broker;
	struct gn_job_options o;
	const struct gn_patience *patience;
	bool live;
	int turn;	    /* gn_job_turn(), or -1 */
	bool consuming;	    /* on this connection */
	gn_dur pause;	    /* after the next refusal */
	struct gn_err said; /* the last reason for one */
};

/* A job in hand. */
struct job {
	struct consumer *c;
	const struct gn_amqp_delivery *delivery;
	const struct gn_amqp_message *m;
	struct gn_ticket ticket; /* of a single run, else zeros */
	gn_time came, looked, noted;
	bool unwanted, handed_back;
	int lost; /* the connection, meanwhile: -Exxx, */
	struct gn_err why_lost;
};

static int note(const struct job *j, enum gn_job_state state, const char *why, struct gn_err *err)
{
	struct gn_note n = { .state = state };

	snprintf(n.worker, sizeof(n.worker), "%s", j->c->o.worker);
	snprintf(n.why.text, sizeof(n.why.text), "%s", why);
	return gn_note_send(j->c->broker, j->ticket.broker ? j->ticket.state : j->m->reply_to,
			    j->m->correlation_id, &n, err);
}

static void end_turn(struct consumer *c)
{
	gn_close_p(&c->turn);
	c->turn = -1;
}

static void rest(const struct consumer *c, gn_dur pause)
{
	for (gn_dur d = 0; d < pause && gn_go_on_waiting(c->patience); d += MOMENT) {
		usleep((useconds_t)(GN_MIN(MOMENT, pause - d) / GN_USEC));
		gn_broker_keep_alive(c->broker, NULL);
	}
}

/* ---- while it runs ---- */

/* Return: also -ENOENT: nobody waits for it. Another worker may have finished what the broker took from it.
 */
static int look(const struct job *j, struct gn_err *err)
{
	struct gn_note last;
	const int r = j->ticket.broker ? gn_ticket_read(&j->ticket, &last, err)
				       : gn_broker_look(j->c->broker, j->m->reply_to, NULL, err);

	if (!j->ticket.broker) /* a study makes another queue, and asks again */
		return r == -EHOSTDOWN ? -ENOENT : r;
	return !r && (last.state == GN_STATE_DONE || last.state == GN_STATE_REVOKED) ? -ENOENT : r;
}

/* Without a connection it goes on: the answer will be welcome. */
static bool is_wanted(void *context)
{
	struct job *j = context;
	const gn_time now = gn_now();

	if (!j->lost && !j->unwanted && now - j->looked >= GN_SEC) {
		int r = look(j, &j->why_lost);

		if (!r && now - j->noted >= GN_NOTE_EVERY) {
			r = note(j, GN_STATE_RUNNING, "", &j->why_lost);
			j->noted = now;
		}
		j->looked = now;
		j->unwanted = r == -ENOENT;
		j->lost = j->unwanted ? 0 : r;
	}
	return !j->unwanted && gn_go_on_waiting(j->c->patience);
}

/* ---- its end ---- */

static int settle(const struct job *j, struct gn_err *err)
{
	const int r = gn_broker_confirm(j->c->broker, err);

	return r ? r : gn_broker_acknowledge(j->c->broker, j->delivery, err);
}

static int send_time(const struct consumer *c, gn_dur took, struct gn_err *err)
{
	const char *queue = gn_times_queue(c->live)->name;
	const int r = gn_broker_look(c->broker, queue, NULL, err);

	if (r)
		return r == -ENOENT || r == -EHOSTDOWN ? 0 : r;
	return gn_json_send(c->broker, queue, "time", NULL, json_pack("{sI}", "took_ns", (json_int_t)took),
			    err);
}

static int send_answer(const struct job *j, const struct gn_buffer *answer, gn_dur took, struct gn_err *err)
{
	struct gn_broker *b = j->c->broker;
	const struct gn_amqp_message m = { .routing_key = j->m->reply_to,
					   .type = "answer",
					   .correlation_id = j->m->correlation_id,
					   .persistent = true,
					   .body = answer->text,
					   .n = answer->n };
	int r = look(j, err);

	if (r == -ENOENT)
		return settle(j, err);
	if (!r)
		r = j->ticket.broker ? gn_ticket_answer(&j->ticket, j->c->o.worker, answer, err)
				     : gn_broker_publish(b, &m, err);
	r = r ? r : settle(j, err);
	return r ? r : send_time(j->c, took, err);
}

static int answer(struct job *j, const struct gn_buffer *bytes, gn_dur took, struct gn_err *err)
{
	int r = j->lost ? gn_fail(err, -ENOTCONN, "%s", j->why_lost.text) : send_answer(j, bytes, took, err);

	gn_log(GN_LOG_DEBUG, "a job is done after %.3f s", (double)took / 1e9);
	j->c->pause = MOMENT;
	for (int i = 0; r == -ENOTCONN && i < GN_JOB_TRIES; i++) {
		j->c->consuming = false;
		r = gn_broker_reconnect(j->c->broker, j->c->patience, err);
		r = r ? r : send_answer(j, bytes, took, err);
	}
	return r;
}

static int give_up(const struct job *j, const char *why, struct gn_err *err)
{
	const int r = note(j, GN_STATE_FAILED, why, err);

	gn_log(GN_LOG_WARNING, "job %s of %s is given up after %d tries: %s", j->m->correlation_id,
	       j->m->reply_to, GN_JOB_TRIES, why);
	return r ? r : settle(j, err);
}

/* For a pause, in which others get the job. The broker counts a try, but not if it gets a copy instead. @why:
 * NULL if no note would arrive. */
static int hand_back(const struct job *j, bool was_a_try, const char *why, struct gn_err *err)
{
	struct consumer *c = j->c;
	struct gn_queue_counts counts = { 0 };
	int r = gn_broker_cancel(c->broker, err);

	c->consuming = false;
	if (!r && why)
		r = note(j, GN_STATE_WAITING, why, err);
	r = r ? r : gn_broker_confirm(c->broker, err); /* before the next worker's notes */
	if (!r && was_a_try)
		r = gn_broker_requeue(c->broker, j->delivery, err);
	else if (!r && !(r = gn_job_send(c->broker, c->live, *j->m, err)))
		r = settle(j, err);
	r = r ? r : gn_broker_look(c->broker, gn_jobs_queue(c->live)->name, &counts, err);
	/* The jobs that wait share the pause: behind a hundred that it refuses may come one for this worker.
	 */
	rest(c, (was_a_try ? MOMENT : c->pause) / GN_MAX(counts.ready, 1u));
	return r;
}

static int refuse(const struct job *j, const struct gn_err *why, struct gn_err *err)
{
	struct consumer *c = j->c;

	if (strcmp(c->said.text, why->text))
		gn_log(GN_LOG_WARNING, "this worker refuses a job: %s", why->text);
	c->said = *why;
	c->pause = GN_MIN(2 * c->pause, PAUSE_MAX);
	return hand_back(j, false, why->text, err);
}

/* Another machine may be free. This one keeps its place in the line, or live runs would never get theirs. */
static bool waits_for_turn(void *context)
{
	struct job *j = context;

	if (j->handed_back) {
		gn_broker_keep_alive(j->c->broker, NULL);
		return gn_go_on_waiting(j->c->patience);
	}
	if (!is_wanted(j) || j->lost)
		return false;
	j->handed_back = gn_now() - j->came > HELD_MAX;
	if (j->handed_back)
		j->lost = hand_back(j, false, "", &j->why_lost);
	return !j->lost;
}

static enum gn_job_ending run(struct job *j, struct gn_buffer *ret, gn_dur *ret_took, struct gn_err *why)
{
	struct consumer *c = j->c;
	struct gn_job_options o = c->o;

	o.patience = &(struct gn_patience){ is_wanted, j };
	if (c->turn < 0)
		c->turn = gn_job_turn(c->live, &(struct gn_patience){ waits_for_turn, j }, why);
	if (c->turn < 0 || j->handed_back)
		return c->turn == -ECANCELED || j->handed_back ? GN_JOB_STOPPED : GN_JOB_REFUSED;
	const gn_time start = gn_now();
	const enum gn_job_ending ending = gn_job_run(&o, j->m->body, j->m->n, ret, why);

	*ret_took = gn_now() - start;
	end_turn(c);
	return ending;
}

/* Return: also KEEP_TURN. */
static int carry_out(struct job *j, struct gn_err *err)
{
	GN_CLEANUP(gn_buffer_done) struct gn_buffer bytes = { 0 };
	struct gn_err why = {
		"its workers died, or lost the broker; perhaps it takes all memory, or more time than the broker's consumer_timeout"
	};
	gn_dur took = 0;
	const bool runs = is_wanted(j) && !j->lost && j->delivery->earlier < GN_JOB_TRIES;
	const enum gn_job_ending ending = runs ? run(j, &bytes, &took, &why) : GN_JOB_FAILED;

	if (ending == GN_JOB_DONE)
		return answer(j, &bytes, took, err);
	if (j->lost == -EHOSTDOWN) {
		j->c->pause = PAUSE_MAX;
		return hand_back(j, false, NULL, err);
	}
	if (j->lost)
		return gn_fail(err, j->lost, "%s", j->why_lost.text);
	if (j->handed_back)
		return KEEP_TURN;
	if (j->unwanted)
		return settle(j, err);
	if (!gn_go_on_waiting(j->c->patience))
		return hand_back(j, false, "", err);
	if (ending == GN_JOB_REFUSED)
		return refuse(j, &why, err);
	return j->delivery->earlier + 1 < GN_JOB_TRIES ? hand_back(j, true, "", err)
						       : give_up(j, why.text, err);
}

/* ---- taking them ---- */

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

static int take(struct consumer *c, const struct gn_amqp_delivery *d, struct gn_err *err)
{
	struct job j = { .c = c, .delivery = d, .m = &d->message, .came = gn_now() };

	if (!is_job(&j)) {
		gn_log(GN_LOG_WARNING, "a message in %s is no job, and is dropped",
		       gn_jobs_queue(c->live)->name);
		return settle(&j, err);
	}
	return carry_out(&j, err);
}

static int take_next(struct consumer *c, struct gn_err *err)
{
	GN_CLEANUP(gn_amqp_delivery_done) struct gn_amqp_delivery d = { 0 };
	int r = 0;

	if (!c->consuming) {
		r = gn_jobs_declare(c->broker, err);
		r = r ? r : gn_broker_consume(c->broker, gn_jobs_queue(c->live)->name, 1, err);
		c->consuming = true;
	}
	r = r ? r : gn_broker_receive(c->broker, gn_now() + 2 * MOMENT, &d, err);
	if (!r)
		r = take(c, &d, err);
	if (r != KEEP_TURN)
		end_turn(c);
	return r == -EAGAIN || r == KEEP_TURN ? 0 : r;
}

int gn_worker_consume(const struct gn_worker_options *o, const char *name, bool live,
		      const struct gn_patience *patience, struct gn_err *err)
{
	struct consumer c = { .broker = o->broker,
			      .o = { .worker = name, .trust = o->trust, .at_once = true },
			      .turn = -1,
			      .patience = patience,
			      .live = live,
			      .pause = MOMENT };
	int r = gn_broker_connect(c.broker, err);

	while (r != -EACCES && gn_go_on_waiting(patience)) {
		if (!r) {
			r = take_next(&c, err);
			continue;
		}
		gn_broker_disconnect(c.broker);
		c.consuming = false;
		rest(&c, r == -ENOTCONN ? MOMENT : PAUSE_MAX);
		r = gn_broker_reconnect(c.broker, patience, err);
	}
	gn_broker_disconnect(c.broker);
	return r == -EACCES ? r : 0;
}
