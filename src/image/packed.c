/* SPDX-License-Identifier: MIT */
#include "image/packed.h"

#include <fcntl.h>
#include <sha2.h>
#include <string.h>
#include <sys/sendfile.h>

#include "image/stack.h"
#include "util/walk.h"

enum { LINKS_MAX = 40, NOBODY = 65534, STEPS_MAX = 200000000 };

/* ---- the tree ---- */

/* Return the entry @name of @dir, which has no file if it is new. */
static struct gn_erofs_entry *entry_in(struct gn_packed *p, struct gn_erofs_file *dir, const char *name)
{
	const size_t n = dir->n_entries, at = GN_BISECT(i, 0, n, strcmp(dir->entries[i].name, name) < 0);
	struct gn_erofs_entry *old = dir->entries;

	p->steps++;
	if (at < n && !strcmp(old[at].name, name))
		return &old[at];
	if (n == dir->cap_entries) {
		dir->cap_entries = 2 * n + 2;
		dir->entries = memcpy(gn_arena_alloc(&p->arena, dir->cap_entries * sizeof(*old)),
				      n ? old : (void *)"", n * sizeof(*old));
	}
	p->n_entries++;
	p->steps += (n - at) / 64;
	memmove(&dir->entries[at + 1], &dir->entries[at], (dir->n_entries++ - at) * sizeof(*old));
	dir->entries[at] = (struct gn_erofs_entry){ .name = gn_arena_copy(&p->arena, name, strlen(name)) };
	return &dir->entries[at];
}

static struct gn_erofs_file *new_directory(struct gn_packed *p, struct gn_erofs_file *parent)
{
	struct gn_erofs_file *dir = gn_arena_alloc(&p->arena, sizeof(*dir));

	*dir = (struct gn_erofs_file){ .mode = S_IFDIR | 0755, .depth = parent ? parent->depth + 1 : 0 };
	entry_in(p, dir, ".")->file = dir;
	entry_in(p, dir, "..")->file = parent ?: dir;
	return dir;
}

/* Move *@dir along @path, following symbolic links within the tree and creating missing directories. */
static int enter(struct gn_packed *p, struct gn_erofs_file **dir, const char *path, unsigned *links)
{
	GN_CLEANUP(gn_free_p) char *copy = gn_strdup(path);
	char *rest = copy;
	int r = 0;

	if (*path == '/')
		*dir = p->root;
	for (const char *name; !r && (name = strsep(&rest, "/"));) {
		if (strlen(name) > NAME_MAX || (*dir)->depth > GN_IMAGE_DEPTH_MAX)
			return -ENAMETOOLONG;
		struct gn_erofs_entry *e = entry_in(p, *dir, *name ? name : ".");

		e->file = e->file ?: new_directory(p, *dir);
		e->layer = p->layer;
		if (S_ISLNK(e->file->mode))
			r = ++*links > LINKS_MAX ? -ELOOP : enter(p, dir, e->file->target, links);
		else if (S_ISDIR(e->file->mode))
			*dir = e->file;
		else
			r = -ENOTDIR;
	}
	return r;
}

/* Find the directory that contains @path, and the name in it, which is "." for the root. */
static int find_parent(struct gn_packed *p, const char *path, struct gn_erofs_file **ret,
		       char name[NAME_MAX + 1])
{
	GN_CLEANUP(gn_free_p) char *parent = gn_path_in_root("", path);
	char *slash = strrchr(parent, '/');

	if (snprintf(name, NAME_MAX + 1, "%s", slash && slash[1] ? slash + 1 : ".") > NAME_MAX)
		return -ENAMETOOLONG;
	*(slash ?: parent) = '\0';
	*ret = p->root;
	return enter(p, ret, parent, &(unsigned){ 0 });
}

/* Remove what the lower layers have put at @name in @dir, or at all names if @name is NULL. */
static void hide(struct gn_packed *p, struct gn_erofs_file *dir, const char *name)
{
	size_t kept = 0;

	p->steps += 1 + dir->n_entries / 4;
	for (const struct gn_erofs_entry *e = dir->entries; e < dir->entries + dir->n_entries; e++) {
		const bool matches =
			(!name || !strcmp(e->name, name)) && strcmp(e->name, ".") && strcmp(e->name, "..");

		if (matches && e->layer == p->layer && S_ISDIR(e->file->mode))
			hide(p, e->file, NULL);
		if (!matches || e->layer == p->layer)
			dir->entries[kept++] = *e;
	}
	dir->n_entries = kept;
}

