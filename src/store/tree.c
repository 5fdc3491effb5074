/* SPDX-License-Identifier: MIT */
#include "store/tree.h"

#include <dirent.h>
#include <fcntl.h>
#include <libgen.h>
#include <string.h>
#include <sys/stat.h>

#include "util/container_ids.h"
#include "util/util.h"

/* ---- walking ---- */

/* A program can nest directories without limit, so the walk neither recurses nor keeps their parents open. */
struct walk {
	/* Called before the contents of a directory are read. @fd has O_PATH, so a link cannot replace it. */
	int (*visit)(const struct walk *w, int fd, const struct stat *st);
	bool removes;
	struct gn_id_range from; /* the owners whose files @visit changes */
	uid_t uid;
	gid_t gid;

	int dir; /* the current directory */
	struct entry {
		char *name;
		bool entered;
		dev_t dev; /* with @ino, the identity of the parent once the entry has been entered */
		ino_t ino;
	} * pending;
	size_t n, cap;
};

static int push(struct walk *w, const char *name)
{
	char *copy = gn_grow(&w->pending, w->n, &w->cap, sizeof(*w->pending)) ? NULL : gn_strdup(name);

	if (copy)
		w->pending[w->n++] = (struct entry){ .name = copy };
	return copy ? 0 : -ENOMEM;
}

/* Make the last entry, which is open as @fd, the current directory, and push its contents. */
static int descend(struct walk *w, int fd)
{
	GN_CLEANUP(gn_close_p) int readable = openat(fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct entry *top = &w->pending[w->n - 1];
	struct stat parent;
	DIR *d = readable < 0 || fstat(w->dir, &parent) ? NULL : fdopendir(readable);
	int r = 0;

	if (!d)
		return -errno;
	gn_steal_fd(&readable);
	*top = (struct entry){ top->name, true, parent.st_dev, parent.st_ino };
	dup3(fd, w->dir, O_CLOEXEC);
	for (const struct dirent *e; !r && (e = readdir(d));)
		if (strcmp(e->d_name, ".") && strcmp(e->d_name, ".."))
			r = push(w, e->d_name);
	closedir(d);
	return r;
}

/* Return false if the current directory has been moved, so that its parent may lie outside the tree. */
static bool ascend(struct walk *w, const struct entry *e)
{
	GN_CLEANUP(gn_close_p) int parent = openat(w->dir, "..", O_PATH | O_CLOEXEC);
	struct stat st;

	return parent >= 0 && !fstat(parent, &st) && st.st_dev == e->dev && st.st_ino == e->ino &&
	       dup3(parent, w->dir, O_CLOEXEC) >= 0;
}

static int enter(struct walk *w, const char *name)
{
	GN_CLEANUP(gn_close_p) int fd = openat(w->dir, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	struct stat st;

	if (fd < 0 || fstat(fd, &st))
		return errno == ENOENT ? 0 : -errno;
	const int visited = w->visit ? w->visit(w, fd, &st) : 0;
	const int r = S_ISDIR(st.st_mode) ? descend(w, fd) : 0;

	return visited ? visited : r;
}

/* Walk the tree @name in the directory @parent, as far as possible. Return: 0, or the first error. */
static int walk_at(struct walk w, int parent, const char *name)
{
	w.dir = fcntl(parent, F_DUPFD_CLOEXEC, 0);
	int first = w.dir < 0 ? -errno : push(&w, name);

	while (w.n) {
		const size_t top = w.n - 1;
		const bool entered = w.pending[top].entered;
		int r = entered ? 0 : enter(&w, w.pending[top].name);

		if (entered && !ascend(&w, &w.pending[top])) {
			first = -ESTALE;
			break;
		}
		if (entered == w.pending[top].entered) {
			if (w.removes && unlinkat(w.dir, w.pending[top].name, entered ? AT_REMOVEDIR : 0) &&
			    (errno != EISDIR || unlinkat(w.dir, w.pending[top].name, AT_REMOVEDIR)))
				r = r || errno == ENOENT ? r : -errno;
			free(w.pending[--w.n].name);
		}
		first = first ? first : r;
	}
	while (w.n)
		free(w.pending[--w.n].name);
	free(w.pending);
	gn_close_p(&w.dir);
	return first;
}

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
	struct place p = { { gn_strdup(path), gn_strdup(path) }, .parent = -1 };
	struct stat st;

	if (p.copies[0] && p.copies[1] && !lstat(path, &st)) {
		p.name = basename(p.copies[0]);
		p.parent = open(dirname(p.copies[1]), O_PATH | O_DIRECTORY | O_CLOEXEC);
	}
	return p;
}

/* ---- searching ---- */

static int find_file(const struct walk *w GN_UNUSED, int fd GN_UNUSED, const struct stat *st)
{
	return S_ISREG(st->st_mode) ? -EEXIST : 0;
}

bool gn_tree_may_have_files(const char *path)
{
	GN_CLEANUP(place_done) struct place p = place_of(path);

	return p.parent >= 0 && walk_at((struct walk){ .visit = find_file }, p.parent, p.name);
}

/* ---- changing owners ---- */

static bool is_in(struct gn_id_range range, uint32_t id)
{
	return id == range.root || id - range.first < range.count;
}

static int chown_one(const struct walk *w, int fd, const struct stat *st)
{
	return is_in(w->from, st->st_uid) && fchownat(fd, "", w->uid, w->gid, AT_EMPTY_PATH) ? -errno : 0;
}

void gn_tree_chown(const char *path, uid_t from, uid_t uid, gid_t gid)
{
	GN_CLEANUP(place_done) struct place p = place_of(path);

	/* Errors are ignored, because some file systems have no owners. */
	walk_at((struct walk){ .visit = chown_one, .from.root = from, .uid = uid, .gid = gid }, p.parent,
		p.name);
}

/* chown(2) removes capabilities and set-user-ID bits in the same step, even if the owner stays the same. */
static int reclaim_one(const struct walk *w, int fd, const struct stat *st)
{
	const mode_t mode = (st->st_mode & 0755) | (S_ISDIR(st->st_mode) ? 0700 : 0600);
	const int r = chown_one(w, fd, st);
	char path[32];

	if (r || !is_in(w->from, st->st_uid) || S_ISLNK(st->st_mode) || mode == (st->st_mode & ALLPERMS))
		return r;
	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	return chmod(path, mode) ? -errno : 0;
}

struct reclaim {
	const struct place *place;
	struct gn_id_range from;
};

static int reclaim(const void *context, struct gn_err *err)
{
	const struct reclaim *c = context;
	const struct walk w = { .visit = reclaim_one, .from = c->from, .uid = geteuid(), .gid = getegid() };
	const int r = walk_at(w, c->place->parent, c->place->name);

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

void gn_tree_remove(const char *path)
{
	GN_CLEANUP(place_done) struct place p = place_of(path);
	const struct walk w = { .removes = true };
	const int r = walk_at(w, p.parent, p.name);

	if (r != -EACCES && r != -EPERM)
		return;
	gn_tree_reclaim(path, NULL);
	walk_at(w, p.parent, p.name);
}
