/* SPDX-License-Identifier: MIT */
#include "job/place.h"

#include <fcntl.h>
#include <glob.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>

#include "store/tree.h"

enum { JUST_MADE_S = 10 };

/* The folders of workers that were killed: nobody has locked them. */
static void sweep(const char *start)
{
	GN_CLEANUP(gn_free_p) char *pattern = gn_format("%s??????", start);
	glob_t found;

	if (!pattern || glob(pattern, GLOB_NOSORT, NULL, &found))
		return;
	for (size_t i = 0; i < found.gl_pathc; i++) {
		GN_CLEANUP(gn_close_p)
		int fd = open(found.gl_pathv[i], O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
		struct stat st;

		if (fd >= 0 && !fstat(fd, &st) && st.st_uid == geteuid() &&
		    st.st_mtime + JUST_MADE_S < time(NULL) && !flock(fd, LOCK_EX | LOCK_NB))
			gn_tree_remove(found.gl_pathv[i]);
	}
	globfree(&found);
}

int gn_job_place_make(struct gn_job_place *p, struct gn_err *err)
{
	const char *given = getenv("TMPDIR"), *above = given && *given ? given : "/tmp";
	char host[256] = ""; /* machines may share the place, but not their locks */

	gethostname(host, sizeof(host) - 1);
	GN_CLEANUP(gn_free_p) char *start = gn_format("%s/gossipnet-job-%s-", above, host);
	GN_CLEANUP(gn_free_p) char *folder = start ? gn_format("%sXXXXXX", start) : NULL;

	if (!folder)
		return gn_fail(err, -ENOMEM, "out of memory");
	sweep(start);
	if (!mkdtemp(folder))
		return gn_fail(err, -errno, "cannot make a folder in %s: %m; name another place in TMPDIR",
			       above);
	p->folder = gn_steal_ptr(&folder);
	p->lock = open(p->folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	flock(p->lock, LOCK_EX); /* where that fails, nobody sweeps */
	if (geteuid() == 0)	 /* the job runs as others */
		fchmod(p->lock, 0711);
	return 0;
}

void gn_job_place_leave(struct gn_job_place *p)
{
	if (p->folder)
		gn_tree_remove(p->folder);
	free(p->folder);
	gn_close_p(&p->lock);
}
