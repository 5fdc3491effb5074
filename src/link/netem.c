/* SPDX-License-Identifier: MIT */
#include "link/netem.h"

#include <linux/if_ether.h>
#include <math.h>
#include <string.h>

#include "util/heap.h"

/* ---- CoDel ---- */

/* CoDel judges the packets of a FIFO queue in order, each with the time at which it reaches the queue's head.
 * That time may be in the future. */
struct codel_packet {
	gn_time entered, dequeued;
	bool backlogged; /* the queue holds more than one full-size packet besides this one */
	bool markable;	 /* as in Linux, the packet is marked and sent instead of being dropped */
};

/* RFC 8289, section 5.6. */
static gn_time control_law(const struct gn_codel *c, const struct gn_discipline *q, gn_time t)
{
	return t + (gn_dur)((double)q->interval / sqrt(c->count));
}

/* The RFC's dodequeue(): return true if the sojourn time has been at or above the target for an interval. */
static bool is_ok_to_drop(struct gn_codel *c, const struct gn_discipline *q, const struct codel_packet *p)
{
	if (p->dequeued - p->entered < q->target || !p->backlogged)
		c->first_above_time = 0;
	else if (!c->first_above_time)
		c->first_above_time = p->dequeued + q->interval;
	return c->first_above_time && p->dequeued >= c->first_above_time;
}

/* If the last drop state ended recently, continue with the drop rate that controlled the queue then. */
static void enter_drop_state(struct gn_codel *c, const struct gn_discipline *q, gn_time now)
{
	const uint32_t delta = c->count - c->last_count;

	c->dropping = true;
	c->count = c->last_count = delta > 1 && now < c->drop_next + 16 * q->interval ? delta : 1;
	c->drop_next = control_law(c, q, now);
}

/* Return true if CoDel drops or marks the packet @p (RFC 8289, section 5.5). */
static bool codel_signals(struct gn_codel *c, const struct gn_discipline *q, const struct codel_packet *p)
{
	const bool ok_to_drop = is_ok_to_drop(c, q, p);
	const bool must_schedule = c->must_schedule;

	c->must_schedule = false;
	if (!ok_to_drop) {
		c->dropping = false;
		return false;
	}
	if (!c->dropping) {
		enter_drop_state(c, q, p->dequeued);
		return true;
	}
	if (must_schedule)
		c->drop_next = control_law(c, q, c->drop_next);
	if (p->dequeued < c->drop_next)
		return false;
	c->count += c->count < UINT32_MAX;
	if (p->markable)
		c->drop_next = control_law(c, q, c->drop_next);
	else
		c->must_schedule = true;
	return true;
}

/* ---- slots ---- */

/* A burst that has room. When it fills up, the entry moves on to the end of the next slot, so that finding
 * room does not take longer with a long queue. */
struct gn_burst {
	gn_time at;
	gn_time first;	  /* the time of the entry's first burst */
	gn_time departed; /* the time of the entry's last burst that has packets */
	uint64_t packets, bytes;
};

/* Forget all bursts and free their memory. The struct can be used again. */
static void slots_done(struct gn_slots *s)
{
	free(s->bursts);
	*s = (struct gn_slots){ .bursts = NULL };
}

/* Move the bursts with the backlog that they carry. */
static void slots_retime(struct gn_slots *s, const struct gn_retiming *m)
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

/* Forget the bursts before @now, and make room for one more. */
static void advance(struct gn_slots *s, gn_time now)
{
	while (s->first < s->end && s->bursts[s->first].at < now)
		s->first++;
	if (s->first > s->end / 2) {
		s->end -= s->first;
		memmove(s->bursts, s->bursts + s->first, s->end * sizeof(*s->bursts));
		s->first = 0;
	}
	gn_append_room(&s->bursts, s->end, &s->cap, sizeof(*s->bursts));
}

