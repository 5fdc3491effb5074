/* SPDX-License-Identifier: MIT */
#include "live/node/program/follower.h"

#include <fcntl.h>
#include <string.h>
#include <sys/inotify.h>

#include "live/node/container/container.h"

/* inotify misses changes through a symbolic link, a memory mapping or a recreated directory. The slow poll
 * discovers such a change, and the fast poll then takes over. */
#define SLOW_POLL (100 * GN_MSEC)
#define FAST_POLL (5 * GN_MSEC)

/* File timestamps are coarse, so an unchanged status proves nothing for this long after a change. */
#define TIMESTAMP_RESOLUTION (20 * GN_MSEC)

enum { CHUNK = 64 * 1024 };

static void rewind_file(struct gn_follower *f)
{
	gn_line_buffer_finish(f->lines);
	f->offset = f->recent = 0;
	f->hash = f->hash_before_recent = GN_HASH_START;
}

/* Return whether the file still has the contents that were read from it. Unless @thorough, compare only the
 * most recent part of a large file, so that following a growing log takes linear time. */
static bool is_intact(const struct gn_follower *f, bool thorough)
{
	off_t at = thorough || f->offset <= CHUNK ? 0 : f->recent;
	uint64_t hash = at ? f->hash_before_recent : GN_HASH_START;
	char data[CHUNK];

	for (ssize_t n; at < f->offset; at += n) {
		n = pread(f->fd, data, (size_t)GN_MIN(f->offset - at, (off_t)CHUNK), at);
		if (n <= 0)
			return false;
		hash = gn_hash_bytes(hash, data, (size_t)n);
	}
	return hash == f->hash;
}

/* Read up to the offset @end. With @skip, discard the data. */
static void advance(struct gn_follower *f, off_t end, bool skip)
{
	char data[CHUNK];
	ssize_t n;

	while (f->offset < end && (n = pread(f->fd, data, sizeof(data), f->offset)) > 0) {
		f->recent = f->offset;
		f->hash_before_recent = f->hash;
		f->offset += n;
		f->hash = gn_hash_bytes(f->hash, data, (size_t)n);
		if (!skip)
			gn_line_buffer_add(f->lines, data, (size_t)n);
	}
}

/* Open the file if necessary, and get its status. Return: whether it is a regular file. */
static bool get_status(struct gn_follower *f, struct stat *ret)
{
	if (f->fd < 0)
		f->fd = gn_container_open(f->path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	return f->fd >= 0 && fstat(f->fd, ret) == 0 && S_ISREG(ret->st_mode);
}

/* Read what has changed in the open file. Return: whether its status has changed. */
static bool read_changes(struct gn_follower *f, bool thorough)
{
	const gn_time now = gn_now();
	struct stat st;

	if (!get_status(f, &st))
		return false;
	const bool resized = st.st_size != f->seen.st_size;
	const bool changed = resized || st.st_ino != f->seen.st_ino ||
			     st.st_ctim.tv_sec != f->seen.st_ctim.tv_sec ||
			     st.st_ctim.tv_nsec != f->seen.st_ctim.tv_nsec;

	if (changed)
		f->changed_at = now;
	else if (!thorough && f->read_at > f->changed_at + TIMESTAMP_RESOLUTION)
		return false;
	f->seen = st;
	f->read_at = now;
	if (!is_intact(f, thorough || (changed && !resized)))
		rewind_file(f);
	advance(f, st.st_size, false);
	return changed;
}

/* Read the changes, and continue with the new file after a rotation. Return: whether anything changed. */
static bool check(struct gn_follower *f, bool thorough)
{
	struct stat named, opened;
	GN_CLEANUP(gn_close_p) int now = f->fd < 0 ? -1 : gn_container_open(f->path, O_PATH | O_CLOEXEC);
	const bool replaced = now >= 0 && fstat(now, &named) == 0 && fstat(f->fd, &opened) == 0 &&
			      (named.st_ino != opened.st_ino || named.st_dev != opened.st_dev);
	const bool changed = read_changes(f, thorough);

	if (!replaced)
		return changed;
	close(gn_steal_fd(&f->fd));
	rewind_file(f);
	read_changes(f, true);
	return true;
}

static bool discard_notifications(const struct gn_follower *f)
{
	char events[4096];
	bool any = false;

	while (f->inotify.fd >= 0 && read(f->inotify.fd, events, sizeof(events)) > 0)
		any = true;
	return any;
}

static void on_notification(struct gn_descriptor *d)
{
	discard_notifications(d->context);
	check(d->context, false);
}

static void on_poll(struct gn_timer *timer)
{
	struct gn_follower *f = timer->context;
	const bool changed = check(f, false);

	if (changed && discard_notifications(f))
		check(f, false);
	else if (changed)
		f->poll_interval = FAST_POLL;
	gn_timer_poll(f->loop, timer, f->poll_interval, GN_ACTIVITY_CALLS);
}

void gn_follower_flush(struct gn_follower *f)
{
	check(f, true);
	gn_line_buffer_finish(f->lines);
}

/* The file may not exist yet or may be replaced, so the watch is on its directory. */
static int watch_directory(struct gn_follower *f, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *dir = gn_strdup(f->path);
	const int fd = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);

	f->inotify = (struct gn_descriptor){ .fd = fd, .on_ready = on_notification, .context = f };
	*strrchr(dir, '/') = '\0';
	const bool in_container = gn_container_fd() >= 0; /* its program creates the directory */
	char link[32];

	if (!in_container)
		mkdir(dir, 0755);
	GN_CLEANUP(gn_close_p) int opened = gn_container_open(*dir ? dir : "/", O_PATH | O_CLOEXEC);

	if (fd < 0 || (opened < 0 && in_container)) /* a user has only 128 inotify instances by default */
		return 0;
	snprintf(link, sizeof(link), "/proc/self/fd/%d", opened);
	f->poll_interval = SLOW_POLL;
	if (opened < 0 ||
	    inotify_add_watch(fd, link, IN_CREATE | IN_MODIFY | IN_CLOSE_WRITE | IN_MOVED_TO) < 0 ||
	    gn_descriptor_watch(f->loop, &f->inotify, EPOLLIN) < 0)
		return gn_fail(err, -errno, "cannot watch %s: %m", dir);
	return 0;
}

int gn_follower_open(struct gn_follower *f, const char *path, struct gn_event_loop *loop,
		     struct gn_line_buffer *lines, struct gn_err *err)
{
	*f = (struct gn_follower){ .path = path,
				   .loop = loop,
				   .lines = lines,
				   .poll = { .on_expire = on_poll, .context = f },
				   .poll_interval = FAST_POLL,
				   .fd = -1 };
	rewind_file(f);
	if (get_status(f, &f->seen))
		advance(f, f->seen.st_size, true);
	gn_timer_set(loop, &f->poll, gn_now());
	return watch_directory(f, err);
}
