/* SPDX-License-Identifier: MIT */
/*
 * A study keeps two jobs out for each consumer, and no more: others who share the broker get their turns, and
 * little is left behind. study.db alone says what is done, so a job may be lost, or answered twice.
 */
#include "queue/queued_study.h"

#include <inttypes.h>

#include "job/execute.h"
#include "queue/messages.h"
#include "queue/portions.h"
#include "util/log.h"

#define ORPHANED_AFTER (3600 * GN_SEC) /* the answers to a study that was killed */

enum { PREFETCH = 32, NAMED_MAX = 20, LONELY_LOOKS = 3, DECEIVED_LOOKS = 30 };

struct job {
	char id[24];
	bool live;
	bool disbelieved;
	gn_time lost_at; /* unless something is heard of it */
	struct gn_portion portion;
};

struct study {
	struct gn_broker *broker;
	struct gn_study_work *work;
	struct gn_study_jobs *jobs;
	struct gn_portions portions;
	char answers[48]; /* the queue; workers drop the jobs when it is gone */
	struct job *out;
	size_t n_out, cap_out;
	uint64_t n_sent;
	uint32_t n_given_up;
	struct gn_queue_counts counts[2]; /* by: live? */
	gn_time looked;
	unsigned lonely;	 /* looks in a row at which jobs waited for nobody */
	unsigned deceived;	 /* looks with an answer that is not believed, since the last one that was */
	struct gn_err disbelief; /* the last reason */
	json_t *said;
};

static void say_once(struct study *s, const char *text)
{
	if (json_object_get(s->said, text))
		return;
	json_object_set_new_nocheck(s->said, text, json_true());
	gn_log(GN_LOG_WARNING, "%s", text);
}

/* ---- jobs ---- */

static int send_job(struct study *s, uint32_t first, struct gn_err *err)
{
	GN_CLEANUP(gn_buffer_done) struct gn_buffer bytes = { 0 };

	if (gn_grow(&s->out, s->n_out, &s->cap_out, sizeof(*s->out)))
		return gn_fail(err, -ENOMEM, "out of memory");
	struct job *j = &s->out[s->n_out++];

	*j = (struct job){ .live = gn_study_is_live(s->work->plan, first) };
	snprintf(j->id, sizeof(j->id), "%" PRIu64, ++s->n_sent);
	gn_portions_take(&s->portions, gn_study_jobs_estimate(s->jobs, first), s->counts[j->live].consumers,
			 &j->portion);
	const int r = gn_study_jobs_make(s->jobs, j->portion.runs, j->portion.n, &bytes, err);
	const struct gn_amqp_message m = { .type = GN_JOB_OF_STUDY,
					   .reply_to = s->answers,
					   .correlation_id = j->id,
					   .body = bytes.text,
					   .n = bytes.n };

	j->lost_at = gn_now() + GN_SILENT_AFTER;
	return r ? r : gn_job_send(s->broker, j->live, m, err);
}

static void forget(struct study *s, struct job *j)
{
	*j = s->out[--s->n_out];
}

static void take_back(struct study *s, struct job *j, bool alone)
{
	gn_portions_return(&s->portions, &j->portion, alone);
	forget(s, j);
}

static int send_jobs(struct study *s, struct gn_err *err)
{
	const size_t before = s->n_out;
	int r = 0;

	for (uint32_t run; !r && (run = gn_portions_next(&s->portions)) != GN_NONE;) {
		if (s->n_out > 2 * (size_t)s->counts[gn_study_is_live(s->work->plan, run)].consumers ||
		    !gn_study_work_goes_on(s->work))
			break;
		r = send_job(s, run, err);
	}
	if (!r && (r = gn_broker_confirm(s->broker, err)) == -ENOENT) /* somebody has deleted the queue */
		r = -ENOTCONN;
	while (r && s->n_out > before)
		take_back(s, &s->out[before], false);
	return r;
}

