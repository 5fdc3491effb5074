/* SPDX-License-Identifier: MIT */
/*
 * Exchanges through a driver: a long-lived program that receives operations and returns their results as
 * lines of JSON. gossipnet-driver(7) defines the protocol.
 *
 * A failure of the driver must not be taken for one of the service. While operations are in flight, the
 * driver therefore gets pings, which its read loop answers at once. A timeout counts against the service only
 * if the driver answered them promptly. Otherwise the request counts as unfinished.
 */
#include <fcntl.h>
#include <inttypes.h>
#include <stdarg.h>
#include <string.h>
#include <sys/wait.h>

#include "live/node/exchange/transport.h"
#include "live/node/sandbox/sandbox.h"
#include "util/json_span.h"

#define PING_INTERVAL (20 * GN_MSEC)
#define START_LIMIT   (60 * GN_SEC)
#define HANG_LIMIT    (10 * GN_SEC)

enum { SLOTS = 1 << 16, LINE_MIB = 64, LOG_MAX = 16 << 20, PIPE_SIZE = 1 << 20 };

struct driver_exchange {
	struct gn_transfer e;
	struct slot *slot;
	bool is_read, is_cas;
	char *steps; /* of a transaction, or NULL */
};

struct slot {
	uint64_t id;
	struct driver_exchange *exchange; /* NULL once it is over, and for a ping */
	bool is_answered;
};

struct gn_driver {
	struct gn_session *s;
	struct gn_event_loop *loop;
	pid_t pid;
	struct gn_descriptor input, output, errors; /* the driver's standard streams */
	struct gn_buffer unsent, line;
	char last_error[64]; /* the beginning of the latest line of the standard error */
	bool error_is_complete;
	size_t logged;
	struct gn_timer timer;
	uint64_t last_id, ping_id; /* ping_id: 0 unless a ping is unanswered */
	gn_time pinged;
	gn_time stalled; /* when a ping was last answered late */
	bool has_started;
	uint32_t in_flight;
	struct slot slots[SLOTS]; /* by id, modulo SLOTS */
};

/* ---- failure ---- */

/* Return: whether more may be waiting. */
static bool read_errors(struct gn_driver *d)
{
	char bytes[65536];
	const ssize_t n = read(d->errors.fd, bytes, sizeof(bytes));

	if (n == 0)
		gn_descriptor_watch(d->loop, &d->errors, 0);
	if (n > 0 && (d->logged += (size_t)n) <= LOG_MAX)
		gn_write_all(d->s->log, bytes, (size_t)n);
	for (ssize_t i = 0; i < n; i++) {
		if (d->error_is_complete && bytes[i] != '\n')
			*d->last_error = '\0';
		d->error_is_complete = bytes[i] == '\n';
		const size_t used = strlen(d->last_error);

		if (!d->error_is_complete && used < sizeof(d->last_error) - 1)
			memcpy(d->last_error + used, (char[]){ bytes[i], '\0' }, 2);
	}
	return n == sizeof(bytes);
}

static void on_errors(struct gn_descriptor *errors)
{
	read_errors(errors->context);
}

static void drain_errors(struct gn_driver *d)
{
	for (int i = 0; i < PIPE_SIZE / 65536 && read_errors(d); i++)
		;
}

/* End the driver, and with it the exchanges in flight, whose effect is then unknown. */
static GN_PRINTF(2, 3) void fail(struct gn_driver *d, const char *fmt, ...)
{
	char why[sizeof(d->s->failure)];
	va_list args;

	if (*d->s->failure)
		return;
	va_start(args, fmt);
	vsnprintf(why, sizeof(why), fmt, args);
	va_end(args);
	gn_session_fail(d->s, "its driver %s", why);
	if (d->pid > 0) {
		kill(d->pid, SIGKILL); /* the process group may not exist yet */
		kill(-d->pid, SIGKILL);
	}
	drain_errors(d);
	gn_descriptor_watch(d->loop, &d->input, 0);
	gn_descriptor_watch(d->loop, &d->output, 0);
	gn_timer_set(d->loop, &d->timer, GN_NEVER);
	for (struct slot *slot = d->slots; slot < d->slots + SLOTS; slot++) {
		if (!slot->exchange)
			continue;
		gn_exchange_fail_locally(&slot->exchange->e, "the driver failed");
		gn_exchange_finish(&slot->exchange->e);
	}
}

/* ---- requests ---- */

