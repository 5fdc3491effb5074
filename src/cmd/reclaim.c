/* SPDX-License-Identifier: MIT */
/* `gossipnet reclaim`: give the user the files that containers have left in the results of killed runs. */
#include <fcntl.h>
#include <string.h>

#include "cmd/cmd.h"
#include "live/control/running.h"
#include "report/format.h"
#include "store/directory.h"
#include "util/log.h"
#include "util/walk.h"

static bool has_file(const char *dir, const char *name)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/%s", dir, name);

	return !access(path, F_OK);
}

/* Changing the owners under a running container would break it. */
static int reclaim_result(const char *shown, const struct gn_running *runs, size_t n, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = realpath(shown, NULL);

	if (!path)
		return gn_fail(err, -errno, "%s: %m", shown);
	for (size_t i = 0; i < n; i++)
		if (!strcmp(runs[i].dir, path) || !strcmp(runs[i].phase, "busy"))
			return gn_fail(err, -EBUSY,
				       "%s: process %d %s still writing this result; try again later", shown,
				       runs[i].pid, strcmp(runs[i].dir, path) ? "may be" : "is");
	const int r = gn_result_dir_reclaim(path, err);
	const struct gn_err why = *err;

	gn_result_dir_chown(&(struct gn_result_dir){ .path = path });
	return r ? gn_fail(err, r, "%s; run this command as the user who started the run", why.text) : 0;
}

int cmd_reclaim(const struct gn_options *o, int argc GN_UNUSED, char **argv, struct gn_err *err)
{
	struct gn_running *runs;
	size_t n_runs, found = 0, failed = 0;
	const int r = gn_running_list(&runs, &n_runs, err);

	if (r < 0)
		return r;
	GN_WALK (w, AT_FDCWD, argv[1], true) {
		GN_CLEANUP(gn_free_p)
		char *path = gn_format("%s%s", argv[1], w.path + (*w.path && gn_ends_with(argv[1], "/")));

		if (!S_ISDIR(w.st.st_mode) || w.is_leaving || !has_file(path, "topology.yaml") ||
		    !has_file(path, "log"))
			continue;
		found++;
		if (reclaim_result(path, runs, n_runs, err) < 0) {
			gn_log(GN_LOG_ERROR, "%s", err->text);
			failed++;
		}
		w.skip = !has_file(path, "study.db");
	}
	gn_running_free(runs, n_runs);
	if (!found)
		return gn_fail(err, -EINVAL, "%s: no result is in or below this directory", argv[1]);
	if (found > failed && o->verbosity >= 0)
		printf("reclaimed %zu result%s\n", found - failed, gn_plural(found - failed));
	return failed > 0;
}
