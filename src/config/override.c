/* SPDX-License-Identifier: MIT */
/* Implements --set PATH=VALUE, which overrides one value in the YAML tree. */
#include "config/yaml.h"

#include <string.h>

enum { SEGMENT_MAX = 64 };

struct set {
	struct gn_yaml_reader *r;
	struct gn_location at;
};

static bool is_number(const char *s)
{
	return *s && strspn(s, "0123456789") == strlen(s) && strlen(s) <= 9;
}

/* Copy the next dot-separated component of *@path to @ret and advance *@path. Return: false after
 * reporting an error. */
static bool next_segment(struct set *s, const char **path, char ret[SEGMENT_MAX])
{
	size_t n = strcspn(*path, ".");

	if (!n || n >= SEGMENT_MAX) {
		gn_diag_error(s->r->diag, s->at,
			      n ? "a component of the key path is too long"
				: "the key path has an empty component");
		return false;
	}
	memcpy(ret, *path, n);
	ret[n] = '\0';
	*path += n;
	return true;
}

/* Return true if the first @n bytes of @name are "@a-@b". */
static bool matches_endpoints(const char *name, size_t n, const char *a, const char *b)
{
	const size_t k = strlen(a);

	return n == k + 1 + strlen(b) && !strncmp(name, a, k) && name[k] == '-' &&
	       !strncmp(name + k + 1, b, n - k - 1);
}

/* Return true if @item is a link whose `between:` endpoints, in either order, match the first @n bytes of
 * @name. */
static bool is_link_between(const struct gn_yaml *item, const char *name, size_t n)
{
	const struct gn_yaml *ends = gn_yaml_get(item, "between");
	const struct gn_yaml *a = ends && ends->kind == GN_YAML_LIST && ends->n == 2 ? ends->first : NULL;

	return a && a->kind == GN_YAML_SCALAR && a->next->kind == GN_YAML_SCALAR &&
	       (matches_endpoints(name, n, a->text, a->next->text) ||
		matches_endpoints(name, n, a->next->text, a->text));
}

/* Return true if the first @n bytes of @name are the `name:` of @item or, for a link, its endpoints. */
static bool has_name(const struct gn_yaml *item, const char *name, size_t n)
{
	const struct gn_yaml *item_name = item->kind == GN_YAML_MAP ? gn_yaml_get(item, "name") : NULL;

	if (item_name)
		return item_name->kind == GN_YAML_SCALAR && strlen(item_name->text) == n &&
		       !strncmp(item_name->text, name, n);
	return item->kind == GN_YAML_MAP && is_link_between(item, name, n);
}

/* Return the slot of the item called @name in list @y, or NULL after reporting an error. */
static struct gn_yaml **named_slot(struct set *s, struct gn_yaml *y, const char *name)
{
	for (struct gn_yaml **slot = &y->first; *slot; slot = &(*slot)->next) {
		if (has_name(*slot, name, strlen(name)))
			return slot;
	}
	gn_diag_error(s->r->diag, s->at,
		      "\"%s\" is neither the index (from 0) nor the name of a list item; "
		      "refer to a link by its endpoints, as in a-b",
		      name);
	return NULL;
}

/* Return the slot that path component @name selects in list @y: an existing item or the end of the list.
 * Return NULL after reporting an error. */
static struct gn_yaml **list_slot(struct set *s, struct gn_yaml *y, const char *name)
{
	struct gn_yaml **slot = &y->first;

	if (!is_number(name))
		return named_slot(s, y, name);
	unsigned long index = strtoul(name, NULL, 10);

	for (unsigned long i = 0; i < index && *slot; i++)
		slot = &(*slot)->next;
	if (index > y->n) {
		gn_diag_error(s->r->diag, s->at,
			      "list index %s is out of range: the length of the list is %u", name, y->n);
		return NULL;
	}
	return slot;
}

/* Report an error and return true if @old was set by an earlier override and the reader forbids replacing
 * it. */
