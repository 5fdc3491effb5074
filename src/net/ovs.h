/* SPDX-License-Identifier: MIT */
/* An Open vSwitch of our own: its two daemons, and JSON-RPC (RFC 7047) with them. */
#ifndef GN_NET_OVS_H
#define GN_NET_OVS_H

#include <jansson.h>

#include "net/daemon.h"

#define GN_OVS_DATABASE "Open_vSwitch"

struct gn_ovs;

/**
 * gn_ovs_start() - start it in @netns.
 * @daemons: gets the processes, and ends them.
 * @transaction: fills the empty database; borrowed.
 * @ret: the caller's, on failure too.
 */
int gn_ovs_start(struct gn_daemons *daemons, int netns, json_t *transaction,
		 const struct gn_patience *patience, struct gn_ovs **ret, struct gn_err *err);
struct gn_ovs *gn_ovs_free(struct gn_ovs *o);

/* Return: the number of ports that neither forward nor are blocked for good, or -Exxx. */
int gn_ovs_unsettled(struct gn_ovs *o, const struct gn_patience *patience, struct gn_err *err);

/* Has a port changed its role or state since the last call? The descriptor, borrowed, is readable then. */
bool gn_ovs_has_changed(const struct gn_ovs *o);
int gn_ovs_fd(const struct gn_ovs *o);

/* Let its bridges forget where addresses are. Does not wait for that. */
void gn_ovs_forget(const struct gn_ovs *o);

#endif
