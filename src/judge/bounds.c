/* SPDX-License-Identifier: MIT */
/* Bounds each metric of a service by the best and the worst value that the records of a run allow. Estimates
 * explain, but a check passes by the worst value. A successful request proves only that the service worked at
 * some instant between its start and its reply. The worst values follow from that fact. A tolerance of the
 * estimates can lower a best value, and so keep a check from failing, but it cannot shorten the time for
 * which there is no proof. */
#include <stdarg.h>
#include <string.h>

#include "judge/observation.h"
#include "store/service/state_history.h"
#include "topo/client.h"

enum {
	FEW_REQUESTS = 10, /* a percentile or a rate of fewer requests says nothing about a service */
	SERIES_MIN = 4,	   /* fewer series of failures show no pattern */
	WAIT_DIVISOR = 5,  /* a wait for this part of the limit on the downtime may be an outage */
};

/* Return when the requests from @t on had proven that each kind of access works, or INT64_MAX. */
static int64_t proven_after(const struct gn_observation *o, int64_t t)
{
	return o->proven[GN_BISECT(i, 0, o->c->n, o->c->requests[i].sent < t)];
}

/* ---- bounds ---- */

/* Raise the upper bound to @worst, with the reason and what would lower it. */
static GN_PRINTF(3, 4) void widen(struct gn_bounds *b, double worst, const char *fmt, ...)
{
	va_list args;

	if (worst <= b->worst)
		return;
	b->worst = worst;
	va_start(args, fmt);
	vsnprintf(b->why, sizeof(b->why), fmt, args);
	va_end(args);
}

/* Nothing bounds what a fault did while the client was not sending. A fault at time zero only sets the scene
 * for a client that starts later, but a program may be silent because of it. */
static void doubt_absence(const struct gn_observation *o)
{
	const struct gn_past_client *c = o->c;
	const int64_t first = c->requests[0].sent - c->interval - GN_FAULT_SLACK,
		      last = c->requests[c->n - 1].sent;
	const int64_t crash = gn_find_unseen_crash(o);

	for (const struct gn_recorded_fault *x = o->faults.all; x < o->faults.all + o->faults.n; x++) {
		const bool sets_scene = x->begin <= GN_FAULT_SLACK && x->end > x->begin && !c->reported;
		const bool misses_start = !sets_scene && (x->begin < first || x->begin > last);
		const int64_t t = misses_start ? x->begin : x->end;

		if (misses_start ||
		    (t != INT64_MAX && (t < first || t > last + c->interval + GN_FAULT_SLACK)))
			widen(o->bounds, INFINITY, "the client %s had %s at %s%s; %s", c->name,
			      t < first ? "not started" : "stopped", misses_start ? "" : "the end of ",
			      x->title, t < first ? "let it begin before that" : gn_remedy_for_stop(o));
	}
	if (crash)
		widen(o->bounds, INFINITY, GN_UNSEEN_CRASH, c->name, gn_in_seconds(crash),
		      gn_remedy_for_stop(o));
}

/* The requests that a fault would have met during a pause are missing from a rate or a percentile. */
static void doubt_pauses(const struct gn_observation *o)
{
	for (const struct gn_recorded_fault *x = o->faults.all; x < o->faults.all + o->faults.n; x++)
		if (gn_resumes_at(o->c, GN_BISECT(i, 0, o->c->n, o->c->requests[i].sent < x->begin)))
			widen(o->bounds, INFINITY,
			      "the client %s was idle at %s; raise the \"load\" at that time", o->c->name,
			      x->title);
}

static int bound_clients(sqlite3 *db, const struct gn_check *c, int64_t wait,
			 void (*examine)(const struct gn_observation *), struct gn_bounds *b,
			 struct gn_err *err)
{
	GN_CLEANUP(gn_observation_done) struct gn_observation o = { .db = db, .check = c, .bounds = b };

	return gn_observe(&o, wait, examine, err);
}

/* ---- outages ---- */

struct period {
	int64_t from, until;
};

