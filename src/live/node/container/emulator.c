/* SPDX-License-Identifier: MIT */
/* The helper process that emulates the system calls which a container's filter stops: those that get or set
 * IDs, and those that set the set-user-ID and set-group-ID bits. */
#include <linux/capability.h>
#include <linux/openat2.h>
#include <sys/stat.h>
#include <sys/uio.h>

#include "live/node/container/launch.h"
#include "live/node/faults/clock/tracer.h"
#include "util/fd_passing.h"

/* ---- modes ---- */

/*
 * Changes of modes with a set-user-ID or set-group-ID bit, in a container that can reach files of the
 * machine. An executable with such a bit would give its owner's identity to the other users of the machine,
 * but entry scripts rely on the success of the call. So the container's helper changes the mode, and omits
 * the bits where they are dangerous. It works on a descriptor, so the caller cannot swap the file meanwhile.
 */

#define OWN_FDS "/proc/self/fd/" /* the C library uses this path to implement AT_SYMLINK_NOFOLLOW */

/* The arguments of fchmodat2(), which can express all the other calls. */
struct request {
	int dir, flags;
	mode_t mode;
	char path[PATH_MAX];
};

static int read_request(const struct seccomp_notif *n, struct request *q)
{
	const bool is_at = n->data.nr == SYS_fchmodat || n->data.nr == GN_CALL_FCHMODAT2;
	const __u64 *args = n->data.args + is_at;
	int end = 0;

	*q = (struct request){ .dir = is_at || n->data.nr == SYS_fchmod ? (int)n->data.args[0] : AT_FDCWD,
			       .flags = n->data.nr == GN_CALL_FCHMODAT2 ? (int)args[2] : 0,
			       .mode = args[1] & ALLPERMS };
	if (n->data.nr != SYS_fchmod &&
	    process_vm_readv((pid_t)n->pid, &(struct iovec){ q->path, PATH_MAX - 1 }, 1,
			     &(struct iovec){ (void *)(uintptr_t)args[0], PATH_MAX - 1 }, 1, 0) < 0)
		return -errno;
	if (sscanf(q->path, OWN_FDS "%9d%n", &(int){ 0 }, &end) == 1 && !q->path[end]) {
		q->dir = atoi(q->path + strlen(OWN_FDS));
		*q->path = '\0';
		return 0;
	}
	return *q->path || n->data.nr == SYS_fchmod || q->flags & AT_EMPTY_PATH ? 0 : -ENOENT;
}

/* Open the file of @q with O_PATH, in the root of the process whose directory in /proc is @process. */
static int open_file(int process, const struct request *q)
{
	const struct open_how how = { .flags = O_PATH | ((q->flags & AT_SYMLINK_NOFOLLOW) ? O_NOFOLLOW : 0),
				      .resolve = RESOLVE_NO_MAGICLINKS };
	char name[24] = "cwd";

	if (q->dir != AT_FDCWD && *q->path != '/')
		snprintf(name, sizeof(name), "fd/%d", q->dir);
	GN_CLEANUP(gn_close_p) int root = openat(process, "root", O_PATH);
	GN_CLEANUP(gn_close_p) int dir = openat(process, name, O_PATH);

	if (dir < 0 || fchdir(root) < 0 || chroot(".") < 0)
		return -EBADF;
	const long fd = *q->path ? syscall(SYS_openat2, dir, q->path, &how, sizeof(how)) : gn_steal_fd(&dir);

	return fd < 0 ? -errno : (int)fd;
}

static void read_credentials(int process, uid_t *ret_uid, unsigned long long *ret_capabilities)
{
	GN_CLEANUP(gn_fclose_p) FILE *f = fdopen(openat(process, "status", O_RDONLY), "r");
	char line[256];

	while (f && fgets(line, sizeof(line), f))
		if (sscanf(line, "Uid: %*u %*u %*u %u", ret_uid) != 1 &&
		    sscanf(line, "CapEff: %llx", ret_capabilities) == 1)
			return;
}

/* Perform the call @n, a variant of chmod(). This changes the caller's root. Return: 0 or -errno. */
static int chmod_emulate(const struct seccomp_notif *n, int proc, uint64_t root_mount)
{
	unsigned long long capabilities = 0;
	uid_t uid = (uid_t)-1;
	struct request q;
	struct stat st;
	char name[24];

	snprintf(name, sizeof(name), "%u", n->pid);
	GN_CLEANUP(gn_close_p) int process = openat(proc, name, O_PATH);
	const int r = read_request(n, &q);
	GN_CLEANUP(gn_close_p) int file = r < 0 ? r : open_file(process, &q);

	if (file < 0)
		return file;
	read_credentials(process, &uid, &capabilities);
	if (fstat(file, &st) < 0 || (st.st_uid != uid && !(capabilities >> CAP_FOWNER & 1)))
		return -EPERM;
	const bool is_in_root = root_mount && gn_mount_id(file, "") == root_mount;

	if (!S_ISDIR(st.st_mode) && !(is_in_root && capabilities >> CAP_FSETID & 1))
		q.mode &= ~(mode_t)(S_ISUID | S_ISGID);
	snprintf(name, sizeof(name), "self/fd/%d", file);
	return S_ISLNK(st.st_mode) ? -EOPNOTSUPP : fchmodat(proc, name, q.mode, 0) < 0 ? -errno : 0;
}

/* ---- IDs ---- */

/*
 * Emulated user and group IDs, for a user namespace that has only one of each. Many entry scripts switch to
 * another user and then execute themselves again, until `id -u` is no longer 0. So the calls that set IDs
 * must not only succeed, but also change what the calls that get IDs return.
 *
 * The emulated IDs of a process are stored in its RLIMIT_LOCKS, which children inherit and the kernel
 * ignores.
 */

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
	const struct rlimit stored = { (rlim_t)uid << 32 | gid, RLIM_INFINITY };

	return prlimit(pid, RLIMIT_LOCKS, &stored, NULL) < 0 ? -errno : 0;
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

/* Return the result of the call @n or -errno, which is -ENOSYS if the call does not concern IDs. */
static int64_t identity_emulate(const struct seccomp_notif *n)
{
	for (size_t i = 0; i < GN_ARRAY_LEN(calls); i++)
		if (calls[i].number == n->data.nr)
			return emulate(n, &calls[i]);
	return -ENOSYS;
}

/* ---- answering ---- */

static void answer(int listener, int proc, uint64_t root_mount)
{
	struct seccomp_notif n = { .id = 0 };

	if (ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, &n) < 0)
		return; /* the caller was interrupted */
	if (gn_clock_answer(listener, &n))
		return;
	int64_t result = identity_emulate(&n);

	if (result == -ENOSYS)
		result = chmod_emulate(&n, proc, root_mount);
	ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND,
	      &(struct seccomp_notif_resp){
		      .id = n.id, .val = GN_MAX(result, 0), .error = (int)GN_MIN(result, 0) });
}

_Noreturn void gn_emulator_serve(int socket, int proc)
{
	struct pollfd listener = { .events = POLLIN };
	uint64_t root_mount;

	gn_clock_tracer_use_proc(proc);
	if (gn_receive_with_fd(socket, &root_mount, sizeof(root_mount), &listener.fd) && listener.fd >= 0)
		while (TEMP_FAILURE_RETRY(poll(&listener, 1, -1)) > 0 && !(listener.revents & POLLHUP))
			answer(listener.fd, proc, root_mount);
	_exit(EXIT_SUCCESS);
}
