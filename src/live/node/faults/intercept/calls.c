/* SPDX-License-Identifier: MIT */
#include "live/node/faults/intercept/calls.h"

#include <fcntl.h>
#include <linux/aio_abi.h>
#include <linux/fs.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/uio.h>

#include "topo/program.h"
#include "util/mount.h"
#include "util/proc.h"

#ifndef SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV /* Linux 5.19 */
#define SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV (1UL << 5)
#endif
#ifndef SECCOMP_IOCTL_NOTIF_SET_FLAGS /* Linux 6.6 */
#define SECCOMP_IOCTL_NOTIF_SET_FLAGS	   SECCOMP_IOW(4, __u64)
#define SECCOMP_USER_NOTIF_FD_SYNC_WAKE_UP 1UL
#endif

#ifndef RWF_NOAPPEND /* Linux 6.9 */
#define RWF_NOAPPEND 0x20
#endif

#define WRITE_MAX     0x7ffff000     /* bytes that Linux transfers in one call */
#define PIPE_CAPACITY 65536	     /* unless the program has changed it */
#define BATCH_MAX     INT64_C(65536) /* the default of the sysctl fs.aio-max-nr */

#define CALL(call, of, ...)                                             \
	{                                                               \
		.number = SYS_##call, .kind = GN_CALL_##of, __VA_ARGS__ \
	}

static const struct gn_call_type types[] = {
	CALL(write, WRITE, .fd = 1, .length = 3),
	CALL(pwrite64, WRITE, .fd = 1, .length = 3, .offset = 4),
	CALL(writev, WRITE_VECTOR, .fd = 1),
	CALL(pwritev, WRITE_VECTOR, .fd = 1, .offset = 4),
	CALL(pwritev2, WRITE_VECTOR, .fd = 1, .offset = 4, .flags = 6),
	CALL(sendfile, COPY, .fd = 1, .source = 2, .source_offset = 3, .length = 4),
	CALL(splice, COPY, .source = 1, .source_offset = 2, .fd = 3, .offset = 4, .length = 5),
	CALL(copy_file_range, COPY, .source = 1, .source_offset = 2, .fd = 3, .offset = 4, .length = 5),
	CALL(fallocate, ALLOCATE, .fd = 1, .flags = 2, .offset = 3, .length = 4),
	CALL(fsync, SYNC, .fd = 1),
	CALL(fdatasync, SYNC, .fd = 1),
#ifdef SYS_sync_file_range
	CALL(sync_file_range, SYNC, .fd = 1),
#endif
	CALL(syncfs, SYNC, .fd = 1),
	CALL(sync, SYNC),
	CALL(msync, SYNC, .flags = 3),
	CALL(read, READ, .source = 1),
	CALL(pread64, READ, .source = 1),
	CALL(readv, READ, .source = 1),
	CALL(preadv, READ, .source = 1),
	CALL(preadv2, READ, .source = 1),
	CALL(ftruncate, RESIZE, .fd = 1, .length = 2),
	CALL(truncate, RESIZE, .name = 1, .length = 2),
	CALL(openat, OPEN, .dir = 1, .name = 2, .flags = 3),
	CALL(openat2, OPEN, .dir = 1, .name = 2),
	CALL(mkdirat, CREATE, .dir = 1, .name = 2),
	CALL(mknodat, CREATE, .dir = 1, .name = 2),
	CALL(symlinkat, CREATE, .dir = 2, .name = 3),
	CALL(linkat, CREATE, .old_dir = 1, .old_name = 2, .dir = 3, .name = 4),
	CALL(renameat2, RENAME, .old_dir = 1, .old_name = 2, .dir = 3, .name = 4, .flags = 5),
#ifdef SYS_renameat
	CALL(renameat, RENAME, .old_dir = 1, .old_name = 2, .dir = 3, .name = 4),
#endif
	CALL(unlinkat, REMOVE, .dir = 1, .name = 2, .flags = 3),
	CALL(mmap, MAP, .flags = 4, .fd = 5),
	CALL(mprotect, PROTECT, .flags = 3),
	CALL(pkey_mprotect, PROTECT, .flags = 3),
	CALL(io_submit, SUBMIT),
	CALL(ioctl, CONTROL, .fd = 1),
	CALL(statfs, SPACE, .name = 1),
	CALL(fstatfs, SPACE, .fd = 1),
	CALL(io_uring_setup, OTHER),
#ifdef __x86_64__ /* for interrupts.c */
	CALL(rt_sigaction, OTHER, .flags = 2),
	CALL(ptrace, OTHER),
#endif
#ifdef SYS_open
	CALL(open, OPEN, .name = 1, .flags = 2),
	CALL(creat, OPEN, .name = 1),
	CALL(mkdir, CREATE, .name = 1),
	CALL(mknod, CREATE, .name = 1),
	CALL(symlink, CREATE, .name = 2),
	CALL(link, CREATE, .old_name = 1, .name = 2),
	CALL(rename, RENAME, .old_name = 1, .name = 2),
	CALL(unlink, REMOVE, .name = 1),
	CALL(rmdir, REMOVE, .name = 1),
#endif
};

