/* SPDX-License-Identifier: MIT */
/*
 * Finds the outages among a client's requests. An outage is a period in which a client was due a successful
 * reply and received none. Counting failed requests alone would miss a server that stalls for less than the
 * timeout, and would shorten every longer stall by the timeout, because the requests that are still waiting
 * at its end succeed.
 *
 * The tolerances in this file keep the summary readable. judge/bounds.c decides whether a check passes.
 */
#include "store/service/outages.h"

/* By default, a pause must exceed the request interval by this much. A busy machine causes shorter ones. */
#define SHORTEST_STALL ((int64_t)(25 * GN_MSEC))
/* A service that is frozen most of the time must not pass that off as its usual jitter. */
#define JITTER_MAX ((int64_t)(500 * GN_MSEC))

enum {
	SETUP_ROUND_TRIPS = 4, /* a new connection waits for ARP and for the handshakes of TCP and TLS */
	CROSSINGS = 6,	       /* a request and its replication may cross three delayed links, both ways */
	FREEZE_FACTOR = 8,     /* jitter rarely multiplies the lowest latency by more */
	USUAL_PPM = 750000,    /* the percentile of the usual latency */
	PERIOD_REQUESTS = 20,  /* the usual latency is measured in periods of at least so many requests, */
};

#define PERIOD ((int64_t)GN_SEC) /* and at least this long */

struct reply {
	int64_t t;
	size_t request;
};

struct search {
	const struct gn_past_client *c;
	const struct gn_recorded_faults *faults;
	struct gn_pauses *found;
	int64_t wait;		 /* see gn_pauses_find() */
	struct gn_causes causes; /* scratch space */
	int64_t *latencies;	 /* scratch space for all requests */
	int64_t *ends;		 /* of the faults, in ascending order */
	int64_t *after_change;	 /* by 2 * fault + (0 or 1 for its end): a cache of latency_after(), or 0 */
	int64_t fastest;	 /* the lowest latency before a fault changes a delay, or 0 */
	int64_t usual;		 /* latency; 0 if no request succeeded */
	int64_t stall, jitter;	 /* the shortest outage without errors, and how much jitter adds to it */
	size_t next;		 /* the request after the newest one that has been answered */
	int64_t last_reply;	 /* valid if next > 0 */
};

static int compare_replies(const void *a, const void *b)
{
	const struct reply *x = a, *y = b;

	if (x->t != y->t)
		return x->t < y->t ? -1 : 1;
	return (x->request > y->request) - (x->request < y->request);
}

/* Return the number of requests that were sent before @t. */
static size_t sent_before(const struct gn_past_client *c, int64_t t)
{
	return GN_BISECT(i, 0, c->n, c->requests[i].sent < t);
}

/* Store in s->latencies, in ascending order, those of the successful requests from @first up to @after that
 * were not waiting for the end of a fault. Return: their number. */
static size_t sort_own_latencies(struct search *s, size_t first, size_t after)
{
	size_t n = 0;

	for (const struct gn_past_request *r = s->c->requests + first; r < s->c->requests + after; r++) {
		const size_t next = GN_BISECT(i, 0, s->faults->n, s->ends[i] < r->sent);

		if (r->outcome == GN_PAST_OK && (next == s->faults->n || s->ends[next] > r->ended))
			s->latencies[n++] = r->ended - r->sent;
	}
	gn_sort_times(s->latencies, n);
	return n;
}

