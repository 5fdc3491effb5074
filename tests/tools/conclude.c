/* SPDX-License-Identifier: MIT */
/* conclude TOPOLOGY DIRECTORY...: derive the tables and judge the checks of runs whose rows a test has
 * written. */
#include "live/roles/start.h"
#include "topo/load/load.h"

int main(int argc, char **argv)
{
	GN_CLEANUP(gn_topology_free_p) struct gn_topology *t = NULL;
	GN_CLEANUP(gn_diag_lines_done) struct gn_diag_lines errors = { 0 };
	struct gn_err err = { "usage: conclude TOPOLOGY DIRECTORY..." };
	int r = argc < 3 ? -EINVAL
			 : gn_topology_load(&(struct gn_load_options){ .file = argv[1] }, &t, &errors);

	for (int i = 2; !r && i < argc; i++)
		r = gn_run_conclude(t, argv[i], &err);
	if (r)
		fprintf(stderr, "%s\n", errors.n ? errors.lines[0] : err.text);
	return r != 0;
}
