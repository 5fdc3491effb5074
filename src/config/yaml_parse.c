/* SPDX-License-Identifier: MIT */
/* Parses YAML text into a tree, or explains why it is invalid. Unlike libyaml's document API, its events
 * allow depth and size to be checked during parsing, and aliases to be rejected before they are expanded. */
#include <string.h>
#include <yaml.h>

#include "config/yaml.h"
#include "util/printable.h"
#include "util/utf8.h"

enum { GN_SYNTAX_TEXT = 160 };

/* Return a pointer to the position @mark in @text, which may be the end. *@ret_line receives the start of
 * that line. */
static const char *find_mark(const char *text, size_t n, const yaml_mark_t *mark, const char **ret_line)
{
	const char *end = text + n, *s = text;

	for (size_t line = 0; line < mark->line && s < end; line++) {
		const char *newline = memchr(s, '\n', (size_t)(end - s));

		s = newline ? newline + 1 : end;
	}
	*ret_line = s;
	for (size_t col = 0; col < mark->column && s < end; col++) {
		do
			s++;
		while (s < end && (*s & 0xc0) == 0x80);
	}
	return s;
}

/* Explain the error from the character at which the parser stopped. Return: NULL if the character gives no
 * clue. */
static const char *explain_character(const char *problem, const char *text, size_t n, const yaml_mark_t *mark,
				     char buf[GN_SYNTAX_TEXT])
{
	const bool begins = strstr(problem, "cannot start any token");
	const char *line, *at = find_mark(text, n, mark, &line);
	const char c = at < text + n ? *at : '\0';

	if ((begins && c == '\t') || strstr(problem, "tab character"))
		return "this line is indented with a tab; YAML requires spaces";
	if (strstr(problem, "mapping values are not allowed"))
		return memmem(line, (size_t)(at - line), ": ", 2)
			       ? "a string that contains a colon must be quoted"
			       : "this line is indented too far, or a colon above "
				 "it is not followed by a space";
	if (begins && text + n - at >= 3 && !memcmp(at, "```", 3))
		return "``` is a Markdown code fence; delete this line";
	if (begins)
		snprintf(buf, GN_SYNTAX_TEXT, "a string that starts with %c must be quoted", c);
	else if (strstr(problem, "expected key") && (c == ']' || c == '}'))
		snprintf(buf, GN_SYNTAX_TEXT, "unmatched %c", c);
	else
		return NULL;
	return buf;
}

/* Return a readable explanation of the syntax error at which parser @y stopped, in @buf or as a string
 * constant. @text is the parser's whole input. */
static const char *syntax_explain(const yaml_parser_t *y, const char *text, size_t n,
				  char buf[GN_SYNTAX_TEXT])
{
	static const struct {
		const char *problem, *message;
		bool line; /* append the line number at which the enclosing construct starts */
	} known[] = {
		{ "expected key", "the indentation does not match the rest of the map that starts on line",
		  true },
		{ "expected '-' indicator",
		  "the indentation does not match the rest of the list that starts on line", true },
		{ "expected node content", "a value is missing before this position", false },
		{ "expected ',' or ']'", "expected a comma or the closing ] of the list that starts on line",
		  true },
		{ "expected ',' or '}'", "expected a comma or the closing } of the map that starts on line",
		  true },
		{ "expected ':'", "expected a colon after the key on line", true },
		{ "unexpected end of stream", "missing closing quote for the string that starts on line",
		  true },
		{ "unknown escape character",
		  "unknown escape sequence in double quotes; write \\\\ for "
		  "a backslash, or use single quotes",
		  false },
	};
	const char *problem = y->problem ? y->problem : "syntax error";
	const char *message = explain_character(problem, text, n, &y->problem_mark, buf);

	for (size_t i = 0; !message && i < GN_ARRAY_LEN(known); i++) {
		if (!strstr(problem, known[i].problem))
			continue;
		message = known[i].message;
		if (known[i].line) {
			snprintf(buf, GN_SYNTAX_TEXT, "%s %zu", known[i].message, y->context_mark.line + 1);
			message = buf;
		}
	}
	return message ? message : problem;
}

