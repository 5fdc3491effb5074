/* SPDX-License-Identifier: MIT */
#include "store/membership/final_state.h"

#include <string.h>

#include "topo/schedule/components.h"

/* The keys in the table `meta`. A value is "passed" or the reason. */
static const char *const keys[] = {
	[GN_EVENTUALLY_INFORMED] = "eventually_informed",
	[GN_EVENTUALLY_AGREED] = "eventually_agreed",
	[GN_EVENTUALLY_READY] = "eventually_ready",
};

static const char *name_of(const struct gn_topology *t, uint32_t member, char buf[GN_NODE_NAME_MAX + 1])
{
	return gn_node_name(t, gn_node_of(t, member), buf);
}

static bool is_judged(const struct gn_final_state *s, uint32_t member)
{
	const uint8_t *counted = s->topology->gossip.counted;

	return (!counted || counted[member]) && s->runs(s->context, member);
}

/* ---- events ---- */

/* Return whether the event could be judged. */
static bool judge_event(const struct gn_final_state *s, uint32_t event, struct gn_judgment *j)
{
	const struct gn_topology *t = s->topology;
	uint32_t holders = 0, n = 0, lacking[2] = { 0 };
	char names[3][GN_NODE_NAME_MAX + 1], others[32] = "";

	for (uint32_t m = 0; m < t->gossip.n_members; m++) {
		const enum gn_holding h = is_judged(s, m) ? s->holding(s->context, event, m) : GN_MAY_HOLD;

		holders += h == GN_HOLDS;
		if (h == GN_LACKS && n++ < GN_ARRAY_LEN(lacking))
			lacking[n - 1] = m;
	}
	if (!holders || !n)
		return holders;
	if (t->events[event].at > s->end - s->end / 10) /* it may still be spreading */
		return false;
	if (n > 2)
		snprintf(others, sizeof(others), " and %u other%s", n - 2, n == 3 ? "" : "s");
	gn_judge(j, GN_CHECK_FAILED, "event %u (from %s) did not reach %s%s%s%s", event + 1,
		 gn_node_name(t, t->events[event].node, names[2]), name_of(t, lacking[0], names[0]),
		 n > 2	  ? ", "
		 : n == 2 ? " and "
			  : "",
		 n > 1 ? name_of(t, lacking[1], names[1]) : "", others);
	return true;
}

static void judge_events(const struct gn_final_state *s, struct gn_judgment *j)
{
	bool any = false;

	for (uint32_t e = 0; e < s->topology->n_events && j->outcome == GN_CHECK_PASSED; e++)
		any |= judge_event(s, e, j);
	if (!any)
		gn_judge(j, GN_CHECK_UNJUDGED, "no running member holds an event that had time to spread");
}

/* ---- membership ---- */

/* A member that was declared dead late in the run may or may not have been about to refute that. */
static void judge_late_deaths(const struct gn_final_state *s, struct gn_judgment *j)
{
	const uint32_t n = s->topology->gossip.n_members;
	char names[2][GN_NODE_NAME_MAX + 1];
	uint32_t observer, subject;

	if (!gn_beliefs_find_dispute(s->beliefs, s->end - GN_MIN(s->end, GN_SEC), &observer, &subject))
		return;
	for (; subject < n && j->outcome == GN_CHECK_PASSED; subject++)
		for (observer = 0; observer < n; observer++)
			if (gn_beliefs_of(s->beliefs, observer, subject) == GN_DEAD &&
			    s->runs(s->context, observer) && s->runs(s->context, subject))
				gn_judge(j, GN_CHECK_UNJUDGED,
					 "%s considers %s dead, but only since late in the run",
					 name_of(s->topology, observer, names[0]),
					 name_of(s->topology, subject, names[1]));
}

