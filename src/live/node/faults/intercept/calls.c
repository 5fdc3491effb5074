/* SPDX-License-Identifier: MIT */
/* Inspects a system call that filter.c has stopped: the memory, files and paths that its arguments name, and
 * what it will write. */
#include "live/node/faults/intercept/calls.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <poll.h>
#include <sys/syscall.h>
#include <sys/uio.h>

#include "live/node/shm.h"
#include "util/mount.h"
#include "util/proc.h"

#ifndef RWF_NOAPPEND /* Linux 6.9 */
#define RWF_NOAPPEND 0x20
#endif

#define WRITE_MAX     0x7ffff000 /* bytes that Linux transfers in one call */
#define PIPE_CAPACITY 65536	 /* unless the program has changed it */

/* ---- memory ---- */

int gn_thread_read(pid_t thread, uint64_t address, void *ret, size_t size)
{
	const struct iovec here = { ret, size }, there = { (void *)(uintptr_t)address, size };
	const ssize_t n = process_vm_readv(thread, &here, 1, &there, 1, 0);

	return n < 0 ? -errno : (size_t)n < size ? -EFAULT : 0;
}

int gn_call_read_memory(const struct gn_call *c, uint64_t address, void *ret, size_t size)
{
	return gn_thread_read((pid_t)c->n.pid, address, ret, size) == -EPERM ? -EPERM : 0;
}

/* ---- files ---- */

static struct statx exempt[2];

bool gn_stat_file(int dir, const char *path, int flags, struct statx *ret)
{
	/* Asking for the time of the last change would make Linux 6.13 update the inode at the next write. */
	const unsigned fields = STATX_TYPE | STATX_MODE | STATX_NLINK | STATX_UID | STATX_GID | STATX_INO |
				STATX_SIZE | STATX_BLOCKS | STATX_BTIME | STATX_MNT_ID;

	return statx(dir, path, flags | AT_EMPTY_PATH, fields, ret) == 0;
}

void gn_disk_exempt_output(void)
{
	gn_stat_file(STDOUT_FILENO, "", 0, &exempt[0]);
	gn_stat_file(STDERR_FILENO, "", 0, &exempt[1]);
}

static bool is_exempt(const struct statx *file)
{
	for (const struct statx *e = exempt; e < exempt + GN_ARRAY_LEN(exempt); e++)
		if (file->stx_ino == e->stx_ino && file->stx_dev_major == e->stx_dev_major &&
		    file->stx_dev_minor == e->stx_dev_minor)
			return true;
	return false;
}

bool gn_is_virtual_path(const char *path)
{
	return gn_is_below(path, "/dev") || gn_is_below(path, "/proc") || gn_is_below(path, "/sys") ||
	       gn_is_below(path, GN_PROGRAM_INBOX) || !strncmp(path, "/memfd:", strlen("/memfd:"));
}

void gn_call_descriptor_path(const struct gn_call *c, unsigned position, char ret[64])
{
	snprintf(ret, 64, "/proc/%u/fd/%d", c->n.pid, (int)gn_call_argument(c, position));
}

int gn_call_file(const struct gn_call *c, unsigned position, struct gn_disk_file *ret)
{
	char link[64];

	gn_call_descriptor_path(c, position, link);
	const ssize_t length = readlink(link, ret->path, sizeof(ret->path) - 1);

	if (length < 0)
		return errno == ENOENT ? 0 : -errno; /* the call itself reports a bad descriptor */
	ret->path[length] = '\0';
	return *ret->path == '/' && !gn_is_virtual_path(ret->path) &&
	       gn_stat_file(AT_FDCWD, link, 0, &ret->st) &&
	       (S_ISREG(ret->st.stx_mode) || S_ISDIR(ret->st.stx_mode)) && !is_exempt(&ret->st);
}

struct gn_fd_state gn_call_open_file(const struct gn_call *c, unsigned position)
{
	struct gn_fd_state file;
	char text[64];

	gn_proc_read(text, sizeof(text), AT_FDCWD, "/proc/%u/fdinfo/%d", c->n.pid,
		     (int)gn_call_argument(c, position));
	if (sscanf(text, "pos: %lld flags: %o", &file.position, &file.flags) != 2)
		file = (struct gn_fd_state){ 0 };
	return file;
}

