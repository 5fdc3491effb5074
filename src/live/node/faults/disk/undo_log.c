/* SPDX-License-Identifier: MIT */
/*
 * Writes, loads and interprets the undo log. The file has two areas. When the current one has grown, the
 * records that still matter are copied to the other. The end of the log is one number in the settings, which
 * also selects the area, so a writer may be killed at any time.
 */
#include "live/node/faults/disk/undo_log.h"

#include <sys/file.h>
#include <sys/mman.h>
#include <sys/sysmacros.h>

#include "store/gaps.h"

#define AREA_SIZE  (UINT64_C(1) << 30)
#define GROWTH_MIN (UINT64_C(4) << 20) /* between two compactions */

enum { PAGE = 4096 };
enum { SYNCED_MAX = 64 }; /* more syncs of unchanged directories commit all names */

struct gn_inode gn_inode_of(const struct statx *st)
{
	const uint64_t born = (uint64_t)st->stx_btime.tv_sec * GN_SEC + st->stx_btime.tv_nsec;

	return (struct gn_inode){ makedev(st->stx_dev_major, st->stx_dev_minor), st->stx_ino,
				  st->stx_mask & STATX_BTIME ? born : 0 };
}

static uint64_t size_of(const struct gn_undo_record *r)
{
	return sizeof(*r) + r->path_size + r->other_size + r->saved;
}

/* ---- what a record means ---- */

static int compare_by_file(const void *a, const void *b)
{
	const struct gn_undo_entry *x = *(struct gn_undo_entry *const *)a,
				   *y = *(struct gn_undo_entry *const *)b;

	return memcmp(&x->r.file, &y->r.file, sizeof(x->r.file)) ?: (x > y) - (x < y);
}

/* A file without a name disappears without a record. Return whether @e shows that its inode is used again. */
static bool follows_unnamed(const struct gn_undo_file *f, const struct gn_undo_entry *e)
{
	return f->is_unnamed && (e->r.links || (!e->r.size && e->r.thread == (*f->entries)->r.thread));
}

/* A later record of an unmistakable file shows that its removal has failed. */
static void group_by_file(struct gn_undo_history *h)
{
	struct gn_undo_file *f = NULL;
	size_t n = 0;

	h->by_file = gn_alloc(h->n, sizeof(*h->by_file));
	h->files = gn_alloc(h->n, sizeof(*h->files));
	for (struct gn_undo_entry *e = h->entries; e < h->entries + h->n; e++)
		if (e->r.file.number)
			h->by_file[n++] = e;
	qsort(h->by_file, n, sizeof(*h->by_file), compare_by_file);
	for (size_t i = 0; i < n; i++) {
		struct gn_undo_entry *e = h->by_file[i];
		const bool is_same = f && !memcmp(&e->r.file, &(*f->entries)->r.file, sizeof(e->r.file));

		if (!is_same || (f->is_removed && !gn_undo_is_unmistakable(&h->by_file[i - 1]->r)) ||
		    follows_unnamed(f, e)) {
			h->files[h->n_files] =
				(struct gn_undo_file){ h->by_file + i, .is_unnamed = !e->r.links };
			f = &h->files[h->n_files++];
		}
		e->file = f;
		f->n++;
		f->is_unnamed &= e->r.type != GN_UNDO_CREATE;
		f->escape = f->escape ?: e->r.type == GN_UNDO_ESCAPE ? e : NULL;
		f->is_removed = gn_undo_removes(&e->r) && (e->r.links == 1 || S_ISDIR(e->r.mode));
	}
}

/* Other threads may have recorded the file as it was before the synchronous write @e, until its own thread
 * was seen again. Return the first entry that certainly follows the write. */
static const struct gn_undo_entry *after_write(const struct gn_undo_history *h, const struct gn_undo_entry *e)
{
	const struct gn_undo_entry *next = e + 1;

	while (next < h->entries + h->n && next->r.thread != e->r.thread &&
	       next->r.t < e->r.t + GN_WRITE_TIME_MAX)
		next++;
	return next;
}

static bool is_in_or_is(const char *path, const char *dir)
{
	return *path && gn_is_below(path, dir) &&
	       (!path[strlen(dir)] || !strchr(path + strlen(dir) + 1, '/'));
}

/* The rename of a directory counts too, because the earlier records have its old path. */
static bool concerns(const struct gn_undo_entry *change, const char *dir)
{
	return is_in_or_is(change->path, dir) || is_in_or_is(change->other, dir) ||
	       change->r.type == GN_UNDO_EXCHANGE ||
	       (change->r.type == GN_UNDO_RENAME && S_ISDIR(change->r.mode));
}

