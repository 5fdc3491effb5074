/* SPDX-License-Identifier: MIT */
/*
 * Confines a container's process in the last step before it executes its program: limits, system calls, IDs
 * and capabilities. This file also emulates the system calls that change IDs or set the set-user-ID and
 * set-group-ID bits.
 */
#include <linux/capability.h>
#include <linux/openat2.h>
#include <sched.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/uio.h>

#include "live/node/faults/clock/tracer.h"
#include "live/node/container/launch.h"
#include "util/fd_passing.h"
#include "util/privileges.h"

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

/* Return the ID of the mount that contains @path, or 0. */
static uint64_t mount_id(int dir, const char *path)
{
	struct statx st;

	return statx(dir, path, AT_EMPTY_PATH, STATX_MNT_ID, &st) == 0 ? st.stx_mnt_id : 0;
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
	const bool is_in_root = root_mount && mount_id(file, "") == root_mount;

	if (!S_ISDIR(st.st_mode) && !(is_in_root && capabilities >> CAP_FSETID & 1))
		q.mode &= ~(mode_t)(S_ISUID | S_ISGID);
	snprintf(name, sizeof(name), "self/fd/%d", file);
	return S_ISLNK(st.st_mode) ? -EOPNOTSUPP : fchmodat(proc, name, q.mode, 0) < 0 ? -errno : 0;
}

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

/* Return the number of the @i-th system call that concerns IDs, or -1 after the last. */
static int identity_call(size_t i)
{
	return i < GN_ARRAY_LEN(calls) ? calls[i].number : -1;
}

/* Make the process @pid, or the caller if @pid is 0, appear to have these IDs. Return: 0 or -errno. */
static int identity_set(pid_t pid, uid_t uid, gid_t gid)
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
		return identity_set((pid_t)n->pid, ids[0], ids[1]);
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

#define X32_CALLS   0x40000000 /* the first number of the x32 ABI */
#define SET_ID_BITS (S_ISUID | S_ISGID)
#define EMULATED    (-1) /* in place of an error: the emulator answers, or else the call fails with EPERM */

/* The call @number returns @error. With a @test, it does so only if its @argument matches @value. */
struct rule {
	int number, error;
	uint16_t test;
	uint32_t argument, value;
	bool only_creating; /* the argument before @argument has flags of open(), which must create a file */
};

/* The user namespace takes most dangerous calls away. These remain, and reach beyond the container. Programs
 * fall back to older calls after ENOSYS. */
static const struct rule denied[] = {
	{ .number = SYS_add_key, .error = EPERM },
	{ .number = SYS_keyctl, .error = EPERM },
	{ .number = SYS_request_key, .error = EPERM },
	{ .number = SYS_bpf, .error = EPERM },
	{ .number = SYS_perf_event_open, .error = EPERM },
	{ .number = SYS_userfaultfd, .error = EPERM },
	{ .number = SYS_open_by_handle_at, .error = EPERM },
	{ .number = SYS_syslog, .error = EPERM },
	{ .number = SYS_io_uring_setup, .error = ENOSYS },
	{ SYS_socket, EPERM, BPF_JEQ, 0, AF_VSOCK, false },
	{ SYS_ioctl, EPERM, BPF_JEQ, 1, TIOCSTI, false },
};

/* A nested user namespace would bring back all capabilities. The flags of clone3() are not visible. */
static const struct rule without_admin[] = {
	{ SYS_unshare, EPERM, BPF_JSET, 0, CLONE_NEWUSER, false },
	{ SYS_clone, EPERM, BPF_JSET, 0, CLONE_NEWUSER, false },
	{ .number = SYS_clone3, .error = ENOSYS },
};

/* A set-user-ID file in a bind mount would give the identity of its owner to other users of the machine. */
static const struct rule with_bind_mount[] = {
	{ SYS_fchmod, EMULATED, BPF_JSET, 1, SET_ID_BITS, false },
	{ SYS_fchmodat, EMULATED, BPF_JSET, 2, SET_ID_BITS, false },
	{ GN_CALL_FCHMODAT2, EMULATED, BPF_JSET, 2, SET_ID_BITS, false },
	{ SYS_openat, EPERM, BPF_JSET, 3, SET_ID_BITS, true },
	{ SYS_mknodat, EPERM, BPF_JSET, 2, SET_ID_BITS, false },
	{ .number = SYS_openat2, .error = ENOSYS },
#ifdef SYS_chmod
	{ SYS_chmod, EMULATED, BPF_JSET, 1, SET_ID_BITS, false },
	{ SYS_open, EPERM, BPF_JSET, 2, SET_ID_BITS, true },
	{ SYS_creat, EPERM, BPF_JSET, 1, SET_ID_BITS, false },
	{ SYS_mknod, EPERM, BPF_JSET, 1, SET_ID_BITS, false },
#endif
};

/* These calls succeed without an effect. */
static const struct rule with_one_id[] = {
	{ .number = SYS_fchown }, { .number = SYS_fchownat }, { .number = SYS_setgroups },
#ifdef SYS_chown
	{ .number = SYS_chown },  { .number = SYS_lchown },
#endif
};

struct filter {
	struct sock_filter code[256 + GN_FILTER_EXTENSION_MAX];
	unsigned short n;
	bool has_listener;
};

