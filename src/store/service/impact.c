/* SPDX-License-Identifier: MIT */
/* Attributes the outages and errors of each client to the faults, and fills the tables client_total, outage
 * and impact. */
#include "store/service/derive.h"
#include "store/service/outages.h"

/* A fault is recorded after it has taken effect, so its first symptom can be slightly older. */
#define RECORDING_DELAY ((int64_t)(10 * GN_MSEC))
/* The end of a fault can cause an outage too, for example when a returning member forces an election. */
#define AFTERMATH ((int64_t)(10 * GN_SEC))
#define NO_FAULT  SIZE_MAX

struct fault {
	int64_t id, begin, end; /* @end is INT64_MAX if the fault never ended */
};

struct faults {
	struct fault *all; /* sorted by .begin */
	size_t n, cap;
};

/* What one client saw of one fault. */
struct impact {
	int64_t outage, errors;
	bool masked; /* the fault began during an outage */
};

/* The requests of one client that ended between the beginnings of two consecutive faults. */
struct period {
	size_t first, n;
	struct gn_value p99;
};

static int read_faults(sqlite3 *db, struct faults *ret, struct gn_err *err)
{
	GN_CLEANUP(gn_query_done_p) sqlite3_stmt *q = NULL;
	int step, r = gn_db_select(db, "SELECT id, t_ns, coalesce(until_ns, ?) FROM fault ORDER BY t_ns, id",
				   GN_ROW(gn_integer(INT64_MAX)), &q, err);

	if (r)
		return r;
	while ((step = sqlite3_step(q)) == SQLITE_ROW) {
		if (gn_grow(&ret->all, ret->n, &ret->cap, sizeof(*ret->all)))
			return gn_fail(err, -ENOMEM, "out of memory");
		ret->all[ret->n++] = (struct fault){ sqlite3_column_int64(q, 0),
						     GN_MIN(sqlite3_column_int64(q, 1), INT64_MAX / 2),
						     sqlite3_column_int64(q, 2) };
	}
	return gn_run_end(db, step, err);
}

