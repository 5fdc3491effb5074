/* SPDX-License-Identifier: MIT */
/* The part of the program supervisor that detects event arrivals in the program's output, publishes the
 * node's events, and counts its traffic. */
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/mman.h>

#include "live/node/container/container.h"
#include "live/node/program/maelstrom.h"
#include "live/node/program/state_watcher.h"
#include "live/node/triggers.h"
#include "util/util.h"

/* Bytes that stay in the buffer when a line is split, so that a report across the split is seen whole. */
enum { OVERLAP = 4096 };

static void pass(struct gn_line_buffer *l, size_t n, enum gn_line_state state)
{
	l->take(l, &(struct gn_buffered_line){ l->text, n, l->previewed, l->t, state, l->continued });
	l->previewed = n;
}

static void end_line(struct gn_line_buffer *l)
{
	pass(l, l->n, GN_LINE_COMPLETE);
	l->n = l->previewed = 0;
	l->continued = false;
}

static void split(struct gn_line_buffer *l)
{
	pass(l, l->n, GN_LINE_UNFINISHED);
	pass(l, l->n - OVERLAP, GN_LINE_PIECE);
	memmove(l->text, l->text + l->n - OVERLAP, OVERLAP);
	l->n = l->previewed = OVERLAP;
	l->continued = true;
}

/* Add @n bytes that have just been read. Pass each complete line to l->take, and then a preview of the rest.
 */
static void line_buffer_add(struct gn_line_buffer *l, const char *data, size_t n)
{
	l->t = gn_now();
	for (const char *end = data + n; data < end;) {
		const size_t room = GN_MIN((size_t)(end - data), sizeof(l->text) - l->n);
		const char *newline = memchr(data, '\n', room);
		const size_t length = newline ? (size_t)(newline - data) : room;

		memcpy(l->text + l->n, data, length);
		l->n += length;
		data += length + (newline != NULL);
		if (newline)
			end_line(l);
		else if (l->n == sizeof(l->text))
			split(l);
	}
	if (l->n)
		pass(l, l->n, GN_LINE_UNFINISHED);
}

/* End the stream: pass an unterminated last line to l->take. The buffer can then take another stream. */
static void line_buffer_finish(struct gn_line_buffer *l)
{
	if (l->n)
		end_line(l);
}

/* inotify misses changes through a symbolic link, a memory mapping or a recreated directory. The slow poll
 * discovers such a change, and the fast poll then takes over. */
#define SLOW_POLL (100 * GN_MSEC)
#define FAST_POLL (5 * GN_MSEC)

/* File timestamps are coarse, so an unchanged status proves nothing for this long after a change. */
#define TIMESTAMP_RESOLUTION (20 * GN_MSEC)

enum { CHUNK = 64 * 1024 };

static void rewind_file(struct gn_follower *f)
{
	line_buffer_finish(f->lines);
	f->offset = f->recent = 0;
	f->hash = f->hash_before_recent = GN_HASH_START;
}

/* Return whether the file still has the contents that were read from it. Unless @thorough, compare only the
 * most recent part of a large file, so that following a growing log takes linear time. */
static bool is_intact(const struct gn_follower *f, bool thorough)
{
	off_t at = thorough || f->offset <= CHUNK ? 0 : f->recent;
	uint64_t hash = at ? f->hash_before_recent : GN_HASH_START;
	char data[CHUNK];

	for (ssize_t n; at < f->offset; at += n) {
		n = pread(f->fd, data, (size_t)GN_MIN(f->offset - at, (off_t)CHUNK), at);
		if (n <= 0)
			return false;
		hash = gn_hash_bytes(hash, data, (size_t)n);
	}
	return hash == f->hash;
}

/* Read up to the offset @end. With @skip, discard the data. */
static void advance(struct gn_follower *f, off_t end, bool skip)
{
	char data[CHUNK];
	ssize_t n;

	while (f->offset < end && (n = pread(f->fd, data, sizeof(data), f->offset)) > 0) {
		f->recent = f->offset;
		f->hash_before_recent = f->hash;
		f->offset += n;
		f->hash = gn_hash_bytes(f->hash, data, (size_t)n);
		if (!skip)
			line_buffer_add(f->lines, data, (size_t)n);
	}
}

