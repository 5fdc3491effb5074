/* SPDX-License-Identifier: MIT */
#include "live/node/program/state_watcher.h"

#include <ctype.h>
#include <inttypes.h>
#include <string.h>

#include "live/node/exchange/exchange.h"
#include "live/node/program/health.h"
#include "live/node/program/supervisor.h"
#include "live/node/triggers.h"
#include "topo/states.h"

#define FIRST_POLL	 (100 * GN_MSEC) /* after the program's start, if the interval is longer */
#define RETRY_INTERVAL	 (10 * GN_MSEC)	 /* for a change that found the ring buffer full */
#define CONFIRM_INTERVAL (50 * GN_MSEC)	 /* the shortest time between polls on request */

enum { REPLY_MAX = 1 << 20 }; /* bytes of a reply that are searched */

struct gn_state_watcher {
	struct gn_supervisor *supervisor;
	const struct gn_state_plan *plan;
	struct gn_pattern *pattern;
	bool had_value;
	gn_time known; /* when the state last had a value */
	/* The last change. */
	enum gn_state_status status;
	char text[GN_STATE_VALUE_MAX + 1]; /* the value, or the cause of a failed poll */
	gn_time earliest, t;
	struct gn_timer retry; /* armed while the last change is not in the ring buffer */
	/* Polling. At most one poll is in flight, and its tag is the time at which it was sent. */
	struct gn_exchanger *exchanger;
	struct gn_timer next_poll;
	gn_time requested;	  /* when a poll last began on request */
	gn_time polled;		  /* the status still held at this time or later */
	struct gn_health *health; /* NULL unless the state is the health check */
};

/* What the watcher of a health check needs in place of a part of the topology. */
struct health_state {
	struct gn_health health;
	struct gn_state_plan plan;
};

static uint32_t count_watchers(const struct gn_supervisor *s)
{
	return s->program->n_states + s->has_health;
}

/* ---- logging changes ---- */

/* Log the last change completely or not at all. The last quarter of the ring is left to arrivals. */
static void log_change(struct gn_timer *retry)
{
	struct gn_state_watcher *w = retry->context;
	struct gn_supervisor *s = w->supervisor;
	struct gn_record piece = { .type = GN_RECORD_STATE_TEXT };
	const size_t n = strlen(w->text), step = sizeof(piece.state_text.bytes);
	const struct gn_record r = { .type = GN_RECORD_STATE,
				     .t = w->t,
				     .state = { .earliest = w->earliest,
						.generation = s->job->generation,
						.index = (uint8_t)(w - s->states),
						.status = (uint8_t)w->status,
						.length = (uint8_t)n } };
	const bool fits = gn_ring_unread(s->own.slice) + n / step + 2 <= s->own.capacity / 4 * 3;

	if (!fits && !retry->serial)
		gn_timer_set(&s->loop, retry, gn_now() + RETRY_INTERVAL);
	if (!fits)
		return;
	if (retry->serial)
		gn_timer_set(&s->loop, retry, GN_NEVER);
	for (size_t at = 0; at < n; at += step) {
		piece.state_text.offset = (uint8_t)at;
		memcpy(piece.state_text.bytes, w->text + at, GN_MIN(step, n - at));
		gn_ring_write(s->own.slice, s->own.capacity, &piece);
	}
	gn_ring_write(s->own.slice, s->own.capacity, &r);
}

/* Report an observation. If it is a change, that change happened between @earliest and @t. */
static void observe(struct gn_state_watcher *w, enum gn_state_status status, const char *text,
		    gn_time earliest, gn_time t)
{
	/* Until there is a value, a new cause of failure is reported too, for the warning at the end. */
	const bool text_matters = status == GN_STATE_KNOWN || !w->had_value;

	if (status == GN_STATE_KNOWN)
		w->known = t;
	if (status == w->status && (!text_matters || !strcmp(text, w->text)))
		return;
	w->had_value |= status == GN_STATE_KNOWN;
	/* Nothing reads the ring before the run starts, and only the last value from that time matters. */
	if (w->retry.serial && gn_supervisor_run_started(w->supervisor) &&
	    w->t >= gn_supervisor_start_time(w->supervisor))
		atomic_fetch_add_explicit(&w->supervisor->own.slice->counters.log_dropped, 1,
					  memory_order_relaxed);
	w->status = status;
	w->earliest = earliest;
	w->t = t;
	snprintf(w->text, sizeof(w->text), "%s", text);
	log_change(&w->retry);
	if (status == GN_STATE_KNOWN)
		gn_triggers_count(GN_ON_STATE, text);
}

