/* SPDX-License-Identifier: MIT */
#include "live/features/virtual_time/stacks.h"

#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <string.h>

#include "report/format.h"
#include "util/time.h"
#include "util/observer.h"
#include "util/proc.h"
#include "util/spawn.h"

enum { FRAME_COLUMNS = 240 };

pid_t gn_id_in_node(pid_t id)
{
	char status[2048];
	char *ids =
		strstr(gn_proc_read(status, sizeof(status), AT_FDCWD, "/proc/%d/status", id), "\nNSpid:\t");

	return ids ? atoi(memrchr(ids, '\t', strcspn(ids + 1, "\n"))) : id;
}

struct target {
	const char *root, *executable;
	const char *core; /* or NULL */
	pid_t pid, failing;
};

/* Python's frames come first, because they replace those of its interpreter. */
static _Noreturn void execute_gdb(const struct target *t)
{
	const char *threads = t->core ? "1" : "all -ascending";

	gn_observer_ask(GN_OBSERVER_DEBUG, 0);
	gn_reset_signals();
	alarm(1); /* the clock advances only if a thread cannot be stopped */
	execlp("gdb", "gdb", "-nx", "-batch", "-iex", gn_format("set sysroot %s", t->root), "-iex",
	       "set print frame-info location", "-iex", "set print address off", "-iex",
	       "set print entry-values no", "-iex", "set print elements 40", "-ex",
	       gn_format("thread apply %s -s py-bt", threads), "-ex",
	       gn_format("thread apply %s -c backtrace 40", threads), "-se", t->executable,
	       t->core ? "-c" : "-p", t->core ?: gn_format("%d", t->pid), NULL);
	dprintf(STDERR_FILENO, "install gdb\n");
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
			fprintf(out, "      %s\n", GN_PRINTABLE(line + strspn(line, " "), FRAME_COLUMNS));
		} else if (*line) {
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

void gn_stacks_print(pid_t pid, pid_t failing, FILE *out)
{
	GN_CLEANUP(gn_free_p)
	char *root = gn_format("/proc/%d/root", pid), *exe = gn_format("/proc/%d/exe", pid);
	const gn_time began = gn_now();

	print_stacks(&(struct target){ root, exe, .pid = pid, .failing = failing }, out);
	if (gn_now() > began)
		fprintf(out, "    the clock advanced by %s while gdb waited for this process\n",
			GN_DURATION((int64_t)(gn_now() - began)));
}

void gn_stacks_save_for_cores(const char *dir)
{
	GN_CLEANUP(gn_free_p) char *pattern = gn_format("%s/*.stack", dir);
	GN_CLEANUP(globfree) glob_t found = { 0 };
	char executable[PATH_MAX];

	glob(pattern, 0, NULL, &found);
	for (char **path = found.gl_pathv; path && *path; path++) {
		GN_CLEANUP(gn_free_p)
		char *core = gn_format("%.*s.core", (int)(strrchr(*path, '.') - *path), *path);

		gn_proc_read(executable, sizeof(executable), AT_FDCWD, "%s", *path);
		GN_CLEANUP(gn_fclose_p) FILE *out = fopen(*path, "ae");

		if (out && fputc('\n', out) != EOF)
			print_stacks(&(struct target){ "/", executable, .core = core }, out);
	}
}
