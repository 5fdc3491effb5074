/* SPDX-License-Identifier: MIT */
#include "config/trace.h"

#include <ctype.h>
#include <string.h>

#include "util/util.h"

#define MS	     ((int64_t)GN_MSEC)
#define VALUE_MAX    (7 * 24 * 3600 * 1000) /* ms: a week */
#define SATURATED_MS (INT64_MAX / 2 / MS)

/* ---- parsing ---- */

size_t gn_trace_capacity(const char *text, size_t n)
{
	size_t numbers = 0;

	for (size_t i = 0; i < n; i++)
		numbers += isdigit((unsigned char)text[i]) && (!i || !isdigit((unsigned char)text[i - 1]));
	return numbers;
}

/* Parse the non-empty text from @at to @end as one time. Return: the time, or -EINVAL. */
static int parse_time(const char *at, const char *end, uint32_t previous, struct gn_err *err)
{
	const int shown = (int)GN_MIN(end - at, 40);
	int64_t value = 0;

	if (memchr(at, '\0', (size_t)(end - at)))
		return gn_fail(err, -EINVAL,
			       "the trace is not a text file: it contains a NUL byte; "
			       "if it is compressed, unpack it");
	for (const char *c = at; c < end; c++) {
		if (!isdigit((unsigned char)*c))
			return gn_fail(err, -EINVAL,
				       "\"%.*s\" is not a time of a Mahimahi trace; "
				       "write one whole number of milliseconds per line",
				       shown, at);
		value = GN_MIN(10 * value + (*c - '0'), VALUE_MAX + 1);
	}
	if (value > VALUE_MAX)
		return gn_fail(err, -EINVAL,
			       "the time %.*s is later than 7 days; "
			       "count milliseconds from the start of the trace",
			       shown, at);
	if (value < previous)
		return gn_fail(err, -EINVAL,
			       "the time %.*s is earlier than the previous time, %u; "
			       "sort the trace in ascending order",
			       shown, at, previous);
	return (int)value;
}

int gn_trace_parse(const char *text, size_t n, uint32_t *values, uint32_t *ret_line, struct gn_err *err)
{
	const char *const end = text + n;
	uint32_t line = 0, previous = 0;
	int count = 0;

	*ret_line = 1;
	for (const char *at = text, *next; at < end; at = next) {
		const char *newline = memchr(at, '\n', (size_t)(end - at)), *stop = newline ? newline : end;

		next = newline ? newline + 1 : end;
		line++;
		while (at < stop && isspace((unsigned char)*at))
			at++;
		while (at < stop && isspace((unsigned char)stop[-1]))
			stop--;
		if (at == stop)
			continue;
		const int value = parse_time(at, stop, previous, err);

		*ret_line = line;
		if (value < 0)
			return value;
		values[count++] = previous = (uint32_t)value;
	}
	if (!count)
		return gn_fail(err, -EINVAL, "the trace is empty; write one time in milliseconds per line");
	if (!previous)
		return gn_fail(err, -EINVAL,
			       "the trace ends at time 0, so it cannot repeat; end it with a later time");
	return count;
}

/* ---- opportunities ---- */

uint64_t gn_trace_mean_rate(const struct gn_trace *t)
{
	const uint64_t ms = t->values[t->n - 1], bits = (GN_TRACE_BYTES - GN_TRACE_HEADER_BYTES) * 8;

	return (t->n * bits * 1000 + ms - 1) / ms;
}

static int64_t floor_div(int64_t a, int64_t b)
{
	return a / b - (a % b < 0);
}

int64_t gn_trace_time(const struct gn_trace *t, int64_t k)
{
	const int64_t repetition = floor_div(k, t->n);
	const __int128 ms = (__int128)repetition * t->values[t->n - 1] + t->values[k - repetition * t->n];

	return (int64_t)GN_MIN(ms, (__int128)SATURATED_MS) * MS;
}

int64_t gn_trace_find(const struct gn_trace *t, int64_t time)
{
	const int64_t period = t->values[t->n - 1], ms = -floor_div(-time, MS);
	/* A multiple of the period belongs to the repetition that ends there, not to the one that begins. */
	const int64_t repetition = time ? floor_div(ms - 1, period) : 0;

	return repetition * t->n + GN_BISECT(i, 0, t->n - 1, t->values[i] < ms - repetition * period);
}

gn_dur gn_trace_max_wait(const struct gn_trace *t, uint32_t count)
{
	const uint32_t period = t->values[t->n - 1], rest = count % t->n;
	uint32_t longest = 0;

	for (uint32_t i = 0, k = rest; i < t->n; i++, k++)
		longest = GN_MAX(longest,
				 (k < t->n ? t->values[k] : t->values[k - t->n] + period) - t->values[i]);
	return GN_MIN((uint64_t)(count / t->n) * period + longest, (uint64_t)SATURATED_MS) * GN_MSEC;
}
