/* SPDX-License-Identifier: MIT */
#include "queue/single.h"

#include <inttypes.h>

#include "job/job.h"
#include "store/cache.h"
#include "topo/inputs.h"
#include "topo/load.h"
#include "util/log.h"

#define ASK_AT_LEAST GN_SEC

static int pack(const struct gn_submission *s, struct gn_buffer *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_packing_done) struct gn_packing job = { 0 };
	json_auto_t *description = NULL;
	int r = s->live ? gn_topology_for_live(s->topology, err) : gn_topology_for_sim(s->topology, err);

	if (r)
		return gn_fail(err, r,
			       s->live ? "%s can only be simulated; submit it without --live"
				       : "%s cannot be simulated; submit it with --live",
			       s->topology->name);
	if (!s->live && *s->with)
		return gn_fail(err, -EINVAL,
			       "--with is for the programs of live runs; add --live, or leave it out");
	r = gn_job_describe(s->topology, s->live, s->with, &description, err);
	r = r ? r : gn_job_pack(description, &job, err);
	return r ? r : gn_packing_close(&job, ret, err);
}

static int ask(const struct gn_ticket *t, const struct gn_topology *topology, struct gn_err *err)
{
	char seed[24];
	int r = gn_ticket_declare(t, err);

	snprintf(seed, sizeof(seed), "%" PRIu64, topology->seed);
	r = r ? r : gn_ticket_write(t, &(struct gn_note){ .state = GN_STATE_WAITING }, err);
	if (!r)
		r = gn_json_send(t->broker, t->result, "question", NULL,
				 json_pack("{ss ss ss}", "name", topology->name, "seed", seed, "topology",
					   gn_topology_resolved(topology)),
				 err);
	return r ? r : gn_broker_confirm(t->broker, err);
}

static bool is_old(const struct gn_note *n)
{
	return time(NULL) - n->at > (int64_t)(GN_SILENT_AFTER / GN_SEC);
}

/* Return: 1: the same simulation is done, or under way; 0: also if its job may be lost; -Exxx. */
static int is_known(const struct gn_ticket *t, const struct gn_queue_counts *jobs, struct gn_err *err)
{
	struct gn_note n;
	struct gn_err text;
	const int r = gn_ticket_read(t, &n, err);

	if (r)
		return r == -ENOENT ? 0 : r;
	if (n.state > GN_STATE_DONE || (n.state < GN_STATE_DONE && is_old(&n)) ||
	    (n.state == GN_STATE_WAITING && !jobs->ready))
		return 0;
	gn_log(GN_LOG_INFO, "the same simulation is %s; --fresh asks again", gn_single_state_text(&n, &text));
	return 1;
}

/* Return: 1: the cache of this machine had the answer; 0; -Exxx. */
static int answer_from_cache(const struct gn_ticket *t, const struct gn_sha256 *digest, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *cached = gn_cache_find(digest);
	GN_CLEANUP(gn_buffer_done) struct gn_buffer answer = { 0 };

	if (!cached || gn_job_pack_result(cached, 0, "", &answer, NULL))
		return 0;
	gn_log(GN_LOG_INFO, "the same simulation is in the cache; --fresh asks again");
	const int r = gn_ticket_answer(t, "", &answer, err);

	return r ? r : 1;
}

/* @digest: NULL if it is to be run in any case. Return: >= 0 or -Exxx. */
static int submit(const struct gn_ticket *t, const struct gn_submission *s, const struct gn_sha256 *digest,
		  const struct gn_buffer *job, struct gn_err *err)
{
	const struct gn_amqp_message m = { .type = GN_JOB_SINGLE,
					   .reply_to = t->result,
					   .correlation_id = t->id.text,
					   .body = job->text,
					   .n = job->n };
	struct gn_queue_counts jobs = { 0 };
	int r = gn_jobs_declare(t->broker, err);

	r = r ? r : gn_broker_look(t->broker, gn_jobs_queue(s->live)->name, &jobs, err);
	if (!r && digest)
		r = is_known(t, &jobs, err);
	r = r ? r : ask(t, s->topology, err);
	if (!r && digest)
		r = answer_from_cache(t, digest, err);
	r = r ? r : gn_job_send(t->broker, s->live, m, err);
	r = r ? r : gn_broker_confirm(t->broker, err);
	if (!r && !jobs.consumers)
		gn_log(GN_LOG_WARNING, "no worker takes it yet; start one: gossipnet worker %s",
		       gn_broker_name(t->broker));
	return r;
}

int gn_single_submit(struct gn_broker *b, const struct gn_submission *s, struct gn_id *ret,
		     struct gn_err *err)
{
	GN_CLEANUP(gn_buffer_done) struct gn_buffer job = { 0 };
	struct gn_sha256 digest;
	struct gn_ticket t;
	int r = pack(s, &job, err);
	const bool by_content = !r && !s->live && !s->fresh && !gn_topology_digest(s->topology, &digest);

	*ret = gn_random_id();
	if (by_content)
		memcpy(ret->text, digest.text, GN_ID_DIGITS);
	r = r ? r : gn_ticket_init(&t, b, ret->text, err);
	r = r ? r : gn_broker_connect(b, err);
	r = r ? r : submit(&t, s, by_content ? &digest : NULL, &job, err);
	return GN_MIN(r, 0);
}

const char *gn_single_state_text(const struct gn_note *n, struct gn_err *buf)
{
	const char *state = gn_job_state_name(n->state);
	const int64_t silent = time(NULL) - n->at;

	if (n->state == GN_STATE_WAITING && *n->why.text)
		gn_fail(buf, 0, "%s, as worker %s refuses: %s", state, n->worker, n->why.text);
	else if (n->state == GN_STATE_WAITING || !*n->worker)
		gn_fail(buf, 0, "%s", state);
	else if (n->state == GN_STATE_RUNNING && is_old(n))
		gn_fail(buf, 0, "%s on worker %s, which has been silent for %" PRId64 " s", state, n->worker,
			silent);
	else
		gn_fail(buf, 0, "%s on worker %s%s%s", state, n->worker, *n->why.text ? ": " : "",
			n->why.text);
	return buf->text;
}

int gn_single_wait(const struct gn_ticket *t, struct gn_note *ret, struct gn_err *err)
{
	struct gn_err said = { "" }, text;

	for (gn_dur pause = 20 * GN_MSEC;; pause = GN_MIN(pause + pause / 4, ASK_AT_LEAST)) {
		int r;

		while (((r = gn_ticket_read(t, ret, err)) == -ENOTCONN || r == -EHOSTDOWN) &&
		       !(r = gn_broker_reconnect(t->broker, NULL, err)))
			continue;
		if (r || ret->state >= GN_STATE_DONE)
			return r;
		if (*ret->why.text && strcmp(said.text, ret->why.text)) {
			gn_log(GN_LOG_WARNING, "run %s is %s", t->id.text, gn_single_state_text(ret, &text));
			said = ret->why;
		}
		usleep((useconds_t)(pause / GN_USEC));
	}
}

int gn_single_revoke(const struct gn_ticket *t, struct gn_err *err)
{
	struct gn_note n;
	const int r = gn_ticket_read(t, &n, err);

	return r ? r : gn_broker_delete(t->broker, t->result, err);
}
