/* SPDX-License-Identifier: MIT */
/* The part of the program supervisor that tells the main process how far the program has come: for the
 * programs that depend on it, and for time zero, which waits until it is ready. */
#include <stdarg.h>

#include "config/units.h"
#include "live/node/program/health.h"
#include "live/node/program/supervisor.h"
#include "util/spawn.h"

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

static bool must_complete(const struct gn_supervisor *s)
{
	return s->awaited.conditions & GN_REACHED(GN_COMPLETED);
}

void gn_supervisor_publish(struct gn_supervisor *s)
{
	atomic_store(&s->own.slice->counters.progress, (uint64_t)s->job->generation << 32 | s->progress);
	/* If the pipe is full, the main process wakes up anyway. */
	if ((s->awaited.conditions || s->program->n_dependencies) && write(s->common->progress[1], "", 1) < 0)
		return;
}

/* Publish the progress, and end the startup if each of its goals has been reached or missed. */
static void update(struct gn_supervisor *s)
{
	const unsigned goals = must_complete(s) ? GN_REACHED(GN_COMPLETED)
			       : s->has_health	? GN_REACHED(GN_HEALTHY)
						: 0;
	struct gn_counters *c = &s->own.slice->counters;
	const bool ends = s->starting && (!s->probing || s->is_overdue) &&
			  !(goals & ~(s->progress | s->progress >> GN_CONDITIONS));

	/* Take the time first, because a dependent may start at once. */
	if (ends && !c->ready_at && (goals ? s->progress & goals : !(s->progress & GN_MISSED_ALL)))
		c->ready_at = gn_now();
	s->progress |= ends ? GN_PROGRAM_READY : 0;
	gn_supervisor_publish(s);
	if (!ends)
		return;
	s->starting = false;
	gn_timer_set(&s->loop, &s->timeout, GN_NEVER);
	if (s->ready_fd >= 0 && write(s->ready_fd, "", 1) != 1)
		gn_supervisor_log(s, "cannot report to the main process that the program is ready");
	gn_close_p(&s->ready_fd);
	s->ready_fd = -1;
}

void gn_supervisor_reach(struct gn_supervisor *s, enum gn_condition condition)
{
	s->progress = (s->progress | GN_REACHED(condition)) & ~GN_MISSED(condition);
	update(s);
}

void gn_supervisor_miss(struct gn_supervisor *s, unsigned conditions, const char *fmt, ...)
{
	struct gn_counters *c = &s->own.slice->counters;
	char text[300];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	snprintf(c->setback, sizeof(c->setback), "%s%s%.140s", text, *s->output.last ? "; last output: " : "",
		 s->output.last);
	s->progress = (s->progress & ~conditions) | conditions << GN_CONDITIONS;
	s->progress |= s->done && s->progress & GN_PROGRAM_READY ? 0 : GN_PROGRAM_UNREADY;
	update(s);
}

void gn_supervisor_notify_ready(struct gn_supervisor *s)
{
	if (!s->probing)
		return;
	s->probing = false;
	if (!s->has_health)
		s->progress = (s->progress | GN_REACHED(GN_HEALTHY)) & ~GN_MISSED(GN_HEALTHY);
	update(s);
}

/* Each restart begins the health check anew, so a container that keeps exiting never becomes unhealthy.
 * Return whether its next start is later than a container that kept running would have been given up. */
static bool is_crash_loop(const struct gn_supervisor *s)
{
	const struct gn_counters *c = &s->own.slice->counters;
	const struct gn_healthcheck check = gn_healthcheck_of(s->program);
	const gn_dur age = gn_now() + s->restart_delay - c->started_at;

	if (!s->program->container || !s->has_health || s->program->ready.has_timeout || c->ready_at ||
	    gn_supervisor_run_started(s) || (s->starting && s->restarts < CRASH_LOOP_EXITS) ||
	    age < check.start_period)
		return false;
	return (age - check.start_period) / check.interval >= check.retries ||
	       (age - check.start_period > CRASH_LOOP_WAIT &&
		!(s->awaited.conditions & GN_REACHED(GN_HEALTHY)));
}

