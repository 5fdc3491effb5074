/* SPDX-License-Identifier: MIT */
#include "image/layers.h"

#include <fcntl.h>
#include <sha2.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/sysmacros.h>
#include <sys/xattr.h>

#include "image/image.h"
#include "util/json_fields.h"
#include "util/log.h"

struct layer_job {
	struct gn_blob archive;
	const struct gn_container_ids *ids;
	struct gn_stack stack; /* its top layer is empty and belongs to root of the container */
	uint64_t limit;	       /* for @bytes, and for the uncompressed archive */

	uint64_t bytes;		  /* result: an estimate of the disk space */
	struct gn_sha256 diff_id; /* result: the hash of the uncompressed archive */
};

#define WHITEOUT      ".wh."
#define AUFS_METADATA ".wh..wh."
#define OPAQUE_MARKER ".wh..wh..opq"

/* Every entry counts as at least one block, so the size limit also bounds the number of entries. */
enum { ENTRY_BYTES = 4096, NOBODY = 65534 };

struct unpacker {
	struct layer_job *job;
	struct gn_tar *tar;
	const struct gn_tar_entry *entry;
	uint64_t unmapped_owners, lost_xattrs, lost_devices;
};

/* The place of an entry. */
struct place {
	char parent[PATH_MAX];
	char name[NAME_MAX + 1]; /* empty for the root */
};

static int fail(int code, struct gn_err *err)
{
	switch (code) {
	case 0:
		return 0;
	case -EXDEV:
		return gn_fail(err, code,
			       "refused, because the path follows a symbolic link out of the image");
	case -E2BIG:
		return gn_fail(err, code, "refused, because the layer's paths take too long to resolve");
	case -ENOTSUP:
		return gn_fail(err, code,
			       "the cache's file system cannot record deleted files; set XDG_CACHE_HOME to a "
			       "directory on ext4, XFS or Btrfs");
	default: /* -EDQUOT is reserved for the limit of the cache */
		return gn_fail(err, code == -EDQUOT ? -ENOSPC : code, "%s", strerror(-code));
	}
}

static bool starts_with(const char *text, const char *start)
{
	return !strncmp(text, start, strlen(start));
}

static int find_place(const char *path, struct place *ret, struct gn_err *err)
{
	ret->parent[0] = '\0';
	ret->name[0] = '\0';
	for (size_t n; *path; path += n + (path[n] == '/')) {
		n = strcspn(path, "/");
		if (n == 2 && starts_with(path, ".."))
			return gn_fail(err, -EPERM, "refused, because the path contains \"..\"");
		if (!n || (n == 1 && *path == '.'))
			continue;
		if (n > NAME_MAX || (*ret->name && gn_stack_append(ret->parent, ret->name)))
			return fail(-ENAMETOOLONG, err);
		*(char *)mempcpy(ret->name, path, n) = '\0';
	}
	return 0;
}

static bool is_in_dev(const struct place *p)
{
	return !strcmp(p->parent, "dev") || starts_with(p->parent, "dev/");
}

/* ---- attributes ---- */

static uint32_t map_id(int64_t id, const struct gn_id_range *range)
{
	const uint32_t wanted = id >= 0 && id < GN_NO_ID ? (uint32_t)id : GN_NO_ID;
	const uint32_t choices[] = { wanted, gn_id_usual_slot(range, wanted), NOBODY };

	for (size_t i = 0; i < GN_ARRAY_LEN(choices); i++)
		if (gn_id_on_machine(range, choices[i]) != GN_NO_ID)
			return choices[i];
	return 0;
}

/* The order matters: a change of the owner clears the set-user-ID bit and the file capabilities. */
static int set_attributes(struct unpacker *u, int dir, const char *name)
{
	const struct gn_tar_entry *e = u->entry;
	const uid_t uid = map_id(e->uid, &u->job->ids->users);
	const gid_t gid = map_id(e->gid, &u->job->ids->groups);
	const mode_t lost = (uid == e->uid ? 0 : S_ISUID) | (gid == e->gid || S_ISDIR(e->mode) ? 0 : S_ISGID);
	const char *attribute;
	const void *value;
	size_t size;

	u->unmapped_owners +=
		(uid != e->uid && (!uid || uid == NOBODY)) || (gid != e->gid && (!gid || gid == NOBODY));
	if (fchownat(dir, name, uid, gid, AT_SYMLINK_NOFOLLOW) ||
	    (!S_ISLNK(e->mode) && fchmodat(dir, name, e->mode & ALLPERMS & ~lost, 0)))
		return -errno;
	while (gn_tar_next_xattr(u->tar, &attribute, &value, &size))
		if (gn_stack_allows_xattr(attribute))
			u->lost_xattrs += fchdir(dir) || lsetxattr(name, attribute, value, size, 0);
	return utimensat(dir, name, (struct timespec[]){ e->mtime, e->mtime }, AT_SYMLINK_NOFOLLOW) ? -errno
												    : 0;
}

