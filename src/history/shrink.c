/* SPDX-License-Identifier: MIT */
/*
 * Shrinks a register's history that has no linearization to a witness. Deleting a write could make any
 * history wrong. An access is therefore only *excused*: a read or rejection is deleted, and a write may or
 * may not take effect within its interval. The accesses that cannot be excused are then a violation,
 * whatever the others did.
 */
#include "history/key.h"

/* Shrinking one key may use this fraction of the budget, and one trial the same fraction of that. */
enum { SHARE = 8 };

/* Return whether @r is proved to be wrong by the @n accesses @needed, less those from @from to @to. */
static bool is_still_wrong(const struct gn_register *r, const uint32_t *needed, uint32_t n, uint32_t from,
			   uint32_t to, uint64_t limit)
{
	GN_CLEANUP(gn_free_p) struct gn_access *trial = gn_alloc(r->n, sizeof(*trial));
	int64_t last_end = INT64_MIN;
	uint32_t n_trial = 1;

	for (uint32_t k = 0; k < n; k++)
		if (k < from || k >= to)
			last_end = GN_MAX(last_end, r->accesses[needed[k]].end);
	trial[0] = r->accesses[0];
	for (uint32_t i = 1, k = 0; i < r->n && r->accesses[i].start <= last_end; i++) {
		const bool is_listed = k < n && needed[k] == i;

		trial[n_trial] = r->accesses[i];
		if (is_listed && (k < from || k >= to))
			n_trial++;
		else if (gn_access_writes(&r->accesses[i]))
			trial[n_trial++].outcome = GN_OP_UNKNOWN;
		k += is_listed;
	}
	return gn_search_order(r, trial, n_trial, limit) == GN_FINDING_VIOLATED;
}

void gn_report_shrunk(const struct gn_register *r)
{
	GN_CLEANUP(gn_free_p) uint32_t *needed = gn_alloc(r->n, sizeof(*needed));
	const uint64_t share = r->c->budget / SHARE, *steps = &r->c->f->search_steps, limit = *steps + share;
	uint32_t n = 0;

	for (uint32_t i = 1; i < r->n; i++)
		if (r->accesses[i].outcome != GN_OP_UNKNOWN)
			needed[n++] = i;
	/* Late accesses are excused first, which shortens the trials and finds the earliest violation. */
	for (uint32_t size = n; size > 1;) {
		size = (size + 1) / 2;
		for (uint32_t to = n, from; to && *steps < limit; to = from) {
			from = to - GN_MIN(to, size);
			if (!is_still_wrong(r, needed, n, from, to, share / SHARE))
				continue;
			for (uint32_t k = to; k < n; k++)
				needed[from + k - to] = needed[k];
			n -= to - from;
		}
	}
	/* The access that starts last is the one that shows the anomaly. */
	const uint32_t last = needed[n - 1];

	needed[n - 1] = needed[0];
	needed[0] = last;
	gn_register_report(
		r, (struct gn_anomaly){ .property = GN_GUARANTEE_LINEARIZABLE, .wording = GN_SAY_NO_ORDER },
		needed, n);
}
