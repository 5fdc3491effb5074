/* SPDX-License-Identifier: MIT */
#include "util/proc.h"

#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <string.h>
#include <sys/stat.h>

/* Field numbers as in proc(5). */
enum { STATE = 3, PPID, PGRP, SESSION, CUTIME = 16, CSTIME, THREADS = 20, STARTTIME = 22, RSS = 24, RSSLIM };

/* The second field is the command name in parentheses. It may contain any character, but no later field has a
 * parenthesis. */
bool gn_proc_stat_parse(const char *text, struct gn_proc_stat *ret)
{
	const char *const name_end = strrchr(text, ')'), *at = name_end;
	uint64_t field[RSSLIM + 1] = { 0 };

	*ret = (struct gn_proc_stat){ 0 };
	if (!name_end)
		return false;
	for (int i = STATE; i <= RSSLIM && (at = strchr(at + 1, ' ')); i++)
		field[i] = strtoull(at, NULL, 10);
	if (!at)
		return false;
	*ret = (struct gn_proc_stat){ .state = name_end[2],
				      .parent = (pid_t)field[PPID],
				      .group = (pid_t)field[PGRP],
				      .session = (pid_t)field[SESSION],
				      .reaped_cpu = field[CUTIME] + field[CSTIME],
				      .threads = field[THREADS],
				      .started = field[STARTTIME],
				      .rss = field[RSS],
				      .rss_limit = field[RSSLIM] };
	return true;
}

bool gn_proc_stat_at(int proc, pid_t pid, struct gn_proc_stat *ret)
{
	char text[1024];

	gn_proc_read(text, sizeof(text), proc, "%s%d/stat", proc == AT_FDCWD ? "/proc/" : "", (int)pid);
	return gn_proc_stat_parse(text, ret);
}

bool gn_proc_stat(pid_t pid, struct gn_proc_stat *ret)
{
	return gn_proc_stat_at(AT_FDCWD, pid, ret);
}

char *gn_proc_read(char *ret, size_t size, int dir, const char *fmt, ...)
{
	char path[PATH_MAX];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(path, sizeof(path), fmt, ap);
	va_end(ap);
	GN_CLEANUP(gn_close_p) int fd = openat(dir, path, O_RDONLY | O_CLOEXEC);

	memset(ret, 0, size);
	if (fd >= 0 && read(fd, ret, size - 1) < 0)
		*ret = '\0';
	return ret;
}

struct gn_pids gn_pids_open(const char *fmt, ...)
{
	char path[PATH_MAX];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(path, sizeof(path), fmt, ap);
	va_end(ap);
	return (struct gn_pids){ .dir = opendir(path) };
}

bool gn_pids_next(struct gn_pids *it)
{
	for (const struct dirent *e; it->dir && (e = readdir(it->dir));)
		if ((it->pid = atoi(e->d_name)) > 0)
			return true;
	return false;
}

void gn_proc_visit_children(pid_t pid, int (*visit)(void *context, pid_t child), void *context)
{
	GN_EACH_PID (thread, "/proc/%d/task", (int)pid) {
		GN_CLEANUP(gn_free_p)
		char *path = gn_format("/proc/%d/task/%d/children", (int)pid, (int)thread.pid);
		GN_CLEANUP(gn_fclose_p) FILE *f = fopen(path, "re");

		for (int child; f && fscanf(f, "%d", &child) == 1;)
			visit(context, child);
	}
}

void gn_pids_close(struct gn_pids *it)
{
	if (it->dir)
		closedir(it->dir);
}

/* Check whether the /proc/net file @table lists a socket with the local @port in @state. */
static bool has_port(const char *table, unsigned port, const char *state)
{
	GN_CLEANUP(gn_fclose_p) FILE *f = fopen(table, "re");
	char line[512], seen[8];
	unsigned here;
	bool found = false;

	while (f && !found && fgets(line, sizeof(line), f))
		found = sscanf(line, "%*d: %*[0-9A-F]:%x %*[0-9A-F]:%*x %7s", &here, seen) == 2 &&
			here == port && !strcmp(seen, state);
	return found;
}

bool gn_port_is_open(unsigned port)
{
	return has_port("/proc/net/tcp", port, "0A") || has_port("/proc/net/tcp6", port, "0A") ||
	       has_port("/proc/net/udp", port, "07") || has_port("/proc/net/udp6", port, "07");
}

bool gn_proc_descends_from(pid_t pid, pid_t ancestor)
{
	for (struct gn_proc_stat s; pid > 1 && gn_proc_stat(pid, &s); pid = s.parent)
		if (s.parent == ancestor)
			return true;
	return false;
}

bool gn_has_own_proc(pid_t pid)
{
	char path[32];
	struct stat its, own;

	snprintf(path, sizeof(path), "/proc/%d/root/proc", (int)pid);
	return !stat(path, &its) && !stat("/proc", &own) && its.st_dev != own.st_dev;
}

uint64_t gn_proc_status(pid_t pid, const char *name, int base)
{
	char text[4096];

	gn_proc_read(text, sizeof(text), AT_FDCWD, "/proc/%d/status", (int)pid);
	const char *field = strstr(text, name);

	return field ? strtoull(field + strlen(name), NULL, base) : 0;
}
