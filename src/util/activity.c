/* SPDX-License-Identifier: MIT */
#include "util/activity.h"

#include <sys/epoll.h>
#include <time.h>

enum { ACTIVITY_CLOCK = 0x6700 }; /* VIRTUAL_ACTIVITY_CLOCK of the kernel */

static bool is_counted;

void gn_activity_enable(void)
{
	is_counted = true;
}

void gn_activity_note(void)
{
	if (is_counted)
		clock_gettime(ACTIVITY_CLOCK, &(struct timespec){ 0 });
}

bool gn_activity_since(unsigned kinds, uint64_t *seen)
{
	const uint64_t before = *seen;
	struct timespec count;

	if (!is_counted || kinds & GN_ACTIVITY_ALWAYS ||
	    clock_gettime(ACTIVITY_CLOCK + (clockid_t)kinds, &count) < 0)
		return true;
	*seen = (uint64_t)count.tv_sec + 1;
	return *seen != before;
}

gn_dur gn_activity_backoff(gn_dur shortest, gn_dur waited)
{
	return is_counted && waited / 100 > shortest ? waited / 100 : shortest;
}

void gn_activity_await(unsigned kinds, uint64_t *seen)
{
	static int nothing = -1;

	if (is_counted && nothing < 0)
		nothing = epoll_create1(EPOLL_CLOEXEC);
	while (nothing >= 0 && !gn_activity_since(kinds, seen))
		epoll_wait(nothing, &(struct epoll_event){ 0 }, 1, gn_activity_timeout(kinds));
}
