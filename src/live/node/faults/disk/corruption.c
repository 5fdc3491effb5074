/* SPDX-License-Identifier: MIT */
/* Corrupts a file for the fault `flip-bit` or `truncate`: chooses the file and offset, and makes the damage
 * durable. */
#include <fcntl.h>
#include <sys/file.h>

#include "live/node/faults/disk/damage.h"
#include "live/node/faults/disk/shadows.h"
#include "live/node/faults/intercept/calls.h"
#include "util/mount.h"
#include "util/walk.h"

struct choice {
	char *path;
	uint64_t n; /* the files that were equally suitable */
	bool is_recent;
	char *spared; /* a file that would be suitable if it were expendable, or NULL */
};

static void choice_done(struct choice *c)
{
	free(c->path);
	free(c->spared);
}

/* Return whether @pattern can match a file below @dir. */
static bool may_match_below(const char *pattern, const char *dir)
{
	return *pattern != '/' || !strncmp(pattern, dir, GN_MIN(strcspn(pattern, "*?[\\"), strlen(dir)));
}

/* Another name of an expendable file may be one that is not. */
static bool is_spared(const struct gn_damage *d, const char *path, const struct stat *st)
{
	static const char *const none[] = { NULL };
	const struct gn_damage strict = { .spared = d->spared, .expendable = none };

	return gn_damage_spares(st->st_nlink > 1 ? &strict : d, path);
}

static void consider(struct gn_damage *d, const char *path, const struct stat *st, gn_time since,
		     struct choice *c)
{
	const bool is_recent = (gn_time)st->st_mtime >= since / GN_SEC;

	if (is_spared(d, path, st)) {
		c->spared = c->spared ?: gn_strdup(path);
		return;
	}
	if (is_recent < c->is_recent)
		return;
	c->n = is_recent == c->is_recent ? c->n + 1 : 1;
	c->is_recent = is_recent;
	if (gn_rand_below(&d->rand, c->n))
		return;
	free(c->path);
	c->path = gn_strdup(path);
}

static void search(struct gn_damage *d, const char *dir, const struct gn_disk_fault *f, gn_time since,
		   struct choice *c)
{
	GN_CLEANUP(gn_close_p) int top = gn_root_open_exactly(d->root, dir, O_PATH | O_DIRECTORY);

	GN_WALK (w, top, ".", false) {
		GN_CLEANUP(gn_free_p) char *path = gn_format("%s%s", dir[1] ? dir : "", w.path);

		w.skip = gn_is_virtual_path(path) || !may_match_below(f->path, path);
		if (S_ISREG(w.st.st_mode) && (uint64_t)w.st.st_size > (f->has_offset ? f->offset : 0) &&
		    gn_disk_path_matches(f->path, path) && !faccessat(w.dir, w.name, R_OK | W_OK, AT_EACCESS))
			consider(d, path, &w.st, since, c);
	}
}

/* Databases allocate their logs in advance, and damage to the zeros at the end would have no effect. */
static uint64_t used_size(int fd, uint64_t size)
{
	char block[1 << 16];

	for (uint64_t end = size; end;) {
		const size_t n = GN_MIN(end, sizeof(block));

		if (pread(fd, block, n, (off_t)(end - n)) != (ssize_t)n)
			break;
		if (!*block && !memcmp(block, block + 1, n - 1)) {
			end -= n;
			continue;
		}
		for (const char *last = block + n - 1; !*last; last--)
			end--;
		return end;
	}
	return size;
}

static bool flip_bit(struct gn_damage *d, int fd, uint64_t offset)
{
	uint8_t byte;

	if (pread(fd, &byte, 1, (off_t)offset) != 1)
		return false;
	byte ^= (uint8_t)(1u << gn_rand_below(&d->rand, 8));
	return pwrite(fd, &byte, 1, (off_t)offset) == 1;
}

static void make_durable(const struct gn_damage *d, int fd)
{
	struct statx st;
	struct gn_shadow *s = d->log->settings && gn_stat_file(fd, "", 0, &st)
				      ? gn_shadow_of(d->log, gn_inode_of(&st))
				      : NULL;

	if (d->syncs)
		fdatasync(fd);
	else if (s && !flock(d->log->fd, LOCK_EX))
		gn_shadow_commit(d->log, s, fd, 0, GN_UNDO_ENDLESS);
}

int gn_corrupt(struct gn_damage *d, gn_strv dirs, const struct gn_disk_fault *f, bool flips, gn_time since,
	       struct gn_err *err)
{
	GN_CLEANUP(choice_done) struct choice c = { 0 };

	for (; *dirs; dirs++)
		search(d, *dirs, f, since, &c);
	if (!c.path && c.spared)
		d->report(d->context, GN_DAMAGE_SPARED, c.spared, 0);
	GN_CLEANUP(gn_close_p)
	int fd = c.path ? gn_root_open_exactly(d->root, c.path, O_RDWR | O_NONBLOCK) : -1;
	const off_t size = lseek(fd, 0, SEEK_END);

	if (size <= (off_t)(f->has_offset ? f->offset : 0)) /* the program has just changed it */
		return 0;
	const uint64_t offset = !f->has_offset ? gn_rand_below(&d->rand, used_size(fd, (uint64_t)size))
				: flips	       ? f->offset
					       : (uint64_t)size - f->offset - 1;

	if (flips ? !flip_bit(d, fd, offset) : ftruncate(fd, (off_t)offset) != 0)
		return gn_fail(err, -errno, "cannot change %s: %m", c.path);
	make_durable(d, fd);
	d->report(d->context, flips ? GN_DAMAGE_BIT_FLIPPED : GN_DAMAGE_TRUNCATED, c.path,
		  flips ? offset : (uint64_t)size - offset);
	return 0;
}
