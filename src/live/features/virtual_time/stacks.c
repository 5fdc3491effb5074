/* SPDX-License-Identifier: MIT */
#include "live/features/virtual_time/stacks.h"

#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <string.h>
#include <sched.h>
#include <sys/stat.h>

#include "live/node/container/container.h"
#include "live/phases/emulation.h"
#include "report/format.h"
#include "util/mount.h"
#include "util/observer.h"
#include "util/proc.h"
#include "util/spawn.h"
#include "util/time.h"

#define SYSROOT "/dev/shm" /* in the mount namespace of gdb */

enum { FRAME_COLUMNS = 240 };

pid_t gn_id_in_node(pid_t id)
{
	char status[2048];
	char *ids =
		strstr(gn_proc_read(status, sizeof(status), AT_FDCWD, "/proc/%d/status", id), "\nNSpid:\t");

	return ids ? atoi(memrchr(ids, '\t', strcspn(ids + 1, "\n"))) : id;
}

struct target {
	int mounts; /* the namespace that has the files of the process at @root; or -1 for those of the
		       machine */
	const char *root, *executable;
	const char *core; /* or NULL */
	pid_t pid, failing;
};

/* gdb would resolve /proc/PID/root to the machine's root. */
static bool mount_sysroot(const struct target *t)
{
	const int own = open("/proc/self/ns/mnt", O_RDONLY | O_CLOEXEC);
	const int tree = setns(t->mounts, CLONE_NEWNS) ? -1 : gn_mount_clone(t->root);

	return !setns(own, CLONE_NEWNS) && !unshare(CLONE_NEWNS) &&
	       !mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) && !gn_mount_attach(tree, SYSROOT);
}

/* Python's frames come first, because they replace those of its interpreter. */
static _Noreturn void execute_gdb(const struct target *t)
{
	const char *threads = t->core ? "1" : "all -ascending";
	const char *root = t->mounts < 0 ? "" : SYSROOT;

	gn_observer_ask(GN_OBSERVER_DEBUG, 0);
	gn_reset_signals();
	alarm(1); /* the clock advances only if gdb hangs */
	if (t->mounts < 0 || mount_sysroot(t))
		execlp("gdb", "gdb", "-nx", "-batch", "-iex", gn_format("set sysroot %s/", root), "-iex",
		       "set print frame-info location", "-iex", "set print entry-values no", "-iex",
		       "set print elements 40", "-ex", gn_format("thread apply %s -s py-bt", threads), "-ex",
		       gn_format("thread apply %s -c backtrace 40", threads), "-se",
		       gn_format("%s%s", root, t->executable), t->core ? "-c" : "-p",
		       t->core ?: gn_format("%d", t->pid), NULL);
	dprintf(STDERR_FILENO, "cannot start gdb: %m; install the package gdb\n");
	_exit(EXIT_FAILURE);
}

static void print_heading(const struct target *t, pid_t thread, FILE *out)
{
	char name[32];

	if (t->core)
		return;
	gn_proc_read(name, sizeof(name), AT_FDCWD, "/proc/%d/comm", thread);
	name[strcspn(name, "\n")] = '\0';
	fprintf(out, "    thread %d (%s)%s:\n", gn_id_in_node(thread), GN_PRINTABLE(name, sizeof(name)),
		thread == t->failing ? ", which is about to crash" : "");
}

/* Return the ID in a line such as "Thread 2 (Thread 0x7f00 (LWP 12) "name"):", or 0 for another line. */
static pid_t thread_in(const char *line)
{
	const char *id = strstr(line, "LWP ") ?: strstr(line, "process ");

	return id && !strncmp(line, "Thread ", strlen("Thread ")) ? atoi(strchr(id, ' ')) : 0;
}

/* Omit the sysroot, addresses, and callers of which nothing else is known. */
static void print_frame(char *line, FILE *out)
{
	char *library = strstr(line, " from " SYSROOT);
	int address = 0, rest = 0;

	if (library)
		memmove(library + strlen(" from "), library + strlen(" from " SYSROOT),
			strlen(library) - strlen(" from " SYSROOT) + 1);
	sscanf(line, "#%*d %n0x%*x in %n", &address, &rest);
	if (strcmp(line + rest, "?? ()") || line[1] == '0')
		fprintf(out, "      %.*s%s\n", rest ? address : 0, line,
			GN_PRINTABLE(line + rest, FRAME_COLUMNS));
}

