/* SPDX-License-Identifier: MIT */
/*
 * Checks the accuracy of the emulated delays: compares the measured one-way delays of a sample of
 * datagrams with the configured link delays. Expected delays for the same paths are generated with the
 * simulator's model of netem, and the quantiles of the two sets are compared. If a path's delay depends on
 * the traffic, for example because of a rate limit, only its minimum delay is checked. The same holds for
 * stream messages.
 */
#pragma once

#include "link/pair_rules.h"
#include "live/fidelity/verdict.h"
#include "topo/topology.h"
#include "util/rand.h"

/* Maximum number of delay samples. With this many, the standard error of the median is 2 % of the delays'
 * standard deviation. */
#define GN_DELAYS_MAX 4096

struct gn_delay_sample {
	uint32_t from, to; /* node IDs */
	gn_time sent;	   /* ns after the start of the run */
	gn_dur delay;
	bool over_stream; /* the delay includes a queue, a handshake and retransmissions */
};

struct gn_delays {
	const struct gn_topology *topology; /* borrowed */
	struct gn_delay_sample *samples;
	uint32_t n;
	uint64_t seen;		     /* number of datagrams from which the samples are drawn uniformly */
	struct gn_delay_sample last; /* last datagram seen */
	gn_time *changed; /* by number in live/fidelity/shaping.h: when its settings first changed; NULL if
			     none has */
	struct gn_pair_change { /* since when hosts without a link have a delay of their own */
		struct gn_pair_rule rule;
		gn_time when;
	} * pairs;
	size_t n_pairs, cap_pairs;
	struct gn_rand random;
};

/* Initialize an empty set of one-way delay samples for the topology @t. */
void gn_delays_init(struct gn_delays *d, const struct gn_topology *t);
void gn_delays_done(struct gn_delays *d);

/* Offer the measured delay @s of a datagram to the random sample. A datagram that carries several events
 * is reported in consecutive calls, but counts only once. */
void gn_delays_add(struct gn_delays *d, const struct gn_delay_sample *s);

/* Record that a link direction or a path, numbered as in shaping.h, was changed @when ns after the start of
 * the run. Datagrams that cross it later are left out of the comparison. */
void gn_delays_change(struct gn_delays *d, uint32_t direction, gn_time when);

/* Like gn_delays_change(), for the hosts to which @rule gives a delay. */
void gn_delays_change_pair(struct gn_delays *d, const struct gn_pair_rule *rule, gn_time when);

/* Compare the sampled datagram delays with the configured link delays, and store the errors in @measures. */
void gn_delays_compare(const struct gn_delays *d, struct gn_measures *measures);