/* As in a journaling file system, the sync of a directory commits its last change and all earlier ones. */
static void commit_names(struct gn_undo_history *h)
{
	const char *synced[SYNCED_MAX];
	bool is_committed = false;
	size_t n = 0;

	for (size_t i = h->n; i--;) {
		struct gn_undo_entry *e = &h->entries[i];

		if (e->r.type == GN_UNDO_SYNC_NAMES && (!*e->path || n == SYNCED_MAX))
			is_committed = true;
		else if (e->r.type == GN_UNDO_SYNC_NAMES && (!n || strcmp(synced[n - 1], e->path)))
			synced[n++] = e->path;
		if (!gn_undo_changes_name(&e->r))
			continue;
		for (size_t k = 0; k < n && !is_committed; k++)
			is_committed = concerns(e, synced[k]);
		e->r.is_durable |= is_committed;
	}
}

/* Set the ranges of the synchronous writes to @f. If threads race for a position, the data may lie further
 * on. Return: the end of the entries that the ranges concern. */
static const struct gn_undo_entry *find_ranges(const struct gn_undo_history *h, const struct gn_undo_file *f)
{
	const struct gn_undo_entry *until = h->entries, *last = NULL;
	bool may_race = false;

	for (size_t i = f->n, n = 0; i--;) {
		struct gn_undo_entry *e = f->entries[i];

		if (e->r.type != GN_UNDO_SYNCHRONOUS_WRITE)
			continue;
		last = last ?: e;
		may_race |= e->r.thread != last->r.thread;
		e->r.is_durable |= ++n > GN_UNDO_RANGES_MAX;
		e->range_until = after_write(h, e);
		until = GN_MAX(until, e->range_until);
	}
	for (size_t i = 0; may_race && i < f->n; i++)
		if (f->entries[i]->r.uses_position)
			f->entries[i]->r.length = GN_UNDO_ENDLESS;
	return until;
}

/* A synchronous write commits the inode, and with it the earlier changes of the size, but no other data. */
static void commit_sizes(const struct gn_undo_file *f, const struct gn_undo_entry *committed)
{
	const struct gn_undo_record *last = NULL;
	uint64_t least = GN_UNDO_ENDLESS;

	for (size_t i = f->n; i--;) {
		struct gn_undo_record *r = &f->entries[i]->r;

		if (r->type == GN_UNDO_RESIZE && f->entries[i] < committed) {
			last = last ?: r;
			least = GN_MIN(least, r->offset);
			r->is_durable = true;
		} else if (r->type == GN_UNDO_WRITE && last) {
			r->length = GN_MIN(r->length, least - GN_MIN(least, r->offset));
			r->saved = GN_MIN(r->saved, r->length);
			r->size = last->offset;
		}
	}
}

static void commit_data(const struct gn_undo_history *h, const struct gn_undo_file *f)
{
	const struct gn_undo_entry *synced = f->escape ? h->entries + h->n : h->entries;

	commit_sizes(f, find_ranges(h, f));
	for (size_t i = 0; i < f->n; i++) {
		const struct gn_undo_entry *e = f->entries[i];

		if (e->r.type == GN_UNDO_SYNC)
			synced = GN_MAX(synced, e + 1);
		else if (e->range_until && e->r.is_durable)
			synced = GN_MAX(synced, e->range_until);
	}
	for (struct gn_undo_entry **e = f->entries; e < f->entries + f->n && *e < synced; e++)
		(*e)->r.is_durable |= gn_undo_changes_data(&(*e)->r);
}

static void mark_durable(struct gn_undo_history *h, gn_time now)
{
	bool has_all = false;

	commit_names(h);
	for (size_t i = h->n; i--;) {
		struct gn_undo_record *r = &h->entries[i].r;

		has_all |= r->type == GN_UNDO_SYNC_ALL || r->t + GN_WRITE_BACK_TIME < now;
		r->is_durable |= has_all;
	}
	for (const struct gn_undo_file *f = h->files; f < h->files + h->n_files; f++)
		commit_data(h, f);
}

/* Return where the discarded bytes of @e from @start up to @end, which lie in one page, end after later
 * changes. */
static uint64_t discarded_end(const struct gn_undo_entry *e, bool trusts_all, uint64_t start, uint64_t end)
{
	const uint64_t page = start / PAGE * PAGE;

	for (size_t i = e->file->n; end > start && e->file->entries[--i] != e;) {
		const struct gn_undo_record *r = &e->file->entries[i]->r;

		if (r->type != GN_UNDO_SYNCHRONOUS_WRITE &&
		    (!gn_undo_changes_data(r) || r->is_discarded || !(r->is_durable || trusts_all)))
			continue;
		if (r->type == GN_UNDO_RESIZE)
			end = GN_MIN(end, r->offset);
		else if (r->offset < page + PAGE && r->offset + r->length > page)
			end = start;
	}
	return end;
}

