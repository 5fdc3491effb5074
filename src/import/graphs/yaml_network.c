/* SPDX-License-Identifier: MIT */
/* Loads a YAML file of bounded complexity, and passes it to the reader that its top-level keys select. */
#include "import/graphs/yaml_network.h"

/* The work budget is WORK_BASE plus WORK_PER_BYTE for each byte of the file. */
enum { WORK_BASE = 1000000, WORK_PER_BYTE = 8 };
enum { NESTING_MAX = 64, ANCHOR_SEARCHES_MAX = 200000000 };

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
		const struct gn_location at = gn_doc_mark_location(token.start_mark);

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
		gn_diag_error(m->diag, gn_doc_mark_location(parser.problem_mark), "invalid YAML: %s",
			      parser.problem ? parser.problem : "syntax error");
	}
	yaml_parser_delete(&parser);
}
