/* SPDX-License-Identifier: MIT */
/* Opens the result that a subcommand executes again, and `gossipnet pack`. */
#include <string.h>

#include "cmd/cmd.h"
#include "replay/archive.h"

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

int cmd_pack(const struct gn_options *o, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	GN_CLEANUP(gn_original_done) struct gn_original original = { 0 };

	if (o->output && !gn_is_archive(o->output))
		return gn_fail(err, -EINVAL,
			       "-o %s: expected a file whose name ends in .tar.gz, .tar.xz, .tar.zst or .tar",
			       o->output);
	const int r = gn_original_open(argv[1], &original, err);

	if (r)
		return r;
	GN_CLEANUP(gn_free_p) char *file = gn_format("%s.tar.gz", basename(original.dir));

	return gn_archive_pack(&original, o->with, o->output ?: file, o->verbosity > 0, stdout, err);
}
