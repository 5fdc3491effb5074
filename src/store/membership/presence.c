/* SPDX-License-Identifier: MIT */
#include "store/membership/presence.h"

#include <string.h>

#include "store/membership/belief_rows.h"

static int write_row(const struct gn_presence *p, gn_time t, uint32_t member, struct gn_err *err)
{
	return p->store ? gn_store_presence(p->store, gn_node_of(p->topology, member), t, p->absence[member],
					    p->part[member], err)
			: 0;
}

int gn_presence_set(struct gn_presence *p, gn_time t, uint32_t member, enum gn_member_status now,
		    struct gn_err *err)
{
	if (member == GN_NONE || p->absence[member] == now)
		return 0;
	t = p->latest = GN_MAX(t, p->latest);
	if (p->on_member(p->context, t, member, now))
		return gn_fail(err, -ENOMEM, "out of memory while recording a member's state");
	p->absence[member] = (uint8_t)now;
	return write_row(p, t, member, err);
}

/* A restarted member loses its state, even if it was paused. If it starts paused, its outage continues. */
static int restart_member(struct gn_presence *p, gn_time t, uint32_t member, bool paused, struct gn_err *err)
{
	int r = p->absence[member] == GN_PAUSED ? gn_presence_set(p, t, member, GN_KILLED, err) : 0;

	return r ? r : gn_presence_set(p, t, member, paused ? GN_PAUSED : GN_PRESENT, err);
}

int gn_presence_act(struct gn_presence *p, const struct gn_active_faults *f, const struct gn_action *a,
		    uint32_t node, enum gn_node_change change, gn_time t, struct gn_err *err)
{
	const uint32_t member = gn_member_of(p->topology, node);
	const bool paused = gn_active_fault_at(f, GN_FAULT_PAUSE, node);

	if (member == GN_NONE)
		return 0;
	switch (change) {
	case GN_NODE_UNCHANGED:
		/* a kill ends a paused member that was waiting to leave */
		if ((a->what == GN_ACTION_KILL || a->what == GN_ACTION_POWER_OFF) &&
		    p->absence[member] == GN_PAUSED)
			return gn_presence_set(p, t, member, GN_KILLED, err);
		break;
	case GN_NODE_STOPS:
		if (a->what != GN_ACTION_LEAVE)
			return gn_presence_set(p, t, member, GN_KILLED, err);
		/* a paused member leaves when it resumes */
		return paused ? 0 : gn_presence_set(p, t, member, GN_DEPARTED, err);
	case GN_NODE_STARTS:
		return restart_member(p, t, member, paused, err);
	case GN_NODE_PAUSES:
		return gn_presence_set(p, t, member, GN_PAUSED, err);
	case GN_NODE_RESUMES:
		return gn_presence_set(
			p, t, member,
			gn_active_fault_at(f, GN_FAULT_STOPPED, node) ? GN_DEPARTED : GN_PRESENT, err);
	}
	return 0;
}

static int find_parts(struct gn_presence *p, gn_time t, struct gn_err *err)
{
	const uint32_t members = p->topology->gossip.n_members;
	GN_CLEANUP(gn_free_p) uint32_t *part = calloc(members + 1, sizeof(*part));
	int r = part ? gn_components_find(p->components, p->absence, part) : -ENOMEM;

	if (r)
		return gn_fail(err, r, "out of memory while recording a network partition");
	if (!memcmp(part, p->part, members * sizeof(*part)))
		return 0;
	t = p->latest = GN_MAX(t, p->latest);
	for (uint32_t m = 0; r == 0 && m < members; m++) {
		if (part[m] == p->part[m])
			continue;
		p->part[m] = part[m];
		r = write_row(p, t, m, err);
	}
	if (r)
		return r;
	return p->on_partition(p->context, t, p->part)
		       ? gn_fail(err, -ENOMEM, "out of memory while recording a network partition")
		       : 0;
}

int gn_presence_repartition(struct gn_presence *p, const struct gn_active_faults *f, gn_time t,
			    struct gn_err *err)
{
	if (f)
		gn_components_update(p->components, f);
	return f || gn_components_need_relays(p->components) ? find_parts(p, t, err) : 0;
}

int gn_presence_init(struct gn_presence *p, struct gn_err *err)
{
	const uint32_t members = p->topology->gossip.n_members;

	p->absence = calloc(members + 1, 1);
	p->part = calloc(members + 1, sizeof(*p->part));
	if (!p->absence || !p->part || gn_components_new(p->topology, &p->components))
		return gn_fail(err, -ENOMEM, "out of memory for the states of %u members", members);
	return find_parts(p, 0, err);
}

void gn_presence_done(struct gn_presence *p)
{
	free(p->absence);
	free(p->part);
	p->absence = NULL;
	p->part = NULL;
	p->components = gn_components_free(p->components);
}
