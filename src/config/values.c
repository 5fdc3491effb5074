/* SPDX-License-Identifier: MIT */
/* Validates a YAML tree against the key tables and decodes it into typed values. Errors say what was
 * expected: the intended key, the valid units, the range of a number or the rules for a name. */
#include <ctype.h>
#include <inttypes.h>
#include <string.h>

#include "config/network_keys.h"
#include "config/program_keys.h"
#include "config/scalar.h"
#include "config/selector_keys.h"
#include "util/printable.h"

const struct gn_key *gn_key_find(const struct gn_schema *s, const char *name)
{
	for (size_t i = 0; i < s->n; i++) {
		if (!strcmp(s->keys[i].name, name))
			return &s->keys[i];
	}
	return NULL;
}

const struct gn_key *gn_key_find_synonym(const struct gn_schema *s, const char *word)
{
	for (size_t i = 0; i < s->n; i++) {
		if (gn_has_word(s->keys[i].synonyms, word))
			return &s->keys[i];
	}
	return NULL;
}

/* Return the name of a related map that accepts the key @name, such as "gossip" for a protocol parameter,
 * or NULL. */
static const char *owner_of(const struct gn_schema *s, const char *name)
{
	if (s == &gn_node_schema && gn_key_find(&gn_port_schema, name))
		return gn_port_schema.what;
	if (s == &gn_node_schema && gn_has_word("lan routing", name))
		return "the top level of the file";
	if (s == &gn_port_schema && gn_key_find(&gn_node_schema, name))
		return gn_node_schema.what;
	for (size_t i = 0; i < s->n; i++) {
		const struct gn_schema *inner = s->keys[i].inner;

		if (inner && (gn_key_find(inner, name) || gn_has_word(s->keys[i].extra_keys, name)))
			return inner->what;
	}
	return NULL;
}

/* Inside braces, YAML reads `count 8` and `count:8` as a single key. */
static bool lacks_separator(const struct gn_schema *s, const char *key, size_t word)
{
	for (size_t i = 0; key[word] && i < s->n; i++) {
		if (strlen(s->keys[i].name) == word && !strncmp(s->keys[i].name, key, word))
			return true;
	}
	return false;
}

void gn_key_report_unknown(const struct gn_schema *s, const struct gn_yaml *y, struct gn_diagnostics *diag)
{
	const size_t word = strcspn(y->key, ": ");
	const struct gn_key *other = gn_key_find_synonym(s, y->key);
	const char *owner = owner_of(s, y->key), *nearest;
	struct gn_word_list list = { .n = 0 };

	if (lacks_separator(s, y->key, word)) {
		gn_diag_error(diag, y->key_loc, "expected a colon and a space after the key %.*s", (int)word,
			      y->key);
	} else if (other) {
		gn_diag_error(diag, y->key_loc, GN_SYNONYM_FORMAT, y->key, other->name, other->help);
	} else if (owner) {
		gn_diag_error(diag, y->key_loc, "key \"%s\" is not valid here; it belongs in %s", y->key,
			      owner);
	} else if (*(nearest = GN_SUGGEST(diag, y->key, s->keys, s->n, name))) {
		gn_diag_error(diag, y->key_loc, "unknown key \"%s\"%s", y->key, nearest);
	} else {
		for (size_t i = 0; i < s->n; i++)
			gn_word_list_add(&list, s->keys[i].name);
		gn_diag_error(diag, y->key_loc, "unknown key \"%s\"; the valid keys of %s are %s", y->key,
			      s->what, list.text);
	}
}

struct walk {
	struct gn_arena *arena;
	struct gn_diagnostics *diag;
	const struct gn_schema *list_schema; /* schema of the long list being decoded, or NULL */
	const char *defaults;		     /* a struct of that schema with every key at its default */
	bool selectors;			     /* a selector may stand for a name */
};

static void walk_map(struct walk *w, const struct gn_schema *s, const struct gn_yaml *y, void *ret);

static const enum gn_quantity quantity_of[] = {
	[GN_TYPE_DURATION] = GN_QUANTITY_DURATION,
	[GN_TYPE_RATE] = GN_QUANTITY_RATE,
	[GN_TYPE_SIZE] = GN_QUANTITY_SIZE,
	[GN_TYPE_PERCENT] = GN_QUANTITY_PERCENT,
	[GN_TYPE_PROBABILITY] = GN_QUANTITY_PROBABILITY,
	[GN_TYPE_DECIMAL] = GN_QUANTITY_DECIMAL,
};

