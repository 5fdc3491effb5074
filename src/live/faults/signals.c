/* SPDX-License-Identifier: MIT */
/* Executes the fault `signal` on a node's program, or on those of its processes that match a pattern. */
#include <fcntl.h>
#include <fnmatch.h>
#include <signal.h>
#include <string.h>

#include "live/faults/injector.h"
#include "live/faults/programs.h"
#include "live/node/program/process.h"
#include "util/proc.h"

enum { WORDS_MAX = 32 << 10 }; /* bytes of a command line that are compared */

/* The second word may be the script of an interpreter. The text after `sh -c` names other processes. */
static bool matches(pid_t pid, const char *pattern)
{
	char name[32], words[WORDS_MAX + 1] = "";
	const char *second =
		words + strlen(gn_proc_read(words, WORDS_MAX, AT_FDCWD, "/proc/%d/cmdline", (int)pid)) + 1;
	size_t n = WORDS_MAX;

	if (!*words || !strcmp(words, program_invocation_name)) /* a zombie, or a helper of the supervisor */
		return false;
	*strchrnul(gn_proc_read(name, sizeof(name), AT_FDCWD, "/proc/%d/comm", (int)pid), '\n') = '\0';
	if (!fnmatch(pattern, name, 0) || !fnmatch(pattern, basename(words), 0) ||
	    (*second != '-' && !fnmatch(pattern, basename(second), 0)))
		return true;
	if (gn_ends_with(words, "sh") && !strcmp(second, "-c"))
		return false;
	while (n && (!words[n] || words[n] == ' '))
		words[n--] = '\0';
	while (n--)
		words[n] = words[n] ?: ' ';
	return !fnmatch(pattern, words, 0);
}

/* All receivers are found first, so that the successor of a killed process is not among them. */
static int signal_matching(pid_t supervisor, int signal, const char *pattern)
{
	GN_CLEANUP(gn_free_p) pid_t *found = NULL;
	size_t n = 0, cap = 0;
	int sent = 0;

	GN_EACH_PID (it, "/proc")
		if (gn_proc_descends_from(it.pid, supervisor) && matches(it.pid, pattern))
			*GN_APPEND(found, n, cap) = it.pid;
	for (size_t i = 0; i < n; i++)
		sent += kill(found[i], signal) == 0;
	return sent;
}

int gn_faults_signal(struct gn_live_faults *c, uint32_t node, int signal, const char *pattern)
{
	const struct gn_node_process *p = gn_nodes_program(c->o.nodes, node);

	if (pattern) /* a program that is draining, or has left a daemon behind, still has processes */
		return p->pid ? signal_matching(p->pid, signal, pattern) : -ESRCH;
	if (!p->pid || p->ending || p->type->is_done(p->common, node))
		return -ESRCH;
	return sigqueue(p->pid, GN_SIGNAL_FORWARD, (union sigval){ .sival_int = signal }) < 0 ? -ESRCH : 1;
}
