/* SPDX-License-Identifier: MIT */
/* Submits a single run to a broker, and follows its state until it ends or is revoked. */
#include "remote/queue/single.h"

#include <inttypes.h>

#include "live/node/container/container.h"
#include "remote/job/job.h"
#include "store/cache.h"
#include "topo/load/inputs.h"
#include "topo/load/load.h"
#include "topo/load/warnings.h"
#include "util/log.h"

#define POLL_INTERVAL_MAX GN_SEC

static int pack(const struct gn_queued_run *s, struct gn_buffer *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_envelope_writer_done) struct gn_envelope_writer job = { 0 };
	json_auto_t *description = NULL;
	const enum gn_backend backend = s->live ? GN_BACKEND_LIVE : GN_BACKEND_SIM;
	int r = s->live ? gn_topology_check_live(s->topology, err) : gn_topology_check_sim(s->topology, err);

	if (r)
		return gn_fail(err, r,
			       s->live ? "%s can only be simulated; submit it without --live"
				       : "%s cannot be simulated; submit it with --live",
			       s->topology->name);
	if (s->live && gn_first_container(s->topology))
		return gn_fail(err, -EINVAL,
			       "node %s runs a container, and submit does not stay to send its image; use "
			       "`gossipnet study --queue` or `gossipnet run --on`",
			       gn_first_container(s->topology)->name);
	if (!s->live && *s->with)
		return gn_fail(err, -EINVAL,
			       "--with applies only to the programs of live runs; "
			       "add --live or remove --with");
	if (!s->live && s->shaper)
		return gn_fail(err, -EINVAL,
			       "--shaper applies only to live runs; add --live or remove --shaper");
	for (size_t i = 0; gn_ignored_key_warning(s->topology, backend, i); i++)
		gn_log(GN_LOG_WARNING, "%s", gn_ignored_key_warning(s->topology, backend, i));
	r = gn_job_describe(s->topology, s->live, s->shaper, s->with, &description, err);
	r = r ? r : gn_job_pack(description, &job, err);
	return r ? r : gn_envelope_finish(&job, ret, err);
}

static int publish_request(const struct gn_ticket *t, const struct gn_topology *topology, struct gn_err *err)
{
	int r = gn_ticket_declare(t, err);

	r = r ? r : gn_ticket_write(t, &(struct gn_job_status){ .state = GN_STATE_WAITING }, err);
	r = r ? r
	      : gn_ticket_describe(t, topology->name, topology->seed, gn_topology_resolved(topology), err);
	return r ? r : gn_broker_confirm(t->broker, err);
}

static bool is_stale(const struct gn_job_status *n)
{
	return time(NULL) - n->at > (int64_t)(GN_STATUS_TIMEOUT / GN_SEC);
}

/* Return: 1 if the same simulation is done or in progress; 0 if it is not, or if its job may be lost;
 * -Exxx. */
static int is_known(const struct gn_ticket *t, const struct gn_queue_counts *jobs, struct gn_err *err)
{
	struct gn_job_status n;
	struct gn_err text;
	const int r = gn_ticket_read(t, &n, err);

	if (r)
		return r == -ENOENT ? 0 : r;
	if (n.state > GN_STATE_DONE || (n.state < GN_STATE_DONE && is_stale(&n)) ||
	    (n.state == GN_STATE_WAITING && !jobs->ready))
		return 0;
	gn_log(GN_LOG_INFO, "an identical simulation is already %s; use --fresh to run it again",
	       gn_single_state_text(&n, &text));
	return 1;
}

/* Return: 1 if the result was in the local cache and has been published; 0 if not; -Exxx. */
static int answer_from_cache(const struct gn_ticket *t, const struct gn_sha256 *digest, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *cached = gn_cache_find(digest);
	GN_CLEANUP(gn_buffer_done) struct gn_buffer answer = { 0 };

	if (!cached || gn_job_pack_result(cached, 0, "", &answer, NULL))
		return 0;
	gn_log(GN_LOG_INFO, "an identical simulation is in the cache; use --fresh to run it again");
	const int r = gn_ticket_answer(t, "", NULL, &answer, err);

	return r ? r : 1;
}

