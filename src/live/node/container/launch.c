/* SPDX-License-Identifier: MIT */
/*
 * Starts a container's program or a command of `gossipnet exec`, with a pseudoterminal if it needs one.
 *
 * A process cannot leave a PID namespace that it has chosen for its children, so each start goes through a
 * short-lived launcher. The launcher enters the stage, and creates the container's process and its helpers as
 * children of its own parent.
 */
#include "live/node/container/launch.h"

#include <linux/magic.h>
#include <sched.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include "live/node/faults/clock/tracer.h"
#include "live/node/faults/setup.h"
#include "util/printable.h"
#include "util/priority.h"
#include "util/reaper.h"
#include "util/spawn.h"

struct launcher {
	const struct gn_launch *l;
	struct gn_container_process p;
	char **words, **environment;
	int proc; /* the caller's /proc; a detached mount if the process keeps the PID namespace */
	int terminal, emulator; /* the slave of the pseudoterminal and the socket for gn_confine(), or -1 */
	bool has_init;
	pid_t relay;
};

/* ---- the container's process ---- */

/* Hide or protect the parts of /proc, the working directory, that concern the whole machine. */
static int mask_proc(void)
{
	static const char *const hidden[] = { "acpi", "asound",	       "kcore",
					      "keys", "latency_stats", "sched_debug",
					      "scsi", "timer_list",    "timer_stats" };
	static const char *const read_only[] = { "bus", "fs", "irq", "sys", "sysrq-trigger" };
	struct stat st;
	int r = 0;

	for (size_t i = 0; r == 0 && i < GN_ARRAY_LEN(hidden); i++)
		if (stat(hidden[i], &st) == 0 &&
		    (S_ISDIR(st.st_mode) ? mount("tmpfs", hidden[i], "tmpfs", MS_RDONLY, NULL)
					 : mount("/dev/null", hidden[i], NULL, MS_BIND, NULL)) < 0)
			r = -errno;
	for (size_t i = 0; (r == 0 || r == -ENOENT) && i < GN_ARRAY_LEN(read_only); i++) {
		GN_CLEANUP(gn_close_p)
		int tree = gn_mount_restrict(gn_mount_clone(read_only[i]), MOUNT_ATTR_RDONLY);

		r = tree < 0 ? tree : gn_mount_attach(tree, read_only[i]);
	}
	return r == -ENOENT ? 0 : r;
}

/* Programs log to /proc/1/fd/1, but no process may inspect the init. So that directory leads to the init's
 * child. */
static void redirect_init_fds(void)
{
	if (mount("tmpfs", "1/fd", "tmpfs", 0, "mode=555,size=4k") == 0 &&
	    (symlink("/proc/2/fd/1", "1/fd/1") < 0 || symlink("/proc/2/fd/2", "1/fd/2") < 0))
		umount("1/fd");
}

static int enter_root(const struct launcher *x, struct gn_err *err)
{
	const unsigned attributes = MOUNT_ATTR_NOSUID | MOUNT_ATTR_NODEV | MOUNT_ATTR_NOEXEC;
	GN_CLEANUP(gn_close_p) int root = open("/root", O_PATH | O_CLOEXEC);
	GN_CLEANUP(gn_close_p)
	int proc = x->l->keeps_pid_namespace ? x->proc : gn_mount_new("proc", attributes, NULL);
	int r = proc < 0 ? proc : gn_root_attach(dup(proc), root, "/proc");

	if (r == 0)
		r = fchdir(proc) < 0 ? -errno : x->p.privileged ? 0 : mask_proc();
	if (r == 0 && !x->l->keeps_pid_namespace && (x->has_init || x->p.has_init))
		redirect_init_fds();
	if (r < 0)
		return gn_fail(err, r, "cannot mount /proc in the container: %s", strerror(-r));
	r = fchdir(root) < 0 ? -errno : gn_pivot_root();
	if (r < 0)
		return gn_fail(err, r, "cannot enter the container's root: %s", strerror(-r));
	/* chdir() would follow /proc/self/fd/N to a directory outside the container (CVE-2024-21626). */
	GN_CLEANUP(gn_close_p) int dir = gn_root_open(root, x->p.working_dir, O_PATH);

	return dir < 0 || fchdir(dir) < 0
		       ? gn_fail(err, -errno, "cannot change to the directory %s: %m", x->p.working_dir)
		       : 0;
}

static int take_terminal(const struct launcher *x, struct gn_err *err)
{
	if (x->terminal < 0)
		return 0;
	if (ioctl(x->terminal, TIOCSCTTY, 0) < 0 ||
	    (!x->p.has_one_id && fchown(x->terminal, x->p.uid, x->p.gid) < 0))
		return gn_fail(err, -errno, "cannot set up the container's terminal: %m");
	for (int fd = 0; fd <= STDERR_FILENO; fd++)
		dup2(x->terminal, fd);
	return 0;
}

