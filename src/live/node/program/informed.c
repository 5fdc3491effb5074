/* SPDX-License-Identifier: MIT */
/*
 * The part of the program supervisor that tracks events: it publishes those of the node, and records an
 * arrival when a line of output matches the `informed` pattern. Plots, faults and timing checks therefore
 * work for programs as they do for gossip protocols.
 */
#include <string.h>

#include "live/node/program/supervisor.h"
#include "live/node/program/maelstrom.h"
#include "util/spawn.h"

enum {
	PREVIEW_CONTEXT = 256, /* bytes of an unfinished line that are searched again when it grows */
	NAME_CONTEXT = 256,    /* bytes on each side of a name that are searched after WASTED_MAX */
	WASTED_MAX = 16 << 20, /* bytes that the unsuccessful searches of a whole line may add up to */
};

/* ---- arrivals ---- */

static bool is_known(const struct gn_supervisor *s, uint32_t event)
{
	return s->known[event / 64] >> (event % 64) & 1;
}

static bool has_noticed(const struct gn_supervisor *s, uint32_t event, enum gn_notice what)
{
	return s->noticed[event] >> what & 1;
}

/*
 * Log a notice, at most once. Output fills at most half of the ring buffer, so it cannot displace notices,
 * and notices leave the last quarter to arrivals. A flushed arrival would mislead without its notice, so
 * that notice has the priority of an arrival.
 */
static void notice(struct gn_supervisor *s, uint32_t event, enum gn_notice what, gn_time t)
{
	const struct gn_record r = { .type = GN_RECORD_NOTICE, .t = t, .notice = { event, what } };
	const bool has_room =
		what == GN_NOTICE_FLUSHED || gn_ring_unread(s->own.slice) < s->own.capacity / 4 * 3;

	if (!has_noticed(s, event, what) && has_room && gn_ring_write(s->own.slice, s->own.capacity, &r))
		s->noticed[event] |= (uint8_t)(1 << what);
}

static bool is_published(const struct gn_supervisor *s, uint64_t event, gn_time t)
{
	const struct gn_event_table *table = s->common->setting.shared->event_table;
	const gn_time start = gn_supervisor_start_time(s);

	if (event >= s->t->n_events)
		return table && event < gn_event_table_end(table);
	return start && t >= start + s->t->events[event].at;
}

/* Return whether the time @t is after the end of the run. */
static bool is_late(const struct gn_supervisor *s, gn_time t)
{
	const gn_time ended = atomic_load_explicit(&s->own.control->ended, memory_order_relaxed);

	return ended && t > ended;
}

/* Return whether the topology has this node publish @event. */
static bool is_own(const struct gn_supervisor *s, uint32_t event)
{
	return event < s->t->n_events && s->t->events[event].node == s->job->node;
}

/* Return whether this node published @event with a command, and its program has yet to report the event. */
static bool awaits_own_report(const struct gn_supervisor *s, uint32_t event)
{
	return is_own(s, event) && !s->maelstrom && !s->t->events[event].scripted &&
	       !has_noticed(s, event, GN_NOTICE_ORIGIN_REPORTED);
}

bool gn_supervisor_record_arrival(struct gn_supervisor *s, uint32_t event, gn_time t, uint32_t hop)
{
	/* If the program publishes the event by itself, its first report is the publication. */
	if (is_own(s, event) && s->t->events[event].scripted)
		hop = 0;
	const struct gn_record r = { .type = GN_RECORD_ARRIVAL,
				     .t = t,
				     .arrival = {
					     .event = event, .via = GN_NO_MEMBER, .hop = hop, .first = 1 } };

	/* As with gossip processes, arrivals after the end of the run do not count. */
	if (is_late(s, t) || !is_published(s, event, t))
		return false;
	if (hop == GN_HOP_UNKNOWN && awaits_own_report(s, event))
		notice(s, event, GN_NOTICE_ORIGIN_REPORTED, t);
	if (is_known(s, event))
		return true;
	s->known[event / 64] |= UINT64_C(1) << (event % 64);
	gn_ring_write(s->own.slice, s->own.capacity, &r);
	atomic_fetch_add_explicit(&s->own.slice->counters.informed, 1, memory_order_relaxed);
	return true;
}

void gn_supervisor_reset_arrivals(struct gn_supervisor *s)
{
	memset(s->known, 0, (s->max_events / 64 + 1) * sizeof(*s->known));
	atomic_store_explicit(&s->own.slice->counters.informed, 0, memory_order_relaxed);
}

/* ---- reports in the program's output ---- */

/*
 * Handle a line that reports @event and was read at time @t. A program with buffered output writes its
 * reports only when it is stopped. The end of the run is then the best known bound on the arrival time.
 * That does not hold for a program that was paused at the end, because it reads its backlog only afterwards.
 */
static void handle_report(struct gn_supervisor *s, uint32_t event, gn_time t)
{
	const gn_time ended = atomic_load_explicit(&s->own.control->ended, memory_order_relaxed);
	const gn_time end = GN_MIN(ended, gn_supervisor_start_time(s) + s->t->duration);
	const bool flushed = s->stopping && is_late(s, s->stopped_at) && t >= s->stopped_at &&
			     !is_late(s, s->resumed_at) && !has_noticed(s, event, GN_NOTICE_LATE);

	if (gn_supervisor_record_arrival(s, event, t, GN_HOP_UNKNOWN) || is_known(s, event))
		return;
	if (flushed && gn_supervisor_record_arrival(s, event, end, GN_HOP_UNKNOWN))
		notice(s, event, GN_NOTICE_FLUSHED, t);
	else
		notice(s, event, is_late(s, t) ? GN_NOTICE_LATE : GN_NOTICE_EARLY, t);
}