static const char *remedy_for(const struct gn_past_client *c, int64_t unproven)
{
	return c->reported   ? "its program must report successes more often, from time zero to the end"
	       : c->has_load ? "raise the limit, its rate, or the \"load\" at that time"
	       : c->needs[GN_READ_ACCESS] && c->needs[GN_WRITE_ACCESS]
		       ? "raise its rate or the limit, because both a read and a write must succeed"
	       : 2 * c->interval >= unproven
		       ? "raise its rate"
		       : "raise the limit, because requests or their handshakes were slow";
}

/* Return the period from @from until the service is proven to work. A program is observed until the run ends.
 */
static struct period unproven_from(const struct gn_observation *o, int64_t from)
{
	const int64_t until = proven_after(o, from + 1);

	return (struct period){ from, until < INT64_MAX ? until
				      : o->c->reported	? GN_MAX(o->end, from)
							: from };
}

/* Return the period without a proof around a fault at @t. It begins with the last request before @t, but no
 * earlier than a request that the fault could have met. */
static struct period unproven_around(const struct gn_observation *o, int64_t t)
{
	const size_t later = GN_BISECT(i, 0, o->c->n, o->c->requests[i].sent <= t);
	struct period p = unproven_from(o, GN_MAX(t, o->c->requests[0].sent - 1));

	if (!later || p.until <= p.from)
		return p;
	const struct gn_past_request *last = &o->c->requests[later - 1];

	p.from = GN_MAX(last->sent, t - GN_FAULT_SLACK - (last->ended - last->sent));
	return p;
}

/* The kernel completes the handshakes of a paused program. */
static void doubt_handshakes(const struct gn_observation *o, const struct gn_recorded_fault *x)
{
	const struct gn_topology *t = o->bounds->topology;
	const struct gn_past_client *c = o->c;
	const struct gn_past_request *met =
		&c->requests[GN_BISECT(i, 0, c->n - 1, c->requests[i].sent < x->begin)];

	if (x->what != GN_ACTION_PAUSE || !gn_fault_sides(&o->faults, x, met->target))
		return;
	for (const struct gn_client_plan *p = t->clients; p < t->clients + t->n_clients; p++)
		if (!strcmp(p->name, c->name) && gn_exchange_only_connects(&p->exchange))
			widen(o->bounds, (double)(GN_MIN(x->end, o->end) - x->begin),
			      "the client %s only connects, which also works during \"%s\"; add the key \"send\" to \"tcp\"",
			      c->name, x->title);
}

static bool limits_errors(const struct gn_topology *t, const char *client)
{
	for (const struct gn_check *c = t->checks; c < t->checks + t->n_checks; c++)
		if (gn_check_limits(c, GN_METRIC_ERROR_RATE) && (!c->subject || !strcmp(c->subject, client)))
			return true;
	return false;
}

/* Return whether the start or end of a fault, or a lossy link, explains that @r failed after a success. */
static bool is_explained(const struct gn_recorded_faults *f, const struct gn_past_request *r)
{
	for (const struct gn_recorded_fault *x = f->all; x < f->all + f->n; x++)
		if (x->what == GN_ACTION_SET && x->begin <= r->ended && x->end >= r->sent &&
		    !gn_fault_is_separating(f, x))
			return true;
	return gn_last_change(f, r->ended + GN_RECORDING_DELAY) >= r[-1].sent;
}

struct failures {
	int64_t requests, series, first, last;
};

/* Count the unexplained series of failures among the requests from @from up to @until. */
static struct failures count_scattered(const struct gn_observation *o, int64_t from, int64_t until)
{
	const struct gn_past_request *const all = o->c->requests;
	struct failures f = { 0 };

	for (size_t i = GN_BISECT(k, 1, o->c->n, all[k].sent < from); i < o->c->n && all[i].sent < until;
	     i++) {
		f.requests++;
		if (!gn_has_failed(&all[i]) || !gn_is_served(&all[i - 1]) ||
		    is_explained(&o->faults, &all[i]))
			continue;
		f.first = f.series++ ? f.first : all[i].sent;
		f.last = all[i].sent;
	}
	return f;
}

