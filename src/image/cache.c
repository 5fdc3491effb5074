/* SPDX-License-Identifier: MIT */
#include "image/cache.h"

#include <fcntl.h>
#include <pwd.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>

#include "store/directory.h"
#include "store/tree.h"
#include "util/compat.h"
#include "util/held_dir.h"
#include "util/json_fields.h"
#include "util/log.h"

#define DEFAULT_LIMIT (UINT64_C(10) << 30)

enum { RECORDS_MAX = 1000, ATTEMPTS = 8 };

/* If sudo has kept the user's $HOME, root uses its own home, because its layers have other owners. */
static char *find_path(void)
{
	GN_CLEANUP(gn_free_p) char *base = gn_cache_dir();
	const struct passwd *user = base ? NULL : getpwuid(geteuid());

	if (user && !access(user->pw_dir, W_OK))
		return gn_format("%s/.cache/gossipnet/images", user->pw_dir);
	return base ? gn_format("%s/images", base) : NULL;
}

int gn_image_cache_open(struct gn_image_cache *c, bool create, struct gn_err *err)
{
	static const char *const parts[] = { "layers", "records", "tmp" };
	struct stat st;
	int r = gn_cache_parse_limit(GN_IMAGE_CACHE_VARIABLE, DEFAULT_LIMIT, &c->limit, err);

	if (!r && !(c->path = find_path()))
		r = gn_fail(err, -ENOENT,
			    "no usable cache directory; set XDG_CACHE_HOME to a directory that you own");
	if (r || (create && (r = gn_mkdir_above(c->path, &(unsigned){ 0 }, err))))
		return r;
	if (create && mkdir(c->path, 0700) && errno != EEXIST)
		return gn_fail(err, -errno, "cannot create %s: %m", c->path);
	c->dir = open(c->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (c->dir < 0 || fstat(c->dir, &st))
		return !create && errno == ENOENT ? 0 : gn_fail(err, -errno, "cannot open %s: %m", c->path);
	/* Layers contain set-user-ID programs and world-writable directories. */
	if (st.st_uid != geteuid() || ((st.st_mode & 077) && fchmod(c->dir, 0700)))
		return gn_fail(err, -EPERM,
			       "%s is not private; set XDG_CACHE_HOME to a directory that you own", c->path);
	for (size_t i = 0; create && i < GN_ARRAY_LEN(parts); i++)
		if (mkdirat(c->dir, parts[i], 0755) && errno != EEXIST)
			return gn_fail(err, -errno, "cannot create %s/%s: %m", c->path, parts[i]);
	return 0;
}

void gn_image_cache_close(struct gn_image_cache *c)
{
	gn_close_p(&c->dir);
	free(c->path);
}

/* ---- temporary directories ---- */

int gn_work_dir_create(const struct gn_image_cache *c, struct gn_work_dir *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/tmp/XXXXXX", c->path);
	const int fd = gn_held_dir_create(path);

	if (fd < 0)
		return gn_fail(err, fd, "cannot create a directory in %s/tmp: %s", c->path, strerror(-fd));
	*ret = (struct gn_work_dir){ gn_steal_ptr(&path), fd };
	return 0;
}

static void remove_work_dir(const char *path)
{
	gn_tree_remove(path);
	if (!access(path, F_OK))
		gn_log(GN_LOG_WARNING,
		       "cannot remove %s; if your range in /etc/subuid has changed, remove it as root", path);
}

void gn_work_dir_remove(struct gn_work_dir *w)
{
	if (w->path)
		remove_work_dir(w->path);
	free(w->path);
	gn_close_p(&w->fd);
}

static void remove_abandoned(const struct gn_image_cache *c)
{
	GN_CLEANUP(gn_free_p) char *tmp = gn_format("%s/tmp", c->path);

	gn_held_dir_sweep(tmp, "*", remove_work_dir);
}

/* ---- layers and records ---- */

struct entry_path {
	char text[16 + GN_SHA256_DIGITS];
};

static struct entry_path entry_path(const char *part, const char *key)
{
	struct entry_path path;

	snprintf(path.text, sizeof(path.text), "%s/%.64s", part, key);
	return path;
}

int gn_image_cache_hold(const struct gn_image_cache *c, const char *key)
{
	if (!*key || key[strspn(key, "0123456789abcdef")]) /* a replay takes keys from a result */
		return -ENOENT;
	const int fd = gn_held_dir_lock(c->dir, entry_path("layers", key).text, LOCK_SH);

	if (fd >= 0)
		futimens(fd, NULL);
	return fd;
}

int gn_image_cache_add_layer(const struct gn_image_cache *c, struct gn_work_dir *w, const char *key,
			     uint64_t bytes, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int size = openat(w->fd, "size", O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	int r = size < 0 || dprintf(size, "%llu\n", (unsigned long long)bytes) < 0 ? -errno : -ENOENT;

	for (int i = 0; r == -ENOENT && i < ATTEMPTS; i++) {
		if (!renameat(AT_FDCWD, w->path, c->dir, entry_path("layers", key).text)) {
			free(gn_steal_ptr(&w->path));
			return gn_steal_fd(&w->fd);
		}
		r = errno == ENOTEMPTY || errno == EEXIST ? gn_image_cache_hold(c, key) : -errno;
	}
	return r < 0 ? gn_fail(err, r, "cannot add a layer to %s: %s", c->path, strerror(-r)) : r;
}

/* Return 0 if @path is not a layer, and otherwise the layer's size, which is at least 1. */
static uint64_t read_size(const char *path)
{
	GN_CLEANUP(gn_free_p) char *name = gn_format("%s/size", path);
	GN_CLEANUP(gn_fclose_p) FILE *f = fopen(name, "re");
	unsigned long long bytes;

	return !f ? 0 : fscanf(f, "%llu", &bytes) == 1 && bytes ? bytes : 1;
}

uint64_t gn_image_cache_layer_size(const struct gn_image_cache *c, const char *key)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/layers/%s", c->path, key);

	return read_size(path);
}

json_t *gn_image_cache_read(const struct gn_image_cache *c, const char *key)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/records/%s", c->path, key);

	return !utimensat(AT_FDCWD, path, NULL, 0) ? json_load_file(path, 0, NULL) : NULL;
}

