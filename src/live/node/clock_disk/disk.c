/* SPDX-License-Identifier: MIT */
#include "live/node/clock_disk/disk.h"

#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>

#include "live/node/program/mounts.h"
#include "live/node/seccomp.h"

#ifndef SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV /* Linux 5.19 */
#define SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV (1UL << 5)
#endif
#ifndef SECCOMP_IOCTL_NOTIF_SET_FLAGS /* Linux 6.6 */
#define SECCOMP_IOCTL_NOTIF_SET_FLAGS	   SECCOMP_IOW(4, __u64)
#define SECCOMP_USER_NOTIF_FD_SYNC_WAKE_UP 1UL
#endif

#define RECHECK_INTERVAL (10 * GN_MSEC) /* a delayed call notices this soon that the fault has changed */
#define WRITE_MAX	 0x7ffff000	/* bytes that Linux transfers in one call */
#define PIPE_CAPACITY	 65536

enum call_kind {
	WRITE,	  /* the third argument is a length */
	WRITE_V,  /* the second and third arguments are an array of struct iovec */
	COPY,	  /* copies from another descriptor */
	ALLOCATE, /* takes space, but transfers nothing */
	SYNC,
};

static const struct call {
	int number;
	enum call_kind kind;
	int fd;			    /* index of the argument that is the file; -1 if there is none */
	int source, offset, length; /* for COPY, indexes of arguments */
} calls[] = {
	{ .number = SYS_write, .kind = WRITE },
	{ .number = SYS_pwrite64, .kind = WRITE },
	{ .number = SYS_writev, .kind = WRITE_V },
	{ .number = SYS_pwritev, .kind = WRITE_V },
	{ .number = SYS_pwritev2, .kind = WRITE_V },
	{ .number = SYS_sendfile, .kind = COPY, .source = 1, .offset = 2, .length = 3 },
	{ .number = SYS_splice, .kind = COPY, .fd = 2, .offset = 1, .length = 4 },
	{ .number = SYS_copy_file_range, .kind = COPY, .fd = 2, .offset = 1, .length = 4 },
	{ .number = SYS_fallocate, .kind = ALLOCATE },
	{ .number = SYS_fsync, .kind = SYNC },
	{ .number = SYS_fdatasync, .kind = SYNC },
#ifdef SYS_sync_file_range
	{ .number = SYS_sync_file_range, .kind = SYNC },
#endif
	{ .number = SYS_syncfs, .kind = SYNC },
	{ .number = SYS_sync, .kind = SYNC, .fd = -1 },
	{ .number = SYS_msync, .kind = SYNC, .fd = -1 },
};

/* ---- the filter ---- */

/* Asynchronous I/O would bypass the filter, so it appears to be missing; programs then use plain calls. */
static unsigned short build_filter(struct sock_filter *code)
{
	unsigned short n = 0;

	code[n++] = LOAD(arch);
	code[n++] = IF_EQUAL(NATIVE_ARCH, 1, 0);
	code[n++] = RETURN(SECCOMP_RET_USER_NOTIF);
	code[n++] = LOAD(nr);
	code[n++] = IF_EQUAL(SYS_io_uring_setup, 1, 0);
	code[n++] = IF_EQUAL(SYS_io_setup, 0, 1);
	code[n++] = RETURN(SECCOMP_RET_ERRNO | ENOSYS);
	for (size_t i = 0; i < GN_ARRAY_LEN(calls); i++) {
		code[n++] = IF_EQUAL((uint32_t)calls[i].number, 0, 1);
		code[n++] = RETURN(SECCOMP_RET_USER_NOTIF);
	}
	code[n++] = RETURN(SECCOMP_RET_ALLOW);
	return n;
}