static bool is_quantity(enum gn_type t)
{
	return t == GN_TYPE_DURATION || t == GN_TYPE_RATE || t == GN_TYPE_SIZE || t == GN_TYPE_PERCENT ||
	       t == GN_TYPE_PROBABILITY || t == GN_TYPE_DECIMAL;
}

/* A description of each type, to complete the message "KEY must be ...". */
static const char *const type_descriptions[] = {
	[GN_TYPE_NAME] = "a name",
	[GN_TYPE_TITLE] = "a name",
	[GN_TYPE_REFERENCE] = "a name",
	[GN_TYPE_STRING] = "a string",
	[GN_TYPE_CHOICE] = "a keyword",
	[GN_TYPE_UINT] = "a non-negative integer",
	[GN_TYPE_INT] = "an integer",
	[GN_TYPE_DURATION] = "a duration such as 10ms",
	[GN_TYPE_RATE] = "a rate such as 10mbit",
	[GN_TYPE_SIZE] = "a size such as 100b or 1k",
	[GN_TYPE_PERCENT] = "a percentage such as 0.5%",
	[GN_TYPE_PROBABILITY] = "a number from 0 to 1 or a percentage",
	[GN_TYPE_DECIMAL] = "a number such as 0.5",
	[GN_TYPE_BOOL] = "true or false",
	[GN_TYPE_PROTOCOL] = "a protocol name or a plugin path",
	[GN_TYPE_DISTRIBUTION] = "a distribution name or a table path",
	[GN_TYPE_TRACE] = "the path of a trace file",
	[GN_TYPE_FORGET] = "\"never\", \"after N rounds\" or \"lost interest with probability P\"",
	[GN_TYPE_MAP] = "a map (key: value)",
	[GN_TYPE_MAPS] = "a list of maps (- {key: value})",
	[GN_TYPE_MAPS_OR_MAP] = "a list of maps (- {key: value})",
	[GN_TYPE_REFERENCES] = "a list of names",
	[GN_TYPE_PAIR] = "a list of two names such as [a, b]",
	[GN_TYPE_PAIR_OR_NETWORK] = "the keyword network or a list of two names such as [a, b]",
	[GN_TYPE_NAME_LISTS] = "a list of lists of names such as [[a, b], [c]]",
	[GN_TYPE_WEIGHTS] = "a list of names or a map (name: weight)",
	[GN_TYPE_TREE] = "anything",
	[GN_TYPE_FILES] = "a file name or a list of file names",
	[GN_TYPE_COMMAND] = "a shell command or an argument list",
	[GN_TYPE_VALUES] = "a single value or a list of values",
	[GN_TYPE_STRING_MAP] = "a map (name: value)",
};

/* List the units of quantity @q, each prefixed with @number. */
static void list_units(struct gn_word_list *t, enum gn_quantity q, const char *number)
{
	char item[80];

	for (size_t i = 0; gn_unit_name(q, i); i++) {
		snprintf(item, sizeof(item), "%.40s%s", number, gn_unit_name(q, i));
		gn_word_list_add(t, item);
	}
}

/* A number below 1 without a unit is probably a fraction: 0.01 means 1%, not 0.01%. If @text is such a
 * number, write the percentage to @ret and return true. */
static bool is_fraction(enum gn_quantity q, const char *text, char ret[GN_UNIT_TEXT])
{
	uint64_t fraction;
	const char *unit;

	if (q != GN_QUANTITY_PERCENT ||
	    gn_unit_parse(GN_QUANTITY_DECIMAL, text, &fraction, &unit) != GN_UNIT_OK ||
	    fraction >= GN_DECIMAL_ONE)
		return false;
	gn_unit_format(q, fraction, ret);
	return true;
}

static const char *next_unit(const void *ctx, size_t i)
{
	return gn_unit_name(*(const enum gn_quantity *)ctx, i);
}

static void report_bad_quantity(struct walk *w, const struct gn_key *k, const struct gn_yaml *y,
				enum gn_unit_result why, const char *unit)
{
	enum gn_quantity q = quantity_of[k->type];
	struct gn_word_list list = { .n = 0 };
	char suggestion[GN_UNIT_TEXT];

