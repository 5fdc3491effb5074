/* SPDX-License-Identifier: MIT */
/* The process of a device: it serves the blocks of an image through FUSE, as a disk with a volatile write
 * cache and the current faults would. */
#include <linux/fuse.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/uio.h>

#include "live/disks/device.h"
#include "util/loop.h"
#include "util/privileges.h"
#include "util/rand.h"

#define RECHECK_INTERVAL (5 * GN_MSEC) /* a delayed request notices this soon that the fault has changed */
#define DEVICE_USER	 GN_NODE_USER(UINT32_C(0xff00000))

enum { CACHE_SIZE = 32 << 20, CACHED_MAX = 8192, REQUEST_MAX = 1 << 20 };

struct server {
	const struct gn_device *d;
	int fuse, image;
	struct gn_rand rand;
	struct gn_event_loop loop;
	struct gn_timer recheck;
	uint64_t calls_seen; /* see gn_activity_since() */
	uint64_t handle;     /* of the loop device that has power; each mount has a new one */
	struct cached {
		uint64_t offset, size;
		const char *data;
	} cached[CACHED_MAX];
	size_t n, used;
	gn_time oldest;
	bool continues_sync; /* the next flush only follows the commit record of the last one */
	char cache[CACHE_SIZE];
	struct {
		struct fuse_in_header header;
		struct fuse_write_in
			io; /* a read has the same layout, and a sync begins with the same handle */
		char data[REQUEST_MAX];
	} in;
};

/* ---- the write cache ---- */

/* After an error, the run fails, and needs the space of the image for its result. The program must
 * not crash meanwhile, so its writes seem to succeed. */
static void store(struct server *s, struct cached w)
{
	const ssize_t n = pwrite(s->image, w.data, w.size, (off_t)w.offset);

	if (n == (ssize_t)w.size || s->image < 0)
		return;
	s->d->state->error = n < 0 ? errno : ENOSPC;
	close(gn_steal_fd(&s->image));
}

static void empty_cache(struct server *s)
{
	for (size_t i = 0; i < s->n; i++)
		store(s, s->cached[i]);
	s->n = s->used = 0;
}

/* Remove the part of @w that lies in its first block, and return that part. */
static struct cached take_block(struct cached *w)
{
	const struct cached first = { w->offset, GN_MIN(w->size, GN_DISK_BLOCK - w->offset % GN_DISK_BLOCK),
				      w->data };

	*w = (struct cached){ w->offset + first.size, w->size - first.size, w->data + first.size };
	return first;
}

static uint64_t bytes_of_files(const struct server *s, struct cached w)
{
	uint64_t sum = 0;

	while (w.size) {
		const struct cached b = take_block(&w);

		sum += gn_is_metadata(&s->d->layout, b.offset, b.data, b.size) ? 0 : b.size;
	}
	return sum;
}

/* Drop the cache, or a random half of its blocks, and disconnect the loop device. */
static void lose_power(struct server *s)
{
	for (struct cached *w = s->cached; w < s->cached + s->n; w++) {
		while (w->size) {
			const struct cached b = take_block(w);

			if (s->d->state->loses != GN_LOSE_WRITES && gn_rand_below(&s->rand, 2))
				store(s, b);
			else
				s->d->state->lost += bytes_of_files(s, b);
		}
	}
	s->n = s->used = 0;
	s->handle++;
}

/* ---- requests ---- */

/* A killed parent may unmount the disk before its death signal is sent, but releases its lock before that. */
static bool has_fault(const struct server *s)
{
	const struct gn_device_state *state = s->d->state;

	return state->rule.is_active && !state->exemptions && !state->loses &&
	       lockf(s->d->memory, F_TEST, 0) < 0;
}

static void await_activity(struct server *s, unsigned kinds, gn_time deadline)
{
	gn_timer_poll_until(&s->loop, &s->recheck, RECHECK_INTERVAL, kinds, deadline);
	while (s->recheck.serial)
		gn_event_loop_run_once(&s->loop, GN_NEVER);
}

/* Wait for a write of @bytes, or for a flush if that is 0. */
static void delay(struct server *s, uint64_t bytes)
{
	const struct gn_disk_rule *r = &s->d->state->rule;

	for (const gn_time began = gn_now(); has_fault(s);) {
		const uint64_t rate = r->write_rate_bps;
		const gn_dur wanted = !bytes ? r->delay[GN_DISK_SYNC] : rate ? bytes * 8 * GN_SEC / rate : 0;

		if (gn_now() >= began + wanted)
			return;
		await_activity(s, GN_ACTIVITY_RECORDS, began + wanted);
	}
}

/* A program learns of a failed write from its next sync, so both kinds of error fail writes. */
static bool draws_error(struct server *s)
{
	struct gn_disk_rule *r = &s->d->state->rule;
	bool fails = false;

	for (enum gn_disk_access access = GN_DISK_WRITE; access <= GN_DISK_SYNC; access++) {
		const bool is_drawn =
			r->error_ppm[access] && gn_rand_below(&s->rand, 1000000) < r->error_ppm[access];

		r->failed[access] += is_drawn;
		fails |= is_drawn;
	}
	return fails;
}

