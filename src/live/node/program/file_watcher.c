/* SPDX-License-Identifier: MIT */
/* The part of the program supervisor that reports file operations to the node's inbox. It has the program's
 * view of the files, and does not exist while gossipnet wipes them or rolls them back. */
#include <dirent.h>
#include <fcntl.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/statvfs.h>

#include "live/node/container/container.h"
#include "live/node/mounts.h"
#include "live/node/program/supervisor.h"
#include "live/node/shm.h"
#include "util/printable.h"

enum { DIRECTORIES_MAX = 4096, PATH_BYTES = 700 };

/* Most directories of an image are in these trees, and hold no data. */
#define UNWATCHED "/proc /sys /dev /usr /lib /lib64 /bin /sbin " GN_PROGRAM_INBOX " " GN_PROGRAM_OWN_BIN
#define OWN_FILES GN_PROGRAM_HOME " " GN_PROGRAM_LOCKS " " GN_API_SOCKET

static struct {
	struct gn_descriptor inotify;
	int inbox;
	struct {
		int watch;
		char *path;
	} dirs[DIRECTORIES_MAX + 1];
	size_t n;
} watcher;

static size_t find(int watch)
{
	size_t i = 0;

	while (i < watcher.n && watcher.dirs[i].watch != watch)
		i++;
	return i;
}

static void watch_tree(const char *path, bool is_new);

/* Report the operation @what, unless it is NULL. A new directory may have entries before it is watched. */
static void handle_entry(const char *what, const char *dir, const char *name, bool descends)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/%s", dir[1] ? dir : "", name);
	GN_CLEANUP(gn_free_p) char *printable = gn_strdup(path);

	gn_make_printable(printable);
	if (what && !gn_has_word(OWN_FILES, path))
		dprintf(watcher.inbox, "%s %s\n", what, printable);
	if (descends && !gn_has_word(UNWATCHED, path))
		watch_tree(path, what && !strcmp(what, "create"));
}

/* A renamed directory keeps its watch, and gets its new path here. GN_WALK() would open every file. */
static void watch_tree(const char *path, bool is_new)
{
	GN_CLEANUP(gn_close_p)
	int fd = gn_container_open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	GN_CLEANUP(gn_free_p) char *link = gn_format("/proc/self/fd/%d", fd);
	GN_CLEANUP(gn_free_p) struct dirent **all = NULL;
	struct statvfs fs;

	if (fstatvfs(fd, &fs) < 0 || fs.f_flag & ST_RDONLY)
		return;
	const bool fits = watcher.n < DIRECTORIES_MAX && strlen(path) < PATH_BYTES;
	const int watch =
		fits ? inotify_add_watch(watcher.inotify.fd, link, IN_CREATE | IN_MOVED_TO | IN_DELETE) : -1;
	const size_t k = find(watch);

	if (watch < 0) {
		dprintf(watcher.inbox, "missed\n");
		return;
	}
	if (k < watcher.n)
		free(watcher.dirs[k].path);
	watcher.dirs[k].watch = watch;
	watcher.dirs[k].path = gn_strdup(path);
	watcher.n += k == watcher.n;
	for (int i = 0, n = scandirat(fd, ".", &all, NULL, versionsort); i < n; free(all[i++]))
		if (strcmp(all[i]->d_name, ".") && strcmp(all[i]->d_name, ".."))
			handle_entry(is_new ? "create" : NULL, path, all[i]->d_name,
				     all[i]->d_type == DT_DIR || all[i]->d_type == DT_UNKNOWN);
}

static void on_events(struct gn_descriptor *d)
{
	_Alignas(struct inotify_event) char events[16384];
	const struct inotify_event *e;

	for (ssize_t at = 0, n = read(d->fd, events, sizeof(events)); at < n; at += sizeof(*e) + e->len) {
		e = (const void *)(events + at);
		const char *what = e->mask & IN_CREATE ? "create" : e->mask & IN_DELETE ? "delete" : "rename";
		const size_t k = find(e->wd);

		if (e->mask & IN_Q_OVERFLOW) {
			dprintf(watcher.inbox, "missed\n");
		} else if (k < watcher.n && e->mask & IN_IGNORED) {
			free(watcher.dirs[k].path);
			watcher.dirs[k] = watcher.dirs[--watcher.n];
		} else if (k < watcher.n && e->len) {
			handle_entry(what, watcher.dirs[k].path, e->name,
				     e->mask & IN_ISDIR && !(e->mask & IN_DELETE));
		}
	}
}

void gn_file_watcher_open(const char *node, int inotify)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format(GN_INBOX_IN_SHM "/" GN_INBOX_OPERATIONS, node);

	watcher.inotify.fd = inotify >= 0 ? inotify : inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
	watcher.inbox = openat(gn_shm_top(), path,
			       O_RDWR | O_CREAT | O_APPEND | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0600);
}

void gn_file_watcher_start(struct gn_supervisor *s)
{
	const struct gn_container *c = s->program->container;
	const char *at;
	char stale[4096];

	while (read(watcher.inotify.fd, stale, sizeof(stale)) > 0)
		; /* from a wipe or a rollback */
	gn_supervisor_watch(s, &watcher.inotify, watcher.inotify.fd, on_events);
	for (size_t i = 0; !c && gn_private_dir(i, &at); i++)
		watch_tree(at, false);
	if (!c)
		return;
	watch_tree("/", false);
	for (uint32_t i = 0; i < c->n_volumes; i++)
		watch_tree(c->volumes[i].target, false);
	for (gn_strv path = gn_container_image(s->program)->config.volumes; *path; path++) {
		GN_CLEANUP(gn_free_p) char *target = gn_path_in_root("", *path);

		watch_tree(target, false);
	}
}
