/* SPDX-License-Identifier: MIT */
/* Sends the files of an agent's nodes to the coordinator. A message holds a piece of a file: string path, u32
 * mode, u64 size of the file, u64 offset, bytes. The bytes of a symbolic link are its target. */
#include "live/distributed/node_files.h"

#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>

#include "util/printable.h"
#include "util/walk.h"

enum { PIECE = GN_MESSAGE_MAX - 2 * PATH_MAX }; /* bytes */

static const char *const trees[] = { "nodes", "volumes" };

/* ---- the agent ---- */

struct file {
	const char *path; /* relative to the result directory */
	int fd;
	struct stat st;
};

static void send_piece(struct gn_dispatcher *d, const struct file *f, off_t offset, const char *bytes,
		       size_t n)
{
	struct gn_pack p;

	gn_pack_init(&p);
	gn_pack_string(&p, f->path);
	gn_pack_u32(&p, f->st.st_mode);
	gn_pack_u64(&p, (uint64_t)f->st.st_size);
	gn_pack_u64(&p, (uint64_t)offset);
	gn_pack_bytes(&p, bytes, n);
	gn_dispatcher_send_pack(d, 0, GN_MESSAGE_NODE_FILE, &p);
}

/* Send the next piece of data at or after *@at, and advance it. Databases allocate large files in advance, so
 * holes and zeros are skipped. Return: false at the end of the file. */
static bool send_next(struct gn_dispatcher *d, const struct file *f, off_t *at)
{
	char bytes[PIECE];
	const off_t from = lseek(f->fd, *at, SEEK_DATA);
	const ssize_t n =
		from < 0 || from >= f->st.st_size
			? 0
			: pread(f->fd, bytes, (size_t)GN_MIN(f->st.st_size - from, (off_t)PIECE), from);

	if (n <= 0)
		return false;
	if (*bytes || memcmp(bytes, bytes + 1, (size_t)n - 1))
		send_piece(d, f, from, bytes, (size_t)n);
	*at = from + n;
	return true;
}

void gn_node_files_send_output(struct gn_dispatcher *coordinator, const char *dir, const char *node,
			       off_t *sent)
{
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/nodes/%s/output", dir, node);
	GN_CLEANUP(gn_close_p)
	int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	struct file f = { .fd = fd };

	if (fd < 0 || fstat(fd, &f.st) || !S_ISREG(f.st.st_mode))
		return;
	f.path = path + strlen(dir) + 1;
	while (send_next(coordinator, &f, sent))
		;
}

static bool has_backlog(void *dispatcher, uint32_t i)
{
	return gn_dispatcher_has_backlog(dispatcher, i);
}

static int send_entry(struct gn_dispatcher *d, const struct gn_walk *w, const char *path)
{
	struct file f = { .path = path };

	if (strlen(path) >= PATH_MAX)
		return -ENAMETOOLONG;
	if (w->error || w->is_leaving)
		return w->error == -ENOENT ? 0 : w->error;
	if (S_ISLNK(w->st.st_mode)) {
		char target[PATH_MAX];
		const ssize_t n = readlinkat(w->fd, "", target, sizeof(target));

		if (n < 0)
			return -errno;
		f.st.st_mode = S_IFLNK;
		send_piece(d, &f, 0, target, (size_t)n);
	}
	if (!S_ISREG(w->st.st_mode) && !S_ISDIR(w->st.st_mode))
		return 0;
	GN_CLEANUP(gn_close_p) int fd = f.fd = gn_walk_open(w);

	if (fd < 0 || fstat(fd, &f.st))
		return -errno;
	send_piece(d, &f, 0, "", 0);
	for (off_t at = 0; !gn_dispatcher_wait(d, has_backlog, d, NULL) && S_ISREG(f.st.st_mode);)
		if (!send_next(d, &f, &at))
			break;
	return 0;
}