/* Create the file @e as @name in @dir. A directory keeps its entries. The caller writes a file's contents. */
static struct gn_erofs_file *add(struct gn_packed *p, struct gn_erofs_file *dir, const char *name,
				 const struct gn_tar_entry *e)
{
	struct gn_erofs_entry *entry = entry_in(p, dir, name);

	if (!S_ISDIR(e->mode))
		entry->file = gn_arena_alloc(&p->arena, sizeof(*entry->file));
	else if (!entry->file || !S_ISDIR(entry->file->mode))
		entry->file = new_directory(p, dir);
	struct gn_erofs_file *f = entry->file;

	entry->layer = p->layer;
	f->mode = e->mode;
	f->uid = (uint64_t)e->uid < UINT32_MAX ? (uint32_t)e->uid : NOBODY;
	f->gid = (uint64_t)e->gid < UINT32_MAX ? (uint32_t)e->gid : NOBODY;
	f->mtime = e->mtime;
	f->xattrs_size = f->xattrs_cap = 0;
	f->target = S_ISLNK(e->mode) ? gn_arena_format(&p->arena, "%s", e->symlink ?: "") : NULL;
	f->size = f->target ? strlen(f->target) : S_ISREG(e->mode) ? e->size : 0;
	f->block = f->size ? gn_erofs_next_block(p->fd) : (uint32_t)e->device;
	return f;
}

/* ---- layers ---- */

static int add_hard_link(struct gn_packed *p, struct gn_erofs_file *dir, const char *name, const char *target)
{
	struct gn_erofs_file *from;
	char old[NAME_MAX + 1];
	const int r = find_parent(p, target, &from, old);
	struct gn_erofs_file *f = r ? NULL : entry_in(p, from, old)->file;

	if (!f || S_ISDIR(f->mode))
		return r ?: -ENOENT;
	struct gn_erofs_entry *entry = entry_in(p, dir, name);

	entry->file = f;
	entry->layer = p->layer;
	return 0;
}

static int add_entry(struct gn_packed *p, struct gn_tar *tar, const struct gn_tar_entry *e,
		     struct gn_err *err)
{
	struct gn_erofs_file *dir;
	char name[NAME_MAX + 1];
	const char *attribute;
	const void *value;
	size_t size;

	if (strstr(e->path, GN_AUFS_METADATA) && !gn_ends_with(e->path, GN_OPAQUE_MARKER))
		return 0;
	int r = find_parent(p, e->path, &dir, name);

	if (r || !strcmp(name, "."))
		return r;
	if (!strncmp(name, GN_WHITEOUT, strlen(GN_WHITEOUT))) {
		hide(p, dir, strcmp(name, GN_OPAQUE_MARKER) ? name + strlen(GN_WHITEOUT) : NULL);
		return 0;
	}
	if (e->hard_link)
		return add_hard_link(p, dir, name, e->hard_link);
	if (!(e->mode & S_IFMT) || (S_ISLNK(e->mode) && !*(e->symlink ?: "")))
		return -ENOENT; /* a hard or symbolic link without a target */
	if (S_ISLNK(e->mode) && strlen(e->symlink) >= PATH_MAX)
		return -ENAMETOOLONG;
	struct gn_erofs_file *f = add(p, dir, name, e);

	if (f->size && f->size / GN_EROFS_BLOCK + f->block > INT32_MAX) /* only a sparse file gets this far */
		return -EDQUOT;
	r = f->target ? gn_write_all(p->fd, f->target, f->size)
	    : f->size ? gn_tar_extract(tar, p->fd, err)
		      : 0;
	while (!r && gn_tar_next_xattr(tar, &attribute, &value, &size))
		r = gn_stack_allows_xattr(attribute)
			    ? gn_erofs_add_xattr(&p->arena, f, attribute, value, size)
			    : 0;
	return r;
}

static int visit(void *context, struct gn_tar *tar, const struct gn_tar_entry *e, struct gn_err *err)
{
	struct gn_packed *p = context;
	struct gn_err why = { "" };

	if (p->steps > STEPS_MAX)
		return gn_fail(err, -E2BIG, "refused, because the layer's paths take too long to resolve");
	/* As for an unpacked layer, the size of the cache also bounds the number of entries. */
	const int r = p->n_entries > p->cache->limit / GN_EROFS_BLOCK ? -EDQUOT : add_entry(p, tar, e, &why);

	return r ? gn_fail(err, r, "%.200s: %s", e->path, *why.text ? why.text : strerror(-r)) : 0;
}

int gn_packed_add_layer(struct gn_packed *p, struct gn_blob archive, struct gn_sha256 *ret_hash,
			struct gn_err *err)
{
	p->layer++;
	return gn_tar_read(archive, (struct gn_tar_options){ p->cache->limit, -1 }, visit, p, ret_hash, err);
}

/* ---- files of the machine ---- */

/* This includes the link "latest" beside the results. */
static bool is_left_out(const struct gn_image_cache *cache, const struct gn_walk *w)
{
	GN_CLEANUP(gn_close_p) int dir = openat(w->dir, w->name, O_PATH | O_DIRECTORY | O_CLOEXEC);
	struct stat st;

	return dir >= 0 &&
	       ((!fstat(cache->dir, &st) && st.st_dev == w->st.st_dev && st.st_ino == w->st.st_ino) ||
		(!faccessat(dir, "topology.yaml", F_OK, 0) && !faccessat(dir, "run.db", F_OK, 0)));
}

