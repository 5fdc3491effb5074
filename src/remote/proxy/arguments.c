/* SPDX-License-Identifier: MIT */
/* Validates the JSON arguments of an RPC request against the parameters of its method. */
#include <ctype.h>
#include <string.h>

#include "remote/proxy/methods.h"
#include "util/base64.h"

const struct gn_rpc_parameter *gn_rpc_parameter_find(const struct gn_rpc_method *m, const char *name,
						     struct gn_err *err)
{
	struct gn_word_list all = { .n = 0 };

	for (const struct gn_rpc_parameter *p = m->parameters; p->name; p++) {
		if (!strcmp(p->name, name))
			return p;
		gn_word_list_add(&all, p->name);
	}
	gn_fail(err, -EINVAL, "unknown argument \"%.64s\"; %s takes %s", name, m->name,
		all.n ? all.text : "no arguments");
	return NULL;
}

static bool is_text(json_t *value)
{
	return json_is_string(value);
}

static bool is_path(json_t *value)
{
	return json_string_length(value) > 0 && json_string_length(value) < PATH_MAX;
}

static bool is_bytes(json_t *value)
{
	const ssize_t n = json_is_string(value) ? gn_bytes_from_base64(json_string_value(value), NULL) : -1;

	return n >= 0 && n <= GN_RPC_FILE_MAX;
}

static bool is_count(json_t *value)
{
	return json_integer_value(value) >= 1 && json_integer_value(value) <= 1000000;
}

static bool is_texts(json_t *value)
{
	for (size_t i = 0; i < json_array_size(value); i++)
		if (!is_text(json_array_get(value, i)))
			return false;
	return json_is_array(value);
}

static bool is_variable_name(const char *name)
{
	for (const char *c = name; *c; c++)
		if (!isalnum((unsigned char)*c) && *c != '_')
			return false;
	return *name && !isdigit((unsigned char)*name);
}

static bool is_variables(json_t *value)
{
	for (void *i = json_object_iter(value); i; i = json_object_iter_next(value, i))
		if (!is_variable_name(json_object_iter_key(i)) || !is_text(json_object_iter_value(i)))
			return false;
	return json_is_object(value);
}

static const struct {
	bool (*is_valid)(json_t *value);
	const char *description;
} types[] = {
	[GN_RPC_STRING] = { is_text, "a string" },
	[GN_RPC_PATH] = { is_path, "a path of 1 to 4095 bytes" },
	[GN_RPC_BYTES] = { is_bytes, "base64 data of at most 32 MiB" },
	[GN_RPC_COUNT] = { is_count, "an integer from 1 to 1000000" },
	[GN_RPC_STRINGS] = { is_texts, "a list of strings" },
	[GN_RPC_VARIABLES] = { is_variables, "an object that maps names such as MY_VARIABLE to strings" },
};

static int check(const struct gn_rpc_method *m, json_t *arguments, struct gn_err *err)
{
	if (!json_is_object(arguments))
		return gn_fail(err, -EINVAL, "the arguments must be a JSON object");
	for (void *i = json_object_iter(arguments); i; i = json_object_iter_next(arguments, i))
		if (!gn_rpc_parameter_find(m, json_object_iter_key(i), err))
			return -EINVAL;
	for (const struct gn_rpc_parameter *p = m->parameters; p->name; p++) {
		json_t *value = json_object_get(arguments, p->name);

		if (p->optional && (!value || json_is_null(value)))
			continue;
		if (!value)
			return gn_fail(err, -EINVAL, "%s needs the argument %s", m->name, p->name);
		if (!types[p->type].is_valid(value))
			return gn_fail(err, -EINVAL, "the argument %s must be %s", p->name,
				       types[p->type].description);
	}
	return 0;
}

/* A parsed JSON value needs about a hundred times its size in memory, so limit the number of values in a
 * large body. */
static bool has_too_many_values(const char *body, size_t n)
{
	size_t commas_and_brackets = 0;

	for (size_t i = 0; i < n; i++)
		commas_and_brackets += body[i] == ',' || body[i] == '[' || body[i] == '{';
	return commas_and_brackets > GN_RPC_REQUEST_MAX;
}

int gn_rpc_arguments_read(const struct gn_rpc_method *m, const char *body, size_t n, json_t **ret,
			  struct gn_err *err)
{
	const size_t max = !strcmp(m->name, "put") ? GN_RPC_PUT_MAX : GN_RPC_REQUEST_MAX;
	json_error_t why;

	if (n > max)
		return gn_fail(err, -EINVAL, "the arguments are %zu bytes long, but %s accepts at most %zu",
			       n, m->name, max);
	if (has_too_many_values(body, n))
		return gn_fail(err, -EINVAL,
			       "the arguments contain too many JSON values; send "
			       "binary data as a base64 string");
	json_auto_t *arguments = json_loadb(n ? body : "", n, JSON_DECODE_ANY, &why);

	if (!arguments && json_error_code(&why) == json_error_null_character)
		return gn_fail(err, -EINVAL, "a string argument must not contain \\u0000");
	if (!arguments)
		return gn_fail(err, -EINVAL, "the arguments are not valid JSON (error at byte %d)",
			       why.position);
	int r = check(m, arguments, err);

	if (r == 0)
		*ret = json_incref(arguments);
	return r;
}
