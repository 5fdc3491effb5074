/* SPDX-License-Identifier: MIT */
/*
 * The part of the program supervisor that delivers the fault `signal`. Only the program's first process gets
 * the signal, because a server's workers may react differently. If that process is a shell without a trap for
 * the signal, it would die in place of the program, so the processes that it started get the signal instead.
 */
#include <ctype.h>
#include <fcntl.h>
#include <string.h>
#include <sys/syscall.h>

#include "live/node/program/supervisor.h"
#include "topo/container.h"
#include "util/proc.h"

enum { SUBSHELLS_MAX = 16 }; /* depth of nested subshells that are searched for the program */

/* Return whether @pid still is the shell of a @command of the form `sh -c TEXT`, or one of its subshells. */
static bool is_shell(pid_t pid, gn_strv command)
{
	const size_t n = strlen(command[0]);
	char words[256];

	if (n < 2 || strcmp(command[0] + n - 2, "sh") || !command[1] || strcmp(command[1], "-c") ||
	    !command[2])
		return false;
	gn_proc_read(words, sizeof(words), AT_FDCWD, "/proc/%d/cmdline", (int)pid);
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
	return mentions_trap(command[2]) && gn_proc_status(pid, "\nSigCgt:", 16) >> (signal - 1) & 1;
}

static void deliver(pid_t pid, gn_strv command, int signal, unsigned depth)
{
	bool passed_on = false;
	struct gn_proc_stat st;

	if (depth < SUBSHELLS_MAX && is_shell(pid, command) && !has_trap(pid, command, signal)) {
		GN_EACH_PID (other, "/proc") {
			if (!gn_proc_stat(other.pid, &st) || st.parent != pid)
				continue;
			deliver(other.pid, command, signal, depth + 1);
			passed_on = true;
		}
	}
	if (!passed_on)
		kill(pid, signal);
}

/* A process that waits in sigwait() shows its signals as unblocked. */
static bool awaits_signals(pid_t pid)
{
	char call[32];

	gn_proc_read(call, sizeof(call), AT_FDCWD, "/proc/%d/syscall", (int)pid);
	return !*call || atol(call) == SYS_rt_sigtimedwait;
}

static bool handles(pid_t pid, int signal)
{
	return (gn_proc_status(pid, "\nSigCgt:", 16) | gn_proc_status(pid, "\nSigBlk:", 16)) >> (signal - 1) &
	       1;
}

bool gn_supervisor_program_ignores(const struct gn_supervisor *s, int signal)
{
	return s->program->container && !s->program->container->init && signal != SIGKILL &&
	       signal != SIGSTOP && signal != SIGCONT && !handles(s->pid, signal) &&
	       !awaits_signals(s->pid) && !handles(s->pid, signal);
}

void gn_supervisor_signal_program(struct gn_supervisor *s, int signal)
{
	if (signal <= 0 || signal >= SIGRTMIN)
		return;
	if (s->pid && gn_supervisor_program_ignores(s, signal))
		gn_supervisor_log(
			s,
			"the signal %d (%s) has no effect on a process 1 without a handler; set \"container.init\"",
			signal, strsignal(signal));
	else if (s->pid && s->program->container)
		kill(s->pid, signal);
	else if (s->pid)
		deliver(s->pid, s->program->command, signal, 0);
	else
		gn_supervisor_log(s, "the signal %d (%s) was not sent, because the program is not running",
				  signal, strsignal(signal));
}
