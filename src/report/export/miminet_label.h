/* SPDX-License-Identifier: MIT */
/* Packet labels, such as "ICMP echo-request", as the Miminet emulator displays them in its animation. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { GN_MIMINET_LABEL = 128 };

/* Write the label of an untrusted Ethernet @frame of @n bytes to @ret, as one or two lines of ASCII.
 * Return: false if Miminet does not display such a packet. */
bool gn_miminet_label(const uint8_t *frame, size_t n, char ret[GN_MIMINET_LABEL]);