int gn_image_cache_write(const struct gn_image_cache *c, const char *key, const json_t *record,
			 struct gn_err *err)
{
	GN_CLEANUP(gn_work_dir_remove) struct gn_work_dir w = { NULL, -1 };
	const int r = gn_work_dir_create(c, &w, err);
	GN_CLEANUP(gn_free_p) char *path = r ? NULL : gn_format("%s/record", w.path);

	if (!r && (json_dump_file(record, path, JSON_COMPACT) ||
		   renameat(AT_FDCWD, path, c->dir, entry_path("records", key).text)))
		return gn_fail(err, -EIO, "cannot write to %s: %m", c->path);
	return r;
}

int gn_image_cache_lock(const struct gn_image_cache *c, const char *key, const char *name, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int fd = openat(c->dir, "lock", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	struct flock byte = { .l_type = F_WRLCK, .l_len = 1 };

	byte.l_start = (off_t)(gn_hash_bytes(GN_HASH_START, key, strlen(key)) >> 34);
	if (fd >= 0 && !fcntl(fd, F_OFD_SETLK, &byte))
		return gn_steal_fd(&fd);
	if (fd >= 0)
		gn_log(GN_LOG_INFO, "waiting for another process that fetches %s", name);
	if (fd < 0 || TEMP_FAILURE_RETRY(fcntl(fd, F_OFD_SETLKW, &byte)))
		return gn_fail(err, -errno, "cannot lock %s: %m", c->path);
	return gn_steal_fd(&fd);
}

/* ---- eviction and listing ---- */

static int scan(const struct gn_image_cache *c, const char *part, struct gn_cache *ret, struct gn_err *err)
{
	ret->dir = gn_format("%s/%s", c->path, part);
	return gn_cache_scan(ret, read_size, err);
}

/* Return the size of the image, or 0 if one of its layers is missing. */
static uint64_t image_size(const struct gn_image_cache *c, const json_t *record)
{
	const json_t *layers = json_object_get(record, "layers");
	uint64_t total = 0;

	for (size_t i = 0; i < json_array_size(layers); i++) {
		const char *key = gn_json_get_str(json_array_get(layers, i), "key");
		const uint64_t bytes = gn_image_cache_layer_size(c, key);

		if (!bytes)
			return 0;
		if (strcmp(key, gn_json_get_str(json_array_get(layers, i + 1), "key")))
			total += bytes; /* all layers of a packed image have one key */
	}
	return total;
}

static bool evict(const struct gn_image_cache *c, const char *path)
{
	GN_CLEANUP(gn_work_dir_remove)
	struct gn_work_dir w = { NULL, gn_held_dir_lock(AT_FDCWD, path, LOCK_EX | LOCK_NB) };

	if (w.fd >= 0)
		w.path = gn_format("%s/tmp/%08x", c->path, arc4random());
	return w.fd == -ENOENT || (w.path && !rename(path, w.path));
}

void gn_image_cache_trim(const struct gn_image_cache *c, uint64_t limit)
{
	GN_CLEANUP(gn_cache_done) struct gn_cache layers = { 0 }, records = { 0 };

	remove_abandoned(c);
	if (scan(c, "layers", &layers, NULL) || scan(c, "records", &records, NULL))
		return;
	for (size_t i = layers.n; i-- && (!limit || layers.bytes > limit);)
		if (evict(c, layers.entries[i].path))
			layers.bytes -= layers.entries[i].bytes;
	for (size_t i = 0; i < records.n; i++) {
		json_auto_t *record = json_load_file(records.entries[i].path, 0, NULL);

		if (i >= RECORDS_MAX || !image_size(c, record))
			unlink(records.entries[i].path);
	}
}

int gn_image_cache_list(const struct gn_image_cache *c,
			void (*visit)(const struct gn_cached_image *image, size_t index),
			struct gn_image_cache_usage *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_cache_done) struct gn_cache layers = { 0 }, records = { 0 };
	size_t images = 0;
	int r = scan(c, "layers", &layers, err);

	if (r || (r = scan(c, "records", &records, err)))
		return r;
	for (size_t i = 0; i < records.n; i++) {
		json_auto_t *record = json_load_file(records.entries[i].path, 0, NULL);
		const struct gn_cached_image image = { gn_json_get_str(record, "name"),
						       gn_json_get_str(record, "id"), image_size(c, record),
						       records.entries[i].used };

		if (image.bytes && visit)
			visit(&image, images);
		images += image.bytes > 0;
	}
	*ret = (struct gn_image_cache_usage){ images, layers.n, layers.bytes };
	return 0;
}
