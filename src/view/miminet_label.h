/* SPDX-License-Identifier: MIT */
/* What Miminet writes on a packet. */
#ifndef GN_VIEW_MIMINET_LABEL_H
#define GN_VIEW_MIMINET_LABEL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { GN_MIMINET_LABEL = 128 };

/* @frame: @n bytes, anybody's. @ret: ASCII, in one line or two. Return: whether Miminet shows such a packet.
 */
bool gn_miminet_label(const uint8_t *frame, size_t n, char ret[GN_MIMINET_LABEL]);

#endif
