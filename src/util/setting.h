/* SPDX-License-Identifier: MIT */
/* The small files below /proc and /sys. */
#ifndef GN_UTIL_SETTING_H
#define GN_UTIL_SETTING_H

#include <stdint.h>

/* The number behind the first @key in a file; "": at its beginning. Return: @otherwise, if there is none. */
uint64_t gn_setting_read(const char *path, const char *key, uint64_t otherwise);

/* Return: 0 or -errno. */
int gn_setting_write(const char *path, const char *text);

#endif
