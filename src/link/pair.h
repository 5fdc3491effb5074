/* SPDX-License-Identifier: MIT */
/* The model of the path between two hosts of a topology without links. Unlike a link, such a path has no
 * state: each packet is lost, duplicated and delayed independently. The simulator and the userspace shaper
 * both use these functions. */
#pragma once

#include "link/netem.h"

/* The shaping keys that a path supports. */
#define GN_PAIR_FIELDS \
	(GN_SHAPE_DELAY | GN_SHAPE_JITTER | GN_SHAPE_DISTRIBUTION | GN_SHAPE_LOSS | GN_SHAPE_DUPLICATE)

/* The members of struct gn_shape that apply to a path. A matrix can have millions of these. */
struct gn_pair_shape {
	gn_dur delay, jitter;
	const struct gn_distribution *distribution;
	uint32_t loss_ppm, duplicate_ppm;
};

static inline struct gn_pair_shape gn_pair_shape_of(const struct gn_shape *s)
{
	return (struct gn_pair_shape){ s->delay, s->jitter, s->distribution, s->loss_ppm, s->duplicate_ppm };
}

static inline struct gn_shape gn_shape_of_pair(const struct gn_pair_shape *p)
{
	return (struct gn_shape){ .delay = p->delay,
				  .jitter = p->jitter,
				  .distribution = p->distribution,
				  .loss_ppm = p->loss_ppm,
				  .duplicate_ppm = p->duplicate_ppm };
}

/* Like gn_shape_revalidate(), for a path. A path has no queue limit, whose computation would read the whole
 * distribution table for each pair of hosts. */
static inline int gn_pair_revalidate(struct gn_shape *s, uint32_t fields, struct gn_err *err)
{
	s->limit_given = true;
	const int r = gn_shape_revalidate(s, fields, err);

	s->limit_given = false;
	return r;
}

/* Draw the number of copies of a packet that arrive: 0, 1 or 2. As in netem, a packet chosen for both loss
 * and duplication is forwarded once, and a duplicate may itself be lost. */
static inline unsigned gn_pair_copies(const struct gn_pair_shape *p, struct gn_rand *r)
{
	unsigned copies = 1 + gn_rand_chance(r, p->duplicate_ppm);

	copies -= gn_rand_chance(r, p->loss_ppm);
	return copies == 2 ? copies - gn_rand_chance(r, p->loss_ppm) : copies;
}

/* Draw the delay of one copy. As in netem, the default is uniform in [delay - jitter, delay + jitter). */
static inline gn_dur gn_pair_delay(const struct gn_pair_shape *p, struct gn_rand *r)
{
	if (!p->distribution)
		return p->jitter ? p->delay - p->jitter + gn_rand_below(r, 2 * p->jitter) : p->delay;
	const struct gn_shape s = gn_shape_of_pair(p);

	return gn_link_model_delay(&s, r);
}
