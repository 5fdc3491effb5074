/* SPDX-License-Identifier: MIT */
/* Words the warnings about a valid topology that may not behave as its author expects: blocked links,
 * ineffective correlations, a backlog of events, and an unusual origin of events. */
#include "topo/load/warnings.h"

#include "config/units.h"
#include "util/util.h"

enum { NAMED = 3, NAMED_TEXT = NAMED * (2 * GN_NODE_NAME_MAX + 90) };

/* Return the node that a switch's uplink leads to. *ret_end receives that node's end of the link. */
static uint32_t above(const struct gn_topology *t, uint32_t v, int *ret_end)
{
	const struct gn_link *l = &t->links[t->nodes[v].uplink];

	*ret_end = l->node[1] != v;
	return l->node[*ret_end];
}

static uint32_t depth_of(const struct gn_topology *t, uint32_t v)
{
	uint32_t depth = 0;
	int end;

	for (; t->nodes[v].uplink != GN_NONE; v = above(t, v, &end))
		depth++;
	return depth;
}

/* Return the delay along the spanning tree between two switches of one LAN. */
static gn_dur delay_between(const struct gn_topology *t, uint32_t from, uint32_t to)
{
	uint32_t from_depth = depth_of(t, from), to_depth = depth_of(t, to);
	gn_dur delay = 0;

	while (from != to) {
		const bool up = from_depth >= to_depth;
		uint32_t *v = up ? &from : &to;
		const struct gn_link *l = &t->links[t->nodes[*v].uplink];
		int end;

		*v = above(t, *v, &end);
		delay += l->shape[up ? !end : end].delay; /* shape[0] applies to what node[0] sends */
		*(up ? &from_depth : &to_depth) -= 1;
	}
	return delay;
}

/* Return whether an active link connects the same two switches, as when a file repeats a link of an
 * included file. */
static bool is_parallel(const struct gn_topology *t, const struct gn_link *l)
{
	const uint32_t a = l->node[0], b = l->node[1], up[] = { t->nodes[a].uplink, t->nodes[b].uplink };

	for (int i = 0; i < 2; i++) {
		const struct gn_link *other = up[i] == GN_NONE ? l : &t->links[up[i]];

		if (other != l && ((other->node[0] == a && other->node[1] == b) ||
				   (other->node[0] == b && other->node[1] == a)))
			return true;
	}
	return false;
}

/* Describe a blocked link, such as " fra - tyo (191ms apart instead of 35ms)". */
static int describe(const struct gn_topology *t, const struct gn_link *l, char *ret, size_t size)
{
	const gn_dur delay = delay_between(t, l->node[0], l->node[1]);
	int n = snprintf(ret, size, " %s - %s", t->nodes[l->node[0]].name, t->nodes[l->node[1]].name);

	if (is_parallel(t, l))
		return n + snprintf(ret + n, size - (size_t)n, " (linked twice)");
	if (delay <= l->shape[0].delay)
		return n;
	return n + snprintf(ret + n, size - (size_t)n, " (%s apart instead of %s)", GN_AS_DURATION(delay),
			    GN_AS_DURATION(l->shape[0].delay));
}

uint32_t gn_blocked_links_warning(const struct gn_topology *t, char ret[GN_BLOCKED_TEXT])
{
	char names[NAMED_TEXT] = "", more[32] = "";
	uint32_t blocked = 0;
	int used = 0;

	for (uint32_t i = 0; i < t->n_links; i++) {
		if (!t->links[i].blocked || blocked++ >= NAMED)
			continue;
		if (used)
			names[used++] = ',';
		used += describe(t, &t->links[i], names + used, sizeof(names) - (size_t)used);
	}
	*ret = '\0';
	if (blocked > NAMED)
		snprintf(more, sizeof(more), " and %u more", blocked - NAMED);
	if (blocked)
		snprintf(ret, GN_BLOCKED_TEXT,
			 "the switches' spanning tree blocks %s:%s%s; change "
			 "these switches to \"kind: router\" to use every link",
			 blocked == 1 ? "a link" : "these links", names, more);
	return blocked;
}

static void correlation_describe(const struct gn_topology *t, const struct gn_link *l,
				 const struct gn_shape *s, char ret[GN_CORRELATION_TEXT])
{
	const gn_dur above = gn_shape_correlated_above(s) / GN_MSEC * GN_MSEC;

	snprintf(ret, GN_CORRELATION_TEXT,
		 "link %s - %s: correlation %s has no effect, because "
		 "netem needs a jitter above %s and no distribution; "
		 "remove it, or set \"order: kept\" to prevent reordering",
		 t->nodes[l->node[0]].name, t->nodes[l->node[1]].name, GN_AS_PERCENT(s->correlation_ppm),
		 GN_AS_DURATION(above));
}

uint32_t gn_correlation_warning(const struct gn_topology *t, char ret[GN_CORRELATION_TEXT])
{
	uint32_t n = 0;

	*ret = '\0';
	for (uint32_t i = 0; i < 2 * t->n_links; i++) {
		const struct gn_shape *s = &t->links[i / 2].shape[i % 2];

		if (s->jitter && s->correlation_ppm && !gn_shape_is_correlated(s) && !n++)
			correlation_describe(t, &t->links[i / 2], s, ret);
	}
	return n;
}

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

/* A node is unremarkable if its peer count is within this factor of the average. */
#define UNUSUAL_RATIO 2

/* Return whether all events start at random nodes, or all at the same node. */
static bool have_same_origin(const struct gn_topology *t)
{
	const struct gn_event_plan *first = t->events;

	for (uint32_t i = 1; i < t->n_events; i++) {
		if (t->events[i].random_origin != first->random_origin ||
		    (!first->random_origin && t->events[i].node != first->node))
			return false;
	}
	return t->n_events;
}

double gn_origin_text(const struct gn_topology *t, char ret[GN_ORIGIN_TEXT])
{
	const struct gn_gossip *g = &t->gossip;

	*ret = '\0';
	if (!have_same_origin(t))
		return 0;
	if (t->events->random_origin) {
		snprintf(ret, GN_ORIGIN_TEXT, "random nodes");
		return 1;
	}
	if (!g->first_peer || !g->first_peer[g->n_members])
		return 0;
	const uint32_t m = gn_member_of(t, t->events->node), n = g->first_peer[m + 1] - g->first_peer[m];
	const double average = (double)g->first_peer[g->n_members] / g->n_members;
	const double ratio = n > average ? n / average : average / n;

	if (ratio < UNUSUAL_RATIO)
		return 0;
	snprintf(ret, GN_ORIGIN_TEXT, "%s, which has %u partner%s, %.1f on average",
		 GN_NODE_NAME(t, t->events->node), n, n == 1 ? "" : "s", average);
	return ratio;
}
