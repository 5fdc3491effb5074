/* SPDX-License-Identifier: MIT */
/*
 * Protects a run.db that the guest kernel writes from programs that open it on the host.
 *
 * Locks taken in the guest are invisible on the host, so SQLite on the host considers the write-ahead log
 * abandoned. The last program to close the file would checkpoint the part of the log that it has seen and
 * delete the log, or write to the log itself. Two measures prevent that.
 *
 * First, a directory takes the place of the log's index file. SQLite cannot open it for writing, even as
 * root, and therefore treats the database as read-only (sqlite.org/wal.html#readonly): it keeps an index in
 * memory, follows the growing log, and never writes, checkpoints or deletes. This lasts as long as the
 * program keeps the file open, even after the run; otherwise a stale index would be checkpointed into the
 * finished file.
 *
 * Second, the host side of the run holds a shared lock. No other program can then get the exclusive lock that
 * it would need to roll back the journal of the guest's last step.
 */
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "store/store.h"

/* The byte range that SQLite locks for readers: its SHARED_FIRST and SHARED_SIZE. */
#define SHARED_FIRST 0x40000002
#define SHARED_SIZE  510

#define LOCK_TRIES   100 /* another program may be closing the file */
#define LOCK_WAIT_MS 5

static int lock_shared(int fd)
{
	struct flock lock = {
		.l_type = F_RDLCK, .l_whence = SEEK_SET, .l_start = SHARED_FIRST, .l_len = SHARED_SIZE
	};

	for (int i = 0; fcntl(fd, F_OFD_SETLK, &lock) < 0; i++) {
		if ((errno != EAGAIN && errno != EACCES) || i == LOCK_TRIES)
			return -errno;
		usleep(LOCK_WAIT_MS * 1000);
	}
	return 0;
}

int gn_store_guard(const char *path, int *ret_fd, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return gn_fail(err, -errno, "cannot open %s: %m", path);
	int r = lock_shared(fd);

	if (r == -EAGAIN || r == -EACCES)
		return gn_fail(err, -EBUSY, "%s: the database is locked by another program", path);
	if (r)
		return gn_fail(err, r, "cannot lock %s: %s", path, strerror(-r));
	*ret_fd = gn_steal_fd(&fd);
	return 0;
}

void gn_store_unprotect(const char *path)
{
	GN_CLEANUP(gn_free_p) char *index = gn_format("%s-shm", path);
	GN_CLEANUP(gn_free_p) char *log = gn_format("%s-wal", path);
	struct stat st;

	rmdir(index);
	if (stat(log, &st) == 0 && st.st_size)
		return;
	/* An empty log comes from a reader that opened the file just after the guest deleted its own log. */
	unlink(log);
	unlink(index);
}