/* Return the number of faults that had begun at @t. */
static size_t begun(const struct faults *f, int64_t t)
{
	size_t low = 0, high = f->n;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (f->all[middle].begin <= t)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

/* Return the index of the fault that began or ended last before a symptom at @t, or NO_FAULT. If one fault
 * ends as another begins, the new fault is the cause. */
static size_t cause(const struct faults *f, int64_t t)
{
	size_t found = NO_FAULT;
	int64_t latest = INT64_MIN;

	for (size_t i = 0, n = begun(f, t + RECORDING_DELAY); i < n; i++) {
		const struct fault *x = &f->all[i];
		const int64_t changed = x->end <= t ? GN_MAX(x->begin, x->end - RECORDING_DELAY) : x->begin;

		if (x->end >= t - AFTERMATH && changed >= latest) {
			latest = changed;
			found = i;
		}
	}
	return found;
}

static int write_outage(sqlite3 *db, const struct gn_past_client *c, const struct gn_client_outage *o,
			const struct faults *f, struct impact *impacts, struct gn_err *err)
{
	const size_t fault = cause(f, o->begin);

	for (size_t i = begun(f, o->begin); i < f->n && f->all[i].begin < o->end; i++)
		impacts[i].masked = true;
	if (fault != NO_FAULT) {
		impacts[fault].outage += o->end - o->begin;
		impacts[fault].errors += o->errors;
	}
	return gn_db_execute(db, "INSERT INTO outage VALUES(?, ?, ?, ?, ?, ?)",
			     GN_ROW(gn_integer(c->id), gn_integer(o->begin), gn_integer(o->end),
				    gn_integer(o->recovered), gn_integer(o->errors),
				    fault == NO_FAULT ? GN_NULL : gn_integer(f->all[fault].id)),
			     err);
}

/* Attribute the failed requests from @first up to @after, which belong to no outage. */
static void count_errors(const struct gn_past_client *c, size_t first, size_t after, const struct faults *f,
			 struct impact *impacts)
{
	for (const struct gn_past_request *r = c->requests + first; r < c->requests + after; r++) {
		const size_t fault = r->outcome == GN_PAST_FAILED ? cause(f, r->ended) : NO_FAULT;

		if (fault != NO_FAULT)
			impacts[fault].errors++;
	}
}

static int write_outages(sqlite3 *db, const struct gn_past_client *c, const struct faults *f,
			 struct impact *impacts, struct gn_err *err)
{
	struct gn_client_outages found = { 0 };
	size_t counted = 0;
	int r = gn_client_outages_find(c, &found) ? gn_fail(err, -ENOMEM, "out of memory") : 0;

	for (size_t i = 0; !r && i < found.n; i++) {
		count_errors(c, counted, found.all[i].first, f, impacts);
		counted = found.all[i].after;
		r = write_outage(db, c, &found.all[i], f, impacts, err);
	}
	count_errors(c, counted, c->n, f, impacts);
	free(found.all);
	return r;
}

static struct gn_value percentile(const int64_t *sorted, size_t n, uint64_t ppm)
{
	return n ? gn_integer(gn_percentile(sorted, n, ppm)) : GN_NULL;
}

/* Fill @ret, which has one zeroed period before the first fault and one after each fault. Return: 0 or
 * -ENOMEM. */
static int measure_periods(const struct gn_past_client *c, const struct faults *f, struct period *ret)
{
	GN_CLEANUP(gn_free_p) struct gn_past_request *grouped = malloc(c->n * sizeof(*grouped));
	GN_CLEANUP(gn_free_p) int64_t *latencies = malloc(c->n * sizeof(*latencies));
	size_t end = 0;

	if (!grouped || !latencies)
		return -ENOMEM;
	for (size_t i = 0; i < c->n; i++)
		ret[begun(f, c->requests[i].ended)].n++;
	for (size_t k = 0; k <= f->n; k++)
		ret[k].first = end += ret[k].n;
	for (size_t i = 0; i < c->n; i++)
		grouped[--ret[begun(f, c->requests[i].ended)].first] = c->requests[i];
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

static struct impact add_up(const struct impact *impacts, size_t n)
{
	struct impact sum = { 0 };

	for (size_t i = 0; i < n; i++)
		sum = (struct impact){ sum.outage + impacts[i].outage, sum.errors + impacts[i].errors,
				       sum.masked || impacts[i].masked };
	return sum;
}

/* The effects of faults that begin together cannot be told apart, so each of them gets the sum. */
static int write_impacts(sqlite3 *db, const struct gn_past_client *c, const struct faults *f,
			 struct gn_err *err)
{
	GN_CLEANUP(gn_free_p) struct impact *impacts = calloc(f->n + 1, sizeof(*impacts));
	GN_CLEANUP(gn_free_p) struct period *periods = calloc(f->n + 1, sizeof(*periods));

	if (!impacts || !periods || measure_periods(c, f, periods))
		return gn_fail(err, -ENOMEM, "out of memory");
	struct gn_value before = periods[0].p99;
	int r = write_outages(db, c, f, impacts, err);

	for (size_t first = 0, end; !r && first < f->n; first = end) {
		end = begun(f, f->all[first].begin + RECORDING_DELAY);
		const struct impact sum = add_up(impacts + first, end - first);
		const struct period *after = &periods[end];
		const struct gn_value outage =
			sum.outage || (after->n && !sum.masked) ? gn_integer(sum.outage) : GN_NULL;

		for (size_t i = first; !r && i < end; i++)
			r = gn_db_execute(db, "INSERT INTO impact VALUES(?, ?, ?, ?, ?, ?, ?)",
					  GN_ROW(gn_integer(f->all[i].id), gn_integer(c->id), outage,
						 gn_integer((int64_t)after->n), gn_integer(sum.errors),
						 before, after->p99),
					  err);
		if (after->n)
			before = after->p99;
	}
	return r;
}

int gn_derive_outages(sqlite3 *db, struct gn_err *err)
{
	GN_CLEANUP(gn_past_clients_done) struct gn_past_clients clients = { 0 };
	struct faults faults = { 0 };
	int r = gn_past_clients_read(db, NULL, &clients, err);

	if (!r)
		r = read_faults(db, &faults, err);
	for (size_t i = 0; !r && i < clients.n; i++) {
		r = write_total(db, &clients.all[i], err);
		if (!r && clients.all[i].n)
			r = write_impacts(db, &clients.all[i], &faults, err);
	}
	free(faults.all);
	return r;
}