/* Keep the first stack of each thread from the output of gdb, or else the reason why there is none. */
static void copy_frames(const struct target *t, FILE *gdb, FILE *out)
{
	GN_CLEANUP(gn_free_p) pid_t *shown = NULL;
	GN_CLEANUP(gn_free_p) char *line = NULL;
	struct gn_err why = { "gdb could not stop the process" };
	size_t size = 0, n = 0, cap = 0;
	pid_t thread = 0;

	while (getline(&line, &size, gdb) > 0) {
		line[strcspn(line, "\n")] = '\0';
		if (thread_in(line)) {
			thread = thread_in(line);
			for (size_t i = 0; i < n; i++)
				thread = shown[i] == thread ? 0 : thread;
		} else if (thread && (*line == '#' || !strncmp(line, "  File ", strlen("  File ")))) {
			if (!n || shown[n - 1] != thread)
				print_heading(t, *GN_APPEND(shown, n, cap) = thread, out);
			print_frame(line + strspn(line, " "), out);
		} else if (*line && !strstr(line, "warning: ")) {
			gn_fail(&why, 0, "%s", line);
		}
	}
	if (!n)
		fprintf(out, "    no stack: %s\n", GN_PRINTABLE(why.text, FRAME_COLUMNS));
}

static void print_stacks(const struct target *t, FILE *out)
{
	int pipes[3];
	const struct gn_spawn_options o = { .name = "gdb",
					    .stdio = (const int[]){ GN_STDIO_NULL, GN_STDIO_PIPE,
								    GN_STDIO_NULL },
					    .ret_pipes = pipes };
	struct gn_err why;
	const pid_t pid = gn_spawn(&o, &why);

	if (pid == 0) {
		dup2(STDOUT_FILENO, STDERR_FILENO);
		execute_gdb(t);
	}
	GN_CLEANUP(gn_fclose_p) FILE *gdb = pid < 0 ? NULL : fdopen(pipes[STDOUT_FILENO], "r");

	if (gdb)
		copy_frames(t, gdb, out);
	else
		fprintf(out, "    no stack: %s\n", pid < 0 ? why.text : strerror(errno));
	gn_kill_and_reap(pid);
}

void gn_stacks_print(pid_t pid, bool is_in_container, pid_t failing, FILE *out)
{
	GN_CLEANUP(gn_free_p)
	char *link = gn_format("/proc/%d/exe", pid), *ns = gn_format("/proc/%d/ns/mnt", pid);
	GN_CLEANUP(gn_close_p) int mounts = is_in_container ? open(ns, O_RDONLY | O_CLOEXEC) : -1;
	const gn_time began = gn_now();
	char path[PATH_MAX] = "";
	const bool has_path = mounts >= 0 && readlink(link, path, sizeof(path) - 1) > 0;

	print_stacks(&(struct target){ mounts, "/", has_path ? path : link, .pid = pid, .failing = failing },
		     out);
	if (gn_now() > began)
		fprintf(out, "    the clock advanced by %s while gdb waited for this process\n",
			GN_DURATION((int64_t)(gn_now() - began)));
}

/* Open the stage of the container whose network namespace has this @inode, or return -1. */
static int open_stage(struct emulation *e, ino_t inode)
{
	struct stat st;

	for (uint32_t v = 0; v < e->t->n_nodes; v++)
		if (gn_container_of(e->t, v) && !fstat(gn_network_netns(e->net, v), &st) &&
		    st.st_ino == inode)
			return gn_container_open_stage(v, NULL);
	return -1;
}

static void save_stack(struct emulation *e, const char *path)
{
	GN_CLEANUP(gn_free_p) char *core = gn_format("%.*s.core", (int)(strrchr(path, '.') - path), path);
	char text[PATH_MAX], *executable;
	const ino_t netns = strtoul(gn_proc_read(text, sizeof(text), AT_FDCWD, "%s", path), &executable, 10);
	GN_CLEANUP(gn_close_p) int stage = open_stage(e, netns);

	unlink(path); /* unlike the core file, the stack is for all readers of the result */
	GN_CLEANUP(gn_fclose_p) FILE *out = fopen(path, "wxe");

	executable += *executable == ' ';
	if (out && fprintf(out, "%s\n", executable) > 0)
		print_stacks(&(struct target){ stage, "/root/", executable, .core = core }, out);
}

void gn_stacks_save_for_cores(struct emulation *e, const char *dir)
{
	GN_CLEANUP(gn_free_p) char *pattern = gn_format("%s/*.stack", dir);
	GN_CLEANUP(globfree) glob_t found = { 0 };

	glob(pattern, 0, NULL, &found);
	for (size_t i = 0; e->net && i < found.gl_pathc; i++)
		save_stack(e, found.gl_pathv[i]);
}
