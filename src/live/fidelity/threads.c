/* SPDX-License-Identifier: MIT */
#include "live/fidelity/threads.h"

#include <fcntl.h>

#include "live/node/program/probe_usage.h"
#include "util/proc.h"
#include "util/sysctl.h"

struct walk {
	void (*visit)(void *context, const struct gn_thread *t);
	void *context;
	struct gn_proc_files *files; /* may be NULL */
};

enum proc_file { FILE_STAT, FILE_CHILDREN };
enum { FILES_KEPT = 128 }; /* for one tree */

struct gn_proc_file {
	pid_t tid;
	enum proc_file which;
	int fd;
	bool was_read; /* in the current walk */
};

typedef void process_visitor(const struct walk *w, pid_t pid, int depth);
typedef void thread_visitor(const struct walk *w, pid_t pid, pid_t tid, int depth);

/* Like pread(), for a file of a thread. The file stays open in @files if that is not NULL and has room. */
static ssize_t read_file(struct gn_proc_files *files, pid_t pid, pid_t tid, enum proc_file which, char *text,
			 size_t size, off_t offset)
{
	char path[64];

	for (size_t i = 0; files && i < files->n; i++) {
		struct gn_proc_file *f = &files->open[i];

		if (f->tid == tid && f->which == which) {
			const ssize_t n = pread(f->fd, text, size, offset);

			f->was_read = n >= 0;
			return n;
		}
	}
	snprintf(path, sizeof(path), "/proc/%d/task/%d/%s", pid, tid,
		 which == FILE_STAT ? "stat" : "children");
	GN_CLEANUP(gn_close_p) int fd = open(path, O_RDONLY | O_CLOEXEC);
	const ssize_t n = fd < 0 ? -1 : pread(fd, text, size, offset);

	if (n >= 0 && files && fd < files->fd_limit && files->n < FILES_KEPT)
		*GN_APPEND(files->open, files->n, files->cap) =
			(struct gn_proc_file){ tid, which, gn_steal_fd(&fd), true };
	return n;
}

/* Close the files of threads that the walk did not find. */
static void end_walk(struct gn_proc_files *files)
{
	for (size_t i = files->n; i--;) {
		if (files->open[i].was_read) {
			files->open[i].was_read = false;
		} else {
			close(files->open[i].fd);
			files->open[i] = files->open[--files->n];
		}
	}
}

void gn_proc_files_close(struct gn_proc_files *files)
{
	end_walk(files);
	free(files->open);
	*files = (struct gn_proc_files){ .fd_limit = files->fd_limit };
}

/* Each ID in the file is followed by a space. A read fills the buffer unless the list ends. */
static void each_child(const struct walk *w, pid_t pid, pid_t tid, int depth, process_visitor *visit)
{
	char text[1024];
	pid_t child = 0;

	for (ssize_t n = sizeof(text), offset = 0; n == sizeof(text); offset += n) {
		n = read_file(w->files, pid, tid, FILE_CHILDREN, text, sizeof(text), offset);
		for (ssize_t i = 0; i < n; i++) {
			if (text[i] == ' ')
				visit(w, child, depth - 1);
			child = text[i] == ' ' ? 0 : 10 * child + (text[i] - '0');
		}
	}
}

static void each_thread(const struct walk *w, pid_t pid, int depth, thread_visitor *visit)
{
	GN_EACH_PID (thread, "/proc/%d/task", pid)
		visit(w, pid, thread.pid, depth);
}

static process_visitor visit_process;

static void visit_thread(const struct walk *w, pid_t pid, pid_t tid, int depth)
{
	char path[64];

	snprintf(path, sizeof(path), "/proc/%d/task/%d/schedstat", pid, tid);
	const struct gn_thread t = { pid, tid, gn_sysctl_read(path, " ", UINT64_MAX) }; /* second field */

	if (t.wait == UINT64_MAX)
		return;
	w->visit(w->context, &t);
	if (depth)
		each_child(w, pid, tid, depth, visit_process);
}