/* Errors between successes are no outage of the service, but may be one of some of its keys. */
static void doubt_shard(const struct gn_observation *o, struct failures f)
{
	if (f.series >= SERIES_MIN && !limits_errors(o->bounds->topology, o->c->name))
		widen(o->bounds, (double)(f.last - f.first),
		      "some requests of the client %s kept failing from %.3f s to %.3f s, as with a dead shard;"
		      " if that is acceptable, add the check \"max_error_rate\"",
		      o->c->name, gn_in_seconds(f.first), gn_in_seconds(f.last));
}

/* Steady errors hit requests at random. Those of a dead shard begin with a fault that takes a node away, or
 * after a period in which steady ones would have shown. */
static void doubt_scattered_errors(const struct gn_observation *o)
{
	const struct gn_recorded_faults *faults = &o->faults;
	const struct failures calm = count_scattered(o, 0, faults->n ? faults->all->begin : 0);
	const struct failures all = count_scattered(o, 0, INT64_MAX);

	if (all.series < SERIES_MIN)
		return;
	for (const struct gn_recorded_fault *x = faults->all; x < faults->all + faults->n; x++) {
		const struct failures f = count_scattered(o, x->begin, x->end);

		if ((gn_verb_is_on_nodes(x->what) || gn_fault_is_separating(faults, x)) &&
		    f.series * calm.requests >= 3 * calm.series * f.requests)
			doubt_shard(o, f);
	}
	const int64_t spacing = (all.last - all.first) / (all.series - 1);

	/* Series that are further apart look like short outages of the whole service. */
	if (spacing < FEW_REQUESTS * o->c->interval &&
	    all.first - o->c->requests->sent > 2 * SERIES_MIN * spacing)
		doubt_shard(o, all);
}

/* Return how long the client was idle within @p, which precedes its request @first. As before a client's
 * start, that time needs no proof, unless a fault, a command, a crash or a failed request falls into the
 * period. */
static int64_t calm_idle_time(const struct gn_observation *o, size_t first, struct period p)
{
	static const char events[] =
		"SELECT 1 FROM crash WHERE t_ns BETWEEN ?1 AND ?2"
		" UNION ALL SELECT 1 FROM command WHERE t_ns <= ?2 AND ifnull(ready_ns, ended_ns) >= ?1";
	int64_t idle = 0;

	for (size_t i = first; o->c->has_load && i && i < o->c->n && o->c->requests[i].sent < p.until; i++) {
		if (!gn_is_served(&o->c->requests[i - 1]) || !gn_is_served(&o->c->requests[i]))
			return 0;
		idle += GN_MIN(gn_idle_before(o->c, i),
			       GN_MAX(o->c->requests[i].sent - o->c->requests[i - 1].ended, (int64_t)0));
	}
	for (size_t i = 0; idle && i < o->faults.n; i++)
		if (o->faults.all[i].begin <= p.until && o->faults.all[i].end >= p.from)
			return 0;
	return idle && !gn_db_number(o->db, events, GN_ROW(gn_integer(p.from), gn_integer(p.until))) ? idle
												     : 0;
}

/* An outage can fill any period that contains no whole successful request. */
static void bound_longest(const struct gn_observation *o)
{
	const struct gn_past_client *c = o->c;
	const int64_t start = c->reported ? 0 : c->requests[0].sent;
	struct period longest = { start, start + c->interval };

	doubt_absence(o);
	doubt_scattered_errors(o);
	for (size_t i = 0; i < o->faults.n; i++)
		doubt_handshakes(o, &o->faults.all[i]);
	for (enum gn_access access = 0; access < GN_ACCESSES; access++) {
		const struct gn_past_request *last = gn_last_request_of(c, access);

		if (c->needs[access] && (!last || last->outcome != GN_PAST_OK))
			widen(o->bounds, INFINITY, "the last %s of the client %s did not succeed; %s",
			      gn_access_names[access], c->name, gn_remedy_for_stop(o));
	}
	for (size_t i = 0; i <= c->n; i++) {
		struct period p = unproven_from(o, i ? c->requests[i - 1].sent : start - 1);

		if (p.until - p.from > longest.until - longest.from)
			p.until -= calm_idle_time(o, i, p);
		if (p.until - p.from > longest.until - longest.from)
			longest = p;
	}
	widen(o->bounds, (double)(longest.until - longest.from),
	      "the client %s cannot rule out an outage of %.3f s after %.3f s; %s", c->name,
	      gn_in_seconds(longest.until - longest.from), gn_in_seconds(GN_MAX(longest.from, start)),
	      remedy_for(c, GN_MIN(longest.until - longest.from, (int64_t)o->check->bound)));
}