/* Open the file if necessary, and get its status. Return: whether it is a regular file. */
static bool get_status(struct gn_follower *f, struct stat *ret)
{
	if (f->fd < 0)
		f->fd = gn_container_open(f->path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	return f->fd >= 0 && fstat(f->fd, ret) == 0 && S_ISREG(ret->st_mode);
}

/* Read what has changed in the open file. Return: whether its status has changed. */
static bool read_changes(struct gn_follower *f, bool thorough)
{
	const gn_time now = gn_now();
	struct stat st;

	if (!get_status(f, &st))
		return false;
	const bool resized = st.st_size != f->seen.st_size;
	const bool changed = resized || st.st_ino != f->seen.st_ino ||
			     st.st_ctim.tv_sec != f->seen.st_ctim.tv_sec ||
			     st.st_ctim.tv_nsec != f->seen.st_ctim.tv_nsec;

	if (changed)
		f->changed_at = now;
	else if (!thorough && f->read_at > f->changed_at + TIMESTAMP_RESOLUTION)
		return false;
	f->seen = st;
	f->read_at = now;
	if (!is_intact(f, thorough || (changed && !resized)))
		rewind_file(f);
	advance(f, st.st_size, false);
	return changed;
}

/* Read what has changed, and continue with the new file after a rotation. Return: whether anything changed.
 */
static bool check(struct gn_follower *f, bool thorough)
{
	struct stat named, opened;
	GN_CLEANUP(gn_close_p) int now = f->fd < 0 ? -1 : gn_container_open(f->path, O_PATH | O_CLOEXEC);
	const bool replaced = now >= 0 && fstat(now, &named) == 0 && fstat(f->fd, &opened) == 0 &&
			      (named.st_ino != opened.st_ino || named.st_dev != opened.st_dev);
	const bool changed = read_changes(f, thorough);

	if (!replaced)
		return changed;
	gn_close_p(&f->fd);
	f->fd = -1;
	rewind_file(f);
	read_changes(f, true);
	return true;
}

/* Return: whether there were any notifications. */
static bool discard_notifications(const struct gn_follower *f)
{
	char events[4096];
	bool any = false;

	while (f->inotify.fd >= 0 && read(f->inotify.fd, events, sizeof(events)) > 0)
		any = true;
	return any;
}

static void on_notification(struct gn_descriptor *d)
{
	discard_notifications(d->context);
	check(d->context, false);
}

static void on_poll(struct gn_timer *timer)
{
	struct gn_follower *f = timer->context;
	const bool changed = check(f, false);

	if (changed && discard_notifications(f))
		check(f, false);
	else if (changed)
		f->poll_interval = FAST_POLL;
	gn_timer_set(f->loop, timer, gn_now() + f->poll_interval);
}

/* Read all pending changes of the file now, including an unterminated last line. */
static void follower_flush(struct gn_follower *f)
{
	check(f, true);
	line_buffer_finish(f->lines);
}

/* The file may not exist yet or may be replaced, so the watch is on its directory. */
static int watch_directory(struct gn_follower *f, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) char *dir = gn_strdup(f->path);
	const int fd = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);

	f->inotify = (struct gn_descriptor){ .fd = fd, .on_ready = on_notification, .context = f };
	*strrchr(dir, '/') = '\0';
	const bool in_container = gn_container_fd() >= 0; /* its program creates the directory */
	char link[32];

	if (!in_container)
		mkdir(dir, 0755);
	GN_CLEANUP(gn_close_p) int opened = gn_container_open(*dir ? dir : "/", O_PATH | O_CLOEXEC);

	if (fd < 0 || (opened < 0 && in_container)) /* a user has only 128 inotify instances by default */
		return 0;
	snprintf(link, sizeof(link), "/proc/self/fd/%d", opened);
	f->poll_interval = SLOW_POLL;
	if (opened < 0 ||
	    inotify_add_watch(fd, link, IN_CREATE | IN_MODIFY | IN_CLOSE_WRITE | IN_MOVED_TO) < 0 ||
	    gn_descriptor_watch(f->loop, &f->inotify, EPOLLIN) < 0)
		return gn_fail(err, -errno, "cannot watch %s: %m", dir);
	return 0;
}

