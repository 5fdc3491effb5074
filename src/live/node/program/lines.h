/* SPDX-License-Identifier: MIT */
/* Splits the contents of a pipe or a file into lines. */
#pragma once

#include "util/time.h"
#include "util/util.h"

enum { GN_LINE_MAX = 1 << 20 }; /* bytes; a longer line is split into pieces */

enum gn_line_state {
	GN_LINE_COMPLETE,   /* a newline or the end of the stream follows */
	GN_LINE_UNFINISHED, /* a preview: the text will be passed again, possibly extended */
	GN_LINE_PIECE,	    /* a piece of an overlong line, which has already been previewed */
};

struct gn_buffered_line {
	const char *text; /* without the newline; may contain NUL bytes */
	size_t n;
	size_t previewed; /* bytes at the start that an earlier preview contained */
	gn_time t;	  /* when the last byte was read */
	enum gn_line_state state;
	bool continued; /* the text follows a piece, so it is not the start of a line */
};

/* The owner sets the first two fields and zeroes the others. */
struct gn_line_buffer {
	void (*take)(const struct gn_line_buffer *l, const struct gn_buffered_line *line);
	void *context;
	size_t n, previewed;
	gn_time t;
	bool continued;
	char text[GN_LINE_MAX];
};

/* Add @n bytes that were just read. Pass each complete line to l->take, and then a preview of the rest. */
void gn_line_buffer_add(struct gn_line_buffer *l, const char *data, size_t n);

/* End the stream: pass an unterminated last line to l->take. The buffer can then take another stream. */
void gn_line_buffer_finish(struct gn_line_buffer *l);