/* Return the first burst at or after @t, or the end of the array. */
static struct gn_burst *find(const struct gn_slots *s, gn_time t)
{
	return &s->bursts[GN_BISECT(i, s->first, s->end, s->bursts[i].at < t)];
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

/* Assign a packet of @size bytes that arrives at @now to a burst. On entry, *@t is the time at which the
 * packet is ready, not before @now; on return, its departure time. */
static void slots_schedule(struct gn_slots *s, const struct gn_slot *config, struct gn_rand *r, uint32_t size,
			   gn_time now, gn_time *t)
{
	advance(s, now);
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
}

/* ---- random draws and settings ---- */

#define TABLE_SCALE 8192 /* NETEM_DIST_SCALE: one standard deviation in a distribution table */

/* States of the loss models, numbered as in the kernel. */
enum { GOOD = 1, BAD = 2 };
enum { SENT_IN_GAP = 1, SENT_IN_BURST = 2, LOST_IN_BURST = 3, LOST_IN_GAP = 4 };

/* Convert parts per million to a fraction of 2^32, rounding as tc does. */
static uint32_t ppm_to_u32(uint32_t ppm)
{
	return ppm >= 1000000 ? UINT32_MAX : (uint32_t)((((uint64_t)ppm << 32) + 500000) / 1000000);
}

static uint32_t draw(struct gn_rand *r)
{
	return (uint32_t)(gn_rand_next(r) >> 32);
}

/* The kernel's get_crandom(). */
static uint32_t draw_correlated(struct gn_rand *r, uint32_t correlation_ppm, uint32_t *last)
{
	const uint64_t value = draw(r), rho = (uint64_t)ppm_to_u32(correlation_ppm) + 1;

	if (!correlation_ppm)
		return (uint32_t)value;
	*last = (uint32_t)((value * ((UINT64_C(1) << 32) - rho) + *last * rho) >> 32);
	return *last;
}

static bool happens(struct gn_rand *r, uint32_t ppm, uint32_t correlation_ppm, uint32_t *last)
{
	if (!ppm || !correlation_ppm)
		return gn_rand_chance(r, ppm);
	return ppm_to_u32(ppm) >= draw_correlated(r, correlation_ppm, last);
}

void gn_link_model_done(struct gn_link_model *e)
{
	free(e->departures);
	e->departures = NULL;
	e->n = e->cap = 0;
	free(e->trains.ring);
	e->trains = (struct gn_link_trains){ .n = 0 };
	slots_done(&e->slots);
}

void gn_link_model_set(struct gn_link_model *e, const struct gn_shape *s, struct gn_rand *r)
{
	const uint32_t correlations[] = {
		[GN_LINK_DRAW_DUPLICATE] = s->duplicate_correlation_ppm,
		[GN_LINK_DRAW_LOSS] = s->loss_correlation_ppm,
		[GN_LINK_DRAW_CORRUPT] = s->corrupt_correlation_ppm,
		[GN_LINK_DRAW_REORDER] = s->reorder_correlation_ppm,
		[GN_LINK_DRAW_DELAY] = s->correlation_ppm,
	};

	if (!gn_shape_equal(&e->shape, s, GN_SHAPE_SLOT))
		slots_done(&e->slots);
	if (!gn_shape_equal(&e->shape, s, GN_SHAPE_QUEUE))
		e->codel = (struct gn_codel){ .count = 0 };
	e->shape = *s;
	e->delayed = 0;
	e->loss_state = 1;
	for (int i = 0; i < GN_LINK_DRAWS; i++) {
		if (correlations[i])
			e->last[i] = draw(r);
	}
}

static uint64_t capacity_of(const struct gn_shape *s)
{
	return s->trace ? gn_trace_mean_rate(s->trace) : s->rate_bps;
}

/* A real link transmits a packet before its delay, so one that departs within the delay has been sent. */
struct gn_retiming gn_link_retiming(const struct gn_shape *old, const struct gn_shape *new, gn_time now)
{
	const struct gn_retiming m = { now + old->delay + old->jitter, GN_NEVER, capacity_of(old),
				       capacity_of(new) };

