/* SPDX-License-Identifier: MIT */
/* The primitives with which the Compose loader allocates, reads and edits its tree. Each is charged to the
 * loader's budgets, and a failure aborts the load. */
#include <stdarg.h>
#include <string.h>

#include "import/compose/loader.h"

void gn_model_fail(struct gn_model_loader *l, struct gn_location at, const char *fmt, ...)
{
	char text[1024];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	gn_diag_error(l->reader->diag, at, "%s", text);
	longjmp(l->abort, 1);
}

void gn_model_spend(struct gn_model_loader *l, struct gn_location at, size_t bytes, size_t steps)
{
	if (bytes > l->bytes_left || steps > l->steps_left)
		gn_model_fail(l, at,
			      "the project is too large once its aliases, variables and files are expanded");
	l->bytes_left -= bytes;
	l->steps_left -= steps;
}

void *gn_model_alloc(struct gn_model_loader *l, struct gn_location at, size_t size)
{
	gn_model_spend(l, at, size, 0);
	return gn_arena_alloc(l->reader->arena, size);
}

char *gn_model_format(struct gn_model_loader *l, struct gn_location at, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	const size_t size = (size_t)vsnprintf(NULL, 0, fmt, ap) + 1;

	va_end(ap);
	char *text = gn_model_alloc(l, at, size);

	va_start(ap, fmt);
	vsnprintf(text, size, fmt, ap);
	va_end(ap);
	return text;
}

char *gn_model_slice(struct gn_model_loader *l, struct gn_location at, const char *text, size_t n)
{
	return memcpy(gn_model_alloc(l, at, n + 1), text, n);
}

struct gn_yaml *gn_model_node(struct gn_model_loader *l, enum gn_yaml_kind kind, struct gn_location at)
{
	gn_model_spend(l, at, sizeof(struct gn_yaml), 0);
	return gn_yaml_new(l->reader->arena, kind, NULL, at);
}

struct gn_yaml *gn_model_get(struct gn_model_loader *l, const struct gn_yaml *map, const char *key)
{
	if (!map || map->kind != GN_YAML_MAP)
		return NULL;
	gn_model_spend(l, map->loc, 0, map->n);
	return gn_yaml_get(map, key);
}

const char *gn_model_text(struct gn_model_loader *l, const struct gn_yaml *map, const char *key,
			  const char *fallback)
{
	const struct gn_yaml *y = gn_model_get(l, map, key);

	return y && y->text && !gn_yaml_is_null(y) ? y->text : fallback;
}

struct gn_yaml *gn_model_take(struct gn_model_loader *l, struct gn_yaml *map, const char *key)
{
	struct gn_yaml *y = gn_model_get(l, map, key);

	if (y)
		gn_yaml_remove(map, y);
	return y;
}

struct gn_yaml *gn_model_put(struct gn_model_loader *l, struct gn_yaml *parent, const char *key,
			     struct gn_yaml *y)
{
	y->key = key;
	gn_model_spend(l, y->loc, 0, key ? parent->n : 0);
	return gn_yaml_add(parent, y);
}

struct gn_yaml *gn_model_set(struct gn_model_loader *l, struct gn_yaml *parent, const char *key,
			     const char *text)
{
	struct gn_yaml *y = gn_model_node(l, GN_YAML_SCALAR, parent->loc);

	y->text = text ? text : "null";
	y->quoted = text;
	return gn_model_put(l, parent, key, y);
}

struct gn_yaml *gn_model_open(struct gn_model_loader *l, struct gn_yaml *parent, const char *key)
{
	struct gn_yaml *y = gn_model_get(l, parent, key);

	return y && y->kind == GN_YAML_MAP
		       ? y
		       : gn_model_put(l, parent, key, gn_model_node(l, GN_YAML_MAP, parent->loc));
}

struct gn_yaml *gn_model_become(struct gn_model_loader *l, struct gn_yaml *y, enum gn_yaml_kind kind)
{
	struct gn_yaml *old = gn_model_node(l, kind, y->loc);

	*old = *y;
	old->tag = GN_YAML_UNTAGGED;
	*y = (struct gn_yaml){ .kind = kind,
			       .next = y->next,
			       .key = y->key,
			       .loc = y->loc,
			       .key_loc = y->key_loc,
			       .tag = y->tag };
	return old;
}

struct gn_yaml *gn_model_copy(struct gn_model_loader *l, const struct gn_yaml *y)
{
	struct gn_yaml *copy = gn_model_node(l, y->kind, y->loc);

	gn_model_spend(l, y->loc, (y->text ? strlen(y->text) : 0) + (y->key ? strlen(y->key) : 0), 0);
	copy->key = y->key;
	copy->key_loc = y->key_loc;
	copy->text = y->text;
	copy->quoted = y->quoted;
	copy->block = y->block;
	GN_EACH (child, y) {
		if (child->tag != GN_YAML_RESET)
			gn_yaml_append(copy, gn_model_copy(l, child));
	}
	return copy;
}

bool gn_model_equal(struct gn_model_loader *l, const struct gn_yaml *a, const struct gn_yaml *b)
{
	if (!b || a->kind != b->kind || a->n != b->n)
		return false;
	if (a->kind == GN_YAML_SCALAR)
		return a->quoted == b->quoted && !strcmp(a->text, b->text);
	for (const struct gn_yaml *x = a->first, *y = b->first; x && y; x = x->next, y = y->next) {
		if (!gn_model_equal(l, x, a->kind == GN_YAML_MAP ? gn_model_get(l, b, x->key) : y))
			return false;
	}
	return true;
}