int gn_disk_filter_install(struct gn_err *err)
{
	struct sock_filter code[8 + 2 * GN_ARRAY_LEN(calls)];
	const struct sock_fprog filter = { build_filter(code), code };
	const unsigned long flags = SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_SPEC_ALLOW;

	if (!NATIVE_ARCH)
		return gn_fail(err, -ENOTSUP, "disk faults are available only on x86-64, ARM64 and RISC-V");
	/* With this flag, signals do not interrupt a delayed call, just as with a real disk. */
	long fd = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER,
			  flags | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV, &filter);

	if (fd < 0 && errno == EINVAL)
		fd = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &filter);
	if (fd < 0)
		return gn_fail(err, -errno, "cannot install the seccomp filter for disk faults: %m");
	/* Switch directly between the program and the supervisor, if the kernel can. */
	ioctl((int)fd, SECCOMP_IOCTL_NOTIF_SET_FLAGS, SECCOMP_USER_NOTIF_FD_SYNC_WAKE_UP);
	return (int)fd;
}

/* ---- inspecting a stopped call ---- */

static struct stat exempt[2];

void gn_disk_exempt_output(void)
{
	fstat(STDOUT_FILENO, &exempt[0]);
	fstat(STDERR_FILENO, &exempt[1]);
}

static bool is_exempt(const struct stat *file)
{
	for (size_t i = 0; i < GN_ARRAY_LEN(exempt); i++)
		if (file->st_dev == exempt[i].st_dev && file->st_ino == exempt[i].st_ino)
			return true;
	return false;
}

/* The following functions return a negative errno if the calling process cannot be inspected. */

static void descriptor_path(const struct seccomp_notif *n, const char *dir, int argument, char ret[64])
{
	snprintf(ret, 64, "/proc/%u/%s/%d", n->pid, dir, (int)n->data.args[argument]);
}

/* Return: 1 if the call's file is on the disk, and 0 if it is a socket, a pipe, a device or in memory. */
static int is_on_disk(const struct seccomp_notif *n, const struct call *call)
{
	char link[64], path[PATH_MAX];
	struct stat st;

	if (call->fd < 0)
		return call->number != SYS_msync || n->data.args[2] & MS_SYNC;
	descriptor_path(n, "fd", call->fd, link);
	const ssize_t length = readlink(link, path, sizeof(path) - 1);

	if (length < 0)
		return errno == ENOENT ? 0 : -errno; /* the call itself reports a bad descriptor */
	path[length] = '\0';
	if (*path != '/' || gn_is_below(path, "/dev") || gn_is_below(path, "/proc") ||
	    gn_is_below(path, "/sys") || !strncmp(path, "/memfd:", strlen("/memfd:")))
		return 0;
	return !stat(link, &st) && (S_ISREG(st.st_mode) || S_ISDIR(st.st_mode)) && !is_exempt(&st);
}

struct open_file {
	long long position;
	unsigned flags;
};

static struct open_file read_fdinfo(const struct seccomp_notif *n, int argument)
{
	struct open_file file;
	char path[64];

	descriptor_path(n, "fdinfo", argument, path);
	FILE *f = fopen(path, "re");

	if (!f || fscanf(f, "pos: %lld flags: %o", &file.position, &file.flags) != 2)
		file = (struct open_file){ 0 };
	if (f)
		fclose(f);
	return file;
}

static int read_memory(const struct seccomp_notif *n, uint64_t address, void *ret, size_t size)
{
	const struct iovec here = { ret, size }, there = { (void *)(uintptr_t)address, size };

	return process_vm_readv((pid_t)n->pid, &here, 1, &there, 1, 0) < 0 && errno == EPERM ? -EPERM : 0;
}

static int64_t vector_length(const struct seccomp_notif *n)
{
	struct iovec parts[IOV_MAX];
	const size_t count = GN_MIN(n->data.args[2], GN_ARRAY_LEN(parts));
	int64_t sum = 0;

	memset(parts, 0, count * sizeof(*parts));
	const int r = read_memory(n, n->data.args[1], parts, count * sizeof(*parts));

	for (size_t i = 0; i < count; i++)
		sum += (int64_t)GN_MIN(parts[i].iov_len, WRITE_MAX);
	return r < 0 ? r : GN_MIN(sum, WRITE_MAX);
}