	if (m.old_bps == m.new_bps)
		return (struct gn_retiming){ .old_bps = 0 };
	return m;
}

bool gn_link_model_retime(struct gn_link_model *e, const struct gn_shape *s, gn_time now)
{
	struct gn_retiming m = gn_link_retiming(&e->shape, s, now);
	gn_time *const times[] = { &e->latest, &e->trace_at, &e->entered, &e->codel.first_above_time,
				   &e->codel.drop_next };

	m.from = GN_MAX(m.from, e->last_ready);
	m.until = e->latest;
	if (!m.old_bps || m.until <= m.from)
		return false;
	for (size_t i = 0; i < GN_ARRAY_LEN(times); i++)
		*times[i] = gn_retime(&m, *times[i]);
	for (size_t i = 0; i < e->n; i++)
		e->departures[i] = gn_retime(&m, e->departures[i]);
	for (uint32_t i = 0; i < e->trains.n; i++) {
		struct gn_link_train *t = &e->trains.ring[(e->trains.first + i) & (e->trains.cap - 1)];

		if (t->last > m.from)
			t->gap = (uint32_t)GN_MIN(gn_retime_duration(&m, t->gap), (gn_dur)UINT32_MAX);
		t->last = gn_retime(&m, t->last);
	}
	slots_retime(&e->slots, &m);
	e->moved = m;
	return true;
}

/* ---- per-packet decisions ---- */

bool gn_link_model_duplicates(struct gn_link_model *e, struct gn_rand *r)
{
	return happens(r, e->shape.duplicate_ppm, e->shape.duplicate_correlation_ppm,
		       &e->last[GN_LINK_DRAW_DUPLICATE]);
}

/* The kernel's loss_gilb_ell(). The state may change, but the old state decides whether this packet is
 * lost. */
static bool lost_gilbert_elliott(struct gn_link_model *e, struct gn_rand *r)
{
	const uint32_t *ppm = e->shape.loss_states; /* p, r, 1 - h, 1 - k */
	const uint32_t change = draw(r), loss = draw(r);

	if (e->loss_state == GOOD) {
		if (change < ppm_to_u32(ppm[0]))
			e->loss_state = BAD;
		return loss < ppm_to_u32(ppm[3]);
	}
	if (change < ppm_to_u32(ppm[1]))
		e->loss_state = GOOD;
	return loss > UINT32_MAX - ppm_to_u32(ppm[2]);
}

/* The kernel's loss_4state(). The kernel adds two probabilities in 32 bits, so their sums are capped at 1. */
static bool lost_four_state(struct gn_link_model *e, struct gn_rand *r)
{
	const uint32_t *ppm = e->shape.loss_states; /* p13, p31, p32, p23, p14 */
	const uint32_t p32 = ppm_to_u32(ppm[2]), p31 = GN_MIN(ppm_to_u32(ppm[1]), UINT32_MAX - p32);
	const uint32_t p14 = ppm_to_u32(ppm[4]), p13 = GN_MIN(ppm_to_u32(ppm[0]), UINT32_MAX - p14);
	const uint32_t p23 = ppm_to_u32(ppm[3]), n = draw(r);

	switch (e->loss_state) {
	case SENT_IN_GAP:
		if (n < p14)
			e->loss_state = LOST_IN_GAP;
		else if (p14 < n && n < p13 + p14)
			e->loss_state = LOST_IN_BURST;
		break;
	case SENT_IN_BURST:
		if (n < p23)
			e->loss_state = LOST_IN_BURST;
		break;
	case LOST_IN_BURST:
		if (n < p32)
			e->loss_state = SENT_IN_BURST;
		else if (p32 < n && n < p31 + p32)
			e->loss_state = SENT_IN_GAP;
		break;
	default:
		e->loss_state = SENT_IN_GAP;
	}
	return e->loss_state == LOST_IN_BURST || e->loss_state == LOST_IN_GAP;
}

bool gn_link_model_loses(struct gn_link_model *e, struct gn_rand *r)
{
	const struct gn_shape *s = &e->shape;

	switch (s->loss_model) {
	case GN_LOSS_RANDOM:
		return happens(r, s->loss_ppm, s->loss_correlation_ppm, &e->last[GN_LINK_DRAW_LOSS]);
	case GN_LOSS_GILBERT_ELLIOTT:
		return lost_gilbert_elliott(e, r);
	case GN_LOSS_STATES:
		return lost_four_state(e, r);
	}
	return false;
}

bool gn_link_model_corrupts(struct gn_link_model *e, struct gn_rand *r)
{
	return happens(r, e->shape.corrupt_ppm, e->shape.corrupt_correlation_ppm,
		       &e->last[GN_LINK_DRAW_CORRUPT]);
}

/* Return true if the packet skips the delay. At most every Nth packet does (netem's `gap`). */
static bool is_reordered(struct gn_link_model *e, struct gn_rand *r)
{
	const struct gn_shape *s = &e->shape;

	if (!s->reorder_ppm || e->delayed + 1 < s->reorder_gap)
		return false;
	return happens(r, s->reorder_ppm, s->reorder_correlation_ppm, &e->last[GN_LINK_DRAW_REORDER]);
}

/* ---- departure times ---- */

/* The kernel's tabledist(). With a distribution table the result may be negative. */
static int64_t draw_delay(const struct gn_shape *s, struct gn_rand *r, uint32_t *last)
{
	const struct gn_distribution *table = s->distribution;
	const int64_t jitter = (int64_t)s->jitter, delay = (int64_t)s->delay;

	if (!jitter)
		return delay;
	const uint32_t n = draw_correlated(r, s->correlation_ppm, last);

	if (!table)
		return delay - jitter + n % (2 * jitter);
	const int64_t value = table->values[n % table->n], x = jitter % TABLE_SCALE * value;

	return (x + (x >= 0 ? TABLE_SCALE / 2 : -TABLE_SCALE / 2)) / TABLE_SCALE +
	       jitter / TABLE_SCALE * value + delay;
}

gn_dur gn_link_model_delay(const struct gn_shape *s, struct gn_rand *r)
{
	uint32_t unused = 0;
	const int64_t delay = draw_delay(s, r, &unused);

	return delay > 0 ? (gn_dur)delay : 0;
}

/* The kernel's packet_time_ns(). */
static gn_dur transmission_time(const struct gn_shape *s, uint32_t size)
{
	int64_t bytes = (int64_t)size + s->packet_overhead;

	if (s->cell_size && bytes > 0)
		bytes = (bytes + s->cell_size - 1) / s->cell_size *
			((int64_t)s->cell_size + s->cell_overhead);
	return bytes > 0 ? (gn_dur)bytes * GN_SEC / GN_MAX(1, s->rate_bps / 8) : 0;
}

/* The passage of one packet through the FIFO queue of a rate or a trace. */
struct passage {
	gn_time dequeued, sent; /* when its first and its last byte are sent */
	int64_t trace_bytes;	/* the new value of gn_link_model.trace_bytes */
};

/* Like netem, let a negative delay shorten the transmission time of a packet that finds the queue empty. */
static struct passage pass_rate(const struct gn_link_model *e, uint32_t size, gn_time now, int64_t ready)
{
	const struct gn_shape *s = &e->shape;
	const bool waits = (s->rate_bps || s->keep_order) && (e->n || e->trains.n);
	const int64_t start = waits ? GN_MAX(ready, (int64_t)e->latest) : ready;
	const int64_t end = start + (s->rate_bps ? (int64_t)transmission_time(s, size) : 0);