static void set_environment(const struct launcher *x)
{
	clearenv();
	for (char **variable = x->environment; *variable; variable++)
		if (strchr(*variable, '='))
			putenv(*variable);
	if (x->l->variable.name && x->l->variable.text)
		setenv(x->l->variable.name, x->l->variable.text, 1);
}

static int execute(char **words, struct gn_err *err)
{
	gn_reset_signals();
	umask(022);
	gn_clock_execvp(words[0], words);
	if (errno != ENOENT) {
		gn_fail(err, -errno, "%s: %m", words[0]);
		return GN_STATUS_NOT_EXECUTABLE;
	}
	const bool is_shell = !strcmp(words[0], "/bin/sh") || !strcmp(words[0], "sh");

	gn_fail(err, -ENOENT, "%s: command not found in the container%s", words[0],
		is_shell
			? "; the image has no shell, so name one of its programs, in a topology as a list of words"
			: "");
	return GN_STATUS_NOT_FOUND;
}

/* The process has the memory of its supervisor until it executes a program. It is not dumpable, so the other
 * processes of the container cannot inspect it. */
static _Noreturn void run(const struct launcher *x)
{
	struct gn_err err;
	const int userns = open("/ns/user", O_RDONLY | O_CLOEXEC);
	int r = take_terminal(x, &err);

	if (r == 0)
		r = enter_root(x, &err);
	set_environment(x);
	if (r == 0)
		r = gn_intercept_apply(x->emulator >= 0, &err);
	if (r == 0 && userns >= 0 && setns(userns, CLONE_NEWUSER) < 0)
		r = gn_fail(&err, -errno, "cannot switch to the container's user: %m");
	if (r == 0)
		r = gn_confine(&x->p, x->emulator, &err);
	gn_close_all_but(GN_FDS(0, 1, 2));
	if (x->l->dies_with_caller)
		prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0);
	if (r == 0 && x->has_init)
		r = gn_spawn(&(struct gn_spawn_options){ .name = "the container's program" }, &err);
	if (r > 0)
		_exit(gn_exit_status(gn_reap_as_init(r, true)));
	const int status = r < 0 ? GN_STATUS_NOT_EXECUTABLE : execute(x->words, &err);

	gn_make_printable(err.text);
	dprintf(STDERR_FILENO, "%s\n", err.text);
	_exit(status);
}

/* ---- the launcher ---- */

/* Return: 1 if the stage has no such namespace, 0 or -errno. */
static int join(const char *path)
{
	GN_CLEANUP(gn_close_p) int fd = open(path, O_RDONLY | O_CLOEXEC);

	return fd < 0 && errno == ENOENT ? 1 : fd < 0 || setns(fd, 0) < 0 ? -errno : 0;
}

static int read_settings(struct launcher *x, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int fd = open("/process", O_RDONLY | O_CLOEXEC);

	x->words = x->l->words ? (char **)x->l->words : gn_stage_read_list("/command");
	x->environment = gn_stage_read_list(x->l->words ? "/variables" : "/environment");
	if (fd < 0 || read(fd, &x->p, sizeof(x->p)) != sizeof(x->p) || !x->words || !x->environment)
		return gn_fail(err, -EIO, "cannot read the settings of the container");
	if (join("/ns/uts") < 0 || join("/ns/ipc") < 0 || join("/ns/time") < 0 || join("/ns/cgroup") < 0)
		return gn_fail(err, -errno, "cannot enter the namespaces of the container: %m");
	return 0;
}

/* The helpers stay outside the container. */
static int start_helpers(struct launcher *x, struct gn_err *err)
{
	struct gn_spawn_options o = { .name = "a helper of the container", .clone_flags = CLONE_PARENT };

	if (x->l->terminal) {
		GN_CLEANUP(gn_close_p) int master = gn_terminal_open(&x->terminal, err);

		o.keep = GN_FDS(0, 1, 2, master);
		x->relay = master < 0 ? master : gn_spawn(&o, err);
		if (x->relay == 0)
			gn_terminal_relay(master, x->l->terminal == GN_TERMINAL_INTERACTIVE);
		if (x->relay < 0)
			return x->relay;
	}
	if (!x->p.has_one_id && !x->p.guards_machine)
		return 0;
	o.keep = GN_FDS(x->proc);
	o.ret_socket = &x->emulator;
	const pid_t server = gn_spawn(&o, err);

	if (server == 0)
		gn_emulator_serve(x->emulator, x->proc);
	return GN_MIN(server, 0);
}

static pid_t clone_process(struct launcher *x, struct gn_err *err)
{
	const struct gn_spawn_options o = { .name = "a process in the container",
					    .clone_flags = CLONE_PARENT | CLONE_NEWNS,
					    .new_session = x->terminal >= 0 || !gn_priority_shares_session(),
					    .new_group = true };
	const pid_t pid = gn_spawn(&o, err);

	if (pid == 0)
		run(x);
	return pid;
}