/* ---- parsing ---- */

/* A topology nests about five levels deep, with about twenty keys per map. These limits bound the cost of
 * malicious input. */
enum { DEPTH_MAX = 32, KEYS_MAX = 64, NAMES_MAX = 4096 };
/* The maps of a stream may be large, so the comparisons of keys and of anchors are counted instead. */
enum { COMPARISONS_MAX = 100000000 };

struct anchor {
	const struct anchor *previous;
	const char *name;
	const struct gn_yaml *node;
};

struct frame {
	struct gn_yaml *node;
	const char *key; /* in a map: the key of the next value */
	struct gn_location key_place;
};

struct parse {
	struct gn_yaml_reader *r;
	const char *text;
	size_t n;
	uint32_t source;
	bool flat;
	struct gn_yaml *root;
	struct frame stack[DEPTH_MAX];
	unsigned depth;
	bool stop;
	struct gn_yaml *documents; /* NULL unless a stream is parsed */
	const struct anchor *anchors;
	size_t comparisons;
	size_t characters, bytes; /* the position of offset_of() in the text */
};

static struct gn_location location_at(const struct parse *p, size_t line, size_t col)
{
	if (p->flat)
		return (struct gn_location){ .source = p->source };
	return (struct gn_location){ .source = p->source,
				     .line = (uint32_t)line + 1,
				     .col = (uint32_t)col + 1 };
}

static struct gn_location location_of(const struct parse *p, const yaml_mark_t *mark)
{
	return location_at(p, mark->line, mark->column);
}

/* Return the length of the UTF-8 character at @s (at most @n bytes), or 0 if YAML does not allow the
 * character. */
static size_t character_length(const unsigned char *s, size_t n)
{
	uint32_t c = 0;
	const size_t len = gn_utf8_read(s, n, &c);
	const bool space = c == '\t' || c == '\n' || c == '\r';
	const bool control = (c < 0x20 && !space) || (c >= 0x7f && c < 0xa0);

	return control || c == 0xfffe || c == 0xffff ? 0 : len;
}

/* libyaml reports invalid bytes without a location, so check for them first. */
static bool check_characters(struct parse *p, const char *text, size_t n)
{
	const unsigned char *s = (const unsigned char *)text;
	size_t line = 0, col = 0, len;

	for (size_t i = 0; i < n; i += len) {
		len = character_length(s + i, n - i);
		if (!len) {
			const bool other_encoding = !p->flat && s[i] >= 0x80;

			gn_diag_error(p->r->diag, location_at(p, line, col),
				      "byte 0x%02x is not valid UTF-8 text%s", s[i],
				      other_encoding ? "; save the file as UTF-8" : "");
			return false;
		}
		col++;
		if (s[i] == '\n') {
			line++;
			col = 0;
		}
	}
	return true;
}

/* The keys of some maps are names that the user chooses, of which a Compose service can have many. */
static uint32_t keys_max(const struct gn_yaml *map)
{
	return map->n >= KEYS_MAX && map->key && gn_has_word("environment depends_on hosts args", map->key)
		       ? NAMES_MAX
		       : KEYS_MAX;
}

/* Add @y to the innermost open list or map, or make it the root. */
static void add_value(struct parse *p, struct gn_yaml *y)
{
	struct frame *f = p->depth ? &p->stack[p->depth - 1] : NULL;

	if (!f && p->documents) {
		gn_yaml_append(p->documents, y);
		return;
	}
	if (!f) {
		p->root = y;
		return;
	}
	if (f->node->kind == GN_YAML_MAP) {
		const struct gn_yaml *same = gn_yaml_get(f->node, f->key);

		y->key = f->key;
		y->key_loc = f->key_place;
		f->key = NULL;
		if (same) {
			gn_diag_error(p->r->diag, y->key_loc, "duplicate key \"%s\"", y->key);
			return;
		}
		p->comparisons += p->documents || f->node->n >= KEYS_MAX ? f->node->n : 0;
		if (!p->documents && f->node->n >= keys_max(f->node)) {
			gn_diag_error(p->r->diag, y->key_loc, "the map has more than %u keys",
				      keys_max(f->node));
			p->stop = true;
			return;
		}
	}
	gn_yaml_append(f->node, y);
}