/* If the driver has closed its input, its exit or a ping will tell. */
static void on_writable(struct gn_descriptor *input)
{
	struct gn_driver *d = input->context;

	if (gn_buffer_write(&d->unsent, input->fd) < 0)
		d->unsent.n = 0;
	gn_descriptor_watch(d->loop, input, d->unsent.n ? EPOLLOUT : 0);
}

/* Send an operation with the further JSON @members. Return: its slot. */
static struct slot *send_line(struct gn_driver *d, const char *operation, const char *members)
{
	struct slot *slot;

	do
		slot = &d->slots[++d->last_id % SLOTS];
	while (slot->exchange || (d->ping_id && slot->id == d->ping_id));
	*slot = (struct slot){ .id = d->last_id };
	GN_CLEANUP(gn_free_p)
	char *line = gn_format("{\"id\":%" PRIu64 ",\"op\":\"%s\"%s}\n", slot->id, operation, members);

	if (!gn_buffer_add(&d->unsent, line, strlen(line), SIZE_MAX))
		gn_out_of_memory();
	if (!d->input.events)
		on_writable(&d->input);
	return slot;
}

static void ping(struct gn_driver *d)
{
	d->pinged = gn_now();
	d->ping_id = send_line(d, "ping", "")->id;
	d->s->is_waiting = true;
	gn_timer_set(d->loop, &d->timer, d->pinged + (d->has_started ? HANG_LIMIT : START_LIMIT));
}

/* Nothing needs an escape: the texts are our values, and the names and addresses of nodes. */
static void print_member(FILE *f, const char *name, const char *text)
{
	if (text)
		fprintf(f, ",\"%s\":\"%s\"", name, text);
}

static gn_dur time_allowed(const struct gn_transfer *e)
{
	return GN_MAX(e->deadline, e->started + GN_MSEC) - e->started;
}

static void start(struct gn_transfer *e, const struct gn_named_text *variables)
{
	struct driver_exchange *x = (struct driver_exchange *)e;
	struct gn_driver *d = e->x->o.session->driver;
	const char *given = gn_variable(variables, "OPERATION"), *ip = gn_variable(variables, "TARGET_IP");
	const char *operation = e->x->o.plan->operation ? e->x->o.plan->operation : given ? given : "add";
	struct gn_string s;

	if (*d->s->failure || d->in_flight >= SLOTS / 2) {
		gn_exchange_fail_locally(e,
					 *d->s->failure ? "the driver failed" : "the driver is overloaded");
		return;
	}
	FILE *f = gn_string_begin(&s);

	x->is_cas = !strcmp(operation, "cas");
	x->is_read = gn_has_word("read find", operation);
	x->steps = gn_strdup(gn_variable(variables, "STEPS"));
	print_member(f, "key", gn_variable(variables, "KEY"));
	if (x->steps)
		fprintf(f, ",\"value\":%s", x->steps);
	else if (strcmp(operation, "read"))
		print_member(f, "value", gn_variable(variables, "VALUE"));
	print_member(f, "isolation", e->x->o.plan->isolation);
	print_member(f, "old", x->is_cas ? gn_variable(variables, "OLD") : NULL);
	print_member(f, "target", gn_variable(variables, "TARGET"));
	print_member(f, "target_ip", ip && strcmp(ip, "0.0.0.0") ? ip : NULL);
	fprintf(f, ",\"timeout\":%.3f", (double)time_allowed(e) / GN_SEC);
	GN_CLEANUP(gn_free_p) char *members = gn_string_finish(&s);

	x->slot = send_line(d, operation, members);
	x->slot->exchange = x;
	e->sent = true;
	d->in_flight++;
	if (!d->timer.serial && !d->ping_id)
		ping(d);
}

static void on_timeout(struct gn_transfer *e)
{
	const struct gn_driver *d = e->x->o.session->driver;

	if (d->stalled > e->started || (d->ping_id && gn_now() - d->pinged >= time_allowed(e) / 2))
		gn_exchange_fail_locally(e, "the driver did not answer pings; its read loop must not block");
}

static void stop(struct gn_transfer *e)
{
	struct driver_exchange *x = (struct driver_exchange *)e;

	free(x->steps);
	if (!x->slot)
		return;
	x->slot->exchange = NULL;
	e->x->o.session->driver->in_flight--;
}

/* ---- answers ---- */

static void on_pong(struct gn_driver *d)
{
	const gn_time now = gn_now();

	if (d->has_started) {
		d->s->lateness = GN_MAX(d->s->lateness, now - d->pinged);
		if (now - d->pinged >= d->s->timeout / 2)
			d->stalled = now;
	}
	d->has_started = true;
	d->ping_id = 0;
	d->s->is_waiting = false;
	gn_timer_set(d->loop, &d->timer, now + PING_INTERVAL);
}

