/* SPDX-License-Identifier: MIT */
/* Helpers that build the YAML tree of the topology that a Miminet network is translated into. */
#include <stdarg.h>
#include <string.h>

#include "import/miminet/internal.h"

struct gn_yaml *gn_mimi_open(struct mimi *m, struct gn_yaml *parent, const char *key, enum gn_yaml_kind kind)
{
	struct gn_yaml *y = key ? gn_yaml_get(parent, key) : NULL;

	if (y && y->kind == kind)
		return y;

	parent->block |= kind == GN_YAML_MAP;
	return gn_yaml_add(parent, gn_yaml_new(m->reader->arena, kind, key, m->at));
}

struct gn_yaml *gn_mimi_entry(struct mimi *m, struct gn_yaml *parent, const char *key)
{
	parent->block = true;
	return gn_mimi_open(m, gn_mimi_open(m, parent, key, GN_YAML_LIST), NULL, GN_YAML_MAP);
}

void gn_mimi_put(struct mimi *m, struct gn_yaml *parent, const char *key, const char *fmt, ...)
{
	char text[512]; /* longer than any valid value, so a truncated value fails validation */
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	struct gn_yaml *y = gn_yaml_add(parent, gn_yaml_scalar(m->reader, key, text, m->at));

	y->quoted = gn_yaml_is_null(y) || strchr(text, ':');
}

void gn_mimi_add(struct mimi *m, struct gn_yaml *map, const char *key, const char *text)
{
	struct gn_yaml *old = gn_yaml_get(map, key);

	if (!old || (old->text && (!strcmp(old->text, text) || !strcmp(old->text, "none")))) {
		gn_mimi_put(m, map, key, "%s", text);
		return;
	}
	for (const struct gn_yaml *y = old->first; y; y = y->next) {
		if (!strcmp(y->text, text))
			return;
	}
	struct gn_yaml *list = gn_mimi_open(m, map, key, GN_YAML_LIST);

	if (list != old) {
		old->key = NULL;
		gn_yaml_append(list, old);
	}
	gn_mimi_put(m, list, NULL, "%s", text);
}