static void judge_beliefs(const struct gn_final_state *s, struct gn_judgment *j)
{
	const gn_time stretch = (gn_time)gn_final_stretch((int64_t)s->last_fault, (int64_t)s->end);
	char names[2][GN_NODE_NAME_MAX + 1];
	uint32_t observer, subject, m = 0;

	while (m < s->topology->gossip.n_members && !s->runs(s->context, m))
		m++;
	if (m == s->topology->gossip.n_members)
		gn_judge(j, GN_CHECK_UNJUDGED, "no member is running at the end");
	if (!gn_beliefs_find_dispute(s->beliefs, stretch, &observer, &subject)) {
		judge_late_deaths(s, j);
		return;
	}
	const int state = gn_beliefs_of(s->beliefs, observer, subject);

	gn_judge(j, GN_CHECK_FAILED, "%s %s %s%s", name_of(s->topology, observer, names[0]),
		 state < 0		 ? "has not heard of"
		 : state == GN_SUSPECTED ? "suspects"
					 : "considers",
		 name_of(s->topology, subject, names[1]),
		 state == GN_ALIVE  ? " alive, although it has stopped"
		 : state == GN_DEAD ? " dead, although it is running"
		 : state == GN_LEFT ? " departed, although it is running"
				    : ", which is running");
}

/* ---- both ---- */

/* Return whether faults block a link of the overlay between running members. The members cannot relay around
 * it as they can in the full overlay. */
static bool is_overlay_broken(const struct gn_topology *t, struct gn_components *c, const uint8_t *absent)
{
	const struct gn_gossip *g = &t->gossip;

	for (uint32_t m = 0; g->peers && m < g->n_members; m++) {
		for (uint32_t i = g->first_peer[m]; !absent[m] && i < g->first_peer[m + 1]; i++) {
			const uint32_t a = gn_node_of(t, m), b = gn_node_of(t, g->peers[i]);

			if (!absent[g->peers[i]] &&
			    (gn_components_blocks(c, a, b) || gn_components_blocks(c, b, a)))
				return true;
		}
	}
	return false;
}

/* Return: 1 if some running members cannot communicate, 0 if all can, or -ENOMEM. */
static int is_divided(const struct gn_final_state *s)
{
	const uint32_t n = s->topology->gossip.n_members;
	GN_CLEANUP(gn_free_p) uint8_t *absent = malloc(n);
	struct gn_components *components;

	if (!absent || gn_components_new(s->topology, &components))
		return -ENOMEM;
	for (uint32_t m = 0; m < n; m++)
		absent[m] = !is_judged(s, m);
	gn_components_update(components, s->faults);
	const bool divided = !gn_components_are_connected(components, absent) ||
			     is_overlay_broken(s->topology, components, absent);

	gn_components_free(components);
	return divided;
}

/* Withdraw a failure that says nothing about the protocol. */
static int excuse(const struct gn_final_state *s, struct gn_judgment *j, struct gn_err *err)
{
	const struct gn_judgment found = *j;
	const int divided = is_divided(s);

	if (divided < 0)
		return gn_fail(err, divided, "out of memory");
	if (!divided && !s->lost_records)
		return 0;
	*j = (struct gn_judgment){ 0 };
	gn_judge(j, GN_CHECK_UNJUDGED, "%s, but %s", found.why,
		 divided ? "the network is still divided at the end" : "the run lost records");
	return 0;
}

void gn_record_judgment(struct gn_store *store, enum gn_eventual e, const struct gn_judgment *j)
{
	gn_store_meta(store, keys[e], *j->why ? j->why : "passed");
}

int gn_judge_members(const struct gn_final_state *s, struct gn_store *store,
		     struct gn_judgment ret[GN_EVENTUALS], struct gn_err *err)
{
	int r = 0;

	for (enum gn_eventual e = 0; !r && e <= GN_EVENTUALLY_AGREED; e++) {
		struct gn_judgment *j = &ret[e];

		*j = (struct gn_judgment){ 0 };
		if (!gn_checks_eventually(s->topology, e) || (e == GN_EVENTUALLY_AGREED && !s->beliefs))
			continue;
		(e == GN_EVENTUALLY_INFORMED ? judge_events : judge_beliefs)(s, j);
		if (j->outcome == GN_CHECK_FAILED)
			r = excuse(s, j, err);
		if (!r && store)
			gn_record_judgment(store, e, j);
	}
	return r;
}

void gn_judge_recorded(sqlite3 *db, enum gn_eventual e, struct gn_judgment *j)
{
	char text[sizeof(j->why)];

	if (!gn_run_meta(db, keys[e], text, sizeof(text)))
		gn_judge(j, GN_CHECK_UNJUDGED, "the run did not record the final state of the members");
	else if (strcmp(text, "passed"))
		gn_judge(j, gn_judgment_outcome(text), "%s", gn_judgment_cause(text));
}
