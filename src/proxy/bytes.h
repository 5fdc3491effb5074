/* SPDX-License-Identifier: MIT */
/* Bytes in JSON, which has texts alone. */
#ifndef GN_PROXY_BYTES_H
#define GN_PROXY_BYTES_H

#include <jansson.h>
#include <sys/types.h>

/* As base64 (RFC 4648, 4). NULL without memory. */
json_t *gn_bytes_as_base64(const char *bytes, size_t n);

/* As the text that they are, with U+FFFD for each byte that is not UTF-8. NULL without memory. */
json_t *gn_bytes_as_text(const char *bytes, size_t n);

/* Line breaks are passed over. @to: has room for strlen(@text) bytes; NULL: they are only counted.
 * Return: their number, or -1: that is not base64. */
ssize_t gn_bytes_of_base64(const char *text, char *to);

#endif