static int copy(struct gn_packed *p, const struct gn_walk *w, const char *path)
{
	static const struct timespec never;
	char name[NAME_MAX + 1], target[PATH_MAX] = "";
	const struct gn_tar_entry e = { .symlink = target,
					.mode = w->st.st_mode,
					.uid = w->st.st_uid,
					.gid = w->st.st_gid,
					.mtime = S_ISDIR(w->st.st_mode) ? never : w->st.st_mtim,
					.size = (uint64_t)w->st.st_size };
	GN_CLEANUP(gn_close_p) int from = S_ISREG(e.mode) ? gn_walk_open(w) : -1;
	struct gn_erofs_file *dir;

	if (S_ISREG(e.mode) ? from < 0 : S_ISLNK(e.mode) && readlinkat(w->fd, "", target, PATH_MAX - 1) < 0)
		return -errno;
	const int r = find_parent(p, path, &dir, name);
	struct gn_erofs_file *f = r ? NULL : add(p, dir, name, &e);
	off_t done = 0;

	if (r || from < 0)
		return r ?: gn_write_all(p->fd, target, f->size);
	for (ssize_t n = 1; n && (uint64_t)done < e.size;)
		if ((n = sendfile(p->fd, from, &done, e.size - (uint64_t)done)) < 0)
			return -errno;
	f->size = (uint64_t)done; /* the file may have shrunk */
	return 0;
}

int gn_packed_scan(struct gn_packed *p, const struct gn_image_cache *cache, const char *const *paths,
		   struct gn_sha256 *ret, struct gn_err *err)
{
	uint64_t bytes = 0;
	SHA2_CTX hash;

	SHA256Init(&hash);
	for (; *paths; paths++) {
		GN_WALK (w, AT_FDCWD, *paths, false) {
			const struct stat *st = &w.st;
			const int64_t facts[] = { st->st_mode,	       st->st_uid,  st->st_gid,
						  (int64_t)st->st_ino, st->st_size, st->st_ctim.tv_sec,
						  st->st_ctim.tv_nsec };
			/* Only the first three count for a directory, which a new result changes. */
			const size_t size = S_ISDIR(st->st_mode) ? 3 * sizeof(*facts) : sizeof(facts);
			GN_CLEANUP(gn_free_p) char *path = gn_format("%s%s", *paths, w.path);

			if (!w.error && (w.is_leaving || (w.skip = w.depth && is_left_out(cache, &w))))
				continue;
			if ((bytes += (uint64_t)st->st_size) > cache->limit)
				return gn_fail(err, -EFBIG,
					       "with %s, the files exceed the %.1f MB of the image cache; "
					       "mount less, or raise " GN_IMAGE_CACHE_VARIABLE,
					       *paths, (double)cache->limit / 1e6);
			const int r = w.error ?: p ? copy(p, &w, path) : 0;

			if (r)
				return gn_fail(err, r, "cannot copy %s: %s; %s", path, strerror(-r),
					       r == -ENOSPC || r == -EDQUOT
						       ? "free some space, or mount less"
						       : "make it readable, or mount less");
			SHA256Update(&hash, (const uint8_t *)path, strlen(path) + 1);
			SHA256Update(&hash, (const uint8_t *)facts, size);
		}
	}
	SHA256End(&hash, ret->text);
	return 0;
}

/* ---- the file in the cache ---- */

int gn_packed_init(struct gn_packed *p, const struct gn_image_cache *cache, struct gn_err *err)
{
	*p = (struct gn_packed){ .cache = cache, .work.fd = -1, .fd = -1 };
	p->root = new_directory(p, NULL);
	const int r = gn_work_dir_create(cache, &p->work, err);

	if (!r && (p->fd = openat(p->work.fd, GN_PACKED_FILE, O_WRONLY | O_CREAT | O_CLOEXEC, 0600)) < 0)
		return gn_fail(err, -errno, "cannot write to %s: %m", cache->path);
	return r;
}

int gn_packed_finish(struct gn_packed *p, const char *key, struct gn_err *err)
{
	const int r = gn_erofs_finish(p->fd, p->root);
	struct stat st = { 0 };

	fstat(p->fd, &st);
	return r ? gn_fail(err, r, "cannot write to %s: %s", p->cache->path, strerror(-r))
		 : gn_image_cache_add_layer(p->cache, &p->work, key, (uint64_t)st.st_blocks * 512, err);
}

void gn_packed_done(struct gn_packed *p)
{
	gn_close_p(&p->fd);
	gn_work_dir_remove(&p->work);
	gn_arena_done(&p->arena);
}