static bool expects_key(const struct parse *p)
{
	const struct frame *f = p->depth ? &p->stack[p->depth - 1] : NULL;

	return f && f->node->kind == GN_YAML_MAP && !f->key;
}

#define HEX_HINT "; for bytes in a request or a reply, write a map such as {hex: 00 e3}"

/* Return the offset in bytes of @mark, which must not precede that of the previous call. */
static size_t offset_of(struct parse *p, const yaml_mark_t *mark)
{
	for (; p->characters < mark->index && p->bytes < p->n; p->characters++)
		while (++p->bytes < p->n && (p->text[p->bytes] & 0xc0) == 0x80)
			;
	return p->bytes;
}

/* The value of a scalar does not tell "\xe9" from the letter that it stands for, so this reads the source. */
static bool has_high_escape(struct parse *p, const yaml_event_t *e)
{
	if (e->data.scalar.style != YAML_DOUBLE_QUOTED_SCALAR_STYLE)
		return false;
	const char *at = p->text + offset_of(p, &e->start_mark), *end = p->text + offset_of(p, &e->end_mark);

	for (; at + 2 < end; at += *at == '\\' ? 2 : 1)
		if (at[0] == '\\' && at[1] == 'x' && at[2] >= '8')
			return true;
	return false;
}

static const char *scalar_text(struct parse *p, const yaml_event_t *e)
{
	const size_t n = e->data.scalar.length;
	const char *text = gn_arena_copy(p->r->arena, (const char *)e->data.scalar.value, n);

	if (strlen(text) == n && !(expects_key(p) && gn_has_control(text)))
		return text;
	gn_diag_error(p->r->diag, location_of(p, &e->start_mark), "%s",
		      expects_key(p) ? "a key must not contain line breaks, tabs or control characters"
		      : p->documents ? "a string must not contain the character NUL"
				     : "a string must not contain the character NUL" HEX_HINT);
	return "?";
}

static void reject_properties(struct parse *p, const yaml_mark_t *at, const void *anchor, const void *tag)
{
	if (p->documents)
		return;
	if (anchor)
		gn_diag_error(p->r->diag, location_of(p, at),
			      "YAML anchors (&) are not supported; use a node "
			      "group or the key \"include\", or quote the string");
	if (tag)
		gn_diag_error(p->r->diag, location_of(p, at), "YAML tags (!) are not supported%s",
			      gn_ends_with(tag, ":binary") ? HEX_HINT : "");
}

static void apply_tag(struct parse *p, struct gn_yaml *y, const char *tag)
{
	static const char core[] = "tag:yaml.org,2002:";
	const char *type = strncmp(tag, core, strlen(core)) ? "" : tag + strlen(core);

	if (!strcmp(tag, "!reset"))
		y->tag = GN_YAML_RESET;
	else if (!strcmp(tag, "!override"))
		y->tag = GN_YAML_OVERRIDE;
	else if (gn_has_word("str int float bool null map seq merge", type))
		y->quoted = !strcmp(type, "str");
	else if (strcmp(tag, "!"))
		gn_diag_error(
			p->r->diag, y->loc,
			"the YAML tag \"%.60s\" is not supported; use !reset or !override, or quote the string",
			tag);
}

static void apply_properties(struct parse *p, struct gn_yaml *y, const void *anchor, const void *tag)
{
	if (tag)
		apply_tag(p, y, tag);
	if (!anchor)
		return;
	struct anchor *a = gn_arena_alloc(p->r->arena, sizeof(*a));

	*a = (struct anchor){ p->anchors, gn_arena_copy(p->r->arena, anchor, strlen(anchor)), y };
	p->anchors = a;
}

