/* SPDX-License-Identifier: MIT */
#include "link/pair_rules.h"

bool gn_pair_rule_includes(const struct gn_pair_rule *r, int end, uint32_t node)
{
	const uint32_t i = node - r->first[end];

	return i < r->count[end] && (!r->only[end] || r->only[end][i]);
}

bool gn_pair_rule_applies(const struct gn_pair_rule *r, uint32_t from, uint32_t to)
{
	return (gn_pair_rule_includes(r, 0, from) && gn_pair_rule_includes(r, 1, to)) ||
	       (r->both_ways && gn_pair_rule_includes(r, 1, from) && gn_pair_rule_includes(r, 0, to));
}

void gn_pair_effect_add(struct gn_pair_effect *effect, const struct gn_pair_rule *r)
{
	if (r->sets_delay)
		effect->delay = &r->shape;
	if (r->sets_loss) {
		effect->loss_ppm = r->shape.loss_ppm;
		effect->loss_counter = r->counter;
	}
}

struct gn_pair_effect gn_pair_rules_find(const struct gn_pair_rules *rules, uint32_t from, uint32_t to)
{
	struct gn_pair_effect effect = { .delay = NULL };

	for (size_t i = 0; i < rules->n; i++) {
		const struct gn_pair_rule *r = &rules->all[i];

		if (!r->port && gn_pair_rule_applies(r, from, to))
			gn_pair_effect_add(&effect, r);
	}
	return effect;
}

/* The model puts a link's queue after its delay. The packet therefore passes the queue with the link's mean
 * delay, which is subtracted afterwards; with no delay, it would wait for all packets that are in flight. */
int gn_pair_enqueue(struct gn_link_model *e, struct gn_rand *r, uint32_t size, gn_time now,
		    const struct gn_pair_shape *pair, bool is_last, gn_time *ret)
{
	const gn_dur jitter = e->shape.jitter;
	gn_time t = now;

	e->shape.jitter = 0;
	const int verdict = gn_link_model_enqueue(e, r, size, now, &t);

	e->shape.jitter = jitter;
	*ret = t - GN_MIN(t - now, e->shape.delay) + (is_last ? gn_pair_delay(pair, r) : 0);
	return verdict;
}

gn_time gn_pair_retime(const struct gn_link_model *e, const struct gn_pair_shape *pair, bool is_last,
		       gn_time t, gn_time now)
{
	const gn_dur skipped = pair ? e->shape.delay : 0, added = pair && is_last ? pair->delay : 0;

	if (t + skipped <= e->moved.from + added)
		return t;
	return GN_MAX(gn_retime(&e->moved, t + skipped - added) + added, now + skipped) - skipped;
}