/* ---- what comes back ---- */

static void give_up(struct study *s, struct job *j, const struct gn_note *n)
{
	struct gn_err why = n->why, named;

	if (j->portion.n > 1 || s->work->has[j->portion.runs[0]]) {
		take_back(s, j, true); /* to see which of them it is */
		return;
	}
	gn_wrap(&why, 0, "given up after %d tries, by worker %s", GN_JOB_TRIES, n->worker);
	gn_study_fail_run(s->work->plan, j->portion.runs[0], -EIO, why.text, &named);
	gn_log(s->n_given_up++ < NAMED_MAX ? GN_LOG_ERROR : GN_LOG_DEBUG, "%s", named.text);
	forget(s, j);
}

static void take_note(struct study *s, struct job *j, struct gn_note *n)
{
	j->lost_at = gn_now() + GN_SILENT_AFTER;
	if (n->state == GN_STATE_FAILED) {
		give_up(s, j, n);
	} else if (*n->why.text) {
		gn_wrap(&n->why, 0, "worker %s refuses, so the runs wait for another", n->worker);
		say_once(s, n->why.text);
	}
}

/* @j: NULL if it was thought to be lost. */
static int take_answer(struct study *s, struct job *j, const struct gn_amqp_message *m, struct gn_err *err)
{
	const int r = gn_study_jobs_take(s->jobs, m->body, m->n, err);

	if (r != -EBADMSG) {
		s->deceived = 0;
		if (j)
			take_back(s, j, false); /* what it has left out */
		return r;
	}
	s->disbelief = *err;
	say_once(s, err->text);
	if (j) /* not at once: the same worker may be the only one */
		j->disbelieved = true;
	return 0;
}

/* Return: also -EAGAIN. */
static int receive(struct study *s, gn_time until, struct gn_err *err)
{
	GN_CLEANUP(gn_amqp_delivery_done) struct gn_amqp_delivery d = { 0 };
	int r = gn_broker_receive(s->broker, until, &d, err);
	struct job *j = NULL;
	struct gn_note note;

	if (r)
		return r;
	s->lonely = 0;
	for (size_t i = 0; d.message.correlation_id && !j && i < s->n_out; i++)
		j = strcmp(s->out[i].id, d.message.correlation_id) ? NULL : &s->out[i];
	if (gn_has_type(&d.message, "answer"))
		r = take_answer(s, j, &d.message, err);
	else if (j && gn_note_read(&d.message, &note))
		take_note(s, j, &note);
	return r ? r : gn_broker_acknowledge(s->broker, &d, err);
}

/* ---- the broker ---- */

static void miss_workers(struct study *s, bool live)
{
	struct gn_err text;

	s->lonely = s->counts[live].consumers ? 0 : s->lonely + 1;
	gn_fail(&text, 0, "no worker takes %s, so they wait; start one: gossipnet worker %s",
		live ? "live runs" : "simulations", gn_broker_name(s->broker));
	if (s->lonely == LONELY_LOOKS)
		say_once(s, text.text);
}

/* A job is lost if none waits and no worker speaks of it. @all_read: nor does a note wait to be read. */
static int look(struct study *s, bool all_read, struct gn_err *err)
{
	int r = gn_broker_look(s->broker, gn_jobs_queue(false)->name, &s->counts[false], err);

	r = r ? r : gn_broker_look(s->broker, gn_jobs_queue(true)->name, &s->counts[true], err);
	if (r)
		return r == -ENOENT ? -ENOTCONN : r;
	bool deceived = false;

	s->looked = gn_now();
	for (size_t i = s->n_out; i--;) {
		struct job *j = &s->out[i];

		deceived |= j->disbelieved;
		if (s->counts[j->live].ready)
			j->lost_at = s->looked + GN_SILENT_AFTER;
		if (j->disbelieved || (all_read && j->lost_at < s->looked))
			take_back(s, j, false);
	}
	if (s->n_out)
		miss_workers(s, s->out[0].live);
	if (deceived && ++s->deceived == DECEIVED_LOOKS)
		return gn_fail(err, -EBADMSG, "no other worker answers, and %s", s->disbelief.text);
	return 0;
}