/* Add @y as a value, or make it the key of the next value. */
static void add_node(struct parse *p, struct gn_yaml *y)
{
	if (!expects_key(p)) {
		add_value(p, y);
		return;
	}
	p->stack[p->depth - 1].key = y->text;
	p->stack[p->depth - 1].key_place = y->loc;
}

static void on_scalar(struct parse *p, const yaml_event_t *e)
{
	const char *text = scalar_text(p, e);

	reject_properties(p, &e->start_mark, e->data.scalar.anchor, e->data.scalar.tag);
	if (expects_key(p) && !p->documents) {
		p->stack[p->depth - 1].key = text;
		p->stack[p->depth - 1].key_place = location_of(p, &e->start_mark);
		return;
	}
	struct gn_yaml *y = gn_yaml_new(p->r->arena, GN_YAML_SCALAR, NULL, location_of(p, &e->start_mark));

	y->text = text;
	y->high_escape = has_high_escape(p, e);
	y->quoted = e->data.scalar.style != YAML_PLAIN_SCALAR_STYLE;
	y->block = e->data.scalar.style == YAML_LITERAL_SCALAR_STYLE ||
		   e->data.scalar.style == YAML_FOLDED_SCALAR_STYLE;
	if (p->documents)
		apply_properties(p, y, e->data.scalar.anchor, e->data.scalar.tag);
	add_node(p, y);
}

static void on_start(struct parse *p, enum gn_yaml_kind kind, const yaml_mark_t *at, const void *anchor,
		     const void *tag)
{
	bool as_key = expects_key(p);

	reject_properties(p, at, anchor, tag);
	if (as_key || p->depth == DEPTH_MAX) {
		gn_diag_error(p->r->diag, location_of(p, at),
			      as_key ? "a list or map cannot be a key; is a } or "
				       "] missing before it?"
				     : "lists and maps are nested too deeply");
		p->stop = true;
		return;
	}
	struct gn_yaml *y = gn_yaml_new(p->r->arena, kind, NULL, location_of(p, at));

	if (p->documents)
		apply_properties(p, y, anchor, tag);
	add_value(p, y);
	p->stack[p->depth++] = (struct frame){ .node = y };
}

/* Return why the alias of @a cannot stand at the current position, or NULL if it can. */
static const char *alias_error(const struct parse *p, const struct anchor *a)
{
	if (!a)
		return "has no anchor (&) before it; define one, or quote the string";
	for (unsigned i = 0; i < p->depth; i++) {
		if (p->stack[i].node == a->node)
			return "is inside of its own anchor";
	}
	return expects_key(p) && (!a->node->text || gn_has_control(a->node->text)) ? "cannot be a key" : NULL;
}

static void resolve_alias(struct parse *p, const yaml_event_t *e)
{
	const char *name = (const char *)e->data.alias.anchor;
	const struct gn_location at = location_of(p, &e->start_mark);
	const struct anchor *a = p->anchors;

	for (; a && strcmp(a->name, name); a = a->previous)
		p->comparisons++;
	const char *error = alias_error(p, a);

	if (error) {
		gn_diag_error(p->r->diag, at, "the alias *%.60s %s", name, error);
		p->stop = true;
		return;
	}
	struct gn_yaml *y = gn_yaml_new(p->r->arena, GN_YAML_BAD, NULL, at);

	*y = *a->node;
	y->key = NULL;
	add_node(p, y);
}

static void on_alias(struct parse *p, const yaml_event_t *e)
{
	gn_diag_error(p->r->diag, location_of(p, &e->start_mark),
		      "YAML aliases (*) are not supported; use a node "
		      "group or the key \"include\", or quote the string");
	if (expects_key(p)) {
		p->stop = true;
		return;
	}
	add_value(p, gn_yaml_new(p->r->arena, GN_YAML_BAD, NULL, location_of(p, &e->start_mark)));
}