bool gn_undo_next_discarded(const struct gn_undo_entry *e, bool trusts_all, uint64_t *next,
			    struct gn_undo_entry *ret)
{
	while (e->r.is_discarded && e->r.is_durable && e->file && !e->file->escape && *next < e->r.length) {
		const uint64_t start = e->r.offset + *next, skipped = GN_MIN(*next, e->r.saved);

		*next = GN_MIN(e->r.length, *next + PAGE - start % PAGE);
		const uint64_t end = discarded_end(e, trusts_all, start, e->r.offset + *next);

		if (end <= start)
			continue;
		*ret = *e;
		ret->r.offset = start;
		ret->r.length = end - start;
		ret->r.saved = GN_MIN(e->r.saved - skipped, end - start);
		ret->data += skipped;
		return true;
	}
	return false;
}

const struct gn_undo_file *gn_undo_file_of(const struct gn_undo_history *h, struct gn_inode inode)
{
	for (size_t i = h->n_files; i--;)
		if (!memcmp(&(*h->files[i].entries)->r.file, &inode, sizeof(inode)))
			return h->files[i].is_removed ? NULL : &h->files[i];
	return NULL;
}

/* ---- reading ---- */

static bool parse(struct gn_undo_history *h)
{
	const char *at = h->map;

	for (size_t left = h->size; left;) {
		struct gn_undo_entry e = { .source = -1 };

		if (left < sizeof(e.r))
			return false;
		memcpy(&e.r, at, sizeof(e.r));
		if (e.r.saved > left || size_of(&e.r) > left || !e.r.path_size || !e.r.other_size ||
		    e.r.type >= GN_UNDO_TYPES || (e.r.size | e.r.offset | e.r.length) >> 62)
			return false;
		e.path = at + sizeof(e.r);
		e.other = e.path + e.r.path_size;
		e.data = e.other + e.r.other_size;
		if (e.other[-1] || e.data[-1])
			return false;
		*GN_APPEND(h->entries, h->n, h->cap) = e;
		at += size_of(&e.r);
		left -= size_of(&e.r);
	}
	return true;
}

int gn_undo_log_load(const struct gn_undo_log *log, gn_time now, struct gn_undo_history *ret,
		     struct gn_err *err)
{
	*ret = (struct gn_undo_history){ 0 };
	flock(log->fd, LOCK_EX);
	const uint64_t end = log->settings->log_end, size = end % AREA_SIZE;

	if (!size)
		return 0;
	void *map = mmap(NULL, size, PROT_READ, MAP_SHARED, log->fd, (off_t)(end - size));

	if (map == MAP_FAILED)
		return gn_fail(err, -errno, "cannot read the undo log for power losses: %m");
	*ret = (struct gn_undo_history){ .map = map, .size = size };
	if (!parse(ret))
		return gn_fail(err, -EBADMSG, "the undo log for power losses is damaged");
	group_by_file(ret);
	mark_durable(ret, now);
	return 0;
}

void gn_undo_history_done(struct gn_undo_history *h)
{
	if (h->map)
		munmap(h->map, h->size);
	free(h->entries);
	free(h->by_file);
	free(h->files);
}

/* ---- writing ---- */

bool gn_undo_log_discard(const struct gn_undo_log *log, const struct gn_undo_history *h,
			 const struct gn_undo_entry *e)
{
	const uint64_t record =
		log->settings->log_end - h->size + (uint64_t)(e->path - (char *)h->map) - sizeof(e->r);

	return pwrite(log->fd, "\1", 1, (off_t)(record + offsetof(struct gn_undo_record, is_discarded))) == 1;
}

/* Collects small pieces for one system call. */
struct writer {
	int fd, error;
	uint64_t end; /* of the log, with the buffer */
	size_t n;
	char buffer[1 << 16];
};

static void flush(struct writer *w)
{
	const ssize_t n = w->error ? 0 : pwrite(w->fd, w->buffer, w->n, (off_t)(w->end - w->n));

	if (!w->error && n != (ssize_t)w->n)
		w->error = n < 0 ? -errno : -ENOSPC;
	w->n = 0;
}

