/* SPDX-License-Identifier: MIT */
/* Bounded capture of a command's output. Only the beginning and the end are stored, but the whole stream can
 * be searched while it is read. */
#pragma once

#include "util/util.h"

enum { GN_OUTPUT_KEPT = 16384, GN_OUTPUT_TEXT = GN_OUTPUT_KEPT + 64 };

struct gn_command_output {
	size_t n, fresh;   /* bytes stored; bytes added by the last read */
	uint64_t left_out; /* bytes omitted between the stored beginning and the stored end */
	char bytes[GN_OUTPUT_KEPT];
};

/* Read a command's output from @fd into the buffer @o, with one read() call. Return: the result of read(). */
ssize_t gn_command_output_read(struct gn_command_output *o, int fd);

/* Return whether @text occurs in the command's output and ends within the bytes that the last
 * gn_command_output_read() added. @text may be NULL, and must not be longer than GN_OUTPUT_KEPT / 4. */
bool gn_command_output_matched(const struct gn_command_output *o, const char *text);

/* Copy a command's stored output to @ret as UTF-8 text. Control characters other than tab and newline
 * become "?". */
void gn_command_output_text(const struct gn_command_output *o, char ret[GN_OUTPUT_TEXT]);
