/* SPDX-License-Identifier: MIT */
#include "study/cores.h"

#include <string.h>

#include "util/loop.h"

struct cores {
	struct gn_study_work *work;
	struct gn_study_worker *workers;
	uint32_t n_workers, n_busy;
	struct gn_event_loop loop;
	struct gn_descriptor outcomes[GN_STUDY_WORKERS_MAX]; /* the workers' sockets */
	/* index of the next run in the execution order */
	uint32_t next;
};

static int dispatch_runs(struct cores *c, struct gn_err *err)
{
	const struct gn_study_order *order = &c->work->order;
	const uint32_t n_parallel = c->work->type->live_in_parallel ? order->n : order->n_simulated;

	for (uint32_t i = 0; i < c->n_workers && c->next < order->n; i++) {
		/* A live run of a study needs the machine to itself. */
		if (c->workers[i].busy || (c->next >= n_parallel && c->n_busy))
			continue;
		int r = gn_study_worker_request(&c->workers[i], order->runs[c->next], err);

		if (r)
			return r;
		c->next++;
		c->n_busy++;
	}
	return 0;
}

/* The worker receives its next run first, so that it is not idle while the outcome is stored. */
static int store_outcome(struct cores *c, struct gn_study_worker *w, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) void *reply = NULL;
	const uint32_t run = w->run;
	int r = gn_study_worker_collect(w, &reply, err);

	if (r)
		return r;
	c->n_busy--;
	r = c->next < c->work->order.n_simulated ? dispatch_runs(c, err) : 0;
	const int stored = c->work->type->store(c->work, run, reply, err);

	return stored ? stored : r;
}

/* Wait up to one progress interval for outcomes, and store those that arrive. */
static int collect(struct cores *c, struct gn_err *err)
{
	int r = 0;

	for (uint32_t i = 0; i < c->n_workers && !r; i++) {
		c->outcomes[i].fd = c->workers[i].fd;
		r = gn_descriptor_watch(&c->loop, &c->outcomes[i], c->workers[i].busy ? EPOLLIN : 0);
	}
	if (r)
		return gn_fail(err, r, "cannot wait for the worker processes of the %s: %s",
			       c->work->type->name, strerror(-r));
	gn_event_loop_run_once(&c->loop, gn_now() + GN_STUDY_PROGRESS);
	for (uint32_t i = 0; i < c->n_workers && !r; i++) {
		if (gn_descriptor_was_ready(&c->outcomes[i]))
			r = store_outcome(c, &c->workers[i], err);
	}
	return r;
}

int gn_study_run_locally(struct gn_study_worker *workers, uint32_t n, struct gn_study_work *w,
			 struct gn_err *err)
{
	struct cores c = { .work = w, .workers = workers, .n_workers = n };
	int r = gn_event_loop_open(&c.loop, err);

	while (!r && w->done < w->plan->n_runs) {
		r = dispatch_runs(&c, err);
		if (!r)
			r = collect(&c, err);
		if (!r && !gn_study_should_continue(w))
			r = GN_STUDY_STOPPED;
	}
	gn_event_loop_close(&c.loop);
	return r;
}
