/* SPDX-License-Identifier: MIT */
/*
 * The proxy daemon, which executes each machine's RPC requests one at a time.
 *
 * A request is acknowledged only after its reply is sent. If the process dies earlier, the broker delivers
 * the request again and marks it as redelivered. Such a request gets a failure reply, so it is never
 * executed twice and its client does not wait forever.
 */
#include "remote/proxy/proxy.h"

#include <fcntl.h>
#include <string.h>

#include "config/units.h"
#include "remote/proxy/client.h"
#include "remote/proxy/methods.h"
#include "remote/queue/messages.h"
#include "util/log.h"
#include "util/printable.h"
#include "util/reaper.h"
#include "util/spawn.h"

#define STOP_POLL_INTERVAL (250 * GN_MSEC)
#define RETRY_AFTER	   (2 * GN_SEC)
#define QUEUE_EXPIRY	   (3600 * GN_SEC) /* of an unused queue; requests survive a restart of the proxy */

struct server {
	const struct gn_proxy_machine *config;
	const char *name;
	struct gn_broker *broker;
	int stop_fd;
	gn_time deadline;  /* of the current request */
	gn_time next_try;  /* earliest time to reconnect during a request */
	uint64_t answered; /* fingerprint() of the last answered request */
	struct gn_remote remote;
};

/* ---- the connection ---- */

static bool should_continue(void *server)
{
	const struct server *s = server;

	return !gn_wait_for(s->stop_fd, POLLIN, 0);
}

static enum gn_signals_request check_interrupt(void *server)
{
	return should_continue(server) ? GN_SIGNALS_NO_REQUEST : GN_SIGNALS_INTERRUPT;
}

/* An existing queue is used as it is, because mproxy leaves one with different properties behind. */
static int subscribe(struct server *s, struct gn_err *err)
{
	const struct gn_queue queue = { .name = s->name, .kind = GN_QUEUE_DURABLE, .expires = QUEUE_EXPIRY };
	struct gn_queue_counts counts = { 0 };
	char pattern[256];
	int r = gn_broker_inspect(s->broker, s->name, &counts, err);

	snprintf(pattern, sizeof(pattern), "%s.*", s->name);
	if (r == -ENOENT)
		r = gn_broker_declare(s->broker, &queue, err);
	r = r ? r : gn_broker_declare_topic(s->broker, GN_RPC_EXCHANGE, err);
	r = r ? r : gn_broker_bind(s->broker, s->name, GN_RPC_EXCHANGE, pattern, err);
	r = r ? r : gn_broker_consume(s->broker, s->name, 1, err);
	if (r < 0)
		return r;
	if (counts.consumers)
		gn_log(GN_LOG_WARNING,
		       "%s: another proxy also serves this machine and will receive some of its requests",
		       s->name);
	gn_log(GN_LOG_INFO, "%s: serving requests from %s", s->name, gn_broker_name(s->broker));
	return 0;
}

static int connect_once(struct server *s, struct gn_err *err)
{
	int r = gn_broker_connect(s->broker, err);

	return r < 0 ? r : subscribe(s, err);
}

static int reconnect(struct server *s, struct gn_err *err)
{
	const struct gn_cancel_check cancel = { should_continue, s };
	int r;

	do {
		r = gn_broker_reconnect(s->broker, &cancel, err);
		r = r ? r : subscribe(s, err);
	} while (r == -ENOTCONN || r == -EHOSTDOWN);
	return r;
}

/* Cancel callback while a request runs. It also reconnects, because a restarted broker drops new requests
 * until the queue is bound again. */
static bool keep_waiting_for_machine(void *server)
{
	struct server *s = server;
	struct gn_err ignored;

	if (gn_now() >= s->next_try && gn_broker_keep_alive(s->broker, &ignored) < 0) {
		connect_once(s, &ignored);
		s->next_try = gn_now() + RETRY_AFTER;
	}
	return should_continue(s) && gn_now() < s->deadline;
}

/* ---- a request ---- */

static bool has_reply_to(const struct gn_amqp_message *m)
{
	return m->reply_to && *m->reply_to;
}

