/* SPDX-License-Identifier: MIT */
/* The planning steps for LANs, addresses and routes; see plan/planning.h. */
#pragma once

#include "topo/plan/planning.h"

int gn_planning_lan_kind(struct gn_planning *p); /* `lan:` */
int gn_planning_access(struct gn_planning *p);	 /* `shared:` on switches; skipped after an error */
int gn_planning_lans(struct gn_planning *p);	 /* LANs and their spanning trees */
int gn_planning_addresses(struct gn_planning *p);
int gn_planning_routes(struct gn_planning *p);
