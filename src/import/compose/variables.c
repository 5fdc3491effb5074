/* SPDX-License-Identifier: MIT */
/* Substitutes $NAME and ${NAME...} (Compose specification, "Interpolation"). */
#include <ctype.h>
#include <string.h>

#include "import/compose/loader.h"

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
