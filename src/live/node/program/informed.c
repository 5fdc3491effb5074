/* SPDX-License-Identifier: MIT */
/* The part of the program supervisor that detects event arrivals in the program's output, publishes the
 * node's events, and counts its traffic. */
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>

#include "live/node/program/maelstrom.h"
#include "live/node/program/state_watcher.h"

enum {
	FILE_LINES = 2,	       /* index of the line buffer for "informed.file" */
	PREVIEW_CONTEXT = 256, /* bytes of an unfinished line that are searched again when it grows */
	NAME_CONTEXT = 256,    /* bytes on each side of a name that are searched after WASTED_MAX */
	WASTED_MAX = 16 << 20, /* bytes that the unsuccessful searches of a whole line may add up to */
	PIPE_READS_MAX = 16,   /* enough to empty the largest pipe */
};

/* ---- arrivals ---- */

static bool is_known(const struct gn_supervisor *k, uint32_t event)
{
	return k->known[event / 64] >> (event % 64) & 1;
}

static bool has_noticed(const struct gn_supervisor *k, uint32_t event, enum gn_notice what)
{
	return k->noticed[event] >> what & 1;
}

/*
 * Log a notice, at most once. Output fills at most half of the ring buffer, so it cannot displace notices,
 * and notices leave the last quarter to arrivals. A flushed arrival would mislead without its notice, so
 * that notice has the priority of an arrival.
 */
static void notice(struct gn_supervisor *k, uint32_t event, enum gn_notice what, gn_time t)
{
	const struct gn_record r = { .type = GN_RECORD_NOTICE, .t = t, .notice = { event, what } };
	const bool has_room =
		what == GN_NOTICE_FLUSHED || gn_ring_unread(k->own.slice) < k->own.capacity / 4 * 3;

	if (!has_noticed(k, event, what) && has_room && gn_ring_write(k->own.slice, k->own.capacity, &r))
		k->noticed[event] |= (uint8_t)(1 << what);
}

static bool is_published(const struct gn_supervisor *k, uint64_t event, gn_time t)
{
	const struct gn_event_table *table = k->common->setting.shared->event_table;
	const gn_time start = gn_supervisor_start_time(k);

	if (event >= k->t->n_events)
		return table && event < gn_event_table_end(table);
	return start && t >= start + k->t->events[event].at;
}

/* Return whether the time @t is after the end of the run. */
static bool is_late(const struct gn_supervisor *k, gn_time t)
{
	const gn_time ended = atomic_load_explicit(&k->own.control->ended, memory_order_relaxed);

	return ended && t > ended;
}

/* Return whether this node published @event with a command, and its program has yet to report the event. */
static bool awaits_own_report(const struct gn_supervisor *k, uint32_t event)
{
	return event < k->t->n_events && k->t->events[event].node == k->job->node && !k->maelstrom &&
	       !k->t->events[event].scripted && !has_noticed(k, event, GN_NOTICE_ORIGIN_REPORTED);
}

/* Return whether this node's program publishes @event by itself, so that its first report is the publication.
 */
static bool is_scripted_here(const struct gn_supervisor *k, uint32_t event)
{
	return event < k->t->n_events && k->t->events[event].node == k->job->node &&
	       k->t->events[event].scripted;
}

bool gn_supervisor_record_arrival(struct gn_supervisor *k, uint32_t event, gn_time t, uint32_t hop)
{
	if (is_scripted_here(k, event))
		hop = 0;
	const struct gn_record r = { .type = GN_RECORD_ARRIVAL,
				     .t = t,
				     .arrival = {
					     .event = event, .via = GN_NO_MEMBER, .hop = hop, .first = 1 } };

	/* As with gossip processes, arrivals after the end of the run do not count. */
	if (is_late(k, t) || !is_published(k, event, t))
		return false;
	if (hop == GN_HOP_UNKNOWN && awaits_own_report(k, event))
		notice(k, event, GN_NOTICE_ORIGIN_REPORTED, t);
	if (is_known(k, event))
		return true;
	k->known[event / 64] |= UINT64_C(1) << (event % 64);
	gn_ring_write(k->own.slice, k->own.capacity, &r);
	atomic_fetch_add_explicit(&k->own.slice->counters.informed, 1, memory_order_relaxed);
	return true;
}