/* ---- paths ---- */

int gn_call_root(const struct gn_call *c)
{
	char link[32];

	snprintf(link, sizeof(link), "/proc/%u/root", c->n.pid);
	const int fd = open(link, O_PATH | O_CLOEXEC);

	return fd < 0 ? -errno : fd;
}

int gn_call_resolve(const struct gn_call *c, char *path, bool follows, struct gn_call_target *ret)
{
	char *last = NULL;
	GN_CLEANUP(gn_close_p) int root = gn_call_root(c);

	if (root < 0)
		return root == -ENOENT ? 0 : root;
	for (char *end = path + strlen(path); end > path + 1 && end[-1] == '/';)
		*--end = '\0';
	ret->fd = gn_root_open(root, path, O_PATH | (follows ? 0 : O_NOFOLLOW));
	if (ret->fd == -ENOENT) {
		last = strrchr(path, '/');
		*last++ = '\0';
		ret->fd = gn_root_open(root, *path ? path : "/", O_PATH | O_DIRECTORY);
		if (ret->fd >= 0 && !faccessat(ret->fd, last, F_OK, AT_SYMLINK_NOFOLLOW))
			return 0; /* a dangling symbolic link */
	}
	snprintf(ret->link, sizeof(ret->link), "/proc/self/fd/%d", ret->fd);
	const ssize_t n = ret->fd < 0 ? -1 : readlink(ret->link, ret->file.path, PATH_MAX - NAME_MAX - 2);

	if (n <= 0 || n == PATH_MAX - NAME_MAX - 2)
		return 0;
	ret->file.path[n] = '\0';
	ret->file.st = (struct statx){ 0 };
	if (last)
		snprintf(ret->file.path + (n > 1 ? n : 0), NAME_MAX + 2, "/%s", last);
	return *ret->file.path == '/' && !gn_is_virtual_path(ret->file.path) &&
	       (last || gn_stat_file(ret->fd, "", 0, &ret->file.st));
}

int gn_call_read_path(const struct gn_call *c, unsigned name, char ret[PATH_MAX + 1])
{
	const uint64_t address = gn_call_argument(c, name);
	const size_t in_page = PATH_MAX - address % PATH_MAX; /* the next page may be unmapped */
	const int r = gn_call_read_memory(c, address, ret, in_page);

	return r == 0 && strlen(ret) == in_page
		       ? gn_call_read_memory(c, address + in_page, ret + in_page, PATH_MAX - in_page)
		       : r;
}

int gn_call_find(const struct gn_call *c, unsigned dir, unsigned name, bool follows,
		 struct gn_call_target *ret)
{
	char given[PATH_MAX + 1] = "", link[64], path[2 * PATH_MAX + 2];
	const int r = gn_call_read_path(c, name, given);

	if (r < 0 || !*given || gn_is_virtual_path(given))
		return r;
	if (dir && (int)gn_call_argument(c, dir) != AT_FDCWD)
		gn_call_descriptor_path(c, dir, link);
	else
		snprintf(link, sizeof(link), "/proc/%u/cwd", c->n.pid);
	const ssize_t n = *given == '/' ? 0 : readlink(link, path, PATH_MAX);

	if (n < 0)
		return errno == ENOENT ? 0 : -errno;
	snprintf(path + n, PATH_MAX + 2, "/%s", given);
	return gn_call_resolve(c, path, follows, ret);
}

/* ---- lengths ---- */

static int64_t vector_length(const struct gn_call *c)
{
	struct iovec parts[IOV_MAX];
	const size_t count = GN_MIN(gn_call_argument(c, 3), GN_ARRAY_LEN(parts));
	int64_t sum = 0;

	memset(parts, 0, count * sizeof(*parts));
	const int r = gn_call_read_memory(c, gn_call_argument(c, 2), parts, count * sizeof(*parts));

	for (size_t i = 0; i < count; i++)
		sum += (int64_t)GN_MIN(parts[i].iov_len, WRITE_MAX);
	return r < 0 ? r : GN_MIN(sum, WRITE_MAX);
}

