/* SPDX-License-Identifier: MIT */
/* Walks the maps and lists of an imported YAML document, through aliases and merge keys, within a work
 * budget. */
#include <string.h>

#include "import/graphs/yaml_network.h"

enum { MERGE_DEPTH_MAX = 16, TEXT_MAX = 255 };

struct gn_location gn_doc_location(const yaml_node_t *y)
{
	return y ? gn_doc_mark_location(y->start_mark) : GN_FILE_START;
}

static void give_up(struct gn_doc *d, const yaml_node_t *y)
{
	if (d->work_left)
		gn_diag_error(
			d->m->diag, gn_doc_location(y),
			"the YAML aliases are recursive or expand to too much data; write the values out");
	d->work_left = 0;
}

/* Return the node with index @number, or NULL once the work budget is spent. An alias has the index of its
 * target. */
static const yaml_node_t *node_at(struct gn_doc *d, int number)
{
	const yaml_node_t *y = yaml_document_get_node(&d->yaml, number);

	if (d->work_left > 1) {
		d->work_left--;
		return y;
	}
	give_up(d, y);
	return NULL;
}

const char *gn_doc_text(const yaml_node_t *y)
{
	return y && y->type == YAML_SCALAR_NODE ? (const char *)y->data.scalar.value : NULL;
}

const char *gn_doc_copy(struct gn_doc *d, const yaml_node_t *y)
{
	const char *text = gn_doc_text(y);

	return text ? gn_map_strndup(d->m, text, strnlen(text, TEXT_MAX)) : NULL;
}

const yaml_node_t *gn_doc_item(struct gn_doc *d, const yaml_node_t *y, size_t i)
{
	if (!y || y->type != YAML_SEQUENCE_NODE ||
	    i >= (size_t)(y->data.sequence.items.top - y->data.sequence.items.start))
		return NULL;
	return node_at(d, y->data.sequence.items.start[i]);
}

bool gn_doc_each(struct gn_doc *d, const yaml_node_t *y, gn_doc_visitor *visit, void *context, unsigned depth)
{
	const yaml_node_t *merged = NULL, *item;

	if (!y || y->type != YAML_MAPPING_NODE)
		return true;
	if (depth == MERGE_DEPTH_MAX)
		give_up(d, y);
	for (const yaml_node_pair_t *p = y->data.mapping.pairs.start;
	     p < y->data.mapping.pairs.top && d->work_left; p++) {
		const yaml_node_t *key = node_at(d, p->key), *value = node_at(d, p->value);
		const char *text = gn_doc_text(key);

		if (!text)
			gn_map_ignore(d->m, GN_IGNORED_OF_FILE, "keys that are not strings");
		else if (!strcmp(text, "<<"))
			merged = value;
		else if (!visit(d, key, value, context))
			return false;
	}
	for (size_t i = 0; (item = gn_doc_item(d, merged, i)); i++) {
		if (!gn_doc_each(d, item, visit, context, depth + 1))
			return false;
	}
	return gn_doc_each(d, merged, visit, context, depth + 1);
}

struct search {
	const char *key;
	const yaml_node_t *value;
};

static bool match_key(struct gn_doc *d GN_UNUSED, const yaml_node_t *key, const yaml_node_t *value,
		      void *context)
{
	struct search *s = context;

	if (!strncmp(gn_doc_text(key), s->key, TEXT_MAX))
		s->value = value;
	return !s->value;
}

const yaml_node_t *gn_doc_get(struct gn_doc *d, const yaml_node_t *y, const char *key)
{
	struct search s = { .key = key };

	if (key)
		gn_doc_each(d, y, match_key, &s, 0);
	return s.value;
}

struct unused {
	enum gn_ignored kind;
	const char *prefix, *used;
};

static bool ignore_key(struct gn_doc *d, const yaml_node_t *key, const yaml_node_t *value GN_UNUSED,
		       void *context)
{
	const struct unused *u = context;
	char name[TEXT_MAX];

	if (gn_is_one_of(gn_doc_text(key), u->used))
		return true;
	snprintf(name, sizeof(name), "%.150s%.100s", u->prefix, gn_doc_text(key));
	gn_map_ignore(d->m, u->kind, name);
	return true;
}

void gn_doc_ignore_rest(struct gn_doc *d, const yaml_node_t *y, enum gn_ignored kind, const char *prefix,
			const char *used)
{
	gn_doc_each(d, y, ignore_key, &(struct unused){ kind, prefix, used }, 0);
}
