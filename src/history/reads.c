/* SPDX-License-Identifier: MIT */
/*
 * Finds the reads of a register that returned an old value. These rules assume nothing about the order of
 * writes that overlap.
 *
 * A write is *complete* once it is acknowledged or, if no other write has its value, once a read has
 * returned that value. A write is *newer* than a read's value if it began after every write that could have
 * supplied that value was complete.
 *
 * - A read is stale if a newer write was complete before the read began.
 * - A read misses its session's own write if a newer write of that session was acknowledged before the read
 *   began.
 * - A read is not monotonic if, before it began, another read of its session had returned a value that only
 *   newer writes wrote.
 *
 * The final reads belong to no session, because they go to replicas that the client did not choose.
 */
#include "history/key.h"

/* Return the access whose end completes the write @w. */
static uint32_t completion(const struct gn_register *r, uint32_t w)
{
	const struct gn_register_value *v = &r->values[r->accesses[w].value];

	if (v->n_writers == 1 && v->first_read != GN_NO_OP &&
	    r->accesses[v->first_read].end < r->accesses[w].end)
		return v->first_read;
	return w;
}

static int64_t complete_at(const struct gn_register *r, uint32_t w)
{
	return r->accesses[completion(r, w)].end;
}

/* Return for each read the write that is complete last among those that could have supplied its value, and
 * GN_NO_OP for other accesses. */
static uint32_t *find_sources(const struct gn_register *r, const uint32_t *by_end)
{
	GN_CLEANUP(gn_free_p) uint32_t *latest = gn_alloc(r->n_values, sizeof(*latest));
	uint32_t *sources = gn_alloc(r->n, sizeof(*sources));
	const struct gn_access *a = r->accesses;

	for (uint32_t v = 0; v < r->n_values; v++)
		latest[v] = GN_NO_OP;
	for (uint32_t i = 0, begun = 0; i < r->n; i++) {
		const struct gn_access *read = &a[by_end[i]];

		for (; begun < r->n && a[begun].start <= read->end; begun++) {
			uint32_t *w = &latest[a[begun].value];

			if (gn_access_writes(&a[begun]) && (*w == GN_NO_OP || a[begun].end > a[*w].end))
				*w = begun;
		}
		sources[by_end[i]] = read->function == GN_OP_READ ? latest[read->value] : GN_NO_OP;
	}
	return sources;
}

/* Return the first access before @limit that starts after @t, or @limit. It is usually close to @limit. */
static uint32_t first_after(const struct gn_register *r, int64_t t, uint32_t limit)
{
	uint32_t low = limit;

	for (uint32_t step = 1; low && r->accesses[low].start > t; step *= 2)
		low -= GN_MIN(step, low);
	return GN_BISECT(i, low, limit, r->accesses[i].start <= t);
}

static void find_stale_reads(const struct gn_register *r, const uint32_t *sources)
{
	/* Of the writes from each index on, the one that is complete first. */
	GN_CLEANUP(gn_free_p) uint32_t *soonest = gn_alloc(r->n, sizeof(*soonest));
	const struct gn_access *a = r->accesses;

	for (uint32_t i = r->n, w = GN_NO_OP; i--; soonest[i] = w)
		if (gn_access_writes(&a[i]) && (w == GN_NO_OP || complete_at(r, i) <= complete_at(r, w)))
			w = i;
	for (uint32_t i = 0; i < r->n; i++) {
		const uint32_t source = sources[i];
		const uint32_t newer =
			source == GN_NO_OP ? GN_NO_OP : soonest[first_after(r, complete_at(r, source), i)];

		if (newer == GN_NO_OP || complete_at(r, newer) >= a[i].start)
			continue;
		gn_register_report(
			r,
			(struct gn_anomaly){ .property = GN_GUARANTEE_NO_STALE_READS,
					     .wording = GN_SAY_OVERWRITTEN,
					     .value = r->values[a[i].value].text,
					     .staleness = a[i].start - complete_at(r, newer) },
			(uint32_t[]){ i, newer, completion(r, newer), source, completion(r, source) }, 5);
	}
}

static uint32_t session_of(const struct gn_register *r, uint32_t i)
{
	const struct gn_op *op = i ? &r->c->h->ops[r->accesses[i].op] : NULL;

	return op && !op->final && op->outcome == GN_OP_OK ? op->session : GN_NO_TEXT;
}

static uint32_t first_writer(const struct gn_register *r, uint32_t read)
{
	return r->values[r->accesses[read].value].writer;
}

static void check_session_read(const struct gn_register *r, uint32_t i, uint32_t source,
			       struct gn_session_view seen)
{
	const uint32_t text = r->values[r->accesses[i].value].text;

	if (seen.write)
		r->c->doubts[GN_GUARANTEE_READ_YOUR_WRITES] = NULL;
	if (seen.read)
		r->c->doubts[GN_GUARANTEE_MONOTONIC_READS] = NULL;
	if (r->accesses[seen.write].start > complete_at(r, source))
		gn_register_report(r,
				   (struct gn_anomaly){ .property = GN_GUARANTEE_READ_YOUR_WRITES,
							.wording = GN_SAY_OWN_WRITE,
							.value = text },
				   (uint32_t[]){ i, seen.write, source, completion(r, source) }, 4);
	if (r->accesses[first_writer(r, seen.read)].start > complete_at(r, source))
		gn_register_report(r,
				   (struct gn_anomaly){ .property = GN_GUARANTEE_MONOTONIC_READS,
							.wording = GN_SAY_NONMONOTONIC,
							.value = text },
				   (uint32_t[]){ i, seen.read, first_writer(r, seen.read), source,
						 completion(r, source) },
				   5);
}

void gn_check_reads(const struct gn_register *r, struct gn_session_view *sessions)
{
	GN_CLEANUP(gn_free_p) uint32_t *by_end = gn_accesses_by_end(r->accesses, r->n);
	GN_CLEANUP(gn_free_p) uint32_t *sources = find_sources(r, by_end);

	find_stale_reads(r, sources);
	for (uint32_t i = 0, n_ended = 0; i < r->n; i++) {
		for (; r->accesses[by_end[n_ended]].end < r->accesses[i].start; n_ended++) {
			const uint32_t ended = by_end[n_ended];
			struct gn_session_view *seen = &sessions[session_of(r, ended)];

			if (gn_access_writes(&r->accesses[ended]))
				seen->write = GN_MAX(seen->write, ended);
			else if (sources[ended] != GN_NO_OP &&
				 first_writer(r, ended) > first_writer(r, seen->read))
				seen->read = ended;
		}
		if (sources[i] != GN_NO_OP && session_of(r, i))
			check_session_read(r, i, sources[i], sessions[session_of(r, i)]);
	}
	for (uint32_t i = 0; i < r->n; i++)
		sessions[session_of(r, i)] = (struct gn_session_view){ 0 };
}