/* Return the part of the pause @p that was certainly an outage: its longest piece, or the sum of its pieces
 * if @adds_up. The service may have worked between two faults if no request was pending then. */
static int64_t certain_part(const struct gn_observation *o, const struct gn_pause *p, bool adds_up)
{
	const struct gn_past_request *const requests = o->c->requests;
	const struct gn_recorded_fault *const all = o->faults.all;
	int64_t found = 0, from = p->begin;

	for (size_t i = GN_BISECT(k, 0, o->faults.n, all[k].begin <= p->begin);
	     i < o->faults.n && all[i].begin < p->end; i++) {
		const size_t next = GN_BISECT(k, 0, o->c->n, requests[k].sent < all[i].begin);

		if (!i || !next || next >= p->symptom.after || all[i - 1].end < requests[next - 1].sent ||
		    GN_MAX(all[i - 1].end, requests[next - 1].ended) > all[i].begin - GN_FAULT_SLACK)
			continue;
		const int64_t piece = GN_MAX(requests[next - 1].ended - from, (int64_t)0);

		found = adds_up ? found + piece : GN_MAX(found, piece);
		from = requests[next].sent;
	}
	const int64_t rest = GN_MAX(p->begin + p->least - from, (int64_t)0);

	return GN_MIN(p->least, adds_up ? found + rest : GN_MAX(found, rest));
}

static void examine_outage(const struct gn_observation *o)
{
	struct gn_bounds *b = o->bounds;

	for (size_t i = 0; i < o->pauses.n; i++)
		b->best = fmax(b->best, (double)certain_part(o, &o->pauses.all[i], false));
	b->margin = b->best - o->check->bound;
	bound_longest(o);
}

static int bound_outage(sqlite3 *db, const struct gn_check *c, struct gn_bounds *b, struct gn_err *err)
{
	b->best = 0;
	return bound_clients(db, c, INT64_MAX, examine_outage, b, err);
}

/* Two faults that overlap must count like their union. */
static bool prolongs_outage(const struct gn_observation *o, const struct gn_recorded_fault *x)
{
	const struct gn_pause *all = o->pauses.all;
	const size_t at = GN_BISECT(i, 0, o->pauses.n, all[i].end <= x->begin);

	return at < o->pauses.n && all[at].is_outage && all[at].begin <= x->begin &&
	       gn_fault_is_covered(&o->faults, x, x->begin);
}

/* Any time between two requests may have been an outage, so their sum bounds nothing. The sum therefore has
 * the unproven periods in which something happened: an outage, a failure, a long wait or the start of a
 * fault. */
static void examine_downtime(const struct gn_observation *o)
{
	const struct gn_past_client *c = o->c;
	GN_CLEANUP(gn_free_p) struct period *all = gn_alloc(o->pauses.n + o->faults.n + 2, sizeof(*all));
	struct gn_bounds *b = o->bounds;
	int64_t least = 0, most = 0, excused = 0, counted = INT64_MIN, periods = 0;
	size_t n = 0;

	for (const struct gn_pause *p = o->pauses.all; p < o->pauses.all + o->pauses.n; p++) {
		least += certain_part(o, p, true);
		excused += p->is_excused ? p->end - p->begin : 0;
		all[n] = p->is_excused ? (struct period){ p->begin, p->end }
				       : unproven_from(o, p->symptom.healthy);
		all[n].until = GN_MAX(all[n].until, p->end);
		n++;
	}
	for (const struct gn_recorded_fault *x = o->faults.all; x < o->faults.all + o->faults.n; x++)
		if (!prolongs_outage(o, x))
			all[n++] = unproven_around(o, x->begin);
	for (int last = 0; c->reported && last < 2;
	     last++) { /* a program's silence at either end is a wait */
		all[n] = unproven_from(o, last ? c->requests[c->n - 1].sent : -1);
		n += (double)(all[n].until - all[n].from - c->interval) > o->check->bound / WAIT_DIVISOR;
	}
	qsort(all, n, sizeof(*all), gn_compare_times);
	for (const struct period *p = all; p < all + n; p++) {
		periods += p->from > counted;
		most += GN_MAX(p->until, counted) - GN_MAX(p->from, counted);
		counted = GN_MAX(p->until, counted);
	}
	b->best = fmax(b->best, (double)least);
	if (o->pauses.n)
		b->margin = fmax(b->margin, ((double)least - o->check->bound) / (double)o->pauses.n);
	bound_longest(o);
	widen(b, (double)most, "the client %s cannot rule out a downtime of %.3f s in %d period%s; %s",
	      c->name, gn_in_seconds(most), (int)periods, periods == 1 ? "" : "s",
	      2 * excused > most ? "if such pauses are the service's usual latency, set \"stall\" above them"
				 : remedy_for(c, (most - least) / GN_MAX(periods, (int64_t)1)));
}

