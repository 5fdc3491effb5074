/* SPDX-License-Identifier: MIT */
/* The ways in which a search draws the runs that are not opening scenarios. */
#pragma once

#include "hunt/behavior.h"

/* Return whether the run @number depends on the behavior in earlier runs. */
bool gn_strategy_uses_feedback(const struct gn_space *s, uint32_t number);

/* Draw the run @number > 0. Without @behaviors, the result depends only on @s and @number. Return: whether
 * feedback has steered the run. */
bool gn_strategy_draw(const struct gn_space *s, struct gn_behaviors *behaviors, uint32_t number,
		      struct gn_kept_run *ret);