void gn_supervisor_reset_arrivals(struct gn_supervisor *k)
{
	memset(k->known, 0, (k->max_events / 64 + 1) * sizeof(*k->known));
	atomic_store_explicit(&k->own.slice->counters.informed, 0, memory_order_relaxed);
}

bool gn_supervisor_record_sample(struct gn_supervisor *k, const char *name, double value)
{
	struct gn_record r = { .type = GN_RECORD_SAMPLE, .t = gn_now(), .sample.value = value };

	if (!gn_supervisor_run_started(k))
		return false;
	memcpy(r.sample.name, name, strnlen(name, sizeof(r.sample.name)));
	return gn_ring_write_spare(k->own.slice, k->own.capacity, &r);
}

/* ---- the program's output ---- */

/*
 * Handle a line that reports @event and was read at time @t. A program with buffered output writes its
 * reports only when it is stopped. The end of the run is then the best known bound on the arrival time.
 * That does not hold for a program that was paused at the end, because it reads its backlog only afterwards.
 */
static void handle_report(struct gn_supervisor *k, uint32_t event, gn_time t)
{
	const gn_time ended = atomic_load_explicit(&k->own.control->ended, memory_order_relaxed);
	const gn_time end = GN_MIN(ended, gn_supervisor_start_time(k) + k->t->duration);
	const bool flushed = k->stopping && is_late(k, k->stopped_at) && t >= k->stopped_at &&
			     !is_late(k, k->resumed_at) && !has_noticed(k, event, GN_NOTICE_LATE);

	if (gn_supervisor_record_arrival(k, event, t, GN_HOP_UNKNOWN) || is_known(k, event))
		return;
	if (flushed && gn_supervisor_record_arrival(k, event, end, GN_HOP_UNKNOWN))
		notice(k, event, GN_NOTICE_FLUSHED, t);
	else
		notice(k, event, is_late(k, t) ? GN_NOTICE_LATE : GN_NOTICE_EARLY, t);
}

/* Return whether a report of @event would tell anything new. */
static bool is_awaited(const struct gn_supervisor *k, uint32_t event)
{
	return event < k->max_events && (!is_known(k, event) || awaits_own_report(k, event));
}

/* Return whether the text around @name reports that event. */
static bool reports_nearby(struct gn_pattern *p, const struct gn_pattern_subject *s,
			   struct gn_event_name name)
{
	const size_t start = name.start - GN_MIN(name.start, (size_t)NAME_CONTEXT);
	const size_t end = GN_MIN(s->n, name.end + NAME_CONTEXT);
	const struct gn_pattern_subject part = { s->text + start, end - start, s->continued || start,
						 s->unfinished || end < s->n };

	name.start -= start;
	name.end -= start;
	return gn_pattern_reports(p, &part, &name);
}

/* Handle each event that @line names. @has_reports: the program's reports are expected in this stream. */
static void find_events(struct gn_supervisor *k, const struct gn_buffered_line *line,
			const struct gn_pattern_subject *s, bool has_reports)
{
	const char *prefix = gn_pattern_name_prefix(k->informed);
	struct gn_event_name name = { 0 };
	size_t wasted = 0; /* without a limit, a long line of names would take quadratic time */

	if (s->unfinished && line->previewed > PREVIEW_CONTEXT)
		name.end = line->previewed - PREVIEW_CONTEXT;
	while (gn_event_name_next(prefix, s, &name)) {
		const uint32_t event = name.number - 1;

		if (!is_awaited(k, event))
			continue;
		/* At the end of an unfinished line, event-1 may be the beginning of event-10. */
		if (s->unfinished && name.end == s->n &&
		    is_published(k, 10 * (uint64_t)name.number - 1, line->t))
			continue;
		if (has_reports && (wasted < WASTED_MAX ? gn_pattern_reports(k->informed, s, &name)
							: reports_nearby(k->informed, s, name)))
			handle_report(k, event, line->t);
		else if (*prefix && !is_known(k, event)) /* a bare number may mean anything */
			notice(k, event, has_reports ? GN_NOTICE_UNMATCHED : GN_NOTICE_ELSEWHERE, line->t);
		if (wasted < WASTED_MAX && is_awaited(k, event))
			wasted += s->n;
	}
}