/* Pass everything that is written to the file @path from now on to @lines. The file need not exist yet. All
 * pointers are borrowed. */
static int follower_open(struct gn_follower *f, const char *path, struct gn_event_loop *loop,
			 struct gn_line_buffer *lines, struct gn_err *err)
{
	*f = (struct gn_follower){ .path = path,
				   .loop = loop,
				   .lines = lines,
				   .poll = { .on_expire = on_poll, .context = f },
				   .poll_interval = FAST_POLL,
				   .fd = -1 };
	rewind_file(f);
	if (get_status(f, &f->seen))
		advance(f, f->seen.st_size, true);
	gn_timer_set(loop, &f->poll, gn_now());
	return watch_directory(f, err);
}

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
	if (line->state != GN_LINE_UNFINISHED) {
		/* The line is saved first, because it may fire a trigger that kills this process. */
		gn_program_output_add(&k->output, stream, line->text, line->n, line->t);
		gn_state_watchers_match_line(k, &s, line->t);
	}
	if (is_new && k->probing && k->ready && gn_pattern_find(k->ready, &s))
		gn_supervisor_notify_ready(k);
	if (line->state == GN_LINE_UNFINISHED)
		return;
	gn_triggers_count_line(&s, line->t);
	if (k->maelstrom && stream == GN_STREAM_STDOUT && !line->continued)
		gn_maelstrom_handle_line(k->maelstrom, line->text, line->n);
}

/* Read once from the pipe for stdout (@i is 0) or stderr (1). The supervisor keeps the write ends open, so
 * the pipes never end. Return: whether there was any data. */
static bool read_output(struct gn_supervisor *k, ptrdiff_t i)
{
	char data[64 * 1024];
	const ssize_t n = read(k->inputs[i].fd, data, sizeof(data));

	if (n > 0)
		line_buffer_add(&k->lines[i], data, (size_t)n);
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
		follower_flush(&k->file);
	for (int i = 0; i < 2; i++) {
		/* Bound the loop, because another process may still be writing. */
		for (int reads = 0; reads < PIPE_READS_MAX && read_output(k, i); reads++)
			;
		line_buffer_finish(&k->lines[i]);
	}
}

/* ---- traffic counters ---- */

/* Traffic before the start of the run, such as joining the cluster, does not count. */
void gn_supervisor_count_packets(struct gn_supervisor *k)
{
	GN_CLEANUP(gn_fclose_p)
	FILE *f = gn_is_sidecar(k->t, k->job->node) ? NULL : fopen("/proc/net/dev", "re");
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
	k->over |= k->result && !k->pid; /* the program has failed during the startup */
	set_next_event(k);
}

/* ---- setup ---- */

static int open_pipes(struct gn_supervisor *k, struct gn_err *err)
{
	const size_t size = (FILE_LINES + 1) * sizeof(*k->lines);

	k->lines = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	if (k->lines == MAP_FAILED)
		gn_out_of_memory();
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
	k->known = gn_alloc(k->max_events / 64 + 1, sizeof(*k->known));
	k->publishers = gn_alloc(k->t->n_events + 1, sizeof(*k->publishers));
	k->noticed = gn_alloc(k->max_events + 1, sizeof(*k->noticed));
	return r;
}

int gn_supervisor_open_output(struct gn_supervisor *k, struct gn_err *err)
{
	int r = open_pipes(k, err);

	k->event = (struct gn_timer){ .on_expire = on_event, .context = k };
	if (r == 0)
		r = open_patterns(k, err);
	if (r == 0 && k->program->informed_file)
		r = follower_open(&k->file, k->program->informed_file, &k->loop, &k->lines[FILE_LINES], err);
	if (r == 0 && gn_supervisor_watch(k, &k->begun, k->common->begun[0], on_begun) < 0)
		r = gn_fail(err, -ENOMEM, "cannot add the start notification pipe to the event loop");
	return r;
}
