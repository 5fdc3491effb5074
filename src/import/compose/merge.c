/* SPDX-License-Identifier: MIT */
/* Merges values in the long syntax (Compose specification, "Merge and override"). The last step of a merge
 * removes nulls and duplicates, and adds defaults. A value with the tag !reset stays in the tree as a null
 * until then, because it applies both to the service that is extended and to the earlier files. */
#include <string.h>

#include "import/compose/loader.h"

static bool changes_driver(struct gn_model_loader *l, const struct gn_yaml *base, const struct gn_yaml *over)
{
	const char *before = gn_model_text(l, base, "driver", NULL);

	return before && strcmp(before, gn_model_text(l, over, "driver", before));
}

static void merge_subnets(struct gn_model_loader *l, const struct gn_model_rule *rule, struct gn_yaml *base,
			  struct gn_yaml *over)
{
	const struct gn_yaml *earlier = gn_model_become(l, base, GN_YAML_LIST);

	GN_EACH (subnet, over) {
		const char *prefix = gn_model_text(l, subnet, "subnet", "");
		const struct gn_yaml *same = earlier->first;

		gn_model_spend(l, subnet->loc, 0, earlier->n);
		while (same && strcmp(gn_model_text(l, same, "subnet", ""), prefix))
			same = same->next;
		struct gn_yaml *merged =
			same ? gn_model_copy(l, same) : gn_model_node(l, GN_YAML_MAP, subnet->loc);

		gn_model_merge(l, rule->children, gn_model_put(l, base, NULL, merged), subnet);
	}
}

/* Merge @over into @base. Return: false if @over replaces @base instead. */
static bool merge_value(struct gn_model_loader *l, const struct gn_model_rule *rule, struct gn_yaml *base,
			struct gn_yaml *over)
{
	const enum gn_model_merge how = rule ? rule->merge : GN_MERGE_DEFAULT;

	if (over->tag || how == GN_MERGE_REPLACE || how == GN_MERGE_VARIABLE)
		return false;
	if (gn_yaml_is_null(over))
		return true;
	if (base->kind != over->kind || base->kind == GN_YAML_SCALAR ||
	    (how == GN_MERGE_LOGGING && changes_driver(l, base, over)))
		return false;
	if (base->kind == GN_YAML_MAP) {
		gn_model_merge(l, rule, base, over);
	} else if (how == GN_MERGE_SUBNETS) {
		merge_subnets(l, rule, base, over);
	} else {
		GN_EACH_SAFE (y, over)
			gn_yaml_append(base, y);
	}
	return true;
}

void gn_model_merge(struct gn_model_loader *l, const struct gn_model_rule *rule, struct gn_yaml *base,
		    struct gn_yaml *over)
{
	GN_EACH_SAFE (y, over) {
		struct gn_yaml *old = gn_model_get(l, base, y->key);

		if (!old || !merge_value(l, gn_model_rule_of(rule, y->key), old, y))
			gn_model_put(l, base, y->key, y);
	}
}

static const char *identity(struct gn_model_loader *l, const struct gn_model_rule *rule,
			    const struct gn_yaml *item)
{
	if (item->text)
		return item->text;
	const char *source = gn_model_text(l, item, "source", ""); /* the default target of a config */
	const char *text =
		gn_model_text(l, item, rule->identity[0], gn_model_format(l, item->loc, "/%s", source));

	for (size_t i = 1; i < GN_ARRAY_LEN(rule->identity) && rule->identity[i]; i++) {
		const char *part = gn_model_text(l, item, rule->identity[i], "");

		text = gn_model_format(l, item->loc, "%s %s", text, strcmp(part, "0.0.0.0") ? part : "");
	}
	return text;
}

/* Of the items with the same identity, keep the last one, at the position of the first. */
static void remove_duplicates(struct gn_model_loader *l, const struct gn_model_rule *rule,
			      struct gn_yaml *list)
{
	const size_t size = 2 * (size_t)list->n + 1;
	struct slot {
		const char *identity;
		struct gn_yaml *item;
	} *table = gn_model_alloc(l, list->loc, size * sizeof(*table));

	GN_EACH_SAFE (y, gn_model_become(l, list, GN_YAML_LIST)) {
		const char *text = identity(l, rule, y);
		size_t i = gn_hash_bytes(GN_HASH_START, text, strlen(text)) % size;

		for (; table[i].item && strcmp(table[i].identity, text); i = (i + 1) % size)
			gn_model_spend(l, y->loc, 0, 1);
		if (table[i].item) {
			y->next = table[i].item->next;
			*table[i].item = *y;
		} else {
			table[i] = (struct slot){ text, y };
			gn_yaml_append(list, y);
		}
	}
}

void gn_model_complete(const struct gn_model_scope *s, const struct gn_model_rule *rule, struct gn_yaml *y)
{
	struct gn_model_loader *l = s->loader;
	struct gn_yaml *child = y->first;

	y->tag = GN_YAML_UNTAGGED;
	y->first = y->last = NULL;
	y->n = 0;
	for (struct gn_yaml *next; child; child = next) {
		const struct gn_model_rule *r = gn_model_rule_of(rule, child->key);

		next = child->next;
		if (child->tag == GN_YAML_RESET ||
		    (r && r->merge != GN_MERGE_VARIABLE && gn_yaml_is_null(child)))
			continue;
		gn_model_complete(s, r, child);
		gn_yaml_append(y, child);
	}
	if (rule && rule->merge == GN_MERGE_UNIQUE)
		remove_duplicates(l, rule, y);
	for (const struct gn_model_rule *r = rule && y->kind == GN_YAML_MAP ? rule->children : NULL;
	     r && r->keys; r++) {
		if (r->fallback && !gn_model_get(l, y, r->keys))
			gn_model_convert(s, r, gn_model_set(l, y, r->keys, r->fallback), r->keys);
	}
}
