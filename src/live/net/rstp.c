/* SPDX-License-Identifier: MIT */
/* Decides which switches with `stp: rstp` run in Open vSwitch; see rstp.h. */
#include "live/net/rstp.h"

#include "live/net/daemons/daemon.h"

static bool wants_rstp(const struct gn_topology *t, uint32_t node)
{
	return t->ethernet && t->ethernet->setups[node].stp == GN_STP_RAPID;
}

static int find_ovs(struct gn_err *err)
{
	return gn_daemon_find("ovs-vswitchd", "openvswitch-switch", NULL, err);
}

bool gn_rstp_uses_ovs(const struct gn_topology *t, uint32_t node)
{
	return wants_rstp(t, node) && gn_is_local(t, node) && find_ovs(NULL) == 0;
}

bool gn_rstp_may_use_ovs(const struct gn_topology *t, uint32_t node)
{
	return gn_is_local(t, node) ? gn_rstp_uses_ovs(t, node) : wants_rstp(t, node);
}

bool gn_rstp_any_uses_ovs(const struct gn_topology *t)
{
	for (uint32_t v = 0; v < t->n_nodes; v++)
		if (gn_rstp_uses_ovs(t, v))
			return true;
	return false;
}

int gn_rstp_installed(const struct gn_topology *t, struct gn_err *err)
{
	for (uint32_t v = 0; v < t->n_nodes; v++)
		if (wants_rstp(t, v) && gn_is_local(t, v) && find_ovs(err))
			return gn_wrap(err, -ENOENT, "switches with `stp: rstp` fall back to the slower STP");
	return 0;
}

void gn_rstp_port_name(const struct gn_interface *i, char name[IFNAMSIZ])
{
	snprintf(name, IFNAMSIZ, "ovs%u", i->index);
}
