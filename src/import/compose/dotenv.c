/* SPDX-License-Identifier: MIT */
/* Reads .env and the files of `env_file` and `label_file` (Compose specification, "Env_file format"). */
#include <ctype.h>
#include <string.h>

#include "import/compose/loader.h"
#include "util/utf8.h"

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

struct gn_yaml *gn_model_read_environment(const struct gn_model_scope *s, const struct gn_yaml *files,
					  struct gn_location at)
{
	struct gn_model_loader *l = s->loader;
	struct gn_yaml *all = gn_model_node(l, GN_YAML_MAP, at);
	const char *standard = gn_model_path(s, at, ".env");

	GN_EACH (file, files)
		gn_model_read_dotenv(s, file->loc, file->text, false, all);
	if (!files && gn_model_exists(l, standard))
		gn_model_read_dotenv(s, at, standard, false, all);
	GN_EACH (y, s->variables)
		gn_model_set(l, all, y->key, y->text);
	return all;
}
