/* SPDX-License-Identifier: MIT */
/*
 * An outage is a period in which a client was due a successful reply and received none. Counting failed
 * requests alone would miss a server that stalls for less than the timeout, and would shorten every longer
 * stall by the timeout, because the requests that are still waiting at its end succeed.
 */
#include "store/service/outages.h"

/* By default, a shorter pause without errors is latency. A busy machine causes such pauses by itself. */
#define SHORTEST_STALL ((int64_t)(25 * GN_MSEC))

/* The first request also waits for ARP and for the handshakes of TCP and TLS. */
enum { SETUP_ROUND_TRIPS = 4 };

struct reply {
	int64_t t;
	size_t request;
};

struct search {
	const struct gn_past_client *c;
	struct gn_client_outages *found;
	int64_t stall, fastest; /* the shortest outage without errors; the lowest latency, or 0 */
	size_t next;		/* the request after the newest one that has been answered */
	int64_t last_reply;	/* valid if next > 0 */
};

static int compare_replies(const void *a, const void *b)
{
	const struct reply *x = a, *y = b;

	if (x->t != y->t)
		return x->t < y->t ? -1 : 1;
	return (x->request > y->request) - (x->request < y->request);
}

/* Return the time at which the reply to the next unanswered request is due. */
static int64_t due(const struct search *s)
{
	const struct gn_past_request *next = &s->c->requests[s->next];

	return s->next ? s->last_reply + next->sent - next[-1].sent : next->sent + s->fastest;
}

/* Return whether the pause @o is only the transition to a higher latency, such as that of a more distant
 * quorum. After a stall, the latency falls again. */
static bool is_latency_rise(const struct search *s, const struct gn_client_outage *o)
{
	const struct gn_past_request *const requests = s->c->requests;
	const int64_t horizon = o->end + GN_MAX(o->end - o->begin, s->c->interval);
	int64_t settled = INT64_MAX;

	for (const struct gn_past_request *r = requests + o->after;
	     r < requests + s->c->n && r->sent <= horizon; r++)
		if (r->sent >= o->end && r->outcome == GN_PAST_OK)
			settled = GN_MIN(settled, r->ended - r->sent);
	return settled < INT64_MAX && o->end - requests[o->first].sent - settled < s->stall;
}

/* Consider the period until @end, which leaves the requests from s->next up to @after unanswered. */
static int add_if_outage(struct search *s, int64_t end, size_t after, bool recovered)
{
	struct gn_client_outage o = { due(s), end, recovered, s->next, GN_MAX(after, s->next), 0 };

	for (size_t i = o.first; i < o.after; i++)
		o.errors += s->c->requests[i].outcome == GN_PAST_FAILED;
	const bool stalled = o.end - o.begin >= s->stall + (s->next ? 0 : SETUP_ROUND_TRIPS * s->fastest);

	if (o.end <= o.begin || !(o.errors || (stalled && !is_latency_rise(s, &o))))
		return 0;
	if (gn_grow(&s->found->all, s->found->n, &s->found->cap, sizeof(o)))
		return -ENOMEM;
	s->found->all[s->found->n++] = o;
	return 0;
}

/* Return the time at which the reply to one more request would have been due. */
static int64_t end_of_observation(const struct search *s)
{
	const struct gn_past_request *next = &s->c->requests[s->next], *last = &s->c->requests[s->c->n - 1];

	return due(s) + last->sent - next->sent +
	       (s->c->interval ? s->c->interval : last->ended - last->sent);
}

int gn_client_outages_find(const struct gn_past_client *c, struct gn_client_outages *ret)
{
	GN_CLEANUP(gn_free_p) struct reply *replies = malloc((c->n + 1) * sizeof(*replies));
	struct search s = { .c = c, .found = ret };
	size_t n = 0;
	int r = 0;

	if (!replies)
		return -ENOMEM;
	for (size_t i = 0; i < c->n; i++) {
		const int64_t latency = c->requests[i].ended - c->requests[i].sent;

		if (c->requests[i].outcome != GN_PAST_OK)
			continue;
		s.fastest = n ? GN_MIN(s.fastest, latency) : latency;
		replies[n++] = (struct reply){ c->requests[i].ended, i };
	}
	s.stall = c->stall > 0 ? c->stall : GN_MAX(GN_MAX(c->interval, s.fastest), SHORTEST_STALL);
	qsort(replies, n, sizeof(*replies), compare_replies);
	for (size_t i = 0; !r && i < n && s.next < c->n; i++) {
		r = add_if_outage(&s, replies[i].t, replies[i].request, true);
		s.last_reply = replies[i].t;
		s.next = GN_MAX(s.next, replies[i].request + 1);
	}
	return r || s.next == c->n ? r : add_if_outage(&s, end_of_observation(&s), c->n, false);
}
