/* SPDX-License-Identifier: MIT */
/* Runs a study through a broker whose workers are the tasks of an array job. A child process, the
 * resubmitter, submits a new array job whenever the previous one has ended. */
#include <signal.h>
#include <sys/socket.h>

#include "remote/batch/site.h"
#include "remote/queue/queued_study.h"
#include "util/spawn.h"

#define HEALTHY_AFTER (120 * GN_SEC) /* workers that run this long have reached their broker */

static bool study_is_running(void *fd)
{
	return !gn_wait_for(*(int *)fd, POLLIN, 0);
}

static int submit_if_ended(struct gn_site *s, const struct gn_study_order *order, struct gn_err *err)
{
	return gn_scheduler_is_active(s->state)
		       ? 0
		       : gn_site_submit(s, order->n, order->n_simulated < order->n, err);
}

/* Return: -ECANCELED or -Exxx. */
static int keep_submitting(struct gn_site *s, const struct gn_study_order *order, struct gn_err *err)
{
	gn_time running = GN_NEVER;
	int r = 0;

	while (!r && !(r = gn_site_backoff(s, s->submitted)) && !(r = gn_site_poll(s, err))) {
		running = s->state == GN_SCHEDULED_RUNNING ? GN_MIN(running, gn_now()) : GN_NEVER;
		if (s->state == GN_SCHEDULED_TIMEOUT ||
		    (running != GN_NEVER && gn_now() - running > HEALTHY_AFTER))
			s->failed_submissions = 0;
		r = submit_if_ended(s, order, err);
	}
	return r;
}

/* Run until @fd reaches end of file. On failure, write the error to @fd and interrupt the study. The exit
 * status is 1 if a submission was left hanging. */
static _Noreturn void resubmitter_main(struct gn_site *s, const struct gn_study_order *order, int fd,
				       pid_t study)
{
	struct gn_err why = { "" };

	s->cancel = &(struct gn_cancel_check){ study_is_running, &fd };
	if (keep_submitting(s, order, &why) != -ECANCELED && !gn_write_all(fd, &why, sizeof(why)) &&
	    study_is_running(&fd))
		kill(study, SIGTERM);
	_exit(s->gave_up);
}

static int run_with_resubmitter(const struct gn_batch *b, struct gn_site *s, struct gn_study_work *w,
				struct gn_err *err)
{
	const pid_t study = getpid();
	GN_CLEANUP(gn_close_p) int fd = -1;
	const struct gn_spawn_options o = { .name = "the launcher of the workers",
					    .keep = GN_FDS(0, 1, 2),
					    .ret_socket = &fd };
	const pid_t resubmitter = gn_spawn(&o, err);

	if (resubmitter == 0)
		resubmitter_main(s, &w->order, fd, study);
	if (resubmitter < 0)
		return resubmitter;
	const int r = gn_queue_study(&(struct gn_queue_study_options){ .broker = b->broker,
								       .with = b->with,
								       .verified = b->verified },
				     w, err);

	shutdown(fd, SHUT_WR);
	s->gave_up = gn_reap(resubmitter) && r == GN_STUDY_STOPPED;
	if (r != GN_STUDY_STOPPED || read(fd, err, sizeof(*err)) <= 0)
		return r;
	s->cancel = NULL; /* the resubmitter stopped the study, so the cleanup need not hurry */
	return -EIO;
}

int gn_batch_workers(const void *context, struct gn_study_work *w, struct gn_err *err)
{
	const struct gn_batch *b = context;
	const struct gn_cancel_check cancel = { gn_study_should_continue, w };
	struct gn_site site;
	/* detect a wrong password before waiting for compute nodes */
	int r = gn_broker_connect(b->broker, err);
	const struct gn_broker_login login = gn_broker_get_login(b->broker);

	gn_broker_disconnect(b->broker);
	if (r < 0)
		return r == -ECANCELED ? GN_STUDY_STOPPED : r;
	gn_site_init(&site, b->cluster, w->dir, &cancel);
	r = gn_site_open(&site, b, w, &login, err);
	r = r < 0 ? r : submit_if_ended(&site, &w->order, err);
	r = r < 0 ? r : run_with_resubmitter(b, &site, w, err);
	gn_site_leave(&site, b, w);
	return r == -ECANCELED || (r >= 0 && site.gave_up) ? GN_STUDY_STOPPED : r;
}