char *gn_call_data(const struct gn_call *c, size_t length)
{
	struct iovec parts[IOV_MAX] = { { (void *)(uintptr_t)gn_call_argument(c, 2), length } };
	const size_t count =
		c->type->kind == GN_CALL_WRITE ? 1 : GN_MIN(gn_call_argument(c, 3), GN_ARRAY_LEN(parts));
	GN_CLEANUP(gn_free_p) char *data = calloc(1, length);

	if (c->type->kind == GN_CALL_WRITE_VECTOR)
		gn_call_read_memory(c, gn_call_argument(c, 2), parts, count * sizeof(*parts));
	return process_vm_readv((pid_t)c->n.pid, &(struct iovec){ data, length }, 1, parts, count, 0) ==
			       (ssize_t)length
		       ? gn_steal_ptr(&data)
		       : NULL;
}

/* Return another descriptor of the pipe that a copy reads, or -1. */
static int open_pipe(const struct gn_call *c)
{
	char link[64];
	struct stat st;

	gn_call_descriptor_path(c, c->type->source, link);
	return stat(link, &st) || !S_ISFIFO(st.st_mode) ? -1 : open(link, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
}

bool gn_call_awaits_pipe(const struct gn_call *c)
{
	if (c->type->number != SYS_splice || gn_call_argument(c, 6) & SPLICE_F_NONBLOCK ||
	    gn_call_open_file(c, c->type->source).flags & O_NONBLOCK)
		return false;
	GN_CLEANUP(gn_close_p) int fd = open_pipe(c);

	return fd >= 0 && !poll(&(struct pollfd){ fd, POLLIN, 0 }, 1, 0);
}

/* Programs ask to copy far more than the source holds. */
static int64_t copy_length(const struct gn_call *c)
{
	const int64_t wanted = (int64_t)GN_MIN(gn_call_argument(c, c->type->length), WRITE_MAX);
	int64_t position = gn_call_open_file(c, c->type->source).position;
	const uint64_t offset = gn_call_argument(c, c->type->source_offset);
	char link[64];
	struct stat st;

	gn_call_descriptor_path(c, c->type->source, link);
	if (stat(link, &st) < 0 || !S_ISREG(st.st_mode)) {
		GN_CLEANUP(gn_close_p) int fd = open_pipe(c);
		int held = PIPE_CAPACITY;

		ioctl(fd, FIONREAD, &held);
		return GN_MIN(wanted, held);
	}
	const int r = offset ? gn_call_read_memory(c, offset, &position, sizeof(position)) : 0;

	return r < 0 ? r : position < 0 || position > st.st_size ? 0 : GN_MIN(wanted, st.st_size - position);
}

int64_t gn_call_length(const struct gn_call *c)
{
	switch (c->type->kind) {
	case GN_CALL_WRITE:
		return (int64_t)GN_MIN(gn_call_argument(c, c->type->length), WRITE_MAX);
	case GN_CALL_WRITE_VECTOR:
		return vector_length(c);
	case GN_CALL_COPY:
		return copy_length(c);
	default:
		return 0;
	}
}

bool gn_call_is_synchronous(const struct gn_call *c, struct gn_fd_state file)
{
	if (c->type->number == SYS_pwritev2 && gn_call_argument(c, c->type->flags) & (RWF_DSYNC | RWF_SYNC))
		return true;
	return c->type->kind != GN_CALL_ALLOCATE && file.flags & O_DSYNC; /* O_SYNC includes this bit */
}

bool gn_call_appends(const struct gn_call *c, struct gn_fd_state file)
{
	const uint64_t flags = gn_call_argument(c, c->type->flags);

	return flags & RWF_APPEND || (file.flags & O_APPEND && !(flags & RWF_NOAPPEND));
}

uint64_t gn_call_offset(const struct gn_call *c, struct gn_fd_state file, uint64_t size)
{
	const uint64_t given = gn_call_argument(c, c->type->offset);
	uint64_t offset = (uint64_t)file.position;

	if (c->type->kind == GN_CALL_COPY && given)
		gn_call_read_memory(c, given, &offset, sizeof(offset));
	else if (c->type->kind != GN_CALL_COPY && c->type->offset && given != UINT64_MAX)
		offset = given;
	return gn_call_appends(c, file) ? size : offset;
}

bool gn_has_attribute(int fd, int wanted)
{
	int attributes = 0;

	return !ioctl(fd, FS_IOC_GETFLAGS, &attributes) && attributes & wanted;
}
