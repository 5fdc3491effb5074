/* SPDX-License-Identifier: MIT */
#include "link/slots.h"

#include <string.h>

#include "link/netem.h"
#include "util/util.h"

/* A burst that has room. When it fills up, the entry moves on to the end of the next slot, so that finding
 * room does not take longer with a long queue. */
struct gn_burst {
	gn_time at;
	gn_time first;	  /* the time of the entry's first burst */
	gn_time departed; /* the time of the entry's last burst that has packets */
	uint64_t packets, bytes;
};

void gn_slots_done(struct gn_slots *s)
{
	free(s->bursts);
	*s = (struct gn_slots){ .bursts = NULL };
}

void gn_slots_retime(struct gn_slots *s, const struct gn_retiming *m)
{
	for (size_t i = s->first; i < s->end; i++) {
		struct gn_burst *b = &s->bursts[i];

		b->at = gn_retime(m, b->at);
		b->first = gn_retime(m, b->first);
		b->departed = gn_retime(m, b->departed);
	}
	s->latest_ready = gn_retime(m, s->latest_ready);
}

/* The kernel's get_slot_next(). A negative length counts as 0. */
static gn_dur draw_length(const struct gn_slot *config, struct gn_rand *r)
{
	const gn_dur width = config->max_delay - config->min_delay;

	if (config->distribution)
		return gn_link_model_delay(&(struct gn_shape){ .delay = config->mean,
							       .jitter = config->jitter,
							       .distribution = config->distribution },
					   r);
	return config->min_delay +
	       (width ? (gn_dur)((unsigned __int128)(gn_rand_next(r) >> 32) * width >> 32) : 0);
}

/* Forget the bursts before @now, and make room for one more. Return: 0 or -ENOMEM. */
static int advance(struct gn_slots *s, gn_time now)
{
	while (s->first < s->end && s->bursts[s->first].at < now)
		s->first++;
	if (s->first > s->end / 2) {
		s->end -= s->first;
		memmove(s->bursts, s->bursts + s->first, s->end * sizeof(*s->bursts));
		s->first = 0;
	}
	return gn_grow(&s->bursts, s->end, &s->cap, sizeof(*s->bursts));
}

/* Return the first burst at or after @t, or the end of the array. */
static struct gn_burst *find(const struct gn_slots *s, gn_time t)
{
	size_t low = s->first, high = s->end;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (s->bursts[middle].at < t)
			low = middle + 1;
		else
			high = middle;
	}
	return &s->bursts[low];
}

/* Return the burst for a packet that is ready at @ready, after all bursts before @next: a new one, or @next
 * itself if a new one would be too close to it. */
static struct gn_burst *add_burst(struct gn_slots *s, const struct gn_slot *config, struct gn_rand *r,
				  struct gn_burst *next, gn_time now, gn_time ready)
{
	const size_t later = (size_t)(s->bursts + s->end - next);
	struct gn_burst *previous = next > s->bursts + s->first ? next - 1 : NULL;
	gn_time start = previous ? GN_MAX(now, previous->departed) : now;
	gn_time at = start + draw_length(config, r);

	if (at < ready) {
		start = ready;
		at = start + draw_length(config, r);
	}
	if (later && at + draw_length(config, r) > next->first)
		return next;
	if (previous && start < previous->at) { /* the new slot replaces one that is still empty */
		previous->at = at;
		return previous;
	}
	memmove(next + 1, next, later * sizeof(*next));
	*next = (struct gn_burst){ .at = at, .first = at };
	s->end++;
	return next;
}

/* Move the full burst @b on by one slot. If it comes too close to the next entry, merge the two. */
static void start_next_slot(struct gn_slots *s, struct gn_burst *b, gn_dur length)
{
	const size_t later = (size_t)(s->bursts + s->end - b) - 1;

	b->at += length;
	b->packets = b->bytes = 0;
	if (!later || b->at + length <= b[1].first)
		return;
	b[1].first = b->first;
	memmove(b, b + 1, later * sizeof(*b));
	s->end--;
}

int gn_slots_schedule(struct gn_slots *s, const struct gn_slot *config, struct gn_rand *r, uint32_t size,
		      gn_time now, gn_time *t)
{
	if (advance(s, now))
		return -ENOMEM;
	struct gn_burst *b = find(s, *t);

	if (b == s->bursts + s->end || (*t < b->first && *t < s->latest_ready))
		b = add_burst(s, config, r, b, now, *t);
	s->latest_ready = GN_MAX(s->latest_ready, *t);
	*t = b->departed = b->at;
	b->packets++;
	b->bytes += size;
	/* As in netem, the packet that exceeds the byte limit is still part of the burst. */
	if (b->packets == config->packets || (config->bytes && b->bytes >= config->bytes))
		start_next_slot(s, b, draw_length(config, r));
	return 0;
}
