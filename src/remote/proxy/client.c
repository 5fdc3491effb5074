/* SPDX-License-Identifier: MIT */
#include "remote/proxy/client.h"

#include <string.h>

#include "config/units.h"
#include "remote/queue/messages.h"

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

enum { NAME_SIZE = 256 };

/* Connect and create the reply queue, whose name is stored in @ret. Return: 0; -ENOENT if no proxy serves
 * the machine; -Exxx. */
static int prepare(struct gn_broker *b, const char *machine, char ret[NAME_SIZE], struct gn_err *err)
{
	const struct gn_queue queue = { .name = ret, .kind = GN_QUEUE_EXCLUSIVE };
	struct gn_queue_counts counts;

	snprintf(ret, NAME_SIZE, GN_RPC_REPLY_QUEUE "%s%s", gn_random_id().text, gn_random_id().text);
	if (gn_broker_connect(b, err) < 0)
		return -ENOTCONN;
	int r = gn_broker_inspect(b, machine, &counts, err);

	if (r == 0)
		r = counts.consumers ? gn_broker_declare(b, &queue, err) : -ENOENT;
	return r < 0 ? r : gn_broker_consume(b, queue.name, 1, err);
}

int gn_rpc_publish(struct gn_broker *b, struct gn_amqp_message m, const char *body, bool in_chunks,
		   struct gn_err *err)
{
	m.content_type = GN_RPC_CONTENT_TYPE;
	m.content_encoding = GN_RPC_CONTENT_ENCODING;
	m.body = body;
	m.n = strlen(body);
	const int r = in_chunks ? gn_chunks_publish(b, m, GN_CHUNKS_SHORT_EXPIRY, err)
				: gn_broker_publish(b, &m, err);

	return r < 0 ? r : gn_broker_confirm(b, err);
}

static int send_request(struct gn_broker *b, const struct gn_rpc_request *q, const char *queue,
			bool in_chunks, struct gn_err *err)
{
	char key[NAME_SIZE];

	snprintf(key, sizeof(key), "%s.%s", q->machine, q->method);
	const struct gn_amqp_message m = { .exchange = GN_RPC_EXCHANGE,
					   .routing_key = key,
					   .reply_to = queue,
					   .correlation_id = queue,
					   .mandatory = true };

	return gn_rpc_publish(b, m, q->body, in_chunks, err);
}

static int read_answer(const struct gn_rpc_request *q, const struct gn_amqp_message *m, json_t **ret,
		       struct gn_err *err)
{
	if (!m->success || strcmp(m->success, "true"))
		return gn_fail(err, -EREMOTEIO,
			       "%s.%s: An error occurred; see the proxy's log for the reason", q->machine,
			       q->method);
	json_t *result = json_loadb(m->body, m->n, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);

	if (!result)
		return gn_fail(err, -EREMOTEIO, "%s.%s: the proxy's reply is not valid JSON", q->machine,
			       q->method);
	*ret = result;
	return 0;
}

static int fail_no_proxy(const struct gn_broker *b, const char *machine, struct gn_err *err)
{
	return gn_fail(err, -EHOSTUNREACH,
		       "no proxy serves the machine %s at %s; start gossipnet proxy for it", machine,
		       gn_broker_name(b));
}

/* Return: 0; -EHOSTUNREACH or -EMSGSIZE if the request was certainly not sent; another -Exxx if it may have
 * been. */
static int submit(struct gn_broker *b, const struct gn_rpc_request *q, bool in_chunks, struct gn_err *err)
{
	char queue[NAME_SIZE] = "";
	int r = prepare(b, q->machine, queue, err);

	if (r < 0)
		return r == -ENOENT ? fail_no_proxy(b, q->machine, err) : -EHOSTUNREACH;
	r = send_request(b, q, queue, in_chunks, err);
	if (r == -ENOENT)
		return fail_no_proxy(b, q->machine, err);
	return r == -EACCES || r == -EPROTO ? -EHOSTUNREACH : r;
}

int gn_rpc_call(struct gn_broker *b, const struct gn_rpc_request *q, json_t **ret, struct gn_err *err)
{
	GN_CLEANUP(gn_amqp_delivery_done) struct gn_amqp_delivery d = { 0 };
	GN_CLEANUP(gn_buffer_done) struct gn_buffer storage = { 0 };
	char limit[GN_UNIT_TEXT];
	int r = submit(b, q, false, err);

	/* Chunks are the last resort, because the original mproxy does not understand them. */
	if (r == -EMSGSIZE)
		r = submit(b, q, true, err);
	if (r == -EHOSTUNREACH || r == -EMSGSIZE)
		return -EHOSTUNREACH;
	r = r ? r : gn_broker_receive(b, gn_now() + q->timeout, &d, err);
	if (r == -EAGAIN)
		gn_fail(err, r, "no reply within %s (--timeout)",
			gn_unit_format(GN_QUANTITY_DURATION, q->timeout, limit));
	if (r < 0)
		return gn_wrap(err, -ETIMEDOUT, "the request %s.%s may still be executed", q->machine,
			       q->method);
	struct gn_amqp_message reply = d.message;

	r = gn_chunks_take(b, &reply, &storage, err);
	return r < 0 ? gn_wrap(err, -ETIMEDOUT, "the reply to %s.%s was lost", q->machine, q->method)
		     : read_answer(q, &reply, ret, err);
}
