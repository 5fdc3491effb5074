/* SPDX-License-Identifier: MIT */
/* Connects the processes of a node, including those of `gossipnet exec`, to its clock and disk faults. The
 * sandbox gets the settings and a time namespace, and each program a filter, which a monitor serves. */
#include "live/node/faults/setup.h"

#include <pthread.h>
#include <sched.h>
#include <sys/mman.h>

#include "live/node/faults/clock/reach.h"
#include "live/node/faults/clock/tracer.h"
#include "live/node/faults/disk/disk.h"
#include "util/fd_passing.h"
#include "util/mount.h"
#include "util/privileges.h"
#include "util/spawn.h"
#include "util/sysctl.h"

#ifndef CLONE_NEWTIME
#define CLONE_NEWTIME 0x80
#endif

#define SCAN_INTERVAL (100 * GN_MSEC) /* between checks of the processes that need the library */
#define TIME_OFFSETS  "/proc/self/timens_offsets"

/* These files exist in a node that has a time namespace or a filter, to tell `gossipnet exec`. */
#define SHIFTED	 GN_INTERCEPT_DIR "/time-namespace"
#define FILTERED GN_INTERCEPT_DIR "/filter"

extern const char gn_clock_library[], gn_clock_library_end[], gn_clock_vdso[], gn_clock_vdso_end[];

static struct {
	unsigned prepared; /* enum gn_preparation */
	struct gn_undo_log log;
	int socket; /* on which children send their listeners to the monitor */
	bool is_monitored, is_traced;
	/* The remaining fields belong to the monitor. */
	struct gn_event_loop loop;
	struct gn_descriptor listeners;
} sandbox = { .log.fd = -1, .log.shadows = -1, .socket = -1 };

/* ---- files and namespaces ---- */

static int clone_dir(const char *path)
{
	return open_tree(AT_FDCWD, path, OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_SYMLINK_NOFOLLOW);
}

/* These two functions return false with errno set. The files in @dir are opened through a private mount,
 * because the node's mounts are or become read-only. */
static bool map_settings(const char *dir, bool reports)
{
	struct mount_attr writable = { .attr_clr = MOUNT_ATTR_RDONLY };
	struct gn_undo_log *log = &sandbox.log;
	GN_CLEANUP(gn_close_p) int tree = clone_dir(dir);

	if (tree < 0 || mount_setattr(tree, "", AT_EMPTY_PATH, &writable, sizeof(writable)) < 0)
		return false;
	GN_CLEANUP(gn_close_p) int fd = openat(tree, GN_SETTINGS_FILE, O_RDWR | O_NOFOLLOW | O_CLOEXEC);

	log->shadows = fd < 0 ? -1 : gn_root_open_exactly(tree, GN_SHADOWS_DIR, O_PATH);
	log->fd = log->shadows < 0 ? -1 : openat(tree, GN_UNDO_LOG_FILE, O_RDWR | O_NOFOLLOW | O_CLOEXEC);
	if (log->fd >= 0)
		log->settings = mmap(NULL, sizeof(*log->settings), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (log->fd < 0 || log->settings == MAP_FAILED)
		return false;
	sandbox.prepared = log->settings->prepared;
	sandbox.is_traced =
		(sandbox.prepared & (GN_PREPARED_CLOCK | GN_PREPARED_PRELOAD)) == GN_PREPARED_CLOCK;
	if (sandbox.is_traced)
		gn_clock_tracer_init(log->settings, reports);
	return true;
}

static bool open_socket(void)
{
	int ends[2];

	if (sandbox.socket >= 0)
		return true;
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0)
		return false;
	sandbox.listeners.fd = ends[0];
	sandbox.socket = ends[1];
	return true;
}

int gn_intercept_open(const struct gn_node *n, const char *result, int *ret, struct gn_err *err)
{
	if (!n->prepared)
		return 0;
	GN_CLEANUP(gn_free_p) char *path = gn_format("%s/" GN_SETTINGS_IN_RESULT "/%s", result, n->name);

	if (!map_settings(path, true) || (*ret = clone_dir(path)) < 0)
		return gn_fail(err, -errno, "cannot open the settings of the node's clock and disk: %m");
	return 0;
}

bool gn_clock_uses_library(void)
{
	return sandbox.prepared & GN_PREPARED_PRELOAD;
}

const struct gn_undo_log *gn_intercept_undo_log(void)
{
	return &sandbox.log;
}

static int create_file(const char *path, const char *content, size_t size)
{
	GN_CLEANUP(gn_close_p) int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0555);

	return fd < 0 || fchmod(fd, 0555) < 0 ? -errno : gn_write_all(fd, content, size);
}