/* Programs ask to copy far more than the source holds. */
static int64_t copy_length(const struct seccomp_notif *n, const struct call *call)
{
	const int64_t wanted = (int64_t)GN_MIN(n->data.args[call->length], WRITE_MAX);
	int64_t position = read_fdinfo(n, call->source).position;
	const uint64_t offset = n->data.args[call->offset];
	char link[64];
	struct stat st;

	descriptor_path(n, "fd", call->source, link);
	if (stat(link, &st) < 0 || !S_ISREG(st.st_mode))
		return GN_MIN(wanted, PIPE_CAPACITY);
	const int r = offset ? read_memory(n, offset, &position, sizeof(position)) : 0;

	return r < 0 ? r : position < 0 || position > st.st_size ? 0 : GN_MIN(wanted, st.st_size - position);
}

/* Return the number of bytes that the call writes. */
static int64_t length_of(const struct seccomp_notif *n, const struct call *call)
{
	switch (call->kind) {
	case WRITE:
		return (int64_t)GN_MIN(n->data.args[2], WRITE_MAX);
	case WRITE_V:
		return vector_length(n);
	case COPY:
		return copy_length(n, call);
	case ALLOCATE:
	case SYNC:
		break;
	}
	return 0;
}

static bool needs_space(const struct seccomp_notif *n, const struct call *call)
{
	if (call->kind == ALLOCATE)
		return !(n->data.args[1] & (FALLOC_FL_PUNCH_HOLE | FALLOC_FL_COLLAPSE_RANGE));
	return length_of(n, call) != 0;
}

static bool is_synchronous(const struct seccomp_notif *n, const struct call *call)
{
	if (call->kind == SYNC || call->kind == ALLOCATE)
		return call->kind == SYNC;
	if (call->number == SYS_pwritev2 && n->data.args[5] & (RWF_DSYNC | RWF_SYNC))
		return true;
	return read_fdinfo(n, call->fd).flags & O_DSYNC; /* O_SYNC includes this bit */
}

/* ---- answering ---- */

struct listener {
	struct gn_descriptor descriptor;
	struct gn_event_loop *loop;
	struct gn_clock_disk_settings *settings;
	unsigned references; /* one while it is watched, and one per request */
};

struct request {
	struct listener *listener;
	struct seccomp_notif call;
	struct gn_timer timer;
	gn_time arrived, due;
	uint32_t disk_changes; /* of the settings from which @due was computed */
	int error;	       /* a negative errno for the program, or 0 to let the call continue */
};

void gn_clock_disk_report(struct gn_clock_disk_settings *settings, const struct gn_err *reason)
{
	if (atomic_exchange(&settings->failure_claimed, 1))
		return;
	snprintf(settings->failure, sizeof(settings->failure), "%.*s", (int)sizeof(settings->failure) - 1,
		 reason->text);
	settings->failed = 1;
}

/* A process that was killed in the meantime cannot be inspected either, which is no failure. */
static void report_process(const struct request *q, const char *reason)
{
	char path[64], name[32] = "";
	struct gn_err why;

	snprintf(path, sizeof(path), "/proc/%u/comm", q->call.pid);
	GN_CLEANUP(gn_fclose_p) FILE *f = fopen(path, "re");

	if (!f || !fgets(name, sizeof(name), f) ||
	    ioctl(q->listener->descriptor.fd, SECCOMP_IOCTL_NOTIF_ID_VALID, &q->call.id) < 0)
		return;
	gn_fail(&why, 0, "a disk fault cannot reach %.*s: %s", (int)strcspn(name, "\n"), name, reason);
	gn_clock_disk_report(q->listener->settings, &why);
}

/* Queue @bytes behind the node's other writes. The queue uses the wall clock, which is the same in all time
 * namespaces. Return: the monotonic time at which the bytes are written. */
static gn_time queue_write(struct gn_clock_disk_settings *s, uint64_t bytes, uint64_t rate_bps)
{
	struct timespec wall;

	clock_gettime(CLOCK_REALTIME, &wall);
	const uint64_t now = (uint64_t)wall.tv_sec * GN_SEC + (uint64_t)wall.tv_nsec;
	uint64_t before = s->busy_until, after;

	do
		after = GN_MAX(before, now) + bytes * 8 * GN_SEC / rate_bps;
	while (!atomic_compare_exchange_weak(&s->busy_until, &before, after));
	return gn_now() + (after - now);
}