static int check_envelope(const struct gn_amqp_delivery *d, struct gn_err *err)
{
	const struct gn_amqp_message *m = &d->message;

	if (!has_reply_to(m))
		return gn_fail(err, -EINVAL,
			       "the request's AMQP property reply_to is "
			       "missing, so the request was not executed");
	if (!m->content_type || strcasecmp(m->content_type, GN_RPC_CONTENT_TYPE))
		return gn_fail(err, -EINVAL, "content_type must be " GN_RPC_CONTENT_TYPE);
	if (!m->content_encoding || strcasecmp(m->content_encoding, GN_RPC_CONTENT_ENCODING))
		return gn_fail(err, -EINVAL, "content_encoding must be " GN_RPC_CONTENT_ENCODING);
	if (d->redeliveries)
		return gn_fail(err, -EALREADY,
			       "the request was redelivered and may have run already; not repeating it");
	return 0;
}

static int call(struct server *s, const struct gn_rpc_method *method, const json_t *arguments, json_t **ret,
		struct gn_err *err)
{
	char limit[GN_UNIT_TEXT];

	s->deadline = gn_now() + s->config->timeout;
	int r = gn_remote_call(&s->remote, method, arguments, ret, err);

	if (r != -ECANCELED)
		return r;
	if (!should_continue(s))
		return gn_fail(err, r, "request canceled because the proxy is shutting down");
	return gn_fail(err, r, "request canceled after the machine's timeout of %s",
		       gn_unit_format(GN_QUANTITY_DURATION, s->config->timeout, limit));
}

/* Return: the result as JSON text that the caller frees, or NULL with an error in @err. */
static char *execute_request(struct server *s, const struct gn_amqp_delivery *d, struct gn_err *err)
{
	const char *dot = strchr(d->message.routing_key, '.');
	const struct gn_rpc_method *method = gn_rpc_method_find(dot ? dot + 1 : "", err);
	json_auto_t *arguments = NULL;
	json_auto_t *result = NULL;
	GN_CLEANUP(gn_buffer_done) struct gn_buffer storage = { 0 };
	struct gn_amqp_message m = d->message;

	if (!method || check_envelope(d, err) < 0 || gn_chunks_take(s->broker, &m, &storage, err) < 0 ||
	    gn_rpc_arguments_read(method, m.body, m.n, &arguments, err) < 0)
		return NULL;
	gn_log(GN_LOG_DEBUG, "%s.%s", s->name, method->name);
	if (call(s, method, arguments, &result, err) < 0)
		return NULL;
	char *text = json_dumps(result, JSON_ENCODE_ANY);

	if (!text)
		gn_fail(err, -ENOMEM, "out of memory");
	return text;
}

static void name_request(const struct gn_amqp_message *request, const char *what, struct gn_err *err)
{
	gn_wrap(err, 0, "%s %s", request->routing_key, what);
	gn_make_printable(err->text);
}

/* If sending the result fails, it may be too large for the broker. `gossipnet rpc` then gets it in chunks,
 * and other clients get a failure reply after a second attempt. Return: 0, or the error of reconnect(). */
static int answer(struct server *s, const struct gn_amqp_message *request, const char *result,
		  struct gn_err *err)
{
	const char *const tries[] = { result, result, NULL };
	const bool reads_chunks = !strncmp(request->reply_to, GN_RPC_REPLY_QUEUE, strlen(GN_RPC_REPLY_QUEUE));
	int r = 0;

	for (size_t i = 0; r == 0 && i < GN_ARRAY_LEN(tries); i++) {
		const struct gn_amqp_message m = { .routing_key = request->reply_to,
						   .correlation_id = request->correlation_id,
						   .success = tries[i] ? "true" : "false" };

		if (!gn_rpc_publish(s->broker, m, tries[i] ? tries[i] : GN_RPC_FAILURE, i && reads_chunks,
				    err))
			break;
		name_request(request, "could not be answered", err);
		r = reconnect(s, err);
	}
	return r;
}

static uint64_t fingerprint(const struct gn_amqp_message *m)
{
	const char *const texts[] = { m->routing_key, m->reply_to, m->correlation_id };
	uint64_t h = GN_HASH_START;

	for (size_t i = 0; i < GN_ARRAY_LEN(texts); i++)
		if (texts[i])
			h = gn_hash_bytes(h, texts[i], strlen(texts[i]) + 1);
	return h;
}

static int handle(struct server *s, const struct gn_amqp_delivery *d, struct gn_err *err)
{
	if (d->redeliveries && fingerprint(&d->message) == s->answered)
		return 0; /* the reply was sent; only the acknowledgment was lost */
	GN_CLEANUP(gn_free_p) char *result = execute_request(s, d, err);

	if (!result) {
		name_request(&d->message, "failed", err);
		gn_log(GN_LOG_ERROR, "%s", err->text);
	}
	s->answered = fingerprint(&d->message);
	return has_reply_to(&d->message) ? answer(s, &d->message, result, err) : 0;
}

