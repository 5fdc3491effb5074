/* SPDX-License-Identifier: MIT */
/*
 * The seccomp filter of clock and disk faults: the system calls that it stops, how to inspect one while it is
 * stopped, and how to report a process that is out of reach. The functions that return int or int64_t return
 * a negative errno if the calling process cannot be inspected.
 */
#pragma once

#include <limits.h>
#include <sys/stat.h>

#include "live/node/faults/intercept/seccomp.h"
#include "live/node/faults/intercept/settings.h"
#include "util/err.h"

enum gn_call_kind {
	GN_CALL_READ,
	GN_CALL_WRITE,
	GN_CALL_WRITE_VECTOR,
	GN_CALL_COPY,	  /* writes what it reads from another descriptor */
	GN_CALL_ALLOCATE, /* takes space, but transfers nothing */
	GN_CALL_SYNC,
	GN_CALL_RESIZE,
	GN_CALL_OPEN,
	GN_CALL_CREATE, /* a directory, a special file or a link */
	GN_CALL_RENAME,
	GN_CALL_REMOVE,
	GN_CALL_MAP,
	GN_CALL_PROTECT,
	GN_CALL_SUBMIT,	 /* a batch of asynchronous reads, writes and syncs */
	GN_CALL_CONTROL, /* an ioctl() that clones data or sets attributes */
	GN_CALL_SPACE,	 /* asks for the free space */
	GN_CALL_OTHER,	 /* concerns no file */
};

/* The members from .fd on are positions of arguments, counted from 1. They are 0 if the call has none. */
struct gn_call_type {
	int number;
	enum gn_call_kind kind;
	uint8_t fd, offset, length, flags; /* a copy has pointers to its offsets */
	uint8_t source, source_offset;
	uint8_t dir, name, old_dir, old_name;
};

struct gn_call {
	struct seccomp_notif n;
	const struct gn_call_type *type;
};

/* A file or directory on the node's disk. */
struct gn_disk_file {
	struct statx st;
	char path[PATH_MAX]; /* in the node, without symbolic links */
};

struct gn_fd_state {
	long long position;
	unsigned flags;
};

enum { GN_FILTER_EXTENSION_MAX = 240 };

/* A process can have only one listener, so clock faults add their calls to the filter for files. */
struct gn_filter_extension {
	unsigned short (*build)(struct sock_filter code[GN_FILTER_EXTENSION_MAX]); /* returns the length */
	bool (*answer)(int listener, const struct seccomp_notif *n); /* false for another's call */
};

/* Extend the filters that this process and its forks install and serve from now on. */
void gn_call_filter_extend(struct gn_filter_extension e);

/* Install the filter for the faults in @prepared (enum gn_preparation) in the calling process, which must not
 * use files until another one serves the listener. Return: the listener's descriptor, or a negative errno. */
int gn_call_filter_install(unsigned prepared, struct gn_err *err);

/* Receive a stopped call. Return: false if there is none, or if the extension has taken it. */
bool gn_call_receive(int listener, struct gn_call *ret);

/* Return the type of the call with this @number, or NULL. */
const struct gn_call_type *gn_call_type_of(int number);

/* Iterate over the operations of @c, as plain calls. Only a batch has several. *@next must begin at 0. The
 * type of @ret is NULL if the calling process cannot be inspected. Return: false after the last operation. */
bool gn_call_next_operation(const struct gn_call *c, uint64_t *next, struct gn_call *ret);

/* Return whether disk faults apply to calls of this type. The others matter only to a power loss. */
static inline bool gn_call_transfers(const struct gn_call_type *t)
{
	return t->kind <= GN_CALL_SYNC;
}

static inline uint64_t gn_call_argument(const struct gn_call *c, unsigned position)
{
	return position ? c->n.data.args[position - 1] : 0;
}

/* Exempt the files that are now the caller's standard output and error from the faults that it serves. */
void gn_disk_exempt_output(void);

/* Return whether @path leads to devices or to files in memory. */
bool gn_is_virtual_path(const char *path);

/* Like statx(), for the fields that identify a file. Return: whether it succeeded. */
bool gn_stat_file(int dir, const char *path, int flags, struct statx *ret);

/* Write the path in /proc of the descriptor that is the argument at @position. */
void gn_call_descriptor_path(const struct gn_call *c, unsigned position, char ret[64]);

/* Return: 1 if the descriptor at @position is on the disk, and 0 if it is a socket, a pipe or the like. */
int gn_call_file(const struct gn_call *c, unsigned position, struct gn_disk_file *ret);

struct gn_fd_state gn_call_open_file(const struct gn_call *c, unsigned position);

/* Copy @size bytes of the memory of @thread. Return: 0, -EFAULT, -EPERM or -ESRCH. */
int gn_thread_read(pid_t thread, uint64_t address, void *ret, size_t size);

/* Copy @size bytes of the caller's memory. An invalid address is no error, and leaves @ret alone. */
int gn_call_read_memory(const struct gn_call *c, uint64_t address, void *ret, size_t size);

/* What a path leads to. If nothing has that name yet, .file.st is zero. */
struct gn_call_target {
	struct gn_disk_file file;
	int fd; /* O_PATH */
	char link[32];
};

static inline void gn_call_target_done(struct gn_call_target *p)
{
	gn_close_p(&p->fd);
}

/* Open the root directory of the calling process with O_PATH. */
int gn_call_root(const struct gn_call *c);

/* Resolve the absolute @path as the calling process would, which changes @path. Return: 1, or 0 if it does
 * not lead to the disk. */
int gn_call_resolve(const struct gn_call *c, char *path, bool follows, struct gn_call_target *ret);

/* Read the path that is the argument at the position @name. @ret must be zeroed. */
int gn_call_read_path(const struct gn_call *c, unsigned name, char ret[PATH_MAX + 1]);

/* Like gn_call_resolve(), for the arguments at the positions @dir and @name. */
int gn_call_find(const struct gn_call *c, unsigned dir, unsigned name, bool follows,
		 struct gn_call_target *ret);

/* Return the number of bytes that the call would write now. */
int64_t gn_call_length(const struct gn_call *c);

/* Return the @length bytes that a write would take from memory, which the caller frees; or NULL. */
char *gn_call_data(const struct gn_call *c, size_t length);

/* Return whether a copy would first wait for data in its pipe. */
bool gn_call_awaits_pipe(const struct gn_call *c);

/* Return the offset at which a write to @file would begin, whose @size is given. */
uint64_t gn_call_offset(const struct gn_call *c, struct gn_fd_state file, uint64_t size);
bool gn_call_appends(const struct gn_call *c, struct gn_fd_state file);

/* Return whether the open file @fd has one of the attributes @wanted of chattr(1). */
bool gn_has_attribute(int fd, int wanted);

/* Return whether a write to @file returns only when its data is durable. */
bool gn_call_is_synchronous(const struct gn_call *c, struct gn_fd_state file);

/* Tell the main process that a fault has no effect on a process. Only the first @reason is kept. */
static inline void gn_intercept_report(struct gn_intercept_settings *settings, const struct gn_err *reason)
{
	if (atomic_exchange(&settings->failure_claimed, 1))
		return;
	snprintf(settings->failure, sizeof(settings->failure), "%.*s", (int)sizeof(settings->failure) - 1,
		 reason->text);
	settings->failed = 1;
}
