/* SPDX-License-Identifier: MIT */
#include "store/directory.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "store/reader.h"
#include "store/tree.h"
#include "util/log.h"
#include "util/spawn.h"

/* SQLite limits paths to 512 bytes, including the names of its log and journal files. */
#define DIR_PATH_MAX 490

static const char *const files[] = { "run.db",	      "run.db-wal",  "run.db-shm",  "run.db-journal",
				     "topology.yaml", "log",	     "report.html", "packets.pcapng",
				     GN_START_FAILED, GN_IMAGES_FILE };

/* The directories in which programs and containers write. */
static const char *const trees[] = { "nodes", "volumes" };

/* ---- creating ---- */

/* Remove the files of a run whose names start with @prefix from the directory @dir. */
static void remove_files(const char *dir, const char *prefix)
{
	for (size_t i = 0; i < GN_ARRAY_LEN(files); i++) {
		GN_CLEANUP(gn_free_p) char *file = gn_format("%s/%s", dir, files[i]);

		if (!strncmp(files[i], prefix, strlen(prefix)))
			remove(file); /* run.db-shm may be a directory; see src/store/guard.c */
	}
}

static void remove_run(const char *dir)
{
	for (size_t i = 0; i < GN_ARRAY_LEN(trees); i++) {
		GN_CLEANUP(gn_free_p) char *tree = gn_format("%s/%s", dir, trees[i]);

		gn_tree_remove(tree);
	}
	remove_files(dir, "");
}

/* Return true if @dir holds what gn_result_dir_keep_logs() left, and nothing else. */
static bool holds_failed_start(const char *dir)
{
	DIR *d = opendir(dir);
	bool marked = false, known = true;

	for (const struct dirent *e; d && known && (e = readdir(d));) {
		marked |= !strcmp(e->d_name, GN_START_FAILED);
		known = !strchr(e->d_name, ' ') &&
			gn_has_word(". .. topology.yaml log packets.pcapng nodes volumes " GN_START_FAILED
				    " " GN_IMAGES_FILE,
				    e->d_name);
	}
	if (d)
		closedir(d);
	return marked && known;
}

