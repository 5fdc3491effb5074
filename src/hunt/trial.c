/* SPDX-License-Identifier: MIT */
/* Loads a trial, passes it to the simulator or to a live run, and collects its outcome. */
#include <math.h>
#include <string.h>

#include "hunt/subject.h"
#include "store/tree.h"

void gn_trial_judge(struct gn_trial_outcome *o, uint32_t property, enum gn_check_outcome result,
		    const char *reason)
{
	enum { REASON_MAX = 400 };
	char line[REASON_MAX + 16];

	if (property == GN_NONE)
		return;
	o->held |= (uint64_t)(result == GN_CHECK_PASSED) << property;
	o->broken |= (uint64_t)(result == GN_CHECK_FAILED) << property;
	if (result == GN_CHECK_PASSED)
		return;
	snprintf(line, sizeof(line), "%u %.*s\n", property,
		 (int)GN_MIN(strcspn(reason, "\n"), (size_t)REASON_MAX), reason);
	if (strlen(o->reasons) + strlen(line) < sizeof(o->reasons))
		strcat(o->reasons, line);
}

int gn_trial_discard(struct gn_trial_outcome *o, enum gn_trial_status status, const char *reason)
{
	*o = (struct gn_trial_outcome){ .status = status, .value = NAN };
	snprintf(o->reasons, sizeof(o->reasons), "%s", reason);
	return 0;
}

static int emulate(const struct gn_subject_state *s, const struct gn_trial *trial, const char *dir,
		   struct gn_trial_outcome *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = NULL;
	const int r = gn_trial_load(s, trial, &t, err);

	if (r)
		return r == -EINVAL ? gn_trial_discard(ret, GN_TRIAL_REFUSED, err->text) : r;
	return gn_trial_emulate(s, t, dir, ret, err);
}

int gn_trial_run(const struct gn_subject *subject, const struct gn_trial *trial, const char *scratch,
		 struct gn_trial_outcome *ret, struct gn_err *err)
{
	const struct gn_subject_state *s = gn_subject_state(subject);
	const bool live = subject->options.live;
	const char *dir = trial->keep || !live ? trial->keep : scratch;
	struct gn_err why = { "" };

	if (dir)
		gn_tree_remove(dir);
	*ret = (struct gn_trial_outcome){ .value = NAN };
	const int r = live ? emulate(s, trial, dir, ret, &why) : gn_trial_simulate(s, trial, ret, &why);

	if (live && !trial->keep)
		gn_tree_remove(dir);
	return r ? gn_fail(err, r, "%s", why.text) : 0;
}
