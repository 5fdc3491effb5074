/* SPDX-License-Identifier: MIT */
/*
 * Starts a container's program or a command of `gossipnet exec`, with a pseudoterminal if it needs one.
 *
 * A process cannot leave a PID namespace that it has chosen for its children, so each start goes through a
 * short-lived launcher. The launcher enters the stage, and creates the container's process and its helpers as
 * children of its own parent.
 */
#include "live/node/container/launch.h"

#include <link.h>
#include <linux/magic.h>
#include <sched.h>
#include <string.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <termios.h>

#include "live/node/faults/setup.h"
#include "live/node/faults/clock/tracer.h"
#include "util/printable.h"
#include "util/priority.h"
#include "util/reaper.h"
#include "util/save.h"
#include "util/spawn.h"

/*
 * An image can name /proc/self/exe as its program, and so run gossipnet's executable with its own libraries
 * (CVE-2019-5736). That matters if the executable belongs to a user of the container, who could then modify
 * it. So the process first lets the link point to an empty file, which requires that it unmaps the
 * executable.
 */

/* Replace the segments of the first object, the executable, by copies. Return: 1 or -errno. */
static int copy_segments(struct dl_phdr_info *info, size_t size GN_UNUSED, void *context GN_UNUSED)
{
	const uintptr_t page = (uintptr_t)sysconf(_SC_PAGESIZE);

	for (const ElfW(Phdr) *s = info->dlpi_phdr; s < info->dlpi_phdr + info->dlpi_phnum; s++) {
		const uintptr_t start = (info->dlpi_addr + s->p_vaddr) / page * page;
		const size_t n =
			(info->dlpi_addr + s->p_vaddr + s->p_filesz - start + page - 1) / page * page;

		if (s->p_type != PT_LOAD || !s->p_filesz)
			continue;
		void *copy = mmap(NULL, n, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

		if (copy == MAP_FAILED)
			return -errno;
		memcpy(copy, (void *)start, n);
		if ((s->p_flags & PF_X && mprotect(copy, n, PROT_READ | PROT_EXEC) < 0) ||
		    mremap(copy, n, n, MREMAP_MAYMOVE | MREMAP_FIXED, start) == MAP_FAILED)
			return -errno;
	}
	return 1;
}

/* If the executable belongs to an ID of the container, which is when O_NOATIME is permitted, make it
 * unreachable through /proc/self/exe. */
static int executable_hide(struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int executable = open("/proc/self/exe", O_RDONLY | O_NOATIME | O_CLOEXEC);

	if (executable < 0 && errno != EACCES)
		return 0;
	GN_CLEANUP(gn_close_p) int empty = memfd_create("gossipnet", MFD_CLOEXEC);
	char link[32];

	snprintf(link, sizeof(link), "/proc/self/fd/%d", empty);
	GN_CLEANUP(gn_close_p) int read_only = open(link, O_RDONLY | O_CLOEXEC);
	/* The addresses only have to be valid, because the process is about to execute a program. */
	const uintptr_t name = (uintptr_t)program_invocation_name,
			end = name + strlen(program_invocation_name) + 1;
	const uintptr_t heap = (uintptr_t)sbrk(0);
	struct prctl_mm_map map = { name, end, name, name, heap, heap, name,
				    name, end, end,  end,  NULL, 0,    (uint32_t)read_only };

	close(gn_steal_fd(&empty));
	if (dl_iterate_phdr(copy_segments, NULL) < 0 ||
	    prctl(PR_SET_MM, PR_SET_MM_MAP, &map, sizeof(map), 0) < 0)
		return gn_fail(err, -errno,
			       "cannot hide the executable of gossipnet from the container: %m; use one that "
			       "belongs to root, as after `sudo make install`");
	return 0;
}

/* The pseudoterminal of a process in a container. A container never gets the user's own terminal. */

/* Create a pseudoterminal in the container of the current stage. Return: its master, or -Exxx. */
static int terminal_open(int *ret_slave, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int root = open("/root", O_PATH | O_CLOEXEC);
	GN_CLEANUP(gn_close_p)
	int master = gn_root_open(root, "/dev/pts/ptmx", O_RDWR | O_NOCTTY | O_NONBLOCK);
	struct winsize size;

	if (master < 0 || ioctl(master, TIOCSPTLCK, &(int){ 0 }) < 0 ||
	    (*ret_slave = ioctl(master, TIOCGPTPEER, O_RDWR | O_NOCTTY | O_CLOEXEC)) < 0)
		return gn_fail(err, -errno, "cannot create a terminal in the container: %m");
	if (ioctl(STDIN_FILENO, TIOCGWINSZ, &size) == 0)
		ioctl(master, TIOCSWINSZ, &size);
	return gn_steal_fd(&master);
}

/* Return: as read(). */
static ssize_t copy_output(int master)
{
	char bytes[4096];
	const ssize_t n = read(master, bytes, sizeof(bytes));

	return n > 0 && gn_write_all(STDOUT_FILENO, bytes, (size_t)n) < 0 ? 0 : n;
}

/* Return: whether the relay goes on. */
static bool handle_signal(int signals, int master)
{
	enum { READS_MAX = 64 }; /* more than a terminal holds; a background process may never stop writing */
	struct signalfd_siginfo info;
	struct winsize size;

	if (read(signals, &info, sizeof(info)) == sizeof(info) && info.ssi_signo == SIGTERM) {
		for (int i = 0; i < READS_MAX && copy_output(master) > 0; i++)
			;
		return false;
	}
	if (ioctl(STDIN_FILENO, TIOCGWINSZ, &size) == 0)
		ioctl(master, TIOCSWINSZ, &size);
	return true;
}

static void relay(int master, bool is_interactive)
{
	struct pollfd fds[] = { { .fd = master },
				{ .fd = signalfd(-1, GN_SIGSET(SIGTERM, SIGWINCH), 0), .events = POLLIN },
				{ .events = POLLIN } };
	char key;
	bool has_key = false; /* the terminal has no room for @key yet */

	for (;;) {
		fds[0].events = has_key ? POLLIN | POLLOUT : POLLIN;
		fds[2].fd = is_interactive && !has_key ? STDIN_FILENO : -1;
		if (TEMP_FAILURE_RETRY(poll(fds, GN_ARRAY_LEN(fds), -1)) < 0)
			return;
		if (fds[1].revents && !handle_signal(fds[1].fd, master))
			return;
		const ssize_t n = fds[0].revents & ~POLLOUT ? copy_output(master) : 1;

		if (n == 0 || (n < 0 && errno != EAGAIN) ||
		    (fds[2].revents && read(STDIN_FILENO, &key, 1) != 1))
			return;
		has_key = (has_key || fds[2].revents) && write(master, &key, 1) != 1;
	}
}

/* Copy from @master to the standard output, and the standard input to @master if @is_interactive, until the
 * terminal is closed or SIGTERM arrives. All signals must be blocked. */
static _Noreturn void terminal_relay(int master, bool is_interactive)
{
	struct termios before, raw;

	is_interactive = is_interactive && tcgetattr(STDIN_FILENO, &before) == 0;
	if (is_interactive) {
		raw = before;
		cfmakeraw(&raw);
		tcsetattr(STDIN_FILENO, TCSADRAIN, &raw);
	}
	relay(master, is_interactive);
	if (is_interactive)
		tcsetattr(STDIN_FILENO, TCSADRAIN, &before);
	_exit(EXIT_SUCCESS);
}

enum { NOT_EXECUTABLE = 126, NOT_FOUND = 127 }; /* POSIX, Shell Command Language, 2.8.2 */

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
		return NOT_EXECUTABLE;
	}
	const bool is_shell = !strcmp(words[0], "/bin/sh") || !strcmp(words[0], "sh");

	gn_fail(err, -ENOENT, "%s: command not found in the container%s", words[0],
		is_shell
			? "; the image has no shell, so name one of its programs, in a topology as a list of words"
			: "");
	return NOT_FOUND;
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
		r = gn_clock_disk_apply(x->emulator >= 0, &err);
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
	const int status = r < 0 ? NOT_EXECUTABLE : execute(x->words, &err);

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

	x->words = x->l->words ? (char **)x->l->words : gn_settings_read_list("/command");
	x->environment = gn_settings_read_list(x->l->words ? "/variables" : "/environment");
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
		GN_CLEANUP(gn_close_p) int master = terminal_open(&x->terminal, err);

		o.keep = GN_FDS(0, 1, 2, master);
		x->relay = master < 0 ? master : gn_spawn(&o, err);
		if (x->relay == 0)
			terminal_relay(master, x->l->terminal == GN_TERMINAL_INTERACTIVE);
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
	if (r == 0)
		r = executable_hide(err);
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

/* The command of `gossipnet exec` in a container, which runs as the container's user and in its environment.
 */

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