/* A broker that does not have the queue of answers will not carry out the jobs either. */
static int attach(struct study *s, struct gn_err *err)
{
	const struct gn_queue answers = { .name = s->answers, .expires = ORPHANED_AFTER };
	int r = *s->answers ? gn_broker_look(s->broker, s->answers, NULL, err) : -ENOENT;

	if (r == -ENOENT || r == -EHOSTDOWN) {
		while (s->n_out)
			take_back(s, s->out, false);
		snprintf(s->answers, sizeof(s->answers), "gossipnet.study.%s", gn_random_id().text);
		r = gn_broker_declare(s->broker, &answers, err);
	}
	for (size_t i = 0; i < s->n_out; i++)
		s->out[i].lost_at = gn_now() + GN_SILENT_AFTER;
	r = r ? r : gn_jobs_declare(s->broker, err);
	r = r ? r : gn_broker_consume(s->broker, s->answers, PREFETCH, err);
	return r ? r : look(s, false, err);
}

static int turn(struct study *s, struct gn_err *err)
{
	int r = send_jobs(s, err);

	for (int i = 0; !r && i < PREFETCH; i++)
		r = receive(s, i ? 0 : gn_now() + GN_STUDY_PROGRESS, err);
	if (r && r != -EAGAIN)
		return r;
	return gn_now() - s->looked < GN_SEC ? 0 : look(s, r == -EAGAIN, err);
}

/* Also if most runs fail: the others would. */
static bool is_over(struct study *s)
{
	const struct gn_study_work *w = s->work;
	const uint32_t missing = w->plan->n_runs - w->done;

	return !missing || (!s->n_out && gn_portions_next(&s->portions) == GN_NONE) ||
	       (s->n_given_up >= NAMED_MAX && s->n_given_up > w->order.n - missing);
}

static int carry_out(struct study *s, struct gn_err *err)
{
	const struct gn_patience patience = { gn_study_work_goes_on, s->work };
	int r = attach(s, err);

	while ((!r || r == -ENOTCONN) && !is_over(s)) {
		if (!gn_study_work_goes_on(s->work))
			return GN_STUDY_STOPPED;
		if (!r) {
			r = turn(s, err);
			continue;
		}
		gn_broker_disconnect(s->broker);
		r = gn_broker_reconnect(s->broker, &patience, err);
		r = r ? r : attach(s, err);
	}
	if (s->work->done == s->work->plan->n_runs)
		return GN_STUDY_COMPLETE;
	if (r)
		return r == -ECANCELED ? GN_STUDY_STOPPED : r;
	return gn_fail(
		err, -EIO,
		"%u of %u runs are done and kept, %u given up; the same command tries the others again",
		s->work->done, s->work->plan->n_runs, s->n_given_up);
}

int gn_queue_study(const void *context, struct gn_study_work *w, struct gn_err *err)
{
	const struct gn_queue_study_options *o = context;
	struct study s = { .broker = o->broker, .work = w, .said = json_object() };
	int r = gn_portions_init(&s.portions, w) ? gn_fail(err, -ENOMEM, "out of memory") : 0;

	r = r ? r : gn_study_jobs_new(w, o->with, &s.jobs, err);
	r = r ? r : gn_broker_connect(s.broker, err);
	r = r ? r : carry_out(&s, err);
	if (*s.answers)
		gn_broker_delete(s.broker, s.answers, NULL);
	gn_broker_disconnect(s.broker);
	gn_study_jobs_free_p(&s.jobs);
	gn_portions_done(&s.portions);
	json_decref(s.said);
	free(s.out);
	return r;
}
