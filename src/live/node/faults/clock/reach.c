/* SPDX-License-Identifier: MIT */
#include "live/node/faults/clock/reach.h"

#include <fcntl.h>
#include <limits.h>
#include <link.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/timerfd.h>

#include "live/node/faults/clock/clock.h"
#include "util/proc.h"

#define GO_REASON     "is a Go program, which no preloaded library reaches"
#define STATIC_REASON "is statically linked, so no library can be preloaded into it"
#define MOVE_TIMEOUT  (100 * GN_MSEC) /* for the library to set the timers of a node again */

enum { HEADERS_MAX = 256, NAME_SIZE = 32 };

static int refuse(const char *name, const char *reason, struct gn_err *err)
{
	return gn_fail(err, -ENOTSUP,
		       "a clock fault cannot reach %s: it %s; use the node key \"monotonic_offset\" or the "
		       "action \"pause\" instead",
		       name, reason);
}

/* ---- executables ---- */

static bool read_at(int fd, void *ret, size_t size, uint64_t offset)
{
	return pread(fd, ret, size, (off_t)offset) == (ssize_t)size;
}

/* Go's linker writes these sections, and strip(1) keeps them. */
static bool is_go(int fd, const ElfW(Ehdr) * elf)
{
	ElfW(Shdr) names, section;

	if (!read_at(fd, &names, sizeof(names), elf->e_shoff + elf->e_shstrndx * sizeof(names)))
		return false;
	for (unsigned i = 0; i < GN_MIN(elf->e_shnum, HEADERS_MAX); i++) {
		char name[NAME_SIZE] = "";

		if (read_at(fd, &section, sizeof(section), elf->e_shoff + i * sizeof(section)) &&
		    pread(fd, name, sizeof(name) - 1, (off_t)(names.sh_offset + section.sh_name)) > 0 &&
		    gn_has_word(".go.buildinfo .note.go.buildid .gopclntab", name))
			return true;
	}
	return false;
}

/* The dynamic loader, which ldd(1) runs as a program, has no interpreter either, but it has a soname. */
static bool is_static(int fd, const ElfW(Ehdr) * elf)
{
	ElfW(Phdr) segment;
	ElfW(Dyn) entry;

	for (unsigned i = 0; i < GN_MIN(elf->e_phnum, HEADERS_MAX); i++) {
		if (!read_at(fd, &segment, sizeof(segment), elf->e_phoff + i * sizeof(segment)) ||
		    segment.p_type == PT_INTERP)
			return false;
		const size_t n = segment.p_type == PT_DYNAMIC ? segment.p_filesz / sizeof(entry) : 0;

		for (size_t k = 0; k < GN_MIN(n, HEADERS_MAX); k++)
			if (read_at(fd, &entry, sizeof(entry), segment.p_offset + k * sizeof(entry)) &&
			    entry.d_tag == DT_SONAME)
				return false;
	}
	return true;
}

/* Return why the library cannot work in the executable @fd, or NULL. */
static const char *obstacle_in(int fd)
{
	ElfW(Ehdr) elf;

	if (!read_at(fd, &elf, sizeof(elf), 0) || memcmp(elf.e_ident, ELFMAG, SELFMAG))
		return NULL;
	if (elf.e_ident[EI_CLASS] != (sizeof(void *) == 8 ? ELFCLASS64 : ELFCLASS32))
		return "was built for another architecture";
	return is_go(fd, &elf) ? GO_REASON : is_static(fd, &elf) ? STATIC_REASON : NULL;
}

/* ---- commands ---- */

/* Return the name of the executable that the command certainly runs, or NULL. The caller frees it. */
static char *executable_of(gn_strv words)
{
	if (strcmp(words[0], "/bin/sh") || !words[1] || strcmp(words[1], "-c") || !words[2])
		return gn_strdup(words[0]);
	const char *text = words[2];

	if (!strncmp(text, "exec ", strlen("exec ")))
		text += strlen("exec ");
	else if (strpbrk(text, ";&|\n"))
		return NULL;
	return gn_strndup(text, strcspn(text, " \t\n"));
}

static int open_executable(const struct gn_program *program, const char *name)
{
	const int flags = O_RDONLY | O_NONBLOCK | O_CLOEXEC;
	GN_CLEANUP(gn_close_p) int dir = open(program->directory, O_PATH | O_CLOEXEC);
	const char *path = getenv("PATH") ? getenv("PATH") : "/usr/bin:/bin";
	int fd = -1;

	for (uint32_t i = 0; i < program->n_environment; i++)
		if (!strcmp(program->environment[i].name, "PATH"))
			path = program->environment[i].text;
	GN_CLEANUP(gn_free_p)
	char *all = strchr(name, '/') ? gn_strdup("") : gn_format("%s:/usr/sbin:/sbin", path);

	for (char *rest = all, *entry; fd < 0 && (entry = strsep(&rest, ":"));) {
		GN_CLEANUP(gn_free_p) char *file = gn_format("%s%s%s", entry, *entry ? "/" : "", name);
		struct stat st;

		if (!fstatat(dir, file, &st, 0) && S_ISREG(st.st_mode) && st.st_mode & 0111)
			fd = openat(dir, file, flags);
	}
	return fd;
}