/* For each kind: the preparation that needs it, and the flags of which a call must have one. */
static const struct {
	enum gn_preparation needed_by;
	uint32_t flags;
} kinds[] = {
	[GN_CALL_READ] = { GN_PREPARED_READS, 0 },
	[GN_CALL_WRITE] = { GN_PREPARED_DISK, 0 },
	[GN_CALL_WRITE_VECTOR] = { GN_PREPARED_DISK, 0 },
	[GN_CALL_COPY] = { GN_PREPARED_DISK, 0 },
	[GN_CALL_ALLOCATE] = { GN_PREPARED_DISK, 0 },
	[GN_CALL_SYNC] = { GN_PREPARED_DISK, MS_SYNC },
	[GN_CALL_RESIZE] = { GN_PREPARED_POWER, 0 },
	[GN_CALL_OPEN] = { GN_PREPARED_POWER, O_CREAT | O_TRUNC },
	[GN_CALL_CREATE] = { GN_PREPARED_POWER, 0 },
	[GN_CALL_RENAME] = { GN_PREPARED_POWER, 0 },
	[GN_CALL_REMOVE] = { GN_PREPARED_POWER, 0 },
	[GN_CALL_MAP] = { GN_PREPARED_POWER, MAP_SHARED },
	[GN_CALL_PROTECT] = { GN_PREPARED_POWER, PROT_WRITE },
	[GN_CALL_SUBMIT] = { GN_PREPARED_DISK, 0 },
	[GN_CALL_CONTROL] = { GN_PREPARED_POWER, 0 },
	[GN_CALL_SPACE] = { GN_PREPARED_DISK, 0 },
	[GN_CALL_OTHER] = { GN_PREPARED_DISK, UINT32_MAX },
};

const struct gn_call_type *gn_call_type_of(int number)
{
	for (size_t i = 0; i < GN_ARRAY_LEN(types); i++)
		if (types[i].number == number)
			return &types[i];
	return NULL;
}

/* ---- the filter ---- */

static struct gn_filter_extension extension;

void gn_call_filter_extend(struct gn_filter_extension e)
{
	extension = e;
}

static unsigned short build_filter(unsigned prepared, struct sock_filter *code)
{
	unsigned short n = 0;

	code[n++] = LOAD(arch);
	code[n++] = IF_EQUAL(NATIVE_ARCH, 1, 0);
	code[n++] = RETURN(prepared & GN_PREPARED_DISK ? SECCOMP_RET_USER_NOTIF : SECCOMP_RET_ALLOW);
	code[n++] = LOAD(nr);
	if (extension.build)
		n += extension.build(code + n);
	for (const struct gn_call_type *t = types; t < types + GN_ARRAY_LEN(types); t++) {
		const uint32_t flags = t->flags ? kinds[t->kind].flags : 0;

		if (!(prepared & kinds[t->kind].needed_by))
			continue;
		code[n++] = IF_EQUAL((uint32_t)t->number, 0, t->kind == GN_CALL_CONTROL ? 6 : flags ? 4 : 1);
		if (t->kind == GN_CALL_CONTROL) {
			code[n++] = LOAD(args[1]);
			code[n++] = IF_EQUAL(FICLONE, 3, 0);
			code[n++] = IF_EQUAL(FICLONERANGE, 2, 0);
			code[n++] = IF_EQUAL(FS_IOC_SETFLAGS, 1, 0);
			code[n++] = RETURN(SECCOMP_RET_ALLOW);
		} else if (flags) {
			code[n++] = LOAD_AT(offsetof(struct seccomp_data, args) + 8u * (t->flags - 1u));
			code[n++] = IF(BPF_JSET, flags, 1, 0);
			code[n++] = RETURN(SECCOMP_RET_ALLOW);
		}
		code[n++] = RETURN(SECCOMP_RET_USER_NOTIF);
	}
	/* A process that has made itself non-dumpable could not be inspected, so that call has no effect. */
	code[n++] = IF_EQUAL(SYS_prctl, 0, 5);
	code[n++] = LOAD(args[0]);
	code[n++] = IF_EQUAL(PR_SET_DUMPABLE, 0, 3);
	code[n++] = LOAD(args[1]);
	code[n++] = IF_EQUAL(0, 0, 1);
	code[n++] = RETURN(prepared & GN_PREPARED_POWER ? SECCOMP_RET_ERRNO : SECCOMP_RET_ALLOW);
	code[n++] = RETURN(SECCOMP_RET_ALLOW);
	return n;
}

