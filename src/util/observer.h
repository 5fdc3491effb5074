/* SPDX-License-Identifier: MIT */
/* The requests that gossipnet's own processes make to the kernel for virtual time, whose side is in
 * kernel/virtual_thread.h. Other kernels refuse them. */
#pragma once

#include <stdint.h>
#include <sys/prctl.h>

enum gn_observer_request {
	/* The later children of the caller draw from the random streams of the role in the argument. */
	GN_OBSERVER_ROLE = 0x6700,
	/* Continue with the seed in the argument. */
	GN_OBSERVER_BRANCH,
	/* The caller and its descendants take no time even after execve(), and the clock stands still while
	 * they wait for the caller's standard input. The run no longer has a limit of real time. */
	GN_OBSERVER_DEBUG,
	/* If a child has just exited with the status of a descendant, return how many ns ago that one failed.
	 */
	GN_OBSERVER_EXIT_LAG,
	/* Return the ID of the thread that acts in the next nanosecond. */
	GN_OBSERVER_NEXT_THREAD,
	/* Preempt the threads in the network namespace whose descriptor is the upper half of the argument,
	 * for up to as many ns as the lower half says. Return 1. */
	GN_OBSERVER_PREEMPT,
};

/* Return the answer to @request, or 0 if there is none. */
static inline uint32_t gn_observer_ask(enum gn_observer_request request, uint64_t argument)
{
	const int r = prctl((int)request, (unsigned long)argument, 0, 0, 0);

	return r < 0 ? 0 : (uint32_t)r;
}
