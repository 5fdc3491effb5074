/* SPDX-License-Identifier: MIT */
/* Copies a parsed document, and resolves its aliases, merge keys, variables and the types of its scalars. */
#include <ctype.h>
#include <inttypes.h>
#include <math.h>
#include <string.h>

#include "import/compose/loader.h"

enum { NUMBER_TEXT = 80 };

/* Parse an integer in decimal, or with one of the prefixes 0, 0o, 0x and 0b, and print it in decimal. */
static bool format_integer(const char *text, char ret[NUMBER_TEXT])
{
	const char *s = text + (*text == '-' || *text == '+');
	const int prefix = *s == '0' ? tolower((unsigned char)s[1]) : 0;
	const int base = prefix == 'x' ? 16 : prefix == 'b' ? 2 : *s == '0' ? 8 : 10;
	char *end;

	if (prefix && strchr("xob", prefix))
		s += 2;
	if (!isxdigit((unsigned char)*s))
		return false;
	errno = 0;
	const uint64_t value = strtoull(s, &end, base);

	snprintf(ret, NUMBER_TEXT, "%s%" PRIu64, *text == '-' && value ? "-" : "", value);
	return !*end && !errno;
}

/* Print a decimal fraction as Go does, with the fewest digits that identify it: 3.10 becomes 3.1. */
static bool format_fraction(const char *text, char ret[NUMBER_TEXT])
{
	char *end;
	const double value = strtod(text, &end);
	int decimals = 0;

	if (*end || end == text || text[strspn(text, "0123456789+-.eE")] || !isfinite(value))
		return false;
	while (snprintf(ret, NUMBER_TEXT, "%.*e", decimals, value),
	       decimals < 16 && strtod(ret, NULL) != value)
		decimals++;
	const int exponent = (int)strtol(strchr(ret, 'e') + 1, NULL, 10);

	if (exponent >= -4 && exponent < 6)
		snprintf(ret, NUMBER_TEXT, "%.*f", GN_MAX(decimals - exponent, 0), value);
	return true;
}

/* Give the unquoted scalar @y its canonical spelling, or mark it as a string (YAML 1.2, section 10.3). */
static void resolve_type(struct gn_model_loader *l, struct gn_yaml *y)
{
	char digits[NUMBER_TEXT] = "", number[NUMBER_TEXT];
	const bool numeric = strspn(y->text, "0123456789+-.") && strlen(y->text) < sizeof(digits);

	for (size_t i = 0, n = 0; numeric && y->text[i]; i++) {
		if (y->text[i] != '_')
			digits[n++] = y->text[i];
	}
	if (gn_yaml_is_null(y))
		y->text = "null";
	else if (!strchr(y->text, ' ') && gn_has_word("true True TRUE false False FALSE", y->text))
		y->text = tolower((unsigned char)*y->text) == 't' ? "true" : "false";
	else if (!strcasecmp(y->text + (*y->text == '-' || *y->text == '+'), ".inf"))
		y->text = *y->text == '-' ? "-Inf" : "+Inf";
	else if (!strcasecmp(y->text, ".nan"))
		y->text = "NaN";
	else if (numeric && (format_integer(digits, number) || format_fraction(digits, number)))
		y->text = gn_model_slice(l, y->loc, number, strlen(number));
	else
		y->quoted = true;
}

static struct gn_yaml *expand(const struct gn_model_scope *s, const struct gn_yaml *y, bool native,
			      unsigned depth);

/* Add the entries of the map @from that @map lacks. Its own keys precede those of its merge key, and an
 * earlier merged map precedes a later one (https://yaml.org/type/merge.html). */
static void add_entries(const struct gn_model_scope *s, struct gn_yaml *map, const struct gn_yaml *from,
			bool native, unsigned depth)
{
	struct gn_model_loader *l = s->loader;
	const struct gn_yaml *merged = gn_model_get(l, from, "<<");

	if (from->kind != GN_YAML_MAP)
		gn_model_fail(l, from->key ? from->key_loc : from->loc,
			      "the merge key << needs a map or a list of maps, such as *NAME");
	if (depth > GN_MODEL_DEPTH)
		gn_model_fail(l, from->loc, "aliases are nested more than %d levels deep", GN_MODEL_DEPTH);
	gn_model_spend(l, from->loc, 0, 8);
	GN_EACH (y, from) {
		if (y != merged && !gn_model_get(l, map, y->key))
			gn_yaml_append(map,
				       expand(s, y, native || !strcmp(y->key, "x-gossipnet"), depth + 1));
	}
	if (merged && merged->kind == GN_YAML_LIST) {
		GN_EACH (y, merged)
			add_entries(s, map, y, native, depth + 1);
	} else if (merged) {
		add_entries(s, map, merged, native, depth + 1);
	}
}

static struct gn_yaml *expand(const struct gn_model_scope *s, const struct gn_yaml *y, bool native,
			      unsigned depth)
{
	struct gn_model_loader *l = s->loader;
	const struct gn_yaml null = { .key = y->key, .text = "null", .loc = y->loc, .key_loc = y->key_loc };
	struct gn_yaml shallow = y->tag == GN_YAML_RESET ? null : *y;

	shallow.first = NULL;
	struct gn_yaml *copy = gn_model_copy(l, &shallow);

	copy->tag = y->tag;
	if (depth > GN_MODEL_DEPTH)
		gn_model_fail(l, y->loc, "aliases are nested more than %d levels deep", GN_MODEL_DEPTH);
	if (copy->kind == GN_YAML_MAP) {
		add_entries(s, copy, y, native, depth);
	} else if (copy->kind == GN_YAML_LIST) {
		GN_EACH (item, y) {
			if (item->tag != GN_YAML_RESET)
				gn_yaml_append(copy, expand(s, item, native, depth + 1));
		}
	} else {
		/* Compose derives no type from the text of a scalar with a tag, even if it is "null". */
		copy->quoted |= !native && y->tag == GN_YAML_OVERRIDE;
		if (!native && !copy->quoted)
			resolve_type(l, copy);
		copy->text = gn_model_interpolate(s, y->loc, copy->text, native);
	}
	return copy;
}

struct gn_yaml *gn_model_expand(const struct gn_model_scope *s, const struct gn_yaml *document)
{
	return expand(s, document, false, 0);
}