static int bound_downtime(sqlite3 *db, const struct gn_check *c, struct gn_bounds *b, struct gn_err *err)
{
	b->best = 0;
	return bound_clients(db, c, (int64_t)c->bound / WAIT_DIVISOR, examine_downtime, b, err);
}

/* ---- errors and latency ---- */

/* Return how many of the requests that a program was due to send during its outages it left out. */
static int64_t count_unreported(const struct gn_observation *o)
{
	const struct gn_past_client *c = o->c;
	int64_t n = 0;

	for (const struct gn_pause *p = o->pauses.all;
	     c->reported && c->interval && p < o->pauses.all + o->pauses.n; p++) {
		const size_t sent = GN_BISECT(i, 0, c->n, c->requests[i].sent < p->end) - p->symptom.first;

		if (p->is_outage)
			n += GN_MAX((p->end - p->begin) / c->interval - (int64_t)sent, (int64_t)0);
	}
	return n;
}

/* Without a rate, nothing says how many requests a program left out after it fell silent. */
static void doubt_silence(const struct gn_observation *o)
{
	const int64_t last = o->c->requests[o->c->n - 1].ended;

	if (!o->c->interval && last < gn_final_stretch(gn_last_change(&o->faults, o->end), o->end))
		widen(o->bounds, INFINITY, GN_SILENT_CLIENT, o->c->name, gn_in_seconds(last));
}

static int doubt_few(sqlite3 *db, const struct gn_check *c, struct gn_bounds *b, struct gn_err *err)
{
	int r = 0;

	GN_EACH_ROW (q, db,
		     "SELECT name, sum(requests) FROM client_total JOIN client ON id = client"
		     " WHERE requests NOT NULL AND " GN_NAMED " GROUP BY name",
		     GN_ROW(gn_text(c->subject)), r, err)
		if (sqlite3_column_int64(q, 1) < FEW_REQUESTS)
			widen(b, INFINITY,
			      "the client %s finished only %d of the %d requests that are needed; raise its rate",
			      gn_db_string(q, 0), sqlite3_column_int(q, 1), FEW_REQUESTS);
	return r;
}

static void examine_errors(const struct gn_observation *o)
{
	const struct gn_past_client *c = o->c;
	const int64_t unreported = count_unreported(o);
	const double all = (double)c->n + (double)unreported;
	int64_t errors = 0, series = 0, unknown = unreported;
	struct gn_bounds *b = o->bounds;

	for (size_t i = 0; i < c->n; i++) {
		errors += gn_is_error(&c->requests[i]);
		series += gn_is_error(&c->requests[i]) && !(i && gn_is_error(&c->requests[i - 1]));
		unknown += !gn_is_error(&c->requests[i]) && c->requests[i].outcome != GN_PAST_OK;
	}
	b->best = fmax(b->best, (double)errors / all);
	if (series)
		b->margin = fmax(b->margin, ((double)errors - o->check->bound * all) * (double)c->interval /
						    (double)series);
	doubt_silence(o);
	doubt_pauses(o);
	doubt_absence(o);
	widen(b, (double)(errors + unknown) / all,
	      "%d requests of the client %s have no recorded outcome, and may have failed", (int)unknown,
	      c->name);
}

