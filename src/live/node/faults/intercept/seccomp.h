/* SPDX-License-Identifier: MIT */
/* The instructions from which seccomp filters are built, and the reply to a stopped call; see seccomp(2). */
#pragma once

#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <sys/ioctl.h>

/* All of these are little-endian, so the lower half of an argument comes first. */
#if defined(__x86_64__) && !defined(__ILP32__)
#define NATIVE_ARCH AUDIT_ARCH_X86_64
#elif defined(__aarch64__)
#define NATIVE_ARCH AUDIT_ARCH_AARCH64
#elif defined(__riscv) && __riscv_xlen == 64
#define NATIVE_ARCH AUDIT_ARCH_RISCV64
#else
#define NATIVE_ARCH 0
#endif

#define LOAD_AT(offset)		  (struct sock_filter) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offset)
#define LOAD(field)		  LOAD_AT(offsetof(struct seccomp_data, field))
#define RETURN(action)		  (struct sock_filter) BPF_STMT(BPF_RET | BPF_K, action)
#define IF(test, k, then, orelse) (struct sock_filter) BPF_JUMP(BPF_JMP | (test) | BPF_K, k, then, orelse)
#define IF_EQUAL(k, then, orelse) IF(BPF_JEQ, k, then, orelse)

/* Fail the stopped call @id with the negative errno @error, or let it continue if that is 0. This does
 * nothing if the caller has been killed. */
static inline void gn_seccomp_reply(int listener, __u64 id, int error)
{
	struct seccomp_notif_resp r = { .id = id,
					.error = error,
					.flags = error ? 0 : SECCOMP_USER_NOTIF_FLAG_CONTINUE };

	ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &r);
}