void gn_supervisor_report_exit(struct gn_supervisor *s, int status, bool restarts)
{
	const unsigned healthy = GN_REACHED(GN_HEALTHY), completed = GN_REACHED(GN_COMPLETED);
	char text[GN_STATUS_TEXT];
	struct gn_err probe;

	gn_supervisor_explain_probe(s, &probe);
	if (restarts && s->has_health)
		s->progress &= ~(healthy | GN_MISSED(GN_HEALTHY));
	s->progress |= (restarts ? 0 : GN_PROGRAM_ENDED) | (status ? 0 : completed);
	/* A program that exits with status 0 may have left a daemon behind, which can still become ready. */
	if (status ? !restarts : must_complete(s))
		s->probing = false;
	if (status && restarts && s->program->original && !s->starting) /* a roll must not go on */
		gn_supervisor_miss(s, 0, "the program terminated %s", gn_status_text(status, text));
	else if (status && !restarts)
		gn_supervisor_miss(s, healthy | completed, "the program terminated %s",
				   gn_status_text(status, text));
	else if (!restarts && !(s->progress & healthy) && (s->has_health || !s->probing))
		gn_supervisor_miss(s, healthy, "the program exited before it became healthy%s", probe.text);
	else if (restarts && is_crash_loop(s))
		gn_supervisor_miss(s, healthy, "the program keeps restarting, and last terminated %s",
				   gn_status_text(status, text));
	else
		update(s);
}

static void on_timeout(struct gn_timer *timer)
{
	struct gn_supervisor *s = timer->context;
	const gn_dur limit = gn_program_start_limit(s->program, must_complete(s));
	const bool is_fatal = s->probing && s->ready_fd >= 0 && !s->awaited.is_optional;
	const char *goal = s->probing ? "become ready" : must_complete(s) ? "complete" : "become healthy";
	char text[GN_UNIT_TEXT];
	struct gn_err probe;

	if (gn_supervisor_defer_if_paused(s, timer))
		return;
	gn_supervisor_explain_probe(s, &probe);
	if (s->resumed_at && s->resumed_at + limit > gn_now()) { /* the limit begins anew after a pause */
		gn_timer_set(&s->loop, timer, s->resumed_at + limit);
	} else if (is_fatal) {
		gn_supervisor_fail(
			s, "the program did not become ready within the time limit \"ready.timeout\"%s%s%s",
			probe.text, *s->output.last ? "; last output: " : "", s->output.last);
		s->over = true;
	} else {
		s->is_overdue = true;
		s->probing &= gn_supervisor_run_started(s); /* a fault may have delayed it */
		gn_supervisor_miss(
			s,
			(GN_REACHED(GN_HEALTHY) | (must_complete(s) ? GN_REACHED(GN_COMPLETED) : 0)) &
				~s->progress,
			"the program did not %s within %s (\"ready.timeout\")%s", goal,
			gn_unit_format(GN_QUANTITY_DURATION, limit, text), probe.text);
	}
}

void gn_supervisor_report_start(struct gn_supervisor *s)
{
	const bool is_watched = s->ready_fd >= 0 || s->program->original; /* by time zero, or by a roll */

	s->probing = gn_program_has_ready_condition(s->program);
	s->is_overdue = false;
	s->starting = s->probing || is_watched || s->has_health || must_complete(s);
	s->timeout = (struct gn_timer){ .on_expire = on_timeout, .context = s };
	if (s->starting)
		gn_timer_set(&s->loop, &s->timeout,
			     gn_now() + gn_program_start_limit(s->program, must_complete(s)));
	if (s->probing)
		gn_supervisor_probe(s);
	gn_supervisor_reach(s, GN_STARTED);
}
