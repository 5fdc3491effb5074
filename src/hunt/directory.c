/* SPDX-License-Identifier: MIT */
/* Claims the directory of a hunt. An earlier hunt that cannot be resumed is moved aside. */

#include "hunt/journal.h"
#include "store/directory.h"
#include "util/log.h"

static bool contains_working_directory(const char *dir)
{
	GN_CLEANUP(gn_free_p) char *cwd = realpath(".", NULL);

	return cwd && gn_is_below(cwd, dir);
}

/* Leave an empty directory in place, because @dir may be a symbolic link to it. */
static int move_aside(const char *dir, const char *what, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *from = realpath(dir, NULL);

	if (from && contains_working_directory(from))
		return gn_fail(err, -EINVAL,
			       "%s holds %s, and the working directory cannot be moved aside; "
			       "choose another directory with -o",
			       dir, what);
	for (unsigned i = 1; from; i++) {
		GN_CLEANUP(gn_free_p) char *to = gn_format("%s.%u", from, i);
		bool made;

		if (!access(to, F_OK))
			continue;
		if (rename(from, to))
			break;
		gn_log(GN_LOG_INFO, "moved %s to %s", what, to);
		return gn_mkdir_output(from, &made, err);
	}
	return gn_fail(err, -errno, "%s holds %s and cannot be renamed: %m; choose another directory with -o",
		       dir, what);
}

int gn_hunt_claim_directory(const char *path, int *lock_fd, const struct gn_hunt_options *o,
			    uint64_t definition, struct gn_err *err)
{
	unsigned missing;
	bool made;
	int r;

	if (!access(path, F_OK)) {
		const char *what = NULL;

		r = gn_lock_directory(o->dir, "hunt", lock_fd, err);
		r = r ? r : gn_journal_find_obstacle(path, o, definition, &what, err);
		if (r || !what)
			return r;
		r = move_aside(o->dir, what, err);
		if (r)
			return r;
		close(gn_steal_fd(lock_fd));
	}
	r = gn_mkdir_above(o->dir, &missing, err);
	r = r ? r : gn_mkdir_output(o->dir, &made, err);
	return r ? r : gn_lock_directory(o->dir, "hunt", lock_fd, err);
}
