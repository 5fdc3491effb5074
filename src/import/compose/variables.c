/* SPDX-License-Identifier: MIT */
/*
 * The variables of a Compose project: reads them from environment files, substitutes them in text, and
 * expands parsed documents.
 */
#include <ctype.h>
#include <inttypes.h>
#include <math.h>
#include <string.h>

#include "import/compose/loader.h"
#include "util/utf8.h"

/* Substitutes $NAME and ${NAME...} (Compose specification, "Interpolation"). */

struct substitution {
	const struct gn_model_scope *scope;
	struct gn_location at;
	bool native;
	char *text; /* the result so far */
	size_t n, cap;
};

const char *gn_model_lookup(const struct gn_model_scope *s, const char *name)
{
	const char *value = gn_model_text(s->loader, s->file_variables, name, NULL);

	value = gn_model_text(s->loader, s->service_variables, name, value);
	return gn_model_text(s->loader, s->variables, name, value);
}

static void add(struct substitution *u, const char *text, size_t n)
{
	if (u->n + n >= u->cap) {
		u->cap = 2 * (u->n + n) + 16;
		u->text = memcpy(gn_model_alloc(u->scope->loader, u->at, u->cap), u->n ? u->text : "", u->n);
	}
	memcpy(u->text + u->n, text, n);
	u->n += n;
}

static size_t name_length(const char *s)
{
	size_t n = 0;

	while (s[n] == '_' || isalpha((unsigned char)s[n]) || (n && isdigit((unsigned char)s[n])))
		n++;
	return n;
}

/* Return the brace that closes the one at @open. If the braces are unbalanced, that is the last one. */
static const char *closing_brace(const struct substitution *u, const char *open)
{
	const char *last = NULL, *s = open;

	for (size_t depth = 0; *s && (depth || s == open); s++) {
		depth += *s == '{';
		if (*s == '}') {
			depth--;
			last = s;
		}
	}
	gn_model_spend(u->scope->loader, u->at, 0, (size_t)(s - open));
	return last;
}

static void add_variable(struct substitution *u, const char *name, const char *value)
{
	struct gn_model_loader *l = u->scope->loader;

	if (value) {
		add(u, value, strlen(value));
	} else if (!gn_model_get(l, l->warned, name)) {
		gn_model_set(l, l->warned, name, "");
		gn_yaml_warn(l->reader, u->at,
			     "the variable %.100s is not set, so it is empty; set it in the "
			     "environment or in .env, or write $$ for a dollar sign",
			     name);
	}
}

static void substitute(struct substitution *u, const char *text, unsigned depth);

/* Substitute ${@name@rest}, where @rest is an operator with its operand. */
static void apply_operator(struct substitution *u, const char *name, const char *rest, unsigned depth)
{
	const char *value = gn_model_lookup(u->scope, name);
	const bool colon = *rest == ':', present = value && (*value || !colon);
	const char sign = rest[colon], *operand = rest + colon + 1;

	if (sign == '?' && !present) {
		u->n = 0;
		substitute(u, operand, depth + 1);
		gn_model_fail(u->scope->loader, u->at,
			      "the variable %.100s needs a value%s%.*s; set it in the environment or in .env",
			      name, u->n ? ": " : "", (int)GN_MIN(u->n, 300), u->text);
	}
	if (sign == '+' ? present : !present)
		substitute(u, operand, depth + 1);
	else if (present)
		add(u, value, strlen(value));
}

/* Substitute the reference that starts with "${" at @start. Return: the text after it. */
static const char *substitute_braced(struct substitution *u, const char *start, unsigned depth)
{
	struct gn_model_loader *l = u->scope->loader;
	const char *end = closing_brace(u, start + 1), *rest = start + 2 + name_length(start + 2);
	const char sign = rest[*rest == ':'];
	const bool valid = end && rest > start + 2 && (rest == end || (sign && strchr("-+?", sign)));

	if (!valid)
		gn_model_fail(
			l, u->at,
			"invalid variable reference \"%.*s\"; write ${NAME} or ${NAME:-default}, or $$ for a dollar sign",
			(int)GN_MIN(end ? (size_t)(end + 1 - start) : strlen(start), 60), start);
	const char *name = gn_model_slice(l, u->at, start + 2, (size_t)(rest - start - 2));

	if (rest != end)
		apply_operator(u, name, gn_model_slice(l, u->at, rest, (size_t)(end - rest)), depth);
	else if (u->native && !gn_model_lookup(u->scope, name))
		add(u, start, (size_t)(end + 1 - start));
	else
		add_variable(u, name, gn_model_lookup(u->scope, name));
	return end + 1;
}

static void substitute(struct substitution *u, const char *text, unsigned depth)
{
	if (depth > GN_MODEL_DEPTH)
		gn_model_fail(u->scope->loader, u->at,
			      "variable references are nested more than %d levels deep", GN_MODEL_DEPTH);
	for (const char *dollar; (dollar = strchr(text, '$'));) {
		const size_t n = u->native ? 0 : name_length(dollar + 1);

		add(u, text, (size_t)(dollar - text));
		if (dollar[1] == '{') {
			text = substitute_braced(u, dollar, depth);
		} else if (n) {
			const char *name = gn_model_slice(u->scope->loader, u->at, dollar + 1, n);

			add_variable(u, name, gn_model_lookup(u->scope, name));
			text = dollar + 1 + n;
		} else {
			add(u, "$", 1);
			text = dollar + 1 + (dollar[1] == '$');
		}
	}
	add(u, text, strlen(text));
}

const char *gn_model_interpolate(const struct gn_model_scope *s, struct gn_location at, const char *text,
				 bool native)
{
	struct substitution u = { .scope = s, .at = at, .native = native };

	if (!strchr(text, '$'))
		return text;
	substitute(&u, text, 0);
	return u.text;
}

