/* SPDX-License-Identifier: MIT */
/* A growable output buffer for a non-blocking file descriptor whose reader may be slow. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

struct gn_buffer {
	char *text;
	size_t n, cap;
};

/* Append @n bytes. Return: false, with nothing appended, if the buffer would exceed @max bytes or memory
 * runs out. */
bool gn_buffer_add(struct gn_buffer *b, const char *text, size_t n, size_t max);

/* Write as much of the buffer as the non-blocking @fd accepts. Return: 0, or -errno if the write fails,
 * for example because the reader is gone. */
int gn_buffer_write(struct gn_buffer *b, int fd);

void gn_buffer_done(struct gn_buffer *b);
