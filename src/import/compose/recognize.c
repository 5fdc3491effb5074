/* SPDX-License-Identifier: MIT */
/* Recognizes a Compose file by its top-level keys, without building a tree or reporting errors. */
#include <string.h>
#include <yaml.h>

#include "import/compose/loader.h"

struct survey {
	unsigned depth;
	bool expects_key, in_include; /* the state of the top-level map */
	bool has_services, has_long_include, has_other_key, is_other_format;
	char first_include[1024];
};

static void on_top_key(struct survey *v, const char *key)
{
	v->in_include = !strcmp(key, "include");
	v->has_services |= !strcmp(key, "services");
	v->is_other_format |= gn_has_word("nodes generate links compose topology", key);
	v->has_other_key |= !gn_has_word("include name version networks volumes secrets configs", key) &&
			    strncmp(key, "x-", 2);
}

static void on_event(struct survey *v, const yaml_event_t *e)
{
	const bool starts = e->type == YAML_MAPPING_START_EVENT || e->type == YAML_SEQUENCE_START_EVENT;
	const char *text = e->type == YAML_SCALAR_EVENT ? (const char *)e->data.scalar.value : NULL;

	if (e->type == YAML_MAPPING_END_EVENT || e->type == YAML_SEQUENCE_END_EVENT) {
		v->depth--;
		return;
	}
	v->is_other_format |= !v->depth && e->type == YAML_SEQUENCE_START_EVENT;
	if (v->depth == 1 && v->expects_key)
		on_top_key(v, text ? text : "");
	if (v->depth <= 1)
		v->expects_key = !v->depth || !v->expects_key;
	if (v->depth == 2 && v->in_include) {
		v->has_long_include |= e->type == YAML_MAPPING_START_EVENT;
		if (text && !*v->first_include)
			snprintf(v->first_include, sizeof(v->first_include), "%s", text);
	}
	v->depth += starts;
}

static void survey_text(struct survey *v, const char *text, size_t n)
{
	yaml_parser_t parser;
	yaml_event_t e;

	if (!yaml_parser_initialize(&parser))
		return;
	yaml_parser_set_input_string(&parser, (const unsigned char *)text, n);
	for (bool more = true; more && !v->is_other_format && v->depth < GN_MODEL_DEPTH;) {
		if (!yaml_parser_parse(&parser, &e)) {
			/* The reader of the file's format will report the syntax error. */
			v->has_services |= memmem(text, n, "\nservices:", 10) ||
					   (n > 9 && !memcmp(text, "services:", 9));
			v->is_other_format |= memmem(text, n, "\nnodes:", 7) != NULL;
			break;
		}
		on_event(v, &e);
		more = e.type != YAML_STREAM_END_EVENT;
		yaml_event_delete(&e);
	}
	yaml_parser_delete(&parser);
}

/* A file that only includes other files can also be a topology, so its first included file decides. */
static bool recognize(const char *text, size_t n, const char *path, unsigned depth)
{
	struct survey v = { .depth = 0 };

	if (!memmem(text, n, "services", 8) && !memmem(text, n, "include", 7))
		return false;
	survey_text(&v, text, n);
	if (v.is_other_format || v.has_services || v.has_other_key || v.has_long_include)
		return !v.is_other_format && (v.has_services || !v.has_other_key);
	if (!path || !*v.first_include || depth > 16)
		return false;
	const char *slash = *v.first_include == '/' ? NULL : strrchr(path, '/');
	GN_CLEANUP(gn_free_p)
	char *included = gn_format("%.*s%s", slash ? (int)(slash + 1 - path) : 0, path, v.first_include);
	GN_CLEANUP(gn_free_p) char *contents = NULL;

	if (gn_model_read_regular(included, GN_MODEL_FILE_BYTES, &contents, &n))
		return strstr(v.first_include, "${"); /* topologies have no variables in paths */
	return recognize(contents, n, included, depth + 1);
}

bool gn_is_compose(const char *text, size_t n, const char *path)
{
	return recognize(text, n, path, 0);
}