/* Add a string to the reply as a line. Its escapes stay, so that it cannot pose as several values. */
static bool receive_string(struct gn_transfer *e, struct gn_json_span value)
{
	if (*value.text != '"')
		return false;
	gn_exchange_receive_value(e, value.text + 1, value.n - 2);
	return true;
}

/* Return: false if @value is not a string, a list of strings or null. */
static bool receive_value(struct gn_transfer *e, struct gn_json_span value)
{
	struct gn_json_span item = { NULL, 0 };

	if (!value.text || *value.text != '[')
		return value.text && (*value.text == 'n' || receive_string(e, value));
	while (gn_json_span_next(value, &item))
		if (!receive_string(e, item))
			return false;
	return true;
}

/* Take the result of a read. Return: false if @answered is not the step that was @sent. */
static bool receive_step(struct gn_transfer *e, struct gn_json_span sent, struct gn_json_span answered)
{
	struct gn_json_span a = { NULL, 0 }, b = a;

	while (gn_json_span_next(sent, &a)) {
		if (!gn_json_span_next(answered, &b))
			return false;
		if (*a.text == 'n') /* null, in place of the result */
			gn_exchange_receive_value(e, b.text, b.n);
		else if (a.n != b.n || memcmp(a.text, b.text, a.n))
			return false;
	}
	return true;
}

static bool receive_steps(struct driver_exchange *x, struct gn_json_span answered)
{
	const struct gn_json_span sent = gn_json_span_of(x->steps, strlen(x->steps));
	struct gn_json_span a = { NULL, 0 }, b = a;

	while (gn_json_span_next(sent, &a))
		if (!gn_json_span_next(answered, &b) || !receive_step(&x->e, a, b))
			return false;
	return !gn_json_span_next(answered, &b);
}

/* Return: NULL, or what is wrong with the @answer. */
static const char *take_result(struct driver_exchange *x, struct gn_json_span answer,
			       struct gn_json_span type)
{
	const struct gn_json_span error = gn_json_span_member(answer, "error");
	const bool has_cause = error.text && *error.text == '"' && error.n > 2;
	const bool is_aborted = gn_json_span_equals(type, "abort");
	const bool is_definite = is_aborted || gn_json_span_equals(type, "fail");
	struct gn_transfer *e = &x->e;

	if (gn_json_span_equals(type, "ok") && x->steps) {
		if (!receive_steps(x, gn_json_span_member(answer, "value")))
			return "a transaction's result whose \"value\" does not repeat its steps";
	} else if (gn_json_span_equals(type, "ok")) {
		if (!receive_value(e, gn_json_span_member(answer, "value")) && x->is_read)
			return "a read's result without a string, a list of strings or null as \"value\"";
	} else if (is_definite && x->is_cas && gn_json_span_equals(error, "mismatch")) {
		e->result.rejected = true;
	} else {
		e->result.no_effect = is_definite;
		gn_exchange_fail(e, is_aborted ? GN_REPLY_ABORTED : GN_REPLY_ERROR, "%.*s",
				 has_cause ? (int)error.n - 2 : GN_DETAIL_TEXT,
				 has_cause ? error.text + 1 : "the driver gave no cause");
	}
	gn_exchange_finish(e);
	return NULL;
}

/* Return: NULL, or what is wrong with the line. */
static const char *take_line(struct gn_driver *d, const char *text, size_t n)
{
	const struct gn_json_span answer = gn_json_span_of(text, n);

	if (!gn_json_span_is_object(answer))
		return "a line that is not a JSON object";
	const struct gn_json_span type = gn_json_span_member(answer, "type");
	const uint64_t id = gn_json_span_natural(gn_json_span_member(answer, "id"));
	struct slot *slot = &d->slots[id % SLOTS];

	if (!id || id > d->last_id)
		return "an answer without the \"id\" of a request";
	if (!gn_json_span_equals(type, "ok") && !gn_json_span_equals(type, "fail") &&
	    !gn_json_span_equals(type, "info") && !gn_json_span_equals(type, "abort"))
		return "an answer whose \"type\" is not ok, fail, info or abort";
	if (slot->id != id) /* the request timed out long ago */
		return NULL;
	if (slot->is_answered)
		return "a second answer to a request";
	slot->is_answered = true;
	if (id == d->ping_id)
		on_pong(d);
	return slot->exchange ? take_result(slot->exchange, answer, type) : NULL;
}

