/* SPDX-License-Identifier: MIT */
/*
 * An outage is a period in which a client was due a successful reply and received none. Counting failed
 * requests alone would miss a server that stalls for less than the timeout, and would shorten every longer
 * stall by the timeout, because the requests that are still waiting at its end succeed.
 */
#include "store/service/outages.h"

/* By default, a pause must exceed the request interval by this much. A busy machine causes shorter ones. */
#define SHORTEST_STALL ((int64_t)(25 * GN_MSEC))
/* A service that is frozen most of the time must not pass that off as its usual jitter. */
#define JITTER_MAX ((int64_t)(500 * GN_MSEC))

enum {
	SETUP_ROUND_TRIPS = 4, /* a new connection waits for ARP and for the handshakes of TCP and TLS */
	CROSSINGS = 6,	       /* a request and its replication may cross three delayed links, both ways */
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
	int64_t *latencies;    /* scratch space for all requests */
	int64_t *after_change; /* by 2 * fault + (0 or 1 for its end): a cache of latency_after(), or 0 */
	int64_t fastest;       /* the lowest latency before a fault changes a delay, or 0 */
	int64_t usual;	       /* latency; 0 if no request succeeded */
	int64_t stall, jitter; /* the shortest outage without errors, and how much jitter adds to it */
	size_t next;	       /* the request after the newest one that has been answered */
	int64_t last_reply;    /* valid if next > 0 */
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

/* Take the medians over short periods, so that neither a freeze nor a lasting change passes for jitter. */
static void measure_usual_latency(struct search *s)
{
	const struct gn_past_client *c = s->c;
	const size_t most = c->n / PERIOD_REQUESTS + 1;
	GN_CLEANUP(gn_free_p) int64_t *usual = gn_alloc(2 * most, sizeof(*usual));
	size_t periods = 0;

	int64_t *spread = usual + most, changed = INT64_MAX;

	for (size_t i = s->faults->n; i--;)
		changed = s->faults->all[i].delay ? s->faults->all[i].begin : changed;
	for (size_t first = 0, after; first < c->n; first = after) {
		after = GN_MAX(first + PERIOD_REQUESTS, sent_before(c, c->requests[first].sent + PERIOD));
		after = after + PERIOD_REQUESTS > c->n ? c->n : after;
		const size_t n = gn_sorted_latencies(c->requests + first, after - first, s->latencies);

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
	if (c->interval)
		sent = GN_MIN(sent, GN_MAX(previous, s->last_reply) + c->interval);
	return c->reported && sent >= s->last_reply ? sent + s->usual : s->last_reply + sent - previous;
}

/* Consider the period until @end, which leaves the requests from s->next up to @after unanswered. */
static void add_pause(struct search *s, int64_t end, size_t after, bool recovered)
{
	const struct gn_past_request *const requests = s->c->requests;
	const int64_t stall = s->stall + (s->next ? 0 : SETUP_ROUND_TRIPS * s->fastest);
	struct gn_pause p = { .begin = due(s), .end = end, .recovered = recovered };
	int64_t delay = 0;
	bool driver_failed = false;

	p.symptom = (struct gn_symptom){ .first = s->next,
					 .after = GN_MAX(after, s->next),
					 .healthy = requests[s->next ? s->next - 1 : 0].sent,
					 .replied = s->next ? s->last_reply - s->fastest : 0,
					 .noticed = GN_MIN(p.begin + stall + 2 * s->jitter + s->usual, end) };
	for (size_t i = s->next; i < after; i++) {
		driver_failed |= requests[i].outcome == GN_PAST_DRIVER_FAILED;
		if (requests[i].outcome != GN_PAST_FAILED)
			continue;
		p.errors++;
		p.symptom.noticed = GN_MIN(p.symptom.noticed, requests[i].ended);
	}
	const int64_t length = end - p.begin,
		      shortest = GN_MIN(stall, stall - s->stall + s->c->interval + SHORTEST_STALL);

	if (length < (p.errors ? 1 : shortest) || (driver_failed && !p.errors))
		return;
	for (size_t i = 0; !p.errors && i < 2 * s->faults->n; i++)
		delay = GN_MAX(delay, delay_allowance(s, &s->faults->all[i / 2], i % 2, p.begin));
	if (!p.errors && length < stall + delay + s->jitter)
		p.excuse = length < stall	    ? GN_PAUSE_SHORT
			   : length < stall + delay ? GN_PAUSE_DELAY
						    : GN_PAUSE_JITTER;
	if (p.excuse == GN_PAUSE_SHORT && length < shortest + delay)
		return;
	*GN_APPEND(s->found->all, s->found->n, s->found->cap) = p;
}

/* Consider the period after the last successful reply. */
static void add_last_pause(struct search *s)
{
	const struct gn_past_client *c = s->c;
	const struct gn_past_request *last = &c->requests[c->n - 1];

	if (c->reported && c->interval && c->run_end > last->ended) {
		add_pause(s, c->run_end, c->n, false);
		return;
	}
	if (s->next == c->n)
		return;
	/* The observation ends when one more request would have been answered, or have failed like the last.
	 */
	const int64_t step = c->interval ? c->interval : last->ended - last->sent;
	const int64_t end = GN_MIN(due(s) + last->sent - c->requests[s->next].sent + step,
				   last->ended + (last->outcome == GN_PAST_FAILED ? step : 0));

	add_pause(s, end, c->n, false);
}

int gn_pauses_find(const struct gn_past_client *c, const struct gn_recorded_faults *f, struct gn_pauses *ret)
{
	GN_CLEANUP(gn_free_p) struct reply *replies = malloc((c->n + 1) * sizeof(*replies));
	GN_CLEANUP(gn_free_p) int64_t *scratch = calloc(c->n + 2 * f->n + 1, sizeof(*scratch));
	size_t n = 0;

	if (!replies || !scratch)
		return -ENOMEM;
	struct search s = { c, f, ret, .latencies = scratch, .after_change = scratch + c->n };

	measure_usual_latency(&s);
	for (size_t i = 0; i < c->n; i++)
		if (c->requests[i].outcome == GN_PAST_OK)
			replies[n++] = (struct reply){ c->requests[i].ended, i };
	qsort(replies, n, sizeof(*replies), compare_replies);
	for (size_t i = 0; i < n; i++) {
		if (s.next < c->n)
			add_pause(&s, replies[i].t, replies[i].request, true);
		s.last_reply = replies[i].t;
		s.next = GN_MAX(s.next, replies[i].request + 1);
	}
	if (c->n)
		add_last_pause(&s);
	return 0;
}

int gn_longest_tolerated_pause(sqlite3 *db, const char *name, int64_t *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_past_clients_done) struct gn_past_clients clients = { 0 };
	GN_CLEANUP(gn_recorded_faults_done) struct gn_recorded_faults faults = { 0 };
	struct gn_pauses found = { 0 };
	int r = gn_past_clients_read(db, name, &clients, err);

	if (!r)
		r = gn_recorded_faults_read(db, &faults, err);
	for (size_t i = 0; !r && i < clients.n; i++)
		if (gn_pauses_find(&clients.all[i], &faults, &found))
			r = gn_fail(err, -ENOMEM, "out of memory");
	*ret = 0;
	for (size_t i = 0; i < found.n; i++)
		if (found.all[i].excuse >= GN_PAUSE_JITTER)
			*ret = GN_MAX(*ret, found.all[i].end - found.all[i].begin);
	free(found.all);
	return r;
}
