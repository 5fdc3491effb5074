/* SPDX-License-Identifier: MIT */
/* What a worker answers: an outcome that is accepted survives another journey, and no path leads outside. */
#include <string.h>

#include "job/outcome_json.h"
#include "util/json_fields.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static json_t *through(json_t *json)
{
	struct gn_study_outcome o = { 0 };
	json_t *again = gn_outcome_from_json(json, &o) ? gn_outcome_to_json(&o) : NULL;

	free(o.times);
	return again;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	json_auto_t *json = json_loadb((const char *)data, size, 0, NULL);
	json_auto_t *once = through(json), *twice = through(once);
	GN_CLEANUP(gn_free_p) char *path = gn_path_below("/top", gn_text_at(json, "path"));

	if ((once && !json_equal(once, twice)) || strncmp(path, "/top/", 5) || strstr(path, "/../") ||
	    gn_ends_in(path, "/.."))
		abort();
	return 0;
}
