/* SPDX-License-Identifier: MIT */
#include "replay/original.h"

#include <string.h>

#include "live/node/container/container.h"
#include "live/uml/virtual_kernel.h"
#include "store/directory.h"
#include "store/reader.h"
#include "store/tree.h"
#include "topo/load/load.h"
#include "util/log.h"
#include "util/printable.h"
#include "util/version.h"

int gn_original_open(const char *name, struct gn_original *ret, struct gn_err *err)
{
	const int r = gn_result_dir_find(name, &ret->dir, err) ?: gn_result_open(ret->dir, &ret->db, err);

	if (r)
		return r;
	if (!gn_run_meta_is(ret->db, "time", "virtual"))
		return gn_fail(
			err, -EINVAL,
			"%s did not run in virtual time, so it cannot be replayed; look for the same failure "
			"with gossipnet run --virtual-time and several seeds",
			ret->dir);
	if (!gn_run_meta_is(ret->db, "system_calls_digest", NULL))
		return gn_fail(err, -EINVAL, "%s is incomplete; replay a run that has reached its end",
			       ret->dir);
	return 0;
}

/* Return the release of Linux on which the result in @dir ran, or NULL if the machine lacks that kernel. The
 * caller frees it. */
static char *original_release(const char *dir)
{
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	GN_CLEANUP(gn_free_p) char *kernel = NULL;
	char release[128];

	if (gn_result_open(dir, &db, NULL) || !gn_run_meta(db, "kernel", release, sizeof(release)))
		return NULL;
	if (!gn_virtual_kernel_find(release, &kernel, NULL))
		return gn_strdup(release);
	gn_make_printable(release);
	if (!gn_virtual_kernel_find(NULL, &kernel, NULL))
		gn_log(GN_LOG_WARNING,
		       "%s ran on Linux %s, but the replay uses %s and may differ; to get the same kernel, run "
		       "\"make kernel LINUX=%s\"",
		       dir, release, kernel, strchr(release, '+') ? "PATH-OF-ITS-SOURCE" : release);
	return NULL;
}

int gn_original_prepare(struct gn_original *o, const char *output, bool trust, struct gn_err *err)
{
	o->output = output ? gn_strdup(output) : gn_format("%s/replay", o->dir);
	o->release = original_release(o->dir);
	o->run = (struct gn_live_options){ o->topology, o->output, GN_VIRTUAL_KERNEL, .trust = trust,
					   .kernel_release = o->release };
	if (gn_run_meta_is(o->db, "shaper", "user") && gn_run_meta_is(o->db, "shaper_reason", ""))
		o->run.shaper = "user"; /* the original had that option */
	if (!output)
		gn_tree_remove(o->output);
	return gn_containers_recall(o->topology, o->dir, trust, err);
}

unsigned gn_original_print_changes(const struct gn_original *o, const char *replay GN_UNUSED, FILE *out)
{
	if (gn_run_meta_is(o->db, "build", gn_exact_version) &&
	    gn_run_meta_is(o->db, "kernel_build", gn_virtual_kernel_id))
		return 0;
	fputs("changed: the version of gossipnet\n", out);
	return 1;
}

void gn_original_done(struct gn_original *o)
{
	gn_topology_free(o->topology);
	gn_db_close_p(&o->db);
	free(o->dir);
	free(o->output);
	free(o->release);
}