/* Take the medians over short periods, so that neither a freeze nor a lasting change passes for jitter. */
static void measure_usual_latency(struct search *s)
{
	const struct gn_past_client *c = s->c;
	const size_t most = c->n / PERIOD_REQUESTS + 1;
	GN_CLEANUP(gn_free_p) int64_t *usual = gn_alloc(2 * most, sizeof(*usual));
	size_t periods = 0;

	int64_t *spread = usual + most, changed = INT64_MAX;

	for (size_t i = s->faults->n; i--;) {
		changed = s->faults->all[i].delay ? s->faults->all[i].begin : changed;
		s->ends[i] = s->faults->all[i].end;
	}
	gn_sort_times(s->ends, s->faults->n);
	for (size_t first = 0, after; first < c->n; first = after) {
		after = GN_MAX(first + PERIOD_REQUESTS, sent_before(c, c->requests[first].sent + PERIOD));
		after = after + PERIOD_REQUESTS > c->n ? c->n : after;
		const size_t n = sort_own_latencies(s, first, after);

		if (!n)
			continue;
		if (!periods || (s->latencies[0] < s->fastest && c->requests[after - 1].sent < changed))
			s->fastest = s->latencies[0];
		usual[periods] = gn_percentile(s->latencies, n, USUAL_PPM);
		spread[periods] = usual[periods] - s->latencies[0];
		periods++;
	}
	s->usual = gn_lower_median(usual, periods);
	s->stall = c->stall > 0 ? c->stall : c->interval + SHORTEST_STALL;
	if (c->stall <= 0)
		s->jitter =
			GN_MAX(GN_MIN(2 * gn_lower_median(spread, periods), JITTER_MAX) - SHORTEST_STALL, 0);
}

/* Return the usual latency of the requests that were sent after the fault @x began, or after it @ended. The
 * period is so long that a freeze as short as the delay does not change the result. */
static int64_t latency_after(const struct search *s, const struct gn_recorded_fault *x, bool ended)
{
	int64_t *known = &s->after_change[2 * (size_t)(x - s->faults->all) + ended];
	const int64_t from = ended ? x->end : x->begin, length = 5 * CROSSINGS * (x->delay + x->jitter);

	if (!*known) {
		const size_t first = sent_before(s->c, from),
			     after = sent_before(s->c, ended ? from + length : GN_MIN(from + length, x->end)),
			     n = gn_sorted_latencies(s->c->requests + first, GN_MAX(after, first) - first,
						     s->latencies);

		*known = n ? gn_percentile(s->latencies, n, USUAL_PPM) : 1;
	}
	return *known;
}

/* Return how long a pause at @t may be because the fault @x changed a delay when it began or @ended. A longer
 * delay interrupts the replies until enough connections are open, and jitter does so as long as it lasts. A
 * program may wait for each reply before its next request, and so pause for as long as the delay lasts. */
static int64_t delay_allowance(const struct search *s, const struct gn_recorded_fault *x, bool ended,
			       int64_t t)
{
	const int64_t changed = ended ? x->end : x->begin, most = CROSSINGS * (x->delay + x->jitter);

	if (most <= 0 || changed > t + s->stall + s->jitter)
		return 0;
	const int64_t seen = GN_MIN(most, latency_after(s, x, ended));

	if (t <= changed + s->stall + s->usual + SETUP_ROUND_TRIPS * seen)
		return seen;
	return ended || t - seen > x->end ? 0 : s->c->reported ? seen : GN_MIN(seen, CROSSINGS * x->jitter);
}

/* Return the time at which the reply to the next unanswered request is due. */
static int64_t due(const struct search *s)
{
	const struct gn_past_client *c = s->c;

	if (!s->next)
		return c->requests[0].sent + s->fastest;
	const int64_t previous = c->requests[s->next - 1].sent;
	int64_t sent = s->next < c->n ? c->requests[s->next].sent : INT64_MAX;

	/* A program may wait for each reply, but must then go on at the rate that the topology states. */
	if (c->interval && !c->has_load)
		sent = GN_MIN(sent, GN_MAX(previous, s->last_reply) + c->interval);
	return c->reported && sent >= s->last_reply ? sent + s->usual : s->last_reply + sent - previous;
}

/* A pause without errors is an outage if it exceeds the tolerances. If a fault caused it directly, it need
 * only be longer than a busy machine explains, or as long as the client's key `stall` says. */