static void handle_line(const struct gn_line_buffer *l, const struct gn_buffered_line *line)
{
	struct gn_supervisor *k = l->context;
	const bool from_file = l == &k->lines[FILE_LINES], is_new = line->state != GN_LINE_PIECE;
	const enum gn_stream stream = l == k->lines ? GN_STREAM_STDOUT : GN_STREAM_STDERR;
	const struct gn_pattern_subject s = { line->text, line->n, line->continued,
					      line->state != GN_LINE_COMPLETE };

	if (is_new && (k->informed || (k->program->informed && !k->maelstrom)))
		find_events(k, line, &s, k->informed && from_file == (k->program->informed_file != NULL));
	if (from_file)
		return;
	if (line->state != GN_LINE_UNFINISHED)
		gn_state_watchers_match_line(k, &s, line->t);
	if (is_new && k->probing && k->ready && gn_pattern_find(k->ready, &s))
		gn_supervisor_notify_ready(k);
	if (line->state == GN_LINE_UNFINISHED)
		return;
	if (k->maelstrom && stream == GN_STREAM_STDOUT && !line->continued)
		gn_maelstrom_handle_line(k->maelstrom, line->text, line->n);
	gn_program_output_add(&k->output, stream, line->text, line->n, line->t);
}

/* Read once from the pipe for stdout (@i is 0) or stderr (1). The supervisor keeps the write ends open, so
 * the pipes never end. Return: whether there was any data. */
static bool read_output(struct gn_supervisor *k, ptrdiff_t i)
{
	char data[64 * 1024];
	const ssize_t n = read(k->inputs[i].fd, data, sizeof(data));

	if (n > 0)
		gn_line_buffer_add(&k->lines[i], data, (size_t)n);
	return n > 0;
}

static void on_output(struct gn_descriptor *d)
{
	struct gn_supervisor *k = d->context;

	read_output(k, d - k->inputs);
}

void gn_supervisor_flush_output(struct gn_supervisor *k)
{
	if (k->program->informed_file)
		gn_follower_flush(&k->file);
	for (int i = 0; i < 2; i++) {
		/* Bound the loop, because another process may still be writing. */
		for (int reads = 0; reads < PIPE_READS_MAX && read_output(k, i); reads++)
			;
		gn_line_buffer_finish(&k->lines[i]);
	}
}

/* ---- traffic counters ---- */

/* Traffic before the start of the run, such as joining the cluster, does not count. */
void gn_supervisor_count_packets(struct gn_supervisor *k)
{
	GN_CLEANUP(gn_fclose_p) FILE *f = fopen("/proc/net/dev", "re");
	uint64_t bytes = 0, packets = 0, b, p;
	char line[512];

	while (f && fgets(line, sizeof(line), f)) {
		if (sscanf(line, " eth%*u: %*u %*u %*u %*u %*u %*u %*u %*u %" SCNu64 " %" SCNu64, &b, &p) ==
		    2) {
			bytes += b;
			packets += p;
		}
	}
	struct gn_counters *c = &k->own.slice->counters;

	if (k->begun.events) { /* the run, or this restart, is just beginning: set the baseline */
		k->bytes_before = bytes - atomic_load_explicit(&c->packet_bytes_sent, memory_order_relaxed);
		k->packets_before = packets - atomic_load_explicit(&c->packets_sent, memory_order_relaxed);
	}
	atomic_store_explicit(&c->packets_sent, packets - k->packets_before, memory_order_relaxed);
	atomic_store_explicit(&c->packet_bytes_sent, bytes - k->bytes_before, memory_order_relaxed);
}

/* ---- events ---- */

/* Schedule the node's next event. If the topology has gossip processes, they publish the events instead. */
static void set_next_event(struct gn_supervisor *k)
{
	if (!k->t->gossip.by_programs)
		return;
	const gn_time start = gn_supervisor_start_time(k);

	while (k->next < k->t->n_events &&
	       (k->t->events[k->next].node != k->job->node || k->t->events[k->next].scripted ||
		start + k->t->events[k->next].at < k->job->restarted_at))
		k->next++;
	gn_timer_set(&k->loop, &k->event,
		     k->next < k->t->n_events ? start + k->t->events[k->next].at : GN_NEVER);
}