/* Reads .env and the files of `env_file` and `label_file` (Compose specification, "Env_file format"). */

static const char BLANKS[] = " \t\v\f\r";

struct dotenv {
	struct gn_model_scope scope;
	const char *s;
	struct gn_location at;
	struct gn_yaml *into;
};

/* Copy the @n bytes of @text without the white space and no-break spaces at their end. */
static char *trimmed(struct dotenv *d, const char *text, size_t n)
{
	while (n && (isspace((unsigned char)text[n - 1]) || (n > 1 && !memcmp(text + n - 2, "\xc2\xa0", 2))))
		n -= text[n - 1] == '\xa0' ? 2 : 1;
	return gn_model_slice(d->scope.loader, d->at, text, n);
}

/* Replace the escape sequences of a value in double quotes, in place. \$ becomes $$ for the interpolation. */
static void unescape(char *text)
{
	static const char letters[] = "abfnrtv\\", characters[] = "\a\b\f\n\r\t\v\\";
	char *to = text;

	for (const char *s = text; *s;) {
		const char *letter = *s == '\\' && s[1] ? strchr(letters, s[1]) : NULL;
		const bool octal = !strncmp(s, "\\0", 2) && strspn(s + 2, "01234567") >= 3 && s[2] < '4' &&
				   strncmp(s + 2, "000", 3);

		if (letter) {
			*to++ = characters[letter - letters];
			s += 2;
		} else if (octal) {
			to += gn_utf8_write((uint32_t)((s[2] - '0') * 64 + (s[3] - '0') * 8 + s[4] - '0'),
					    to);
			s += 5;
		} else {
			*to++ = strncmp(s, "\\$", 2) ? *s : '$';
			s++;
		}
	}
	*to = '\0';
}

static const char *read_quoted(struct dotenv *d)
{
	const char quote = *d->s++, *end = d->s;

	for (; *end != quote; end += *end == '\\' && end[1] ? 2 : 1) {
		if (!*end)
			gn_model_fail(d->scope.loader, d->at, "the closing %c of this value is missing",
				      quote);
	}
	char *value = gn_model_alloc(d->scope.loader, d->at, (size_t)(end - d->s) + 1);

	for (char *to = value; d->s < end; *to++ = *d->s++) {
		if (*d->s == '\\' && *++d->s != quote)
			*to++ = '\\';
	}
	d->s++;
	if (quote == '\'')
		return value;
	unescape(value);
	return gn_model_interpolate(&d->scope, d->at, value, false);
}

static const char *read_value(struct dotenv *d)
{
	const char *start = d->s += strspn(d->s, BLANKS);

	if (*start == '"' || *start == '\'')
		return read_quoted(d);
	d->s = strchrnul(start, '\n');
	const char *comment = memmem(start, (size_t)(d->s - start), " #", 2);

	return gn_model_interpolate(&d->scope, d->at,
				    trimmed(d, start, (size_t)((comment ? comment : d->s) - start)), false);
}

static void define(struct dotenv *d, const char *name, const char *value)
{
	if (!*name)
		gn_model_fail(d->scope.loader, d->at, "the variable has no name; write NAME=value");
	if (!value)
		return;
	struct gn_yaml *y = gn_model_set(d->scope.loader, d->into, name, value);

	y->loc = y->key_loc = d->at;
}

static void read_assignment(struct dotenv *d)
{
	if (!strncmp(d->s, "export", 6) && strspn(d->s + 6, BLANKS))
		d->s += 6 + strspn(d->s + 6, BLANKS);
	const size_t n = strcspn(d->s, "=:\n");
	const char *name = trimmed(d, d->s, n);

	/* The line is not quoted in the message, because it may be a secret. */
	for (const unsigned char *c = (const unsigned char *)name; *c; c++) {
		if (*c < 0x80 && !isalnum(*c) && !strchr("_.-[]", *c))
			gn_model_fail(d->scope.loader, d->at,
				      "the name of a variable must not contain \"%c\"; write NAME=value", *c);
	}
	d->s += n;
	const bool has_value = *d->s && *d->s != '\n';

	d->s += has_value;
	define(d, name, has_value ? read_value(d) : gn_model_lookup(&d->scope, name));
}

/* `format: raw` is the syntax of `docker run --env-file`, which has neither quotes nor interpolation. */
static void read_raw_assignment(struct dotenv *d)
{
	char *line = gn_model_slice(d->scope.loader, d->at, d->s, strcspn(d->s, "\n"));

	d->s += strlen(line);
	const char *name = strsep(&line, "=");

	define(d, name, line ? line : gn_model_lookup(&d->scope, name));
}

void gn_model_parse_dotenv(const struct gn_model_scope *s, const char *text, uint32_t source, bool raw,
			   struct gn_yaml *into)
{
	struct dotenv d = { .scope = *s, .s = text, .at = { source, 1, 1 }, .into = into };

	d.scope.file_variables = into;
	while (*d.s) {
		const char *start = d.s;

		if (isspace((unsigned char)*d.s))
			d.s++;
		else if (*d.s == '#')
			d.s = strchrnul(d.s, '\n');
		else if (raw)
			read_raw_assignment(&d);
		else
			read_assignment(&d);
		for (; start < d.s; start++)
			d.at.line += *start == '\n';
	}
}

void gn_model_read_dotenv(const struct gn_model_scope *s, struct gn_location at, const char *path, bool raw,
			  struct gn_yaml *into)
{
	uint32_t source;
	const char *text = gn_model_read(s->loader, at, path, &source);

	gn_model_parse_dotenv(s, text, source, raw, into);
}

/* Copies a parsed document, and resolves its aliases, merge keys, variables and the types of its scalars. */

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
