/* SPDX-License-Identifier: MIT */
#include "store/cache.h"

#include <dirent.h>
#include <fcntl.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>

#include "config/units.h"
#include "store/capture.h"
#include "store/folder.h"
#include "store/reader.h"
#include "store/tree.h"

enum { ENTRIES_MAX = 1000, LARGEST_SHARE = 4 };

/* Without the first there is no result, and the last can be made of it. */
static const char *const files[] = { "run.db", GN_CAPTURE_FILE, "report.html" };

int gn_cache_limit(uint64_t *ret, struct gn_err *err)
{
	const char *given = getenv("GOSSIPNET_CACHE_SIZE"), *unit;

	*ret = UINT64_C(1) << 30;
	if (!given || !*given || gn_whole_parse(given, ret) ||
	    gn_unit_parse(GN_QUANTITY_SIZE, given, ret, &unit) == GN_UNIT_OK)
		return 0;
	return gn_fail(err, -EINVAL,
		       "GOSSIPNET_CACHE_SIZE=%s: a size such as 500m is needed, or 0 for no cache", given);
}

/* The caller's; NULL if there is none, or another user's: sudo may leave $HOME as it is. */
static char *cache_folder(void)
{
	const char *xdg = getenv("XDG_CACHE_HOME"), *home = getenv("HOME");
	const char *base = xdg && *xdg == '/' ? xdg : home;
	GN_CLEANUP(gn_free_p)
	char *folder =
		base && *base == '/' ? gn_format("%s%s/gossipnet", base, base == xdg ? "" : "/.cache") : NULL;
	GN_CLEANUP(gn_free_p) char *above = gn_strdup(folder);
	struct stat st;

	while (above && stat(above, &st) && strrchr(above, '/') > above)
		*strrchr(above, '/') = '\0';
	return above && !stat(above, &st) &&
			       (st.st_uid == geteuid() || (st.st_uid == 0 && st.st_mode & S_ISVTX))
		       ? gn_steal_ptr(&folder)
		       : NULL;
}

static int open_folder(const char *path)
{
	return open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

static uint64_t bytes_in(const char *folder)
{
	GN_CLEANUP(gn_close_p) int fd = open_folder(folder);
	uint64_t bytes = 0;
	struct stat st;

	for (size_t i = 0; i < GN_ARRAY_LEN(files); i++)
		bytes += fstatat(fd, files[i], &st, 0) ? 0 : (uint64_t)st.st_size;
	return bytes;
}

/* ---- what is there ---- */

static int compare_use(const void *pa, const void *pb)
{
	const struct gn_cache_entry *a = pa, *b = pb;

	return (a->used < b->used) - (a->used > b->used);
}

/* Also one that is half made: its maker may have been killed. */
static int add_entry(struct gn_cache *c, const char *name)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/%s", c->folder, name);
	struct stat st;

	if (!path || gn_grow(&c->entries, c->n, &c->cap, sizeof(*c->entries)))
		return -ENOMEM;
	if (strspn(name, "0123456789abcdef") != GN_SHA256_DIGITS || stat(path, &st))
		return 0;
	struct gn_cache_entry *e = &c->entries[c->n++];

	e->used = (gn_time)st.st_mtim.tv_sec * GN_SEC + (gn_time)st.st_mtim.tv_nsec;
	c->bytes += e->bytes = bytes_in(path);
	e->path = gn_steal_ptr(&path);
	return 0;
}

int gn_cache_list(struct gn_cache *ret, struct gn_err *err)
{
	int r = gn_cache_limit(&ret->limit, err);

	if (r)
		return r;
	ret->folder = cache_folder();
	if (!ret->folder)
		return gn_fail(err, -ENOENT,
			       "there is no cache: name a folder of your own in XDG_CACHE_HOME");
	DIR *d = opendir(ret->folder);

	if (!d)
		return errno == ENOENT ? 0 : gn_fail(err, -errno, "%s: %m", ret->folder);
	for (const struct dirent *e; !r && (e = readdir(d));)
		r = add_entry(ret, e->d_name);
	closedir(d);
	if (ret->n)
		qsort(ret->entries, ret->n, sizeof(*ret->entries), compare_use);
	return r ? gn_fail(err, r, "out of memory") : 0;
}

void gn_cache_done(struct gn_cache *c)
{
	for (size_t i = 0; i < c->n; i++)
		free(c->entries[i].path);
	free(c->entries);
	free(c->folder);
}

void gn_cache_remove(const char *entry)
{
	GN_CLEANUP(gn_free_p) char *database = gn_format("%s/%s", entry, files[0]);

	if (database) /* first: who has found it has found the others before */
		unlink(database);
	gn_tree_remove(entry);
}

/* SQLite sees it if a crash has cut the file short. */
char *gn_cache_find(const struct gn_sha256 *digest)
{
	GN_CLEANUP(gn_free_p) char *folder = cache_folder();
	GN_CLEANUP(gn_free_p)
	char *path = folder ? gn_format("%s/%s/%s", folder, digest->text, files[0]) : NULL;
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;
	uint64_t limit;

	if (!path || gn_cache_limit(&limit, NULL) || !limit || gn_run_open(path, &db, NULL))
		return NULL;
	*strrchr(path, '/') = '\0';
	utimensat(AT_FDCWD, path, NULL, 0);
	return gn_steal_ptr(&path);
}

/* ---- copies, not links: people change their results ---- */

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

/* The first @n files: all of them, or none. */
static bool copy_files(const char *from_path, const char *to_path, size_t n)
{
	GN_CLEANUP(gn_close_p) int from = open_folder(from_path), to = open_folder(to_path);
	bool whole = true;

	for (size_t i = n; whole && i--;)
		whole = copy_file(from, to, files[i]);
	for (size_t i = 0; !whole && i < n; i++)
		unlinkat(to, files[i], 0);
	return whole;
}

bool gn_cache_restore(const struct gn_sha256 *digest, const char *folder, bool with_report)
{
	GN_CLEANUP(gn_free_p) char *entry = gn_cache_find(digest);

	return entry && copy_files(entry, folder, GN_ARRAY_LEN(files) - !with_report);
}

static void make_room(struct gn_cache *c, uint64_t bytes)
{
	for (size_t n = c->n; n && (n >= ENTRIES_MAX || c->bytes + bytes > c->limit); n--) {
		gn_cache_remove(c->entries[n - 1].path);
		c->bytes -= c->entries[n - 1].bytes;
	}
}

void gn_cache_keep(const struct gn_sha256 *digest, const char *folder)
{
	GN_CLEANUP(gn_cache_done) struct gn_cache c = { 0 };
	GN_CLEANUP(gn_free_p) char *log = gn_format("%s/run.db-wal", folder); /* a reader has kept it */
	const uint64_t bytes = bytes_in(folder);

	if (!log || !access(log, F_OK) || gn_cache_list(&c, NULL) || bytes > c.limit / LARGEST_SHARE ||
	    gn_folder_make(c.folder, NULL))
		return;
	GN_CLEANUP(gn_free_p) char *entry = gn_format("%s/%s", c.folder, digest->text);
	GN_CLEANUP(gn_free_p) char *part = entry ? gn_format("%s-XXXXXX", entry) : NULL;

	make_room(&c, bytes);
	if (!part || !mkdtemp(part))
		return;
	gn_cache_remove(entry);
	if (!copy_files(folder, part, GN_ARRAY_LEN(files)) || rename(part, entry))
		gn_tree_remove(part);
}