/* Return whether a report of @event would tell anything new. */
static bool is_awaited(const struct gn_supervisor *s, uint32_t event)
{
	return event < s->max_events && (!is_known(s, event) || awaits_own_report(s, event));
}

/* Return whether the text around @name reports that event. */
static bool reports_nearby(struct gn_pattern *p, const struct gn_pattern_subject *subject,
			   struct gn_event_name name)
{
	const size_t start = name.start - GN_MIN(name.start, (size_t)NAME_CONTEXT);
	const size_t end = GN_MIN(subject->n, name.end + NAME_CONTEXT);
	const struct gn_pattern_subject part = { subject->text + start, end - start,
						 subject->continued || start,
						 subject->unfinished || end < subject->n };

	name.start -= start;
	name.end -= start;
	return gn_pattern_reports(p, &part, &name);
}

void gn_supervisor_find_events(struct gn_supervisor *s, const struct gn_buffered_line *line,
			       const struct gn_pattern_subject *subject, bool has_reports)
{
	const char *prefix = gn_pattern_name_prefix(s->informed);
	struct gn_event_name name = { 0 };
	size_t wasted = 0; /* without a limit, a long line of names would take quadratic time */

	if (subject->unfinished && line->previewed > PREVIEW_CONTEXT)
		name.end = line->previewed - PREVIEW_CONTEXT;
	while (gn_event_name_next(prefix, subject, &name)) {
		const uint32_t event = name.number - 1;

		if (!is_awaited(s, event))
			continue;
		/* At the end of an unfinished line, event-1 may be the beginning of event-10. */
		if (subject->unfinished && name.end == subject->n &&
		    is_published(s, 10 * (uint64_t)name.number - 1, line->t))
			continue;
		if (has_reports && (wasted < WASTED_MAX ? gn_pattern_reports(s->informed, subject, &name)
							: reports_nearby(s->informed, subject, name)))
			handle_report(s, event, line->t);
		else if (*prefix && !is_known(s, event)) /* a bare number may mean anything */
			notice(s, event, has_reports ? GN_NOTICE_UNMATCHED : GN_NOTICE_ELSEWHERE, line->t);
		if (wasted < WASTED_MAX && is_awaited(s, event))
			wasted += subject->n;
	}
}

/* ---- publishing ---- */

/* Schedule the node's next event. If the topology has gossip processes, they publish the events instead. */
static void set_next_event(struct gn_supervisor *s)
{
	if (!s->t->gossip.by_programs)
		return;
	const gn_time start = gn_supervisor_start_time(s);

	while (s->next < s->t->n_events &&
	       (s->t->events[s->next].node != s->job->node || s->t->events[s->next].scripted ||
		start + s->t->events[s->next].at < s->job->restarted_at))
		s->next++;
	gn_timer_set(&s->loop, &s->event,
		     s->next < s->t->n_events ? start + s->t->events[s->next].at : GN_NEVER);
}

static void on_event(struct gn_timer *timer)
{
	struct gn_supervisor *s = timer->context;
	char name[32];

	if (gn_supervisor_defer_if_paused(s, timer))
		return;
	snprintf(name, sizeof(name), GN_EVENT_NAME "%u", s->next + 1);
	if (s->pid || s->done) {
		gn_supervisor_record_arrival(s, s->next, gn_now(), 0);
		if (s->maelstrom)
			gn_maelstrom_broadcast(s->maelstrom, s->next);
		else
			s->publishers[s->next] =
				gn_supervisor_spawn(s, s->t->events[s->next].command, GN_STDIO_NULL, name);
	} else {
		gn_supervisor_log(s, "cannot publish %s: the program is not running", name);
	}
	s->next++;
	set_next_event(s);
}

bool gn_supervisor_publisher_exited(struct gn_supervisor *s, pid_t pid, int status)
{
	char text[GN_STATUS_TEXT];
	uint32_t e = 0;

	while (e < s->next && s->publishers[e] != pid)
		e++;
	if (e == s->next)
		return false;
	s->publishers[e] = 0;
	if (!s->stopping)
		notice(s, e, GN_NOTICE_PUBLISHER_EXITED, gn_now());
	if (!status || s->stopping)
		return true;
	gn_supervisor_fail(s, "the command that publishes " GN_EVENT_NAME "%u terminated %s%s%s", e + 1,
			   gn_status_text(status, text), *s->output.last ? "; last output of the node: " : "",
			   s->output.last);
	return true;
}

static void on_begun(struct gn_descriptor *d)
{
	struct gn_supervisor *s = d->context;

	gn_supervisor_count_packets(s);
	gn_descriptor_watch(&s->loop, d, 0);
	s->over |= s->result && !s->pid; /* the program has failed during the startup */
	set_next_event(s);
}

int gn_supervisor_open_events(struct gn_supervisor *s, struct gn_err *err)
{
	s->max_events = s->t->n_events + s->t->gossip.spare_events;
	s->known = gn_alloc(s->max_events / 64 + 1, sizeof(*s->known));
	s->publishers = gn_alloc(s->t->n_events + 1, sizeof(*s->publishers));
	s->noticed = gn_alloc(s->max_events + 1, sizeof(*s->noticed));
	s->event = (struct gn_timer){ .on_expire = on_event, .context = s };
	if (gn_supervisor_watch(s, &s->begun, s->common->begun[0], on_begun) < 0)
		return gn_fail(err, -ENOMEM, "cannot add the start notification pipe to the event loop");
	return 0;
}
