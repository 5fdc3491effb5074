/* SPDX-License-Identifier: MIT */
/*
 * How a change of a link's rate moves the departures of its backlog. The link model fixes a departure time
 * when a packet arrives, and its caller holds the packet until then. A backlog is sent back to back, so at
 * another rate its departures keep their proportions. netem itself does not move them.
 */
#ifndef GN_LINK_RETIMING_H
#define GN_LINK_RETIMING_H

#include <stdint.h>

#include "util/time.h"

/* A zeroed struct moves nothing. */
struct gn_retiming {
	gn_time from, until;	   /* the departures of the backlog are after @from, up to @until */
	uint64_t old_bps, new_bps; /* @new_bps is 0 for no limit */
};

/* Return how long the link now needs for what took it @time. */
static inline gn_dur gn_retime_duration(const struct gn_retiming *m, gn_dur time)
{
	const unsigned __int128 scaled = m->new_bps ? (unsigned __int128)time * m->old_bps / m->new_bps : 0;

	return scaled < INT64_MAX / 4 ? (gn_dur)scaled : INT64_MAX / 4;
}

/* Return the new value of the departure time @t. Times keep their order. */
static inline gn_time gn_retime(const struct gn_retiming *m, gn_time t)
{
	if (!m->old_bps || t <= m->from)
		return t;
	const gn_dur later = t > m->until ? t - m->until : 0;

	return m->from + gn_retime_duration(m, t - later - m->from) + later;
}

#endif
