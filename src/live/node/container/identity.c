/* SPDX-License-Identifier: MIT */
/*
 * Emulated user and group IDs, for a user namespace that has only one of each. Many entry scripts switch to
 * another user and then execute themselves again, until `id -u` is no longer 0. So the calls that set IDs
 * must not only succeed, but also change what the calls that get IDs return.
 *
 * The emulated IDs of a process are stored in its RLIMIT_LOCKS, which children inherit and the kernel
 * ignores.
 */
#include <sys/uio.h>

#include "live/node/container/launch.h"

static const struct call {
	int number;
	enum { GET, GET_THREE, SET } kind;
	bool is_group;
	unsigned argument; /* for SET, the index of the new effective ID */
} calls[] = {
	{ SYS_getuid, GET, false, 0 },		{ SYS_getgid, GET, true, 0 },
	{ SYS_geteuid, GET, false, 0 },		{ SYS_getegid, GET, true, 0 },
	{ SYS_getresuid, GET_THREE, false, 0 }, { SYS_getresgid, GET_THREE, true, 0 },
	{ SYS_setuid, SET, false, 0 },		{ SYS_setgid, SET, true, 0 },
	{ SYS_setreuid, SET, false, 1 },	{ SYS_setregid, SET, true, 1 },
	{ SYS_setresuid, SET, false, 1 },	{ SYS_setresgid, SET, true, 1 },
};

int gn_identity_call(size_t i)
{
	return i < GN_ARRAY_LEN(calls) ? calls[i].number : -1;
}

int gn_identity_set(pid_t pid, uid_t uid, gid_t gid)
{
	return prlimit(pid, RLIMIT_LOCKS, &(struct rlimit){ (rlim_t)uid << 32 | gid, RLIM_INFINITY }, NULL) <
			       0
		       ? -errno
		       : 0;
}

static int64_t emulate(const struct seccomp_notif *n, const struct call *call)
{
	const uint32_t wanted = (uint32_t)n->data.args[call->argument];
	struct rlimit stored;

	if (prlimit((pid_t)n->pid, RLIMIT_LOCKS, NULL, &stored) < 0)
		return -errno;
	uint32_t ids[2] = { (uint32_t)(stored.rlim_cur >> 32), (uint32_t)stored.rlim_cur };
	uint32_t *id = &ids[call->is_group];

	if (call->kind == GET)
		return *id;
	if (call->kind == SET) {
		*id = wanted == UINT32_MAX ? *id : wanted;
		return gn_identity_set((pid_t)n->pid, ids[0], ids[1]);
	}
	for (int i = 0; i < 3; i++)
		if (process_vm_writev((pid_t)n->pid, &(struct iovec){ id, sizeof(*id) }, 1,
				      &(struct iovec){ (void *)(uintptr_t)n->data.args[i], sizeof(*id) }, 1,
				      0) < 0)
			return -errno;
	return 0;
}

int64_t gn_identity_emulate(const struct seccomp_notif *n)
{
	for (size_t i = 0; i < GN_ARRAY_LEN(calls); i++)
		if (calls[i].number == n->data.nr)
			return emulate(n, &calls[i]);
	return -ENOSYS;
}
