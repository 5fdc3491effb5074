/* SPDX-License-Identifier: MIT */
/* Checks that a topology can run with `clock: rounds`. */
#include "topo/layout/layout.h"

static bool paths_add_delay(const struct gn_topology *t)
{
	for (uint32_t i = 0; t->matrix && i < gn_pair_count(t); i++)
		if (t->matrix->pairs[i].delay)
			return true;
	return gn_shape_adds_delay(&t->network);
}

/* Reject shaping that takes time. Report one error per entry of `links:` or `generate:`, not one per link. */
static void check_delays(struct gn_planning *p)
{
	const struct gn_field *network = &p->raw->network;
	struct gn_location last = { 0 };

	if (paths_add_delay(&p->t))
		gn_key_error(p, network->at,
			     "with \"clock: rounds\", messages arrive instantly; remove "
			     "\"delay\" and \"jitter\" from the \"network\" section");
	for (uint32_t l = 0; l < p->t.n_links; l++) {
		struct gn_location at = p->link_places[l];

		if (!gn_shape_adds_delay(&p->links[l].shape[0]) &&
		    !gn_shape_adds_delay(&p->links[l].shape[1]))
			continue;
		if (at.line == last.line && at.col == last.col && at.source == last.source)
			continue;
		gn_diag_error(p->diag, at,
			      "with \"clock: rounds\", messages arrive instantly; "
			      "remove the link's delay, jitter, rate, trace and slot");
		last = at;
	}
}

/* gossipnet/protocol.h stores the round number in 32 bits. */
static void check_number_of_rounds(struct gn_planning *p, const struct gn_raw_gossip *g)
{
	const struct gn_field *duration = &p->raw->duration;

	if (!g->period.bad && !duration->bad && duration->number / g->period.number >= UINT32_MAX)
		gn_diag_error(p->diag, gn_location_of(duration, &p->raw->raw),
			      "\"clock: rounds\" supports at most 4294967294 rounds; "
			      "shorten \"duration\" or lengthen \"gossip.period\"");
}

void gn_planning_check_rounds(struct gn_planning *p)
{
	check_delays(p);
	check_number_of_rounds(p, p->raw->gossip.items);
}
