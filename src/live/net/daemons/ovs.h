/* SPDX-License-Identifier: MIT */
/* A private Open vSwitch instance: starts ovsdb-server and ovs-vswitchd, and uses JSON-RPC (RFC 7047) to
 * configure them, watch the states of their ports and flush their MAC tables. */
#pragma once

#include <jansson.h>

#include "live/net/daemons/daemon.h"

#define GN_OVS_DATABASE "Open_vSwitch"

struct gn_ovs;

/**
 * gn_ovs_start() - start Open vSwitch in the network namespace @netns.
 * @daemons: the list that owns, and later kills, the two processes.
 * @transaction: the OVSDB transaction that fills the empty database; borrowed.
 * @ret: owned by the caller, even after a failure.
 */
int gn_ovs_start(struct gn_daemons *daemons, int netns, json_t *transaction,
		 const struct gn_cancel_check *waiter, struct gn_ovs **ret, struct gn_err *err);
struct gn_ovs *gn_ovs_free(struct gn_ovs *o);

/* Return the number of RSTP ports that are neither forwarding nor permanently blocked, or -Exxx. */
int gn_ovs_unsettled(struct gn_ovs *o, const struct gn_cancel_check *waiter, struct gn_err *err);

/* Return whether an RSTP port of Open vSwitch has changed its role or state since the last call. */
bool gn_ovs_has_changed(const struct gn_ovs *o);

/* Return a borrowed file descriptor that becomes readable when an RSTP port changes its role or state. */
int gn_ovs_fd(const struct gn_ovs *o);

/* Flush the MAC tables of all Open vSwitch bridges, without waiting for completion. */
void gn_ovs_flush_fdb(const struct gn_ovs *o);
