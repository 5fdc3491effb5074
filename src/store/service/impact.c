/* SPDX-License-Identifier: MIT */
/* Records the outages, errors and latencies of each client, in total and by the fault that caused them, in
 * the tables client_total, outage, candidate and impact. A run records only requests, states and faults.
 * Outages are derived from those rows here alone, so the summary, the report, checks and studies cannot
 * disagree, and a killed run can still be analyzed. */
#include <math.h>
#include <string.h>

#include "store/service/outages.h"

/* What one client saw of one fault. */
struct impact {
	int64_t outage, errors;
	bool ongoing;		 /* the fault began during an outage that it did not cause */
	int64_t compared, usual; /* a cache of usual_length(), and the end of the period for which it holds */
};

/* The requests of one client that ended between the beginnings of two consecutive faults. */
struct period {
	size_t first, n;
	struct gn_value p99;
};

/* The statements are prepared once, because there is a row for each fault and client. */
struct writer {
	sqlite3 *db;
	sqlite3_stmt *outage, *candidate, *impact;
	struct gn_recorded_faults faults;
	struct gn_causes causes;
	struct impact *impacts; /* by related fault, for the current client */
	struct gn_pauses pauses;
};

/* ---- symptoms that no fault has changed ---- */

enum { FEWEST = 3 }; /* so many pauses of a similar length make that length usual */

/* The pauses whose requests were sent in a period, and are not longer than a limit. */
struct tally {
	double seconds, n, weight; /* a pause weighs as much as its errors, or 1 */
	int64_t longest[FEWEST];   /* in descending order */
};

static struct tally count_pauses(const struct gn_pauses *all, const struct gn_past_client *c, int64_t from,
				 int64_t until, int64_t limit)
{
	struct tally t = { .seconds = (double)GN_MAX(until - from, (int64_t)1) / GN_SEC };

	for (size_t i = GN_BISECT(k, 0, all->n, all->all[k].symptom.healthy < from);
	     i < all->n && all->all[i].symptom.healthy < until; i++) {
		const int64_t length = GN_MAX(all->all[i].end - all->all[i].begin, (int64_t)1);
		const size_t after = all->all[i].symptom.after;

		if (length > limit || (after && c->requests[after - 1].sent > until))
			continue;
		t.n++;
		t.weight += (double)GN_MAX(all->all[i].errors, (int64_t)1);
		for (size_t k = FEWEST; k--;)
			t.longest[k] = GN_MAX(t.longest[k], k ? GN_MIN(t.longest[k - 1], length) : length);
	}
	return t;
}

/* Return the length up to which the pauses from @from to @until are as frequent as before the fault @x,
 * within three standard deviations; or 0. */
static int64_t usual_length(const struct writer *w, const struct gn_past_client *c,
			    const struct gn_recorded_fault *x, int64_t from, int64_t until)
{
	enum { FACTOR = 3 };
	const int64_t since =
		GN_MAX(gn_last_change(&w->faults, x->begin - GN_RECORDING_DELAY), c->requests[0].sent);
	const int64_t limit =
		FACTOR * GN_MAX(count_pauses(&w->pauses, c, since, x->begin, INT64_MAX).longest[FEWEST - 1],
				c->interval);
	const struct tally old = count_pauses(&w->pauses, c, since, x->begin, limit),
			   new = count_pauses(&w->pauses, c, from, until, limit);
	const double ratio = new.seconds / old.seconds, expected = ratio *old.weight;

	return old.n >= FEWEST &&
			       new.weight <= expected + 3 * sqrt(expected * (1 + ratio) * old.weight / old.n)
		       ? limit
		       : 0;
}

/* Remove the causes before which pauses like @p were just as frequent. A period lasts from one start or end
 * of a fault to the next. */
static void acquit(struct writer *w, const struct gn_past_client *c, const struct gn_pause *p)
{
	const struct gn_recorded_faults *f = &w->faults;
	size_t kept = 0;

	for (size_t i = 0; i < w->causes.n; i++) {
		const struct gn_recorded_fault *x = &f->all[w->causes.all[i]];
		struct impact *own = &w->impacts[w->causes.all[i]];
		const int64_t t = GN_MAX(p->symptom.healthy, x->begin + GN_RECORDING_DELAY);

		if (t >= own->compared) {
			const int64_t from = gn_last_change(f, t);

			own->compared = GN_MAX(c->requests[c->n - 1].sent, t) + 1;
			for (const struct gn_recorded_fault *y = f->all; y < f->all + f->n; y++)
				if (y->end > t)
					own->compared =
						GN_MIN(own->compared, y->begin > t ? y->begin : y->end);
			own->usual = GN_MAX(usual_length(w, c, x, from, own->compared),
					    usual_length(w, c, f->all, from, own->compared));
		}
		if (!own->usual || p->end - p->begin > own->usual)
			w->causes.all[kept++] = w->causes.all[i];
	}
	w->causes.n = kept;
}

