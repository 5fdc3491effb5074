/* SPDX-License-Identifier: MIT */
/* Attributes the outages and errors of each client to the faults, and fills the tables client_total, outage,
 * candidate and impact. */
#include <string.h>

#include "store/service/derive.h"
#include "store/service/outages.h"

/* What one client saw of one fault. */
struct impact {
	int64_t outage, errors;
	bool ongoing; /* the fault began during an outage that it did not cause */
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
	struct impact *impacts; /* by fault, for the current client */
};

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
	for (size_t i = 0; !r && i < causes->n; i++) {
		w->impacts[causes->all[i]].outage += p->end - p->begin;
		w->impacts[causes->all[i]].errors += p->errors;
		if (causes->n > 1)
			r = gn_db_insert(w->candidate,
					 GN_ROW(gn_integer(c->id), gn_integer(p->begin),
						gn_integer(f->all[causes->all[i]].id)),
					 err);
	}
	return r;
}

/* Attribute the failed requests from @first up to @after, which belong to no outage. */
static void count_errors(struct writer *w, const struct gn_past_client *c, size_t first, size_t after)
{
	for (size_t i = first; i < after; i++) {
		const struct gn_past_request *r = &c->requests[i];

		if (r->outcome != GN_PAST_FAILED)
			continue;
		gn_causes_find(&w->faults, c, &(struct gn_symptom){ i, i + 1, r->sent, r->sent, r->ended },
			       &w->causes);
		for (size_t k = 0; k < w->causes.n; k++)
			w->impacts[w->causes.all[k]].errors++;
	}
}

static int write_outages(struct writer *w, const struct gn_past_client *c, struct gn_err *err)
{
	struct gn_pauses found = { 0 };
	size_t counted = 0;
	int r = gn_pauses_find(c, &w->faults, &found) ? gn_fail(err, -ENOMEM, "out of memory") : 0;

	for (size_t i = 0; !r && i < found.n; i++) {
		const struct gn_pause *p = &found.all[i];

		count_errors(w, c, counted, p->symptom.first);
		counted = p->symptom.after;
		gn_causes_find(&w->faults, c, &p->symptom, &w->causes);
		if (!p->excuse || (w->causes.direct && p->excuse != GN_PAUSE_SHORT))
			r = write_outage(w, c, p, err);
	}
	count_errors(w, c, counted, c->n);
	free(found.all);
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
		errors += c->requests[i].outcome == GN_PAST_FAILED;
	return gn_db_execute(db, "INSERT INTO client_total VALUES(?, ?, ?, ?, ?)",
			     GN_ROW(gn_integer(c->id), gn_integer((int64_t)ok + errors), gn_integer(errors),
				    percentile(latencies, ok, GN_P50), percentile(latencies, ok, GN_P99)),
			     err);
}

static int write_impacts(struct writer *w, const struct gn_past_client *c, struct gn_err *err)
{
	const struct gn_recorded_faults *f = &w->faults;
	GN_CLEANUP(gn_free_p) struct period *periods = gn_alloc(f->n + 1, sizeof(*periods));

	if (measure_periods(c, f, periods))
		return gn_fail(err, -ENOMEM, "out of memory");
	memset(w->impacts, 0, f->n * sizeof(*w->impacts));
	struct gn_value before = periods[0].p99;
	int r = write_outages(w, c, err);

	/* Faults that begin together share one period. */
	for (size_t first = 0, end; !r && first < f->n; first = end) {
		end = gn_faults_begun(f, f->all[first].begin + GN_RECORDING_DELAY);
		const struct period *after = &periods[end];

		for (size_t i = first; !r && i < end; i++) {
			const struct impact *own = &w->impacts[i];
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

static int open_writer(struct writer *w, struct gn_err *err)
{
	int r = gn_recorded_faults_read(w->db, &w->faults, err);

	w->impacts = gn_alloc(w->faults.n, sizeof(*w->impacts));
	w->causes.all = gn_alloc(w->faults.n, sizeof(*w->causes.all));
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
}

int gn_derive_outages(sqlite3 *db, struct gn_err *err)
{
	GN_CLEANUP(gn_past_clients_done) struct gn_past_clients clients = { 0 };
	GN_CLEANUP(close_writer) struct writer w = { .db = db };
	int r = gn_past_clients_read(db, NULL, &clients, err);

	if (!r && clients.n)
		r = open_writer(&w, err);
	for (size_t i = 0; !r && i < clients.n; i++) {
		r = write_total(db, &clients.all[i], err);
		if (!r && clients.all[i].n)
			r = write_impacts(&w, &clients.all[i], err);
	}
	return r;
}
