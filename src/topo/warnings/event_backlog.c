/* SPDX-License-Identifier: MIT */
#include "topo/warnings/event_backlog.h"

#include <stdio.h>

/* The event rate is averaged over this many periods, so that a short burst causes no warning. */
enum { WINDOW = 10 };

/* Return the peak event rate over any window, in events per period. */
static double events_per_period(const struct gn_topology *t)
{
	const gn_dur window = WINDOW * t->gossip.period;
	uint32_t first = 0, most = 0;

	for (uint32_t i = 0; i < t->n_events; i++) {
		while (t->events[i].at - t->events[first].at >= window)
			first++;
		most = GN_MAX(most, i + 1 - first);
	}
	return (double)most / WINDOW;
}

static double mean_size(const struct gn_topology *t)
{
	double sum = 0;

	for (uint32_t i = 0; i < t->n_events; i++)
		sum += t->events[i].size;
	return sum / t->n_events;
}

/* Return the events per datagram. Only one direction of an exchange counts, because replies often carry
 * known events. */
static double carried_per_datagram(double size)
{
	const double events = (GN_DATAGRAM_MAX - GN_WIRE_HEADER) / (size + GN_WIRE_RECORD_HEADER);

	return events < 2 ? 1 : events;
}

bool gn_backlog_warning(const struct gn_topology *t, char ret[GN_BACKLOG_TEXT])
{
	const struct gn_cluster c = gn_cluster_of(t);
	const double size = t->n_events ? mean_size(t) : 0, per_datagram = carried_per_datagram(size);
	const double carried = per_datagram * c.message_datagrams * c.fanout;
	const double published = t->n_events && carried > 0 ? events_per_period(t) : 0;
	const double enough = 2 * published / (per_datagram * c.fanout);

	*ret = '\0';
	if (published <= carried || c.streams)
		return false;
	int n = snprintf(
		ret, GN_BACKLOG_TEXT,
		"events are published faster than gossip can carry them: %.3g per period, but a node "
		"sends only %.3g events of %.0f bytes in its %u datagrams per period; use ",
		published, carried, size, c.message_datagrams * c.fanout);

	if (enough <= GN_MESSAGE_DATAGRAMS_MAX)
		n += snprintf(ret + n, GN_BACKLOG_TEXT - (size_t)n, "\"gossip.datagrams: %.0f\", ",
			      enough + 0.5);
	snprintf(ret + n, GN_BACKLOG_TEXT - (size_t)n, "a shorter period, or fewer or smaller events");
	return true;
}
