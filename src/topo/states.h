/* SPDX-License-Identifier: MIT */
/* The states of a node's program, as the key `state:` defines them. A node has states if its program's
 * n_states is not zero. The topology owns the data. */
#pragma once

#include "topo/exchange.h"

enum {
	GN_STATES_MAX = 16,	  /* states per node */
	GN_STATE_VALUE_MAX = 255, /* bytes; a longer value ends with a hash */
};

struct gn_state_plan {
	const char *name;
	struct gn_exchange_plan poll; /* of no kind if the pattern applies to the program's output */
	gn_dur every, timeout;
	const char *pattern;   /* see util/pattern.h */
	const char *as;	       /* template of the value, or NULL */
	const char *otherwise; /* value for a reply that does not match, or NULL */
	const struct gn_named_text *renames;
	uint32_t n_renames;
	const char *leader; /* the value that marks a leader */
	/* Expected number of leaders. It is 0 if the file does not say that the state is a role; the state is
	 * then a role with one leader if the value @leader occurs. */
	uint32_t leaders;
};

static inline bool gn_state_is_polled(const struct gn_state_plan *s)
{
	return s->poll.kind != GN_EXCHANGE_NONE;
}

/* While a poll is unanswered, the table `slow_poll` is updated at this interval. */
#define GN_SLOW_POLL (50 * GN_MSEC)
