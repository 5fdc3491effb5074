/* SPDX-License-Identifier: MIT */
/* Fuzz the parsing of a worker's answer: an accepted outcome must survive a second round trip through
 * JSON, and no path may escape its root directory. */
#include <string.h>

#include "remote/job/outcome_json.h"
#include "util/json_fields.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static json_t *round_trip(json_t *json)
{
	struct gn_study_outcome o = { 0 };
	json_t *again = gn_outcome_from_json(json, &o) ? gn_outcome_to_json(&o) : NULL;

	free(o.times);
	return again;
}

static void check_trial(json_t *json)
{
	struct gn_trial_outcome o, again;
	struct gn_trial trial;

	if (gn_trial_from_json(json, "kept", &trial) && (!trial.duration || !trial.faults))
		abort();
	if (!gn_trial_outcome_from_json(json, 3, &o))
		return;
	json_auto_t *encoded = gn_trial_outcome_to_json(&o);

	if ((o.held | o.broken) > 7 || !gn_trial_outcome_from_json(encoded, 3, &again) ||
	    again.broken != o.broken || strcmp(again.reasons, o.reasons))
		abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	json_auto_t *json = json_loadb((const char *)data, size, 0, NULL);
	json_auto_t *once = round_trip(json), *twice = round_trip(once);
	GN_CLEANUP(gn_free_p) char *path = gn_path_in_root("/top", gn_json_get_str(json, "path"));

	if ((once && !json_equal(once, twice)) || strncmp(path, "/top/", 5) || strstr(path, "/../") ||
	    gn_ends_with(path, "/.."))
		abort();
	check_trial(json);
	return 0;
}
