/* SPDX-License-Identifier: MIT */
/*
 * Tells the supervisor's probes (state polls, health checks and readiness commands) from the program, so that
 * their CPU time and memory do not count as the program's.
 *
 * A probe is marked by the low bits of its soft RLIMIT_RSS. Linux does not enforce that limit, descendants
 * inherit it, and /proc/PID/stat shows it to every user.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

bool gn_is_probe_limit(uint64_t soft_rss_limit);

/* Choose whether the children that the supervisor starts from now on are probes. */
void gn_mark_probes(bool are_probes);

#define GN_REAPING UINT64_MAX

/* Like waitpid(-1, @ret_status, WNOHANG), but add the child's CPU time in nanoseconds to @reaped_cpu unless
 * it is a probe. Meanwhile, @reaped_cpu is GN_REAPING. */
pid_t gn_reap_and_account(int *ret_status, _Atomic uint64_t *reaped_cpu);
