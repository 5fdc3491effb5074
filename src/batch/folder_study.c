/* SPDX-License-Identifier: MIT */
/*
 * A study whose tasks take jobs from a folder. They end when it is empty, so the array ends; what is still
 * taken then was lost. Live runs follow in an array of their own, which has its nodes to itself.
 */
#include "batch/ledger.h"
#include "batch/site.h"
#include "job/execute.h"

enum { GIVEN_UP_MAX = 100 /* so many are no accident */, FINISHED = 1 };

static int visit(struct gn_site *s, struct gn_ledger *l, struct gn_err *err)
{
	GN_CLEANUP(gn_shell_call_done) struct gn_shell_call c = { .max = 1 << 30 };

	c.input = l->orders.text;
	c.n_input = l->orders.n;
	gn_script_add(&c.script, "%s batch visit", gn_site_enter(s, &c.script));
	int r = gn_site_call(s, &c, "its folder cannot be used", err);

	s->keep = *s->ids[0];
	if (r < 0)
		return r;
	r = gn_ledger_read(l, &c.output, !gn_scheduled_is_alive(s->state), err);
	s->keep = r < 0 || l->n_unread;
	if (l->n_ended)
		s->in_vain = 0;
	return r;
}

/* The user wants the end: what is done comes home first. */
static void visit_once_more(struct gn_site *s, struct gn_ledger *l)
{
	gn_time since = gn_now();
	struct gn_err unheard;

	s->machine.patience = &(struct gn_patience){ gn_site_bears, &since };
	visit(s, l, &unheard);
	s->machine.patience = NULL;
}

/* Return: how many, or -Exxx. */
static int offer(const struct gn_site *s, struct gn_ledger *l, struct gn_err *err)
{
	const int n = gn_ledger_offer(l, false, err);

	if (n == 0 && (l->n_live || (!l->n_out && !gn_scheduled_is_alive(s->state))))
		return gn_ledger_offer(l, true, err);
	return n;
}

/* Return: 0, FINISHED or -Exxx. */
static int take_turn(struct gn_site *s, struct gn_ledger *l, struct gn_err *err)
{
	int r = visit(s, l, err);

	if (r < 0 || l->n_unread)
		return r;
	if (l->work->done == l->work->plan->n_runs || l->n_given_up >= GIVEN_UP_MAX)
		return FINISHED;
	r = offer(s, l, err);
	if (r)
		return GN_MIN(r, 0);
	if (!gn_scheduled_is_alive(s->state)) {
		const bool one_node = l->n_live && s->machine.scheduler == GN_SCHEDULER_NONE;

		r = l->n_out ? gn_site_submit(s, one_node ? 1 : l->n_out, l->n_live, err) : FINISHED;
	}
	r = r ? r : gn_site_pause(s, s->submitted);
	/* While answers come, the scheduler need not be asked. */
	return r || (l->n_ended && l->n_out) ? r : gn_site_ask(s, err);
}

static int fail_given_up(const struct gn_site *s, const struct gn_ledger *l, struct gn_err *err)
{
	gn_study_fail_run(l->work->plan, l->first_given_up, -EIO, l->why.text, err);
	if (l->n_given_up > 1)
		return gn_wrap(err, -EIO, "%s: %u runs are given up after %d tries; the first",
			       s->machine.name, l->n_given_up, GN_JOB_TRIES);
	return gn_wrap(err, -EIO, "%s: given up after %d tries", s->machine.name, GN_JOB_TRIES);
}

int gn_batch_study(const void *context, struct gn_study_work *w, struct gn_err *err)
{
	const struct gn_batch *b = context;
	const struct gn_patience patience = { gn_study_work_goes_on, w };
	GN_CLEANUP(gn_ledger_done) struct gn_ledger ledger = { 0 };
	struct gn_site site;
	int r = gn_ledger_init(&ledger, w, b->with, err);

	if (r < 0)
		return r;
	gn_site_init(&site, b->computer, w->folder, &patience);
	r = gn_site_open(&site, w, NULL, err);
	if (r == 0)
		gn_ledger_divide(&ledger, site.tasks);
	while (r == 0)
		r = take_turn(&site, &ledger, err);
	if (r == -ECANCELED && *site.ids[0] && !site.down_since)
		visit_once_more(&site, &ledger);
	site.keep |= site.down_since != 0;
	gn_site_close(&site);
	if (r < 0)
		return r == -ECANCELED ? GN_STUDY_STOPPED : r;
	return w->done == w->plan->n_runs ? GN_STUDY_COMPLETE : fail_given_up(&site, &ledger, err);
}
