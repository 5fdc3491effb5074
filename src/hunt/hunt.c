/* SPDX-License-Identifier: MIT */
#include "hunt/hunt.h"

#include "hunt/hunter.h"
#include "hunt/output.h"
#include "store/tree.h"
#include "util/log.h"

/* Remove the files that a resumed hunt will replace under another name. */
static void remove_provisional_files(const struct gn_hunt_options *o)
{
	GN_CLEANUP(gn_free_p) char *unfinished = gn_format("%s/" GN_UNFINISHED_NAME ".yaml", o->dir);
	const char *metric = o->subject->options.metric;
	GN_CLEANUP(gn_free_p) char *worst = metric ? gn_format("%s/worst-%s", o->dir, metric) : NULL;

	if (unfinished)
		unlink(unfinished);
	if (worst)
		gn_tree_remove(worst);
}

/* @ended is the result of the search. */
static int finish(struct gn_hunter *h, int ended, struct gn_err *err)
{
	const uint64_t *limits = h->o->limits;
	const enum gn_hunt_limit limit = ended ? GN_HUNT_TIME
					 : h->result->coverage.runs >= limits[GN_HUNT_RUNS]
						 ? GN_HUNT_RUNS
						 : GN_HUNT_FINDINGS;
	int r = ended == -ECANCELED ? 0 : ended;

	h->result->spent = gn_hunter_spent(h);
	h->result->interrupted &= ended == -ECANCELED;
	if (!r && !h->result->interrupted)
		r = gn_journal_finish(h->journal, limit, limits[limit], err);
	const int committed = gn_journal_commit(h->journal, h->result->spent, r ? NULL : err);

	r = r ? r : committed;
	return r ? r : gn_hunt_save_summaries(h->o, h->result, err);
}

int gn_hunt_run(const struct gn_hunt_options *o, struct gn_hunt_result *ret, struct gn_err *err)
{
	struct gn_hunter h = { .o = o,
			       .result = ret,
			       .live = o->subject->options.live,
			       .parallel = o->cores,
			       .begun = gn_now(),
			       .last_progress = gn_now(),
			       .phase = "hunting" };
	int r = gn_journal_open(o, &h.journal, &h.spent_before, err);

	if (!r) {
		if (h.spent_before)
			gn_log(GN_LOG_INFO, "resuming the hunt in %s", o->dir);
		remove_provisional_files(o);
		r = o->subject->options.metric ? gn_hunter_maximize(&h, err) : gn_hunter_search(&h, err);
		r = finish(&h, r, err);
	}
	gn_journal_close(h.journal);
	free(h.shapes);
	return r;
}
