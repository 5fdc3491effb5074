/* SPDX-License-Identifier: MIT */
/* Converts values to the types of their rules. A string is accepted for every type of scalar, because the
 * value of a variable is always a string. */
#include <ctype.h>
#include <inttypes.h>
#include <math.h>
#include <string.h>

#include "import/compose/loader.h"

enum { VALUE_TEXT = 40 };

/* Read a decimal number without sign and exponent, and advance *@s. */
static bool read_decimal(const char **s, long double *ret)
{
	const size_t n = strspn(*s, "0123456789.");
	char digits[VALUE_TEXT], *end;

	if (!n || n >= sizeof(digits))
		return false;
	snprintf(digits, sizeof(digits), "%.*s", (int)n, *s);
	*ret = strtold(digits, &end);
	*s += n;
	return !*end;
}

static bool convert_boolean(const struct gn_yaml *y, char ret[VALUE_TEXT])
{
	static const char *const words[] = { "false", "true", "no", "yes", "off", "on", "n", "y" };

	for (size_t i = 0; i < GN_ARRAY_LEN(words); i++) {
		if (!strcasecmp(y->text, words[i]))
			return snprintf(ret, VALUE_TEXT, "%s", words[i % 2]);
	}
	return false;
}

static bool parse_integer(const char *text, int base, long long *ret)
{
	char *end;

	errno = 0;
	*ret = strtoll(text, &end, base);
	return end > text && !*end && !errno && !isspace((unsigned char)*text);
}

static bool convert_integer(const struct gn_yaml *y, char ret[VALUE_TEXT])
{
	long long value;

	return parse_integer(y->text, 10, &value) && snprintf(ret, VALUE_TEXT, "%lld", value);
}

static bool convert_number(const struct gn_yaml *y, char ret[VALUE_TEXT])
{
	char *end;
	const double value = strtod(y->text, &end);

	return end > y->text && !*end && isfinite(value) && snprintf(ret, VALUE_TEXT, "%.9g", value);
}

/* A string is octal. A number was octal only if it had a leading zero. */
static bool convert_mode(const struct gn_yaml *y, char ret[VALUE_TEXT])
{
	long long value;

	return parse_integer(y->text, y->quoted ? 8 : 10, &value) && value >= 0 &&
	       snprintf(ret, VALUE_TEXT, "0%llo", (unsigned long long)value);
}

static bool convert_duration(const struct gn_yaml *y, char ret[VALUE_TEXT])
{
	static const struct {
		const char *name;
		double ns;
	} units[] = { { "ns", 1 },	{ "us", 1e3 },	  { "\xc2\xb5s", 1e3 }, { "\xce\xbcs", 1e3 },
		      { "ms", 1e6 },	{ "s", 1e9 },	  { "m", 60e9 },	{ "h", 3600e9 },
		      { "d", 86400e9 }, { "w", 604800e9 } };
	long double sum = 0, value;

	for (const char *s = strcmp(y->text, "0") ? y->text : "0s"; *s;) {
		size_t i = 0;

		if (!read_decimal(&s, &value))
			return false;
		while (i < GN_ARRAY_LEN(units) && strncmp(s, units[i].name, strlen(units[i].name)))
			i++;
		if (i == GN_ARRAY_LEN(units))
			return false;
		s += strlen(units[i].name);
		sum += value * units[i].ns;
	}
	return *y->text && sum < 9e18L && snprintf(ret, VALUE_TEXT, "%.0Lfns", sum);
}

/* All units are powers of 1024, whether they are written k, kb or kib. */
static bool convert_bytes(const struct gn_yaml *y, char ret[VALUE_TEXT])
{
	static const char prefixes[] = "kmgtp";
	const char *s = y->text;
	long double value;

	if (convert_integer(y, ret))
		return true;
	if (!read_decimal(&s, &value))
		return false;
	s += *s == ' ';
	const char *prefix = *s ? strchr(prefixes, tolower((unsigned char)*s)) : NULL;

	if (prefix) {
		value *= (long double)(UINT64_C(1024) << 10 * (prefix - prefixes));
		s += strcasecmp(s + 1, "ib") ? 1 : 2;
	}
	return (!*s || !strcasecmp(s, "b")) && value < 9e18L &&
	       snprintf(ret, VALUE_TEXT, "%" PRId64, (int64_t)value);
}