static int bound_error_rate(sqlite3 *db, const struct gn_check *c, struct gn_bounds *b, struct gn_err *err)
{
	b->best = 0;
	return doubt_few(db, c, b, err) ?: bound_clients(db, c, INT64_MAX, examine_errors, b, err);
}

/* A request without a reply may have been arbitrarily slow, whatever its cause. Only a quick error has no
 * latency. */
static void examine_latency(const struct gn_observation *o)
{
	const struct gn_past_client *c = o->c;
	uint64_t quick = 0, slow = 0, rejected = 0, unanswered = (uint64_t)count_unreported(o);

	for (const struct gn_past_request *r = c->requests; r < c->requests + c->n; r++) {
		const bool is_quick = (double)(r->ended - r->sent) <= o->check->bound;

		++*(r->outcome == GN_PAST_OK ? is_quick ? &quick : &slow
		    : (r->outcome == GN_PAST_FAILED || r->outcome == GN_PAST_ABORTED) && is_quick
			    ? &rejected
			    : &unanswered);
	}
	doubt_absence(o);
	doubt_silence(o);
	doubt_pauses(o);
	if (2 * rejected > c->n)
		widen(o->bounds, INFINITY, "most requests of the client %s failed, and have no latency",
		      c->name);
	if (quick * 1000000 < (quick + slow + unanswered) * (o->check->percentile ?: GN_P99))
		widen(o->bounds, INFINITY,
		      "%d requests of the client %s timed out or failed late; raise its timeout, or lower the percentile",
		      (int)unanswered, c->name);
}

static int bound_latency(sqlite3 *db, const struct gn_check *c, struct gn_bounds *b, struct gn_err *err)
{
	return doubt_few(db, c, b, err) ?: bound_clients(db, c, INT64_MAX, examine_latency, b, err);
}

/* ---- lost writes and states ---- */

#define WRITERS "id IN (SELECT client FROM durability) AND " GN_NAMED

static int bound_lost_writes(sqlite3 *db, const struct gn_check *c, struct gn_bounds *b, struct gn_err *err)
{
	GN_CLEANUP(gn_recorded_faults_done) struct gn_recorded_faults f = { 0 };
	const int r = gn_faults_select(db, &f, GN_OF_CLIENTS(WRITERS), gn_text(c->subject), err);
	const int64_t first = gn_db_number(
		db,
		"SELECT min(t_ns) FROM request JOIN client ON id = client WHERE outcome = 'ok' AND " WRITERS,
		GN_ROW(gn_text(c->subject)));
	const char *unexposed = gn_why_unexposed(&f, first);

	if (unexposed)
		widen(b, INFINITY, "%s; start the client earlier", unexposed);
	return r;
}

/* Return the longest time for which the polls left the state @name unobserved. Widen @b to that time, or to
 * @worst if that is longer. */
static int64_t widen_by_polls(sqlite3 *db, const char *name, double worst, struct gn_bounds *b)
{
	static const char sql[] =
		"SELECT max(gap), n.name FROM (SELECT node, name, until_ns - max(t_ns, 0) AS gap FROM slow_poll"
		"  UNION ALL SELECT node, name, interval_ns FROM state_source WHERE kind != 'healthcheck') AS p"
		" JOIN node AS n ON id = node WHERE gap > 0 AND p.name = ifnull(?, p.name) GROUP BY NULL";

	GN_EACH_OPTIONAL_ROW (q, db, sql, GN_ROW(gn_text(name))) {
		const int64_t gap = gn_time_column(q, 0) + (int64_t)GN_SLOW_POLL;

		widen(b, fmax(worst, (double)gap),
		      "the polls left %s unobserved for up to %.3f s; poll more often, or with a shorter timeout",
		      gn_db_string(q, 1), gn_in_seconds(gap));
		return gap;
	}
	return 0;
}

/* A change after this much agreement may have another cause than the last fault, such as a planned handover.
 */
#define MAY_HAVE_SETTLED ((int64_t)(2 * GN_SEC))

static int find_certain_time(sqlite3 *db, const struct gn_state_history *h, void *longest, struct gn_err *err)
{
	return gn_time_to_agree(db, h, MAY_HAVE_SETTLED, longest, err);
}

