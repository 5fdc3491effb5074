/* SPDX-License-Identifier: MIT */
/* Reads the clients of a run and their requests from run.db, and marks the periods in which only one kind
 * of access failed, such as the writes. */
#include "store/service/requests.h"

#include <string.h>

enum { RARE_READS = 6 }; /* the reads of a set are rare if at most one of so many requests is a read */

static int read_clients(sqlite3 *db, const char *name, struct gn_past_clients *ret, struct gn_err *err)
{
	int r = 0;

	GN_EACH_ROW (
		q, db,
		"SELECT id, interval_ns, stall_ns, node, kind = 'api',"
		" (SELECT value FROM meta WHERE key = 'ended_ns'), name, model = 'set',"
		" kind != 'api' AND node IN (SELECT node FROM fault_node JOIN fault ON fault.id = fault WHERE what = 'load')"
		" FROM client NATURAL LEFT JOIN (SELECT NULL AS model)" /* which older results lack */
		" WHERE ?1 IS NULL OR name = ?1 ORDER BY id",
		GN_ROW(gn_text(name)), r, err) {
		*GN_APPEND(ret->all, ret->n, ret->cap) =
			(struct gn_past_client){ .id = sqlite3_column_int64(q, 0),
						 .interval = gn_time_column(q, 1),
						 .stall = gn_time_column(q, 2),
						 .node = sqlite3_column_int64(q, 3),
						 .reported = sqlite3_column_int(q, 4),
						 .uses_set = sqlite3_column_int(q, 7),
						 .has_load = sqlite3_column_int(q, 8),
						 .run_end = gn_time_column(q, 5),
						 .name = gn_strdup(gn_db_string(q, 6)) };
	}
	return r;
}

static int add_request(struct gn_past_client *c, sqlite3_stmt *q)
{
	const char *outcome = gn_db_text(q, 3), *operation = gn_db_string(q, 7);

	if (gn_grow(&c->requests, c->n, &c->cap, sizeof(*c->requests)))
		return -ENOMEM;
	struct gn_past_request *r = &c->requests[c->n++];

	r->sent = gn_time_column(q, 1);
	r->ended = r->sent + GN_MAX(gn_time_column(q, 2), (int64_t)0);
	r->target = sqlite3_column_int(q, 4);
	r->connect = gn_time_column(q, 6);
	r->access = !strcmp(operation, "read")				    ? GN_READ_ACCESS
		    : *operation && gn_has_word("write cas add", operation) ? GN_WRITE_ACCESS
									    : GN_ANY_ACCESS;
	r->compares = *operation && gn_has_word("cas rejected", operation);
	r->failing = GN_ANY_ACCESS;
	c->needs[GN_ANY_ACCESS] = true;
	c->needs[r->access] |= r->access != GN_READ_ACCESS || !c->uses_set;
	c->n_reads += r->access == GN_READ_ACCESS;
	r->outcome = !outcome || !strcmp(outcome, "unfinished") ? GN_PAST_UNFINISHED
		     : !strcmp(outcome, "ok")			? GN_PAST_OK
		     : !strcmp(outcome, "timeout")		? GN_PAST_TIMED_OUT
		     : !strcmp(outcome, "aborted")		? GN_PAST_ABORTED
								: GN_PAST_FAILED;
	if (r->outcome == GN_PAST_UNFINISHED && sqlite3_column_int(q, 5))
		r->outcome = GN_PAST_DRIVER_FAILED;
	return 0;
}

/* Find the end of the consecutive failures of one kind of access that begin with the request @first. Return:
 * whether the requests around them have not failed. */
static bool fails_alone(const struct gn_past_client *c, enum gn_access access, size_t first,
			size_t *ret_after)
{
	const struct gn_past_request *all = c->requests;
	size_t i = first;

	while (i < c->n && gn_has_access(&all[i], access) && gn_has_failed(&all[i]))
		i++;
	*ret_after = i;
	return !(first && gn_has_failed(&all[first - 1])) && !(i < c->n && gn_has_failed(&all[i]));
}

/*
 * While one kind of @access keeps failing, the successes of the others do not end the outage. Mark those
 * between two consecutive failures of that kind, and those after the last two. Two outages of the whole
 * service are not joined in this way, because the kind may be too rare to have been tried between them.
 */
static void mark_partial_outages(struct gn_past_client *c, enum gn_access access)
{
	size_t failures = 0, after = 0;
	bool was_alone = false;

	for (size_t i = 0; i < c->n; i++) {
		const struct gn_past_request *r = &c->requests[i];

		if (!gn_has_access(r, access) || i < after)
			continue;
		if (!gn_has_failed(r)) {
			failures = 0;
			continue;
		}
		const size_t from = after;
		const bool is_alone = fails_alone(c, access, i, &after);

		for (size_t k = from; failures && (is_alone || was_alone) && k < i; k++)
			c->requests[k].failing = access;
		failures += after - i;
		c->needs[access] |= is_alone;
		was_alone = is_alone;
	}
	c->needs[access] |= failures > 0;
	for (size_t k = after; failures > 1 && was_alone && k < c->n; k++)
		c->requests[k].failing = access;
}

int gn_past_clients_read(sqlite3 *db, const char *name, struct gn_past_clients *ret, struct gn_err *err)
{
	int r = read_clients(db, name, ret, err);

	if (!ret->n)
		return r;
	/* The join supplies the columns that older results lack. */
	GN_EACH_ROW (q, db,
		     "SELECT client, t_ns, latency_ns, outcome, target,"
		     " client IN (SELECT id FROM client WHERE kind = 'driver'), connect_ns, operation"
		     " FROM request"
		     " NATURAL LEFT JOIN (SELECT NULL AS connect_ns, NULL AS operation)",
		     GN_NO_ARGS, r, err) {
		const int64_t id = sqlite3_column_int64(q, 0);
		struct gn_past_client *c =
			bsearch(&id, ret->all, ret->n, sizeof(*ret->all), gn_compare_times);

		if (c && add_request(c, q))
			return gn_fail(err, -ENOMEM, "out of memory");
	}
	for (struct gn_past_client *c = ret->all; c < ret->all + ret->n; c++) {
		if (c->n)
			qsort(c->requests, c->n, sizeof(*c->requests), gn_compare_times);
		c->needs[GN_READ_ACCESS] |= c->n_reads > c->n / RARE_READS;
		/* The cas comes first, so that a failure of all writes is named so. */
		mark_partial_outages(c, GN_CAS_ACCESS);
		mark_partial_outages(c, GN_READ_ACCESS);
		mark_partial_outages(c, GN_WRITE_ACCESS);
	}
	return r;
}

void gn_past_clients_done(struct gn_past_clients *c)
{
	for (size_t i = 0; i < c->n; i++) {
		free(c->all[i].name);
		free(c->all[i].requests);
	}
	free(c->all);
}