static bool is_outage(struct search *s, const struct gn_pause *p, int64_t stall, int64_t delay)
{
	const int64_t length = p->end - p->begin;

	if (p->errors || length >= stall + delay + s->jitter)
		return length > 0;
	if (length < (s->c->stall > 0 ? stall : GN_MIN(stall, stall - s->c->interval + s->jitter)))
		return false;
	gn_causes_find(s->faults, s->c, &p->symptom, &s->causes);
	return s->causes.direct;
}

/* Return how long the client had waited without any successful reply when it got that of the request @i. */
static int64_t waited_for(const struct search *s, size_t i)
{
	const struct gn_past_client *c = s->c;
	const int64_t replied = s->next ? s->last_reply : 0;

	return c->requests[i].ended -
	       (c->reported ? replied + c->interval : GN_MAX(replied, c->requests[s->next].sent));
}

/* Return the length from which a pause that is no outage may still be a freeze: it has held up three
 * requests, or takes half an interval and far longer than the service needs for a reply. */
static int64_t shortest_freeze(const struct search *s, int64_t stall, int64_t delay)
{
	return s->c->stall > 0 ? stall
			       : GN_MIN(stall + s->c->interval,
					GN_MAX(s->c->interval / 2,
					       SHORTEST_STALL + FREEZE_FACTOR * (s->fastest + delay)));
}

/* Consider the period until @end, which leaves the requests from s->next up to @after unanswered. Its last
 * part, of the length @unseen, follows the last of those requests. */
static void add_pause(struct search *s, int64_t end, size_t after, int64_t unseen)
{
	const struct gn_past_request *const requests = s->c->requests;
	const int64_t stall = s->stall + (s->next ? 0 : SETUP_ROUND_TRIPS * s->fastest);
	struct gn_pause p = { .begin = due(s), .end = end, .recovered = after < s->c->n };
	int64_t delay = 0;
	bool driver_failed = false;

	p.symptom = (struct gn_symptom){ .first = s->next,
					 .after = GN_MAX(after, s->next),
					 .healthy = requests[s->next ? s->next - 1 : 0].sent,
					 .replied = s->next ? s->last_reply - s->fastest : 0,
					 .noticed = GN_MIN(p.begin + stall + 2 * s->jitter + s->usual, end) };
	for (size_t i = s->next; i < after; i++) {
		driver_failed |= requests[i].outcome == GN_PAST_DRIVER_FAILED;
		if (!gn_has_failed(&requests[i]))
			continue;
		p.errors++;
		p.symptom.noticed = GN_MIN(p.symptom.noticed, requests[i].ended);
	}
	for (size_t i = 0;
	     !p.errors && end - p.begin >= GN_MIN(stall, SHORTEST_STALL) && i < 2 * s->faults->n; i++)
		delay = GN_MAX(delay, delay_allowance(s, &s->faults->all[i / 2], i % 2, p.begin));
	p.is_outage = (p.errors || !driver_failed) && is_outage(s, &p, stall, delay);
	p.least = p.is_outage ? GN_MAX(end - p.begin - unseen - delay - s->jitter, (int64_t)0) : 0;
	const bool is_wanted = p.is_outage || p.errors || (p.recovered && waited_for(s, after) > s->wait);

	p.is_excused = !is_wanted && !driver_failed && end - p.begin >= shortest_freeze(s, stall, delay);
	if (is_wanted || (p.is_excused && s->wait != INT64_MAX))
		*GN_APPEND(s->found->all, s->found->n, s->found->cap) = p;
}

/* A program takes a while to start, so the time before its first request is an outage only from the start of
 * a fault that it waited out. */
static void add_first_pause(struct search *s)
{
	const int64_t sent = s->c->requests[0].sent;

	for (const struct gn_recorded_fault *x = s->faults->all; x < s->faults->all + s->faults->n; x++) {
		if (x->end > sent + s->stall || GN_MIN(x->end, sent) - x->begin < s->stall)
			continue;
		*GN_APPEND(s->found->all, s->found->n, s->found->cap) =
			(struct gn_pause){ x->begin, sent, .symptom.noticed = sent, .recovered = true,
					   .is_outage = true };
		return;
	}
}