/* ---- extracting values ---- */

struct value {
	char text[GN_STATE_VALUE_MAX + 1];
	size_t n, trimmed; /* the whole length, with and without trailing spaces */
	uint64_t hash, trimmed_hash;
};

/* Append text without leading white space. A value is one line. */
static void append(struct value *v, const char *text, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		const char c = !text[i] || isspace((unsigned char)text[i]) ? ' ' : text[i];

		if (c == ' ' && !v->n)
			continue;
		if (v->n < GN_STATE_VALUE_MAX)
			v->text[v->n] = c;
		v->hash = gn_hash_bytes(v->n++ ? v->hash : GN_HASH_START, &c, 1);
		if (c != ' ') {
			v->trimmed = v->n;
			v->trimmed_hash = v->hash;
		}
	}
}

/* A value that is too long ends with a hash of the whole, so that different values stay different. */
static void finish(struct value *v)
{
	enum { SUFFIX = sizeof("...#0123456789abcdef") };

	if (v->trimmed <= GN_STATE_VALUE_MAX)
		v->text[v->trimmed] = '\0';
	else
		snprintf(v->text + sizeof(v->text) - SUFFIX, SUFFIX, "...#%016" PRIx64, v->trimmed_hash);
}

static bool append_group(struct value *v, const struct gn_pattern *p,
			 const struct gn_pattern_subject *subject, uint32_t group)
{
	struct gn_pattern_subject part;
	const bool matched = gn_pattern_capture(p, subject, group, &part);

	if (matched)
		append(v, part.text, part.n);
	return matched;
}

static void append_first_group(struct value *v, const struct gn_pattern *p,
			       const struct gn_pattern_subject *subject)
{
	for (uint32_t group = 1; group <= gn_pattern_groups(p); group++)
		if (append_group(v, p, subject, group))
			return;
	append_group(v, p, subject, 0);
}

/* Search @subject for a value, using @v as a buffer. Return: the value, or NULL if there is none. */
static const char *extract(struct gn_state_watcher *w, const struct gn_pattern_subject *subject,
			   struct value *v)
{
	v->n = v->trimmed = 0;
	if (!gn_pattern_find(w->pattern, subject))
		return NULL;
	if (!w->plan->as)
		append_first_group(v, w->pattern, subject);
	for (const char *c = w->plan->as; c && *c; c++) {
		if (*c == '$' && isdigit((unsigned char)c[1]))
			append_group(v, w->pattern, subject, (uint32_t)(*++c - '0'));
		else
			append(v, c, 1);
	}
	finish(v);
	for (uint32_t i = 0; i < w->plan->n_renames; i++)
		if (!strcmp(v->text, w->plan->renames[i].name))
			return w->plan->renames[i].text;
	return v->n ? v->text : NULL;
}

void gn_state_watchers_match_line(struct gn_supervisor *s, const struct gn_pattern_subject *line, gn_time t)
{
	struct value buffer;

	for (uint32_t i = 0; s->states && i < s->program->n_states; i++) {
		struct gn_state_watcher *w = &s->states[i];

		if (!w->pattern || gn_state_is_polled(w->plan) || w->status == GN_STATE_STOPPED)
			continue;
		const char *value = extract(w, line, &buffer);

		if (value)
			observe(w, GN_STATE_KNOWN, value, t, t);
	}
}

/* ---- polling ---- */

static bool is_polling(const struct gn_state_watcher *w, bool of_health)
{
	return w->exchanger && w->status != GN_STATE_STOPPED && (w->health != NULL) == of_health;
}

static void publish_confirmation(struct gn_supervisor *s, bool of_health)
{
	gn_time t = gn_now();

	for (const struct gn_state_watcher *w = s->states; w < s->states + count_watchers(s); w++)
		if (is_polling(w, of_health))
			t = GN_MIN(t, w->polled);
	s->own.slice->counters.confirmed_at[of_health] = t;
}

void gn_state_watchers_confirm(struct gn_supervisor *s, bool of_health)
{
	const gn_time now = gn_now();

	for (struct gn_state_watcher *w = s->states; w < s->states + count_watchers(s); w++) {
		if (!is_polling(w, of_health) || gn_exchanger_in_flight(w->exchanger) ||
		    now < w->requested + CONFIRM_INTERVAL)
			continue;
		w->requested = now;
		gn_timer_set(&s->loop, &w->next_poll, now);
	}
	publish_confirmation(s, of_health);
}

