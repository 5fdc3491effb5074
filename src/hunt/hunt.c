/* SPDX-License-Identifier: MIT */
/* A hunt from start to end: opens its journal, runs search.c or maximize.c, and records how it ended. */
#include "hunt/hunt.h"

#include "hunt/hunter.h"
#include "hunt/output.h"
#include "live/environment/virtual_time.h"
#include "store/directory.h"
#include "store/tree.h"
#include "util/log.h"

/* Remove the files that describe how an earlier invocation ended. */
static void remove_outdated_files(const char *dir)
{
	static const char *const names[] = { GN_UNFINISHED_NAME ".yaml", GN_UNFINISHED_NAME, "hunt.json",
					     "junit.xml", "report.md" };

	for (size_t i = 0; i < GN_ARRAY_LEN(names); i++) {
		GN_CLEANUP(gn_free_p) char *path = gn_format("%s/%s", dir, names[i]);

		gn_tree_remove(path);
	}
}

/* A hunt that ran out of time may not have finished its last run and finding, so these do not count. */
static int record_end(const struct gn_hunter *h, bool timed_out, struct gn_err *err)
{
	const struct gn_hunt_result *r = h->result;
	const uint64_t used[GN_HUNT_LIMITS] = {
		[GN_HUNT_RUNS] = r->coverage.runs - (timed_out && r->coverage.runs),
		[GN_HUNT_TIME] = timed_out ? h->o->limits[GN_HUNT_TIME] : r->spent,
		[GN_HUNT_FINDINGS] = r->n_findings - (timed_out && r->n_findings),
	};
	GN_CLEANUP(gn_free_p) char *failed = gn_format("%s/" GN_KEPT_RUNS, h->o->dir);

	if (!r->is_cut_short) /* a longer budget continues the work on these runs */
		gn_tree_remove(failed);
	gn_hunter_remove_stale_findings(h);
	return gn_journal_finish(h->journal, used, err);
}

/* @ended is the return value of the search. */
static int finish(struct gn_hunter *h, int ended, struct gn_err *err)
{
	int r = ended == -ECANCELED ? 0 : ended;

	h->result->spent = gn_hunter_spent(h);
	h->result->interrupted &= ended == -ECANCELED;
	if (!r && !h->result->interrupted)
		r = record_end(h, ended == -ECANCELED, err);
	const int committed = gn_journal_commit(h->journal, h->result->spent, r ? NULL : err);

	r = r ? r : committed;
	if (!r && h->o->subject->options.observes)
		r = gn_corpus_save(&h->result->behaviors, h->o->space->topology, h->o->dir, err)
			    ?: gn_reached_save(&h->result->behaviors, h->o->dir, err);
	return r ? r : gn_hunt_save_summaries(h->o, h->result, err);
}

int gn_hunt_run(const struct gn_hunt_options *o, struct gn_hunt_result *ret, struct gn_err *err)
{
	struct gn_hunter h = { .o = o,
			       .result = ret,
			       .live = o->subject->options.live,
			       .is_exact =
				       !o->subject->options.live ||
				       gn_virtual_time_environment(o->subject->options.kernel).is_repeatable,
			       .begun = gn_now(),
			       .last_progress = gn_now(),
			       .phase = "hunting" };
	GN_CLEANUP(gn_free_p) char *kept = gn_format("%s/" GN_KEPT_RUNS, o->dir);
	int r = gn_journal_open(o, &h.journal, &h.spent_before, err) ?: gn_mkdir_parents(kept, err);

	if (!r && h.spent_before)
		gn_log(GN_LOG_INFO, "resuming the hunt in %s%s", o->dir,
		       o->corpus ? "; --inherit applies only to a new hunt, which --fresh starts" : "");
	if (!r)
		r = gn_corpus_inherit(&ret->behaviors, o->space->topology, o->dir,
				      h.spent_before ? NULL : o->corpus, err);
	if (!r) {
		remove_outdated_files(o->dir);
		GN_CLEANUP(gn_cleaner_dismiss)
		struct gn_cleaner guard GN_UNUSED = gn_result_dir_guard(o->dir, false);

		h.pool = h.live && !o->executor ? gn_live_pool_new(o, h.journal, &ret->behaviors) : NULL;
		r = o->subject->metric ? gn_hunter_maximize(&h, err)
		    : h.pool	       ? gn_hunter_search_with_pool(&h, err)
				       : gn_hunter_search_in_batches(&h, err);
		gn_agenda_estimate(&h);
		gn_live_pool_free(h.pool);
		r = finish(&h, r, err);
	}
	gn_journal_close(h.journal);
	free(h.shapes);
	free(h.agenda);
	free(h.baseline);
	return r;
}
