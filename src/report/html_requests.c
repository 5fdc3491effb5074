/* SPDX-License-Identifier: MIT */
/* Condenses the clients' requests into histograms of bounded size for the HTML report: the successes by
 * latency, and the failures by cause. */
#include <math.h>
#include <string.h>

#include "report/html_timeline.h"
#include "store/reader.h"

/* A bucket is 100 ms wide times a power of two. A run in progress starts with wider buckets, because the
 * browser keeps the rows of all responses. */
#define FINEST_BUCKET	   (100 * GN_MSEC / 64)
#define FINEST_LIVE_BUCKET (100 * GN_MSEC)
#define WIDEST_BUCKET	   (FINEST_BUCKET << 32)

enum {
	LATENCY_ROWS = 60000,
	FAILURE_ROWS = 20000,
	BINS_PER_OCTAVE = 32, /* latencies in one bin differ by at most 2.2 % */
	DETAILS_MAX = 2000,   /* further failures keep only their outcome */
	CAUSES_MAX = DETAILS_MAX + 100,
	CAUSE_SLOTS = 2 * CAUSES_MAX,
};

/* Requests of one client that were sent in the same bucket of time and had a similar result. */
struct cell {
	int64_t bucket, first, last; /* @first and @last are send times */
	int64_t slowest, requests;
	int32_t client, target;
	int32_t kind; /* the bin of the latency, or the slot of the cause */
};

struct histogram {
	struct cell *cells;
	size_t n, cap;
	size_t limit;  /* buckets are widened until there are no more cells than this */
	size_t merged; /* number of cells after the last merge */
	int64_t width;
};

struct cause {
	char *outcome, *detail;
};

struct requests {
	struct histogram latency, failure;
	struct cause *causes; /* a hash table of CAUSE_SLOTS entries with linear probing */
	size_t n_causes;
};

static void requests_done(struct requests *r)
{
	for (size_t i = 0; r->causes && i < CAUSE_SLOTS; i++) {
		free(r->causes[i].outcome);
		free(r->causes[i].detail);
	}
	free(r->causes);
	free(r->latency.cells);
	free(r->failure.cells);
}

/* ---- histograms ---- */

static int by_key(const void *a, const void *b)
{
	const struct cell *x = a, *y = b;

	if (x->bucket != y->bucket)
		return x->bucket < y->bucket ? -1 : 1;
	if (x->client != y->client)
		return x->client < y->client ? -1 : 1;
	if (x->kind != y->kind)
		return x->kind < y->kind ? -1 : 1;
	return (x->target > y->target) - (x->target < y->target);
}

static void merge_equal_cells(struct histogram *h)
{
	size_t n = 0;

	if (h->n)
		qsort(h->cells, h->n, sizeof(*h->cells), by_key);
	for (size_t i = 0; i < h->n; i++) {
		const struct cell *next = &h->cells[i];

		if (!n || by_key(&h->cells[n - 1], next)) {
			h->cells[n++] = *next;
			continue;
		}
		struct cell *c = &h->cells[n - 1];

		c->first = GN_MIN(c->first, next->first);
		c->last = GN_MAX(c->last, next->last);
		c->slowest = GN_MAX(c->slowest, next->slowest);
		c->requests += next->requests;
	}
	h->merged = h->n = n;
}

static void condense(struct histogram *h)
{
	merge_equal_cells(h);
	while (h->n > h->limit && h->cells[h->n - 1].bucket > 0 && h->width < (int64_t)WIDEST_BUCKET) {
		h->width *= 2;
		for (size_t i = 0; i < h->n; i++)
			h->cells[i].bucket /= 2;
		merge_equal_cells(h);
	}
}

static void add_cell(struct histogram *h, struct cell c)
{
	if (h->n >= h->merged + GN_MAX(h->limit, h->merged))
		condense(h);
	c.bucket = GN_MAX(c.first, 0) / h->width;
	*GN_APPEND(h->cells, h->n, h->cap) = c;
}

/* ---- causes of failures ---- */

/* Return the slot that holds the cause, or the free slot where it belongs. */
static struct cause *slot_of(const struct requests *r, const char *outcome, const char *detail)
{
	const uint64_t hash = gn_hash_bytes(GN_HASH_START, outcome, strlen(outcome));