	return (struct passage){ .dequeued = (gn_time)GN_MAX(start, (int64_t)now),
				 .sent = (gn_time)GN_MAX(end, (int64_t)now) };
}

static int64_t bytes_in_trace(uint32_t size)
{
	return (int64_t)GN_MAX(size, (uint32_t)ETH_HLEN) - ETH_HLEN + GN_TRACE_HEADER_BYTES;
}

/* Return the first opportunity of the trace at or after @t. */
static int64_t opportunity_at(const struct gn_link_model *e, gn_time t)
{
	return gn_trace_find(e->shape.trace, (int64_t)(t - e->origin));
}

static gn_time time_of(const struct gn_link_model *e, int64_t opportunity)
{
	return e->origin + (gn_time)gn_trace_time(e->shape.trace, opportunity);
}

/* The position in the trace is kept as a time, so that it remains valid if the trace or its origin changes.
 */
static struct passage pass_trace(const struct gn_link_model *e, uint32_t size, gn_time ready)
{
	const int64_t first = opportunity_at(e, GN_MAX(ready, e->latest));
	const int64_t used = time_of(e, first) == e->trace_at ? GN_MAX(e->trace_bytes, 0) : 0;
	const int64_t end = used + bytes_in_trace(size);
	const gn_time sent = time_of(e, first + (end - 1) / GN_TRACE_BYTES);

