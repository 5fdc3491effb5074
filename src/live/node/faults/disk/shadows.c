/* SPDX-License-Identifier: MIT */
#include "live/node/faults/disk/shadows.h"

#include <fcntl.h>

enum { SECTOR = 512, PAGE = 4096, CHUNK = 1 << 16 };

struct gn_shadow *gn_shadow_of(const struct gn_undo_log *log, struct gn_inode file)
{
	for (uint32_t i = 0; i < log->settings->n_shadows && i < GN_SHADOWS_MAX; i++)
		if (!memcmp(&log->settings->shadows[i].file, &file, sizeof(file)))
			return &log->settings->shadows[i];
	return NULL;
}

/* The supervisors of a node may have different users, and nobody else can reach the directory. */
int gn_shadow_open(const struct gn_undo_log *log, const struct gn_shadow *s)
{
	GN_CLEANUP(gn_free_p) char *name = gn_format("%td", s - log->settings->shadows);
	const int fd = openat(log->shadows, name, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0666);

	if (fd >= 0 && !s->file.number)
		fchmod(fd, 0666);
	return fd < 0 ? -errno : fd;
}

struct gn_shadow *gn_shadow_new(const struct gn_undo_log *log)
{
	struct gn_shadow *s = gn_shadow_of(log, (struct gn_inode){ 0 });
	const uint32_t n = log->settings->n_shadows;

	if (!s && n >= GN_SHADOWS_MAX)
		return NULL;
	s = s ? s : &log->settings->shadows[n];
	*s = (struct gn_shadow){ .is_resized = true }; /* the first commit discards an earlier copy */
	log->settings->n_shadows = n + (s == &log->settings->shadows[n]);
	return s;
}

static uint64_t size_of(int fd)
{
	return (uint64_t)lseek(fd, 0, SEEK_END);
}

static uint64_t next_data(int fd, uint64_t at)
{
	const off_t found = lseek(fd, (off_t)at, SEEK_DATA);

	return found >= 0 ? (uint64_t)found / SECTOR * SECTOR : errno == ENXIO ? GN_UNDO_ENDLESS : at;
}

/* Which sectors of the file @to get the contents that they have in the file @from. */
struct transfer {
	int from, to;
	uint64_t start, end;
	struct gn_rand *rand; /* if not NULL, half of them */
	bool only_counts;
};

/* Return: the number of bytes in the sectors that differed, or -errno. */
static int64_t transfer(struct transfer t)
{
	const uint64_t end = GN_MIN(t.end, size_of(t.to));
	char wanted[CHUNK], found[CHUNK];
	int64_t sum = 0;

	for (uint64_t at = t.start; (at = GN_MIN(next_data(t.from, at), next_data(t.to, at))) < end;
	     at += CHUNK) {
		const size_t n = GN_MIN(end - at, (uint64_t)CHUNK);
		const ssize_t got = pread(t.from, wanted, n, (off_t)at);

		if (got < 0 || pread(t.to, found, n, (off_t)at) < 0)
			return -errno;
		memset(wanted + got, 0, n - (size_t)got);
		if (!memcmp(wanted, found, n))
			continue;
		for (size_t i = 0; i < n; i += SECTOR) {
			const size_t size = GN_MIN(n - i, (size_t)SECTOR);

			if (memcmp(wanted + i, found + i, size) && (!t.rand || gn_rand_below(t.rand, 2))) {
				memcpy(found + i, wanted + i, size);
				sum += (int64_t)size;
			}
		}
		errno = ENOSPC; /* for a short write */
		if (!t.only_counts && pwrite(t.to, found, n, (off_t)at) != (ssize_t)n)
			return -errno;
	}
	return sum;
}

/* Any sync commits the inode, and with it the truncations so far. */
int gn_shadow_commit(const struct gn_undo_log *log, struct gn_shadow *s, int fd, uint64_t start, uint64_t end)
{
	GN_CLEANUP(gn_close_p) int copy = gn_shadow_open(log, s);
	const uint64_t limit = GN_MIN((end + PAGE - 1) / PAGE * PAGE, size_of(fd));

	if (copy < 0)
		return copy;
	const uint64_t size = GN_MIN(
		GN_MAX(s->is_resized ? s->last_size : size_of(copy), start < limit ? limit : 0), size_of(fd));

	if ((s->is_resized && ftruncate(copy, (off_t)s->least_size)) ||
	    (size != size_of(copy) && ftruncate(copy, (off_t)size)))
		return -errno;
	s->is_resized = false;
	s->synchronous.is_copied = false; /* the file may still lack that data */
	if (!start && limit == size_of(fd))
		s->was_clean = gn_wall_now();
	const int64_t r = transfer((struct transfer){ fd, copy, start / PAGE * PAGE, .end = limit });

	return (int)GN_MIN(r, 0);
}

