/* SPDX-License-Identifier: MIT */
/* The event for which a schedule entry with the key `when` waits. The topology owns this data. */
#pragma once

#include "config/selector_keys.h"
#include "topo/topology.h"

enum { GN_TRIGGERS_MAX = 1000 };

#define GN_TRIGGER_DONE_TIMEOUT (60 * GN_SEC) /* the default of `within` with `until: done` */

struct gn_trigger {
	enum gn_trigger_kind kind;
	const char *value;     /* the pattern of a line or of a path, the state, or the client's name */
	const uint32_t *nodes; /* in which the events are counted, in ascending order */
	uint32_t n_nodes;
	uint32_t count;			      /* it fires when one node has had this many events */
	gn_dur within;			      /* how long it waits, or GN_NEVER */
	const char *text;		      /* as written */
	const struct gn_selection *selection; /* its entry */
	gn_dur tail;	 /* from its first firing to the end of its entry and of those that follow it */
	bool is_endless; /* its entry repeats until the run ends */
};

/* Return whether the call that fires a trigger waits until the fault is in effect. */
static inline bool gn_trigger_holds_call(enum gn_trigger_kind kind)
{
	return kind == GN_ON_WRITE || kind == GN_ON_SYNC;
}
