/* SPDX-License-Identifier: MIT */
#include "sim/stream/scoreboard.h"

static uint32_t *counter_of(struct gn_scoreboard *b, const struct gn_span *span)
{
	return span->is_lost ? &b->lost : &b->in_flight;
}

static void mark(struct gn_scoreboard *b, struct gn_span *span, bool is_lost)
{
	*counter_of(b, span) -= span->end - span->first;
	span->is_lost = is_lost;
	*counter_of(b, span) += span->end - span->first;
}

/* Make @span end before the segment @at, if that lies within it. Return: false if out of memory. */
static bool split(struct gn_scoreboard *b, struct gn_pool *pool, struct gn_span *span, uint32_t at)
{
	if (at <= span->first || at >= span->end)
		return true;
	struct gn_span *rest = gn_pool_alloc(pool, sizeof(*rest));

	if (!rest)
		return false;
	*rest = *span;
	rest->first = span->end = at;
	span->missing = 0;
	span->next = rest;
	if (b->last == span)
		b->last = rest;
	return true;
}

bool gn_scoreboard_add(struct gn_scoreboard *b, struct gn_pool *pool, const struct gn_span *span)
{
	struct gn_span *copy = gn_pool_alloc(pool, sizeof(*copy));

	if (!copy)
		return false;
	*copy = *span;
	*(b->last ? &b->last->next : &b->first) = copy;
	b->last = copy;
	b->in_flight += span->end - span->first;
	return true;
}

static bool is_before_newest(const struct gn_scoreboard *b, gn_time sent, uint32_t end)
{
	return sent < b->newest_sent || (sent == b->newest_sent && end <= b->newest_end);
}

/* RFC 8985, section 6.2, steps 2 and 3, for the segments of @span below @end. */
static void note_delivery(struct gn_scoreboard *b, const struct gn_span *span, uint32_t end, gn_time stamp,
			  gn_time now)
{
	b->has_seen_reordering |= end < b->highest && !span->is_repeated;
	b->highest = GN_MAX(b->highest, end);
	if (span->is_repeated && stamp < span->sent) /* an earlier transmission has arrived */
		return;
	b->newest_rtt = now - span->sent;
	if (is_before_newest(b, span->sent, end))
		return;
	b->newest_sent = span->sent;
	b->newest_end = end;
}

bool gn_scoreboard_acknowledge(struct gn_scoreboard *b, struct gn_pool *pool, struct gn_segment_range acked,
			       gn_time stamp, gn_time now)
{
	struct gn_span *previous = NULL, **at = &b->first;

	for (struct gn_span *span; (span = *at) && span->first < acked.end;) {
		if (span->first < acked.first) {
			if (!split(b, pool, span, acked.first))
				return false;
			previous = span;
			at = &span->next;
			continue;
		}
		const uint32_t end = GN_MIN(span->end, acked.end);

		note_delivery(b, span, end, stamp, now);
		*counter_of(b, span) -= end - span->first;
		span->first = end;
		if (end < span->end)
			break;
		*at = span->next;
		if (b->last == span)
			b->last = previous;
		gn_pool_release(pool, span, sizeof(*span));
	}
	return true;
}

gn_time gn_scoreboard_detect(struct gn_scoreboard *b, gn_time now, gn_dur window)
{
	gn_time next = GN_NEVER;

	for (struct gn_span *span = b->first; span; span = span->next) {
		const gn_time due = span->sent + b->newest_rtt + window;

		if (!is_before_newest(b, span->sent, span->end)) {
			if (!span->is_repeated) /* all further segments were sent even later */
				break;
		} else if (due <= now) {
			mark(b, span, true);
		} else if (!span->is_lost) {
			next = GN_MIN(next, due);
		}
	}
	return next;
}

void gn_scoreboard_mark_all(struct gn_scoreboard *b, bool is_lost)
{
	for (struct gn_span *span = b->first; span; span = span->next)
		mark(b, span, is_lost);
}

static const struct gn_span *repeat(struct gn_scoreboard *b, struct gn_span *span, gn_time now)
{
	mark(b, span, false);
	span->is_repeated = true;
	span->sent = now;
	return span;
}

const struct gn_span *gn_scoreboard_repeat_lost(struct gn_scoreboard *b, struct gn_pool *pool, uint32_t most,
						gn_time now)
{
	struct gn_span *span = b->first;

	while (!span->is_lost)
		span = span->next;
	return split(b, pool, span, span->first + most) ? repeat(b, span, now) : NULL;
}

const struct gn_span *gn_scoreboard_repeat_last(struct gn_scoreboard *b, struct gn_pool *pool, gn_time now)
{
	return split(b, pool, b->last, b->last->end - 1) ? repeat(b, b->last, now) : NULL;
}

void gn_spans_free(struct gn_span **list, struct gn_pool *pool)
{
	for (struct gn_span *span; (span = *list);) {
		*list = span->next;
		gn_pool_release(pool, span, sizeof(*span));
	}
}