static void add_rules(struct filter *f, const struct rule *rules, size_t n)
{
	for (const struct rule *r = rules; r < rules + n; r++) {
		const uint32_t argument = (uint32_t)(offsetof(struct seccomp_data, args) + 8 * r->argument);

		f->code[f->n++] = IF_EQUAL((uint32_t)r->number, 0, r->only_creating ? 6 : r->test ? 4 : 1);
		if (r->only_creating) {
			f->code[f->n++] = LOAD_AT(argument - 8);
			f->code[f->n++] = IF(BPF_JSET, O_CREAT | (O_TMPFILE & ~O_DIRECTORY), 0, 3);
		}
		if (r->test) {
			f->code[f->n++] = LOAD_AT(argument);
			f->code[f->n++] = IF(r->test, r->value, 0, 1);
		}
		if (r->error == EMULATED)
			f->code[f->n++] =
				RETURN(f->has_listener ? SECCOMP_RET_USER_NOTIF : SECCOMP_RET_ERRNO | EPERM);
		else
			f->code[f->n++] = RETURN(SECCOMP_RET_ERRNO | (uint32_t)r->error);
		if (r->test)
			f->code[f->n++] = RETURN(SECCOMP_RET_ALLOW);
	}
}

static void build_filter(const struct gn_container_process *p, struct filter *f)
{
	f->code[f->n++] = LOAD(arch);
	f->code[f->n++] = IF_EQUAL(NATIVE_ARCH, 1, 0);
	f->code[f->n++] = RETURN(p->seccomp ? SECCOMP_RET_KILL_PROCESS : SECCOMP_RET_ALLOW);
	f->code[f->n++] = LOAD(nr);
	f->code[f->n++] = IF(BPF_JGE, X32_CALLS, 0, 1);
	f->code[f->n++] = RETURN(SECCOMP_RET_ERRNO | ENOSYS);
	if (f->has_listener)
		f->n += gn_clock_filter(f->code + f->n);
	if (p->seccomp)
		add_rules(f, denied, GN_ARRAY_LEN(denied));
	if (p->seccomp && !(p->capabilities >> CAP_SYS_ADMIN & 1))
		add_rules(f, without_admin, GN_ARRAY_LEN(without_admin));
	if (p->guards_machine)
		add_rules(f, with_bind_mount, GN_ARRAY_LEN(with_bind_mount));
	if (p->has_one_id)
		add_rules(f, with_one_id, GN_ARRAY_LEN(with_one_id));
	for (size_t i = 0; p->has_one_id && identity_call(i) >= 0; i++) {
		f->code[f->n++] = IF_EQUAL((uint32_t)identity_call(i), 0, 1);
		f->code[f->n++] = RETURN(SECCOMP_RET_USER_NOTIF);
	}
	f->code[f->n++] = RETURN(SECCOMP_RET_ALLOW);
}

static int install_filter(const struct gn_container_process *p, int emulator, struct gn_err *err)
{
	struct filter f = { .has_listener = emulator >= 0 };
	const unsigned long flags =
		SECCOMP_FILTER_FLAG_SPEC_ALLOW | (f.has_listener ? SECCOMP_FILTER_FLAG_NEW_LISTENER : 0);
	const uint64_t root_mount = mount_id(AT_FDCWD, "/");

	if (!p->seccomp && !f.has_listener)
		return 0;
	if (!NATIVE_ARCH)
		return gn_fail(
			err, -ENOTSUP,
			"the system call filter of containers exists only for x86-64, ARM64 and RISC-V; "
			"set \"container.seccomp\" to false");
	build_filter(p, &f);
	const long listener =
		syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &(struct sock_fprog){ f.n, f.code });

	/* A process can have only one listener, and disk faults need one too. */
	if (listener < 0 && errno == EBUSY && f.has_listener && !p->has_one_id)
		return install_filter(p, -1, err);
	return listener < 0 || (f.has_listener &&
				!gn_send_with_fd(emulator, &root_mount, sizeof(root_mount), (int)listener))
		       ? gn_fail(err, -errno, "cannot install the container's system call filter: %m")
		       : 0;
}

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

	if (gn_receive_with_fd(socket, &root_mount, sizeof(root_mount), &listener.fd) && listener.fd >= 0)
		while (TEMP_FAILURE_RETRY(poll(&listener, 1, -1)) > 0 && !(listener.revents & POLLHUP))
			answer(listener.fd, proc, root_mount);
	_exit(EXIT_SUCCESS);
}

/* The run has warned about a limit that it could not raise. */
static void set_limits(const struct gn_container_process *p)
{
	struct rlimit now;

	for (int i = 0; i < RLIM_NLIMITS; i++)
		if (p->limited >> i & 1 && getrlimit(i, &now) == 0)
			setrlimit(i, &(struct rlimit){ GN_MIN(p->limits[i].rlim_cur, now.rlim_max),
						       GN_MIN(p->limits[i].rlim_max, now.rlim_max) });
}

int gn_confine(const struct gn_container_process *p, int emulator, struct gn_err *err)
{
	/* File capabilities in a bind mount would be valid on the machine. */
	const uint64_t kept = p->capabilities & ~(p->guards_machine ? UINT64_C(1) << CAP_SETFCAP : 0);
	const struct gn_user user = { p->uid, p->gid, p->groups, p->n_groups, .is_required = true };
	const struct gn_confinement c = { .user = p->has_one_id ? NULL : &user,
					  .capabilities = p->uid && !p->has_one_id
								  ? 0
								  : kept & gn_capabilities_held(),
					  .capability_use = GN_CAPS_EFFECTIVE,
					  .may_regain = !p->no_new_privileges };

	set_limits(p);
	int r = gn_limit_bounding_set(kept, err);

	if (r == 0)
		r = install_filter(p, emulator, err);
	if (r == 0 && p->has_one_id && identity_set(0, p->uid, p->gid) < 0)
		r = gn_fail(err, -errno, "cannot switch to the container's user %u: %m", p->uid);
	return r < 0 ? r : gn_confine_process(&c, err);
}