static pid_t start_process(struct launcher *x, struct gn_err *err)
{
	if (x->l->keeps_pid_namespace)
		return clone_process(x, err);
	if (x->l->words && !x->has_init && join("/ns/pid") == 0)
		return clone_process(x, err);
	x->has_init = x->l->words || x->p.has_init;
	if (unshare(CLONE_NEWPID) < 0)
		return gn_fail(err, -errno, "cannot create a PID namespace for the container: %m");
	const pid_t pid = clone_process(x, err);

	if (pid > 0 && !x->l->words)
		gn_stage_keep_namespace("pid_for_children", "pid");
	return pid;
}

/* Let every user of the container open /dev/stdout and the like, if they are anonymous pipes. */
static void share_pipes(void)
{
	struct statfs fs;

	for (int fd = 0; fd <= STDERR_FILENO; fd++)
		if (fstatfs(fd, &fs) == 0 && fs.f_type == PIPEFS_MAGIC)
			fchmod(fd, 0666);
}

static pid_t launch(const void *context, struct gn_err *err)
{
	struct launcher *x = (struct launcher *)context;
	const struct gn_launch *l = x->l;

	share_pipes();
	int r = l->before_stage ? l->before_stage(l->context, err) : 0;

	x->proc = l->keeps_pid_namespace ? gn_mount_clone("/proc") : open("/proc", O_PATH | O_CLOEXEC);
	if (r == 0 && l->keeps_pid_namespace && x->proc < 0)
		r = gn_fail(err, x->proc, "cannot mount /proc in the container: %s", strerror(-x->proc));
	if (r == 0 && setns(l->stage, CLONE_NEWNS) < 0)
		r = gn_fail(err, -errno, "cannot enter the container: %m");
	if (r < 0)
		return r;
	umask(0);
	const int lock = gn_stage_lock(l->words ? LOCK_SH : LOCK_EX);

	r = l->in_stage ? l->in_stage(l->context, err) : 0;
	if (r == 0 && prctl(PR_SET_DUMPABLE, 0, 0, 0, 0) < 0)
		r = gn_fail(err, -errno, "cannot make the process non-dumpable: %m");
	if (r == 0)
		r = read_settings(x, err);
	if (r == 0)
		r = start_helpers(x, err);
	if (r == 0 && x->p.hides_executable)
		r = gn_hide_executable(err);
	if (r == 0)
		r = start_process(x, err);
	flock(lock, LOCK_UN); /* the children have inherited the descriptor */
	return r;
}

pid_t gn_launch(const struct gn_launch *l, pid_t *ret_relay, struct gn_err *err)
{
	struct launcher x = { .l = l, .terminal = -1, .emulator = -1, .has_init = l->is_isolated };
	struct gn_child_call c = { .spawn = { .name = "a process for the container",
					      .new_group = l->terminal != GN_TERMINAL_INTERACTIVE,
					      .block_signals = true,
					      .stdio = l->stdio,
					      .keep = GN_FDS(0, 1, 2, l->stage, l->keep) },
				   .function = launch,
				   .context = &x,
				   .result = &x.relay,
				   .size = sizeof(x.relay) };
	pid_t pid = gn_call_in_child(&c, err);

	/* A PID namespace whose init has exited accepts no more processes. */
	if (pid == -ENOMEM && l->words && !l->keeps_pid_namespace) {
		gn_kill_and_reap(x.relay);
		x.has_init = true;
		pid = gn_call_in_child(&c, err);
	}
	if (ret_relay)
		*ret_relay = GN_MAX(x.relay, 0);
	return pid;
}

/* ---- gossipnet exec, as the container's user and in its environment ---- */

static int enter_node(const void *context, struct gn_err *err)
{
	const struct gn_enter *e = context;
	const int r = gn_stage_join_owner(e->hosts, err);

	return r == 0 && setns(e->netns, CLONE_NEWNET) < 0
		       ? gn_fail(err, -errno, "cannot enter the network namespace of %s: %m", e->node)
		       : r;
}

/* Only the user of the run may write the settings of the disk. */
static int join_disk(const void *context GN_UNUSED, struct gn_err *err)
{
	const int r = gn_disk_join(err);

	return r < 0 ? r : gn_stage_become_root(err);
}

pid_t gn_container_exec(const struct gn_enter *e, gn_strv command, pid_t *ret_relay, struct gn_err *err)
{
	const bool is_interactive = isatty(STDIN_FILENO) && isatty(STDOUT_FILENO);
	const struct gn_launch l = {
		.stage = e->hosts,
		.keep = e->netns,
		.words = command,
		.is_isolated = !e->shares_pids,
		.dies_with_caller = true,
		.terminal = is_interactive ? GN_TERMINAL_INTERACTIVE : GN_NO_TERMINAL,
		.variable = { "TERM", is_interactive ? getenv("TERM") : NULL },
		.before_stage = enter_node,
		.in_stage = join_disk,
		.context = e,
	};

	return gn_launch(&l, ret_relay, err);
}
