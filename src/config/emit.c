/* SPDX-License-Identifier: MIT */
/* Serializes a YAML tree in the style of hand-written topologies, with one line for each map in a list. */
#include "config/yaml.h"

#include <string.h>
#include <yaml.h>

#include "util/printable.h"

static int emit_node(yaml_emitter_t *out, const struct gn_yaml *y, int depth, gn_yaml_filter *joins);

bool gn_yaml_is_old_boolean(const char *text)
{
	return !strcasecmp(text, "on") || !strcasecmp(text, "off") || !strcasecmp(text, "yes") ||
	       !strcasecmp(text, "no");
}

static int emit_scalar(yaml_emitter_t *out, const char *text, bool quoted)
{
	yaml_event_t e;

	quoted |= gn_yaml_is_old_boolean(text) || gn_has_control(text);
	yaml_scalar_style_t style = quoted ? YAML_DOUBLE_QUOTED_SCALAR_STYLE : YAML_PLAIN_SCALAR_STYLE;

	return yaml_scalar_event_initialize(&e, NULL, NULL, (const yaml_char_t *)text, (int)strlen(text), 1,
					    1, style) &&
	       yaml_emitter_emit(out, &e);
}

static int emit_child(yaml_emitter_t *out, const struct gn_yaml *parent, const struct gn_yaml *y, int depth,
		      gn_yaml_filter *joins)
{
	if (!joins || y->kind != GN_YAML_SCALAR || !strchr(y->text, '\n') || !joins(parent, y))
		return emit_node(out, y, depth, joins);
	GN_CLEANUP(gn_free_p) char *line = gn_strdup(y->text);

	gn_join_lines(line);
	return emit_scalar(out, line, y->quoted);
}

static int emit_map(yaml_emitter_t *out, const struct gn_yaml *y, int depth, gn_yaml_filter *joins)
{
	yaml_mapping_style_t style =
		depth < 2 || y->block ? YAML_BLOCK_MAPPING_STYLE : YAML_FLOW_MAPPING_STYLE;
	yaml_event_t e;
	int ok = yaml_mapping_start_event_initialize(&e, NULL, NULL, 1, style) && yaml_emitter_emit(out, &e);

	for (const struct gn_yaml *child = y->first; ok && child; child = child->next)
		ok = emit_scalar(out, child->key, false) && emit_child(out, y, child, depth + 1, joins);
	return ok && yaml_mapping_end_event_initialize(&e) && yaml_emitter_emit(out, &e);
}

static int emit_list(yaml_emitter_t *out, const struct gn_yaml *y, int depth, gn_yaml_filter *joins)
{
	bool of_maps = y->first && y->first->kind == GN_YAML_MAP;
	yaml_sequence_style_t style =
		(depth < 2 && of_maps) || y->block ? YAML_BLOCK_SEQUENCE_STYLE : YAML_FLOW_SEQUENCE_STYLE;
	yaml_event_t e;
	int ok = yaml_sequence_start_event_initialize(&e, NULL, NULL, 1, style) && yaml_emitter_emit(out, &e);

	for (const struct gn_yaml *child = y->first; ok && child; child = child->next)
		ok = emit_child(out, y, child, depth + 1, joins);
	return ok && yaml_sequence_end_event_initialize(&e) && yaml_emitter_emit(out, &e);
}

/* libyaml's emitter takes ownership of each event and frees it, even on failure. */
static int emit_node(yaml_emitter_t *out, const struct gn_yaml *y, int depth, gn_yaml_filter *joins)
{
	switch (y->kind) {
	case GN_YAML_MAP:
		return emit_map(out, y, depth, joins);
	case GN_YAML_LIST:
		return emit_list(out, y, depth, joins);
	case GN_YAML_SCALAR:
	case GN_YAML_BAD:
		break;
	}
	return emit_scalar(out, y->kind == GN_YAML_SCALAR ? y->text : "", y->quoted);
}

static int emit_document(yaml_emitter_t *out, const struct gn_yaml *root, gn_yaml_filter *joins)
{
	yaml_event_t e;

	return yaml_stream_start_event_initialize(&e, YAML_UTF8_ENCODING) && yaml_emitter_emit(out, &e) &&
	       yaml_document_start_event_initialize(&e, NULL, NULL, NULL, 1) && yaml_emitter_emit(out, &e) &&
	       emit_node(out, root, 0, joins) && yaml_document_end_event_initialize(&e, 1) &&
	       yaml_emitter_emit(out, &e) && yaml_stream_end_event_initialize(&e) &&
	       yaml_emitter_emit(out, &e);
}

char *gn_yaml_emit_joined(const struct gn_yaml *root, gn_yaml_filter *joins)
{
	yaml_emitter_t out;
	struct gn_string s;

	if (!yaml_emitter_initialize(&out))
		gn_out_of_memory();
	yaml_emitter_set_output_file(&out, gn_string_begin(&s));
	yaml_emitter_set_unicode(&out, 1);
	yaml_emitter_set_width(&out, -1);
	const int ok = emit_document(&out, root, joins);
	GN_CLEANUP(gn_free_p) char *text = gn_string_finish(&s);

	yaml_emitter_delete(&out);
	return ok ? gn_steal_ptr(&text) : NULL;
}

char *gn_yaml_emit(const struct gn_yaml *root)
{
	return gn_yaml_emit_joined(root, NULL);
}