int gn_node_files_send_all(struct gn_dispatcher *coordinator, const char *dir, struct gn_err *err)
{
	int first = 0;

	for (size_t i = 0; i < GN_ARRAY_LEN(trees); i++) {
		GN_CLEANUP(gn_free_p) char *top = gn_format("%s/%s", dir, trees[i]);

		GN_WALK (w, AT_FDCWD, top, false) {
			if (!gn_dispatcher_is_open(coordinator, 0))
				break;
			GN_CLEANUP(gn_free_p) char *path = gn_format("%s%s", trees[i], w.path);
			const int r = send_entry(coordinator, &w, path);

			w.skip = r == -ENAMETOOLONG;
			if (r < 0 && !first)
				first = gn_fail(err, r, "%.200s is missing from the result: %s", path,
						strerror(-r));
		}
	}
	if (first)
		gn_make_printable(err->text);
	return first;
}

/* ---- the coordinator ---- */

static bool is_in_tree(const char *path)
{
	const size_t n = strcspn(path, "/");

	for (size_t i = 0; i < GN_ARRAY_LEN(trees); i++)
		if (strlen(trees[i]) == n && !memcmp(path, trees[i], n))
			return true;
	return false;
}

/* Create the link @name in @parent. Several agents may send the same link of a volume. */
static int create_link(int parent, const char *name, const char *target)
{
	struct stat st;

	if (symlinkat(target, parent, name) &&
	    (errno != EEXIST || fstatat(parent, name, &st, AT_SYMLINK_NOFOLLOW) || !S_ISLNK(st.st_mode)))
		return -errno;
	return 0;
}

/*
 * Create @path and the directories above it, without following links or leaving @dir. Other code opens paths
 * such as nodes/NAME/output by name, so a link must lie below those, where only programs create files.
 * Return: a descriptor of the file or directory, or of the directory of a link to @target; or -errno.
 */
static int create(const char *dir, char *path, mode_t mode, const char *target)
{
	GN_CLEANUP(gn_close_p) int parent = open(dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
	int reserved = strncmp(path, "nodes/", strlen("nodes/")) ? 2 : 3; /* components */

	for (const char *name; parent >= 0 && (name = strsep(&path, "/")); reserved--) {
		if (!strcmp(name, "..") || !strcmp(name, "."))
			return -EBADMSG;
		if (!path && S_ISLNK(mode)) {
			const int r = reserved > 0 ? -EBADMSG : create_link(parent, name, target);

			return r ? r : gn_steal_fd(&parent);
		}
		const bool is_file = !path && S_ISREG(mode);

		if (!is_file && mkdirat(parent, name, 0755) && errno != EEXIST)
			break;
		const int fd =
			openat(parent, name,
			       O_NOFOLLOW | O_CLOEXEC | (is_file ? O_WRONLY | O_CREAT : O_PATH | O_DIRECTORY),
			       (mode & 0755) | 0600);

		if (fd < 0)
			break;
		close(parent);
		parent = fd;
		if (!path)
			return gn_steal_fd(&parent);
	}
	return -errno;
}

int gn_node_files_receive(const char *dir, const struct gn_channel_message *m, struct gn_err *err)
{
	struct gn_unpack u = gn_message_payload(m);
	GN_CLEANUP(gn_free_p) char *path = gn_unpack_string(&u);
	const mode_t mode = gn_unpack_u32(&u);
	const off_t size = (off_t)gn_unpack_u64(&u), offset = (off_t)gn_unpack_u64(&u);

	if (u.bad || !is_in_tree(path))
		return -EBADMSG;
	GN_CLEANUP(gn_free_p) char *names = gn_strdup(path);
	GN_CLEANUP(gn_free_p) char *target = gn_strndup((const char *)u.at, S_ISLNK(mode) ? u.left : 0);
	GN_CLEANUP(gn_close_p) int fd = create(dir, names, mode, target);
	int r = GN_MIN(fd, 0);

	errno = ENOSPC; /* explains a short write */
	if (!r && S_ISREG(mode) &&
	    (u.left ? pwrite(fd, u.at, u.left, offset) != (ssize_t)u.left : ftruncate(fd, size)))
		r = -errno;
	gn_make_printable(path);
	return r ? gn_fail(err, r, "cannot write %s/%.200s: %s", dir, path, strerror(-r)) : 0;
}
