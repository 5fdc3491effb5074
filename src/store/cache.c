/* SPDX-License-Identifier: MIT */
#include "store/cache.h"

#include <dirent.h>
#include <fcntl.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>

#include "config/units.h"
#include "store/directory.h"
#include "store/reader.h"
#include "store/tree.h"

enum { ENTRIES_MAX = 1000, ENTRY_LIMIT_DIVISOR = 4 };

/* The files of a cache entry. run.db is required, and report.html can be regenerated from it. */
static const char *const files[] = { "run.db", GN_CAPTURE_FILE, "report.html" };

int gn_cache_parse_limit(const char *variable, uint64_t fallback, uint64_t *ret, struct gn_err *err)
{
	const char *given = getenv(variable), *unit;

	*ret = fallback;
	if (!given || !*given || gn_parse_u64(given, ret) ||
	    gn_unit_parse(GN_QUANTITY_SIZE, given, ret, &unit) == GN_UNIT_OK)
		return 0;
	return gn_fail(err, -EINVAL, "%s=%s: expected a size such as 500m", variable, given);
}

int gn_cache_limit(uint64_t *ret, struct gn_err *err)
{
	struct gn_err why;
	const int r = gn_cache_parse_limit("GOSSIPNET_CACHE_SIZE", UINT64_C(1) << 30, ret, &why);

	return r ? gn_fail(err, r, "%s, or 0 to disable the cache", why.text) : 0;
}

char *gn_cache_dir(void)
{
	const char *xdg = getenv("XDG_CACHE_HOME"), *home = getenv("HOME");
	const char *base = xdg && *xdg == '/' ? xdg : home;
	GN_CLEANUP(gn_free_p)
	char *dir =
		base && *base == '/' ? gn_format("%s%s/gossipnet", base, base == xdg ? "" : "/.cache") : NULL;
	GN_CLEANUP(gn_free_p) char *ancestor = gn_strdup(dir);
	struct stat st;

	while (ancestor && stat(ancestor, &st) && strrchr(ancestor, '/') > ancestor)
		*strrchr(ancestor, '/') = '\0';
	return ancestor && !stat(ancestor, &st) &&
			       (st.st_uid == geteuid() || (st.st_uid == 0 && st.st_mode & S_ISVTX))
		       ? gn_steal_ptr(&dir)
		       : NULL;
}

static int open_dir(const char *path)
{
	return open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

static uint64_t bytes_in(const char *dir)
{
	GN_CLEANUP(gn_close_p) int fd = open_dir(dir);
	uint64_t bytes = 0;
	struct stat st;

	for (size_t i = 0; i < GN_ARRAY_LEN(files); i++)
		bytes += fstatat(fd, files[i], &st, 0) ? 0 : (uint64_t)st.st_size;
	return bytes;
}

/* ---- listing and lookup ---- */

static int compare_use(const void *pa, const void *pb)
{
	const struct gn_cache_entry *a = pa, *b = pb;

	return (a->used < b->used) - (a->used > b->used);
}

/* Incomplete entries are listed too, because the process that created them may have been killed. */
static void add_entry(struct gn_cache *c, const char *name, uint64_t (*size_of)(const char *path))
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/%s", c->dir, name);
	struct stat st;

	if (strspn(name, "0123456789abcdef") != GN_SHA256_DIGITS || stat(path, &st))
		return;
	struct gn_cache_entry *e = GN_APPEND(c->entries, c->n, c->cap);

	e->used = (gn_time)st.st_mtim.tv_sec * GN_SEC + (gn_time)st.st_mtim.tv_nsec;
	c->bytes += e->bytes = size_of(path);
	e->path = gn_steal_ptr(&path);
}

int gn_cache_list(struct gn_cache *ret, struct gn_err *err)
{
	int r = gn_cache_limit(&ret->limit, err);

	if (r)
		return r;
	ret->dir = gn_cache_dir();
	if (!ret->dir)
		return gn_fail(err, -ENOENT,
			       "no usable cache directory; set XDG_CACHE_HOME to a directory that you own");
	return gn_cache_scan(ret, bytes_in, err);
}

