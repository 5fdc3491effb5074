/* SPDX-License-Identifier: MIT */
#include "hunt/strategies.h"

#include "topo/hunt.h"

struct strategy {
	/* Draw the faults of @ret, and replace its seed if necessary. Return: false to pass the turn on. */
	bool (*draw)(struct gn_behaviors *b, const struct gn_space *s, struct gn_rand *random,
		     struct gn_kept_run *ret);
	bool uses_feedback;
};

static bool draw_at_random(struct gn_behaviors *b GN_UNUSED, const struct gn_space *s, struct gn_rand *random,
			   struct gn_kept_run *ret)
{
	gn_space_draw(s, random, &ret->faults);
	gn_space_draw_load(s, random, &ret->faults);
	return true;
}

static bool vary_openings(struct gn_behaviors *b GN_UNUSED, const struct gn_space *s, struct gn_rand *random,
			  struct gn_kept_run *ret)
{
	if (!s->n_openings)
		return false;
	gn_space_vary_openings(s, random, &ret->faults);
	gn_space_draw_load(s, random, &ret->faults);
	return true;
}

/* The strategies take turns. */
static const struct strategy turns[] = {
	{ gn_crash_points_draw_catch_ups, true },
	{ gn_crash_points_draw, true },
	{ gn_behaviors_steer, true },
	{ gn_crash_points_draw, true },
	{ gn_behaviors_stall_catch_up, true },
	{ gn_behaviors_steer, true },
	{ vary_openings, false },
	{ gn_behaviors_stall_catch_up, true },
	{ gn_behaviors_steer, true },
	{ draw_at_random, false },
};

/* The opening scenarios have the numbers from 1 on. */
static const struct strategy *turn_of(const struct gn_space *s, uint64_t number)
{
	return &turns[(number - s->n_openings - 1) % GN_ARRAY_LEN(turns)];
}

bool gn_strategy_uses_feedback(const struct gn_space *s, uint32_t number)
{
	return s->topology->hunt->feedback && turn_of(s, number)->uses_feedback;
}

bool gn_strategy_draw(const struct gn_space *s, struct gn_behaviors *behaviors, uint32_t number,
		      struct gn_kept_run *ret)
{
	struct gn_rand random;

	gn_rand_init(&random, s->topology->seed, GN_RAND_HUNT, number);
	ret->seed = gn_space_seed(s, number);
	for (uint64_t turn = number;; turn++) {
		const struct strategy *next = turn_of(s, turn);

		if ((behaviors || !next->uses_feedback) && next->draw(behaviors, s, &random, ret))
			return next->uses_feedback;
	}
}
