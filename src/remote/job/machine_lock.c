/* SPDX-License-Identifier: MIT */
#include "remote/job/machine_lock.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

enum { RETRY_INTERVAL_US = 20000 };

/* All users share the lock, and it is never removed. It is a directory because the kernel may refuse
 * O_CREAT on another user's file in a sticky directory. */
static int open_lock(const char *name, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p)
	char *path = gn_format("%s/%s", access("/run/lock", W_OK) ? "/tmp" : "/run/lock", name);
	const mode_t mask = umask(0);
	const bool exists = !mkdir(path, 0555) || errno == EEXIST;
	const int fd = exists ? open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC) : -1;

	umask(mask);
	return fd < 0 ? gn_fail(err, -errno, "cannot lock %s: %m", path) : fd;
}

/* Return: the file descriptor that holds the lock, or -Exxx. */
static int lock(const char *name, int how, const struct gn_cancel_check *cancel, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int fd = open_lock(name, err);

	while (fd >= 0 && flock(fd, how | LOCK_NB)) {
		if (errno != EWOULDBLOCK)
			return gn_fail(err, -errno, "cannot lock %s: %m", name);
		if (!gn_keep_waiting(cancel))
			return -ECANCELED;
		usleep(RETRY_INTERVAL_US);
	}
	return gn_steal_fd(&fd);
}

/* A process that waits for the machine lock holds a turnstile lock. Otherwise, overlapping simulations
 * would starve live runs. */
int gn_machine_lock(bool exclusive, const struct gn_cancel_check *cancel, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int turnstile = lock("gossipnet-turnstile", LOCK_EX, cancel, err);

	return turnstile < 0 ? turnstile
			     : lock("gossipnet-machine", exclusive ? LOCK_EX : LOCK_SH, cancel, err);
}
