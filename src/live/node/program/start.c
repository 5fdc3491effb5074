/* SPDX-License-Identifier: MIT */
/* The part of the program supervisor that starts processes and detects when the program is ready. */
#include <stdio.h>
#include <string.h>

#include "live/node/exchange/exchange.h"
#include "live/node/program/api.h"
#include "live/node/program/probe_usage.h"
#include "live/node/sandbox.h"

#define PROBE_INTERVAL (20 * GN_MSEC) /* interval of readiness probes */

static pid_t spawn(struct gn_supervisor *k, gn_strv argv, const int stdio[3], const char *event)
{
	const pid_t pid = gn_sandbox_spawn(k->t, k->job->node, argv, stdio, event);

	if (pid < 0)
		gn_supervisor_log(k, "cannot start a process: %s", strerror(-pid));
	return GN_MAX(pid, 0);
}

/* Start a process whose resources count as the program's. */
static pid_t spawn_counted(struct gn_supervisor *k, gn_strv argv, int input, const char *event)
{
	gn_mark_probes(false);
	const pid_t pid = spawn(k, argv, (const int[]){ input, k->ends[0], k->ends[1] }, event);

	gn_mark_probes(true);
	return pid;
}

pid_t gn_supervisor_spawn_program(struct gn_supervisor *k, int input)
{
	return spawn_counted(k, k->program->command, input, NULL);
}

pid_t gn_supervisor_spawn(struct gn_supervisor *k, gn_strv words, const char *event)
{
	return spawn_counted(k, words, GN_STDIO_NULL, event);
}

/* ---- readiness ---- */

/* Check whether the /proc/net file @table lists a socket with the local @port in @state. */
static bool has_port(const char *table, unsigned port, const char *state)
{
	GN_CLEANUP(gn_fclose_p) FILE *f = fopen(table, "re");
	char line[512], seen[8];
	unsigned here;
	bool found = false;

	while (f && !found && fgets(line, sizeof(line), f))
		found = sscanf(line, "%*d: %*[0-9A-F]:%x %*[0-9A-F]:%*x %7s", &here, seen) == 2 &&
			here == port && !strcmp(seen, state);
	return found;
}

bool gn_program_port_is_open(unsigned port)
{
	return has_port("/proc/net/tcp", port, "0A") || has_port("/proc/net/tcp6", port, "0A") ||
	       has_port("/proc/net/udp", port, "07") || has_port("/proc/net/udp6", port, "07");
}

static void on_probe(struct gn_timer *timer)
{
	struct gn_supervisor *k = timer->context;
	const unsigned port = k->program->ready.port;

	if (!k->probing || k->stopping || gn_supervisor_defer_if_paused(k, timer))
		return;
	if (port && gn_program_port_is_open(port)) {
		gn_supervisor_notify_ready(k);
		return;
	}
	if (k->prober && !gn_exchanger_in_flight(k->prober))
		gn_exchange_start(k->prober, NULL, GN_NEVER, 0);
	gn_timer_set(&k->loop, timer, gn_now() + PROBE_INTERVAL);
}

static void on_probe_exit(void *context, uint64_t tag GN_UNUSED, const struct gn_exchange_result *result)
{
	struct gn_supervisor *k = context;

	snprintf(k->probe_failure, sizeof(k->probe_failure), "%s", result->detail);
	if (!result->outcome)
		gn_supervisor_notify_ready(k);
}

int gn_supervisor_open_probe(struct gn_supervisor *k, struct gn_err *err)
{
	static struct gn_exchange_plan plan; /* a process has one supervisor */
	const struct gn_exchanger_options o = { .loop = &k->loop,
						.topology = k->t,
						.node = k->job->node,
						.plan = &plan,
						.reply_max = GN_DETAIL_TEXT,
						.on_done = on_probe_exit,
						.context = k };

	plan = (struct gn_exchange_plan){ .kind = GN_EXCHANGE_COMMAND, .command = k->program->ready.command };
	return plan.command ? gn_exchanger_new(&o, &k->prober, err) : 0;
}

void gn_supervisor_explain_probe(const struct gn_supervisor *k, struct gn_err *ret)
{
	const struct gn_program *p = k->program;

	*ret->text = '\0';
	if (k->probing && p->ready.port)
		gn_fail(ret, 0, ": nothing listens on port %u", p->ready.port);
	else if (k->probing && p->ready.output)
		gn_fail(ret, 0, ": no line of its output matches \"%.60s\"", p->ready.output);
	else if (k->probing && !p->ready.command)
		gn_fail(ret, 0, ": it has not answered the message init");
	else if (k->probing && *k->probe_failure)
		gn_fail(ret, 0, ": the readiness command failed (%s)", k->probe_failure);
	else if (k->probing)
		gn_fail(ret, 0, ": the readiness command has not exited");
	else if (*k->health_failure)
		gn_fail(ret, 0, ": the health check failed (%s)", k->health_failure);
}

void gn_supervisor_probe(struct gn_supervisor *k)
{
	k->probe = (struct gn_timer){ .on_expire = on_probe, .context = k };
	if (k->program->ready.port || k->program->ready.command)
		gn_timer_set(&k->loop, &k->probe, gn_now());
}