	switch (why) {
	case GN_UNIT_OK:
		return;
	case GN_UNIT_NOT_A_NUMBER:
		gn_diag_error(w->diag, y->loc, "%s must be %s, not \"%s\"%s", k->name,
			      type_descriptions[k->type], y->text,
			      k->type == GN_TYPE_DECIMAL && y->quoted ? " in quotes" : "");
		return;
	case GN_UNIT_MISSING:
		if (is_fraction(q, y->text, suggestion) && strtod(y->text, NULL) > 0) {
			gn_diag_error(w->diag, y->loc, "%s: \"%s\" has no unit; write %s or %s%%", k->name,
				      y->text, suggestion, y->text);
			return;
		}
		list_units(&list, q, y->text);
		gn_diag_error(w->diag, y->loc, "%s: \"%s\" has no unit; write %s%s", k->name, y->text,
			      gn_unit_name(q, 1) ? "one of " : "", list.text);
		return;
	case GN_UNIT_UNKNOWN:
		list_units(&list, q, "");
		gn_diag_error(w->diag, y->loc, "%s: unknown unit \"%s\" in \"%s\"%s; the valid units are %s",
			      k->name, unit, y->text, gn_diag_suggest(w->diag, unit, next_unit, &q, 8),
			      list.text);
		return;
	case GN_UNIT_TOO_FINE:
		gn_diag_error(w->diag, y->loc, "%s: \"%s\" is finer than the supported resolution of %s",
			      k->name, y->text, gn_unit_resolution(q));
		return;
	case GN_UNIT_TOO_LARGE:
		gn_diag_error(w->diag, y->loc, "%s: \"%s\" is too large", k->name, y->text);
		return;
	}
}

const char *gn_key_text(const struct gn_key *k, uint64_t number, char buf[GN_UNIT_TEXT])
{
	if (is_quantity(k->type))
		return gn_unit_format(quantity_of[k->type], number, buf);
	if (k->type == GN_TYPE_CHOICE)
		return k->choices[number];
	if (k->type == GN_TYPE_BOOL)
		return number ? "true" : "false";
	snprintf(buf, GN_UNIT_TEXT, k->type == GN_TYPE_INT ? "%" PRId64 : "%" PRIu64, number);
	return buf;
}

static bool out_of_range(struct walk *w, const struct gn_key *k, const struct gn_yaml *y)
{
	char min[GN_UNIT_TEXT], max[GN_UNIT_TEXT];

	gn_diag_error(w->diag, y->loc, "%s must be from %s to %s, not %s", k->name,
		      gn_key_text(k, k->min, min), gn_key_text(k, k->max, max), y->text);
	return false;
}