/* Return: whether anything was read. */
static bool read_output(struct gn_driver *d)
{
	char bytes[65536];
	const ssize_t n = *d->s->failure ? 0 : read(d->output.fd, bytes, sizeof(bytes));

	if (n == 0) /* its exit or a ping will tell */
		gn_descriptor_watch(d->loop, &d->output, 0);
	for (const char *at = bytes, *end = bytes + GN_MAX(n, 0); at < end && !*d->s->failure;) {
		const char *newline = memchr(at, '\n', (size_t)(end - at)),
			   *next = newline ? newline + 1 : end;

		if (!gn_buffer_add(&d->line, at, (size_t)(next - at), LINE_MIB << 20)) {
			fail(d, "printed a line of more than %d MiB", LINE_MIB);
		} else if (newline) {
			const char *wrong = take_line(d, d->line.text, d->line.n);

			if (wrong)
				fail(d, "printed %s: %.*s", wrong, (int)GN_MIN(d->line.n - 1, 60u),
				     d->line.text);
			d->line.n = 0;
		}
		at = next;
	}
	return n > 0;
}

static void on_output(struct gn_descriptor *output)
{
	read_output(output->context);
}

static void on_timer(struct gn_timer *timer)
{
	struct gn_driver *d = timer->context;
	const uint64_t unanswered = d->ping_id;

	/* If this process was stalled itself, the answer may be waiting. */
	for (int i = 0; d->ping_id && i < PIPE_SIZE / 65536 && read_output(d); i++)
		;
	if (unanswered && d->ping_id)
		fail(d,
		     "did not answer a ping within %d s; it must flush each answer, and never block its read loop",
		     (int)((d->has_started ? HANG_LIMIT : START_LIMIT) / GN_SEC));
	else if (!unanswered && d->in_flight)
		ping(d);
}

/* ---- the process ---- */

void gn_session_reaped(struct gn_session *s, pid_t pid, int status)
{
	struct gn_driver *d = s->driver;

	if (!d || pid != d->pid)
		return;
	d->pid = 0;
	kill(-pid, SIGKILL);
	for (int i = 0; i < PIPE_SIZE / 65536 && read_output(d); i++)
		;
	drain_errors(d);
	fail(d, "%s %d%s%s", WIFSIGNALED(status) ? "was killed by signal" : "exited with status",
	     WIFSIGNALED(status) ? WTERMSIG(status) : WEXITSTATUS(status), *d->last_error ? ": " : "",
	     d->last_error);
}

/* Return: the driver's end of a new pipe, or -errno. */
static int open_pipe(struct gn_driver *d, struct gn_descriptor *own, void (*on_ready)(struct gn_descriptor *))
{
	const bool writes = own == &d->input;
	int ends[2];

	if (pipe2(ends, O_CLOEXEC) < 0)
		return -errno;
	*own = (struct gn_descriptor){ .fd = ends[writes], .on_ready = on_ready, .context = d };
	fcntl(own->fd, F_SETFL, O_NONBLOCK);
	const int r = writes ? 0 : gn_descriptor_watch(d->loop, own, EPOLLIN);

	return r < 0 ? r : ends[!writes];
}

static void open_driver(struct gn_exchanger *x)
{
	if (x->o.session->driver)
		return;
	struct gn_driver *d = x->o.session->driver = gn_alloc(1, sizeof(*d));

	d->s = x->o.session;
	d->loop = x->o.loop;
	d->timer = (struct gn_timer){ .on_expire = on_timer, .context = d };
	GN_CLEANUP(gn_close_p) int input = open_pipe(d, &d->input, on_writable);
	GN_CLEANUP(gn_close_p) int output = open_pipe(d, &d->output, on_output);
	GN_CLEANUP(gn_close_p) int errors = open_pipe(d, &d->errors, on_errors);
	const int worst = GN_MIN(output, errors);

	d->pid = GN_MIN(input, worst);
	if (d->pid >= 0)
		d->pid = gn_sandbox_spawn(x->o.topology, x->o.node, x->o.plan->command,
					  (int[]){ input, output, errors }, NULL);
	if (d->pid < 0)
		gn_session_fail(d->s, "its driver cannot be started: %s", strerror(-d->pid));
	else
		ping(d);
}

const struct gn_transport gn_driver_transport = {
	.size = sizeof(struct driver_exchange),
	.limits = GN_SOCKET_LIMITS,
	.open = open_driver,
	.start = start,
	.on_timeout = on_timeout,
	.stop = stop,
};
