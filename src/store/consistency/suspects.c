/* SPDX-License-Identifier: MIT */
#include "store/consistency/suspects.h"

/* A fault is suspect if it acts on the target, or if it began at about the right time. One that does both is
 * preferred. Return: 0 for a fault that is no suspect. */
static int rank_of(const struct gn_recorded_faults *f, const struct gn_recorded_fault *x,
		   const struct gn_suspects *s)
{
	const int signs = (gn_fault_sides(f, x, s->target) != 0) + (x->begin >= s->from - GN_SHORTLY);

	if (!signs || x->end < s->from - GN_SHORTLY || x->begin > s->to + GN_RECORDING_DELAY)
		return 0;
	/* A replica takes a while to catch up after a fault, but any fault in effect is likelier. */
	return signs + 2 * (x->end >= s->from);
}

struct gn_suspects gn_suspects_find(const struct gn_recorded_faults *f, int64_t target, int64_t from,
				    int64_t to)
{
	struct gn_suspects s = { .target = target, .from = from, .to = to };

	for (size_t i = gn_faults_begun(f, to + GN_RECORDING_DELAY); i--;) {
		const int rank = rank_of(f, &f->all[i], &s);

		if (rank < s.rank)
			continue;
		s.only = rank > s.rank ? &f->all[i] : NULL;
		s.rank = rank;
	}
	return s;
}

bool gn_is_suspect(const struct gn_recorded_faults *f, const struct gn_suspects *s,
		   const struct gn_recorded_fault *x)
{
	return s->only ? x == s->only : s->rank && rank_of(f, x, s) == s->rank;
}

static bool stops(const struct gn_recorded_faults *f, const struct gn_recorded_fault *x, int64_t node)
{
	return (gn_verb_stops_processes(x->what) || x->what == GN_ACTION_RESTART) &&
	       gn_fault_sides(f, x, node);
}

/* A series of losses ends where its cause does: just before a kill, or during a partition. */
const struct gn_recorded_fault *gn_cause_of_loss(const struct gn_recorded_faults *f, int64_t target,
						 int64_t sent, int64_t last)
{
	const struct gn_recorded_fault *stop = NULL;
	size_t stopped = 0;

	for (size_t i = f->n, first = gn_faults_begun(f, sent - GN_RECORDING_DELAY); i-- > first;) {
		if (stops(f, &f->all[i], target)) {
			stop = &f->all[i];
			stopped++;
		}
	}
	if (stop && stop->begin <= last + GN_SHORTLY)
		return stop;
	return gn_suspects_find(f, target, last, last + GN_SHORTLY).only ?: stopped == 1 ? stop : NULL;
}