/* Consider the requests up to @after, where the client stopped sending. The observation ends when one more
 * request would have been answered, or have failed like the last. */
static void add_unanswered(struct search *s, size_t after)
{
	const struct gn_past_client *c = s->c;
	const struct gn_past_request *last = &c->requests[after - 1];
	const int64_t step = c->interval ? c->interval : last->ended - last->sent;
	const int64_t end = GN_MIN(due(s) + last->sent - c->requests[s->next].sent + step,
				   last->ended + (gn_has_failed(last) ? step : 0));

	add_pause(s, end, after, step);
}

/* The service may have worked while the client was idle, so no outage up to the request @last spans such a
 * time. */
static void split_at_idle_times(struct search *s, size_t last)
{
	for (size_t i = s->next + 1; i <= last; i++) {
		if (!gn_resumes_at(s->c, i))
			continue;
		add_unanswered(s, i);
		s->next = i;
		s->last_reply = s->c->requests[i - 1].sent + s->fastest;
	}
}

/* Consider the period after the last successful reply. */
static void add_last_pause(struct search *s)
{
	const struct gn_past_client *c = s->c;
	const struct gn_past_request *last = &c->requests[c->n - 1];

	if (c->reported && c->interval && c->run_end > last->ended) {
		add_pause(s, c->run_end, c->n, 0);
		return;
	}
	if (s->next == c->n)
		return;
	split_at_idle_times(s, c->n);
	add_unanswered(s, c->n);
}

/* A handshake of the client is latency, but only up to this length. After that, the server has held it up. */
static int64_t longest_handshake(const struct search *s)
{
	int64_t longest = SETUP_ROUND_TRIPS * s->fastest;

	for (const struct gn_past_request *r = s->c->requests; r < s->c->requests + s->c->n; r++)
		if (r->outcome == GN_PAST_OK && r->connect > 0)
			longest = GN_MIN(longest, 2 * r->connect);
	return longest;
}

int gn_pauses_find(const struct gn_past_client *c, const struct gn_recorded_faults *f, int64_t wait,
		   struct gn_pauses *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) struct reply *replies = malloc((c->n + 1) * sizeof(*replies));
	GN_CLEANUP(gn_free_p) int64_t *scratch = calloc(c->n + 3 * f->n + 1, sizeof(*scratch));
	GN_CLEANUP(gn_free_p) size_t *causes = gn_alloc(f->n, sizeof(*causes));
	const struct gn_past_request *const requests = c->requests;
	size_t n = 0;

	if (!replies || !scratch)
		return gn_fail(err, -ENOMEM, "out of memory");
	struct search s = { c,
			    f,
			    ret,
			    wait,
			    { .all = causes },
			    .latencies = scratch,
			    .ends = scratch + c->n,
			    .after_change = scratch + c->n + f->n };

	measure_usual_latency(&s);
	const int64_t handshake = longest_handshake(&s);

	for (size_t i = 0; i < c->n; i++)
		if (gn_is_served(&requests[i]))
			replies[n++] =
				(struct reply){ requests[i].ended - GN_MIN(requests[i].connect, handshake),
						i };
	qsort(replies, n, sizeof(*replies), compare_replies);
	if (c->n && c->reported && c->interval)
		add_first_pause(&s);
	for (size_t i = 0; i < n; i++) {
		const size_t k = replies[i].request;

		split_at_idle_times(&s, k);
		if (s.next < c->n)
			add_pause(&s, replies[i].t, k,
				  k > s.next ? requests[k].sent - requests[k - 1].sent : 0);
		s.last_reply = replies[i].t;
		s.next = GN_MAX(s.next, k + 1);
	}
	if (c->n)
		add_last_pause(&s);
	return 0;
}