/* The files are in a tmpfs, because the result's file system may forbid executing a library. */
static int mount_files(const struct gn_node *n, int settings, const struct gn_program_user *u)
{
	int r = 0;

	gn_set_effective_user(u->uid, u->gid);
	mkdir(GN_INTERCEPT_DIR, 0755);
	gn_restore_root();
	if (mount("tmpfs", GN_INTERCEPT_DIR, "tmpfs", MS_NODEV | MS_NOSUID, "mode=755") < 0)
		return -errno;
	if (n->program->monotonic_offset)
		r = create_file(SHIFTED, "", 0);
	if (r == 0 && (n->prepared & GN_PREPARED_DISK || sandbox.is_traced))
		r = create_file(FILTERED, "", 0);
	if (r == 0 && sandbox.is_traced)
		r = create_file(GN_CLOCK_VDSO, gn_clock_vdso,
				(uintptr_t)gn_clock_vdso_end - (uintptr_t)gn_clock_vdso);
	if (r == 0 && gn_clock_uses_library())
		r = create_file(GN_CLOCK_LIBRARY, gn_clock_library,
				(uintptr_t)gn_clock_library_end - (uintptr_t)gn_clock_library);
	if (r == 0 && n->prepared)
		r = mkdir(GN_INTERCEPT_FILES, 0755) < 0 ? -errno
							: gn_mount_attach(settings, GN_INTERCEPT_FILES);
	return r < 0 ? r : gn_mount_read_only(AT_FDCWD, GN_INTERCEPT_DIR);
}

/* The caller stays in its namespace, so its timestamps remain true. The new namespace starts with the
 * offsets of that one. */
static int shift_clocks(gn_dur offset)
{
	const struct timespec add = gn_timespec(offset);
	char text[128] = "", name[16];
	long long seconds;
	long ns;

	if (unshare(CLONE_NEWTIME) < 0)
		return -errno;
	GN_CLEANUP(gn_fclose_p) FILE *f = fopen(TIME_OFFSETS, "re");

	while (f && fscanf(f, "%15s %lld %ld", name, &seconds, &ns) == 3)
		snprintf(text + strlen(text), sizeof(text) - strlen(text), "%s %lld %ld\n", name,
			 seconds + add.tv_sec + (ns + add.tv_nsec) / (long)GN_SEC,
			 (ns + add.tv_nsec) % (long)GN_SEC);
	return f ? gn_sysctl_write(TIME_OFFSETS, text) : -errno;
}

int gn_intercept_mount(const struct gn_node *n, int settings, const struct gn_program_user *u,
		       struct gn_err *err)
{
	const gn_dur offset = n->program ? n->program->monotonic_offset : 0;
	int r = offset || n->prepared ? mount_files(n, settings, u) : 0;

	if (r < 0)
		return gn_fail(err, r, "cannot mount %s in the node: %s", GN_INTERCEPT_DIR, strerror(-r));
	r = offset ? shift_clocks(offset) : 0;
	return r < 0 ? gn_fail(err, r,
			       "cannot create a time namespace for \"monotonic_offset\": %s; as root, it needs "
			       "CAP_SYS_TIME",
			       strerror(-r))
		     : 0;
}

/* ---- the monitor ---- */

static void on_listener(struct gn_descriptor *d)
{
	char byte = 0;
	int listener;

	if (gn_receive_with_fd(d->fd, &byte, 1, &listener) && listener >= 0)
		gn_disk_serve(&sandbox.loop, listener, &sandbox.log);
}

/* The tracer itself reports the programs that start during a fault, so one check after a change suffices. */
static void *scan(void *argument)
{
	struct gn_intercept_settings *s = sandbox.log.settings;
	const struct timespec interval = gn_timespec(SCAN_INTERVAL);
	uint64_t seen = 0;
	struct gn_err why;

	for (;;) {
		const uint32_t sequence = s->sequence;

		nanosleep(&interval, NULL);
		if (s->has_clock_fault && gn_clock_reaches_processes("/proc", sandbox.is_traced, &why) < 0)
			gn_intercept_report(s, &why);
		if (sandbox.is_traced || !s->has_clock_fault)
			gn_clock_await_change(s, sequence, NULL);
		else
			gn_activity_await(GN_ACTIVITY_CALLS, &seen);
	}
	return argument;
}

static void *monitor(void *argument GN_UNUSED)
{
	for (;;)
		gn_event_loop_run_once(&sandbox.loop, GN_NEVER);
	return NULL;
}

/* A thread of its own keeps the programs' writes from waiting for the supervisor's other work. */
int gn_intercept_start_monitor(void)
{
	sigset_t all, before;
	pthread_t thread;

	if (!sandbox.prepared || sandbox.is_monitored)
		return 0;
	int r = open_socket() ? gn_event_loop_open(&sandbox.loop, NULL) : -errno;

	if (r < 0)
		return r;
	sandbox.listeners = (struct gn_descriptor){ .fd = sandbox.listeners.fd, .on_ready = on_listener };
	r = gn_descriptor_watch(&sandbox.loop, &sandbox.listeners, EPOLLIN);
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	if (r == 0 && sandbox.prepared & GN_PREPARED_CLOCK)
		r = -pthread_create(&thread, NULL, scan, NULL);
	if (r == 0)
		r = -pthread_create(&thread, NULL, monitor, NULL);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	sandbox.is_monitored = r == 0;
	if (r < 0)
		gn_event_loop_close(&sandbox.loop);
	return r;
}

