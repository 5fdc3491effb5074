/* SPDX-License-Identifier: MIT */
/* Time types and clock access. All times and durations are unsigned nanoseconds. Protocols (src/proto)
 * never read a clock. */
#pragma once

#include <stdint.h>
#include <time.h>

typedef uint64_t gn_time; /* a point in time, ns; each use documents its epoch */
typedef uint64_t gn_dur;  /* a duration, ns */

#define GN_NEVER UINT64_MAX
#define GN_USEC	 UINT64_C(1000)
#define GN_MSEC	 UINT64_C(1000000)
#define GN_SEC	 UINT64_C(1000000000)
#define GN_HOUR	 (3600 * GN_SEC)
#define GN_DAY	 (24 * GN_HOUR)

#define GN_RUN_MAX (400 * GN_DAY) /* the longest run, which outlasts a certificate for a year */

/* Return the CLOCK_MONOTONIC time, which all nodes on a machine share. */
static inline gn_time gn_now(void)
{
	struct timespec ts;

	clock_gettime(CLOCK_MONOTONIC, &ts);
	return (gn_time)ts.tv_sec * GN_SEC + (gn_time)ts.tv_nsec;
}

/*
 * Return CLOCK_REALTIME minus CLOCK_MONOTONIC, accurate to a few microseconds, for converting the kernel's
 * packet timestamps. The offset changes only when the system clock is set. The function reads the clocks
 * repeatedly, which costs 60 system calls under User-Mode Linux.
 */
gn_dur gn_realtime_offset(void);

/* Return the time of CLOCK_REALTIME, which is the same in all time namespaces. */
static inline gn_time gn_wall_now(void)
{
	struct timespec t;

	clock_gettime(CLOCK_REALTIME, &t);
	return (gn_time)t.tv_sec * GN_SEC + (gn_time)t.tv_nsec;
}

enum { GN_DATE_TEXT = 32 };

/* Format the seconds since 1970 as 2030-01-01T00:00:00Z. Return: @out. */
static inline const char *gn_format_date(char out[GN_DATE_TEXT], time_t date)
{
	struct tm tm;

	strftime(out, GN_DATE_TEXT, "%Y-%m-%dT%H:%M:%SZ", gmtime_r(&date, &tm));
	return out;
}

static inline struct timespec gn_timespec(gn_dur d)
{
	return (struct timespec){ .tv_sec = (time_t)(d / GN_SEC), .tv_nsec = (long)(d % GN_SEC) };
}
