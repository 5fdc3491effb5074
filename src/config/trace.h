/* SPDX-License-Identifier: MIT */
/*
 * Packet-delivery traces in the format of Mahimahi (R. Netravali et al., USENIX ATC 2015). Each line of a
 * trace file is a time in milliseconds at which the link can deliver GN_TRACE_BYTES: one opportunity. The
 * trace repeats, shifted by its last time. Opportunities are numbered across all repetitions, starting with
 * 0 for the first line; those of earlier repetitions have negative numbers.
 */
#pragma once

#include "util/err.h"
#include "util/time.h"

enum {
	GN_TRACE_BYTES = 1504,	   /* the capacity of one opportunity */
	GN_TRACE_HEADER_BYTES = 4, /* what a packet uses in addition to its IP length */
};

struct gn_trace {
	const char *name;	/* the file's path, as in the topology file */
	const uint32_t *values; /* ms, non-decreasing; the last value is above 0 */
	uint32_t n;		/* at least 1 */
};

/* Return the number of values for which gn_trace_parse() needs room to parse the @n bytes at @text. */
size_t gn_trace_capacity(const char *text, size_t n);

/**
 * gn_trace_parse() - parse the @n bytes at @text as a trace. Blank lines are skipped.
 * @values: receives the times.
 * @ret_line: on failure, the number of the offending line, from 1.
 *
 * Return: the number of times, or -EINVAL.
 */
int gn_trace_parse(const char *text, size_t n, uint32_t *values, uint32_t *ret_line, struct gn_err *err);

/* Return the time after which the trace repeats. */
static inline gn_dur gn_trace_period(const struct gn_trace *t)
{
	return t->values[t->n - 1] * GN_MSEC;
}

/* Return the mean rate in bit/s at which the trace delivers IP packets of 1500 bytes, rounded up. */
uint64_t gn_trace_mean_rate(const struct gn_trace *t);

/* Return the time of opportunity @k in ns after the start of the trace. Times saturate after 146 years. */
int64_t gn_trace_time(const struct gn_trace *t, int64_t k);

/* Return the first opportunity at or after @time, in ns after the start of the trace. The result is negative
 * only if @time is. */
int64_t gn_trace_find(const struct gn_trace *t, int64_t time);

/* Return the longest time that can pass until @count further opportunities have occurred. */
gn_dur gn_trace_max_wait(const struct gn_trace *t, uint32_t count);
