/* SPDX-License-Identifier: MIT */
/* The life cycle of an exchange, which all transports share: its start, its deadline, the safe reuse of a
 * connection, and the recording of its reply or failure. */
#include "live/node/exchange/exchange.h"

#include <linux/tcp.h>
#include <netinet/in.h>
#include <stdarg.h>
#include <string.h>

#include "live/node/exchange/transport.h"
#include "topo/variables.h"
#include "util/printable.h"

/* A connection is surplus if it has not been needed for this long before the previous request. */
#define SURPLUS_AGE GN_SEC

enum { VARIABLES_MAX = 8 };

static const struct gn_transport *const transports[] = {
	[GN_EXCHANGE_HTTP] = &gn_http_transport,     [GN_EXCHANGE_TCP] = &gn_socket_transport,
	[GN_EXCHANGE_UDP] = &gn_socket_transport,    [GN_EXCHANGE_COMMAND] = &gn_command_transport,
	[GN_EXCHANGE_DRIVER] = &gn_driver_transport, [GN_EXCHANGE_SQL] = &gn_postgres_transport,
};
_Static_assert(GN_ARRAY_LEN(transports) == GN_TRANSPORT_KINDS, "each kind needs a transport");

const char *gn_exchange_outcome_name(enum gn_exchange_outcome outcome)
{
	static const char *const names[GN_REPLY_OUTCOMES] = { "ok",    "timeout",     "refused",
							      "reset", "unreachable", "unexpected",
							      "error", "aborted",     "unfinished" };

	return names[outcome];
}

/* ---- idle connections ---- */

/* The counters outlast the connection. A FIN counts as one received byte, and a reset as none. */
static struct tcp_info counters_of(int fd)
{
	struct tcp_info info = { 0 };

	getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){ sizeof(info) });
	return info;
}

bool gn_exchange_reuse(struct gn_transfer *e, int fd)
{
	const struct tcp_info info = counters_of(fd);

	e->acked = info.tcpi_bytes_acked;
	e->received = info.tcpi_bytes_received;
	return !gn_wait_for(fd, POLLIN, 0);
}

bool gn_exchange_has_crossed(const struct gn_transfer *e, int fd)
{
	const struct tcp_info info = counters_of(fd);

	return info.tcpi_bytes_acked == e->acked && info.tcpi_bytes_received > e->received;
}

/* ---- results ---- */

void gn_exchange_receive(struct gn_transfer *e, const char *bytes, size_t n)
{
	const size_t kept = GN_MIN(n, e->x->o.reply_max - e->reply.n);

	e->x->last_received = gn_now();
	e->result.truncated |= kept < n;
	if (!kept)
		return;
	if (gn_buffer_add(&e->reply, bytes, kept, SIZE_MAX) && gn_buffer_add(&e->reply, "", 1, SIZE_MAX))
		e->reply.n--;
	else
		gn_exchange_fail_errno(e, ENOMEM);
}

void gn_exchange_receive_value(struct gn_transfer *e, const char *bytes, size_t n)
{
	if (e->reply.n)
		gn_exchange_receive(e, "\n", 1);
	gn_exchange_receive(e, bytes, n);
}

struct gn_pattern_subject gn_exchange_subject(const struct gn_transfer *e)
{
	return (struct gn_pattern_subject){ .text = e->reply.n ? e->reply.text : "", .n = e->reply.n };
}

const char *gn_exchange_excerpt(const struct gn_transfer *e, char ret[GN_DETAIL_TEXT])
{
	const struct gn_pattern_subject reply = gn_exchange_subject(e);
	const size_t n = GN_MIN(reply.n, (size_t)GN_DETAIL_TEXT - 1);
	size_t text = 0, used = 0;

	for (size_t step = 1; step && text < n; text += step)
		step = memchr("\r\n\t", reply.text[text], 3) ? 1 : gn_printable_length(reply.text + text);
	snprintf(ret, GN_DETAIL_TEXT, "%.*s", (int)n, reply.text);
	for (size_t i = 0; text < n && i < n && used + strlen("\\x00") < GN_DETAIL_TEXT; i++) {
		const unsigned char c = (unsigned char)reply.text[i];

		used += (size_t)sprintf(ret + used, c > ' ' && c <= '~' && c != '\\' ? "%c" : "\\x%02x", c);
	}
	return ret;
}

