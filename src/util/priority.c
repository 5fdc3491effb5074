/* SPDX-License-Identifier: MIT */
#include "util/priority.h"

#include <sched.h>
#include <sys/prctl.h>
#include <sys/resource.h>

#include "util/spawn.h"

void gn_priority_set(pid_t pid, enum gn_priority priority)
{
	const bool realtime = priority >= GN_PRIORITY_REALTIME;
	const struct sched_param param = { .sched_priority = realtime ? priority : 0 };

	sched_setscheduler(pid, (realtime ? SCHED_RR : SCHED_OTHER) | SCHED_RESET_ON_FORK, &param);
	if (getpriority(PRIO_PROCESS, (id_t)pid) <= 0)
		setpriority(PRIO_PROCESS, (id_t)pid, priority == GN_PRIORITY_NORMAL ? 0 : -20);
}

static int try_realtime(const void *context GN_UNUSED, struct gn_err *err GN_UNUSED)
{
	gn_priority_set(0, GN_PRIORITY_REALTIME_HIGH);
	return (sched_getscheduler(0) & ~SCHED_RESET_ON_FORK) == SCHED_RR ? 0 : -EPERM;
}

bool gn_priority_can_raise(void)
{
	return gn_run_in_child(try_realtime, NULL, NULL) == 0;
}

void gn_priority_restore_timer_slack(void)
{
	enum { DEFAULT_NS = 50000 };

	if (prctl(PR_GET_TIMERSLACK, 0, 0, 0, 0) == 0)
		prctl(PR_SET_TIMERSLACK, DEFAULT_NS, 0, 0, 0);
}

static bool shares_session;

void gn_priority_share_session(bool shares)
{
	shares_session = shares;
}

bool gn_priority_shares_session(void)
{
	return shares_session;
}
