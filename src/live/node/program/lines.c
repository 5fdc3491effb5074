/* SPDX-License-Identifier: MIT */
#include "live/node/program/lines.h"

#include <string.h>

/* Bytes that stay in the buffer when a line is split, so that a report across the split is seen whole. */
enum { OVERLAP = 4096 };

static void pass(struct gn_line_buffer *l, size_t n, enum gn_line_state state)
{
	l->take(l, &(struct gn_buffered_line){ l->text, n, l->previewed, l->t, state, l->continued });
	l->previewed = n;
}

static void end_line(struct gn_line_buffer *l)
{
	pass(l, l->n, GN_LINE_COMPLETE);
	l->n = l->previewed = 0;
	l->continued = false;
}

static void split(struct gn_line_buffer *l)
{
	pass(l, l->n, GN_LINE_UNFINISHED);
	pass(l, l->n - OVERLAP, GN_LINE_PIECE);
	memmove(l->text, l->text + l->n - OVERLAP, OVERLAP);
	l->n = l->previewed = OVERLAP;
	l->continued = true;
}

void gn_line_buffer_add(struct gn_line_buffer *l, const char *data, size_t n)
{
	l->t = gn_now();
	for (const char *end = data + n; data < end;) {
		const size_t room = GN_MIN((size_t)(end - data), sizeof(l->text) - l->n);
		const char *newline = memchr(data, '\n', room);
		const size_t length = newline ? (size_t)(newline - data) : room;

		memcpy(l->text + l->n, data, length);
		l->n += length;
		data += length + (newline != NULL);
		if (newline)
			end_line(l);
		else if (l->n == sizeof(l->text))
			split(l);
	}
	if (l->n)
		pass(l, l->n, GN_LINE_UNFINISHED);
}

void gn_line_buffer_finish(struct gn_line_buffer *l)
{
	if (l->n)
		end_line(l);
}
