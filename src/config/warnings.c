/* SPDX-License-Identifier: MIT */
#include <stdarg.h>

#include "config/yaml.h"

enum { WARNINGS_MAX = 20 };

void gn_yaml_warn(struct gn_yaml_reader *r, struct gn_place at, const char *fmt, ...)
{
	char text[1024], place[GN_PLACE_TEXT];
	va_list ap;

	if (r->n_warnings == WARNINGS_MAX)
		return;
	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	const char *line = gn_arena_format(r->arena, "%s: %s", gn_place_text(r->report, at, place), text);

	if (!r->warnings)
		r->warnings = gn_arena_alloc(r->arena, WARNINGS_MAX * sizeof(*r->warnings));
	if (line && r->warnings)
		r->warnings[r->n_warnings++] = line;
	else
		r->report->no_memory = true;
}
