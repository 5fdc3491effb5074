/* SPDX-License-Identifier: MIT */
#include "live/collector/notices.h"

enum { ARRIVED = 1 << GN_N_NOTICES }; /* a further bit in .mentions */

int gn_notices_init(struct gn_notices *n, const struct gn_topology *t, uint32_t n_events)
{
	*n = (struct gn_notices){ .t = t };
	if (!t->gossip.by_programs)
		return 0;
	n->publications = calloc(n_events + 1, sizeof(*n->publications));
	n->mentions = calloc((size_t)n_events * t->gossip.n_members + 1, sizeof(*n->mentions));
	if (!n->publications || !n->mentions)
		return -ENOMEM;
	n->n_events = n_events;
	for (uint32_t e = 0; e < n_events; e++)
		n->publications[e] = (struct gn_publication){ INT64_MAX, INT64_MAX, INT64_MAX, INT64_MAX };
	return 0;
}

static uint8_t *mentions_of(const struct gn_notices *n, uint32_t event, uint32_t member)
{
	return &n->mentions[(size_t)event * n->t->gossip.n_members + member];
}

bool gn_notices_add(struct gn_notices *n, uint32_t member, const struct gn_record *r, int64_t t)
{
	if (r->notice.event >= n->n_events || member >= n->t->gossip.n_members ||
	    r->notice.what >= GN_N_NOTICES)
		return false;
	struct gn_publication *p = &n->publications[r->notice.event];

	if (r->notice.what == GN_NOTICE_PUBLISHER_EXITED)
		p->exited = GN_MIN(p->exited, t);
	else if (r->notice.what == GN_NOTICE_ORIGIN_REPORTED)
		p->reported = GN_MIN(p->reported, t);
	else
		*mentions_of(n, r->notice.event, member) |= (uint8_t)(1 << r->notice.what);
	return true;
}

void gn_notices_arrival(struct gn_notices *n, uint32_t member, const struct gn_arrival *a)
{
	if (a->event >= n->n_events)
		return;
	struct gn_publication *p = &n->publications[a->event];

	*mentions_of(n, a->event, member) |= ARRIVED;
	if (a->hop == 0)
		p->began = GN_MIN(p->began, a->t);
	else
		p->first_arrival = GN_MIN(p->first_arrival, a->t);
}

/* Return the most telling reason in the mask @mentions, or NULL if there is nothing to explain. */
static const char *reason_of(uint8_t mentions)
{
	static const char *const reasons[] = {
		[GN_NOTICE_LATE] = "late",
		[GN_NOTICE_EARLY] = "early",
		[GN_NOTICE_ELSEWHERE] = "elsewhere",
		[GN_NOTICE_UNMATCHED] = "unmatched",
	};

	if (mentions & ARRIVED)
		return mentions >> GN_NOTICE_FLUSHED & 1 ? "flushed" : NULL;
	for (size_t i = 0; i < GN_ARRAY_LEN(reasons); i++)
		if (mentions >> i & 1)
			return reasons[i];
	return NULL;
}

static struct gn_value time_since(int64_t t, int64_t began)
{
	return t == INT64_MAX ? GN_NULL : gn_integer(GN_MAX(t, began) - began);
}

/* The start-up of a publishing command ends with the first sign that the command has handed the event over.
 */
static void write_publication(const struct gn_publication *p, uint32_t event, struct gn_store *store)
{
	const int64_t by_origin = GN_MIN(p->exited, p->reported), first = GN_MIN(by_origin, p->first_arrival);

	gn_store_row(store, GN_TABLE_PUBLICATION,
		     GN_ROW(gn_id(event), time_since(p->exited, p->began), time_since(p->reported, p->began),
			    time_since(first, p->began)));
}

void gn_notices_write(const struct gn_notices *n, struct gn_store *store)
{
	for (uint32_t e = 0; e < n->n_events; e++) {
		if (n->publications[e].began == INT64_MAX)
			continue;
		if (e < n->t->n_events && n->t->events[e].command)
			write_publication(&n->publications[e], e, store);
		for (uint32_t m = 0; m < n->t->gossip.n_members; m++) {
			const char *reason = reason_of(*mentions_of(n, e, m));

			if (reason)
				gn_store_row(
					store, GN_TABLE_MENTION,
					GN_ROW(gn_id(e), gn_id(n->t->gossip.members[m]), gn_text(reason)));
		}
	}
}
