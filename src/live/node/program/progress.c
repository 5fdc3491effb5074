/* SPDX-License-Identifier: MIT */
/* The part of the program supervisor that tells the main process how far the program has come: for the
 * programs that depend on it, and for time zero, which waits until it is ready. */
#include <stdarg.h>
#include <string.h>

#include "config/units.h"
#include "live/node/program/health.h"
#include "live/node/program/supervisor.h"

#define COMPLETION_TIMEOUT (300 * GN_SEC) /* default of ready.timeout for a program that must complete */
#define CRASH_LOOP_WAIT	   (10 * GN_SEC)  /* for a restarting container whose health no program awaits */
enum { CRASH_LOOP_EXITS = 3 };

gn_dur gn_program_start_limit(const struct gn_program *program, bool completes)
{
	const struct gn_healthcheck check = gn_healthcheck_of(program);
	const gn_dur own =
		completes && !program->ready.has_timeout ? COMPLETION_TIMEOUT : program->ready.timeout;

	return check.command ? GN_MAX(own, gn_healthcheck_limit(&check)) : own;
}

static bool must_complete(const struct gn_supervisor *k)
{
	return k->awaited.conditions & GN_REACHED(GN_COMPLETED);
}

void gn_supervisor_publish(struct gn_supervisor *k)
{
	atomic_store(&k->own.slice->counters.progress, (uint64_t)k->job->generation << 32 | k->progress);
	/* If the pipe is full, the main process wakes up anyway. */
	if ((k->awaited.conditions || k->program->n_dependencies) && write(k->common->progress[1], "", 1) < 0)
		return;
}

/* Publish the progress, and end the startup if each of its goals has been reached or missed. */
static void update(struct gn_supervisor *k)
{
	const unsigned goals = must_complete(k) ? GN_REACHED(GN_COMPLETED)
			       : k->has_health	? GN_REACHED(GN_HEALTHY)
						: 0;
	struct gn_counters *c = &k->own.slice->counters;
	const bool ends = k->starting && (!k->probing || k->is_overdue) &&
			  !(goals & ~(k->progress | k->progress >> GN_CONDITIONS));

	/* Take the time first, because a dependent may start at once. */
	if (ends && !c->ready_at && (goals ? k->progress & goals : !(k->progress & GN_MISSED_ALL)))
		c->ready_at = gn_now();
	k->progress |= ends ? GN_PROGRAM_READY : 0;
	gn_supervisor_publish(k);
	if (!ends)
		return;
	k->starting = false;
	gn_timer_set(&k->loop, &k->timeout, GN_NEVER);
	if (k->ready_fd >= 0 && write(k->ready_fd, "", 1) != 1)
		gn_supervisor_log(k, "cannot report to the main process that the program is ready");
	gn_close_p(&k->ready_fd);
	k->ready_fd = -1;
}

void gn_supervisor_reach(struct gn_supervisor *k, enum gn_condition condition)
{
	k->progress = (k->progress | GN_REACHED(condition)) & ~GN_MISSED(condition);
	update(k);
}

void gn_supervisor_miss(struct gn_supervisor *k, unsigned conditions, const char *fmt, ...)
{
	struct gn_counters *c = &k->own.slice->counters;
	char text[300];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	snprintf(c->setback, sizeof(c->setback), "%s%s%.140s", text, *k->output.last ? "; last output: " : "",
		 k->output.last);
	k->progress = (k->progress & ~conditions) | conditions << GN_CONDITIONS;
	k->progress |= k->done && k->progress & GN_PROGRAM_READY ? 0 : GN_PROGRAM_UNREADY;
	update(k);
}

void gn_supervisor_notify_ready(struct gn_supervisor *k)
{
	if (!k->probing)
		return;
	k->probing = false;
	if (!k->has_health)
		k->progress = (k->progress | GN_REACHED(GN_HEALTHY)) & ~GN_MISSED(GN_HEALTHY);
	update(k);
}

/* Each restart begins the health check anew, so a container that keeps exiting never becomes unhealthy.
 * Return whether its next start is later than a container that kept running would have been given up. */
