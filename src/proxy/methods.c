/* SPDX-License-Identifier: MIT */
#include "proxy/methods.h"

#include <ctype.h>
#include <inttypes.h>
#include <limits.h>
#include <string.h>

#include "config/keys.h"
#include "proxy/bytes.h"

/* clang-format off */
#define MUST(name, type) { name, GN_RPC_##type, false }
#define MAY(name, type)  { name, GN_RPC_##type, true }

static const struct gn_rpc_method methods[GN_RPC_METHODS] = {
	{ GN_RPC_RUN,            "run",          { MUST("cmd", TEXT), MAY("env", VARIABLES) } },
	{ GN_RPC_PUT,            "put",          { MUST("src_bytes", BYTES), MUST("dest", PATH) } },
	{ GN_RPC_GET,            "get",          { MUST("src", PATH) } },
	{ GN_RPC_CD,             "cd",           { MUST("dirname", PATH) } },
	{ GN_RPC_GETCWD,         "getcwd",       { { 0 } } },
	{ GN_RPC_LS,             "ls",           { MAY("dirname", TEXT) } },
	{ GN_RPC_MKDIR,          "mkdir",        { MUST("d", PATH), MAY("args", TEXT) } },
	{ GN_RPC_RM,             "rm",           { MUST("filename", PATH) } },
	{ GN_RPC_RMDIR,          "rmdir",        { MUST("dirname", PATH) } },
	{ GN_RPC_MV,             "mv",           { MUST("src", PATH), MUST("dest", PATH) } },
	{ GN_RPC_CP,             "cp",           { MUST("src", PATH), MUST("dest", PATH), MAY("args", TEXT) } },
	{ GN_RPC_SUBMIT_JOB,     "submitJob",    { MUST("num_nodes", COUNT), MUST("requested_walltime", TEXT),
						   MUST("directory", TEXT), MUST("executable", PATH) } },
	{ GN_RPC_GET_JOB_STATUS, "getJobStatus", { MUST("queue_id", TEXTS) } },
	{ GN_RPC_CANCEL_JOB,     "cancelJob",    { MUST("queue_id", TEXT) } },
	{ GN_RPC_GETSTATUS,      "getstatus",    { { 0 } } },
};
/* clang-format on */

const struct gn_rpc_method *gn_rpc_method_find(const char *name, struct gn_err *err)
{
	struct gn_list all = { .n = 0 };

	for (size_t i = 0; i < GN_ARRAY_LEN(methods); i++) {
		if (!strcmp(methods[i].name, name))
			return &methods[i];
		gn_list_add(&all, methods[i].name);
	}
	gn_fail(err, -EINVAL, "unknown method \"%.64s\": there are %s", name, all.text);
	return NULL;
}

const struct gn_rpc_parameter *gn_rpc_parameter_find(const struct gn_rpc_method *m, const char *name,
						     struct gn_err *err)
{
	struct gn_list all = { .n = 0 };

	for (const struct gn_rpc_parameter *p = m->parameters; p->name; p++) {
		if (!strcmp(p->name, name))
			return p;
		gn_list_add(&all, p->name);
	}
	gn_fail(err, -EINVAL, "unknown argument \"%.64s\": %s takes %s", name, m->name,
		all.n ? all.text : "none");
	return NULL;
}

const char *gn_rpc_machine_mistake(const char *name)
{
	return strchr(name, '.') ? "may not have a dot" : gn_name_mistake(name);
}

/* ---- arguments ---- */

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
	const ssize_t n = json_is_string(value) ? gn_bytes_of_base64(json_string_value(value), NULL) : -1;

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
	bool (*holds)(json_t *value);
	const char *words;
} types[] = {
	[GN_RPC_TEXT] = { is_text, "a text" },
	[GN_RPC_PATH] = { is_path, "a path of 1 to 4095 bytes" },
	[GN_RPC_BYTES] = { is_bytes, "at most 32 MiB, in base64" },
	[GN_RPC_COUNT] = { is_count, "a whole number from 1 to 1000000" },
	[GN_RPC_TEXTS] = { is_texts, "a list of texts" },
	[GN_RPC_VARIABLES] = { is_variables, "an object of texts, with names such as MY_VARIABLE" },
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
		if (!types[p->type].holds(value))
			return gn_fail(err, -EINVAL, "%s must be %s", p->name, types[p->type].words);
	}
	return 0;
}

/* A value takes a hundred times its bytes in memory, so a large body must not be one of many values. */
static bool is_crowded(const char *body, size_t n)
{
	size_t commas_and_brackets = 0;

	for (size_t i = 0; i < n; i++)
		commas_and_brackets += body[i] == ',' || body[i] == '[' || body[i] == '{';
	return commas_and_brackets > GN_RPC_REQUEST_MAX;
}

int gn_rpc_arguments_read(const struct gn_rpc_method *m, const char *body, size_t n, json_t **ret,
			  struct gn_err *err)
{
	const size_t max = m->id == GN_RPC_PUT ? GN_RPC_PUT_MAX : GN_RPC_REQUEST_MAX;
	json_error_t why;

	if (n > max)
		return gn_fail(err, -EINVAL, "the arguments have %zu bytes: %s takes %zu at most", n, m->name,
			       max);
	if (is_crowded(body, n))
		return gn_fail(err, -EINVAL, "the arguments have too many values: bytes travel in base64");
	json_auto_t *arguments = json_loadb(n ? body : "", n, JSON_DECODE_ANY, &why);

	if (!arguments && json_error_code(&why) == json_error_null_character)
		return gn_fail(err, -EINVAL, "a text may not hold \\u0000");
	if (!arguments)
		return gn_fail(err, -EINVAL, "the arguments are not JSON, at byte %d", why.position);
	int r = check(m, arguments, err);

	if (r == 0)
		*ret = json_incref(arguments);
	return r;
}

const char *gn_rpc_text(const json_t *arguments, const char *name)
{
	const char *text = json_string_value(json_object_get(arguments, name));

	return text ? text : "";
}

/* ---- results ---- */

json_t *gn_rpc_run_result(const json_t *arguments, const char *shell, json_t *output, json_t *errors,
			  int status)
{
	json_t *env = json_object_get(arguments, "env");

	return json_pack("{so so ss ss so so si sb s[ss] sb}", "stdout", output, "stderr", errors, "encoding",
			 "utf-8", "command", gn_rpc_text(arguments, "cmd"), "shell",
			 gn_bytes_as_text(shell, strlen(shell)), "env",
			 json_is_object(env) ? json_incref(env) : json_object(), "exited", status, "pty",
			 false, "hide", "stdout", "stderr", "error", status != 0);
}

/* Clients store these as texts, and compare them with "-". */
static json_t *seconds(int64_t s)
{
	return s < 0 ? json_string("-") : json_sprintf("%" PRId64, s);
}

json_t *gn_rpc_job_result(const struct gn_scheduled *job)
{
	char used[GN_WALLTIME_TEXT];

	return json_pack("[ssoo]", gn_scheduled_name(job->state),
			 gn_walltime_text(GN_MAX(job->run_s, 0), used), seconds(job->queued_s),
			 seconds(job->run_s));
}