/* @digest is NULL if the run must be executed even if a result exists. Return: 0 or more, or -Exxx. */
static int submit(const struct gn_ticket *t, const struct gn_queued_run *s, const struct gn_sha256 *digest,
		  const struct gn_buffer *job, struct gn_err *err)
{
	const struct gn_amqp_message m = { .type = GN_JOB_SINGLE,
					   .reply_to = t->result,
					   .correlation_id = t->id.text,
					   .body = job->text,
					   .n = job->n };
	struct gn_queue_counts jobs = { 0 };
	int r = gn_jobs_declare(t->broker, err);

	r = r ? r : gn_broker_inspect(t->broker, gn_jobs_queue(s->live)->name, &jobs, err);
	if (!r && digest)
		r = is_known(t, &jobs, err);
	r = r ? r : publish_request(t, s->topology, err);
	if (!r && digest)
		r = answer_from_cache(t, digest, err);
	r = r ? r : gn_job_send(t->broker, s->live, m, err);
	r = r ? r : gn_broker_confirm(t->broker, err);
	if (!r && !jobs.consumers)
		gn_log(GN_LOG_WARNING,
		       "no worker is available for this run yet; start one with: gossipnet worker %s",
		       gn_broker_name(t->broker));
	return r;
}

int gn_single_submit(struct gn_broker *b, const struct gn_queued_run *s, struct gn_id *ret,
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
	if (r == -EHOSTDOWN && by_content) { /* the identical run is on a broker node that is down */
		*ret = gn_random_id();
		gn_ticket_init(&t, b, ret->text, NULL);
		r = submit(&t, s, NULL, &job, err);
	}
	return GN_MIN(r, 0);
}

const char *gn_single_state_text(const struct gn_job_status *n, struct gn_err *buf)
{
	const char *state = gn_job_state_name(n->state);
	const int64_t silent = time(NULL) - n->at;

	if (n->state == GN_STATE_WAITING && *n->why.text)
		gn_fail(buf, 0, "%s, because worker %s refused the job: %s", state, n->worker, n->why.text);
	else if (n->state == GN_STATE_WAITING || !*n->worker)
		gn_fail(buf, 0, "%s", state);
	else if (n->state == GN_STATE_RUNNING && is_stale(n))
		gn_fail(buf, 0, "%s on worker %s, which has been silent for %" PRId64 " s", state, n->worker,
			silent);
	else
		gn_fail(buf, 0, "%s on worker %s%s%s", state, n->worker, *n->why.text ? ": " : "",
			n->why.text);
	return buf->text;
}

int gn_single_wait(const struct gn_ticket *t, struct gn_job_status *ret, struct gn_err *err)
{
	struct gn_err last_warning = { "" }, text;

	for (gn_dur pause = 20 * GN_MSEC;; pause = GN_MIN(pause + pause / 4, POLL_INTERVAL_MAX)) {
		int r;

		while (((r = gn_ticket_read(t, ret, err)) == -ENOTCONN || r == -EHOSTDOWN) &&
		       !(r = gn_broker_reconnect(t->broker, NULL, err)))
			continue;
		if (r || ret->state >= GN_STATE_DONE)
			return r;
		if (*ret->why.text && strcmp(last_warning.text, ret->why.text)) {
			gn_log(GN_LOG_WARNING, "run %s is %s", t->id.text, gn_single_state_text(ret, &text));
			last_warning = ret->why;
		}
		usleep((useconds_t)(pause / GN_USEC));
	}
}

int gn_single_revoke(const struct gn_ticket *t, struct gn_err *err)
{
	struct gn_job_status n;
	const int r = gn_ticket_read(t, &n, err);

	return r ? r : gn_broker_delete(t->broker, t->result, err);
}
