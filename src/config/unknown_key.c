/* SPDX-License-Identifier: MIT */
/* The keys of a map by their names, and what somebody means by one that it does not have. */
#include <string.h>

#include "config/ethernet_keys.h"

const struct gn_key *gn_key_find(const struct gn_schema *s, const char *name)
{
	for (size_t i = 0; i < s->n; i++) {
		if (!strcmp(s->keys[i].name, name))
			return &s->keys[i];
	}
	return NULL;
}

const struct gn_key *gn_key_also_called(const struct gn_schema *s, const char *word)
{
	for (size_t i = 0; i < s->n; i++) {
		if (gn_has_word(s->keys[i].also, word))
			return &s->keys[i];
	}
	return NULL;
}

/* What a key of @s holds that does have the key @name, or a protocol's parameter: "gossip". NULL: nothing. */
static const char *owner_of(const struct gn_schema *s, const char *name)
{
	if (s == gn_schema_node() && gn_key_find(&gn_port_schema, name))
		return gn_port_schema.what;
	if (s == gn_schema_node() && gn_has_word("lan routing", name))
		return "the top of the file";
	if (s == &gn_port_schema && gn_key_find(gn_schema_node(), name))
		return gn_schema_node()->what;
	for (size_t i = 0; i < s->n; i++) {
		const struct gn_schema *inner = s->keys[i].inner;

		if (inner && (gn_key_find(inner, name) || gn_has_word(s->keys[i].more, name)))
			return inner->what;
	}
	return NULL;
}

static const char *next_key(const void *ctx, size_t i)
{
	const struct gn_schema *s = ctx;

	return i < s->n ? s->keys[i].name : NULL;
}

/* `count 8` or `count:8` in braces is one word for YAML. */
static bool lacks_blank(const struct gn_schema *s, const char *key, size_t word)
{
	for (size_t i = 0; key[word] && i < s->n; i++) {
		if (strlen(s->keys[i].name) == word && !strncmp(s->keys[i].name, key, word))
			return true;
	}
	return false;
}

void gn_key_unknown(const struct gn_schema *s, const struct gn_yaml *y, struct gn_report *report)
{
	const size_t word = strcspn(y->key, ": ");
	const struct gn_key *other = gn_key_also_called(s, y->key);
	const char *owner = owner_of(s, y->key), *nearest;
	struct gn_list list = { .n = 0 };

	if (lacks_blank(s, y->key, word)) {
		gn_mistake_at(report, y->key_place, "behind %.*s must be a colon and a blank", (int)word,
			      y->key);
	} else if (other) {
		gn_mistake_at(report, y->key_place, GN_ALSO_CALLED, y->key, other->name, other->help);
	} else if (owner) {
		gn_mistake_at(report, y->key_place, "unknown key \"%s\": it belongs to %s", y->key, owner);
	} else if (*(nearest = gn_report_nearest(report, y->key, next_key, s, s->n))) {
		gn_mistake_at(report, y->key_place, "unknown key \"%s\"%s", y->key, nearest);
	} else {
		for (size_t i = 0; i < s->n; i++)
			gn_list_add(&list, s->keys[i].name);
		gn_mistake_at(report, y->key_place, "unknown key \"%s\": %s has %s", y->key, s->what,
			      list.text);
	}
}
