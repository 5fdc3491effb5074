/* SPDX-License-Identifier: MIT */
/*
 * Capture of the output of a user's program. Each line is appended to the node's output file, and a
 * timestamped record of the line goes into the node's ring buffer, from which it reaches the result
 * database. The file and the records both have a size limit, and omitted lines are counted.
 */
#pragma once

#include "live/node/shared.h"

enum gn_stream { GN_STREAM_STDOUT, GN_STREAM_STDERR, GN_STREAM_NOTE /* a message from gossipnet */ };

enum { GN_OUTPUT_TEXT_MAX = 1000 }; /* bytes of a line that are stored in run.db */

struct gn_program_output {
	const struct gn_node_mapping *own;
	int file;
	uint64_t size; /* file size in bytes */
	uint32_t lines;
	char last[GN_LAST_OUTPUT_SIZE]; /* start of the last non-empty line, apart from stack traces */
	gn_time last_at;
	gn_time traceback_at; /* when Python last began to report an exception */
};

/* Open the file that stores a program's output, in the directory with descriptor @dir, for appending. @own
 * is the node's shared memory, in which the lines are logged too. */
int gn_program_output_open(struct gn_program_output *o, const struct gn_node_mapping *own, int dir,
			   struct gn_err *err);

/* Record one line of a program's output, which was read from @stream at time @t. @line has @n bytes and no
 * newline. */
void gn_program_output_add(struct gn_program_output *o, enum gn_stream stream, const char *line, size_t n,
			   gn_time t);

/* Return whether the last output is the message with which a Go program dies. */
bool gn_program_output_is_panic(const struct gn_program_output *o);