int gn_clock_reaches_command(const struct gn_program *program, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *name = program->command ? executable_of(program->command) : NULL;
	GN_CLEANUP(gn_close_p) int fd = name ? open_executable(program, name) : -1;
	const char *reason = fd < 0 ? NULL : obstacle_in(fd);

	return reason ? refuse(name, reason, err) : 0;
}

/* ---- processes ---- */

/* Return whether the process has not mapped the file @wanted. The loader maps preloaded libraries first, so a
 * process that is still starting has no C library yet. */
static bool lacks(int process, const char *wanted, bool needs_libc)
{
	GN_CLEANUP(gn_close_p) int fd = openat(process, "maps", O_RDONLY | O_CLOEXEC);
	GN_CLEANUP(gn_fclose_p) FILE *f = fd < 0 ? NULL : fdopen(gn_steal_fd(&fd), "r");
	char line[PATH_MAX];
	bool has_libc = !needs_libc, is_complete = false;

	while (f && fgets(line, sizeof(line), f)) {
		if (strstr(line, strrchr(wanted, '/')))
			return false;
		has_libc |= strstr(line, "/libc.so") || strstr(line, "/libc-2.");
		is_complete |= strstr(line, "[stack]") != NULL; /* the list ends early if the process exits */
	}
	return has_libc && is_complete;
}

static void read_line(int dir, const char *path, char ret[NAME_SIZE])
{
	ret[strcspn(gn_proc_read(ret, NAME_SIZE, dir, "%s", path), "\n")] = '\0';
}

static bool is_gossipnet(int exe)
{
	struct stat its, own;

	return !fstat(exe, &its) && !stat("/proc/self/exe", &own) && its.st_dev == own.st_dev &&
	       its.st_ino == own.st_ino;
}

/* Each program starts as the vDSO's image, whose execve() nobody traces. Early in that call, it is not mapped
 * yet. */
static bool is_vdso_image(int exe)
{
	char link[NAME_SIZE], path[PATH_MAX] = "";

	snprintf(link, sizeof(link), "/proc/self/fd/%d", exe);
	return readlink(link, path, sizeof(path) - 1) > 0 && !strcmp(basename(path), basename(GN_CLOCK_VDSO));
}

/* The kernel also denies access to a process that has released its memory. */
static bool has_exited(int process)
{
	char sizes[NAME_SIZE];

	read_line(process, "statm", sizes);
	return atol(sizes) == 0;
}

/* Return whether a thread of gossipnet traces the process, which may be about to get the vDSO. */
static bool is_starting(int process, const char *supervisor)
{
	char status[512], name[NAME_SIZE], path[NAME_SIZE];
	const char *field = strstr(gn_proc_read(status, sizeof(status), process, "status"), "\nTracerPid:");

	snprintf(path, sizeof(path), "../%d/comm", field ? atoi(field + strlen("\nTracerPid:")) : 0);
	read_line(process, path, name);
	return !strcmp(name, supervisor);
}

/* @supervisor: the name of the supervisor, which its children keep until they execute a program. */
static int check_process(int process, const char *supervisor, bool is_traced, struct gn_err *err)
{
	char name[NAME_SIZE];

	read_line(process, "comm", name);
	GN_CLEANUP(gn_close_p) int exe = openat(process, "exe", O_RDONLY | O_CLOEXEC);
	const bool is_hidden = exe < 0 && errno == EACCES;

	if (!strcmp(name, supervisor) && (exe < 0 || is_gossipnet(exe)))
		return 0;
	if (is_hidden && !has_exited(process))
		return refuse(name, "cannot be inspected, because it is not readable or not dumpable", err);
	if (exe < 0 || is_vdso_image(exe))
		return 0;
	for (int i = 0; is_traced && i < 3; i++)
		if (!lacks(process, GN_CLOCK_VDSO, false) || is_starting(process, supervisor))
			return 0;
	if (is_traced)
		return refuse(
			name,
			"is a 32-bit program, or was started under a debugger or in another root directory",
			err);
	const char *reason = obstacle_in(exe);

	/* The list of mappings is not a snapshot, so read it twice. */
	for (int i = 0; !reason && i < 2; i++)
		if (!lacks(process, GN_CLOCK_LIBRARY, true))
			return 0;
	return refuse(name, reason ? reason : "was started without the variable LD_PRELOAD", err);
}