static void visit_process(const struct walk *w, pid_t pid, int depth)
{
	if (depth)
		each_thread(w, pid, depth, visit_thread);
	else
		visit_thread(w, pid, pid, 0);
}

void gn_threads_visit(pid_t pid, int depth, void (*visit)(void *context, const struct gn_thread *t),
		      void *context)
{
	visit_process(&(struct walk){ .visit = visit, .context = context }, pid, depth);
}

/* Return: false, with all fields 0, if the thread has exited. */
static bool read_stat(struct gn_proc_files *files, pid_t pid, pid_t tid, struct gn_proc_stat *ret)
{
	char text[512] = "";

	read_file(files, pid, tid, FILE_STAT, text, sizeof(text) - 1, 0);
	return gn_proc_stat_parse(text, ret);
}

static gn_dur from_ticks(uint64_t ticks)
{
	return ticks * (GN_SEC / (gn_dur)sysconf(_SC_CLK_TCK));
}

static gn_dur read_clock(clockid_t clock)
{
	struct timespec ts;

	return clock_gettime(clock, &ts) < 0 ? 0 : (gn_dur)ts.tv_sec * GN_SEC + (gn_dur)ts.tv_nsec;
}

gn_dur gn_thread_age(const struct gn_thread *t)
{
	struct gn_proc_stat stat;

	read_stat(NULL, t->pid, t->tid, &stat);
	const gn_dur born = from_ticks(stat.started);
	const gn_dur now = read_clock(CLOCK_BOOTTIME);

	return born && now > born ? now - born : 0;
}

gn_dur gn_own_thread_cpu(void)
{
	return read_clock(CLOCK_THREAD_CPUTIME_ID);
}

gn_dur gn_process_cpu(pid_t pid)
{
	clockid_t clock;

	return clock_getcpuclockid(pid, &clock) ? 0 : read_clock(clock);
}

gn_dur gn_process_reaped_cpu(pid_t pid)
{
	struct gn_proc_stat stat;

	read_stat(NULL, pid, pid, &stat);
	return from_ticks(stat.reaped_cpu);
}

static process_visitor add_process;

static void add_children(const struct walk *w, pid_t pid, pid_t tid, int depth)
{
	each_child(w, pid, tid, depth, add_process);
}

/* A parent is read before its children, so that a child that is reaped meanwhile does not count twice. */
static void add_process(const struct walk *w, pid_t pid, int depth)
{
	struct gn_process_usage *sum = w->context;
	struct gn_proc_stat stat;

	if (!read_stat(w->files, pid, pid, &stat) || gn_is_probe_limit(stat.rss_limit))
		return;
	sum->cpu += gn_process_cpu(pid) + from_ticks(stat.reaped_cpu);
	sum->resident += stat.rss * (uint64_t)sysconf(_SC_PAGESIZE);
	if (depth && stat.threads > 1)
		each_thread(w, pid, depth, add_children);
	else if (depth)
		add_children(w, pid, pid, depth);
}

bool gn_process_usage(pid_t pid, const _Atomic uint64_t *reaped_cpu, struct gn_proc_files *files,
		      struct gn_process_usage *ret)
{
	const struct walk w = { .context = ret, .files = files };
	struct gn_proc_stat stat;
	bool is_alive;

	*ret = (struct gn_process_usage){ 0 };
	if (!reaped_cpu) {
		add_process(&w, pid, 0);
		is_alive = ret->cpu || ret->resident;
	} else if ((is_alive = read_stat(files, pid, pid, &stat) && stat.rss)) {
		const gn_dur reaped = *reaped_cpu;

		ret->cpu_unknown = reaped == GN_REAPING;
		/* A new supervisor may not have reset its predecessor's counter yet. */
		ret->cpu = GN_MIN(reaped, from_ticks(stat.reaped_cpu));
		add_children(&w, pid, pid, GN_ALL_GENERATIONS);
	}
	end_walk(files);
	return is_alive;
}

bool gn_process_usage_works(pid_t pid)
{
	char byte;

	return read_file(NULL, pid, pid, FILE_CHILDREN, &byte, 1, 0) >= 0;
}