static void *idle(void *argument)
{
	return argument;
}

static int try_thread(const void *context GN_UNUSED, struct gn_err *err GN_UNUSED)
{
	pthread_t thread;

	if (unshare(CLONE_NEWTIME) && unshare(CLONE_NEWUSER | CLONE_NEWTIME))
		return 0;
	return -pthread_create(&thread, NULL, idle, NULL);
}

bool gn_intercept_can_monitor_shifted(void)
{
	return gn_run_in_child(try_thread, NULL, NULL) != -EINVAL;
}

/* ---- programs ---- */

int gn_intercept_socket(void)
{
	return sandbox.socket;
}

/* The user's own libraries come first, so that they call ours as if it were the C library. */
static int preload(struct gn_err *err)
{
	const char *own = getenv("LD_PRELOAD");
	GN_CLEANUP(gn_free_p) char *all = gn_format("%s%s" GN_CLOCK_LIBRARY, own ? own : "", own ? " " : "");

	if (access(GN_CLOCK_LIBRARY, R_OK) < 0 || setenv("LD_PRELOAD", all, 1) < 0)
		return gn_fail(err, -errno, "cannot preload %s: %m", GN_CLOCK_LIBRARY);
	return 0;
}

static int install_filter(struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int listener = gn_call_filter_install(sandbox.prepared, err);

	if (listener >= 0 && !gn_send_with_fd(sandbox.socket, "", 1, listener))
		return gn_fail(err, -errno, "cannot pass the seccomp filter to the supervisor: %m");
	return GN_MIN(listener, 0);
}

/* The command of `gossipnet exec` has the settings only if it needs a filter. */
int gn_intercept_apply(bool has_other_listener, struct gn_err *err)
{
	const bool is_needed =
		sandbox.prepared & GN_PREPARED_DISK || (sandbox.is_traced && !has_other_listener);
	const int r = gn_clock_uses_library() || access(GN_CLOCK_LIBRARY, F_OK) == 0 ? preload(err) : 0;

	return r == 0 && is_needed ? install_filter(err) : r;
}

/* ---- gossipnet exec ---- */

/* In the program's /proc, process 1 is its supervisor. */
int gn_clock_join(struct gn_err *err)
{
	if (access(SHIFTED, F_OK) == 0) {
		GN_CLEANUP(gn_close_p) int ns = open("/proc/1/ns/time_for_children", O_RDONLY | O_CLOEXEC);

		if (ns < 0 || setns(ns, CLONE_NEWTIME) < 0)
			return gn_fail(err, -errno, "cannot enter the node's time namespace: %m");
	}
	return 0;
}

/* Serve one filter until its last process has exited. */
static _Noreturn void serve_command(void)
{
	int listener = -1;

	if (gn_event_loop_open(&sandbox.loop, NULL) < 0 ||
	    !gn_receive_with_fd(sandbox.listeners.fd, &(char){ 0 }, 1, &listener) || listener < 0)
		_exit(EXIT_FAILURE);
	const int watched = dup(listener);

	gn_disk_serve(&sandbox.loop, listener, &sandbox.log);
	while (!gn_wait_for(watched, 0, 0)) /* until POLLHUP */
		gn_event_loop_run_once(&sandbox.loop, GN_NEVER);
	_exit(EXIT_SUCCESS);
}

/* The server is a grandchild, so that the command does not find a child that it did not start. */
int gn_disk_join(struct gn_err *err)
{
	if (access(FILTERED, F_OK) < 0)
		return 0;
	if (!map_settings(GN_INTERCEPT_FILES, false) || !open_socket())
		return gn_fail(err, -errno, "cannot open the settings of the node's clock and disk: %m");
	gn_disk_exempt_output(); /* the user may have redirected it to a file outside the node */
	const struct gn_spawn_options o = { .name = "the process for the command's clock and disk faults",
					    .new_session = true,
					    .stdio = GN_STDIO_ALL_NULL,
					    .keep = GN_FDS(0, 1, 2, sandbox.listeners.fd, sandbox.log.fd,
							   sandbox.log.shadows) };
	const pid_t pid = gn_spawn(&o, err);

	if (pid == 0 && gn_spawn(&o, NULL) == 0)
		serve_command();
	if (pid == 0)
		_exit(EXIT_SUCCESS);
	close(sandbox.listeners.fd);
	if (pid < 0)
		return pid;
	gn_reap(pid);
	return 0;
}