/* Metadata never fails, because the file system would then stay unusable after the fault. */
static int write_blocks(struct server *s, struct cached w)
{
	struct gn_device_state *state = s->d->state;
	const uint64_t of_files = bytes_of_files(s, w);

	while (s->d->sleeps_with_programs && !gn_activity_since(GN_ACTIVITY_CALLS, &s->calls_seen) &&
	       has_fault(s))
		await_activity(s, GN_ACTIVITY_CALLS | GN_ACTIVITY_RECORDS, GN_NEVER);
	s->continues_sync &= !of_files;
	if (of_files)
		state->written_at = gn_now();
	if (of_files && has_fault(s)) {
		state->rule.matched[GN_DISK_WRITE]++;
		gn_activity_note();
		delay(s, of_files);
		if (of_files == w.size && draws_error(s))
			return -EIO;
	}
	if (s->n == CACHED_MAX || s->used + w.size > CACHE_SIZE)
		(state->loses ? lose_power : empty_cache)(s);
	if (s->in.io.fh != s->handle) {
		state->lost += of_files;
		return 0;
	}
	s->oldest = s->n ? s->oldest : gn_now();
	w.data = memcpy(s->cache + s->used, w.data, w.size);
	s->cached[s->n++] = w;
	s->used += w.size;
	return 0;
}

static int read_blocks(struct server *s, uint64_t offset, uint64_t size)
{
	if (s->in.io.fh != s->handle || s->image < 0)
		return -EIO;
	if (pread(s->image, s->in.data, size, (off_t)offset) < 0) {
		s->d->state->error = errno;
		return -EIO;
	}
	for (const struct cached *w = s->cached; w < s->cached + s->n; w++) {
		const uint64_t from = GN_MAX(offset, w->offset),
			       to = GN_MIN(offset + size, w->offset + w->size);

		if (from < to)
			memcpy(s->in.data + (from - offset), w->data + (from - w->offset), to - from);
	}
	return 0;
}

/* A sync that commits the journal flushes twice, but is delayed once. */
static int flush(struct server *s)
{
	if (s->in.io.fh != s->handle)
		return -EIO;
	if (!s->continues_sync && has_fault(s)) {
		s->d->state->rule.matched[GN_DISK_SYNC]++;
		delay(s, 0);
	}
	s->continues_sync = !s->continues_sync;
	(s->d->state->loses ? lose_power : empty_cache)(s);
	gn_sync_log_add(&s->d->state->flushes, "", s->in.io.fh != s->handle);
	return s->in.io.fh == s->handle ? 0 : -EIO;
}

static void reply(const struct server *s, int error, const void *data, size_t size)
{
	struct fuse_out_header h = { (uint32_t)(sizeof(h) + (error ? 0 : size)), error, s->in.header.unique };

	if (writev(s->fuse, (struct iovec[]){ { &h, sizeof(h) }, { (void *)data, size } }, error ? 1 : 2) <
		    0 &&
	    errno != ENOENT)
		_exit(EXIT_FAILURE);
}

#define REPLY(s, error, type, ...) reply(s, error, &(struct type){ __VA_ARGS__ }, sizeof(struct type))

/* See fuse(4). */
static void answer(struct server *s)
{
	const struct fuse_write_in *io = &s->in.io;
	const uint32_t size = GN_MIN(io->size, (uint32_t)REQUEST_MAX);

	if (gn_now() > s->oldest + GN_WRITE_BACK_TIME)
		empty_cache(s);
	switch (s->in.header.opcode) {
	case FUSE_INIT:
		REPLY(s, 0, fuse_init_out, .major = 7, .minor = 31, .flags = FUSE_BIG_WRITES | FUSE_MAX_PAGES,
		      .max_write = REQUEST_MAX, .max_pages = (uint16_t)(REQUEST_MAX / getpagesize()));
		break;
	case FUSE_GETATTR:
		REPLY(s, 0, fuse_attr_out,
		      .attr = { .size = s->d->layout.size, .mode = S_IFREG | 0600, .nlink = 1 });
		break;
	case FUSE_OPEN:
		lose_power(s);
		s->d->state->loses = GN_LOSE_NOTHING;
		REPLY(s, 0, fuse_open_out, .fh = s->handle, .open_flags = FOPEN_DIRECT_IO);
		break;
	case FUSE_READ:
		reply(s, read_blocks(s, io->offset, size), s->in.data, size);
		break;
	case FUSE_WRITE:
		REPLY(s, write_blocks(s, (struct cached){ io->offset, size, s->in.data }), fuse_write_out,
		      .size = size);
		break;
	default:
		reply(s, s->in.header.opcode == FUSE_FSYNC ? flush(s) : -ENOSYS, NULL, 0);
	}
	gn_activity_note();
}

/* As an I/O flusher, the process never waits for the write-back that it serves itself. */
_Noreturn void gn_device_serve(const struct gn_device *d, int fuse, int image, uint64_t seed)
{
	struct server *s = gn_alloc(1, sizeof(*s));

	s->d = d;
	s->fuse = fuse;
	s->image = image;
	gn_rand_init(&s->rand, seed, GN_RAND_DISK, 0);
	prctl(PR_SET_NAME, "gossipnet-disk", 0, 0, 0);
	prctl(PR_SET_IO_FLUSHER, 1, 0, 0, 0);
	if (gn_event_loop_open(&s->loop, NULL) == 0 &&
	    gn_confine_process(&(struct gn_confinement){ .user = DEVICE_USER, .parent = getppid() }, NULL) ==
		    0)
		while (read(fuse, &s->in, sizeof(s->in)) > 0)
			answer(s);
	_exit(EXIT_SUCCESS);
}
