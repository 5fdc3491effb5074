/* SPDX-License-Identifier: MIT */
#include "live/node/command/output.h"

#include <inttypes.h>
#include <string.h>

#include "util/printable.h"

enum { HALF = GN_OUTPUT_KEPT / 2, QUARTER = GN_OUTPUT_KEPT / 4 };

ssize_t gn_command_output_read(struct gn_command_output *o, int fd)
{
	if (o->n == GN_OUTPUT_KEPT) {
		memcpy(o->bytes + HALF, o->bytes + HALF + QUARTER, QUARTER);
		o->n -= QUARTER;
		o->left_out += QUARTER;
	}
	const ssize_t got = read(fd, o->bytes + o->n, GN_OUTPUT_KEPT - o->n);

	o->fresh = got > 0 ? (size_t)got : 0;
	for (size_t i = 0; i < o->fresh; i++, o->n++)
		if (!o->bytes[o->n])
			o->bytes[o->n] = '\x7f'; /* NUL would terminate the string */
	return got;
}

bool gn_command_output_matched(const struct gn_command_output *o, const char *text)
{
	if (!text)
		return false;
	const size_t length = strlen(text), n = GN_MIN(o->n, o->fresh + length);

	return memmem(o->bytes + o->n - n, n, text, length);
}

void gn_command_output_text(const struct gn_command_output *o, char ret[GN_OUTPUT_TEXT])
{
	char *to = ret;

	if (o->left_out)
		snprintf(ret, GN_OUTPUT_TEXT, "%.*s\n[%" PRIu64 " bytes left out]\n%.*s", HALF, o->bytes,
			 o->left_out, (int)(o->n - HALF), o->bytes + HALF);
	else
		snprintf(ret, GN_OUTPUT_TEXT, "%.*s", (int)o->n, o->bytes);
	for (const char *from = ret; *from;) {
		from += from[0] == '\r' && from[1] == '\n';
		const size_t n = *from == '\n' || *from == '\t' ? 1 : gn_printable_length(from);

		memmove(to, n ? from : "?", n ? n : 1);
		to += n ? n : 1;
		from += n ? n : 1;
	}
	*to = '\0';
}
