/* SPDX-License-Identifier: MIT */
#include "live/shaper/in_flight.h"

#include "config/shape.h"
#include "link/pair_rules.h"

enum { WINDOW_MIN = 1 << 12, WINDOW_MAX = 1 << 20 };
/* Records from different CPUs may be reordered by up to this many packets. */
#define SLACK		  1024
#define LONGEST_MAX	  (60 * GN_SEC)
#define SCHEDULING_MARGIN (GN_SEC / 2)

struct gn_pending_packet {
	bool present;
	struct gn_packet packet; /* owns its data */
};

static void allow_for(struct gn_in_flight *f, const struct gn_shape *s)
{
	f->longest = GN_MAX(f->longest, GN_MIN(gn_shape_max_delay(s, false), LONGEST_MAX));
	f->longest_queued = GN_MAX(f->longest_queued, GN_MIN(gn_shape_max_delay(s, true), LONGEST_MAX));
}

void gn_in_flight_begin(struct gn_in_flight *f, const struct gn_capture_plan *plan)
{
	const struct gn_topology *t = f->topology;
	gn_dur added = 0; /* by the settings of a port */

	for (uint32_t d = 0; d < 2 * t->n_links; d++)
		if (plan->links[d / 2])
			allow_for(f, &t->links[d / 2].shape[d % 2]);
	for (uint32_t i = 0; t->hidden_switch && i < gn_pair_count(t); i++) {
		const struct gn_shape path = gn_pair_shape_at(t, i);

		allow_for(f, &path);
	}
	for (uint32_t i = 0; i < t->n_actions; i++) {
		const struct gn_action *a = &t->actions[i];

		if (a->what == GN_ACTION_SET && a->rule && a->rule->port)
			added = GN_MAX(added, GN_MIN(gn_shape_max_delay(a->values, false), LONGEST_MAX));
		else if (a->what == GN_ACTION_SET && (a->n_pairs || a->rule))
			allow_for(f, a->values);
		for (uint32_t k = 0; a->what == GN_ACTION_SET && k < a->n_targets; k++)
			if (plan->links[a->targets[k] / 2])
				allow_for(f, &a->values[k]);
	}
	f->longest += added + SCHEDULING_MARGIN;
	f->longest_queued += added + SCHEDULING_MARGIN;
	f->reached = gn_alloc(2 * (size_t)t->n_links, sizeof(*f->reached));
}

static struct gn_pending_packet *at(const struct gn_in_flight *f, uint32_t number)
{
	return &f->held[number & (f->size - 1)];
}

static bool is_held(const struct gn_in_flight *f, uint32_t number)
{
	return f->size && number - f->first < f->next - f->first && at(f, number)->present;
}

static void write_packet(struct gn_in_flight *f, const struct gn_packet *p)
{
	const bool wanted = f->rows && f->n_rows < GN_PACKET_ROWS;

	gn_capture_write(f->capture, p, wanted ? &f->rows[f->n_rows] : NULL);
	f->n_rows += wanted;
}

static void release(struct gn_in_flight *f, uint32_t number)
{
	struct gn_pending_packet *h = at(f, number);

	if (h->present) {
		write_packet(f, &h->packet);
		free((void *)(uintptr_t)h->packet.data);
	}
	*h = (struct gn_pending_packet){ .present = false };
	f->first = number + 1;
}

static void grow(struct gn_in_flight *f)
{
	const uint32_t size = f->size ? 2 * f->size : WINDOW_MIN;
	struct gn_pending_packet *held = gn_alloc(size, sizeof(*held));

	for (uint32_t n = f->first; n != f->next; n++)
		held[n & (size - 1)] = *at(f, n);
	free(f->held);
	f->held = held;
	f->size = size;
}

/* Extend the window to include @number. */
static void extend_window(struct gn_in_flight *f, uint32_t number)
{
	if (f->first == f->next) /* the window is empty, so move it here */
		f->first = f->next = number - SLACK;
	while (number - f->first >= f->size && f->size < WINDOW_MAX)
		grow(f);
	while (number - f->first >= f->size)
		release(f, f->first);
	if (number - f->next < INT32_MAX)
		f->next = number + 1;
}

/* Return whether a packet number is far outside the window. Numbers arrive nearly in order, so such a
 * packet is very late, or a program forged its number by setting the packet priority. */
static bool is_outside_window(const struct gn_in_flight *f, uint32_t number)
{
	return f->first != f->next && number - f->first >= 2u * WINDOW_MAX;
}

static void handle_sent(struct gn_in_flight *f, const struct gn_tap_record *r)
{
	struct gn_packet p = { .t = (int64_t)(r->t - f->start),
			       .fate = GN_PACKET_LOST,
			       .direction = r->direction,
			       .number = r->number,
			       .size = r->size,
			       .captured = r->captured,
			       .data = r->data };

	if (!gn_capture_accept(f->capture, r->data, r->size, r->captured))
		return;
	if (is_outside_window(f, r->number)) { /* its fate will never be known */
		p.fate = GN_PACKET_IN_FLIGHT;
		write_packet(f, &p);
		return;
	}
	extend_window(f, r->number);
	p.data = gn_memdup(r->data, r->captured);
	*at(f, r->number) = (struct gn_pending_packet){ .present = true, .packet = p };
}

static void handle_arrival(struct gn_in_flight *f, const struct gn_tap_record *r)
{
	if (!is_held(f, r->number)) /* the filter rejected it */
		return;
	struct gn_packet *p = &at(f, r->number)->packet;

	if (p->direction != r->direction) /* an unrelated packet whose hash equals this number */
		return;
	if (!p->copies++)
		p->arrived = (int64_t)(r->t - f->start);
	p->fate = GN_PACKET_ARRIVED;
	f->reached[p->direction] = GN_MAX(f->reached[p->direction], p->t);
}

/* The callback for gn_tap_read(). */
static void handle_record(void *f, const struct gn_tap_record *r)
{
	if (r->size)
		handle_sent(f, r);
	else
		handle_arrival(f, r);
}

/* Return whether a packet's fate is known. After .longest, every packet that is not queued has arrived.
 * Queues preserve order, so the packet is lost if a later one has arrived. */
static bool is_settled(const struct gn_in_flight *f, const struct gn_packet *p)
{
	const int64_t since = (int64_t)(f->last_poll - f->start) - p->t;

	return since > (int64_t)f->longest &&
	       (p->fate == GN_PACKET_ARRIVED || f->reached[p->direction] > p->t ||
		since > (int64_t)f->longest_queued);
}

static void settle(struct gn_in_flight *f)
{
	for (uint32_t n = f->first; n != f->next; n++) {
		if (!at(f, n)->present)
			continue;
		if (!is_settled(f, &at(f, n)->packet))
			return;
		while (f->first != n + 1)
			release(f, f->first);
	}
}

int gn_in_flight_poll(struct gn_in_flight *f, struct gn_tap_reader *reader)
{
	/* Read the clock first, because packets that arrive during the read may be missed. */
	f->last_poll = gn_now();
	gn_tap_read(reader, handle_record, f);
	settle(f);
	return gn_capture_flush(f->capture);
}

void gn_in_flight_end(struct gn_in_flight *f, bool drained)
{
	while (f->first != f->next) {
		struct gn_packet *p = &at(f, f->first)->packet;

		if (!drained && p->fate == GN_PACKET_LOST && !is_settled(f, p))
			p->fate = GN_PACKET_IN_FLIGHT;
		release(f, f->first);
	}
	free(gn_steal_ptr(&f->reached));
	free(gn_steal_ptr(&f->held));
	f->size = 0;
}
