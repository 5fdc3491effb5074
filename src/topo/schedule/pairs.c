/* SPDX-License-Identifier: MIT */
/* Checks that a live run can recognize the packets of the hosts that a `set` without a link names. The shaper
 * follows a packet through NAT, but not into a tunnel. */
#include "link/pair_rules.h"
#include "topo/ethernet/ethernet.h"
#include "topo/schedule/schedule.h"

static bool has_tunnel(const struct gn_ethernet *e)
{
	for (const struct gn_interface *i = e->interfaces; i < e->interfaces + e->n_interfaces; i++)
		if (i->n_remotes && !i->on_network)
			return true;
	return false;
}

/* Return why the hosts of @rule cannot be recognized, or NULL. */
static const char *find_problem(const struct gn_ethernet *e, const struct gn_pair_rule *rule)
{
	const bool tunnels = has_tunnel(e);
	const struct gn_interface *first = NULL;

	for (const struct gn_interface *i = e->interfaces; i < e->interfaces + e->n_interfaces; i++) {
		if (!gn_pair_rule_includes(rule, 0, i->node) && !gn_pair_rule_includes(rule, 1, i->node))
			continue;
		if (i->dhcp_client && (e->untuned || !i->reserved.family))
			return "one of them has no address that is known in advance; give it a static address";
		first = first ? first : i;
		if (tunnels && i->segment != first->segment)
			return "a tunnel may hide their addresses, because they are not all on one LAN; "
			       "name the two ends of a link";
	}
	return NULL;
}

bool gn_schedule_check_pair(struct gn_planning *p, const struct gn_pair_rule *rule,
			    const struct gn_field *set)
{
	const char *problem = p->t.ethernet ? find_problem(p->t.ethernet, rule) : NULL;

	if (problem)
		gn_diag_error(p->diag, set->at->loc, "these hosts have no link, and %s", problem);
	return !problem;
}

int gn_planning_pairs(struct gn_planning *p)
{
	const struct gn_raw_action *entries = p->raw->schedule.items;

	for (const struct gn_action *a = p->t.actions; a < p->t.actions + p->t.n_actions; a++)
		if (a->rule && !gn_schedule_check_pair(p, a->rule, &entries[a->entry - 1].verb[GN_VERB_SET]))
			break;
	return 0;
}
