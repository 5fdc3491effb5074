/* SPDX-License-Identifier: MIT */
/* Finds and expands variables such as $NAME in the templates of an exchange. */
#include "topo/exchange.h"

#include <ctype.h>
#include <string.h>

#include "util/util.h"

/* Return whether the @left bytes at @dollar begin with the variable @name. */
static bool is_variable(const char *dollar, size_t left, const char *name)
{
	const size_t n = strlen(name);

	return left > n && !memcmp(dollar + 1, name, n) &&
	       (left == 1 + n || (!isalnum((unsigned char)dollar[1 + n]) && dollar[1 + n] != '_'));
}

bool gn_template_uses(const char *text, const char *name)
{
	for (; text && (text = strchr(text, '$')); text++)
		if (is_variable(text, strlen(text), name))
			return true;
	return false;
}

const char *gn_variable(const struct gn_named_text *variables, const char *name)
{
	while (variables->name && strcmp(variables->name, name))
		variables++;
	return variables->text;
}

void gn_template_write(const char *text, size_t n, const struct gn_named_text *variables, FILE *f)
{
	const char *const end = text + n;

	for (const char *dollar; (dollar = memchr(text, '$', (size_t)(end - text)));) {
		const struct gn_named_text *v = variables;

		while (v->name && !is_variable(dollar, (size_t)(end - dollar), v->name))
			v++;
		fwrite(text, 1, (size_t)(dollar - text), f);
		fputs(v->name ? v->text : "$", f);
		text = dollar + 1 + (v->name ? strlen(v->name) : 0);
	}
	fwrite(text, 1, (size_t)(end - text), f);
}

char *gn_template_expand(const char *text, const struct gn_named_text *variables)
{
	struct gn_string s;

	gn_template_write(text, strlen(text), variables, gn_string_begin(&s));
	return gn_string_finish(&s);
}

char *gn_payload_expand(const struct gn_exchange_plan *plan, const struct gn_named_text *variables,
			size_t *ret_n)
{
	char *const bytes = gn_template_expand(plan->send ? plan->send : "", variables), *to = bytes;

	/* The values of variables contain no backslash. */
	for (const char *at = bytes; *at; to++) {
		const bool is_escape = plan->sends_bytes && *at == '\\';

		*to = is_escape ? (char)strtoul((char[]){ at[2], at[3], '\0' }, NULL, 16) : *at;
		at += is_escape ? strlen("\\x00") : 1;
	}
	*ret_n = (size_t)(to - bytes);
	return bytes;
}

static bool any_uses(gn_strv texts, const char *name)
{
	for (; texts && *texts; texts++)
		if (gn_template_uses(*texts, name))
			return true;
	return false;
}

bool gn_exchange_uses(const struct gn_exchange_plan *plan, const char *name)
{
	const char *const texts[] = { plan->send, plan->expect, plan->url, plan->host, plan->end, plan->sql };

	if (plan->operation && strcmp(plan->operation, "read") && !strcmp(name, "VALUE"))
		return true;
	for (size_t i = 0; i < GN_ARRAY_LEN(texts); i++)
		if (gn_template_uses(texts[i], name))
			return true;
	return any_uses(plan->headers, name) || any_uses(plan->command, name);
}

char *gn_url_expand(const char *url, const struct gn_named_text *variables)
{
	const char *host = strchr(url, '/') + 2, *at = memrchr(host, '@', strcspn(host, "/?#"));

	host = at ? at + 1 : host;
	for (const struct gn_named_text *v = variables; *host == '$' && v->name; v++) {
		if (!is_variable(host, strlen(host), v->name) || !strchr(v->text, ':'))
			continue;
		GN_CLEANUP(gn_free_p)
		char *bracketed =
			gn_format("%.*s[%s]%s", (int)(host - url), url, v->text, host + 1 + strlen(v->name));

		return gn_template_expand(bracketed, variables);
	}
	return gn_template_expand(url, variables);
}
