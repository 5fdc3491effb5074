/* SPDX-License-Identifier: MIT */
/* Opens the result that a subcommand executes again. */
#include "replay/original.h"

#include "cmd/cmd.h"

int gn_options_open_original(const struct gn_options *o, const char *name, struct gn_original *ret,
			     struct gn_err *err)
{
	struct gn_options load = *o;
	const int r = gn_check_virtual_time_user(err) ?: gn_original_open(name, ret, err);

	if (r)
		return r;
	GN_CLEANUP(gn_free_p) char *file = gn_format("%s/topology.yaml", ret->dir);

	load.sets = (const char *[]){ "capture=true" };
	load.n_sets = o->capture;
	return gn_options_load(&load, file, GN_LOAD_TO_REPLAY, &ret->topology, err)
		       ?: gn_original_prepare(ret, o->output, o->trust, err);
}