static void on_event(struct parse *p, const yaml_event_t *e)
{
	switch (e->type) {
	case YAML_SCALAR_EVENT:
		on_scalar(p, e);
		break;
	case YAML_ALIAS_EVENT:
		if (p->documents)
			resolve_alias(p, e);
		else
			on_alias(p, e);
		break;
	case YAML_SEQUENCE_START_EVENT:
		on_start(p, GN_YAML_LIST, &e->start_mark, e->data.sequence_start.anchor,
			 e->data.sequence_start.tag);
		break;
	case YAML_MAPPING_START_EVENT:
		on_start(p, GN_YAML_MAP, &e->start_mark, e->data.mapping_start.anchor,
			 e->data.mapping_start.tag);
		break;
	case YAML_SEQUENCE_END_EVENT:
	case YAML_MAPPING_END_EVENT:
		p->depth--;
		break;
	case YAML_DOCUMENT_START_EVENT:
		if (!p->root)
			break;
		gn_diag_error(p->r->diag, location_of(p, &e->start_mark),
			      "a second YAML document starts here; a file must contain only one");
		p->stop = true;
		break;
	case YAML_NO_EVENT:
	case YAML_STREAM_START_EVENT:
	case YAML_STREAM_END_EVENT:
	case YAML_DOCUMENT_END_EVENT:
		break;
	}
}

static void report_syntax_error(struct parse *p, const yaml_parser_t *y)
{
	char buf[GN_SYNTAX_TEXT];

	if (y->error == YAML_MEMORY_ERROR)
		p->r->diag->no_memory = true;
	else
		gn_diag_error(p->r->diag, location_of(p, &y->problem_mark), "invalid YAML: %s",
			      syntax_explain(y, p->text, p->n, buf));
}

static void parse_events(struct parse *p, yaml_parser_t *y)
{
	bool ended = false;

	while (!ended && !p->stop) {
		yaml_event_t e;

		if (!yaml_parser_parse(y, &e)) {
			report_syntax_error(p, y);
			p->stop = true;
			return;
		}
		on_event(p, &e);
		if (p->comparisons > COMPARISONS_MAX) {
			gn_diag_error(p->r->diag, location_of(p, &e.start_mark),
				      "the file has too many keys or anchors");
			p->stop = true;
		}
		ended = e.type == YAML_STREAM_END_EVENT;
		yaml_event_delete(&e);
	}
}

/* Return false if parsing stopped before the end of the text. */
static bool parse_text(struct parse *p, const char *text, size_t n)
{
	/* Skip the UTF-8 byte order mark that Windows editors add. */
	const size_t mark = n >= 3 && !memcmp(text, "\xef\xbb\xbf", 3) ? 3 : 0;
	yaml_parser_t y;

	p->text = text += mark;
	p->n = n -= mark;
	if (!check_characters(p, text, n))
		return false;
	if (!yaml_parser_initialize(&y))
		gn_out_of_memory();
	yaml_parser_set_encoding(&y, YAML_UTF8_ENCODING);
	yaml_parser_set_input_string(&y, (const unsigned char *)text, n);
	parse_events(p, &y);
	yaml_parser_delete(&y);
	return !p->stop;
}

struct gn_yaml *gn_yaml_parse(struct gn_yaml_reader *r, const char *text, size_t n, uint32_t source,
			      bool flat)
{
	struct parse p = { .r = r, .source = source, .flat = flat };

	if (!parse_text(&p, text, n))
		return NULL;
	if (r->editor && p.root)
		r->editor->on_parsed(r->editor->context, p.root);
	return p.root;
}

struct gn_yaml *gn_yaml_parse_stream(struct gn_yaml_reader *r, const char *text, size_t n, uint32_t source)
{
	struct parse p = { .r = r, .source = source };
	const size_t errors = gn_diag_count(r->diag);

	p.documents = gn_yaml_new(r->arena, GN_YAML_LIST, NULL, location_at(&p, 0, 0));
	return parse_text(&p, text, n) && gn_diag_count(r->diag) == errors ? p.documents : NULL;
}