/* A command of `gossipnet exec` in a container leads a session, and its parent is outside the PID namespace.
 * Beside a program of the machine, its session is outside too. Such a command must not fail the run. */
static bool belongs_to_node(int proc, int pid)
{
	struct gn_proc_stat st;

	if (!gn_proc_stat_at(proc, pid, &st) || !st.parent)
		return false;
	if (!st.session && (!st.group || (st.parent > 1 && !belongs_to_node(proc, st.parent))))
		return false;
	return st.session <= 1 || !gn_proc_stat_at(proc, st.session, &st) || st.parent;
}

int gn_clock_reaches_processes(const char *proc, bool is_traced, struct gn_err *err)
{
	GN_CLEANUP(gn_close_p) int all = open(proc, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	char supervisor[NAME_SIZE];

	if (all < 0)
		return gn_fail(err, -errno, "cannot list the node's processes: %m");
	read_line(all, "1/comm", supervisor);
	GN_EACH_PID (it, "%s", proc) {
		GN_CLEANUP(gn_free_p) char *name = gn_format("%d", (int)it.pid);
		GN_CLEANUP(gn_close_p) int process = it.pid > 1 ? openat(all, name, O_PATH | O_CLOEXEC) : -1;

		if (process >= 0 && belongs_to_node(all, it.pid) &&
		    check_process(process, supervisor, is_traced, err) < 0)
			return -ENOTSUP;
	}
	return 0;
}

/* ---- the library's timers ---- */

struct timerfd {
	long tag, ticks;
	unsigned flags;
	struct timespec left, interval;
};

/* The tag is 0 unless the descriptor @fd of @thread is a timerfd that has one. */
static struct timerfd read_timerfd(int proc, pid_t thread, int fd)
{
	char text[512];
	struct timerfd t = { 0 };

	return sscanf(strstr(gn_proc_read(text, sizeof(text), proc, "%d/fdinfo/%d", thread, fd), "OFDLCK")
			      ?: "",
		      "OFDLCK %*s %*s %*s %*s %ld %*s clockid: %*d ticks: %ld settime flags: %o "
		      "it_value: (%ld, %ld) it_interval: (%ld, %ld)",
		      &t.tag, &t.ticks, &t.flags, &t.left.tv_sec, &t.left.tv_nsec, &t.interval.tv_sec,
		      &t.interval.tv_nsec) == 7
		       ? t
		       : (struct timerfd){ 0 };
}

/* The tag names the library's thread, which ends at an exit or execve(), and the descriptor that it moves.
 * Only that descriptor reports a step. The wait keeps a pause from overtaking the thread. */
static bool is_missed(int proc, pid_t thread, int fd, gn_time timeout, int64_t *due)
{
	const struct timerfd t = read_timerfd(proc, thread, fd);
	const int watcher = (int)(t.tag / TAG_FDS % TAG_THREADS), number = (int)(t.tag % TAG_FDS);
	const bool is_armed = to_ns(&t.left) || (t.ticks && to_ns(&t.interval));
	const int64_t end = (int64_t)gn_wall_now() + GN_MIN(to_ns(&t.left), INT64_MAX / 4);
	struct gn_proc_stat st = { 0 };
	char name[NAME_SIZE];

	while (t.tag && gn_proc_stat_at(proc, watcher, &st) && strchr("RD", st.state) && gn_now() < timeout)
		usleep(50);
	if (is_armed && (st.state == 'T' || st.state == 't'))
		*due = GN_MIN(*due, end);
	const bool is_lost =
		t.flags & TFD_TIMER_CANCEL_ON_SET
			? fd != number ||
				  !*gn_proc_read(name, sizeof(name), proc, "%d/task/%d/comm", thread, watcher)
			: is_armed && number != TAG_TWIN && read_timerfd(proc, watcher, number).tag != t.tag;

	return is_lost && read_timerfd(proc, thread, fd).tag == t.tag; /* not closed or set meanwhile */
}

bool gn_clock_misses_timer(const char *proc, int64_t *due)
{
	const gn_time timeout = gn_now() + MOVE_TIMEOUT;
	bool misses = false;

	GN_EACH_PID (it, "%s", proc) {
		bool is_done = !belongs_to_node(dirfd(it.dir), it.pid);

		GN_EACH_PID (thread, "%s/%d/task", proc, it.pid) { /* the first may have exited */
			if (is_done)
				break;
			misses |= is_missed(dirfd(it.dir), thread.pid, 0, timeout, due);
			GN_EACH_PID (fd, "%s/%d/fdinfo", proc, thread.pid) { /* from 1 on */
				misses |= is_missed(dirfd(it.dir), thread.pid, fd.pid, timeout, due);
				is_done = true;
			}
		}
	}
	return misses;
}
