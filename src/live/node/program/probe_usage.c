/* SPDX-License-Identifier: MIT */
#include "live/node/program/probe_usage.h"

#include <stdatomic.h>
#include <sys/resource.h>
#include <sys/wait.h>

#include "util/reaper.h"
#include "util/time.h"

enum { KIB = 1024, MARK = 1001 }; /* ulimit(1) sets multiples of KIB */

bool gn_is_probe_limit(uint64_t soft_rss_limit)
{
	return soft_rss_limit % KIB == MARK;
}

void gn_mark_probes(bool are_probes)
{
	static struct rlimit original;

	if (!original.rlim_max)
		getrlimit(RLIMIT_RSS, &original);
	const struct rlimit marked = { original.rlim_cur / KIB * KIB - KIB + MARK, original.rlim_max };

	setrlimit(RLIMIT_RSS, are_probes ? &marked : &original);
}

static gn_dur children_cpu(void)
{
	struct rusage u;

	getrusage(RUSAGE_CHILDREN, &u);
	return (gn_dur)(u.ru_utime.tv_sec + u.ru_stime.tv_sec) * GN_SEC +
	       (gn_dur)(u.ru_utime.tv_usec + u.ru_stime.tv_usec) * GN_USEC;
}

pid_t gn_reap_and_account(int *ret_status, _Atomic uint64_t *reaped_cpu)
{
	const pid_t child = gn_exited_child();
	struct rlimit limit;

	if (child <= 0)
		return child;
	if (prlimit(child, RLIMIT_RSS, NULL, &limit) == 0 && gn_is_probe_limit(limit.rlim_cur))
		return waitpid(child, ret_status, WNOHANG);
	const gn_dur total = atomic_exchange(reaped_cpu, GN_REAPING), before = children_cpu();
	const pid_t pid = waitpid(child, ret_status, WNOHANG);

	*reaped_cpu = total + children_cpu() - before;
	return pid;
}
