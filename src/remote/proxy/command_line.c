/* SPDX-License-Identifier: MIT */
/* Builds the JSON body of an RPC request from the command-line arguments of `gossipnet rpc`. */
#include <string.h>

#include "remote/proxy/client.h"

static json_t *bytes_of_file(const char *path, struct gn_err *err)
{
	GN_CLEANUP(gn_fclose_p)
	FILE *f = strcmp(path, "-") ? fopen(path, "re") : fdopen(dup(STDIN_FILENO), "r");
	GN_CLEANUP(gn_free_p) char *bytes = NULL;
	size_t n = 0;
	int r = f ? gn_slurp(f, GN_RPC_FILE_MAX, &bytes, &n) : -errno;

	if (r == 0)
		return gn_bytes_as_base64(bytes, n);
	gn_fail(err, r, "cannot read %s: %s", path,
		r == -EFBIG ? "the method \"put\" accepts at most 32 MiB" : strerror(-r));
	return NULL;
}

static json_t *with_items(json_t *earlier, const char *text)
{
	json_t *list = earlier ? json_incref(earlier) : json_array();

	for (size_t n; *text; text += n + (text[n] == ',')) {
		n = strcspn(text, ",");
		gn_json_add(list, NULL, json_stringn(text, n));
	}
	return list;
}

static json_t *with_variable(json_t *earlier, const char *text, struct gn_err *err)
{
	json_auto_t *variables = earlier ? json_incref(earlier) : json_object();
	const size_t n = strcspn(text, "=");
	GN_CLEANUP(gn_free_p) char *name = gn_strndup(text, n);

	if (text[n] && json_object_set_new(variables, name, json_string(text + n + 1)) == 0)
		return json_incref(variables);
	gn_fail(err, -EINVAL, "expected env=NAME=VALUE, once for each variable");
	return NULL;
}

/* @earlier is the value that previous words gave to the same argument, or NULL. */
static json_t *value_of(enum gn_rpc_type type, const char *text, json_t *earlier, struct gn_err *err)
{
	uint64_t number;

	switch (type) {
	case GN_RPC_BYTES:
		if (*text == '@')
			return bytes_of_file(text + 1, err);
		return gn_bytes_as_base64(text, strlen(text));
	case GN_RPC_STRINGS:
		return with_items(earlier, text);
	case GN_RPC_VARIABLES:
		return with_variable(earlier, text, err);
	case GN_RPC_COUNT:
		if (gn_parse_u64(text, &number))
			return json_integer((json_int_t)number);
		break;
	case GN_RPC_STRING:
	case GN_RPC_PATH:
		break;
	}
	return json_string(text);
}

static int parse_word(const struct gn_rpc_method *m, const char *word, json_t *arguments, struct gn_err *err)
{
	const int n = (int)strcspn(word, "=");
	json_auto_t *as_text = json_string(word);
	char name[64];

	if (!as_text)
		return gn_fail(err, -EINVAL, "an argument is not valid UTF-8");
	if (!word[n] && m->parameters->name)
		return gn_fail(err, -EINVAL,
			       "invalid argument \"%s\"; expected KEY=VALUE, such "
			       "as %s=..., or one JSON object",
			       word, m->parameters->name);
	snprintf(name, sizeof(name), "%.*s", n, word);
	const struct gn_rpc_parameter *p = gn_rpc_parameter_find(m, name, err);
	json_t *earlier = json_object_get(arguments, name);

	if (!p)
		return -EINVAL;
	if (earlier && p->type != GN_RPC_STRINGS && p->type != GN_RPC_VARIABLES)
		return gn_fail(err, -EINVAL, "the argument %s is given twice", name);
	gn_fail(err, 0, "out of memory"); /* unless value_of() gives another reason */
	json_t *value = value_of(p->type, word + n + 1, earlier, err);

	return json_object_set_new(arguments, name, value) < 0 ? -EINVAL : 0;
}

int gn_rpc_body_from_args(const struct gn_rpc_method *m, char *const *words, size_t n, char **ret,
			  struct gn_err *err)
{
	const bool is_json = n == 1 && words[0][strspn(words[0], " \t\n")] == '{';
	json_auto_t *arguments = json_object();
	json_auto_t *checked = NULL;
	int r = 0;

	for (size_t i = 0; !is_json && r == 0 && i < n; i++)
		r = parse_word(m, words[i], arguments, err);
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
