/* SPDX-License-Identifier: MIT */
/* `gossipnet replay`: repeat a run in virtual time. */
#include "replay/replay.h"

#include "cmd/cmd.h"
#include "config/units.h"

enum { EXIT_DIFFERS = 3 };

int cmd_replay(const struct gn_options *o, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_original_done) struct gn_original original = { 0 };
	gn_time at = 0;
	const char *unit;

	if (o->at && (gn_unit_parse(GN_QUANTITY_DURATION, o->at, &at, &unit) != GN_UNIT_OK || at > INT64_MAX))
		return gn_fail(err, -EINVAL, "--at %s: expected a time such as 10s", o->at);
	int r = gn_options_open_original(o, argv[1], &original, err);

	original.run.wanted =
		(struct gn_result_options){ .quiet = o->verbosity < 0 || o->at, .no_report = o->no_report };
	original.run.replay.stops = o->at;
	original.run.replay.stop_at = at;
	r = r ?: gn_replay(&original, stdout, err);
	return r > 0 ? EXIT_DIFFERS : r;
}
