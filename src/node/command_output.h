/* SPDX-License-Identifier: MIT */
/* What a command writes: its beginning and its end are kept, all of it can be searched. */
#ifndef GN_NODE_COMMAND_OUTPUT_H
#define GN_NODE_COMMAND_OUTPUT_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

enum { GN_OUTPUT_KEPT = 16384, GN_OUTPUT_TEXT = GN_OUTPUT_KEPT + 64 };

struct gn_command_output {
	size_t n, fresh;   /* bytes; of those, by the last read */
	uint64_t left_out; /* behind the first half */
	char bytes[GN_OUTPUT_KEPT];
};

/* Return: as read(). */
ssize_t gn_command_output_read(struct gn_command_output *o, int fd);

/* Has the last read brought @text, or the rest of it? @text: up to a quarter of what is kept; NULL: no. */
bool gn_command_output_brought(const struct gn_command_output *o, const char *text);

/* As UTF-8 without control characters but tabs and line ends. */
void gn_command_output_text(const struct gn_command_output *o, char ret[GN_OUTPUT_TEXT]);

#endif
