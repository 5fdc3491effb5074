/* SPDX-License-Identifier: MIT */
/*
 * Delay and loss between hosts that have no link in common, in a topology with links. The simulator and the
 * userspace shaper both use this model.
 *
 * A pair's delay replaces the delays of the links on its path: the packet crosses each link without that
 * link's delay and jitter, and spends the pair's delay on the last link. Rates and queues still apply. A
 * pair's loss occurs on the last link, in addition to the loss of the links.
 *
 * A rule with a port replaces nothing. Its delay and loss come on top of everything else, on the last link or
 * on the links that it names. Only the userspace shaper applies such rules.
 */
#pragma once

#include "link/pair.h"

#define GN_PAIR_RULE_FIELDS (GN_SHAPE_DELAY | GN_SHAPE_JITTER | GN_SHAPE_DISTRIBUTION | GN_SHAPE_LOSS)

enum { GN_RULE_COUNTERS = UINT8_MAX + 1 };

/* Return the counter for the rule of the fault with this @number. */
static inline uint8_t gn_rule_counter(uint32_t number)
{
	return number % GN_RULE_COUNTERS;
}

/* The settings that one `set` action gives to the packets between two ranges of node IDs. */
struct gn_pair_rule {
	uint32_t first[2], count[2]; /* the senders and the receivers */
	/* For a class, which nodes of the range belong to it; otherwise NULL. The arrays are part of the
	 * plan, which the shaper's process inherits. */
	const bool *only[2];
	bool both_ways;
	uint16_t port; /* only TCP and UDP packets from or to this port; 0 for all packets */
	bool on_links; /* with a port: the nodes are the ends of links, and not those of a packet's path */
	const char *label; /* of these links, or NULL for all; part of the plan */
	bool sets_delay;   /* together with the jitter and the distribution */
	bool sets_loss;
	uint8_t counter; /* of the packets that meet the rule while it is in effect */
	struct gn_pair_shape shape;
};

/* The rules that are in effect, oldest first. */
struct gn_pair_rules {
	struct gn_pair_rule *all;
	size_t n;
};

/* What the rules do to the packets from one node to another. */
struct gn_pair_effect {
	const struct gn_pair_shape *delay; /* points into the rules; NULL if the links' delays apply */
	uint32_t loss_ppm;
	uint8_t loss_counter; /* of the rule that has set the loss */
};

/* Return whether @node is among the senders (@end is 0) or the receivers (@end is 1). */
bool gn_pair_rule_includes(const struct gn_pair_rule *r, int end, uint32_t node);
bool gn_pair_rule_applies(const struct gn_pair_rule *r, uint32_t from, uint32_t to);

/* Return whether the delay of @r, which may be NULL, replaces those of the links. */
static inline bool gn_pair_rule_replaces_delay(const struct gn_pair_rule *r)
{
	return r && r->sets_delay && !r->port;
}

/* Let a rule override what earlier rules have set in @effect. */
void gn_pair_effect_add(struct gn_pair_effect *effect, const struct gn_pair_rule *r);

/* Combine the rules without a port. The most recent rule that sets a value determines it. */
struct gn_pair_effect gn_pair_rules_find(const struct gn_pair_rules *rules, uint32_t from, uint32_t to);

/* Like gn_link_model_enqueue(), for a packet whose pair has the delay @pair. @is_last tells whether the link
 * ends at the packet's destination. */
int gn_pair_enqueue(struct gn_link_model *e, struct gn_rand *r, uint32_t size, gn_time now,
		    const struct gn_pair_shape *pair, bool is_last, gn_time *ret);

/* Apply e->moved to the departure time @t from gn_pair_enqueue(), or from the link alone if @pair is NULL.
 * The result is not before @now. */
gn_time gn_pair_retime(const struct gn_link_model *e, const struct gn_pair_shape *pair, bool is_last,
		       gn_time t, gn_time now);
