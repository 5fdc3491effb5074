/* SPDX-License-Identifier: MIT */
/* The power loss of a host or router. Its links are down in the shaper for as long as it has no power. */
#ifndef GN_LIVE_FAULTS_POWER_H
#define GN_LIVE_FAULTS_POWER_H

#include "live/faults/injector.h"

/* Return whether the active faults require @link to be down, including the power loss of either end. */
bool gn_faults_link_is_down(const struct gn_live_faults *c, uint32_t link);

/* Take the links of @node down, or bring those up that no other fault holds down. */
int gn_faults_switch_links(struct gn_live_faults *c, uint32_t node, bool down, struct gn_err *err);

/* Silence @node, whose power loss has just become active, and kill its processes and commands. */
int gn_faults_power_off(struct gn_live_faults *c, uint32_t node, struct gn_err *err);

/* Reconnect @node, whose last power loss has just ended. The caller starts its processes. */
int gn_faults_power_on(struct gn_live_faults *c, uint32_t node, struct gn_err *err);

#endif