void gn_exchange_fail(struct gn_transfer *e, enum gn_exchange_outcome outcome, const char *fmt, ...)
{
	char *detail = e->result.detail;
	va_list args;

	if (e->result.outcome)
		return;
	e->result.outcome = outcome;
	va_start(args, fmt);
	vsnprintf(detail, sizeof(e->result.detail), fmt, args);
	va_end(args);
	for (char *c = detail; (c = strpbrk(c, "\r\n\t"));)
		*c = ' ';
	for (size_t n = strlen(detail); n && detail[n - 1] == ' ';)
		detail[--n] = '\0';
	gn_make_printable(detail);
}

void gn_exchange_fail_locally(struct gn_transfer *e, const char *why)
{
	e->result.local |= !e->result.outcome;
	gn_exchange_fail(e, GN_REPLY_ERROR, "%s", why);
}

void gn_session_fail(struct gn_session *s, const char *fmt, ...)
{
	va_list args;

	if (*s->failure)
		return;
	va_start(args, fmt);
	vsnprintf(s->failure, sizeof(s->failure), fmt, args);
	va_end(args);
	gn_make_printable(s->failure);
}

void gn_exchange_fail_errno(struct gn_transfer *e, int error)
{
	enum gn_exchange_outcome outcome = GN_REPLY_ERROR;

	if (error == ECONNREFUSED)
		outcome = GN_REPLY_REFUSED;
	else if (error == ECONNRESET || error == EPIPE || error == ECONNABORTED)
		outcome = GN_REPLY_RESET;
	else if (error == EHOSTUNREACH || error == ENETUNREACH || error == EHOSTDOWN || error == ENETDOWN)
		outcome = GN_REPLY_UNREACHABLE;
	else if (error == ETIMEDOUT)
		outcome = GN_REPLY_TIMEOUT;
	e->result.local |= error == EMFILE || error == ENFILE || error == ENOMEM || error == EADDRNOTAVAIL ||
			   error == EAGAIN || error == ENOSPC;
	gn_exchange_fail(e, outcome, "%s", strerror(error));
}

/* ---- the list of exchanges in flight ---- */

/* The loop's own list of timers would be too slow for thousands of deadlines. Deadlines mostly increase, so
 * the search begins at the end. */
static void insert(struct gn_exchanger *x, struct gn_transfer *e)
{
	e->previous = e->deadline ? x->last : NULL;
	while (e->previous && e->previous->deadline > e->deadline)
		e->previous = e->previous->previous;
	e->next = e->previous ? e->previous->next : x->first;
	*(e->previous ? &e->previous->next : &x->first) = e;
	*(e->next ? &e->next->previous : &x->last) = e;
	x->in_flight++;
	if (!x->timer.serial || e->deadline < x->timer.at)
		gn_timer_set(x->o.loop, &x->timer, x->first->deadline);
}

static void release(struct gn_transfer *e)
{
	struct gn_exchanger *x = e->x;

	*(e->previous ? &e->previous->next : &x->first) = e->next;
	*(e->next ? &e->next->previous : &x->last) = e->previous;
	x->in_flight--;
	x->transport->stop(e);
}

void gn_exchange_finish(struct gn_transfer *e)
{
	const struct gn_pattern_subject reply = gn_exchange_subject(e);
	char excerpt[GN_DETAIL_TEXT];

	if (!e->result.outcome && e->expect && !gn_pattern_find(e->expect, &reply))
		gn_exchange_fail(e, GN_REPLY_UNEXPECTED, "%s",
				 reply.n ? gn_exchange_excerpt(e, excerpt) : "an empty reply");
	/* What broke this connection has probably broken the idle ones too, and each would cost a request. */
	if (e->reused && e->result.outcome && e->result.outcome != GN_REPLY_UNEXPECTED)
		e->x->stale = GN_MAX(e->x->stale, e->started);
	e->result.rejected &= !e->result.outcome;
	e->result.no_effect |= e->result.outcome && !e->sent;
	release(e);
	e->result.reply = reply.text;
	e->result.n = reply.n;
	e->x->o.on_done(e->x->o.context, e->tag, &e->result);
	if (e->expect != e->x->expect)
		gn_pattern_free(e->expect);
	if (e->end != e->x->end)
		gn_pattern_free(e->end);
	gn_buffer_done(&e->reply);
	free(e);
}