static int serve_next(struct server *s, struct gn_err *err)
{
	GN_CLEANUP(gn_amqp_delivery_done) struct gn_amqp_delivery d = { 0 };
	int r = gn_broker_receive(s->broker, gn_now() + STOP_POLL_INTERVAL, &d, err);

	r = r ? r : handle(s, &d, err);
	/* Unsubscribe first: the acknowledgment would deliver the next request, which the next proxy would
	 * have to reject as redelivered. */
	if (r == 0 && !should_continue(s))
		r = gn_broker_cancel(s->broker, err);
	r = r ? r : gn_broker_acknowledge(s->broker, &d, err);
	if (r == -ENOTCONN || r == -EPROTO)
		return reconnect(s, err);
	return r == -EAGAIN ? 0 : r;
}

/* Connect @broker and serve the requests for machine @m until @stop_fd becomes readable or is closed.
 * Failed requests are logged. Return: 0, or -Exxx if the broker refuses the connection or a request. */
static int serve_machine(struct gn_broker *broker, const struct gn_proxy_machine *m, int stop_fd,
			 struct gn_err *err)
{
	struct server s = {
		.config = m,
		.name = m->machine.name,
		.broker = broker,
		.stop_fd = stop_fd,
		.remote = { .machine = m->machine,
			    .is_dummy = m->type == GN_PROXY_DUMMY,
			    .lists_long = m->type == GN_PROXY_OPENSSH,
			    .local_directory = m->local_directory },
	};
	const struct gn_cancel_check cancel = { keep_waiting_for_machine, &s };

	gn_broker_set_interrupt(broker, check_interrupt, &s);
	int r = connect_once(&s, err);

	s.remote.machine.cancel = &cancel;
	if (r == -ENOTCONN || r == -EHOSTDOWN)
		r = reconnect(&s, err);
	while (r == 0 && should_continue(&s))
		r = serve_next(&s, err);
	gn_broker_disconnect(broker);
	gn_broker_set_interrupt(broker, NULL, NULL);
	return r == -ECANCELED ? 0 : r;
}

/* The servers run while this process holds @lifeline[1] open, so they shut down cleanly however this
 * process ends. */
static pid_t start_server(struct gn_broker *broker, const struct gn_proxy_machine *m, const int lifeline[2],
			  struct gn_err *err)
{
	const pid_t pid = gn_spawn(&(struct gn_spawn_options){ .name = "a proxy server process" }, err);

	if (pid)
		return pid;
	close(lifeline[1]);
	int r = serve_machine(broker, m, lifeline[0], err);

	if (r < 0)
		gn_log(GN_LOG_ERROR, "%s: %s", m->machine.name, err->text);
	exit(r < 0);
}

static int run_servers(const struct gn_proxy_config *c, struct gn_broker *broker, struct gn_err *err)
{
	GN_CLEANUP(gn_signals_close) struct gn_signals signals = GN_SIGNALS_NONE;
	GN_CLEANUP(gn_free_p) pid_t *servers = gn_alloc(c->n, sizeof(*servers));
	int lifeline[2], status;

	if (pipe2(lifeline, O_CLOEXEC) < 0)
		return gn_fail(err, -errno, "cannot start the proxy: %m");
	int r = gn_signals_open(&signals, err);

	for (size_t i = 0; r == 0 && i < c->n; i++) {
		servers[i] = start_server(broker, &c->machines[i], lifeline, err);
		r = GN_MIN(servers[i], 0);
	}
	const int ended = r ? r : gn_reap_any(servers, c->n, &signals, GN_NEVER, &status);

	if (ended >= 0)
		r = gn_fail(err, -ECHILD, "the server process for machine %s has exited; stopping the proxy",
			    c->machines[ended].machine.name);
	close(lifeline[0]);
	close(lifeline[1]);
	gn_reap_all(servers, c->n, &signals, GN_NEVER);
	for (size_t i = 0; i < c->n; i++) /* some remain if the user has asked a second time */
		gn_kill_and_reap(servers[i]);
	return r;
}

int gn_proxy_run(const struct gn_proxy_config *c, struct gn_err *err)
{
	GN_CLEANUP(gn_broker_free_p) struct gn_broker *broker = NULL;
	int r = gn_broker_new(&c->broker, &broker, err);

	/* Test the connection first, so that a wrong address or password is reported once and not by every
	 * server. */
	r = r ? r : gn_broker_connect(broker, err);
	if (r < 0)
		return r;
	gn_broker_disconnect(broker);
	return run_servers(c, broker, err);
}
