/* SPDX-License-Identifier: MIT */
/* Reads and writes kernel settings in /proc and /sys. */
#pragma once

#include <stdint.h>

/* Return the number that follows the first occurrence of @key in the file @path, or @fallback if there is
 * none. An empty @key reads the number at the start of the file. */
uint64_t gn_sysctl_read(const char *path, const char *key, uint64_t fallback);

/* Write @text to the existing file @path. Return: 0 or -errno. */
int gn_sysctl_write(const char *path, const char *text);
