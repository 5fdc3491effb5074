/* SPDX-License-Identifier: MIT */
#include "study/cores.h"

#include <string.h>

#include "util/loop.h"

struct cores {
	struct gn_study_work *work;
	struct gn_study_worker *workers;
	uint32_t n_workers, n_busy;
	struct gn_event_loop loop;
	struct gn_descriptor outcomes[GN_STUDY_WORKERS_MAX]; /* of the workers */
	uint32_t next;					     /* in the order */
};

static int hand_out(struct cores *c, struct gn_err *err)
{
	const struct gn_study_order *order = &c->work->order;

	for (uint32_t i = 0; i < c->n_workers && c->next < order->n; i++) {
		/* A live run has the machine for itself. */
		if (c->workers[i].busy || (c->next >= order->n_simulated && c->n_busy))
			continue;
		int r = gn_study_worker_order(&c->workers[i], order->runs[c->next], err);

		if (r)
			return r;
		c->next++;
		c->n_busy++;
	}
	return 0;
}

static int take_outcome(struct cores *c, struct gn_study_worker *w, struct gn_err *err)
{
	struct gn_study_outcome outcome = { .times = NULL };
	int r = gn_study_worker_collect(w, c->work->plan, &outcome, err);

	if (!r)
		r = gn_study_work_add(c->work, w->run, &outcome, err);
	free(outcome.times);
	c->n_busy--;
	return r;
}

/* Wait for outcomes, for a moment, and take them. */
static int collect(struct cores *c, struct gn_err *err)
{
	int r = 0;

	for (uint32_t i = 0; i < c->n_workers && !r; i++) {
		c->outcomes[i].fd = c->workers[i].fd;
		r = gn_descriptor_watch(&c->loop, &c->outcomes[i], c->workers[i].busy ? EPOLLIN : 0);
	}
	if (r)
		return gn_fail(err, r, "cannot wait for workers: %s", strerror(-r));
	gn_event_loop_turn(&c->loop, gn_now() + GN_STUDY_PROGRESS);
	for (uint32_t i = 0; i < c->n_workers && !r; i++) {
		if (gn_descriptor_was_ready(&c->outcomes[i]))
			r = take_outcome(c, &c->workers[i], err);
	}
	return r;
}

int gn_study_on_cores(struct gn_study_worker *workers, uint32_t n, struct gn_study_work *w,
		      struct gn_err *err)
{
	struct cores c = { .work = w, .workers = workers, .n_workers = n };
	int r = gn_event_loop_open(&c.loop, err);

	while (!r && w->done < w->plan->n_runs) {
		r = hand_out(&c, err);
		if (!r)
			r = collect(&c, err);
		if (!r && !gn_study_work_goes_on(w))
			r = GN_STUDY_STOPPED;
	}
	gn_event_loop_close(&c.loop);
	return r;
}
