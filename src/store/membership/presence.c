/* SPDX-License-Identifier: MIT */
#include "store/membership/presence.h"

#include <string.h>

#include "store/membership/belief_rows.h"

static void write_row(const struct gn_presence *p, gn_time t, uint32_t member)
{
	if (p->store)
		gn_store_presence(p->store, gn_node_of(p->topology, member), t, p->absence[member],
				  p->part[member]);
}

void gn_presence_set(struct gn_presence *p, gn_time t, uint32_t member, enum gn_member_status now)
{
	if (member == GN_NONE || p->absence[member] == now)
		return;
	t = p->latest = GN_MAX(t, p->latest);
	p->on_member(p->context, t, member, now);
	p->absence[member] = (uint8_t)now;
	write_row(p, t, member);
}

/* A restarted member loses its state, even if it was paused. If it starts paused, its absence continues. */
static void restart_member(struct gn_presence *p, gn_time t, uint32_t member, bool paused)
{
	if (p->absence[member] == GN_PAUSED)
		gn_presence_set(p, t, member, GN_KILLED);
	gn_presence_set(p, t, member, paused ? GN_PAUSED : GN_PRESENT);
}

void gn_presence_act(struct gn_presence *p, const struct gn_active_faults *f, const struct gn_action *a,
		     uint32_t node, enum gn_node_change change, gn_time t)
{
	const uint32_t member = gn_member_of(p->topology, node);
	const bool paused = gn_active_fault_at(f, GN_FAULT_PAUSE, node);

	if (member == GN_NONE)
		return;
	switch (change) {
	case GN_NODE_UNCHANGED:
		/* a kill ends a paused member that was waiting to leave */
		if ((a->what == GN_ACTION_KILL || a->what == GN_ACTION_POWER_OFF) &&
		    p->absence[member] == GN_PAUSED)
			gn_presence_set(p, t, member, GN_KILLED);
		break;
	case GN_NODE_STOPS:
		if (!gn_verb_stops_gracefully(a->what))
			gn_presence_set(p, t, member, GN_KILLED);
		else if (!paused) /* a paused member leaves when it resumes */
			gn_presence_set(p, t, member, GN_DEPARTED);
		break;
	case GN_NODE_STARTS:
		restart_member(p, t, member, paused);
		break;
	case GN_NODE_PAUSES:
		gn_presence_set(p, t, member, GN_PAUSED);
		break;
	case GN_NODE_RESUMES:
		gn_presence_set(p, t, member,
				gn_active_fault_at(f, GN_FAULT_STOPPED, node) ? GN_DEPARTED : GN_PRESENT);
		break;
	}
}

static void find_parts(struct gn_presence *p, gn_time t)
{
	const uint32_t members = p->topology->gossip.n_members;
	GN_CLEANUP(gn_free_p) uint32_t *part = gn_alloc(members, sizeof(*part));

	gn_components_find(p->components, p->absence, part);
	if (!memcmp(part, p->part, members * sizeof(*part)))
		return;
	t = p->latest = GN_MAX(t, p->latest);
	for (uint32_t m = 0; m < members; m++) {
		if (part[m] == p->part[m])
			continue;
		p->part[m] = part[m];
		write_row(p, t, m);
	}
	p->on_partition(p->context, t, p->part);
}

void gn_presence_repartition(struct gn_presence *p, const struct gn_active_faults *f, gn_time t)
{
	if (f)
		gn_components_update(p->components, f);
	if (f || gn_components_need_relays(p->components))
		find_parts(p, t);
}

int gn_presence_init(struct gn_presence *p, struct gn_err *err)
{
	const uint32_t members = p->topology->gossip.n_members;

	p->absence = calloc(members + 1, 1);
	p->part = calloc(members + 1, sizeof(*p->part));
	if (!p->absence || !p->part || gn_components_new(p->topology, &p->components))
		return gn_fail(err, -ENOMEM, "out of memory for the states of %u members", members);
	find_parts(p, 0);
	return 0;
}

void gn_presence_done(struct gn_presence *p)
{
	free(p->absence);
	free(p->part);
	p->absence = NULL;
	p->part = NULL;
	p->components = gn_components_free(p->components);
}