static void on_deadline(struct gn_timer *timer)
{
	struct gn_exchanger *x = timer->context;
	const gn_time now = gn_now();

	/* on_done() may start exchanges that fail at once, so the number of rounds is limited. */
	for (uint32_t left = x->in_flight; left && x->first && x->first->deadline <= now; left--) {
		struct gn_transfer *e = x->first;
		char excerpt[GN_DETAIL_TEXT];

		if (!e->result.outcome && x->transport->on_timeout)
			x->transport->on_timeout(e);
		gn_exchange_fail(e, GN_REPLY_TIMEOUT, "%s%s",
				 e->reply.n	? "incomplete reply: "
				 : e->resolving ? "no reply from the name server"
						: "no reply",
				 gn_exchange_excerpt(e, excerpt));
		gn_exchange_finish(e);
	}
	gn_timer_set(x->o.loop, timer, x->first ? x->first->deadline : GN_NEVER);
}

/* ---- starting ---- */

/* Compile @text for the exchange, or share the exchanger's pattern if the variables do not change it. */
static struct gn_pattern *pattern_for(struct gn_transfer *e, const char *text,
				      const struct gn_named_text *variables, struct gn_pattern **shared)
{
	struct gn_pattern *pattern = *shared;
	struct gn_err err;

	if (!text || pattern)
		return pattern;
	GN_CLEANUP(gn_free_p) char *expanded = gn_template_expand(text, variables);

	if (gn_pattern_new(expanded, &pattern, &err) < 0)
		gn_exchange_fail(e, GN_REPLY_ERROR, "cannot compile the pattern: %s", err.text);
	else if (!strcmp(expanded, text))
		*shared = pattern;
	return pattern;
}

void gn_exchange_start(struct gn_exchanger *x, const struct gn_named_text *variables, gn_time deadline,
		       uint64_t tag)
{
	struct gn_named_text all[GN_ARRAY_LEN(x->own) + VARIABLES_MAX + 1] = { { NULL, NULL } };
	struct gn_named_text *given = mempcpy(all, x->own, sizeof(x->own));
	struct gn_transfer *e = gn_alloc(1, x->transport->size);

	for (size_t i = 0; variables && i < VARIABLES_MAX && variables[i].name; i++)
		given[i] = variables[i];
	e->x = x;
	e->tag = tag;
	if (x->last_start > x->stale + SURPLUS_AGE)
		x->stale = x->last_start - SURPLUS_AGE;
	e->started = x->last_start = gn_now();
	e->deadline = deadline;
	e->expect = pattern_for(e, x->o.plan->expect, all, &x->expect);
	e->end = pattern_for(e, x->o.plan->end, all, &x->end);
	x->transport->start(e, x->transport->has_environment ? given : all);
	if (e->result.outcome)
		e->deadline = 0;
	insert(x, e);
}

uint32_t gn_exchanger_in_flight(const struct gn_exchanger *x)
{
	return x->in_flight;
}

gn_time gn_exchanger_last_received(const struct gn_exchanger *x)
{
	return x->last_received;
}

void gn_exchanger_cancel(struct gn_exchanger *x)
{
	while (x->first) {
		gn_exchange_fail(x->first, GN_REPLY_UNFINISHED, "the run ended first");
		gn_exchange_finish(x->first);
	}
}

bool gn_exchanger_reaped(struct gn_exchanger *x, pid_t pid, int status)
{
	for (struct gn_transfer *e = x->first; e && x->transport->reaped; e = e->next)
		if (x->transport->reaped(e, pid, status))
			return true;
	return false;
}

/* ---- creation ---- */

struct gn_exchange_limits gn_exchange_limits(enum gn_transport_kind kind)
{
	return transports[kind]->limits;
}

const struct gn_dialect *gn_exchange_dialect(enum gn_transport_kind kind)
{
	return &transports[kind]->dialect;
}

int gn_exchange_load(enum gn_transport_kind kind, struct gn_err *err)
{
	return kind && transports[kind]->load ? transports[kind]->load(err) : 0;
}

int gn_exchanger_new(const struct gn_exchanger_options *o, struct gn_exchanger **ret, struct gn_err *err)
{
	const int r = gn_exchange_load(o->plan->kind, err);
	struct gn_node_variables v;

	if (r < 0)
		return r;
	struct gn_exchanger *x = *ret = gn_alloc(1, sizeof(*x));

	*x = (struct gn_exchanger){ .o = *o,
				    .transport = transports[o->plan->kind],
				    .timer = { .on_expire = on_deadline, .context = x } };
	gn_node_variables(o->topology, o->node, &v);
	for (size_t i = 0; i < GN_ARRAY_LEN(x->own); i++)
		x->own[i] = (struct gn_named_text){ v.all[i].name, gn_strdup(v.all[i].text) };
	if (x->transport->open)
		x->transport->open(x);
	return 0;
}
