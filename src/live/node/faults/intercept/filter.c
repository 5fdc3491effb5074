/* SPDX-License-Identifier: MIT */
/* The seccomp filter of clock and disk faults, which stops a program's system calls and identifies their
 * types, including that of each operation in a batch of kernel AIO. */
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <linux/fs.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

#include "live/node/faults/intercept/calls.h"
#include "topo/program.h"

#define BATCH_MAX INT64_C(65536) /* the default of the sysctl fs.aio-max-nr */

#ifndef SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV /* Linux 5.19 */
#define SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV (1UL << 5)
#endif
#ifndef SECCOMP_IOCTL_NOTIF_SET_FLAGS /* Linux 6.6 */
#define SECCOMP_IOCTL_NOTIF_SET_FLAGS	   SECCOMP_IOW(4, __u64)
#define SECCOMP_USER_NOTIF_FD_SYNC_WAKE_UP 1UL
#endif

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
