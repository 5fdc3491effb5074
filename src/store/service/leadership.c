/* SPDX-License-Identifier: MIT */
/*
 * Finds the periods in which a cluster had more or fewer leaders than expected.
 *
 * A poll dates a change only to an interval, so the sweep keeps three counts: the nodes that were observed as
 * leaders, those that were leaders wherever in its interval each change fell, and those that may have been. A
 * surplus is certain if the second count shows it at some time, and a shortage if the third does.
 */
#include "store/service/state_history.h"

enum count { OBSERVED, SURE, POSSIBLE, COUNTS };

struct step {
	int64_t t;
	enum count count;
	int delta;
};

struct sweep {
	const struct gn_state_history *h;
	struct step *steps;
	size_t n, cap;
	int64_t counts[COUNTS];
	/* The current period, in which the set of observed leaders is constant. */
	int64_t since;
	bool certain;
};

/* Count a node from @from to @until, as far as that lies within the observation. */
static void add_interval(struct sweep *s, enum count count, int64_t from, int64_t until)
{
	from = GN_MAX(from, 0);
	until = GN_MIN(until, s->h->end);
	if (from >= until)
		return;
	*GN_APPEND(s->steps, s->n, s->cap) = (struct step){ from, count, 1 };
	*GN_APPEND(s->steps, s->n, s->cap) = (struct step){ until, count, -1 };
}

static void add_node(struct sweep *s, const struct gn_state_holder *node)
{
	const struct gn_state_change last = { .earliest = s->h->end, .t = s->h->end };
	int64_t counted = INT64_MIN; /* as a possible leader; those intervals can overlap */

	for (size_t i = 0; i < node->n; i++) {
		const struct gn_state_change *c = &node->changes[i], *next = i + 1 < node->n ? c + 1 : &last;

		if (c->is_leader) {
			add_interval(s, OBSERVED, c->t, next->t);
			add_interval(s, SURE, c->t, next->earliest);
		}
		if (!c->may_be_leader)
			continue;
		add_interval(s, POSSIBLE, GN_MAX(c->earliest, counted), next->t);
		counted = next->t;
	}
}

static int end_period(sqlite3 *db, struct sweep *s, int64_t t, struct gn_err *err)
{
	const int64_t since = s->since, leaders = s->counts[OBSERVED];
	const bool certain = s->certain;

	s->since = t;
	s->certain = false;
	if (t <= since || leaders == s->h->leaders)
		return 0;
	GN_CLEANUP(gn_free_p) char *names = gn_state_leaders(s->h, NULL, t);

	return gn_db_execute(db, "INSERT INTO leadership VALUES(?, ?, ?, ?, ?, ?, ?)",
			     GN_ROW(gn_text(s->h->name), gn_integer(since), gn_integer(t),
				    gn_integer(leaders), gn_text(leaders ? names : NULL), gn_integer(certain),
				    gn_integer(s->h->leaders)),
			     err);
}

static int sweep(sqlite3 *db, struct sweep *s, struct gn_err *err)
{
	int64_t now = 0;
	int r = 0;

	for (size_t i = 0; !r && i <= s->n; i++) {
		const struct step step = i < s->n ? s->steps[i] : (struct step){ s->h->end, OBSERVED, 0 };

		if (step.t > now) /* the counts have held since @now */
			s->certain |= s->counts[SURE] > s->h->leaders || s->counts[POSSIBLE] < s->h->leaders;
		now = step.t;
		if (step.count == OBSERVED)
			r = end_period(db, s, now, err);
		s->counts[step.count] += step.delta;
	}
	return r;
}

int gn_derive_leadership(sqlite3 *db, const struct gn_state_history *h, struct gn_err *err)
{
	struct sweep s = { .h = h };

	for (size_t i = 0; i < h->n; i++)
		add_node(&s, &h->nodes[i]);
	if (s.n)
		qsort(s.steps, s.n, sizeof(*s.steps), gn_compare_times);
	const int r = sweep(db, &s, err);

	free(s.steps);
	return r;
}