static void observe_reply(struct gn_state_watcher *w, const struct gn_exchange_result *result, gn_time now)
{
	const struct gn_pattern_subject reply = { .text = result->reply, .n = result->n };
	struct value buffer;
	const char *value = extract(w, &reply, &buffer);

	if (value || w->plan->otherwise) {
		observe(w, GN_STATE_KNOWN, value ? value : w->plan->otherwise, w->polled, now);
		return;
	}
	buffer = (struct value){ .n = 0 };
	append(&buffer, reply.text, GN_MIN(reply.n, (size_t)GN_DETAIL_TEXT));
	observe(w, GN_STATE_NO_MATCH, buffer.n ? buffer.text : "it is empty", w->polled, now);
}

static void observe_health(struct gn_state_watcher *w, const struct gn_exchange_result *result, gn_time sent,
			   gn_time now)
{
	struct gn_supervisor *s = w->supervisor;
	const enum gn_health_status before = w->health->status;

	if (result->outcome && (s->paused || s->resumed_at > sent)) { /* the pause may be the cause */
		gn_timer_set(&s->loop, &w->next_poll, now);
		return;
	}
	snprintf(s->health_failure, sizeof(s->health_failure), "%s", result->detail);
	gn_timer_set(&s->loop, &w->next_poll, gn_health_update(w->health, !result->outcome, sent, now));
	observe(w, GN_STATE_KNOWN, gn_health_name(w->health->status), sent, now);
	if (!result->outcome != !(s->progress & GN_PROGRAM_FAILING)) {
		s->progress ^= GN_PROGRAM_FAILING;
		gn_supervisor_publish(s);
	}
	if (w->health->status == before)
		return;
	if (w->health->status == GN_HEALTH_HEALTHY) {
		gn_supervisor_reach(s, GN_HEALTHY);
		return;
	}
	const char *cause = result->outcome == GN_REPLY_TIMEOUT ? "it timed out" : result->detail;

	gn_supervisor_log(s, "the health check failed: %s", cause);
	gn_supervisor_miss(s, GN_REACHED(GN_HEALTHY), "the program is unhealthy (%s)", cause);
}

/* A long interval must not leave the state unknown for long after a start. */
static gn_dur poll_interval(const struct gn_state_watcher *w, gn_time now)
{
	const gn_time started = w->supervisor->started_at;

	return w->known > started ? w->plan->every : GN_MIN(w->plan->every, GN_MAX(now - started, GN_SEC));
}

static void on_reply(void *context, uint64_t sent, const struct gn_exchange_result *result)
{
	struct gn_state_watcher *w = context;
	const gn_time now = gn_now();

	if (w->status == GN_STATE_STOPPED || w->supervisor->stopping)
		return;
	if (w->health)
		observe_health(w, result, sent, now);
	else if (!result->outcome)
		observe_reply(w, result, now);
	else if (!w->supervisor->paused)
		observe(w, GN_STATE_NO_REPLY, result->detail, w->polled, now);
	if (!w->health)
		gn_timer_set(&w->supervisor->loop, &w->next_poll, sent + poll_interval(w, now));
	if (!w->health || !result->outcome)
		w->polled = sent;
	publish_confirmation(w->supervisor, w->health);
}

/* Record for how long the value has not been confirmed. */
static void log_overdue(const struct gn_state_watcher *w, gn_time now)
{
	struct gn_supervisor *s = w->supervisor;
	const struct gn_record r = { .type = GN_RECORD_STATE,
				     .t = now,
				     .state = { .earliest = GN_MAX(w->polled, s->resumed_at),
						.generation = s->job->generation,
						.index = (uint8_t)(w - s->states),
						.status = GN_STATE_OVERDUE } };

	if (w->status == GN_STATE_KNOWN && !s->paused && gn_supervisor_run_started(s) &&
	    gn_ring_unread(s->own.slice) < s->own.capacity / 2)
		gn_ring_write(s->own.slice, s->own.capacity, &r);
}

