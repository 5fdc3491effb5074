/* SPDX-License-Identifier: MIT */
/* The libyaml wrapper shared by the importers of containerlab and Shadow. It selects a reader by the
 * top-level keys. All functions accept NULL for @y, and treat a node of the wrong type like NULL. */
#pragma once

#include <yaml.h>

#include "import/graphs/graphs.h"

struct gn_doc {
	struct gn_map *m;
	yaml_document_t yaml;
	size_t work_left; /* aliases let a small file stand for a huge one */
};

typedef bool gn_doc_visitor(struct gn_doc *d, const yaml_node_t *key, const yaml_node_t *value,
			    void *context);

static inline struct gn_location gn_doc_mark_location(yaml_mark_t mark)
{
	return (struct gn_location){ .line = (uint32_t)mark.line + 1, .col = (uint32_t)mark.column + 1 };
}

struct gn_location gn_doc_location(const yaml_node_t *y);
/* Return the value of the scalar @y, or NULL. */
const char *gn_doc_text(const yaml_node_t *y);
/* Return a sanitized copy of at most 255 bytes of the scalar @y, or NULL. */
const char *gn_doc_copy(struct gn_doc *d, const yaml_node_t *y);
/* Return item @i of the list @y, or NULL past its end. */
const yaml_node_t *gn_doc_item(struct gn_doc *d, const yaml_node_t *y, size_t i);
/* Return the value of @key in the map @y, or NULL. */
const yaml_node_t *gn_doc_get(struct gn_doc *d, const yaml_node_t *y, const char *key);
/* Record the keys of the map @y that are not among the @used ones as ignored, each after @prefix; see
 * gn_is_one_of(). */
void gn_doc_ignore_rest(struct gn_doc *d, const yaml_node_t *y, enum gn_ignored kind, const char *prefix,
			const char *used);
/* Call @visit for each entry of the map @y, and then for those that it merges. The key is a scalar, and
 * @depth starts at 0. Return: false as soon as @visit does. */
bool gn_doc_each(struct gn_doc *d, const yaml_node_t *y, gn_doc_visitor *visit, void *context,
		 unsigned depth);

void gn_containerlab_read(struct gn_doc *d, const yaml_node_t *root);
void gn_shadow_read(struct gn_doc *d, const yaml_node_t *root);