static bool conflicts(struct set *s, const struct gn_yaml *old)
{
	if (!s->r->sets_once || !old || old->loc.line) /* only values from a file have a line number */
		return false;
	const char *other = s->r->diag->sources[old->loc.source] + strlen("--set ");

	gn_diag_error(s->r->diag, s->at,
		      "this override conflicts with %.*s, which sets the same value; remove one of them",
		      (int)strcspn(other, "="), other);
	return true;
}

/* Replace the item in *slot of list @y by @value, or append it. */
static void put_item(struct gn_yaml *y, struct gn_yaml **slot, struct gn_yaml *value)
{
	value->key = NULL;
	if (!*slot) {
		gn_yaml_append(y, value);
		return;
	}
	value->next = (*slot)->next;
	if (y->last == *slot)
		y->last = value;
	*slot = value;
}

/* Return the list or map called @name in @y, creating it if necessary. Return NULL after an error. */
static struct gn_yaml *descend(struct set *s, struct gn_yaml *y, const char *name, bool list)
{
	struct gn_yaml **slot = NULL, *child;

	if (y->kind == GN_YAML_LIST) {
		slot = list_slot(s, y, name);
		if (!slot)
			return NULL;
		child = *slot;
	} else {
		child = gn_yaml_get(y, name);
	}
	if (child && (child->kind == GN_YAML_MAP || child->kind == GN_YAML_LIST))
		return child;
	if (conflicts(s, child))
		return NULL;
	child = gn_yaml_scalar(s->r, name, "", s->at);
	child->kind = list ? GN_YAML_LIST : GN_YAML_MAP;
	if (slot)
		put_item(y, slot, child);
	else
		gn_yaml_put(y, child);
	return child;
}

/* In a list with a single item the index is optional: generate.nodes means generate.0.nodes, unless the
 * item is called "nodes". */
static struct gn_yaml *only_item(struct gn_yaml *y, const char *path)
{
	if (y->kind == GN_YAML_LIST && y->n == 1 && y->first->kind == GN_YAML_MAP &&
	    (*path < '0' || *path > '9') && !has_name(y->first, path, strcspn(path, ".")))
		return y->first;
	return y;
}

static void assign(struct set *s, struct gn_yaml *y, const char *path, struct gn_yaml *value)
{
	char name[SEGMENT_MAX];

	while (next_segment(s, &path, name)) {
		if (*path) {
			path++;
			y = descend(s, y, name, *path >= '0' && *path <= '9');
			if (!y)
				return;
			y = only_item(y, path);
			continue;
		}
		if (y->kind == GN_YAML_LIST) {
			struct gn_yaml **slot = list_slot(s, y, name);

			if (slot && !conflicts(s, *slot))
				put_item(y, slot, value);
			return;
		}
		if (conflicts(s, gn_yaml_get(y, name)))
			return;
		value->key = gn_arena_copy(s->r->arena, name, strlen(name));
		value->key_loc = s->at;
		gn_yaml_put(y, value);
		return;
	}
}

void gn_yaml_set(struct gn_yaml_reader *r, struct gn_yaml *root, const char *assignment, uint32_t source)
{
	struct set s = { .r = r, .at = { .source = source } };
	const char *equals = strchr(assignment, '=');
	size_t errors = gn_diag_count(r->diag);

	if (!equals) {
		gn_diag_error(r->diag, s.at, "expected PATH=VALUE, such as gossip.fanout=3");
		return;
	}
	GN_CLEANUP(gn_free_p) char *path = gn_format("%.*s", (int)(equals - assignment), assignment);
	struct gn_yaml *value = gn_yaml_parse(r, equals + 1, strlen(equals + 1), source, true);

	if (!value && gn_diag_count(r->diag) == errors)
		value = gn_yaml_scalar(r, NULL, "", s.at);
	if (!value)
		return;
	/* A study passes the blocks of its file as quoted strings. */
	value->block |= r->diag->sets_from && value->kind == GN_YAML_SCALAR;
	if (!strcmp(path, "include"))
		gn_diag_error(r->diag, s.at,
			      "the key \"include\" can be used only in a file, not in an override");
	else
		assign(&s, root, path, value);
}
