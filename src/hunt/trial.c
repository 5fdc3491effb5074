/* SPDX-License-Identifier: MIT */
#include "hunt/trial.h"

#include <inttypes.h>
#include <string.h>

#include "hunt/watch.h"
#include "live/roles/start.h"
#include "store/node_data.h"
#include "store/tree.h"
#include "util/spawn.h"

int gn_trial_fail(const struct gn_trial *trial, int code, const char *why, struct gn_err *err)
{
	gn_fail(err, code, "the run with seed %" PRIu64 " failed: %s; its faults: %s", trial->seed, why,
		*trial->faults ? trial->faults : "none");
	for (char *end; err && (end = strchr(err->text, '\n'));)
		*end = ' ';
	return code;
}

/* Check that this machine can run the subject without any drawn fault. Return: 1 if that needs the guest
 * kernel, 0 if it does not, or -Exxx. */
static int check_machine(const void *subject, struct gn_err *err)
{
	const struct gn_subject *s = subject;
	struct gn_environment environment;
	int r = s->options.trust ? 0 : gn_live_check_trust(s->topology, err);

	gn_log_set_level(GN_LOG_ERROR);
	r = r ? r : gn_live_prepare(s->topology, s->options.kernel, s->options.shaper, &environment, err);
	return r ? r : environment.is_guest;
}

static bool is_fatal(int code)
{
	return code == -EINTR || code == -ENOMEM || code == -ENOSPC || code == -EDQUOT ||
	       code == -ENAMETOOLONG;
}

/* Execute and judge a live run. Return: as gn_trial_run(). */
static int trial_emulate(struct gn_watch *w, struct gn_trial_outcome *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/run.db", w->dir);
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	char ended_by[16];
	bool created;
	int r = gn_mkdir_output(w->dir, &created, err);

	if (r)
		return r;
	const int status = gn_watch_run(w, err);

	if (w->has_probed) {
		/* If the run has failed, its error explains why the probe has lost its connection. */
		gn_trial_discard(ret, GN_TRIAL_COMPLETE,
				 *w->reason.text && !w->has_timed_out && status != -EINTR && *err->text
					 ? err->text
					 : w->reason.text);
		ret->notes.pace = w->pace;
		return 0;
	}
	if (w->broken != GN_NONE) {
		gn_trial_judge(ret, w->broken, GN_CHECK_FAILED, w->reason.text);
		return 0;
	}
	if (is_fatal(status))
		return status;
	if (status && access(path, F_OK)) { /* the run did not start */
		r = gn_run_in_child(check_machine, w->subject, err);
		return r < 0 ? r : gn_trial_discard(ret, GN_TRIAL_REFUSED, err->text);
	}
	r = gn_run_open(path, &db, err);
	if (r)
		return r;
	gn_run_meta(db, "ended_by", ended_by, sizeof(ended_by));
	if (gn_has_word("interrupt killed", ended_by)) /* @err has the cause */
		return *ended_by == 'i' ? -EINTR : -EIO;
	return gn_watch_judge(db, w, ret, err);
}

enum { REMOVE_TRIES = 100, REMOVE_WAIT_US = 10000 };

void gn_trial_remove_files(const char *path)
{
	gn_tree_remove(path);
	for (int i = 0; i < REMOVE_TRIES && !access(path, F_OK); i++) {
		usleep(REMOVE_WAIT_US);
		gn_tree_remove(path);
	}
}

enum { NODE_DATA_MAX = 16 << 20 }; /* more is too large for a bug report */

static int emulate(const struct gn_subject *s, struct gn_trial trial, const char *dir,
		   struct gn_trial_outcome *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = NULL;
	GN_CLEANUP(gn_watch_done)
	struct gn_watch w = {
		s, NULL, dir, trial.duration, trial.decisive, trial.probe, .notes_executables = trial.keep
	};
	int r = trial.probe ? gn_space_new(s->topology, &s->options, &w.space, err) : 0;

	if (w.space)
		trial.duration = gn_probe_duration(w.space, trial.probe);
	if (trial.extension && gn_run_in_child(check_machine, s, err))
		trial.extension = 0; /* a run in the guest kernel cannot be ended early */
	r = r ? r : gn_trial_load(s, &trial, &t, err);
	if (r)
		return r == -EINVAL ? gn_trial_discard(ret, GN_TRIAL_REFUSED, err->text) : r;
	w.topology = t;
	if (trial.variation) /* its additional time is no extension */
		w.duration = t->duration - trial.extension;
	r = trial_emulate(&w, ret, err);
	ret->notes.has_disk_gap |= w.needs_real_disk;
	if (r || !trial.keep)
		return r;
	if (gn_node_data_size(dir) >= NODE_DATA_MAX)
		gn_node_data_remove(dir);
	return gn_trial_is_notable(&trial, ret) ? gn_watch_save_digests(&w, err) : 0;
}

int gn_trial_run(const struct gn_subject *s, const struct gn_trial *trial, const char *scratch,
		 struct gn_trial_outcome *ret, struct gn_err *err)
{
	const bool live = s->options.live;
	const char *dir = trial->keep || !live ? trial->keep : scratch;
	struct gn_err why = { "" };

	if (dir)
		gn_tree_remove(dir);
	*ret = (struct gn_trial_outcome){ .value = NAN };
	const int r = live ? emulate(s, *trial, dir, ret, &why) : gn_trial_simulate(s, trial, ret, &why);

	if (!r && trial->captures && ret->status == GN_TRIAL_REFUSED) {
		struct gn_trial plain = *trial;

		plain.captures = false;
		return gn_trial_run(s, &plain, scratch, ret, err);
	}
	if (!r && ret->broken && !(ret->broken & ~trial->may_be_slow)) {
		struct gn_trial patient = *trial;

		patient.may_be_slow = 0;
		patient.duration = GN_MIN(3 * trial->duration + 30 * GN_SEC, GN_RUN_MAX);
		return gn_trial_run(s, &patient, scratch, ret, err);
	}
	if (live && !trial->keep)
		gn_tree_remove(dir);
	return r ? gn_fail(err, r, "%s", why.text) : 0;
}