int gn_cache_scan(struct gn_cache *ret, uint64_t (*size_of)(const char *path), struct gn_err *err)
{
	DIR *d = opendir(ret->dir);

	if (!d)
		return errno == ENOENT ? 0 : gn_fail(err, -errno, "cannot open %s: %m", ret->dir);
	for (const struct dirent *e; (e = readdir(d));)
		add_entry(ret, e->d_name, size_of);
	closedir(d);
	if (ret->n)
		qsort(ret->entries, ret->n, sizeof(*ret->entries), compare_use);
	return 0;
}

void gn_cache_done(struct gn_cache *c)
{
	for (size_t i = 0; i < c->n; i++)
		free(c->entries[i].path);
	free(c->entries);
	free(c->dir);
}

void gn_cache_remove(const char *entry)
{
	GN_CLEANUP(gn_free_p) char *database = gn_format("%s/%s", entry, files[0]);

	/* Removed first: a reader that still finds run.db has already copied the other files. */
	unlink(database);
	gn_tree_remove(entry);
}

/* Opening the database detects a file that was truncated by a crash. */
char *gn_cache_find(const struct gn_sha256 *digest)
{
	GN_CLEANUP(gn_free_p) char *dir = gn_cache_dir();
	GN_CLEANUP(gn_free_p)
	char *path = dir ? gn_format("%s/%s/%s", dir, digest->text, files[0]) : NULL;
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	uint64_t limit;

	if (!path || gn_cache_limit(&limit, NULL) || !limit || gn_run_open(path, &db, NULL))
		return NULL;
	*strrchr(path, '/') = '\0';
	utimensat(AT_FDCWD, path, NULL, 0);
	return gn_steal_ptr(&path);
}

/* ---- copying (not linking, because users may modify their results) ---- */

static bool copy_file(int from, int to, const char *name)
{
	GN_CLEANUP(gn_close_p) int in = openat(from, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);

	if (in < 0)
		return errno == ENOENT && name != files[0];
	GN_CLEANUP(gn_close_p) int out = openat(to, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
	ssize_t n;

	while ((n = sendfile(out, in, NULL, 1 << 30)) > 0)
		continue;
	return n == 0;
}

/* Copy the first @n entries of files[], either all of them or none. */
static bool copy_files(const char *from_path, const char *to_path, size_t n)
{
	GN_CLEANUP(gn_close_p) int from = open_dir(from_path), to = open_dir(to_path);
	bool ok = true;

	for (size_t i = n; ok && i--;)
		ok = copy_file(from, to, files[i]);
	for (size_t i = 0; !ok && i < n; i++)
		unlinkat(to, files[i], 0);
	return ok;
}

bool gn_cache_restore(const struct gn_sha256 *digest, const char *dir, bool with_report)
{
	GN_CLEANUP(gn_free_p) char *entry = gn_cache_find(digest);

	return entry && copy_files(entry, dir, GN_ARRAY_LEN(files) - !with_report);
}

static void evict(struct gn_cache *c, uint64_t bytes)
{
	for (size_t n = c->n; n && (n >= ENTRIES_MAX || c->bytes + bytes > c->limit); n--) {
		gn_cache_remove(c->entries[n - 1].path);
		c->bytes -= c->entries[n - 1].bytes;
	}
}

void gn_cache_store(const struct gn_sha256 *digest, const char *dir)
{
	GN_CLEANUP(gn_cache_done) struct gn_cache c = { 0 };
	/* exists only if a reader kept it open */
	GN_CLEANUP(gn_free_p) char *log = gn_format("%s/run.db-wal", dir);
	const uint64_t bytes = bytes_in(dir);

	if (!access(log, F_OK) || gn_cache_list(&c, NULL) || bytes > c.limit / ENTRY_LIMIT_DIVISOR ||
	    gn_mkdir_parents(c.dir, NULL))
		return;
	GN_CLEANUP(gn_free_p) char *entry = gn_format("%s/%s", c.dir, digest->text);
	GN_CLEANUP(gn_free_p) char *part = gn_format("%s-XXXXXX", entry);

	evict(&c, bytes);
	if (!mkdtemp(part))
		return;
	gn_cache_remove(entry);
	if (!copy_files(dir, part, GN_ARRAY_LEN(files)) || rename(part, entry))
		gn_tree_remove(part);
}
