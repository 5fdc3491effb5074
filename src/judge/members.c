/* SPDX-License-Identifier: MIT */
#include "judge/members.h"

#include "topo/schedule/components.h"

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
static bool examine_event(const struct gn_final_state *s, uint32_t event, struct gn_evidence *e)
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
	gn_note(&e->violation, "event %u (from %s) did not reach %s%s%s%s", event + 1,
		gn_node_name(t, t->events[event].node, names[2]), name_of(t, lacking[0], names[0]),
		n > 2	 ? ", "
		: n == 2 ? " and "
			 : "",
		n > 1 ? name_of(t, lacking[1], names[1]) : "", others);
	return true;
}

static void examine_events(const struct gn_final_state *s, struct gn_evidence *e)
{
	bool any = false;

	for (uint32_t i = 0; i < s->topology->n_events && !e->violation.exists; i++)
		any |= examine_event(s, i, e);
	if (!any)
		gn_note(&e->doubt, "no running member holds an event that had time to spread");
}

/* ---- membership ---- */

/* A member that was declared dead late in the run may or may not have been about to refute that. */
static void examine_late_deaths(const struct gn_final_state *s, struct gn_evidence *e)
{
	const uint32_t n = s->topology->gossip.n_members;
	char names[2][GN_NODE_NAME_MAX + 1];
	uint32_t observer, subject;

	if (!gn_beliefs_find_dispute(s->beliefs, s->end - GN_MIN(s->end, GN_SEC), &observer, &subject))
		return;
	for (; subject < n && !e->doubt.exists; subject++)
		for (observer = 0; observer < n; observer++)
			if (gn_beliefs_of(s->beliefs, observer, subject) == GN_DEAD &&
			    s->runs(s->context, observer) && s->runs(s->context, subject))
				gn_note(&e->doubt, "%s considers %s dead, but only since late in the run",
					name_of(s->topology, observer, names[0]),
					name_of(s->topology, subject, names[1]));
}

static void examine_beliefs(const struct gn_final_state *s, struct gn_evidence *e)
{
	const gn_time stretch = (gn_time)gn_final_stretch((int64_t)s->last_fault, (int64_t)s->end);
	char names[2][GN_NODE_NAME_MAX + 1];
	uint32_t observer, subject, m = 0;

	while (m < s->topology->gossip.n_members && !s->runs(s->context, m))
		m++;
	if (m == s->topology->gossip.n_members)
		gn_note(&e->doubt, "no member is running at the end");
	if (!gn_beliefs_find_dispute(s->beliefs, stretch, &observer, &subject)) {
		examine_late_deaths(s, e);
		return;
	}
	const int state = gn_beliefs_of(s->beliefs, observer, subject);

	gn_note(&e->violation, "%s %s %s%s", name_of(s->topology, observer, names[0]),
		state < 0		? "has not heard of"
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

/* Excuse a violation that says nothing about the protocol. */
static int excuse(const struct gn_final_state *s, struct gn_evidence *e, struct gn_err *err)
{
	const int divided = is_divided(s);

	if (divided < 0)
		return gn_fail(err, divided, "out of memory");
	if (divided)
		gn_note(&e->excuse, "%s, but the network is still divided at the end", e->violation.text);
	if (s->lost_records)
		gn_note(&e->excuse, "%s, but the run lost records", e->violation.text);
	return 0;
}

int gn_examine_members(const struct gn_final_state *s, struct gn_store *store,
		       struct gn_evidence ret[GN_EVENTUALS], struct gn_err *err)
{
	int r = 0;

	for (enum gn_eventual property = 0; !r && property <= GN_EVENTUALLY_AGREED; property++) {
		struct gn_evidence *e = &ret[property];

		*e = (struct gn_evidence){ 0 };
		if (!gn_checks_eventually(s->topology, property) ||
		    (property == GN_EVENTUALLY_AGREED && !s->beliefs))
			continue;
		(property == GN_EVENTUALLY_INFORMED ? examine_events : examine_beliefs)(s, e);
		if (e->violation.exists)
			r = excuse(s, e, err);
		if (!r && store)
			gn_final_evidence_store(store, property, e);
	}
	return r;
}