/* ---- rows ---- */

static bool is_cause(const struct gn_causes *causes, size_t fault)
{
	for (size_t i = 0; i < causes->n; i++)
		if (causes->all[i] == fault)
			return true;
	return false;
}

/* Write the outage @p, whose causes are in @w. */
static int write_outage(struct writer *w, const struct gn_past_client *c, const struct gn_pause *p,
			struct gn_err *err)
{
	const struct gn_recorded_faults *f = &w->faults;
	const struct gn_causes *causes = &w->causes;
	int r = gn_db_insert(w->outage,
			     GN_ROW(gn_integer(c->id), gn_integer(p->begin), gn_integer(p->end),
				    gn_integer(p->recovered), gn_integer(p->errors),
				    causes->n ? gn_integer(f->all[causes->all[0]].id) : GN_NULL),
			     err);

	for (size_t i = gn_faults_begun(f, p->begin); i < f->n && f->all[i].begin < p->end; i++)
		w->impacts[i].ongoing |= !is_cause(causes, i);
	for (size_t i = 0; !r && causes->n > 1 && i < causes->n; i++)
		r = gn_db_insert(w->candidate,
				 GN_ROW(gn_integer(c->id), gn_integer(p->begin),
					gn_integer(f->all[causes->all[i]].id)),
				 err);
	return r;
}

/* Only the likeliest cause is charged, so that each outage and error counts once in the table `impact`. */
static int write_outages(struct writer *w, const struct gn_past_client *c, struct gn_err *err)
{
	w->pauses.n = 0;
	memset(w->impacts, 0, w->faults.n * sizeof(*w->impacts));
	int r = gn_pauses_find(c, &w->faults, INT64_MAX, &w->pauses, err);

	for (size_t i = 0; !r && i < w->pauses.n; i++) {
		const struct gn_pause *p = &w->pauses.all[i];

		gn_causes_find(&w->faults, c, &p->symptom, &w->causes);
		if (!w->causes.direct)
			acquit(w, c, p);
		if (w->causes.n) {
			w->impacts[w->causes.all[0]].outage += p->is_outage ? p->end - p->begin : 0;
			w->impacts[w->causes.all[0]].errors += p->errors;
		}
		r = p->is_outage ? write_outage(w, c, p, err) : 0;
	}
	return r;
}

static struct gn_value percentile(const int64_t *sorted, size_t n, uint64_t ppm)
{
	return n ? gn_integer(gn_percentile(sorted, n, ppm)) : GN_NULL;
}

/* Fill @ret, which has one zeroed period before the first fault and one after each fault. Return: 0 or
 * -ENOMEM. */
static int measure_periods(const struct gn_past_client *c, const struct gn_recorded_faults *f,
			   struct period *ret)
{
	GN_CLEANUP(gn_free_p) struct gn_past_request *grouped = malloc(c->n * sizeof(*grouped));
	GN_CLEANUP(gn_free_p) int64_t *latencies = malloc(c->n * sizeof(*latencies));
	size_t end = 0;

	if (!grouped || !latencies)
		return -ENOMEM;
	for (size_t i = 0; i < c->n; i++)
		ret[gn_faults_begun(f, c->requests[i].ended)].n++;
	for (size_t k = 0; k <= f->n; k++)
		ret[k].first = end += ret[k].n;
	for (size_t i = 0; i < c->n; i++)
		grouped[--ret[gn_faults_begun(f, c->requests[i].ended)].first] = c->requests[i];
	for (size_t k = 0; k <= f->n; k++) {
		const size_t n = gn_sorted_latencies(grouped + ret[k].first, ret[k].n, latencies);

		ret[k].p99 = percentile(latencies, n, GN_P99);
	}
	return 0;
}