static const struct type {
	const char *description;
	bool (*convert)(const struct gn_yaml *y, char ret[VALUE_TEXT]);
	enum gn_yaml_kind kind;
	bool is_string;
} types[] = {
	[GN_MODEL_STRING] = { "a string", NULL, GN_YAML_SCALAR, true },
	[GN_MODEL_BOOLEAN] = { "true or false", convert_boolean, GN_YAML_SCALAR, false },
	[GN_MODEL_INTEGER] = { "an integer", convert_integer, GN_YAML_SCALAR, false },
	[GN_MODEL_NUMBER] = { "a number", convert_number, GN_YAML_SCALAR, false },
	[GN_MODEL_DURATION] = { "a duration such as 1m30s", convert_duration, GN_YAML_SCALAR, true },
	[GN_MODEL_BYTES] = { "a size such as 512m", convert_bytes, GN_YAML_SCALAR, false },
	[GN_MODEL_MODE] = { "an octal mode such as 0440", convert_mode, GN_YAML_SCALAR, true },
	[GN_MODEL_PATH] = { "a path", NULL, GN_YAML_SCALAR, true },
	[GN_MODEL_LIST] = { "a list", NULL, GN_YAML_LIST, false },
	[GN_MODEL_MAP] = { "a map", NULL, GN_YAML_MAP, false },
	[GN_MODEL_LIMIT] = { "an integer or a map of soft and hard", convert_integer, GN_YAML_SCALAR, false },
};

static bool is_url(const char *path)
{
	return strstr(path, "://") || !strncmp(path, "service:", 8) || !strncmp(path, "git@", 4) ||
	       !strncmp(path, "github.com/", 11);
}

static void convert_scalar(const struct gn_model_scope *s, const struct gn_model_rule *rule,
			   struct gn_yaml *y, const char *name)
{
	const struct type *type = &types[rule->type];
	char text[VALUE_TEXT];

	if (type->convert && !type->convert(y, text))
		gn_model_fail(s->loader, y->loc, "\"%s\" must be %s, not \"%.60s\"", name, type->description,
			      y->text);
	if (rule->choices && (strchr(y->text, ' ') || !gn_has_word(rule->choices, y->text)))
		gn_model_fail(s->loader, y->loc, "\"%s\" cannot be \"%.60s\"; the choices are: %s", name,
			      y->text, rule->choices);
	if (type->convert)
		y->text = gn_model_slice(s->loader, y->loc, text, strlen(text));
	if (rule->type == GN_MODEL_PATH && !is_url(y->text))
		y->text = gn_model_path(s, y->loc, y->text);
	y->quoted = type->is_string;
}

void gn_model_convert(const struct gn_model_scope *s, const struct gn_model_rule *rule, struct gn_yaml *y,
		      const char *name)
{
	if (!rule || y->tag == GN_YAML_RESET ||
	    (gn_yaml_is_null(y) && y->key && (*rule->keys != '*' || rule->type != GN_MODEL_MAP)))
		return;
	if (gn_yaml_is_null(y) && !y->key)
		gn_model_fail(s->loader, y->loc, "an entry of \"%s\" is empty", name);
	if (gn_yaml_is_null(y)) /* a name without settings, such as that of a volume */
		gn_model_become(s->loader, y, GN_YAML_MAP);
	if (rule->short_key && y->text)
		gn_model_put(s->loader, y, rule->short_key, gn_model_become(s->loader, y, GN_YAML_MAP));
	if (rule->rewrite)
		rule->rewrite(s, y);
	if (y->kind != types[rule->type].kind && (rule->type != GN_MODEL_LIMIT || y->kind != GN_YAML_MAP))
		gn_model_fail(s->loader, y->loc, "%s\"%s\" must be %s", y->key ? "" : "an entry of ", name,
			      types[rule->type].description);
	if (y->kind == GN_YAML_SCALAR)
		convert_scalar(s, rule, y, name);
	GN_EACH (child, y)
		gn_model_convert(s, gn_model_rule_of(rule, child->key), child,
				 child->key ? child->key : name);
}
