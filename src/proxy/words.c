/* SPDX-License-Identifier: MIT */
#include "proxy/words.h"

#include <string.h>

#include "config/units.h"
#include "proxy/bytes.h"

/* Those that return a value return NULL with a sentence. */

static json_t *made(json_t *value, struct gn_err *err)
{
	if (!value)
		gn_fail(err, -ENOMEM, "out of memory");
	return value;
}

static json_t *bytes_of_file(const char *path, struct gn_err *err)
{
	GN_CLEANUP(gn_fclose_p)
	FILE *f = strcmp(path, "-") ? fopen(path, "re") : fdopen(dup(STDIN_FILENO), "r");
	GN_CLEANUP(gn_free_p) char *bytes = NULL;
	size_t n = 0;
	int r = f ? gn_slurp(f, GN_RPC_FILE_MAX, &bytes, &n) : -errno;

	if (r == 0)
		return made(gn_bytes_as_base64(bytes, n), err);
	gn_fail(err, r, "%s: %s", path, r == -EFBIG ? "put takes 32 MiB at most" : strerror(-r));
	return NULL;
}

static json_t *with_items(json_t *earlier, const char *text)
{
	json_auto_t *list = earlier ? json_incref(earlier) : json_array();

	for (size_t n; *text; text += n + (text[n] == ',')) {
		n = strcspn(text, ",");
		if (json_array_append_new(list, json_stringn(text, n)) < 0)
			return NULL;
	}
	return json_incref(list);
}

static json_t *with_variable(json_t *earlier, const char *text, struct gn_err *err)
{
	json_auto_t *variables = earlier ? json_incref(earlier) : json_object();
	const size_t n = strcspn(text, "=");
	GN_CLEANUP(gn_free_p) char *name = strndup(text, n);

	if (text[n] && json_object_set_new(variables, name, json_string(text + n + 1)) == 0)
		return json_incref(variables);
	gn_fail(err, -EINVAL, "write env=NAME=VALUE, once for each variable");
	return NULL;
}

/* @earlier: what other words gave for the same argument, or NULL. */
static json_t *value_of(enum gn_rpc_type type, const char *text, json_t *earlier, struct gn_err *err)
{
	uint64_t number;

	switch (type) {
	case GN_RPC_BYTES:
		if (*text == '@')
			return bytes_of_file(text + 1, err);
		return made(gn_bytes_as_base64(text, strlen(text)), err);
	case GN_RPC_TEXTS:
		return made(with_items(earlier, text), err);
	case GN_RPC_VARIABLES:
		return with_variable(earlier, text, err);
	case GN_RPC_COUNT:
		if (gn_whole_parse(text, &number))
			return made(json_integer((json_int_t)number), err);
		break;
	case GN_RPC_TEXT:
	case GN_RPC_PATH:
		break;
	}
	return made(json_string(text), err);
}

static int take_word(const struct gn_rpc_method *m, const char *word, json_t *arguments, struct gn_err *err)
{
	const int n = (int)strcspn(word, "=");
	json_auto_t *as_text = json_string(word);
	char name[64];

	if (!as_text)
		return gn_fail(err, -EINVAL, "an argument is not UTF-8");
	if (!word[n] && m->parameters->name)
		return gn_fail(err, -EINVAL, "\"%s\": write KEY=VALUE, such as %s=..., or one JSON object",
			       word, m->parameters->name);
	snprintf(name, sizeof(name), "%.*s", n, word);
	const struct gn_rpc_parameter *p = gn_rpc_parameter_find(m, name, err);
	json_t *earlier = json_object_get(arguments, name);

	if (!p)
		return -EINVAL;
	if (earlier && p->type != GN_RPC_TEXTS && p->type != GN_RPC_VARIABLES)
		return gn_fail(err, -EINVAL, "%s is given twice", name);
	json_t *value = value_of(p->type, word + n + 1, earlier, err);

	if (!value)
		return -EINVAL;
	return json_object_set_new(arguments, name, value) < 0 ? gn_fail(err, -ENOMEM, "out of memory") : 0;
}

int gn_rpc_body_of_words(const struct gn_rpc_method *m, char *const *words, size_t n, char **ret,
			 struct gn_err *err)
{
	const bool is_json = n == 1 && words[0][strspn(words[0], " \t\n")] == '{';
	json_auto_t *arguments = json_object();
	json_auto_t *checked = NULL;
	int r = 0;

	for (size_t i = 0; !is_json && r == 0 && i < n; i++)
		r = take_word(m, words[i], arguments, err);
	if (r < 0)
		return r;
	GN_CLEANUP(gn_free_p) char *body = is_json ? gn_strdup(words[0]) : json_dumps(arguments, 0);

	if (!body)
		return gn_fail(err, -ENOMEM, "out of memory");
	r = gn_rpc_arguments_read(m, body, strlen(body), &checked, err);
	if (r == 0)
		*ret = gn_steal_ptr(&body);
	return r;
}
