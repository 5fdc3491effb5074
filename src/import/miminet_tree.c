/* SPDX-License-Identifier: MIT */
/* The tree of the topology that a network of Miminet becomes. */
#include <stdarg.h>
#include <string.h>

#include "import/miminet_parts.h"

void *gn_mimi_alloc(struct mimi *m, size_t size)
{
	void *p = gn_arena_alloc(m->reader->arena, size);

	if (!p)
		m->reader->report->no_memory = true;
	return p;
}

static struct gn_yaml *attach(struct gn_yaml *parent, struct gn_yaml *y)
{
	if (y && y->key)
		gn_yaml_put(parent, y);
	else if (y)
		gn_yaml_append(parent, y);
	return y;
}

struct gn_yaml *gn_mimi_open(struct mimi *m, struct gn_yaml *parent, const char *key, enum gn_yaml_kind kind)
{
	if (!parent)
		return NULL;
	struct gn_yaml *y = key ? gn_yaml_get(parent, key) : NULL;

	if (y && y->kind == kind)
		return y;
	y = gn_mimi_alloc(m, sizeof(*y));
	if (y)
		*y = (struct gn_yaml){ .key = key, .kind = kind, .place = m->at, .key_place = m->at };
	parent->block |= kind == GN_YAML_MAP;
	return attach(parent, y);
}

struct gn_yaml *gn_mimi_entry(struct mimi *m, struct gn_yaml *parent, const char *key)
{
	if (parent)
		parent->block = true;
	return gn_mimi_open(m, gn_mimi_open(m, parent, key, GN_YAML_LIST), NULL, GN_YAML_MAP);
}

void gn_mimi_put(struct mimi *m, struct gn_yaml *parent, const char *key, const char *fmt, ...)
{
	char text[512]; /* longer than any value may be: what is cut is refused */
	va_list ap;

	if (!parent)
		return;
	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	struct gn_yaml *y = attach(parent, gn_yaml_scalar(m->reader, key, text, m->at));

	if (y)
		y->quoted = gn_yaml_is_null(y) || strchr(text, ':');
}

const char *gn_mimi_written(const struct gn_yaml *map, const char *key)
{
	const struct gn_yaml *y = gn_mimi_get(map, key);

	return y && y->text ? y->text : "";
}

void gn_mimi_add(struct mimi *m, struct gn_yaml *map, const char *key, const char *text)
{
	struct gn_yaml *was = map ? gn_yaml_get(map, key) : NULL;

	if (!was || (was->text && (!strcmp(was->text, text) || !strcmp(was->text, "none")))) {
		gn_mimi_put(m, map, key, "%s", text);
		return;
	}
	for (const struct gn_yaml *y = was->first; y; y = y->next) {
		if (!strcmp(y->text, text))
			return;
	}
	struct gn_yaml *list = gn_mimi_open(m, map, key, GN_YAML_LIST);

	if (list && list != was) {
		was->key = NULL;
		gn_yaml_append(list, was);
	}
	gn_mimi_put(m, list, NULL, "%s", text);
}