/* Set the result and the time of the answer. Return: 0, or a negative errno if the call is unknown. */
static int apply_faults(struct request *q, const struct call *call)
{
	struct gn_clock_disk_settings *s = q->listener->settings;
	const uint64_t rate_bps = s->write_rate_bps;
	const int on_disk = is_on_disk(&q->call, call);

	if (on_disk <= 0)
		return on_disk;
	if (s->is_full && needs_space(&q->call, call)) {
		q->error = -ENOSPC;
		return 0;
	}
	const int64_t bytes = rate_bps ? length_of(&q->call, call) : 0;

	if (bytes < 0)
		return (int)bytes;
	if (rate_bps)
		q->due = queue_write(s, (uint64_t)bytes, rate_bps);
	if (s->sync_delay && is_synchronous(&q->call, call))
		q->due += s->sync_delay;
	return 0;
}

static void decide(struct request *q)
{
	const struct gn_clock_disk_settings *s = q->listener->settings;

	q->disk_changes = s->disk_changes;
	q->due = q->arrived;
	if (!s->is_full && !s->sync_delay && !s->write_rate_bps)
		return;
	if (q->call.data.arch != NATIVE_ARCH) {
		report_process(q, "it was built for another architecture");
		return;
	}
	for (size_t i = 0; i < GN_ARRAY_LEN(calls); i++)
		if (calls[i].number == q->call.data.nr && apply_faults(q, &calls[i]) < 0)
			report_process(q, "its files cannot be inspected, because it is not dumpable or "
					  "the sysctl kernel.yama.ptrace_scope is above 1");
}

static void release(struct listener *l)
{
	if (--l->references)
		return;
	close(l->descriptor.fd);
	free(l);
}

/* Answer the request if it is due. The answer fails harmlessly if the caller has been killed. */
static void on_timer(struct gn_timer *timer)
{
	struct request *q = timer->context;
	struct listener *l = q->listener;
	const gn_time now = gn_now();

	if (q->disk_changes != l->settings->disk_changes && !q->error)
		decide(q);
	if (q->due > now && !ioctl(l->descriptor.fd, SECCOMP_IOCTL_NOTIF_ID_VALID, &q->call.id)) {
		gn_timer_set(l->loop, timer, GN_MIN(q->due, now + RECHECK_INTERVAL));
		return;
	}
	struct seccomp_notif_resp answer = { .id = q->call.id,
					     .error = q->error,
					     .flags = q->error ? 0 : SECCOMP_USER_NOTIF_FLAG_CONTINUE };

	ioctl(l->descriptor.fd, SECCOMP_IOCTL_NOTIF_SEND, &answer);
	free(q);
	release(l);
}

static void on_call(struct gn_descriptor *d)
{
	struct listener *l = d->context;

	if (!(d->ready & EPOLLIN)) { /* the last process has exited */
		gn_descriptor_watch(l->loop, d, 0);
		release(l);
		return;
	}
	struct request *q = calloc(1, sizeof(*q));

	if (!q || ioctl(d->fd, SECCOMP_IOCTL_NOTIF_RECV, &q->call) < 0) {
		free(q);
		return;
	}
	l->references++;
	q->listener = l;
	q->arrived = gn_now();
	q->timer = (struct gn_timer){ .on_expire = on_timer, .context = q };
	decide(q);
	on_timer(&q->timer);
}

void gn_disk_serve(struct gn_event_loop *loop, int listener, struct gn_clock_disk_settings *settings)
{
	struct listener *l = malloc(sizeof(*l));

	if (l)
		*l = (struct listener){
			{ .fd = listener, .on_ready = on_call, .context = l }, loop, settings, 1
		};
	if (l && gn_descriptor_watch(loop, &l->descriptor, EPOLLIN) == 0)
		return;
	gn_clock_disk_report(settings, &(struct gn_err){ "out of memory for disk faults" });
	close(listener);
	free(l);
}