/* ---- the types of entries ---- */

static int add_file(struct unpacker *u, int dir, const char *name, struct gn_err *err)
{
	struct layer_job *job = u->job;
	struct stat st;

	if (!u->entry->sparse && u->entry->size > job->limit - job->bytes)
		return gn_fail(err, -EDQUOT, "the file is too large");
	GN_CLEANUP(gn_close_p) int fd = openat(dir, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	const int r = fd < 0 ? fail(-errno, err) : gn_tar_extract(u->tar, fd, err);
	const uint64_t bytes =
		u->entry->sparse && !fstat(fd, &st) ? (uint64_t)st.st_blocks * 512 : u->entry->size;

	job->bytes += bytes ? (bytes - 1) / ENTRY_BYTES * ENTRY_BYTES : 0;
	return r;
}

/* Open the directory of the top layer that has the @target of a hard link. The target is copied if it is in a
 * lower layer, because other images share that layer. */
static int open_target(struct layer_job *job, const struct place *target, struct stat *ret)
{
	char path[PATH_MAX];
	struct stat in_top;
	int r = gn_stack_resolve(&job->stack, target->parent, path);

	if (!r)
		r = gn_stack_append(path, target->name);
	GN_CLEANUP(gn_close_p) int from = r ? r : gn_stack_find(&job->stack, path, ret);

	if (from < 0 || S_ISDIR(ret->st_mode))
		return from < 0 ? from : -ENOENT;
	GN_CLEANUP(gn_close_p) int dir = gn_stack_enter(&job->stack, target->parent, path);

	if (dir < 0 || !fstatat(dir, target->name, &in_top, AT_SYMLINK_NOFOLLOW))
		return gn_steal_fd(&dir);
	job->bytes += (uint64_t)ret->st_size;
	r = job->bytes > job->limit ? -EFBIG : gn_stack_copy_up(from, dir, target->name, ret);
	if (!r && fstatat(dir, target->name, ret, AT_SYMLINK_NOFOLLOW))
		r = -errno;
	return r ? r : gn_steal_fd(&dir);
}

static int add_hard_link(struct unpacker *u, int dir, const char *name, struct gn_err *err)
{
	struct place target;
	struct stat st, old;
	int r = find_place(u->entry->hard_link, &target, err);
	GN_CLEANUP(gn_close_p) int from = r || !*target.name ? -ENOENT : open_target(u->job, &target, &st);

	if (!r && from == -ENOENT && is_in_dev(&target))
		return 0; /* a device that was left out */
	if (from == -ENOENT || from == -EXDEV)
		return gn_fail(
			err, -EPERM,
			"refused, because it is a hard link to %.200s, which is not a file of the image",
			u->entry->hard_link);
	if (from < 0)
		return fail(from, err);
	if (!fstatat(dir, name, &old, AT_SYMLINK_NOFOLLOW) && old.st_ino == st.st_ino)
		return 0;
	r = gn_stack_unlink(dir, name);
	return fail(r ? r : linkat(from, target.name, dir, name, 0) ? -errno : 0, err);
}

/* No device is ever created. A container gets its own /dev, and some images have copies of null, zero, full,
 * random, urandom and tty for a chroot. */
static int skip_device(struct unpacker *u, const struct place *p, struct gn_err *err)
{
	const unsigned high = major(u->entry->device), low = minor(u->entry->device);
	const bool harmless =
		(high == 1 && (low == 3 || low == 5 || (low >= 7 && low <= 9))) || (high == 5 && !low);

	if (is_in_dev(p))
		return 0;
	if (!S_ISCHR(u->entry->mode) || !harmless)
		return gn_fail(err, -EPERM, "refused, because it is a device (%u:%u) outside /dev", high,
			       low);
	u->lost_devices++;
	return 0;
}

static int add_whiteout(struct gn_stack *s, int dir, const char *name, char *path, struct gn_err *err)
{
	if (!*name || !strcmp(name, ".") || !strcmp(name, ".."))
		return gn_fail(err, -EPERM, "refused, because the whiteout names no file");
	const int r = gn_stack_append(path, name);

	return fail(r ? r : gn_stack_whiteout(s, dir, name, path), err);
}

/* Add the entry as @name to the directory @dir, whose resolved path is @path. */
static int add(struct unpacker *u, int dir, const char *name, char *path, struct gn_err *err)
{
	const struct gn_tar_entry *e = u->entry;

	if (!strcmp(name, OPAQUE_MARKER))
		return fail(gn_stack_make_opaque(dir, "."), err);
	if (starts_with(name, WHITEOUT))
		return add_whiteout(&u->job->stack, dir, name + strlen(WHITEOUT), path, err);
	if (e->hard_link)
		return add_hard_link(u, dir, name, err);
	int r = fail(S_ISDIR(e->mode) ? gn_stack_mkdir(dir, name) : gn_stack_unlink(dir, name), err);

	if (r)
		return r;
	if (S_ISREG(e->mode))
		r = add_file(u, dir, name, err);
	else if (S_ISLNK(e->mode) && e->symlink)
		r = symlinkat(e->symlink, dir, name) ? fail(-errno, err) : 0;
	else if (S_ISFIFO(e->mode))
		r = mkfifoat(dir, name, 0600) ? fail(-errno, err) : 0;
	else if (!S_ISDIR(e->mode))
		r = gn_fail(err, -EBADMSG, "unknown type of file");
	return r ? r : fail(set_attributes(u, dir, name), err);
}

static int unpack_entry(struct unpacker *u, struct gn_err *err)
{
	struct layer_job *job = u->job;
	char path[PATH_MAX];
	struct place p;
	struct stat before;
	int r = find_place(u->entry->path, &p, err);

	if (r || !*p.name || starts_with(p.parent, AUFS_METADATA) ||
	    (starts_with(p.name, AUFS_METADATA) && strcmp(p.name, OPAQUE_MARKER)))
		return r;
	if ((S_ISCHR(u->entry->mode) || S_ISBLK(u->entry->mode)) && !starts_with(p.name, WHITEOUT))
		return skip_device(u, &p, err);
	job->stack.made_directories = 0;
	GN_CLEANUP(gn_close_p) int dir = gn_stack_enter(&job->stack, p.parent, path);

	if (dir < 0 || fstat(dir, &before))
		return fail(dir < 0 ? dir : -errno, err);
	r = add(u, dir, p.name, path, err);
	futimens(dir, (struct timespec[]){ before.st_mtim, before.st_mtim });
	job->bytes += job->stack.made_directories * ENTRY_BYTES;
	return r;
}

static int visit(void *context, struct gn_tar *tar, const struct gn_tar_entry *e, struct gn_err *err)
{
	struct unpacker *u = context;

	u->tar = tar;
	u->entry = e;
	u->job->bytes += ENTRY_BYTES;
	int r = u->job->bytes > u->job->limit ? 0 : unpack_entry(u, err);

	if (u->job->bytes > u->job->limit)
		r = gn_fail(err, -EDQUOT, "the layer is too large");
	return r ? gn_wrap(err, r, "%.200s", e->path) : 0;
}

static void warn(uint64_t count, const char *text)
{
	if (count)
		gn_log(GN_LOG_WARNING, "%s (%llu in this layer)", text, (unsigned long long)count);
}

static int unpack_as_root(const void *context, struct gn_err *err)
{
	struct unpacker u = { .job = *(struct layer_job *const *)context };
	const struct gn_stack *stack = &u.job->stack;

	/* An ordinary user could not give the directory to a subordinate ID. */
	if (u.job->ids->users.n_moved && fchown(stack->layers[stack->n_layers - 1], 0, 0))
		return gn_fail(err, -errno, "cannot change the owner of a directory in the cache: %m");
	const int r = gn_tar_read(u.job->archive, (struct gn_tar_options){ u.job->limit, -1 }, visit, &u,
				  &u.job->diff_id, err);

	if (r)
		return r;
	warn(u.job->ids->users.count ? u.unmapped_owners : 0,
	     "files whose owner has no ID in containers got another owner");
	warn(u.lost_xattrs, "extended attributes that the cache's file system rejects were left out");
	warn(u.lost_devices, "devices outside /dev were left out");
	return 0;
}

/* Unpack u->archive in a child process that is root of a container. Return: 0, -EDQUOT if the layer exceeds
 * the limit, or another -Exxx. After a failure, the caller removes the top layer. */
static int unpack_in_child(struct layer_job *u, struct gn_err *err)
{
	struct layer_job *shared =
		mmap(NULL, sizeof(*u), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	if (shared == MAP_FAILED)
		return gn_fail(err, -ENOMEM, "out of memory");
	*shared = *u;
	const int r = gn_run_as_container_root(u->ids, unpack_as_root, &shared, err);

	u->bytes = shared->bytes;
	u->stack.used_lower = shared->stack.used_lower;
	memcpy(u->diff_id.text, shared->diff_id.text, GN_SHA256_DIGITS);
	munmap(shared, sizeof(*u));
	return r;
}

/* ---- the cache ---- */

#define CACHE_FORMAT 1

/* An overlay needs a lower layer, so an image without any gets an empty one. */
static const struct gn_image_file empty_layer = {
	.diff_id = "sha256:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
};

struct progress {
	const struct gn_fetch *request;
	const struct gn_bundle *bundle;
	uint32_t n_layers;
	struct gn_stack stack;
	struct gn_layer_keys keys; /* of the current layer */
	uint64_t bytes;
};

static void hash_range(SHA2_CTX *hash, const struct gn_id_range *range)
{
	SHA256Update(hash, (const uint8_t *)range, offsetof(struct gn_id_range, n_moved));
	SHA256Update(hash, (const uint8_t *)range->moved, range->n_moved * sizeof(*range->moved));
}

struct gn_sha256 gn_layers_key(const struct gn_container_ids *ids, const char *text)
{
	struct gn_sha256 key;
	SHA2_CTX hash;

	SHA256Init(&hash);
	SHA256Update(&hash, &(uint8_t){ CACHE_FORMAT }, 1);
	hash_range(&hash, &ids->users);
	hash_range(&hash, &ids->groups);
	SHA256Update(&hash, (const uint8_t *)text, strlen(text));
	SHA256End(&hash, key.text);
	return key;
}

/* A plain archive needs no check here, because unpacking compares it with the diff ID. */
static int check_compressed(const struct gn_image_file *file, struct gn_blob blob, struct gn_err *err)
{
	struct gn_sha256 hash;

	if (!file->digest || !strcmp(file->digest, file->diff_id))
		return 0;
	if (gn_sha256_of_part(blob.fd, (off_t)blob.offset, (off_t)blob.size, &hash))
		return gn_fail(err, -EIO, "cannot read %.200s", file->path);
	return gn_digest_check("the file", file->digest, &hash, err);
}

static int make_root(int entry, const struct gn_container_ids *ids, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p)
	int fd =
		mkdirat(entry, "root", 0700) ? -1 : openat(entry, "root", O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0 || fchown(fd, ids->users.root, ids->groups.root) || fchmod(fd, 0755) ||
	    fchmod(entry, 0755))
		return gn_fail(err, -errno, "cannot create a directory in the cache: %m");
	return gn_steal_fd(&fd);
}

/* Return: a descriptor that holds the new layer, whose key is s->keys.found; or -Exxx. */
static int unpack(struct progress *s, const struct gn_image_file *file, struct gn_err *err)
{
	GN_CLEANUP(gn_work_dir_remove) struct gn_work_dir work = { NULL, -1 };
	struct layer_job u = { .archive.fd = -1,
			       .ids = s->request->ids,
			       .stack = s->stack,
			       .limit = s->request->cache->limit - s->bytes };
	int r = gn_work_dir_create(s->request->cache, &work, err);
	GN_CLEANUP(gn_close_p) int root = r ? r : make_root(work.fd, u.ids, err);

	if (root < 0 || (file->path && (r = gn_bundle_find(s->bundle, file->path, &u.archive, err))))
		return root < 0 ? root : r;
	GN_CLEANUP(gn_close_p) int archive GN_UNUSED = u.archive.fd;

	u.stack.layers[u.stack.n_layers++] = root;
	if (file->path) {
		gn_log(GN_LOG_INFO, "unpacking layer %u of %u of %s (%.1f MB)", u.stack.n_layers, s->n_layers,
		       s->request->source->text, (double)u.archive.size / 1e6);
		if ((r = check_compressed(file, u.archive, err)) || (r = unpack_in_child(&u, err)) ||
		    (r = gn_digest_check("the content", file->diff_id, &u.diff_id, err)))
			return r;
	}
	s->keys.found = u.stack.used_lower ? s->keys.chain.text : s->keys.own.text;
	return gn_image_cache_add_layer(s->request->cache, &work, s->keys.found, u.bytes, err);
}

static int skip_entry(void *context GN_UNUSED, struct gn_tar *tar GN_UNUSED,
		      const struct gn_tar_entry *e GN_UNUSED, struct gn_err *err GN_UNUSED)
{
	return 0;
}

/* Like unpack(), but verify the archive and keep it as it is. */
static int keep_archive(struct progress *s, const struct gn_image_file *file, struct gn_err *err)
{
	GN_CLEANUP(gn_work_dir_remove) struct gn_work_dir work = { NULL, -1 };
	const struct gn_tar_options options = { s->request->cache->limit, -1 };
	struct gn_blob blob = { .fd = -1 };
	struct gn_sha256 hash;
	int r = file->path ? gn_bundle_find(s->bundle, file->path, &blob, err) : 0;
	GN_CLEANUP(gn_close_p) int archive = blob.fd;

	if (r || (r = check_compressed(file, blob, err)) ||
	    (r = gn_tar_read(blob, options, skip_entry, NULL, &hash, err)) ||
	    (r = gn_digest_check("the content", file->diff_id, &hash, err)) ||
	    (r = gn_work_dir_create(s->request->cache, &work, err)))
		return r;
	GN_CLEANUP(gn_close_p) int copy = openat(work.fd, "archive", O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	const off_t end = (off_t)(blob.offset + blob.size);

	for (off_t at = (off_t)blob.offset; copy < 0 || at < end;)
		if (copy < 0 || sendfile(copy, archive, &at, (size_t)(end - at)) <= 0)
			return gn_fail(err, -EIO, "cannot write to the cache: %m");
	s->keys.found = s->keys.own.text;
	return gn_image_cache_add_layer(s->request->cache, &work, s->keys.found, blob.size, err);
}

/* An overlay refuses a layer that occurs twice, so only the upper occurrence stays. An overlay also ignores
 * that the root of a layer is opaque, so the layers below such a layer are dropped. */
static void drop_hidden(json_t *list, const char *key, bool opaque)
{
	for (size_t i = json_array_size(list); i--;)
		if (opaque || !strcmp(gn_json_get_str(json_array_get(list, i), "key"), key))
			json_array_remove(list, i);
}

int gn_layers_hold_next(const struct gn_fetch *request, struct gn_layer_keys *keys, const char *diff_id)
{
	char chain[2 * sizeof(struct gn_sha256) + GN_DIGEST_PREFIX_LENGTH];

	snprintf(chain, sizeof(chain), "%s %s", keys->chain.text, diff_id);
	keys->chain = gn_layers_key(request->ids, chain);
	keys->own = gn_layers_key(request->ids, diff_id);
	const int held = gn_image_cache_hold(request->cache, keys->found = keys->own.text);

	return held < 0 ? gn_image_cache_hold(request->cache, keys->found = keys->chain.text) : held;
}

static int add_layer(struct progress *s, const struct gn_image_file *file, json_t *list, struct gn_err *err)
{
	const bool as_archive = s->request->ids == &gn_image_as_archives;
	int held = gn_layers_hold_next(s->request, &s->keys, file->diff_id);

	if (held < 0 && (held = as_archive ? keep_archive(s, file, err) : unpack(s, file, err)) < 0)
		return held;
	s->bytes += gn_image_cache_layer_size(s->request->cache, s->keys.found);
	if (s->bytes > s->request->cache->limit)
		return -EDQUOT;
	if (!as_archive) {
		const int root = openat(held, "root", O_RDONLY | O_DIRECTORY | O_CLOEXEC);

		if (root < 0)
			return gn_fail(err, -errno, "the cache is damaged (%m); run `gossipnet cache clear`");
		s->stack.layers[s->stack.n_layers++] = root;
		drop_hidden(list, s->keys.found, gn_stack_is_opaque(root));
	}
	gn_json_add(list, NULL, json_pack("{ss ss}", "key", s->keys.found, "diff_id", file->diff_id));
	return 0;
}

int gn_layers_add(const struct gn_fetch *request, const struct gn_manifest *m, const struct gn_bundle *bundle,
		  json_t *list, struct gn_err *err)
{
	struct progress s = { .request = request, .bundle = bundle, .n_layers = m->n_layers };

	for (uint32_t i = 0; i < m->n_layers; i++) {
		const int r = add_layer(&s, &m->layers[i], list, err);

		if (r)
			return gn_wrap(err, r, "layer %u", i + 1);
	}
	return m->n_layers ? 0 : add_layer(&s, &empty_layer, list, err);
}