static void on_poll(struct gn_timer *timer)
{
	struct gn_state_watcher *w = timer->context;
	const gn_time now = gn_now();

	if (w->supervisor->stopping)
		return;
	if (gn_exchanger_in_flight(w->exchanger)) {
		log_overdue(w, now);
	} else if (gn_supervisor_defer_if_paused(w->supervisor, timer)) {
		/* The old value must not return after the pause, because a new poll follows at once. */
		if (!w->health)
			observe(w, GN_STATE_PAUSED, "", now, now);
		w->polled = now;
	} else {
		gn_exchange_start(w->exchanger, NULL, now + w->plan->timeout, now);
	}
	if (!w->health && gn_exchanger_in_flight(w->exchanger))
		gn_timer_set(&w->supervisor->loop, timer, now + GN_SLOW_POLL);
}

bool gn_state_watchers_reaped(struct gn_supervisor *s, pid_t pid, int status)
{
	for (uint32_t i = 0; i < count_watchers(s); i++)
		if (s->states[i].exchanger && gn_exchanger_reaped(s->states[i].exchanger, pid, status))
			return true;
	return false;
}

/* ---- the program's life cycle ---- */

void gn_state_watchers_start(struct gn_supervisor *s)
{
	const gn_time now = gn_now();

	for (uint32_t i = 0; i < s->program->n_states; i++) {
		struct gn_state_watcher *w = &s->states[i];

		observe(w, GN_STATE_STARTING, "", now, now);
		w->polled = now;
		if (w->exchanger)
			gn_timer_set(&s->loop, &w->next_poll, now + GN_MIN(w->plan->every, FIRST_POLL));
	}
	if (s->has_health) {
		struct gn_state_watcher *w = &s->states[s->program->n_states];

		gn_timer_set(&s->loop, &w->next_poll, gn_health_start(w->health, now));
		observe(w, GN_STATE_KNOWN, gn_health_name(w->health->status), now, now);
	}
}

void gn_state_watchers_stop(struct gn_supervisor *s, bool only_health)
{
	const gn_time now = gn_now();

	for (uint32_t i = only_health ? s->program->n_states : 0; i < count_watchers(s); i++) {
		struct gn_state_watcher *w = &s->states[i];

		observe(w, GN_STATE_STOPPED, "", now, now);
		gn_timer_set(&s->loop, &w->next_poll, GN_NEVER);
		if (w->exchanger)
			gn_exchanger_cancel(w->exchanger);
	}
}

/* ---- setup ---- */

int gn_state_watchers_load(const struct gn_program *program, struct gn_err *err)
{
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < program->n_states; i++)
		r = gn_exchange_load(program->states[i].poll.kind, err);
	return r;
}

static int open_watcher(struct gn_supervisor *s, const struct gn_state_plan *plan, struct gn_state_watcher *w,
			struct gn_err *err)
{
	const struct gn_exchanger_options o = { .loop = &s->loop,
						.topology = s->t,
						.node = s->job->node,
						.plan = &plan->poll,
						.reply_max = REPLY_MAX,
						.on_done = on_reply,
						.context = w };

	*w = (struct gn_state_watcher){ .supervisor = s,
					.plan = plan,
					.status = GN_STATE_STOPPED,
					.retry = { .on_expire = log_change, .context = w },
					.next_poll = { .on_expire = on_poll, .context = w } };
	const int r = plan->pattern ? gn_pattern_new(plan->pattern, &w->pattern, err) : 0;

	return r == 0 && gn_state_is_polled(plan) ? gn_exchanger_new(&o, &w->exchanger, err) : r;
}

static int open_health(struct gn_supervisor *s, struct gn_state_watcher *w, struct gn_err *err)
{
	const struct gn_health health = gn_health_of(s->program, s->awaited);

	if (!health.check.command)
		return 0;
	struct health_state *state = gn_alloc(1, sizeof(*state));

	state->health = health;
	state->plan = (struct gn_state_plan){
		.poll = { .kind = GN_EXCHANGE_COMMAND, .command = health.check.command },
		.timeout = health.check.timeout,
	};
	const int r = open_watcher(s, &state->plan, w, err);

	w->health = &state->health;
	s->has_health = true;
	return r;
}

int gn_state_watchers_open(struct gn_supervisor *s, struct gn_err *err)
{
	int r = 0;

	s->states = gn_alloc(s->program->n_states + 1, sizeof(*s->states));
	for (uint32_t i = 0; r == 0 && i < s->program->n_states; i++)
		r = open_watcher(s, &s->program->states[i], &s->states[i], err);
	return r < 0 ? r : open_health(s, &s->states[s->program->n_states], err);
}