/* Check and remove through one descriptor, so that nobody can replace @dir with a link in between. */
static void remove_failed_start(const char *dir)
{
	GN_CLEANUP(gn_close_p) int fd = open(dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
	char opened[32];

	snprintf(opened, sizeof(opened), "/proc/self/fd/%d", fd);
	if (fd >= 0 && holds_failed_start(opened))
		remove_run(opened);
}

static int create_output(struct gn_result_dir *f, const char *output, struct gn_err *err)
{
	remove_failed_start(output);
	f->shown = gn_strdup(output);
	return gn_mkdir_output(output, &f->created, err);
}

/* Return the target of a symbolic link, or NULL. The caller frees it. */
static char *read_link(const char *path)
{
	char target[PATH_MAX];
	ssize_t n = readlink(path, target, sizeof(target) - 1);

	return n < 0 ? NULL : gn_strndup(target, (size_t)n);
}

static int create_default(struct gn_result_dir *f, const struct gn_topology *t, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *parent = gn_format("results/%s", t->name);
	time_t now = time(NULL);
	struct tm tm;
	char when[32];
	int r = gn_mkdir_parents(parent, err);

	if (r < 0)
		return r;
	strftime(when, sizeof(when), "%Y%m%dT%H%M%SZ", gmtime_r(&now, &tm));
	/* Further runs within the same second get the suffixes -2, -3 and so on. */
	for (int i = 1; i < 1000; i++) {
		char again[16] = "";

		if (i > 1)
			snprintf(again, sizeof(again), "-%d", i);
		free(f->shown);
		f->shown = gn_format("%s/%s-%llu%s", parent, when, (unsigned long long)t->seed, again);
		f->created = mkdir(f->shown, 0777) == 0;
		if (f->created) {
			f->latest = gn_format("%s/latest", parent);
			f->previous_latest = read_link(f->latest);
			return 0;
		}
		if (errno != EEXIST)
			break;
	}
	return gn_fail(err, -errno, "cannot create directory %s: %m", f->shown);
}

static int write_file(const char *path, const char *text, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
	const int r = fd < 0 ? -errno : gn_write_all(fd, text, strlen(text));

	return r ? gn_fail(err, r, "cannot write %s: %s", path, strerror(-r)) : 0;
}

static int fill(struct gn_result_dir *f, const char *resolved, struct gn_err *err)
{
	f->path = realpath(f->shown, NULL);
	if (!f->path)
		return gn_fail(err, -errno, "cannot resolve the path %s: %m", f->shown);
	if (strlen(f->path) > DIR_PATH_MAX)
		return gn_fail(err, -ENAMETOOLONG,
			       "%s: the path is too long for SQLite (at most %d "
			       "bytes); choose a shorter one with -o",
			       f->path, DIR_PATH_MAX);
	GN_CLEANUP(gn_free_p) char *topology = gn_format("%s/topology.yaml", f->path);
	GN_CLEANUP(gn_free_p) char *log = gn_format("%s/log", f->path);
	int r = write_file(topology, resolved, err);

	if (r < 0)
		return r;
	f->log_fd = open(log, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0666);
	if (f->log_fd < 0)
		return gn_fail(err, -errno, "cannot open %s: %m", log);
	gn_result_dir_chown(f);
	return 0;
}

/* The store's handler has already recorded the failure if run.db was open. */
static void abandon_out_of_memory(void *path)
{
	GN_CLEANUP(gn_free_p) char *file = gn_format("%s/run.db", (const char *)path);
	const struct gn_result_dir dir = { .path = path, .log_fd = -1 };

	if (access(file, F_OK))
		gn_result_dir_keep_logs(&dir, "out of memory");
	gn_result_dir_chown(&dir);
}

int gn_result_dir_create(struct gn_result_dir *f, const struct gn_topology *t, const char *output,
			 const char *resolved, struct gn_err *err)
{
	*f = (struct gn_result_dir){ .log_fd = -1 };
	int r = output ? create_output(f, output, err) : create_default(f, t, err);

	if (r == 0)
		r = fill(f, resolved, err);
	if (r == 0) {
		gn_on_out_of_memory(abandon_out_of_memory, f->path);
	} else {
		if (f->path)
			gn_result_dir_remove(f);
		gn_result_dir_done(f);
	}
	return r;
}

/* Check whether a run that started later has already updated `latest`. Names sort by time, seed and
 * number, but the clock may have been set back since the earlier runs. */
static bool is_newer(const struct gn_result_dir *f, const char *ours)
{
	GN_CLEANUP(gn_free_p) char *theirs = read_link(f->latest);

	return theirs && (!f->previous_latest || strcmp(theirs, f->previous_latest) != 0) &&
	       strverscmp(theirs, ours) > 0 && access(f->latest, F_OK) == 0;
}

int gn_result_dir_set_latest(const struct gn_result_dir *f, struct gn_err *err)
{
	if (!f->latest)
		return 0;
	const char *target = strrchr(f->shown, '/') + 1;

	/* Unlink and recreate the link, so that a crash cannot leave a temporary name behind. */
	for (int tries = 0; tries < 10 && !is_newer(f, target); tries++) {
		if (unlink(f->latest) < 0 && errno != ENOENT)
			break;
		if (symlink(target, f->latest) == 0) {
			gn_chown_like_parent(f->shown, f->latest);
			return 0;
		}
		if (errno != EEXIST)
			break;
	}
	if (is_newer(f, target))
		return 0;
	return gn_fail(err, -errno, "cannot point the symbolic link %s to the new run: %m", f->latest);
}

/* ---- handing a result to its user ---- */

int gn_result_dir_reclaim(const char *path, struct gn_err *err)
{
	sigset_t before;
	int first = 0;

	sigprocmask(SIG_BLOCK, GN_SIGSET(SIGINT, SIGTERM, SIGHUP), &before);
	for (size_t i = 0; i < GN_ARRAY_LEN(trees); i++) {
		GN_CLEANUP(gn_free_p) char *tree = gn_format("%s/%s", path, trees[i]);
		const int r = gn_tree_reclaim(tree, first ? NULL : err);

		first = first ? first : r;
	}
	sigprocmask(SIG_SETMASK, &before, NULL);
	return first;
}

/* The new owner can replace the directory with a link, so its parent and its contents are found from one
 * descriptor. */
void gn_result_dir_chown(const struct gn_result_dir *f)
{
	GN_CLEANUP(gn_close_p) int fd = open(f->path, O_PATH | O_DIRECTORY | O_CLOEXEC);
	char dir[32], path[64];
	struct stat st;

	snprintf(dir, sizeof(dir), "/proc/self/fd/%d/.", fd);
	snprintf(path, sizeof(path), "%s/..", dir);
	if (!gn_needs_chown(path, &st))
		return;
	for (size_t i = 0; i < GN_ARRAY_LEN(trees); i++) {
		snprintf(path, sizeof(path), "%s/%s", dir, trees[i]);
		gn_tree_chown(path, 0, st.st_uid, st.st_gid);
	}
	gn_chown_like_parent(dir, dir);
	for (size_t i = 0; i < GN_ARRAY_LEN(files); i++) {
		snprintf(path, sizeof(path), "%s/%s", dir, files[i]);
		gn_chown_like_parent(dir, path);
	}
}

void gn_result_dir_chown_tree(const char *path)
{
	GN_CLEANUP(gn_free_p) char *dir = realpath(path, NULL); /* the path may be a symbolic link */
	GN_CLEANUP(gn_free_p) char *above = dir ? gn_format("%s/..", dir) : NULL;
	struct stat st;

	if (above && gn_needs_chown(above, &st))
		gn_tree_chown(dir, 0, st.st_uid, st.st_gid);
}

struct guarded {
	int dir;
	bool has_containers;
};

/* The second pass finds what the nodes have created while they were dying. The descriptor keeps it away from
 * a new result with the same name. */
static void hand_over(const void *context)
{
	const struct guarded *g = context;
	char path[32];

	snprintf(path, sizeof(path), "/proc/self/fd/%d", g->dir);
	for (int pass = 0; pass < 2; pass++) {
		sleep(pass);
		if (g->has_containers)
			gn_result_dir_reclaim(path, NULL);
		gn_result_dir_chown_tree(path);
	}
}

struct gn_cleaner gn_result_dir_guard(const char *path, bool has_containers)
{
	GN_CLEANUP(gn_close_p) int dir = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
	GN_CLEANUP(gn_free_p) char *above = gn_format("%s/..", path);
	struct gn_cleaner c = { 0 };
	struct gn_err err;
	struct stat st;

	if ((has_containers || gn_needs_chown(above, &st)) &&
	    gn_cleaner_start(&c, hand_over, &(struct guarded){ dir, has_containers }, dir, &err) < 0)
		gn_log(GN_LOG_WARNING, "%s; if this process is killed, run gossipnet reclaim %s", err.text,
		       path);
	return c;
}

/* ---- ending ---- */

void gn_result_dir_keep_logs(const struct gn_result_dir *f, const char *reason)
{
	GN_CLEANUP(gn_free_p) char *marker = gn_format("%s/" GN_START_FAILED, f->path);
	GN_CLEANUP(gn_free_p) char *line = gn_format("%s\n", reason);

	remove_files(f->path, "run.db");
	write_file(marker, line, NULL);
	gn_result_dir_chown(f);
}

void gn_result_dir_remove(const struct gn_result_dir *f)
{
	remove_run(f->path);
	if (f->created)
		rmdir(f->path);
	if (!f->latest)
		return;
	/* Also remove the topology's directory if this was its only run. */
	GN_CLEANUP(gn_free_p) char *parent = gn_strdup(f->path);

	*strrchr(parent, '/') = '\0';
	rmdir(parent);
}

void gn_result_dir_done(struct gn_result_dir *f)
{
	gn_forget_on_out_of_memory(f->path);
	gn_close_p(&f->log_fd);
	free(f->path);
	free(f->shown);
	free(f->latest);
	free(f->previous_latest);
	*f = (struct gn_result_dir){ .log_fd = -1 };
}

/* ---- ending the result of a killed process ---- */

enum { BUSY_MS = 3000 };

/* The writer was killed together with its parent, and the transaction waits for its locks. Closing the
 * database merges the write-ahead log. Without the key ended_ns, readers take the last measurement as the
 * end. Return: 1; 0 if the writer had committed nothing; or -Exxx. */
static int mark_failed(const char *file, const char *kind, const char *reason, struct gn_err *err)
{
	GN_CLEANUP(gn_db_close_p) sqlite3 *db = NULL;

	if (access(file, F_OK) && errno == ENOENT)
		return 0;
	if (sqlite3_open_v2(file, &db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, NULL))
		return gn_fail(err, -EIO, "%s", sqlite3_errmsg(db));
	sqlite3_busy_timeout(db, BUSY_MS);
	int r = gn_db_execute(db, "BEGIN IMMEDIATE", GN_NO_ARGS, err);

	if (r < 0 || !gn_db_number(db, "SELECT 1 FROM sqlite_master WHERE name = 'meta'", GN_NO_ARGS))
		return r;
	r = gn_db_execute(
		db,
		"INSERT OR REPLACE INTO meta (key, value) SELECT * FROM"
		" (VALUES ('ended_by', 'failure'), ('failure', ?1), ('failure_reason', ?2))"
		" WHERE NOT EXISTS (SELECT 1 FROM meta WHERE key = 'ended_by' AND value != 'killed')",
		GN_ROW(gn_text(kind), gn_text(reason)), err);
	if (r == 0)
		r = gn_db_execute(db, "COMMIT", GN_NO_ARGS, err);
	return r < 0 ? r : 1;
}

int gn_result_abandon(const char *path, const char *kind, const char *reason, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *copy = gn_strdup(path);
	GN_CLEANUP(gn_free_p) char *file = gn_format("%s/run.db", path);
	GN_CLEANUP(gn_free_p) char *log = gn_format("%s/log", path);
	const struct gn_result_dir dir = { .path = copy, .log_fd = -1 };
	GN_CLEANUP(gn_close_p) int fd = open(log, O_WRONLY | O_APPEND | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

	if (fd >= 0)
		dprintf(fd, "gossipnet: %s\n", reason);
	const int r = mark_failed(file, kind, reason, err);

	if (r == 0)
		gn_result_dir_keep_logs(&dir, reason);
	gn_result_dir_chown(&dir);
	return r < 0 ? gn_wrap(err, r, "cannot record the failure in %s", file) : 0;
}