static const char *name_error(const char *name, bool is_title)
{
	static const char ascii[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_.";

	if (!*name)
		return "is empty";
	for (const char *c = name; *(c += strspn(c, ascii)); c += gn_printable_length(c))
		if (!is_title || gn_printable_length(c) < 2)
			return is_title ? "may contain only letters, digits, \"-\", \"_\" and \".\""
					: "may contain only ASCII letters, digits, \"-\", \"_\" and \".\"";
	if (*name == '-' || *name == '.')
		return "must not start with \"-\" or \".\"";
	if (strlen(name) > GN_NODE_NAME_MAX)
		return name[strspn(name, ascii)] ? "is longer than 63 bytes in UTF-8"
						 : "is longer than 63 characters";
	return NULL;
}

const char *gn_name_error(const char *name)
{
	return name_error(name, false);
}

const char *gn_title_error(const char *name)
{
	return name_error(name, true);
}

static bool decode_name(struct walk *w, const struct gn_key *k, const struct gn_yaml *y)
{
	const char *why = name_error(y->text, k->type == GN_TYPE_TITLE);

	if (why)
		gn_diag_error(w->diag, y->loc, "%s \"%s\" %s", k->name, y->text, why);
	return !why;
}

static bool decode_choice(struct walk *w, const struct gn_key *k, const struct gn_yaml *y, struct gn_field *f)
{
	struct gn_word_list list = { .n = 0 };
	size_t n = 0;

	for (; k->choices[n]; n++) {
		if (!strcmp(k->choices[n], gn_scalar_keyword(y))) {
			f->number = n;
			f->text = k->choices[n];
			return true;
		}
		gn_word_list_add(&list, k->choices[n]);
	}
	const char *nearest = gn_diag_suggest_among(w->diag, y->text, k->choices, n, sizeof(*k->choices));
	const char *or_path = k->type == GN_TYPE_DISTRIBUTION ? ", or a table path that contains a slash"
			      : k->field == GN_SHAPE_QUEUE
				      ? "; the key \"limit\" sets the length of the queue"
				      : "";

	if (*nearest)
		gn_diag_error(w->diag, y->loc, "unknown %s \"%s\"%s", k->name, y->text, nearest);
	else
		gn_diag_error(w->diag, y->loc, "unknown %s \"%s\"; expected one of %s%s", k->name, y->text,
			      list.text, or_path);
	return false;
}

static bool is_digits(const char *text)
{
	return *text && !text[strspn(text, "0123456789")];
}

static bool wrong_value(struct walk *w, const struct gn_key *k, const struct gn_yaml *y, const char *expected)
{
	gn_diag_error(w->diag, y->loc, "%s must be %s, not \"%s\"%s", k->name, expected, y->text,
		      y->quoted ? " in quotes" : "");
	return false;
}

static bool decode_boolean(struct walk *w, const struct gn_key *k, const struct gn_yaml *y,
			   struct gn_field *f)
{
	f->text = gn_scalar_keyword(y);
	f->number = !strcmp(f->text, "true");
	if (!y->quoted && (f->number || !strcmp(f->text, "false")))
		return true;
	return wrong_value(w, k, y, k->inner ? "true, false or a map (key: value)" : "true or false");
}

static bool decode_unsigned(struct walk *w, const struct gn_key *k, const struct gn_yaml *y,
			    const char *count, uint64_t *ret)
{
	char buf[GN_NUMBER_TEXT];
	const char *digits = count ? count : gn_scalar_number(y, buf);

	if (!is_digits(digits) || (y->quoted && !count))
		return wrong_value(w, k, y, type_descriptions[k->type]);
	if (gn_parse_u64(digits, ret))
		return true;
	gn_diag_error(w->diag, y->loc, "%s: %s is too large", k->name, y->text);
	return false;
}

/* Warn about a valid @value that probably means something else to its writer. */
static void warn_of_misreading(struct walk *w, const struct gn_key *k, const struct gn_yaml *y,
			       uint64_t value)
{
	struct gn_yaml_reader *r = w->diag->reader;
	struct gn_err warning;
	char meant[GN_UNIT_TEXT];

	if (!strcmp(k->name, "percentile") && k->type == GN_TYPE_DECIMAL && value <= GN_DECIMAL_ONE)
		gn_fail(&warning, 0,
			"%s is p%s, which ignores all but the fastest requests; write %s for p%s", y->text,
			y->text, gn_unit_format(GN_QUANTITY_DECIMAL, 100 * value, meant), meant);
	else if (!strcmp(k->name, "delay") && k->type == GN_TYPE_DURATION && value &&
		 gn_ends_with(y->text, "m"))
		gn_fail(&warning, 0, "%s is in minutes; write %ss for milliseconds, or %sin", y->text,
			y->text, y->text);
	else if (k->type != GN_TYPE_RATE || !gn_rate_warning(y->text, &warning))
		return;
	for (uint32_t i = 0; r && i < r->n_warnings; i++)
		if (gn_ends_with(r->warnings[i], warning.text))
			return;
	if (r)
		gn_yaml_warn(r, y->loc, "%s: %s", k->name, warning.text);
}

static bool decode_number(struct walk *w, const struct gn_key *k, const struct gn_yaml *y, struct gn_field *f)
{
	enum gn_unit_result result = GN_UNIT_OK;
	char buf[GN_NUMBER_TEXT];
	const bool unitless = k->type == GN_TYPE_DECIMAL || k->type == GN_TYPE_PROBABILITY;
	const char *count =
		gn_key_takes_count(k) ? gn_scalar_count(y->text, !strcmp(k->name, "rate"), buf) : NULL;
	const char *unit = "", *text = count ? count : unitless ? gn_scalar_number(y, buf) : y->text;
	uint64_t value = 0;

	if (k->type == GN_TYPE_UINT && !decode_unsigned(w, k, y, count, &value))
		return false;
	if (k->type != GN_TYPE_UINT)
		result = gn_unit_parse(quantity_of[k->type], text, &value, &unit);
	if (k->type == GN_TYPE_DECIMAL && (result == GN_UNIT_UNKNOWN || (y->quoted && !count)))
		result = GN_UNIT_NOT_A_NUMBER; /* a decimal number has no unit */
	if (result != GN_UNIT_OK) {
		report_bad_quantity(w, k, y, result, unit);
		return false;
	}
	if (value < k->min || value > k->max)
		return out_of_range(w, k, y);
	warn_of_misreading(w, k, y, value);
	f->number = value;
	f->text = y->text;
	return true;
}

/* The bounds of @k are interpreted as signed. */
static bool decode_signed(struct walk *w, const struct gn_key *k, const struct gn_yaml *y, struct gn_field *f)
{
	char buf[GN_NUMBER_TEXT];
	const bool negative = *y->text == '-';
	const char *digits = gn_scalar_number(y, buf) + negative;
	uint64_t size = 0;

	if (!is_digits(digits) || y->quoted)
		return wrong_value(w, k, y, type_descriptions[k->type]);
	const bool fits = gn_parse_u64(digits, &size) && size <= INT64_MAX;
	const int64_t value = negative ? -(int64_t)size : (int64_t)size;

	if (!fits || value < (int64_t)k->min || value > (int64_t)k->max)
		return out_of_range(w, k, y);
	f->number = (uint64_t)value;
	f->text = y->text;
	return true;
}

static bool decode_text(struct walk *w, const struct gn_key *k, const struct gn_yaml *y, struct gn_field *f)
{
	if (k->max && strlen(y->text) > k->max) {
		gn_diag_error(w->diag, y->loc, "%s is longer than %" PRIu64 " bytes", k->name, k->max);
		return false;
	}
	if (y->high_escape && k->inner == &gn_bytes_schema && w->diag->reader)
		gn_yaml_warn(
			w->diag->reader, y->loc,
			"%s: in double quotes, YAML turns each escape from \\x80 to \\xff into two bytes of UTF-8; "
			"for single bytes, write a map such as %s",
			k->name, k->inner->example);
	f->text = y->text;
	return true;
}

static bool wrong_type(struct walk *w, const struct gn_key *k, const struct gn_yaml *y)
{
	if (y->kind != GN_YAML_BAD && k->type == GN_TYPE_MAP)
		gn_diag_error(w->diag, y->loc, "%s must be a map, such as %s", k->name, k->inner->example);
	else if (y->kind != GN_YAML_BAD)
		gn_diag_error(w->diag, y->loc, "%s must be %s", k->name, type_descriptions[k->type]);
	return false;
}

static bool decode_scalar(struct walk *w, const struct gn_key *k, const struct gn_yaml *y, struct gn_field *f)
{
	if (y->kind != GN_YAML_SCALAR)
		return wrong_type(w, k, y);
	if (!k->multiline && !gn_scalar_line(y, k->name, w->diag))
		return false;
	if (k->type == GN_TYPE_CHOICE)
		return decode_choice(w, k, y, f);
	if (k->type == GN_TYPE_DISTRIBUTION && !strchr(y->text, '/'))
		return decode_choice(w, k, y, f);
	if (k->type == GN_TYPE_INT)
		return decode_signed(w, k, y, f);
	if (k->type == GN_TYPE_BOOL)
		return decode_boolean(w, k, y, f);
	if (k->type == GN_TYPE_UINT || is_quantity(k->type))
		return decode_number(w, k, y, f);
	if ((k->type == GN_TYPE_NAME || k->type == GN_TYPE_TITLE) && !decode_name(w, k, y))
		return false;
	return decode_text(w, k, y, f);
}

static bool is_selector(const struct walk *w, const struct gn_key *k, const struct gn_yaml *y)
{
	return w->selectors && gn_key_names_nodes(k) && y->kind == GN_YAML_MAP;
}

static bool decode_selector(struct walk *w, const struct gn_yaml *y, struct gn_field *f)
{
	struct gn_raw_selector *raw = f->items = gn_arena_alloc(w->arena, sizeof(*raw));

	f->text = "";
	walk_map(w, &gn_selector_schema, y, raw);
	return !raw->raw.bad;
}

/* Decode a list of names or a single name. */
static bool decode_references(struct walk *w, const struct gn_key *k, const struct gn_yaml *y,
			      struct gn_field *f)
{
	bool pair = k->type == GN_TYPE_PAIR || k->type == GN_TYPE_PAIR_OR_NETWORK, good = true;
	bool single = (y->kind == GN_YAML_SCALAR || is_selector(w, k, y)) && !pair;
	uint32_t n = single ? 1 : y->n;

	if (!single && y->kind != GN_YAML_LIST)
		return wrong_type(w, k, y);
	if (pair && n != 2) {
		gn_diag_error(w->diag, y->loc, "%s must be %s, but the list has length %u", k->name,
			      type_descriptions[k->type], n);
		return false;
	}
	struct gn_field *items = gn_arena_alloc(w->arena, n * sizeof(*items));

	uint32_t i = 0;

	for (const struct gn_yaml *item = single ? y : y->first; item && i < n; item = item->next, i++) {
		items[i].at = item;
		items[i].text = item->text;
		if (is_selector(w, k, item))
			good &= decode_selector(w, item, &items[i]);
		else if (item->kind != GN_YAML_SCALAR || gn_yaml_is_null(item))
			good = wrong_type(w, k, item);
		else if (k->type != GN_TYPE_COMMAND && !k->multiline)
			good &= gn_scalar_line(item, k->name, w->diag);
	}
	f->items = items;
	f->n = n;
	return good;
}

static bool decode_map(struct walk *w, const struct gn_key *k, const struct gn_yaml *y, struct gn_field *f);

/* Decode a map from names to strings, or a Compose-style list of NAME=value strings. */
static bool decode_string_map(struct walk *w, const struct gn_key *k, const struct gn_yaml *y,
			      struct gn_field *f)
{
	struct gn_field *items = gn_arena_alloc(w->arena, (y->n + 1) * sizeof(*items));
	bool good = true;

	if (y->kind != GN_YAML_MAP && y->kind != GN_YAML_LIST)
		return wrong_type(w, k, y);
	f->items = items;
	for (const struct gn_yaml *item = y->first; item; item = item->next, f->n++) {
		items[f->n] = (struct gn_field){ .at = item, .text = item->text };
		if (k->inner && item->key && item->kind == GN_YAML_MAP) {
			good &= decode_map(w, k, item, &items[f->n]) &&
				!((const struct gn_raw *)items[f->n].items)->bad;
		} else if (item->kind != GN_YAML_SCALAR || (!item->key && !strchr(item->text, '='))) {
			good = wrong_type(w, k, item);
		} else if (*item->text && gn_yaml_is_null(item)) {
			gn_diag_error(
				w->diag, item->loc,
				"%s: the value of %s is null; write a value, or \"%s\" in quotes for that text",
				k->name, item->key, item->text);
			good = false;
		}
	}
	return good;
}

static bool decode_parts(struct walk *w, const struct gn_key *k, const struct gn_yaml *y, struct gn_field *f)
{
	const bool single = is_selector(w, k, y);
	const uint32_t n = single ? 1 : y->n;
	bool good = true;

	if (!single && y->kind != GN_YAML_LIST)
		return wrong_type(w, k, y);
	struct gn_field *items = gn_arena_alloc(w->arena, n * sizeof(*items));

	f->items = items;
	for (const struct gn_yaml *item = single ? y : y->first; item && f->n < n;
	     item = item->next, f->n++) {
		items[f->n].at = item;
		good &= decode_references(w, k, item, &items[f->n]);
	}
	return good;
}

/* A name without a weight has weight 1. */
static bool add_weight(struct walk *w, const struct gn_key *k, const struct gn_yaml *y, struct gn_field *f)
{
	const struct gn_key weight = {
		.name = "weight", .type = GN_TYPE_DECIMAL, .min = k->min, .max = k->max
	};
	struct gn_yaml *name = gn_arena_alloc(w->arena, sizeof(*name));
	struct gn_field *item = (struct gn_field *)f->items + f->n++, number = { .number = GN_DECIMAL_ONE };
	/* If the name is a map key, errors about the name must point at the key. */
	*name = (struct gn_yaml){ .kind = GN_YAML_SCALAR, .text = y->key, .loc = y->key_loc };
	item->at = y->key ? name : y;
	item->text = item->at->text;
	if (y->kind != GN_YAML_SCALAR || gn_yaml_is_null(y))
		return wrong_type(w, y->key ? &weight : k, y);
	bool good = !y->key || decode_number(w, &weight, y, &number);

	item->number = number.number;
	return good;
}

static bool decode_weights(struct walk *w, const struct gn_key *k, const struct gn_yaml *y,
			   struct gn_field *f)
{
	bool good = true;
	size_t n = y->n;

	if (y->kind != GN_YAML_LIST && y->kind != GN_YAML_MAP)
		return wrong_type(w, k, y);
	for (const struct gn_yaml *item = y->first; item; item = item->next)
		n += item->n;
	f->items = gn_arena_alloc(w->arena, n * sizeof(struct gn_field));
	for (const struct gn_yaml *item = y->first; item; item = item->next) {
		if (item->kind != GN_YAML_MAP || item->key)
			good &= add_weight(w, k, item, f);
		for (const struct gn_yaml *inner = item->key ? NULL : item->first; inner; inner = inner->next)
			good &= add_weight(w, k, inner, f);
	}
	return good;
}

static bool decode_pair_or_network(struct walk *w, const struct gn_key *k, const struct gn_yaml *y,
				   struct gn_field *f)
{
	if (y->kind != GN_YAML_SCALAR || strcmp(y->text, "network"))
		return decode_references(w, k, y, f);
	f->text = y->text;
	return true;
}

static void walk_item(struct walk *w, const struct gn_schema *s, const struct gn_yaml *item, void *ret)
{
	struct gn_raw *raw = ret;

	if (item->kind != GN_YAML_MAP && item->kind != GN_YAML_BAD)
		gn_diag_error(w->diag, item->loc, "%s must be a map, such as %s", s->what, s->example);
	walk_map(w, s, item->kind == GN_YAML_MAP ? item : NULL, raw);
	raw->loc = item->loc;
	raw->bad |= item->kind != GN_YAML_MAP;
}

static bool decode_maps(struct walk *w, const struct gn_key *k, const struct gn_yaml *y, struct gn_field *f)
{
	bool single = y->kind == GN_YAML_MAP && k->type == GN_TYPE_MAPS_OR_MAP;
	uint32_t n = single ? 1 : y->n, i = 0;

	if (!single && y->kind != GN_YAML_LIST)
		return wrong_type(w, k, y);
	f->n = n;
	if (k->streamed)
		return true;
	char *items = gn_arena_alloc(w->arena, n * k->inner->size);

	for (const struct gn_yaml *item = single ? y : y->first; item && i < n; item = item->next, i++)
		walk_item(w, k->inner, item, items + i * k->inner->size);
	f->items = items;
	return true;
}

static bool decode_map(struct walk *w, const struct gn_key *k, const struct gn_yaml *y, struct gn_field *f)
{
	struct gn_raw *raw = gn_arena_alloc(w->arena, k->inner->size);

	walk_map(w, k->inner, y && y->kind == GN_YAML_MAP ? y : NULL, raw);
	f->items = raw;
	f->n = 1;
	if (!y || y->kind == GN_YAML_MAP)
		return true;
	raw->bad = true;
	return wrong_type(w, k, y);
}

#define HEX_VARIABLES "VALUE KEY OLD TARGET TARGET_IP NAME IP INDEX PADDING"

/* Decode a struct gn_raw_bytes, and derive the text of the key @k from it. */
static bool decode_bytes(struct walk *w, const struct gn_key *k, const struct gn_yaml *y, struct gn_field *f)
{
	if (!decode_map(w, k, y, f) || ((const struct gn_raw *)f->items)->bad)
		return false;
	const struct gn_field *hex = &((const struct gn_raw_bytes *)f->items)->hex;
	/* Like the text of a scalar, this one must last as long as the tree. */
	char *const text = gn_arena_alloc(w->diag->reader ? w->diag->reader->arena : w->arena,
					  2 * strlen(hex->text) + 1),
		    *to = text;
	uint64_t n_bytes = 0;

	for (const char *at = hex->text; *(at += strspn(at, " \t\r\n"));) {
		const int n = (int)strcspn(at, " \t\r\n");
		char name[16];

		snprintf(name, sizeof(name), "%.*s", n - 1, at + 1);
		if (*at == '$' && *name && gn_has_word(HEX_VARIABLES, name)) {
			to += sprintf(to, "$%s", name);
			at += n;
		} else if (isxdigit((unsigned char)at[0]) && isxdigit((unsigned char)at[1])) {
			to += sprintf(to, "\\x%.2s", at);
			at += 2;
			n_bytes++;
		} else {
			gn_diag_error(
				w->diag, hex->at->loc,
				"hex must consist of pairs of hexadecimal digits and variables such as $VALUE, not \"%.*s\"",
				GN_MIN(n, 20), at);
			return false;
		}
	}
	f->text = text;
	if (n_bytes > k->max)
		gn_diag_error(w->diag, y->loc, "%s is longer than %" PRIu64 " bytes", k->name, k->max);
	return n_bytes <= k->max;
}

static bool decode(struct walk *w, const struct gn_key *k, const struct gn_yaml *y, struct gn_field *f)
{
	if (gn_yaml_is_null(y)) {
		gn_diag_error(w->diag, y->key ? y->key_loc : y->loc, "%s has no value", k->name);
		return false;
	}
	if (k->inner == &gn_bytes_schema && y->kind == GN_YAML_MAP)
		return decode_bytes(w, k, y, f);
	switch (k->type) {
	case GN_TYPE_TREE:
		return y->kind != GN_YAML_BAD && gn_scalar_line(y, k->name, w->diag);
	case GN_TYPE_MAP:
		return decode_map(w, k, y, f);
	case GN_TYPE_MAPS:
	case GN_TYPE_MAPS_OR_MAP:
		return decode_maps(w, k, y, f);
	case GN_TYPE_REFERENCES:
	case GN_TYPE_PAIR:
	case GN_TYPE_COMMAND:
	case GN_TYPE_VALUES:
		return k->inner && y->kind == GN_YAML_MAP ? decode_map(w, k, y, f)
							  : decode_references(w, k, y, f);
	case GN_TYPE_STRING_MAP:
		return decode_string_map(w, k, y, f);
	case GN_TYPE_PAIR_OR_NETWORK:
		return decode_pair_or_network(w, k, y, f);
	case GN_TYPE_WEIGHTS:
		return decode_weights(w, k, y, f);
	case GN_TYPE_NAME_LISTS:
		return decode_parts(w, k, y, f);
	default:
		return k->inner && y->kind == GN_YAML_MAP ? decode_map(w, k, y, f)
							  : decode_scalar(w, k, y, f);
	}
}

/* Defaults are decoded by the same code as user input. For a long list they are decoded once and then
 * copied. */
static void decode_default(struct walk *w, const struct gn_schema *s, const struct gn_key *k,
			   struct gn_field *f)
{
	const struct gn_yaml y = { .kind = GN_YAML_SCALAR, .text = k->value };
	const struct gn_field *defaults =
		s == w->list_schema ? (const void *)(w->defaults + k->offset) : NULL;

	if (defaults && !f->at)
		*f = *defaults;
	else if (k->value)
		decode_scalar(w, k, &y, f);
	else if (k->always_decoded && !f->items)
		decode_map(w, k, NULL, f);
}

static bool inner_is_bad(const struct gn_key *k, const struct gn_field *f)
{
	bool is_list = k->type == GN_TYPE_MAPS || k->type == GN_TYPE_MAPS_OR_MAP ||
		       k->type == GN_TYPE_STRING_MAP ||
		       (f->at && f->at->kind != GN_YAML_MAP && k->type == GN_TYPE_REFERENCES);

	return k->inner && !is_list && f->items && ((const struct gn_raw *)f->items)->bad;
}

/* If @y is NULL, every key gets its default. The field of an invalid or missing required key stays zero. */
static void walk_map(struct walk *w, const struct gn_schema *s, const struct gn_yaml *y, void *ret)
{
	const bool outer_selectors = w->selectors;
	struct gn_raw *raw = ret;

	w->selectors = s == &gn_action_schema;
	if (y)
		raw->loc = y->loc;
	for (const struct gn_yaml *child = y ? y->first : NULL; child; child = child->next) {
		/* Other keys in `gossip:` may be parameters of the protocol, which is resolved later. */
		if (s == &gn_gossip_schema || gn_key_find(s, child->key))
			continue;
		gn_key_report_unknown(s, child, w->diag);
		raw->bad = true;
	}
	for (size_t i = 0; i < s->n; i++) {
		const struct gn_key *k = &s->keys[i];
		struct gn_field *f = (void *)((char *)ret + k->offset);

		f->at = y ? gn_yaml_get(y, k->name) : NULL;
		if (f->at)
			f->bad = !k->shadowable && !decode(w, k, f->at, f);
		else if (k->required && y) {
			gn_diag_error(w->diag, y->loc, "%s requires the key \"%s\"", s->what, k->name);
			f->bad = true;
		}
		if (!f->at || f->bad || k->shadowable)
			decode_default(w, s, k, f);
		raw->bad |= f->bad || inner_is_bad(k, f);
	}
	w->selectors = outer_selectors;
}

int gn_schema_each(const struct gn_schema *s, const struct gn_yaml *list, struct gn_diagnostics *diag,
		   int (*take)(void *ctx, const void *decoded), void *ctx)
{
	struct gn_arena arena = { 0 }, item_arena = { 0 };
	char *defaults = gn_arena_alloc(&arena, s->size), *decoded = gn_arena_alloc(&arena, s->size);
	struct walk w = { .arena = &arena, .diag = diag };
	int r = 0;

	walk_map(&w, s, NULL, defaults);
	w = (struct walk){ .arena = &item_arena, .diag = diag, .list_schema = s, .defaults = defaults };
	for (const struct gn_yaml *item = list ? list->first : NULL; !r && item; item = item->next) {
		memset(decoded, 0, s->size);
		walk_item(&w, s, item, decoded);
		r = take(ctx, decoded);
		gn_arena_reset(&item_arena);
	}
	gn_arena_done(&item_arena);
	gn_arena_done(&arena);
	return r;
}

bool gn_schema_decode(const struct gn_key *k, const struct gn_yaml *y, struct gn_field *ret,
		      struct gn_diagnostics *diag)
{
	struct walk w = { .diag = diag };

	return decode(&w, k, y, ret);
}

void gn_schema_walk_as(const struct gn_schema *s, const struct gn_yaml *root, void *ret,
		       struct gn_arena *arena, struct gn_diagnostics *diag)
{
	struct walk w = { .arena = arena, .diag = diag };

	walk_map(&w, s, root, ret);
}
