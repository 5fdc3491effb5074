/* SPDX-License-Identifier: MIT */
/*
 * The part of the program supervisor that delivers the fault `signal`. Only the program's first process gets
 * the signal, because a server's workers may react differently. If that process is a shell without a trap for
 * the signal, it would die in place of the program, so the processes that it started get the signal instead.
 */
#include <ctype.h>
#include <fcntl.h>
#include <glob.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>

#include "live/node/program/supervisor.h"
#include "topo/container.h"

enum { SUBSHELLS_MAX = 16 }; /* depth of nested subshells that are searched for the program */

/* Read the beginning of the file /proc/@pid/@name as a string. */
static void read_proc(pid_t pid, const char *name, char *ret, size_t size)
{
	snprintf(ret, size, "/proc/%d/%s", (int)pid, name);
	GN_CLEANUP(gn_close_p) int fd = open(ret, O_RDONLY | O_CLOEXEC);

	memset(ret, 0, size);
	if (fd >= 0 && read(fd, ret, size - 2) < 0)
		*ret = '\0';
}

/* Return the number in the field @name of /proc/@pid/status, or 0. */
static uint64_t read_status(pid_t pid, const char *name, int base)
{
	char text[4096];

	read_proc(pid, "status", text, sizeof(text));
	const char *field = strstr(text, name);

	return field ? strtoull(field + strlen(name), NULL, base) : 0;
}

/* Return whether @pid still is the shell of a @command of the form `sh -c TEXT`, or one of its subshells. */
static bool is_shell(pid_t pid, gn_strv command)
{
	const size_t n = strlen(command[0]);
	char words[256];

	if (n < 2 || strcmp(command[0] + n - 2, "sh") || !command[1] || strcmp(command[1], "-c") ||
	    !command[2])
		return false;
	read_proc(pid, "cmdline", words, sizeof(words));
	return !strcmp(words, command[0]) && !strcmp(words + n + 1, "-c");
}

/* Return whether @script contains "trap" as a word, unlike in --bootstrap. */
static bool mentions_trap(const char *script)
{
	for (const char *p = script; (p = strstr(p, "trap")); p++)
		if ((p == script || strchr(" \t\n;&|({\"'", p[-1])) &&
		    isblank((unsigned char)p[strlen("trap")]))
			return true;
	return false;
}

/* A shell catches some signals, such as SIGINT, even without a trap. */
static bool has_trap(pid_t pid, gn_strv command, int signal)
{
	return mentions_trap(command[2]) && read_status(pid, "\nSigCgt:", 16) >> (signal - 1) & 1;
}

static void deliver(pid_t pid, gn_strv command, int signal, unsigned depth)
{
	bool passed_on = false;
	glob_t all;

	if (depth < SUBSHELLS_MAX && is_shell(pid, command) && !has_trap(pid, command, signal) &&
	    glob("/proc/[0-9]*", 0, NULL, &all) == 0) {
		for (size_t i = 0; i < all.gl_pathc; i++) {
			const pid_t other = atoi(all.gl_pathv[i] + strlen("/proc/"));

			if (read_status(other, "\nPPid:", 10) != (uint64_t)pid)
				continue;
			deliver(other, command, signal, depth + 1);
			passed_on = true;
		}
		globfree(&all);
	}
	if (!passed_on)
		kill(pid, signal);
}

/* A process that waits in sigwait() shows its signals as unblocked. */
static bool awaits_signals(pid_t pid)
{
	char call[32];

	read_proc(pid, "syscall", call, sizeof(call));
	return !*call || atol(call) == SYS_rt_sigtimedwait;
}

static bool handles(pid_t pid, int signal)
{
	return (read_status(pid, "\nSigCgt:", 16) | read_status(pid, "\nSigBlk:", 16)) >> (signal - 1) & 1;
}

/* The kernel discards the signals for which the init process of a PID namespace is not prepared. The masks
 * are read twice, because the process may enter or leave sigwait() meanwhile. */
bool gn_supervisor_program_ignores(const struct gn_supervisor *k, int signal)
{
	return k->program->container && !k->program->container->init && signal != SIGKILL &&
	       signal != SIGSTOP && signal != SIGCONT && !handles(k->pid, signal) &&
	       !awaits_signals(k->pid) && !handles(k->pid, signal);
}

void gn_supervisor_signal_program(struct gn_supervisor *k, int signal)
{
	if (signal <= 0 || signal >= SIGRTMIN)
		return;
	if (k->pid && gn_supervisor_program_ignores(k, signal))
		gn_supervisor_log(
			k,
			"the signal %d (%s) has no effect on a process 1 without a handler; set \"container.init\"",
			signal, strsignal(signal));
	else if (k->pid && k->program->container)
		kill(k->pid, signal);
	else if (k->pid)
		deliver(k->pid, k->program->command, signal, 0);
	else
		gn_supervisor_log(k, "the signal %d (%s) was not sent, because the program is not running",
				  signal, strsignal(signal));
}