static int write_total(sqlite3 *db, const struct gn_past_client *c, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) int64_t *latencies = malloc((c->n + 1) * sizeof(*latencies));
	int64_t errors = 0;

	if (!latencies)
		return gn_fail(err, -ENOMEM, "out of memory");
	const size_t ok = gn_sorted_latencies(c->requests, c->n, latencies);

	for (size_t i = 0; i < c->n; i++)
		errors += gn_is_error(&c->requests[i]);
	return gn_db_execute(db, "INSERT INTO client_total VALUES(?, ?, ?, ?, ?)",
			     GN_ROW(gn_integer(c->id), gn_integer((int64_t)ok + errors), gn_integer(errors),
				    percentile(latencies, ok, GN_P50), percentile(latencies, ok, GN_P99)),
			     err);
}

/* Write the rows of the faults in @f that are @related, or of those that are not. */
static int write_impacts(struct writer *w, const struct gn_past_client *c, const struct gn_recorded_faults *f,
			 bool related, struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) struct period *periods = gn_alloc(f->n + 1, sizeof(*periods));

	if (measure_periods(c, f, periods))
		return gn_fail(err, -ENOMEM, "out of memory");
	struct gn_value before = periods[0].p99;
	int r = 0;

	/* Faults that begin together share one period. */
	for (size_t first = 0, end; !r && first < f->n; first = end) {
		end = gn_faults_begun(f, f->all[first].begin + GN_RECORDING_DELAY);
		const struct period *after = &periods[end];

		for (size_t i = first; !r && i < end; i++) {
			if (f->all[i].is_related != related)
				continue;
			const struct impact *own = related ? &w->impacts[i] : &(struct impact){ 0 };
			const bool known = !own->ongoing && (own->outage || after->n);

			r = gn_db_insert(w->impact,
					 GN_ROW(gn_integer(f->all[i].id), gn_integer(c->id),
						known ? gn_integer(own->outage) : GN_NULL,
						gn_integer((int64_t)after->n), gn_integer(own->errors),
						before, after->p99),
					 err);
		}
		if (after->n)
			before = after->p99;
	}
	return r;
}

static int write_client(struct writer *w, const struct gn_past_client *c, struct gn_err *err)
{
	const struct gn_recorded_faults every = { .all = w->faults.every, .n = w->faults.n_every };
	int r = gn_faults_select(w->db, &w->faults, GN_OF_CLIENTS("id = ?"), gn_integer(c->id), err);

	if (!r)
		r = write_outages(w, c, err);
	if (!r)
		r = write_impacts(w, c, &w->faults, true, err);
	return r || w->faults.n == every.n ? r : write_impacts(w, c, &every, false, err);
}

static int open_writer(struct writer *w, struct gn_err *err)
{
	int r = gn_recorded_faults_read(w->db, &w->faults, err);

	w->impacts = gn_alloc(w->faults.n_every, sizeof(*w->impacts));
	w->causes.all = gn_alloc(w->faults.n_every, sizeof(*w->causes.all));
	if (!r)
		r = gn_run_query(w->db, "INSERT INTO outage VALUES(?, ?, ?, ?, ?, ?)", &w->outage, err);
	if (!r)
		r = gn_run_query(w->db, "INSERT INTO candidate VALUES(?, ?, ?)", &w->candidate, err);
	return r ? r : gn_run_query(w->db, "INSERT INTO impact VALUES(?, ?, ?, ?, ?, ?, ?)", &w->impact, err);
}

static void close_writer(struct writer *w)
{
	sqlite3_finalize(w->outage);
	sqlite3_finalize(w->candidate);
	sqlite3_finalize(w->impact);
	gn_recorded_faults_done(&w->faults);
	free(w->causes.all);
	free(w->impacts);
	free(w->pauses.all);
}

int gn_derive_outages(sqlite3 *db, struct gn_err *err)
{
	GN_CLEANUP(gn_past_clients_done) struct gn_past_clients clients = { 0 };
	GN_CLEANUP(close_writer) struct writer w = { .db = db, .faults.includes_bursts = true };
	int r = gn_past_clients_read(db, NULL, &clients, err);

	if (!r && clients.n)
		r = open_writer(&w, err);
	for (size_t i = 0; !r && i < clients.n; i++) {
		r = write_total(db, &clients.all[i], err);
		if (!r && clients.all[i].n)
			r = write_client(&w, &clients.all[i], err);
	}
	return r;
}
