/* SPDX-License-Identifier: MIT */
/* The part of the program supervisor that probes the port or command of the program's `ready` condition, and
 * explains why the program is not ready. */
#include "live/node/exchange/exchange.h"
#include "live/node/program/supervisor.h"
#include "util/proc.h"

#define PROBE_INTERVAL (20 * GN_MSEC) /* interval of readiness probes */

/* Where commands take no time, fifty a second would use most of the real time of a slow start. */
static gn_dur probe_interval(const struct gn_supervisor *s)
{
	if (!s->prober || !s->common->setting.environment.computes_instantly)
		return PROBE_INTERVAL;
	const gn_dur waited = gn_now() - s->started_at, timeout = s->program->ready.timeout;
	/* A program that becomes ready just before its timeout must not be missed. */
	const gn_dur margin = waited < timeout ? GN_MIN(waited, timeout - waited) : waited;

	return GN_MIN(GN_MAX(margin / 2, PROBE_INTERVAL), gn_activity_backoff(2 * GN_SEC, waited));
}

static void on_probe(struct gn_timer *timer)
{
	struct gn_supervisor *s = timer->context;
	const unsigned port = s->program->ready.port;

	if (!s->probing || s->stopping || gn_supervisor_defer_if_paused(s, timer))
		return;
	if (port && gn_port_is_open(port)) {
		gn_supervisor_notify_ready(s);
		return;
	}
	if (s->prober && !gn_exchanger_in_flight(s->prober))
		gn_exchange_start(s->prober, NULL, GN_NEVER, 0);
	gn_timer_poll(&s->loop, timer, probe_interval(s), s->prober ? GN_ACTIVITY_ALWAYS : GN_ACTIVITY_CALLS);
}

static void on_probe_exit(void *context, uint64_t tag GN_UNUSED, const struct gn_exchange_result *result)
{
	struct gn_supervisor *s = context;

	snprintf(s->probe_failure, sizeof(s->probe_failure), "%s", result->detail);
	if (!result->outcome)
		gn_supervisor_notify_ready(s);
}

int gn_supervisor_open_probe(struct gn_supervisor *s, struct gn_err *err)
{
	static struct gn_exchange_plan plan; /* a process has one supervisor */
	const struct gn_exchanger_options o = { .loop = &s->loop,
						.topology = s->t,
						.node = s->job->node,
						.plan = &plan,
						.reply_max = GN_DETAIL_TEXT,
						.on_done = on_probe_exit,
						.context = s };

	plan = (struct gn_exchange_plan){ .kind = GN_EXCHANGE_COMMAND, .command = s->program->ready.command };
	return plan.command ? gn_exchanger_new(&o, &s->prober, err) : 0;
}

void gn_supervisor_explain_probe(const struct gn_supervisor *s, struct gn_err *ret)
{
	const struct gn_program *p = s->program;

	*ret->text = '\0';
	if (s->probing && p->ready.port)
		gn_fail(ret, 0, ": nothing listens on port %u", p->ready.port);
	else if (s->probing && p->ready.output)
		gn_fail(ret, 0, ": no line of its output matches \"%.60s\"", p->ready.output);
	else if (s->probing && !p->ready.command)
		gn_fail(ret, 0, ": it has not answered the message init");
	else if (s->probing && *s->probe_failure)
		gn_fail(ret, 0, ": the readiness command failed (%s)", s->probe_failure);
	else if (s->probing)
		gn_fail(ret, 0, ": the readiness command has not exited");
	else if (*s->health_failure)
		gn_fail(ret, 0, ": the health check failed (%s)", s->health_failure);
}

void gn_supervisor_probe(struct gn_supervisor *s)
{
	s->probe = (struct gn_timer){ .on_expire = on_probe, .context = s };
	if (s->program->ready.port || s->program->ready.command)
		gn_timer_set(&s->loop, &s->probe, gn_now());
}