	for (size_t i = gn_hash_bytes(hash, detail, strlen(detail)) % CAUSE_SLOTS;;
	     i = (i + 1) % CAUSE_SLOTS) {
		struct cause *c = &r->causes[i];

		if (!c->outcome || (!strcmp(c->outcome, outcome) && !strcmp(c->detail, detail)))
			return c;
	}
}

/* Return the slot number of a cause. */
static int intern_cause(struct requests *r, const char *outcome, const char *detail)
{
	if (!r->causes)
		r->causes = gn_alloc(CAUSE_SLOTS, sizeof(*r->causes));
	struct cause *c = slot_of(r, outcome, detail);

	if (!c->outcome && r->n_causes >= DETAILS_MAX)
		c = slot_of(r, outcome, detail = "(omitted; see the table request in run.db)");
	if (!c->outcome && r->n_causes >= CAUSES_MAX)
		c = slot_of(r, outcome = "error", detail);
	if (!c->outcome) {
		*c = (struct cause){ gn_strdup(outcome), gn_strdup(detail) };
		r->n_causes++;
	}
	return (int)(c - r->causes);
}

/* ---- reading and writing ---- */

static void add_request(struct requests *r, sqlite3_stmt *q)
{
	const int64_t t = sqlite3_column_int64(q, 0);
	const char *outcome = gn_db_string(q, 2);
	struct cell c = { .first = t, .last = t, .slowest = sqlite3_column_int64(q, 1), .requests = 1 };

	if (!strcmp(outcome, "ok")) {
		c.client = sqlite3_column_int(q, 3);
		c.kind = (int32_t)(BINS_PER_OCTAVE * log2((double)GN_MAX(c.slowest, 1)));
		add_cell(&r->latency, c);
	} else if (strcmp(outcome, "unfinished")) {
		c.client = sqlite3_column_int(q, 4);
		c.target = sqlite3_column_int(q, 5);
		c.kind = intern_cause(r, outcome, gn_db_string(q, 6));
		add_cell(&r->failure, c);
	}
}

static void write_latencies(const struct histogram *h, struct gn_json *j)
{
	gn_json_integer(j, "latency_bucket_ns", h->width);
	gn_json_open_table(j, "latency", "client t_ns latency_ns requests");
	for (const struct cell *c = h->cells; h->n && c < h->cells + h->n; c++)
		gn_json_row(j, GN_ROW(gn_integer(c->client), gn_integer(c->first), gn_integer(c->slowest),
				      gn_integer(c->requests)));
	gn_json_close_table(j);
}

static void write_failures(const struct histogram *h, const struct cause *causes, struct gn_json *j)
{
	gn_json_integer(j, "failure_bucket_ns", h->width);
	gn_json_open_table(j, "failure", "client t_ns last_ns target outcome detail requests");
	for (const struct cell *c = h->cells; h->n && c < h->cells + h->n; c++)
		gn_json_row(j, GN_ROW(gn_integer(c->client), gn_integer(c->first), gn_integer(c->last),
				      c->target ? gn_integer(c->target) : GN_NULL,
				      gn_text(causes[c->kind].outcome), gn_text(causes[c->kind].detail),
				      gn_integer(c->requests)));
	gn_json_close_table(j);
}

int gn_html_write_requests(const struct gn_html_rows *rows, struct gn_json *j, struct gn_err *err)
{
	const int64_t width = rows->live ? FINEST_LIVE_BUCKET : FINEST_BUCKET;
	GN_CLEANUP(requests_done)
	struct requests all = { .latency = { .limit = LATENCY_ROWS, .width = width },
				.failure = { .limit = FAILURE_ROWS, .width = width } };
	static const char sql[] = "SELECT t_ns, latency_ns, outcome, lane, client, target, detail"
				  " FROM request AS r CROSS JOIN temp.page_client AS c ON c.id = r.client"
				  " WHERE r.rowid > ?1 AND r.rowid <= ?2";
	int r = 0;

	GN_EACH_ROW (q, rows->db, sql, GN_ROW(gn_integer(rows->after), gn_integer(rows->until)), r, err)
		add_request(&all, q);
	condense(&all.latency);
	condense(&all.failure);
	write_latencies(&all.latency, j);
	write_failures(&all.failure, all.causes, j);
	return r;
}
