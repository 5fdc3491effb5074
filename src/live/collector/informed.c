/* SPDX-License-Identifier: MIT */
/* Tracks which living members hold each event, across their exits and restarts, and thus how far the events
 * have spread. */
#include "live/collector/collector.h"

static size_t bit_of(const struct gn_collector *c, uint32_t event, uint32_t member)
{
	return (size_t)event * c->topology->gossip.n_members + member;
}

static bool is_set(const uint64_t *bits, size_t bit)
{
	return bits[bit / 64] >> (bit % 64) & 1;
}

enum gn_holding gn_collector_holding(const struct gn_collector *c, uint32_t event, uint32_t member)
{
	const size_t bit = bit_of(c, event, member);

	if (is_set(c->seen, bit))
		return GN_HOLDS;
	return c->topology->gossip.by_programs && c->before && is_set(c->before, bit) ? GN_MAY_HOLD
										      : GN_LACKS;
}

static bool counts(const struct gn_collector *c, uint32_t member)
{
	return !c->lifetimes[member].gone && !c->lifetimes[member].uncounted;
}

/* Write a row of table `forgotten`. @members: number of counted members that lost the event; negative if
 * they learned it again. */
static void write_forgotten(const struct gn_collector *c, uint32_t event, int64_t t, int64_t members)
{
	gn_store_row(c->store, GN_TABLE_FORGOTTEN, GN_ROW(gn_id(event), gn_integer(t), gn_integer(members)));
}

/* Account for the first arrival since the member's last start. @again: it knew the event before a restart.
 * The member may already be dead, because its records can be read after its exit. */
static void learn(struct gn_collector *c, uint32_t event, uint32_t member, int64_t t, bool again)
{
	const struct gn_member_lifetime *state = &c->lifetimes[member];

	if (state->uncounted)
		return;
	c->informed[event] += !state->gone;
	if (again)
		write_forgotten(c, event, t, -1);
	if (state->gone)
		write_forgotten(c, event, GN_MAX(t, state->ended), 1);
}

void gn_collector_mark_first(struct gn_collector *c, uint32_t member, struct gn_arrival *a)
{
	size_t bit = bit_of(c, a->event, member);

	if (is_set(c->seen, bit))
		return;
	c->seen[bit / 64] |= UINT64_C(1) << (bit % 64);
	a->first = !c->before || !is_set(c->before, bit);
	c->first_arrivals += a->first;
	learn(c, a->event, member, a->t, !a->first);
}

/* Move the events that a member knows from the `seen` bitmap to the `before` bitmap. */
static void forget(struct gn_collector *c, uint32_t member)
{
	size_t words =
		(size_t)gn_collector_max_events(c->topology, c->shared) * c->topology->gossip.n_members / 64 +
		1;

	if (!c->before)
		c->before = gn_alloc(words, sizeof(*c->before));
	for (uint32_t e = 0; e < gn_collector_end_of_events(c); e++) {
		size_t bit = bit_of(c, e, member);

		c->before[bit / 64] |= c->seen[bit / 64] & UINT64_C(1) << (bit % 64);
		c->seen[bit / 64] &= ~(UINT64_C(1) << (bit % 64));
	}
}

void gn_collector_begin_generation(struct gn_collector *c, uint32_t member, gn_time born)
{
	struct gn_member_lifetime *state = &c->lifetimes[member];

	if (member < c->topology->gossip.n_members)
		forget(c, member);
	*state = (struct gn_member_lifetime){ .began = born - c->start, .uncounted = state->uncounted };
	c->living += !state->uncounted;
}

void gn_collector_ended(struct gn_collector *c, uint32_t member, int64_t t, bool permanent)
{
	if (member == GN_NONE)
		return;
	const bool counted = counts(c, member);

	if (!c->lifetimes[member].gone)
		c->lifetimes[member].ended = t;
	c->lifetimes[member].gone = true;
	c->lifetimes[member].permanent = permanent;
	if (!counted)
		return;
	c->living--;
	for (uint32_t e = 0; e < gn_collector_end_of_events(c) && member < c->topology->gossip.n_members;
	     e++) {
		const bool knew = is_set(c->seen, bit_of(c, e, member));

		c->informed[e] -= knew;
		c->forgotten[e] += knew;
	}
}

void gn_collector_forget(struct gn_collector *c, int64_t t)
{
	for (uint32_t e = 0; e < gn_collector_end_of_events(c); e++) {
		if (c->forgotten[e])
			write_forgotten(c, e, t, c->forgotten[e]);
		c->forgotten[e] = 0;
	}
}

void gn_collector_restarted(struct gn_collector *c, uint32_t member, gn_time born)
{
	if (member == GN_NONE)
		return;
	gn_collector_drain_one(c, member);

	gn_collector_begin_generation(c, member, born);
}

/* Return whether a dead member's ring holds unread records. A restart drains the ring first. */
static bool has_unread_records(const struct gn_collector *c, uint32_t member)
{
	const struct gn_record *run[2];
	size_t len[2];

	return c->lifetimes[member].gone &&
	       gn_ring_peek(gn_shared_slice(c->shared, member), c->shared->capacity, run, len) > 0;
}

bool gn_collector_is_lost(const struct gn_collector *c, uint32_t event, gn_time now)
{
	struct gn_event_plan plan;

	if (c->published_events[event] || !gn_collector_event(c, event, &plan, NULL) ||
	    has_unread_records(c, gn_collector_origin(c, &plan)))
		return false;
	const struct gn_member_lifetime *state = &c->lifetimes[gn_collector_origin(c, &plan)];

	return state->permanent || (plan.at <= now && (state->gone || state->began > plan.at));
}

bool gn_collector_all_informed(const struct gn_collector *c)
{
	const gn_time now = gn_now() - c->start;

	for (uint32_t e = 0; e < gn_collector_end_of_events(c); e++) {
		const bool all = c->published_events[e] && c->informed[e] >= c->living;
		struct gn_event_plan plan;

		/* Skip an event whose number is still being allocated. */
		if (!all && gn_collector_event(c, e, &plan, NULL) && !gn_collector_is_lost(c, e, now))
			return false;
	}
	return true;
}

void gn_collector_status(const struct gn_collector *c, struct gn_status *s)
{
	s->n_events = gn_collector_end_of_events(c);
	s->published = c->published;
	s->first_arrivals = c->first_arrivals;
	s->members = c->living;
	s->complete = 0;
	s->event = 0;
	s->informed = 0;
	for (uint32_t e = 0; e < s->n_events; e++) {
		if (!c->informed[e])
			continue;
		if (c->informed[e] >= c->living) {
			s->complete++;
			continue;
		}
		s->event = e + 1;
		s->informed = c->informed[e];
	}
}