static int commit_synchronous(const struct gn_undo_log *log, struct gn_shadow *s, int fd)
{
	const int r = s->synchronous.end && !s->synchronous.is_copied
			      ? gn_shadow_commit(log, s, fd, s->synchronous.start, s->synchronous.end)
			      : 0;

	s->synchronous.end = 0;
	return r;
}

/* On ext4, the msync() of a range extends the durable size only if it allocates a block. */
static int commit_sync(const struct gn_undo_log *log, struct gn_shadow *s, int fd,
		       const struct gn_undo_record *r)
{
	if (!r->length)
		return gn_shadow_commit(log, s, fd, 0, GN_UNDO_ENDLESS);
	GN_CLEANUP(gn_close_p) int copy = gn_shadow_open(log, s);
	const uint64_t size = s->is_resized ? s->last_size : size_of(copy), end = r->offset + r->length;
	const int result = gn_shadow_commit(log, s, fd, r->offset, end);
	const bool ends_in_last_page = end > size && end < GN_MIN(size + PAGE, size_of(fd));

	return result == 0 && ends_in_last_page && ftruncate(copy, (off_t)size) ? -errno : result;
}

int gn_shadow_record(const struct gn_undo_log *log, struct gn_shadow *s, int fd,
		     const struct gn_undo_record *r)
{
	const int result = r->thread == s->synchronous.thread ? commit_synchronous(log, s, fd) : 0;

	if (r->type == GN_UNDO_RESIZE) {
		s->least_size = GN_MIN(r->offset, s->is_resized ? s->least_size : GN_UNDO_ENDLESS);
		s->last_size = r->offset;
		s->is_resized = true;
	} else if (r->type == GN_UNDO_SYNCHRONOUS_WRITE && s->synchronous.end) { /* threads are racing */
		s->synchronous.start = GN_MIN(s->synchronous.start, r->offset);
		s->synchronous.end = GN_MAX(s->synchronous.end,
					    r->uses_position ? GN_UNDO_ENDLESS : r->offset + r->length);
		s->synchronous.thread = s->synchronous.is_copied = 0;
		s->synchronous.t = gn_wall_now();
	} else if (r->type == GN_UNDO_SYNCHRONOUS_WRITE) {
		s->synchronous = (struct gn_pending_write){ r->offset, r->offset + r->length, r->thread,
							    gn_wall_now(), false };
	}
	return result < 0 || r->type != GN_UNDO_SYNC ? result : commit_sync(log, s, fd, r);
}

int gn_shadow_copy_write(const struct gn_undo_log *log, struct gn_shadow *s, int fd, const char *data)
{
	struct gn_pending_write *w = &s->synchronous;
	GN_CLEANUP(gn_close_p) int copy = gn_shadow_open(log, s);
	const int r = gn_shadow_commit(log, s, fd, w->start, w->end);

	w->is_copied = pwrite(copy, data, w->end - w->start, (off_t)w->start) == (ssize_t)(w->end - w->start);
	return r;
}

int gn_shadow_expire(const struct gn_undo_log *log, struct gn_shadow *s, int fd, gn_time now)
{
	GN_CLEANUP(gn_close_p) int copy = gn_shadow_open(log, s);

	if (size_of(copy) == size_of(fd) &&
	    !transfer((struct transfer){ fd, copy, 0, GN_UNDO_ENDLESS, .only_counts = true }))
		s->was_clean = now;
	if (now > s->was_clean + GN_WRITE_BACK_TIME + GN_WRITE_BACK_INTERVAL)
		return gn_shadow_commit(log, s, fd, 0, GN_UNDO_ENDLESS);
	return now > s->synchronous.t + GN_WRITE_TIME_MAX ? commit_synchronous(log, s, fd) : 0;
}

/* No sector mixes data from before and after a truncation. */
int64_t gn_shadow_restore(const struct gn_undo_log *log, struct gn_shadow *s, int fd, struct gn_rand *rand)
{
	GN_CLEANUP(gn_close_p) int copy = gn_shadow_open(log, s);
	const bool keeps_size = rand && gn_rand_below(rand, 2);
	int r = copy < 0 ? copy : commit_synchronous(log, s, fd);

	if (r == 0 && keeps_size)
		r = gn_shadow_commit(log, s, fd, 0, 0);
	const int64_t growth = keeps_size ? 0 : (int64_t)(size_of(fd) - size_of(copy));
	const bool has_shrunk = s->is_resized && s->least_size < size_of(copy);

	if (r < 0 || (growth && ftruncate(fd, (off_t)size_of(copy))))
		return r ?: -errno;
	const int64_t n =
		transfer((struct transfer){ copy, fd, 0, GN_UNDO_ENDLESS, .rand = has_shrunk ? NULL : rand });

	return n < 0 ? n : n + GN_MAX(growth, 0);
}
