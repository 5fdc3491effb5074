/* SPDX-License-Identifier: MIT */
/* `gossipnet rpc`: make one remote procedure call through an AMQP broker, and print the reply. */
#include <string.h>

#include "cmd/cmd.h"
#include "remote/proxy/client.h"
#include "remote/proxy/methods.h"
#include "remote/proxy/proxy.h"
#include "util/base64.h"
#include "util/log.h"
#include "util/save.h"

enum { STATUS_NEGATIVE = 3, STATUS_NOT_SENT = 4, STATUS_NO_ANSWER = 5 };

static int write_json(const void *result, FILE *f, struct gn_err *err GN_UNUSED)
{
	json_dumpf(result, f, JSON_ENCODE_ANY);
	putc('\n', f);
	return 0;
}

static int write_bytes(const void *result, FILE *f, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *bytes = malloc(json_string_length(result) + 1);
	const char *text = json_string_value(result);

	if (!bytes)
		return gn_fail(err, -ENOMEM, "out of memory");
	const ssize_t n = text ? gn_bytes_from_base64(text, bytes) : -1;

	if (n < 0)
		return gn_fail(err, -EBADMSG, "the proxy's reply is not valid base64");
	fwrite(bytes, 1, (size_t)n, f);
	return 0;
}

/* Check whether @result reports a failed command or a rejected job. */
static bool is_negative(const json_t *result)
{
	return json_is_true(json_object_get(result, "error")) || json_is_false(json_array_get(result, 0));
}

static int call(const struct gn_options *o, const struct gn_rpc_request *q, bool as_bytes, struct gn_err *err)
{
	GN_CLEANUP(gn_proxy_config_done) struct gn_proxy_config config = { 0 };
	GN_CLEANUP(gn_broker_free_p) struct gn_broker *broker = NULL;
	json_auto_t *result = NULL;
	int r = gn_options_load_proxy(o, &config, err);

	if (r == 0)
		r = gn_broker_new(&config.broker, &broker, err);
	if (r == 0)
		r = gn_rpc_call(broker, q, &result, err);
	if (r == -EHOSTUNREACH || r == -ETIMEDOUT) {
		gn_log(GN_LOG_ERROR, "%s", err->text);
		return r == -ETIMEDOUT ? STATUS_NO_ANSWER : STATUS_NOT_SENT;
	}
	if (r == 0)
		r = gn_save(o->output ? o->output : "-", as_bytes ? write_bytes : write_json, result, err);
	return r == 0 && is_negative(result) ? STATUS_NEGATIVE : r;
}

int cmd_rpc(const struct gn_options *o, int argc, char **argv, struct gn_err *err)
{
	struct gn_rpc_request q = { .machine = argv[1],
				    .method = argv[2],
				    .timeout = o->timeout ? o->timeout : 60 * GN_SEC };
	const struct gn_rpc_method *method = gn_rpc_method_find(q.method, err);
	const char *name_error = gn_rpc_machine_error(q.machine);
	GN_CLEANUP(gn_free_p) char *body = NULL;

	if (name_error)
		return gn_fail(err, -EINVAL, "a machine name %s", name_error);
	int r = method ? gn_rpc_body_from_args(method, argv + 3, (size_t)argc - 3, &body, err) : -EINVAL;

	q.body = body;
	return r < 0 ? r : call(o, &q, o->output && !strcmp(method->name, "get"), err);
}
