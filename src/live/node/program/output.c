/* SPDX-License-Identifier: MIT */
#include "live/node/program/output.h"

#include <ctype.h>
#include <fcntl.h>
#include <string.h>
#include <sys/uio.h>

enum {
	FILE_MAX = 16 << 20, /* maximum size of a node's output file in bytes */
	LINES_MAX = 10000,   /* maximum lines per node in run.db */
};

int gn_program_output_open(struct gn_program_output *o, const struct gn_node_mapping *own, int dir,
			   struct gn_err *err)
{
	*o = (struct gn_program_output){
		.own = own, .file = openat(dir, "output", O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644)
	};
	if (o->file < 0)
		return gn_fail(err, -errno, "cannot open the file for the program's output: %m");
	o->size = (uint64_t)lseek(o->file, 0, SEEK_END);
	return 0;
}

/* Append a line to the file. Return: its offset, or UINT64_MAX if it was not written. */
static uint64_t append(struct gn_program_output *o, const char *line, size_t n)
{
	struct iovec parts[] = { { (void *)line, n }, { (void *)"\n", 1 } };
	const uint64_t at = o->size;

	if (o->size + n >= FILE_MAX || writev(o->file, parts, 2) != (ssize_t)n + 1)
		return UINT64_MAX;
	o->size += n + 1;
	return at;
}

#define TRACEBACK "Traceback (most recent call last):"

bool gn_program_output_is_panic(const struct gn_program_output *o)
{
	return !strncmp(o->last, "panic: ", 7) || !strncmp(o->last, "fatal error: ", 13);
}

/* A stack trace follows its message at once. Most languages indent it, but Go does not. */
static bool continues_trace(const struct gn_program_output *o, const char *line, gn_time t)
{
	return *o->last && t < o->last_at + GN_SEC &&
	       (isblank((unsigned char)*line) || gn_program_output_is_panic(o));
}

void gn_program_output_add(struct gn_program_output *o, enum gn_stream stream, const char *line, size_t n,
			   gn_time t)
{
	const uint64_t at = append(o, line, n);

	n -= n && line[n - 1] == '\r';
	if (n == strlen(TRACEBACK) && !memcmp(line, TRACEBACK, n))
		o->traceback_at = t;
	const struct gn_record r = { .type = GN_RECORD_OUTPUT,
				     .t = t,
				     .output = { .offset = at,
						 .length = (uint32_t)GN_MIN(n, (size_t)GN_OUTPUT_TEXT_MAX),
						 .stream = stream } };

	if (n && stream != GN_STREAM_NOTE && !continues_trace(o, line, t)) {
		const size_t kept = GN_MIN(n, sizeof(o->last) - 1);

		memcpy(o->last, line, kept);
		o->last[kept] = '\0';
		o->last_at = t;
	}
	if (at != UINT64_MAX && o->lines < LINES_MAX &&
	    gn_ring_unread(o->own->slice) < o->own->capacity / 2 &&
	    gn_ring_write_spare(o->own->slice, o->own->capacity, &r))
		o->lines++;
	else
		atomic_fetch_add_explicit(&o->own->slice->counters.lines_left_out, 1, memory_order_relaxed);
}
