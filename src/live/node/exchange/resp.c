/* SPDX-License-Identifier: MIT */
#include "live/node/exchange/resp.h"

#include <ctype.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

enum gn_resp_state gn_resp_scan(struct gn_resp_scan *s, const char *text, size_t n)
{
	while (s->read <= s->announced) {
		const char *line = text + s->at, *end = memchr(line, '\n', n - s->at);

		if (!end)
			return GN_RESP_INCOMPLETE;
		if (!*line || !strchr("+:_#,($=*~%", *line))
			return GN_RESP_ERROR;
		size_t next = (size_t)(end + 1 - text);
		/* A string or an aggregate begins with its length, which is -1 for null. */
		const bool has_count = strchr("$=*~%", *line) && line[1] != '-';
		const long long count =
			has_count && isdigit((unsigned char)line[1]) ? strtoll(line + 1, NULL, 10) : -1;

		if (has_count && (count < 0 || count > INT32_MAX))
			return GN_RESP_ERROR;
		if (has_count && strchr("$=", *line))
			next += (size_t)count + strlen("\r\n");
		else if (has_count)
			s->announced += (uint64_t)count * (*line == '%' ? 2 : 1);
		if (next > n)
			return GN_RESP_INCOMPLETE;
		s->at = next;
		s->read++;
	}
	return GN_RESP_COMPLETE;
}
