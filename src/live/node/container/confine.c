/* SPDX-License-Identifier: MIT */
/* Confines a container's process before it executes its program, by restricting its system calls, limits, IDs
 * and capabilities. */
#include <linux/capability.h>
#include <sched.h>
#include <sys/stat.h>

#include "live/node/container/launch.h"
#include "live/node/faults/clock/tracer.h"
#include "util/fd_passing.h"
#include "util/privileges.h"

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
	for (size_t i = 0; p->has_one_id && gn_identity_call(i) >= 0; i++) {
		f->code[f->n++] = IF_EQUAL((uint32_t)gn_identity_call(i), 0, 1);
		f->code[f->n++] = RETURN(SECCOMP_RET_USER_NOTIF);
	}
	f->code[f->n++] = RETURN(SECCOMP_RET_ALLOW);
}

static int install_filter(const struct gn_container_process *p, int emulator, struct gn_err *err)
{
	struct filter f = { .has_listener = emulator >= 0 };
	const unsigned long flags =
		SECCOMP_FILTER_FLAG_SPEC_ALLOW | (f.has_listener ? SECCOMP_FILTER_FLAG_NEW_LISTENER : 0);
	const uint64_t root_mount = gn_mount_id(AT_FDCWD, "/");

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
	if (r == 0 && p->has_one_id && gn_identity_set(0, p->uid, p->gid) < 0)
		r = gn_fail(err, -errno, "cannot switch to the container's user %u: %m", p->uid);
	return r < 0 ? r : gn_confine_process(&c, err);
}
