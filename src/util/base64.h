/* SPDX-License-Identifier: MIT */
/* The alphabet and a decoder of Base64 (RFC 4648). */
#pragma once

#include <sys/types.h>

extern const char gn_base64_digits[];

/* Decode base64, skipping line breaks. @to needs room for strlen(@text) bytes, and may be @text; if it is
 * NULL, the bytes are only counted. Return: the number of bytes, or -1 if @text is not valid base64. */
ssize_t gn_bytes_from_base64(const char *text, char *to);
