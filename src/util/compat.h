/* SPDX-License-Identifier: MIT */
/*
 * Functions that glibc only provides since version 2.36: pidfds, the new mount API and arc4random(). Include
 * this header instead of <sys/pidfd.h> and <sys/mount.h>.
 */
#pragma once

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <sys/syscall.h>
#include <unistd.h>

#if __GLIBC_PREREQ(2, 36)
#include <sys/pidfd.h>
#else
#include <linux/mount.h>
#include <sys/random.h>

#ifndef AT_RECURSIVE
#define AT_RECURSIVE 0x8000
#endif
/* New system calls have the same relative numbers on all architectures. */
#ifndef SYS_close_range
#define SYS_close_range (SYS_pidfd_open + 2)
#endif
#ifndef SYS_mount_setattr
#define SYS_mount_setattr (SYS_pidfd_open + 8)
#endif
#ifndef MOUNT_ATTR_SIZE_VER0 /* kernel headers before 5.12 */
struct mount_attr {
	uint64_t attr_set, attr_clr, propagation, userns_fd;
};
#endif

#define pidfd_open(...)	       ((int)syscall(SYS_pidfd_open, __VA_ARGS__))
#define pidfd_send_signal(...) ((int)syscall(SYS_pidfd_send_signal, __VA_ARGS__))
#define fsopen(...)	       ((int)syscall(SYS_fsopen, __VA_ARGS__))
#define fsconfig(...)	       ((int)syscall(SYS_fsconfig, __VA_ARGS__))
#define fsmount(...)	       ((int)syscall(SYS_fsmount, __VA_ARGS__))
#define open_tree(...)	       ((int)syscall(SYS_open_tree, __VA_ARGS__))
#define move_mount(...)	       ((int)syscall(SYS_move_mount, __VA_ARGS__))
#define mount_setattr(...)     ((int)syscall(SYS_mount_setattr, __VA_ARGS__))

static inline uint32_t arc4random(void)
{
	uint32_t value;

	if (TEMP_FAILURE_RETRY(getrandom(&value, sizeof(value), 0)) != sizeof(value))
		abort();
	return value;
}
#endif