/* A poll sees a change late, and misses a disagreement that is shorter than the time between two answers. */
static int bound_agreement(sqlite3 *db, const struct gn_check *c, struct gn_bounds *b, struct gn_err *err)
{
	int64_t certain = 0;
	const int r = gn_states_visit(db, c->subject, find_certain_time, &certain, err);

	if (b->best > (double)certain)
		widen(b, b->best,
		      "the nodes agreed, but changed again %.3f s after a fault; if that is planned, let it wait for 10 s",
		      b->best / GN_SEC);
	b->best = (double)(certain - widen_by_polls(db, c->subject, b->best, b));
	return r;
}

/* A split brain that returns within GN_BRIEF may never have ended. */
static int bound_split_brain(sqlite3 *db, const struct gn_check *c, struct gn_bounds *b, struct gn_err *err)
{
	static const char split_brains[] =
		"SELECT name, t_ns, until_ns, lag(until_ns) OVER (PARTITION BY name ORDER BY t_ns) FROM leadership"
		" WHERE leaders > expected AND " GN_NAMED " ORDER BY name, t_ns";
	int64_t first = 0;
	double total = 0;
	int r = 0;

	GN_EACH_ROW (q, db, split_brains, GN_ROW(gn_text(c->subject)), r, err) {
		const int64_t begin = gn_time_column(q, 1), end = gn_time_column(q, 2);
		const bool has_returned = !gn_db_is_null(q, 3) && begin - gn_time_column(q, 3) < GN_BRIEF;

		first = has_returned ? first : begin;
		total = (has_returned ? total : 0) + (double)GN_MAX(end - begin, (int64_t)0);
		widen(b, total, "%s had too many leaders again and again after %.3f s, for %.3f s in all",
		      gn_db_string(q, 0), gn_in_seconds(first), total / GN_SEC);
	}
	widen_by_polls(db, c->subject, 0, b);
	return r;
}

/* Any number of elections can hide behind a poll that hangs, or between polls that are far apart. */
static int bound_elections(sqlite3 *db, const struct gn_check *c, struct gn_bounds *b, struct gn_err *err)
{
	static const char roles[] =
		"SELECT name, interval_ns FROM state_source WHERE " GN_NAMED
		" AND name IN (SELECT name FROM state JOIN state_source USING (node, name) WHERE value = leader)";
	struct gn_note blind = { 0 };
	int r = gn_find_hanging_poll(db, c->subject, 0, &blind, err);

	GN_EACH_ROW (q, db, roles, GN_ROW(gn_text(c->subject)), r, err)
		if (gn_time_column(q, 1) > GN_BRIEF)
			gn_note(&blind,
				"an election can hide between two polls of %s; poll at least once a second",
				gn_db_string(q, 0));
	if (blind.exists)
		widen(b, INFINITY, "%s", blind.text);
	return r;
}

/* The measurement of any other metric has its own bounds. */
static int (*const rules[GN_METRICS])(sqlite3 *, const struct gn_check *, struct gn_bounds *,
				      struct gn_err *) = {
	[GN_METRIC_OUTAGE] = bound_outage,	     [GN_METRIC_DOWNTIME] = bound_downtime,
	[GN_METRIC_ERROR_RATE] = bound_error_rate,   [GN_METRIC_P99] = bound_latency,
	[GN_METRIC_LOST_WRITES] = bound_lost_writes, [GN_METRIC_AGREEMENT] = bound_agreement,
	[GN_METRIC_SPLIT_BRAIN] = bound_split_brain, [GN_METRIC_NEEDLESS_ELECTIONS] = bound_elections,
};

int gn_bound_metric(const struct gn_topology *t, sqlite3 *db, const struct gn_check *c,
		    const struct gn_measurement *estimate, struct gn_bounds *ret, struct gn_err *err)
{
	*ret = (struct gn_bounds){ .best = estimate->value, .topology = t };
	if (*estimate->unknown)
		widen(ret, estimate->at_most > 0 ? estimate->at_most : INFINITY, "%s", estimate->unknown);
	return rules[c->kind->metric] ? rules[c->kind->metric](db, c, ret, err) : 0;
}
