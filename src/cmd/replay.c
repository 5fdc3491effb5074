/* SPDX-License-Identifier: MIT */
/* `gossipnet replay`: repeat a run in virtual time. */
#include "replay/replay.h"

#include "cmd/cmd.h"
#include "config/units.h"
#include "store/directory.h"
#include "store/reader.h"
#include "store/tree.h"
#include "topo/load/load.h"

enum { EXIT_DIFFERS = 3 };

int cmd_replay(const struct gn_options *o, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = NULL;
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	GN_CLEANUP(gn_free_p) char *dir = NULL;
	struct gn_live_options lo = { .wanted = { .quiet = o->verbosity < 0 || o->at,
						  .no_report = o->no_report },
				      .replay.stops = o->at,
				      .trust = o->trust };
	struct gn_options load = *o;
	const char *unit;

	if (o->at && (gn_unit_parse(GN_QUANTITY_DURATION, o->at, &lo.replay.stop_at, &unit) != GN_UNIT_OK ||
		      lo.replay.stop_at > INT64_MAX))
		return gn_fail(err, -EINVAL, "--at %s: expected a time such as 10s", o->at);
	int r = gn_check_virtual_time_user(err) ?: gn_result_dir_find(argv[1], &dir, err);

	r = r ?: gn_replay_check(dir, &lo.replay, err) ?: gn_result_open(dir, &db, err);
	if (r)
		return r;
	GN_CLEANUP(gn_free_p) char *file = gn_format("%s/topology.yaml", dir);
	GN_CLEANUP(gn_free_p) char *inside = gn_format("%s/replay", dir);

	load.sets = (const char *[]){ "capture=true" };
	load.n_sets = o->capture;
	r = gn_options_load(&load, file, GN_LOAD_TO_REPLAY, &t, err);
	if (r)
		return r;
	if (!o->output)
		gn_tree_remove(inside);
	lo.topology = t;
	if (gn_run_meta_is(db, "shaper", "user") && gn_run_meta_is(db, "shaper_reason", ""))
		lo.shaper = "user"; /* the original had that option */
	lo.output = o->output ?: inside;
	r = gn_replay(dir, lo, stdout, err);
	return r > 0 ? EXIT_DIFFERS : r;
}