static void on_event(struct gn_timer *timer)
{
	struct gn_supervisor *k = timer->context;
	char name[32];

	if (gn_supervisor_defer_if_paused(k, timer))
		return;
	snprintf(name, sizeof(name), GN_EVENT_NAME "%u", k->next + 1);
	if (k->pid || k->done) {
		gn_supervisor_record_arrival(k, k->next, gn_now(), 0);
		if (k->maelstrom)
			gn_maelstrom_broadcast(k->maelstrom, k->next);
		else
			k->publishers[k->next] = gn_supervisor_spawn(k, k->t->events[k->next].command, name);
	} else {
		gn_supervisor_log(k, "cannot publish %s: the program is not running", name);
	}
	k->next++;
	set_next_event(k);
}

bool gn_supervisor_publisher_exited(struct gn_supervisor *k, pid_t pid, int status)
{
	char text[GN_STATUS_TEXT];
	uint32_t e = 0;

	while (e < k->next && k->publishers[e] != pid)
		e++;
	if (e == k->next)
		return false;
	k->publishers[e] = 0;
	if (!k->stopping)
		notice(k, e, GN_NOTICE_PUBLISHER_EXITED, gn_now());
	if (!status || k->stopping)
		return true;
	gn_supervisor_fail(k, "the command that publishes " GN_EVENT_NAME "%u terminated %s%s%s", e + 1,
			   gn_status_text(status, text), *k->output.last ? "; last output of the node: " : "",
			   k->output.last);
	return true;
}

static void on_begun(struct gn_descriptor *d)
{
	struct gn_supervisor *k = d->context;

	gn_supervisor_count_packets(k);
	gn_descriptor_watch(&k->loop, d, 0);
	set_next_event(k);
}

/* ---- setup ---- */

static int open_pipes(struct gn_supervisor *k, struct gn_err *err)
{
	const size_t size = (FILE_LINES + 1) * sizeof(*k->lines);

	k->lines = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	if (k->lines == MAP_FAILED)
		return gn_fail(err, -ENOMEM, "out of memory");
	/* Short lines touch only a few pages, but a transparent huge page would cost 2 MiB in every node. */
	madvise(k->lines, size, MADV_NOHUGEPAGE);
	for (int i = 0; i <= FILE_LINES; i++) {
		k->lines[i].take = handle_line;
		k->lines[i].context = k;
	}
	for (int i = 0; i < 2; i++) {
		int ends[2];

		if (pipe2(ends, O_CLOEXEC) < 0)
			return gn_fail(err, -errno, "cannot create a pipe for the program's output: %m");
		fcntl(ends[0], F_SETFL, O_NONBLOCK);
		k->ends[i] = ends[1];
		if (gn_supervisor_watch(k, &k->inputs[i], ends[0], on_output) < 0)
			return gn_fail(err, -ENOMEM,
				       "cannot add the program's output pipe to the event loop");
	}
	return 0;
}

static int open_patterns(struct gn_supervisor *k, struct gn_err *err)
{
	int r = k->program->informed && *k->program->informed
			? gn_pattern_new(k->program->informed, &k->informed, err)
			: 0;

	if (r == 0 && k->program->ready.output)
		r = gn_pattern_new(k->program->ready.output, &k->ready, err);
	k->max_events = k->t->n_events + k->t->gossip.spare_events;
	k->known = calloc(k->max_events / 64 + 1, sizeof(*k->known));
	k->publishers = calloc(k->t->n_events + 1, sizeof(*k->publishers));
	k->noticed = calloc(k->max_events + 1, sizeof(*k->noticed));
	return k->known && k->noticed && k->publishers ? r : gn_fail(err, -ENOMEM, "out of memory");
}

int gn_supervisor_open_output(struct gn_supervisor *k, struct gn_err *err)
{
	int r = open_pipes(k, err);

	k->event = (struct gn_timer){ .on_expire = on_event, .context = k };
	if (r == 0)
		r = open_patterns(k, err);
	if (r == 0 && k->program->informed_file)
		r = gn_follower_open(&k->file, k->program->informed_file, &k->loop, &k->lines[FILE_LINES],
				     err);
	if (r == 0 && gn_supervisor_watch(k, &k->begun, k->common->begun[0], on_begun) < 0)
		r = gn_fail(err, -ENOMEM, "cannot add the start notification pipe to the event loop");
	return r;
}