int gn_call_filter_install(unsigned prepared, struct gn_err *err)
{
	struct sock_filter code[16 + GN_FILTER_EXTENSION_MAX + 5 * GN_ARRAY_LEN(types)];
	const struct sock_fprog filter = { build_filter(prepared, code), code };
	const unsigned long flags = SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_SPEC_ALLOW;

	if (!NATIVE_ARCH)
		return gn_fail(err, -ENOTSUP, "disk faults are available only on x86-64, ARM64 and RISC-V");
	/* With this flag, signals do not interrupt a delayed call, just as with a real disk. */
	long fd = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER,
			  flags | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV, &filter);

	if (fd < 0 && errno == EINVAL)
		fd = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &filter);
	if (fd < 0)
		return gn_fail(err, -errno, "cannot install the seccomp filter for clock or disk faults: %m");
	/* Switch directly between the program and the supervisor, if the kernel can. */
	ioctl((int)fd, SECCOMP_IOCTL_NOTIF_SET_FLAGS, SECCOMP_USER_NOTIF_FD_SYNC_WAKE_UP);
	return (int)fd;
}

bool gn_call_receive(int listener, struct gn_call *ret)
{
	*ret = (struct gn_call){ 0 };
	if (ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, &ret->n) < 0 ||
	    (extension.answer && extension.answer(listener, &ret->n)))
		return false;
	ret->type = ret->n.data.arch == NATIVE_ARCH ? gn_call_type_of(ret->n.data.nr) : NULL;
	return true;
}

void gn_intercept_report(struct gn_intercept_settings *settings, const struct gn_err *reason)
{
	if (atomic_exchange(&settings->failure_claimed, 1))
		return;
	snprintf(settings->failure, sizeof(settings->failure), "%.*s", (int)sizeof(settings->failure) - 1,
		 reason->text);
	settings->failed = 1;
}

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

/* ---- batches ---- */

/* The calls that equal the operations of kernel AIO, by their opcodes. */
static const struct gn_call_type submitted[] = {
	[IOCB_CMD_PREAD] = CALL(preadv2, READ, .source = 1),
	[IOCB_CMD_PREADV] = CALL(preadv2, READ, .source = 1),
	[IOCB_CMD_PWRITE] = CALL(pwritev2, WRITE, .fd = 1, .length = 3, .offset = 4, .flags = 6),
	[IOCB_CMD_PWRITEV] = CALL(pwritev2, WRITE_VECTOR, .fd = 1, .offset = 4, .flags = 6),
	[IOCB_CMD_FSYNC] = CALL(fsync, SYNC, .fd = 1),
	[IOCB_CMD_FDSYNC] = CALL(fdatasync, SYNC, .fd = 1),
};

bool gn_call_next_operation(const struct gn_call *c, uint64_t *next, struct gn_call *ret)
{
	*ret = *c;
	if (!c->type || c->type->kind != GN_CALL_SUBMIT)
		return !(*next)++;
	while ((int64_t)*next < GN_MIN((int64_t)gn_call_argument(c, 2), BATCH_MAX)) {
		const uint64_t entry = gn_call_argument(c, 3) + (*next)++ * sizeof(uint64_t);
		struct iocb b = { .aio_lio_opcode = IOCB_CMD_NOOP };
		uint64_t address = 0;

		ret->type = NULL;
		if (gn_call_read_memory(c, entry, &address, sizeof(address)) < 0 ||
		    gn_call_read_memory(c, address, &b, sizeof(b)) < 0)
			return true;
		if (b.aio_lio_opcode == IOCB_CMD_POLL)
			continue;
		if (b.aio_lio_opcode >= GN_ARRAY_LEN(submitted) || !submitted[b.aio_lio_opcode].number)
			return false; /* Linux ends the batch at an invalid entry */
		const uint64_t args[] = { b.aio_fildes,		  b.aio_buf, b.aio_nbytes,
					  (uint64_t)b.aio_offset, 0,	     (uint64_t)b.aio_rw_flags };

		memcpy(ret->n.data.args, args, sizeof(args));
		ret->type = &submitted[b.aio_lio_opcode];
		return true;
	}
	return false;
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
	       !strncmp(path, "/memfd:", strlen("/memfd:"));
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
