/* SPDX-License-Identifier: MIT */
#include "import/graphs/yaml_network.h"

#include <string.h>

/* The work budget is WORK_BASE plus WORK_PER_BYTE for each byte of the file. */
enum { WORK_BASE = 1000000, WORK_PER_BYTE = 8, MERGE_DEPTH_MAX = 16, TEXT_MAX = 255 };
enum { NESTING_MAX = 64, ANCHOR_SEARCHES_MAX = 200000000 };

static struct gn_location location_of(yaml_mark_t mark)
{
	return (struct gn_location){ .line = (uint32_t)mark.line + 1, .col = (uint32_t)mark.column + 1 };
}

struct gn_location gn_doc_location(const yaml_node_t *y)
{
	return y ? location_of(y->start_mark) : GN_FILE_START;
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

static void read_document(struct gn_doc *d)
{
	const yaml_node_t *root = yaml_document_get_root_node(&d->yaml);

	if (gn_doc_get(d, root, "topology"))
		gn_containerlab_read(d, root);
	else if (gn_doc_get(d, gn_doc_get(d, root, "network"), "graph"))
		gn_shadow_read(d, root);
	else
		gn_diag_error(d->m->diag, GN_FILE_START,
			      "the YAML file has neither the key \"topology\" "
			      "(containerlab) nor \"network.graph\" (Shadow)");
}

/* Warn if anything follows the first document. */
static void check_rest(struct gn_map *m, yaml_parser_t *parser)
{
	yaml_event_t event;

	if (!yaml_parser_parse(parser, &event) && parser->error == YAML_MEMORY_ERROR)
		m->diag->no_memory = true;
	else if (event.type != YAML_STREAM_END_EVENT)
		gn_map_ignore(m, GN_IGNORED_OF_FILE, "the YAML documents after the first");
	yaml_event_delete(&event);
}

static void start_parser(yaml_parser_t *parser, const char *text, size_t n)
{
	if (!yaml_parser_initialize(parser))
		gn_out_of_memory();
	yaml_parser_set_encoding(parser, YAML_UTF8_ENCODING);
	yaml_parser_set_input_string(parser, (const unsigned char *)text, n);
}

/* libyaml takes time quadratic in the nesting depth and in the number of anchors. Return: false after
 * reporting an error if @text has too much of either. Syntax errors are left to the parser. */
static bool is_cheap_to_load(struct gn_map *m, const char *text, size_t n)
{
	uint64_t anchors = 0, searches = 0;
	yaml_parser_t parser;
	yaml_token_t token;
	int depth = 0;

	start_parser(&parser, text, n);
	while (!gn_diag_has_errors(m->diag) && yaml_parser_scan(&parser, &token) &&
	       token.type != YAML_NO_TOKEN) {
		const yaml_token_type_t type = token.type;
		const struct gn_location at = location_of(token.start_mark);

		yaml_token_delete(&token);
		depth += type == YAML_FLOW_SEQUENCE_START_TOKEN || type == YAML_FLOW_MAPPING_START_TOKEN;
		depth -= depth &&
			 (type == YAML_FLOW_SEQUENCE_END_TOKEN || type == YAML_FLOW_MAPPING_END_TOKEN);
		anchors += type == YAML_ANCHOR_TOKEN;
		searches += type == YAML_ANCHOR_TOKEN || type == YAML_ALIAS_TOKEN ? anchors : 0;
		if (depth > NESTING_MAX)
			gn_diag_error(m->diag, at, "brackets are nested more than %d levels deep",
				      NESTING_MAX);
		else if (searches > ANCHOR_SEARCHES_MAX)
			gn_diag_error(m->diag, at,
				      "the file has too many YAML anchors; write the values out");
	}
	m->diag->no_memory |= parser.error == YAML_MEMORY_ERROR;
	yaml_parser_delete(&parser);
	return !gn_diag_has_errors(m->diag);
}

void gn_yaml_network_read(struct gn_map *m, const char *text, size_t n)
{
	struct gn_doc d = { .m = m, .work_left = WORK_BASE + WORK_PER_BYTE * n };
	yaml_parser_t parser;

	if (!is_cheap_to_load(m, text, n))
		return;
	start_parser(&parser, text, n);
	if (yaml_parser_load(&parser, &d.yaml)) {
		read_document(&d);
		yaml_document_delete(&d.yaml);
		check_rest(m, &parser);
	} else if (parser.error == YAML_MEMORY_ERROR) {
		m->diag->no_memory = true;
	} else {
		gn_diag_error(m->diag, location_of(parser.problem_mark), "invalid YAML: %s",
			      parser.problem ? parser.problem : "syntax error");
	}
	yaml_parser_delete(&parser);
}
