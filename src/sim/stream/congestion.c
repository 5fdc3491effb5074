/* SPDX-License-Identifier: MIT */
#include "sim/stream/congestion.h"

#include "util/util.h"

enum { BETA = 717, BETA_SCALE = 1024 }; /* CUBIC's multiplicative decrease */
/* 1 / C, in cubic milliseconds per segment. */
#define CUBE_PER_SEGMENT INT64_C(2500000000)
#define CUBE_SIDE_MAX	 (INT64_C(1) << 20) /* ms; keeps the cube within 63 bits */

enum { HYSTART_WINDOW_MIN = 16, HYSTART_SAMPLES = 8 };
#define HYSTART_ACK_GAP	  (2 * GN_MSEC)
#define HYSTART_DELAY_MIN (4 * GN_MSEC)
#define HYSTART_DELAY_MAX (16 * GN_MSEC)

void gn_congestion_init(struct gn_congestion *c, bool is_cubic)
{
	*c = (struct gn_congestion){ .window = GN_TCP_INITIAL_WINDOW,
				     .threshold = UINT32_MAX,
				     .is_cubic = is_cubic };
}

/* ---- HyStart ---- */

/* Return true if closely spaced acknowledgments have filled half of the round trip. */
static bool is_pipe_full(struct gn_hystart *h, gn_dur min_rtt, const struct gn_ack_sample *a)
{
	if (a->now - a->spread > h->last_ack + HYSTART_ACK_GAP || a->spread > a->acks * HYSTART_ACK_GAP)
		return false;
	h->last_ack = a->now;
	return a->now - h->round_began > (min_rtt + GN_MSEC) / 2;
}

/* Return true if even the fastest round trip of this round shows a queue. */
static bool is_queue_growing(struct gn_hystart *h, gn_dur min_rtt, const struct gn_ack_sample *a)
{
	h->round_rtt = GN_MIN(h->round_rtt, a->rtt);
	h->samples += a->acks;
	return h->samples > HYSTART_SAMPLES &&
	       h->round_rtt > min_rtt + GN_MIN(GN_MAX(min_rtt / 8, HYSTART_DELAY_MIN), HYSTART_DELAY_MAX);
}

void gn_congestion_observe(struct gn_congestion *c, const struct gn_ack_sample *a)
{
	struct gn_hystart *h = &c->hystart;

	c->min_rtt = c->min_rtt ? GN_MIN(c->min_rtt, a->rtt) : a->rtt;
	if (!c->is_cubic || h->has_ended || c->window >= c->threshold)
		return;
	if (a->unacked > h->round_end)
		*h = (struct gn_hystart){ .round_began = a->now - a->spread,
					  .last_ack = a->now - a->spread,
					  .round_rtt = GN_NEVER,
					  .round_end = a->next };
	if (c->window < HYSTART_WINDOW_MIN ||
	    !(is_pipe_full(h, c->min_rtt, a) || is_queue_growing(h, c->min_rtt, a)))
		return;
	h->has_ended = true;
	c->threshold = c->window;
}

/* ---- CUBIC ---- */

static uint32_t cube_root(int64_t cube)
{
	int64_t root = 0;

	for (int64_t bit = CUBE_SIDE_MAX / 2; bit; bit /= 2) {
		if ((root + bit) * (root + bit) * (root + bit) <= cube)
			root += bit;
	}
	return (uint32_t)root;
}

static void begin_epoch(struct gn_cubic *u, uint32_t window, gn_time now)
{
	u->epoch = GN_MAX(now, (gn_time)1);
	u->origin = GN_MAX(u->last_max, window);
	u->plateau_ms = cube_root((u->origin - window) * CUBE_PER_SEGMENT);
	u->reno_window = window;
	u->reno_credit = 0;
}

/* Return the number of acknowledged segments for which CUBIC adds one segment to @window. */
static uint32_t cubic_cost(struct gn_cubic *u, uint32_t window, gn_time now, gn_dur min_rtt)
{
	if (!u->epoch)
		begin_epoch(u, window, now);
	const int64_t elapsed = (int64_t)(now + min_rtt - u->epoch) / (int64_t)GN_MSEC;
	const int64_t t = GN_MIN(elapsed - u->plateau_ms, CUBE_SIDE_MAX);
	const int64_t target = u->origin + t * t * t / CUBE_PER_SEGMENT;
	/* With CUBIC's smaller decrease, 8/15 segments per round trip match Reno (RFC 9438, section 4.3). */
	const uint32_t reno_cost = window * 15 / 8;
	uint32_t cost = target > window ? (uint32_t)(window / (target - window)) : 100 * window;

	if (!u->last_max) /* grow by at least 5 % per round trip until the first loss */
		cost = GN_MIN(cost, 20u);
	u->reno_window += u->reno_credit / reno_cost;
	u->reno_credit %= reno_cost;
	if (u->reno_window > window)
		cost = GN_MIN(cost, window / (u->reno_window - window));
	return GN_MAX(cost, 2u);
}

/* ---- both algorithms ---- */

void gn_congestion_grow(struct gn_congestion *c, const struct gn_ack_sample *a)
{
	const uint32_t slow = c->window < c->threshold ? GN_MIN(a->delivered, c->threshold - c->window) : 0;

	c->window += slow;
	/* CUBIC's rate depends on the window, so it is computed again after each increase. */
	for (uint32_t left = a->delivered - slow; left;) {
		const uint32_t cost =
			c->is_cubic ? cubic_cost(&c->cubic, c->window, a->now, c->min_rtt) : c->window;
		const uint32_t used = GN_MIN(left, cost - GN_MIN(c->credit, cost - 1));

		c->cubic.reno_credit += used;
		c->credit += used;
		left -= used;
		if (c->credit >= cost) {
			c->credit = 0;
			c->window++;
		}
	}
}

void gn_congestion_loss(struct gn_congestion *c)
{
	struct gn_cubic *u = &c->cubic;

	c->threshold = GN_MAX(c->is_cubic ? c->window * BETA / BETA_SCALE : c->window / 2, 2u);
	c->credit = 0;
	u->epoch = 0;
	/* Fast convergence: RFC 9438, section 4.7. */
	u->last_max =
		c->window < u->last_max ? c->window * (BETA_SCALE + BETA) / (2 * BETA_SCALE) : c->window;
}

void gn_congestion_timeout(struct gn_congestion *c)
{
	*c = (struct gn_congestion){ .window = 1, .threshold = c->threshold, .is_cubic = c->is_cubic };
}

uint32_t gn_congestion_memory(const struct gn_congestion *c)
{
	return GN_MAX(c->threshold, c->window / 2 + c->window / 4);
}

void gn_congestion_restart(struct gn_congestion *c, gn_time now, gn_dur idle, gn_dur rto)
{
	if (c->cubic.epoch) /* the curve does not advance while the connection is idle */
		c->cubic.epoch = GN_MIN(c->cubic.epoch + idle, GN_MAX(now, (gn_time)1));
	if (idle <= rto)
		return;
	c->threshold = gn_congestion_memory(c);
	for (; idle > rto && c->window > GN_TCP_INITIAL_WINDOW; idle -= rto)
		c->window = GN_MAX(c->window / 2, (uint32_t)GN_TCP_INITIAL_WINDOW);
}
