/* SPDX-License-Identifier: MIT */
#include "job/place.h"

#include <fcntl.h>
#include <glob.h>
#include <sys/file.h>
#include <sys/stat.h>

#include "store/tree.h"

enum { LOOK_AGAIN_US = 20000, JUST_MADE_S = 10 };

/* All users share it, and it stays. A folder, as one may not O_CREAT another user's file in such places. */
static int open_lock(const char *name, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p)
	char *path = gn_format("%s/%s", access("/run/lock", W_OK) ? "/tmp" : "/run/lock", name);

	if (!path)
		return gn_fail(err, -ENOMEM, "out of memory");
	const mode_t mask = umask(0);
	const bool there = !mkdir(path, 0555) || errno == EEXIST;
	const int fd = there ? open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC) : -1;

	umask(mask);
	return fd < 0 ? gn_fail(err, -errno, "cannot lock %s: %m", path) : fd;
}

/* Return: its descriptor, or -Exxx. */
static int lock(const char *name, int how, const struct gn_patience *patience, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int fd = open_lock(name, err);

	while (fd >= 0 && flock(fd, how | LOCK_NB)) {
		if (errno != EWOULDBLOCK)
			return gn_fail(err, -errno, "cannot lock %s: %m", name);
		if (!gn_go_on_waiting(patience))
			return -ECANCELED;
		usleep(LOOK_AGAIN_US);
	}
	return gn_steal_fd(&fd);
}

/* Who waits for the machine holds the turnstile: else simulations that overlap would never let a live run in.
 */
static int lock_machine(bool alone, const struct gn_patience *patience, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int turnstile = lock("gossipnet-turnstile", LOCK_EX, patience, err);

	return turnstile < 0 ? turnstile
			     : lock("gossipnet-machine", alone ? LOCK_EX : LOCK_SH, patience, err);
}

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

static int make_folder(struct gn_job_place *p, struct gn_err *err)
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
	p->folder_lock = open(p->folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	flock(p->folder_lock, LOCK_EX); /* where that fails, nobody sweeps */
	if (geteuid() == 0)		/* the job runs as others */
		fchmod(p->folder_lock, 0711);
	return 0;
}

int gn_job_place_take(struct gn_job_place *p, bool alone, const struct gn_patience *patience,
		      struct gn_err *err)
{
	p->machine_lock = lock_machine(alone, patience, err);
	return p->machine_lock < 0 ? p->machine_lock : make_folder(p, err);
}

void gn_job_place_leave(struct gn_job_place *p)
{
	if (p->folder)
		gn_tree_remove(p->folder);
	free(p->folder);
	gn_close_p(&p->folder_lock);
	gn_close_p(&p->machine_lock);
}
