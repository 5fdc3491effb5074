/* SPDX-License-Identifier: MIT */
/* Keeps the coverage curves of a simulation (informed members over time): records selected arrivals as points
 * and forgotten events as losses, and interpolates between the points. */
#include "sim/simulation.h"

enum { EDGE = 256, SPREAD = 1000 }; /* points kept at each end; approximate number in between */

struct gn_sim_curve_state {
	gn_time t;    /* time of the last arrival, relative to the publication */
	bool pending; /* the last arrival is not stored as a point yet */
};

void gn_sim_curves_init(struct gn_simulation *s)
{
	struct gn_sim_result *r = s->result;
	uint32_t n = s->t->n_events;

	r->curves = gn_alloc(n, sizeof(*r->curves));
	s->curves = gn_alloc(n, sizeof(*s->curves));
	r->n_curves = n;
	for (uint32_t e = 0; e < n; e++) {
		r->curves[e].event = e;
		r->curves[e].round = s->t->gossip.clock == GN_CLOCK_ROUNDS ? s->t->gossip.period : 0;
	}
}

static void add_point(struct gn_simulation *s, struct gn_sim_curve *c, gn_time t)
{
	if (s->failed)
		return;
	*GN_APPEND(c->points, c->n, c->cap) = (struct gn_sim_point){ .t = t, .informed = c->informed };
	if (s->logs_coverage)
		gn_store_coverage(s->o->store, c->event, c->informed, (int64_t)t);
}

/* Return true if arrival @k of @n is kept as a point. The arrival just before each reported quantile is
 * kept too, for interpolation. */
static bool is_point(uint32_t k, uint32_t n)
{
	static const unsigned percents[] = { 50, 90, 99, 100 };

	if (k <= EDGE || k > n - GN_MIN(n, (uint32_t)EDGE) || k % (n / SPREAD + 1) == 0)
		return true;
	for (size_t i = 0; i < GN_ARRAY_LEN(percents); i++) {
		uint32_t at = (uint32_t)(((uint64_t)n * percents[i] + 99) / 100);

		if (k == at || k + 1 == at)
			return true;
	}
	return false;
}

void gn_sim_curve_publish(struct gn_simulation *s, uint32_t event)
{
	s->result->curves[event].published = s->in.now;
	s->published = GN_MAX(s->published, event + 1);
}

void gn_sim_curve_learn(struct gn_simulation *s, uint32_t event)
{
	struct gn_sim_curve *c = &s->result->curves[event];
	struct gn_sim_curve_state *state = &s->curves[event];
	const bool rounds = s->cluster.clock == GN_CLOCK_ROUNDS;
	const gn_time t = s->in.now - c->published;

	if (rounds && state->pending && state->t != t)
		add_point(s, c, state->t);
	c->informed++;
	if (!s->faults) /* with faults, completion depends on which members are alive */
		s->complete += c->informed == s->result->counted;
	state->t = t;
	state->pending = rounds || !is_point(c->informed, s->result->counted);
	if (state->pending)
		s->pending = true;
	else
		add_point(s, c, state->t);
}

void gn_sim_curve_forget(struct gn_simulation *s, uint32_t event, int32_t members)
{
	struct gn_sim_curve *c = &s->result->curves[event];
	struct gn_sim_curve_state *state = &s->curves[event];

	if (!s->o->store || s->failed)
		return;
	/* Store the pending point first, so that the loss is subtracted from the right count. */
	if (s->logs_coverage && state->pending && state->t != s->in.now - c->published) {
		add_point(s, c, state->t);
		state->pending = false;
	}
	gn_store_row(s->o->store, GN_TABLE_FORGOTTEN,
		     GN_ROW(gn_id(event), gn_integer((int64_t)s->in.now), gn_integer(members)));
}

void gn_sim_curves_flush(struct gn_simulation *s)
{
	if (!s->pending)
		return;
	for (uint32_t e = 0; e < s->t->n_events; e++) {
		if (s->curves[e].pending)
			add_point(s, &s->result->curves[e], s->curves[e].t);
		s->curves[e].pending = false;
	}
	s->pending = false;
}

double gn_sim_crossing(const struct gn_sim_curve *c, double informed)
{
	const size_t first = GN_BISECT(i, 0, c->n, c->points[i].informed < informed);

	if (first == c->n)
		return -1;
	const struct gn_sim_point *a = &c->points[first], *b = a;

	/* Several members may learn at the same instant, as in a round. Interpolate from the last point
	 * before that instant to the last point at it. */
	while (a > c->points && a->t == b->t)
		a--;
	while (b + 1 < c->points + c->n && b[1].t == b->t)
		b++;
	if (a->t == b->t)
		return (double)b->t;
	const gn_time since = c->round && b->t - a->t > c->round ? b->t - c->round : a->t;

	return (double)since +
	       (double)(b->t - since) * (informed - a->informed) / (b->informed - a->informed);
}