static bool is_crash_loop(const struct gn_supervisor *k)
{
	const struct gn_counters *c = &k->own.slice->counters;
	const struct gn_healthcheck check = gn_healthcheck_of(k->program);
	const gn_dur age = gn_now() + k->restart_delay - c->started_at;

	if (!k->program->container || !k->has_health || k->program->ready.has_timeout || c->ready_at ||
	    gn_supervisor_run_started(k) || (k->starting && k->restarts < CRASH_LOOP_EXITS) ||
	    age < check.start_period)
		return false;
	return (age - check.start_period) / check.interval >= check.retries ||
	       (age - check.start_period > CRASH_LOOP_WAIT &&
		!(k->awaited.conditions & GN_REACHED(GN_HEALTHY)));
}

void gn_supervisor_report_exit(struct gn_supervisor *k, int status, bool restarts)
{
	const unsigned healthy = GN_REACHED(GN_HEALTHY), completed = GN_REACHED(GN_COMPLETED);
	char text[GN_STATUS_TEXT];
	struct gn_err probe;

	gn_supervisor_explain_probe(k, &probe);
	if (restarts && k->has_health)
		k->progress &= ~(healthy | GN_MISSED(GN_HEALTHY));
	k->progress |= (restarts ? 0 : GN_PROGRAM_ENDED) | (status ? 0 : completed);
	/* A program that exits with status 0 may have left a daemon behind, which can still become ready. */
	if (status ? !restarts : must_complete(k))
		k->probing = false;
	if (status && restarts && k->program->original && !k->starting) /* a roll must not go on */
		gn_supervisor_miss(k, 0, "the program terminated %s", gn_status_text(status, text));
	else if (status && !restarts)
		gn_supervisor_miss(k, healthy | completed, "the program terminated %s",
				   gn_status_text(status, text));
	else if (!restarts && !(k->progress & healthy) && (k->has_health || !k->probing))
		gn_supervisor_miss(k, healthy, "the program exited before it became healthy%s", probe.text);
	else if (restarts && is_crash_loop(k))
		gn_supervisor_miss(k, healthy, "the program keeps restarting, and last terminated %s",
				   gn_status_text(status, text));
	else
		update(k);
}

static void on_timeout(struct gn_timer *timer)
{
	struct gn_supervisor *k = timer->context;
	const gn_dur limit = gn_program_start_limit(k->program, must_complete(k));
	const bool is_fatal = k->probing && k->ready_fd >= 0 && !k->awaited.is_optional;
	const char *goal = k->probing ? "become ready" : must_complete(k) ? "complete" : "become healthy";
	char text[GN_UNIT_TEXT];
	struct gn_err probe;

	if (gn_supervisor_defer_if_paused(k, timer))
		return;
	gn_supervisor_explain_probe(k, &probe);
	if (k->resumed_at && k->resumed_at + limit > gn_now()) { /* the limit begins anew after a pause */
		gn_timer_set(&k->loop, timer, k->resumed_at + limit);
	} else if (is_fatal) {
		gn_supervisor_fail(
			k, "the program did not become ready within the time limit \"ready.timeout\"%s%s%s",
			probe.text, *k->output.last ? "; last output: " : "", k->output.last);
		k->over = true;
	} else {
		k->is_overdue = true;
		k->probing &= gn_supervisor_run_started(k); /* a fault may have delayed it */
		gn_supervisor_miss(
			k,
			(GN_REACHED(GN_HEALTHY) | (must_complete(k) ? GN_REACHED(GN_COMPLETED) : 0)) &
				~k->progress,
			"the program did not %s within %s (\"ready.timeout\")%s", goal,
			gn_unit_format(GN_QUANTITY_DURATION, limit, text), probe.text);
	}
}

void gn_supervisor_report_start(struct gn_supervisor *k)
{
	const bool is_watched = k->ready_fd >= 0 || k->program->original; /* by time zero, or by a roll */

	k->probing = gn_program_has_ready_condition(k->program);
	k->is_overdue = false;
	k->starting = k->probing || is_watched || k->has_health || must_complete(k);
	k->timeout = (struct gn_timer){ .on_expire = on_timeout, .context = k };
	if (k->starting)
		gn_timer_set(&k->loop, &k->timeout,
			     gn_now() + gn_program_start_limit(k->program, must_complete(k)));
	if (k->probing)
		gn_supervisor_probe(k);
	gn_supervisor_reach(k, GN_STARTED);
}
