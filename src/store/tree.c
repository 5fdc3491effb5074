/* SPDX-License-Identifier: MIT */
#include "store/tree.h"

#include <fcntl.h>
#include <libgen.h>
#include <string.h>
#include <sys/stat.h>

#include "util/container_ids.h"
#include "util/walk.h"

/* A path, split so that a process with other IDs can reach the tree. */
struct place {
	char *copies[2];
	const char *name;
	int parent;
};

static void place_done(struct place *p)
{
	free(p->copies[0]);
	free(p->copies[1]);
	gn_close_p(&p->parent);
}

/* The parent is -1 if there is no such tree. */
static struct place place_of(const char *path)
{
	struct place p = { { gn_strdup(path), gn_strdup(path) }, .name = "", .parent = -1 };
	struct stat st;

	if (p.copies[0] && p.copies[1] && !lstat(path, &st)) {
		p.name = basename(p.copies[0]);
		p.parent = open(dirname(p.copies[1]), O_PATH | O_DIRECTORY | O_CLOEXEC);
	}
	return p;
}

/* ---- searching ---- */

bool gn_tree_may_have_files(const char *path)
{
	GN_WALK (w, AT_FDCWD, path, false)
		if (S_ISREG(w.st.st_mode) || w.error)
			return true;
	return false;
}

/* ---- changing owners ---- */

static bool is_in(const struct gn_id_range *range, uint32_t id)
{
	return id == range->root || id - range->first < range->count;
}

void gn_tree_chown(const char *path, uid_t from, uid_t uid, gid_t gid)
{
	GN_CLEANUP(place_done) struct place p = place_of(path);

	GN_WALK (w, p.parent, p.name, false)
		if (w.fd >= 0 && w.st.st_uid == from && fchownat(w.fd, "", uid, gid, AT_EMPTY_PATH))
			errno = 0; /* some file systems have no owners */
}

/* chown(2) removes capabilities and set-user-ID bits in the same step, even if the owner stays the same. */
static int reclaim_one(int fd, const struct stat *st)
{
	const mode_t mode = (st->st_mode & 0755) | (S_ISDIR(st->st_mode) ? 0700 : 0600);
	char path[32];

	if (fchownat(fd, "", geteuid(), getegid(), AT_EMPTY_PATH))
		return -errno;
	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	return !S_ISLNK(st->st_mode) && mode != (st->st_mode & ALLPERMS) && chmod(path, mode) ? -errno : 0;
}

struct reclaim {
	const struct place *place;
	struct gn_id_range from;
};

static int reclaim(const void *context, struct gn_err *err)
{
	const struct reclaim *c = context;
	int r = 0;

	GN_WALK (w, c->place->parent, c->place->name, false) {
		const int code =
			w.fd >= 0 && is_in(&c->from, w.st.st_uid) ? reclaim_one(w.fd, &w.st) : w.error;

		r = r ? r : code;
	}
	return r ? gn_fail(err, r, "%s", strerror(-r)) : 0;
}

int gn_tree_reclaim(const char *path, struct gn_err *err)
{
	GN_CLEANUP(place_done) struct place p = place_of(path);
	struct gn_container_ids ids;

	if (p.parent < 0)
		return 0;
	gn_container_ids_find(&ids, NULL);
	/* Root must spare the files of other users. For an ordinary user, the kernel sees to that. */
	const struct gn_id_range everybody = { .count = UINT32_MAX };
	const struct reclaim c = { &p, geteuid() ? everybody : ids.users };
	const int r = geteuid() && ids.users.count ? gn_run_as_container_root(&ids, reclaim, &c, err)
						   : reclaim(&c, err);

	return r ? gn_wrap(err, r, "cannot take over all files in %s", path) : 0;
}

/* ---- removing ---- */

/* Remove as much as possible. Return: 0, or the first error. */
static int remove_all(const struct place *p)
{
	int first = 0;

	GN_WALK (w, p->parent, p->name, false) {
		const int r = gn_walk_remove(&w);

		first = first ? first : r;
	}
	return first;
}

void gn_tree_remove(const char *path)
{
	GN_CLEANUP(place_done) struct place p = place_of(path);

	const int r = remove_all(&p);

	if (r != -EACCES && r != -EPERM)
		return;
	gn_tree_reclaim(path, NULL);
	remove_all(&p);
}