	return (struct passage){ .dequeued = time_of(e, first + used / GN_TRACE_BYTES),
				 .sent = sent,
				 .trace_bytes = end - (opportunity_at(e, sent) - first) * GN_TRACE_BYTES };
}

/* Return true if more than one full-size packet waits ahead of the packet that enters the queue. With a rate,
 * one more is being transmitted. */
static bool is_backlogged(const struct gn_link_model *e, const struct passage *p)
{
	const uint32_t full = GN_MAX(e->largest, (uint32_t)ETH_FRAME_LEN);

	if (!e->shape.trace)
		return p->dequeued - e->entered > 2 * transmission_time(&e->shape, full);
	const int64_t ahead = opportunity_at(e, e->trace_at) - opportunity_at(e, e->entered);

	return e->trace_at >= e->entered && ahead * GN_TRACE_BYTES + e->trace_bytes > bytes_in_trace(full);
}

/* Return 0, GN_LINK_MARKED or GN_LINK_CONGESTED. The wait for a packet with a longer delay keeps the order;
 * it is not caused by the queue and does not count as sojourn time. */
static int apply_codel(struct gn_link_model *e, uint32_t size, gn_time ready, const struct passage *p)
{
	e->entered = GN_MIN(GN_MAX(e->entered, ready), p->dequeued);
	e->largest = GN_MAX(e->largest, size);
	const struct codel_packet packet = { .entered = e->entered,
					     .dequeued = p->dequeued,
					     .backlogged = is_backlogged(e, p),
					     .markable = e->shape.ecn && e->ecn_capable };

	if (!codel_signals(&e->codel, &e->shape.queue, &packet))
		return 0;
	return packet.markable ? GN_LINK_MARKED : GN_LINK_CONGESTED;
}

/* ---- the queue ---- */

GN_DEFINE_HEAP(departures, gn_time *, gn_time, h[i], *a < *b, 0)

/* Remove the trains that have departed. Return: the number of packets that the others still hold. */
static uint32_t packets_in_trains(struct gn_link_trains *q, gn_time now)
{
	for (; q->n; q->n--, q->first = (q->first + 1) & (q->cap - 1)) {
		const struct gn_link_train *t = &q->ring[q->first];

		if (t->last > now && t->last - now >= (gn_dur)t->gap * t->count)
			return q->packets;
		if (t->last > now)
			return q->packets - t->count + (uint32_t)((t->last - now - 1) / t->gap) + 1;
		q->packets -= t->count;
	}
	return 0;
}

static inline size_t packets_queued(struct gn_link_model *e, gn_time now)
{
	while (e->n && e->departures[0] <= now)
		departures_pop(e->departures, e->n--);
	return e->n + (e->trains.n ? packets_in_trains(&e->trains, now) : 0);
}

bool gn_link_model_is_full(struct gn_link_model *e, gn_time now)
{
	return packets_queued(e, now) >= e->shape.limit && e->shape.limit; /* 0: an unshaped direction */
}

int gn_link_model_enqueue(struct gn_link_model *e, struct gn_rand *r, uint32_t size, gn_time now,
			  gn_time *ret)
{
	const struct gn_shape *s = &e->shape;

	if (is_reordered(e, r)) {
		e->delayed = 0;
		*ret = now;
		return 0;
	}
	if (e->n == e->cap)
		gn_append_room(&e->departures, e->n, &e->cap, sizeof(*e->departures));
	const int64_t due = (int64_t)now + draw_delay(s, r, &e->last[GN_LINK_DRAW_DELAY]);
	const gn_time ready = (gn_time)GN_MAX(due, (int64_t)now);
	const struct passage p = s->trace ? pass_trace(e, size, ready) : pass_rate(e, size, now, due);
	const bool managed = s->queue.kind == GN_QUEUE_CODEL && gn_shape_has_bottleneck(s);
	const int verdict = managed ? apply_codel(e, size, ready, &p) : 0;
	gn_time t = p.dequeued;

	e->delayed++;
	e->last_ready = GN_MAX(e->last_ready, ready);
	if (verdict != GN_LINK_CONGESTED) {
		t = p.sent;
		e->latest = GN_MAX(e->latest, t);
		e->trace_at = t;
		e->trace_bytes = p.trace_bytes;
		if (gn_shape_has_slots(s))
			slots_schedule(&e->slots, &s->slot, r, size, now, &t);
	}
	departures_up(e->departures, e->n++, t);
	*ret = t;
	return verdict;
}

/* ---- trains ---- */

bool gn_link_model_keeps_trains(const struct gn_link_model *e)
{
	const struct gn_shape *s = &e->shape;

	return !s->jitter && !s->duplicate_ppm && !s->corrupt_ppm && !s->reorder_ppm && !s->trace &&
	       s->queue.kind != GN_QUEUE_CODEL && !gn_shape_has_slots(s);
}

uint32_t gn_link_model_room(struct gn_link_model *e, gn_time now)
{
	const size_t queued = packets_queued(e, now);

	return e->shape.limit ? e->shape.limit - (uint32_t)GN_MIN(queued, (size_t)e->shape.limit)
			      : UINT32_MAX;
}

gn_dur gn_link_model_frame_time(const struct gn_link_model *e, uint32_t size)
{
	return e->shape.rate_bps ? transmission_time(&e->shape, size) : 0;
}

static void grow_trains(struct gn_link_trains *q)
{
	const uint32_t cap = q->cap ? 2 * q->cap : 4;
	struct gn_link_train *ring = gn_resize(NULL, cap, sizeof(*ring));

	for (uint32_t i = 0; i < q->n; i++)
		ring[i] = q->ring[(q->first + i) & (q->cap - 1)];
	free(q->ring);
	*q = (struct gn_link_trains){ .ring = ring, .n = q->n, .cap = cap, .packets = q->packets };
}

gn_time gn_link_model_enqueue_train(struct gn_link_model *e, uint32_t count, gn_dur gap, gn_dur busy,
				    gn_time now)
{
	const struct gn_shape *s = &e->shape;
	struct gn_link_trains *q = &e->trains;

	if (q->n == q->cap)
		grow_trains(q);
	const gn_time start =
		s->rate_bps || s->keep_order ? GN_MAX(now + s->delay, e->latest) : now + s->delay;
	e->last_ready = GN_MAX(e->last_ready, now + s->delay);
	e->latest = GN_MAX(e->latest, start + busy);
	q->ring[(q->first + q->n++) & (q->cap - 1)] = (struct gn_link_train){
		.last = start + busy, .gap = (uint32_t)GN_MIN(gap, (gn_dur)UINT32_MAX), .count = count
	};
	q->packets += count;
	return start;
}
