/* SPDX-License-Identifier: MIT */
#include "job/turn.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

enum { LOOK_AGAIN_US = 20000 };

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
int gn_job_turn(bool alone, const struct gn_patience *patience, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int turnstile = lock("gossipnet-turnstile", LOCK_EX, patience, err);

	return turnstile < 0 ? turnstile
			     : lock("gossipnet-machine", alone ? LOCK_EX : LOCK_SH, patience, err);
}