/* Append @size bytes from @data, or else from @offset in @source. A file that has shrunk gives zeros. */
static void put(struct writer *w, const void *data, int source, uint64_t offset, uint64_t size)
{
	for (uint64_t done = 0, n; done < size && !w->error; done += n) {
		char *to = w->buffer + w->n;

		n = GN_MIN(size - done, sizeof(w->buffer) - w->n);
		if (data) {
			memcpy(to, (const char *)data + done, n);
		} else {
			const ssize_t got = pread(source, to, n, (off_t)(offset + done));

			w->error = got < 0 ? -errno : 0;
			memset(to + GN_MAX(got, 0), 0, n - (size_t)GN_MAX(got, 0));
		}
		w->end += n;
		w->n += n;
		if (w->n == sizeof(w->buffer))
			flush(w);
	}
}

static void put_entry(struct writer *w, struct gn_undo_entry e)
{
	e.r.path_size = (uint16_t)(strlen(e.path) + 1);
	e.r.other_size = (uint16_t)(strlen(e.other) + 1);
	if (w->end % AREA_SIZE + size_of(&e.r) >= AREA_SIZE)
		w->error = w->error ?: -EFBIG;
	put(w, &e.r, -1, 0, sizeof(e.r));
	put(w, e.path, -1, 0, e.r.path_size);
	put(w, e.other, -1, 0, e.r.other_size);
	put(w, e.data, e.source, e.r.offset, e.r.saved);
}

/* Return whether the change of a name @e can move a mapped file. */
static bool may_move_mapped(const struct gn_undo_entry *e)
{
	return e->r.type == GN_UNDO_EXCHANGE || (e->r.type == GN_UNDO_RENAME && S_ISDIR(e->r.mode)) ||
	       (e->file && e->file->escape && !e->file->is_removed);
}

/* A durable change of a name still tells where an earlier write has gone. */
static int compact(const struct gn_undo_log *log, struct writer *w, gn_time now, struct gn_err *err)
{
	GN_CLEANUP(gn_undo_history_done) struct gn_undo_history h;
	const int r = gn_undo_log_load(log, now, &h, err);
	bool follows_write = false, follows_mapping = false;

	w->end = w->end < AREA_SIZE ? AREA_SIZE : 0;
	for (struct gn_undo_entry *e = h.entries; r == 0 && e < h.entries + h.n; e++) {
		const bool is_name = gn_undo_changes_name(&e->r), is_data = gn_undo_changes_data(&e->r);
		const bool lives = e->file && !e->file->is_removed;
		struct gn_undo_entry page;

		for (uint64_t next = 0; lives && gn_undo_next_discarded(e, false, &next, &page);
		     follows_write = true)
			put_entry(w, page);
		follows_mapping |= lives && e->file->escape == e;
		follows_write |= is_data && !e->r.is_durable;
		e->r.saved = e->r.is_durable ? 0 : e->r.saved;
		if (((is_name || is_data) && !e->r.is_durable) ||
		    (is_name && (follows_write || (follows_mapping && may_move_mapped(e)))) ||
		    (lives && e->file->escape == e) ||
		    (e->range_until && (!e->r.is_durable || e->range_until == h.entries + h.n)))
			put_entry(w, *e);
	}
	log->settings->log_compacted = w->end % AREA_SIZE;
	return r;
}

int gn_undo_log_append(const struct gn_undo_log *log, const struct gn_undo_entry *entries, size_t n,
		       struct gn_err *err)
{
	struct writer w;
	uint64_t needed = 0;
	int r = 0;

	flock(log->fd, LOCK_EX);
	const gn_time now = gn_wall_now();

	w.fd = log->fd;
	w.error = 0;
	w.end = log->settings->log_end;
	w.n = 0;
	for (size_t i = 0; i < n; i++)
		needed += entries[i].r.saved;
	if (w.end % AREA_SIZE + needed >
	    GN_MIN(2 * log->settings->log_compacted + GROWTH_MIN, AREA_SIZE - GROWTH_MIN))
		r = compact(log, &w, now, err);
	for (size_t i = 0; i < n; i++) {
		struct gn_undo_entry e = entries[i];

		e.r.t = now;
		put_entry(&w, e);
	}
	flush(&w);
	log->settings->needs_real_disk |= w.error == -EFBIG;
	if (r == 0 && w.error == -EFBIG)
		r = gn_fail(err, -EFBIG,
			    "a power loss would have to restore more than 1 GiB; " GN_USE_REAL_DISK);
	else if (r == 0 && w.error)
		r = gn_fail(err, w.error,
			    "cannot write the undo log for power losses in the result directory: %s",
			    strerror(-w.error));
	if (r == 0)
		log->settings->log_end = w.end;
	else if (!ftruncate(log->fd, 0)) /* the run fails, and needs space for its result */
		gn_undo_log_clear(log->settings);
	flock(log->fd, LOCK_UN);
	return r;
}
